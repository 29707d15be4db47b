/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * simulated_cluster: which hosts are members of the cluster, and what the host monitors report.
 *
 * A host that leaves gets a STOPPED, and one that joins a STARTED. The reports of a host are posted
 * in their order. One that the API refuses for maintenance is repeated while it is true. A STOPPED
 * that is outdated before it was posted goes together with its STARTED, or not at all.
 */

#include "simulated_cloud.h"

/** sim_cluster_leave: nothing happens if the host has left already.
 *  @delay_us: until the monitors report that, unless it has joined again by then. */
void sim_cluster_leave(SimHost *host, int64_t delay_us);
void sim_cluster_join(SimHost *host);
bool sim_cluster_has(const SimHost *host);

/** sim_cluster_is_quiet: whether no report is on its way. Repetitions do not count. */
bool sim_cluster_is_quiet(void);

/** sim_cluster_check_in: a task in which a host monitor checks in, if the site has that. */
void sim_cluster_check_in(void *data);
