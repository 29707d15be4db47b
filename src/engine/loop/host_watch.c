/* SPDX-License-Identifier: Apache-2.0 */
#define LOG_NAME "masakari.engine.manager"

#include "engine/loop/host_watch.h"

#include "base/log.h"
#include "engine/core/beat_table.h"
#include "engine/core/host_backend.h"
#include "engine/core/life_check.h"
#include "engine/core/records.h"
#include "engine/failure/auto_power_on.h"
#include "engine/failure/host_fencing.h"
#include "engine/failure/power_facts.h"
#include "engine/host/next_step.h"
#include "engine/host/readiness.h"
#include "engine/host/silence.h"
#include "engine/instance/instance_backend.h"
#include "engine/plan/survey.h"
#include "engine/planned/work_commands.h"
#include "engine/settings/time_limits.h"
#include "store/records/stranded.h"
#include "store/records/event_rows.h"
#include "store/records/instance_records.h"
#include "store/records/storage_reports.h"

#define MAX_DOUBLINGS 10
#define MAX_STEPS     4 /* of a backend, in one job */

typedef struct {
    MskHost *host;
    int64_t interval_us;
    bool has_waiting_instances;
} Subject;

static void
free_subject(void *data)
{
    Subject *self = data;

    msk_host_free(self->host);
    g_free(self);
}

typedef struct {
    const MskJob *job;
    const MskHostSettings *settings;
    const MskHostView *view;
    const MskHostRecord *record;
} Watch;

/* ---- storing ----------------------------------------------------------------------------- */

typedef struct {
    const MskHostRecord *seen;
    MskHostInput input; /* MSK_N_HOST_INPUTS: only the wait changes */
    const char *text;   /* the cause, or the reason of the wait */
    MskWallTime until;
    bool moves_back;
} Update;

static bool
is_as_seen(const MskHostRecord *record, const MskHostRecord *seen)
{
    return record->state == seen->state && record->since.us == seen->since.us &&
           record->evidence.absence == seen->evidence.absence &&
           msk_liveness_loss(record).us == msk_liveness_loss(seen).us &&
           !record->wish.maintenance && !record->attempts.is_claimed;
}

static bool
apply_update(MskRecordChange *change, void *data)
{
    const Update *update = data;
    MskHostRecord *record = change->host;

    if (!is_as_seen(record, update->seen)) {
        return false;
    }
    if (update->input == MSK_N_HOST_INPUTS) {
        msk_host_set_wait(record, MSK_WAIT_RETURN, update->text, update->until);
        return true;
    }
    if (update->moves_back) {
        msk_order_move_back(change);
    }
    return msk_host_apply(change, update->input, update->text);
}

/* What fails is tried again by the next job. */
static bool
store(const Watch *self, MskHostInput input, const char *text, MskWallTime until)
{
    bool moves_back = input == MSK_INPUT_RESTORED && self->record->state == MSK_HOST_RETURNING &&
                      self->settings->auto_move_back;
    const MskRecordScope scope = {.host_uuid = self->record->host->uuid, .with_work = moves_back};
    g_autoptr(GError) error = NULL;
    MskStoreResult result =
        msk_records_change(self->job->context, &self->job->lease, &scope, apply_update,
                           &(Update){self->record, input, text, until, moves_back}, NULL, &error);

    msk_outage_log_add(self->job->context->outages, result, error);
    return result == MSK_STORE_DONE;
}

/* @reason: (transfer full) */
static void
note_wait(const Watch *self, MskLogLevel level, char *reason, MskWallTime until)
{
    if (g_strcmp0(self->record->wait_reason, reason) != 0 &&
        store(self, MSK_N_HOST_INPUTS, reason, until)) {
        MSK_LOG_AT(level, "Host %s is not back in service yet: %s", self->record->host->name,
                   reason);
    }
    g_free(reason);
}

/* ---- taking a host back ------------------------------------------------------------------ */

