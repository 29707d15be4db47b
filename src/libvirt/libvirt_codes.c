/* SPDX-License-Identifier: Apache-2.0 */
#include "libvirt/libvirt_codes.h"

#include <libvirt/libvirt.h>

/* QEMU does not start with a disk that another one has open. libvirt has no code for that. */
static bool
is_locked(const virError *failure)
{
    return failure->message != NULL &&
           strstr(failure->message, "Is another process using the image") != NULL;
}

MskErrorCode
msk_libvirt_map_error(const virError *failure)
{
    if (failure->domain == VIR_FROM_RPC || failure->domain == VIR_FROM_REMOTE) {
        return failure->code == VIR_ERR_AUTH_FAILED || failure->code == VIR_ERR_AUTH_CANCELLED ||
                       failure->code == VIR_ERR_AUTH_UNAVAILABLE
                   ? MSK_ERROR_DENIED
                   : MSK_ERROR_UNAVAILABLE;
    }
    switch (failure->code) {
    case VIR_ERR_NO_DOMAIN:
        return MSK_ERROR_NOT_FOUND;
    case VIR_ERR_OPERATION_INVALID:
        return MSK_ERROR_CONFLICT;
    case VIR_ERR_AUTH_FAILED:
    case VIR_ERR_AUTH_CANCELLED:
    case VIR_ERR_AUTH_UNAVAILABLE:
    case VIR_ERR_ACCESS_DENIED:
    case VIR_ERR_OPERATION_DENIED:
        return MSK_ERROR_DENIED;
    case VIR_ERR_OPERATION_TIMEOUT:
    case VIR_ERR_RESOURCE_BUSY:
    case VIR_ERR_NO_CONNECT:
    case VIR_ERR_RPC:
        return MSK_ERROR_UNAVAILABLE;
    default:
        return is_locked(failure) ? MSK_ERROR_CONFLICT : MSK_ERROR_INTERNAL;
    }
}

static MskVmState
map_paused(int reason)
{
    switch (reason) {
    case VIR_DOMAIN_PAUSED_UNKNOWN: /* libvirt has no name for an internal error of KVM */
    case VIR_DOMAIN_PAUSED_IOERROR:
    case VIR_DOMAIN_PAUSED_WATCHDOG:
    case VIR_DOMAIN_PAUSED_CRASHED:
    case VIR_DOMAIN_PAUSED_POSTCOPY_FAILED:
        return MSK_VM_ERROR;
    case VIR_DOMAIN_PAUSED_MIGRATION:
    case VIR_DOMAIN_PAUSED_SAVE:
    case VIR_DOMAIN_PAUSED_DUMP:
    case VIR_DOMAIN_PAUSED_SHUTTING_DOWN:
    case VIR_DOMAIN_PAUSED_SNAPSHOT:
    case VIR_DOMAIN_PAUSED_STARTING_UP:
    case VIR_DOMAIN_PAUSED_POSTCOPY:
        return MSK_VM_OTHER;
    default:
        return MSK_VM_PAUSED;
    }
}

static MskStopReason
map_shutoff(int reason)
{
    switch (reason) {
    case VIR_DOMAIN_SHUTOFF_SHUTDOWN:
    case VIR_DOMAIN_SHUTOFF_DESTROYED:
        return MSK_STOP_ORDERED;
    case VIR_DOMAIN_SHUTOFF_CRASHED:
    case VIR_DOMAIN_SHUTOFF_FAILED:
    case VIR_DOMAIN_SHUTOFF_DAEMON:
        return MSK_STOP_FAILURE;
    case VIR_DOMAIN_SHUTOFF_MIGRATED:
        return MSK_STOP_MIGRATED;
    case VIR_DOMAIN_SHUTOFF_SAVED:
    case VIR_DOMAIN_SHUTOFF_FROM_SNAPSHOT:
        return MSK_STOP_SAVED;
    default:
        return MSK_STOP_UNKNOWN;
    }
}

MskVmState
msk_libvirt_map_state(int state, int reason, MskStopReason *ret_stop_reason)
{
    *ret_stop_reason = MSK_STOP_UNKNOWN;
    switch (state) {
    case VIR_DOMAIN_RUNNING:
    case VIR_DOMAIN_BLOCKED:
        return MSK_VM_ACTIVE;
    case VIR_DOMAIN_PAUSED:
        return map_paused(reason);
    case VIR_DOMAIN_SHUTOFF:
        *ret_stop_reason = map_shutoff(reason);
        return MSK_VM_STOPPED;
    case VIR_DOMAIN_CRASHED:
        return MSK_VM_ERROR;
    case VIR_DOMAIN_PMSUSPENDED:
        return MSK_VM_SUSPENDED;
    default: /* being shut down, no state */
        return MSK_VM_OTHER;
    }
}
