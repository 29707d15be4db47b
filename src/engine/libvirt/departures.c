/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/libvirt/departures.h"

#include "engine/core/time_limits.h"
#include "engine/libvirt/guest_search.h"
#include "engine/libvirt/probes.h"
#include "store/records/instance_records.h"

/* After `virsh migrate --undefinesource`, and for a transient domain, nothing is left of it. */
static bool
has_departed(const MskHostReading *reading, const MskStoredGuest *known)
{
    const MskGuest *guest = msk_reading_find(reading, known->uuid);

    return known->running && !known->moved &&
           (guest == NULL || (guest->server->stop_reason == MSK_STOP_DEPARTED && !guest->saved));
}

/* No migration reaches a host that has been silent for a while. Returns: (nullable) */
static const MskGuestHost *
find_target(const MskHostReading *reading, const char *uuid)
{
    int64_t began_us = msk_now_us();
    g_auto(MskGuestSearch) search =
        msk_guest_search(reading->context->compute, reading->hosts, reading->host, uuid);

    for (unsigned i = 0; search.runs_on == NULL && i < search.silent->len; i++) {
        const MskGuestHost *host = g_ptr_array_index(search.silent, i);
        MskLife life = msk_probes_life(reading->context->backend_data, host->name, INT64_MAX);

        if (life.verdict != MSK_LIFE_SILENT ||
            began_us - life.silent_since_us < MSK_MIGRATION_GAP_US) {
            return host;
        }
    }
    return search.runs_on;
}

bool
msk_follow_departures(const MskHostReading *reading)
{
    for (unsigned i = 0; i < reading->known->len; i++) {
        const MskStoredGuest *known = g_ptr_array_index(reading->known, i);
        const MskGuestHost *target =
            has_departed(reading, known) ? find_target(reading, known->uuid) : NULL;

        if (target != NULL && msk_store_guest_moved(reading->context->store, &reading->job->lease,
                                                    reading->host->name, known, target->name, false,
                                                    NULL) == MSK_STORE_FAILED) {
            return false;
        }
    }
    return true;
}

static bool
claim_from(MskRecovery *recovery, const MskGuestHost *source)
{
    g_auto(MskHostReading) reading = {0};
    g_autoptr(GPtrArray) down = NULL;

    if (MSK_RECOVERY_STORE(recovery, msk_store_guests_list, source->name, &reading.known) !=
            MSK_STORE_DONE ||
        MSK_RECOVERY_STORE(recovery, msk_store_down_list, source->uuid, &down) != MSK_STORE_DONE ||
        reading.known == NULL) {
        return false;
    }
    if (reading.known->len > 0) {
        reading.guests =
            msk_compute_list_guests(recovery->context->compute, NULL, source->name, NULL);
    }
    for (unsigned i = 0; reading.guests != NULL && i < reading.known->len; i++) {
        const MskStoredGuest *known = g_ptr_array_index(reading.known, i);

        if (has_departed(&reading, known) && msk_down_find(down, known->uuid) == NULL) {
            (void) MSK_RECOVERY_STORE(recovery, msk_store_guest_moved, &recovery->ref, source->name,
                                      known, recovery->host->name, false); /* the caller asks */
        }
    }
    return true;
}

bool
msk_claim_departures(MskRecovery *recovery)
{
    g_autoptr(GPtrArray) hosts = NULL;

    if (MSK_RECOVERY_STORE(recovery, msk_store_guest_hosts_list, &hosts) != MSK_STORE_DONE ||
        hosts == NULL) {
        return false;
    }
    const MskGuestHost *failed = msk_guest_host_find(hosts, recovery->host->name);

    for (unsigned i = 0; failed != NULL && !failed->off && i < hosts->len; i++) {
        const MskGuestHost *source = g_ptr_array_index(hosts, i);

        if (source != failed && !source->off && !source->recovering &&
            g_strcmp0(source->segment_uuid, failed->segment_uuid) == 0 &&
            !claim_from(recovery, source)) {
            return false;
        }
    }
    return !msk_recovery_is_stopped(recovery);
}
