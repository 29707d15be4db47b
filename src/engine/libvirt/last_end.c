/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/libvirt/last_end.h"

#include "engine/settings/time_limits.h"

static const MskInstanceRecord *
find_on(const GPtrArray *records, const char *host_uuid)
{
    for (unsigned i = 0; i < records->len; i++) {
        const MskInstanceRecord *record = g_ptr_array_index(records, i);

        if (g_str_equal(record->host_uuid, host_uuid)) {
            return record;
        }
    }
    return NULL;
}

MskLastEnd
msk_last_end(const GPtrArray *records, const char *crash_host_uuid, const char *stop_host_uuid,
             MskRecordTime now)
{
    const MskInstanceRecord *crashed = find_on(records, crash_host_uuid);
    const MskInstanceRecord *stopped = find_on(records, stop_host_uuid);

    if (crashed == NULL || crashed->state == MSK_AT_REST) {
        return MSK_LAST_END_AWAITED;
    }
    if (msk_down_was_lost_with_host(crashed)) {
        return MSK_LAST_END_PRESUMED_STOP; /* a boot has replaced the time of the crash */
    }
    int64_t failed_us = crashed->failed_at.wall_us;
    int64_t stopped_us = stopped != NULL ? stopped->stopped_at.wall_us : 0;
    int64_t age_us = msk_age_us(crashed->reported_at, now);
    bool was_spooled = msk_to_wall(crashed->reported_at, crashed->ahead_us).wall_us - failed_us >
                       MSK_SYNCED_SKEW_US;

    if (stopped_us > failed_us + MSK_SYNCED_SKEW_US) {
        return MSK_LAST_END_STOP;
    }
    /* After an outage, each monitor empties its spool when its own next attempt is due. */
    if (was_spooled && age_us < MSK_IN_FLIGHT_US) {
        return MSK_LAST_END_AWAITED;
    }
    bool is_fresh = !was_spooled && age_us <= MSK_SYNCED_SKEW_US;

    return is_fresh || (stopped_us != 0 && stopped_us < failed_us) ? MSK_LAST_END_CRASH
                                                                   : MSK_LAST_END_PRESUMED_STOP;
}
