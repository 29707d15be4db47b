/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * instance_recovery: restarts an instance that was reported as dead or impaired.
 *
 *   is it to be restarted? ─▶ stop it, unless it is off ─▶ start it ─▶ wait until it is active
 *
 * A report says what a monitor saw on one host at one moment. Before anything is changed it is
 * compared with what the cloud says now: where the instance is, whether it runs, and who started or
 * stopped it since.
 *
 * Source: upstream masakari/engine/drivers/taskflow/instance_failure.py.
 */

#include "engine/core/recovery.h"

/** msk_recover_instance: Blocks until the recovery has ended, or was stopped. */
void msk_recover_instance(MskRecovery *recovery);
