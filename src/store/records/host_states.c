/* SPDX-License-Identifier: Apache-2.0 */
#include "store/records/host_states.h"

#include <string.h>

#include "store/db/store_private.h"
#include "store/records/claim_rows.h"
#include "store/records/pauses.h"
#include "store/tables/rows.h"

#define COLUMNS                                                                                    \
    "SELECT " MSK_SELECT_HOST ", r.state, r.since, r.cause, r.state_if_alive, r.alive_at, "        \
    "r.notification_uuid, r.reported_at, r.evacuating_at, r.off_at, r.proof_kind, "                \
    "r.proof_source, r.proof_at, r.release_state, r.waits_for, r.wait_reason, r.wait_until, "      \
    "n.status, n.message, c.retry_at "
#define OTHER_TABLES                                                                               \
    "LEFT JOIN failover_segments s ON s.uuid = t.failover_segment_id "                             \
    "LEFT JOIN notifications n ON n.notification_uuid = r.notification_uuid "                      \
    "LEFT JOIN masakari_c_claims c ON c.notification_uuid = r.notification_uuid "                  \
    "WHERE t.deleted = 0"
#define ALL_HOSTS                                                                                  \
    COLUMNS "FROM hosts t LEFT JOIN masakari_c_host_states r ON r.host_uuid = "                    \
            "t.uuid " OTHER_TABLES
/* CROSS JOIN makes SQLite begin with the few rows that the index of states finds. */
#define TROUBLED_HOSTS                                                                             \
    COLUMNS                                                                                        \
    "FROM masakari_c_host_states r CROSS JOIN hosts t ON r.host_uuid = t.uuid " OTHER_TABLES       \
    " AND r.state IN ('suspect', 'fencing', 'evacuating', 'down', 'returning', 'degraded') "       \
    "AND (t.on_maintenance = 1 OR r.state IN ('suspect', 'fencing'))"

static const char *const release_names[] = {
    [MSK_RELEASE_NONE] = "none",
    [MSK_RELEASE_REQUIRED] = "required",
    [MSK_RELEASE_GRANTED] = "granted",
};

/* ---- reading ----------------------------------------------------------------------------- */

static MskHostState
state_from_name(const char *name)
{
    for (unsigned i = 0; i < MSK_N_HOST_STATES; i++) {
        if (g_strcmp0(name, msk_host_state_name((MskHostState) i)) == 0) {
            return (MskHostState) i;
        }
    }
    return MSK_HOST_IN_SERVICE;
}

static MskHostState
effective_state(MskHostState stored, bool on_maintenance)
{
    if (stored == MSK_HOST_SUSPECT || stored == MSK_HOST_FENCING) {
        return stored;
    }
    if (!on_maintenance) {
        return MSK_HOST_IN_SERVICE;
    }
    return stored == MSK_HOST_IN_SERVICE ? MSK_HOST_MAINTENANCE : stored;
}

static void *
read_status(MskDbStatement *row)
{
    MskHostRecord *self = g_new0(MskHostRecord, 1);
    int column = MSK_N_HOST_COLUMNS;
    bool has_row = msk_db_text(row, column) != NULL;

    self->host = msk_rows_read_host(row);
    self->state = state_from_name(msk_db_text(row, column++));
    self->since_us = msk_db_int(row, column++);
    self->cause = msk_db_dup(row, column++);
    self->state_if_alive = state_from_name(msk_db_text(row, column++));
    self->alive_us = msk_db_int(row, column++);
    self->notification_uuid = msk_rows_dup_key(row, column++);
    self->reported_us = msk_db_int(row, column++);
    self->evacuating_us = msk_db_int(row, column++);
    self->off_us = msk_db_int(row, column++);
    self->proof_kind = msk_db_dup(row, column++);
    self->proof_source = msk_db_dup(row, column++);
    self->proof_us = msk_db_int(row, column++);
    self->release = (MskRelease) MSK_ROWS_INDEX(release_names, msk_db_text(row, column++));
    self->waits_for = msk_db_dup(row, column++);
    self->wait_reason = msk_db_dup(row, column++);
    self->wait_until_us = msk_db_int(row, column++);
    const char *status = msk_db_text(row, column++);

    self->recovery_status =
        status != NULL ? msk_rows_read_status(status) : MSK_NOTIFICATION_FINISHED;
    self->recovery_message = msk_db_dup(row, column++);
    self->retry_us = msk_db_int(row, column);

    const MskRowMeta *meta = &self->host->meta;
    MskHostState state = effective_state(self->state, self->host->on_maintenance);

    if (!has_row || state != self->state) {
        msk_host_record_enter(self, state, NULL, MAX(meta->created_at_us, meta->updated_at_us));
    }
    return self;
}

