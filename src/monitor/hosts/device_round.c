/* SPDX-License-Identifier: Apache-2.0 */
#include "monitor/hosts/device_round.h"

#include "base/worker.h"
#include "cluster/cib_devices.h"
#include "fence/device_check.h"
#include "fence/fence_agent.h"

#define LOG_NAME "masakari.monitor.hosts"
#include "base/log.h"

/* A monitor that starts may have failures to report, and many BMCs allow only one session. */
#define FIRST_ROUND_S 300

const MskMetricFamily msk_device_round_metric = MSK_FENCE_DEVICES_METRIC;

struct MskDeviceRound {
    const char *agents_dir;
    int64_t interval_us;
    int64_t due_mono_us; /* INT64_MAX during a round */
    MskWorker *worker;
};

typedef struct {
    MskDeviceRound *round; /* for the main loop only */
    const char *agents_dir;
    GPtrArray *hosts;    /* char * */
    GPtrArray *failures; /* char * */
    unsigned n_ok;
    GError *error; /* (nullable) of reading the devices */
} Check;

static void
check_free(void *data)
{
    Check *self = data;

    g_ptr_array_unref(self->hosts);
    g_ptr_array_unref(self->failures);
    g_clear_error(&self->error);
    g_free(self);
}

static void
run_check(void *data)
{
    Check *self = data;
    g_autoptr(MskCib) cib = msk_cib_read(&self->error);

    for (unsigned i = 0; cib != NULL && i < self->hosts->len; i++) {
        const char *host = g_ptr_array_index(self->hosts, i);
        g_autoptr(MskFencePlan) plan = msk_cib_power_plan(cib, host);

        for (unsigned k = 0; k < plan->devices->len; k++) {
            char *failure = msk_fence_device_check(g_ptr_array_index(plan->devices, k), host,
                                                   self->agents_dir, -1);

            if (failure != NULL) {
                g_ptr_array_add(self->failures, failure);
            } else {
                self->n_ok++;
            }
        }
    }
}

static void
set_gauges(unsigned n_ok, unsigned n_failed)
{
    msk_metric_set(&msk_device_round_metric, n_ok, "ok", NULL);
    msk_metric_set(&msk_device_round_metric, n_failed, "failed", NULL);
}

static void
on_checked(void *data)
{
    Check *check = data;

    for (unsigned i = 0; i < check->failures->len; i++) {
        log_error("%s; repair the device or correct its parameters in Pacemaker",
                  (const char *) g_ptr_array_index(check->failures, i));
    }
    if (check->error != NULL) {
        log_warning("Pacemaker's fence devices were not checked: %s", check->error->message);
    } else {
        set_gauges(check->n_ok, check->failures->len);
    }
    check->round->due_mono_us = g_get_monotonic_time() + check->round->interval_us;
    check_free(check);
}

MskDeviceRound *
msk_device_round_new(const char *agents_dir, int64_t interval_s)
{
    MskDeviceRound *self = g_new0(MskDeviceRound, 1);

    self->agents_dir = agents_dir;
    self->interval_us = interval_s * G_USEC_PER_SEC;
    self->due_mono_us =
        interval_s > 0 ? g_get_monotonic_time() + MIN(interval_s, FIRST_ROUND_S) * G_USEC_PER_SEC
                       : INT64_MAX;
    self->worker = msk_worker_new("fence-check");
    return self;
}

void
msk_device_round_free(MskDeviceRound *self)
{
    msk_worker_free(self->worker);
    g_free(self);
}

void
msk_device_round_poll(MskDeviceRound *self, const MskClusterState *state, bool is_first)
{
    if (!is_first || !state->can_fence) {
        set_gauges(0, 0); /* an earlier result would keep its alert firing */
        return;
    }
    if (!state->is_quorate || g_get_monotonic_time() < self->due_mono_us) {
        return;
    }
    Check *check = g_new0(Check, 1);

    *check = (Check){.round = self,
                     .agents_dir = self->agents_dir,
                     .hosts = g_ptr_array_new_with_free_func(g_free),
                     .failures = g_ptr_array_new_with_free_func(g_free)};
    for (unsigned i = 0; i < state->hosts->len; i++) {
        const MskClusterHost *host = g_ptr_array_index(state->hosts, i);

        if (host->condition == MSK_NODE_UP) { /* a host in repair may be unplugged */
            g_ptr_array_add(check->hosts, g_strdup(host->name));
        }
    }
    self->due_mono_us = INT64_MAX;
    msk_worker_push(self->worker, run_check, on_checked, check_free, check);
}
