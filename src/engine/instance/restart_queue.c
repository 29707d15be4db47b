/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/instance/restart_queue.h"

#include <string.h>

#include "base/error.h"
#include "engine/core/time_limits.h"
#include "engine/core/triage.h"
#include "engine/host/host_backend.h"
#include "engine/plan/planner.h"

#define LOG_NAME "masakari.engine.manager"
#include "base/log.h"

#define MAX_STARTS   10u /* on one host at a time; more would only compete for its disks */
#define POLL_DIVISOR 60  /* a host that is ready is noticed this part of the wait late */

typedef struct {
    char *host_uuid;
    int64_t clock_us;       /* by how much the database's clock is ahead of msk_now_us() */
    bool checks_departures; /* instead of serving the instances */
} Subject;

typedef struct {
    const MskJob *job;
    const MskRecoveryContext *context;
    MskHostSettings settings;
    int64_t clock_us;
    MskHostRecord *status;
    GPtrArray *rows;      /* MskInstanceRecord */
    GPtrArray *instances; /* (nullable) MskInstance, in the order of their start */
} Queue;

static void
clear_queue(Queue *self)
{
    msk_host_record_free(self->status);
    g_clear_pointer(&self->rows, g_ptr_array_unref);
    g_clear_pointer(&self->instances, g_ptr_array_unref);
}
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(Queue, clear_queue)

static int64_t
age_of(const Queue *self, const MskInstanceRecord *row)
{
    return msk_now_us() + self->clock_us - row->since_us;
}

/* ---- rows that are no longer needed ------------------------------------------------------ */

/* What fails is tried again by the next job. @why: (nullable) why the instance stays down. */
static void
remove_row(const Queue *self, const MskInstanceRecord *row, const char *why)
{
    g_autoptr(MskEvent) event =
        msk_event_new(MSK_EVENT_LEFT_OFF, MSK_DETAILS("instance", row->uuid, "host",
                                                      self->status->host->name, "reason", why));

    event->host_uuid = g_strdup(row->host_uuid);
    if (msk_store_down_remove(self->context->store, &self->job->lease, row,
                              why != NULL ? event : NULL, NULL) == MSK_STORE_DONE &&
        why != NULL) {
        g_autofree char *text = msk_event_text(event);

        log_info("Host %s: %s", self->status->host->name, text);
    }
}

static bool
is_being_worked_on(const MskInstanceRecord *row)
{
    return row->recovery_status == MSK_NOTIFICATION_NEW ||
           row->recovery_status == MSK_NOTIFICATION_RUNNING;
}

static bool
is_restart(const MskInstanceRecord *row)
{
    return row->need == MSK_NEED_RESTART_AFTER_CRASH || row->need == MSK_NEED_RESTART_AFTER_ERRORS;
}

/* One whose notification has failed for good is left to that, which names it. */
static bool
has_ended(const Queue *self, const MskInstanceRecord *row)
{
    return row->state == MSK_DOWN_RECOVERING && !is_being_worked_on(row) && !row->is_retried &&
           (!is_restart(row) || age_of(self, row) >= MSK_RESTART_PACE_US);
}

/* Returns: (static) (nullable) why nothing is done for any instance of the host. */
static const char *
why_unprotected(const MskHostRecord *status)
{
    if (status->state == MSK_HOST_MAINTENANCE) {
        return "its host is on maintenance";
    }
    return status->host->segment != NULL && !status->host->segment->enabled
               ? "the failover segment of its host is disabled"
               : NULL;
}

#define NOT_MARKED "it is not marked, and [host_failure] evacuate_all_instances is false"

/* Returns: (static) (nullable) why the options leave it off after a boot. */
static const char *
why_not_started(const Queue *self, const MskInstance *instance)
{
    if (!self->settings.restart_after_boot) {
        return "[host_failure] restart_after_boot is false";
    }
    if (self->settings.dry_run) {
        return "[host_failure] dry_run is set";
    }
    return instance->is_marked || self->settings.evacuate_all_instances ? NULL : NOT_MARKED;
}

static const MskInstance *
find_instance(const Queue *self, const char *uuid)
{
    for (unsigned i = 0; i < self->instances->len; i++) {
        const MskInstance *instance = g_ptr_array_index(self->instances, i);

        if (g_ascii_strcasecmp(instance->uuid, uuid) == 0) {
            return instance;
        }
    }
    return NULL;
}

