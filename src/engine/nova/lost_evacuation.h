/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * lost_evacuation: evacuations that Nova shows as under way, and that can never end.
 *
 * Nova has no time limit for one. If its target fails, the server keeps its task and its dead host
 * for ever. A second evacuation is safe only if the first runs no QEMU process and cannot start
 * one, and Nova cannot be asked about a host that it does not have the server on. So the evidence
 * comes from the target's own monitors:
 *
 *   the target                          the evacuation is lost when
 *   has not taken the request           it is powered off; after a boot it would take the request
 *   has begun to rebuild the server     it was found to be off since, or
 *                                       the new QEMU process has died, and nova-compute is idle
 *
 * Threads: any. The functions block. Whatever cannot be read counts as "not lost".
 */

#include "engine/move/evacuation.h"

typedef enum {
    MSK_LOSS_NONE,
    MSK_LOSS_NOT_TAKEN, /* the request waits in RabbitMQ for a host that is powered off */
    MSK_LOSS_TARGET_DIED,
    MSK_LOSS_QEMU_DIED, /* its domain is left on the target, which therefore refuses it again */
} MskLoss;

/**
 * msk_evacuation_find_loss:
 * @migration: one that has been under way for long enough that the scheduler has chosen.
 * @ret_target: (out) (transfer full) (nullable) its target, if that is known.
 */
MskLoss msk_evacuation_find_loss(MskRecovery *recovery, const MskMigration *migration,
                                 char **ret_target);

/** msk_evacuation_find_dead_end: Returns: (transfer full) (nullable) a host that was reported as
 *  failed, and that the scheduler can still choose. An evacuation to it would be lost. */
char *msk_evacuation_find_dead_end(MskRecovery *recovery);

/** msk_loss_text: Returns: (static) the cause, and what Nova leaves to clean up, for people. */
const char *msk_loss_text(MskLoss self);

/**
 * msk_evacuation_other_target: the scheduler would choose the same host again, and a request cannot
 * exclude one. Pure.
 * @migrations: (element-type MskMigration) of the failed host.
 *
 * Returns: (nullable) the name of the usable host with the most free memory that is in the zone of
 *   @lost's target, and that no evacuation of the server has had as its target.
 */
const char *msk_evacuation_other_target(const MskSurvey *survey, const GPtrArray *migrations,
                                        const MskMigration *lost);
