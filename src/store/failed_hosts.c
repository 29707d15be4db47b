/* SPDX-License-Identifier: Apache-2.0 */
#include "store/claim_rows.h"
#include "store/failed_hosts.h"
#include "store/rows.h"
#include "store/store_private.h"

/* failed_hosts: what the engines note of a host that failed, in the order in which it happens:
 *
 *   msk_store_count_failures()   how many hosts fail now? Too many are a fault of the network
 *   msk_store_host_failed()      it goes on maintenance, so that further reports of it are refused
 *   msk_store_returns_list()     it was recovered; once it lives again, an engine takes it back
 *   msk_store_return_mark()      how far that engine is: begun, in service, ended
 */

/* In a notification n: it tells that something has stopped, and the engine did not ignore it. */
#define IS_STOP(n) n ".payload LIKE '%STOPPED%' AND " n ".status <> 'ignored' AND " n ".deleted = 0"

/* ---- how many hosts fail ----------------------------------------------------------------- */

typedef struct {
    const char *segment_uuid;
    const char *host;
    int64_t since_us;
    MskFailureCounts counts;
} Count;

#define COUNT_FAILED                                                                               \
    "SELECT COUNT(DISTINCT n.source_host_uuid) FROM notifications n JOIN hosts h ON "              \
    "h.uuid = n.source_host_uuid WHERE h.deleted = 0 AND n.type = 'COMPUTE_HOST' AND "             \
    "n.generated_time >= ? AND " IS_STOP("n")
#define COUNT_HOSTS "SELECT COUNT(*) FROM hosts h WHERE h.deleted = 0"
#define OF_SEGMENT  " AND h.failover_segment_id = ?"

static bool
count(MskDb *db, const char *sql, const MskDbValue *values, size_t n_values, unsigned *ret,
      GError **error)
{
    int64_t number = 0;

    if (msk_db_number(db, sql, values, n_values, &number, error) < 0) {
        return false;
    }
    *ret = (unsigned) number;
    return true;
}

static MskStoreResult
count_work(MskDb *db, void *data, GError **error)
{
    Count *self = data;
    MskFailureCounts *counts = &self->counts;
    g_autofree char *since_text = msk_db_format_moment(self->since_us);
    MskDbValue since = MSK_DB_T(since_text);
    MskDbValue segment = MSK_DB_T(self->segment_uuid);

    return count(db, COUNT_FAILED, MSK_DB_ARGS(since), &counts->failed, error) &&
                   count(db, COUNT_FAILED OF_SEGMENT, MSK_DB_ARGS(since, segment),
                         &counts->failed_in_segment, error) &&
                   count(db, COUNT_HOSTS, MSK_DB_NO_ARGS, &counts->hosts, error) &&
                   count(db, COUNT_HOSTS OF_SEGMENT, MSK_DB_ARGS(segment),
                         &counts->hosts_in_segment, error) &&
                   count(db,
                         "SELECT COUNT(DISTINCT source_host) FROM vmoves WHERE deleted = 0 AND "
                         "start_time >= ? AND source_host <> ?",
                         MSK_DB_ARGS(since, MSK_DB_T(self->host)), &counts->begun, error)
               ? MSK_STORE_DONE
               : MSK_STORE_FAILED;
}

MskStoreResult
msk_store_count_failures(MskStore *self, const char *segment_uuid, const char *host,
                         int64_t since_us, MskFailureCounts *ret, GError **error)
{
    Count work = {.segment_uuid = segment_uuid, .host = host, .since_us = since_us};
    MskStoreResult result = msk_store_read(self, count_work, &work, error);

    if (result == MSK_STORE_DONE) {
        *ret = work.counts;
    }
    return result;
}

/* ---- on maintenance ---------------------------------------------------------------------- */

/* masakari_c_reserved_hosts also has the notification for which an engine put a host on
 * maintenance: in host_uuid, with the host's uuid in notification_uuid. Engines of earlier releases
 * refuse a database with a table that they do not know. Where an operator did it, there is no such
 * row. */

