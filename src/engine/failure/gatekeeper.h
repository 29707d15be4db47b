/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* gatekeeper: keeps the recovery of a host at the gates until all are open, and fences the host
 * when the fencing gate asks for that. */

#include "engine/move/evacuation.h"

/**
 * msk_wait_at_gates: Blocks.
 *
 * Returns: DONE: the host is off and evacuating, or this is a dry run. HOST_ALIVE: its record no
 *   longer says that it has failed. RETRY_LATER: a gate has stayed closed, and the recovery
 *   has ended. STOPPED.
 */
MskOutcome msk_wait_at_gates(MskEvacuation *evacuation);
