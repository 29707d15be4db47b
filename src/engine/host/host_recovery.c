/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/host_recovery.h"

#include "engine/core/hooks.h"
#include "engine/core/time_limits.h"
#include "engine/host/gatekeeper.h"
#include "engine/host/host_backend.h"
#include "engine/host/host_update.h"
#include "engine/move/move_round.h"
#include "engine/move/recovery_method.h"

#define LOG_NAME "masakari.engine.manager"
#include "base/log.h"

/* ---- the notification -------------------------------------------------------------------- */

static const char *
cause_of(const MskRecovery *recovery)
{
    return recovery->triage.proof.kind == MSK_PROOF_CONFIRMED ? "an operator says that it is off"
                                                              : "a monitor reported it as failed";
}

static void
apply_failure(MskHostChange *change, const MskRecovery *recovery, MskHostInput input,
              const char *cause)
{
    MskHostRecord *status = change->status;
    int64_t time_us = msk_notification_time(recovery->claim->notification);
    bool is_new = !msk_host_state_is_failed(status->state) || status->state == MSK_HOST_DOWN;

    (void) msk_host_apply(change, input, cause); /* the state may say so already */
    status->reported_us = is_new ? time_us : MAX(status->reported_us, time_us);
    /* The proof in an old notification is older than what has become of the host since. */
    if (recovery->claim->attempt == 1) {
        msk_host_add_proof(status, &recovery->triage.proof);
    }
}

static bool
store_report(MskHostChange *change, void *data)
{
    const MskRecovery *recovery = data;
    MskHostRecord *status = change->status;

    if (recovery->triage.host_report == MSK_REPORT_BACK) {
        status->alive_us =
            MAX(status->alive_us, msk_notification_time(recovery->claim->notification));
    } else if (recovery->triage.host_report == MSK_REPORT_UNCONFIRMED) {
        /* A recovery that is running has its own ways to get proof. */
        if (status->recovery_status == MSK_NOTIFICATION_RUNNING || status->state == MSK_HOST_DOWN) {
            return false;
        }
        apply_failure(change, recovery, MSK_INPUT_NEEDS_PROOF, "its cluster has lost it");
        if (status->state == MSK_HOST_FENCING) {
            msk_host_record_wait(status, "fencing",
                                 "the cluster has not confirmed that the host is off", 0);
        }
    } else if (status->state != MSK_HOST_DOWN) {
        apply_failure(change, recovery,
                      status->state == MSK_HOST_FENCING ? MSK_INPUT_NEEDS_PROOF
                                                        : MSK_INPUT_REPORTED,
                      cause_of(recovery));
    }
    return true;
}

bool
msk_host_note_report(MskRecovery *recovery)
{
    return recovery->triage.host_report == MSK_REPORT_NONE ||
           msk_host_update(recovery, store_report, recovery, NULL);
}

typedef enum {
    START_AT_GATES,
    START_OFF,        /* an engine that has died a moment ago had passed the gates */
    START_EVACUATED,  /* there is nothing left to do */
    START_SUPERSEDED, /* the host was reported again, and that notification is responsible */
} Start;

typedef struct {
    const MskRecovery *recovery;
    Start start;
    int64_t off_age_us;
} Beginning;

static Start
choose_start(const MskHostChange *change, const MskClaim *claim)
{
    const MskHostRecord *status = change->status;
    const MskNotification *notification = claim->notification;
    bool is_ours = g_strcmp0(status->notification_uuid, notification->uuid) == 0;

    if (status->state == MSK_HOST_DOWN &&
        (is_ours ? claim->taken_over : notification->meta.created_at_us <= status->since_us)) {
        return START_EVACUATED;
    }
    if (!is_ours && claim->attempt > 1 &&
        status->reported_us > msk_notification_time(notification) &&
        status->notification_uuid != NULL) {
        return START_SUPERSEDED;
    }
    return is_ours && claim->taken_over && status->state == MSK_HOST_EVACUATING &&
                   change->now_us - status->off_us < MSK_TAKE_OVER_US
               ? START_OFF
               : START_AT_GATES;
}

