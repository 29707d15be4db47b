/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * monitor_program: the program around one kind of monitor: options, log, signals, systemd's
 * readiness and watchdog, metrics, --check.
 */

#include "monitor/common/monitor.h"

/**
 * msk_monitor_main:
 * @kind: (static) the program is masakari-<its name>.
 *
 * Returns: the exit status for main() to return.
 */
int msk_monitor_main(const MskMonitorKind *kind, int argc, char **argv);
