/* SPDX-License-Identifier: Apache-2.0 */
#include "store/claim_rows.h"

#include "store/claims.h"
#include "store/rows.h"
#include "store/store_private.h"

/* What an engine writes while it recovers a notification, and the end of that. */

MskStoreResult
msk_store_check_claim(MskDb *db, const MskClaimRef *ref, GError **error)
{
    g_autofree char *sql = g_strconcat("SELECT 1 FROM masakari_c_claims WHERE notification_uuid = "
                                       "? AND engine_uuid = ? AND epoch = ? AND state = 'active'",
                                       db->driver->for_update, NULL);
    int64_t one = 0;
    int found = msk_db_number(db, sql,
                              MSK_DB_ARGS(MSK_DB_T(ref->notification_uuid),
                                          MSK_DB_T(ref->engine_uuid), MSK_DB_I(ref->epoch)),
                              &one, error);

    return found > 0 ? MSK_STORE_DONE : found == 0 ? MSK_STORE_LOST : MSK_STORE_FAILED;
}

bool
msk_claim_set(MskDb *db, const char *notification_uuid, const char *column, const char *value,
              GError **error)
{
    g_autofree char *sql =
        g_strdup_printf("UPDATE masakari_c_claims SET %s = ? WHERE notification_uuid = ?", column);

    return msk_db_run(db, sql, MSK_DB_ARGS(MSK_DB_T(value), MSK_DB_T(notification_uuid)), NULL,
                      error);
}

/* ---- while it works ---------------------------------------------------------------------- */

typedef struct {
    const MskClaimRef *ref;
    const char *column;
    const char *value;
} Write;

static MskStoreResult
write_work(MskDb *db, void *data, GError **error)
{
    const Write *write = data;
    MskStoreResult result = msk_store_check_claim(db, write->ref, error);

    if (result != MSK_STORE_DONE) {
        return result;
    }
    return msk_claim_set(db, write->ref->notification_uuid, write->column, write->value, error)
               ? MSK_STORE_DONE
               : MSK_STORE_FAILED;
}

static MskStoreResult
hold_work(MskDb *db, void *data, GError **error)
{
    const Write *write = data;
    int64_t one = 0;
    MskStoreResult result = msk_store_check_claim(db, write->ref, error);

    if (result != MSK_STORE_DONE) {
        return result;
    }
    int held = msk_db_number(
        db,
        "SELECT 1 FROM masakari_c_claims WHERE subject = ? AND state <> 'ended' AND "
        "notification_uuid <> ? LIMIT 1",
        MSK_DB_ARGS(MSK_DB_T(write->value), MSK_DB_T(write->ref->notification_uuid)), &one, error);

    if (held != 0) {
        return held > 0 ? MSK_STORE_BUSY : MSK_STORE_FAILED;
    }
    return msk_claim_set(db, write->ref->notification_uuid, write->column, write->value, error)
               ? MSK_STORE_DONE
               : MSK_STORE_FAILED;
}

MskStoreResult
msk_store_claim_hold(MskStore *self, const MskClaimRef *ref, const char *subject, GError **error)
{
    Write write = {.ref = ref, .column = "subject", .value = subject};

    return msk_store_write(self, hold_work, &write, error);
}

MskStoreResult
msk_store_claim_save_state(MskStore *self, const MskClaimRef *ref, const char *state,
                           GError **error)
{
    Write write = {.ref = ref, .column = "saved_state", .value = state};

    return msk_store_write(self, write_work, &write, error);
}

/* ---- handed back ------------------------------------------------------------------------- */

MskStoreResult
msk_store_claim_release(MskStore *self, const MskClaimRef *ref, GError **error)
{
    Write write = {.ref = ref, .column = "state", .value = "released"};

    return msk_store_write(self, write_work, &write, error);
}

typedef struct {
    const char *engine_uuid;
    const char *const *known;
} Strays;

/* This transaction has the lock of writers, so the one whose answer was lost is over: what it
 * claimed is there, or never will be. */
static MskStoreResult
release_strays_work(MskDb *db, void *data, GError **error)
{
    const Strays *strays = data;
    g_autoptr(GPtrArray) uuids = msk_rows_read_texts(
        db,
        "SELECT notification_uuid FROM masakari_c_claims WHERE engine_uuid = ? AND "
        "state = 'active'",
        MSK_DB_ARGS(MSK_DB_T(strays->engine_uuid)), error);

    for (unsigned i = 0; uuids != NULL && i < uuids->len; i++) {
        const char *uuid = g_ptr_array_index(uuids, i);

        if (!g_strv_contains(strays->known, uuid) &&
            !msk_claim_set(db, uuid, "state", "released", error)) {
            return MSK_STORE_FAILED;
        }
    }
    return uuids != NULL ? MSK_STORE_DONE : MSK_STORE_FAILED;
}

MskStoreResult
msk_store_claim_release_strays(MskStore *self, const char *engine_uuid, const char *const *known,
                               GError **error)
{
    Strays strays = {.engine_uuid = engine_uuid, .known = known};

    return msk_store_write(self, release_strays_work, &strays, error);
}

/* ---- the end ----------------------------------------------------------------------------- */

