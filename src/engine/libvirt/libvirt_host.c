/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/libvirt/libvirt_host.h"

#include "compute/kvm_client.h"
#include "engine/libvirt/departure.h"
#include "engine/libvirt/inventory.h"
#include "engine/libvirt/libvirt_move.h"
#include "engine/libvirt/libvirt_survey.h"
#include "engine/libvirt/libvirt_work.h"
#include "engine/libvirt/probes.h"
#include "engine/planned/work_step.h"

static void *
open_probes(MskCompute *compute)
{
    return msk_probes_new(compute);
}

static void
close_probes(void *data)
{
    msk_probes_free(data);
}

static MskLife
liveness(const MskRecoveryContext *context, const char *host, int64_t max_age_us)
{
    return msk_probes_life(context->backend_data, host, max_age_us);
}

static bool
find_address(const MskRecoveryContext *context, const char *host, MskAddressRange *ret)
{
    return msk_compute_find_address(context->compute, host, ret);
}

/* The failure of the host has completed an `instance stop` that was waiting for its guest.
 * Returns: false when the recovery was stopped. */
static bool
complete_stops(MskRecovery *recovery)
{
    g_auto(MskHostOverview) overview = {0};

    if (MSK_RECOVERY_STORE(recovery, msk_store_host_overview, &overview) != MSK_STORE_DONE) {
        return false;
    }
    for (unsigned i = 0; overview.work != NULL && i < overview.work->len; i++) {
        const MskWork *work = g_ptr_array_index(overview.work, i);

        if (work->kind == MSK_WORK_STOP && work->cancelled_by == NULL) {
            const MskWorkStep *step = g_ptr_array_index(work->steps, 0);
            const MskRecordScope scope = {.host_uuid = recovery->host->uuid,
                                          .instance_uuid = step->instance_uuid};

            if (!msk_recovery_change_in(recovery, &scope, msk_keep_off, NULL, NULL)) {
                return false;
            }
        }
    }
    return true;
}

/* The host's record keeps instances from being placed or started there. */
static MskOutcome
isolate(MskEvacuation *evacuation, [[maybe_unused]] GError **error)
{
    MskRecovery *recovery = evacuation->recovery;

    return MSK_RECOVERY_STORE(recovery, msk_store_kvm_host_fenced, &recovery->ref,
                              recovery->host->uuid) == MSK_STORE_DONE &&
                   msk_claim_departures(recovery) && complete_stops(recovery)
               ? MSK_DONE
               : MSK_STOPPED;
}

static GPtrArray *
residents(const MskRecoveryContext *context, const MskHost *host, GError **error)
{
    g_auto(MskPlacements) rows = {0};

    if (msk_store_placements_of_host(context->store, host->uuid, &rows, error) != MSK_STORE_DONE) {
        return NULL;
    }
    GPtrArray *uuids = g_ptr_array_new_with_free_func(g_free);

    for (unsigned i = 0; i < rows.placements->len; i++) {
        const MskPlacement *placement = g_ptr_array_index(rows.placements, i);

        if (g_str_equal(placement->host_uuid, host->uuid) && placement->target_uuid == NULL) {
            g_ptr_array_add(uuids, g_strdup(placement->uuid));
        }
    }
    return uuids;
}

/* While its placement is only a guess, the old domain of an instance may be its only one. */
static bool
is_domain_kept(MskStore *store, const char *uuid)
{
    g_auto(MskPlacements) rows = {0};

    return msk_store_placements_of_instance(store, uuid, &rows, NULL) == MSK_STORE_DONE &&
           msk_placements_first(&rows) != NULL && msk_placements_first(&rows)->is_presumed;
}

/* inventory.c cleans the host up as soon as it answers. */
static char *
find_return_obstacle(const MskRecoveryContext *context, const MskHost *host)
{
    g_auto(MskPlacements) rows = {0};
    g_autoptr(GError) error = NULL;

    if (msk_store_placements_of_host(context->store, host->uuid, &rows, &error) != MSK_STORE_DONE) {
        return g_strdup(error->message);
    }
    for (unsigned i = 0; i < rows.tombstones->len; i++) {
        const MskTombstone *tombstone = g_ptr_array_index(rows.tombstones, i);

        if (tombstone->kind == MSK_TOMBSTONE_EVACUATED &&
            !is_domain_kept(context->store, tombstone->uuid)) {
            return g_strdup_printf("masakari-engine has not undefined the moved instance %s "
                                   "there yet; it has to be running, and to reach the host",
                                   tombstone->uuid);
        }
    }
    return NULL;
}

static MskRestore
restore(const MskRestoreRequest *request, char **ret_text)
{
    *ret_text = find_return_obstacle(request->job->context, request->status->host);
    return *ret_text != NULL ? MSK_RESTORE_WAITING : MSK_RESTORE_DONE;
}

const MskHostBackend msk_libvirt_host_backend = {
    .has_placements = true,
    .threads_per_place = 1,
    .open = open_probes,
    .close = close_probes,
    .start_jobs = msk_inventory_start_jobs,
    .liveness = liveness,
    .find_address = find_address,
    .instances = msk_libvirt_instances,
    .survey = msk_libvirt_survey,
    .isolate = isolate,
    .move = msk_libvirt_move,
    .residents = residents,
    .find_return_obstacle = find_return_obstacle,
    .restore = restore,
    .work = &msk_libvirt_work_backend,
};
