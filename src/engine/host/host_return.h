/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * host_return: watches the hosts that are out of service while no recovery works on them, and takes
 * them back.
 *
 *   suspect, fencing    a sign of life shows a false alarm
 *   evacuating, down    a sign of life makes it returning
 *   returning           back in service with [host_failure] auto_return, once it has lived for
 *                       auto_return_after; down again if it falls silent
 *   degraded            back in service as soon as its nova-compute reports
 *
 * Every engine does this. Each step can be taken twice, and a change is stored only if the host is
 * still in the state that was read.
 */

#include "engine/core/jobs.h"
#include "store/records/host_states.h"

/* MskHostRecord.waits_for of a host that is being taken back. */
#define MSK_WAITS_FOR_RETURN "return"

/** msk_watch_hosts: starts a job for each host that is due for a check. */
void msk_watch_hosts(const MskRecoveryContext *context, MskJobs *jobs,
                     const MskHostOverview *overview);
