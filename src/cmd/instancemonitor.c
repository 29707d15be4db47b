/* SPDX-License-Identifier: Apache-2.0 */

/*
 * masakari-instancemonitor: watches the QEMUs of one host and reports the failed ones.
 */

#include "program/monitor_program.h"
#include "monitor/instance/instance_monitor.h"

int
main(int argc, char **argv)
{
    return msk_monitor_main(&msk_instance_monitor, argc, argv);
}
