/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * work_step: carries out one step of planned work: look at the instance, pass the permit, send the
 * request, and follow it to its end. An engine that takes over calls the same function, and follows
 * an ongoing step without a second request.
 *
 * Threads: any thread of the job. The functions block.
 */

#include "engine/core/work_change.h"
#include "engine/planned/next_step.h"

/** msk_work_read: also notes from time to time that the work is not stale.
 *  @ret: (inout) zeroed or filled before. @ret_turn: (out) zeroed before.
 *  Returns: DONE, FAILED, LOST (as of msk_work_change()). */
MskStoreResult msk_work_read(const MskWorkClaim *claim, MskHostOverview *ret,
                             MskWorkTurn *ret_turn);

/** msk_run_step: @step: (inout) pending or ongoing.
 *  Returns: (transfer full) (nullable) why it is still pending. */
char *msk_run_step(const MskWorkClaim *claim, MskWorkStep *step);

/** msk_keep_off: a changer that stores an operator's stop as the wish. Whatever ends the last run,
 *  and whenever that is reported, only a later run starts the instance again. */
bool msk_keep_off(MskRecordChange *change, void *data);
