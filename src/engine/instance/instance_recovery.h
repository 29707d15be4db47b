/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * instance_recovery: restarts an instance that has crashed or hangs.
 *
 *     STOP ──▶ START ──▶ CONFIRM ──▶ finished
 *      ▲         │          │
 *      └─────────┴──────────┘ the instance has failed again
 *
 * Each phase observes the instance and decides anew before it sends a request, so an owner's action
 * ends the recovery in any phase, and a request that Nova dropped is repeated.
 *
 * Source: upstream masakari/engine/drivers/taskflow/instance_failure.py.
 */

#include "engine/core/recovery.h"
#include "engine/instance/instance_backend.h"

/** msk_recover_instance: Blocks until the recovery has ended, or was stopped. */
void msk_recover_instance(MskRecovery *recovery, const MskInstanceBackend *backend);
