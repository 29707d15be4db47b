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
#include "engine/instance/next_step.h"
#include "engine/settings/time_limits.h"

#define MAX_STARTS   10u /* on one host at a time; more would only compete for its disks */
#define POLL_DIVISOR 60  /* a host that is ready is noticed this part of the wait late */

typedef struct {
    char *host_uuid;
    MskRecordTime now; /* one moment, on both clocks */
    MskMonoTime read_at;
    bool checks_departures; /* it lists the instances even if none could get its turn */
} Subject;

typedef struct {
    const MskJob *job;
    const Subject *subject;
    MskHostSettings settings;
    MskHostRecord *host;
    GPtrArray *records;   /* MskInstanceRecord */
    GPtrArray *instances; /* (nullable) MskInstance, in the order of their start */
    GError *list_error;   /* (nullable) */
    GPtrArray *queue;     /* MskInstanceRecord: those that may get their turn */
    bool has_life;
    MskLife life;
} Watch;

static void
clear_watch(Watch *self)
{
    msk_host_record_free(self->host);
    g_clear_pointer(&self->queue, g_ptr_array_unref);
    g_clear_pointer(&self->records, g_ptr_array_unref);
    g_clear_pointer(&self->instances, g_ptr_array_unref);
    g_clear_error(&self->list_error);
}
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(Watch, clear_watch)

static MskRecordTime
record_time_of(const Watch *self, int64_t mono_us)
{
    return msk_time_add(self->subject->now, mono_us - self->subject->read_at.mono_us);
}

static int64_t
age_of(const Watch *self, MskRecordTime time)
{
    return msk_age_us(time, record_time_of(self, msk_now_us()));
}

/* ---- the facts --------------------------------------------------------------------------- */

static bool
list_instances(Watch *self)
{
    const MskRecoveryContext *context = self->job->context;
    MskComputeCall call = {0};

    if (self->instances == NULL && self->list_error == NULL) {
        self->instances = context->host_backend->instances(context, &call, self->host->host->name,
                                                           &self->list_error);
        if (self->instances != NULL) {
            msk_plan_sort(self->instances);
        }
    }
    return self->instances != NULL;
}

/* Returns: (nullable). @ret_place: (out) (nullable) in the order of their start. */
static const MskInstance *
find_instance(const Watch *self, const char *uuid, unsigned *ret_place)
{
    for (unsigned i = 0; self->instances != NULL && i < self->instances->len; i++) {
        const MskInstance *instance = g_ptr_array_index(self->instances, i);

        if (g_ascii_strcasecmp(instance->uuid, uuid) == 0) {
            if (ret_place != NULL) {
                *ret_place = i;
            }
            return instance;
        }
    }
    return NULL;
}

static bool
has_owners_stop(const Watch *self, const MskInstanceRecord *record)
{
    const MskRecoveryContext *context = self->job->context;
    const MskInstanceBackend *backend = context->instance_backend;

    return backend->has_owners_stop != NULL && backend->has_owners_stop(context, record->uuid);
}

/* A cold migration leaves an instance off that waits for its start after a boot, that has crashed
 * after I/O errors, or that the engine has stopped in order to start it. */
static MskWhereabouts
locate_departed(const Watch *self, const MskInstanceRecord *record, const MskServer *server)
{
    bool waits = record->state == MSK_DOWN_WAITING || record->state == MSK_DOWN_STORAGE_FAILED;
    bool is_left_stopped = record->restart.own_stop != MSK_OWN_STOP_NONE;
    bool was_shut_down = record->stopped_at.wall_us != 0;
    bool is_wanted =
        (record->need == MSK_NEED_START_AFTER_BOOT &&
         (record->state == MSK_DOWN_WAITING || !was_shut_down)) ||
        (record->need == MSK_NEED_RESTART_AFTER_ERRORS && (is_left_stopped || !was_shut_down)) ||
        (record->need == MSK_NEED_RESTART_AFTER_HANG && is_left_stopped);

    if (msk_down_was_lost_with_host(record) && msk_host_state_is_failed(self->host->state) &&
        server->vm_state == MSK_VM_ERROR) {
        return MSK_WHERE_ERROR_THERE;
    }
    /* No attempt would find that out while the migration waits for a dead host. */
    if (record->need == MSK_NEED_RESTART_AFTER_CRASH && !is_left_stopped &&
        server->vm_state == MSK_VM_STOPPED && server->task_state != NULL &&
        (was_shut_down || has_owners_stop(self, record))) {
        return MSK_WHERE_STOPPED;
    }
    if (!waits || !is_wanted || msk_host_state_is_failed(self->host->state) ||
        server->host == NULL) {
        return MSK_WHERE_GONE;
    }
    if (server->vm_state == MSK_VM_ERROR && self->host->state == MSK_HOST_IN_SERVICE) {
        return MSK_WHERE_OFF_THERE; /* it has died during a live migration */
    }
    if (server->power_state != MSK_POWER_OFF) {
        return MSK_WHERE_GONE;
    }
    return server->vm_state == MSK_VM_STOPPED   ? MSK_WHERE_OFF_THERE
           : server->vm_state == MSK_VM_RESIZED ? MSK_WHERE_MIGRATING
                                                : MSK_WHERE_GONE;
}

