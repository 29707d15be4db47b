/* SPDX-License-Identifier: Apache-2.0 */

/* What the records say: which failures and outages are still open, and what they wait for. */

#include "engine/host/gates.h"
#include "engine/failure/old_guests.h"
#include "engine/host/liveness.h"
#include "operate/history/history_private.h"
#include "checks/host_advice.h"
#include "store/tables/notification_rows.h"

static bool
is_unrecovered(const MskHostRecord *record)
{
    return record->state != MSK_HOST_DOWN && !msk_host_record_awaits_boot(record) &&
           !msk_host_is_serviced(record) &&
           (msk_host_state_is_failed(record->state) || !msk_host_is_alive(record));
}

static void
take_advice(const MskHistoryBuilder *self, MskHistoryEntry *entry, const MskHostRecord *record,
            bool is_urgent)
{
    MskHostAdvice advice = msk_host_advise(record, self->overview);

    g_free(entry->waits_for);
    msk_remedy_clear(&entry->remedy);
    entry->waits_for = advice.waits_for;
    entry->advice = advice.advice;
    entry->remedy = advice.remedy;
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
        entry = msk_history_begin_host_failure(self, entry, &failure, !is_failed);
        take_advice(self, entry, record, !is_failed || entry->n_outages[MSK_OUTAGE_IS_DOWN] > 0);
        g_hash_table_add(open, entry);
    }
    if (record->evidence.refuted_at.us != 0) {
        entry = entry != NULL ? entry : msk_history_add_entry(self, &failure);
        entry->is_refuted = !msk_engine_ends_old_guests(record);
        take_advice(self, entry, record, entry->is_refuted);
    }
    if (entry != NULL) {
        entry->is_host_missing = !msk_host_is_alive(record);
        entry->is_host_isolated = msk_host_is_isolated(record);
        entry->is_on_maintenance = record->wish.maintenance;
        entry->may_be_planned = record->wish.maintenance &&
                                !msk_host_state_is_failed(record->state) && entry->events->len == 0;
        entry->is_cancelled = record->wish.is_cancelled;
    }
}

/* No event says that a cancellation has ended a step, but its notification has ended with it. */
static bool
end_cancelled_step(MskHistoryBuilder *self, MskStore *store, const MskHostRecord *record,
                   GError **error)
{
    const MskHistoryEntry *entry = g_hash_table_lookup(self->host_entries, record->host->uuid);
    MskHistoryStep *step =
        entry != NULL && entry->is_cancelled ? msk_history_open_step(entry) : NULL;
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
    if (is_unrecovered(host) || host->wish.maintenance ||
        (msk_host_keeps_instances(host) && !msk_instance_is_suspect(record))) {
        take_advice(self, entry, host, host->wish.maintenance);
    } else if (record->state == MSK_DOWN_STORAGE_FAILED) {
        entry->advice = "Repair the storage; the instances are then resumed or restarted";
        entry->is_urgent = true;
    } else if (msk_instance_is_suspect(record)) {
        entry->advice =
            "Find out why its hosts have frozen. For each instance that may run again, run";
        msk_remedy_set(&entry->remedy, MSK_DO_RETRY_INSTANCE, record->uuid);
        entry->is_urgent = true;
    } else if (record->attempts.n_failed > 0 && !record->attempts.is_claimed) {
        entry->advice = "The logs of nova-compute or libvirt on its host say why it does not "
                        "start. When that is repaired, run";
        msk_remedy_set(&entry->remedy, MSK_DO_RETRY_INSTANCE, record->uuid);
        entry->is_urgent = true;
    }
}

/* A host on maintenance gets absence_wait to reboot, and if it is back by then, its operator gets
 * the same time to end the maintenance. */
static bool
is_planned(const MskHistoryBuilder *self, const MskOutage *outage, const MskInstanceRecord *record,
           const MskHostRecord *host)
{
    const MskEvent *began = outage->last_failure;

    if (began == NULL || msk_event_get(began, "back_by_us") == NULL || !host->wish.maintenance ||
        msk_host_state_is_failed(host->state) || record->state == MSK_DOWN_STORAGE_FAILED) {
        return false;
    }
    int64_t back_by_us = msk_event_time(began, "back_by_us");

    return msk_to_wall(record->since, record->ahead_us).wall_us < back_by_us &&
           msk_age_us(record->since, self->overview->now) < back_by_us - began->at_us;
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
        outage = msk_history_begin_outage(self, record->uuid, &failure);
    }
    msk_history_set_text(&outage->reason, msk_down_describe(record));
    advise_instance(self, outage->entry, record, host);
    outage->entry->is_planned |= is_planned(self, outage, record, host);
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

