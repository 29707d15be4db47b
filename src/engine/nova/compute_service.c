/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/nova/compute_service.h"

#include "base/error.h"
#include "compute/nova_client.h"
#include "engine/core/hooks.h"
#include "engine/move/evacuation.h"
#include "engine/nova/evacuation_step.h"
#include "engine/nova/nova_state.h"
#include "engine/nova/nova_survey.h"
#include "engine/settings/time_limits.h"

#define JOIN_TRIES 3u
/* nova-compute disables itself with such a reason while it cannot reach libvirt. */
#define NOVA_REASON_PREFIX "AUTO: "
#define STORAGE_REASON     "Masakari detected storage failed."
#define UPLINK_REASON      "Masakari detected a dead uplink."
#define RESERVED_REASON    "Reserved host of Masakari."
#define DRAIN_REASON       "Drained by Masakari for planned work."

static bool
is_closed_for_fault(const MskComputeService *service)
{
    return g_strcmp0(service->disabled_reason, STORAGE_REASON) == 0 ||
           g_strcmp0(service->disabled_reason, UPLINK_REASON) == 0;
}

static bool
is_disabled_by_operator(const MskRecoveryContext *context, const MskComputeService *service)
{
    const char *reason = service->disabled_reason;
    const char *own = msk_engine_settings_host(context->settings, NULL, 0).disable_reason;

    return !service->enabled && g_strcmp0(reason, own) != 0 &&
           g_strcmp0(reason, DRAIN_REASON) != 0 &&
           g_strcmp0(reason, context->settings->process_disable_reason) != 0 &&
           !is_closed_for_fault(service) &&
           (reason == NULL || !g_str_has_prefix(reason, NOVA_REASON_PREFIX));
}

/* The change is read back, so that it does not count as an operator's.
 * @ret_is_down: (out) (nullable) whether Nova shows it down afterwards. */
static bool
set_service(const MskRecoveryContext *context, MskComputeCall *call,
            const MskComputeService *service, const MskServiceChange *change, bool *ret_is_down,
            GError **error)
{
    MskHeartbeats *heartbeats = msk_nova_state(context)->heartbeats;
    MskComputeCall reading = {.request_id = call->request_id};

    msk_heartbeats_will_change(heartbeats, service, msk_now_us());
    if (!msk_compute_set_service(context->compute, call, service, change, error)) {
        return false;
    }
    /* While a cell hangs, the evacuations would wait for that. */
    if (ret_is_down != NULL && change->forced_down == MSK_CHANGE_TO_TRUE &&
        msk_heartbeats_took_us(heartbeats) > MSK_SLOW_LIST_US) {
        *ret_is_down = true;
        return true;
    }
    int64_t asked_us = msk_now_us();
    g_autoptr(MskComputeService) changed =
        msk_compute_get_service(context->compute, &reading, service->host, MSK_NOVA_COMPUTE, NULL);

    if (changed != NULL) {
        msk_heartbeats_changed(heartbeats, changed, asked_us);
    }
    if (ret_is_down != NULL) {
        *ret_is_down = changed != NULL && !changed->up;
    }
    return true;
}

static int64_t
deadline_of(const MskRecovery *recovery)
{
    return msk_now_us() + recovery->context->settings->wait_period_after_service_update_us;
}

typedef enum { ISOLATE, TAKE_RESERVED, RETURN_RESERVED } Purpose;

/* Nova replaces the reason whenever a service is disabled, so what an operator has disabled is not
 * disabled again, and a reserved host gets back the reason that it had. */
static MskServiceChange
change_for(MskEvacuation *evacuation, Purpose purpose, const MskComputeService *service)
{
    bool is_operators = is_disabled_by_operator(evacuation->recovery->context, service);

    if (purpose == ISOLATE && is_operators) {
        return (MskServiceChange){.forced_down = MSK_CHANGE_TO_TRUE};
    }
    if (purpose == ISOLATE) {
        return (MskServiceChange){.enabled = MSK_CHANGE_TO_FALSE,
                                  .disabled_reason = evacuation->settings.disable_reason,
                                  .forced_down = MSK_CHANGE_TO_TRUE};
    }
    if (is_operators) {
        g_free(evacuation->reserved_reason);
        evacuation->reserved_reason = g_strdup(service->disabled_reason);
    }
    if (purpose == TAKE_RESERVED) {
        return (MskServiceChange){.enabled = MSK_CHANGE_TO_TRUE};
    }
    return (MskServiceChange){.enabled = MSK_CHANGE_TO_FALSE,
                              .disabled_reason = evacuation->reserved_reason != NULL
                                                     ? evacuation->reserved_reason
                                                     : RESERVED_REASON};
}