static void
restore(const Watch *self)
{
    const MskHostRecord *record = self->record;
    const MskRestoreRequest request = {.status = record, .job = self->job};
    /* An observer has changed nothing that it could undo. */
    MskRestore result = self->settings->observes ? MSK_RESTORE_DONE : MSK_RESTORE_STEP;

    if (msk_host_is_no_target(record)) {
        note_wait(self, MSK_LOG_INFO,
                  g_strdup(record->storage.blocked_at.us != 0 ? "it is still on Ceph's blocklist"
                                                              : "it does not reach its storage"),
                  (MskWallTime){0});
        return;
    }
    for (unsigned i = 0; i < MAX_STEPS && result == MSK_RESTORE_STEP; i++) {
        g_autoptr(MskHostRecord) now = NULL;
        g_autofree char *text = NULL;

        /* A step can take seconds. What fails here is tried again by the next job. */
        if (msk_store_host_record(self->job->context->store, record->host->uuid, &now, NULL) !=
                MSK_STORE_DONE ||
            !is_as_seen(now, record)) {
            return;
        }
        result = self->job->context->host_backend->restore(&request, &text);
        if (result == MSK_RESTORE_STEP) {
            log_info("Host %s: %s", record->host->name, text);
        } else if (result != MSK_RESTORE_DONE) {
            note_wait(self, result == MSK_RESTORE_REFUSED ? MSK_LOG_WARNING : MSK_LOG_INFO,
                      g_steal_pointer(&text), (MskWallTime){0});
        }
    }
    if (result == MSK_RESTORE_DONE) {
        (void) store(self, MSK_INPUT_RESTORED,
                     record->state == MSK_HOST_DEGRADED
                         ? "its nova-compute reports again"
                         : "it was taken back by [host_failure] auto_return",
                     (MskWallTime){0});
    }
}

static void
restore_if_ready(const Watch *self)
{
    g_auto(MskReadiness) found = {0};

    if (!msk_read_readiness(self->job->context->store, self->record, -1, &found, NULL)) {
        return; /* the engine logs that the database does not answer */
    }
    /* An outage or the blocklist is the better reason, and restore() waits for those. */
    if (found.state == MSK_READY || msk_host_is_no_target(self->record)) {
        restore(self);
    } else {
        note_wait(self, found.state == MSK_STORAGE_CHANGED ? MSK_LOG_WARNING : MSK_LOG_INFO,
                  g_steal_pointer(&found.reason), (MskWallTime){0});
    }
}

/* The more often a host has failed, the longer it has to live first. */
static void
return_automatically(const Watch *self, MskRecordTime heard_at)
{
    const MskHostSettings *settings = self->settings;
    const MskHostRecord *record = self->record;
    MskWallTime window =
        msk_to_wall(msk_time_add(self->view->now, -settings->return_window_us), record->ahead_us);
    int64_t n_failures = 0;

    if (msk_store_events_count(self->job->context->store, record->host->uuid,
                               MSK_EVENT_HOST_EVACUATING, window.wall_us, &n_failures,
                               NULL) != MSK_STORE_DONE) {
        return; /* the engine logs that the database does not answer */
    }
    int64_t needed_us = settings->return_after_us << CLAMP(n_failures - 1, 0, MAX_DOUBLINGS);
    MskRecordTime due = msk_time_add(record->since, needed_us);

    if (n_failures > settings->return_max_failures) {
        note_wait(self, MSK_LOG_WARNING,
                  g_strdup_printf("it was evacuated %d times within auto_return_window, more than "
                                  "[host_failure] auto_return_max_failures, so an operator has to "
                                  "take it back",
                                  (int) n_failures),
                  (MskWallTime){0});
    } else if (msk_is_later(due, heard_at)) {
        note_wait(
            self, MSK_LOG_INFO,
            g_strdup_printf("auto_return takes it back once it has lived for %" G_GINT64_FORMAT
                            " s without a break",
                            needed_us / G_USEC_PER_SEC),
            msk_to_wall(due, record->ahead_us));
    } else {
        restore_if_ready(self);
    }
}

/* ---- a returning host that is missing again ---------------------------------------------- */

