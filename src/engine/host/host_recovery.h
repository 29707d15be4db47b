/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * host_recovery: the recovery of a failed host, with Nova and without.
 *
 *   gates ─▶ proof ─▶ isolate ─▶ plan ─▶ move each instance ─▶ finish
 *
 * Source: upstream masakari/engine/drivers/taskflow/host_failure.py.
 */

#include "engine/core/recovery.h"

/** msk_recover_host: Blocks until the recovery has ended, or was stopped. */
void msk_recover_host(MskRecovery *recovery);

/** msk_host_note_report: stores what the notification says of its host: that it is back, that its
 *  fencing failed, or that it is off. For one that starts no recovery, or waits for another.
 *  Returns: false when the recovery was stopped. */
bool msk_host_note_report(MskRecovery *recovery);