/* Of one that waits for its storage. If it is started again, its monitor repeats the outage. */
static bool
was_stopped_in_outage(const Watch *self, const MskInstanceRecord *record)
{
    const MskRecoveryContext *context = self->job->context;
    const MskServerRef ref = {.uuid = record->uuid, .host = self->host->host->name};
    bool is_stop_known =
        record->need == MSK_NEED_RESUME
            ? record->stopped_at.wall_us != 0
            : record->need == MSK_NEED_RESTART_AFTER_CRASH && has_owners_stop(self, record);
    g_autoptr(MskServer) server = /* an error leaves it waiting */
        is_stop_known ? msk_compute_get_server(context->compute, NULL, &ref, NULL) : NULL;

    return server != NULL && server->vm_state == MSK_VM_STOPPED && server->task_state == NULL &&
           server->stop_reason != MSK_STOP_FAILURE;
}

/* Nova accepts a stop for a dead host, and shows it as a task until that host is back. */
static bool
is_stop_waiting_for_host(const Watch *self, const MskInstanceRecord *record)
{
    const MskRecoveryContext *context = self->job->context;
    const MskInstanceBackend *backend = context->instance_backend;
    const MskServerRef ref = {.uuid = record->uuid, .host = self->host->host->name};

    if (backend->has_owners_stop == NULL || msk_host_is_alive(self->host) ||
        self->host->attempts.is_claimed || !self->subject->checks_departures) {
        return false;
    }
    g_autoptr(MskServer) server = /* an error leaves it waiting */
        msk_compute_get_server(context->compute, NULL, &ref, NULL);

    return server != NULL && g_strcmp0(server->task_state, "powering-off") == 0 &&
           backend->has_owners_stop(context, record->uuid);
}

/* Plain KVM hosts list only what would be evacuated, so one that is missing there is asked for. So
 * is one that gets no attempt soon, which an operator may have repaired. */