static void
check_empty(const Watch *self)
{
    const MskRecoveryContext *context = self->job->context;
    MskComputeCall call = {0};
    g_autoptr(GError) error = NULL;
    g_autoptr(GPtrArray) instances =
        context->host_backend->instances(context, &call, self->record->host->name, &error);
    bool is_empty = !((const Subject *) self->job->data)->has_waiting_instances;

    if (instances == NULL) {
        note_wait(self, MSK_LOG_WARNING,
                  g_strconcat("it is missing again, and its instances cannot be listed: ",
                              error->message, NULL),
                  (MskWallTime){0});
        return;
    }
    msk_recognize_shared_disks(context->store, self->record->host->uuid, instances);
    for (unsigned i = 0; i < instances->len; i++) {
        const MskInstance *instance = g_ptr_array_index(instances, i);
        /* Its owner cannot start a stopped instance on a dead host. */
        bool has_to_leave = instance->should_run || (instance->obstacle == MSK_REASON_NONE &&
                                                     instance->error == MSK_NOT_IN_ERROR);

        is_empty = is_empty && !(has_to_leave &&
                                 (instance->is_marked || self->settings->evacuate_all_instances));
    }
    (void) store(self, is_empty ? MSK_INPUT_EVACUATED : MSK_INPUT_NEEDS_PROOF,
                 is_empty ? "its signs of life have stopped again"
                          : "it is missing again, with instances on it",
                 (MskWallTime){0});
}

/* ---- a host whose evacuation has ended --------------------------------------------------- */

static bool
needs_evacuation(const MskJob *job, const MskHostSettings *settings, const MskInstance *instance)
{
    const MskHostRecord *host = job->data;
    g_autoptr(MskInstanceRecord) record = NULL;

    if (!instance->should_run || instance->is_leaving || instance->error != MSK_NOT_IN_ERROR ||
        instance->obstacle != MSK_REASON_NONE ||
        (!instance->is_marked && !settings->evacuate_all_instances)) {
        return false;
    }
    /* The engine logs that the database does not answer. */
    return msk_store_instance_record(job->context->store, host->host->uuid, instance->uuid, &record,
                                     NULL) == MSK_STORE_DONE &&
           !msk_is_given_up_since(record, host->evidence.missing_since) &&
           !msk_instance_is_suspect(record) &&
           ((host->state == MSK_HOST_DOWN && !msk_host_keeps_instances(host)) ||
            !msk_down_was_lost_with_host(record));
}

static bool
store_arrival(MskRecordChange *change, void *data)
{
    const MskHostRecord *seen = data;
    const MskHostRecord *record = change->host;

    if (record->since.us != seen->since.us || record->wish.maintenance ||
        record->attempts.is_claimed || msk_host_is_being_powered_on(record, change->now) ||
        !msk_host_recover_again(change, "an instance that should run was found on it")) {
        return false;
    }
    /* The next attempt may fail before it lists the instance, which must not be found anew then. */
    if (record->state == MSK_HOST_EVACUATING) {
        msk_note_from_engine(change->instance, MSK_NOTICE_LEFT_BEHIND, change->wall, change->now);
    }
    return true;
}

/* The source of a cold migration or a resize hands the instance over even if the target has died
 * meanwhile. One that is unchanged since the evacuation was left behind on purpose. */
static void
check_arrivals(const MskJob *job)
{
    const MskRecoveryContext *context = job->context;
    const MskHostRecord *record = job->data;
    MskHostSettings settings = msk_records_settings(context, record);
    int64_t listed_us =
        msk_to_wall(record->evacuating_at, record->ahead_us).wall_us - MSK_CLOCK_SKEW_US;
    MskComputeCall call = {0};
    g_autoptr(GError) error = NULL; /* the check of Nova logs an outage */
    g_autoptr(GPtrArray) instances =
        context->host_backend->instances(context, &call, record->host->name, &error);

    if (instances == NULL) {
        return;
    }
    msk_recognize_shared_disks(context->store, record->host->uuid, instances);
    for (unsigned i = 0; i < instances->len; i++) {
        const MskInstance *instance = g_ptr_array_index(instances, i);

        if (instance->changed_us > MAX(listed_us, 0) &&
            needs_evacuation(job, &settings, instance)) {
            const MskRecordScope scope = {.host_uuid = record->host->uuid,
                                          .instance_uuid = instance->uuid};

            (void) msk_records_change(context, &job->lease, &scope, store_arrival, job->data, NULL,
                                      NULL); /* or the next check does it */
            return;
        }
    }
}

