/* SPDX-License-Identifier: Apache-2.0 */

/*
 * masakari-processmonitor: restarts the processes that a host needs, and reports those that stay
 * dead.
 */

#include "program/monitor_program.h"
#include "monitor/process/process_monitor.h"

int
main(int argc, char **argv)
{
    return msk_monitor_main(&msk_process_monitor, argc, argv);
}
