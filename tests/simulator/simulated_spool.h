/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* simulated_spool: the way of a notification about an instance from its monitor to the store. */

#include "simulated_cloud.h"
#include "store/db/store.h"

typedef struct {
    SimServer *server;
    const SimHost *host;
    const char *event;  /* (static) */
    const char *detail; /* (static) */
    int64_t run;        /* not of a hang, as the guest monitor knows only the ID of the domain */
    int domain_id;
    bool awaits_number; /* its monitor is dead, and may not have numbered that process yet */
    bool is_found_late; /* so the notification says when that process had started */
    int64_t started_us;
    int64_t happened_us; /* on sim_now_us() */
    unsigned life;
} SimReport;

/** sim_monitor_delay: (nullable) Returns: how long a monitor takes to reach the API this time. */
extern int64_t (*sim_monitor_delay)(void);

/** sim_spool_report: of what happens now. Each monitor posts its notifications in order. If it
 *  reports by itself, it waits for the API, and repeats what is refused while that is true. */
void sim_spool_report(SimReport report);
/** sim_spool_hang: the guest monitor of @host has found it hanging. */
void sim_spool_hang(SimServer *server, const SimHost *host);

/** sim_spool_has: whether a notification about @server has still to leave @host. */
bool sim_spool_has(const SimServer *server, const SimHost *host);

/* ---- what a scenario posts at once ----------------------------------------------------------- */

typedef enum { SIM_IS_DOWN, SIM_HANGS } SimIncident;

/** sim_report_server: @host: whose monitor reports it. @happened_us: on sim_now_us().
 *  Returns: (transfer full) (nullable) the uuid of the notification; NULL when it was refused. */
char *sim_report_server(SimServer *server, const SimHost *host, SimIncident incident,
                        int64_t happened_us);
/** sim_report_hang_after: the notification of its present hang is on its way for so long. */
void sim_report_hang_after(SimServer *server, int64_t delay_us);
/** sim_report_event: any other event of a server. */
void sim_report_event(SimServer *server, const SimHost *host, const char *event, const char *detail,
                      int64_t happened_us);
/** sim_report_found_end: a monitor that was down finds that a QEMU process has ended. */
void sim_report_found_end(SimServer *server, const SimHost *host, const char *detail,
                          int64_t started_us);
