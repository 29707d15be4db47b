/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/gatekeeper.h"

#include "engine/core/engine_metrics.h"
#include "engine/core/time_limits.h"
#include "engine/host/gates.h"
#include "engine/host/host_backend.h"
#include "engine/host/host_fencing.h"
#include "engine/host/host_update.h"

typedef struct {
    MskEvacuation *evacuation;
    MskRecovery *recovery;
    const MskHostBackend *backend;
    MskHostView view;
    MskLife life;

    /* Times on msk_now_us(). */
    int64_t reported_us;   /* of the last notification, by the database's clock, */
    int64_t watched_us;    /* and since when signs of life contradict it */
    int64_t patient_us;    /* since when hold_timeout counts */
    const MskGate *holder; /* (nullable) the gate that is closed */
    int64_t noted_us;      /* when its reason was last stored */

    MskDevices devices;
    int64_t devices_read_us;
    MskProof proof;        /* of the engine's own fencing */
    char *fencing_failure; /* (nullable) */
    int64_t fencing_ended_us;
} Keeper;

static const MskHostSettings *
settings_of(const Keeper *self)
{
    return &self->evacuation->settings;
}

/* @time_us: on msk_now_us(), or 0. */
static int64_t
to_database_time(const Keeper *self, int64_t time_us)
{
    return time_us != 0 ? self->view.now_us - (self->view.seen_us - time_us) : 0;
}

/* ---- the facts --------------------------------------------------------------------------- */

static bool
is_report_fresh(const Keeper *self)
{
    return self->view.now_us - self->view.status->reported_us < MSK_PROOF_FRESH_US;
}

static MskProof
latest_proof(const Keeper *self)
{
    MskProof stored = msk_host_proof(self->view.status);

    return self->proof.when_us > stored.when_us ? self->proof : stored;
}

static int64_t
last_alive_us(const Keeper *self)
{
    return MAX(self->view.status->alive_us, to_database_time(self, self->life.alive_after_us));
}

static MskProof
proof_that_holds(const Keeper *self)
{
    MskProof latest = latest_proof(self);

    return msk_proof_holds(&latest, last_alive_us(self), self->view.now_us) ? latest
                                                                            : (MskProof){0};
}

static bool
may_be_dumping(const Keeper *self)
{
    MskProof latest = latest_proof(self);

    return latest.kind == MSK_PROOF_CRASH_DUMP && latest.when_us > last_alive_us(self);
}

static bool
has_fresh_proof(const Keeper *self)
{
    MskProof proof = proof_that_holds(self);

    return proof.kind != MSK_PROOF_NONE && msk_proof_is_fresh(&proof, self->view.now_us);
}

static void
read_life(Keeper *self, int64_t max_age_us)
{
    self->life =
        self->backend->liveness(self->recovery->context, self->evacuation->host, max_age_us);
}

/* A host that comes with fresh proof is evacuated without another question. */
static bool
read_facts(Keeper *self)
{
    if (!msk_evacuation_read_view(self->evacuation, &self->view)) {
        return false;
    }
    if (self->view.status != NULL && (self->holder != NULL || !has_fresh_proof(self))) {
        read_life(self, self->holder != NULL ? self->holder->life_poll_us : MSK_GATE_POLL_US);
        if (!msk_evacuation_read_view(self->evacuation, &self->view)) { /* that took time */
            return false;
        }
    }
    if (self->view.status != NULL && self->view.status->reported_us != self->reported_us) {
        self->watched_us = self->reported_us != 0 ? msk_now_us() : self->watched_us;
        self->reported_us = self->view.status->reported_us;
    }
    if (msk_now_us() - self->devices_read_us > MSK_DEVICES_AGE_US) {
        self->devices = MSK_DEVICES_UNREAD;
    }
    return true;
}

