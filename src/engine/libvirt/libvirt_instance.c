/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/libvirt/libvirt_instance.h"

#include "engine/core/recovery.h"
#include "engine/core/time_limits.h"
#include "store/guest_rows.h"

static MskObserved
moved(MskObservation *details, const char *why)
{
    details->why = why;
    return MSK_OBSERVED_MOVED;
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

const MskInstanceBackend msk_libvirt_instance_backend = {
    .observe = observe,
    .hypervisor_interval_us = MSK_SHORTEST_POLL_US,
};
