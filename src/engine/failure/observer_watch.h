/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * observer_watch: what an engine that only observes records of a missing host.
 *
 *   missing ─▶ would wait, with the plan for its instances ─▶ would fence or evacuate ─▶ back
 *
 * The host's record, the rules for silence and the gates are those of an engine that acts. The host
 * stays suspect until it is back.
 */

#include "engine/core/jobs.h"
#include "engine/core/recovery.h"

/** msk_watch_observations: called every two seconds, on the thread of msk_engine_run(). */
void msk_watch_observations(MskJobs *jobs);

/** msk_observe_host_recovery: ends an attempt that has passed all gates. Blocks.
 *  @missing_since: of the failure that it has begun with. */
void msk_observe_host_recovery(MskRecovery *recovery, MskRecordTime missing_since);
