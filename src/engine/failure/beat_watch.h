/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* beat_watch: reads the storage heartbeats that core/beat_table.h asks for, together with those of
 * up to three hosts that are heard. One run of the agent serves all hosts of a Ceph cluster. */

#include "engine/core/jobs.h"

/** msk_watch_beats: starts the job if a host is wanted. It ends when none is. Does not block. */
void msk_watch_beats(const MskRecoveryContext *context, MskJobs *jobs);
