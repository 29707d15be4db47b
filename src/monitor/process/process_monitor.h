/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * process_monitor: starts the processes of process_list.yaml, watches them, restarts those that
 * die, and reports those that stay dead.
 *
 *            found                    ended                  a try failed, too often
 *   UNSEEN ─────────▶ UP ◀──────────────────────▶ DOWN ─────────────────────────────▶ GIVEN_UP
 *                      ▲                restarted                  (STOPPED)              │
 *                      └───────────────────── found (STARTED) ────────────────────────────┘
 *
 * A process that exits soon after a restart counts as a failed attempt of the same outage, so one
 * that dies at every start is reported too.
 *
 * Threads: belongs to the thread that iterates the default GMainContext. Commands run on one worker
 * for all at the start, in the order of the list, and on a worker for each process later.
 * Source: upstream processmonitor/process.py and process_handler/handle_process.py,
 * conf/process.py; systemd's own restarts and stops: system/systemd_unit.h.
 */

#include "monitor/common/monitor.h"

extern const MskMonitorKind msk_process_monitor;

/** msk_process_monitor_add_options: [process]. */
void msk_process_monitor_add_options(MskConfigSchema *schema);
