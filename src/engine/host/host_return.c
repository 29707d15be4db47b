/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/host_return.h"

#include "engine/core/time_limits.h"
#include "engine/host/host_backend.h"
#include "engine/host/transitions.h"
#include "store/records/event_rows.h"

#define LOG_NAME "masakari.engine.manager"
#include "base/log.h"

#define MAX_DOUBLINGS 10
#define MAX_STEPS     4 /* of a backend, in one job */

typedef struct {
    MskHostRecord *status;
    int64_t clock_us; /* by how much the database's clock is ahead of msk_now_us() */
    int64_t interval_us;
    MskHostSettings settings;
    bool has_booted; /* instances wait for it, so its first sign of life is enough */
} Watch;

static void
free_watch(void *data)
{
    Watch *self = data;

    msk_host_record_free(self->status);
    g_free(self);
}

/* ---- storing ----------------------------------------------------------------------------- */

typedef struct {
    const MskHostRecord *seen;
    MskHostInput input; /* MSK_N_HOST_INPUTS: only the wait changes */
    const char *text;   /* the cause, or the reason of the wait */
    int64_t time_us;    /* of the sign of life, or the end of the wait */
} Update;

static bool
is_recovering(const MskHostRecord *status)
{
    return status->recovery_status == MSK_NOTIFICATION_NEW ||
           status->recovery_status == MSK_NOTIFICATION_RUNNING;
}

static bool
apply_update(MskHostChange *change, void *data)
{
    const Update *update = data;
    MskHostRecord *status = change->status;

    if (status->state != update->seen->state || status->since_us != update->seen->since_us ||
        status->proof_us != update->seen->proof_us || is_recovering(status)) {
        return false;
    }
    if (update->input == MSK_N_HOST_INPUTS) {
        msk_host_record_wait(status, MSK_WAITS_FOR_RETURN, update->text, update->time_us);
        return true;
    }
    status->alive_us = MAX(status->alive_us, update->time_us);
    return msk_host_apply(change, update->input, update->text);
}

/* What fails is tried again by the next job. */
static bool
store(const MskJob *job, MskHostInput input, const char *text, int64_t time_us)
{
    const Watch *self = job->data;
    g_auto(MskHostChanged) changed = {0};
    bool done = msk_store_host_change(job->context->store, &job->lease, self->status->host->uuid,
                                      apply_update, &(Update){self->status, input, text, time_us},
                                      &changed, NULL) == MSK_STORE_DONE;

    if (done) {
        msk_host_announce(job->context, &changed);
    }
    return done;
}

/* @reason: (transfer full) */
static void
note_wait(const MskJob *job, MskLogLevel level, char *reason, int64_t until_us)
{
    const MskHostRecord *status = ((const Watch *) job->data)->status;

    if (g_strcmp0(status->wait_reason, reason) != 0 &&
        store(job, MSK_N_HOST_INPUTS, reason, until_us)) {
        MSK_LOG_AT(level, "Host %s is not back in service yet: %s", status->host->name, reason);
    }
    g_free(reason);
}

/* ---- taking a host back ------------------------------------------------------------------ */

static void
restore(const MskJob *job)
{
    const MskHostRecord *status = ((const Watch *) job->data)->status;
    const MskRestoreRequest request = {.status = status, .job = job};
    MskRestore result = MSK_RESTORE_STEP;

    for (unsigned i = 0; i < MAX_STEPS && result == MSK_RESTORE_STEP; i++) {
        g_autofree char *text = NULL;

        result = job->context->host_backend->restore(&request, &text);
        if (result == MSK_RESTORE_STEP) {
            log_info("Host %s: %s", status->host->name, text);
        } else if (result != MSK_RESTORE_DONE) {
            note_wait(job, result == MSK_RESTORE_REFUSED ? MSK_LOG_WARNING : MSK_LOG_INFO,
                      g_steal_pointer(&text), 0);
        }
    }
    if (result == MSK_RESTORE_DONE) {
        (void) store(job, MSK_INPUT_RESTORED,
                     status->state == MSK_HOST_DEGRADED
                         ? "its nova-compute reports again"
                         : "it was taken back by [host_failure] auto_return",
                     0);
    }
}

