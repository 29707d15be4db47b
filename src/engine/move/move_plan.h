/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* move_plan: selects the instances of a failed host for a round of moves, see move_round.h. */

#include "engine/core/down_count.h"
#include "engine/move/evacuation.h"

/** msk_round_plan: lists the instances, and makes the moves of @self. Returns: DONE, STOPPED. */
MskOutcome msk_round_plan(MskEvacuation *self);

/** msk_round_store: Returns: DONE, STOPPED. */
MskOutcome msk_round_store(MskEvacuation *self);

static inline MskMove *
msk_move_at(const MskEvacuation *self, unsigned i)
{
    return &g_array_index(self->moves, MskMove, i);
}

/** msk_move_tell_end: stores the event of a move that has ended. */
void msk_move_tell_end(MskEvacuation *self, const MskMoveRow *row);

/** msk_round_tell_lost_ends: the event of a move is stored after its row, so an engine that dies in
 *  between leaves an outage without an end. Call this before the first move of an attempt.
 *  Returns: false when the recovery was stopped. */
bool msk_round_tell_lost_ends(MskEvacuation *self);

/** msk_is_waiting_to_run: whether a record on any host says that it is down and should run. */
bool msk_is_waiting_to_run(MskRecovery *recovery, const MskInstance *instance);

/** msk_round_list: Returns: (transfer full) the uuids of the instances whose moves have a status
 * from @first to @last, with commas between them. */
char *msk_round_list(const MskEvacuation *self, MskMoveStatus first, MskMoveStatus last);
