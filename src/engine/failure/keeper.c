/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/failure/keeper.h"

#include "engine/core/engine_metrics.h"
#include "engine/core/host_backend.h"
#include "engine/settings/time_limits.h"

bool
msk_keeper_check_life(MskKeeper *self, int64_t max_age_us)
{
    MskRecovery *recovery = self->recovery;

    return MSK_RECOVERY_RETRY(recovery, msk_check_life, recovery->context, &recovery->ref,
                              recovery->host, &self->evacuation->settings, max_age_us, &self->view,
                              &self->check) == MSK_STORE_DONE;
}

/* The signs of life of a host that has only lost its storage would void that proof at once. And the
 * time limit of an isolation does not allow cutting working guests off their disks. */
bool
msk_keeper_counts_blocklist(const MskKeeper *self)
{
    const MskHostRecord *record = self->view.status;

    return self->recovery->context->settings->accepts_blocklist && !record->storage.is_cause &&
           (record->evidence.isolated_at.us == 0 || record->wish.fence != MSK_FENCE_BY_RULES);
}

static MskDevices
devices_of(const MskKeeper *self)
{
    return elapsed_us(self->devices_read_at) > MSK_DEVICES_AGE_US ||
                   self->has_blocklist_as_device != msk_keeper_counts_blocklist(self)
               ? MSK_DEVICES_UNREAD
               : self->devices;
}

MskGateFacts
msk_keeper_facts(const MskKeeper *self)
{
    const MskRecoveryContext *context = self->recovery->context;
    const MskHostRecord *record = self->view.status;

    return (MskGateFacts){
        .settings = &self->evacuation->settings,
        .view = &self->view,
        .proof = msk_host_valid_proof(record, self->view.now),
        .may_be_dumping = msk_host_proof(record).kind == MSK_PROOF_CRASH_DUMP,
        .heartbeat_us = context->host_backend->heartbeat_us,
        .life = self->check.life,
        .beat = self->check.beat,
        .is_report_fresh = msk_is_later(record->evidence.fresh_until, self->view.now),
        .devices = devices_of(self),
        .fencing_failure = self->fencing_failure,
        .is_fencing_due =
            elapsed_us(self->fencing_ended_at) >= MAX(self->fencing_pause_us, MSK_FENCE_AGAIN_US) ||
            (msk_beat_allows_blocklist(self->check.beat) && !self->has_tried_blocklist),
        .falls_back = context->settings->fence_fallback,
        .would_be_fenced = self->would_be_fenced,
    };
}

MskPowerOffFacts
msk_keeper_power_off_facts(const MskKeeper *self)
{
    return (MskPowerOffFacts){
        .settings = &self->evacuation->settings,
        .host = self->view.status,
        .now = self->view.now,
        .others = self->others,
        .devices = self->plan,
        .contact = &self->check.contact,
        .were_all_silent =
            self->view.status->evidence.is_unreported && msk_were_all_silent(&self->check),
        .is_power_read = self->power_read_at.mono_us != 0,
        .has_power = self->has_power,
        .gain = self->gain,
        .beat = self->check.beat,
    };
}

/* Only while the host waits. Otherwise one slow fact could outdate the other without end. */
void
msk_keeper_forget_old_facts(MskKeeper *self)
{
    if (elapsed_us(self->power_read_at) >=
        msk_power_poll_us(self->view.status, self->check.beat, self->view.now)) {
        self->power_read_at = (MskMonoTime){0};
    }
    if (elapsed_us(self->gain_read_at) >= MSK_ROOM_POLL_US) {
        self->gain = MSK_GAIN_UNREAD;
    }
}

/* The silence of an unreported host may not justify its fencing, or no longer. */
MskSilence
msk_keeper_judge_silence(const MskKeeper *self)
{
    const MskHostRecord *record = self->view.status;

    return record->evidence.is_unreported && record->wish.fence == MSK_FENCE_BY_RULES
               ? msk_judge_silence(record, &self->check)
               : (MskSilence){.grade = MSK_SILENCE_FENCEABLE};
}

