/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* departure: finds the new host of an instance that its recorded host no longer has. libvirt does
 * not say where it went. The functions block. */

#include "engine/libvirt/host_reading.h"

/** msk_has_departed: @guest: (nullable) its domain on the host of @placement.
 *  @record: (nullable) on that host. Pure. */
bool msk_has_departed(const MskPlacement *placement, const MskGuest *guest,
                      const MskInstanceRecord *record);

/** msk_follow_departure: stores the host to which the instance has gone, or may have gone.
 *  Returns: false if there is none, so that it was deleted or saved. */
bool msk_follow_departure(MskHostReading *reading, const MskPlacement *placement);

/** msk_claim_departures: before a failed host is evacuated: what has just left any other host may
 *  have gone there. Its move finds out if it runs elsewhere. Returns: false when it was stopped. */
bool msk_claim_departures(MskRecovery *recovery);
