/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* announcer: runs [alerts] program when a finding opens or closes, and when a recovery ends. */

#include "engine/core/jobs.h"

/** msk_announce: called every two seconds; starts a job when one is due. */
void msk_announce(const MskRecoveryContext *context, MskJobs *jobs);
