/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/nova/nova_instance.h"

#include "base/error.h"
#include "base/host_name.h"
#include "compute/nova_client.h"
#include "engine/core/host_backend.h"
#include "engine/core/recovery.h"
#include "engine/nova/held_moves.h"
#include "engine/nova/instance_actions.h"
#include "engine/nova/lost_evacuation.h"
#include "engine/nova/refusals.h"
#include "engine/settings/time_limits.h"

#define GATEWAY_TIMEOUT  504
#define ACTIONS_RULE     "os_compute_api:os-instance-actions:list"
#define DIAGNOSTICS_RULE "os_compute_api:os-server-diagnostics"

static void
note_answer(MskObservation *details, const MskComputeCall *call)
{
    details->answered_us = msk_now_us();
    details->retry_after_s = call->retry_after_s;
}

static void
append_remedy(GError *error, const char *remedy)
{
    g_autofree char *cause = error->message;

    error->message =
        g_strdup_printf("%s%s %s", cause, g_str_has_suffix(cause, ".") ? "" : ".", remedy);
}

/* Returns: (transfer full) (nullable) NULL with the error of @details. */
static GPtrArray *
list_actions(MskRecovery *recovery, MskObservation *details)
{
    MskComputeCall call = msk_recovery_read(recovery);
    GPtrArray *actions = msk_compute_list_actions(recovery->context->compute, &call,
                                                  recovery->triage.instance_uuid, &details->error);

    note_answer(details, &call);
    /* Nova itself reports no actions; a 404 from a proxy has another error code. */
    if (g_error_matches(details->error, MSK_ERROR, MSK_ERROR_NOT_FOUND)) {
        g_clear_error(&details->error);
        return g_ptr_array_new();
    }
    if (g_error_matches(details->error, MSK_ERROR, MSK_ERROR_DENIED)) {
        append_remedy(details->error, "Allow " ACTIONS_RULE " in Nova's policy for the account "
                                      "[DEFAULT] os_privileged_user_name.");
    }
    return actions;
}

/* ---- the hypervisor ---------------------------------------------------------------------- */

/* Returns: when the nova-compute of @server last reported, or 0. */
static int64_t
read_heartbeat(MskRecovery *recovery, const MskServer *server)
{
    MskComputeCall call = msk_recovery_read(recovery);
    g_autoptr(MskComputeService) service =
        server->host != NULL ? msk_compute_get_service(recovery->context->compute, &call,
                                                       server->host, MSK_NOVA_COMPUTE, NULL)
                             : NULL;

    return service != NULL ? service->updated_us : 0;
}

/* A query for a nova-compute that is down occupies a worker of nova-api for a minute, also after
 * the engine has given it up. So the next one is sent only when the service has reported again,
 * and none while it is forced down, unless its host has been heard since it came back. */
static bool
is_compute_down(MskRecovery *recovery, const MskServer *server, const MskObservation *details)
{
    const MskRecoveryContext *context = recovery->context;

    return (g_strcmp0(server->host_status, "DOWN") == 0 &&
            recovery->incident != MSK_INCIDENT_HOST_BOOTED &&
            context->host_backend->liveness(context, server->host, MSK_RETURN_POLL_US).signs !=
                MSK_SIGNS_STEADY) ||
           (details->heartbeat_us != 0 &&
            read_heartbeat(recovery, server) == details->heartbeat_us);
}

static bool
is_off_by_record(const MskServer *server)
{
    return server->power_state == MSK_POWER_OFF || server->power_state == MSK_POWER_CRASHED ||
           (server->vm_state == MSK_VM_ERROR && server->power_state == MSK_POWER_UNKNOWN);
}

