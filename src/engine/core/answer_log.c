/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/core/answer_log.h"

#include "fence/fence_agent.h"

#define JOB "device answers"

typedef struct {
    MskDeviceAnswer *answer; /* without its time */
    MskMonoTime at;
} Entry;

struct MskAnswerLog {
    GMutex lock;
    GHashTable *entries; /* by host, device and word */
};

static void
free_entry(void *data)
{
    Entry *self = data;

    g_clear_pointer(&self->answer, msk_device_answer_free);
    g_free(self);
}

MskAnswerLog *
msk_answer_log_new(void)
{
    MskAnswerLog *self = g_new0(MskAnswerLog, 1);

    g_mutex_init(&self->lock);
    self->entries = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, free_entry);
    return self;
}

void
msk_answer_log_free(MskAnswerLog *self)
{
    g_hash_table_unref(self->entries);
    g_mutex_clear(&self->lock);
    g_free(self);
}

void
msk_answer_log_add(MskAnswerLog *self, const char *host_uuid, const MskFenceDevice *device,
                   MskDeviceWord word, const char *output, int64_t took_us)
{
    if (self == NULL) {
        return;
    }
    const MskDeviceAnswer answer = {.host_uuid = g_strdup(host_uuid),
                                    .device = msk_fence_device_name(device),
                                    .is_bmc = msk_fence_agent_is_bmc(device->agent),
                                    .word = word,
                                    .output = g_strdup(output),
                                    .took_us = took_us};
    const Entry entry = {g_memdup2(&answer, sizeof answer), {msk_now_us()}};

    g_mutex_lock(&self->lock);
    g_hash_table_replace(self->entries, g_strdup_printf("%s %s %d", host_uuid, answer.device, word),
                         g_memdup2(&entry, sizeof entry));
    g_mutex_unlock(&self->lock);
}

/* After a failure the views show the previous answers, with their ages. */
static void
store_answers(const MskJob *job)
{
    g_autoptr(GError) error = NULL;
    MskStoreResult result = msk_store_device_answers_put(job->context->store, job->data, &error);

    msk_outage_log_add(job->context->outages, result, error);
}

static int
oldest_first(const void *a, const void *b)
{
    MskRecordTime left = (*(MskDeviceAnswer *const *) a)->at;
    MskRecordTime right = (*(MskDeviceAnswer *const *) b)->at;

    return (int) msk_is_later(left, right) - (int) msk_is_later(right, left);
}

void
msk_answer_log_start_job(MskAnswerLog *self, MskJobs *jobs, MskRecordTime now)
{
    if (!msk_jobs_is_due(jobs, JOB, 0)) {
        return;
    }
    g_autoptr(GPtrArray) answers =
        g_ptr_array_new_with_free_func((GDestroyNotify) msk_device_answer_free);
    GHashTableIter iter;
    void *value = NULL;

    g_mutex_lock(&self->lock);
    int64_t now_mono_us = msk_now_us();

    g_hash_table_iter_init(&iter, self->entries);
    while (g_hash_table_iter_next(&iter, NULL, &value)) {
        Entry *entry = value;

        entry->answer->at = msk_time_add(now, entry->at.mono_us - now_mono_us);
        g_ptr_array_add(answers, g_steal_pointer(&entry->answer));
        g_hash_table_iter_remove(&iter);
    }
    g_mutex_unlock(&self->lock);
    g_ptr_array_sort(answers, oldest_first);
    if (answers->len > 0) {
        msk_jobs_start(jobs, JOB, store_answers, g_steal_pointer(&answers),
                       (GDestroyNotify) g_ptr_array_unref);
    }
}