/* The instances of a failed host have no records until its evacuation has left them behind, so only
 * the list says which are still down. No event follows if one is deleted or moved by hand after a
 * dry run or a cancellation. */
static void
confirm_stranded(const MskHistoryBuilder *self, const MskHistoryEntry *entry,
                 const MskDownList *down, GHashTable *open)
{
    bool is_cancelled = entry->is_cancelled && entry->is_host_missing;
    bool is_failed =
        entry->host_state == MSK_ENTRY_HOST_FAILED && g_hash_table_contains(open, entry);

    for (unsigned i = 0; i < entry->outages->len; i++) {
        MskOutage *outage = g_ptr_array_index(entry->outages, i);
        const MskDownInstance *listed =
            is_unconfirmed(outage, open) ? msk_down_list_find(down, outage->uuid) : NULL;
        bool is_under_way = listed != NULL && listed->kind == MSK_DOWN_HOST_MISSING &&
                            !entry->is_host_missing && !outage->has_successor &&
                            g_str_equal(listed->host_uuid, entry->host_uuid);

        if (listed == NULL || (!is_cancelled && !is_failed && !is_under_way)) {
            continue;
        }
        if (is_cancelled) {
            msk_history_set_text(&outage->reason,
                                 g_hash_table_contains(self->leaving, outage->uuid)
                                     ? "its recovery was cancelled, but it is on its way"
                                     : "its recovery was cancelled");
        }
        g_hash_table_add(open, outage);
    }
}

/* A host that boots during its evacuation reports an instance that has left it. The end of the
 * evacuation puts that record to rest without an event. */
static bool
is_echo(const MskOutage *outage, const MskDownList *down)
{
    const MskOutage *first = outage->predecessor;

    return g_hash_table_contains(down->echoes, outage->uuid) ||
           (first != NULL && first->entry == outage->entry && first->target != NULL);
}

/* What no record confirms is not open, whatever the last event said. */
static void
close_unconfirmed(MskHistoryEntry *entry, const MskDownList *down, GHashTable *open)
{
    const MskEvent *last =
        entry->events->len > 0 ? g_ptr_array_index(entry->events, entry->events->len - 1) : NULL;
    int64_t last_us = last != NULL ? last->at_us : entry->end_us;
    MskHistoryStep *step = msk_history_open_step(entry);

    if (msk_history_is_host_open(entry) && !g_hash_table_contains(open, entry)) {
        msk_history_end_host_failure(entry, MSK_ENTRY_HOST_UNKNOWN, last_us);
    }
    entry->lacks_storage = entry->lacks_storage && g_hash_table_contains(open, entry);
    if (step != NULL && entry->host_state != MSK_ENTRY_HOST_FAILED) {
        step->end_us = MAX(last_us, step->start_us);
    }
    for (unsigned i = 0; i < entry->outages->len; i++) {
        MskOutage *outage = g_ptr_array_index(entry->outages, i);

        if (is_unconfirmed(outage, open) && is_echo(outage, down)) {
            msk_history_end_dropped(outage, last_us, "it had been evacuated");
        } else if (is_unconfirmed(outage, open)) {
            msk_history_end_outage(outage, MSK_OUTAGE_IS_UNKNOWN, last_us,
                                   "the engine no longer waits for it, and has not seen it run");
        }
    }
}

static void
explain_start_waits(const MskHistoryEntry *entry, const MskDownList *list)
{
    for (unsigned i = 0; i < entry->outages->len; i++) {
        MskOutage *outage = g_ptr_array_index(entry->outages, i);
        const MskDownInstance *down =
            outage->state == MSK_OUTAGE_IS_DOWN ? msk_down_list_find(list, outage->uuid) : NULL;

        if (down != NULL && down->waits_for_other) {
            msk_history_set_text(&outage->reason, down->text);
        }
    }
}

