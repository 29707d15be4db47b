/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * departures: follows instances that were migrated. libvirt does not say where to, and the target
 * can die before the inventory has read it. So an instance is not forgotten on its source until it
 * is stored for its target.
 *
 * The functions block.
 */

#include "engine/core/recovery.h"
#include "engine/libvirt/host_reading.h"

/** msk_follow_departures: before the instances of a host are stored.
 *  Returns: false if the database has failed. */
bool msk_follow_departures(const MskHostReading *reading);

/** msk_claim_departures: before a failed host is evacuated: what has just left any other host may
 *  have gone there. Its move finds out if it runs elsewhere. Returns: false when it was stopped. */
bool msk_claim_departures(MskRecovery *recovery);