static MskWhereabouts
locate(const Watch *self, const MskInstanceRecord *record, const MskInstance *instance)
{
    MskCompute *compute = self->job->context->compute;
    MskServerRef ref = {.uuid = record->uuid, .host = self->host->host->name};
    const MskInstanceBackend *backend = self->job->context->instance_backend;
    const MskRulingFacts restart = {
        .purpose = MSK_FOR_RESTART, .settings = &self->settings, .host = self->host};
    bool is_reachable = self->subject->checks_departures && msk_host_is_alive(self->host) &&
                        !msk_host_state_is_failed(self->host->state);
    bool is_held =
        is_reachable &&
        (record->need >= MSK_NEED_START_AFTER_BOOT ||
         (record->need == MSK_NEED_RESTART_AFTER_CRASH && record->attempts.n_failed == 0) ||
         msk_rule(&restart).kind == MSK_FORBIDDEN);
    /* Once the engine's stop has been undone, the next stop is the owner's. */
    bool is_left_stopped = record->restart.own_stop != MSK_OWN_STOP_NONE;
    /* A Python API refuses the notification of the boot that has followed the shutdown. */
    bool has_shut_down = record->state == MSK_DOWN_HOST_STOPPING &&
                         msk_is_later(self->host->evacuating_at, record->since);
    bool is_parked = (record->state == MSK_DOWN_WAITING || has_shut_down) &&
                     (is_held || is_left_stopped || msk_attempts_are_over(&record->attempts));
    /* The second attempt comes soon, and has to repeat a hook that has failed. */
    bool has_failed_twice = record->state == MSK_DOWN_WAITING && record->attempts.n_failed > 1;
    bool is_boot_overdue = record->state == MSK_DOWN_HOST_STOPPING &&
                           record->stopped_at.wall_us != 0 &&
                           age_of(self, record->since) > MSK_STALLED_US;
    bool may_be_repaired = is_parked || (is_reachable && (has_failed_twice || is_boot_overdue));
    MskWhereabouts listed = instance != NULL ? MSK_WHERE_LISTED : MSK_WHERE_UNLISTED;
    g_autoptr(GError) error = NULL;

    if (record->state == MSK_DOWN_STORAGE_FAILED && is_reachable && !is_left_stopped &&
        was_stopped_in_outage(self, record)) {
        return MSK_WHERE_STOPPED;
    }
    if (instance != NULL && !instance->should_run && is_stop_waiting_for_host(self, record)) {
        return MSK_WHERE_STOPPED;
    }
    if (instance != NULL && !may_be_repaired) {
        return listed;
    }
    if (instance == NULL && self->host->state == MSK_HOST_DOWN) {
        return MSK_WHERE_GONE;
    }
    g_autoptr(MskServer) server = msk_compute_get_server(compute, NULL, &ref, &error);

    if (server == NULL) {
        return g_error_matches(error, MSK_ERROR, MSK_ERROR_NOT_FOUND) ? MSK_WHERE_GONE : listed;
    }
    if (instance == NULL && g_strcmp0(server->host, ref.host) != 0) {
        return locate_departed(self, record, server);
    }
    bool was_shut_down = (record->need == MSK_NEED_RESUME ||
                          (record->need >= MSK_NEED_RESTART_AFTER_CRASH && !is_left_stopped)) &&
                         record->stopped_at.wall_us != 0;

    if (is_parked && server->vm_state == MSK_VM_STOPPED && server->task_state == NULL &&
        (was_shut_down || has_owners_stop(self, record))) {
        return MSK_WHERE_STOPPED;
    }
    /* A guest that hangs runs for its hypervisor, and Nova's record lags that. */
    bool may_hang = !record->is_superseded && (record->need == MSK_NEED_RESTART_AFTER_HANG ||
                                               record->need == MSK_NEED_RESTART_AFTER_ERRORS);
    bool has_process = server->vm_state == MSK_VM_ACTIVE ||
                       (server->vm_state == MSK_VM_PAUSED && backend->is_running == NULL);
    bool runs = may_be_repaired && has_process && !may_hang;

    if (runs &&
        (backend->is_running == NULL || backend->is_running(self->job->context, record->uuid))) {
        return MSK_WHERE_RUNS;
    }
    return instance == NULL && !msk_server_is_marked(server, self->settings.ha_key)
               ? MSK_WHERE_NOT_MARKED
               : listed;
}

/* An answer between two notifications of one boot must not let the first instance overtake a second
 * one of higher priority. So all of them wait for an answer after the last. */
static MskRecordTime
last_boot_report(const Watch *self)
{
    MskRecordTime last = {0};

    for (unsigned i = 0; i < self->records->len; i++) {
        const MskInstanceRecord *record = g_ptr_array_index(self->records, i);

        if (record->state == MSK_DOWN_WAITING && record->need >= MSK_NEED_START_AFTER_BOOT) {
            last = msk_later_of(last, record->reported_at);
        }
    }
    return last;
}

static MskHostAnswer
ask_host(Watch *self, const MskInstanceRecord *record)
{
    const MskRecoveryContext *context = self->job->context;

    if (!self->has_life) {
        self->life =
            context->host_backend->liveness(context, self->host->host->name,
                                            CLAMP(age_of(self, record->since) / POLL_DIVISOR,
                                                  MSK_GATE_POLL_US, MSK_RETURN_POLL_US));
        self->has_life = true;
    }
    return self->life.alive_after_us != 0 &&
                   !msk_is_later(last_boot_report(self),
                                 record_time_of(self, self->life.alive_after_us))
               ? MSK_HOST_ANSWERS
               : MSK_HOST_SILENT;
}

