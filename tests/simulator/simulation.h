/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * simulation: engines at one database, monitors that report, and what goes wrong in between.
 *
 * The engines are the real ones, on a real SQLite database. Each call that one of them makes, to
 * the cloud or to the database, passes sim_begin_call() and sim_end_call(), where it can go wrong.
 * A crashed engine is started anew, under another name.
 *
 * A simulation has a process of its own, which ends as soon as something is wrong.
 */

#include "simulated_cloud.h"
#include "config/config.h"
#include "store/db/store.h"
#include "store/records/host_record.h"
#include "store/tables/notification.h"

/* ---- processes ------------------------------------------------------------------------------- */

/** sim_init: at the begin of a program. */
void sim_init(void);

typedef enum {
    SIM_SHOW_VERDICT, /* only the line that says what is wrong; no log is kept */
    SIM_SHOW_LOG_OF_FAILURE,
    SIM_SHOW_LOG,
} SimOutput;

/**
 * sim_run_alone: runs @simulate(@data) in a process of its own.
 * @ret_n_calls: (out) (nullable) how many calls the engines made.
 *
 * Returns: whether it went well.
 */
bool sim_run_alone(void (*simulate)(void *data), void *data, SimOutput wanted, unsigned *ret_n_calls);

void sim_log(const char *format, ...) G_GNUC_PRINTF(1, 2);
/** sim_fail: ends the simulation: something is not as it has to be. */
void sim_fail(const char *format, ...) G_GNUC_PRINTF(1, 2) G_GNUC_NORETURN;

/* ---- what goes wrong with a call ------------------------------------------------------------- */

typedef enum {
    SIM_FAULT_NONE,
    SIM_FAULT_CRASH_BEFORE, /* the engine crashes, and the call is not made */
    SIM_FAULT_CRASH_AFTER,  /* it was carried out */
    SIM_FAULT_CRASH_LATE,   /* it is carried out later: another engine may be at work */
    SIM_FAULT_LOST,         /* no answer, and it was not carried out */
    SIM_FAULT_UNHEARD,      /* no answer, but it was */
    SIM_FAULT_LATE,         /* no answer, and it is carried out later */
    SIM_N_FAULTS,
} SimFault;

typedef struct {
    SimFault fault;
    unsigned at;      /* the number of the call, from 1; 0: none */
    unsigned n_calls; /* so far */
    GRand *random;    /* (nullable) calls go wrong by chance, */
    double chance;    /* this one */
    bool database_away;
} SimTrouble;

extern SimTrouble trouble;
extern SimMachine database;

SimFault sim_begin_call(const char *what);
void sim_end_call(SimFault fault);
bool sim_is_lost(SimFault fault);
bool sim_is_late(SimFault fault);

/* ---- engines and monitors -------------------------------------------------------------------- */

/** sim_set: an option of all engines, as "group.name=value". */
void sim_set(const char *option);
/** sim_add_to_list: @value: (nullable) is added to the list that is the option @name. */
void sim_add_to_list(const char *name, const char *value);
/** sim_add_executable: an empty file where the engines look for their hooks. */
void sim_add_executable(const char *name);

/** sim_begin: the hosts of the cloud are entered in the database, and its nova-computes report.
 *  @method: of the failover segment. */
void sim_begin(const char *method);
/** sim_start_engine: @clock_us: how far its machine's clock is ahead. */
void sim_start_engine(int64_t clock_us);

typedef enum { SIM_IS_DOWN, SIM_HANGS } SimIncident;

/** sim_report_server, sim_report_host, sim_report_process: @host: whose monitor reports it.
 *  @happened_us: on sim_now_us(). Returns: (transfer full) (nullable) the uuid of the notification;
 *  NULL when it was refused. */
char *sim_report_server(SimServer *server, const SimHost *host, SimIncident incident,
                        int64_t happened_us);
/** sim_report_shutdown: the orderly end of its QEMU process. Returns: whether it was accepted. */
bool sim_report_shutdown(const SimServer *server);
/** sim_report_event: any other event of a server. Returns: whether it was accepted. */
bool sim_report_event(const SimServer *server, const SimHost *host, const char *event,
                      const char *detail);
char *sim_report_host(const SimHost *host, bool fenced, int64_t happened_us);
char *sim_report_host_missed(const SimHost *host); /* its cluster has not fenced it */
char *sim_report_process(const SimHost *host, const char *name, int64_t happened_us);

/** sim_notification: Returns: (transfer full) */
MskNotification *sim_notification(const char *uuid);
/** sim_notifications: Returns: (transfer full) (element-type MskNotification) the newest first. */
GPtrArray *sim_notifications(void);
MskHost *sim_host_row(const char *name);
/** sim_host_status: Returns: (transfer full) */
MskHostRecord *sim_host_status(const char *name);
/** sim_add_past_failure: the host was evacuated so long ago. */
void sim_add_past_failure(const SimHost *host, int64_t age_us);
/** sim_set_maintenance: as an operator does. */
void sim_set_maintenance(const char *host, bool on_maintenance);

/** sim_store, sim_config: for what runs beside the engines. */
MskStore *sim_store(void);
MskConfig *sim_config(void);

/* ---- operators, see simulated_operator.c ----------------------------------------------------- */

/** sim_confirm_off, sim_release, sim_return: as masakari-manage. Returns: false if it refuses. */
bool sim_confirm_off(const SimHost *host);
bool sim_release(const SimHost *host);
bool sim_return(const SimHost *host);
/** sim_pause: @duration_us: 0 for no end. */
void sim_pause(int64_t duration_us);
void sim_resume(void);

/* ---- the properties, see properties.c -------------------------------------------------------- */

/** check_request: an engine's request to @what the server is about to be carried out. */
void check_request(const SimServer *server, const char *what);
/** check_copies: something has become of the server. */
void check_copies(const SimServer *server);
/** check_finished: a notification was ended as finished. */
void check_finished(const MskNotification *notification);
/** check_settled: Returns: whether everything has come to a good end. @is_late: it has to be so. */
bool check_settled(bool is_late);
