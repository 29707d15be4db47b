/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/libvirt/departure.h"

#include "compute/kvm_client.h"
#include "engine/host/next_step.h"
#include "engine/libvirt/guest_facts.h"
#include "store/records/hosts/host_states.h"
#include "store/records/instances/instance_records.h"

/* For an instance that has left @source, and may have gone to @host, which is silent. */
static MskPlacement *
placement_presumed(const MskPlacement *self, const MskKvmHost *source, const MskKvmHost *host)
{
    MskPlacement *moved = msk_placement_moved(self, host->uuid);

    moved->is_presumed = true;
    moved->source_read_after = msk_host_as_source(source, self).last.read_after;
    return moved;
}

/* After `virsh migrate --undefinesource`, and for a transient domain, nothing is left of it. But
 * one that was stopped before it vanished has been undefined. */
bool
msk_has_departed(const MskPlacement *placement, const MskGuest *guest,
                 const MskInstanceRecord *record)
{
    if (placement->wish != MSK_WISH_RUNNING) {
        return false;
    }
    if (guest != NULL) {
        return guest->server->stop_reason == MSK_STOP_MIGRATED && !guest->saved;
    }
    return placement->is_presumed || (placement->last_seen == MSK_LAST_SEEN_ON &&
                                      (record == NULL || record->run.state != MSK_RUN_STOPPED));
}

/* Whether the instance has run on that host since it was last recorded there, and has ended. A boot
 * erases a crash, so one that an evacuated host remembers is taken for new too. */
static bool
has_ended_on(const MskHostReading *reading, const MskSighting *sighting, MskTombstoneKind tombstone)
{
    const MskServer *server = sighting->server;
    g_autoptr(MskInstanceRecord) record = NULL;

    if (server == NULL ||
        msk_store_instance_record(reading->context->store, sighting->host->uuid, server->uuid,
                                  &record, NULL) != MSK_STORE_DONE) {
        return false;
    }
    return msk_has_run_unseen(tombstone, record, server) || msk_down_was_lost_with_host(record) ||
           record->run.state == MSK_RUN_CRASHED ||
           (server->stop_reason == MSK_STOP_FAILURE && tombstone != MSK_TOMBSTONE_ABANDONED);
}

/* The segment of a source that was removed is no longer known. */
static bool
may_be_peer(const MskKvmHost *host, const MskKvmHost *source)
{
    return source->segment_uuid != NULL ? g_strcmp0(host->segment_uuid, source->segment_uuid) == 0
                                        : host->segment_uuid != NULL;
}

/* Returns: (nullable) */
static const MskKvmHost *
find_destination(const MskHostReading *reading, const MskGuestSearch *search,
                 const MskPlacements *rows, const char *uuid)
{
    const MskKvmHost *silent = NULL;
    const MskKvmHost *ended = NULL;

    if (search->runs != NULL) {
        return search->runs->host;
    }
    for (unsigned i = 0; i < search->sightings->len; i++) {
        const MskSighting *one = &g_array_index(search->sightings, MskSighting, i);
        MskTombstoneKind tombstone = msk_tombstone_find(rows->tombstones, one->host->uuid, uuid);
        /* A host that has been off since the instance was evacuated from it cannot have it back. */
        bool is_evacuated = one->host->is_off && tombstone == MSK_TOMBSTONE_EVACUATED;

        /* It has only just become unreachable, or it would not have been asked. */
        if (one->error != NULL && !is_evacuated && may_be_peer(one->host, reading->host)) {
            silent = one->host;
        }
        ended = has_ended_on(reading, one, tombstone) ? one->host : ended;
    }
    return silent != NULL ? silent : ended;
}

/* The search has waited for a silent host, and meanwhile the monitor may have reported a stop. */
static bool
is_still_departed(const MskHostReading *reading, const MskPlacement *placement)
{
    g_autoptr(MskInstanceRecord) record = NULL;

    return msk_store_instance_record(reading->context->store, reading->host->uuid, placement->uuid,
                                     &record, NULL) != MSK_STORE_DONE ||
           msk_has_departed(placement, msk_reading_find(reading, placement->uuid), record);
}

