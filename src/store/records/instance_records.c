/* SPDX-License-Identifier: Apache-2.0 */
#include "store/records/instance_records.h"

#include "store/records/record_change.h"
#include "store/records/record_rows.h"
#include "store/tables/rows.h"

#define COLUMNS                                                                                    \
    "host_uuid, instance_uuid, state, need, since, reason, reported_at, failed_at, clocks_agree, " \
    "is_superseded, has_left, stopped_at, died_at, notification_uuid, n_failed_attempts, "         \
    "next_attempt_at, turn_at, started_at, n_restarts, phase, own_stop, is_given_up, "             \
    "ran_until_boot, is_outage_given_up, ran_at"
#define N_COLUMNS  25
#define IS_CLAIMED MSK_HAS_OPEN_CLAIM("d.notification_uuid")
#define SELECT                                                                                     \
    "SELECT " COLUMNS ", CASE WHEN " IS_CLAIMED " THEN 1 ELSE 0 END, " MSK_SELECT_CLOCK_AHEAD      \
    " FROM masakari_c_instance_records d WHERE "
#define IS_DOWN "d.state IN ('host_stopping', 'storage_failed', 'waiting', 'recovering')"

static const char *const need_names[] = {
    [MSK_NEED_RESUME] = "resume",
    [MSK_NEED_RESTART_AFTER_HANG] = "restart_after_hang",
    [MSK_NEED_RESTART_AFTER_CRASH] = "restart_after_crash",
    [MSK_NEED_RESTART_AFTER_ERRORS] = "restart_after_errors",
    [MSK_NEED_START_AFTER_BOOT] = "start_after_boot",
    [MSK_NEED_AUTOSTART] = "autostart",
};
static const char *const phase_names[] = {
    [MSK_PHASE_STOP] = "stop", [MSK_PHASE_START] = "start", [MSK_PHASE_CONFIRM] = "confirm"};
static const char *const own_stop_names[] = {[MSK_OWN_STOP_NONE] = "none",
                                             [MSK_OWN_STOP_REQUESTED] = "requested",
                                             [MSK_OWN_STOP_UNANSWERED] = "unanswered"};

/* ---- reading ----------------------------------------------------------------------------- */

static MskDownState
state_from_name(const char *name)
{
    MskDownState state = MSK_DOWN_HOST_STOPPING;

    while (state < MSK_AT_REST && g_strcmp0(name, msk_down_state_name(state)) != 0) {
        state++;
    }
    return state;
}

MskInstanceState
msk_rows_read_restart(MskDbStatement *row, int first)
{
    return (MskInstanceState){
        (MskInstancePhase) MSK_ROWS_INDEX(phase_names, msk_db_text(row, first)),
        (MskOwnStop) MSK_ROWS_INDEX(own_stop_names, msk_db_text(row, first + 1))};
}

static void *
read_row(MskDbStatement *row)
{
    MskInstanceRecord *self = g_new0(MskInstanceRecord, 1);
    int column = 0;

    self->host_uuid = msk_db_dup(row, column++);
    self->uuid = msk_db_dup(row, column++);
    self->state = state_from_name(msk_db_text(row, column++));
    self->need = (MskDownNeed) MSK_ROWS_INDEX(need_names, msk_db_text(row, column++));
    self->since.us = msk_db_int(row, column++);
    self->reason = msk_db_dup(row, column++);
    self->reported_at.us = msk_db_int(row, column++);
    self->failed_at.wall_us = msk_db_int(row, column++);
    self->clocks_agree = msk_db_int(row, column++) != 0;
    self->is_superseded = msk_db_int(row, column++) != 0;
    self->has_left = msk_db_int(row, column++) != 0;
    self->stopped_at.wall_us = msk_db_int(row, column++);
    self->died_at.wall_us = msk_db_int(row, column++);
    self->notification_uuid = msk_rows_dup_key(row, column++);
    self->attempts.n_failed = (unsigned) msk_db_int(row, column++);
    self->attempts.next.us = msk_db_int(row, column++);
    self->turn_at.us = msk_db_int(row, column++);
    self->started_at.us = msk_db_int(row, column++);
    self->n_restarts = (unsigned) msk_db_int(row, column++);
    self->restart = msk_rows_read_restart(row, column);
    self->is_given_up = msk_db_int(row, column + 2) != 0;
    self->ran_until_boot = msk_db_int(row, column + 3) != 0;
    self->is_outage_given_up = msk_db_int(row, column + 4) != 0;
    self->ran_at.wall_us = msk_db_int(row, column + 5);
    self->attempts.is_claimed = msk_db_int(row, N_COLUMNS) != 0;
    self->ahead_us = msk_db_int(row, N_COLUMNS + 1);
    return self;
}

