/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * instance_monitor: the I/O around instance_life. It feeds each domain's state machine with
 * libvirt's events and listings, pidfds and timers, and carries out the resulting actions.
 *
 *   <state_dir>/running.json  life_memory
 *   <state_dir>/storage.json  storage_watch
 *
 * Threads: belongs to the thread that iterates the default GMainContext; blocking work is done by
 * worker threads (libvirt, disk, storage).
 * Source: upstream masakarimonitors/conf/{instance,libvirt}.py for the options.
 */

#include "monitor/common/monitor.h"

extern const MskMonitorKind msk_instance_monitor;

/** msk_instance_monitor_add_options: [libvirt] and [callback]. */
void msk_instance_monitor_add_options(MskConfigSchema *schema);
