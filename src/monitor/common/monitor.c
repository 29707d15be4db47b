/* SPDX-License-Identifier: Apache-2.0 */
#include "monitor/common/monitor.h"

#include "base/error.h"
#include "monitor/common/notifier.h"

#define LOG_NAME "masakari.monitor"
#include "base/log.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>

enum {
    DISK_RETRY_MS = 5000,
    DISK_FLUSH_MS = 2000,
    RELEASE_MS = 5000,
    DRAIN_MS = 2000,
    DRAIN_POLL_MS = 20,
};

struct MskMonitor {
    const MskMonitorKind *kind;
    void *watch; /* NULL until the kind's start has returned */
    char *hostname;
    char *state_dir;
    bool has_state_dir; /* it was writable at the start */
    int lock_fd;        /* -1 if the disk is full or read-only */
    MskDisk *disk;
    MskSpool *spool;
    MskNotifier *notifier;
    unsigned release_source;

    unsigned drain_source;
    bool drain_last_poll;
    int64_t drain_until_mono_us;
    void (*drained)(void *data);
    void *drained_data;
};

static const char *const old_hostname[] = {"DEFAULT.host", NULL};

static const MskOption options[] = {
    {.group = "DEFAULT",
     .name = "hostname",
     .initial = MSK_OPTION_HOST_NAME,
     .deprecated = old_hostname,
     .not_empty = true,
     .help = "The name of this machine in notifications; a host of a failover segment has to have "
             "the same name."},
    {.group = "DEFAULT",
     .name = "state_path",
     .initial = "/var/lib/masakarimonitors",
     .own = true,
     .help = "The directory of the notifications that are not delivered yet. A monitor also works "
             "when it is not writable, and warns once."},
    {.group = "callback",
     .name = "spool_max_reports",
     .type = MSK_OPTION_INT,
     .initial = "10000",
     .has_bounds = true,
     .min = 1,
     .max = 1000000,
     .own = true,
     .help =
         "How many undelivered notifications a monitor keeps while the API is unreachable. Beyond "
         "that, it first drops those that start no recovery, and logs an error for each."},
    {.group = "callback",
     .name = "spool_max_bytes",
     .type = MSK_OPTION_INT,
     .initial = "16777216",
     .unit = "bytes",
     .has_bounds = true,
     .min = 4096,
     .max = 1073741824,
     .own = true,
     .help = "The maximum total size of the undelivered notifications."},
};

void
msk_monitor_add_options(MskConfigSchema *schema)
{
    msk_config_schema_add(schema, options, G_N_ELEMENTS(options));
    msk_api_access_add_options(schema);
}

/* ---- start ---------------------------------------------------------------------------------- */

static bool
take_lock(MskMonitor *self, GError **error)
{
    g_autofree char *path = g_build_filename(self->state_dir, "lock", NULL);

    self->lock_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (self->lock_fd < 0) {
        log_warning("cannot create the lock file %s: %s; a second monitor with the same state_path "
                    "would not be detected",
                    path, g_strerror(errno));
        return true;
    }
    if (flock(self->lock_fd, LOCK_EX | LOCK_NB) < 0) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                    "another %s uses %s; stop it, or give this one another [DEFAULT] state_path",
                    self->kind->title, self->state_dir);
        return false;
    }
    return true;
}

/* A monitor that forgets at a restart is better than none, so this is only a warning. */
static bool
prepare_state(MskMonitor *self, const char *spool_dir)
{
    g_autoptr(GError) error = NULL;

    if (msk_disk_make_dir(self->state_dir, &error) && msk_disk_make_dir(spool_dir, &error)) {
        return true;
    }
    log_warning("%s. The %s works, but undelivered notifications and the last known states are "
                "kept in memory only, and a restart loses them",
                error->message, self->kind->title);
    msk_disk_expect_failures(self->disk);
    return false;
}

static gboolean
on_release(void *data)
{
    MskMonitor *self = data;

    self->release_source = 0;
    msk_notifier_release(self->notifier);
    return G_SOURCE_REMOVE;
}