bool
msk_claim_end(MskDb *db, const char *notification_uuid, const char *from, const char *status,
              const char *message, bool *ret, GError **error)
{
    MskDbValue uuid = MSK_DB_T(notification_uuid);
    int64_t now_us = 0;
    int64_t changed = 0;

    if (!db->driver->now_us(db, &now_us, error)) {
        return false;
    }
    g_autofree char *now = msk_db_format_time(now_us);
    g_autofree char *text = message != NULL ? msk_db_shorten(message, MSK_DB_MAX_TEXT) : NULL;
    /* The failure of an earlier attempt explains only a notification that fails. */
    g_autofree char *sql =
        g_strdup_printf("UPDATE notifications SET status = ?, updated_at = ?, message = %s "
                        "WHERE notification_uuid = ? AND deleted = 0 AND status IN (%s)",
                        g_str_equal(status, "failed") ? "COALESCE(?, message)" : "?", from);

    if (!msk_db_run(db, sql, MSK_DB_ARGS(MSK_DB_T(status), MSK_DB_T(now), MSK_DB_T(text), uuid),
                    &changed, error) ||
        !msk_db_run(db,
                    "UPDATE masakari_c_claims SET state = 'ended', ended_at = ?, subject = NULL "
                    "WHERE notification_uuid = ? AND state <> 'ended'",
                    MSK_DB_ARGS(MSK_DB_I(now_us), uuid), NULL, error)) {
        return false;
    }
    *ret = changed == 1;
    return true;
}

/* Returns: whether it could be read. @ret: (out) (transfer full) (nullable) what the engine of the
 * last attempt has saved: it may have stopped an instance. */
static bool
read_saved_state(MskDb *db, const char *notification_uuid, char **ret, GError **error)
{
    g_autoptr(MskDbStatement) row =
        msk_db_query(db, "SELECT saved_state FROM masakari_c_claims WHERE notification_uuid = ?",
                     MSK_DB_ARGS(MSK_DB_T(notification_uuid)), error);
    int found = row != NULL ? msk_db_step(row, error) : -1;
    g_autofree char *text = found == 1 ? msk_db_dup(row, 0) : NULL;
    const char *state = text;

    if (text != NULL && g_str_has_prefix(text, MSK_CLAIM_RETRY " ")) { /* it has waited already */
        state = text + MIN(strlen(text), MSK_CLAIM_RETRY_LENGTH);
    }
    *ret = g_strcmp0(state, MSK_CLAIM_RETURNED) != 0 ? g_strdup(state) : NULL;
    return found >= 0;
}

bool
msk_claim_retry_at(MskDb *db, const char *notification_uuid, int64_t at_us, GError **error)
{
    g_autofree char *saved = NULL;

    if (!read_saved_state(db, notification_uuid, &saved, error)) {
        return false;
    }
    /* Of a fixed length, so that the texts compare as the times do. */
    g_autofree char *state = g_strdup_printf(MSK_CLAIM_RETRY " %017" G_GINT64_FORMAT " %s", at_us,
                                             saved != NULL ? saved : "");

    return msk_claim_set(db, notification_uuid, "subject", MSK_CLAIM_RETRY, error) &&
           msk_claim_set(db, notification_uuid, "saved_state", state, error);
}

typedef struct {
    const MskClaimRef *ref;
    const char *status;
    const char *message;
    int64_t next_try_us;
    const char *book;
    const MskFlowProgress *flow;
    bool ended_by_others; /* set in the transaction */
} Finish;

/* Whether an earlier call of the same has ended it, and its answer was lost: DONE, or LOST. */
static MskStoreResult
was_finished(MskDb *db, const Finish *finish, GError **error)
{
    int64_t one = 0;
    int found = msk_db_number(
        db,
        "SELECT 1 FROM masakari_c_claims c JOIN notifications n ON "
        "n.notification_uuid = c.notification_uuid WHERE c.notification_uuid = ? AND "
        "c.engine_uuid = ? AND c.epoch = ? AND c.state = 'ended' AND n.status = ?",
        MSK_DB_ARGS(MSK_DB_T(finish->ref->notification_uuid), MSK_DB_T(finish->ref->engine_uuid),
                    MSK_DB_I(finish->ref->epoch), MSK_DB_T(finish->status)),
        &one, error);

    return found > 0 ? MSK_STORE_DONE : found == 0 ? MSK_STORE_LOST : MSK_STORE_FAILED;
}

static MskStoreResult
finish_work(MskDb *db, void *data, GError **error)
{
    Finish *finish = data;
    const char *uuid = finish->ref->notification_uuid;
    bool ended = false;
    MskStoreResult result = msk_store_check_claim(db, finish->ref, error);

    if (result != MSK_STORE_DONE) {
        return result == MSK_STORE_LOST ? was_finished(db, finish, error) : result;
    }
    if (!msk_claim_end(db, uuid, "'running'", finish->status, finish->message, &ended, error)) {
        return MSK_STORE_FAILED;
    }
    finish->ended_by_others = !ended;
    if (!ended) {
        return MSK_STORE_DONE; /* so that the end of the claim is kept: it holds nothing any more */
    }
    return (finish->flow == NULL ||
            msk_store_write_flow(db, uuid, finish->book, finish->flow, error)) &&
                   (finish->next_try_us == 0 ||
                    msk_claim_retry_at(db, uuid, finish->next_try_us, error))
               ? MSK_STORE_DONE
               : MSK_STORE_FAILED;
}

MskStoreResult
msk_store_claim_finish(MskStore *self, const MskClaimRef *ref, MskNotificationStatus status,
                       const char *message, int64_t next_try_us, const char *book,
                       const MskFlowProgress *flow, GError **error)
{
    Finish finish = {.ref = ref,
                     .status = msk_notification_status_name(status),
                     .message = message,
                     .next_try_us = next_try_us,
                     .book = book,
                     .flow = flow};

    g_assert(status != MSK_NOTIFICATION_NEW && status != MSK_NOTIFICATION_RUNNING);
    MskStoreResult result = msk_store_write(self, finish_work, &finish, error);

    return result == MSK_STORE_DONE && finish.ended_by_others ? MSK_STORE_LOST : result;
}
