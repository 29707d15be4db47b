/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/nova/nova_host_recovery.h"

#include <string.h>

#include "base/error.h"
#include "base/number.h"
#include "engine/core/hooks.h"
#include "engine/host/evacuation_plan.h"
#include "engine/host/host_recovery.h"
#include "engine/host/safety_gates.h"
#include "store/claims.h"

#define LOG_NAME "masakari.engine.manager"
#include "base/log.h"

#define MAX_THREADS 256u /* that evacuate servers of one host */
#define AHEAD       2u   /* so many times as many servers are worked on as are evacuated */
#define POLL_US     INT64_C(250000)
#define WATCH_US    INT64_C(1000000)
#define JOIN_TRIES  3u
#define UNLOCK_US   (INT64_C(900) * G_USEC_PER_SEC)

typedef struct {
    MskRecovery *recovery;
    const char *name;
    MskRecoveryMethod method;
    MskSafetyGates gates;
    char *reserved; /* (nullable) the reserved host that was taken */

    /* Saved with the claim, see save_state(). */
    unsigned first_round; /* of this attempt */
    unsigned round;       /* of the last plan, from 1 */
    bool second;          /* the second way of a priority method */
    bool planned;         /* evacuations of this attempt are stored */

    GPtrArray *evacuations; /* MskEvacuation, those of earlier rounds first */
    MskEvacuationContext context;
    MskLimit places; /* for evacuations that are under way */

    GMutex lock; /* of what follows */
    GCond changed;
    MskHostLife life;
} Host;

/* ---- what is saved ----------------------------------------------------------------------- */

static char *
save_state(const Host *self)
{
    return g_strdup_printf("host %" G_GINT64_FORMAT " %u %u safe%s%s",
                           self->recovery->claim->attempt, self->first_round, self->round,
                           self->second ? " second" : "", self->planned ? " moving" : "");
}

/* The state of an earlier attempt counts no more: this one begins with the next plan. */
static void
load_state(Host *self)
{
    const MskClaim *claim = self->recovery->claim;
    g_auto(GStrv) words = g_strsplit(claim->state != NULL ? claim->state : "", " ", 8);
    int64_t attempt = 0;
    int64_t first_round = 0;

    if (g_strv_length(words) < 4 || strcmp(words[0], "host") != 0 ||
        !msk_parse_int64(words[1], 1, INT64_MAX, &attempt) || attempt != claim->attempt ||
        !msk_parse_int64(words[2], 1, INT32_MAX, &first_round)) {
        self->first_round = self->round + 1;
        return;
    }
    self->first_round = (unsigned) first_round;
    self->second = g_strv_contains((const char *const *) words, "second");
    self->planned = g_strv_contains((const char *const *) words, "moving");
}

/* Loads what another engine has planned and begun, or this one in earlier attempts. */
static bool
load(Host *self)
{
    int64_t age_us = 0;

    self->evacuations = msk_evacuations_load(self->recovery, &age_us);
    if (self->evacuations == NULL) {
        return false;
    }
    for (unsigned i = 0; i < self->evacuations->len; i++) {
        const MskEvacuation *evacuation = g_ptr_array_index(self->evacuations, i);

        self->round = MAX(self->round, evacuation->round);
    }
    load_state(self);
    if (self->planned) {
        msk_safety_gates_take_over(&self->gates, age_us);
    }
    return true;
}

static bool
has_task(const Host *self, unsigned task)
{
    return msk_recovery_flow_has(self->recovery->tasks, task);
}

static bool
run_hooks(const Host *self, unsigned before)
{
    return msk_host_recovery_run_hooks(self->recovery, before, self->evacuations);
}

/* ---- the compute service ----------------------------------------------------------------- */

/* The change is no heartbeat, though it looks like one. Returns: whether the service is down. */
static bool
read_change(MskRecovery *recovery, const char *host)
{
    MskComputeCall call = msk_recovery_read(recovery);
    int64_t asked_us = msk_now_us();
    g_autoptr(MskComputeService) service =
        msk_compute_get_service(recovery->context->compute, &call, host, MSK_NOVA_COMPUTE, NULL);

    if (service != NULL) {
        msk_heartbeats_changed(recovery->context->heartbeats, service, asked_us);
    }
    return service != NULL && !service->up;
}