static MskReportTruth
recheck(const MskReport *report, void *data)
{
    const MskMonitor *self = data;

    return self->watch != NULL ? self->kind->recheck(report, self->watch) : MSK_REPORT_UNCERTAIN;
}

static void
settled(const MskReport *report, void *data)
{
    const MskMonitor *self = data;

    if (self->watch != NULL && self->kind->settled != NULL) {
        self->kind->settled(report, self->watch);
    }
}

static bool
deferred(const MskReport *report, void *data)
{
    const MskMonitor *self = data;

    if (self->watch == NULL || self->kind->deferred == NULL) {
        return false;
    }
    self->kind->deferred(report, self->watch);
    return true;
}

static void
refused(const MskReport *report, void *data)
{
    const MskMonitor *self = data;

    if (self->watch != NULL && self->kind->refused != NULL) {
        self->kind->refused(report, self->watch);
    }
}

static const MskNotifierCallbacks notifier_callbacks = {
    .recheck = recheck, .settled = settled, .refused = refused, .deferred = deferred};

static bool
open_notifier(MskMonitor *self, const MskConfig *config, GError **error)
{
    const MskMonitorKind *kind = self->kind;
    g_autofree char *spool_dir = g_build_filename(self->state_dir, "spool", NULL);
    g_autofree char *user_agent =
        g_strdup_printf("masakari-%s masakari-c/%s", kind->name, MSK_VERSION);
    const MskNotifierOptions notifier = {
        .retry_max = (unsigned) CLAMP(msk_config_int(config, kind->retry_group, kind->retry_max), 0,
                                      1000000),
        .retry_interval_s = (unsigned) CLAMP(
            msk_config_int(config, kind->retry_group, kind->retry_interval), 1, 3600),
    };
    const MskSpoolLimits limits = {
        .max_reports = (unsigned) msk_config_int(config, "callback", "spool_max_reports"),
        .max_bytes = (size_t) msk_config_int(config, "callback", "spool_max_bytes"),
    };
    MskApiAccessOptions access;

    if (!msk_api_access_read_options(config, g_intern_string(user_agent), &access, error)) {
        return false;
    }
    self->disk = msk_disk_new(DISK_RETRY_MS);
    self->has_state_dir = prepare_state(self, spool_dir);
    if (self->has_state_dir && !take_lock(self, error)) {
        return false;
    }
    self->spool = msk_spool_open(spool_dir, &limits, self->disk);
    self->notifier =
        msk_notifier_new(&notifier, &access, self->spool, &notifier_callbacks, self, error);
    return self->notifier != NULL;
}

static char *
state_dir_of(const MskMonitorKind *kind, const MskConfig *config)
{
    return g_build_filename(msk_config_string(config, "DEFAULT", "state_path"), kind->name, NULL);
}

MskMonitor *
msk_monitor_new(const MskMonitorKind *kind, MskConfig *config, GError **error)
{
    g_autoptr(MskMonitor) self = g_new0(MskMonitor, 1);

    self->kind = kind;
    self->lock_fd = -1;
    self->hostname = g_strdup(msk_config_string(config, "DEFAULT", "hostname"));
    self->state_dir = state_dir_of(kind, config);
    if (!open_notifier(self, config, error)) {
        return NULL;
    }
    if (!kind->releases) {
        self->release_source = g_timeout_add(RELEASE_MS, on_release, self);
    }
    self->watch = kind->start(self, config, error);
    return self->watch != NULL ? g_steal_pointer(&self) : NULL;
}

/* ---- use ------------------------------------------------------------------------------------ */

MskReport *
msk_monitor_new_report(const MskMonitor *self, const char *type, const char *subject,
                       json_t *payload)
{
    MskReport *report = g_new0(MskReport, 1);
    char *text = json_dumps(payload, 0);

    report->type = g_strdup(type);
    report->subject = g_strdup(subject);
    report->hostname = g_strdup(self->hostname);
    report->generated_us = g_get_real_time();
    report->payload = g_strdup(text);
    free(text); /* jansson allocates with malloc */
    json_decref(payload);
    return report;
}

