/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/nova/lost_evacuation.h"

#include "engine/core/time_limits.h"
#include "engine/host/transitions.h"
#include "engine/instance/instance_history.h"
#include "engine/nova/nova_state.h"
#include "engine/nova/nova_survey.h"
#include "store/host_rows.h"

/* Returns: (transfer full) (nullable) NULL for a host outside the segments. */
static MskHostStatus *
read_status(MskRecovery *recovery, const char *name)
{
    g_autoptr(MskHost) host = NULL;
    MskHostStatus *status = NULL;

    return MSK_RECOVERY_STORE(recovery, msk_store_host_get_by_name, name, &host) ==
                       MSK_STORE_DONE &&
                   host != NULL &&
                   MSK_RECOVERY_STORE(recovery, msk_store_host_status, host->uuid, &status) ==
                       MSK_STORE_DONE
               ? status
               : NULL;
}

static bool
stays_off(const MskHostStatus *status)
{
    MskProof proof = msk_host_proof(status);

    return (status->state == MSK_HOST_EVACUATING || status->state == MSK_HOST_DOWN) &&
           msk_proof_stays_off(&proof);
}

/* A migration names the scheduler's choice only once that host has taken the request. Until then
 * only Placement knows it. A host that had failed earlier was not chosen, but can still have the
 * allocation from the time when the server ran there.
 * Returns: (transfer full) (nullable) the target, if it is a host that has failed. */
static char *
find_failed_target(MskRecovery *recovery, const MskMigration *migration)
{
    g_auto(MskHostOverview) all = {0};

    if (MSK_RECOVERY_STORE(recovery, msk_store_host_overview, &all) != MSK_STORE_DONE) {
        return NULL;
    }
    for (unsigned i = 0; all.troubled != NULL && i < all.troubled->len; i++) {
        const MskHostStatus *other = g_ptr_array_index(all.troubled, i);
        MskComputeCall call = msk_recovery_read(recovery);
        g_autoptr(GError) error = NULL;

        if (g_str_equal(other->host->uuid, recovery->host->uuid) || !stays_off(other) ||
            other->evacuating_us + MSK_SYNCED_SKEW_US < migration->created_us) {
            continue;
        }
        if (msk_nova_has_allocation(recovery->context, &call, other->host->name,
                                    migration->instance_uuid, &error)) {
            return g_strdup(other->host->name);
        }
        if (error != NULL) {
            msk_recovery_failed(recovery, error);
        }
    }
    return NULL;
}

/* If nova-compute has seen the process run, it ends the evacuation as soon as it reaches the
 * conductor. A heartbeat shows that it has. */
static bool
has_lost_its_process(MskRecovery *recovery, const MskMigration *migration)
{
    int64_t reported_us = 0;

    if (!msk_instance_find_death(recovery, migration->dest_host, migration->instance_uuid,
                                 migration->created_us - MSK_SYNCED_SKEW_US, &reported_us) ||
        reported_us == 0) {
        return false;
    }
    MskComputeCall call = msk_recovery_read(recovery);
    g_autoptr(MskComputeService) service = msk_compute_get_service(
        recovery->context->compute, &call, migration->dest_host, MSK_NOVA_COMPUTE, NULL);

    return service != NULL && service->updated_us > reported_us + MSK_CLOCK_SKEW_US;
}

MskLoss
msk_evacuation_find_loss(MskRecovery *recovery, const MskMigration *migration, bool is_first,
                         char **ret_target)
{
    *ret_target = g_strdup(migration->dest_host);
    if (migration->dest_host == NULL) {
        /* Of two evacuations, Placement does not say whose allocation it has. */
        *ret_target = is_first ? find_failed_target(recovery, migration) : NULL;
        return *ret_target != NULL ? MSK_LOSS_TARGET_OFF : MSK_LOSS_NONE;
    }
    g_autoptr(MskHostStatus) target = read_status(recovery, migration->dest_host);

    if (target == NULL) {
        return MSK_LOSS_NONE;
    }
    if (g_str_equal(migration->status, "accepted")) {
        return stays_off(target) ? MSK_LOSS_TARGET_OFF : MSK_LOSS_NONE;
    }
    if (target->evacuating_us > migration->updated_us) {
        return MSK_LOSS_TARGET_OFF;
    }
    return has_lost_its_process(recovery, migration) ? MSK_LOSS_QEMU_DIED : MSK_LOSS_NONE;
}

char *
msk_evacuation_find_dead_end(MskRecovery *recovery)
{
    const MskRecoveryContext *context = recovery->context;
    MskHeartbeats *services = msk_nova_state(context)->heartbeats;
    g_autoptr(GPtrArray) failed = NULL;

    if (MSK_RECOVERY_RETRY(recovery, msk_host_table_list_failed, context->hosts, MSK_NOVA_DOWN_US,
                           &failed) != MSK_STORE_DONE) {
        return NULL;
    }
    for (unsigned i = 0; failed != NULL && i < failed->len; i++) {
        const char *name = g_ptr_array_index(failed, i);

        if (!g_str_equal(name, recovery->host->name) &&
            msk_heartbeats_refresh(services, context->compute, MSK_GATE_POLL_US) &&
            msk_heartbeats_takes_servers(services, name)) {
            return g_strdup(name);
        }
    }
    return NULL;
}

const char *
msk_loss_text(MskLoss self)
{
    return self == MSK_LOSS_TARGET_OFF
               ? "that host has failed"
               : "its QEMU process died there, and nova-compute keeps waiting for it";
}

static bool
was_target(const GPtrArray *migrations, const char *uuid, const char *host)
{
    for (unsigned i = 0; i < migrations->len; i++) {
        const MskMigration *one = g_ptr_array_index(migrations, i);

        if (one->state != MSK_MIGRATION_DONE && g_str_equal(one->instance_uuid, uuid) &&
            g_strcmp0(one->dest_host, host) == 0) {
            return true;
        }
    }
    return false;
}

const char *
msk_evacuation_other_target(const MskSurvey *survey, const GPtrArray *migrations,
                            const MskMigration *lost)
{
    const MskTarget *first = g_hash_table_lookup(survey->by_name, lost->dest_host);
    const MskTarget *best = NULL;

    for (unsigned i = 0; first != NULL && i < survey->cloud.hosts->len; i++) {
        const MskTarget *host = g_ptr_array_index(survey->cloud.hosts, i);

        if (host->is_usable && g_strcmp0(host->zone, first->zone) == 0 &&
            !was_target(migrations, lost->instance_uuid, host->name) &&
            (best == NULL ||
             host->free.of[MSK_AMOUNT_MEMORY_MIB] > best->free.of[MSK_AMOUNT_MEMORY_MIB])) {
            best = host;
        }
    }
    return best != NULL ? best->name : NULL;
}
