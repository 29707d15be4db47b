/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/nova/nova_survey.h"

#include "base/error.h"
#include "compute/nova_client.h"
#include "engine/nova/evacuation_step.h"
#include "engine/nova/nova_move.h"
#include "engine/nova/nova_state.h"
#include "engine/nova/refusals.h"
#include "engine/plan/instance_rules.h"
#include "engine/settings/time_limits.h"

#define DEFAULT_ZONE "nova" /* of hosts that no aggregate gives one */
#define FIRST_HOSTS  32u    /* whose room a recovery reads before it plans for the first time */
#define MANY_HOSTS   100u

/* ---- instances --------------------------------------------------------------------------- */

/* Returns: how many of its last actions are evacuations. If that is not known, it is better
 * evacuated than forgotten. */
static unsigned
count_last_evacuations(MskCompute *compute, const MskComputeCall *listing, const MskServer *server)
{
    MskComputeCall call = {.request_id = listing->request_id};
    g_autoptr(GPtrArray) actions = msk_compute_list_actions(compute, &call, server->uuid, NULL);
    unsigned n = 0;

    for (unsigned i = 0; actions != NULL && i < actions->len; i++) {
        const MskServerAction *action = g_ptr_array_index(actions, i);
        bool is_evacuation = g_strcmp0(action->name, "evacuate") == 0;

        if (is_evacuation && (n == 0 || action->failed)) {
            n++;
        } else if (g_strcmp0(action->name, "lock") != 0 && g_strcmp0(action->name, "unlock") != 0) {
            return n;
        }
    }
    return MAX(n, 1);
}

static MskReason
doubt_of(const MskServerDemands *demands)
{
    return demands->passthrough ? MSK_REASON_PASSTHROUGH
           : demands->numa      ? MSK_REASON_NUMA
           : demands->filters   ? MSK_REASON_FILTERS
                                : MSK_REASON_NONE;
}

/* Its needs are those of its flavor, until Placement has told the true ones.
 * @record: (transfer full) */
static MskInstance *
new_instance(const MskInstanceRules *rules, MskNovaRecord *record, unsigned n_failed_moves)
{
    const MskServer *server = record->server;
    bool by_move = n_failed_moves > 0;
    int64_t memory_mib = (int64_t) MIN(server->memory_mib, G_MAXINT32);
    MskInstance instance = {
        .uuid = server->uuid,
        .name = server->name,
        .size = (uint64_t) server->vcpus * 1024 + server->memory_mib,
        .should_run = (by_move && server->power_state != MSK_POWER_OFF) ||
                      (msk_server_wanted(server, MSK_WANTED_UNKNOWN) == MSK_WANTED_RUNNING &&
                       !msk_server_is_off_in_snapshot(server)),
        .n_setbacks = n_failed_moves / MSK_FAILURES_PER_SETBACK,
        .error = by_move                            ? MSK_IN_ERROR_BY_MOVE
                 : server->vm_state == MSK_VM_ERROR ? MSK_IN_ERROR
                                                    : MSK_NOT_IN_ERROR,
        .disk_loss = server->has_image_disk       ? MSK_DISK_FROM_IMAGE
                     : server->has_ephemeral_disk ? MSK_DISK_EPHEMERAL
                                                  : MSK_DISK_KEPT,
        .obstacle = msk_refusal_foresee(server, MSK_REFUSES_EVACUATION),
        .restart_obstacle = msk_refusal_foresee(server, MSK_REFUSES_START),
        .doubt = doubt_of(&server->demands),
        .is_leaving = msk_nova_record_may_be_leaving(record) || msk_server_is_being_deleted(server),
        .changed_us = server->updated_us,
        .needs.of = {[MSK_AMOUNT_MEMORY_MIB] = memory_mib, [MSK_AMOUNT_VCPUS] = server->vcpus},
        .is_pin_known = server->is_pin_known,
        .zone = server->pinned_zone,
        .record = record,
        .free_record = (GDestroyNotify) msk_nova_record_free,
    };

    msk_instance_rules_apply(rules, server, &instance);
    return g_memdup2(&instance, sizeof instance);
}

static GPtrArray *
new_instances(void)
{
    return g_ptr_array_new_with_free_func((GDestroyNotify) msk_instance_free);
}