static bool
store_beginning(MskHostChange *change, void *data)
{
    Beginning *self = data;

    self->start = choose_start(change, self->recovery->claim);
    self->off_age_us = MAX(change->now_us - change->status->off_us, 0);
    if (self->start != START_AT_GATES) {
        return false;
    }
    apply_failure(change, self->recovery, MSK_INPUT_REPORTED, cause_of(self->recovery));
    msk_host_adopt(change->status, self->recovery);
    return true;
}

/* ---- the steps --------------------------------------------------------------------------- */

static bool
has_task(const MskEvacuation *self, unsigned task)
{
    return msk_recovery_flow_has(self->recovery->tasks, task);
}

static json_t *
describe_for_hooks(const MskEvacuation *self)
{
    const MskHost *host = self->recovery->host;
    json_t *instances = json_array();

    for (unsigned i = 0; i < self->rows->len; i++) {
        const MskMoveRow *row = g_ptr_array_index(self->rows, i);
        json_t *one = json_pack("{s:s, s:s?, s:s, s:s?}", "uuid", row->instance_uuid, "name",
                                row->instance_name, "status", msk_move_status_name(row->status),
                                "dest_host", row->dest_host);

        (void) json_array_append_new(instances, one); /* needs only memory */
    }
    return json_pack("{s:{s:s}, s:{s:s, s:s?}, s:o}", "host", "name", host->name, "segment", "uuid",
                     host->failover_segment_id, "recovery_method",
                     host->segment != NULL ? host->segment->recovery_method : NULL, "instances",
                     instances);
}

static MskOutcome
run_hooks(MskEvacuation *self, unsigned before)
{
    g_autofree char *what = g_strdup_printf("Recovery of host '%s' failed", self->host);

    return !msk_hooks_due(self->recovery, before) ||
                   msk_run_hooks(self->recovery, before, describe_for_hooks(self), what)
               ? MSK_DONE
               : MSK_STOPPED;
}

static MskOutcome
isolate(MskEvacuation *self)
{
    g_autoptr(GError) error = NULL;
    MskOutcome outcome = run_hooks(self, MSK_HOST_TASK_DISABLE);

    if (outcome == MSK_DONE) {
        outcome = self->recovery->context->host_backend->isolate(self, &error);
    }
    return outcome == MSK_RETRY_LATER
               ? msk_evacuation_fail(self, outcome, MSK_EVENT_NOT_RECOVERED, error->message, NULL)
               : outcome;
}

static MskOutcome
plan(MskEvacuation *self)
{
    unsigned n_earlier = self->rows->len;
    MskOutcome outcome = run_hooks(self, MSK_HOST_TASK_PREPARE);

    if (outcome != MSK_DONE || !has_task(self, MSK_HOST_TASK_PREPARE)) {
        return outcome;
    }
    outcome = msk_round_plan(self);
    if (!has_task(self, MSK_HOST_TASK_EVACUATE)) {
        g_array_set_size(self->moves, 0);
        g_ptr_array_set_size(self->rows, (int) n_earlier);
    }
    return outcome == MSK_DONE ? msk_round_store(self) : outcome;
}

static MskOutcome
move(MskEvacuation *self)
{
    MskOutcome outcome = run_hooks(self, MSK_HOST_TASK_EVACUATE);

    if (outcome != MSK_DONE || self->moves->len == 0) {
        return outcome;
    }
    outcome = msk_move_by_method(self);
    if (outcome == MSK_DONE) {
        msk_recovery_event(self->recovery, MSK_EVENT_EVACUATED, NULL);
    }
    return outcome;
}

static MskOutcome
run_last_hooks(MskEvacuation *self)
{
    return run_hooks(self, MSK_FLOW_MAX_TASKS);
}

