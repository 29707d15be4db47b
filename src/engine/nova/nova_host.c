/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/nova/nova_host.h"

#include "engine/core/time_limits.h"
#include "engine/nova/compute_service.h"
#include "engine/nova/nova_move.h"
#include "engine/nova/nova_state.h"

static void *
open_state(MskCompute *compute)
{
    MskNovaState *self = g_new0(MskNovaState, 1);

    self->heartbeats = msk_heartbeats_new();
    self->poller = msk_server_poller_new(compute);
    return self;
}

static void
close_state(void *data)
{
    MskNovaState *self = data;

    msk_heartbeats_free(self->heartbeats);
    msk_server_poller_free(self->poller);
    g_free(self);
}

/* ---- liveness ---------------------------------------------------------------------------- */

/* Operators learn of a problem with Nova or the engine's account before a host fails. And when one
 * does, the engine has a token that Nova knows. */
static void
check_nova(const MskJob *job)
{
    MskNovaState *self = msk_nova_state(job->context);

    self->is_failing = !msk_heartbeats_refresh(self->heartbeats, job->context->compute, 0);
}

static void
start_jobs(const MskRecoveryContext *context, MskJobs *jobs)
{
    if (msk_jobs_is_due(jobs, "Nova",
                        msk_nova_state(context)->is_failing ? MSK_CHECK_NOVA_AGAIN_US
                                                            : MSK_CHECK_NOVA_US)) {
        msk_jobs_start(jobs, "Nova", check_nova, NULL, NULL);
    }
}

static MskLife
liveness(const MskRecoveryContext *context, const char *host, int64_t max_age_us)
{
    MskHeartbeats *heartbeats = msk_nova_state(context)->heartbeats;
    MskHostSettings settings = msk_engine_settings_host(context->settings, NULL, 0);

    if (!msk_heartbeats_refresh(heartbeats, context->compute, max_age_us)) {
        return (MskLife){.verdict = MSK_LIFE_UNREACHABLE,
                         .reason = "Nova does not answer the request for its compute services"};
    }
    return msk_heartbeats_judge(heartbeats, host, settings.heartbeat_age_us, msk_now_us());
}

/* ---- instances and targets --------------------------------------------------------------- */

/* Returns: true if that is not known: better evacuated than forgotten. */
static bool
was_evacuated_last(const MskRecoveryContext *context, const MskComputeCall *listing,
                   const MskServer *server)
{
    MskComputeCall call = {.request_id = listing->request_id};
    g_autoptr(GPtrArray) actions =
        msk_compute_list_actions(context->compute, &call, server->uuid, NULL);

    for (unsigned i = 0; actions != NULL && i < actions->len; i++) {
        const char *name = ((const MskServerAction *) g_ptr_array_index(actions, i))->name;

        if (g_strcmp0(name, "lock") != 0 && g_strcmp0(name, "unlock") != 0) {
            return g_strcmp0(name, "evacuate") == 0;
        }
    }
    return true;
}

static GPtrArray *
list_instances(const MskRecoveryContext *context, MskComputeCall *call, const char *host,
               GError **error)
{
    MskHostSettings settings = msk_engine_settings_host(context->settings, NULL, 0);
    /* The migrations first: one that ends meanwhile has its server elsewhere then. */
    g_autoptr(GPtrArray) migrations =
        msk_compute_list_migrations(context->compute, call, host, error);
    int64_t read_us = msk_now_us();
    g_autoptr(GPtrArray) servers =
        migrations != NULL ? msk_compute_list_servers(context->compute, call, host, error) : NULL;

    if (servers == NULL) {
        return NULL;
    }
    GPtrArray *instances = g_ptr_array_new_with_free_func((GDestroyNotify) msk_instance_free);

    for (unsigned i = 0; i < servers->len; i++) {
        MskNovaRecord *record =
            msk_nova_record_new(g_ptr_array_index(servers, i), migrations, read_us);
        const MskServer *server = record->server;
        MskInstance instance = {
            .uuid = server->uuid,
            .name = server->name,
            .is_marked = msk_server_is_marked(server, settings.ha_key),
            .priority = msk_server_priority(server),
            .size = (uint64_t) server->vcpus * 1024 + server->memory_mib,
            .memory_mib = server->memory_mib,
            .record = record,
            .free_record = (GDestroyNotify) msk_nova_record_free,
        };

        if (server->vm_state == MSK_VM_ERROR) {
            instance.error =
                was_evacuated_last(context, call, server) ? MSK_IN_ERROR_BY_MOVE : MSK_IN_ERROR;
        }
        g_ptr_array_add(instances, g_memdup2(&instance, sizeof instance));
    }
    return instances;
}

/* If Nova does not tell the zones, every reserved host is as good as another. */
static void
describe_targets(MskRecovery *recovery, GPtrArray *targets)
{
    MskComputeCall call = msk_recovery_read(recovery);
    g_autoptr(GPtrArray) services =
        msk_compute_list_services(recovery->context->compute, &call, MSK_NOVA_COMPUTE, NULL);
    g_autoptr(GHashTable) zones = g_hash_table_new(g_str_hash, g_str_equal);

    for (unsigned i = 0; services != NULL && i < services->len; i++) {
        const MskComputeService *service = g_ptr_array_index(services, i);

        (void) g_hash_table_replace(zones, service->host, service->zone);
    }
    const char *zone = g_hash_table_lookup(zones, recovery->host->name);

    for (unsigned i = 0; i < targets->len; i++) {
        MskTarget *target = g_ptr_array_index(targets, i);
        const char *own = g_hash_table_lookup(zones, target->name);

        target->is_reachable = true;
        target->in_same_zone = own == NULL || g_strcmp0(own, zone) == 0;
    }
}

const MskHostBackend msk_nova_host_backend = {
    .heartbeat_us = MSK_NOVA_HEARTBEAT_US,
    .has_services = true,
    .chooses_targets = true,
    .threads_per_place = 2, /* an instance is locked while it waits for its place */
    .open = open_state,
    .close = close_state,
    .start_jobs = start_jobs,
    .liveness = liveness,
    .instances = list_instances,
    .describe_targets = describe_targets,
    .isolate = msk_nova_isolate,
    .set_reserved_in_use = msk_nova_set_reserved_in_use,
    .move = msk_nova_move,
    .unlock = msk_nova_unlock,
    .restore = msk_nova_restore,
};