/* Returns: RUNNING, FAILED_OR_SHUT_DOWN, UNVERIFIED or UNKNOWN. */
static MskObserved
ask_hypervisor(MskRecovery *recovery, const MskServer *server, MskObservation *details)
{
    MskComputeCall call = msk_recovery_read(recovery);
    bool is_running = false;

    if (is_compute_down(recovery, server, details)) {
        g_set_error(&details->error, MSK_ERROR, MSK_ERROR_UNAVAILABLE,
                    "nova-compute on host '%s' does not answer whether instance %s is running; "
                    "check that service",
                    server->host, server->uuid);
        return MSK_OBSERVED_UNKNOWN;
    }
    bool has_answered = msk_compute_is_running(recovery->context->compute, &call, server->uuid,
                                               &is_running, &details->error);

    note_answer(details, &call);
    details->heartbeat_us = 0;
    if (has_answered) {
        return is_running ? MSK_OBSERVED_RUNNING : MSK_OBSERVED_OFF;
    }
    if (details->error->code == MSK_ERROR_UNAVAILABLE) {
        bool timed_out = call.status == 0 || call.status == GATEWAY_TIMEOUT;

        details->heartbeat_us = timed_out ? read_heartbeat(recovery, server) : 0;
        return MSK_OBSERVED_UNKNOWN;
    }
    append_remedy(
        details->error,
        details->error->code == MSK_ERROR_DENIED
            ? "Recoveries rely on Nova's record, which can be ten minutes late, until you "
              "allow " DIAGNOSTICS_RULE " in Nova's policy for the account [DEFAULT] "
              "os_privileged_user_name."
            : "Recoveries rely on Nova's record, which can be ten minutes late.");
    return is_off_by_record(server) ? MSK_OBSERVED_OFF : MSK_OBSERVED_UNVERIFIED;
}

/* ---- the instance ------------------------------------------------------------------------ */

/* A segment has a host under the name of its compute service or of its hypervisor. Both names
 * come from Nova, where cmp1 and cmp1.example.org are two hosts. */
static bool
is_on_notifying_host(const MskRecovery *recovery, const MskServer *server)
{
    const char *name = recovery->host->name;

    return server->host == NULL ||
           msk_host_name_match(server->host, name) >= MSK_HOST_NAME_SAME_LABELS ||
           msk_host_name_match(server->hypervisor, name) >= MSK_HOST_NAME_SAME_LABELS;
}

static bool
is_paused_by_owner(const MskServer *server)
{
    return server->vm_state == MSK_VM_PAUSED || server->vm_state == MSK_VM_SUSPENDED ||
           server->vm_state == MSK_VM_RESCUED || server->vm_state == MSK_VM_SHELVED;
}

/* The earliest time, by any clock, at which the failure can have happened. */
static int64_t
earliest_failure_us(const MskRecovery *recovery)
{
    return recovery->failed_at.wall_us - MSK_CLOCK_SKEW_US;
}

/* @is_to_be_stopped: by the move that has started it, which keeps it locked until then. */
static MskWish
wish_of(const MskRecovery *recovery, const MskInstanceQuery *query, const GPtrArray *actions,
        bool is_to_be_stopped)
{
    const MskServer *server = query->server;
    bool has_run_since =
        server != NULL && !(server->locked && is_to_be_stopped) &&
        (server->vm_state == MSK_VM_ACTIVE ||
         (server->vm_state == MSK_VM_RESIZED && server->power_state == MSK_POWER_RUNNING));

    return msk_owner_wish(actions,
                          (MskWishContext){.stopped_by_recovery = query->stopped_by_recovery,
                                           .has_run_since = has_run_since,
                                           .has_run_here = recovery->instance->ran_until_boot,
                                           .crashed_us = earliest_failure_us(recovery)});
}

/* Whether it only runs because an evacuation has started it, which has yet to stop it again. */
static bool
is_stopped_by_move(MskRecovery *recovery, const GPtrArray *actions)
{
    g_autoptr(GPtrArray) rows = NULL;

    if (!msk_is_as_evacuated_by_us(actions) ||
        MSK_RECOVERY_STORE(recovery, msk_store_moves_list_awaited, recovery->triage.instance_uuid,
                           &rows) != MSK_STORE_DONE ||
        rows == NULL) {
        return false; /* a recovery that was stopped sends no request */
    }
    const MskMoveRow *held = msk_find_held_stop(rows);

    return held != NULL && msk_was_started_by_move(held, actions);
}