/* Changes the compute service of @host until Nova has taken that.
 * @gates: (nullable) of @host, if it has to be dead for this
 * @ret_down: (out) whether Nova takes the host for down since
 * @error: why Nova has not taken it in time; left alone when the recovery is stopped */
static bool
change_service(MskRecovery *recovery, const char *host, MskSafetyGates *gates,
               const MskServiceChange *change, bool *ret_down, GError **error)
{
    MskCompute *compute = recovery->context->compute;
    int64_t deadline_us =
        msk_now_us() + recovery->context->settings->wait_period_after_service_update_us;
    unsigned n_tries = 0;

    for (;;) {
        MskComputeCall call = {0};
        g_autoptr(GError) refusal = NULL;
        g_autoptr(MskComputeService) service = NULL;

        if (!msk_recovery_may_change(recovery, &call)) {
            return false;
        }
        service = msk_compute_get_service(compute, &call, host, MSK_NOVA_COMPUTE, &refusal);
        /* The host may have booted while Nova was away, and the change hides its heartbeats. */
        if (service != NULL && gates != NULL && !msk_safety_gates_are_fresh(gates) &&
            !(msk_safety_gates_wait(gates) && msk_recovery_may_change(recovery, &call))) {
            return false;
        }
        if (service != NULL) {
            msk_heartbeats_expect(recovery->context->heartbeats, host);
            if (msk_compute_set_service(compute, &call, service, change, &refusal)) {
                *ret_down = read_change(recovery, host);
                return true;
            }
        }
        if (msk_now_us() > deadline_us) {
            g_propagate_error(error, g_steal_pointer(&refusal));
            return false;
        }
        if (!msk_recovery_back_off(recovery, &n_tries, &call, refusal)) {
            return false;
        }
    }
}

/* Nova evacuates nothing from a host that it takes for up. */
static bool
wait_until_down(Host *self)
{
    MskRecovery *recovery = self->recovery;
    int64_t deadline_us =
        msk_now_us() + recovery->context->settings->wait_period_after_service_update_us;
    unsigned n_tries = 0;

    for (;;) {
        MskComputeCall call = msk_recovery_read(recovery);
        g_autoptr(GError) error = NULL;
        g_autoptr(MskComputeService) service = msk_compute_get_service(
            recovery->context->compute, &call, self->name, MSK_NOVA_COMPUTE, &error);

        if (service != NULL && !service->up) {
            return true;
        }
        if (msk_now_us() > deadline_us) {
            return msk_host_recovery_fail(
                self->recovery, MSK_HOST_TASK_DISABLE, "the host is not seen to be down",
                g_strdup_printf("Host '%s' was not recovered: %s", self->name,
                                service == NULL ? error->message
                                : has_task(self, MSK_HOST_TASK_DISABLE)
                                    ? "its compute service is still up"
                                    : "its compute service is still up, and the flow does "
                                      "not disable it"));
        }
        if (service != NULL ? !msk_recovery_pause(recovery, POLL_US)
                            : !msk_recovery_back_off(recovery, &n_tries, &call, error)) {
            return false;
        }
    }
}

