/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * device_round: finds a missing, shared or broken fence device of Pacemaker before its host fails.
 * The first monitor of the cluster reads the devices about once a minute. Every [host]
 * fence_check_interval it also queries the power status of each host that is up, one device after
 * another, and after a failure at least every ten minutes. Nothing is ever switched.
 *
 * Threads: belongs to the thread that iterates the default GMainContext.
 */

#include "base/metrics.h"
#include "cluster/cluster_state.h"

extern const MskMetricFamily msk_device_round_metric;

typedef struct MskDeviceRound MskDeviceRound;

/** msk_device_round_new: @agents_dir: (static) @interval_s: 0 for no queries.
 *  @changed: there are other results. */
MskDeviceRound *msk_device_round_new(const char *agents_dir, int64_t interval_s,
                                     void (*changed)(void *data), void *data);
void msk_device_round_free(MskDeviceRound *self);

/** msk_device_round_poll: begins a round if one is due, and sets what is known of the devices of
 *  each host in @state. @is_first: of the cluster's monitors. */
void msk_device_round_poll(MskDeviceRound *self, MskClusterState *state, bool is_first);
