/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * nova_move: evacuates one server, by doing what evacuation_step.h decides. The server is locked
 * meanwhile, so that its owner cannot change it.
 */

#include "engine/move/evacuation.h"

/* See MskHostBackend. */
MskOutcome msk_nova_move(MskEvacuation *evacuation, MskMove *move);
bool msk_nova_unlock(MskRecovery *recovery, MskMoveRow *row);
