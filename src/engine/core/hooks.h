/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * hooks: runs the operator's programs that the configuration puts between the tasks of a recovery.
 *
 * The start of a program is saved before it runs. If the engine then crashes, its successor runs
 * the program again only if it is repeatable; otherwise the recovery fails, because the result is
 * unknown. A program is killed when the recovery is stopped or the engine's lease expires.
 */

#include "engine/core/recovery.h"

/**
 * msk_run_hooks: runs those before task @before that have not run yet. Blocks.
 * @before: a built-in task, or %MSK_FLOW_MAX_TASKS for those behind the last one.
 * @subject: (transfer full) an object that is added to the programs' input.
 * @what: begins the message when one fails, such as "Recovery of host 'h1' failed".
 *
 * Returns: false when the recovery is over: it was stopped, or one has failed.
 */
bool msk_run_hooks(MskRecovery *recovery, unsigned before, json_t *subject, const char *what);

/** msk_run_next_hook: the same for the first of them. While too many programs are running it only
 *  waits a moment, so that the caller can check again. @subject: (transfer none) */
bool msk_run_next_hook(MskRecovery *recovery, unsigned before, json_t *subject, const char *what);

/** msk_skip_hooks: this attempt runs none of those before task @before. */
void msk_skip_hooks(MskRecovery *recovery, unsigned before);

/** msk_hooks_due: whether msk_run_hooks() would run any. */
bool msk_hooks_due(const MskRecovery *recovery, unsigned before);
