/* SPDX-License-Identifier: Apache-2.0 */
#define LOG_NAME "masakari.engine.manager"

#include "engine/failure/storage_wait.h"

#include "base/log.h"
#include "engine/core/records.h"

bool
msk_storage_store(const MskJob *job, const MskHostRecord *record, MskRecordChanger changer,
                  void *data)
{
    const MskRecordScope scope = {.host_uuid = record->host->uuid};
    g_autoptr(GError) error = NULL;
    MskStoreResult result =
        msk_records_change(job->context, &job->lease, &scope, changer, data, NULL, &error);

    msk_outage_log_add(job->context->outages, result, error);
    return result == MSK_STORE_DONE;
}

typedef struct {
    const char *reason;
    bool is_fence_refused;
} Wait;

static bool
is_stored(const MskHostStorage *storage, const Wait *wait)
{
    return g_strcmp0(storage->wait_reason, wait->reason) == 0 &&
           storage->is_fence_refused == wait->is_fence_refused;
}

static bool
store_wait(MskRecordChange *change, void *data)
{
    const Wait *wait = data;
    MskHostStorage *storage = &change->host->storage;

    if (is_stored(storage, wait) || !msk_host_record_has_storage_work(change->host)) {
        return false;
    }
    g_free(storage->wait_reason);
    storage->wait_reason = g_strdup(wait->reason);
    storage->is_fence_refused = wait->is_fence_refused;
    return true;
}

static void
note_wait(const MskJob *job, const MskHostRecord *seen, Wait wait)
{
    if (!is_stored(&seen->storage, &wait) && msk_storage_store(job, seen, store_wait, &wait)) {
        log_warning("Host %s %s: %s", seen->host->name,
                    seen->storage.blocked_at.us != 0 ? "stays on Ceph's blocklist"
                                                     : "has lost a storage, and is not fenced",
                    wait.reason);
    }
}

void
msk_storage_note_wait(const MskJob *job, const MskHostRecord *seen, const char *reason)
{
    note_wait(job, seen, (Wait){reason, false});
}

void
msk_storage_note_refusal(const MskJob *job, const MskHostRecord *seen, const char *reason)
{
    note_wait(job, seen, (Wait){reason, true});
}