static GPtrArray *
read_rows(MskDb *db, const char *sql, const MskDbValue *values, size_t n_values, GError **error)
{
    return msk_rows_read(db, sql, values, n_values, read_row,
                         (GDestroyNotify) msk_instance_record_free, error);
}

MskInstanceRecord *
msk_store_read_instance_record(MskDb *db, const char *host_uuid, const char *uuid, GError **error)
{
    g_autofree char *folded = msk_store_fold_uuid(uuid);
    g_autoptr(GPtrArray) found =
        read_rows(db, SELECT "d.host_uuid = ? AND d.instance_uuid = ?",
                  MSK_DB_ARGS(MSK_DB_T(host_uuid), MSK_DB_T(folded)), error);

    if (found == NULL) {
        return NULL;
    }
    return found->len > 0 ? g_ptr_array_steal_index(found, 0)
                          : msk_instance_record_new(host_uuid, folded);
}

GPtrArray *
msk_store_read_instances_of_receipt(MskDb *db, const char *notification_uuid, GError **error)
{
    return read_rows(db, SELECT "d.notification_uuid = ?", MSK_DB_ARGS(MSK_DB_T(notification_uuid)),
                     error);
}

GPtrArray *
msk_store_read_unclaimed_turns(MskDb *db, GError **error)
{
    return read_rows(db, SELECT "d.state = 'recovering' AND NOT " IS_CLAIMED " ORDER BY d.since",
                     MSK_DB_NO_ARGS, error);
}

typedef struct {
    const char *sql;
    const char *key; /* (nullable) the argument of @sql */
    const char *host_uuid;
    const char *uuid;
    GPtrArray *rows;
    MskInstanceRecord *row;
} Query;

static MskStoreResult
list_work(MskDb *db, void *data, GError **error)
{
    Query *query = data;

    g_clear_pointer(&query->rows, g_ptr_array_unref);
    query->rows = read_rows(db, query->sql, &(MskDbValue){MSK_DB_TEXT, 0, query->key},
                            query->key != NULL ? 1 : 0, error);
    return query->rows != NULL ? MSK_STORE_DONE : MSK_STORE_FAILED;
}

static MskStoreResult
list(MskStore *self, const char *sql, const char *key, GPtrArray **ret, GError **error)
{
    Query query = {.sql = sql, .key = key};
    MskStoreResult result = msk_store_look(self, list_work, &query, error);

    return msk_rows_hand_over_list(result, ret, query.rows);
}

MskStoreResult
msk_store_down_list(MskStore *self, const char *host_uuid, GPtrArray **ret, GError **error)
{
    return list(self,
                host_uuid != NULL ? SELECT "d.host_uuid = ? AND d.state <> 'at_rest'"
                                  : SELECT IS_DOWN
                    " AND EXISTS (SELECT 1 FROM hosts h WHERE h.uuid = d.host_uuid AND h.deleted = "
                    "0) ORDER BY d.host_uuid, d.instance_uuid",
                host_uuid, ret, error);
}

static void *
read_crashed(MskDbStatement *row)
{
    MskInstanceRecord *self = msk_instance_record_new(msk_db_text(row, 0), msk_db_text(row, 1));

    self->reason =
        g_strdup("it has crashed. If it is marked for a restart, that follows within a minute; "
                 "otherwise use 'masakari-manage instance start' or 'instance stop'");
    return self;
}

static MskStoreResult
crashed_work(MskDb *db, void *data, GError **error)
{
    Query *query = data;

    g_clear_pointer(&query->rows, g_ptr_array_unref);
    query->rows = msk_rows_read(
        db,
        "SELECT p.host_uuid, p.instance_uuid FROM masakari_c_placements p JOIN hosts h ON h.uuid = "
        "p.host_uuid AND h.deleted = 0 WHERE p.wish = 'running' AND p.last_seen = ? AND NOT EXISTS "
        "(SELECT 1 FROM masakari_c_instance_records d WHERE d.host_uuid = p.host_uuid AND "
        "d.instance_uuid = p.instance_uuid AND d.state <> 'at_rest') ORDER BY p.host_uuid, "
        "p.instance_uuid",
        MSK_DB_ARGS(MSK_DB_I(MSK_LAST_SEEN_CRASHED)), read_crashed,
        (GDestroyNotify) msk_instance_record_free, error);
    return query->rows != NULL ? MSK_STORE_DONE : MSK_STORE_FAILED;
}

