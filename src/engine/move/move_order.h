/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * move_order: the moves of a round that wait in the start queue. Such a move is deferred: it has no
 * thread, no place and no lock until order/start_watch.c releases it.
 *
 * Threads: that of the round, unless a comment says otherwise.
 */

#include "engine/move/evacuation.h"

typedef struct MskMoveOrder MskMoveOrder;

/**
 * msk_move_order_begin: enters @moves in the queue, and defers those that have to wait.
 * @moves: (element-type MskMove) those that are to start an instance with a start order.
 * @run: is called for each deferred move when its wait is over, on a thread of its own.
 *
 * Returns: (transfer full)
 */
MskMoveOrder *msk_move_order_begin(MskEvacuation *evacuation, const GPtrArray *moves,
                                   void (*run)(MskEvacuation *evacuation, MskMove *move));

/** msk_move_order_poll: starts the moves that were released. */
void msk_move_order_poll(MskMoveOrder *self);

/**
 * msk_move_order_finish: when the other moves have ended. Waits for the deferred ones, and frees
 * @self. If a move has failed, its next try and the call for an operator must not wait for them, so
 * they are left to that try. If other instances wait for the power-on of the host, they are left
 * for its boot.
 *
 * Returns: whether none was left to another try.
 */
bool msk_move_order_finish(MskMoveOrder *self);

/** msk_move_order_leave_for_boot: ends those moves, after the last round of the last attempt.
 *  Returns: false when the recovery was stopped. */
bool msk_move_order_leave_for_boot(MskEvacuation *evacuation);

/** msk_move_order_note_end: tells the queue how a move has ended. Any thread. */
void msk_move_order_note_end(const MskEvacuation *evacuation, const MskMove *move);

/** msk_move_order_drop_failed: after the last round of an attempt. */
void msk_move_order_drop_failed(const MskEvacuation *evacuation);
