/* SPDX-License-Identifier: Apache-2.0 */
#include "status/history.h"

#include "status/history_private.h"
#include "store/records/event_rows.h"
#include "store/records/findings.h"
#include "store/tables/notification_rows.h"

/* Events are read from this long before the period, for failures that last into it. */
#define LEAD_US (INT64_C(86400) * G_USEC_PER_SEC)
/* What a host's monitors report this soon after its last failure belongs to that failure. */
#define SAME_FAILURE_US (INT64_C(300) * G_USEC_PER_SEC)

static void
free_listing(void *instances)
{
    if (instances != NULL) {
        g_ptr_array_unref(instances);
    }
}

static void
clear_builder(MskHistoryBuilder *self)
{
    g_hash_table_unref(self->outages);
    g_hash_table_unref(self->host_entries);
    g_hash_table_unref(self->storage_entries);
    g_hash_table_unref(self->stalls);
    g_hash_table_unref(self->listings);
    msk_host_overview_clear(&self->overview);
}
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(MskHistoryBuilder, clear_builder)

void
msk_history_set_text(char **field, const char *text)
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

MskHistoryEntry *
msk_history_add_entry(MskHistoryBuilder *self, const MskHistoryFailure *failure)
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
        return msk_history_add_entry(self, failure);
    }
    return last;
}

void
msk_history_set_outage_state(MskOutage *outage, MskOutageState state)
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

MskOutage *
msk_history_begin_outage(MskHistoryBuilder *self, const char *uuid,
                         const MskHistoryFailure *failure)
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
    msk_history_set_outage_state(outage, state);
    msk_history_set_text(&outage->reason, state != MSK_OUTAGE_IS_BACK ? reason : NULL);
    outage->end_us = MAX(at_us, outage->start_us); /* their clocks may differ */
    outage->entry->end_us = MAX(outage->entry->end_us, outage->end_us);
}

/* ---- the result -------------------------------------------------------------------------- */

static MskEntryResult
result_of(const MskHistoryEntry *entry)
{
    const unsigned *n = entry->n_outages;

    if (entry->is_refuted) {
        return MSK_ENTRY_NEEDS_OPERATOR;
    }
    if (msk_history_is_host_open(entry) || entry->lacks_storage || n[MSK_OUTAGE_IS_DOWN] > 0) {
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
    GPtrArray *findings = NULL;
    MskQueueFigure queue[MSK_N_NOTIFICATION_STATUSES];

    if (msk_store_engine_list(store, &engines, error) != MSK_STORE_DONE ||
        msk_store_queue_figures(store, queue, error) != MSK_STORE_DONE ||
        msk_store_findings(store, &findings, error) != MSK_STORE_DONE) {
        return false;
    }
    g_ptr_array_unref(self->findings);
    self->findings = findings;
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
                   .listings = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, free_listing),
                   .host_entries = g_hash_table_new(g_str_hash, g_str_equal),
                   .storage_entries = g_hash_table_new(g_str_hash, g_str_equal)};

    g_ptr_array_set_size(self->entries, 0);
    msk_down_list_free(self->down);
    self->down = msk_down_list_new();
    if (!msk_history_read_engines(self, store, error) ||
        !read_events(self, store, since_us - LEAD_US, error)) {
        return false;
    }
    for (unsigned i = 0; i < self->events->len; i++) {
        msk_history_note_event(&builder, g_ptr_array_index(self->events, i));
    }
    if (!msk_history_note_records(&builder, self, store, error)) {
        g_ptr_array_set_size(self->entries, 0);
        return false;
    }
    for (unsigned i = 0; self->list_instances != NULL && i < self->entries->len; i++) {
        msk_history_list_stranded(&builder, g_ptr_array_index(self->entries, i), self);
    }
    msk_history_count_stranded(&builder, self);
    finish_entries(self->entries, since_us, until_us);
    return true;
}

MskHistory *
msk_history_new(void)
{
    MskHistory *self = g_new0(MskHistory, 1);

    self->entries = g_ptr_array_new_with_free_func(free_entry);
    self->events = g_ptr_array_new_with_free_func((GDestroyNotify) msk_event_free);
    self->findings = msk_findings_new();
    self->down = msk_down_list_new();
    self->last_event_id = -1;
    return self;
}

void
msk_history_free(MskHistory *self)
{
    if (self != NULL) {
        g_ptr_array_unref(self->entries);
        g_ptr_array_unref(self->events);
        g_ptr_array_unref(self->findings);
        msk_down_list_free(self->down);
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
