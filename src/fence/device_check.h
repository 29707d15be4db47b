/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* device_check: the option and the metrics of the periodic check of fence devices, which is in
 * engine/failure/device_watch.h. */

#include "base/metrics.h"
#include "config/config.h"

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

void msk_fence_count_devices(unsigned n_ok, unsigned n_failed);
void msk_fence_count_invalid_file(bool is_invalid);