typedef struct {
    MskEvacuation *evacuation;
    const char *host;
    MskComputeCall *call;
    GError **error;
    MskComputeService *service; /* (nullable) */
} Reading;

static void
read_own_service(void *data)
{
    Reading *self = data;

    self->service = msk_compute_get_service(self->evacuation->recovery->context->compute,
                                            self->call, self->host, MSK_NOVA_COMPUTE, self->error);
}

/* Later lists are compared with this one. If the gates have just opened, the heartbeat that it
 * shows is from before: no host boots so fast. */
static void
read_all_services(void *data)
{
    MskEvacuation *evacuation = ((Reading *) data)->evacuation;
    const MskRecoveryContext *context = evacuation->recovery->context;
    MskComputeCall call = msk_recovery_read(evacuation->recovery);
    int64_t asked_us = msk_now_us();
    /* After a failure the next check asks again, and logs it. */
    g_autoptr(GPtrArray) services =
        msk_heartbeats_read(msk_nova_state(context)->heartbeats, context->compute, &call, NULL);

    if (services != NULL && asked_us - evacuation->off_us < MSK_SETTLE_US) {
        msk_evacuation_set_off(evacuation, asked_us + MSK_MOVE_POLL_US);
    }
}

/* If Nova is slow with the first query after the gates, the list that the next check and the plan
 * need is asked for in the meantime. Returns: (transfer full) (nullable) */
static MskComputeService *
read_service(MskEvacuation *evacuation, const char *host, bool is_first, MskComputeCall *call,
             GError **error)
{
    Reading reading = {evacuation, host, call, error, NULL};

    if (is_first) {
        (void) msk_task_beside(read_own_service, read_all_services, &reading, MSK_GATE_POLL_US);
    } else {
        read_own_service(&reading);
    }
    return reading.service;
}

/* Repeats the change until Nova has taken it. @ret_is_down: (out) */
static MskOutcome
change_service(MskEvacuation *evacuation, const char *host, Purpose purpose, bool *ret_is_down,
               GError **error)
{
    MskRecovery *recovery = evacuation->recovery;
    int64_t deadline_us = deadline_of(recovery);
    unsigned n_tries = 0;
    bool is_read_again = false;

    for (bool is_first = purpose == ISOLATE;; is_first = false) {
        MskComputeCall call = msk_recovery_read(recovery);
        g_autoptr(GError) refusal = NULL;
        g_autoptr(MskComputeService) service =
            read_service(evacuation, host, is_first, &call, &refusal);
        int64_t read_us = msk_now_us();

        /* It has failed too, and only the reason of its own recovery lets it return. */
        if (service != NULL && purpose == RETURN_RESERVED && service->forced_down &&
            !service->enabled) {
            return MSK_DONE;
        }
        if (service != NULL && purpose == ISOLATE && service->forced_down && !service->enabled) {
            *ret_is_down = true; /* by an earlier attempt, or by an operator */
            return MSK_DONE;
        }
        if (service != NULL && purpose != RETURN_RESERVED) {
            /* The host may have booted while Nova was unreachable, or while hooks ran. */
            MskOutcome safe = msk_evacuation_wait_until_safe(evacuation, &deadline_us);

            if (safe == MSK_STOPPED || (safe != MSK_DONE && purpose == ISOLATE)) {
                return safe;
            }
            /* An operator may have edited the service during a pause. */
            is_read_again = !is_read_again && msk_now_us() - read_us > MSK_GATE_POLL_US;
            if (is_read_again) {
                continue;
            }
        }
        const char *closed = service != NULL && !service->enabled && purpose == TAKE_RESERVED
                                 ? msk_evacuation_find_closed(evacuation, host)
                                 : NULL;

        if (closed != NULL) {
            g_set_error_literal(error, MSK_ERROR, MSK_ERROR_CONFLICT, closed);
            return MSK_RETRY_LATER;
        }
        if (service != NULL && !msk_recovery_may_change(recovery, &call)) {
            return MSK_STOPPED;
        }
        if (service != NULL) {
            const MskServiceChange change = change_for(evacuation, purpose, service);

            if (set_service(recovery->context, &call, service, &change, ret_is_down, &refusal)) {
                return MSK_DONE;
            }
        }
        if (msk_now_us() > deadline_us) {
            g_propagate_error(error, g_steal_pointer(&refusal));
            return MSK_RETRY_LATER;
        }
        if (!msk_recovery_back_off(recovery, &n_tries, &call, refusal)) {
            return MSK_STOPPED;
        }
    }
}

