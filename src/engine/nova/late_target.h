/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * late_target: repairs Nova's record of a server after a host has taken an old request for it.
 *
 * A request to evacuate a server waits in RabbitMQ while its target is off. If the server has been
 * evacuated elsewhere by the time that host boots, the request fails, and leaves the server
 * in error with the task "rebuilding". Its owner can do nothing with it then, and a crash would not
 * be recovered. In the same way, a request to stop a server waits for the host that it was
 * evacuated from, which then records it as stopped although it runs elsewhere.
 *
 * Threads: that of msk_engine_run().
 */

#include "engine/core/jobs.h"

/** msk_nova_note_return: an operator can lift forced-down before the engine has seen a heartbeat.
 */
void msk_nova_note_return(const MskRecoveryContext *context);

/** msk_nova_watch_late_targets: starts that job when it is due, which it is only for a while after
 *  a failed host has booted. */
void msk_nova_watch_late_targets(const MskRecoveryContext *context, MskJobs *jobs);