static GPtrArray *
read_statuses(MskDb *db, const char *sql, const MskDbValue *values, size_t n_values, GError **error)
{
    return msk_rows_read(db, sql, values, n_values, read_status,
                         (GDestroyNotify) msk_host_record_free, error);
}

MskStoreResult
msk_store_read_host_record(MskDb *db, const char *host_uuid, MskHostRecord **ret, GError **error)
{
    g_autoptr(GPtrArray) found =
        read_statuses(db, ALL_HOSTS " AND t.uuid = ?", MSK_DB_ARGS(MSK_DB_T(host_uuid)), error);

    if (found == NULL || found->len == 0) {
        return found == NULL ? MSK_STORE_FAILED : MSK_STORE_NOT_FOUND;
    }
    msk_host_record_free(*ret);
    *ret = g_ptr_array_steal_index(found, 0);
    return MSK_STORE_DONE;
}

typedef struct {
    const char *uuid; /* (nullable) */
    MskHostRecord *status;
    GPtrArray *statuses;
} Query;

static MskStoreResult
get_work(MskDb *db, void *data, GError **error)
{
    Query *query = data;

    return msk_store_read_host_record(db, query->uuid, &query->status, error);
}

MskStoreResult
msk_store_host_record(MskStore *self, const char *host_uuid, MskHostRecord **ret, GError **error)
{
    Query query = {.uuid = host_uuid};
    MskStoreResult result = msk_store_look(self, get_work, &query, error);

    if (result == MSK_STORE_DONE) {
        *ret = g_steal_pointer(&query.status);
    }
    msk_host_record_free(query.status);
    return result;
}

static MskStoreResult
list_work(MskDb *db, void *data, GError **error)
{
    Query *query = data;

    g_clear_pointer(&query->statuses, g_ptr_array_unref);
    query->statuses =
        query->uuid != NULL
            ? read_statuses(db, ALL_HOSTS " AND t.failover_segment_id = ? ORDER BY t.id DESC",
                            MSK_DB_ARGS(MSK_DB_T(query->uuid)), error)
            : read_statuses(db, ALL_HOSTS " ORDER BY t.id DESC", MSK_DB_NO_ARGS, error);
    return query->statuses != NULL ? MSK_STORE_DONE : MSK_STORE_FAILED;
}

MskStoreResult
msk_store_host_records(MskStore *self, const char *segment_uuid, GPtrArray **ret, GError **error)
{
    Query query = {.uuid = segment_uuid};
    MskStoreResult result = msk_store_look(self, list_work, &query, error);

    return msk_rows_hand_over_list(result, ret, query.statuses);
}

/* ---- all hosts at a glance --------------------------------------------------------------- */

void
msk_host_overview_clear(MskHostOverview *self)
{
    g_clear_pointer(&self->troubled, g_ptr_array_unref);
    g_clear_pointer(&self->waiting, g_ptr_array_unref);
    g_clear_pointer(&self->pauses, g_ptr_array_unref);
    g_clear_pointer(&self->down, g_hash_table_unref);
    g_clear_pointer(&self->segment_sizes, g_hash_table_unref);
    self->n_hosts = 0;
}

