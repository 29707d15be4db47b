/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/libvirt/libvirt_instance.h"

#include "base/error.h"
#include "engine/core/recovery.h"
#include "engine/core/time_limits.h"
#include "engine/libvirt/guest_search.h"

static MskObserved
moved(MskObservation *details, const char *why)
{
    details->why = why;
    return MSK_OBSERVED_MOVED;
}

/* Sets @error if the instance was last seen running on @host, which cannot be asked. */
static void
check_record(MskStore *store, const MskGuestHost *host, const char *uuid, GError **error)
{
    g_autoptr(GPtrArray) known = NULL;

    if (msk_store_guests_list(store, host->name, &known, error) != MSK_STORE_DONE) {
        return;
    }
    const MskStoredGuest *there = msk_stored_guest_find(known, uuid);

    if (there != NULL && there->running && !there->moved) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE,
                    "instance %s was also seen running on host %s, which does not answer", uuid,
                    host->name);
    }
}

/* After a power cut other hosts may stay off for long. One that is silent or fenced is waited for
 * only if the instance was seen running there. */
static MskObserved
observe_after_boot(MskRecovery *recovery, MskObservation *details)
{
    MskStore *store = recovery->context->store;
    const char *uuid = recovery->triage.instance_uuid;
    g_autoptr(GPtrArray) hosts = NULL;

    if (msk_store_guest_hosts_list(store, &hosts, &details->error) != MSK_STORE_DONE) {
        return MSK_OBSERVED_UNKNOWN;
    }
    const MskGuestHost *own = msk_guest_host_find(hosts, recovery->host->name);

    if (own == NULL) {
        return moved(details, "its host was removed");
    }
    /* Before the search: an evacuation may start the instance and record that in between. */
    g_autoptr(GError) obstacle = NULL;

    for (unsigned i = 0; obstacle == NULL && i < hosts->len; i++) {
        const MskGuestHost *host = g_ptr_array_index(hosts, i);

        if (host->off) {
            check_record(store, host, uuid, &obstacle);
        }
    }
    g_auto(MskGuestSearch) search = msk_guest_search(recovery->context->compute, hosts, own, uuid);

    details->answered_us = msk_now_us();
    if (search.runs_on != NULL) {
        return moved(details, "it runs on another host");
    }
    for (unsigned i = 0; obstacle == NULL && i < search.silent->len; i++) {
        check_record(store, g_ptr_array_index(search.silent, i), uuid, &obstacle);
    }
    if (obstacle != NULL) {
        g_propagate_error(&details->error, g_steal_pointer(&obstacle));
        return MSK_OBSERVED_UNKNOWN;
    }
    return MSK_OBSERVED_FAILED_OR_SHUT_DOWN;
}

static MskObserved
observe_stopped(MskRecovery *recovery, const MskInstanceQuery *query, MskObservation *details)
{
    MskStopReason reason = query->server->stop_reason;
    bool was_fenced = false;

    if (reason == MSK_STOP_DEPARTED) {
        return moved(details, "it was migrated, saved or reverted to a snapshot");
    }
    if (reason == MSK_STOP_ORDERED && !query->stopped_by_recovery) {
        return MSK_OBSERVED_STOPPED_BY_OWNER;
    }
    /* A host that was fenced still has the domains that now run elsewhere; see inventory.h. */
    if (msk_store_host_is_off(recovery->context->store, recovery->host->name, &was_fenced,
                              &details->error) != MSK_STORE_DONE) {
        return MSK_OBSERVED_UNKNOWN;
    }
    if (was_fenced) {
        return moved(details, "its host has failed since");
    }
    if (recovery->triage.incident == MSK_INCIDENT_HOST_BOOTED) {
        return observe_after_boot(recovery, details);
    }
    /* libvirtd forgets the reason when it is restarted. */
    return reason == MSK_STOP_UNKNOWN && !query->stopped_by_recovery
               ? MSK_OBSERVED_FAILED_OR_SHUT_DOWN
               : MSK_OBSERVED_FAILED;
}

static MskObserved
observe(MskRecovery *recovery, const MskInstanceQuery *query, MskObservation *details)
{
    if (query->server == NULL) {
        return MSK_OBSERVED_MISSING;
    }
    MskVmState state = query->server->vm_state;

    if (state == MSK_VM_STOPPED) {
        return observe_stopped(recovery, query, details);
    }
    if (state == MSK_VM_ERROR) {
        return MSK_OBSERVED_FAILED;
    }
    if (state == MSK_VM_PAUSED || state == MSK_VM_RESCUED) {
        return MSK_OBSERVED_PAUSED_BY_OWNER;
    }
    if (state != MSK_VM_ACTIVE && state != MSK_VM_SUSPENDED) {
        return MSK_OBSERVED_BUSY;
    }
    /* libvirt refutes a crash, but cannot see that a guest hangs. */
    if (recovery->triage.incident == MSK_INCIDENT_IMPAIRED && query->believed_before_us != 0) {
        return MSK_OBSERVED_AS_NOTIFIED;
    }
    details->why = "it is running";
    return MSK_OBSERVED_RUNNING;
}

static MskResumeStep
resume_step(G_GNUC_UNUSED MskRecovery *recovery, const MskServer *server,
            G_GNUC_UNUSED MskObservation *details)
{
    if (server->power_state == MSK_POWER_PAUSED) {
        return MSK_RESUME_UNPAUSE;
    }
    return server->vm_state == MSK_VM_ACTIVE ? MSK_RESUME_DONE : MSK_RESUME_NOT_PAUSED;
}

const MskInstanceBackend msk_libvirt_instance_backend = {
    .observe = observe,
    .resume_step = resume_step,
    .hypervisor_interval_us = MSK_SHORTEST_POLL_US,
};