static MskGateFacts
facts_of(const Keeper *self)
{
    return (MskGateFacts){
        .settings = settings_of(self),
        .view = &self->view,
        .proof = proof_that_holds(self),
        .may_be_dumping = may_be_dumping(self),
        .heartbeat_us = self->backend->heartbeat_us,
        .life = self->life,
        .is_report_fresh = is_report_fresh(self),
        .devices = self->devices,
        .fencing_failure = self->fencing_failure,
        .is_fencing_due = msk_now_us() - self->fencing_ended_us >= MSK_FENCE_AGAIN_US,
        .falls_back = self->recovery->context->settings->fence_fallback,
    };
}

static bool
has_given_sign(const Keeper *self)
{
    return self->life.alive_after_us >= self->watched_us && self->life.signs != MSK_SIGNS_STOPPED &&
           self->life.verdict != MSK_LIFE_DEAD && self->life.verdict != MSK_LIFE_UNREACHABLE &&
           !has_fresh_proof(self);
}

static bool
has_monitor_seen_it_back(const Keeper *self, const MskHostRecord *status)
{
    return status->alive_us > self->reported_us;
}

/* Right after its notification a host may still be shutting down, or be cut off from its cluster
 * only. It is fenced then, although it gives signs of life. */
static bool
is_alive(const Keeper *self)
{
    return has_given_sign(self) &&
           (!is_report_fresh(self) || has_monitor_seen_it_back(self, self->view.status));
}

/* ---- a closed gate ----------------------------------------------------------------------- */

static void
set_holder(Keeper *self, const MskGate *gate)
{
    msk_engine_count_gate(self->holder != NULL ? self->holder->name : NULL,
                          gate != NULL ? gate->name : NULL);
    self->holder = gate;
}

typedef struct {
    const Keeper *keeper;
    const MskGateAnswer *answer;
} Hold;

static bool
store_hold(MskHostChange *change, void *data)
{
    const Hold *hold = data;
    const MskGate *gate = hold->keeper->holder;
    MskHostRecord *status = change->status;

    if (gate == msk_gate_find("fencing")) {
        (void) msk_host_apply(change, MSK_INPUT_NEEDS_PROOF, "nothing proves yet that it is off");
    }
    if (gate == msk_gate_find("storm") && status->release == MSK_RELEASE_NONE) {
        status->release = MSK_RELEASE_REQUIRED;
    }
    msk_host_add_proof(status, &hold->keeper->proof);
    msk_host_record_wait(status, gate->name, hold->answer->reason, hold->answer->until_us);
    return true;
}

/* A hold is recorded as an event once. The reason in the host's status is updated at a limited
 * rate, because in a storm every further failure changes the reason of all held hosts. */
static bool
note_hold(Keeper *self, const MskGate *gate, const MskGateAnswer *answer)
{
    const MskHostRecord *status = self->view.status;

    if (gate != self->holder) {
        set_holder(self, gate);
        msk_recovery_event(self->recovery, MSK_EVENT_GATE_HELD,
                           MSK_DETAILS("gate", gate->name, "reason", answer->reason));
    } else if (status->waits_for != NULL && (g_strcmp0(status->wait_reason, answer->reason) == 0 ||
                                             msk_now_us() - self->noted_us < MSK_HOLD_NOTE_US)) {
        return true;
    }
    self->noted_us = msk_now_us();
    return msk_host_update(self->recovery, store_hold, &(Hold){self, answer}, NULL);
}

static bool
is_out_of_patience(const Keeper *self)
{
    int64_t limit_us = settings_of(self)->hold_timeout_us;

    if (self->life.verdict == MSK_LIFE_NO_SERVICE) {
        limit_us = MIN(limit_us, MSK_NO_SERVICE_US);
    }
    return msk_now_us() - self->patient_us >= limit_us;
}

static MskOutcome
give_up(Keeper *self, const MskGate *gate, const MskGateAnswer *answer)
{
    g_autofree char *reason = g_strdup_printf("gate '%s': %s", gate->name, answer->reason);
    g_autofree char *remedy = msk_gate_remedy(gate, self->evacuation->host);

    return msk_evacuation_fail(self->evacuation, MSK_RETRY_LATER, MSK_EVENT_NOT_RECOVERED, reason,
                               remedy);
}

