/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/libvirt/guest_wish.h"

bool
msk_is_host_stopping(const MskInstanceRecord *record)
{
    return record != NULL && msk_down_was_lost_with_host(record) &&
           (record->state == MSK_DOWN_HOST_STOPPING ||
            (record->state == MSK_DOWN_STORAGE_FAILED && msk_down_awaits_shutdown(record)));
}

MskGuestWish
msk_guest_wish(const MskGuest *guest, MskGuestWish before, const MskInstanceRecord *record)
{
    MskStopReason reason = guest->server->stop_reason;

    if (guest->server->vm_state == MSK_VM_STOPPED && before == MSK_GUEST_WANTED_STOPPED &&
        record == NULL) {
        return before; /* also after a crash, if an operator has given it up */
    }
    /* An instance that has crashed is started again; only its owner turns it off. */
    if (guest->server->vm_state != MSK_VM_STOPPED || reason == MSK_STOP_FAILURE) {
        return MSK_GUEST_WANTED_RUNNING;
    }
    if (record != NULL && record->restart.own_stop != MSK_OWN_STOP_NONE &&
        record->restart.phase != MSK_PHASE_CONFIRM) {
        return MSK_GUEST_WANTED_RUNNING; /* the engine has stopped it, in order to start it */
    }
    /* The stop can be read before the monitor's notification of the shutdown has arrived. */
    if (reason != MSK_STOP_UNKNOWN) {
        return msk_is_host_stopping(record) ? MSK_GUEST_WANTED_RUNNING : MSK_GUEST_WANTED_STOPPED;
    }
    if (record != NULL && record->stopped_at.wall_us != 0 && !msk_is_host_stopping(record)) {
        return MSK_GUEST_WANTED_STOPPED; /* a monitor has seen that */
    }
    /* libvirt has forgotten the reason. A monitor's list of what ran before a boot only fills a
     * gap in the record. */
    if (before == MSK_GUEST_WANTED_STOPPED) {
        return before;
    }
    return msk_down_was_lost_with_host(record) ||
                   (record != NULL && (before == MSK_GUEST_WANTED_RUNNING ||
                                       record->need == MSK_NEED_RESTART_AFTER_CRASH))
               ? MSK_GUEST_WANTED_RUNNING
               : MSK_GUEST_WISH_UNKNOWN;
}
