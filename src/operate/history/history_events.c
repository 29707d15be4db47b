/* SPDX-License-Identifier: Apache-2.0 */

/* What the events say: when each failure and outage began, and how it ended. */

#include "engine/core/move_messages.h"
#include "engine/host/gates.h"
#include "operate/history/history_private.h"

#include <string.h>

static MskHistoryFailure
failure_of_event(const MskEvent *event)
{
    /* A silent host has failed when it was last heard, and not when the engine has noticed that. */
    int64_t failed_us = MIN(msk_event_time(event, "failed_us"), msk_event_time(event, "heard_us"));
    MskHistoryFailure found = {MSK_FAILURE_HOST, event->host_uuid, msk_event_get(event, "host"),
                               MIN(failed_us, event->at_us)};

    for (MskFailure failure = 0; failure < MSK_N_FAILURES; failure++) {
        if (g_strcmp0(msk_event_get(event, "failure"), msk_failure_name(failure)) == 0) {
            found.failure = failure;
        }
    }
    return found;
}

static MskOutage *
note_down(MskHistoryBuilder *self, const MskEvent *event, const char *uuid)
{
    MskOutage *outage = g_hash_table_lookup(self->outages, uuid);
    MskHistoryFailure failure = failure_of_event(event);
    /* Each attempt of an evacuation names the instances again that it leaves on the host. */
    bool is_repeated = outage != NULL && outage->state == MSK_OUTAGE_IS_LEFT_DOWN &&
                       event->notification_uuid != NULL &&
                       outage->entry == g_hash_table_lookup(self->host_entries, event->host_uuid);

    if (outage == NULL || (outage->state != MSK_OUTAGE_IS_DOWN && !is_repeated)) {
        outage = msk_history_begin_outage(self, uuid, &failure);
    }
    if (!g_ptr_array_find_with_equal_func(outage->holders, event->host_uuid, g_str_equal, NULL)) {
        g_ptr_array_add(outage->holders, g_strdup(event->host_uuid));
        outage->last_failure = event;
    }
    outage->failure = failure.failure;
    outage->confirmed_us = 0;
    outage->is_planned |= msk_event_get(event, "planned") != NULL;
    outage->has_local_disk |= msk_event_get(event, "disk") != NULL;
    return outage;
}

/* The boot of an evacuated host ends its failure, however long the repair has taken. */
static bool
is_same_failure(const MskOutage *first, const MskOutage *second)
{
    return first->entry == second->entry ||
           (first->entry->failure == MSK_FAILURE_HOST &&
            second->entry->failure == MSK_FAILURE_REBOOT &&
            g_str_equal(first->entry->host_uuid, second->entry->host_uuid) &&
            (first->target != NULL || first->state != MSK_OUTAGE_IS_BACK));
}

/* A host that boots reports the instances that it had, and does not know what became of them. */
void
msk_history_end_dropped(MskOutage *outage, int64_t at_us, const char *reason)
{
    MskOutage *first = outage->predecessor;
    int64_t entry_end_us = outage->entry->end_us;

    msk_history_end_outage(outage, MSK_OUTAGE_IS_DROPPED, at_us, reason);
    if (outage->was_left_down && outage->failure == MSK_FAILURE_REBOOT) {
        outage->entry->end_us = entry_end_us;
        return;
    }
    if (first == NULL || outage->target != NULL || !is_same_failure(first, outage)) {
        return;
    }
    outage->is_repeat = true;
    outage->entry->end_us = entry_end_us;
    if (first->state == MSK_OUTAGE_IS_LEFT_DOWN) {
        msk_history_set_outage_state(first, MSK_OUTAGE_IS_DROPPED);
        msk_history_set_text(&first->reason, outage->reason);
    }
}

