/* SPDX-License-Identifier: Apache-2.0 */
#include "store/records/hosts/host_states.h"

#include <string.h>

#include "store/records/hosts/host_devices.h"
#include "store/records/record_rows.h"
#include "store/tables/rows.h"

#define SEGMENT                                                                                    \
    "LEFT JOIN failover_segments s ON s.uuid = t.failover_segment_id WHERE t.deleted = 0"
#define ALL_HOSTS                                                                                  \
    " FROM hosts t LEFT JOIN masakari_c_host_states r ON r.host_uuid = t.uuid " SEGMENT
/* CROSS JOIN makes SQLite begin with the few rows that the index finds. */
#define STORED_HOSTS                                                                               \
    " FROM masakari_c_host_states r CROSS JOIN hosts t ON r.host_uuid = t.uuid " SEGMENT
#define TROUBLED_HOSTS STORED_HOSTS " AND r.is_watched = 1"

static const char *const absence_names[] = {
    [MSK_ABSENCE_NONE] = "none",
    [MSK_ABSENCE_SILENT] = "silent",
    [MSK_ABSENCE_UNCONFIRMED] = "unconfirmed",
    [MSK_ABSENCE_FAILED] = "failed",
};
static const char *const sign_names[] = {
    [MSK_SIGN_BACKEND] = "backend", [MSK_SIGN_MONITOR] = "monitor",
    [MSK_SIGN_BOOT] = "boot",       [MSK_SIGN_CLUSTER] = "cluster",
    [MSK_SIGN_ENGINE] = "engine",   [MSK_SIGN_OPERATOR] = "operator",
};
static const char *const loss_wish_names[] = {
    [MSK_LOSS_BY_OPTIONS] = "none", [MSK_LOSS_FENCE] = "fence", [MSK_LOSS_KEEP] = "keep"};
static const char *const fence_wish_names[] = {[MSK_FENCE_BY_RULES] = "none",
                                               [MSK_FENCE_REQUESTED] = "requested",
                                               [MSK_FENCE_FORCED] = "forced"};
static const char *const cause_names[] = {"unexplained", "power", "storage"};
static const char *const off_names[] = {
    [MSK_LAST_OFF_NONE] = "none",           [MSK_LAST_OFF_FOUND] = "found",
    [MSK_LAST_OFF_SWITCHED] = "switched",   [MSK_LAST_OFF_CONFIRMED] = "confirmed",
    [MSK_LAST_OFF_CYCLED] = "cycled",       [MSK_LAST_OFF_RESET] = "reset",
    [MSK_LAST_OFF_SHUT_DOWN] = "shut_down",
};
static const char *const on_names[] = {
    [MSK_LAST_ON_NONE] = "none",       [MSK_LAST_ON_PLANNED] = "planned",
    [MSK_LAST_ON_ORDERED] = "ordered", [MSK_LAST_ON_SWITCHED] = "switched",
    [MSK_LAST_ON_FOUND] = "found",     [MSK_LAST_ON_FAILED] = "failed",
};
static const char *const readiness_names[] = {
    [MSK_RETURN_UNCHECKED] = "unchecked",
    [MSK_RETURN_NOT_READY] = "not_ready",
    [MSK_RETURN_BY_OPERATOR] = "by_operator",
    [MSK_RETURN_BY_ENGINE] = "by_engine",
};
static const char *const closure_names[] = {
    [MSK_HOST_OPEN] = "open", [MSK_HOST_CLOSING] = "closing", [MSK_HOST_CLOSED] = "closed"};

/* A record, and the columns that are no field of it. */
typedef struct {
    MskHostRecord record;
    const char *host_uuid;
    const char *state; /* (nullable) NULL if the host has no row */
    const char *state_if_alive;
    const char *release_state;
    const char *fence_wish; /* (nullable) NULL if 0.5.0 or earlier has written the row */
    int shown_maintenance;  /* the host's flag when the row was written; -1 if that is not known */
    bool is_watched;
} Row;

