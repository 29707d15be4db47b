/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * move_turn: makes a move wait for others, also of other hosts and engines, as the database shows
 * them.
 *
 *  * Members of an anti-affinity group move one at a time. Nova's scheduler sees where the others
 *    are, but not where they are going, and would send two to one host.
 *  * While there is not room for all, an instance waits for those with a higher priority. The
 *    scheduler may choose other hosts than the planner, and leave them no room.
 *  * An instance that is left to the scheduler waits for those whose targets are named.
 */

#include "engine/move/evacuation.h"

/** msk_move_wait_for_turn: @is_host_back: the move goes on although its host lives.
 *  Returns: DONE, HOST_ALIVE, STOPPED. */
MskOutcome msk_move_wait_for_turn(MskEvacuation *evacuation, const MskMove *move,
                                  bool is_host_back);