/* The next sign of life would void that proof, and Ceph refuses the old guests for good. Without a
 * report, only the storage heartbeat shows that they have stopped working anyway. */
bool
msk_keeper_may_block(const MskKeeper *self)
{
    const MskHostRecord *record = self->view.status;
    MskGateFacts facts = msk_keeper_facts(self);

    if (!msk_keeper_counts_blocklist(self) || !msk_has_stayed_silent(&facts)) {
        return false;
    }
    if (record->wish.fence != MSK_FENCE_BY_RULES || record->storage.cut_off != NULL) {
        return true;
    }
    return record->evidence.is_unreported
               ? msk_keeper_judge_silence(self).grade >= MSK_SILENCE_BLOCKABLE &&
                     msk_beat_allows_blocklist(facts.beat)
               : !msk_beat_awaits_blocklist(facts.beat);
}

bool
msk_keeper_only_queries(const MskKeeper *self)
{
    return msk_keeper_judge_silence(self).grade != MSK_SILENCE_FENCEABLE &&
           !msk_keeper_may_block(self);
}

/* A host that comes with fresh proof is evacuated without another question. One that is held gets a
 * check as soon as its record has a new loss, so that the next heartbeat is known to be later. */
bool
msk_keeper_read_facts(MskKeeper *self)
{
    if (!msk_evacuation_read_view(self->evacuation, &self->view)) {
        return false;
    }
    if (self->view.status == NULL) {
        return true;
    }
    MskProof proof = msk_host_proof(self->view.status);

    if (self->holder == MSK_WAIT_NONE) {
        return (proof.kind != MSK_PROOF_NONE && msk_proof_is_fresh(&proof, self->view.now.us)) ||
               msk_keeper_check_life(self, MSK_GATE_POLL_US);
    }
    bool is_new_loss = self->view.watched_since.mono_us != self->check.watched_since.mono_us;

    return msk_keeper_check_life(self, is_new_loss ? elapsed_us(self->view.watched_since)
                                                   : msk_wait_type(self->holder)->life_poll_us);
}

void
msk_keeper_start_query(MskKeeper *self)
{
    if (self->query == NULL) {
        self->query = msk_power_query_start(self->recovery, self->view.status,
                                            self->others != NULL || msk_keeper_only_queries(self));
    }
}

/* Waits for @duration_us, or until a query has ended. Returns: as msk_recovery_pause() */
bool
msk_keeper_pause(MskKeeper *self, int64_t duration_us)
{
    MskFencePower power = MSK_FENCE_POWER_UNKNOWN;

    if (self->query == NULL) {
        return msk_recovery_pause(self->recovery, duration_us);
    }
    if (!msk_recovery_pause(self->recovery, 0) || !msk_power_query_wait(self->query, duration_us)) {
        return !msk_recovery_is_stopped(self->recovery);
    }
    g_clear_pointer(&self->power_said, g_free);
    bool is_stored = msk_power_query_answer(self->query, &power, &self->power_said);

    g_clear_pointer(&self->query, msk_power_query_free);
    self->power_read_at = is_stored && power != MSK_FENCE_POWER_OFF ? now() : (MskMonoTime){0};
    self->has_power = power == MSK_FENCE_POWER_ON;
    if (is_stored && power == MSK_FENCE_POWER_OFF) {
        g_clear_pointer(&self->fencing_failure, g_free);
    }
    return msk_recovery_pause(self->recovery, is_stored ? 0 : MSK_GATE_POLL_US);
}

void
msk_keeper_set_holder(MskKeeper *self, MskWaitKind gate)
{
    msk_engine_count_gate(msk_wait_type(self->holder)->name, msk_wait_type(gate)->name);
    self->holder = gate;
}