static bool
disable_host(Host *self)
{
    const MskEngineSettings *settings = self->recovery->context->settings;
    MskServiceChange change = {.enabled = MSK_CHANGE_TO_FALSE,
                               .disabled_reason = settings->host_disable_reason,
                               .forced_down = MSK_CHANGE_TO_TRUE};
    bool is_down = false;
    g_autoptr(GError) error = NULL;

    if (!has_task(self, MSK_HOST_TASK_DISABLE)) {
        return wait_until_down(self);
    }
    msk_recovery_log(self->recovery, MSK_HOST_TASK_DISABLE, 0.0,
                     "Disabling compute service on host: '%s'", self->name);
    if (settings->dry_run) {
        return true;
    }
    if (!change_service(self->recovery, self->name, &self->gates, &change, &is_down, &error)) {
        return error != NULL &&
               msk_host_recovery_fail(
                   self->recovery, MSK_HOST_TASK_DISABLE,
                   "Nova refuses to change a compute service",
                   g_strdup_printf("Recovery of host '%s' failed: %s", self->name, error->message));
    }
    if (!is_down && !wait_until_down(self)) {
        return false;
    }
    msk_recovery_log(self->recovery, MSK_HOST_TASK_DISABLE, 1.0,
                     "Disabled compute service on host: '%s'", self->name);
    return true;
}

/* Hooks take their time: afterwards the gates are asked anew. */
static bool
wait_for_gates(Host *self)
{
    if (!msk_safety_gates_wait(&self->gates)) {
        return false;
    }
    if (!msk_hooks_due(self->recovery, MSK_HOST_TASK_DISABLE)) {
        return true;
    }
    return run_hooks(self, MSK_HOST_TASK_DISABLE) && msk_safety_gates_wait(&self->gates);
}

/* ---- the plan ---------------------------------------------------------------------------- */

/* The servers of the host. Nova leaves out, without a word, what a cell does not answer for. So a
 * host without any is asked for twice, and its compute service, which is in the same cell, in
 * between. */
static bool
list_servers(Host *self, MskHostServers *ret)
{
    MskRecovery *recovery = self->recovery;
    MskCompute *compute = recovery->context->compute;
    unsigned n_tries = 0;
    bool doubted = false;

    for (;;) {
        MskComputeCall call = msk_recovery_read(recovery);
        g_autoptr(GError) error = NULL;

        msk_host_servers_clear(ret);
        /* The migrations first: one that ends meanwhile has its server elsewhere then. */
        ret->migrations = msk_compute_list_migrations(compute, &call, self->name, &error);
        ret->read_us = msk_now_us();
        if (ret->migrations != NULL) {
            ret->servers = msk_compute_list_servers(compute, &call, self->name, &error);
        }
        if (ret->servers == NULL) {
            if (!msk_recovery_back_off(recovery, &n_tries, &call, error)) {
                return false;
            }
        } else if (ret->servers->len > 0 || doubted) {
            return true;
        } else {
            doubted = true;
            if (!wait_until_down(self)) {
                return false;
            }
        }
    }
}

/* @ret_n: (out) how many servers are to be evacuated */
static bool
plan(Host *self, unsigned *ret_n)
{
    g_auto(MskHostServers) host = {0};

    msk_recovery_log(self->recovery, MSK_HOST_TASK_PREPARE, 0.0,
                     "Preparing instances for evacuation");
    if (!list_servers(self, &host)) {
        return false;
    }
    msk_recovery_log(self->recovery, MSK_HOST_TASK_PREPARE, 0.3,
                     "Total instances running on failed host '%s' is %u", self->name,
                     host.servers->len);
    self->round++;
    *ret_n = msk_evacuations_plan(self->recovery, self->evacuations, self->round, &host);
    return true;
}

static bool
store_plan(Host *self)
{
    self->planned = true;
    g_autofree char *state = save_state(self);

    return msk_evacuations_store(self->recovery, self->name, self->evacuations, state);
}

/* ---- reserved hosts ---------------------------------------------------------------------- */