/* The two lists of a host, which are read side by side. */
typedef struct {
    MskCompute *compute;
    const char *host;
    MskComputeCall calls[2];
    GError *errors[2];
    GPtrArray *migrations;
    GPtrArray *servers;
} HostLists;

static void
list_migrations(void *data)
{
    HostLists *self = data;

    self->migrations =
        msk_compute_list_migrations(self->compute, &self->calls[0], self->host, &self->errors[0]);
}

static void
list_servers(void *data)
{
    HostLists *self = data;

    self->servers =
        msk_compute_list_servers(self->compute, &self->calls[1], self->host, &self->errors[1]);
}

/* Whether an evacuation of the server has succeeded, perhaps after the server was listed. */
static bool
may_have_left(const MskServer *server, const GPtrArray *migrations)
{
    for (unsigned i = 0; i < migrations->len; i++) {
        const MskMigration *one = g_ptr_array_index(migrations, i);

        if (one->state == MSK_MIGRATION_DONE && g_str_equal(one->instance_uuid, server->uuid)) {
            return true;
        }
    }
    return false;
}

GPtrArray *
msk_nova_instances(const MskRecoveryContext *context, MskComputeCall *call, const char *host,
                   GError **error)
{
    g_auto(MskInstanceRules) rules = msk_instance_rules(context->settings);
    HostLists lists = {.compute = context->compute, .host = host, .calls = {*call, *call}};
    int64_t read_us = msk_now_us();

    (void) msk_task_beside(list_migrations, list_servers, &lists, 0); /* both run */
    g_autoptr(GPtrArray) migrations = lists.migrations;
    g_autoptr(GPtrArray) servers = lists.servers;

    if (migrations == NULL || servers == NULL) {
        unsigned failed = migrations == NULL ? 0 : 1;

        *call = lists.calls[failed];
        g_propagate_error(error, lists.errors[failed]);
        g_clear_error(&lists.errors[1 - failed]);
        return NULL;
    }
    GPtrArray *instances = new_instances();

    for (unsigned i = 0; i < servers->len; i++) {
        const MskServer *server = g_ptr_array_index(servers, i);
        unsigned n_failed_moves = server->vm_state == MSK_VM_ERROR
                                      ? count_last_evacuations(context->compute, call, server)
                                      : 0;

        /* Its move reads a record again that is as old as this. */
        int64_t age_us = may_have_left(server, migrations) ? MSK_DECISION_LIFETIME_US : 0;

        g_ptr_array_add(instances,
                        new_instance(&rules,
                                     msk_nova_record_new(server, migrations, read_us - age_us),
                                     n_failed_moves));
    }
    return instances;
}

static bool
list_all_instances(const MskRecoveryContext *context, MskSurvey *survey, GError **error)
{
    g_auto(MskInstanceRules) rules = msk_instance_rules(context->settings);
    g_autoptr(GPtrArray) servers =
        msk_compute_list_servers(context->compute, &survey->call, NULL, error);

    for (unsigned i = servers != NULL ? servers->len : 0; i > 0; i--) {
        const MskServer *server = g_ptr_array_index(servers, i - 1);

        if (server->host != NULL && server->vm_state != MSK_VM_DELETED) {
            MskTarget *host = msk_survey_host(survey, server->host);
            MskNovaRecord *record = g_new0(MskNovaRecord, 1);

            record->server = g_ptr_array_steal_index_fast(servers, i - 1);
            host->instances = host->instances != NULL ? host->instances : new_instances();
            g_ptr_array_add(host->instances, new_instance(&rules, record, false));
        }
    }
    return servers != NULL;
}

/* One query for each of several objects, side by side. */
typedef struct {
    const MskRecoveryContext *context;
    MskCompute *compute;
    const char *request_id; /* (nullable) */
    int64_t until_us;       /* 0: none */
    GPtrArray *objects;
    GMutex lock;
    GError *error; /* (nullable) the first one */
} Queries;

/* @error: (transfer full) (nullable) Returns: whether no query has failed so far. */
static bool
note_result(Queries *self, GError *error)
{
    g_mutex_lock(&self->lock);
    if (self->error == NULL) {
        self->error = g_steal_pointer(&error);
    }
    bool is_good = self->error == NULL;

    g_mutex_unlock(&self->lock);
    g_clear_error(&error);
    return is_good;
}