/* A host that an instance has left can drop it while its present host still waits for it. */
static void
drop_outage(MskOutage *outage, const MskEvent *event, const char *reason)
{
    unsigned index = 0;

    if (g_ptr_array_find_with_equal_func(outage->holders, event->host_uuid, g_str_equal, &index)) {
        g_ptr_array_remove_index(outage->holders, index);
    }
    /* A later notification has kept its record open beyond its restart. */
    if (outage->holders->len == 0 && outage->confirmed_us != 0) {
        msk_history_end_outage(outage, MSK_OUTAGE_IS_BACK, outage->confirmed_us, NULL);
    } else if (outage->holders->len == 0) {
        msk_history_end_dropped(outage, event->at_us, reason);
    }
}

/* The end of a move is recorded late if its engine has died. */
static bool
has_failed_on_target(const MskOutage *outage)
{
    const MskEvent *last = outage->last_failure;

    return last != NULL && g_strcmp0(msk_event_get(last, "host"), outage->target) == 0 &&
           g_ptr_array_find_with_equal_func(outage->holders, last->host_uuid, g_str_equal, NULL);
}

/* Returns: (nullable) why an evacuation has left the instance on its host, if the event says so. */
static const char *
reason_to_stay(const MskEvent *event)
{
    const char *text =
        event->kind == MSK_EVENT_MOVE_IGNORED ? msk_event_get(event, "reason") : NULL;

    return text != NULL && g_str_has_prefix(text, MSK_STAYS_ON_HOST)
               ? text + strlen(MSK_STAYS_ON_HOST)
               : NULL;
}

static void
follow_outage(MskOutage *outage, const MskEvent *event)
{
    const char *reason = msk_event_get(event, "reason");
    /* The engine waits only so long for a move, and may later find the instance on another host. */
    bool has_arrived = event->kind == MSK_EVENT_INSTANCE_DROPPED && outage->has_failed_move &&
                       msk_event_get(event, "target") != NULL;
    bool is_moved = event->kind == MSK_EVENT_MOVE_SUCCEEDED || has_arrived;

    /* Nova shows it stopped in the middle of a restart, for which its own record still waits. */
    if (reason_to_stay(event) != NULL && outage->failure != MSK_FAILURE_HOST) {
        return;
    }
    if (is_moved) {
        msk_history_set_text(&outage->target, msk_event_get(event, "target"));
    }
    if (is_moved && msk_event_get(event, "stays_off") != NULL) {
        outage->was_stopped = true;
        drop_outage(outage, event, "it was evacuated, and is stopped");
    } else if (is_moved && has_failed_on_target(outage)) {
        drop_outage(outage, event, NULL);
    } else if (is_moved || event->kind == MSK_EVENT_INSTANCE_RUNS) {
        msk_history_end_outage(outage, MSK_OUTAGE_IS_BACK, msk_event_time(event, "running_us"),
                               NULL);
    } else if (event->kind == MSK_EVENT_CONFIRMED) {
        outage->confirmed_us = event->at_us;
    } else if (event->kind == MSK_EVENT_LEFT_OFF) {
        msk_history_end_outage(outage, MSK_OUTAGE_IS_LEFT_DOWN, event->at_us, reason);
    } else if (event->kind == MSK_EVENT_INSTANCE_DROPPED || event->kind == MSK_EVENT_MOVE_IGNORED) {
        drop_outage(outage, event, reason);
    } else if (event->kind == MSK_EVENT_MOVE_FAILED && msk_event_get(event, "is_stopped") != NULL) {
        outage->was_stopped = true;
        drop_outage(outage, event, "it was stopped on purpose");
    } else if (event->kind == MSK_EVENT_MOVE_FAILED) {
        msk_history_set_text(&outage->reason, reason);
        outage->has_failed_move = true;
    }
}

/* An instance that an attempt has left on its host is evacuated after all, because of an override
 * or other options. That is still the same outage, and the same failure of its host.
 * @outage: (nullable) */
