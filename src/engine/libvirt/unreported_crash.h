/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * unreported_crash: restarts an instance that the inventory has found crashed, although no monitor
 * has reported it.
 *
 * A working monitor reports a crash within milliseconds, and knows more than libvirt does. So the
 * crash is only noted if it is still there after a head start, and its record has not changed
 * meanwhile. From there it takes the way of a reported crash, with all checks of
 * libvirt_instance.c.
 */

#include "engine/core/jobs.h"

/** msk_watch_unreported_crashes: starts the job if it is due. */
void msk_watch_unreported_crashes(MskJobs *jobs);