/* Whether Nova has left a record unchanged for so long that its operation may never end. A
 * heartbeat confirms that by Nova's own clock. */
static bool
is_old(MskRecovery *recovery, const MskServer *server, int64_t updated_us)
{
    return g_get_real_time() - updated_us > MSK_STUCK_TASK_US &&
           read_heartbeat(recovery, server) - updated_us > MSK_STUCK_TASK_US / 2;
}

static bool
has_old_task(MskRecovery *recovery, const MskServer *server)
{
    return is_on_notifying_host(recovery, server) && server->updated_us != 0 &&
           is_old(recovery, server, server->updated_us);
}

/* Whether an old task is stuck if no QEMU process runs. nova-compute waits without a time limit for
 * a new process to be running, and never ends a live snapshot whose process died. The same happens
 * in a reboot, but there it holds a lock that only its own restart releases. */
static bool
is_stuck_without_qemu(const MskRecovery *recovery, const MskServer *server,
                      const GPtrArray *actions)
{
    const char *task = server->task_state;
    const MskInstanceRecord *record = recovery->instance;
    bool has_crashed = recovery->incident == MSK_INCIDENT_DOWN ||
                       (record->need == MSK_NEED_RESTART_AFTER_ERRORS && record->is_superseded &&
                        record->died_at.wall_us != 0);
    /* An operation that began after the crash may just be slow. */
    bool began_before_crash = has_crashed && msk_last_operation_us(actions) <=
                                                 recovery->failed_at.wall_us + MSK_CLOCK_SKEW_US;

    if (server->vm_state == MSK_VM_ERROR &&
        (msk_has_last_request_failed(actions) || msk_has_last_operation_failed(actions))) {
        return true; /* two requests have collided, and the one that has set the task has failed */
    }
    if (msk_is_last_operation_evacuation(actions)) {
        return false; /* its process may run on the target, and Nova would ask the source */
    }
    if (server->vm_state == MSK_VM_ERROR && g_str_equal(task, "rebuilding")) {
        /* No operation has set that task, but a late target; see late_target.h. */
        return msk_last_start_or_move_us(actions) + MSK_CLOCK_SKEW_US < server->updated_us;
    }
    if (g_str_equal(task, "rebuild_spawning") || g_str_equal(task, "image_pending_upload")) {
        /* These two note the power state when they begin. So the arrival of the notification is
         * exact enough, which does not depend on the monitor's clock. */
        bool began_before_report = has_crashed && msk_last_operation_us(actions) <=
                                                      record->died_at.wall_us + MSK_CLOCK_SKEW_US;

        return (began_before_crash || began_before_report) && server->power_state != MSK_POWER_OFF;
    }
    return g_str_equal(task, "powering-on") ||
           (g_str_equal(task, "resize_finish") && began_before_crash);
}

/* @server: has no task, or an old one. */
static bool
is_busy(MskRecovery *recovery, const MskServer *server, const GPtrArray *actions)
{
    bool has_task = server->task_state != NULL;

    if (server->vm_state != MSK_VM_ERROR || server->host == NULL ||
        !msk_is_last_operation_evacuation(actions)) {
        return has_task && !is_stuck_without_qemu(recovery, server, actions);
    }
    MskOpenEvacuation open = msk_evacuation_find_open(recovery, server, actions);

    /* A task without an evacuation is what a late target leaves, see late_target.h. The recovery of
     * the host repeats a lost evacuation for as long as its task is there. */
    return open != MSK_OPEN_NONE && (has_task || open != MSK_OPEN_LOST);
}

