/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * device_watch: finds a broken or wrong fence device before its host fails. Nothing is switched.
 *
 * It reads [fencing] devices_file every ten seconds, so that a mistake in it is logged at once and
 * the last valid version is a recent one. It queries a new or edited device at once, a working one
 * every [fencing] check_interval, and any other after growing pauses, so that a wrong password does
 * not lock an account. The engines share that work, and each runs several checks at once
 * (check_pool.h). A BMC that answers is also asked for its machine's UUID; see fence/identity.h.
 * fence/failure_reports.h says when a failure becomes a finding.
 *
 * Threads: that of msk_engine_run().
 */

#include "engine/core/jobs.h"

typedef struct MskDeviceWatch MskDeviceWatch;

MskDeviceWatch *msk_device_watch_new(void);
/** msk_device_watch_free: its job must have ended. */
void msk_device_watch_free(MskDeviceWatch *self);

/** msk_device_watch_stop: kills an agent that is running, as the engine shuts down. */
void msk_device_watch_stop(MskDeviceWatch *self);

/** msk_watch_devices: called every two seconds; starts a job when one is due. */
void msk_watch_devices(MskDeviceWatch *self, const MskRecoveryContext *context, MskJobs *jobs);