typedef enum { UNLISTED_GONE, UNLISTED_NOT_MARKED, UNLISTED_OTHER } Unlisted;

/* Plain KVM hosts list only what would be evacuated, so one that is missing there is asked for. */
static Unlisted
look_for_unlisted(const Queue *self, const MskInstanceRecord *row)
{
    MskServerRef ref = {.uuid = row->uuid, .host = self->status->host->name};
    g_autoptr(GError) error = NULL;

    if (self->status->state == MSK_HOST_DOWN) {
        return UNLISTED_GONE;
    }
    g_autoptr(MskServer) server =
        msk_compute_get_server(self->context->compute, NULL, &ref, &error);

    if (server == NULL) {
        return g_error_matches(error, MSK_ERROR, MSK_ERROR_NOT_FOUND) ? UNLISTED_GONE
                                                                      : UNLISTED_OTHER;
    }
    if (g_strcmp0(server->host, ref.host) != 0) {
        return UNLISTED_GONE;
    }
    return msk_server_is_marked(server, self->settings.ha_key) ? UNLISTED_OTHER
                                                               : UNLISTED_NOT_MARKED;
}

static void
remove_ended(Queue *self)
{
    const char *why = why_unprotected(self->status);

    for (unsigned i = self->rows->len; i > 0; i--) {
        const MskInstanceRecord *row = g_ptr_array_index(self->rows, i - 1);
        /* The host has not shut down after all, or has come back without its monitor. */
        bool is_forgotten = row->state == MSK_DOWN_HOST_STOPPING &&
                            !msk_host_state_is_failed(self->status->state) &&
                            age_of(self, row) > self->context->settings->expiry_age_us;

        if (why != NULL || is_forgotten || has_ended(self, row)) {
            remove_row(self, row, row->state == MSK_DOWN_WAITING ? why : NULL);
            g_ptr_array_remove_index(self->rows, i - 1);
        }
    }
}

/* @ret_why: (out) (static) (nullable) why it stays down, if it is still on the host. */
static bool
is_unwanted(const Queue *self, const MskInstanceRecord *row, const char **ret_why)
{
    const MskInstance *instance = find_instance(self, row->uuid);
    bool waits_for_start = row->state == MSK_DOWN_WAITING && row->need == MSK_NEED_START_AFTER_BOOT;

    if (instance != NULL) {
        *ret_why = waits_for_start ? why_not_started(self, instance) : NULL;
        return *ret_why != NULL;
    }
    if (row->need < MSK_NEED_START_AFTER_BOOT) { /* a storage outage concerns all instances */
        return look_for_unlisted(self, row) == UNLISTED_GONE;
    }
    if (waits_for_start && !self->settings.evacuate_all_instances &&
        look_for_unlisted(self, row) == UNLISTED_NOT_MARKED) {
        *ret_why = NOT_MARKED;
    }
    return true;
}

/* Those that were evacuated, migrated or deleted, and those that the options leave off. */
static void
remove_unwanted(Queue *self)
{
    for (unsigned i = self->rows->len; i > 0; i--) {
        const MskInstanceRecord *row = g_ptr_array_index(self->rows, i - 1);
        const char *why = NULL;

        if (row->state != MSK_DOWN_RECOVERING && is_unwanted(self, row, &why)) {
            remove_row(self, row, why);
            g_ptr_array_remove_index(self->rows, i - 1);
        }
    }
}

/* ---- whether the host is ready ----------------------------------------------------------- */

/* Returns: (nullable) the waiting row that came last. */
static const MskInstanceRecord *
find_newest_waiting(const Queue *self)
{
    const MskInstanceRecord *newest = NULL;

    for (unsigned i = 0; i < self->rows->len; i++) {
        const MskInstanceRecord *row = g_ptr_array_index(self->rows, i);

        if (row->state == MSK_DOWN_WAITING &&
            (newest == NULL || row->since_us > newest->since_us)) {
            newest = row;
        }
    }
    return newest;
}