/* An arrival becomes less likely with time, and a host can be down for months. */
static void
watch_arrivals(MskJobs *jobs, const MskHostRecord *record, MskRecordTime now)
{
    g_autofree char *key = g_strconcat("arrivals on ", record->host->uuid, NULL);
    int64_t age_us = msk_age_us(record->since, now);

    if (msk_jobs_is_due(jobs, key, MAX(age_us / 4, MSK_RETURN_POLL_US))) {
        msk_jobs_start(jobs, key, check_arrivals, msk_host_record_copy(record),
                       (GDestroyNotify) msk_host_record_free);
    }
}

static bool
store_emptied(MskRecordChange *change, void *seen)
{
    if (!is_as_seen(change->host, seen)) {
        return false;
    }
    msk_host_set_wait(change->host, MSK_WAIT_NONE, NULL, (MskWallTime){0});
    return true;
}

/* An excluded instance has no record while its host is down. */
static bool
may_have_excluded(MskStore *store, const MskHostRecord *record)
{
    g_autoptr(MskStrandedList) list = NULL;

    if (msk_store_stranded(store, record->host->uuid, &list, NULL) != MSK_STORE_DONE ||
        list == NULL || msk_is_later(record->since, list->listed_at)) {
        return true;
    }
    for (unsigned i = 0; i < list->instances->len; i++) {
        if (((const MskListedInstance *) g_ptr_array_index(list->instances, i))->should_run) {
            return true;
        }
    }
    return false;
}

/* The instances that waited for its boot were stopped, deleted, given up or moved by hand. What
 * fails is tried again by the next job. */
static void
end_wait_for_boot(const MskJob *job, const MskHostSettings *settings, MskHostRecord *record)
{
    const MskRecordScope scope = {.host_uuid = record->host->uuid};
    g_autoptr(GPtrArray) down = NULL;

    if (msk_host_keeps_instances(record) &&
        msk_store_down_list(job->context->store, scope.host_uuid, &down, NULL) == MSK_STORE_DONE &&
        down->len == 0 &&
        !(settings->auto_power_on && may_have_excluded(job->context->store, record))) {
        (void) msk_records_change(job->context, &job->lease, &scope, store_emptied, record, NULL,
                                  NULL); /* as above */
    }
}

/* ---- a host that is missing, with no confirmation ---------------------------------------- */

typedef struct {
    MskProof proof;
    MskRecordTime loss;       /* when the query began */
    MskRecordTime monitor_at; /* its last storage report, or 0 */
} Power;

static bool
store_power(MskRecordChange *change, void *data)
{
    Power *power = data;

    if ((msk_host_is_alive(change->host) && change->host->state != MSK_HOST_DEGRADED &&
         change->host->state != MSK_HOST_RETURNING) ||
        msk_liveness_loss(change->host).us != power->loss.us) {
        return false;
    }
    power->proof.when_us = change->now.us;
    msk_liveness_add_proof(change->host, &power->proof);
    return true;
}

static bool
store_failure(MskRecordChange *change, void *data)
{
    return msk_liveness_loss(change->host).us == ((const Power *) data)->loss.us &&
           msk_liveness_accept_unconfirmed(change->host);
}

static bool
store_unknown_power(MskRecordChange *change, void *data)
{
    return msk_liveness_add_unknown_power(change->host, ((const Power *) data)->monitor_at,
                                          change->now);
}

/* With a dead BMC no confirmation will come, and the blocklist is meant for that case. If the
 * BMC says that the host is on, its cluster may have chosen not to fence it. */
static bool
can_be_cut_off(const MskRecoveryContext *context, const MskHost *host)
{
    g_autoptr(MskFenceDevice) device =
        context->settings->accepts_blocklist ? msk_host_blocklist(context, host, NULL) : NULL;

    return device != NULL; /* `doctor` reports a file that cannot be read */
}

typedef struct {
    MskWaitKind kind;
    const char *reason;
    const MskLifeCheck *check;
} Wait;

static bool
store_wait(MskRecordChange *change, void *data)
{
    const Wait *wait = data;
    MskHostRecord *record = change->host;

    if (!record->evidence.is_unreported || record->evidence.absence != MSK_ABSENCE_SILENT ||
        record->attempts.is_claimed) {
        return false;
    }
    msk_host_set_wait(record, wait->kind, wait->reason, (MskWallTime){0});
    (void) msk_note_silent_wait(record, wait->check); /* it knows the rest */
    return true;
}