/* ---- fencing ----------------------------------------------------------------------------- */

static MskFencePlan *
read_devices(Keeper *self)
{
    g_autoptr(GError) error = NULL;
    MskFencePlan *plan = msk_host_fence_plan(self->recovery, &error);

    self->devices = plan != NULL || error != NULL ? MSK_DEVICES_SOME : MSK_DEVICES_NONE;
    self->devices_read_us = msk_now_us();
    if (error != NULL) {
        g_free(self->fencing_failure);
        self->fencing_failure = g_strdup_printf("Host '%s' cannot be fenced: %s",
                                                self->evacuation->host, error->message);
        self->fencing_ended_us = msk_now_us();
    }
    return plan;
}

static bool
fence(Keeper *self)
{
    g_autoptr(MskFencePlan) plan = read_devices(self);

    if (plan == NULL) {
        return true;
    }
    if (self->fencing_failure == NULL) {
        msk_recovery_event(self->recovery, MSK_EVENT_FENCING, NULL);
        set_holder(self, NULL); /* so that a failure is told */
        if (!msk_host_input(self->recovery, MSK_INPUT_NEEDS_PROOF,
                            "its fence agents are running")) {
            return false;
        }
    }
    g_clear_pointer(&self->fencing_failure, g_free);
    self->proof =
        msk_host_fence(self->evacuation, plan, self->view.status->proof_us, &self->fencing_failure);
    self->fencing_ended_us = msk_now_us();
    self->proof.when_us =
        self->proof.kind != MSK_PROOF_NONE ? to_database_time(self, self->fencing_ended_us) : 0;
    return !msk_recovery_is_stopped(self->recovery);
}

/* ---- all gates are open ------------------------------------------------------------------ */

typedef struct {
    const MskProof *proof;
    const char *cause;
} Opening;

static bool
store_opening(MskHostChange *change, void *data)
{
    const Opening *opening = data;

    (void) msk_host_apply(change, MSK_INPUT_OFF, opening->cause); /* a later attempt is there */
    msk_host_record_wait(change->status, NULL, NULL, 0);
    msk_host_add_proof(change->status, opening->proof);
    change->status->off_us = change->now_us;
    return true;
}

static MskOutcome
pass(Keeper *self, const MskGateFacts *facts)
{
    g_autofree char *cause = NULL;

    for (size_t i = 0; i < msk_n_gates; i++) {
        g_auto(MskGateAnswer) answer = msk_gates[i].check(facts);

        if (answer.reason != NULL) {
            msk_recovery_event(self->recovery, MSK_EVENT_GATE_OPEN,
                               MSK_DETAILS("gate", msk_gates[i].name, "reason", answer.reason));
            g_free(cause);
            cause = g_steal_pointer(&answer.reason);
        }
    }
    msk_evacuation_set_off(self->evacuation, msk_now_us());
    return settings_of(self)->dry_run || msk_host_update(self->recovery, store_opening,
                                                         &(Opening){&facts->proof, cause}, NULL)
               ? MSK_DONE
               : MSK_STOPPED;
}

/* Returns: (nullable) the first gate that is not open. */
static const MskGate *
ask_gates(const MskGateFacts *facts, MskGateAnswer *ret)
{
    for (size_t i = 0; i < msk_n_gates; i++) {
        *ret = msk_gates[i].check(facts);
        if (ret->position != MSK_GATE_OPEN) {
            return &msk_gates[i];
        }
        msk_gate_answer_clear(ret);
    }
    return NULL;
}

