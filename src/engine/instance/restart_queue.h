/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * restart_queue: gives the instances of store/records/instance_records.h their turn, once their
 * host is ready. After a boot they are started by priority, a few at a time. After a storage outage
 * the paused ones are resumed at once, and those that had errors are restarted one by one.
 *
 * Every engine does this. Two engines choose the same instances, and only one stores each
 * notification.
 */

#include "engine/core/jobs.h"
#include "store/records/host_states.h"

/** msk_restart_queue_start_jobs: one for each host that has such instances and is due. */
void msk_restart_queue_start_jobs(MskJobs *jobs, const MskHostOverview *overview);