static void
resume_outage(const MskHistoryBuilder *self, MskOutage *outage, const MskEvent *event)
{
    const MskHistoryFailure failure = {MSK_FAILURE_HOST, event->host_uuid, NULL, event->at_us};

    if (outage != NULL && outage->state == MSK_OUTAGE_IS_LEFT_DOWN &&
        (outage->entry == g_hash_table_lookup(self->host_entries, event->host_uuid) ||
         msk_history_still_waits(self, outage, &failure))) {
        msk_history_resume_outage(outage);
    }
}

static void
follow_stay(MskOutage *outage, const MskEvent *event)
{
    /* A restart that a failure of its host has interrupted goes on after the next boot. */
    if (event->kind == MSK_EVENT_INSTANCE_RUNS && !outage->is_given_up &&
        outage->failure == MSK_FAILURE_HOST) {
        msk_history_end_outage(outage, MSK_OUTAGE_IS_BACK, msk_event_time(event, "running_us"),
                               NULL);
    } else if (event->kind == MSK_EVENT_LEFT_OFF && !outage->is_given_up &&
               msk_event_get(event, "user") != NULL) {
        outage->is_given_up = true;
        outage->end_us = MAX(outage->end_us, event->at_us);
    } else if (reason_to_stay(event) != NULL && g_strcmp0(outage->reason, MSK_IS_EXCLUDED) == 0) {
        /* This says by what. 0.7.0 calls an instance with a local disk excluded too. */
        msk_history_set_text(&outage->reason, reason_to_stay(event));
    }
}

/* An engine that is killed loses its last events, and its successor does not name an instance that
 * has left the host by then. The event that ends the move is then the only record of the outage.
 * @outage: (nullable) the instance's last one. Returns: (nullable) */
static MskOutage *
note_unnamed_move(MskHistoryBuilder *self, MskOutage *outage, const MskEvent *move,
                  const char *uuid)
{
    const MskHistoryEntry *entry = g_hash_table_lookup(self->host_entries, move->host_uuid);

    /* The host can be down by now, because a recovery stores its events late. */
    if (entry == NULL || entry->failure != MSK_FAILURE_HOST || entry->is_of_service ||
        entry->host_state == MSK_ENTRY_HOST_ALIVE || msk_event_get(move, "stays_off") != NULL ||
        (outage != NULL && (outage->state == MSK_OUTAGE_IS_DOWN || outage->entry == entry ||
                            outage->start_us >= entry->start_us))) {
        return outage;
    }
    return msk_history_begin_outage(
        self, uuid,
        &(MskHistoryFailure){MSK_FAILURE_HOST, entry->host_uuid, entry->host, entry->start_us});
}

/* A restart on its host ends as soon as Nova has the instance elsewhere, which is a moment before
 * the evacuation does. @outage: (nullable) */
static bool
was_dropped_for_move(const MskHistoryBuilder *self, const MskOutage *outage, const MskEvent *move)
{
    return outage != NULL && outage->state == MSK_OUTAGE_IS_DROPPED && !outage->is_repeat &&
           !outage->was_stopped && msk_event_get(move, "stays_off") == NULL &&
           outage->entry == g_hash_table_lookup(self->host_entries, move->host_uuid);
}

/* The failure keeps its end. It would otherwise draw all later ones into its incident. */
void
msk_history_end_left_down(MskOutage *outage, MskOutageState state, int64_t at_us,
                          const char *reason)
{
    int64_t entry_end_us = outage->entry->end_us;

    msk_history_end_outage(outage, state, at_us, reason);
    outage->entry->end_us = entry_end_us;
}

/* @outage: (nullable) Returns: (nullable) the entry of the event. */
static MskHistoryEntry *
follow_left_down(MskOutage *outage, const MskEvent *event)
{
    if (outage == NULL || outage->state != MSK_OUTAGE_IS_LEFT_DOWN) {
        return NULL;
    }
    msk_history_end_left_down(
        outage, event->kind == MSK_EVENT_INSTANCE_RUNS ? MSK_OUTAGE_IS_BACK : MSK_OUTAGE_IS_DROPPED,
        event->at_us, msk_event_get(event, "reason"));
    return outage->entry;
}

