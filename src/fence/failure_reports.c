/* SPDX-License-Identifier: Apache-2.0 */
#include "fence/failure_reports.h"

static MskRecordTime
earliest(MskRecordTime so_far, MskRecordTime time)
{
    return so_far.us == 0 || msk_is_later(so_far, time) ? time : so_far;
}

static bool
has_failed_once(const MskFenceDevice *device)
{
    return device->failure == NULL && device->last_failure != NULL &&
           !msk_is_later(device->result_at, device->changed_at);
}

static bool
still_fails(const MskFenceDevice *device)
{
    return device->failure != NULL && device->last_failure != NULL;
}

void
msk_unreported_add(MskUnreported *self, const MskFenceDevice *device, bool is_checked)
{
    if (has_failed_once(device)) {
        self->awaits_repeat = self->awaits_repeat || is_checked;
    } else if (still_fails(device)) {
        if (is_checked) {
            self->oldest_reported_at = earliest(self->oldest_reported_at, device->result_at);
        }
    } else if (device->last_failure != NULL) {
        self->has_failures = true;
        self->first_failure_at = earliest(self->first_failure_at, device->changed_at);
    } else if (device->failure != NULL) {
        /* An engine of an earlier release stores no such time. */
        self->first_repair_at =
            earliest(self->first_repair_at,
                     device->changed_at.us != 0 ? device->changed_at : device->checked_at);
    }
}

bool
msk_unreported_failures_are_due(const MskUnreported *self, MskRecordTime now)
{
    return self->has_failures && (!self->awaits_repeat || msk_age_us(self->first_failure_at, now) >=
                                                              MSK_LONGEST_REPORT_WAIT_US);
}

bool
msk_unreported_repairs_are_due(const MskUnreported *self, MskRecordTime now)
{
    return self->first_repair_at.us != 0 &&
           (self->oldest_reported_at.us == 0 ||
            !msk_is_later(self->first_repair_at, self->oldest_reported_at) ||
            msk_age_us(self->first_repair_at, now) >= MSK_LONGEST_REPORT_WAIT_US);
}

bool
msk_unreported_waits_for(const MskUnreported *self, const MskFenceDevice *device)
{
    return has_failed_once(device) ||
           (still_fails(device) && msk_is_later(self->first_repair_at, device->result_at));
}
