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

unsigned
msk_fence_patience_s(int64_t usual_us, unsigned least_s)
{
    int64_t limit_s = (usual_us + usual_us / 2) / G_USEC_PER_SEC + 2;

    return (unsigned) CLAMP(limit_s, least_s, MSK_FENCE_MAX_TIMEOUT_S);
}

MskFenceResult
msk_fence_device_query(const MskFenceDevice *device, const char *host, const char *agents_dir,
                       int cancel_fd, char **ret_failure)
{
    MskFenceAgentRun run = {.directory = agents_dir,
                            .device = device,
                            .verb = MSK_FENCE_VERB_STATUS,
                            .cancel_fd = cancel_fd};
    g_autofree char *said = NULL;
    MskFenceResult result = msk_fence_agent_run(&run, &said);

    if (result == MSK_FENCE_ERROR) {
        g_autofree char *metadata = NULL;

        run.verb = MSK_FENCE_VERB_METADATA;
        if (msk_fence_agent_run(&run, &metadata) == MSK_FENCE_NO_STATUS) {
            return MSK_FENCE_NO_STATUS; /* fence_kdump's monitor action would check this machine
                                           instead */
        }
    }
    if (result == MSK_FENCE_DONE || result == MSK_FENCE_IS_OFF) {
        return result;
    }
    g_autofree char *name = msk_fence_device_name(device);

    *ret_failure = g_strdup_printf("%s, a fence device of host %s, %s%s%s", name, host,
                                   result == MSK_FENCE_TIMEOUT ? "does not answer" : "fails",
                                   *said != '\0' ? ": " : "", said);
    return result;
}

char *
msk_fence_device_check(const MskFenceDevice *device, const char *host, const char *agents_dir,
                       int cancel_fd)
{
    char *failure = NULL;

    (void) msk_fence_device_query(device, host, agents_dir, cancel_fd, &failure); /* on or off */
    return failure;
}
