/* SPDX-License-Identifier: Apache-2.0 */
#include "store/db/store_private.h"
#include "store/records/claim_rows.h"
#include "store/records/claims.h"
#include "store/tables/notification_rows.h"
#include "store/tables/rows.h"

/* notification_end: changes notifications outside their recovery: operators retry or cancel them,
 * and old ones expire. */

/* One transaction expires at most so many, to hold the lock shortly. */
#define EXPIRE_BATCH 500

/* ---- tried again ------------------------------------------------------------------------- */

typedef struct {
    const char *uuid;
    const char *message;
} Command;

/* Whether an engine still works on it, which may not know yet that it was cancelled: 1, 0, -1 with
 * @error. @ret_known: whether there is a claim; a Python engine leaves none. */
static int
is_claimed(MskDb *db, const char *uuid, bool *ret_known, GError **error)
{
    int64_t claimed = 0;
    int found = msk_db_number(db,
                              "SELECT CASE WHEN state = 'ended' THEN 0 ELSE 1 END FROM "
                              "masakari_c_claims WHERE notification_uuid = ?",
                              MSK_DB_ARGS(MSK_DB_T(uuid)), &claimed, error);

    *ret_known = found > 0;
    return found < 0 ? -1 : claimed != 0;
}

static MskStoreResult
retry_work(MskDb *db, void *data, GError **error)
{
    const Command *command = data;
    MskDbValue uuid = MSK_DB_T(command->uuid);
    bool known = false;
    g_autoptr(MskNotification) notification = NULL;
    MskStoreResult result = msk_store_read_notification(db, command->uuid, &notification, error);

    if (result != MSK_STORE_DONE) {
        return result;
    }
    if (notification->status == MSK_NOTIFICATION_NEW ||
        notification->status == MSK_NOTIFICATION_RUNNING) {
        return MSK_STORE_IN_USE;
    }
    int claimed = is_claimed(db, command->uuid, &known, error);

    if (claimed != 0) {
        return claimed > 0 ? MSK_STORE_IN_USE : MSK_STORE_FAILED;
    }
    return (known || msk_db_run(db,
                                "INSERT INTO masakari_c_claims (notification_uuid, engine_uuid, "
                                "epoch, attempt, state, claimed_at) VALUES (?, '', 1, 1, 'ended', "
                                "0)",
                                MSK_DB_ARGS(uuid), NULL, error)) &&
                   msk_claim_retry_now(db, command->uuid, error)
               ? MSK_STORE_DONE
               : MSK_STORE_FAILED;
}

MskStoreResult
msk_store_retry_now(MskStore *self, const char *notification_uuid, GError **error)
{
    Command command = {.uuid = notification_uuid};

    return msk_store_write(self, retry_work, &command, error);
}

/* ---- cancelled --------------------------------------------------------------------------- */

static MskStoreResult
cancel_work(MskDb *db, void *data, GError **error)
{
    const Command *command = data;
    MskDbValue uuid = MSK_DB_T(command->uuid);
    g_autoptr(MskNotification) notification = NULL;
    MskStoreResult result = msk_store_read_notification(db, command->uuid, &notification, error);

    if (result != MSK_STORE_DONE) {
        return result;
    }
    g_autofree char *now = msk_store_now_text(db, error);

    return now != NULL &&
                   msk_db_run(db,
                              "UPDATE notifications SET status = 'failed', message = ?, "
                              "updated_at = ? WHERE notification_uuid = ? AND status IN ('new', "
                              "'running', 'error', 'failed') AND deleted = 0",
                              MSK_DB_ARGS(MSK_DB_T(command->message), MSK_DB_T(now), uuid), NULL,
                              error) &&
                   msk_claim_cancel_retry(db, command->uuid, error)
               ? MSK_STORE_DONE
               : MSK_STORE_FAILED;
}

MskStoreResult
msk_store_cancel(MskStore *self, const char *notification_uuid, const char *message, GError **error)
{
    Command command = {.uuid = notification_uuid, .message = message};

    return msk_store_write(self, cancel_work, &command, error);
}