static const MskFieldColumn columns[] = {
    {"host_uuid", MSK_FIELD(Row, host_uuid), .use = MSK_COLUMN_WRITTEN},
    {"state", MSK_FIELD(Row, state)},
    {"since", MSK_FIELD(Row, record.since.us)},
    {"cause", MSK_FIELD(Row, record.cause), .fit = MSK_DB_AS_PROSE},
    {"state_if_alive", MSK_FIELD(Row, state_if_alive)},
    {"evacuating_at", MSK_FIELD(Row, record.evacuating_at.us)},
    {"has_open_moves", MSK_FIELD(Row, record.has_open_moves)},
    {"notification_uuid", MSK_FIELD(Row, record.notification_uuid), .is_key = true},
    {"failure", MSK_FIELD(Row, record.failure), .fit = MSK_DB_AS_PROSE},
    {"waits_for", MSK_FIELD(Row, record.waits_for)},
    {"wait_reason", MSK_FIELD(Row, record.wait_reason), .fit = MSK_DB_AS_PROSE},
    {"wait_until", MSK_FIELD(Row, record.wait_until.wall_us)},
    {"shown_maintenance", MSK_FIELD(Row, shown_maintenance)},
    {"is_watched", MSK_FIELD(Row, is_watched), .use = MSK_COLUMN_WRITTEN},
    {"n_failed_attempts", MSK_FIELD(Row, record.attempts.n_failed)},
    {"next_attempt_at", MSK_FIELD(Row, record.attempts.next.us)},
    {MSK_HAS_OPEN_CLAIM("r.notification_uuid"), MSK_FIELD(Row, record.attempts.is_claimed),
     .use = MSK_COLUMN_READ},
    {MSK_SELECT_CLOCK_AHEAD, MSK_FIELD(Row, record.ahead_us), .use = MSK_COLUMN_READ},
    /* What the operator wants */
    {"maintenance", MSK_FIELD(Row, record.wish.maintenance)},
    {"cancelled", MSK_FIELD(Row, record.wish.is_cancelled)},
    {"cancelled_outage", MSK_FIELD(Row, record.wish.cancelled_outage.us)},
    {"release_state", MSK_FIELD(Row, release_state)},
    {"fence_wish", MSK_FIELD(Row, fence_wish)},
    {"overrides", MSK_FIELD(Row, record.wish.overrides)},
    /* The evidence */
    {"failed_in_service_at", MSK_FIELD(Row, record.evidence.failed_in_service_at.us)},
    {"alive_at", MSK_FIELD(Row, record.evidence.alive_at.us)},
    {"alive_source", MSK_FIELD(Row, record.evidence.alive_source), MSK_WORDS(sign_names)},
    {"absence", MSK_FIELD(Row, record.evidence.absence), MSK_WORDS(absence_names)},
    {"missing_since", MSK_FIELD(Row, record.evidence.missing_since.us)},
    {"standing_report", MSK_FIELD(Row, record.evidence.standing_report), MSK_WORDS(absence_names)},
    {"reported_at", MSK_FIELD(Row, record.evidence.reported_at.us)},
    {"fresh_until", MSK_FIELD(Row, record.evidence.fresh_until.us)},
    {"proof_kind", MSK_FIELD(Row, record.evidence.proof_kind)},
    {"proof_source", MSK_FIELD(Row, record.evidence.proof_source), .fit = MSK_DB_AS_PROSE},
    {"proof_at", MSK_FIELD(Row, record.evidence.proof_at.us)},
    {"off_at", MSK_FIELD(Row, record.evidence.off_at.us)},
    {"service_failed_at", MSK_FIELD(Row, record.evidence.service_failed_at.us)},
    {"is_unreported", MSK_FIELD(Row, record.evidence.is_unreported)},
    {"refuted_at", MSK_FIELD(Row, record.evidence.refuted_at.us)},
    {"isolated_at", MSK_FIELD(Row, record.evidence.isolated_at.us)},
    {"n_crashed", MSK_FIELD(Row, record.evidence.n_crashed)},
    /* Its storage */
    {"storage_lost_at", MSK_FIELD(Row, record.storage.lost_at.us)},
    {"storage_back_at", MSK_FIELD(Row, record.storage.back_at.us)},
    {"storage_problem", MSK_FIELD(Row, record.storage.problem), .fit = MSK_DB_AS_PROSE},
    {"storage_instances", MSK_FIELD(Row, record.storage.instances), .fit = MSK_DB_AS_PROSE},
    {"is_shared_outage", MSK_FIELD(Row, record.storage.is_shared_outage)},
    {"storage_is_cause", MSK_FIELD(Row, record.storage.is_cause)},
    {"loss_wish", MSK_FIELD(Row, record.storage.wish), MSK_WORDS(loss_wish_names)},
    {"closure", MSK_FIELD(Row, record.storage.closure), MSK_WORDS(closure_names)},
    {"storage_wait_reason", MSK_FIELD(Row, record.storage.wait_reason), .fit = MSK_DB_AS_PROSE},
    {"is_fence_refused", MSK_FIELD(Row, record.storage.is_fence_refused)},
    {"blocked_at", MSK_FIELD(Row, record.storage.blocked_at.us)},
    {"lifting_until", MSK_FIELD(Row, record.storage.lifting_until.us)},
    {"blocked_addresses", MSK_FIELD(Row, record.storage.blocked_addresses), .fit = MSK_DB_AS_PROSE},
    {"cut_off", MSK_FIELD(Row, record.storage.cut_off), .fit = MSK_DB_AS_PROSE},
    /* Its guests' uplinks */
    {"dead_uplinks", MSK_FIELD(Row, record.uplink.dead), .fit = MSK_DB_AS_PROSE},
    {"is_uplink_common", MSK_FIELD(Row, record.uplink.is_common)},
    {"uplink_changed_at", MSK_FIELD(Row, record.uplink.changed_at.us)},
    /* Its power */
    {"missed_at", MSK_FIELD(Row, record.power.missed_at.us)},
    {"lost_with", MSK_FIELD(Row, record.power.lost_with), .fit = MSK_DB_AS_PROSE},
    {"had_power", MSK_FIELD(Row, record.power.had_power)},
    {"is_power_overruled", MSK_FIELD(Row, record.power.is_overruled)},
    {"started_at", MSK_FIELD(Row, record.power.started_at.us)},
    {"unanswered_since", MSK_FIELD(Row, record.power.unanswered_since.us)},
    {"reached_at", MSK_FIELD(Row, record.power.reached_at.us)},
    {"failure_cause", MSK_FIELD(Row, record.power.cause), MSK_WORDS(cause_names)},
    {"first_off_at", MSK_FIELD(Row, record.power.first_off_at.us)},
    {"switch_began_at", MSK_FIELD(Row, record.power.switch_began_at.us)},
    {"switch_ended_at", MSK_FIELD(Row, record.power.switch_ended_at.us)},
    {"victim", MSK_FIELD(Row, record.power.victim), .fit = MSK_DB_AS_PROSE},
    /* Its way back */
    {"last_off", MSK_FIELD(Row, record.back.off), MSK_WORDS(off_names)},
    {"last_off_at", MSK_FIELD(Row, record.back.off_at.us)},
    {"last_on", MSK_FIELD(Row, record.back.on), MSK_WORDS(on_names)},
    {"last_on_at", MSK_FIELD(Row, record.back.on_at.us)},
    {"last_on_by", MSK_FIELD(Row, record.back.on_by), .fit = MSK_DB_AS_PROSE},
    {"readiness", MSK_FIELD(Row, record.back.readiness), MSK_WORDS(readiness_names)},
    {"return_obstacle", MSK_FIELD(Row, record.back.obstacle), .fit = MSK_DB_AS_PROSE},
};

