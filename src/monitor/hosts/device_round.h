/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * device_round: finds a broken fence device of Pacemaker before its host fails. Every [host]
 * fence_check_interval, the first monitor of the cluster queries the power status of each host that
 * is up, one device after another. Nothing is ever switched.
 *
 * Threads: belongs to the thread that iterates the default GMainContext.
 */

#include "base/metrics.h"
#include "cluster/cluster_state.h"

extern const MskMetricFamily msk_device_round_metric;

typedef struct MskDeviceRound MskDeviceRound;

/** msk_device_round_new: @agents_dir: (static) @interval_s: 0 for never. */
MskDeviceRound *msk_device_round_new(const char *agents_dir, int64_t interval_s);
void msk_device_round_free(MskDeviceRound *self);

/** msk_device_round_poll: begins a round if one is due. @is_first: of the cluster's monitors. */
void msk_device_round_poll(MskDeviceRound *self, const MskClusterState *state, bool is_first);