static bool
has_booted(const Queue *self)
{
    for (unsigned i = 0; i < self->rows->len; i++) {
        const MskInstanceRecord *row = g_ptr_array_index(self->rows, i);

        if (row->state == MSK_DOWN_WAITING && row->need >= MSK_NEED_START_AFTER_BOOT) {
            return true;
        }
    }
    return false;
}

/* Returns: (transfer full) (nullable) */
static char *
why_not_ready(const Queue *self, const MskInstanceRecord *newest)
{
    const MskRecoveryContext *context = self->context;

    if (msk_host_state_is_failed(self->status->state)) {
        return g_strdup("its host is taken for dead; see 'masakari-status hosts'");
    }
    if (!has_booted(self)) {
        return NULL;
    }
    if (self->settings.disarmed != NULL) {
        return g_strconcat("the recovery of hosts is turned off by [host_failure] ",
                           self->settings.disarmed, NULL);
    }
    MskLife life =
        context->host_backend->liveness(context, self->status->host->name,
                                        MAX(age_of(self, newest) / POLL_DIVISOR, MSK_GATE_POLL_US));

    if (life.alive_after_us + self->clock_us >= newest->since_us) {
        return NULL;
    }
    return g_strdup_printf("its host has booted, and %s has not answered since",
                           context->host_backend->has_services ? "nova-compute" : "libvirt");
}

/* @reason: (nullable) */
static void
explain(const Queue *self, const MskInstanceRecord *newest, const char *reason)
{
    if (g_strcmp0(newest->reason, reason) != 0 &&
        msk_store_down_explain(self->context->store, &self->job->lease, newest->host_uuid, reason,
                               NULL) == MSK_STORE_DONE &&
        reason != NULL) {
        log_info("Instance %s and any others of host %s wait: %s", newest->uuid,
                 self->status->host->name, reason);
    }
}

/* ---- whose turn it is -------------------------------------------------------------------- */

/* A guest that was given errors may have been paused as well, and has to go on even if the options
 * do not let it be restarted. */
static MskDownNeed
need_of(const Queue *self, const MskInstanceRecord *row)
{
    const MskInstance *instance = find_instance(self, row->uuid);

    return row->need == MSK_NEED_RESTART_AFTER_ERRORS && instance != NULL && !instance->is_restarted
               ? MSK_NEED_RESUME
               : row->need;
}

static bool
release(const Queue *self, const MskInstanceRecord *row)
{
    g_autofree char *payload = msk_need_payload(need_of(self, row), row->uuid);
    bool done = msk_store_down_release(self->context->store, &self->job->lease, row, payload,
                                       NULL) == MSK_STORE_DONE;

    if (done) {
        self->context->wake(self->context->wake_data);
    }
    return done;
}

static bool
has_same_rank(const MskInstance *one, const MskInstance *other)
{
    return one->is_marked == other->is_marked && one->priority == other->priority;
}

/* An instance waits for those of a higher priority, unless they hang. */
static void
release_starts(const Queue *self)
{
    const MskInstance *first = NULL;
    unsigned n_starting = 0;

    for (unsigned i = 0; i < self->instances->len && n_starting < MAX_STARTS; i++) {
        const MskInstance *instance = g_ptr_array_index(self->instances, i);
        const MskInstanceRecord *row = msk_down_find(self->rows, instance->uuid);
        bool is_starting =
            row != NULL && is_being_worked_on(row) && age_of(self, row) < MSK_START_TURN_US;

        if (row == NULL || row->need < MSK_NEED_START_AFTER_BOOT ||
            (!is_starting && row->state != MSK_DOWN_WAITING)) {
            continue;
        }
        first = first != NULL ? first : instance;
        if (!has_same_rank(first, instance) || (!is_starting && !release(self, row))) {
            return;
        }
        n_starting++;
    }
}

static bool
is_before(const Queue *self, const MskInstanceRecord *one, const MskInstanceRecord *other)
{
    unsigned places[] = {UINT_MAX, UINT_MAX};

    (void) g_ptr_array_find(self->instances, find_instance(self, one->uuid), &places[0]);
    (void) g_ptr_array_find(self->instances, find_instance(self, other->uuid), &places[1]);
    return places[0] != places[1] ? places[0] < places[1] : strcmp(one->uuid, other->uuid) < 0;
}

