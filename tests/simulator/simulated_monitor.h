/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* simulated_monitor: what happens to the host and the storage of a server, and what the instance
 * monitor of that host reports of it. For both kinds of cloud. */

#include "simulated_cloud.h"

/** sim_monitor_delay: (nullable) Returns: how long after a boot the monitor reaches the API. */
extern int64_t (*sim_monitor_delay)(void);

/** sim_monitor_host_goes_down: it remembers which servers ran there. */
void sim_monitor_host_goes_down(const SimHost *host);
/** sim_monitor_host_booted: and reports them, if the cloud has monitors. */
void sim_monitor_host_booted(SimHost *host);

/** sim_host_shut_down: in good order: it stops its servers first. Blocks. */
void sim_host_shut_down(SimHost *host);

/** sim_storage_fail: @pauses: otherwise its guest is given errors. */
void sim_storage_fail(SimServer *server, bool pauses);
void sim_storage_restore(SimServer *server);

/** sim_monitor_has_backlog: whether it has still to report the boot of @host. A spool keeps its
 *  order, so it cannot report anything else before that. */
bool sim_monitor_has_backlog(const SimHost *host);

/** sim_probe_finds: from now on the monitors report one pool, which each instance uses, and that of
 *  @host finds it so. @health: its name, or "silent" for a monitor that sends nothing. */
void sim_probe_finds(const SimHost *host, const char *health);

/** sim_probe_justifies_fencing: whether its last report is of a pool that has hung or failed for
 *  the default timeout. */
bool sim_probe_justifies_fencing(const SimHost *host);

/** sim_follow_storage: a server that comes back to a host where its storage has failed gets I/O
 *  errors again, and only then does the monitor report it again. */
void sim_follow_storage(SimServer *server);

/** sim_note_fence_request: after `host fence`, a shorter outage justifies the fencing. */
void sim_note_fence_request(const SimHost *host, bool is_requested);

/** sim_monitor_begin: the first storage report of each plain KVM host, which shows its monitor. */
void sim_monitor_begin(void);

/** sim_monitor_note_start: the monitor repeats an outage that lasts for a new QEMU process. */
void sim_monitor_note_start(SimServer *server, const SimHost *host);
