/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * empty_migration: finds the instances that a live migration has left without a QEMU process.
 *
 * If the process ends on the source, Nova still calls the migration completed. It then shows the
 * instance on the target, with the power state NOSTATE, and never corrects that. The target has no
 * domain, so only the monitor of the source can report the end, and that report is lost if the
 * source dies. Nothing says then whether the guest has crashed or powered off, so the instance is
 * undecided.
 *
 * Source: find_job_type() and post_live_migration_at_destination() in Nova.
 */

#include "engine/core/jobs.h"

/** msk_nova_watch_empty_migrations: starts the job when it is due. */
void msk_nova_watch_empty_migrations(const MskRecoveryContext *context, MskJobs *jobs);