/* Guests that boot together would overload a storage that has only just come back. */
static void
release_after_outage(const Queue *self)
{
    const MskInstanceRecord *next = NULL;
    bool is_too_soon = false;

    for (unsigned i = 0; i < self->rows->len; i++) {
        const MskInstanceRecord *row = g_ptr_array_index(self->rows, i);

        if (row->need == MSK_NEED_RESUME && row->state == MSK_DOWN_WAITING) {
            (void) release(self, row); /* or the next job does it */
        } else if (!is_restart(row)) {
            continue;
        } else if (row->state == MSK_DOWN_RECOVERING) {
            is_too_soon = is_too_soon || age_of(self, row) < MSK_RESTART_PACE_US;
        } else if (row->state == MSK_DOWN_WAITING && (next == NULL || is_before(self, row, next))) {
            next = row;
        }
    }
    if (next != NULL && !is_too_soon) {
        (void) release(self, next); /* as above */
    }
}

/* ---- one job ----------------------------------------------------------------------------- */

static bool
list_instances(Queue *self, GError **error)
{
    MskComputeCall call = {0};

    self->instances = self->context->host_backend->instances(self->context, &call,
                                                             self->status->host->name, error);
    if (self->instances != NULL) {
        msk_plan_sort(self->instances);
    }
    return self->instances != NULL;
}

static void
serve_waiting(Queue *self, const MskInstanceRecord *newest)
{
    g_autofree char *why = why_not_ready(self, newest);
    g_autoptr(GError) error = NULL;

    if (why != NULL || !list_instances(self, &error)) {
        explain(self, newest, why != NULL ? why : error->message);
        return;
    }
    explain(self, newest, NULL);
    remove_unwanted(self);
    release_starts(self);
    release_after_outage(self);
}

static void
run_job(const MskJob *job)
{
    const Subject *subject = job->data;
    const MskRecoveryContext *context = job->context;
    g_auto(Queue) self = {.job = job, .context = context, .clock_us = subject->clock_us};

    if (msk_store_down_list(context->store, subject->host_uuid, &self.rows, NULL) !=
            MSK_STORE_DONE ||
        msk_store_host_record(context->store, subject->host_uuid, &self.status, NULL) !=
            MSK_STORE_DONE) {
        return; /* the engine logs that the database does not answer */
    }
    self.settings = msk_engine_settings_host(
        context->settings, self.status->host->failover_segment_id, g_get_real_time());
    remove_ended(&self);
    const MskInstanceRecord *newest = find_newest_waiting(&self);

    if (subject->checks_departures) {
        /* Otherwise serve_waiting() checks them, when the host is ready. */
        if ((newest == NULL || self.status->state == MSK_HOST_DOWN) &&
            list_instances(&self, NULL)) {
            remove_unwanted(&self);
        }
    } else if (newest != NULL && age_of(&self, newest) >= MSK_GATHER_US) {
        /* Each instance has its own notification, and priorities need them all. */
        serve_waiting(&self, newest);
    }
}

static void
free_subject(void *data)
{
    Subject *self = data;

    g_free(self->host_uuid);
    g_free(self);
}

static void
start_job(MskJobs *jobs, const MskHostOverview *overview, const char *host_uuid,
          bool checks_departures)
{
    g_autofree char *key =
        g_strconcat(checks_departures ? "departures from " : "restarts on ", host_uuid, NULL);

    if (msk_jobs_is_due(jobs, key, checks_departures ? MSK_DEPARTURE_POLL_US : 0)) {
        Subject subject = {g_strdup(host_uuid), overview->now_us - msk_now_us(), checks_departures};

        msk_jobs_start(jobs, key, run_job, g_memdup2(&subject, sizeof subject), free_subject);
    }
}

void
msk_restart_queue_start_jobs(MskJobs *jobs, const MskHostOverview *overview)
{
    GHashTableIter iter;
    void *value = NULL;

    g_hash_table_iter_init(&iter, overview->down);
    while (g_hash_table_iter_next(&iter, NULL, &value)) {
        const MskDownCount *host = value;

        if (host->counts[MSK_DOWN_WAITING] + host->counts[MSK_DOWN_RECOVERING] > 0) {
            start_job(jobs, overview, host->host_uuid, false);
        }
        start_job(jobs, overview, host->host_uuid, true);
    }
}