static bool
run_queries(Queries *self, void (*query)(void *data, unsigned i), GError **error)
{
    g_mutex_init(&self->lock);
    msk_task_each(self->objects->len, MSK_SURVEY_THREADS, query, self);
    g_mutex_clear(&self->lock);
    if (self->error != NULL) {
        g_propagate_error(error, g_steal_pointer(&self->error));
        return false;
    }
    return true;
}

static void
query_instances(void *data, unsigned i)
{
    Queries *self = data;
    MskTarget *host = g_ptr_array_index(self->objects, i);
    MskComputeCall call = {.request_id = self->request_id};
    GError *error = NULL;

    if (host->instances == NULL && note_result(self, NULL)) {
        host->instances = msk_nova_instances(self->context, &call, host->name, &error);
        (void) note_result(self, error); /* the next query asks */
    }
}

/* A recovery has listed its own host, and goes on without the others. */
static bool
list_failed_instances(const MskRecoveryContext *context, MskSurvey *survey, GError **error)
{
    g_autoptr(GPtrArray) failed = msk_survey_failed(survey);
    Queries queries = {
        .context = context, .request_id = survey->call.request_id, .objects = failed};
    g_autoptr(GError) reason = NULL;

    if (run_queries(&queries, query_instances, &reason)) {
        return true;
    }
    if (survey->scope != MSK_SURVEY_RECOVERY) {
        g_propagate_error(error, g_steal_pointer(&reason));
        return false;
    }
    msk_survey_add_gap(survey, "the instances of another failed host", reason);
    return true;
}

static void
query_share(void *data, unsigned i)
{
    Queries *self = data;
    MskInstance *instance = g_ptr_array_index(self->objects, i);
    MskServer *server = ((MskNovaRecord *) instance->record)->server;
    GError *error = NULL;

    if (instance->obstacle == MSK_REASON_NONE && note_result(self, NULL)) {
        (void) msk_compute_has_share(self->compute, NULL, server->uuid, &server->has_share, &error);
        (void) note_result(self, error); /* the next query asks */
        instance->obstacle = msk_refusal_foresee(server, MSK_REFUSES_EVACUATION);
    }
}

/* That takes a query for each instance, which is too much for a whole cloud. A recovery has the
 * same answer sooner from its request. */
static void
read_shares(MskCompute *compute, MskSurvey *survey)
{
    g_autoptr(GPtrArray) failed = msk_survey_failed(survey);
    g_autoptr(GPtrArray) instances = g_ptr_array_new();
    Queries queries = {.compute = compute, .objects = instances};
    g_autoptr(GError) error = NULL;

    for (unsigned i = 0; i < failed->len; i++) {
        g_ptr_array_extend(instances, ((MskTarget *) failed->pdata[i])->instances, NULL, NULL);
    }
    if (!run_queries(&queries, query_share, &error)) {
        msk_survey_add_gap(survey,
                           error->code == MSK_ERROR_DENIED
                               ? "which instances have Manila shares, unless Nova's policy allows "
                                 "os_compute_api:os-server-shares:index"
                               : "which instances have Manila shares",
                           error);
    }
}

/* ---- hosts ------------------------------------------------------------------------------- */

/* Without this list no plan keeps the members of a group apart, so a quick failure is retried. */
static GPtrArray *
list_for_recovery(const MskRecoveryContext *context, MskSurvey *survey, GError **error)
{
    MskHeartbeats *heartbeats = msk_nova_state(context)->heartbeats;
    int64_t began_us = msk_now_us();
    GPtrArray *services = msk_heartbeats_list(heartbeats, context->compute, &survey->call, error);

    if (services != NULL || msk_now_us() - began_us > MSK_SLOW_LIST_US) {
        return services;
    }
    g_clear_error(error);
    return msk_heartbeats_list(heartbeats, context->compute, &survey->call, error);
}

/* Nova leaves out the services of a cell that does not answer, so a recovery tries a reserved host
 * that is not listed. */
