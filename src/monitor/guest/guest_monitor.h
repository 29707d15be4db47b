/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * guest_monitor: asks the guest agents of this host's guests whether they live, and reports guests
 * that have stopped to answer: they hang, though their QEMU runs.
 *
 * A guest that has never answered since its start has no agent, and is not reported. One outage
 * makes one report. Who has answered is remembered over a restart, in the format of life_memory.h.
 *
 * A guest that reboots gets a grace period, in which missing answers do not
 * count. Each reboot begins a new one, since updates can take several reboots.
 *
 * Agents that do not answer hold a request to libvirt for seconds. So guests that answered last
 * time and those that did not are asked over two connections, a few at a time each: one that hangs
 * delays no other, and libvirtd keeps threads for the rest of the cloud.
 *
 * Threads: belongs to the thread that iterates the default GMainContext; questions are asked by
 * workers.
 * Source: upstream masakarimonitors/introspectiveinstancemonitor/,
 * conf/introspectiveinstancemonitor.py.
 */

#include "monitor/common/monitor.h"

extern const MskMonitorKind msk_guest_monitor;

/** msk_guest_monitor_add_options: [introspectiveinstancemonitor]. */
void msk_guest_monitor_add_options(MskConfigSchema *schema);
