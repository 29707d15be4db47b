/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/failure/power_query.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include "engine/core/records.h"
#include "engine/failure/host_fencing.h"
#include "engine/failure/power_facts.h"
#include "engine/host/liveness.h"
#include "engine/host/next_step.h"

/* A storm can hold a thousand hosts, and each query is a process. */
static MskLimit of_held_hosts = MSK_LIMIT(32);

struct MskPowerQuery {
    MskRecovery *recovery;
    MskHostRecord *record; /* when it began */
    bool is_fencing;
    int cancel_fd;
    MskTask *task;

    MskFencePower power;
    MskProof proof;
    char *said;
    bool is_stored;

    GMutex lock; /* guards has_ended; the four fields above are the task's until then */
    GCond changed;
    bool has_ended;
};

/* The proof is dated when it is stored, so it must not outweigh what was heard meanwhile. */
static bool
store_proof(MskRecordChange *change, void *data)
{
    MskPowerQuery *self = data;
    MskHostRecord *record = change->host;

    if (msk_host_is_alive(record) ||
        record->evidence.alive_at.us != self->record->evidence.alive_at.us ||
        (record->power.victim != NULL && self->record->power.victim == NULL)) {
        return false;
    }
    self->proof.when_us = change->now.us;
    msk_liveness_add_proof(record, &self->proof);
    if (self->is_fencing && !record->wish.maintenance &&
        !self->recovery->context->settings->observes) {
        (void) msk_host_apply(change, MSK_INPUT_NEEDS_PROOF,
                              "its fence device says that it is off");
    }
    return true;
}

static void
run(void *data)
{
    MskPowerQuery *self = data;
    const MskRecoveryContext *context = self->recovery->context;
    const MskClaimRef *ref = &self->recovery->ref;
    MskMonoTime began = {msk_now_us()};

    self->power =
        msk_host_query_power(context, self->record, self->cancel_fd, &self->proof, &self->said);
    /* The gatekeeper notices by itself that the database is unavailable, and asks again. */
    if (self->power == MSK_FENCE_POWER_OFF) {
        self->is_stored =
            msk_records_change(context, ref,
                               &(MskRecordScope){.host_uuid = self->record->host->uuid},
                               store_proof, self, NULL, NULL) == MSK_STORE_DONE;
    } else if (self->power == MSK_FENCE_POWER_ON) {
        self->is_stored = msk_note_power(context, ref, self->record, NULL) == MSK_STORE_DONE;
    } else if (!msk_is_cancelled(self->cancel_fd)) {
        self->is_stored =
            msk_note_no_answer(context, ref, self->record, began, NULL) == MSK_STORE_DONE;
    }
    if (!self->is_fencing) {
        msk_limit_leave(&of_held_hosts);
    }
    g_mutex_lock(&self->lock);
    self->has_ended = true;
    msk_task_wake(&self->changed);
    g_mutex_unlock(&self->lock);
}

MskPowerQuery *
msk_power_query_start(MskRecovery *recovery, const MskHostRecord *record, bool is_fencing)
{
    if (!is_fencing && !msk_limit_try(&of_held_hosts)) {
        return NULL;
    }
    MskPowerQuery *self = g_new0(MskPowerQuery, 1);

    self->recovery = recovery;
    self->record = msk_host_record_copy(record);
    self->is_fencing = is_fencing;
    self->cancel_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    g_mutex_init(&self->lock);
    g_cond_init(&self->changed);
    self->task = msk_task_start("power query", run, self);
    return self;
}

bool
msk_power_query_wait(MskPowerQuery *self, int64_t duration_us)
{
    int64_t until_us = msk_now_us() + duration_us;

    g_mutex_lock(&self->lock);
    while (!self->has_ended && msk_now_us() < until_us) {
        (void) msk_task_wait(&self->changed, &self->lock, until_us); /* the loop checks both */
    }
    bool has_ended = self->has_ended;

    g_mutex_unlock(&self->lock);
    return has_ended;
}

bool
msk_power_query_answer(MskPowerQuery *self, MskFencePower *ret, char **ret_said)
{
    *ret = self->power;
    *ret_said = g_steal_pointer(&self->said);
    return self->is_stored;
}

void
msk_power_query_free(MskPowerQuery *self)
{
    if (self == NULL) {
        return;
    }
    (void) eventfd_write(self->cancel_fd, 1); /* else the agent runs to its limit */
    msk_task_join(self->task);
    (void) close(self->cancel_fd); /* nothing is lost by a failure */
    g_mutex_clear(&self->lock);
    g_cond_clear(&self->changed);
    msk_host_record_free(self->record);
    g_free(self->said);
    g_free(self);
}