static bool
store_no_power(MskRecordChange *change, G_GNUC_UNUSED void *data)
{
    return msk_liveness_add_no_power(change->host, change->now);
}

/* Its operator must not be advised to fence it then. Returns: (transfer full) (nullable) */
static char *
find_suspicion(const MskRecoveryContext *context, const MskHost *host)
{
    g_autoptr(GPtrArray) others = NULL;

    /* What fails here is tried again with the next query. */
    if (msk_host_table_list_lost(context->hosts, &others, NULL) != MSK_STORE_DONE ||
        msk_find_suspect(others) == NULL) {
        return NULL;
    }
    g_autoptr(MskFencePlan) devices = msk_host_fence_plan(context, host, false, NULL);

    return msk_explain_suspicion(others, devices);
}

/* Nobody has reported this host, so its signs of life are read once more before "off" is believed.
 * Any other answer is stored as the reason why it waits. Returns: DONE if @power still holds. */
static MskStoreResult
weigh_power_of_silent(const MskJob *job, MskFencePower power, const char *said, GError **error)
{
    const MskHostRecord *record = job->data;
    MskHostSettings settings = msk_records_settings(job->context, record);
    g_auto(MskHostView) view = {0};
    MskLifeCheck check = {0};
    MskStoreResult result = msk_check_life(job->context, &job->lease, record->host, &settings,
                                           MSK_SILENCE_POLL_US, &view, &check, error);

    if (result != MSK_STORE_DONE || view.status == NULL || msk_host_is_alive(view.status)) {
        return result == MSK_STORE_DONE ? MSK_STORE_IN_USE : result;
    }
    if (msk_waits_at(view.status, MSK_WAIT_STARTUP)) {
        if (power == MSK_FENCE_POWER_OFF && !msk_host_has_stayed_off(view.status)) {
            result = msk_records_change(job->context, &job->lease,
                                        &(MskRecordScope){.host_uuid = record->host->uuid},
                                        store_no_power, NULL, NULL, error);
        }
        return result == MSK_STORE_DONE ? MSK_STORE_IN_USE : result;
    }
    if (power == MSK_FENCE_POWER_OFF) {
        return MSK_STORE_DONE;
    }
    g_autofree char *suspicion = find_suspicion(job->context, record->host);
    g_autofree char *no_answer = g_strdup_printf(
        "host '%s' is silent, and nothing says whether it is off: %s", record->host->name, said);
    Wait wait = {suspicion != NULL ? MSK_WAIT_DEVICE : MSK_WAIT_PROOF,
                 suspicion != NULL ? suspicion : no_answer, &check};
    g_autofree char *stored = g_strdup(view.status->wait_reason);

    if (!store_wait(&(MskRecordChange){.host = view.status}, &wait)) {
        return MSK_STORE_IN_USE;
    }
    if (g_strcmp0(view.status->wait_reason, record->wait_reason) != 0) {
        log_warning("The recovery of host %s waits: %s", record->host->name,
                    view.status->wait_reason);
    }
    if (g_strcmp0(view.status->wait_reason, stored) == 0) {
        return MSK_STORE_IN_USE;
    }
    result = msk_records_change(job->context, &job->lease,
                                &(MskRecordScope){.host_uuid = record->host->uuid}, store_wait,
                                &wait, NULL, error);
    return result == MSK_STORE_DONE ? MSK_STORE_IN_USE : result;
}