static bool
read_services(const MskRecoveryContext *context, MskSurvey *survey, GError **error)
{
    bool joins = msk_engine_settings_host(context->settings, NULL, 0).join_aggregates;
    g_autoptr(GPtrArray) services =
        survey->scope <= MSK_SURVEY_RECOVERY
            ? list_for_recovery(context, survey, error)
            : msk_compute_list_services(context->compute, &survey->call, MSK_NOVA_COMPUTE, error);

    for (unsigned i = 0; i < survey->cloud.hosts->len; i++) {
        MskTarget *host = g_ptr_array_index(survey->cloud.hosts, i);

        host->is_reachable = survey->scope <= MSK_SURVEY_RECOVERY;
        host->is_unlisted = true;
    }
    for (unsigned i = 0; services != NULL && i < services->len; i++) {
        const MskComputeService *service = g_ptr_array_index(services, i);

        if (!g_str_equal(service->binary, MSK_NOVA_COMPUTE)) {
            continue;
        }
        MskTarget *host = msk_survey_host(survey, service->host);

        g_free(host->zone);
        host->zone = g_strdup(service->zone);
        host->joins_any_zone = joins && g_strcmp0(service->zone, DEFAULT_ZONE) == 0;
        host->is_unlisted = false;
        host->is_reachable = service->up;
        host->is_disabled = !service->enabled;
        host->is_usable = service->up && service->enabled && !host->is_suspected;
    }
    return services != NULL;
}

/* Returns: the time limit of the next request; 0 for the usual one. */
static int64_t
time_left(int64_t until_us)
{
    return until_us != 0 ? MAX(until_us - msk_now_us(), 1) : 0;
}

/* ---- zones and server groups ------------------------------------------------------------- */

typedef struct {
    MskInstance *instance;
    MskTarget *host;
} Listed;

/* Returns: (transfer full) uuid to Listed. */
static GHashTable *
index_instances(const MskSurvey *survey)
{
    GHashTable *listed = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, g_free);

    for (unsigned i = 0; i < survey->cloud.hosts->len; i++) {
        MskTarget *host = g_ptr_array_index(survey->cloud.hosts, i);

        for (unsigned k = 0; host->instances != NULL && k < host->instances->len; k++) {
            Listed one = {g_ptr_array_index(host->instances, k), host};
            const MskNovaRecord *record = one.instance->record;

            g_hash_table_insert(listed, record->server->uuid, g_memdup2(&one, sizeof one));
        }
    }
    return listed;
}

static bool
has_zone(const GPtrArray *aggregates, const char *zone)
{
    for (unsigned i = 0; i < aggregates->len; i++) {
        if (g_strcmp0(((const MskAggregate *) aggregates->pdata[i])->zone, zone) == 0) {
            return true;
        }
    }
    return false;
}

/* Every Nova that tells of pins enforces them by the zone's aggregates alone. So an instance that
 * is pinned to a zone without any, such as the default one, can go anywhere. */
static void
check_pins(MskCompute *compute, MskSurvey *survey)
{
    MskComputeCall call = {.request_id = survey->call.request_id};
    g_autoptr(GHashTable) listed = index_instances(survey);
    g_autoptr(GPtrArray) aggregates = NULL;
    g_autoptr(GError) error = NULL;
    GHashTableIter iter;
    void *value = NULL;

    g_hash_table_iter_init(&iter, listed);
    while (g_hash_table_iter_next(&iter, NULL, &value)) {
        MskInstance *instance = ((const Listed *) value)->instance;

        if (instance->zone != NULL && aggregates == NULL && error == NULL) {
            aggregates = msk_compute_list_aggregates(compute, &call, &error);
        }
        if (instance->zone != NULL &&
            (aggregates == NULL || !has_zone(aggregates, instance->zone))) {
            instance->is_pin_known = aggregates != NULL;
            instance->zone = NULL;
        }
    }
    if (error != NULL) {
        msk_survey_add_gap(survey, "the aggregates of the availability zones", error);
    }
}

static bool
has_listed_member(const MskServerGroup *group, GHashTable *listed)
{
    for (unsigned i = 0; i < group->members->len; i++) {
        if (g_hash_table_contains(listed, g_ptr_array_index(group->members, i))) {
            return true;
        }
    }
    return false;
}

/* One that is not on a failed host. */
static void
add_other_member(MskCompute *compute, MskSurvey *survey, MskGroup *group, const char *uuid)
{
    MskComputeCall call = {.request_id = survey->call.request_id};
    g_autoptr(GError) error = NULL;
    g_autoptr(MskServer) server =
        msk_compute_get_server(compute, &call, &(MskServerRef){.uuid = uuid}, &error);

    if (server != NULL && server->host != NULL && server->vm_state != MSK_VM_DELETED) {
        msk_group_add(group, uuid, NULL, msk_survey_host(survey, server->host));
    } else if (server == NULL && error->code != MSK_ERROR_NOT_FOUND) {
        group->is_incomplete = true;
        msk_survey_add_gap(survey, "the host of a member of a server group", error);
    }
}

