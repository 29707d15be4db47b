/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * libvirt_move: defines one instance of a dead host on another host, and starts it if it ran.
 *
 * Before each try, all other hosts of the segment are asked for the instance. So it is never
 * started twice, whatever an earlier engine or its owner has done.
 */

#include "engine/move/evacuation.h"
#include "store/records/guest_rows.h"

/** msk_libvirt_move: see MskHostBackend. MskInstance.record is an MskStoredGuest. */
MskOutcome msk_libvirt_move(MskEvacuation *evacuation, MskMove *move);
