/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/libvirt/libvirt_host.h"

#include "engine/libvirt/departures.h"
#include "engine/libvirt/inventory.h"
#include "engine/libvirt/libvirt_move.h"
#include "engine/libvirt/libvirt_survey.h"
#include "engine/libvirt/probes.h"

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

/* From now on the inventory of the host stays as it is, and nothing is started there. */
static MskOutcome
isolate(MskEvacuation *evacuation, G_GNUC_UNUSED GError **error)
{
    MskRecovery *recovery = evacuation->recovery;

    return msk_claim_departures(recovery) &&
                   MSK_RECOVERY_STORE(recovery, msk_store_host_set_off, &recovery->ref,
                                      evacuation->host, true) == MSK_STORE_DONE
               ? MSK_DONE
               : MSK_STOPPED;
}

/* inventory.c cleans the host up as soon as it answers. */
static MskRestore
restore(const MskRestoreRequest *request, char **ret_text)
{
    g_autoptr(GError) error = NULL;
    bool is_off = true;

    if (msk_store_host_is_off(request->job->context->store, request->status->host->name, &is_off,
                              &error) == MSK_STORE_DONE &&
        !is_off) {
        return MSK_RESTORE_DONE;
    }
    *ret_text =
        g_strdup(error != NULL ? error->message
                               : "masakari-engine has not undefined the moved instances there yet; "
                                 "it has to be running, and to reach all hosts of the segment");
    return MSK_RESTORE_WAITING;
}

const MskHostBackend msk_libvirt_host_backend = {
    .threads_per_place = 1,
    .open = open_probes,
    .close = close_probes,
    .start_jobs = msk_inventory_start_jobs,
    .liveness = liveness,
    .instances = msk_libvirt_instances,
    .survey = msk_libvirt_survey,
    .isolate = isolate,
    .move = msk_libvirt_move,
    .restore = restore,
};