static void
read_groups(MskCompute *compute, MskSurvey *survey)
{
    MskComputeCall call = {.request_id = survey->call.request_id};
    g_autoptr(GHashTable) listed = index_instances(survey);
    g_autoptr(GError) error = NULL;
    g_autofree void **uuids = g_hash_table_get_keys_as_array(listed, NULL);
    g_autoptr(GPtrArray) groups = msk_compute_list_server_groups(
        compute, &call, (const char *const *) uuids, time_left(survey->until_us), &error);

    /* Without them two members can go to one host, which then leaves one of them in error. */
    if (g_error_matches(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE) && call.retry_after_s == 0 &&
        msk_now_us() < survey->until_us) {
        g_clear_error(&error);
        groups = msk_compute_list_server_groups(compute, &call, (const char *const *) uuids,
                                                time_left(survey->until_us), &error);
    }
    if (groups == NULL) {
        msk_survey_add_gap(survey, "the server groups", error);
        return;
    }
    for (unsigned i = 0; i < groups->len; i++) {
        const MskServerGroup *found = g_ptr_array_index(groups, i);

        if (found->policy == MSK_GROUP_SOFT || !has_listed_member(found, listed)) {
            continue;
        }
        MskGroup *group =
            msk_survey_add_group(survey, found->name, found->policy, found->max_per_host);

        for (unsigned k = 0; k < found->members->len; k++) {
            const char *uuid = g_ptr_array_index(found->members, k);
            const Listed *member = g_hash_table_lookup(listed, uuid);

            if (member != NULL) {
                msk_group_add(group, uuid, member->instance, member->host);
            } else if (survey->until_us != 0 && msk_now_us() >= survey->until_us) {
                group->is_incomplete = true;
            } else if (survey->scope != MSK_SURVEY_ALL) {
                add_other_member(compute, survey, group, uuid);
            }
        }
    }
}

/* ---- room -------------------------------------------------------------------------------- */

static void
query_room(void *data, unsigned i)
{
    Queries *self = data;
    MskComputeCall call = {.request_id = self->request_id};
    GError *error = NULL;

    if (note_result(self, NULL) &&
        !msk_compute_read_room(self->compute, &call, g_ptr_array_index(self->objects, i),
                               time_left(self->until_us), &error)) {
        (void) note_result(self, error); /* the next query asks */
    }
}

GPtrArray *
msk_nova_read_placement(MskCompute *compute, GError **error)
{
    g_autoptr(GPtrArray) all = msk_compute_list_hypervisors(compute, NULL, 0, error);
    Queries queries = {.compute = compute, .objects = all};

    return all != NULL && run_queries(&queries, query_room, error) ? g_steal_pointer(&all) : NULL;
}

/* An instance that has room on another host is on its way there, and counts only once. */
static void
add_allocations(const MskHypervisor *hypervisor, const MskTarget *host, GHashTable *listed)
{
    GHashTableIter iter;
    void *uuid = NULL;
    void *taken = NULL;

    g_hash_table_iter_init(&iter, hypervisor->taken);
    while (g_hash_table_iter_next(&iter, &uuid, &taken)) {
        const Listed *one = g_hash_table_lookup(listed, uuid);

        if (one != NULL && one->host == host) {
            one->instance->needs = *(const MskAmounts *) taken;
            one->instance->is_exact = true;
        } else if (one != NULL && one->host->is_failed && !host->is_failed) {
            one->instance->is_leaving = true;
        }
    }
}

void
msk_nova_add_placement(MskSurvey *survey, const GPtrArray *hypervisors)
{
    g_autoptr(GHashTable) listed = index_instances(survey);

    for (unsigned i = 0; i < hypervisors->len; i++) {
        const MskHypervisor *hypervisor = g_ptr_array_index(hypervisors, i);
        MskTarget *host = g_hash_table_lookup(survey->by_name, hypervisor->host);

        if (host != NULL && hypervisor->is_read && !host->is_room_known) {
            host->is_room_known = !hypervisor->is_partial;
            host->free = hypervisor->free;
            host->most = hypervisor->most;
            add_allocations(hypervisor, host, listed);
        }
    }
}