MskStoreResult
msk_store_down_and_crashed(MskStore *self, GPtrArray **ret, GError **error)
{
    Query crashed = {0};
    MskStoreResult result = msk_store_look(self, crashed_work, &crashed, error);
    g_autoptr(GPtrArray) rows = crashed.rows;

    if (result == MSK_STORE_DONE) {
        result = msk_store_down_list(self, NULL, ret, error);
    }
    if (result == MSK_STORE_DONE) {
        g_ptr_array_extend_and_steal(*ret, g_steal_pointer(&rows));
    }
    return result;
}

MskStoreResult
msk_store_instance_records(MskStore *self, const char *host_uuid, GPtrArray **ret, GError **error)
{
    return list(self, SELECT "d.host_uuid = ?", host_uuid, ret, error);
}

MskStoreResult
msk_store_records_of_instance(MskStore *self, const char *uuid, GPtrArray **ret, GError **error)
{
    g_autofree char *folded = msk_store_fold_uuid(uuid);

    return list(self, SELECT "d.instance_uuid = ?", folded, ret, error);
}

MskStoreResult
msk_store_kvm_instance_records(MskStore *self, const char *uuid, GPtrArray **ret, GError **error)
{
    g_autofree char *folded = msk_store_fold_uuid(uuid);

    /* The list of hosts lets the query use the primary key. */
    return list(
        self,
        SELECT
        "d.host_uuid IN (SELECT host_uuid FROM masakari_c_host_readings) AND d.instance_uuid = ?",
        folded, ret, error);
}

static MskStoreResult
get_work(MskDb *db, void *data, GError **error)
{
    Query *query = data;

    msk_instance_record_free(query->row);
    query->row = msk_store_read_instance_record(db, query->host_uuid, query->uuid, error);
    return query->row != NULL ? MSK_STORE_DONE : MSK_STORE_FAILED;
}

MskStoreResult
msk_store_instance_record(MskStore *self, const char *host_uuid, const char *uuid,
                          MskInstanceRecord **ret, GError **error)
{
    Query query = {.host_uuid = host_uuid, .uuid = uuid};
    MskStoreResult result = msk_store_look(self, get_work, &query, error);

    if (result == MSK_STORE_DONE) {
        *ret = g_steal_pointer(&query.row);
    }
    msk_instance_record_free(query.row);
    return result;
}

static void
free_count(void *data)
{
    MskDownCount *self = data;

    g_free(self->host_uuid);
    g_free(self->segment_uuid);
    g_free(self);
}

GHashTable *
msk_store_read_down_counts(MskDb *db, GError **error)
{
    g_autoptr(GHashTable) hosts = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, free_count);
    g_autoptr(MskDbStatement) row =
        msk_db_query(db,
                     "SELECT h.uuid, h.failover_segment_id, d.state, COUNT(*), h.on_maintenance "
                     "FROM masakari_c_instance_records d "
                     "CROSS JOIN hosts h ON h.uuid = d.host_uuid WHERE h.deleted = 0 AND " IS_DOWN
                     " GROUP BY h.uuid, h.failover_segment_id, h.on_maintenance, d.state",
                     MSK_DB_NO_ARGS, error);
    int more = row != NULL ? msk_db_step(row, error) : -1;

    for (; more == 1; more = msk_db_step(row, error)) {
        MskDownCount *count = g_hash_table_lookup(hosts, msk_db_text(row, 0));

        if (count == NULL) {
            count = g_new0(MskDownCount, 1);
            count->host_uuid = msk_db_dup(row, 0);
            count->segment_uuid = msk_db_dup(row, 1);
            count->on_maintenance = msk_db_int(row, 4) != 0;
            (void) g_hash_table_insert(hosts, count->host_uuid, count);
        }
        count->counts[state_from_name(msk_db_text(row, 2))] += (unsigned) msk_db_int(row, 3);
    }
    return more == 0 ? g_steal_pointer(&hosts) : NULL;
}

