/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/libvirt/departure.h"

#include "compute/kvm_client.h"
#include "engine/host/next_step.h"
#include "engine/libvirt/guest_wish.h"
#include "engine/libvirt/relocation.h"
#include "store/records/host_states.h"
#include "store/records/instance_records.h"

/* For an instance that has left @source, and may have gone to @host, which is silent. */
static MskPlacement *
placement_presumed(const MskPlacement *self, const MskKvmHost *source, const MskKvmHost *host)
{
    MskPlacement *moved = msk_placement_moved(self, host);

    moved->is_presumed = true;
    moved->source_read_after = msk_host_as_source(source, self).last.read_after;
    return moved;
}

/* After `virsh migrate --undefinesource`, and for a transient domain, nothing is left of it. But
 * one that was off when it vanished has been undefined. */
bool
msk_has_departed(const MskPlacement *placement, const MskGuest *guest)
{
    return placement->wish == MSK_GUEST_WANTED_RUNNING &&
           (guest != NULL ? guest->server->stop_reason == MSK_STOP_MIGRATED && !guest->saved
                          : placement->last_seen == MSK_LAST_SEEN_ON || placement->is_presumed);
}

/* Whether the instance has run on that host since it was last recorded there, and has ended. A boot
 * erases a crash, so one that an evacuated host remembers is taken for new too. */
static bool
has_ended_on(const MskSighting *sighting, const MskPlacements *rows)
{
    const MskServer *server = sighting->server;

    if (server == NULL) {
        return false;
    }
    MskTombstoneKind tombstone =
        msk_tombstone_find(rows->tombstones, sighting->host->uuid, server->uuid);

    return msk_has_ended_anew(tombstone, server->stop_reason) ||
           (tombstone == MSK_TOMBSTONE_EVACUATED && server->stop_reason == MSK_STOP_FAILURE);
}

/* Whether the monitor of that host says that the instance ran there before a boot. */
static bool
was_lost_on(const MskSighting *sighting, const GPtrArray *down)
{
    for (unsigned i = 0; sighting->server != NULL && i < down->len; i++) {
        const MskInstanceRecord *record = g_ptr_array_index(down, i);

        if (g_str_equal(record->host_uuid, sighting->host->uuid) &&
            g_str_equal(record->uuid, sighting->server->uuid)) {
            return msk_down_was_lost_with_host(record);
        }
    }
    return false;
}

bool
msk_was_lost_elsewhere(const MskGuestSearch *search, const GPtrArray *down)
{
    for (unsigned i = 0; i < search->sightings->len; i++) {
        if (was_lost_on(&g_array_index(search->sightings, MskSighting, i), down)) {
            return true;
        }
    }
    return false;
}

/* An outage that is not recorded yet is the newest. */
static bool
was_heard_later(const MskKvmHost *host, const MskKvmHost *other)
{
    return other->last.outage != 0 &&
           (host->last.outage == 0 || host->last.outage > other->last.outage);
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
                 const MskPlacements *rows, const GPtrArray *down)
{
    const MskKvmHost *silent = NULL;
    const MskKvmHost *ended = NULL;

    if (search->runs != NULL) {
        return search->runs->host;
    }
    for (unsigned i = 0; i < search->sightings->len; i++) {
        const MskSighting *one = &g_array_index(search->sightings, MskSighting, i);

        /* It has only just become unreachable, or it would not have been asked. */
        if (one->error != NULL && may_be_peer(one->host, reading->host) &&
            (silent == NULL || was_heard_later(one->host, silent))) {
            silent = one->host;
        }
        ended = has_ended_on(one, rows) || was_lost_on(one, down) ? one->host : ended;
    }
    return silent != NULL ? silent : ended;
}

static bool
reopen_failure(MskRecordChange *change, G_GNUC_UNUSED void *data)
{
    return msk_host_recover_again(change, "an instance may have been migrated to it");
}

static void
recover_again(MskHostReading *reading, const MskKvmHost *host)
{
    const MskRecordScope scope = {.host_uuid = host->uuid};
    GError *error = NULL;
    MskStoreResult result = msk_records_change(reading->context, &reading->job->lease, &scope,
                                               reopen_failure, NULL, NULL, &error);

    (void) msk_reading_stored(reading, result, &error); /* IN_USE: an attempt is to come */
}

bool
msk_follow_departure(MskHostReading *reading, const MskPlacement *placement)
{
    g_auto(MskPlacements) rows = {0};
    g_autoptr(GPtrArray) down = NULL;

    if (!MSK_READING_STORE(reading, msk_store_placements_of_instance, placement->uuid, &rows) ||
        !MSK_READING_STORE(reading, msk_store_down_list, NULL, &down)) {
        return true;
    }
    g_auto(MskGuestSearch) search = msk_search_for_placement(reading, placement);
    const MskKvmHost *destination = find_destination(reading, &search, &rows, down);

    if (destination == NULL) {
        return false;
    }
    bool is_silent = msk_guest_search_find(&search, destination->uuid)->error != NULL;
    g_autoptr(MskPlacement) moved = is_silent
                                        ? placement_presumed(placement, reading->host, destination)
                                        : msk_placement_moved(placement, destination);
    MskPlacementChange change = {placement, moved, MSK_TOMBSTONE_MIGRATED};

    if (MSK_READING_STORE(reading, msk_store_placements_change, &reading->job->lease, &change, 1) &&
        search.runs == NULL) {
        recover_again(reading, destination);
    }
    return true;
}

/* A source that cannot be read now is followed by the inventory, when it answers again. */
static bool
claim_from(MskRecovery *recovery, const MskKvmHost *source, const MskKvmHost *failed)
{
    g_auto(MskHostReading) reading = {0};
    g_autoptr(GPtrArray) down = NULL;
    g_autoptr(GError) error = NULL;

    if (MSK_RECOVERY_STORE(recovery, msk_store_placements_of_host, source->uuid, &reading.known) !=
            MSK_STORE_DONE ||
        MSK_RECOVERY_STORE(recovery, msk_store_down_list, source->uuid, &down) != MSK_STORE_DONE) {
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

        if (msk_has_departed(placement, msk_reading_find(&reading, placement->uuid)) &&
            msk_down_find(down, placement->uuid) == NULL) {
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
