/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* arrival: follows an instance that an operator has moved, from the side of its new host.
 * departure.h does that from the old one; either can die before the other is read. */

#include "engine/libvirt/host_reading.h"

/** msk_place_on: moves a placement to @host. What cannot be stored is seen again by the next
 *  reading. Blocks. @leaves: on its old host. */
void msk_place_on(MskHostReading *reading, const MskPlacement *placement, const MskKvmHost *host,
                  MskWish wish, MskTombstoneKind leaves);

/** msk_arrival_tombstone: what an arrival elsewhere leaves on @home.
 *  @home: (nullable) @sighting: (nullable) of @home. Pure. */
MskTombstoneKind msk_arrival_tombstone(const MskKvmHost *home, const MskSighting *sighting);

/** msk_follow_arrival: for a domain that runs on the host, whose @placement names another. If it
 *  runs on both, the copy on a host that it had left is stopped. Blocks. */
void msk_follow_arrival(MskHostReading *reading, const MskPlacement *placement);
