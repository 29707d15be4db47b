/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/outliving.h"

#include "engine/settings/time_limits.h"

bool
msk_was_evacuated_as_off(const MskHostRecord *record)
{
    return (record->state == MSK_HOST_EVACUATING || record->state == MSK_HOST_DOWN ||
            record->state == MSK_HOST_RETURNING) &&
           record->storage.cut_off == NULL && record->evidence.off_at.us != 0;
}

bool
msk_checks_in_with_old_boot(const MskHostRecord *record, const MskHostContact *contact)
{
    return contact->seen_at.us != 0 && msk_is_later(record->evacuating_at, contact->boot_seen_at) &&
           msk_age_us(record->evacuating_at, contact->seen_at) > MSK_SETTLE_US;
}

static MskRecordTime
record_time(const MskLifeCheck *check, int64_t mono_us)
{
    return msk_time_add(check->now, mono_us - check->read_at.mono_us);
}

/* An engine that does not poll reads the service only after the report, before it disables it. What
 * it finds then is from before the failure, because no host boots so fast. */
MskBeatsVerdict
msk_judge_beats(const MskHostRecord *record, const MskLifeCheck *check)
{
    const MskLife *life = &check->life;
    MskRecordTime failed_at = record->evidence.missing_since;

    if (life->unbroken_since_us == 0 || !msk_is_later(record->evacuating_at, failed_at) ||
        msk_age_us(failed_at, record_time(check, life->unbroken_since_us)) >
            MSK_NOVA_HEARTBEAT_US) {
        return MSK_BEATS_MISSED;
    }
    return life->unbroken_until_us != 0 &&
                   msk_is_later(record_time(check, life->unbroken_until_us), record->evacuating_at)
               ? MSK_BEATS_UNBROKEN
               : MSK_BEATS_OPEN;
}