bool
msk_monitor_report(MskMonitor *self, MskReport *report)
{
    return msk_notifier_submit(self->notifier, report);
}

bool
msk_monitor_outdate(MskMonitor *self, const char *subject, bool (*matches)(const MskReport *report))
{
    return msk_notifier_outdate(self->notifier, subject, matches);
}

void
msk_monitor_withdraw(MskMonitor *self, const char *subject,
                     bool (*matches)(const MskReport *report))
{
    msk_notifier_withdraw(self->notifier, subject, matches);
}

bool
msk_monitor_get(MskMonitor *self, const char *path, MskHttpDone done, void *data)
{
    return msk_notifier_request(self->notifier, path, NULL, done, data);
}

bool
msk_monitor_post(MskMonitor *self, const char *path, const char *body, MskHttpDone done, void *data)
{
    return msk_notifier_request(self->notifier, path, body, done, data);
}

void
msk_monitor_renew_token(MskMonitor *self)
{
    msk_notifier_renew_token(self->notifier);
}

void
msk_monitor_release(MskMonitor *self)
{
    msk_notifier_release(self->notifier);
}

const char *
msk_monitor_hostname(const MskMonitor *self)
{
    return self->hostname;
}

const char *
msk_monitor_state_dir(const MskMonitor *self)
{
    return self->state_dir;
}

MskDisk *
msk_monitor_disk(const MskMonitor *self)
{
    return self->disk;
}

/* ---- end ------------------------------------------------------------------------------------ */

static gboolean
on_drain_poll(void *data)
{
    MskMonitor *self = data;
    unsigned n_waiting = msk_notifier_n_waiting(self->notifier);
    bool is_closed = self->kind->is_closed == NULL || self->kind->is_closed(self->watch);
    bool finished = n_waiting == 0 && is_closed;

    if (g_get_monotonic_time() < self->drain_until_mono_us &&
        !(finished && self->drain_last_poll)) {
        self->drain_last_poll = finished; /* one more round, for libvirt to free its objects */
        return G_SOURCE_CONTINUE;
    }
    if (n_waiting > 0) {
        log_warning("%u notifications are still undelivered; they are sent after the next start",
                    n_waiting);
    }
    self->drain_source = 0;
    self->drained(self->drained_data);
    return G_SOURCE_REMOVE;
}

void
msk_monitor_drain(MskMonitor *self, void (*done)(void *data), void *data)
{
    self->drained = done;
    self->drained_data = data;
    self->drain_until_mono_us = g_get_monotonic_time() + (int64_t) DRAIN_MS * 1000;
    if (self->kind->close != NULL) {
        self->kind->close(self->watch);
    }
    if (self->drain_source == 0) {
        self->drain_source = g_timeout_add(DRAIN_POLL_MS, on_drain_poll, self);
    }
}

static void
clear_source(unsigned *source)
{
    if (*source != 0) {
        (void) g_source_remove(*source); /* callbacks clear it when they have run */
        *source = 0;
    }
}

void
msk_monitor_free(MskMonitor *self)
{
    if (self == NULL) {
        return;
    }
    clear_source(&self->release_source);
    clear_source(&self->drain_source);
    if (self->watch != NULL) {
        self->kind->free(self->watch);
    }
    msk_notifier_free(self->notifier);
    if (self->disk != NULL && !msk_disk_flush(self->disk, DISK_FLUSH_MS) && self->has_state_dir) {
        log_warning("undelivered notifications or the last known states could not be written to "
                    "disk, and are lost; check that [DEFAULT] state_path is writable and has room");
    }
    msk_spool_free(self->spool);
    msk_disk_free(self->disk);
    if (self->lock_fd >= 0) {
        (void) close(self->lock_fd); /* nothing was written to it */
    }
    g_free(self->state_dir);
    g_free(self->hostname);
    g_free(self);
}
