/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * recovery_method: where the instances of a failed host go, by the method of its segment.
 *
 *   auto            any host; with Nova, its scheduler chooses
 *   reserved_host   one reserved host takes them all
 *   auto_priority   as auto; those that are left go to a reserved host
 *   rh_priority     the other way round
 */

#include "engine/move/evacuation.h"

/** msk_move_by_method: runs the round that is planned, and further ones for the instances that are
 *  left. Returns: as msk_round_run(); with RETRY_LATER and NEVER the recovery has ended. */
MskOutcome msk_move_by_method(MskEvacuation *evacuation);
