/* SPDX-License-Identifier: Apache-2.0 */
#define LOG_NAME "masakari.engine.manager"

#include "engine/instance/instance_watch.h"

#include "base/error.h"
#include "base/log.h"
#include "engine/core/host_backend.h"
#include "engine/core/records.h"
#include "engine/core/wishes.h"
#include "engine/host/liveness.h"
#include "engine/host/next_step.h"
#include "engine/instance/instance_backend.h"
#include "engine/instance/left_watch.h"
#include "engine/instance/unnoted_ends.h"
#include "engine/instance/watch_facts.h"
#include "engine/order/start_rules.h"
#include "engine/plan/instance_rules.h"
#include "engine/settings/time_limits.h"

#define MAX_STARTS 10u /* on one host at a time; more would only compete for its disks */
#define MAX_WAITS  5u  /* for notifications that keep coming */

static void
clear_watch(MskInstanceWatch *self)
{
    msk_host_record_free(self->host);
    g_clear_pointer(&self->queue, g_ptr_array_unref);
    g_clear_pointer(&self->records, g_ptr_array_unref);
    g_clear_pointer(&self->instances, g_ptr_array_unref);
    g_clear_pointer(&self->starts, g_ptr_array_unref);
    g_clear_pointer(&self->entering, g_ptr_array_unref);
    g_clear_error(&self->list_error);
}
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(MskInstanceWatch, clear_watch)

/* ---- one step ---------------------------------------------------------------------------- */

typedef struct {
    const MskInstanceRecord *seen;
    MskInstanceStep step;
    const char *no_restart; /* (nullable) (static) why a guest with I/O errors is only resumed */
} Update;

/* A guest that was given errors may have been paused as well, and has to go on even if it cannot be
 * restarted. Returns: (nullable) (static) why it cannot. */
static const char *
find_restart_obstacle(const MskInstanceWatch *self, const MskInstanceRecord *record)
{
    static const char not_marked[] =
        "it is not marked for a restart, although its guest has had I/O errors";
    const MskRecoveryContext *context = self->job->context;
    const MskInstanceBackend *backend = context->instance_backend;
    const MskInstance *instance = msk_watch_find_instance(self, record->uuid, NULL);
    const MskServerRef ref = {.uuid = record->uuid, .host = self->host->host->name};

    if (instance != NULL && !instance->is_restarted) {
        return not_marked;
    }
    g_autoptr(MskServer) server = /* after an error the restart is tried */
        msk_compute_get_server(context->compute, NULL, &ref, NULL);

    if (server == NULL || !msk_server_is_paused_by_qemu(server)) {
        return NULL;
    }
    if (!msk_is_restarted(context->settings, server)) {
        return not_marked;
    }
    return backend->refuses_start != NULL && backend->refuses_start(server)
               ? "Nova could not start it again, although its guest has had I/O errors"
               : NULL;
}

static void
give_turn(MskRecordChange *change, const char *no_restart)
{
    MskInstanceRecord *record = change->instance;

    if (no_restart != NULL) {
        record->need = MSK_NEED_RESUME;
        change->outage_end = (MskOutageEnd){.result = MSK_OUTAGE_LEFT_DOWN, .reason = no_restart};
    }
    /* From now on the instance may run there, so no earlier proof of fencing holds. */
    if (record->need >= MSK_NEED_START_AFTER_BOOT && msk_host_is_alive(change->host)) {
        msk_liveness_add_sign(change->host, MSK_SIGN_BACKEND, change->now);
    }
    record->turn_at = change->now;
    msk_instance_record_enter(record, MSK_DOWN_RECOVERING, NULL, change->now);
}

static void
close_record(MskRecordChange *change, const char *reason)
{
    MskHostRecord *host = change->host;

    if (reason != NULL) {
        msk_record_change_add_event(
            change, MSK_EVENT_LEFT_OFF,
            MSK_DETAILS("instance", change->instance->uuid, "reason", reason));
    }
    /* It may be the last instance that has kept the evacuation of its host from ending. */
    if (host->state == MSK_HOST_EVACUATING &&
        (msk_attempts_are_over(&host->attempts) ||
         (change->outage_end.result == MSK_OUTAGE_DROPPED && host->attempts.n_failed > 0))) {
        host->attempts.next = (MskRecordTime){0};
    }
    if (reason != NULL) {
        msk_instance_record_leave_down(change->instance, reason, change->now);
    } else {
        msk_instance_record_enter(change->instance, MSK_AT_REST, NULL, change->now);
    }
}

