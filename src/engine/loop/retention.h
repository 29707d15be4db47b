/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* retention: removes the history that is older than [DEFAULT] history_retention. */

#include "engine/core/jobs.h"

/** msk_purge_history: called every two seconds; starts a job when one is due. */
void msk_purge_history(const MskRecoveryContext *context, MskJobs *jobs);
