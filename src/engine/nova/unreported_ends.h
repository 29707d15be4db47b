/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * unreported_ends: finds the instances whose QEMU process has ended where no monitor could say how.
 * Nova cannot tell a crash from a guest that has powered off, so they are noted as undecided.
 *
 * - The process has ended on the source of a live migration, and that host has died before its
 *   monitor reported it. Nova calls the migration completed, shows the instance on the target with
 *   the power state NOSTATE, and never corrects that.
 * - The process has both begun and ended while the monitor of its host was not running.
 * - nova-compute has found it off on a returning host whose monitor does not check in. A Python API
 *   refuses every notification of such a host, and an operator may not take it back for days.
 *
 * Source: find_job_type() and post_live_migration_at_destination() in Nova.
 */

#include "engine/core/jobs.h"

/** msk_nova_watch_unreported_ends: starts the job when it is due. */
void msk_nova_watch_unreported_ends(const MskRecoveryContext *context, MskJobs *jobs);
