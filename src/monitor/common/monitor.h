/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * monitor: what every monitor has, whatever it watches: a directory that no other one uses, the
 * reports that the API does not have yet, and the way there.
 *
 *   <state_path>/<name>/lock     held while it runs
 *   <state_path>/<name>/spool/   reports not yet acknowledged
 *
 * A new monitor is an MskMonitorKind, and a main() that hands it to msk_monitor_main()
 * (program/monitor_program.h), which adds the log, signals, systemd, metrics and --check. Its
 * options are a row more in program/options_masakarimonitors.c.
 *
 * Threads: belongs to the thread that iterates the default GMainContext.
 */

#include "base/metrics.h"
#include "config/config.h"
#include "monitor/common/disk.h"
#include "monitor/common/report.h"
#include "net/http_client.h"

#include <jansson.h>

typedef struct MskMonitor MskMonitor;

/* One kind of monitor; static. */
typedef struct {
    const char *name;    /* "processmonitor": its directory, [metrics] processmonitor_port */
    const char *title;   /* "process monitor": in messages */
    const char *summary; /* one line of --help */

    /* Its options for failed tries to report: how many until the log has an error, and the longest
     * pause between them, in seconds. */
    const char *retry_group;
    const char *retry_max;
    const char *retry_interval;

    const MskMetricFamily *metrics; /* (nullable) its own */
    size_t n_metrics;

    /**
     * start: begins to watch; what may be away (libvirt, a cluster) need not be there.
     * @monitor: (borrowed) outlives what is returned.
     * @config: valid for the call only, unless it takes a reference.
     *
     * Returns: (transfer full) (nullable) what the other functions get as @watch; NULL: @error ends
     *   the program.
     */
    void *(*start)(MskMonitor *monitor, MskConfig *config, GError **error);

    /* It calls msk_monitor_release() in any case. Else that is done after five seconds. */
    bool releases;

    /**
     * still_down: (nullable) whether the subject of a report that says_down has not come back: one
     * that waited and is no longer true is not posted. NULL: all that says_down is still true.
     */
    bool (*still_down)(const MskReport *report, void *watch);

    /**
     * settled: (nullable) the API has the report, or knows of what it says (409). With it, a report
     * is posted until then and no more: whoever answers 409 is believed.
     */
    void (*settled)(const MskReport *report, void *watch);

    /** refused: (nullable) the API does not take the report, and it is given up. */
    void (*refused)(const MskReport *report, void *watch);

    /** close: (nullable) SIGTERM has come: nothing new is reported from here on. */
    void (*close)(void *watch);
    /** is_closed: (nullable) whether that is done; it is waited for, two seconds at most. */
    bool (*is_closed)(void *watch);
    void (*free)(void *watch);

    /**
     * check: prints what the monitor sees now, what it would report, and why, with msk_check_say().
     * Another monitor may run beside it: it reports, keeps and changes nothing. It may block.
     * @error: what hinders the monitor from seeing.
     */
    bool (*check)(MskConfig *config, GError **error);
} MskMonitorKind;

/** msk_monitor_add_options: those that all monitors share, [api] among them. */
void msk_monitor_add_options(MskConfigSchema *schema);

/**
 * msk_monitor_new:
 * @error: %MSK_ERROR_CONFLICT when another monitor uses the directory; %MSK_ERROR_DENIED or
 *   %MSK_ERROR_INVALID when the directory or [api] cannot be used; what the kind's start returns.
 *
 * Blocks for reading small files. Returns: (transfer full) (nullable)
 */
MskMonitor *msk_monitor_new(const MskMonitorKind *kind, MskConfig *config, GError **error);

/**
 * msk_monitor_drain: waits at most two seconds for reports that are on their way.
 * @done: called once, from the main loop.
 */
void msk_monitor_drain(MskMonitor *self, void (*done)(void *data), void *data);

/** msk_monitor_free: Blocks, at most two seconds, for the disk. @self: (nullable) */
void msk_monitor_free(MskMonitor *self);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(MskMonitor, msk_monitor_free)

/**
 * msk_monitor_new_report: a report of this host and this moment, whose other fields the caller
 * may set.
 * @type: "VM", "PROCESS" or "COMPUTE_HOST".
 * @subject: what it is about; reports of one subject are posted in their order.
 * @payload: (transfer full) an object.
 */
MskReport *msk_monitor_new_report(const MskMonitor *self, const char *type, const char *subject,
                                  json_t *payload);

/**
 * msk_monitor_report: keeps @report on disk and posts it until the API has it.
 * @report: (transfer full)
 *
 * Returns: whether it was new; see msk_spool_add.
 */
bool msk_monitor_report(MskMonitor *self, MskReport *report);

/**
 * msk_monitor_get: asks the API for @path, such as "/segments".
 * @done: as in http_client.h; not called once the kind's free has been.
 *
 * Returns: false when there is no way to the API yet.
 */
bool msk_monitor_get(MskMonitor *self, const char *path, MskHttpDone done, void *data);

/**
 * msk_monitor_release: still_down can tell by now: reports of an earlier run may be posted.
 */
void msk_monitor_release(MskMonitor *self);

/** msk_monitor_hostname: Returns: (owned by @self) this host's name for the API. */
const char *msk_monitor_hostname(const MskMonitor *self);

/** msk_monitor_state_dir: Returns: (owned by @self) for files of the monitor's own. */
const char *msk_monitor_state_dir(const MskMonitor *self);

/** msk_monitor_disk: Returns: (owned by @self) what writes them. */
MskDisk *msk_monitor_disk(const MskMonitor *self);

/**
 * msk_monitor_check: --check: the host's name, whether the API can be reached, the reports that
 * wait for it, then the kind's own check.
 *
 * Blocks. @error: the first thing that hinders the monitor.
 */
bool msk_monitor_check(const MskMonitorKind *kind, MskConfig *config, GError **error);

/** msk_check_say: one line of --check. Control characters of what others wrote are escaped. */
void msk_check_say(const char *format, ...) G_GNUC_PRINTF(1, 2);
