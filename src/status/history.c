/* SPDX-License-Identifier: Apache-2.0 */
#include "status/history.h"

#include "engine/host/gates.h"
#include "engine/host/liveness.h"
#include "engine/plan/planner.h"
#include "status/history_private.h"
#include "status/host_advice.h"
#include "store/records/event_rows.h"
#include "store/records/host_states.h"
#include "store/tables/notification_rows.h"

/* Events are read from this long before the period, for failures that last into it. */
#define LEAD_US (INT64_C(86400) * G_USEC_PER_SEC)
/* What a host's monitors report this soon after its last failure belongs to that failure. */
#define SAME_FAILURE_US (INT64_C(300) * G_USEC_PER_SEC)

static void
clear_builder(MskHistoryBuilder *self)
{
    g_hash_table_unref(self->outages);
    g_hash_table_unref(self->host_entries);
    g_hash_table_unref(self->storage_entries);
    g_hash_table_unref(self->stalls);
    msk_host_overview_clear(&self->overview);
}
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(MskHistoryBuilder, clear_builder)

static void
set_text(char **field, const char *text)
{
    g_free(*field);
    *field = g_strdup(text);
}

/* ---- entries and outages ----------------------------------------------------------------- */

static void
free_outage(void *data)
{
    MskOutage *self = data;

    g_free(self->uuid);
    g_free(self->target);
    g_free(self->reason);
    g_ptr_array_unref(self->holders);
    g_free(self);
}

static void
free_step(void *data)
{
    MskHistoryStep *self = data;

    g_free(self->name);
    g_free(self->note);
    g_free(self);
}

static void
free_entry(void *data)
{
    MskHistoryEntry *self = data;

    g_free(self->host_uuid);
    g_free(self->host);
    g_ptr_array_unref(self->steps);
    g_ptr_array_unref(self->outages);
    g_ptr_array_unref(self->events);
    g_free(self->waits_for);
    g_free(self->command);
    g_free(self);
}

static GHashTable *
entries_of(const MskHistoryBuilder *self, MskFailure failure)
{
    return failure == MSK_FAILURE_STORAGE  ? self->storage_entries
           : failure >= MSK_FAILURE_REBOOT ? self->host_entries
                                           : NULL;
}

static MskHistoryEntry *
add_entry(MskHistoryBuilder *self, const MskHistoryFailure *failure)
{
    MskHistoryEntry *entry = g_new0(MskHistoryEntry, 1);
    GHashTable *last = entries_of(self, failure->failure);

    entry->failure = failure->failure;
    entry->host_uuid = g_strdup(failure->host_uuid);
    entry->host = g_strdup(failure->host != NULL ? failure->host : failure->host_uuid);
    entry->start_us = entry->end_us = failure->at_us;
    entry->steps = g_ptr_array_new_with_free_func(free_step);
    entry->outages = g_ptr_array_new_with_free_func(free_outage);
    entry->events = g_ptr_array_new();
    g_ptr_array_add(self->entries, entry);
    if (last != NULL) {
        (void) g_hash_table_replace(last, entry->host_uuid, entry);
    }
    return entry;
}

/* The instances of one host that go down for the same reason share an entry. */
MskHistoryEntry *
msk_history_entry_for(MskHistoryBuilder *self, const MskHistoryFailure *failure)
{
    GHashTable *table = entries_of(self, failure->failure);
    MskHistoryEntry *last = table != NULL ? g_hash_table_lookup(table, failure->host_uuid) : NULL;

    if (last == NULL || last->is_of_service ||
        (last->host_state != MSK_ENTRY_HOST_FAILED && !last->lacks_storage &&
         last->n_outages[MSK_OUTAGE_IS_DOWN] == 0 &&
         failure->at_us > last->end_us + SAME_FAILURE_US)) {
        return add_entry(self, failure);
    }
    return last;
}

static void
set_outage_state(MskOutage *outage, MskOutageState state)
{
    outage->entry->n_outages[outage->state]--;
    outage->entry->n_outages[state]++;
    outage->state = state;
}

