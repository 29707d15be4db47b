/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * autostart: libvirt's autostart would start an instance that runs on another host by now. So the
 * engine turns it off for the instances that it may move, and notes that in the domain's metadata,
 * where the owner can see and remove it.
 *
 * The functions block. What fails is a problem of the host, and tried again at the next reading.
 */

#include "engine/libvirt/host_reading.h"

/** msk_autostart_take: Returns: whether nothing is left to do for @guest. */
bool msk_autostart_take(MskHostReading *reading, const MskGuest *guest);

/** msk_autostart_give_back: only if the instance runs here. One that is off may have been retired,
 *  or live elsewhere. Returns: as above. */
bool msk_autostart_give_back(MskHostReading *reading, const MskGuest *guest);

/** msk_autostart_end: for the domain of an instance that belongs to another host. A migration
 *  leaves the flag on the source, which would start the instance a second time at its next boot. */
void msk_autostart_end(MskHostReading *reading, const MskGuest *guest);
