/* SPDX-License-Identifier: Apache-2.0 */

/*
 * masakari-introspectiveinstancemonitor: asks the guest agents, and reports guests that hang.
 */

#include "program/monitor_program.h"
#include "monitor/guest/guest_monitor.h"

int
main(int argc, char **argv)
{
    return msk_monitor_main(&msk_guest_monitor, argc, argv);
}
