/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * libvirt_move: defines one instance of a dead host on another host, and starts it if it ran.
 *
 * The target is stored in the instance's placement before anything is requested of it, and becomes
 * the instance's host when the instance runs there. Before each try the other hosts are asked for
 * the instance. So it is never started twice, whatever an earlier engine or its owner has done.
 */

#include "engine/move/evacuation.h"

/** msk_libvirt_move: see MskHostBackend. */
MskOutcome msk_libvirt_move(MskEvacuation *evacuation, MskMove *move);