static MskStall
read_stall(const Watch *self, const MskInstanceRecord *record)
{
    const MskServerRef ref = {.uuid = record->uuid, .host = self->host->host->name};
    g_autoptr(GError) error = NULL;
    g_autoptr(MskServer) server =
        msk_compute_get_server(self->job->context->compute, NULL, &ref, &error);

    if (g_error_matches(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE)) {
        return MSK_STALL_UNKNOWN;
    }
    if (server == NULL || !msk_server_is_paused_by_qemu(server)) {
        return MSK_STALL_NONE;
    }
    const MskInstanceBackend *backend = self->job->context->instance_backend;
    bool has_run = true;

    if (backend->has_run_since != NULL && msk_down_was_lost_with_host(record) &&
        !backend->has_run_since(self->job->context, record->uuid, record->failed_at, &has_run)) {
        return MSK_STALL_UNKNOWN;
    }
    return has_run ? MSK_STALL_PAUSED : MSK_STALL_NONE;
}

static bool
read_placement(const Watch *self, const MskInstanceRecord *record, MskPlacementView *ret)
{
    const MskRecoveryContext *context = self->job->context;
    g_auto(MskPlacements) rows = {0};
    g_autoptr(GError) error = NULL;

    if (!context->host_backend->has_placements || record->state >= MSK_DOWN_RECOVERING) {
        return true;
    }
    if (msk_store_placements_of_instance(context->store, record->uuid, &rows, &error) !=
        MSK_STORE_DONE) {
        msk_outage_log_add(context->outages, MSK_STORE_FAILED, error);
        return false;
    }
    *ret = msk_placements_view(&rows, record->host_uuid);
    return true;
}

static MskInstanceStep
next_step(Watch *self, const MskInstanceRecord *record)
{
    MskInstanceFacts facts = {.record = record,
                              .host = self->host,
                              .settings = &self->settings,
                              .expiry_age_us = self->job->context->settings->expiry_age_us,
                              .has_placements = self->job->context->host_backend->has_placements,
                              .now = record_time_of(self, msk_now_us())};
    bool needs_list = self->subject->checks_departures && record->state < MSK_DOWN_RECOVERING;

    if (!read_placement(self, record, &facts.placement)) {
        return (MskInstanceStep){.action = MSK_INSTANCE_WAIT};
    }
    for (;;) {
        if (needs_list && list_instances(self)) {
            facts.instance = find_instance(self, record->uuid, NULL);
            facts.where = locate(self, record, facts.instance);
        } else if (needs_list && !self->subject->checks_departures) {
            return (MskInstanceStep){.action = MSK_INSTANCE_WAIT,
                                     .reason = self->list_error->message};
        }
        MskInstanceStep next = msk_instance_next_step(&facts);

        needs_list = next.action == MSK_INSTANCE_NEEDS_LIST && !self->subject->checks_departures;
        if (next.action == MSK_INSTANCE_NEEDS_SIGN && !self->subject->checks_departures) {
            facts.host_answer = ask_host(self, record);
        } else if (next.action == MSK_INSTANCE_NEEDS_STALL) {
            facts.stall = read_stall(self, record);
        } else if (!needs_list) {
            return next;
        }
    }
}

/* ---- one step ---------------------------------------------------------------------------- */

typedef struct {
    const MskInstanceRecord *seen;
    MskInstanceStep step;
    const char *no_restart; /* (nullable) (static) why a guest with I/O errors is only resumed */
} Update;

/* A guest that was given errors may have been paused as well, and has to go on even if it cannot be
 * restarted. Returns: (nullable) (static) why it cannot. */
