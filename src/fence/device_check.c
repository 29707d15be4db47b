/* SPDX-License-Identifier: Apache-2.0 */
#include "fence/device_check.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/task.h"
#include "fence/fence_agent.h"
#include "fence/fence_file.h"
#include "store/tables/host_rows.h"

#define LOG_NAME "masakari.engine.fencing"
#include "base/log.h"

enum {
    READ_FILE_MS = 10000,
    /* The first check waits between one and two of these, at random: an engine that starts may have
     * recoveries to take over, and many BMCs refuse a second session from another engine. */
    FIRST_CHECK_S = 300,
};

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
     .help = "How often the engine queries the power status from every fence device, to find a "
             "wrong password or a dead device before its host fails. Nothing is switched. 0 turns "
             "the check off."},
};

void
msk_fence_checker_add_options(MskConfigSchema *schema)
{
    msk_config_schema_add(schema, options, G_N_ELEMENTS(options));
}

/* ---- the checker ------------------------------------------------------------------------- */

struct MskFenceChecker {
    MskStore *store;
    char *path; /* (nullable) */
    char *agents_dir;
    int64_t interval_s;
    int stop_fd;
    MskTask *task;
    /* Of the thread. */
    MskFenceFile *file; /* (nullable) the version in force */
    char *file_error;   /* (nullable) as it was logged */
    GHashTable *strays; /* set of the messages that were logged */
    bool has_compared_names;
};

typedef struct {
    unsigned n_ok;
    unsigned n_failed;
} Tally;

static bool
is_stopped_within(const MskFenceChecker *self, int timeout_ms)
{
    struct pollfd stop = {.fd = self->stop_fd, .events = POLLIN};

    return poll(&stop, 1, timeout_ms) > 0;
}

static void
read_file(MskFenceChecker *self)
{
    g_autoptr(GError) error = NULL;

    if (self->path == NULL) {
        return;
    }
    msk_fence_file_unref(self->file);
    self->file = msk_fence_file_in_force(self->path, &error);
    msk_metric_set(&msk_fence_metrics[FILE_INVALID], error != NULL ? 1 : 0, NULL, NULL);
    if (error != NULL && g_strcmp0(error->message, self->file_error) != 0) {
        log_error("%s. %s", error->message,
                  self->file != NULL ? "The last valid version stays in force until the engine "
                                       "stops; it will not start with this one"
                                     : "No host can be fenced until that is corrected");
    } else if (error == NULL && self->file_error != NULL) {
        log_info("[fencing] devices_file %s is valid again", self->path);
    }
    g_free(self->file_error);
    self->file_error = error != NULL ? g_strdup(error->message) : NULL;
}

/* Returns: (transfer full) (nullable) NULL while the database is unreachable, which the engine
 * logs. */
static GPtrArray *
list_hosts(const MskFenceChecker *self)
{
    g_autoptr(GError) error = NULL;
    GPtrArray *hosts = NULL;

    return msk_store_host_list(self->store, &MSK_HOST_FILTER_ANY, NULL, &hosts, &error) ==
                   MSK_STORE_DONE
               ? hosts
               : NULL;
}

static void
warn_of_strays(MskFenceChecker *self, const GPtrArray *names)
{
    g_autoptr(GPtrArray) strays = msk_fence_file_list_strays(self->file, names);

    for (unsigned i = 0; i < strays->len; i++) {
        const char *message = g_ptr_array_index(strays, i);

        if (g_hash_table_add(self->strays, g_strdup(message))) {
            log_warning("%s; name the section as the host is named in its segment", message);
        }
    }
}

static GPtrArray *
share_names(const void *names, G_GNUC_UNUSED GError **error)
{
    return g_ptr_array_ref((GPtrArray *) (uintptr_t) names);
}

