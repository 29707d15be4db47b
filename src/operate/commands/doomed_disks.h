/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* doomed_disks: the local disks that are lost if a command has a host evacuated. */

#include "operate/commands/commands.h"

/**
 * msk_tell_doomed_disks: reads the engine's list of the host's instances, or else queries them. A
 * failure does not hold the command up. Unless it is a dry run, the loss is also a message, because
 * an operator who is not asked does not see the warning.
 * @who: (nullable) NULL: no query is made.
 *
 * Returns: (transfer full) sentences for the warning, each after a space; "" if no disk is lost.
 */
char *msk_tell_doomed_disks(MskOperation *op, const MskOperator *who, const MskHostRecord *host);
