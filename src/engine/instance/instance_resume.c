/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/instance/instance_resume.h"

#include "engine/instance/attempt.h"
#include "engine/instance/instance_recovery.h"

/* Returns: false when the recovery has ended, or was stopped. */
static bool
request(MskAttempt *self, bool paused)
{
    MskComputeCall call = {0};
    g_autoptr(GError) error = NULL;

    if (msk_attempt_only_observes(self, true)) {
        return false;
    }
    /* If the instance or its host fails now, this pause must not pass for the owner's. */
    self->state.own_stop = MSK_OWN_STOP_REQUESTED;
    MskActResult result =
        msk_attempt_act(self, paused ? MSK_ACT_PAUSE : MSK_ACT_UNPAUSE, paused, &call, &error);

    if (result == MSK_ACT_STOPPED) {
        return false;
    }
    if (result == MSK_ACT_FAILED) {
        msk_attempt_note_failure(self, error);
    }
    self->was_resumed = self->was_resumed || !paused;
    /* A pause that is still on its way would follow the unpause. */
    if (paused && call.effect_unknown && !msk_attempt_pause(self, MSK_SETTLE_US)) {
        return false;
    }
    /* Also after a success: if the storage is still broken, the instance pauses again at once. */
    return msk_attempt_back_off(self, call.retry_after_s);
}

static MskResumeStep
next_step(MskAttempt *self)
{
    MskResumeStep step = MSK_RESUME_WAIT;

    if (msk_attempt_read_record(self)) {
        step = self->server != NULL
                   ? self->backend->resume_step(self->recovery, self->server, &self->observation)
                   : MSK_RESUME_NOT_PAUSED;
    }
    if (self->observation.error != NULL) {
        msk_attempt_note_failure(self, self->observation.error);
    }
    return step;
}

static void
finish(MskAttempt *self, MskResumeStep step)
{
    bool was_resumed = step == MSK_RESUME_DONE && self->was_resumed;

    msk_attempt_event(self, was_resumed ? MSK_EVENT_UNPAUSED : MSK_EVENT_SKIPPED,
                      "it is not paused by an I/O error");
    msk_attempt_note_result(self, step == MSK_RESUME_DONE ? MSK_OUTAGE_RUNS : MSK_OUTAGE_DROPPED,
                            "it was stopped, paused, moved or deleted meanwhile");
    (void) msk_recovery_end(self->recovery, MSK_NOTIFICATION_FINISHED, !was_resumed,
                            was_resumed ? "the instance was resumed" : "the instance is not paused",
                            NULL);
}

static void
give_up(MskAttempt *self)
{
    self->recovery->try_again = true;
    (void) msk_recovery_end(
        self->recovery, MSK_NOTIFICATION_ERROR, true, "the instance is still paused",
        g_strdup_printf("Instance '%s' could not be resumed: %s", self->uuid,
                        self->failure != NULL ? self->failure
                                              : "it is still paused; check its storage."));
}

void
msk_resume_instance(MskRecovery *recovery, const MskInstanceBackend *backend)
{
    g_auto(MskAttempt)
        self = {.recovery = recovery, .backend = backend, .uuid = recovery->triage.instance_uuid};
    bool goes_on = msk_attempt_begin(&self);

    msk_attempt_start_clock(&self, recovery->context->settings->wait_period_after_power_on_us);
    while (goes_on) {
        MskResumeStep step = next_step(&self);

        /* The storage can fail while a restart is under way, whose stop still takes effect. */
        if (step == MSK_RESUME_NOT_PAUSED &&
            recovery->instance->restart.own_stop != MSK_OWN_STOP_NONE) {
            msk_recover_instance(recovery, backend);
            return;
        }
        if (step == MSK_RESUME_DONE || step == MSK_RESUME_NOT_PAUSED) {
            finish(&self, step);
            return;
        }
        if (msk_attempt_is_late(&self)) {
            give_up(&self);
            return;
        }
        goes_on = step == MSK_RESUME_WAIT
                      ? msk_attempt_back_off(&self, self.observation.retry_after_s)
                      : request(&self, step == MSK_RESUME_PAUSE);
    }
}
