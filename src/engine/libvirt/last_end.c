/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/libvirt/last_end.h"

#include "engine/settings/time_limits.h"
#include "store/records/instance_records.h"

MskLastEnd
msk_last_end(const MskInstanceRecord *crashed, const MskInstanceRecord *stopped, MskRecordTime now)
{
    int64_t failed_us = crashed->failed_at.wall_us;
    int64_t stopped_us = stopped->stopped_at.wall_us;
    int64_t age_us = msk_age_us(crashed->reported_at, now);
    bool was_spooled = msk_to_wall(crashed->reported_at, crashed->ahead_us).wall_us - failed_us >
                       MSK_SYNCED_SKEW_US;

    if (crashed->state == MSK_AT_REST) {
        return MSK_LAST_END_AWAITED;
    }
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

MskLastEnd
msk_read_last_end(MskStore *store, const char *uuid, const char *crash_host_uuid,
                  const char *stop_host_uuid, MskRecordTime now)
{
    g_autoptr(MskInstanceRecord) crashed = NULL;
    g_autoptr(MskInstanceRecord) stopped = NULL;

    if (msk_store_instance_record(store, crash_host_uuid, uuid, &crashed, NULL) != MSK_STORE_DONE ||
        msk_store_instance_record(store, stop_host_uuid, uuid, &stopped, NULL) != MSK_STORE_DONE) {
        return MSK_LAST_END_AWAITED;
    }
    return msk_last_end(crashed, stopped, now);
}