/* Adds the reserved host to the aggregates of the failed one, as far as that goes. */
static void
join_aggregates(Host *self)
{
    MskRecovery *recovery = self->recovery;
    MskCompute *compute = recovery->context->compute;
    unsigned n_tries = 0;

    for (unsigned i = 0; i < JOIN_TRIES; i++) {
        MskComputeCall call = {0};
        g_autoptr(GError) error = NULL;

        if (!msk_recovery_may_change(recovery, &call)) {
            return;
        }
        g_autoptr(GPtrArray) aggregates = msk_compute_list_aggregates(compute, &call, &error);

        for (unsigned j = 0; aggregates != NULL && j < aggregates->len; j++) {
            const MskAggregate *one = g_ptr_array_index(aggregates, j);
            g_autoptr(GError) refusal = NULL;

            if (!msk_aggregate_has_host(one, self->name) ||
                msk_aggregate_has_host(one, self->reserved)) {
                continue;
            }
            if (msk_compute_set_aggregate_host(compute, &call, one->id, self->reserved, true,
                                               &refusal)) {
                msk_recovery_log(recovery, MSK_HOST_TASK_EVACUATE, 0.3,
                                 "Added host %s to aggregate %s", self->reserved, one->name);
            } else if (error == NULL || refusal->code == MSK_ERROR_UNAVAILABLE) {
                g_clear_error(&error); /* one that is worth another try counts more */
                error = g_steal_pointer(&refusal);
            }
        }
        if (error == NULL) {
            return;
        }
        if (error->code != MSK_ERROR_UNAVAILABLE || i + 1 == JOIN_TRIES) {
            msk_recovery_log(recovery, MSK_HOST_TASK_EVACUATE, 0.2,
                             "Host %s could not be added to every aggregate: %s", self->reserved,
                             error->message);
            return;
        }
        if (!msk_recovery_back_off(recovery, &n_tries, &call, error)) {
            return;
        }
    }
}

/* Takes the newest reserved host that can be enabled. Returns: false when there is none, or the
 * recovery is over. */
static bool
take_reserved_host(Host *self)
{
    MskRecovery *recovery = self->recovery;
    MskServiceChange enable = {.enabled = MSK_CHANGE_TO_TRUE};
    bool unused = false;

    for (;;) {
        g_autofree char *refused = g_steal_pointer(&self->reserved);
        g_autoptr(GError) error = NULL;

        if (!msk_host_recovery_take_reserved(recovery, refused, &self->reserved)) {
            return false;
        }
        if (recovery->context->settings->join_aggregates) {
            join_aggregates(self);
        }
        if (change_service(recovery, self->reserved, NULL, &enable, &unused, &error)) {
            return true;
        }
        if (error == NULL ||
            !msk_host_recovery_return_reserved(recovery, self->reserved, error->message)) {
            return false;
        }
    }
}

/* ---- evacuation -------------------------------------------------------------------------- */

/* Waits until the host is known to be dead. One that lives again keeps its servers. */
static bool
host_is_dead(void *data)
{
    Host *self = data;

    g_mutex_lock(&self->lock);
    while (self->life != MSK_LIFE_DEAD && self->life != MSK_LIFE_ALIVE &&
           !msk_recovery_is_stopped(self->recovery)) {
        (void) msk_task_wait(&self->changed, &self->lock, msk_now_us() + WATCH_US);
    }
    bool dead = self->life == MSK_LIFE_DEAD;
    g_mutex_unlock(&self->lock);
    return dead && !msk_recovery_is_stopped(self->recovery);
}

static void
watch_host(void *data)
{
    Host *self = data;
    MskHostLife life = msk_safety_gates_check(&self->gates);

    g_mutex_lock(&self->lock);
    self->life = self->life == MSK_LIFE_ALIVE ? MSK_LIFE_ALIVE : life;
    g_mutex_unlock(&self->lock);
    msk_task_wake(&self->changed);
}

static void
evacuate_server(void *data, unsigned i)
{
    Host *self = data;
    MskEvacuation *evacuation = g_ptr_array_index(self->evacuations, i);

    g_mutex_lock(&self->lock);
    bool lives = self->life == MSK_LIFE_ALIVE;
    g_mutex_unlock(&self->lock);
    if ((lives && evacuation->status == MSK_EVACUATION_PENDING) ||
        evacuation->status > MSK_EVACUATION_ONGOING) {
        return;
    }
    if (evacuation->status == MSK_EVACUATION_PENDING) {
        msk_recovery_log(self->recovery, MSK_HOST_TASK_EVACUATE, 0.5,
                         "Evacuation of instance started: '%s'", evacuation->uuid);
    }
    msk_evacuate_server(&self->context, evacuation);
}