/* Returns: (nullable) the entry of the event. */
static MskHistoryEntry *
note_instance_event(MskHistoryBuilder *self, const MskEvent *event, const char *uuid)
{
    MskOutage *outage = g_hash_table_lookup(self->outages, uuid);
    bool is_of_move = event->kind >= MSK_EVENT_GATE_HELD && event->kind < MSK_EVENT_HOOK;

    if (msk_event_get(event, "was_left_down") != NULL) {
        return follow_left_down(outage, event);
    }
    if (event->kind == MSK_EVENT_INSTANCE_DOWN ||
        (outage == NULL && msk_event_get(event, "failure") != NULL)) {
        outage = note_down(self, event, uuid);
    }
    if (event->kind == MSK_EVENT_MOVE_SUCCEEDED && was_dropped_for_move(self, outage, event)) {
        msk_history_resume_outage(outage);
    } else if (event->kind == MSK_EVENT_MOVE_SUCCEEDED) {
        outage = note_unnamed_move(self, outage, event, uuid);
    }
    if (event->kind == MSK_EVENT_EXCLUSION_OVERRIDDEN || event->kind == MSK_EVENT_MOVE_STARTED) {
        resume_outage(self, outage, event);
    }
    if (outage != NULL && outage->state == MSK_OUTAGE_IS_DOWN) {
        follow_outage(outage, event);
    }
    if (outage != NULL && outage->state == MSK_OUTAGE_IS_LEFT_DOWN) {
        follow_stay(outage, event);
    }
    return is_of_move ||
                   (event->kind == MSK_EVENT_INSTANCE_DOWN && event->notification_uuid != NULL)
               ? g_hash_table_lookup(self->host_entries, event->host_uuid)
           : outage != NULL ? outage->entry
                            : NULL;
}

MskHistoryStep *
msk_history_open_step(const MskHistoryEntry *entry)
{
    MskHistoryStep *last =
        entry->steps->len > 0 ? g_ptr_array_index(entry->steps, entry->steps->len - 1) : NULL;

    return last != NULL && last->end_us == 0 ? last : NULL;
}

static void
follow_steps(MskHistoryEntry *entry, const MskEvent *event)
{
    MskHistoryStep *step = msk_history_open_step(entry);
    bool is_held = event->kind == MSK_EVENT_GATE_HELD;
    bool has_failed = is_held || event->kind == MSK_EVENT_NOT_RECOVERED;
    bool begins = is_held || event->kind == MSK_EVENT_FENCING;
    bool is_decided = entry->host_state != MSK_ENTRY_HOST_FAILED ||
                      event->kind == MSK_EVENT_HOST_EVACUATING ||
                      event->kind == MSK_EVENT_GATE_OPEN;

    if (step != NULL && (begins || has_failed || is_decided)) {
        step->end_us = MAX(event->at_us, step->start_us);
        step->has_failed = !step->is_hold && has_failed;
        if (step->has_failed) {
            msk_history_set_text(&step->note, msk_event_get(event, "reason"));
        }
    }
    if (begins) {
        step = g_new0(MskHistoryStep, 1);
        step->name = is_held ? g_strconcat("Held by gate ", msk_event_get(event, "gate"), NULL)
                             : g_strdup("Fence the host");
        step->note = g_strdup(msk_event_get(event, "reason"));
        step->start_us = event->at_us;
        step->is_hold = is_held;
        g_ptr_array_add(entry->steps, step);
    }
}

bool
msk_history_is_host_open(const MskHistoryEntry *entry)
{
    return entry != NULL && (entry->host_state == MSK_ENTRY_HOST_FAILED ||
                             entry->host_state == MSK_ENTRY_HOST_DEGRADED);
}