bool
msk_store_forget_maintenance(MskDb *db, const char *host_uuid, GError **error)
{
    return msk_db_run(db, "DELETE FROM masakari_c_reserved_hosts WHERE notification_uuid = ?",
                      MSK_DB_ARGS(MSK_DB_T(host_uuid)), NULL, error);
}

typedef struct {
    const MskClaimRef *ref;
    const char *host_uuid;
    bool stays_reserved;
} Maintenance;

/* @had_it: the host was on maintenance before. */
static bool
note_maintenance(MskDb *db, const Maintenance *work, bool had_it, GError **error)
{
    MskDbValue host = MSK_DB_T(work->host_uuid);
    MskDbValue notification = MSK_DB_T(work->ref->notification_uuid);

    if (had_it) { /* an operator's stays an operator's: then there is no row to update */
        return msk_db_run(
            db, "UPDATE masakari_c_reserved_hosts SET host_uuid = ? WHERE notification_uuid = ?",
            MSK_DB_ARGS(notification, host), NULL, error);
    }
    return msk_store_forget_maintenance(db, work->host_uuid, error) &&
           msk_db_run(db,
                      "INSERT INTO masakari_c_reserved_hosts (notification_uuid, host_uuid) "
                      "VALUES (?, ?)",
                      MSK_DB_ARGS(host, notification), NULL, error);
}

static MskStoreResult
begin_maintenance(MskDb *db, void *data, GError **error)
{
    const Maintenance *work = data;
    const char *sql = work->stays_reserved
                          ? "UPDATE hosts SET updated_at = ?, on_maintenance = 1 "
                            "WHERE uuid = ? AND deleted = 0 AND on_maintenance = 0"
                          : "UPDATE hosts SET updated_at = ?, on_maintenance = 1, reserved = 0 "
                            "WHERE uuid = ? AND deleted = 0 AND (on_maintenance = 0 OR reserved = "
                            "1)";
    int64_t had_it = 0;
    MskStoreResult result = msk_store_check_claim(db, work->ref, error);

    if (result != MSK_STORE_DONE) {
        return result;
    }
    g_autofree char *now = msk_store_now_text(db, error);

    return now != NULL &&
                   msk_db_number(db, "SELECT on_maintenance FROM hosts WHERE uuid = ?",
                                 MSK_DB_ARGS(MSK_DB_T(work->host_uuid)), &had_it, error) >= 0 &&
                   msk_db_run(db, sql, MSK_DB_ARGS(MSK_DB_T(now), MSK_DB_T(work->host_uuid)), NULL,
                              error) &&
                   note_maintenance(db, work, had_it != 0, error)
               ? MSK_STORE_DONE
               : MSK_STORE_FAILED;
}

MskStoreResult
msk_store_host_failed(MskStore *self, const MskClaimRef *ref, const char *host_uuid, GError **error)
{
    Maintenance work = {.ref = ref, .host_uuid = host_uuid};

    return msk_store_write(self, begin_maintenance, &work, error);
}

MskStoreResult
msk_store_host_impaired(MskStore *self, const MskClaimRef *ref, const char *host_uuid,
                        GError **error)
{
    Maintenance work = {.ref = ref, .host_uuid = host_uuid, .stays_reserved = true};

    return msk_store_write(self, begin_maintenance, &work, error);
}

/* ---- back in service --------------------------------------------------------------------- */

/* The hosts that may be taken back: h, with n, the notification of the last failure, and its claim
 * c. Values: the time since which failures are counted; twice the engine that asks. */
#define HOSTS_TO_RETURN                                                                            \
    "SELECT n.notification_uuid, h.name, h.on_maintenance, "                                       \
    "CASE WHEN c.subject = '" MSK_CLAIM_RETURNING "' THEN 1 ELSE 0 END, " COUNT_OF_HOST            \
    ", n.type, h.updated_at, c.ended_at "                                                          \
    "FROM hosts h JOIN notifications n ON n.source_host_uuid = h.uuid "                            \
    "JOIN failover_segments s ON s.uuid = h.failover_segment_id "                                  \
    "JOIN masakari_c_claims c ON c.notification_uuid = n.notification_uuid "                       \
    "WHERE h.deleted = 0 AND s.deleted = 0 AND s.enabled = 1 AND " IS_STOP("n")                    \
        WAS_RECOVERED MAY_RETURN NOT_OF_ANOTHER_ENGINE HAS_NO_LATER_FAILURE