/* A job of its own, because a device can take minutes to fail. */
static void
query_power(const MskJob *job)
{
    const MskHostRecord *record = job->data;
    const MskRecordScope scope = {.host_uuid = record->host->uuid};
    Power power = {.loss = msk_liveness_loss(record)};
    g_autofree char *said = NULL;
    MskMonoTime began = {msk_now_us()};
    MskFencePower found = msk_host_query_power(job->context, record, -1, &power.proof, &said);
    g_autoptr(MskStorageReport) report = NULL;
    g_autoptr(GError) error = NULL;
    MskStoreResult result = MSK_STORE_DONE;
    MskRecordChanger changer = NULL;

    if (found == MSK_FENCE_POWER_ON && !msk_host_is_alive(record)) {
        (void) msk_note_power(job->context, &job->lease, record, NULL); /* or the next query */
    } else if (found == MSK_FENCE_POWER_UNKNOWN && !msk_host_is_alive(record)) {
        (void) msk_note_no_answer(job->context, &job->lease, record, began, NULL); /* the same */
    }
    if (record->evidence.is_unreported) {
        result = weigh_power_of_silent(job, found, said, &error);
        changer = store_power;
    } else if (found == MSK_FENCE_POWER_OFF) {
        changer = store_power;
    } else if (found != MSK_FENCE_POWER_UNKNOWN || msk_engine_runs_on(job->context, record->host)) {
        return;
    } else if (msk_host_is_alive(record)) {
        result = msk_store_storage_report(job->context->store, scope.host_uuid, &report, &error);
        power.monitor_at = report != NULL ? report->reported_at : (MskRecordTime){0};
        changer = store_unknown_power;
    } else if (can_be_cut_off(job->context, record->host)) {
        changer = store_failure;
    }
    if (changer != NULL && result == MSK_STORE_DONE) {
        result =
            msk_records_change(job->context, &job->lease, &scope, changer, &power, NULL, &error);
        job->context->wake(job->context->wake_data);
    }
    msk_outage_log_add(job->context->outages, result, error);
    if (record->evidence.is_unreported && found == MSK_FENCE_POWER_ON) {
        msk_prepare_gain(job->context, record->host);
    }
}

static void
start_power_query(const MskRecoveryContext *context, MskJobs *jobs, const MskHostRecord *record,
                  MskRecordTime now)
{
    g_autofree char *key = g_strconcat("power of ", record->host->uuid, NULL);
    int64_t pause_us =
        msk_power_poll_us(record, msk_beat_table_peek(context->beats, record->host->uuid), now);

    /* A query from before the end of its startup_grace does not count. */
    if (record->evidence.is_unreported) {
        pause_us =
            MIN(pause_us, msk_age_us(record->evidence.missing_since, now) + MSK_GATE_POLL_US);
    }
    if (msk_jobs_is_due(jobs, key, pause_us)) {
        msk_jobs_start(jobs, key, query_power, msk_host_record_copy(record),
                       (GDestroyNotify) msk_host_record_free);
    }
}

/* ---- moves that no attempt follows ------------------------------------------------------- */

static void
complete_held_moves(const MskJob *job)
{
    job->context->host_backend->complete_held_moves(job, job->data);
}

static void
watch_held_moves(const MskRecoveryContext *context, MskJobs *jobs, const MskHostRecord *record)
{
    bool is_followed = record->attempts.is_claimed && record->waits_for == NULL;

    if (!record->has_open_moves || is_followed || record->notification_uuid == NULL ||
        context->host_backend->complete_held_moves == NULL) {
        return;
    }
    g_autofree char *key = g_strconcat("held moves of ", record->host->uuid, NULL);

    if (msk_jobs_is_due(jobs, key, MSK_HELD_MOVES_POLL_US)) {
        msk_jobs_start(jobs, key, complete_held_moves, msk_host_record_copy(record),
                       (GDestroyNotify) msk_host_record_free);
    }
}

/* ---- one check --------------------------------------------------------------------------- */

static void
check_host(const MskJob *job)
{
    const Subject *subject = job->data;
    const MskRecoveryContext *context = job->context;
    MskHostSettings settings = msk_engine_settings_host(
        context->settings, subject->host->failover_segment_id, g_get_real_time());
    g_auto(MskHostView) view = {0};
    g_autoptr(GError) error = NULL;
    MskLifeCheck check = {0};
    MskStoreResult result = msk_check_life(context, &job->lease, subject->host, &settings,
                                           subject->interval_us / 2, &view, &check, &error);

    msk_outage_log_add(context->outages, result, error);
    if (result != MSK_STORE_DONE || view.status == NULL || view.status->attempts.is_claimed) {
        return;
    }
    const Watch self = {job, &settings, &view, view.status};
    const MskHostFacts facts = {.record = view.status, .settings = &settings, .now = view.now};
    MskHostAction action = msk_host_next_step(&facts).action;

    if (action == MSK_HOST_CHECK_EMPTY) {
        check_empty(&self);
    } else if (action == MSK_HOST_RESTORE) {
        restore(&self);
    } else if (action == MSK_HOST_AUTO_RETURN && check.life.signs == MSK_SIGNS_STEADY) {
        return_automatically(&self, msk_life_check_last_heard(&check));
    } else if (action == MSK_HOST_WATCH) {
        end_wait_for_boot(job, &settings, view.status);
        msk_order_power_on(job, view.status);
    }
}