void
msk_history_end_host_failure(MskHistoryEntry *entry, MskEntryHost state, int64_t at_us)
{
    entry->host_state = state;
    entry->end_us = MAX(entry->end_us, at_us);
}

/* @last: (nullable) the host's last entry. */
MskHistoryEntry *
msk_history_begin_host_failure(MskHistoryBuilder *self, MskHistoryEntry *last,
                               const MskHistoryFailure *failure, bool is_of_service)
{
    MskEntryHost state = is_of_service ? MSK_ENTRY_HOST_DEGRADED : MSK_ENTRY_HOST_FAILED;
    MskHistoryEntry *entry = last;

    if (last != NULL && last->host_state == state) {
        return last;
    }
    if (msk_history_is_host_open(last)) {
        msk_history_end_host_failure(
            last, is_of_service ? MSK_ENTRY_HOST_ALIVE : MSK_ENTRY_HOST_ENDED, failure->at_us);
    }
    /* A host that has begun to shut down, or whose instances are still down, has its entry. */
    if (is_of_service || last == NULL || last->n_outages[MSK_OUTAGE_IS_DOWN] == 0) {
        entry = msk_history_add_entry(self, failure);
    }
    entry->failure = MSK_FAILURE_HOST;
    entry->is_of_service = is_of_service;
    entry->host_state = state;
    return entry;
}

/* The evidence of an isolation ends first, and has the time. The gate that it has held follows. */
static void
note_end_of_isolation(MskHistoryEntry *entry, const MskEvent *event)
{
    const char *last = NULL;

    for (unsigned i = 0; i < entry->events->len; i++) {
        const MskEvent *earlier = g_ptr_array_index(entry->events, i);

        last = earlier->kind == event->kind ? msk_event_get(earlier, "worked_us") : last;
    }
    if (last == NULL || msk_event_get(event, "of_gate") == NULL) {
        entry->worked_until_us = msk_event_time(event, "worked_us");
    }
}

/* A host that was only blocked can come back with the instances that were left on it. */
static void
end_spared_outages(const MskHistoryBuilder *self, const MskEvent *unblocked)
{
    const char *running = msk_event_get(unblocked, "running");
    g_auto(GStrv) uuids = g_strsplit(running != NULL ? running : "", " ", -1);

    for (char **uuid = uuids; *uuid != NULL; uuid++) {
        MskOutage *outage = g_hash_table_lookup(self->outages, *uuid);
        int64_t back_us = unblocked->at_us;

        if (outage == NULL || outage->state != MSK_OUTAGE_IS_LEFT_DOWN ||
            outage->failure != MSK_FAILURE_HOST || outage->is_given_up) {
            continue;
        }
        for (unsigned i = 0; i < outage->entry->events->len; i++) {
            const MskEvent *event = g_ptr_array_index(outage->entry->events, i);

            back_us = event->kind == MSK_EVENT_HOST_RETURNING ? event->at_us : back_us;
        }
        msk_history_end_left_down(outage, MSK_OUTAGE_IS_BACK, back_us, NULL);
    }
}