/* The more often a host has failed, the longer it has to live first. */
static void
return_automatically(const MskJob *job, int64_t now_us)
{
    const Watch *self = job->data;
    const MskHostSettings *settings = &self->settings;
    int64_t n_failures = 0;

    if (msk_store_events_count(job->context->store, self->status->host->uuid,
                               MSK_EVENT_HOST_EVACUATING, now_us - settings->return_window_us,
                               &n_failures, NULL) != MSK_STORE_DONE) {
        return;
    }
    int64_t needed_us = settings->return_after_us << CLAMP(n_failures - 1, 0, MAX_DOUBLINGS);

    if (n_failures > settings->return_max_failures) {
        note_wait(job, MSK_LOG_WARNING,
                  g_strdup_printf("it failed %d times within auto_return_window, more than "
                                  "[host_failure] auto_return_max_failures, so an operator has to "
                                  "take it back",
                                  (int) n_failures),
                  0);
    } else if (now_us < self->status->since_us + needed_us) {
        note_wait(
            job, MSK_LOG_INFO,
            g_strdup_printf("auto_return takes it back once it has lived for %" G_GINT64_FORMAT
                            " s without a break",
                            needed_us / G_USEC_PER_SEC),
            self->status->since_us + needed_us);
    } else {
        restore(job);
    }
}

/* ---- one check --------------------------------------------------------------------------- */

/* Returns: the time until which a sign of life can be from before the host's failure. */
static int64_t
signs_count_after_us(const MskHostRecord *status)
{
    int64_t failed_us = status->since_us;

    if (status->state == MSK_HOST_SUSPECT || status->state == MSK_HOST_FENCING) {
        /* It may still be shutting down, unless a monitor has seen it come back. */
        bool is_seen_back = status->alive_us > status->reported_us;

        failed_us = status->reported_us + (is_seen_back ? 0 : MSK_PROOF_FRESH_US);
    }
    return MAX(failed_us, MAX(status->off_us, status->proof_us));
}

static void
check_host(const MskJob *job)
{
    const Watch *self = job->data;
    const MskHostRecord *status = self->status;
    MskLife life = job->context->host_backend->liveness(job->context, status->host->name,
                                                        self->interval_us / 2);
    int64_t now_us = msk_now_us() + self->clock_us;
    int64_t alive_us = life.alive_after_us + self->clock_us;
    bool lives = life.signs == MSK_SIGNS_STEADY;
    bool has_answered = lives || (self->has_booted && life.signs != MSK_SIGNS_STOPPED);
    bool is_back = has_answered && alive_us > signs_count_after_us(status);
    bool may_return = status->recovery_status != MSK_NOTIFICATION_ERROR &&
                      (status->host->segment == NULL || status->host->segment->enabled);

    if (msk_host_state_is_failed(status->state) && is_back) {
        (void) store(job, MSK_INPUT_ALIVE, "it gives signs of life", alive_us);
    } else if (status->state == MSK_HOST_DEGRADED && is_back && may_return) {
        restore(job);
    } else if (status->state == MSK_HOST_RETURNING && life.signs == MSK_SIGNS_STOPPED) {
        (void) store(job, MSK_INPUT_SILENT, "its signs of life have stopped again", 0);
    } else if (status->state == MSK_HOST_RETURNING && lives && may_return &&
               self->settings.auto_return) {
        return_automatically(job, now_us);
    }
}

/* A host can be down for months, and each check lists all of Nova's compute services. */
static int64_t
interval_of(const MskHostRecord *status, const MskHostSettings *settings)
{
    if (status->state == MSK_HOST_DEGRADED) {
        return MSK_RETURN_POLL_US / 2;
    }
    return settings->auto_return ? MIN(settings->return_after_us / 10, MSK_RETURN_POLL_US)
                                 : MSK_RETURN_POLL_US;
}

void
msk_watch_hosts(const MskRecoveryContext *context, MskJobs *jobs, const MskHostOverview *overview)
{
    MskHostSettings settings = msk_engine_settings_host(context->settings, NULL, g_get_real_time());

    for (unsigned i = 0; i < overview->troubled->len; i++) {
        const MskHostRecord *status = g_ptr_array_index(overview->troubled, i);
        g_autofree char *key = g_strconcat("return of ", status->host->uuid, NULL);
        const MskDownCount *down = g_hash_table_lookup(overview->down, status->host->uuid);
        bool has_booted = down != NULL && down->counts[MSK_DOWN_WAITING] > 0 &&
                          msk_host_state_is_failed(status->state) &&
                          status->alive_us > status->off_us;
        int64_t interval_us = has_booted ? MSK_FALSE_ALARM_POLL_US : interval_of(status, &settings);

        if (!is_recovering(status) && msk_jobs_is_due(jobs, key, interval_us)) {
            Watch watch = {msk_host_record_copy(status), overview->now_us - msk_now_us(),
                           MAX(interval_us, MSK_GATE_POLL_US), settings, has_booted};

            msk_jobs_start(jobs, key, check_host, g_memdup2(&watch, sizeof watch), free_watch);
        }
    }
}