/* ---- the failed host --------------------------------------------------------------------- */

/* Nova refuses to evacuate from a host that it considers up. */
static MskOutcome
wait_until_down(MskEvacuation *evacuation, const char *why_up, GError **error)
{
    MskRecovery *recovery = evacuation->recovery;
    int64_t deadline_us = deadline_of(recovery);
    unsigned n_tries = 0;

    for (;;) {
        MskComputeCall call = msk_recovery_read(recovery);
        g_autoptr(GError) failure = NULL;
        g_autoptr(MskComputeService) service = msk_compute_get_service(
            recovery->context->compute, &call, evacuation->host, MSK_NOVA_COMPUTE, &failure);

        if (service != NULL && !service->up) {
            return MSK_DONE;
        }
        if (msk_now_us() > deadline_us) {
            g_set_error_literal(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE,
                                service != NULL ? why_up : failure->message);
            return MSK_RETRY_LATER;
        }
        if (service != NULL ? !msk_recovery_pause(recovery, MSK_MOVE_POLL_US)
                            : !msk_recovery_back_off(recovery, &n_tries, &call, failure)) {
            return MSK_STOPPED;
        }
    }
}

static MskOutcome
disable_and_force_down(MskEvacuation *evacuation, GError **error)
{
    MskRecovery *recovery = evacuation->recovery;
    bool is_down = false;

    if (!msk_recovery_flow_has(recovery->tasks, MSK_HOST_TASK_DISABLE)) {
        return wait_until_down(
            evacuation, "its compute service is still up, and the flow does not disable it", error);
    }
    msk_recovery_event(recovery, MSK_EVENT_DISABLING, NULL);
    MskOutcome outcome = change_service(evacuation, evacuation->host, ISOLATE, &is_down, error);

    if (outcome == MSK_DONE && !is_down) {
        outcome = wait_until_down(evacuation, "its compute service is still up", error);
    }
    if (outcome == MSK_DONE) {
        msk_recovery_event(recovery, MSK_EVENT_DISABLED, NULL);
    }
    return outcome;
}

/* The request that disables the host must not queue behind the lists, here or in Nova. */
#define HEAD_START_US (10 * G_TIME_SPAN_MILLISECOND)

typedef struct {
    MskEvacuation *evacuation;
    GError **error;
    MskOutcome outcome;
} Isolation;

static void
isolate(void *data)
{
    Isolation *self = data;

    self->outcome = disable_and_force_down(self->evacuation, self->error);
}

static void
list_instances(void *data)
{
    msk_evacuation_list(((Isolation *) data)->evacuation);
}

static void
read_room(void *data)
{
    MskRecovery *recovery = ((Isolation *) data)->evacuation->recovery;

    if (!msk_hooks_due(recovery, MSK_HOST_TASK_EVACUATE)) {
        msk_nova_read_room_ahead(recovery->context, msk_recovery_read(recovery).request_id);
    }
}

static void
read_for_plan(void *data)
{
    (void) msk_task_beside(list_instances, read_room, data, 0); /* both run */
}

/* The host's instances and the room of the others are read meanwhile, unless a hook comes first
 * that may change them. An instance that arrives later is found by loop/down_watch.c. */
