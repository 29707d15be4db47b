/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * simulated_monitor: the QEMU processes of each host, and the instance monitor that watches them.
 * The monitor is the real state machine (instance_life.h) with the real list of runs. It gets the
 * events of libvirt and of the pidfd, and libvirt's list after it has missed some. What it reports
 * goes to simulated_spool.h and simulated_check_ins.h. For both kinds of cloud.
 */

#include "monitor/instance/instance_life.h"
#include "monitor/instance/run_list.h"
#include "simulated_cloud.h"

/** sim_monitor_begin: the servers that run have done so for an hour. */
void sim_monitor_begin(void);
/** sim_monitor_catch_up: every second, for monitors and libvirt daemons that are back. */
void sim_monitor_catch_up(void);

/* These keep SimServer.copies. An end or a move of a process that does not run does nothing. */
void sim_start_process(SimServer *server, const SimHost *host);
void sim_end_process(SimServer *server, const SimHost *host, MskStopped how);
void sim_end_processes(SimServer *server, MskStopped how); /* on all hosts */
void sim_move_process(SimServer *server, const SimHost *source, const SimHost *target);
bool sim_runs_on(const SimServer *server, const SimHost *host);

/** sim_domain_id: Returns: libvirt's ID of its present or last process on @host. */
int sim_domain_id(const SimServer *server, const SimHost *host);
/** sim_present_run: Returns: the number of its present or last run on @host, or 0. */
int64_t sim_present_run(const SimServer *server, const SimHost *host);
/** sim_find_ended_run: Returns: the number of its last run on @host that had ended so by @at_us. If
 *  there is none, that of a run before the simulation. */
int64_t sim_find_ended_run(const SimServer *server, const SimHost *host, MskRunState end,
                           int64_t at_us);
void sim_monitor_describe(const SimHost *host, MskCheckIn *check_in);
/** sim_monitor_acknowledge: the API has stored it. Returns: whether the next one will differ. */
bool sim_monitor_acknowledge(const SimHost *host, const MskCheckIn *check_in);
/** sim_is_run_reported: whether a check-in has had its present or last process on @host. */
bool sim_is_run_reported(const SimServer *server, const SimHost *host);

/** sim_monitor_has_reported_all: whether the API has each run of @host as it is now. */
bool sim_monitor_has_reported_all(const SimHost *host);
/** sim_monitor_lose_state: while it does not run, its saved domains and runs are removed. */
void sim_monitor_lose_state(const SimHost *host);
/** sim_monitor_stop_saving: its disk is read-only until the next boot of @host. */
void sim_monitor_stop_saving(const SimHost *host);
/** sim_forget_ends: libvirtd was restarted, and the monitor cannot read the logs of the domains. */
void sim_forget_ends(const SimHost *host);

/** sim_monitor_host_goes_down: it loses its power, and its processes end unseen. */
void sim_monitor_host_goes_down(const SimHost *host);
/** sim_monitor_host_booted: before anything is started there. */
void sim_monitor_host_booted(const SimHost *host);

/** sim_host_shut_down: in good order: it stops its servers first. Blocks. */
void sim_host_shut_down(SimHost *host);
/** sim_is_shutting_down: from its announcement until its next boot. */
bool sim_is_shutting_down(const SimHost *host);