static bool
is_any_at_the_gates(const GPtrArray *troubled)
{
    for (unsigned i = 0; i < troubled->len; i++) {
        const MskHostRecord *status = g_ptr_array_index(troubled, i);

        if (status->recovery_status == MSK_NOTIFICATION_RUNNING &&
            (status->state == MSK_HOST_SUSPECT || status->state == MSK_HOST_FENCING)) {
            return true;
        }
    }
    return false;
}

static bool
read_segment_sizes(MskDb *db, MskHostOverview *self, GError **error)
{
    g_autoptr(MskDbStatement) row =
        msk_db_query(db,
                     "SELECT failover_segment_id, COUNT(*) FROM hosts WHERE deleted = 0 GROUP BY "
                     "failover_segment_id",
                     MSK_DB_NO_ARGS, error);
    int more = row != NULL ? msk_db_step(row, error) : -1;

    for (; more == 1; more = msk_db_step(row, error)) {
        unsigned size = (unsigned) msk_db_int(row, 1);

        (void) g_hash_table_insert(self->segment_sizes, msk_db_dup(row, 0), GUINT_TO_POINTER(size));
        self->n_hosts += size;
    }
    return more == 0;
}

static MskStoreResult
overview_work(MskDb *db, void *data, GError **error)
{
    MskHostOverview *self = data;
    g_autofree char *waiting = g_strconcat(
        msk_notifications_table.select,
        " WHERE t.status IN ('new', 'running') AND t.type = 'COMPUTE_HOST' AND t.deleted = 0 AND "
        "NOT EXISTS (SELECT 1 FROM masakari_c_host_states r WHERE r.host_uuid = "
        "t.source_host_uuid AND r.notification_uuid = t.notification_uuid)",
        NULL);

    msk_host_overview_clear(self);
    self->segment_sizes = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    bool done =
        db->driver->now_us(db, &self->now_us, error) &&
        (self->troubled = read_statuses(db, TROUBLED_HOSTS, MSK_DB_NO_ARGS, error)) &&
        (self->waiting = msk_rows_read(db, waiting, MSK_DB_NO_ARGS, msk_notifications_table.read,
                                       msk_notifications_table.free_row, error)) &&
        (self->pauses = msk_store_read_pauses(db, self->now_us, error)) &&
        (self->down = msk_store_read_down_counts(db, error)) &&
        (!is_any_at_the_gates(self->troubled) || read_segment_sizes(db, self, error));

    return done ? MSK_STORE_DONE : MSK_STORE_FAILED;
}

MskStoreResult
msk_store_host_overview(MskStore *self, MskHostOverview *ret, GError **error)
{
    g_auto(MskHostOverview) overview = {0};
    MskStoreResult result = msk_store_read(self, overview_work, &overview, error);

    if (result == MSK_STORE_DONE) {
        *ret = overview;
        overview = (MskHostOverview){0};
    }
    return result;
}

static MskStoreResult
count_work(MskDb *db, void *data, GError **error)
{
    int64_t *counts = data;
    g_autoptr(MskDbStatement) row = msk_db_query(
        db,
        "SELECT r.state, t.on_maintenance, COUNT(*) FROM hosts t LEFT JOIN masakari_c_host_states "
        "r ON r.host_uuid = t.uuid WHERE t.deleted = 0 GROUP BY r.state, t.on_maintenance",
        MSK_DB_NO_ARGS, error);
    int more = row != NULL ? msk_db_step(row, error) : -1;

    memset(counts, 0, MSK_N_HOST_STATES * sizeof *counts);
    for (; more == 1; more = msk_db_step(row, error)) {
        counts[effective_state(state_from_name(msk_db_text(row, 0)), msk_db_int(row, 1) != 0)] +=
            msk_db_int(row, 2);
    }
    return more == 0 ? MSK_STORE_DONE : MSK_STORE_FAILED;
}