MskOutcome
msk_nova_isolate(MskEvacuation *evacuation, GError **error)
{
    MskRecovery *recovery = evacuation->recovery;
    Isolation self = {evacuation, error, MSK_STOPPED};

    if (msk_hooks_due(recovery, MSK_HOST_TASK_PREPARE) ||
        !msk_recovery_flow_has(recovery->tasks, MSK_HOST_TASK_PREPARE)) {
        isolate(&self);
    } else {
        (void) msk_task_beside(isolate, read_for_plan, &self,
                               HEAD_START_US); /* or the plan lists them */
    }
    return self.outcome;
}

/* ---- a reserved host --------------------------------------------------------------------- */

/* One attempt for each aggregate of the failed host. @error: a transient error takes precedence. */
static void
set_aggregates(MskEvacuation *evacuation, MskComputeCall *call, const char *host, bool member,
               GError **error)
{
    MskCompute *compute = evacuation->recovery->context->compute;
    g_autoptr(GPtrArray) aggregates = msk_compute_list_aggregates(compute, call, 0, error);

    for (unsigned i = 0; aggregates != NULL && i < aggregates->len; i++) {
        const MskAggregate *one = g_ptr_array_index(aggregates, i);
        g_autoptr(GError) refusal = NULL;
        bool is_due = member ? msk_aggregate_has_host(one, evacuation->host) &&
                                   !msk_aggregate_has_host(one, host)
                             : g_ptr_array_find_with_equal_func(evacuation->joined, one->name,
                                                                g_str_equal, NULL);

        if (!is_due) {
            continue;
        }
        if (!msk_compute_set_aggregate_host(compute, call, one->id, host, member, &refusal)) {
            if (*error == NULL || refusal->code == MSK_ERROR_UNAVAILABLE) {
                g_clear_error(error);
                *error = g_steal_pointer(&refusal);
            }
        } else if (member) {
            g_ptr_array_add(evacuation->joined, g_strdup(one->name));
            msk_recovery_event(evacuation->recovery, MSK_EVENT_AGGREGATE_JOINED,
                               MSK_DETAILS("reserved", host, "aggregate", one->name));
        }
    }
}

static void
join_aggregates(MskEvacuation *evacuation, const char *host)
{
    MskRecovery *recovery = evacuation->recovery;
    MskComputeCall call = {0};
    unsigned n_tries = 0;

    while (msk_recovery_may_change(recovery, &call)) {
        g_autoptr(GError) error = NULL;

        set_aggregates(evacuation, &call, host, true, &error);
        if (error == NULL) {
            return;
        }
        if (error->code != MSK_ERROR_UNAVAILABLE || n_tries + 1 == JOIN_TRIES) {
            msk_recovery_event(recovery, MSK_EVENT_AGGREGATE_REFUSED,
                               MSK_DETAILS("reserved", host, "reason", error->message));
            return;
        }
        (void) msk_recovery_back_off(recovery, &n_tries, &call,
                                     error); /* the loop checks for a stop */
    }
}

static void
leave_aggregates(MskEvacuation *evacuation, const char *host)
{
    MskComputeCall call = {0};
    g_autoptr(GError) error = NULL;

    if (evacuation->joined->len > 0 && msk_recovery_may_change(evacuation->recovery, &call)) {
        set_aggregates(evacuation, &call, host, false, &error);
    }
    if (error != NULL) {
        msk_recovery_failed(evacuation->recovery, error);
    }
    g_ptr_array_set_size(evacuation->joined, 0);
}

MskOutcome
msk_nova_set_reserved_in_use(MskEvacuation *evacuation, const char *host, bool in_use,
                             GError **error)
{
    if (in_use) {
        g_clear_pointer(&evacuation->reserved_reason, g_free);
    }
    if (in_use && evacuation->settings.join_aggregates) {
        join_aggregates(evacuation, host);
    }
    bool is_down = false;
    MskOutcome outcome =
        change_service(evacuation, host, in_use ? TAKE_RESERVED : RETURN_RESERVED, &is_down, error);

    if (!in_use || outcome != MSK_DONE) {
        leave_aggregates(evacuation, host);
    }
    return outcome;
}

/* ---- a host that is drained -------------------------------------------------------------- */

bool
msk_nova_is_drained(const MskComputeService *service)
{
    return !service->enabled && g_strcmp0(service->disabled_reason, DRAIN_REASON) == 0;
}

