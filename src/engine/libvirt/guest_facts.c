/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/libvirt/guest_facts.h"

static MskRunState
last_run(const MskInstanceRecord *record)
{
    return record != NULL ? record->run.state : MSK_RUN_UNKNOWN;
}

/* libvirtd forgets why a domain is off when it is restarted, and a dead host says nothing. Then
 * the last reading counts, unless the monitor has reported a stop since. */
static MskRunState
shown_by_placement(const MskPlacement *placement, const MskInstanceRecord *record, bool is_off)
{
    if (placement == NULL || placement->wish != MSK_WISH_RUNNING ||
        last_run(record) == MSK_RUN_STOPPED) {
        return MSK_RUN_UNKNOWN;
    }
    return placement->last_seen == MSK_LAST_SEEN_CRASHED ? MSK_RUN_CRASHED
           : is_off                                      ? MSK_RUN_UNKNOWN
                                                         : MSK_RUN_RUNNING;
}

MskBackendFacts
msk_guest_facts(const MskPlacement *placement, const MskInstanceRecord *record,
                const MskServer *server)
{
    MskBackendFacts facts = {.wish = placement != NULL ? msk_placed_wish(placement->wish, record)
                                                       : MSK_WISH_UNKNOWN};
    /* libvirt keeps showing a crash that was given up, or that `instance stop` has settled. */
    bool is_settled_crash = placement != NULL && placement->wish != MSK_WISH_RUNNING &&
                            placement->last_seen == MSK_LAST_SEEN_CRASHED;

    if (server != NULL && server->vm_state != MSK_VM_STOPPED) {
        return (MskBackendFacts){.wish = MSK_WISH_RUNNING, .shown = MSK_RUN_RUNNING};
    }
    if (server == NULL || server->stop_reason == MSK_STOP_UNKNOWN) {
        facts.shown = shown_by_placement(placement, record, server != NULL);
    } else if (server->stop_reason != MSK_STOP_FAILURE) {
        facts.shown = MSK_RUN_STOPPED;
    } else if (!is_settled_crash) {
        facts.shown = MSK_RUN_CRASHED;
        /* A start that fails looks the same, so only a monitor shows that it has run again. */
        facts.wish = last_run(record) == MSK_RUN_CRASHED ? MSK_WISH_RUNNING : facts.wish;
    }
    return facts;
}

MskShould
msk_guest_should_run(const MskPlacement *placement, const MskInstanceRecord *record,
                     const MskServer *server)
{
    MskBackendFacts facts = msk_guest_facts(placement, record, server);

    return msk_should_run(record, &facts).verdict;
}

MskWish
msk_guest_wish(const MskPlacement *placement, const MskInstanceRecord *record,
               const MskServer *server)
{
    MskBackendFacts facts = msk_guest_facts(placement, record, server);
    MskShould should =
        facts.shown == MSK_RUN_RUNNING ? MSK_SHOULD_RUN : msk_should_run(record, &facts).verdict;
    /* A give-up is no stop, because an operator can still retry the recovery. */
    bool is_stopped = facts.wish == MSK_WISH_STOPPED ||
                      (!msk_was_given_up_off(record) &&
                       (facts.shown == MSK_RUN_STOPPED || last_run(record) == MSK_RUN_STOPPED));

    return should == MSK_SHOULD_RUN                      ? MSK_WISH_RUNNING
           : should == MSK_SHOULD_STAY_OFF && is_stopped ? MSK_WISH_STOPPED
                                                         : MSK_WISH_UNKNOWN;
}

bool
msk_has_failed_unseen(const MskInstanceRecord *record)
{
    return record != NULL && record->state != MSK_AT_REST && record->run.number != 0 &&
           (record->run.state == MSK_RUN_CRASHED || record->run.state == MSK_RUN_HOST_DOWN);
}

bool
msk_has_run_unseen(MskTombstoneKind tombstone, const MskInstanceRecord *record,
                   const MskServer *server)
{
    if (server == NULL || server->vm_state != MSK_VM_STOPPED ||
        tombstone == MSK_TOMBSTONE_EVACUATED) {
        return false;
    }
    /* Any other tombstone explains the reason that libvirt shows. */
    bool is_new_reason =
        tombstone == MSK_TOMBSTONE_NONE
            ? server->stop_reason == MSK_STOP_ORDERED || server->stop_reason == MSK_STOP_SAVED
            : tombstone == MSK_TOMBSTONE_MIGRATED && server->stop_reason == MSK_STOP_ORDERED;

    return is_new_reason ||
           (last_run(record) == MSK_RUN_STOPPED && server->stop_reason != MSK_STOP_MIGRATED &&
            server->stop_reason != MSK_STOP_SAVED);
}
