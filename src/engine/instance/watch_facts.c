/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/instance/watch_facts.h"

#include "base/error.h"
#include "engine/core/wishes.h"
#include "engine/host/liveness.h"
#include "engine/instance/instance_backend.h"
#include "engine/settings/time_limits.h"

#define POLL_DIVISOR 60 /* a host that is ready is noticed this part of the wait late */

static MskRecordTime
record_time_of(const MskInstanceWatch *self, int64_t mono_us)
{
    return msk_time_add(self->subject->now, mono_us - self->subject->read_at.mono_us);
}

int64_t
msk_watch_age_us(const MskInstanceWatch *self, MskRecordTime time)
{
    return msk_age_us(time, record_time_of(self, msk_now_us()));
}

static bool
list_instances(MskInstanceWatch *self)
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

const MskInstance *
msk_watch_find_instance(const MskInstanceWatch *self, const char *uuid, unsigned *ret_place)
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
has_owners_stop(const MskInstanceWatch *self, const MskInstanceRecord *record)
{
    const MskRecoveryContext *context = self->job->context;
    const MskInstanceBackend *backend = context->instance_backend;

    return backend->has_owners_stop != NULL && backend->has_owners_stop(context, record->uuid);
}

/* A cold migration leaves an instance off that waits for its start after a boot, that has crashed
 * after I/O errors, or that the engine has stopped in order to start it. */
static MskWhereabouts
locate_departed(const MskInstanceWatch *self, const MskInstanceRecord *record,
                const MskServer *server)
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
was_stopped_in_outage(const MskInstanceWatch *self, const MskInstanceRecord *record)
{
    const MskRecoveryContext *context = self->job->context;
    const MskServerRef ref = {.uuid = record->uuid, .host = self->host->host->name};
    bool is_stop_known = record->need == MSK_NEED_RESUME ? record->stopped_at.wall_us != 0
                                                         : has_owners_stop(self, record);
    g_autoptr(MskServer) server = /* an error leaves it waiting */
        is_stop_known ? msk_compute_get_server(context->compute, NULL, &ref, NULL) : NULL;

    return server != NULL && server->vm_state == MSK_VM_STOPPED && server->task_state == NULL &&
           server->stop_reason != MSK_STOP_FAILURE;
}

/* Nova accepts a stop for a dead host, and shows it as a task until that host is back. */
static bool
is_stop_waiting_for_host(const MskInstanceWatch *self, const MskInstanceRecord *record)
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
locate(const MskInstanceWatch *self, const MskInstanceRecord *record, const MskInstance *instance)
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
                           msk_watch_age_us(self, record->since) > MSK_STALLED_US;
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
    /* During an attempt, a program of the flow may have stopped a guest that hangs. */
    bool is_after_attempt =
        record->stopped_at.wall_us >
        msk_to_wall(record->since, record->ahead_us).wall_us + MSK_CLOCK_SKEW_US;
    bool was_shut_down = (record->need == MSK_NEED_RESUME ||
                          ((record->need >= MSK_NEED_RESTART_AFTER_CRASH || is_after_attempt) &&
                           !is_left_stopped)) &&
                         record->stopped_at.wall_us != 0;
    /* No monitor reports a save. The shutdown of a host can save its guests too. */
    bool was_saved =
        server->stop_reason == MSK_STOP_SAVED && record->need < MSK_NEED_START_AFTER_BOOT;

    if (is_parked && server->vm_state == MSK_VM_STOPPED && server->task_state == NULL &&
        (was_shut_down || was_saved || has_owners_stop(self, record))) {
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
last_boot_report(const MskInstanceWatch *self)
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
ask_host(MskInstanceWatch *self, const MskInstanceRecord *record)
{
    const MskRecoveryContext *context = self->job->context;

    if (!self->has_life) {
        self->life = context->host_backend->liveness(
            context, self->host->host->name,
            CLAMP(msk_watch_age_us(self, record->since) / POLL_DIVISOR, MSK_GATE_POLL_US,
                  MSK_RETURN_POLL_US));
        self->has_life = true;
    }
    return self->life.alive_after_us != 0 &&
                   !msk_is_later(last_boot_report(self),
                                 record_time_of(self, self->life.alive_after_us))
               ? MSK_HOST_ANSWERS
               : MSK_HOST_SILENT;
}

static MskStall
read_stall(const MskInstanceWatch *self, const MskInstanceRecord *record)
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
read_placement(const MskInstanceWatch *self, const MskInstanceRecord *record, MskPlacementView *ret)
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

MskInstanceStep
msk_watch_next_step(MskInstanceWatch *self, const MskInstanceRecord *record)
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
            facts.instance = msk_watch_find_instance(self, record->uuid, NULL);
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
