/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/libvirt/relocation.h"

#include "base/error.h"
#include "compute/kvm_client.h"
#include "engine/host/next_step.h"
#include "engine/libvirt/guest_wish.h"
#include "engine/libvirt/host_boot.h"
#include "engine/libvirt/last_end.h"
#include "engine/settings/time_limits.h"
#include "store/records/host_states.h"
#include "store/records/instance_records.h"

#define LOG_NAME "masakari.engine.guests"
#include "base/log.h"

MskPlacement *
msk_placement_moved(const MskPlacement *self, const MskKvmHost *host)
{
    MskPlacement *moved = msk_placement_copy(self);

    g_free(moved->host_uuid);
    moved->host_uuid = g_strdup(host->uuid);
    g_clear_pointer(&moved->target_uuid, g_free);
    moved->is_presumed = false;
    return moved;
}

/* What cannot be stored is seen again by the next reading. */
static bool
store_move(MskHostReading *reading, const MskPlacement *placement, const MskKvmHost *host,
           MskTombstoneKind leaves)
{
    g_autoptr(MskPlacement) moved = msk_placement_moved(placement, host);
    MskPlacementChange change = {placement, moved, leaves};

    moved->wish = MSK_GUEST_WANTED_RUNNING;
    return MSK_READING_STORE(reading, msk_store_placements_change, &reading->job->lease, &change,
                             1);
}

MskGuestSearch
msk_search_for_placement(const MskHostReading *reading, const MskPlacement *placement)
{
    const MskKvmHost source = msk_host_as_source(reading->host, placement);

    return msk_guest_search(reading->context->compute, NULL, reading->hosts, &source,
                            placement->uuid, MSK_SEARCH_QUICK);
}

/* ---- tombstones -------------------------------------------------------------------------- */

bool
msk_has_ended_anew(MskTombstoneKind tombstone, MskStopReason reason)
{
    bool has_no_end = tombstone == MSK_TOMBSTONE_NONE || tombstone == MSK_TOMBSTONE_MIGRATED;

    return (reason == MSK_STOP_FAILURE && (has_no_end || tombstone == MSK_TOMBSTONE_STOPPED)) ||
           (reason == MSK_STOP_ORDERED && (has_no_end || tombstone == MSK_TOMBSTONE_CRASHED)) ||
           (reason == MSK_STOP_SAVED && tombstone == MSK_TOMBSTONE_NONE);
}

bool
msk_void_old_crash(MskRecordChange *change, G_GNUC_UNUSED void *data)
{
    msk_instance_record_keep_off(change->instance, change->now);
    return true;
}

/* @left: (nullable) a domain of an instance that belongs to another host. */
static MskTombstoneKind
tombstone_of(const MskServer *left)
{
    MskStopReason reason = left != NULL ? left->stop_reason : MSK_STOP_UNKNOWN;

    return reason == MSK_STOP_ORDERED   ? MSK_TOMBSTONE_STOPPED
           : reason == MSK_STOP_FAILURE ? MSK_TOMBSTONE_CRASHED
                                        : MSK_TOMBSTONE_ABANDONED;
}

/* ---- arrivals ---------------------------------------------------------------------------- */

bool
msk_has_unseen_stop(MskStore *store, const MskKvmHost *host, const MskServer *server,
                    const GPtrArray *tombstones)
{
    g_autoptr(MskInstanceRecord) record = NULL;

    if (server == NULL || server->vm_state != MSK_VM_STOPPED) {
        return false;
    }
    MskTombstoneKind tombstone = msk_tombstone_find(tombstones, host->uuid, server->uuid);

    bool is_forgotten = server->stop_reason == MSK_STOP_UNKNOWN;
    /* The stop that the monitor has seen may be older than a migration. */
    bool may_be_new = is_forgotten ? tombstone == MSK_TOMBSTONE_NONE
                                   : server->stop_reason != MSK_STOP_FAILURE &&
                                         msk_has_ended_anew(tombstone, server->stop_reason);

    if (!may_be_new) {
        return false;
    }
    /* Without the database, the caller cannot act on the answer either. */
    if (msk_store_instance_record(store, host->uuid, server->uuid, &record, NULL) !=
        MSK_STORE_DONE) {
        return !is_forgotten;
    }
    bool is_owners_stop_reported =
        record->stopped_at.wall_us != 0 &&
        (record->state == MSK_AT_REST || record->restart.own_stop == MSK_OWN_STOP_NONE);

    return !msk_is_host_stopping(record) && (!is_forgotten || is_owners_stop_reported);
}

