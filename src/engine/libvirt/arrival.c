/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/libvirt/arrival.h"

#include "base/error.h"
#include "engine/libvirt/run_correction.h"

#define LOG_NAME "masakari.engine.guests"
#include "base/log.h"

MskTombstoneKind
msk_arrival_tombstone(const MskKvmHost *home, const MskSighting *sighting)
{
    const MskServer *left = sighting != NULL ? sighting->server : NULL;

    if (home != NULL && (home->is_off || (home->is_suspected && left == NULL))) {
        return MSK_TOMBSTONE_EVACUATED;
    }
    /* `virsh save` on one host and `virsh restore` on another move it too. */
    bool was_moved = left != NULL && (left->stop_reason == MSK_STOP_MIGRATED ||
                                      left->stop_reason == MSK_STOP_SAVED);

    return was_moved ? MSK_TOMBSTONE_MIGRATED : MSK_TOMBSTONE_ABANDONED;
}

/* The other copy has run for longer, and is the one that users reach. */
static void
stop_stale_copy(MskHostReading *reading, const char *uuid, const MskKvmHost *home)
{
    g_autoptr(GError) error = NULL;

    /* First, so that this stop does not pass for the owner's. */
    if (!MSK_READING_STORE(reading, msk_store_tombstone_change, &reading->job->lease,
                           reading->host->uuid, uuid, MSK_TOMBSTONE_EVACUATED)) {
        return;
    }
    if (msk_reading_clean_up(reading, MSK_ACT_STOP, uuid, NULL, &error)) {
        msk_reading_event(reading, MSK_EVENT_STALE_COPY, true,
                          MSK_DETAILS("instance", uuid, "target", home->name));
    } else if (error->code != MSK_ERROR_CONFLICT && error->code != MSK_ERROR_NOT_FOUND) {
        msk_reading_problem(reading,
                            "instance %s also runs on host %s, which corrupts its disks. Stop it "
                            "on %s at once: %s",
                            uuid, home->name, reading->host->name, error->message);
    }
}

void
msk_place_on(MskHostReading *reading, const MskPlacement *placement, const MskKvmHost *host,
             MskWish wish, MskTombstoneKind leaves)
{
    const MskKvmHost *home = msk_kvm_hosts_find(reading->hosts, placement->host_uuid);
    g_autoptr(MskPlacement) moved = msk_placement_moved(placement, host->uuid);
    MskPlacementChange change = {placement, moved, leaves};

    moved->wish = wish;
    if (MSK_READING_STORE(reading, msk_store_placements_change, &reading->job->lease, &change, 1) &&
        home != NULL && home != host) {
        log_info("Instance %s has moved from host %s to host %s%s", placement->uuid, home->name,
                 host->name, wish == MSK_WISH_STOPPED ? ", and was stopped there" : "");
        msk_reading_outdate_run(reading, home->uuid, placement->uuid);
    }
}

void
msk_follow_arrival(MskHostReading *reading, const MskPlacement *placement)
{
    const MskKvmHost *here = reading->host;
    const MskKvmHost *home = msk_kvm_hosts_find(reading->hosts, placement->host_uuid);
    MskTombstoneKind tombstone =
        msk_tombstone_find(reading->known.tombstones, here->uuid, placement->uuid);

    if (home == NULL) { /* it has only just been added */
        return;
    }
    g_auto(MskGuestSearch) search = msk_reading_search(reading, placement);
    const MskSighting *at_home = msk_guest_search_find(&search, home->uuid);
    MskVmState state = msk_reading_state(reading, placement->uuid);

    if (state == MSK_VM_STOPPED || state == MSK_VM_OTHER) {
        reading->is_incomplete = true;
        return;
    }
    /* An operator has started it here while an I/O error keeps it paused at home. */
    if (at_home != NULL && at_home->server != NULL &&
        msk_server_is_paused_by_qemu(at_home->server)) {
        msk_place_on(reading, placement, here, MSK_WISH_RUNNING, MSK_TOMBSTONE_REPLACED);
        return;
    }
    if (search.runs != NULL) {
        MskVmState other = search.runs->server->vm_state;

        if (state != MSK_VM_ACTIVE || (other != MSK_VM_ACTIVE && other != MSK_VM_PAUSED)) {
            return; /* a migration holds the process at one end */
        }
        if (tombstone != MSK_TOMBSTONE_NONE && other == MSK_VM_ACTIVE) {
            stop_stale_copy(reading, placement->uuid, search.runs->host);
        } else {
            msk_reading_problem(reading,
                                "instance %s also runs on host %s. Stop one of the two at once, or "
                                "give each its own UUID if they are different instances",
                                placement->uuid, search.runs->host->name);
        }
        return;
    }
    bool is_home_silent = at_home == NULL || at_home->error != NULL;
    /* A host that is only unreachable may still have a paused process. */
    MskTombstoneKind leaves = is_home_silent && !home->is_off && !home->is_suspected
                                  ? MSK_TOMBSTONE_REPLACED
                                  : msk_arrival_tombstone(home, at_home);

    if (tombstone == MSK_TOMBSTONE_EVACUATED && is_home_silent && home->segment_uuid != NULL &&
        !home->is_off) {
        msk_reading_problem(reading,
                            "it runs instance %s, which was evacuated to host %s. That host does "
                            "not answer; if the instance runs there, stop it on %s at once",
                            placement->uuid, home->name, here->name);
    } else {
        msk_place_on(reading, placement, here, MSK_WISH_RUNNING, leaves);
    }
}