static MskObserved
observe_stuck_task(MskRecovery *recovery, const MskServer *server, MskObservation *details)
{
    MskObserved observed = ask_hypervisor(recovery, server, details);

    /* nova-compute repeats a start when it is back, and ends the task once the process runs. */
    bool is_starting = observed == MSK_OBSERVED_RUNNING && server->vm_state == MSK_VM_STOPPED;

    details->why = "it is running";
    return observed == MSK_OBSERVED_UNVERIFIED || is_starting ? MSK_OBSERVED_BUSY : observed;
}

typedef enum {
    START_BEFORE_REPORT,
    START_AFTER_REPORT,
    START_UNDECIDED,
} StartOrder;

/* How old the monitor's report was when this attempt began. If that may only be the error of its
 * clock, its arrival counts instead. */
static int64_t
report_age_at_claim_us(const MskInstanceRecord *record)
{
    int64_t age_us =
        ABS(msk_to_wall(record->since, record->ahead_us).wall_us - record->failed_at.wall_us);

    return record->clocks_agree || age_us > MSK_CLOCK_SKEW_US
               ? age_us
               : msk_age_us(record->reported_at, record->since);
}

/* Compares two ages instead of two clocks, as Nova's may differ from the monitor's. A heartbeat
 * gives Nova's time only while it is new, so a start counts as later only after one has come. */
static StartOrder
order_start(MskRecovery *recovery, const MskServer *server, int64_t started_us)
{
    int64_t watched_us = g_get_monotonic_time() - recovery->claimed_mono_us;
    int64_t report_age_us = report_age_at_claim_us(recovery->instance) + watched_us;

    if (read_heartbeat(recovery, server) - started_us > report_age_us + MSK_SYNCED_SKEW_US) {
        return START_BEFORE_REPORT;
    }
    return watched_us < MSK_NOVA_HEARTBEAT_US ? START_UNDECIDED : START_AFTER_REPORT;
}

/* Of an instance without a task that its owner has not stopped. */
static MskObserved
observe_power(MskRecovery *recovery, const MskInstanceQuery *query, const GPtrArray *actions,
              MskObservation *details)
{
    const MskServer *server = query->server;
    bool is_here = !details->is_elsewhere;

    details->why =
        is_here ? "it is running" : "it is on another host than the one that reported it";
    /* When an abandoned operation fails at last, Nova clears the task of the start that replaced
     * it. That start goes on, and a second one would destroy its QEMU process. */
    if (server->vm_state == MSK_VM_STOPPED && query->started_by_recovery &&
        msk_is_own_start_open(actions)) {
        return MSK_OBSERVED_BUSY;
    }
    /* It has run on its new host, so the boot of the old one is not why it is off. */
    if (server->vm_state == MSK_VM_STOPPED && !is_here && !query->started_by_recovery &&
        recovery->incident == MSK_INCIDENT_HOST_BOOTED &&
        !msk_down_has_crashed(recovery->instance) && msk_has_died_since_last_operation(actions)) {
        return MSK_OBSERVED_MOVED;
    }
    if (server->vm_state == MSK_VM_STOPPED) {
        /* What has been off elsewhere since before the failure is not what has failed. */
        bool is_affected = is_here || query->stopped_by_recovery ||
                           (details->facts.started_at.wall_us >= earliest_failure_us(recovery) &&
                            (details->request_failed ||
                             msk_was_found_dead_since(actions, earliest_failure_us(recovery))));

        return is_affected ? MSK_OBSERVED_OFF : MSK_OBSERVED_MOVED;
    }
    /* A guest that hangs goes on hanging in another QEMU process. */
    int64_t started_us = recovery->incident == MSK_INCIDENT_IMPAIRED
                             ? msk_last_start_us(actions)
                             : details->facts.started_at.wall_us;

    if (is_here && started_us < query->believed_before_us) {
        return MSK_OBSERVED_AS_NOTIFIED;
    }
    /* No hypervisor can tell that a guest was given I/O errors, and no monitor says so twice. The
     * record would be superseded if the engine had started the instance since. */
    if (is_here && recovery->instance->need == MSK_NEED_RESTART_AFTER_ERRORS &&
        query->believed_before_us != 0) {
        StartOrder order = msk_is_last_start_ours(actions)
                               ? START_BEFORE_REPORT
                               : order_start(recovery, server, started_us);

        if (order != START_AFTER_REPORT) {
            return order == START_UNDECIDED ? MSK_OBSERVED_BUSY : MSK_OBSERVED_AS_NOTIFIED;
        }
    }
    return ask_hypervisor(recovery, server, details);
}