static void
check_host(const MskFenceChecker *self, const MskHost *host, const GPtrArray *names, Tally *tally)
{
    const MskFenceHost wanted = {host->name, host->control_attributes, share_names, names};
    g_autoptr(MskFencePlan) plan = NULL;
    g_autoptr(GError) error = NULL;

    if (!msk_fence_file_find(self->file, &wanted, &plan, &error)) {
        log_error("Host %s cannot be fenced: %s", host->name, error->message);
        tally->n_failed++;
    }
    for (unsigned i = 0; plan != NULL && i < plan->devices->len; i++) {
        g_autofree char *failure = msk_fence_device_check(
            g_ptr_array_index(plan->devices, i), host->name, self->agents_dir, self->stop_fd);

        if (is_stopped_within(self, 0)) {
            return;
        }
        if (failure != NULL) {
            log_error("%s; repair the device or correct its options", failure);
        }
        tally->n_failed += failure != NULL;
        tally->n_ok += failure == NULL;
    }
}

static void
check_devices(MskFenceChecker *self, const GPtrArray *hosts, const GPtrArray *names)
{
    Tally tally = {0};

    for (unsigned i = 0; i < hosts->len && !is_stopped_within(self, 0); i++) {
        const MskHost *host = g_ptr_array_index(hosts, i);

        /* A host in repair may be unplugged. */
        if (!host->on_maintenance) {
            check_host(self, host, names, &tally);
        }
    }
    if (!is_stopped_within(self, 0)) {
        msk_metric_set(&msk_fence_metrics[DEVICES], tally.n_ok, "ok", NULL);
        msk_metric_set(&msk_fence_metrics[DEVICES], tally.n_failed, "failed", NULL);
    }
}

/* Returns: whether the hosts could be listed. */
static bool
check_hosts(MskFenceChecker *self, bool with_devices)
{
    g_autoptr(GPtrArray) hosts = list_hosts(self);

    if (hosts == NULL) {
        return false;
    }
    g_autoptr(GPtrArray) names = msk_host_list_names(hosts);

    if (self->file != NULL) {
        warn_of_strays(self, names);
        self->has_compared_names = true;
    }
    if (with_devices) {
        check_devices(self, hosts, names);
    }
    return true;
}

static void
run(void *data)
{
    MskFenceChecker *self = data;
    int64_t first_s = MIN(self->interval_s, g_random_int_range(FIRST_CHECK_S, 2 * FIRST_CHECK_S));
    int64_t next_us = msk_now_us() + first_s * G_USEC_PER_SEC;
    int pause_ms =
        self->interval_s > 0 ? (int) MIN(READ_FILE_MS, self->interval_s * 1000) : READ_FILE_MS;

    do {
        bool is_due = self->interval_s > 0 && msk_now_us() >= next_us;

        read_file(self);
        if ((is_due || (self->file != NULL && !self->has_compared_names)) &&
            check_hosts(self, is_due) && is_due) {
            next_us = msk_now_us() + self->interval_s * G_USEC_PER_SEC;
        }
    } while (!is_stopped_within(self, pause_ms));
}

MskFenceChecker *
msk_fence_checker_start(const MskConfig *config, MskStore *store)
{
    MskFenceChecker *self = g_new0(MskFenceChecker, 1);

    self->store = store;
    self->path = g_strdup(msk_config_string(config, "fencing", "devices_file"));
    self->agents_dir = g_strdup(msk_config_string(config, "fencing", "agents_dir"));
    self->interval_s = msk_config_int(config, "fencing", "check_interval");
    self->strays = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    self->stop_fd = eventfd(0, EFD_CLOEXEC);
    if (self->stop_fd < 0) {
        log_error("Fence devices are not checked: the engine has too many open files");
    } else {
        self->task = msk_task_start("fence-check", run, self);
    }
    return self;
}

void
msk_fence_checker_stop(MskFenceChecker *self)
{
    if (self == NULL) {
        return;
    }
    if (self->task != NULL) {
        (void) eventfd_write(self->stop_fd, 1); /* it fails only on overflow */
        msk_task_join(self->task);
        (void) close(self->stop_fd);
    }
    msk_fence_file_unref(self->file);
    g_hash_table_unref(self->strays);
    g_free(self->file_error);
    g_free(self->agents_dir);
    g_free(self->path);
    g_free(self);
}
