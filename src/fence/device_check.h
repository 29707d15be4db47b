/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * device_check: finds a broken fence device before its host fails. Nothing is ever switched.
 *
 * The engine runs a checker on a thread of its own. The checker reads [fencing] devices_file every
 * few seconds, so that a mistake in it is logged at once and the last valid version is a recent
 * one. Every [fencing] check_interval it queries the devices of all hosts, one after another.
 *
 * Threads: a checker is started and stopped by one thread.
 */

#include "base/metrics.h"
#include "config/config.h"
#include "store/db/store.h"

/* The host monitor has this metric too, for Pacemaker's devices. One alert rule covers both. */
#define MSK_FENCE_DEVICES_METRIC                                                                   \
    {                                                                                              \
        .name = "masakari_fence_devices", .type = MSK_METRIC_GAUGE,                                \
        .help = "Fence devices by the result of their last check, ok or failed", .labels = {       \
            "result"                                                                               \
        }                                                                                          \
    }

extern const MskMetricFamily msk_fence_metrics[];
extern const size_t msk_n_fence_metrics;

void msk_fence_checker_add_options(MskConfigSchema *schema);

typedef struct MskFenceChecker MskFenceChecker;

/** msk_fence_checker_start: @store: outlives the checker. Returns: (transfer full) */
MskFenceChecker *msk_fence_checker_start(const MskConfig *config, MskStore *store);

/** msk_fence_checker_stop: kills a running agent, waits for the thread, and frees it.
 *  @self: (nullable) */
void msk_fence_checker_stop(MskFenceChecker *self);