MskOutage *
msk_history_add_outage(MskHistoryEntry *entry, const char *uuid, int64_t start_us)
{
    MskOutage *outage = g_new0(MskOutage, 1);

    outage->uuid = g_strdup(uuid);
    outage->start_us = start_us;
    outage->entry = entry;
    outage->holders = g_ptr_array_new_with_free_func(g_free);
    entry->start_us = MIN(entry->start_us, start_us);
    entry->n_outages[MSK_OUTAGE_IS_DOWN]++;
    g_ptr_array_add(entry->outages, outage);
    return outage;
}

static MskOutage *
begin_outage(MskHistoryBuilder *self, const char *uuid, const MskHistoryFailure *failure)
{
    MskHistoryEntry *entry = msk_history_entry_for(self, failure);
    /* A boot is reported when the host is back. If it was missed before, it failed then. */
    MskOutage *before = g_hash_table_lookup(self->outages, uuid);
    bool was_missed = entry->host_state != MSK_ENTRY_HOST_FINE &&
                      (before == NULL || before->end_us < entry->start_us);
    MskOutage *outage = msk_history_add_outage(
        entry, uuid, was_missed ? MIN(entry->start_us, failure->at_us) : failure->at_us);

    outage->predecessor = before != NULL && before->is_repeat ? before->predecessor : before;
    if (outage->predecessor != NULL) {
        outage->predecessor->has_successor = true;
    }
    msk_history_take_over_stall(self, outage);
    (void) g_hash_table_replace(self->outages, outage->uuid, outage);
    return outage;
}

/* @reason: (nullable) */
void
msk_history_end_outage(MskOutage *outage, MskOutageState state, int64_t at_us, const char *reason)
{
    set_outage_state(outage, state);
    set_text(&outage->reason, state != MSK_OUTAGE_IS_BACK ? reason : NULL);
    outage->end_us = MAX(at_us, outage->start_us); /* their clocks may differ */
    outage->entry->end_us = MAX(outage->entry->end_us, outage->end_us);
}

/* ---- what the events say ----------------------------------------------------------------- */