/* ---- writing ----------------------------------------------------------------------------- */

typedef struct {
    MskDbValue of[N_COLUMNS];
} Values;

static Values
values_of(const MskInstanceRecord *self, const char *reason)
{
    g_assert(self->restart.phase < G_N_ELEMENTS(phase_names));
    return (Values){{
        MSK_DB_T(self->host_uuid),
        MSK_DB_T(self->uuid),
        MSK_DB_T(msk_down_state_name(self->state)),
        MSK_DB_T(need_names[self->need]),
        MSK_DB_I(self->since.us),
        MSK_DB_T(reason),
        MSK_DB_I(self->reported_at.us),
        MSK_DB_I(self->failed_at.wall_us),
        MSK_DB_I(self->clocks_agree),
        MSK_DB_I(self->is_superseded),
        MSK_DB_I(self->has_left),
        MSK_DB_I(self->stopped_at.wall_us),
        MSK_DB_I(self->died_at.wall_us),
        msk_rows_key(self->notification_uuid),
        MSK_DB_I(self->attempts.n_failed),
        MSK_DB_I(self->attempts.next.us),
        MSK_DB_I(self->turn_at.us),
        MSK_DB_I(self->started_at.us),
        MSK_DB_I(self->n_restarts),
        MSK_DB_T(phase_names[self->restart.phase]),
        MSK_DB_T(own_stop_names[self->restart.own_stop]),
        MSK_DB_I(self->is_given_up),
        MSK_DB_I(self->ran_until_boot),
        MSK_DB_I(self->is_outage_given_up),
        MSK_DB_I(self->ran_at.wall_us),
    }};
}

bool
msk_store_write_instance_record(MskDb *db, const MskInstanceRecord *before,
                                const MskInstanceRecord *self, GError **error)
{
    if (before != NULL && msk_rows_are_equal(values_of(before, before->reason).of,
                                             values_of(self, self->reason).of, N_COLUMNS)) {
        return true;
    }
    g_autofree char *reason =
        self->reason != NULL ? msk_db_shorten(self->reason, MSK_DB_MAX_TEXT) : NULL;
    Values values = values_of(self, reason);

    return msk_db_run(db,
                      "REPLACE INTO masakari_c_instance_records (" COLUMNS ") VALUES (?, ?, ?, ?, "
                      "?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
                      values.of, N_COLUMNS, NULL, error);
}

static bool
note(MskRecordChange *change, void *data)
{
    MskInstanceNotice *notice = data;

    notice->happened_at = change->now;
    notice->received_at = change->wall;
    msk_instance_record_note(change->instance, notice, change->now);
    return true;
}

MskStoreResult
msk_store_down_note(MskStore *self, const MskClaimRef *ref, const char *host_uuid, const char *uuid,
                    MskDownNotice notice, int64_t time_us, GError **error)
{
    const MskRecordScope scope = {.host_uuid = host_uuid, .instance_uuid = uuid};
    MskInstanceNotice seen = {.kind = notice, .generated_at = {time_us}};
    g_auto(MskRecordChanged) changed = {0};

    return msk_store_record_change(self, ref, &scope, note, &seen, &changed, error);
}

/* A give-up stays for as long as the recovery that it has ended can be tried again, or a boot or
 * the end of a storage outage could start the instance. */
static MskStoreResult
expire_work(MskDb *db, void *data, GError **error)
{
    MskRecordClock clock;

    return msk_record_clock_read(db, &clock, error) &&
                   msk_db_run(
                       db,
                       "DELETE FROM masakari_c_instance_records WHERE state = 'at_rest' AND "
                       "since < ? AND (is_given_up = 0 OR (own_stop = 'none' AND "
                       "is_outage_given_up = 0 AND host_uuid NOT IN (SELECT host_uuid FROM "
                       "masakari_c_host_states WHERE state <> 'in_service' OR maintenance = 1 OR "
                       "absence <> 'none')))",
                       MSK_DB_ARGS(MSK_DB_I(clock.now.us - *(const int64_t *) data)), NULL, error)
               ? MSK_STORE_DONE
               : MSK_STORE_FAILED;
}

MskStoreResult
msk_store_instance_records_expire(MskStore *self, int64_t age_us, GError **error)
{
    return msk_store_write(self, expire_work, &age_us, error);
}