MskTargetFate
msk_target_fate(MskStore *store, const MskPlacement *placement, const MskKvmHost *target,
                const MskServer *server, const GPtrArray *tombstones)
{
    g_autoptr(MskInstanceRecord) record = NULL;
    g_autoptr(MskInstanceRecord) on_source = NULL;

    /* Without the database, the caller cannot act on the answer either. */
    if (msk_store_instance_record(store, target->uuid, placement->uuid, &record, NULL) !=
            MSK_STORE_DONE ||
        msk_store_instance_record(store, placement->host_uuid, placement->uuid, &on_source, NULL) !=
            MSK_STORE_DONE) {
        return MSK_TARGET_UNTOUCHED;
    }
    /* What its monitor has said since the evacuation chose this host. */
    int64_t targeted_us = msk_to_wall(placement->targeted_at, record->ahead_us).wall_us;
    bool has_stopped = record->stopped_at.wall_us > targeted_us;
    bool has_crashed =
        record->need == MSK_NEED_RESTART_AFTER_CRASH && record->failed_at.wall_us > targeted_us;
    bool has_ended = has_stopped || has_crashed;
    bool ran_until_boot = record->ran_until_boot && record->ran_at.wall_us > targeted_us;

    /* It may have been started on its source afterwards. A stop there is in the placement. */
    if (has_ended || ran_until_boot) {
        int64_t last_us = MAX(record->stopped_at.wall_us, record->ran_at.wall_us);
        int64_t stopped_us = msk_is_host_stopping(on_source) ? 0 : on_source->stopped_at.wall_us;

        if (MAX(on_source->ran_at.wall_us, stopped_us) > MAX(last_us, targeted_us)) {
            return stopped_us > on_source->ran_at.wall_us ? MSK_TARGET_UNTOUCHED : MSK_TARGET_LEFT;
        }
    }
    if (server == NULL) {
        return has_ended ? MSK_TARGET_DELETED : MSK_TARGET_UNTOUCHED;
    }
    /* A start that has failed leaves the same reason as a crash, and a domain that the evacuation
     * did not get to start has none, like one whose reason libvirtd has forgotten. */
    bool is_forgotten = server->stop_reason == MSK_STOP_UNKNOWN;
    bool has_failed = is_forgotten ? !has_stopped && (has_crashed || ran_until_boot)
                                   : server->stop_reason == MSK_STOP_FAILURE && has_ended;
    bool has_run = is_forgotten ? has_stopped : !server->is_redefined || has_ended;

    if (has_failed && !record->is_given_up) {
        return MSK_TARGET_FAILED;
    }
    return has_run && msk_has_unseen_stop(store, target, server, tombstones) ? MSK_TARGET_STOPPED
                                                                             : MSK_TARGET_UNTOUCHED;
}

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

    return was_moved ? MSK_TOMBSTONE_MIGRATED : tombstone_of(left);
}