/* Returns: (nullable) the entry of the event. */
static MskHistoryEntry *
note_host_event(MskHistoryBuilder *self, const MskEvent *event)
{
    MskHistoryEntry *entry = g_hash_table_lookup(self->host_entries, event->host_uuid);
    MskHistoryFailure failure = failure_of_event(event);
    MskEventKind kind = event->kind;

    if (kind == MSK_EVENT_HOST_SUSPECT || kind == MSK_EVENT_HOST_FENCING ||
        kind == MSK_EVENT_HOST_EVACUATING || kind == MSK_EVENT_HOST_DEGRADED) {
        entry =
            msk_history_begin_host_failure(self, entry, &failure, kind == MSK_EVENT_HOST_DEGRADED);
        if (msk_event_get(event, "heard_us") != NULL) {
            entry->start_us = MIN(entry->start_us, failure.at_us);
        }
    } else if (msk_history_is_host_open(entry) &&
               (kind == MSK_EVENT_HOST_DOWN || kind == MSK_EVENT_HOST_RETURNING ||
                kind == MSK_EVENT_HOST_IN_SERVICE)) {
        const char *from = msk_event_get(event, "from");
        bool was_undecided = g_strcmp0(from, msk_host_state_name(MSK_HOST_SUSPECT)) == 0 ||
                             g_strcmp0(from, msk_host_state_name(MSK_HOST_FENCING)) == 0;

        msk_history_end_host_failure(entry,
                                     was_undecided && kind != MSK_EVENT_HOST_DOWN
                                         ? MSK_ENTRY_HOST_ALIVE
                                         : MSK_ENTRY_HOST_ENDED,
                                     event->at_us);
    } else if (msk_history_is_host_open(entry) && kind == MSK_EVENT_HOST_MAINTENANCE &&
               msk_event_get(event, "serviced") != NULL && entry->outages->len == 0) {
        msk_history_end_host_failure(entry, MSK_ENTRY_HOST_ENDED, event->at_us);
        entry->is_hidden = true;
    } else if (entry != NULL && kind == MSK_EVENT_ISOLATION_ENDED) {
        note_end_of_isolation(entry, event);
    } else if (kind == MSK_EVENT_HOST_UNBLOCKED) {
        end_spared_outages(self, event);
    } else if (entry != NULL && kind == MSK_EVENT_DRY_RUN) {
        entry->host_state = MSK_ENTRY_HOST_UNKNOWN;
    }
    if (entry != NULL) {
        follow_steps(entry, event);
    }
    return entry;
}

/* An observer recovers no host, so one that is back was no false alarm for that. */
void
msk_history_note_only_observed(MskHistoryBuilder *self)
{
    for (unsigned i = 0; i < self->entries->len; i++) {
        MskHistoryEntry *entry = g_ptr_array_index(self->entries, i);

        if (entry->host_state == MSK_ENTRY_HOST_ALIVE) {
            entry->host_state = MSK_ENTRY_HOST_BACK;
        }
    }
}

/* An engine that takes over does not list an instance that has already left the host. */
static bool
has_replaced_disk(const MskHistoryBuilder *self, const MskHistoryEntry *entry, const MskEvent *move,
                  const char *uuid)
{
    const MskOutage *outage = g_hash_table_lookup(self->outages, uuid);

    return msk_event_get(move, "disk") != NULL ||
           (outage != NULL && outage->entry == entry && outage->has_local_disk);
}

void
msk_history_note_event(MskHistoryBuilder *self, MskEvent *event)
{
    const char *instance = msk_event_get(event, "instance");

    if (event->kind == MSK_EVENT_PROMOTED) {
        msk_history_note_only_observed(self);
    }
    if (event->host_uuid == NULL) {
        return; /* a pause, or a command */
    }
    if (event->kind == MSK_EVENT_HOST_BOOTED) {
        msk_history_note_boot(self, event);
        return;
    }
    if (event->kind == MSK_EVENT_HOST_IN_SERVICE || event->kind == MSK_EVENT_HOST_REMOVED) {
        msk_history_note_return(self, event);
    }
    bool is_of_storage =
        event->kind == MSK_EVENT_HOST_LOST_STORAGE || event->kind == MSK_EVENT_HOST_HAS_STORAGE;
    MskHistoryEntry *entry = is_of_storage      ? msk_history_note_storage_event(self, event)
                             : instance != NULL ? note_instance_event(self, event, instance)
                                                : note_host_event(self, event);

    if (entry != NULL) {
        g_ptr_array_add(entry->events, event);
        entry->is_listed = entry->is_listed || event->kind == MSK_EVENT_INSTANCES_FOUND;
        if (event->kind == MSK_EVENT_MOVE_SUCCEEDED && instance != NULL &&
            has_replaced_disk(self, entry, event, instance)) {
            g_ptr_array_add(entry->lost_disks, event);
        }
    }
}