static bool
relies_on_unknown_room(const MskSurvey *survey)
{
    g_autoptr(GArray) verdicts = msk_survey_plan(survey);

    for (unsigned i = 0; i < verdicts->len; i++) {
        const MskTarget *target = g_array_index(verdicts, MskVerdict, i).target;

        if (target != NULL && !target->is_room_known) {
            return true;
        }
    }
    return false;
}

/* Returns: (transfer container) the unread hypervisors of all failed hosts, and of @n others.
 * @by_records: Nova has not said yet which hosts are usable. */
static GPtrArray *
choose_unread(const MskSurvey *survey, const GPtrArray *hypervisors, unsigned n, bool by_records)
{
    GPtrArray *chosen = g_ptr_array_new();
    unsigned n_others = 0;

    for (unsigned i = 0; i < hypervisors->len; i++) {
        MskHypervisor *hypervisor = g_ptr_array_index(hypervisors, i);
        const MskTarget *host = g_hash_table_lookup(survey->by_name, hypervisor->host);

        if (host == NULL || host->is_room_known || hypervisor->is_read) {
            continue;
        }
        bool is_usable = by_records ? host->is_in_service : host->is_usable;

        if (host->instances != NULL || ((is_usable || host->is_reserved) && n_others++ < n)) {
            g_ptr_array_add(chosen, hypervisor);
        }
    }
    return chosen;
}

static void
store_hypervisors(const MskJob *job)
{
    MskNovaState *state = msk_nova_state(job->context);
    /* Without them a recovery asks for itself, and logs the failure. */
    GPtrArray *all = msk_compute_list_hypervisors(job->context->compute, NULL, 0, NULL);

    g_mutex_lock(&state->lock);
    g_clear_pointer(&state->hypervisors, g_ptr_array_unref);
    state->hypervisors = all;
    g_mutex_unlock(&state->lock);
}

void
msk_nova_remember_hypervisors(const MskRecoveryContext *context, MskJobs *jobs)
{
    if (msk_heartbeats_count(msk_nova_state(context)->heartbeats) > MANY_HOSTS &&
        msk_jobs_is_due(jobs, "hypervisors", MSK_HYPERVISORS_AGE_US)) {
        msk_jobs_start(jobs, "hypervisors", store_hypervisors, NULL, NULL);
    }
}

/* Returns: (transfer full) (nullable) (element-type MskHypervisor) */
static GPtrArray *
recall_hypervisors(MskNovaState *state)
{
    GPtrArray *copy = NULL;

    g_mutex_lock(&state->lock);
    if (state->hypervisors != NULL) {
        copy = g_ptr_array_new_with_free_func((GDestroyNotify) msk_hypervisor_free);
        for (unsigned i = 0; i < state->hypervisors->len; i++) {
            const MskHypervisor *one = g_ptr_array_index(state->hypervisors, i);

            g_ptr_array_add(copy, msk_hypervisor_new(one->host, one->id));
        }
    }
    g_mutex_unlock(&state->lock);
    return copy;
}

static const char *
host_of_hypervisor(const GPtrArray *hypervisors, const char *id)
{
    for (unsigned i = 0; i < hypervisors->len; i++) {
        const MskHypervisor *one = g_ptr_array_index(hypervisors, i);

        if (g_strcmp0(one->id, id) == 0) {
            return one->host;
        }
    }
    return "";
}

GPtrArray *
msk_nova_allocated_hosts(const MskRecoveryContext *context, MskComputeCall *call, const char *uuid,
                         GError **error)
{
    g_autoptr(GPtrArray) all = recall_hypervisors(msk_nova_state(context));

    if (all == NULL) {
        all = msk_compute_list_hypervisors(context->compute, call, 0, error);
    }
    g_autoptr(GPtrArray) ids =
        all != NULL ? msk_compute_list_allocated(context->compute, call, uuid, error) : NULL;
    GPtrArray *hosts = ids != NULL ? g_ptr_array_new_with_free_func(g_free) : NULL;

    for (unsigned i = 0; ids != NULL && i < ids->len; i++) {
        g_ptr_array_add(hosts, g_strdup(host_of_hypervisor(all, g_ptr_array_index(ids, i))));
    }
    return hosts;
}

/* What Nova says fills the survey in. The hypervisors are read beside that, and added afterwards.
 */
