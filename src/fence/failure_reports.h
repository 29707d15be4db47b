/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * failure_reports: when the results of the periodic check reach the findings and the views.
 *
 * A device is reported when the repeat of a failed check fails too, because a BMC is sometimes
 * busy. Devices fail together when their network does, but each is checked at its own time. So a
 * report waits for the devices that are likely to follow, and all of them share one message. The
 * same holds for their repair. No recovery depends on a report.
 *
 * Pure; any thread.
 */

#include "fence/fence_plan.h"

#define MSK_LONGEST_REPORT_WAIT_US (5 * G_TIME_SPAN_MINUTE)

/* What the checks have found and is not reported yet. Begin with zeros. A time of 0 means none. */
typedef struct {
    bool has_failures;
    MskRecordTime first_failure_at;
    bool awaits_repeat;
    MskRecordTime first_repair_at;
    MskRecordTime oldest_reported_at; /* the last check of a device that still fails */
} MskUnreported;

/** msk_unreported_add: @is_checked: the periodic check applies to its host at present. */
void msk_unreported_add(MskUnreported *self, const MskFenceDevice *device, bool is_checked);

bool msk_unreported_failures_are_due(const MskUnreported *self, MskRecordTime now);
bool msk_unreported_repairs_are_due(const MskUnreported *self, MskRecordTime now);

/** msk_unreported_waits_for: whether a report waits for the next check of @device. */
bool msk_unreported_waits_for(const MskUnreported *self, const MskFenceDevice *device);
