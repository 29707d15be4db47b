/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/loop/host_return.h"

#include "engine/core/host_backend.h"
#include "engine/core/life_check.h"
#include "engine/core/records.h"
#include "engine/failure/auto_power_on.h"
#include "engine/host/liveness.h"
#include "engine/host/next_step.h"
#include "engine/host/readiness.h"
#include "engine/host/wait.h"
#include "engine/plan/survey.h"
#include "engine/planned/work_commands.h"
#include "engine/settings/time_limits.h"
#include "store/records/history/event_rows.h"

#define LOG_NAME "masakari.engine.manager"
#include "base/log.h"

#define MAX_DOUBLINGS 10
#define MAX_STEPS     4 /* of a backend, in one job */

/* ---- storing ----------------------------------------------------------------------------- */

typedef struct {
    const MskHostRecord *seen;
    MskHostInput input; /* MSK_N_HOST_INPUTS: only the wait changes */
    const char *text;   /* the cause, or the reason of the wait */
    MskWallTime until;
    bool moves_back;
    const MskLifeCheck *silence; /* (nullable) that has found it missing again */
} Update;

bool
msk_host_is_as_seen(const MskHostRecord *record, const MskHostRecord *seen)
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

    if (!msk_host_is_as_seen(record, update->seen)) {
        return false;
    }
    if (update->input == MSK_N_HOST_INPUTS) {
        msk_host_set_wait(record, MSK_WAIT_RETURN, update->text, update->until);
        return true;
    }
    if (update->moves_back) {
        msk_order_move_back(change);
    }
    bool is_applied = msk_host_apply(change, update->input, update->text);

    if (is_applied && update->silence != NULL) {
        msk_note_last_heard(change, update->silence);
    }
    return is_applied;
}

/* What fails is tried again by the next job. */
static bool
change_record(const MskHostWatch *self, bool with_work, MskRecordChanger changer, void *data)
{
    const MskRecordScope scope = {.host_uuid = self->record->host->uuid, .with_work = with_work};
    g_autoptr(GError) error = NULL;
    MskStoreResult result = msk_records_change(self->job->context, &self->job->lease, &scope,
                                               changer, data, NULL, &error);

    msk_outage_log_add(self->job->context->outages, result, error);
    return result == MSK_STORE_DONE;
}

static bool
store(const MskHostWatch *self, MskHostInput input, const char *text, MskWallTime until)
{
    bool moves_back = input == MSK_INPUT_RESTORED && self->record->state == MSK_HOST_RETURNING &&
                      self->settings->auto_move_back;

    return change_record(self, moves_back, apply_update,
                         &(Update){self->record, input, text, until, moves_back,
                                   input == MSK_INPUT_NEEDS_PROOF ? self->check : NULL});
}

/* @reason: (transfer full) */
static void
note_wait(const MskHostWatch *self, MskLogLevel level, char *reason, MskWallTime until)
{
    if (g_strcmp0(self->record->wait_reason, reason) != 0 &&
        store(self, MSK_N_HOST_INPUTS, reason, until)) {
        MSK_LOG_AT(level, "Host %s is not back in service yet: %s", self->record->host->name,
                   reason);
    }
    g_free(reason);
}

/* ---- taking a host back ------------------------------------------------------------------ */

static const char *
why_no_target(const MskHostRecord *record)
{
    return record->storage.blocked_at.us != 0 ? "it is still on Ceph's blocklist"
                                              : "it does not reach its storage";
}

/* Returns: false if the database does not answer, which the engine logs. */
static bool
count_failures(const MskHostWatch *self, int64_t *ret)
{
    const MskHostRecord *record = self->record;
    MskWallTime window = msk_to_wall(
        msk_time_add(self->view->now, -self->settings->return_window_us), record->ahead_us);

    return msk_store_events_count(self->job->context->store, record->host->uuid,
                                  MSK_EVENT_HOST_EVACUATING, window.wall_us, ret,
                                  NULL) == MSK_STORE_DONE;
}