/* A host can be down for months, and each check lists all of Nova's compute services. */
static int64_t
interval_of(const MskHostRecord *record, const MskHostSettings *settings, MskHostAction action)
{
    if (action == MSK_HOST_CHECK_EMPTY) {
        return MSK_EMPTY_POLL_US;
    }
    if (record->state == MSK_HOST_DEGRADED) {
        return MSK_RETURN_POLL_US / 2;
    }
    return settings->auto_return ? MIN(settings->return_after_us / 10, MSK_RETURN_POLL_US)
                                 : MSK_RETURN_POLL_US;
}

bool
msk_watch_host(const MskRecoveryContext *context, MskJobs *jobs, const MskHostOverview *overview,
               const MskHostRecord *record)
{
    MskHostSettings settings = msk_records_settings(context, record);
    const MskHostFacts facts = {.record = record, .settings = &settings, .now = overview->now};
    MskHostAction action = msk_host_next_step(&facts).action;

    watch_held_moves(context, jobs, record);
    msk_watch_suspicion(jobs, record);
    if (record->state == MSK_HOST_RETURNING && context->host_backend->note_return != NULL) {
        context->host_backend->note_return(context);
    }
    if (record->is_outdated || action == MSK_HOST_ENTER || action == MSK_HOST_RECOVER ||
        action == MSK_HOST_DISABLE_SERVICE ||
        (!msk_host_is_alive(record) && msk_engine_runs_on(context, record->host))) {
        return true;
    }
    g_autofree char *key = g_strconcat("watch of ", record->host->uuid, NULL);
    const MskDownCount *down = g_hash_table_lookup(overview->down, record->host->uuid);
    int64_t interval_us = interval_of(record, &settings, action);
    MskHostQueries queries = msk_host_queries(&facts, down != NULL);

    if (queries.power) {
        start_power_query(context, jobs, record, overview->now);
    }
    /* On plain KVM hosts the inventory follows each instance that leaves a host. */
    if (queries.arrivals && !context->host_backend->has_placements) {
        watch_arrivals(jobs, record, overview->now);
    }
    if (action != MSK_HOST_REST && !record->attempts.is_claimed &&
        msk_jobs_is_due(jobs, key, interval_us)) {
        Subject subject = {msk_host_copy(record->host), MAX(interval_us, MSK_GATE_POLL_US),
                           down != NULL};

        msk_jobs_start(jobs, key, check_host, g_memdup2(&subject, sizeof subject), free_subject);
    }
    return false;
}

/* ---- an attempt begins ------------------------------------------------------------------- */

/* As a monitor would have posted it. */
static char *
describe_failure(const MskHostRecord *record)
{
    json_auto_t *payload = json_pack("{s:s, s:s, s:s}", "event", "STOPPED", "cluster_status",
                                     "OFFLINE", "host_status", "NORMAL");
    MskProof proof = msk_host_proof(record);

    if (proof.kind != MSK_PROOF_NONE && proof.kind != MSK_PROOF_CUT_OFF) {
        proof.when_us = msk_to_wall(record->evidence.proof_at, record->ahead_us).wall_us;
        msk_proof_to_payload(&proof, payload);
    }
    return json_dumps(payload, 0);
}

bool
msk_begin_host_attempt(MskRecordChange *change, void *context)
{
    MskHostSettings settings = msk_records_settings(context, change->host);

    (void) msk_vouch_for_own_host(context, change->host, change->now); /* mostly it is another */
    MskHostAction action = msk_host_advance(change, &settings, false).action;

    if (action == MSK_HOST_RECOVER) {
        change->receipt =
            (MskReceipt){"COMPUTE_HOST", describe_failure(change->host), change->wall};
    } else if (action == MSK_HOST_DISABLE_SERVICE) {
        change->receipt = (MskReceipt){
            "PROCESS",
            g_strdup("{\"event\": \"STOPPED\", \"process_name\": \"" MSK_NOVA_COMPUTE "\"}"),
            change->wall};
    }
    return true;
}