/* For a host on which the end of the instance's process was not seen. */
static MskTombstoneKind
tombstone_of_unseen_end(const MskKvmHost *home)
{
    return home->is_off || home->is_suspected ? MSK_TOMBSTONE_EVACUATED : MSK_TOMBSTONE_REPLACED;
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
msk_follow_arrival(MskHostReading *reading, const MskPlacement *placement)
{
    const MskKvmHost *here = reading->host;
    const MskKvmHost *home = msk_kvm_hosts_find(reading->hosts, placement->host_uuid);
    MskTombstoneKind tombstone =
        msk_tombstone_find(reading->known.tombstones, here->uuid, placement->uuid);

    if (home == NULL) { /* it has only just been added */
        return;
    }
    g_auto(MskGuestSearch) search = msk_search_for_placement(reading, placement);
    const MskSighting *at_home = msk_guest_search_find(&search, home->uuid);
    MskVmState state = msk_reading_state(reading, placement->uuid);

    if (state == MSK_VM_STOPPED || state == MSK_VM_OTHER) {
        reading->is_incomplete = true;
        return;
    }
    /* An operator has started it here while an I/O error keeps it paused at home. */
    if (at_home != NULL && at_home->server != NULL &&
        msk_server_is_paused_by_qemu(at_home->server)) {
        (void) store_move(reading, placement, here,
                          MSK_TOMBSTONE_REPLACED); /* or the next reading */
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
    MskTombstoneKind leaves =
        is_home_silent ? tombstone_of_unseen_end(home) : msk_arrival_tombstone(home, at_home);

    if (tombstone == MSK_TOMBSTONE_EVACUATED && is_home_silent && home->segment_uuid != NULL &&
        !home->is_off) {
        msk_reading_problem(reading,
                            "it runs instance %s, which was evacuated to host %s. That host does "
                            "not answer; if the instance runs there, stop it on %s at once",
                            placement->uuid, home->name, here->name);
    } else if (store_move(reading, placement, here, leaves)) {
        log_info("Instance %s has moved from host %s to host %s", placement->uuid, home->name,
                 here->name);
    }
}

/* While an evacuation lasts, it finds such a stop on another host than its target by itself. */
static void
follow_unseen_stop(MskHostReading *reading, const MskPlacement *placement, const MskGuest *guest,
                   const MskKvmHost *home)
{
    g_autoptr(MskPlacement) moved = msk_placement_moved(placement, reading->host);
    MskPlacementChange change = {placement, moved, tombstone_of_unseen_end(home)};
    bool is_target = g_strcmp0(placement->target_uuid, reading->host->uuid) == 0;
    bool is_left_to_move =
        is_target ? msk_target_fate(reading->context->store, placement, reading->host,
                                    guest->server, reading->known.tombstones) != MSK_TARGET_STOPPED
                  : placement->target_uuid != NULL && home->is_off;

    moved->wish = MSK_GUEST_WANTED_STOPPED;
    if (!is_left_to_move &&
        MSK_READING_STORE(reading, msk_store_placements_change, &reading->job->lease, &change, 1)) {
        log_info("Instance %s has moved from host %s to host %s, and was stopped there",
                 placement->uuid, home->name, reading->host->name);
    }
}

/* @there: its domain on the host of @placement, where it has crashed. */
static bool
was_stopped_after_crash(MskHostReading *reading, const MskPlacement *placement,
                        const MskServer *there)
{
    g_autoptr(GPtrArray) records = NULL;

    if ((there->stop_reason != MSK_STOP_FAILURE && there->stop_reason != MSK_STOP_UNKNOWN) ||
        !MSK_READING_STORE(reading, msk_store_kvm_instance_records, placement->uuid, &records)) {
        return false;
    }
    MskLastEnd last =
        msk_last_end(records, placement->host_uuid, reading->host->uuid, reading->hosts->now);

    return last == MSK_LAST_END_STOP || last == MSK_LAST_END_PRESUMED_STOP;
}

void
msk_follow_stopped_copy(MskHostReading *reading, const MskPlacement *placement,
                        const MskGuest *guest, const MskInstanceRecord *record)
{
    const MskKvmHost *home = msk_kvm_hosts_find(reading->hosts, placement->host_uuid);
    const GPtrArray *tombstones = reading->known.tombstones;
    bool ran_until_boot = record != NULL && record->ran_until_boot;
    bool has_failed = guest->server->stop_reason == MSK_STOP_FAILURE;

    /* The monitor has seen it run here, and the placement is only a guess. On the source of a
     * migration, the monitor may have missed its end. */
    if (placement->is_presumed && placement->target_uuid == NULL && ran_until_boot &&
        msk_tombstone_find(tombstones, reading->host->uuid, placement->uuid) ==
            MSK_TOMBSTONE_NONE) {
        (void) store_move(reading, placement, reading->host, MSK_TOMBSTONE_ABANDONED);
        return;
    }
    bool is_target = g_strcmp0(placement->target_uuid, reading->host->uuid) == 0;

    /* The recovery of its source may be cancelled, and then no move finds that out. */
    if (is_target && home != NULL && home->is_off) {
        MskTargetFate fate = msk_target_fate(reading->context->store, placement, reading->host,
                                             guest->server, tombstones);

        if (fate == MSK_TARGET_FAILED) {
            (void) store_move(reading, placement, reading->host, MSK_TOMBSTONE_EVACUATED);
        } else if (fate == MSK_TARGET_STOPPED) {
            follow_unseen_stop(reading, placement, guest, home);
        }
        return;
    }
    bool was_stopped =
        (placement->wish == MSK_GUEST_WANTED_RUNNING || placement->is_presumed) &&
        msk_has_unseen_stop(reading->context->store, reading->host, guest->server, tombstones);

    if (home == NULL || (!was_stopped && !has_failed && !ran_until_boot)) {
        return;
    }
    if (placement->is_presumed || home->is_off || home->last.outage != 0) {
        if (was_stopped) {
            follow_unseen_stop(reading, placement, guest, home);
        }
        return;
    }
    MskServerRef ref = {.uuid = placement->uuid, .host = home->name};
    g_autoptr(GError) error = NULL;
    g_autoptr(MskServer) there =
        msk_compute_get_server(reading->job->context->compute, NULL, &ref, &error);

    if (there == NULL) {
        return; /* the reading of that host follows a departure */
    }
    bool is_off_there = there->vm_state == MSK_VM_STOPPED;
    /* That host has booted since, or the instance had crashed there before. */
    bool is_lost_there = is_off_there && (placement->last_seen == MSK_LAST_SEEN_CRASHED
                                              ? was_stopped_after_crash(reading, placement, there)
                                              : there->stop_reason == MSK_STOP_UNKNOWN);
    bool stays_there = there->vm_state == MSK_VM_ACTIVE ||
                       (ran_until_boot && !is_target &&
                        (!is_off_there || there->stop_reason != MSK_STOP_MIGRATED ||
                         placement->wish != MSK_GUEST_WANTED_RUNNING));

    if (was_stopped && (is_lost_there || msk_server_is_paused_by_qemu(there))) {
        follow_unseen_stop(reading, placement, guest, home);
    } else if (stays_there) {
        (void) MSK_READING_STORE(reading, msk_store_tombstone_change, &reading->job->lease,
                                 reading->host->uuid, placement->uuid,
                                 tombstone_of(guest->server)); /* or the next reading does it */
    }
}

void
msk_discard_stale_save(MskHostReading *reading, const char *uuid)
{
    g_auto(MskGuestSearch) search = msk_guest_search(
        reading->context->compute, NULL, reading->hosts, reading->host, uuid, MSK_SEARCH_QUICK);
    g_autoptr(GError) error = NULL;

    if (search.runs == NULL || search.runs->server->vm_state != MSK_VM_ACTIVE) {
        return;
    }
    if (msk_reading_clean_up(reading, MSK_ACT_DISCARD_SAVE, uuid, NULL, &error)) {
        log_info("Instance %s runs on host %s, so its managed save image on host %s was removed",
                 uuid, search.runs->host->name, reading->host->name);
    } else if (error->code != MSK_ERROR_NOT_FOUND) {
        msk_reading_problem(reading,
                            "its managed save image of instance %s is outdated, and would corrupt "
                            "the disks. Run 'virsh managedsave-remove' there: %s",
                            uuid, error->message);
    }
}

/* Whether an operator has started it on its source again, so that the target has only an outdated
 * copy. Without a boot it may be the process that the evacuation has replaced. */
static bool
was_brought_back(MskHostReading *reading, const MskPlacement *placement)
{
    if (!msk_is_later(msk_booted_at(&reading->host->last), placement->targeted_at)) {
        return false;
    }
    MskVmState state = msk_reading_state(reading, placement->uuid);

    return state == MSK_VM_ACTIVE || state == MSK_VM_PAUSED || state == MSK_VM_ERROR;
}

/* Of an instance that runs nowhere. @there: (nullable) its target. */
static void
end_evacuation(MskHostReading *reading, const MskPlacement *placement, const MskSighting *there)
{
    g_auto(MskPlacements) rows = {0};

    if (!MSK_READING_STORE(reading, msk_store_placements_of_instance, placement->uuid, &rows)) {
        return;
    }
    MskTargetFate fate = there != NULL && there->error == NULL
                             ? msk_target_fate(reading->context->store, placement, there->host,
                                               there->server, rows.tombstones)
                             : MSK_TARGET_UNTOUCHED;
    g_autoptr(MskPlacement) after = NULL;

    if (fate == MSK_TARGET_UNTOUCHED || fate == MSK_TARGET_LEFT) {
        after = msk_placement_moved(placement, reading->host);
        after->wish = fate == MSK_TARGET_UNTOUCHED ? after->wish : MSK_GUEST_WANTED_RUNNING;
        after->is_presumed = placement->is_presumed;
    } else if (fate != MSK_TARGET_DELETED) {
        after = msk_placement_moved(placement, there->host);
        after->wish =
            fate == MSK_TARGET_STOPPED ? MSK_GUEST_WANTED_STOPPED : MSK_GUEST_WANTED_RUNNING;
    }
    const MskPlacementChange change = {placement, after, MSK_TOMBSTONE_EVACUATED};

    (void) MSK_READING_STORE(reading, msk_store_placements_change, &reading->job->lease, &change,
                             1); /* or the next reading does it */
}

void
msk_settle_target(MskHostReading *reading, const MskPlacement *placement)
{
    const MskKvmHost *target = msk_kvm_hosts_find(reading->hosts, placement->target_uuid);

    /* A start that was permitted just before the host came back may still be on its way. */
    if (reading->host->is_off ||
        reading->host->state_age_us < MSK_DECISION_LIFETIME_US + MSK_SETTLE_US) {
        return;
    }
    g_auto(MskGuestSearch) search = msk_search_for_placement(reading, placement);
    const MskSighting *there = msk_guest_search_find(&search, placement->target_uuid);

    if (search.runs != NULL) {
        (void) store_move(reading, placement, search.runs->host, MSK_TOMBSTONE_EVACUATED);
    } else if (was_brought_back(reading, placement)) {
        (void) store_move(reading, placement, reading->host, MSK_TOMBSTONE_NONE);
    } else if (target != NULL && target->segment_uuid != NULL &&
               (!target->is_off || target->is_cut_off) && (there == NULL || there->error != NULL)) {
        msk_reading_problem(reading,
                            "instance %s is not started, as its evacuation may have started it on "
                            "host %s, which does not answer. Start libvirtd there, or if that host "
                            "is off, run: masakari-manage host confirm-off %s",
                            placement->uuid, target->name, target->name);
    } else {
        end_evacuation(reading, placement, there);
    }
}
