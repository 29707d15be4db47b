/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * host_update: how a recovery changes the status of its host. Each change is one transaction with
 * its events, and is refused unless the engine still has the claim.
 *
 * The functions return false when the recovery was stopped.
 */

#include "engine/core/recovery.h"
#include "engine/host/transitions.h"

/** msk_host_update: @ret: (out) (nullable) (transfer full) the status afterwards. */
bool msk_host_update(MskRecovery *recovery, MskHostChanger changer, void *data,
                     MskHostRecord **ret);

/** msk_host_input: see msk_host_apply(). */
bool msk_host_input(MskRecovery *recovery, MskHostInput input, const char *cause);

/** msk_host_hold: notes what the recovery waits for. @gate, @reason: (nullable) NULL for nothing.
 *  @until_us: by the database's clock; 0 if that is not known. */
bool msk_host_hold(MskRecovery *recovery, const char *gate, const char *reason, int64_t until_us);

/** msk_host_adopt: within a change: the recovery's notification is that of the host's failure. */
void msk_host_adopt(MskHostRecord *status, const MskRecovery *recovery);