typedef struct {
    const MskRecoveryContext *context;
    MskSurvey *survey;
    const char *request_id; /* (nullable) */
    GError *error;          /* (nullable) without which there is no survey */
    GPtrArray *hypervisors; /* (nullable) MskHypervisor */
    GPtrArray *first;       /* (nullable) those of them that are read beside Nova's lists */
    GError *room_error;     /* (nullable) */
} Reading;

static bool
read_room_of(Reading *self, GPtrArray *hypervisors)
{
    Queries queries = {.compute = self->context->compute,
                       .request_id = self->request_id,
                       .until_us = self->survey->until_us,
                       .objects = hypervisors};

    return run_queries(&queries, query_room, &self->room_error);
}

static void
read_hypervisors(void *data)
{
    Reading *self = data;
    MskComputeCall call = {.request_id = self->request_id};

    if (self->first != NULL) {
        (void) read_room_of(self, self->first); /* it notes the error */
        return;
    }
    if (self->survey->scope == MSK_SURVEY_RECOVERY &&
        msk_heartbeats_took_us(msk_nova_state(self->context)->heartbeats) > MSK_SURVEY_US) {
        g_set_error_literal(&self->room_error, MSK_ERROR, MSK_ERROR_UNAVAILABLE,
                            "Nova's lists take too long, as they do while a cell hangs");
        return;
    }
    self->hypervisors = msk_compute_list_hypervisors(
        self->context->compute, &call, time_left(self->survey->until_us), &self->room_error);
    if (self->hypervisors != NULL && self->hypervisors->len <= FIRST_HOSTS) {
        (void) read_room_of(self, self->hypervisors); /* it notes the error */
    }
}

/* Each host takes two requests. So in a large cloud a recovery reads more and more hosts, until
 * their room is enough or all are read. */
static void
add_room(Reading *self)
{
    MskSurvey *survey = self->survey;
    unsigned n = survey->scope != MSK_SURVEY_RECOVERY ? UINT_MAX
                 : self->first == NULL                ? FIRST_HOSTS
                                                      : 0;

    msk_nova_add_placement(survey, self->hypervisors);
    for (bool goes_on = self->room_error == NULL; goes_on; n = MAX(2 * n, FIRST_HOSTS)) {
        g_autoptr(GPtrArray) next = choose_unread(survey, self->hypervisors, n, false);

        goes_on = read_room_of(self, next);
        msk_nova_add_placement(survey, next);
        goes_on = goes_on && next->len >= n && relies_on_unknown_room(survey);
    }
}

static void
read_nova(void *data)
{
    Reading *self = data;
    const MskRecoveryContext *context = self->context;
    MskSurvey *survey = self->survey;

    if (!read_services(context, survey, &self->error) || survey->scope == MSK_SURVEY_HOSTS) {
        return;
    }
    if (survey->scope == MSK_SURVEY_ALL ? !list_all_instances(context, survey, &self->error)
                                        : !list_failed_instances(context, survey, &self->error)) {
        return;
    }
    if (survey->scope == MSK_SURVEY_FAILED) {
        read_shares(context->compute, survey);
    }
    check_pins(context->compute, survey);
    read_groups(context->compute, survey);
}

bool
msk_nova_survey(const MskRecoveryContext *context, MskSurvey *survey, GError **error)
{
    Reading self = {.context = context, .survey = survey, .request_id = survey->call.request_id};

    if (survey->scope == MSK_SURVEY_HOSTS || survey->skips_placement) {
        read_nova(&self);
    } else {
        if (survey->scope == MSK_SURVEY_RECOVERY) {
            self.hypervisors = recall_hypervisors(msk_nova_state(context));
        }
        if (self.hypervisors != NULL) {
            self.first = choose_unread(survey, self.hypervisors, FIRST_HOSTS, true);
        }
        (void) msk_task_beside(read_nova, read_hypervisors, &self, 0); /* both run */
    }
    if (self.error == NULL && self.hypervisors != NULL) {
        add_room(&self);
    }
    if (self.error == NULL && self.room_error != NULL) {
        msk_survey_add_gap(survey, "the room on the hosts", self.room_error);
    }
    g_clear_pointer(&self.first, g_ptr_array_unref);
    g_clear_pointer(&self.hypervisors, g_ptr_array_unref);
    g_clear_error(&self.room_error);
    if (self.error != NULL) {
        g_propagate_error(error, self.error);
    }
    return self.error == NULL;
}