static bool
is_any_ongoing(const MskEvacuation *self)
{
    for (unsigned i = 0; i < self->rows->len; i++) {
        if (((const MskMoveRow *) g_ptr_array_index(self->rows, i))->status == MSK_MOVE_ONGOING) {
            return true;
        }
    }
    return false;
}

/* @gates: DONE or HOST_ALIVE. Moves that an earlier engine has begun are followed to their end even
 * if the host lives again; no new one begins then. */
static MskOutcome
evacuate(MskEvacuation *self, MskOutcome gates)
{
    static MskOutcome (*const steps[])(MskEvacuation *) = {plan, move, run_last_hooks};
    MskOutcome outcome = gates == MSK_DONE ? isolate(self) : gates;

    if (outcome == MSK_HOST_ALIVE && is_any_ongoing(self)) {
        self->is_alive = true;
        outcome = MSK_DONE;
    }
    for (size_t i = 0; i < G_N_ELEMENTS(steps) && outcome == MSK_DONE; i++) {
        outcome = steps[i](self);
    }
    return outcome;
}

/* Gives back the locks that Nova refused to give back before, and those of an earlier engine.
 * Returns: false when another engine has to do it. */
static bool
unlock_rest(const MskEvacuation *self)
{
    MskRecovery *recovery = self->recovery;
    int64_t deadline_us = msk_now_us() + MSK_UNLOCK_US;
    bool is_stopped = false;

    for (unsigned i = 0; i < self->rows->len; i++) {
        MskMoveRow *row = g_ptr_array_index(self->rows, i);

        while (row->locked && !recovery->context->host_backend->unlock(recovery, row)) {
            is_stopped = msk_recovery_is_stopped(recovery);
            if (is_stopped || msk_now_us() > deadline_us) {
                log_warning("Notification %s: instance %s is left locked; unlock it with: "
                            "openstack server unlock %s",
                            recovery->ref.notification_uuid, row->instance_uuid,
                            row->instance_uuid);
                break;
            }
        }
    }
    return !is_stopped;
}

/* ---- the ways to end --------------------------------------------------------------------- */

static void
finish(MskRecovery *recovery, bool reverted, const char *reason)
{
    (void) msk_recovery_end(recovery, MSK_NOTIFICATION_FINISHED, reverted, reason, NULL);
}

static bool
has_excluded(const MskEvacuation *self)
{
    for (unsigned i = 0; self->instances != NULL && i < self->instances->len; i++) {
        const MskInstance *instance = g_ptr_array_index(self->instances, i);

        if (msk_reason_type(instance->obstacle)->cause == MSK_CAUSE_EXCLUSION) {
            return true;
        }
    }
    return false;
}

static void
end_evacuated(MskEvacuation *self)
{
    bool has_moves = self->rows->len > 0;
    bool evacuates =
        has_task(self, MSK_HOST_TASK_PREPARE) && has_task(self, MSK_HOST_TASK_EVACUATE);
    const char *reason = !evacuates           ? "the flow evacuates nothing"
                         : has_excluded(self) ? "only excluded instances are left on it"
                         : has_moves          ? "every instance was evacuated"
                                              : "no instance had to be evacuated";

    if (msk_host_input(self->recovery, MSK_INPUT_EVACUATED, reason)) {
        finish(self->recovery, evacuates && !has_moves && self->recovery->next_hook == 0, reason);
    }
}

static void
end_dry_run(MskEvacuation *self)
{
    if ((!has_task(self, MSK_HOST_TASK_PREPARE) || msk_round_plan(self) == MSK_DONE) &&
        msk_host_input(self->recovery, MSK_INPUT_DRY_RUN, "[host_failure] dry_run is set")) {
        msk_recovery_event(self->recovery, MSK_EVENT_DRY_RUN, NULL);
        finish(self->recovery, true, "a dry run: nothing was evacuated");
    }
}