static const char *
find_restart_obstacle(const Watch *self, const MskInstanceRecord *record)
{
    static const char not_marked[] =
        "it is not marked for a restart, although its guest has had I/O errors";
    const MskRecoveryContext *context = self->job->context;
    const MskInstanceBackend *backend = context->instance_backend;
    const MskInstance *instance = find_instance(self, record->uuid, NULL);
    const MskServerRef ref = {.uuid = record->uuid, .host = self->host->host->name};

    if (instance != NULL && !instance->is_restarted) {
        return not_marked;
    }
    g_autoptr(MskServer) server = /* after an error the restart is tried */
        msk_compute_get_server(context->compute, NULL, &ref, NULL);

    if (server == NULL || !msk_server_is_paused_by_qemu(server)) {
        return NULL;
    }
    if (!context->settings->process_all_instances &&
        !msk_server_is_marked(server, context->settings->ha_enabled_key)) {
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
    msk_instance_record_enter(change->instance, MSK_AT_REST, NULL, change->now);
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
    } else if (update->step.action == MSK_INSTANCE_ONLY_RESUME) {
        record->need = MSK_NEED_RESUME;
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
store(const Watch *self, const MskInstanceRecord *record, MskInstanceStep step)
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
take_step(Watch *self, MskInstanceRecord *record)
{
    MskInstanceStep next = next_step(self, record);
    bool may_get_turn = !self->subject->checks_departures;

    if (next.action == MSK_INSTANCE_QUEUE && may_get_turn) {
        g_ptr_array_add(self->queue, record);
    } else if (next.action == MSK_INSTANCE_CLOSE || next.action == MSK_INSTANCE_FOLLOW ||
               next.action == MSK_INSTANCE_EVACUATE || next.action == MSK_INSTANCE_ONLY_RESUME ||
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
serve_after_boot(const Watch *self)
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
                           age_of(self, record->turn_at) < MSK_START_TURN_US;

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
is_before(const Watch *self, const MskInstanceRecord *one, const MskInstanceRecord *other)
{
    unsigned places[] = {UINT_MAX, UINT_MAX};

    (void) find_instance(self, one->uuid, &places[0]); /* an unlisted one comes last */
    (void) find_instance(self, other->uuid, &places[1]);
    return places[0] != places[1] ? places[0] < places[1] : strcmp(one->uuid, other->uuid) < 0;
}

/* Guests that boot together would overload a storage that has only just come back. */
static void
serve_after_outage(const Watch *self)
{
    const MskInstanceRecord *next = NULL;

    for (unsigned i = 0; i < self->records->len; i++) {
        const MskInstanceRecord *record = g_ptr_array_index(self->records, i);

        if (is_restart(record) && age_of(self, record->turn_at) < MSK_RESTART_PACE_US) {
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
is_gathering(const Watch *self)
{
    for (unsigned i = 0; i < self->records->len; i++) {
        const MskInstanceRecord *record = g_ptr_array_index(self->records, i);

        if (record->state == MSK_DOWN_WAITING && record->attempts.n_failed == 0 &&
            age_of(self, record->since) < MSK_GATHER_US) {
            return true;
        }
    }
    return false;
}

static void
run_job(const MskJob *job)
{
    const Subject *subject = job->data;
    const MskRecoveryContext *context = job->context;
    g_auto(Watch) self = {.job = job, .subject = subject, .queue = g_ptr_array_new()};
    g_autoptr(GError) error = NULL;
    MskStoreResult result =
        msk_store_instance_records(context->store, subject->host_uuid, &self.records, &error);

    if (result == MSK_STORE_DONE) {
        result = msk_store_host_record(context->store, subject->host_uuid, &self.host, &error);
    }
    msk_outage_log_add(context->outages, result, error);
    if (result != MSK_STORE_DONE || (!subject->checks_departures && is_gathering(&self))) {
        return;
    }
    self.settings = msk_records_settings(context, self.host);
    for (unsigned i = 0; i < self.records->len; i++) {
        take_step(&self, g_ptr_array_index(self.records, i));
    }
    if (self.queue->len > 0) {
        serve_after_boot(&self);
        serve_after_outage(&self);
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
        Subject subject = {g_strdup(host_uuid), overview->now, {msk_now_us()}, checks_departures};

        msk_jobs_start(jobs, key, run_job, g_memdup2(&subject, sizeof subject), free_subject);
    }
}

void
msk_watch_instances(MskJobs *jobs, const MskHostOverview *overview)
{
    GHashTableIter iter;
    void *value = NULL;

    g_hash_table_iter_init(&iter, overview->down);
    while (g_hash_table_iter_next(&iter, NULL, &value)) {
        const MskDownCount *host = value;
        unsigned n_waiting = host->counts[MSK_DOWN_WAITING];

        if (n_waiting > 0) {
            start_job(jobs, overview, host->host_uuid, false);
        }
        if (n_waiting + host->counts[MSK_DOWN_HOST_STOPPING] +
                host->counts[MSK_DOWN_STORAGE_FAILED] >
            0) {
            start_job(jobs, overview, host->host_uuid, true);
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
