/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/libvirt/libvirt_host.h"

#include <string.h>

#include "engine/libvirt/departures.h"
#include "engine/libvirt/inventory.h"
#include "engine/libvirt/libvirt_move.h"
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

/* Huge pages are not part of a host's free memory. QEMU refuses to start where they are missing,
 * and the next host is tried then. */
static bool
needs_memory(const MskStoredGuest *guest)
{
    return guest->running && strstr(guest->definition, "<hugepages") == NULL;
}

static GPtrArray *
list_instances(const MskRecoveryContext *context, G_GNUC_UNUSED MskComputeCall *call,
               const char *host, GError **error)
{
    g_autoptr(GPtrArray) guests = NULL;

    if (msk_store_guests_list(context->store, host, &guests, error) != MSK_STORE_DONE) {
        return NULL;
    }
    GPtrArray *instances = g_ptr_array_new_with_free_func((GDestroyNotify) msk_instance_free);

    for (unsigned i = guests->len; i > 0; i--) {
        if (((const MskStoredGuest *) g_ptr_array_index(guests, i - 1))->moved) {
            continue;
        }
        MskStoredGuest *guest = g_ptr_array_steal_index(guests, i - 1);
        MskInstance instance = {
            .uuid = guest->uuid,
            .name = guest->name,
            .is_marked = guest->priority >= MSK_GUEST_MARKED / 2,
            .priority = guest->priority,
            .size = guest->memory_mib,
            .memory_mib = needs_memory(guest) ? guest->memory_mib : 0,
            .record = guest,
            .free_record = (GDestroyNotify) msk_stored_guest_free,
        };

        g_ptr_array_add(instances, g_memdup2(&instance, sizeof instance));
    }
    return instances;
}

static void
describe_targets(MskRecovery *recovery, GPtrArray *targets)
{
    for (unsigned i = 0; i < targets->len; i++) {
        MskTarget *target = g_ptr_array_index(targets, i);
        MskComputeCall call = msk_recovery_read(recovery);
        g_autoptr(GError) error = NULL;
        MskNode node = {0};

        target->in_same_zone = true;
        target->is_reachable =
            target->is_in_service &&
            msk_compute_get_node(recovery->context->compute, &call, target->name, &node, &error);
        target->free_mib = (int64_t) node.free_mib;
        if (error != NULL) {
            msk_recovery_failed(recovery, error);
        }
    }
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
    .instances = list_instances,
    .describe_targets = describe_targets,
    .isolate = isolate,
    .move = msk_libvirt_move,
    .restore = restore,
};
