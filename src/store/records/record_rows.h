/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* record_rows: what the files of the records share. All of it is part of a transaction. */

#include "store/db/store_private.h"
#include "store/records/record_change.h"
#include "store/records/record_clock.h"

/* An SQL condition: an engine works on that notification, or is about to take it over. */
#define MSK_HAS_OPEN_CLAIM(column)                                                                 \
    "EXISTS (SELECT 1 FROM masakari_c_claims c WHERE c.notification_uuid = " column                \
    " AND c.state <> 'ended')"

bool msk_rows_are_equal(const MskDbValue *one, const MskDbValue *other, size_t n_values);

/** msk_rows_read_restart: of the columns phase and own_stop, from column @first on. */
MskInstanceState msk_rows_read_restart(MskDbStatement *row, int first);

/** msk_store_read_host_record: as msk_store_host_record; frees what *@ret held before. */
MskStoreResult msk_store_read_host_record(MskDb *db, const char *host_uuid, MskHostRecord **ret,
                                          GError **error);

/** msk_store_read_host_record_by_name: the same. */
MskStoreResult msk_store_read_host_record_by_name(MskDb *db, const char *name, MskHostRecord **ret,
                                                  GError **error);

/** msk_store_read_instance_record: Returns: (nullable) at rest if there is no row; NULL with
 * @error.
 */
MskInstanceRecord *msk_store_read_instance_record(MskDb *db, const char *host_uuid,
                                                  const char *uuid, GError **error);

/* These return (nullable) (element-type MskInstanceRecord). */
GPtrArray *msk_store_read_instances_of_receipt(MskDb *db, const char *notification_uuid,
                                               GError **error);
GPtrArray *msk_store_read_unclaimed_turns(MskDb *db, GError **error);

/** msk_store_read_down_counts: Returns: (nullable) a host's uuid to its MskDownCount. */
GHashTable *msk_store_read_down_counts(MskDb *db, GError **error);

/** msk_store_read_storage_reports: Returns: (nullable) as msk_store_storage_reports(). */
GHashTable *msk_store_read_storage_reports(MskDb *db, bool with_users, GError **error);

/* These write only what differs from @before, which may be NULL for an instance. */
bool msk_store_write_host_record(MskDb *db, const MskHostRecord *before, const MskHostRecord *self,
                                 GError **error);
bool msk_store_write_instance_record(MskDb *db, const MskInstanceRecord *before,
                                     const MskInstanceRecord *self, GError **error);

/** msk_store_change_records: msk_store_record_change() without the check of the claim. It advances
 *  @clock, and leaves saving it to the caller. @ret: (inout) replaced. */
MskStoreResult msk_store_change_records(MskDb *db, MskRecordClock *clock, const MskClaimRef *ref,
                                        const MskRecordScope *scope, MskRecordChanger changer,
                                        void *data, MskRecordChanged *ret, GError **error);

/** msk_store_claim_receipt: @uuid: (nullable) a notification that is used again if it still exists.
 *  Returns: (nullable) NULL with @error. */
MskClaim *msk_store_claim_receipt(MskDb *db, const char *engine_uuid, const MskHost *host,
                                  const char *uuid, const MskReceipt *receipt, GError **error);

/** msk_store_hold_if_free: see msk_store_claim_hold(). @ret: (out) whether the claim has it now. */
bool msk_store_hold_if_free(MskDb *db, const char *notification_uuid, const char *subject,
                            bool *ret, GError **error);

/** msk_store_note_evidence: applies the notifications of @claims that are not noted yet, and with
 *  @with_refused the refused ones, in the order of their arrival. */
bool msk_store_note_evidence(MskDb *db, const GPtrArray *claims, bool with_refused,
                             MskIntake *intake, GError **error);

/** msk_store_has_refused_reports: Returns: 1, 0, or -1 with @error. */
int msk_store_has_refused_reports(MskDb *db, GError **error);

bool msk_store_write_move(MskDb *db, const char *notification_uuid, const char *source_host,
                          const MskMoveRow *row, GError **error);

/** msk_store_read_open_work: Returns: (nullable) (element-type MskWork) the oldest first. */
GPtrArray *msk_store_read_open_work(MskDb *db, GError **error);
/** msk_store_read_last_power_on: @ret: untouched if none was ordered. */
bool msk_store_read_last_power_on(MskDb *db, const char *host_uuid, MskRecordTime *ret,
                                  GError **error);
/** msk_store_write_work: @done: (nullable) a step that has changed the origin of its instance. */
bool msk_store_write_work(MskDb *db, const MskWork *self, const MskWorkStep *done, GError **error);
/** msk_store_note_evacuated: stores the origin of the instance if its move has succeeded. */
bool msk_store_note_evacuated(MskDb *db, const char *notification_uuid, const MskMoveRow *row,
                              GError **error);