#define COUNT_OF_HOST                                                                              \
    "(SELECT COUNT(*) FROM notifications f WHERE f.source_host_uuid = h.uuid AND "                 \
    "f.type = 'COMPUTE_HOST' AND f.generated_time >= ? AND " IS_STOP("f") ")"

/* Where only nova-compute died, it may have come back before its service was disabled: then that
 * recovery failed. */
#define WAS_RECOVERED                                                                              \
    " AND c.state = 'ended' AND ((n.type = 'COMPUTE_HOST' AND n.status = 'finished') OR "          \
    "(n.type = 'PROCESS' AND n.payload LIKE '%nova-compute%' AND "                                 \
    "n.status IN ('finished', 'failed')))"

#define MAY_RETURN                                                                                 \
    " AND (h.on_maintenance = 1 OR c.subject = '" MSK_CLAIM_RETURNING "')"                         \
    " AND (c.saved_state IS NULL OR c.saved_state <> '" MSK_CLAIM_RETURNED "')"

#define NOT_OF_ANOTHER_ENGINE                                                                      \
    " AND (c.subject IS NULL OR c.engine_uuid = ? OR NOT EXISTS "                                  \
    "(SELECT 1 FROM masakari_c_engines e WHERE e.uuid = c.engine_uuid))"                           \
    " AND EXISTS (SELECT 1 FROM masakari_c_engines e WHERE e.uuid = ?)"

#define HAS_NO_LATER_FAILURE                                                                       \
    " AND NOT EXISTS (SELECT 1 FROM notifications l WHERE l.source_host_uuid = h.uuid AND "        \
    "l.deleted = 0 AND (l.status IN ('new', 'running', 'error') OR "                               \
    "(l.id > n.id AND (l.type = 'COMPUTE_HOST' OR (l.type = 'PROCESS' AND "                        \
    "l.payload LIKE '%nova-compute%')) AND " IS_STOP("l") ")))"

void
msk_host_back_free(MskHostBack *self)
{
    if (self != NULL) {
        g_free(self->notification_uuid);
        g_free(self->host);
        g_free(self);
    }
}

static void
free_host(void *data)
{
    msk_host_back_free(data);
}

static void *
read_host(MskDbStatement *row)
{
    MskHostBack *self = g_new0(MskHostBack, 1);

    self->notification_uuid = msk_db_dup(row, 0);
    self->host = msk_db_dup(row, 1);
    self->on_maintenance = msk_db_int(row, 2) != 0;
    self->taken = msk_db_int(row, 3) != 0;
    self->n_failures = (unsigned) msk_db_int(row, 4);
    self->of_process = g_strcmp0(msk_db_text(row, 5), "PROCESS") == 0;
    self->changed = msk_db_time(row, 6) > msk_db_int(row, 7);
    return self;
}

typedef struct {
    const char *engine_uuid;
    const char *notification_uuid;
    int64_t since_us;
    MskReturnMark mark;
    GPtrArray *hosts;
} Return;

static MskStoreResult
list_work(MskDb *db, void *data, GError **error)
{
    Return *self = data;
    g_autofree char *since = msk_db_format_moment(self->since_us);
    MskDbValue engine = MSK_DB_T(self->engine_uuid);

    g_clear_pointer(&self->hosts, g_ptr_array_unref);
    self->hosts = msk_rows_read(db, HOSTS_TO_RETURN, MSK_DB_ARGS(MSK_DB_T(since), engine, engine),
                                read_host, free_host, error);
    return self->hosts != NULL ? MSK_STORE_DONE : MSK_STORE_FAILED;
}