/* Nova calls a live migration completed even if the guest was dead all along. */
static bool
was_down_throughout(const MskRecovery *recovery, const GPtrArray *actions,
                    const MskMigration *completed)
{
    return recovery->incident == MSK_INCIDENT_DOWN &&
           recovery->failed_at.wall_us < completed->created_us + MSK_SYNCED_SKEW_US &&
           msk_last_start_until_us(actions, completed->updated_us) < earliest_failure_us(recovery);
}

/* When nova-compute starts, it clears the task of a live migration, also of one that nova-conductor
 * is still preparing. That migration goes on, and takes along a guest that is started meanwhile.
 * The target then cannot record the server as its own, so Nova shows it on the source, where it
 * does not run. See _reset_live_migration() and post_live_migration_at_destination() in Nova.
 * @error: %MSK_ERROR_CONFLICT if such a migration forbids a restart. */
static bool
check_live_migrations(MskRecovery *recovery, const MskServer *server, const GPtrArray *actions,
                      MskObservation *details, GError **error)
{
    MskComputeCall call = msk_recovery_read(recovery);
    g_autoptr(GPtrArray) migrations =
        msk_compute_list_live_migrations(recovery->context->compute, &call, server->uuid, error);

    note_answer(details, &call);
    for (unsigned i = 0; migrations != NULL && i < migrations->len; i++) {
        const MskMigration *one = g_ptr_array_index(migrations, i);
        bool is_on_source = g_strcmp0(one->source_host, server->host) == 0;

        if (one->state == MSK_MIGRATION_UNDER_WAY && is_on_source &&
            !is_old(recovery, server, one->updated_us)) {
            g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                        "Instance %s has no task, but its live migration has not ended",
                        server->uuid);
            return false;
        }
        if (one->state != MSK_MIGRATION_DONE) {
            continue;
        }
        if (!is_on_source || msk_was_placed_since(actions, one) ||
            was_down_throughout(recovery, actions, one)) {
            return true;
        }
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                    "Nova has instance %s on host '%s', but has live-migrated it to host '%s'. If "
                    "virsh shows it running there, correct its host in Nova's database; otherwise "
                    "hard-reboot it",
                    server->uuid, server->host, one->dest_host != NULL ? one->dest_host : "");
        return false;
    }
    return migrations != NULL;
}

/* Returns: @observed, or why the server must not be restarted now. */
static MskObserved
observe_live_migrations(MskRecovery *recovery, const MskServer *server, const GPtrArray *actions,
                        MskObserved observed, MskObservation *details)
{
    g_autoptr(GError) error = NULL;

    if ((observed != MSK_OBSERVED_AS_NOTIFIED && observed != MSK_OBSERVED_OFF) ||
        !msk_has_live_migration(actions) ||
        check_live_migrations(recovery, server, actions, details, &error)) {
        return observed;
    }
    /* Restarts do not depend on this permission. doctor reports it as missing. */
    if (error->code == MSK_ERROR_DENIED) {
        return observed;
    }
    g_clear_error(&details->error);
    details->error = g_steal_pointer(&error);
    return details->error->code == MSK_ERROR_CONFLICT ? MSK_OBSERVED_BUSY : MSK_OBSERVED_UNKNOWN;
}

static bool
is_unprotected(MskRecovery *recovery, const MskServer *server)
{
    g_autoptr(MskInstanceRecord) record = NULL;

    return server->host != NULL &&
           msk_recovery_read_instance(recovery, server->host, server->uuid, &record) &&
           record == NULL;
}

