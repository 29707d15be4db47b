/* SPDX-License-Identifier: Apache-2.0 */

/*
 * masakari-hostmonitor: watches the hosts of a cluster and reports the failed ones.
 */

#include "program/monitor_program.h"
#include "monitor/hosts/host_monitor.h"

int
main(int argc, char **argv)
{
    return msk_monitor_main(&msk_host_monitor_kind, argc, argv);
}