MskStoreResult
msk_store_host_counts(MskStore *self, int64_t ret[MSK_N_HOST_STATES], GError **error)
{
    return msk_store_look(self, count_work, ret, error);
}

/* ---- writing ----------------------------------------------------------------------------- */

static char *
shorten(const char *text)
{
    return text != NULL ? msk_db_shorten(text, MSK_DB_MAX_TEXT) : NULL;
}

bool
msk_store_write_host_record(MskDb *db, const MskHostRecord *self, GError **error)
{
    g_autofree char *cause = shorten(self->cause);
    g_autofree char *reason = shorten(self->wait_reason);

    return msk_db_run(
        db,
        "REPLACE INTO masakari_c_host_states (host_uuid, state, since, cause, state_if_alive, "
        "alive_at, notification_uuid, reported_at, evacuating_at, off_at, proof_kind, "
        "proof_source, proof_at, release_state, waits_for, wait_reason, wait_until) VALUES (?, ?, "
        "?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
        MSK_DB_ARGS(MSK_DB_T(self->host->uuid), MSK_DB_T(msk_host_state_name(self->state)),
                    MSK_DB_I(self->since_us), MSK_DB_T(cause),
                    MSK_DB_T(msk_host_state_name(self->state_if_alive)), MSK_DB_I(self->alive_us),
                    msk_rows_key(self->notification_uuid), MSK_DB_I(self->reported_us),
                    MSK_DB_I(self->evacuating_us), MSK_DB_I(self->off_us),
                    MSK_DB_T(self->proof_kind), MSK_DB_T(self->proof_source),
                    MSK_DB_I(self->proof_us), MSK_DB_T(release_names[self->release]),
                    MSK_DB_T(self->waits_for), MSK_DB_T(reason), MSK_DB_I(self->wait_until_us)),
        NULL, error);
}

static bool
write_host_row(MskDb *db, const MskHost *host, GError **error)
{
    g_autofree char *now = msk_store_now_text(db, error);

    return now != NULL &&
           msk_db_run(db,
                      "UPDATE hosts SET updated_at = ?, on_maintenance = ?, reserved = ? WHERE "
                      "id = ?",
                      MSK_DB_ARGS(MSK_DB_T(now), MSK_DB_I(host->on_maintenance),
                                  MSK_DB_I(host->reserved), MSK_DB_I(host->meta.id)),
                      NULL, error);
}

static bool
write_events(MskDb *db, const MskHostChange *change, GError **error)
{
    for (unsigned i = 0; i < change->events->len; i++) {
        MskEvent *event = g_ptr_array_index(change->events, i);

        event->at_us = change->now_us;
        event->host_uuid = g_strdup(change->status->host->uuid);
        event->notification_uuid = g_strdup(change->status->notification_uuid);
        msk_event_set(event, "host", change->status->host->name);
        msk_event_set(event, "user", change->user);
        if (!msk_store_write_event(db, event, error)) {
            return false;
        }
    }
    return true;
}

/* Stores everything but the row of the table hosts. */
static bool
write_change(MskDb *db, const MskHostChange *change, MskHostState before, GError **error)
{
    const MskHostRecord *status = change->status;
    const char *notification = status->notification_uuid;
    bool is_new_state = status->state != before;
    bool is_settled = status->state == MSK_HOST_IN_SERVICE || status->state == MSK_HOST_MAINTENANCE;

    if (is_new_state) {
        g_ptr_array_add(change->events,
                        msk_event_new((MskEventKind) (MSK_EVENT_HOST_IN_SERVICE + status->state),
                                      MSK_DETAILS("from", msk_host_state_name(before), "cause",
                                                  status->cause)));
    }
    return msk_store_write_host_record(db, status, error) && write_events(db, change, error) &&
           (notification == NULL || !change->retry_now ||
            msk_claim_retry_now(db, notification, error)) &&
           (notification == NULL || !is_new_state || !is_settled ||
            msk_claim_cancel_retry(db, notification, error));
}

