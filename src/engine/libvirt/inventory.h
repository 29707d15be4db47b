/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * inventory: without OpenStack, the engine reads each host every two seconds.
 *
 *   in service   Its instances and their definitions are stored, so that another host can start
 *                them. See also autostart.h, departures.h and host_boot.h.
 *   fenced       Once it answers again, the instances that were moved are undefined there, and
 *                those that were not are queued for their start.
 *   unprotected  On maintenance, in a disabled segment, or removed: its instances are forgotten,
 * and libvirt gets its autostart back.
 *
 * Every engine does this: each step may be done twice.
 */

#include "engine/core/jobs.h"

/* Added to the stored priority of an instance that is marked for recovery. */
#define MSK_GUEST_MARKED (INT64_C(1) << 33)

/** msk_inventory_start_jobs: one for each host. */
void msk_inventory_start_jobs(const MskRecoveryContext *context, MskJobs *jobs);
