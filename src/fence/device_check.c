/* SPDX-License-Identifier: Apache-2.0 */
#include "fence/device_check.h"

enum { DEVICES, FILE_INVALID };

const MskMetricFamily msk_fence_metrics[] = {
    [DEVICES] = MSK_FENCE_DEVICES_METRIC,
    [FILE_INVALID] =
        {.name = "masakari_fence_file_invalid",
         .type = MSK_METRIC_GAUGE,
         .help = "1 while the fence device file is invalid and its last valid version is used"},
};
const size_t msk_n_fence_metrics = G_N_ELEMENTS(msk_fence_metrics);

static const MskOption options[] = {
    {.group = "fencing",
     .name = "check_interval",
     .type = MSK_OPTION_INT,
     .initial = "3600",
     .unit = "seconds",
     .has_bounds = true,
     .min = 0,
     .max = 604800,
     .own = true,
     .help = "How often the engines query the power status from every fence device, to find a "
             "wrong password, a dead device or that of another machine before its host fails. A "
             "new device is queried at once, and one that fails sooner. Nothing is switched. 0 "
             "turns the check off; no device is verified then, so a host is recovered only if a "
             "monitor reports it."},
};

void
msk_fence_checker_add_options(MskConfigSchema *schema)
{
    msk_config_schema_add(schema, options, G_N_ELEMENTS(options));
}

void
msk_fence_count_devices(unsigned n_ok, unsigned n_failed)
{
    msk_metric_set(&msk_fence_metrics[DEVICES], n_ok, "ok", NULL);
    msk_metric_set(&msk_fence_metrics[DEVICES], n_failed, "failed", NULL);
}

void
msk_fence_count_invalid_file(bool is_invalid)
{
    msk_metric_set(&msk_fence_metrics[FILE_INVALID], is_invalid ? 1 : 0, NULL, NULL);
}