static MskHistoryFailure
failure_of_event(const MskEvent *event)
{
    MskHistoryFailure found = {MSK_FAILURE_HOST, event->host_uuid, msk_event_get(event, "host"),
                               MIN(msk_event_time(event, "failed_us"), event->at_us)};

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
        outage = begin_outage(self, uuid, &failure);
    }
    if (!g_ptr_array_find_with_equal_func(outage->holders, event->host_uuid, g_str_equal, NULL)) {
        g_ptr_array_add(outage->holders, g_strdup(event->host_uuid));
        outage->last_failure = event;
    }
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
static void
end_dropped(MskOutage *outage, int64_t at_us, const char *reason)
{
    MskOutage *first = outage->predecessor;
    int64_t entry_end_us = outage->entry->end_us;

    msk_history_end_outage(outage, MSK_OUTAGE_IS_DROPPED, at_us, reason);
    if (first == NULL || outage->target != NULL || !is_same_failure(first, outage)) {
        return;
    }
    outage->is_repeat = true;
    outage->entry->end_us = entry_end_us;
    if (first->state == MSK_OUTAGE_IS_LEFT_DOWN) {
        set_outage_state(first, MSK_OUTAGE_IS_DROPPED);
        set_text(&first->reason, outage->reason);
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
    if (outage->holders->len == 0) {
        end_dropped(outage, event->at_us, reason);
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

static void
follow_outage(MskOutage *outage, const MskEvent *event)
{
    const char *reason = msk_event_get(event, "reason");
    bool is_moved = event->kind == MSK_EVENT_MOVE_SUCCEEDED;

    if (is_moved) {
        set_text(&outage->target, msk_event_get(event, "target"));
    }
    if (is_moved && msk_event_get(event, "stays_off") != NULL) {
        drop_outage(outage, event, "it was evacuated, and is stopped");
    } else if (is_moved && has_failed_on_target(outage)) {
        drop_outage(outage, event, NULL);
    } else if (is_moved || event->kind == MSK_EVENT_INSTANCE_RUNS) {
        msk_history_end_outage(outage, MSK_OUTAGE_IS_BACK, event->at_us, NULL);
    } else if (event->kind == MSK_EVENT_LEFT_OFF) {
        msk_history_end_outage(outage, MSK_OUTAGE_IS_LEFT_DOWN, event->at_us, reason);
    } else if (event->kind == MSK_EVENT_INSTANCE_DROPPED || event->kind == MSK_EVENT_MOVE_IGNORED) {
        drop_outage(outage, event, reason);
    } else if (event->kind == MSK_EVENT_MOVE_FAILED) {
        set_text(&outage->reason, reason);
    }
}

/* Returns: (nullable) the entry of the event. */
static MskHistoryEntry *
note_instance_event(MskHistoryBuilder *self, const MskEvent *event, const char *uuid)
{
    MskOutage *outage = g_hash_table_lookup(self->outages, uuid);
    bool is_of_move = event->kind >= MSK_EVENT_GATE_HELD && event->kind < MSK_EVENT_HOOK;

    if (event->kind == MSK_EVENT_INSTANCE_DOWN ||
        (outage == NULL && msk_event_get(event, "failure") != NULL)) {
        outage = note_down(self, event, uuid);
    }
    if (outage != NULL && outage->state == MSK_OUTAGE_IS_DOWN) {
        follow_outage(outage, event);
    }
    return is_of_move ||
                   (event->kind == MSK_EVENT_INSTANCE_DOWN && event->notification_uuid != NULL)
               ? g_hash_table_lookup(self->host_entries, event->host_uuid)
           : outage != NULL ? outage->entry
                            : NULL;
}

static MskHistoryStep *
open_step(const MskHistoryEntry *entry)
{
    MskHistoryStep *last =
        entry->steps->len > 0 ? g_ptr_array_index(entry->steps, entry->steps->len - 1) : NULL;

    return last != NULL && last->end_us == 0 ? last : NULL;
}

static void
follow_steps(MskHistoryEntry *entry, const MskEvent *event)
{
    MskHistoryStep *step = open_step(entry);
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
            set_text(&step->note, msk_event_get(event, "reason"));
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

static bool
is_host_open(const MskHistoryEntry *entry)
{
    return entry != NULL && (entry->host_state == MSK_ENTRY_HOST_FAILED ||
                             entry->host_state == MSK_ENTRY_HOST_DEGRADED);
}

static void
end_host_failure(MskHistoryEntry *entry, MskEntryHost state, int64_t at_us)
{
    entry->host_state = state;
    entry->end_us = MAX(entry->end_us, at_us);
}

/* @last: (nullable) the host's last entry. */
static MskHistoryEntry *
begin_host_failure(MskHistoryBuilder *self, MskHistoryEntry *last, const MskHistoryFailure *failure,
                   bool is_of_service)
{
    MskEntryHost state = is_of_service ? MSK_ENTRY_HOST_DEGRADED : MSK_ENTRY_HOST_FAILED;
    MskHistoryEntry *entry = last;

    if (last != NULL && last->host_state == state) {
        return last;
    }
    if (is_host_open(last)) {
        end_host_failure(last, is_of_service ? MSK_ENTRY_HOST_ALIVE : MSK_ENTRY_HOST_ENDED,
                         failure->at_us);
    }
    /* A host that has begun to shut down, or whose instances are still down, has its entry. */
    if (is_of_service || last == NULL || last->n_outages[MSK_OUTAGE_IS_DOWN] == 0) {
        entry = add_entry(self, failure);
    }
    entry->failure = MSK_FAILURE_HOST;
    entry->is_of_service = is_of_service;
    entry->host_state = state;
    return entry;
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
        entry = begin_host_failure(self, entry, &failure, kind == MSK_EVENT_HOST_DEGRADED);
    } else if (is_host_open(entry) &&
               (kind == MSK_EVENT_HOST_DOWN || kind == MSK_EVENT_HOST_RETURNING ||
                kind == MSK_EVENT_HOST_IN_SERVICE)) {
        const char *from = msk_event_get(event, "from");
        bool was_undecided = g_strcmp0(from, msk_host_state_name(MSK_HOST_SUSPECT)) == 0 ||
                             g_strcmp0(from, msk_host_state_name(MSK_HOST_FENCING)) == 0;

        end_host_failure(entry,
                         was_undecided && kind != MSK_EVENT_HOST_DOWN ? MSK_ENTRY_HOST_ALIVE
                                                                      : MSK_ENTRY_HOST_ENDED,
                         event->at_us);
    } else if (entry != NULL && kind == MSK_EVENT_DRY_RUN) {
        entry->host_state = MSK_ENTRY_HOST_UNKNOWN;
    }
    if (entry != NULL) {
        follow_steps(entry, event);
    }
    return entry;
}

static void
note_event(MskHistoryBuilder *self, MskEvent *event)
{
    const char *instance = msk_event_get(event, "instance");

    if (event->host_uuid == NULL) {
        return; /* a pause, or a command */
    }
    bool is_of_storage =
        event->kind == MSK_EVENT_HOST_LOST_STORAGE || event->kind == MSK_EVENT_HOST_HAS_STORAGE;
    MskHistoryEntry *entry = is_of_storage      ? msk_history_note_storage_event(self, event)
                             : instance != NULL ? note_instance_event(self, event, instance)
                                                : note_host_event(self, event);

    if (entry != NULL) {
        g_ptr_array_add(entry->events, event);
        entry->is_listed = entry->is_listed || event->kind == MSK_EVENT_INSTANCES_FOUND;
    }
}

/* ---- what the records say ---------------------------------------------------------------- */

static bool
is_unrecovered(const MskHostRecord *record)
{
    return record->state != MSK_HOST_DOWN && !msk_host_record_awaits_boot(record) &&
           (msk_host_state_is_failed(record->state) || !msk_host_is_alive(record));
}

static void
take_advice(const MskHistoryBuilder *self, MskHistoryEntry *entry, const MskHostRecord *record,
            bool is_urgent)
{
    MskHostAdvice advice = msk_host_advise(record, self->overview.pauses);

    g_free(entry->waits_for);
    g_free(entry->command);
    entry->waits_for = advice.waits_for;
    entry->advice = advice.advice;
    entry->command = advice.command;
    entry->is_urgent = advice.advice != NULL && (is_urgent || advice.instances_wait);
}

/* @open: (inout) the entries whose host has not been recovered. */
static void
note_host_record(MskHistoryBuilder *self, const MskHostRecord *record, GHashTable *open)
{
    MskHistoryEntry *entry = g_hash_table_lookup(self->host_entries, record->host->uuid);
    bool is_failed = is_unrecovered(record);
    MskRecordTime since = is_failed && record->evidence.missing_since.us != 0
                              ? record->evidence.missing_since
                              : record->since;
    const MskHistoryFailure failure = {MSK_FAILURE_HOST, record->host->uuid, record->host->name,
                                       msk_to_wall(since, record->ahead_us).wall_us};

    if (is_failed && entry != NULL && entry->host_state == MSK_ENTRY_HOST_UNKNOWN) {
        entry->host_state = MSK_ENTRY_HOST_FAILED; /* a dry run has left it as it was */
    }
    if (is_failed || record->state == MSK_HOST_DEGRADED) {
        entry = begin_host_failure(self, entry, &failure, !is_failed);
        take_advice(self, entry, record, !is_failed || entry->n_outages[MSK_OUTAGE_IS_DOWN] > 0);
        g_hash_table_add(open, entry);
    }
    if (entry != NULL) {
        entry->is_host_missing = !msk_host_is_alive(record);
        entry->is_on_maintenance = record->wish.maintenance;
        entry->may_be_planned = record->wish.maintenance &&
                                !msk_host_state_is_failed(record->state) && entry->events->len == 0;
        entry->is_cancelled = record->wish.is_cancelled;
        entry->follows_no_move = record->wish.is_cancelled ||
                                 (record->state == MSK_HOST_EVACUATING &&
                                  record->attempts.n_failed > 0 && !record->attempts.is_claimed);
    }
}

/* No event says that a cancellation has ended a step, but its notification has ended with it. */
static bool
end_cancelled_step(MskHistoryBuilder *self, MskStore *store, const MskHostRecord *record,
                   GError **error)
{
    const MskHistoryEntry *entry = g_hash_table_lookup(self->host_entries, record->host->uuid);
    MskHistoryStep *step = entry != NULL && entry->is_cancelled ? open_step(entry) : NULL;
    g_autoptr(MskNotification) receipt = NULL;

    if (step == NULL || record->notification_uuid == NULL) {
        return true;
    }
    MskStoreResult result =
        msk_store_notification_get(store, record->notification_uuid, &receipt, error);

    if (result == MSK_STORE_DONE) {
        step->end_us = MAX(receipt->meta.updated_at_us, step->start_us);
    }
    return result != MSK_STORE_FAILED;
}

static void
advise_instance(const MskHistoryBuilder *self, MskHistoryEntry *entry,
                const MskInstanceRecord *record, const MskHostRecord *host)
{
    if (entry->is_urgent) {
        return;
    }
    if (is_unrecovered(host) || host->wish.maintenance) {
        take_advice(self, entry, host, host->wish.maintenance);
    } else if (record->state == MSK_DOWN_STORAGE_FAILED) {
        entry->advice = "Repair the storage; the instances are then resumed or restarted";
        entry->is_urgent = true;
    } else if (record->attempts.n_failed > 0 && !record->attempts.is_claimed) {
        entry->advice = "Remove the cause, then run";
        g_free(entry->command);
        entry->command = msk_command_for_host("masakari-manage recovery retry HOST", record->uuid);
        entry->is_urgent = true;
    }
}

static MskOutage *
note_instance_record(MskHistoryBuilder *self, const MskInstanceRecord *record,
                     const MskHostRecord *host)
{
    MskOutage *outage = g_hash_table_lookup(self->outages, record->uuid);
    int64_t since_us = msk_to_wall(record->since, record->ahead_us).wall_us;
    int64_t failed_us = record->failed_at.wall_us;
    const MskHistoryFailure failure = {
        msk_failure_of(record, msk_host_state_is_failed(host->state)), record->host_uuid,
        host->host->name, failed_us != 0 ? MIN(failed_us, since_us) : since_us};

    if (outage == NULL || outage->state != MSK_OUTAGE_IS_DOWN) {
        outage = begin_outage(self, record->uuid, &failure);
    }
    set_text(&outage->reason, msk_down_describe(record));
    advise_instance(self, outage->entry, record, host);
    return outage;
}

/* @hosts: (inout) a host's uuid to its MskHostRecord. @ret: NULL if the host was removed. */
static bool
find_host(MskStore *store, GHashTable *hosts, const char *uuid, MskHostRecord **ret, GError **error)
{
    *ret = g_hash_table_lookup(hosts, uuid);
    if (*ret != NULL) {
        return true;
    }
    MskStoreResult result = msk_store_host_record(store, uuid, ret, error);

    if (result == MSK_STORE_DONE) {
        (void) g_hash_table_insert(hosts, (*ret)->host->uuid, *ret);
    }
    return result != MSK_STORE_FAILED;
}

static bool
is_unconfirmed(const MskOutage *outage, GHashTable *open)
{
    return outage->state == MSK_OUTAGE_IS_DOWN && !g_hash_table_contains(open, outage);
}

/* A cancelled evacuation leaves no records, so only the host's list says what is still on it. */
static void
confirm_cancelled(MskHistoryBuilder *self, MskHistoryEntry *entry, const MskHistory *history,
                  GHashTable *open)
{
    bool has_unconfirmed = false;

    if (!entry->is_cancelled || !entry->is_host_missing || !entry->is_listed) {
        return;
    }
    for (unsigned i = 0; i < entry->outages->len && !has_unconfirmed; i++) {
        has_unconfirmed = is_unconfirmed(g_ptr_array_index(entry->outages, i), open);
    }
    if (!has_unconfirmed) {
        return;
    }
    g_autoptr(GPtrArray) instances = history->list_instances != NULL
                                         ? history->list_instances(history->list_data, entry->host)
                                         : NULL;

    entry->is_listed = instances != NULL;
    for (unsigned i = 0; instances != NULL && i < instances->len; i++) {
        const MskInstance *instance = g_ptr_array_index(instances, i);
        MskOutage *outage = g_hash_table_lookup(self->outages, instance->uuid);

        if (outage != NULL && outage->entry == entry && is_unconfirmed(outage, open)) {
            set_text(&outage->reason, instance->is_leaving
                                          ? "its recovery was cancelled, but it is on its way"
                                          : "its recovery was cancelled");
            g_hash_table_add(open, outage);
        }
    }
}

/* What no record confirms is not open, whatever the last event said. */
static void
close_unconfirmed(MskHistoryEntry *entry, GHashTable *open)
{
    const MskEvent *last =
        entry->events->len > 0 ? g_ptr_array_index(entry->events, entry->events->len - 1) : NULL;
    int64_t last_us = last != NULL ? last->at_us : entry->end_us;
    MskHistoryStep *step = open_step(entry);

    if (is_host_open(entry) && !g_hash_table_contains(open, entry)) {
        end_host_failure(entry, MSK_ENTRY_HOST_UNKNOWN, last_us);
    }
    entry->lacks_storage = entry->lacks_storage && g_hash_table_contains(open, entry);
    if (step != NULL && entry->host_state != MSK_ENTRY_HOST_FAILED) {
        step->end_us = MAX(last_us, step->start_us);
    }
    if (entry->host_state == MSK_ENTRY_HOST_FAILED && !entry->follows_no_move) {
        return;
    }
    for (unsigned i = 0; i < entry->outages->len; i++) {
        MskOutage *outage = g_ptr_array_index(entry->outages, i);

        if (is_unconfirmed(outage, open)) {
            msk_history_end_outage(outage, MSK_OUTAGE_IS_UNKNOWN, last_us,
                                   "the engine no longer waits for it, and has not seen it run");
        }
    }
}

static bool
note_records(MskHistoryBuilder *self, const MskHistory *history, MskStore *store, GError **error)
{
    g_autoptr(GPtrArray) down = NULL;
    g_autoptr(GHashTable) open = g_hash_table_new(NULL, NULL); /* of entries and outages */
    g_autoptr(GHashTable) hosts =
        g_hash_table_new_full(g_str_hash, g_str_equal, NULL, (GDestroyNotify) msk_host_record_free);

    if (msk_store_host_overview(store, &self->overview, error) != MSK_STORE_DONE ||
        msk_store_down_list(store, NULL, &down, error) != MSK_STORE_DONE) {
        return false;
    }
    for (unsigned i = 0; i < self->overview.troubled->len; i++) {
        const MskHostRecord *record = g_ptr_array_index(self->overview.troubled, i);

        note_host_record(self, record, open);
        if (!end_cancelled_step(self, store, record, error)) {
            return false;
        }
    }
    for (unsigned i = 0; i < down->len; i++) {
        const MskInstanceRecord *record = g_ptr_array_index(down, i);
        MskHostRecord *host = NULL;

        if (!find_host(store, hosts, record->host_uuid, &host, error)) {
            return false;
        }
        if (host != NULL) {
            g_hash_table_add(open, note_instance_record(self, record, host));
        }
    }
    if (!msk_history_note_storage_records(self, store, open, error)) {
        return false;
    }
    for (unsigned i = 0; i < self->entries->len; i++) {
        confirm_cancelled(self, g_ptr_array_index(self->entries, i), history, open);
        close_unconfirmed(g_ptr_array_index(self->entries, i), open);
    }
    return true;
}

/* Until its evacuation begins, no event or record names the instances of a missing host. */
static void
list_stranded(MskHistoryBuilder *self, MskHistoryEntry *entry, const MskHistory *history)
{
    if (entry->host_state != MSK_ENTRY_HOST_FAILED || !entry->is_host_missing || entry->is_listed) {
        return;
    }
    const MskHistoryFailure failure = {MSK_FAILURE_HOST, entry->host_uuid, entry->host,
                                       entry->start_us};
    g_autoptr(GPtrArray) instances = history->list_instances(history->list_data, entry->host);

    entry->is_listed = instances != NULL;
    for (unsigned i = 0; instances != NULL && i < instances->len; i++) {
        const MskInstance *instance = g_ptr_array_index(instances, i);
        const MskOutage *last = g_hash_table_lookup(self->outages, instance->uuid);
        bool is_counted =
            last != NULL && (last->state == MSK_OUTAGE_IS_DOWN ||
                             (last->state == MSK_OUTAGE_IS_LEFT_DOWN && last->entry == entry));

        if (instance->should_run && !is_counted) {
            set_text(&begin_outage(self, instance->uuid, &failure)->reason, "its host is missing");
        }
    }
    if (entry->is_on_maintenance && instances != NULL && entry->outages->len == 0) {
        entry->is_hidden = entry->may_be_planned; /* a drained host is meant to be rebooted */
        entry->advice = "No instance should run on it. When it is up again, run";
        g_free(entry->command);
        entry->command = msk_command_for_host("masakari-manage host return HOST", entry->host);
    }
    if (entry->is_on_maintenance &&
        (instances == NULL || entry->n_outages[MSK_OUTAGE_IS_DOWN] > 0)) {
        entry->is_urgent = true;
    }
}

/* ---- the result -------------------------------------------------------------------------- */

static MskEntryResult
result_of(const MskHistoryEntry *entry)
{
    const unsigned *n = entry->n_outages;

    if (is_host_open(entry) || entry->lacks_storage || n[MSK_OUTAGE_IS_DOWN] > 0) {
        return entry->is_urgent ? MSK_ENTRY_NEEDS_OPERATOR : MSK_ENTRY_OPEN;
    }
    if (n[MSK_OUTAGE_IS_LEFT_DOWN] > 0) {
        return MSK_ENTRY_LEFT_DOWN;
    }
    if (n[MSK_OUTAGE_IS_UNKNOWN] > 0 || entry->host_state == MSK_ENTRY_HOST_UNKNOWN) {
        return MSK_ENTRY_UNKNOWN;
    }
    if (n[MSK_OUTAGE_IS_BACK] > 0) {
        return MSK_ENTRY_RECOVERED;
    }
    return entry->host_state == MSK_ENTRY_HOST_ALIVE && entry->outages->len == 0
               ? MSK_ENTRY_FALSE_ALARM
               : MSK_ENTRY_NO_OUTAGE;
}

static int
compare_times(int64_t left, int64_t right)
{
    return (left > right) - (left < right);
}

static int
compare_entries(const void *a, const void *b)
{
    const MskHistoryEntry *left = *(MskHistoryEntry *const *) a;
    const MskHistoryEntry *right = *(MskHistoryEntry *const *) b;
    int order = (int) MIN(left->result, MSK_ENTRY_LEFT_DOWN) -
                (int) MIN(right->result, MSK_ENTRY_LEFT_DOWN);

    return order != 0 ? order : compare_times(right->start_us, left->start_us);
}

static void
remove_repeats(MskHistoryEntry *entry)
{
    MskHistoryEntry *first = NULL;

    for (unsigned i = entry->outages->len; i > 0; i--) {
        const MskOutage *outage = g_ptr_array_index(entry->outages, i - 1);

        if (outage->is_repeat) {
            first = outage->predecessor->entry;
            entry->n_outages[outage->state]--;
            g_ptr_array_remove_index(entry->outages, i - 1);
        }
    }
    if (first != NULL && entry->outages->len == 0) {
        entry->is_hidden = true;
        g_ptr_array_extend(first->events, entry->events, NULL, NULL);
    }
}

static void
finish_entries(GPtrArray *entries, int64_t since_us, int64_t until_us)
{
    for (unsigned i = 0; i < entries->len; i++) {
        remove_repeats(g_ptr_array_index(entries, i));
    }
    for (unsigned i = entries->len; i > 0; i--) {
        MskHistoryEntry *entry = g_ptr_array_index(entries, i - 1);

        entry->result = result_of(entry);
        entry->end_us = entry->result <= MSK_ENTRY_OPEN ? 0 : entry->end_us;
        g_ptr_array_sort(entry->events, msk_event_compare_times);
        if (entry->is_hidden || (entry->end_us != 0 && entry->end_us < since_us) ||
            (until_us != 0 && entry->start_us > until_us)) {
            g_ptr_array_remove_index_fast(entries, i - 1);
        }
    }
    g_ptr_array_sort(entries, compare_entries);
}

static bool
read_events(MskHistory *self, MskStore *store, int64_t since_us, GError **error)
{
    unsigned n_old = 0;
    int64_t before = -1;

    if (self->last_event_id < 0 &&
        msk_store_events_seek(store, since_us, &self->last_event_id, error) != MSK_STORE_DONE) {
        return false;
    }
    while (before != self->last_event_id) {
        GPtrArray *more = NULL;

        before = self->last_event_id;
        if (msk_store_events_after(store, &self->last_event_id, since_us, &more, error) !=
            MSK_STORE_DONE) {
            return false;
        }
        g_ptr_array_extend_and_steal(self->events, more);
    }
    while (n_old < self->events->len &&
           ((const MskEvent *) self->events->pdata[n_old])->at_us < since_us) {
        n_old++;
    }
    g_ptr_array_remove_range(self->events, 0, n_old);
    return true;
}

bool
msk_history_read_engines(MskHistory *self, MskStore *store, GError **error)
{
    g_autoptr(GPtrArray) engines = NULL;
    MskQueueFigure queue[MSK_N_NOTIFICATION_STATUSES];

    if (msk_store_engine_list(store, &engines, error) != MSK_STORE_DONE ||
        msk_store_queue_figures(store, queue, error) != MSK_STORE_DONE) {
        return false;
    }
    self->n_unclaimed = queue[MSK_NOTIFICATION_NEW].count;
    self->n_engines = 0;
    for (unsigned i = 0; i < engines->len; i++) {
        self->n_engines += ((const MskEngineRecord *) engines->pdata[i])->lease_left_ms > 0 ? 1 : 0;
    }
    return true;
}

bool
msk_history_read(MskHistory *self, MskStore *store, int64_t since_us, int64_t until_us,
                 GError **error)
{
    g_auto(MskHistoryBuilder)
        builder = {.entries = self->entries,
                   .outages = g_hash_table_new(g_str_hash, g_str_equal),
                   .stalls = g_hash_table_new(g_str_hash, g_str_equal),
                   .host_entries = g_hash_table_new(g_str_hash, g_str_equal),
                   .storage_entries = g_hash_table_new(g_str_hash, g_str_equal)};

    g_ptr_array_set_size(self->entries, 0);
    if (!msk_history_read_engines(self, store, error) ||
        !read_events(self, store, since_us - LEAD_US, error)) {
        return false;
    }
    for (unsigned i = 0; i < self->events->len; i++) {
        note_event(&builder, g_ptr_array_index(self->events, i));
    }
    if (!note_records(&builder, self, store, error)) {
        g_ptr_array_set_size(self->entries, 0);
        return false;
    }
    for (unsigned i = 0; self->list_instances != NULL && i < self->entries->len; i++) {
        list_stranded(&builder, g_ptr_array_index(self->entries, i), self);
    }
    finish_entries(self->entries, since_us, until_us);
    return true;
}

MskHistory *
msk_history_new(void)
{
    MskHistory *self = g_new0(MskHistory, 1);

    self->entries = g_ptr_array_new_with_free_func(free_entry);
    self->events = g_ptr_array_new_with_free_func((GDestroyNotify) msk_event_free);
    self->last_event_id = -1;
    return self;
}

void
msk_history_free(MskHistory *self)
{
    if (self != NULL) {
        g_ptr_array_unref(self->entries);
        g_ptr_array_unref(self->events);
        g_free(self);
    }
}

static gboolean
is_of_notification(const void *event, const void *uuid)
{
    return g_strcmp0(((const MskEvent *) event)->notification_uuid, uuid) == 0;
}

void
msk_history_keep_notification(MskHistory *self, const char *uuid)
{
    for (unsigned i = self->entries->len; i > 0; i--) {
        const MskHistoryEntry *entry = g_ptr_array_index(self->entries, i - 1);

        if (!g_ptr_array_find_with_equal_func(entry->events, uuid, is_of_notification, NULL)) {
            g_ptr_array_remove_index(self->entries, i - 1);
        }
    }
}