typedef struct {
    const char *engine_uuid;
    GPtrArray *uuids;
} Cancelled;

static MskStoreResult
list_cancelled_work(MskDb *db, void *data, GError **error)
{
    Cancelled *cancelled = data;

    g_clear_pointer(&cancelled->uuids, g_ptr_array_unref);
    cancelled->uuids = msk_rows_read_texts(
        db,
        "SELECT c.notification_uuid FROM masakari_c_claims c JOIN notifications n ON "
        "n.notification_uuid = c.notification_uuid WHERE c.state = 'active' AND c.engine_uuid = ? "
        "AND n.status <> 'running'",
        MSK_DB_ARGS(MSK_DB_T(cancelled->engine_uuid)), error);
    return cancelled->uuids != NULL ? MSK_STORE_DONE : MSK_STORE_FAILED;
}

MskStoreResult
msk_store_list_cancelled(MskStore *self, const char *engine_uuid, GPtrArray **ret, GError **error)
{
    Cancelled cancelled = {.engine_uuid = engine_uuid};
    MskStoreResult result = msk_store_read(self, list_cancelled_work, &cancelled, error);

    return msk_rows_hand_over_list(result, ret, cancelled.uuids);
}

/* ---- too old ----------------------------------------------------------------------------- */

typedef struct {
    int64_t age_s;
    GPtrArray *uuids;
} Expire;

static MskStoreResult
find_expired(MskDb *db, void *data, GError **error)
{
    Expire *expire = data;
    int64_t now_us = 0;

    if (!db->driver->now_us(db, &now_us, error)) {
        return MSK_STORE_FAILED;
    }
    int64_t before_us = now_us - expire->age_s * G_USEC_PER_SEC;
    g_autofree char *before = msk_db_format_moment(before_us);

    g_clear_pointer(&expire->uuids, g_ptr_array_unref);
    /* A notification that arrived late, from a spool, does not expire in the middle of its
     * recovery. Nor does that of an instance that has waited long for its host or storage. */
    expire->uuids = msk_rows_read_texts(
        db,
        "SELECT notification_uuid FROM notifications n WHERE status IN ('new', 'running', "
        "'error') AND generated_time < ? AND deleted = 0 AND NOT EXISTS (SELECT 1 FROM "
        "masakari_c_claims c WHERE c.notification_uuid = n.notification_uuid AND "
        "c.state <> 'ended' AND c.claimed_at >= ?) AND NOT EXISTS (SELECT 1 FROM "
        "masakari_c_down_instances d WHERE d.host_uuid = n.source_host_uuid AND "
        "d.notification_uuid = n.notification_uuid AND d.since >= ?) ORDER BY id LIMIT ?",
        MSK_DB_ARGS(MSK_DB_T(before), MSK_DB_I(before_us), MSK_DB_I(before_us),
                    MSK_DB_I(EXPIRE_BATCH)),
        error);
    return expire->uuids != NULL ? MSK_STORE_DONE : MSK_STORE_FAILED;
}

static MskStoreResult
expire_work(MskDb *db, void *data, GError **error)
{
    const Expire *expire = data;
    MskStoreResult result = find_expired(db, data, error);
    bool ended = false;

    for (unsigned i = 0; result == MSK_STORE_DONE && i < expire->uuids->len; i++) {
        if (!msk_claim_end(db, g_ptr_array_index(expire->uuids, i), "'new', 'running', 'error'",
                           "failed", NULL, &ended, error)) {
            result = MSK_STORE_FAILED;
        }
    }
    return result;
}

MskStoreResult
msk_store_notification_expire(MskStore *self, int64_t age_s, GPtrArray **ret_uuids, GError **error)
{
    Expire expire = {.age_s = age_s};
    /* Mostly there are none, which needs no lock. */
    MskStoreResult result = msk_store_read(self, find_expired, &expire, error);

    if (result == MSK_STORE_DONE && expire.uuids->len > 0) {
        result = msk_store_write(self, expire_work, &expire, error);
    }
    return msk_rows_hand_over_list(result, ret_uuids, expire.uuids);
}