static MskObserved
observe(MskRecovery *recovery, const MskInstanceQuery *asked, MskObservation *details)
{
    MskInstanceQuery query = *asked;
    const MskServer *server = query.server;

    if (server != NULL && (server->task_state != NULL ? !has_old_task(recovery, server)
                                                      : server->vm_state == MSK_VM_BUILDING)) {
        return MSK_OBSERVED_BUSY;
    }
    bool may_be_own_pause =
        server != NULL && server->vm_state == MSK_VM_PAUSED && query.stopped_by_recovery;

    if (server != NULL && is_paused_by_owner(server) && !may_be_own_pause) {
        return MSK_OBSERVED_PAUSED_BY_OWNER;
    }
    g_autoptr(GPtrArray) actions = list_actions(recovery, details);

    if (actions == NULL) {
        return details->error->code == MSK_ERROR_DENIED ? MSK_OBSERVED_FORBIDDEN
                                                        : MSK_OBSERVED_UNKNOWN;
    }
    if (may_be_own_pause && !msk_is_last_stop_ours(actions, false)) {
        return MSK_OBSERVED_PAUSED_BY_OWNER;
    }
    /* The recovery of its host keeps it off if its restart was cancelled when that began. */
    bool is_kept_off = recovery->instance->stopped_at.wall_us == 0 &&
                       msk_was_evacuated_while_crashed(actions, recovery->failed_at.wall_us);

    query.stopped_by_recovery = query.stopped_by_recovery || is_kept_off;
    bool is_to_be_stopped = server != NULL && is_stopped_by_move(recovery, actions);
    MskWish wish = wish_of(recovery, &query, actions, is_to_be_stopped);

    if (wish == MSK_WISH_DELETED || (server != NULL && server->vm_state == MSK_VM_DELETED)) {
        return MSK_OBSERVED_DELETED;
    }
    if (server == NULL) {
        return MSK_OBSERVED_MISSING;
    }
    if (is_busy(recovery, server, actions) ||
        (is_kept_off && is_to_be_stopped && server->vm_state == MSK_VM_ACTIVE)) {
        return MSK_OBSERVED_BUSY;
    }
    if (!recovery->context->settings->restart_stopped_instances &&
        (wish == MSK_WISH_STOPPED || (is_to_be_stopped && !is_kept_off))) {
        details->facts = (MskBackendFacts){.wish = MSK_WISH_STOPPED};
        return MSK_OBSERVED_OFF;
    }
    MskReason no_stop = msk_refusal_foresee(server, MSK_REFUSES_STOP);
    MskReason no_start = msk_refusal_foresee(server, MSK_REFUSES_START);

    if (no_stop != MSK_REASON_NONE) {
        details->why = msk_reason_type(no_stop)->text;
        return MSK_OBSERVED_MOVED;
    }
    details->start_obstacle = no_start != MSK_REASON_NONE ? msk_reason_type(no_start)->text : NULL;
    details->is_elsewhere = !is_on_notifying_host(recovery, server);
    /* Only the recovery of the source knows whether the instance is to run. */
    if (details->is_elsewhere && server->vm_state == MSK_VM_ERROR && !query.stopped_by_recovery &&
        msk_is_last_operation_evacuation(actions) && msk_is_last_evacuation_ours(actions)) {
        details->why = "its evacuation has failed, and the recovery of its host goes on";
        return MSK_OBSERVED_MOVED;
    }
    details->facts.started_at.wall_us = msk_last_start_or_move_us(actions);
    details->request_failed = msk_has_last_request_failed(actions);
    if (details->is_elsewhere && !query.stopped_by_recovery && !query.started_by_recovery &&
        details->facts.started_at.wall_us < earliest_failure_us(recovery) &&
        is_unprotected(recovery, server)) {
        details->why = "it was on a host in no segment before that failure";
        return MSK_OBSERVED_MOVED;
    }
    MskObserved observed = server->task_state != NULL
                               ? observe_stuck_task(recovery, server, details)
                               : observe_power(recovery, &query, actions, details);

    observed = observe_live_migrations(recovery, server, actions, observed, details);
    /* The monitor reports it as an orderly stop when Nova ends a QEMU process, too. */
    bool was_ended_by_nova = wish == MSK_WISH_STOPPED || details->request_failed ||
                             (query.stopped_by_recovery &&
                              msk_is_last_stop_ours(actions, server->vm_state == MSK_VM_STOPPED));

    int64_t ran_from_us = 0;

    if (server->vm_state == MSK_VM_STOPPED && msk_was_handled_while_off(actions, &ran_from_us)) {
        details->facts.started_at.wall_us = ran_from_us;
    }
    details->facts.wish = MSK_WISH_RUNNING;
    details->facts.is_interrupted = was_ended_by_nova;
    return observed;
}