MskStoreResult
msk_store_returns_list(MskStore *self, const char *engine_uuid, int64_t since_us, GPtrArray **ret,
                       GError **error)
{
    Return work = {.engine_uuid = engine_uuid, .since_us = since_us};
    MskStoreResult result = msk_store_read(self, list_work, &work, error);

    return msk_rows_hand_over_list(result, ret, work.hosts);
}

/* Whether the host may still be taken back by this engine, and for all but the first mark, whether
 * its return was begun. */
static MskStoreResult
check_return(MskDb *db, const Return *self, GError **error)
{
    g_autofree char *sql =
        g_strconcat(HOSTS_TO_RETURN " AND n.notification_uuid = ?", db->driver->for_update, NULL);
    g_autofree char *since = msk_db_format_moment(0);
    MskDbValue engine = MSK_DB_T(self->engine_uuid);
    g_autoptr(GPtrArray) hosts = msk_rows_read(
        db, sql, MSK_DB_ARGS(MSK_DB_T(since), engine, engine, MSK_DB_T(self->notification_uuid)),
        read_host, free_host, error);

    if (hosts == NULL) {
        return MSK_STORE_FAILED;
    }
    const MskHostBack *host = hosts->len > 0 ? g_ptr_array_index(hosts, 0) : NULL;

    return host != NULL && (host->taken || self->mark == MSK_RETURN_MARK_BEGUN) ? MSK_STORE_DONE
                                                                                : MSK_STORE_LOST;
}

static bool
end_maintenance(MskDb *db, const char *notification_uuid, GError **error)
{
    g_autofree char *now = msk_store_now_text(db, error);

    return now != NULL &&
           msk_db_run(db,
                      "DELETE FROM masakari_c_reserved_hosts WHERE notification_uuid = (SELECT "
                      "source_host_uuid FROM notifications WHERE notification_uuid = ?)",
                      MSK_DB_ARGS(MSK_DB_T(notification_uuid)), NULL, error) &&
           msk_db_run(db,
                      "UPDATE hosts SET updated_at = ?, on_maintenance = 0 WHERE uuid = (SELECT "
                      "source_host_uuid FROM notifications WHERE notification_uuid = ?) AND "
                      "deleted = 0",
                      MSK_DB_ARGS(MSK_DB_T(now), MSK_DB_T(notification_uuid)), NULL, error);
}

static MskStoreResult
mark_work(MskDb *db, void *data, GError **error)
{
    const Return *self = data;
    MskDbValue engine = MSK_DB_T(self->engine_uuid);
    MskDbValue notification = MSK_DB_T(self->notification_uuid);
    MskStoreResult result = check_return(db, self, error);
    bool written = false;

    if (result != MSK_STORE_DONE) {
        return result;
    }
    switch (self->mark) {
    case MSK_RETURN_MARK_BEGUN:
        written = msk_db_run(db,
                             "UPDATE masakari_c_claims SET subject = '" MSK_CLAIM_RETURNING
                             "', engine_uuid = ? WHERE notification_uuid = ?",
                             MSK_DB_ARGS(engine, notification), NULL, error);
        break;
    case MSK_RETURN_MARK_IN_SERVICE:
        written = end_maintenance(db, self->notification_uuid, error);
        break;
    case MSK_RETURN_MARK_ENDED:
        written = msk_db_run(
            db,
            "UPDATE masakari_c_claims SET subject = NULL, saved_state = '" MSK_CLAIM_RETURNED
            "', engine_uuid = ? WHERE notification_uuid = ?",
            MSK_DB_ARGS(engine, notification), NULL, error);
        break;
    }
    return written ? MSK_STORE_DONE : MSK_STORE_FAILED;
}

MskStoreResult
msk_store_return_mark(MskStore *self, const char *engine_uuid, const char *notification_uuid,
                      MskReturnMark mark, GError **error)
{
    Return work = {
        .engine_uuid = engine_uuid, .notification_uuid = notification_uuid, .mark = mark};

    return msk_store_write(self, mark_work, &work, error);
}