static void *read_record(MskDbStatement *statement);

static MskColumnTable table = {
    .name = "masakari_c_host_states",
    .alias = "r",
    MSK_COLUMNS(columns),
    .leading = MSK_SELECT_HOST,
    .read = read_record,
    .free_row = (GDestroyNotify) msk_host_record_free,
};

/* ---- reading ----------------------------------------------------------------------------- */

/* Earlier releases stored maintenance as a state. */
static MskHostState
state_from_name(const char *name)
{
    for (unsigned i = 0; i < MSK_HOST_MAINTENANCE; i++) {
        if (g_strcmp0(name, msk_host_state_name((MskHostState) i)) == 0) {
            return (MskHostState) i;
        }
    }
    return MSK_HOST_IN_SERVICE;
}

static void *
read_record(MskDbStatement *statement)
{
    Row row = {.record.host = msk_rows_read_host(statement)};

    msk_columns_read(&table, statement, MSK_N_HOST_COLUMNS, &row);
    MskHostRecord *self = g_memdup2(&row.record, sizeof row.record);

    self->is_stored = row.state != NULL;
    self->state = state_from_name(row.state);
    self->state_if_alive = state_from_name(row.state_if_alive);
    self->wish.is_released = g_strcmp0(row.release_state, "granted") == 0;
    self->evidence.is_in_majority = g_strcmp0(row.release_state, "majority") == 0;
    self->evidence.is_in_storm =
        self->evidence.is_in_majority || g_strcmp0(row.release_state, "required") == 0;
    self->wish.fence = (MskFenceWish) MSK_ROWS_INDEX(fence_wish_names, row.fence_wish);
    /* 0.5.0 does not write missed_at, but hosts that it lost together have to wait as well. */
    if (row.fence_wish == NULL && self->evidence.absence != MSK_ABSENCE_NONE &&
        !self->storage.is_cause && !msk_host_is_serviced(self)) {
        self->power.missed_at = self->evidence.missing_since;
    }
    /* 0.7.0 stores neither the cause nor the first proof. */
    self->power.cause = self->storage.is_cause ? MSK_FAILED_BY_STORAGE : self->power.cause;
    msk_host_record_note_proof(self);
    const MskRowMeta *meta = &self->host->meta;
    MskRecordTime changed_at = {MAX(meta->created_at_us, meta->updated_at_us) + self->ahead_us};

    if (!self->is_stored || row.shown_maintenance < 0) {
        self->wish.maintenance = self->host->on_maintenance;
        self->since = self->is_stored ? self->since : changed_at;
    } else if ((row.shown_maintenance != 0) != self->host->on_maintenance) {
        self->is_outdated = true;
        msk_host_record_set_maintenance(self, self->host->on_maintenance, changed_at);
    }
    return self;
}