static bool
apply_update(MskRecordChange *change, void *data)
{
    const Update *update = data;
    MskInstanceRecord *record = change->instance;

    if (record->state != update->seen->state || record->since.us != update->seen->since.us ||
        record->reported_at.us != update->seen->reported_at.us || record->attempts.is_claimed) {
        return false;
    }
    if (update->step.action == MSK_INSTANCE_TAKE_TURN) {
        give_turn(change, update->no_restart);
    } else if (update->step.action == MSK_INSTANCE_CLOSE) {
        change->outage_end = update->step.end;
        close_record(change, update->step.reason);
    } else if (update->step.action == MSK_INSTANCE_EVACUATE) {
        msk_attempts_begin_anew(&record->attempts); /* from now on it is that recovery's */
        return msk_host_recover_again(change,
                                      "the recovery of one of its instances is tried again");
    } else if (update->step.action == MSK_INSTANCE_FOLLOW) {
        if (record->state == MSK_DOWN_STORAGE_FAILED) { /* that was the storage of this host */
            msk_instance_record_enter(record, MSK_DOWN_WAITING, NULL, change->now);
        }
        record->has_left = true;
        record->attempts.next =
            record->attempts.n_failed == 0 ? change->now : record->attempts.next;
    } else {
        g_free(record->reason);
        record->reason = g_strdup(update->step.reason);
    }
    return true;
}

/* What fails is tried again by the next job. */
static bool
store(const MskInstanceWatch *self, const MskInstanceRecord *record, MskInstanceStep step)
{
    const MskRecoveryContext *context = self->job->context;
    const MskRecordScope scope = {.host_uuid = record->host_uuid, .instance_uuid = record->uuid};
    bool is_restart_after_errors =
        step.action == MSK_INSTANCE_TAKE_TURN && record->need == MSK_NEED_RESTART_AFTER_ERRORS;
    Update update = {record, step,
                     is_restart_after_errors ? find_restart_obstacle(self, record) : NULL};
    g_autoptr(GError) error = NULL;
    MskStoreResult result =
        msk_records_change(context, &self->job->lease, &scope, apply_update, &update, NULL, &error);

    msk_outage_log_add(context->outages, result, error);
    if (result == MSK_STORE_DONE && step.action == MSK_INSTANCE_TAKE_TURN) {
        context->wake(context->wake_data);
    }
    return result == MSK_STORE_DONE;
}

static void
add_to_queue(const MskInstanceWatch *self, MskInstanceRecord *record)
{
    const MskInstance *instance = msk_watch_find_instance(self, record->uuid, NULL);

    if (instance != NULL && instance->has_start_order &&
        msk_watch_start_turn(self, record) == MSK_MUST_ENTER) {
        g_ptr_array_add(self->entering,
                        msk_start_entry_of(instance, self->host->host, record->reported_at));
    } else {
        g_ptr_array_add(self->queue, record);
    }
}

static void
take_step(MskInstanceWatch *self, MskInstanceRecord *record)
{
    MskInstanceStep next = msk_watch_next_step(self, record);
    bool may_get_turn = !self->subject->checks_departures;

    if (next.action == MSK_INSTANCE_QUEUE && may_get_turn) {
        add_to_queue(self, record);
    } else if (next.action == MSK_INSTANCE_CLOSE || next.action == MSK_INSTANCE_FOLLOW ||
               next.action == MSK_INSTANCE_EVACUATE ||
               (next.action == MSK_INSTANCE_TAKE_TURN && may_get_turn)) {
        (void) store(self, record, next); /* or the next job does it */
    } else if (next.action == MSK_INSTANCE_WAIT && next.reason != NULL && may_get_turn &&
               g_strcmp0(record->reason, next.reason) != 0 && store(self, record, next)) {
        log_info("Instance %s of host %s waits: %s", record->uuid, self->host->host->name,
                 next.reason);
    }
}

/* ---- whose turn it is -------------------------------------------------------------------- */

static bool
has_same_rank(const MskInstance *one, const MskInstance *other)
{
    return one->is_marked == other->is_marked && one->priority == other->priority;
}

