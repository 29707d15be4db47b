/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * store_private: what the files of store/ share: connections of the pool, transactions around a
 * piece of work, and the rules that more than one table needs.
 */

#include "store/db/db.h"
#include "store/records/claims.h"
#include "store/records/host_record.h"
#include "store/records/moves.h"
#include "store/records/placements.h"

/* One transaction's work. Any result but %MSK_STORE_DONE rolls it back. It may be run again from
 * its start, so it changes nothing but @db and its result in @data. */
typedef MskStoreResult (*MskStoreWork)(MskDb *db, void *data, GError **error);

/** msk_store_look: runs @work without a snapshot: each statement may see another database state. */
MskStoreResult msk_store_look(MskStore *self, MskStoreWork work, void *data, GError **error);
/** msk_store_read: runs @work on one unchanging view of the database. */
MskStoreResult msk_store_read(MskStore *self, MskStoreWork work, void *data, GError **error);
/** msk_store_write: runs @work while no other writer can, and returns once it is committed. A
 *  change whose answer was lost is neither lost nor made twice. @error: also those of the commit.
 */
MskStoreResult msk_store_write(MskStore *self, MskStoreWork work, void *data, GError **error);
/** msk_store_n_open: how many connections there are, in use and idle. */
unsigned msk_store_n_open(MskStore *self);
/** msk_store_dialect: the driver, for its SQL dialect; the same for all connections. */
const MskDbDriver *msk_store_dialect(const MskStore *self);

/** msk_store_locate: the driver and the place that a connection string names, with its parameters.
 *  @ret_location: (out) (transfer full). @error: %MSK_ERROR_INVALID. */
const MskDbDriver *msk_store_locate(const MskStoreOptions *options, char **ret_location,
                                    GError **error);
/** msk_store_open_with: msk_store_open once the driver and the place are known. */
MskStore *msk_store_open_with(const MskDbDriver *driver, const char *location,
                              const MskStoreOptions *options, GError **error);
/** msk_store_check_schema: @error: %MSK_ERROR_CONFLICT unless all migrations of this program, and
 *  no unknown ones, are there. */
bool msk_store_check_schema(MskDb *db, GError **error);

/** msk_store_segment_in_use: 1 when a host of the segment has a notification that is new, running
 *  or error; 0 when none has; -1 with @error. */
int msk_store_segment_in_use(MskDb *db, const char *segment_uuid, GError **error);
/** msk_store_follow_maintenance: changes the host's wish, before the API sets on_maintenance. */
bool msk_store_follow_maintenance(MskDb *db, const char *host_uuid, bool on_maintenance,
                                  bool is_only_field, GError **error);
/** msk_store_inherit_records: for a new host, from the last removed one of that name. */
bool msk_store_inherit_records(MskDb *db, const char *host_uuid, const char *name, GError **error);
/** msk_store_offer_target: a host can take instances now, so evacuations that wait are due. */
bool msk_store_offer_target(MskDb *db, GError **error);

/** msk_store_keep_refused: the evidence of a notification that the API answers with 409. */
bool msk_store_keep_refused(MskDb *db, const char *host_uuid, const MskNotification *refused,
                            GError **error);

/** msk_store_keep_cancelled: the same for a new one that is cancelled. Its uuid is its digest. */
bool msk_store_keep_cancelled(MskDb *db, const MskNotification *cancelled, GError **error);
bool msk_store_forget_refused(MskDb *db, const char *digest, GError **error);

bool msk_store_write_move_state(MskDb *db, const char *vmove_uuid, MskWanted wanted, bool locked,
                                GError **error);
bool msk_store_write_event(MskDb *db, const MskEvent *event, GError **error);
/** msk_store_read_pauses: Returns: (nullable) (element-type MskPause) those that are in force. */
GPtrArray *msk_store_read_pauses(MskDb *db, int64_t now_us, GError **error);
/** msk_store_read_placement: what the placement of an instance says about a host. */
bool msk_store_read_placement(MskDb *db, const char *instance_uuid, const char *host_uuid,
                              MskPlacementView *ret, GError **error);
/** msk_store_set_placement_wish: does nothing unless the instance is placed on that host. */
bool msk_store_set_placement_wish(MskDb *db, const char *instance_uuid, const char *host_uuid,
                                  bool should_run, GError **error);

/** msk_store_add_notification: one of the engine's own, which the API's checks are not for.
 *  Returns: (transfer full) (nullable) its uuid. */
char *msk_store_add_notification(MskDb *db, const MskHost *host, const char *type,
                                 const char *payload, int64_t generated_us, GError **error);

/** msk_store_check_claim: @ref: (nullable) DONE while it is still its owner's, else LOST. */
MskStoreResult msk_store_check_claim(MskDb *db, const MskClaimRef *ref, GError **error);
/** msk_store_peek_claim: the same in a transaction that only reads. */
MskStoreResult msk_store_peek_claim(MskDb *db, const MskClaimRef *ref, GError **error);

/** msk_store_write_flow: msk_store_progress_save within a transaction, the claim checked. */
bool msk_store_write_flow(MskDb *db, const char *notification_uuid, const char *book,
                          const MskFlowProgress *flow, GError **error);
/** msk_store_read_notification: as msk_store_notification_get; work may run again, so it frees what
 *  *@ret held before: it is NULL at first. */
MskStoreResult msk_store_read_notification(MskDb *db, const char *uuid, MskNotification **ret,
                                           GError **error);

/** msk_store_fold_uuid: Returns: (transfer full) (nullable) as uuids are stored, in lower case:
 *  uuids are compared without case. */
char *msk_store_fold_uuid(const char *uuid);

/** msk_store_now_text: Returns: (transfer full) the database's time as a datetime column keeps it,
 *  the same within a transaction. */
char *msk_store_now_text(MskDb *db, GError **error);

/** msk_store_result_of: a call that has to find a row: 1 DONE, 0 NOT_FOUND, -1 FAILED. */
static inline MskStoreResult
msk_store_result_of(int rows)
{
    return rows > 0 ? MSK_STORE_DONE : rows == 0 ? MSK_STORE_NOT_FOUND : MSK_STORE_FAILED;
}
