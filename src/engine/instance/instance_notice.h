/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * instance_notice: notifications after which an instance has to wait, for its host to boot or for
 * its storage. They only change its row in store/records/instance_records.h;
 * instance/restart_queue.h goes on from there.
 */

#include "engine/core/recovery.h"

/** msk_note_instance: stores the notice of @recovery, and ends it. Blocks. */
void msk_note_instance(MskRecovery *recovery);

/** msk_check_storage: Returns: whether the recovery of an instance may begin. If its storage has
 *  failed, the recovery ends instead, and the instance's row remembers what it needs. Blocks. */
bool msk_check_storage(MskRecovery *recovery);