/* An instance waits for those of a higher priority, unless they hang. */
static void
serve_after_boot(const MskInstanceWatch *self)
{
    const MskInstance *first = NULL;
    unsigned n_starting = 0;

    for (unsigned i = 0; i < self->instances->len && n_starting < MAX_STARTS; i++) {
        const MskInstance *instance = g_ptr_array_index(self->instances, i);
        const MskInstanceRecord *record = msk_down_find(self->records, instance->uuid);

        if (record == NULL || record->need < MSK_NEED_START_AFTER_BOOT) {
            continue;
        }
        bool is_starting = record->state == MSK_DOWN_RECOVERING &&
                           msk_watch_age_us(self, record->turn_at) < MSK_START_TURN_US;

        if (!is_starting && !g_ptr_array_find(self->queue, record, NULL)) {
            continue;
        }
        first = first != NULL ? first : instance;
        if (!has_same_rank(first, instance) ||
            (!is_starting &&
             !store(self, record, (MskInstanceStep){.action = MSK_INSTANCE_TAKE_TURN}))) {
            return;
        }
        n_starting++;
    }
}

static bool
is_restart(const MskInstanceRecord *record)
{
    return record->need > MSK_NEED_RESUME && record->need < MSK_NEED_START_AFTER_BOOT;
}

static bool
is_before(const MskInstanceWatch *self, const MskInstanceRecord *one,
          const MskInstanceRecord *other)
{
    unsigned places[] = {UINT_MAX, UINT_MAX};

    (void) msk_watch_find_instance(self, one->uuid, &places[0]); /* an unlisted one comes last */
    (void) msk_watch_find_instance(self, other->uuid, &places[1]);
    return places[0] != places[1] ? places[0] < places[1] : strcmp(one->uuid, other->uuid) < 0;
}

/* Guests that boot together would overload a storage that has only just come back. */
static void
serve_after_outage(const MskInstanceWatch *self)
{
    const MskInstanceRecord *next = NULL;

    for (unsigned i = 0; i < self->records->len; i++) {
        const MskInstanceRecord *record = g_ptr_array_index(self->records, i);

        if (is_restart(record) && msk_watch_age_us(self, record->turn_at) < MSK_RESTART_PACE_US) {
            return;
        }
        if (is_restart(record) && g_ptr_array_find(self->queue, record, NULL) &&
            (next == NULL || is_before(self, record, next))) {
            next = record;
        }
    }
    if (next != NULL) {
        (void) store(
            self, next,
            (MskInstanceStep){.action = MSK_INSTANCE_TAKE_TURN}); /* or the next job does it */
    }
}

/* ---- one job ----------------------------------------------------------------------------- */

/* Each instance has its own notification, and priorities need them all. */
static bool
is_gathering(const MskInstanceWatch *self)
{
    for (unsigned i = 0; i < self->records->len; i++) {
        const MskInstanceRecord *record = g_ptr_array_index(self->records, i);

        if (record->state == MSK_DOWN_WAITING && record->attempts.n_failed == 0 &&
            msk_watch_age_us(self, record->since) < MSK_GATHER_US) {
            return true;
        }
    }
    return false;
}

/* An observer starts nothing, so nothing could end a wait. */
static MskStoreResult
read_start_queue(MskInstanceWatch *self, GError **error)
{
    const MskRecoveryContext *context = self->job->context;

    if (self->subject->checks_departures || context->settings->observes ||
        !msk_host_is_alive(self->host)) {
        return MSK_STORE_DONE;
    }
    for (unsigned i = 0; i < self->records->len; i++) {
        if (msk_down_was_lost_with_host(g_ptr_array_index(self->records, i))) {
            return msk_store_start_queue(context->store, self->subject->host_uuid, &self->starts,
                                         error);
        }
    }
    return MSK_STORE_DONE;
}

static void
enter_start_queue(const MskInstanceWatch *self)
{
    const MskRecoveryContext *context = self->job->context;
    g_autoptr(GError) error = NULL;
    MskStoreResult result =
        msk_store_start_enter(context->store, &self->job->lease, self->entering, &error);

    msk_outage_log_add(context->outages, result, error);
    if (result == MSK_STORE_DONE) {
        context->wake(context->wake_data);
    }
}

