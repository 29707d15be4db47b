/* SPDX-License-Identifier: Apache-2.0 */
#include "store/claims.h"
#include "store/failed_hosts.h"
#include "store/store_private.h"

/* reserved_hosts: gives the recovery of a failed host one of the reserved hosts of its segment.
 *
 * masakari_c_reserved_hosts says which notification has taken which host, so that an engine that
 * asks again, or takes the recovery over, gets the same one. */

typedef struct {
    const MskClaimRef *ref;
    const char *segment_uuid;
    const char *refused; /* (nullable) the name of one that was of no use */
    char *name;
    char *taken; /* (nullable) the uuid, if the host was taken just now */
} Take;

/* The text in the first column of the first row. Returns: 1, 0 when there is no row, -1 with
 * @error. */
static int
read_text(MskDb *db, const char *sql, const MskDbValue *values, size_t n_values, char **ret,
          GError **error)
{
    g_autoptr(MskDbStatement) row = msk_db_query(db, sql, values, n_values, error);
    int more = row != NULL ? msk_db_step(row, error) : -1;

    if (more == 1) {
        g_free(*ret);
        *ret = msk_db_dup(row, 0);
    }
    return more;
}

/* The newest reserved host of the segment that is not on maintenance, and is older than the refused
 * one. */
static int
find_free(MskDb *db, const Take *take, char **ret_uuid, GError **error)
{
    g_autofree char *sql =
        g_strconcat("SELECT uuid FROM hosts h WHERE failover_segment_id = ? AND reserved = 1 AND "
                    "on_maintenance = 0 AND deleted = 0 AND NOT EXISTS (SELECT 1 FROM hosts r "
                    "WHERE r.name = ? AND r.deleted = 0 AND r.id <= h.id) "
                    "ORDER BY created_at DESC, id DESC LIMIT 1",
                    db->driver->for_update, NULL);

    return read_text(db, sql, MSK_DB_ARGS(MSK_DB_T(take->segment_uuid), MSK_DB_T(take->refused)),
                     ret_uuid, error);
}

static MskStoreResult
take_free(MskDb *db, Take *take, GError **error)
{
    g_autofree char *uuid = NULL;
    int found = find_free(db, take, &uuid, error);
    int64_t changes = 0;

    if (found <= 0) {
        return msk_store_result_of(found);
    }
    g_autofree char *now = msk_store_now_text(db, error);

    if (now == NULL ||
        !msk_db_run(db,
                    "UPDATE hosts SET updated_at = ?, reserved = 0 WHERE uuid = ? AND reserved = 1",
                    MSK_DB_ARGS(MSK_DB_T(now), MSK_DB_T(uuid)), &changes, error)) {
        return MSK_STORE_FAILED;
    }
    if (changes == 0) {
        return MSK_STORE_NOT_FOUND;
    }
    if (!msk_db_run(db,
                    "INSERT INTO masakari_c_reserved_hosts (notification_uuid, host_uuid) "
                    "VALUES (?, ?)",
                    MSK_DB_ARGS(MSK_DB_T(take->ref->notification_uuid), MSK_DB_T(uuid)), NULL,
                    error)) {
        return MSK_STORE_FAILED;
    }
    int named = read_text(db, "SELECT name FROM hosts WHERE uuid = ?", MSK_DB_ARGS(MSK_DB_T(uuid)),
                          &take->name, error);

    take->taken = g_steal_pointer(&uuid);
    return msk_store_result_of(named);
}

static MskStoreResult
take_work(MskDb *db, void *data, GError **error)
{
    Take *take = data;
    MskStoreResult result = msk_store_check_claim(db, take->ref, error);

    g_clear_pointer(&take->taken, g_free); /* of an attempt that failed */
    if (result != MSK_STORE_DONE) {
        return result;
    }
    int has_one =
        read_text(db,
                  "SELECT h.name FROM masakari_c_reserved_hosts r JOIN hosts h ON "
                  "h.uuid = r.host_uuid WHERE r.notification_uuid = ? AND h.deleted = 0",
                  MSK_DB_ARGS(MSK_DB_T(take->ref->notification_uuid)), &take->name, error);

    return has_one != 0 ? msk_store_result_of(has_one) : take_free(db, take, error);
}

MskStoreResult
msk_store_reserved_take(MskStore *self, const MskClaimRef *ref, const char *segment_uuid,
                        const char *refused, char **ret_name, char **ret_taken, GError **error)
{
    Take take = {.ref = ref, .segment_uuid = segment_uuid, .refused = refused};
    MskStoreResult result = msk_store_write(self, take_work, &take, error);

    if (result == MSK_STORE_DONE) {
        *ret_name = g_steal_pointer(&take.name);
        *ret_taken = g_steal_pointer(&take.taken);
    }
    g_free(take.name);
    g_free(take.taken);
    return result;
}

typedef struct {
    const MskClaimRef *ref;
    char *uuid; /* (nullable) of the host */
} Return;

static MskStoreResult
return_work(MskDb *db, void *data, GError **error)
{
    Return *back = data;
    MskDbValue notification = MSK_DB_T(back->ref->notification_uuid);
    MskStoreResult result = msk_store_check_claim(db, back->ref, error);

    g_clear_pointer(&back->uuid, g_free); /* of an attempt that failed */
    if (result != MSK_STORE_DONE) {
        return result;
    }
    int has_one =
        read_text(db, "SELECT host_uuid FROM masakari_c_reserved_hosts WHERE notification_uuid = ?",
                  MSK_DB_ARGS(notification), &back->uuid, error);

    if (has_one <= 0) {
        return has_one == 0 ? MSK_STORE_DONE : MSK_STORE_FAILED;
    }
    g_autofree char *now = msk_store_now_text(db, error);

    return now != NULL &&
                   msk_db_run(db, "UPDATE hosts SET updated_at = ?, reserved = 1 WHERE uuid = ?",
                              MSK_DB_ARGS(MSK_DB_T(now), MSK_DB_T(back->uuid)), NULL, error) &&
                   msk_db_run(db,
                              "DELETE FROM masakari_c_reserved_hosts WHERE notification_uuid = ?",
                              MSK_DB_ARGS(notification), NULL, error)
               ? MSK_STORE_DONE
               : MSK_STORE_FAILED;
}

MskStoreResult
msk_store_reserved_return(MskStore *self, const MskClaimRef *ref, char **ret_returned,
                          GError **error)
{
    Return back = {.ref = ref};
    MskStoreResult result = msk_store_write(self, return_work, &back, error);

    if (result == MSK_STORE_DONE) {
        *ret_returned = g_steal_pointer(&back.uuid);
    }
    g_free(back.uuid);
    return result;
}