/* The API accepts the next notification of a host whose recovery has failed, so this one needs no
 * further attempt. */
static void
end_alive(MskEvacuation *self)
{
    bool had_begun = self->off_since_us != 0 || self->rows->len > 0;

    if (!msk_host_input(self->recovery, MSK_INPUT_ALIVE, "it gives signs of life")) {
        return;
    }
    (void) msk_evacuation_fail(
        self, MSK_NEVER, MSK_EVENT_NOT_RECOVERED,
        had_begun ? "it was started while it was recovered. The instances that are left there were "
                    "not evacuated, as they may be running."
                  : "it is alive, so nothing was evacuated.",
        "The host is running. If it has booted, the instances that ran there are started again; "
        "'masakari-status hosts' shows those that still wait.");
    self->recovery->status = MSK_NOTIFICATION_FAILED;
}

/* ---- the recovery ------------------------------------------------------------------------ */

static bool
begin_progress(MskEvacuation *self)
{
    static const MskRecoveryNames names = {
        .book = "instance:evacuate",
        .flow = "instance_evacuate_engine",
        .tasks = {[MSK_HOST_TASK_DISABLE] = "DisableComputeServiceTask",
                  [MSK_HOST_TASK_PREPARE] = "PrepareHAEnabledInstancesTask",
                  [MSK_HOST_TASK_EVACUATE] = "EvacuateInstancesTask"}};
    MskRecovery *recovery = self->recovery;

    return msk_recovery_begin(recovery, &names,
                              msk_recovery_method(recovery->host)->first == MSK_WAY_RESERVED
                                  ? MSK_FLOW_HOST_RH
                                  : MSK_FLOW_HOST_AUTO) &&
           MSK_RECOVERY_STORE(recovery, msk_store_moves_list, recovery->ref.notification_uuid,
                              &self->rows) == MSK_STORE_DONE;
}

static MskOutcome
pass_gates(MskEvacuation *self, const Beginning *beginning)
{
    const MskRecoveryContext *context = self->recovery->context;

    if (beginning->start == START_AT_GATES || self->settings.dry_run) {
        return msk_wait_at_gates(self);
    }
    msk_evacuation_set_off(self, msk_now_us() - beginning->off_age_us);
    (void) context->host_backend->liveness(context, self->host, 0); /* to compare later ones with */
    return MSK_DONE;
}

static void
recover(MskEvacuation *self, const Beginning *beginning)
{
    MskOutcome outcome = pass_gates(self, beginning);

    if (outcome == MSK_DONE && self->settings.dry_run) {
        end_dry_run(self);
        return;
    }
    if (outcome == MSK_DONE || outcome == MSK_HOST_ALIVE) {
        outcome = evacuate(self, outcome);
    }
    if (!unlock_rest(self)) {
        self->recovery->ended = false;
    } else if (outcome == MSK_DONE) {
        end_evacuated(self);
    } else if (outcome == MSK_HOST_ALIVE) {
        end_alive(self);
    }
}

void
msk_recover_host(MskRecovery *recovery)
{
    g_auto(MskEvacuation) self;
    g_autoptr(MskHostRecord) status = NULL;
    Beginning beginning = {.recovery = recovery};

    msk_evacuation_init(&self, recovery);
    if (!msk_host_update(recovery, store_beginning, &beginning, &status) ||
        !begin_progress(&self)) {
        return;
    }
    if (beginning.start == START_EVACUATED) {
        finish(recovery, self.rows->len == 0, "the host has been evacuated already");
    } else if (beginning.start == START_SUPERSEDED) {
        (void) msk_recovery_end(
            recovery, MSK_NOTIFICATION_FAILED, true, "it is superseded",
            g_strdup_printf("Host '%s' was reported again: see notification %s.", self.host,
                            status->notification_uuid));
    } else {
        recover(&self, &beginning);
    }
}
