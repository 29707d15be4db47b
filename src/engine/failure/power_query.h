/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * power_query: asks the fence devices of a host that is at its gates whether it is off, and stores
 * the answer. A device can take minutes to fail, so the query has a thread of its own, and runs
 * beside whatever else the host waits for, and beside a power-off.
 *
 * Threads: that of the recovery.
 */

#include "engine/core/recovery.h"
#include "fence/fence_host.h"
#include "store/records/host_record.h"

typedef struct MskPowerQuery MskPowerQuery;

/** msk_power_query_start: @is_fencing: the host has passed the gates before "fencing", and a proof
 *  keeps it past them. Returns: (nullable) NULL if it has not, and too many such queries run. */
MskPowerQuery *msk_power_query_start(MskRecovery *recovery, const MskHostRecord *record,
                                     bool is_fencing);

/** msk_power_query_wait: Returns: whether it has ended, at the latest after @duration_us. */
bool msk_power_query_wait(MskPowerQuery *self, int64_t duration_us);

/** msk_power_query_answer: of one that has ended. @ret_said: (out) (transfer full) for operators.
 *  Returns: false if the answer could not be stored, and so counts for nothing. */
bool msk_power_query_answer(MskPowerQuery *self, MskFencePower *ret, char **ret_said);

/** msk_power_query_free: kills its agent if it has not ended. @self: (nullable) */
void msk_power_query_free(MskPowerQuery *self);
