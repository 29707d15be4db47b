/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * inventory: without OpenStack, the engine reads each host every two seconds, whatever its state,
 * and brings the placements (store/records/placements.h) up to date. A domain is one of three:
 *
 *   the host's own   Its definition and its owner's wish are stored. See also autostart.h, and
 *                    host_boot.h for a host that has booted, and unreported_crash.h.
 *   new              It gets a placement.
 *   another host's   If it runs here, relocation.h decides. Otherwise it is left behind, and is
 *                    undefined if its tombstone says so.
 *
 * A host that was removed gets its autostart back, and its instances are forgotten.
 *
 * Every engine does this: each step may be done twice, and a placement that has changed since the
 * reading began is left to the next one.
 */

#include "engine/core/jobs.h"

/* Added to the stored priority of an instance that is marked for recovery. */
#define MSK_GUEST_MARKED (INT64_C(1) << 33)

/** msk_inventory_start_jobs: one for each host. */
void msk_inventory_start_jobs(const MskRecoveryContext *context, MskJobs *jobs);
