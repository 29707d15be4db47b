/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/nova/lost_evacuation.h"

#include "engine/core/time_limits.h"
#include "engine/host/transitions.h"
#include "engine/instance/instance_history.h"
#include "engine/nova/nova_state.h"
#include "engine/nova/nova_survey.h"
#include "store/tables/host_rows.h"

/* Returns: (transfer full) (nullable) NULL for a host outside the segments. */
static MskHostRecord *
read_status(MskRecovery *recovery, const char *name)
{
    g_autoptr(MskHost) host = NULL;
    MskHostRecord *status = NULL;

    return MSK_RECOVERY_STORE(recovery, msk_store_host_get_by_name, name, &host) ==
                       MSK_STORE_DONE &&
                   host != NULL &&
                   MSK_RECOVERY_STORE(recovery, msk_store_host_record, host->uuid, &status) ==
                       MSK_STORE_DONE
               ? status
               : NULL;
}

static bool
stays_off(const MskHostRecord *status)
{
    MskProof proof = msk_host_proof(status);

    return (status->state == MSK_HOST_EVACUATING || status->state == MSK_HOST_DOWN) &&
           msk_proof_stays_off(&proof);
}

/* A migration names the scheduler's choice only once that host has taken the request. Until then
 * only Placement knows it. It also keeps the allocations on hosts that the server was evacuated
 * from earlier, so all must be off, and one must have failed since the request.
 *
 * Returns: (transfer full) (nullable) that one. */
static char *
find_failed_target(MskRecovery *recovery, const MskMigration *migration)
{
    MskComputeCall call = msk_recovery_read(recovery);
    g_autoptr(GError) error = NULL;
    g_autoptr(GPtrArray) hosts =
        msk_nova_allocated_hosts(recovery->context, &call, migration->instance_uuid, &error);
    const char *target = NULL;

    if (hosts == NULL) {
        msk_recovery_failed(recovery, error);
        return NULL;
    }
    for (unsigned i = 0; i < hosts->len; i++) {
        const char *name = g_ptr_array_index(hosts, i);

        if (g_str_equal(name, migration->source_host)) {
            continue;
        }
        g_autoptr(MskHostRecord) status = read_status(recovery, name);

        if (status == NULL || !stays_off(status)) {
            return NULL;
        }
        if (status->evacuating_us + MSK_SYNCED_SKEW_US >= migration->created_us) {
            target = name;
        }
    }
    return g_strdup(target);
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
msk_evacuation_find_loss(MskRecovery *recovery, const MskMigration *migration, char **ret_target)
{
    *ret_target = g_strdup(migration->dest_host);
    if (migration->dest_host == NULL) {
        *ret_target = find_failed_target(recovery, migration);
        return *ret_target != NULL ? MSK_LOSS_NOT_TAKEN : MSK_LOSS_NONE;
    }
    g_autoptr(MskHostRecord) target = read_status(recovery, migration->dest_host);

    if (target == NULL) {
        return MSK_LOSS_NONE;
    }
    if (g_str_equal(migration->status, "accepted")) {
        return stays_off(target) ? MSK_LOSS_NOT_TAKEN : MSK_LOSS_NONE;
    }
    if (target->evacuating_us > migration->updated_us) {
        return MSK_LOSS_TARGET_DIED;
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
    static const char *const texts[] = {
        [MSK_LOSS_NONE] = "",
        [MSK_LOSS_NOT_TAKEN] =
            "that host is powered off. When it is powered on, Nova will show the instance in ERROR "
            "although it runs; correct that with 'openstack server set --state active'",
        [MSK_LOSS_TARGET_DIED] = "that host has failed",
        [MSK_LOSS_QEMU_DIED] =
            "its QEMU process died there. Restart nova-compute on that host, and "
            "remove the stopped domain there with 'virsh undefine'",
    };

    return texts[self];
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