bool
msk_store_follow_maintenance(MskDb *db, const char *host_uuid, bool on_maintenance, GError **error)
{
    g_autoptr(MskHostRecord) status = NULL;
    g_autoptr(GPtrArray) events = g_ptr_array_new_with_free_func((GDestroyNotify) msk_event_free);
    MskHostChange change = {.events = events};

    if (msk_store_read_host_record(db, host_uuid, &status, error) != MSK_STORE_DONE ||
        !db->driver->now_us(db, &change.now_us, error)) {
        return false;
    }
    MskHostState before = status->state;
    MskHostState state = on_maintenance ? MSK_HOST_MAINTENANCE : MSK_HOST_IN_SERVICE;
    bool is_given_up = status->recovery_status == MSK_NOTIFICATION_FAILED && status->retry_us == 0;
    /* A form sends all fields again. That must not end a recovery that has instances to move. */
    bool is_repeated = on_maintenance == status->host->on_maintenance &&
                       msk_host_state_is_failed(before) && before != MSK_HOST_DOWN &&
                       !(on_maintenance && is_given_up);

    if (state == before || is_repeated) {
        return true;
    }
    change.status = status;
    msk_host_record_enter(status, state,
                          on_maintenance ? "an operator set on_maintenance"
                                         : "an operator cleared on_maintenance",
                          change.now_us);
    return write_change(db, &change, before, error);
}

void
msk_host_changed_clear(MskHostChanged *self)
{
    g_clear_pointer(&self->status, msk_host_record_free);
    g_clear_pointer(&self->events, g_ptr_array_unref);
}

typedef struct {
    const MskClaimRef *ref;
    const char *host_uuid;
    MskHostChanger changer;
    void *data;
    MskHostChanged result;
} Change;

static MskStoreResult
change_work(MskDb *db, void *data, GError **error)
{
    Change *self = data;
    MskHostChanged *changed = &self->result;
    MskHostChange change = {.events = changed->events};
    MskStoreResult result = msk_store_check_claim(db, self->ref, error);

    if (result == MSK_STORE_DONE) {
        result = msk_store_read_host_record(db, self->host_uuid, &changed->status, error);
    }
    if (result != MSK_STORE_DONE || !db->driver->now_us(db, &change.now_us, error)) {
        return result != MSK_STORE_DONE ? result : MSK_STORE_FAILED;
    }
    const MskHost *host = changed->status->host;
    bool on_maintenance = host->on_maintenance;
    bool reserved = host->reserved;

    g_ptr_array_set_size(changed->events, 0);
    changed->before = changed->status->state;
    changed->is_visible = false;
    change.status = changed->status;
    if (!self->changer(&change, self->data)) {
        return MSK_STORE_IN_USE;
    }
    changed->is_visible = host->on_maintenance != on_maintenance || host->reserved != reserved;
    return write_change(db, &change, changed->before, error) &&
                   (!changed->is_visible || write_host_row(db, host, error))
               ? MSK_STORE_DONE
               : MSK_STORE_FAILED;
}

MskStoreResult
msk_store_host_change(MskStore *self, const MskClaimRef *ref, const char *host_uuid,
                      MskHostChanger changer, void *data, MskHostChanged *ret, GError **error)
{
    Change change = {.ref = ref, .host_uuid = host_uuid, .changer = changer, .data = data};

    change.result.events = g_ptr_array_new_with_free_func((GDestroyNotify) msk_event_free);
    MskStoreResult result = msk_store_write(self, change_work, &change, error);

    if (result == MSK_STORE_DONE || result == MSK_STORE_IN_USE) {
        *ret = change.result;
    } else {
        msk_host_changed_clear(&change.result);
    }
    return result;
}