/* The next check of the departures is a minute away, so it waits for all that a boot reports. */
static MskStoreResult
read_records(MskInstanceWatch *self, GError **error)
{
    for (unsigned n_waits = 0;; n_waits++) {
        MskStoreResult result = msk_store_instance_records(
            self->job->context->store, self->subject->host_uuid, &self->records, error);

        if (result != MSK_STORE_DONE || !self->subject->checks_departures || n_waits == MAX_WAITS ||
            !is_gathering(self) || !msk_job_sleep(self->job, MSK_GATHER_US)) {
            return result;
        }
        g_clear_pointer(&self->records, g_ptr_array_unref);
    }
}

static void
run_job(const MskJob *job)
{
    const MskWatchSubject *subject = job->data;
    const MskRecoveryContext *context = job->context;
    g_auto(MskInstanceWatch) self = {.job = job,
                                     .subject = subject,
                                     .queue = g_ptr_array_new(),
                                     .entering = msk_start_entries_new()};
    g_autoptr(GError) error = NULL;
    MskStoreResult result = read_records(&self, &error);

    if (result == MSK_STORE_DONE) {
        result = msk_store_host_record(context->store, subject->host_uuid, &self.host, &error);
    }
    if (result == MSK_STORE_DONE) {
        result = read_start_queue(&self, &error);
    }
    msk_outage_log_add(context->outages, result, error);
    if (result != MSK_STORE_DONE || (!subject->checks_departures && is_gathering(&self))) {
        return;
    }
    self.settings = msk_records_settings(context, self.host);
    for (unsigned i = 0; i < self.records->len; i++) {
        take_step(&self, g_ptr_array_index(self.records, i));
    }
    if (self.entering->len > 0) {
        enter_start_queue(&self);
    }
    if (self.queue->len > 0) {
        serve_after_boot(&self);
        serve_after_outage(&self);
    }
}

static void
free_subject(void *data)
{
    MskWatchSubject *self = data;

    g_free(self->host_uuid);
    g_free(self);
}

static void
start_job(MskJobs *jobs, const MskHostOverview *overview, const MskDownCount *host,
          bool checks_departures)
{
    /* What a boot reports is checked at once, also if other records have been polled all along. */
    const char *name = !checks_departures                   ? "restarts on "
                       : host->counts[MSK_DOWN_WAITING] > 0 ? "departures from "
                                                            : "other departures from ";
    g_autofree char *key = g_strconcat(name, host->host_uuid, NULL);

    if (msk_jobs_is_due(jobs, key, checks_departures ? MSK_DEPARTURE_POLL_US : 0)) {
        MskWatchSubject subject = {
            g_strdup(host->host_uuid), overview->now, {msk_now_us()}, checks_departures};

        msk_jobs_start(jobs, key, run_job, g_memdup2(&subject, sizeof subject), free_subject);
    }
}

void
msk_watch_instances(MskJobs *jobs, const MskHostOverview *overview)
{
    GHashTableIter iter;
    void *value = NULL;

    msk_watch_unnoted_ends(jobs, overview->now);
    msk_watch_left_instances(jobs);
    g_hash_table_iter_init(&iter, overview->down);
    while (g_hash_table_iter_next(&iter, NULL, &value)) {
        const MskDownCount *host = value;
        unsigned n_waiting = host->counts[MSK_DOWN_WAITING];

        if (n_waiting > 0) {
            start_job(jobs, overview, host, false);
        }
        if (n_waiting + host->counts[MSK_DOWN_HOST_STOPPING] +
                host->counts[MSK_DOWN_STORAGE_FAILED] + host->counts[MSK_DOWN_UNDECIDED] >
            0) {
            start_job(jobs, overview, host, true);
        }
    }
}

bool
msk_begin_instance_attempt(MskRecordChange *change, void *context)
{
    const MskInstanceRecord *record = change->instance;
    MskHostSettings settings = msk_records_settings(context, change->host);
    const MskInstanceFacts facts = {
        .record = record, .host = change->host, .settings = &settings, .now = change->now};

    if (record->state != MSK_DOWN_RECOVERING ||
        msk_instance_next_step(&facts).action != MSK_INSTANCE_RECOVER) {
        return false;
    }
    change->receipt =
        (MskReceipt){"VM", msk_need_payload(record->need, record->uuid), record->failed_at};
    return true;
}
