/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* storage_wait: how the jobs for a host's storage and its blocklist entry change its record. */

#include "engine/core/jobs.h"
#include "store/records/record_change.h"

/** msk_storage_store: Returns: whether the change was stored. A failure is logged. */
bool msk_storage_store(const MskJob *job, const MskHostRecord *record, MskRecordChanger changer,
                       void *data);

/** msk_storage_note_wait: stores MskHostStorage.wait_reason, and logs it if it is new. */
void msk_storage_note_wait(const MskJob *job, const MskHostRecord *seen, const char *reason);

/** msk_storage_note_refusal: the same for a reason that holds against `host fence` too. */
void msk_storage_note_refusal(const MskJob *job, const MskHostRecord *seen, const char *reason);