void
msk_restore_host(const MskHostWatch *self)
{
    const MskHostRecord *record = self->record;
    const MskRestoreRequest request = {.status = record, .job = self->job};
    /* An observer has changed nothing that it could undo. */
    MskRestore result = self->settings->observes ? MSK_RESTORE_DONE : MSK_RESTORE_STEP;

    if (msk_host_is_no_target(record)) {
        note_wait(self, MSK_LOG_INFO, g_strdup(why_no_target(record)), (MskWallTime){0});
        return;
    }
    for (unsigned i = 0; i < MAX_STEPS && result == MSK_RESTORE_STEP; i++) {
        g_autoptr(MskHostRecord) now = NULL;
        g_autofree char *text = NULL;

        /* A step can take seconds. What fails here is tried again by the next job. */
        if (msk_store_host_record(self->job->context->store, record->host->uuid, &now, NULL) !=
                MSK_STORE_DONE ||
            !msk_host_is_as_seen(now, record)) {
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
restore_if_ready(const MskHostWatch *self)
{
    g_auto(MskReadiness) found = {0};

    if (!msk_read_readiness(self->job->context->store, self->record, -1, &found, NULL)) {
        return; /* the engine logs that the database does not answer */
    }
    /* An outage or the blocklist is the better reason, and the next step waits for those. */
    if (found.state == MSK_READY || msk_host_is_no_target(self->record)) {
        msk_restore_host(self);
    } else {
        note_wait(self, found.state == MSK_STORAGE_CHANGED ? MSK_LOG_WARNING : MSK_LOG_INFO,
                  g_steal_pointer(&found.reason), (MskWallTime){0});
    }
}

/* The more often a host has failed, the longer it has to live first. */
void
msk_return_automatically(const MskHostWatch *self, MskRecordTime heard_at)
{
    const MskHostSettings *settings = self->settings;
    const MskHostRecord *record = self->record;
    int64_t n_failures = 0;

    if (!count_failures(self, &n_failures)) {
        return;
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

/* ---- whether it is ready ----------------------------------------------------------------- */

typedef struct {
    const MskHostRecord *seen;
    MskReturnCheck readiness;
    const char *obstacle; /* (nullable) */
} Check;

static bool
store_check(MskRecordChange *change, void *data)
{
    const Check *check = data;

    if (!msk_host_is_as_seen(change->host, check->seen)) {
        return false;
    }
    msk_host_record_note_readiness(change->host, check->readiness, check->obstacle);
    return true;
}

/* A host can wait for its operator for weeks, so the backend is not asked once it has agreed.
 * Returns: (transfer full) (nullable) */
static char *
ask_backend(const MskHostWatch *self, bool is_heard)
{
    const MskRecoveryContext *context = self->job->context;
    const MskHostReturn *back = &self->record->back;

    if (context->host_backend->find_return_obstacle == NULL || self->settings->observes ||
        (back->obstacle == NULL && (!is_heard || back->readiness >= MSK_RETURN_BY_OPERATOR))) {
        return NULL;
    }
    return context->host_backend->find_return_obstacle(context, self->record->host);
}

void
msk_check_readiness(const MskHostWatch *self, bool is_heard)
{
    const MskHostRecord *record = self->record;
    g_auto(MskReadiness) found = {0};
    int64_t n_failures = 0;

    if (record->state != MSK_HOST_RETURNING || !msk_host_is_alive(record) ||
        !msk_read_readiness(self->job->context->store, record, -1, &found, NULL) ||
        (self->settings->auto_return && !count_failures(self, &n_failures))) {
        return; /* the engine logs that the database does not answer */
    }
    /* One that has been ready keeps that value beside its new obstacle; see way_back.c. */
    Check check = {record, MAX(record->back.readiness, MSK_RETURN_NOT_READY),
                   msk_host_is_no_target(record) ? why_no_target(record) : found.reason};
    g_autofree char *refusal = check.obstacle == NULL ? ask_backend(self, is_heard) : NULL;

    check.obstacle = check.obstacle != NULL ? check.obstacle : refusal;
    /* An engine that has just started needs some heartbeats before it hears any host. */
    if (check.obstacle == NULL && !is_heard && record->back.readiness < MSK_RETURN_BY_OPERATOR) {
        bool is_overdue = msk_age_us(record->since, self->view->now) >= MSK_STALLED_US;

        check.readiness = is_overdue ? MSK_RETURN_NOT_READY : MSK_RETURN_UNCHECKED;
        check.obstacle = is_overdue ? "its nova-compute or its libvirt daemon is not heard" : NULL;
    } else if (check.obstacle == NULL) {
        check.readiness =
            self->settings->auto_return && n_failures <= self->settings->return_max_failures
                ? MSK_RETURN_BY_ENGINE
                : MSK_RETURN_BY_OPERATOR;
    }
    if (check.readiness != record->back.readiness ||
        g_strcmp0(check.obstacle, record->back.obstacle) != 0) {
        (void) change_record(self, false, store_check, &check); /* or the next job does it */
    }
}

/* ---- a returning host that is missing again ---------------------------------------------- */

typedef struct {
    const MskHostRecord *seen;
    bool is_shut_down;
    bool powers_on;
} Emptied;

static bool
store_down_again(MskRecordChange *change, void *data)
{
    const Emptied *self = data;

    if (!msk_host_is_as_seen(change->host, self->seen) ||
        !msk_host_apply(change, MSK_INPUT_EVACUATED, "its signs of life have stopped again")) {
        return false;
    }
    if (self->is_shut_down) {
        msk_host_record_note_off(change->host, MSK_LAST_OFF_SHUT_DOWN, change->now);
    }
    msk_plan_power_on(change, self->powers_on && msk_is_first_power_on(change));
    return true;
}

void
msk_check_host_empty(const MskHostWatch *self, bool has_waiting_instances, bool is_shut_down)
{
    const MskRecoveryContext *context = self->job->context;
    MskComputeCall call = {0};
    g_autoptr(GError) error = NULL;
    g_autoptr(GPtrArray) instances =
        context->host_backend->instances(context, &call, self->record->host->name, &error);
    bool is_empty = !has_waiting_instances;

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
    if (is_empty) {
        Emptied emptied = {self->record, is_shut_down, msk_would_power_on(context, self->record)};

        (void) change_record(self, true, store_down_again, &emptied); /* or the next job does it */
    } else {
        (void) store(self, MSK_INPUT_NEEDS_PROOF, "it is missing again, with instances on it",
                     (MskWallTime){0});
    }
}