/* Nova does not notice when QEMU pauses an instance: its vm_state stays active. */
static MskResumeStep
resume_step(MskRecovery *recovery, const MskServer *server, MskObservation *details)
{
    if (server->task_state != NULL) {
        return MSK_RESUME_WAIT;
    }
    if (server->vm_state == MSK_VM_PAUSED) {
        g_autoptr(GPtrArray) actions = list_actions(recovery, details);

        if (actions == NULL) {
            return MSK_RESUME_WAIT;
        }
        return msk_is_last_stop_ours(actions, false) ? MSK_RESUME_UNPAUSE : MSK_RESUME_NOT_PAUSED;
    }
    if ((server->vm_state != MSK_VM_ACTIVE && server->vm_state != MSK_VM_RESIZED) ||
        !is_on_notifying_host(recovery, server) || is_off_by_record(server)) {
        return MSK_RESUME_NOT_PAUSED;
    }
    MskObserved observed = ask_hypervisor(recovery, server, details);

    if (observed == MSK_OBSERVED_RUNNING ||
        (observed == MSK_OBSERVED_UNVERIFIED && server->power_state != MSK_POWER_PAUSED)) {
        return MSK_RESUME_DONE;
    }
    if (observed == MSK_OBSERVED_UNKNOWN) {
        return MSK_RESUME_WAIT;
    }
    if (server->vm_state == MSK_VM_RESIZED) {
        g_clear_error(&details->error);
        g_set_error(&details->error, MSK_ERROR, MSK_ERROR_CONFLICT,
                    "Nova does not resume it until its resize is confirmed. Run: openstack server "
                    "resize confirm %s",
                    server->uuid);
        return MSK_RESUME_WAIT;
    }
    return MSK_RESUME_PAUSE;
}

static bool
hypervisor_runs(const MskRecoveryContext *context, const char *uuid)
{
    bool runs = false;

    return msk_compute_is_running(context->compute, NULL, uuid, &runs, NULL) && runs;
}

static bool
read_facts(const MskRecoveryContext *context, G_GNUC_UNUSED const MskInstanceRecord *record,
           const MskServer *server, MskBackendFacts *ret)
{
    g_autoptr(GPtrArray) actions =
        msk_compute_list_actions(context->compute, NULL, server->uuid, NULL);

    if (actions != NULL) {
        *ret = (MskBackendFacts){
            .wish = msk_owner_wish(actions, (MskWishContext){.stopped_by_recovery = true}),
            .is_interrupted = msk_has_last_request_failed(actions)};
    }
    return actions != NULL;
}

static bool
refuses_start(const MskServer *server)
{
    return msk_refusal_foresee(server, MSK_REFUSES_START) != MSK_REASON_NONE;
}

const MskInstanceBackend msk_nova_instance_backend = {
    .refuses_start = refuses_start,
    .read_facts = read_facts,
    .is_running = hypervisor_runs,
    .observe = observe,
    .resume_step = resume_step,
    .hypervisor_interval_us = MSK_SECONDS(1),
};