bool
msk_nova_is_closed(const MskRecoveryContext *context, const char *host, bool by_anybody)
{
    g_autoptr(MskComputeService) service =
        msk_compute_get_service(context->compute, NULL, host, MSK_NOVA_COMPUTE, NULL);

    return service != NULL && (msk_nova_is_drained(service) ||
                               (by_anybody && is_disabled_by_operator(context, service)));
}

/* A host without a service has nothing to open. */
bool
msk_nova_set_closed(const MskJob *job, const char *host, bool is_closed, GError **error)
{
    const MskServiceChange change = {.enabled =
                                         is_closed ? MSK_CHANGE_TO_FALSE : MSK_CHANGE_TO_TRUE,
                                     .disabled_reason = is_closed ? DRAIN_REASON : NULL};
    g_autoptr(GError) reason = NULL;
    g_autoptr(MskComputeService) service =
        msk_compute_get_service(job->context->compute, NULL, host, MSK_NOVA_COMPUTE, &reason);
    MskComputeCall call = msk_job_call(job);

    if (service == NULL) {
        bool is_open = !is_closed && reason->code == MSK_ERROR_NOT_FOUND;

        if (!is_open) {
            g_propagate_error(error, g_steal_pointer(&reason));
        }
        return is_open;
    }
    /* Nova and the engine end these two by themselves, which would open a drained host. */
    bool is_temporary = is_closed_for_fault(service) ||
                        (service->disabled_reason != NULL &&
                         g_str_has_prefix(service->disabled_reason, NOVA_REASON_PREFIX));

    return !(is_closed ? service->enabled || is_temporary : msk_nova_is_drained(service)) ||
           set_service(job->context, &call, service, &change, NULL, error);
}

/* ---- a host that returns ----------------------------------------------------------------- */

/* nova-compute completes the migration of an instance that is still on its way when it starts. */
static bool
check_none_rebuilt(const MskRecoveryContext *context, const char *host, GError **error)
{
    g_autoptr(GPtrArray) servers = msk_compute_list_servers(context->compute, NULL, host, error);

    for (unsigned i = 0; servers != NULL && i < servers->len; i++) {
        const MskServer *server = g_ptr_array_index(servers, i);

        if (msk_server_is_being_rebuilt(server)) {
            g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                        "the evacuation of instance %s from it has not ended", server->uuid);
            return false;
        }
    }
    return servers != NULL;
}

/* Whether forced_down can be cleared. Nova would allow that during evacuations, and then refuses to
 * repeat a lost one. It does not allow it until nova-compute has cleaned up after each evacuation,
 * which that does only when it starts. */
static bool
check_evacuated(const MskRecoveryContext *context, const char *host, GError **error)
{
    g_autoptr(GPtrArray) migrations =
        msk_compute_list_migrations(context->compute, NULL, host, error);
    const char *left_behind = NULL;

    for (unsigned i = 0; migrations != NULL && i < migrations->len; i++) {
        const MskMigration *migration = g_ptr_array_index(migrations, i);

        if (migration->state == MSK_MIGRATION_UNDER_WAY) {
            g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                        "Nova shows instance %s as still being evacuated from it. If that instance "
                        "runs on another host already, restart nova-compute on this one once more: "
                        "each start completes one evacuation of an instance",
                        migration->instance_uuid);
            return false;
        }
        if (left_behind == NULL && g_strcmp0(migration->status, "done") == 0) {
            left_behind = migration->instance_uuid;
        }
    }
    if (migrations == NULL || (migrations->len > 0 && !check_none_rebuilt(context, host, error))) {
        return false;
    }
    if (left_behind != NULL) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                    "it has not cleaned up after the evacuation of instance %s; restart "
                    "nova-compute on it",
                    left_behind);
    }
    return left_behind == NULL;
}

char *
msk_nova_find_return_obstacle(const MskRecoveryContext *context, const MskHost *host)
{
    g_autoptr(GError) error = NULL;
    g_autoptr(MskComputeService) service =
        msk_compute_get_service(context->compute, NULL, host->name, MSK_NOVA_COMPUTE, &error);
    bool is_free =
        service != NULL && (!service->forced_down || check_evacuated(context, host->name, &error));

    return is_free ? NULL : g_strdup(error->message);
}

static MskRestore
waiting(char **ret_text, const char *text)
{
    *ret_text = g_strdup(text);
    return MSK_RESTORE_WAITING;
}

