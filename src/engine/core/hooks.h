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
 * msk_run_next_hook: runs the first program before task @before that has not run yet. Blocks. While
 * too many programs are running it only waits a moment, so that the caller can check again.
 * @before: a built-in task, or %MSK_FLOW_MAX_TASKS for those behind the last one.
 * @subject: (transfer none) an object that is added to the program's input.
 * @what: begins the message when it fails, such as "Recovery of host 'h1' failed".
 *
 * Returns: false if the recovery was stopped, or has failed because of the program.
 */
bool msk_run_next_hook(MskRecovery *recovery, unsigned before, json_t *subject, const char *what);

/** msk_skip_hooks: this attempt runs none of those before task @before. */
void msk_skip_hooks(MskRecovery *recovery, unsigned before);

/** msk_hooks_due: whether any before task @before has yet to run. */
bool msk_hooks_due(const MskRecovery *recovery, unsigned before);