static MskStoreResult
read_one(MskDb *db, const char *sql, const char *key, MskHostRecord **ret, GError **error)
{
    g_autoptr(GPtrArray) found =
        msk_columns_query(db, &table, sql, MSK_DB_ARGS(MSK_DB_T(key)), error);

    if (found == NULL || found->len == 0) {
        return found == NULL ? MSK_STORE_FAILED : MSK_STORE_NOT_FOUND;
    }
    msk_host_record_free(*ret);
    *ret = g_ptr_array_steal_index(found, 0);
    return MSK_STORE_DONE;
}

MskStoreResult
msk_store_read_host_record(MskDb *db, const char *host_uuid, MskHostRecord **ret, GError **error)
{
    return read_one(db, ALL_HOSTS " AND t.uuid = ?", host_uuid, ret, error);
}

MskStoreResult
msk_store_read_host_record_by_name(MskDb *db, const char *name, MskHostRecord **ret, GError **error)
{
    return read_one(db, ALL_HOSTS " AND t.name = ?", name, ret, error);
}

typedef struct {
    const char *uuid;
    MskHostRecord *status;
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

MskStoreResult
msk_store_host_records(MskStore *self, const char *segment_uuid, GPtrArray **ret, GError **error)
{
    if (segment_uuid == NULL) {
        return msk_columns_list(self, &table, ALL_HOSTS " ORDER BY t.id DESC", MSK_DB_NO_ARGS, ret,
                                error);
    }
    return msk_columns_list(self, &table,
                            ALL_HOSTS " AND t.failover_segment_id = ? ORDER BY t.id DESC",
                            MSK_DB_ARGS(MSK_DB_T(segment_uuid)), ret, error);
}

MskStoreResult
msk_store_hosts_with_overrides(MskStore *self, GPtrArray **ret, GError **error)
{
    return msk_columns_list(self, &table, TROUBLED_HOSTS " AND r.overrides IS NOT NULL",
                            MSK_DB_NO_ARGS, ret, error);
}

MskStoreResult
msk_store_hosts_lost_since(MskStore *self, MskRecordTime since, GPtrArray **ret, GError **error)
{
    return msk_columns_list(
        self, &table,
        STORED_HOSTS
        " AND (r.is_watched = 1 OR r.missed_at >= ? OR r.switch_ended_at >= ?) ORDER BY t.id",
        MSK_DB_ARGS(MSK_DB_I(since.us), MSK_DB_I(since.us)), ret, error);
}

/* ---- all hosts at a glance --------------------------------------------------------------- */

void
msk_host_overview_clear(MskHostOverview *self)
{
    g_clear_pointer(&self->troubled, g_ptr_array_unref);
    g_clear_pointer(&self->turns, g_ptr_array_unref);
    g_clear_pointer(&self->pauses, g_ptr_array_unref);
    g_clear_pointer(&self->work, g_ptr_array_unref);
    g_clear_pointer(&self->down, g_hash_table_unref);
    g_clear_pointer(&self->starts, g_ptr_array_unref);
    g_clear_pointer(&self->segment_sizes, g_hash_table_unref);
    g_clear_pointer(&self->storage_reports, g_hash_table_unref);
    g_clear_pointer(&self->devices, g_hash_table_unref);
    self->n_hosts = 0;
}

static bool
add_storage_users(MskDb *db, const MskHostOverview *self, GError **error)
{
    for (unsigned i = 0; i < self->troubled->len; i++) {
        const MskHostRecord *status = g_ptr_array_index(self->troubled, i);
        MskStorageReport *report = NULL;

        if (!msk_host_state_is_failed(status->state) || status->state == MSK_HOST_DOWN) {
            continue;
        }
        if (!msk_store_read_storage_report(db, status->host->uuid, &report, error)) {
            return false;
        }
        if (report != NULL) {
            (void) g_hash_table_replace(self->storage_reports, report->host_uuid,
                                        report); /* is there */
        }
    }
    return true;
}

static bool
read_storage_reports(MskDb *db, MskHostOverview *self, GError **error)
{
    for (unsigned i = 0; i < self->troubled->len; i++) {
        const MskHostRecord *status = g_ptr_array_index(self->troubled, i);

        if (msk_host_lacks_storage(status) && status->state != MSK_HOST_DOWN) {
            self->storage_reports = msk_store_read_storage_reports(db, false, error);
            return self->storage_reports != NULL && add_storage_users(db, self, error);
        }
    }
    return true;
}

static bool
read_devices(MskDb *db, MskHostOverview *self, GError **error)
{
    for (unsigned i = 0; i < self->troubled->len; i++) {
        const MskHostRecord *status = g_ptr_array_index(self->troubled, i);

        if (g_strcmp0(status->waits_for, MSK_WAITS_WHILE_ISOLATED) == 0 ||
            status->state == MSK_HOST_DOWN) {
            self->devices = msk_store_read_devices_at(db, MSK_WAITS_WHILE_ISOLATED, error);
            return self->devices != NULL;
        }
    }
    return true;
}

static gboolean
has_waiting_instance([[maybe_unused]] void *uuid, void *count, [[maybe_unused]] void *data)
{
    return ((const MskDownCount *) count)->counts[MSK_DOWN_WAITING] > 0;
}

static bool
read_starts(MskDb *db, MskHostOverview *self, GError **error)
{
    bool is_needed = g_hash_table_find(self->down, has_waiting_instance, NULL) != NULL;

    for (unsigned i = 0; i < self->troubled->len && !is_needed; i++) {
        is_needed =
            ((const MskHostRecord *) self->troubled->pdata[i])->state == MSK_HOST_EVACUATING;
    }
    self->starts = is_needed ? msk_store_read_open_starts(db, error) : NULL;
    return !is_needed || self->starts != NULL;
}

GPtrArray *
msk_overview_start_waits(const MskHostOverview *self, const char *host_uuid)
{
    GPtrArray *waits = g_ptr_array_new();

    for (unsigned i = 0; self->starts != NULL && i < self->starts->len; i++) {
        MskStartEntry *entry = g_ptr_array_index(self->starts, i);

        if (entry->waits_for != NULL &&
            (host_uuid == NULL || g_str_equal(entry->host_uuid, host_uuid))) {
            g_ptr_array_add(waits, entry);
        }
    }
    return waits;
}

static bool
read_segment_sizes(MskDb *db, MskHostOverview *self, GError **error)
{
    g_autoptr(MskDbStatement) row =
        msk_db_query(db,
                     "SELECT failover_segment_id, COUNT(*) FROM hosts WHERE deleted = 0 AND "
                     "on_maintenance = 0 GROUP BY "
                     "failover_segment_id",
                     MSK_DB_NO_ARGS, error);
    int more = row != NULL ? msk_db_step(row, error) : -1;

    self->segment_sizes = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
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
    MskRecordClock clock = {0};

    msk_host_overview_clear(self);
    bool done =
        msk_record_clock_read(db, &clock, error) &&
        (self->troubled = msk_columns_query(db, &table, TROUBLED_HOSTS, MSK_DB_NO_ARGS, error)) &&
        (self->pauses = msk_store_read_pauses(db, clock.wall.wall_us, error)) &&
        (self->turns = msk_store_read_unclaimed_turns(db, error)) &&
        (self->work = msk_store_read_open_work(db, error)) &&
        (self->down = msk_store_read_down_counts(db, error)) &&
        read_storage_reports(db, self, error) && read_starts(db, self, error) &&
        read_devices(db, self, error);

    self->now = clock.now;
    self->wall = clock.wall;
    return done ? MSK_STORE_DONE : MSK_STORE_FAILED;
}

static MskStoreResult
sized_overview_work(MskDb *db, void *data, GError **error)
{
    return overview_work(db, data, error) == MSK_STORE_DONE && read_segment_sizes(db, data, error)
               ? MSK_STORE_DONE
               : MSK_STORE_FAILED;
}

static MskStoreResult
read_overview(MskStore *self, MskStoreWork work, MskHostOverview *ret, GError **error)
{
    g_auto(MskHostOverview) overview = {0};
    MskStoreResult result = msk_store_read(self, work, &overview, error);

    if (result == MSK_STORE_DONE) {
        overview.of_observer = msk_store_is_observers(self);
        *ret = overview;
        overview = (MskHostOverview){0};
    }
    return result;
}

MskStoreResult
msk_store_host_overview(MskStore *self, MskHostOverview *ret, GError **error)
{
    return read_overview(self, overview_work, ret, error);
}

MskStoreResult
msk_store_host_overview_with_sizes(MskStore *self, MskHostOverview *ret, GError **error)
{
    return read_overview(self, sized_overview_work, ret, error);
}

/* A host that is not watched is in service or on maintenance, as its flag says. */
static MskStoreResult
count_work(MskDb *db, void *data, GError **error)
{
    int64_t *counts = data;
    g_autoptr(GPtrArray) troubled =
        msk_columns_query(db, &table, TROUBLED_HOSTS, MSK_DB_NO_ARGS, error);
    g_autoptr(MskDbStatement) row =
        troubled != NULL ? msk_db_query(db,
                                        "SELECT on_maintenance, COUNT(*) FROM hosts WHERE "
                                        "deleted = 0 GROUP BY on_maintenance",
                                        MSK_DB_NO_ARGS, error)
                         : NULL;
    int more = row != NULL ? msk_db_step(row, error) : -1;

    memset(counts, 0, MSK_N_HOST_STATES * sizeof *counts);
    for (; more == 1; more = msk_db_step(row, error)) {
        counts[msk_db_int(row, 0) != 0 ? MSK_HOST_MAINTENANCE : MSK_HOST_IN_SERVICE] +=
            msk_db_int(row, 1);
    }
    for (unsigned i = 0; more == 0 && i < troubled->len; i++) {
        const MskHostRecord *record = g_ptr_array_index(troubled, i);

        counts[record->host->on_maintenance ? MSK_HOST_MAINTENANCE : MSK_HOST_IN_SERVICE]--;
        counts[msk_host_record_shown_state(record)]++;
    }
    return more == 0 ? MSK_STORE_DONE : MSK_STORE_FAILED;
}

MskStoreResult
msk_store_host_counts(MskStore *self, int64_t ret[MSK_N_HOST_STATES], GError **error)
{
    return msk_store_read(self, count_work, ret, error);
}

/* ---- writing ----------------------------------------------------------------------------- */

static Row
row_of(const MskHostRecord *self)
{
    return (Row){
        .record = *self,
        .host_uuid = self->host->uuid,
        .state = msk_host_state_name(self->state),
        .state_if_alive = msk_host_state_name(self->state_if_alive),
        .release_state = self->wish.is_released          ? "granted"
                         : !self->evidence.is_in_storm   ? "none"
                         : self->evidence.is_in_majority ? "majority"
                                                         : "required",
        .fence_wish = fence_wish_names[self->wish.fence],
        .shown_maintenance = self->host->on_maintenance,
        .is_watched = !msk_host_record_is_at_rest(self) || msk_host_record_has_storage_work(self) ||
                      self->power.victim != NULL || self->uplink.dead != NULL,
    };
}

bool
msk_store_write_host_record(MskDb *db, const MskHostRecord *before, const MskHostRecord *self,
                            GError **error)
{
    const Row stored = row_of(before);
    const Row row = row_of(self);

    return (!self->is_outdated && msk_columns_are_equal(&table, &stored, &row)) ||
           msk_columns_replace(db, &table, &row, error);
}
