/* SPDX-License-Identifier: Apache-2.0 */

/* masakari-instancemonitor: watches the instances of one host and reports those that fail. */

#include "program/monitor_program.h"
#include "monitor/instance/instance_monitor.h"

int
main(int argc, char **argv)
{
    return msk_monitor_main(&msk_instance_monitor, argc, argv);
}