/* Whether a server may still be on the host. */
static bool
is_any_left(const Host *self)
{
    for (unsigned i = 0; i < self->evacuations->len; i++) {
        const MskEvacuation *one = g_ptr_array_index(self->evacuations, i);

        if (one->round >= self->first_round && one->status != MSK_EVACUATION_SUCCEEDED &&
            one->status != MSK_EVACUATION_IGNORED &&
            msk_evacuations_find(self->evacuations, one->uuid) == one) {
            return true;
        }
    }
    return false;
}

static bool
lives_again(Host *self)
{
    return msk_host_recovery_fail(
        self->recovery, MSK_HOST_TASK_EVACUATE, "the host lives again",
        g_strdup_printf("Host '%s' was started while it was recovered: its compute service "
                        "reports again. The instances that are left there were not "
                        "evacuated, as they may run.",
                        self->name));
}

/* The others wait until one of these has been evacuated. */
static void
mark_first(const Host *self, unsigned n_places)
{
    for (unsigned i = 0; i < self->evacuations->len; i++) {
        MskEvacuation *one = g_ptr_array_index(self->evacuations, i);

        one->goes_first = one->status <= MSK_EVACUATION_ONGOING && n_places > 0;
        n_places -= one->goes_first ? 1 : 0;
    }
}

static bool
evacuate_servers(Host *self)
{
    self->context = (MskEvacuationContext){
        .recovery = self->recovery,
        .source_host = self->name,
        .target = msk_method_takes_reserved(self->method, self->second) ? self->reserved : NULL,
        .places = &self->places,
        .host_is_dead = host_is_dead,
        .data = self,
    };
    unsigned n_places = MIN(self->recovery->context->settings->host_threads, MAX_THREADS);

    self->places.n_free = n_places;
    mark_first(self, n_places);
    self->life = msk_safety_gates_check(&self->gates);
    msk_recovery_each(self->recovery, self->evacuations->len, AHEAD * n_places, evacuate_server,
                      watch_host, self);
    if (self->life == MSK_LIFE_ALIVE && is_any_left(self)) {
        return lives_again(self);
    }
    return !msk_recovery_is_stopped(self->recovery);
}

/* Returns: (transfer full) (nullable) the uuids of the servers whose last evacuation in this
 * attempt ended so; @ret_reason: (out) (nullable) (owned by @self) why, of the first one */
static char *
servers_with(const Host *self, MskEvacuationStatus status, const char **ret_reason)
{
    g_autoptr(GString) uuids = g_string_new(NULL);

    for (unsigned i = 0; i < self->evacuations->len; i++) {
        const MskEvacuation *one = g_ptr_array_index(self->evacuations, i);

        if (one->round >= self->first_round && one->status == status &&
            msk_evacuations_find(self->evacuations, one->uuid) == one) {
            *ret_reason = uuids->len == 0 ? one->message : *ret_reason;
            g_string_append_printf(uuids, "%s%s", uuids->len > 0 ? "," : "", one->uuid);
        }
    }
    return uuids->len > 0 ? g_string_free(g_steal_pointer(&uuids), FALSE) : NULL;
}

/* Returns: (transfer full) (nullable) the servers that are left on the host. */
static char *
log_result(Host *self, char **ret_why)
{
    const char *reason = NULL;
    g_autofree char *succeeded = servers_with(self, MSK_EVACUATION_SUCCEEDED, &reason);
    char *failed = servers_with(self, MSK_EVACUATION_FAILED, &reason);

    if (succeeded != NULL) {
        msk_recovery_log(self->recovery, MSK_HOST_TASK_EVACUATE, 0.7,
                         "Successfully evacuate instances '%s' from host '%s'", succeeded,
                         self->name);
    }
    *ret_why = failed != NULL ? g_strdup(reason) : NULL;
    return failed;
}

/* One way of the method: with a reserved host, or where Nova chooses. Returns: false when the
 * recovery is over. */