/* The engine stores the end of such an outage up to a minute after the monitor has reported it. */
static bool
note_left_down(const MskHistoryBuilder *self, MskStore *store, GError **error)
{
    g_autoptr(GPtrArray) records = NULL;

    if (self->overview->of_observer || g_hash_table_size(self->outages) == 0) {
        return true;
    }
    if (msk_store_left_down(store, &records, error) != MSK_STORE_DONE) {
        return false;
    }
    for (unsigned i = 0; i < records->len; i++) {
        const MskInstanceRecord *record = g_ptr_array_index(records, i);
        MskOutage *outage = g_hash_table_lookup(self->outages, record->uuid);

        if (outage == NULL || outage->state != MSK_OUTAGE_IS_LEFT_DOWN) {
            continue;
        }
        outage->awaits_owner = !msk_instance_has_run_since(record);
        if (!outage->awaits_owner) {
            msk_history_end_left_down(outage, MSK_OUTAGE_IS_BACK, record->run.changed_at.wall_us,
                                      NULL);
        }
    }
    return true;
}

bool
msk_history_note_records(MskHistoryBuilder *self, const MskHistory *history, MskStore *store,
                         GError **error)
{
    const GPtrArray *down = history->down->records;
    g_autoptr(GHashTable) open = g_hash_table_new(NULL, NULL); /* of entries and outages */
    g_autoptr(GHashTable) hosts =
        g_hash_table_new_full(g_str_hash, g_str_equal, NULL, (GDestroyNotify) msk_host_record_free);

    for (unsigned i = 0; i < self->overview->troubled->len; i++) {
        const MskHostRecord *record = g_ptr_array_index(self->overview->troubled, i);

        note_host_record(self, record, open);
        if (!end_cancelled_step(self, store, record, error)) {
            return false;
        }
    }
    for (unsigned i = 0; i < down->len; i++) {
        const MskInstanceRecord *record = g_ptr_array_index(down, i);
        MskHostRecord *host = NULL;

        /* Nothing says when a crash happened for which the engine does not wait. */
        if (record->state != MSK_AT_REST &&
            !find_host(store, hosts, record->host_uuid, &host, error)) {
            return false;
        }
        if (host != NULL) {
            g_hash_table_add(open, note_instance_record(self, record, host));
        }
    }
    if (!note_left_down(self, store, error) ||
        !msk_history_note_storage_records(self, store, open, error)) {
        return false;
    }
    if (self->overview->of_observer) {
        msk_history_note_only_observed(self);
    }
    for (unsigned i = 0; i < self->entries->len; i++) {
        MskHistoryEntry *entry = g_ptr_array_index(self->entries, i);

        confirm_stranded(self, entry, history->down, open);
        close_unconfirmed(entry, history->down, open);
        explain_start_waits(entry, history->down);
    }
    return true;
}

/* Until its evacuation begins, no event or record names the instances of a missing host. */
void
msk_history_list_stranded(MskHistoryBuilder *self, MskHistoryEntry *entry,
                          const MskHistory *history)
{
    if (entry->host_state != MSK_ENTRY_HOST_FAILED || !entry->is_host_missing || entry->is_listed) {
        return;
    }
    const MskHistoryFailure failure = {MSK_FAILURE_HOST, entry->host_uuid, entry->host,
                                       entry->start_us};
    const MskDownHost *host = msk_down_list_host(history->down, entry->host_uuid);
    const GPtrArray *instances = host != NULL && host->is_listed ? host->instances : NULL;
    bool has_waiting = false; /* since an earlier failure, which has their outages */

    entry->is_listed = instances != NULL;
    for (unsigned i = 0; instances != NULL && i < instances->len; i++) {
        const MskDownInstance *instance = g_ptr_array_index(instances, i);
        const MskOutage *last = g_hash_table_lookup(self->outages, instance->uuid);
        bool is_counted =
            last != NULL && (last->state == MSK_OUTAGE_IS_DOWN ||
                             (last->state == MSK_OUTAGE_IS_LEFT_DOWN && last->entry == entry));

        if (msk_history_still_waits(self, last, &failure)) {
            has_waiting = true;
        } else if (instance->record == NULL && !instance->is_isolated && !is_counted) {
            msk_history_set_text(&msk_history_begin_outage(self, instance->uuid, &failure)->reason,
                                 instance->text);
        }
    }
    if (entry->is_on_maintenance && instances != NULL && entry->outages->len == 0 && !has_waiting) {
        entry->is_hidden = entry->may_be_planned; /* a drained host is meant to be rebooted */
        entry->advice = "No instance should run on it. When it is up again, run";
        msk_remedy_set(&entry->remedy, MSK_DO_RETURN, entry->host);
    }
    if (entry->is_on_maintenance && ((instances == NULL && history->list_instances != NULL) ||
                                     entry->n_outages[MSK_OUTAGE_IS_DOWN] > 0)) {
        entry->is_urgent = true;
    }
}
