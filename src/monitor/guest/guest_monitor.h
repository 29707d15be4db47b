/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * guest_monitor: pings the guest agents of this host's instances, and reports an instance whose
 * agent stops answering although its QEMU runs.
 *
 * A guest that has never answered since its start has no agent, and is not reported. One outage
 * makes one report. Which agents have answered is saved across restarts, in the format of
 * life_memory.h.
 *
 * A guest that reboots gets a grace period, in which missing answers do not count. Each reboot
 * begins a new one, since updates can take several reboots.
 *
 * A ping to a hung agent blocks for seconds. So responsive and silent agents are pinged over
 * separate connections, a few at a time: a hung guest delays no other, and libvirtd keeps free
 * threads for Nova.
 *
 * Threads: belongs to the thread that iterates the default GMainContext; pings run on workers.
 * Source: upstream masakarimonitors/introspectiveinstancemonitor/,
 * conf/introspectiveinstancemonitor.py.
 */

#include "monitor/common/monitor.h"

extern const MskMonitorKind msk_guest_monitor;

/** msk_guest_monitor_add_options: [introspectiveinstancemonitor]. */
void msk_guest_monitor_add_options(MskConfigSchema *schema);
