/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * records: how recoveries and jobs change the records of hosts and instances. Each change is one
 * transaction with its events, and is refused unless the engine still has its claim or its lease.
 */

#include "engine/core/jobs.h"
#include "engine/core/recovery.h"
#include "store/records/record_change.h"

/** msk_records_announce: logs a change that was stored, counts it, and tells listeners of the
 * message bus. */
void msk_records_announce(const MskRecoveryContext *context, const MskRecordChanged *changed);

/** msk_records_change: one try. @ret: (out) (nullable). Returns: as msk_store_record_change(). */
MskStoreResult msk_records_change(const MskRecoveryContext *context, const MskClaimRef *ref,
                                  const MskRecordScope *scope, MskRecordChanger changer, void *data,
                                  MskRecordChanged *ret, GError **error);

/** msk_recovery_change: of the recovery's host, and of its instance if it has one. It waits while
 * the database is unavailable. @ret: (out) (nullable) Returns: false when the recovery was stopped,
 * or has ended because its host was removed. */
bool msk_recovery_change(MskRecovery *recovery, MskRecordChanger changer, void *data,
                         MskRecordChanged *ret);

/** msk_recovery_change_in: the same with a scope of the caller's. */
bool msk_recovery_change_in(MskRecovery *recovery, const MskRecordScope *scope,
                            MskRecordChanger changer, void *data, MskRecordChanged *ret);

/** msk_recovery_read_instance: @host: (nullable) a name; NULL for the recovery's own host.
 *  @ret: (out) (transfer full) NULL for a host outside the segments, which reports nothing.
 *  Returns: false when the recovery was stopped. */
bool msk_recovery_read_instance(MskRecovery *recovery, const char *host, const char *uuid,
                                MskInstanceRecord **ret);

/** msk_store_note_instance: msk_note_from_engine() in a transaction of its own.
 *  Returns: DONE, NOT_FOUND (the host), LOST. */
MskStoreResult msk_store_note_instance(MskStore *store, const MskClaimRef *ref,
                                       const char *host_uuid, const char *uuid, MskDownNotice kind,
                                       GError **error);

/** msk_attempts_note_end: plans the attempt after one that has failed or was held. */
void msk_attempts_note_end(MskAttempts *attempts, const MskRecovery *recovery, MskRecordTime now);

/** msk_records_settings: Returns: the options as they are now, for the segment of @record. */
MskHostSettings msk_records_settings(const MskRecoveryContext *context,
                                     const MskHostRecord *record);

/** msk_engine_runs_on: whether this engine runs on that host. */
bool msk_engine_runs_on(const MskRecoveryContext *context, const MskHost *host);

/** msk_engine_stamp_on: @ret: (out) changes whenever an engine on the host renews its lease; 0 if
 *  none there has a lease. Returns: DONE. */
MskStoreResult msk_engine_stamp_on(MskStore *store, const char *host, int64_t *ret, GError **error);

/** msk_vouch_for_own_host: adds this engine's sign of life if its host is missing. Returns: whether
 *  it has. */
bool msk_vouch_for_own_host(const MskRecoveryContext *context, MskHostRecord *record,
                            MskRecordTime now);