static bool
evacuate_one_way(Host *self)
{
    if (!msk_method_takes_reserved(self->method, self->second) || take_reserved_host(self)) {
        return evacuate_servers(self);
    }
    if (self->recovery->ended || msk_recovery_is_stopped(self->recovery)) {
        return false;
    }
    if (self->method == MSK_METHOD_RH_PRIORITY) {
        msk_recovery_log(self->recovery, MSK_HOST_TASK_EVACUATE, 0.1,
                         "No reserved host is available, the compute service chooses the hosts");
        self->second = true;
        return evacuate_servers(self);
    }
    return msk_host_recovery_fail(self->recovery, MSK_HOST_TASK_EVACUATE,
                                  "no reserved host is available",
                                  g_strdup("No reserved_hosts available for evacuation."));
}

/* Returns: whether any server is to be evacuated. */
static bool
log_beginning(Host *self)
{
    g_autoptr(GString) uuids = g_string_new(NULL);

    for (unsigned i = 0; i < self->evacuations->len; i++) {
        const MskEvacuation *one = g_ptr_array_index(self->evacuations, i);

        if (one->status <= MSK_EVACUATION_ONGOING) {
            g_string_append_printf(uuids, "%s%s", uuids->len > 0 ? "," : "", one->uuid);
        }
    }
    if (uuids->len == 0) {
        return false;
    }
    msk_recovery_log(self->recovery, MSK_HOST_TASK_EVACUATE, 0.0,
                     "Start evacuation of instances from failed host '%s', instance uuids are: "
                     "'%s'",
                     self->name, uuids->str);
    return true;
}

/* Returns: false when the recovery is over. */
static bool
evacuate(Host *self)
{
    if (!log_beginning(self)) {
        return true;
    }
    for (;;) {
        g_autofree char *why = NULL;
        unsigned n_left = 0;

        if (!evacuate_one_way(self)) {
            return false;
        }
        g_autofree char *failed = log_result(self, &why);

        if (failed == NULL) {
            msk_recovery_log(self->recovery, MSK_HOST_TASK_EVACUATE, 1.0,
                             "Evacuation process completed!");
            return true;
        }
        if (self->second || !msk_method_has_second_way(self->method)) {
            return msk_host_recovery_fail(
                self->recovery, MSK_HOST_TASK_EVACUATE, "not every instance was evacuated",
                g_strdup_printf("Failed to evacuate instances '%s' from host '%s': %s", failed,
                                self->name, why));
        }
        msk_recovery_log(self->recovery, MSK_HOST_TASK_EVACUATE, 0.7,
                         "Failed to evacuate instances '%s' from host '%s'", failed, self->name);
        self->second = true;
        msk_recovery_log(
            self->recovery, MSK_HOST_TASK_EVACUATE, 0.7,
            self->method == MSK_METHOD_AUTO_PRIORITY
                ? "Trying the instances that are left again with a reserved host"
                : "Trying the instances that are left again on hosts of the compute service's "
                  "choice");
        if (!plan(self, &n_left) || !store_plan(self)) {
            return false;
        }
    }
}

/* ---- the recovery ------------------------------------------------------------------------ */

static bool
finish(Host *self, bool reverted, const char *reason)
{
    return msk_recovery_end(self->recovery, MSK_NOTIFICATION_FINISHED, reverted, reason, NULL);
}

static bool
is_anything_begun(const Host *self)
{
    return self->planned || self->evacuations->len > 0;
}

