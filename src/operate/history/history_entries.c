/* SPDX-License-Identifier: Apache-2.0 */

/* Adds entries and outages to a history that is being built. */

#include "operate/history/history_private.h"

void
msk_history_set_text(char **field, const char *text)
{
    g_free(*field);
    *field = g_strdup(text);
}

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

void
msk_history_entry_free(void *data)
{
    MskHistoryEntry *self = data;

    g_free(self->host_uuid);
    g_free(self->host);
    g_ptr_array_unref(self->steps);
    g_ptr_array_unref(self->outages);
    g_ptr_array_unref(self->events);
    g_ptr_array_unref(self->lost_disks);
    g_free(self->waits_for);
    msk_remedy_clear(&self->remedy);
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
    entry->lost_disks = g_ptr_array_new();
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
    /* A host that was found alive may have rebooted, but such an outage is dated back. */
    bool was_false_alarm = last != NULL && last->host_state == MSK_ENTRY_HOST_ALIVE &&
                           last->outages->len == 0 && failure->at_us > last->end_us;

    if (last == NULL || last->is_of_service || was_false_alarm ||
        (last->host_state != MSK_ENTRY_HOST_FAILED && !last->lacks_storage &&
         last->n_outages[MSK_OUTAGE_IS_DOWN] == 0 &&
         failure->at_us > last->end_us + MSK_SAME_FAILURE_US)) {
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
    outage->failure = entry->failure;
    outage->holders = g_ptr_array_new_with_free_func(g_free);
    entry->start_us = MIN(entry->start_us, start_us);
    entry->n_outages[MSK_OUTAGE_IS_DOWN]++;
    g_ptr_array_add(entry->outages, outage);
    return outage;
}

/* Returns: (nullable) */
MskOutage *
msk_history_find_stall(const MskHistoryBuilder *self, const char *uuid, const char *host_uuid)
{
    MskOutage *stall = g_hash_table_lookup(self->stalls, uuid);

    return stall != NULL && g_str_equal(stall->entry->host_uuid, host_uuid) ? stall : NULL;
}

/* An instance that hung without its storage has been down since then. */
static void
take_over_stall(MskHistoryBuilder *self, MskOutage *outage)
{
    MskHistoryEntry *entry = outage->entry;
    MskOutage *stall = msk_history_find_stall(self, outage->uuid, entry->host_uuid);

    if (stall == NULL) {
        return;
    }
    MskHistoryEntry *loss = stall->entry;

    outage->start_us = MIN(outage->start_us, stall->start_us);
    entry->start_us = MIN(entry->start_us, outage->start_us);
    loss->n_outages[stall->state]--;
    g_hash_table_remove(self->stalls, outage->uuid);
    g_ptr_array_remove(loss->outages, stall);
    /* A host that is fenced for its storage has had one failure, and not two. */
    if (loss->outages->len == 0 && entry->failure == MSK_FAILURE_HOST) {
        loss->is_hidden = true;
        g_ptr_array_extend(entry->events, loss->events, NULL, NULL);
        g_hash_table_remove(self->storage_entries, loss->host_uuid);
    }
}

void
msk_history_resume_outage(MskOutage *outage)
{
    msk_history_set_outage_state(outage, MSK_OUTAGE_IS_DOWN);
    msk_history_set_text(&outage->reason, NULL);
    outage->end_us = 0;
}

/* An instance that was left on its failed host, such as one with a local disk, has not run by the
 * time at which that host boots, or fails once more. */
bool
msk_history_still_waits(const MskHistoryBuilder *self, const MskOutage *before,
                        const MskHistoryFailure *failure)
{
    return before != NULL && failure->failure >= MSK_FAILURE_REBOOT &&
           g_str_equal(before->entry->host_uuid, failure->host_uuid) &&
           failure->at_us <= msk_history_waited_until(self, before);
}

/* An instance is listed, or its host's boot is reported, long after the host was missed. It has
 * failed then, unless it has run since. @before: (nullable) its last outage. */
static int64_t
find_start(const MskHistoryEntry *entry, const MskOutage *before, const MskHistoryFailure *failure)
{
    if (entry->host_state == MSK_ENTRY_HOST_FINE) {
        return failure->at_us;
    }
    if (before == NULL || before->end_us < entry->start_us) {
        return MIN(entry->start_us, failure->at_us);
    }
    /* A host can die after it has started the instance, and before its next sign of life. */
    bool has_just_run =
        failure->failure == MSK_FAILURE_HOST && before->state == MSK_OUTAGE_IS_BACK &&
        g_str_equal(before->target != NULL ? before->target : before->entry->host, entry->host);

    return has_just_run ? before->end_us : failure->at_us;
}

MskOutage *
msk_history_begin_outage(MskHistoryBuilder *self, const char *uuid,
                         const MskHistoryFailure *failure)
{
    MskOutage *before = g_hash_table_lookup(self->outages, uuid);

    if (msk_history_still_waits(self, before, failure)) {
        msk_history_resume_outage(before);
        before->failure = failure->failure;
        return before;
    }
    MskHistoryEntry *entry = msk_history_entry_for(self, failure);
    int64_t start_us = find_start(entry, before, failure);
    MskOutage *outage = msk_history_add_outage(entry, uuid, MAX(start_us, entry->worked_until_us));

    outage->predecessor = before != NULL && before->is_repeat ? before->predecessor : before;
    if (outage->predecessor != NULL) {
        outage->predecessor->has_successor = true;
    }
    outage->failure = failure->failure;
    take_over_stall(self, outage);
    (void) g_hash_table_replace(self->outages, outage->uuid, outage);
    return outage;
}

/* @reason: (nullable) */
void
msk_history_end_outage(MskOutage *outage, MskOutageState state, int64_t at_us, const char *reason)
{
    msk_history_set_outage_state(outage, state);
    msk_history_set_text(&outage->reason, state != MSK_OUTAGE_IS_BACK ? reason : NULL);
    outage->was_left_down |= state == MSK_OUTAGE_IS_LEFT_DOWN;
    outage->end_us = MAX(at_us, outage->start_us); /* their clocks may differ */
    outage->entry->end_us = MAX(outage->entry->end_us, outage->end_us);
}