MskRestore
msk_nova_restore(const MskRestoreRequest *request, char **ret_text)
{
    const MskRecoveryContext *context = request->job->context;
    const char *host = request->status->host->name;
    g_autoptr(GError) error = NULL;
    g_autoptr(MskComputeService) service =
        msk_compute_get_service(context->compute, NULL, host, MSK_NOVA_COMPUTE, &error);

    if (service == NULL) {
        return waiting(ret_text, error->message);
    }
    bool is_degraded = request->status->state == MSK_HOST_DEGRADED;
    bool is_foreign = !request->by_operator && (is_disabled_by_operator(context, service) ||
                                                (is_degraded && msk_nova_is_drained(service)));
    bool is_lift = service->forced_down;

    /* A degraded host has kept its instances, so their failures have to count again in any case. */
    if (is_foreign && is_degraded) {
        return MSK_RESTORE_DONE;
    }
    if (is_foreign) {
        *ret_text = g_strdup("its compute service was disabled for a reason other than its "
                             "failure, so an operator has to return it to service");
        return MSK_RESTORE_REFUSED;
    }
    /* The engine forces no degraded host down. */
    if (is_lift && is_degraded && !request->by_operator) {
        return waiting(ret_text, "an operator has forced its compute service down; undo that, or "
                                 "run 'masakari-manage host return'");
    }
    if (!is_lift && !service->up) {
        return waiting(ret_text, "Nova shows its compute service down; start nova-compute there");
    }
    /* A reserved host is kept disabled, so that the scheduler leaves it empty. */
    bool stays_disabled = (request->status->host->reserved || request->keeps_disabled) &&
                          is_disabled_by_operator(context, service);

    if (!is_lift && (service->enabled || stays_disabled)) {
        return MSK_RESTORE_DONE;
    }
    const MskServiceChange change = {.forced_down = is_lift ? MSK_CHANGE_TO_FALSE : MSK_CHANGE_NONE,
                                     .enabled = is_lift ? MSK_CHANGE_NONE : MSK_CHANGE_TO_TRUE};

    if (is_lift && !check_evacuated(context, host, &error)) {
        return waiting(ret_text, error->message);
    }
    MskComputeCall call = msk_job_call(request->job);

    if (!set_service(context, &call, service, &change, NULL, &error)) {
        return waiting(ret_text, error->message);
    }
    if (is_lift) {
        *ret_text = g_strdup("its compute service is no longer forced down");
    } else if (is_disabled_by_operator(context, service) && service->disabled_reason != NULL) {
        g_autofree char *reason = g_strescape(service->disabled_reason, NULL);

        *ret_text = g_strdup_printf(
            "its compute service is enabled; an operator had disabled it with the reason \"%s\"",
            reason);
    } else {
        *ret_text = g_strdup("its compute service is enabled");
    }
    return MSK_RESTORE_STEP;
}

/* ---- a host without storage or uplink ---------------------------------------------------- */

bool
msk_nova_close_for_fault(const MskJob *job, const MskHostRecord *host, bool is_closed,
                         GError **error)
{
    const char *reason = msk_host_is_no_target(host) ? STORAGE_REASON : UPLINK_REASON;
    const MskServiceChange change = {.enabled =
                                         is_closed ? MSK_CHANGE_TO_FALSE : MSK_CHANGE_TO_TRUE,
                                     .disabled_reason = is_closed ? reason : NULL};
    g_autoptr(MskComputeService) service = msk_compute_get_service(
        job->context->compute, NULL, host->host->name, MSK_NOVA_COMPUTE, error);

    if (service == NULL) {
        return false;
    }
    bool is_due = is_closed ? service->enabled : !service->enabled && is_closed_for_fault(service);
    MskComputeCall call = msk_job_call(job);

    return !is_due || set_service(job->context, &call, service, &change, NULL, error);
}

bool
msk_nova_is_open(const MskRecoveryContext *context, const char *host)
{
    g_autoptr(MskComputeService) service = /* the check of Nova logs an outage */
        msk_compute_get_service(context->compute, NULL, host, MSK_NOVA_COMPUTE, NULL);

    return service != NULL && service->enabled;
}