/* Plans the evacuation. Returns: false when the recovery is over: there may be nothing to do. */
static bool
prepare(Host *self)
{
    bool dry_run = self->recovery->context->settings->dry_run;
    unsigned n_before = self->evacuations->len;
    unsigned n = 0;

    if (!has_task(self, MSK_HOST_TASK_PREPARE)) {
        return run_hooks(self, MSK_FLOW_MAX_TASKS) &&
               finish(self, false, "the flow evacuates nothing");
    }
    if (!plan(self, &n)) {
        return false;
    }
    if (n == 0 && !is_anything_begun(self) &&
        (dry_run || !msk_hooks_due(self->recovery, MSK_FLOW_MAX_TASKS))) {
        return finish(self, true, "skipped: no instance has to be evacuated");
    }
    if (dry_run) {
        g_ptr_array_set_size(self->evacuations, (int) n_before);
        msk_recovery_log(self->recovery, MSK_HOST_TASK_EVACUATE, 1.0,
                         "Dry run: nothing was changed and nothing evacuated");
        return finish(self, true, "a dry run: nothing was evacuated");
    }
    if (!has_task(self, MSK_HOST_TASK_EVACUATE)) {
        g_ptr_array_set_size(self->evacuations, (int) n_before);
        return run_hooks(self, MSK_FLOW_MAX_TASKS) &&
               finish(self, false, "the flow evacuates nothing");
    }
    return store_plan(self) && run_hooks(self, MSK_HOST_TASK_EVACUATE);
}

/* Whether an engine before this one has requested all evacuations. They go on, also when the host
 * lives again. */
static bool
is_all_requested(const Host *self)
{
    MskRecovery *recovery = self->recovery;
    MskComputeCall call = msk_recovery_read(recovery);
    g_auto(MskHostServers) host = {0};

    if (!self->planned) {
        return false;
    }
    host.migrations =
        msk_compute_list_migrations(recovery->context->compute, &call, self->name, NULL);
    host.servers = msk_compute_list_servers(recovery->context->compute, &call, self->name, NULL);
    return host.migrations != NULL && host.servers != NULL &&
           msk_evacuations_are_requested(self->evacuations, self->first_round, &host);
}

static void
recover(Host *self)
{
    if (msk_recovery_host_is_back(self->recovery)) {
        (void) msk_host_recovery_end_back(self->recovery);
        return;
    }
    if (!msk_host_recovery_put_on_maintenance(self->recovery) ||
        !msk_host_recovery_begin(self->recovery) || !load(self)) {
        return;
    }
    bool ready = is_all_requested(self)
                     ? run_hooks(self, MSK_HOST_TASK_EVACUATE)
                     : wait_for_gates(self) && disable_host(self) &&
                           run_hooks(self, MSK_HOST_TASK_PREPARE) && prepare(self);

    if (ready && evacuate(self) && run_hooks(self, MSK_FLOW_MAX_TASKS)) {
        (void) finish(self, false, "every instance was evacuated");
    }
}

/* Gives back the locks that Nova refused to give back before, and those that an engine before this
 * one has left. Returns: false when another engine has to do it. */
static bool
unlock_rest(const Host *self)
{
    int64_t deadline_us = msk_now_us() + UNLOCK_US;
    bool stopped = false;

    for (unsigned i = 0; i < self->evacuations->len; i++) {
        MskEvacuation *one = g_ptr_array_index(self->evacuations, i);

        while (!msk_evacuation_unlock(self->recovery, one)) {
            stopped = msk_recovery_is_stopped(self->recovery);
            if (msk_now_us() > deadline_us || stopped) {
                log_warning("Notification %s: instance %s is left locked",
                            self->recovery->claim->notification->uuid, one->uuid);
                break;
            }
        }
    }
    return !stopped;
}

void
msk_recover_nova_host(MskRecovery *recovery)
{
    Host self = {.recovery = recovery,
                 .name = recovery->host->name,
                 .method = msk_recovery_method(recovery->host),
                 .gates = {.recovery = recovery},
                 .first_round = 1};

    g_mutex_init(&self.lock);
    g_cond_init(&self.changed);
    g_mutex_init(&self.places.lock);
    g_cond_init(&self.places.freed);
    recover(&self);
    if (self.evacuations != NULL && !unlock_rest(&self)) {
        recovery->ended = false;
    }
    g_clear_pointer(&self.evacuations, g_ptr_array_unref);
    g_free(self.reserved);
    g_mutex_clear(&self.lock);
    g_cond_clear(&self.changed);
    g_mutex_clear(&self.places.lock);
    g_cond_clear(&self.places.freed);
}