static MskOutcome
wait_at_gates(Keeper *self)
{
    bool goes_on = true;

    while (goes_on && read_facts(self)) {
        if (self->view.status == NULL || is_alive(self)) {
            return MSK_HOST_ALIVE;
        }
        MskGateFacts facts = facts_of(self);
        g_auto(MskGateAnswer) answer = {0};
        const MskGate *gate = ask_gates(&facts, &answer);

        if (gate == NULL) {
            return pass(self, &facts);
        }
        if (answer.position == MSK_GATE_NEEDS_DEVICES) {
            msk_fence_plan_free(read_devices(self));
        } else if (answer.position == MSK_GATE_NEEDS_FENCING) {
            goes_on = fence(self);
        } else if (!note_hold(self, gate, &answer)) {
            break;
        } else if (gate->gives_up && is_out_of_patience(self)) {
            return has_given_sign(self) ? MSK_HOST_ALIVE : give_up(self, gate, &answer);
        } else {
            goes_on = msk_recovery_pause(self->recovery, MSK_GATE_POLL_US);
            self->patient_us = gate->gives_up ? self->patient_us : msk_now_us();
        }
    }
    return MSK_STOPPED;
}

/* ---- a false alarm ----------------------------------------------------------------------- */

static bool
store_suspicion(MskHostChange *change, void *data)
{
    (void) msk_host_apply(change, MSK_INPUT_REPORTED, "its heartbeats have stopped after all");
    msk_host_adopt(change->status, data);
    return true;
}

/*
 * A monitor reports a host only once, until it has seen the host in its cluster again. So if the
 * host dies before that, no second notification comes, and this recovery has to notice by itself.
 * That takes a backend with heartbeats.
 *
 * Returns: RETRY_LATER when the host is suspect again.
 */
static MskOutcome
watch_after_false_alarm(Keeper *self, const MskHostRecord *status)
{
    if (self->backend->heartbeat_us == 0 || self->recovery->claim->attempt > 1 ||
        status->state == MSK_HOST_RETURNING) {
        return MSK_HOST_ALIVE;
    }
    while (!is_out_of_patience(self)) {
        g_autoptr(MskHostRecord) now = NULL;

        if (MSK_RECOVERY_STORE(self->recovery, msk_store_host_record, self->recovery->host->uuid,
                               &now) != MSK_STORE_DONE ||
            now == NULL) {
            return MSK_STOPPED;
        }
        read_life(self, MSK_FALSE_ALARM_POLL_US);
        if (msk_host_state_is_failed(now->state) || self->life.verdict == MSK_LIFE_DEAD) {
            return msk_host_update(self->recovery, store_suspicion, self->recovery, NULL)
                       ? MSK_RETRY_LATER
                       : MSK_STOPPED;
        }
        if (has_monitor_seen_it_back(self, now)) {
            break;
        }
        if (!msk_recovery_pause(self->recovery, MSK_FALSE_ALARM_POLL_US)) {
            return MSK_STOPPED;
        }
    }
    return MSK_HOST_ALIVE;
}

static bool
store_sign_of_life(MskHostChange *change, void *data)
{
    const Keeper *self = data;

    /* A proof that has come meanwhile is not thrown away. */
    return change->status->proof_us <= to_database_time(self, self->life.alive_after_us) &&
           msk_host_apply(change, MSK_INPUT_ALIVE, "it gives signs of life");
}

static MskOutcome
decide(Keeper *self)
{
    for (;;) {
        g_autoptr(MskHostRecord) status = NULL;
        MskOutcome outcome = wait_at_gates(self);

        set_holder(self, NULL);
        if (outcome != MSK_HOST_ALIVE) {
            return outcome;
        }
        if (!msk_host_update(self->recovery, store_sign_of_life, self, &status)) {
            return MSK_STOPPED;
        }
        if (!msk_host_state_is_failed(status->state)) {
            outcome = watch_after_false_alarm(self, status);
            if (outcome != MSK_RETRY_LATER) {
                return outcome;
            }
        }
        self->watched_us = self->patient_us = msk_now_us();
    }
}

MskOutcome
msk_wait_at_gates(MskEvacuation *evacuation)
{
    Keeper self = {.evacuation = evacuation,
                   .recovery = evacuation->recovery,
                   .backend = evacuation->recovery->context->host_backend,
                   .life = {.reason = "it was not asked yet"},
                   .watched_us = msk_now_us(),
                   .patient_us = msk_now_us()};
    MskOutcome outcome = decide(&self);

    msk_host_view_clear(&self.view);
    g_free(self.fencing_failure);
    return outcome;
}