static bool
reopen_failure(MskRecordChange *change, [[maybe_unused]] void *data)
{
    return msk_host_recover_again(change, "an instance may have been migrated to it");
}

bool
msk_follow_departure(MskHostReading *reading, const MskPlacement *placement)
{
    g_auto(MskPlacements) rows = {0};

    if (!MSK_READING_STORE(reading, msk_store_placements_of_instance, placement->uuid, &rows)) {
        return true;
    }
    g_auto(MskGuestSearch) search = msk_reading_search(reading, placement);
    const MskKvmHost *destination = find_destination(reading, &search, &rows, placement->uuid);

    if (destination == NULL) {
        return false;
    }
    bool is_silent = msk_guest_search_find(&search, destination->uuid)->error != NULL;

    if (is_silent && !is_still_departed(reading, placement)) {
        return false;
    }
    g_autoptr(MskPlacement) moved = is_silent
                                        ? placement_presumed(placement, reading->host, destination)
                                        : msk_placement_moved(placement, destination->uuid);
    MskPlacementChange change = {placement, moved, MSK_TOMBSTONE_MIGRATED};

    if (MSK_READING_STORE(reading, msk_store_placements_change, &reading->job->lease, &change, 1) &&
        search.runs == NULL) {
        const MskRecordScope scope = {.host_uuid = destination->uuid};

        (void) msk_reading_change(reading, &scope, reopen_failure, NULL); /* or an attempt is due */
    }
    return true;
}

/* A source that cannot be read now is followed by the inventory, when it answers again. */
static bool
claim_from(MskRecovery *recovery, const MskKvmHost *source, const MskKvmHost *failed)
{
    g_auto(MskHostReading) reading = {0};
    g_autoptr(GError) error = NULL;

    if (MSK_RECOVERY_STORE(recovery, msk_store_placements_of_host, source->uuid, &reading.known) !=
            MSK_STORE_DONE ||
        MSK_RECOVERY_STORE(recovery, msk_store_instance_records, source->uuid, &reading.records) !=
            MSK_STORE_DONE) {
        return false;
    }
    if (reading.known.placements->len == 0) {
        return true;
    }
    reading.guests =
        msk_compute_list_guests(recovery->context->compute, NULL, source->name, &error);
    if (reading.guests == NULL) {
        msk_recovery_failed(recovery, error);
        return true;
    }
    for (unsigned i = 0; i < reading.known.placements->len; i++) {
        const MskPlacement *placement = g_ptr_array_index(reading.known.placements, i);
        const MskInstanceRecord *record = msk_down_find(reading.records, placement->uuid);

        if (msk_has_departed(placement, msk_reading_find(&reading, placement->uuid), record) &&
            (record == NULL || record->state == MSK_AT_REST)) {
            g_autoptr(MskPlacement) moved = placement_presumed(placement, source, failed);
            MskPlacementChange change = {placement, moved, MSK_TOMBSTONE_MIGRATED};

            /* IN_USE: the inventory was quicker. */
            (void) MSK_RECOVERY_STORE(recovery, msk_store_placements_change, &recovery->ref,
                                      &change, 1);
        }
    }
    return true;
}

bool
msk_claim_departures(MskRecovery *recovery)
{
    g_auto(MskKvmHosts) hosts = {0};

    if (MSK_RECOVERY_STORE(recovery, msk_store_kvm_hosts, &hosts) != MSK_STORE_DONE) {
        return false;
    }
    const MskKvmHost *failed = msk_kvm_hosts_find(&hosts, recovery->host->uuid);

    for (unsigned i = 0; failed != NULL && i < hosts.hosts->len; i++) {
        const MskKvmHost *source = g_ptr_array_index(hosts.hosts, i);

        if (source != failed && !source->is_off && source->last.outage == 0 &&
            g_strcmp0(source->segment_uuid, failed->segment_uuid) == 0 &&
            msk_host_may_have_received(failed, source) && !claim_from(recovery, source, failed)) {
            return false;
        }
    }
    return !msk_recovery_is_stopped(recovery);
}
