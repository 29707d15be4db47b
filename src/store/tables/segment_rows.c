/* SPDX-License-Identifier: Apache-2.0 */
#include "store/db/store_private.h"
#include "store/tables/rows.h"
#include "store/tables/segment_rows.h"

/* segment_rows: the table failover_segments: groups of hosts that take over for one another. */

static const MskColumn columns[] = {
    {"uuid", MSK_COLUMN_TEXT},         {"name", MSK_COLUMN_TEXT},
    {"service_type", MSK_COLUMN_TEXT}, {"description", MSK_COLUMN_TEXT},
    {"enabled", MSK_COLUMN_INT},       {"recovery_method", MSK_COLUMN_METHOD},
};

MskSegment *
msk_rows_read_segment(MskDbStatement *row, int first)
{
    MskSegment *self = g_new0(MskSegment, 1);

    msk_rows_read_meta(row, first, &self->meta);
    self->uuid = msk_db_dup(row, first + 5);
    self->name = msk_db_dup(row, first + 6);
    self->service_type = msk_db_dup(row, first + 7);
    self->description = msk_db_dup(row, first + 8);
    self->recovery_method = msk_db_dup(row, first + 9);
    self->enabled = msk_db_int(row, first + 10) != 0;
    return self;
}

static void *
read_segment(MskDbStatement *row)
{
    return msk_rows_read_segment(row, 0);
}

static void
free_segment(void *data)
{
    msk_segment_free(data);
}

static void
filter_segments(MskListQuery *query, MskDb *db, const void *data)
{
    const MskSegmentFilter *filter = data;

    msk_list_query_where_text(query, db, "recovery_method", filter->recovery_method);
    msk_list_query_where_text(query, db, "service_type", filter->service_type);
    msk_list_query_where_flag(query, "enabled", filter->enabled);
}

const MskTable msk_segments_table = {
    .name = "failover_segments",
    .select = "SELECT " MSK_SELECT_META
              "t.uuid, t.name, t.service_type, t.description, t.recovery_method, t.enabled "
              "FROM failover_segments t",
    .columns = columns,
    .n_columns = G_N_ELEMENTS(columns),
    .uuid_column = "uuid",
    .read = read_segment,
    .free_row = free_segment,
    .filter = filter_segments,
};

MskStoreResult
msk_store_segment_get(MskStore *self, const char *uuid, MskSegment **ret, GError **error)
{
    const MskRowKey key = {.uuid = uuid};

    return msk_rows_get(self, &msk_segments_table, &key, ret, error);
}

MskStoreResult
msk_store_segment_list(MskStore *self, const MskSegmentFilter *filter, const MskPage *page,
                       GPtrArray **ret, GError **error)
{
    const MskSegmentFilter any = MSK_SEGMENT_FILTER_ANY;

    return msk_rows_list(self, &msk_segments_table, filter != NULL ? filter : &any, page, ret,
                         error);
}

/* ---- create, update, delete -------------------------------------------------------------- */

typedef struct {
    MskRowKey key;
    const MskSegment *wanted;
    MskSegmentFields fields;
    MskSegment *written; /* the row as it is afterwards */
} Change;

/* The caller's struct becomes what was written. */
static MskStoreResult
hand_back(MskStoreResult result, MskSegment *segment, MskSegment *written)
{
    if (result == MSK_STORE_DONE) {
        msk_segment_clear(segment);
        *segment = *written;
        g_free(written);
    } else {
        msk_segment_free(written);
    }
    return result;
}

static MskStoreResult
create_work(MskDb *db, void *data, GError **error)
{
    Change *change = data;
    const MskSegment *wanted = change->wanted;
    g_autofree char *now = msk_store_now_text(db, error);

    if (now == NULL) {
        return MSK_STORE_FAILED;
    }
    MskStoreResult result = msk_rows_write_named(
        db, &msk_segments_table, 0, wanted->name,
        "INSERT INTO failover_segments (created_at, deleted, uuid, name, service_type, "
        "description, recovery_method, enabled) VALUES (?, 0, ?, ?, ?, ?, ?, ?)",
        MSK_DB_ARGS(MSK_DB_T(now), MSK_DB_T(change->key.uuid), MSK_DB_T(wanted->name),
                    MSK_DB_T(wanted->service_type), MSK_DB_T(wanted->description),
                    MSK_DB_T(wanted->recovery_method), MSK_DB_I(wanted->enabled)),
        error);

    return result != MSK_STORE_DONE
               ? result
               : msk_rows_find(db, &msk_segments_table, &change->key, &change->written, error);
}

MskStoreResult
msk_store_segment_create(MskStore *self, MskSegment *segment, GError **error)
{
    g_autofree char *uuid =
        segment->uuid != NULL ? msk_store_fold_uuid(segment->uuid) : g_uuid_string_random();
    Change change = {.key = {.uuid = uuid}, .wanted = segment};
    MskStoreResult result = msk_store_write(self, create_work, &change, error);

    return hand_back(result, segment, change.written);
}

int
msk_store_segment_in_use(MskDb *db, const char *segment_uuid, GError **error)
{
    int64_t one = 0;

    return msk_db_number(db,
                         "SELECT 1 FROM notifications n WHERE n.status IN ('new', 'running', "
                         "'error') AND n.deleted = 0 AND n.source_host_uuid IN (SELECT h.uuid FROM "
                         "hosts h WHERE h.failover_segment_id = ? AND h.deleted = 0) LIMIT 1",
                         MSK_DB_ARGS(MSK_DB_T(segment_uuid)), &one, error);
}

/* The segment that is to be changed: DONE, NOT_FOUND, IN_USE, FAILED. */
static MskStoreResult
find_unused(MskDb *db, const MskRowKey *key, MskSegment **ret, GError **error)
{
    MskStoreResult result = msk_rows_find(db, &msk_segments_table, key, ret, error);

    if (result != MSK_STORE_DONE) {
        return result;
    }
    int in_use = msk_store_segment_in_use(db, (*ret)->uuid, error);

    return in_use == 0 ? MSK_STORE_DONE : in_use > 0 ? MSK_STORE_IN_USE : MSK_STORE_FAILED;
}

/* Puts the wanted fields into @row. Returns: whether that changed anything. */
static bool
merge(MskSegment *row, const MskSegment *wanted, MskSegmentFields fields)
{
    bool changed = false;

    if (fields & MSK_SEGMENT_NAME) {
        msk_rows_replace_text(&row->name, wanted->name, &changed);
    }
    if (fields & MSK_SEGMENT_SERVICE_TYPE) {
        msk_rows_replace_text(&row->service_type, wanted->service_type, &changed);
    }
    if (fields & MSK_SEGMENT_DESCRIPTION) {
        msk_rows_replace_text(&row->description, wanted->description, &changed);
    }
    if (fields & MSK_SEGMENT_RECOVERY_METHOD) {
        msk_rows_replace_text(&row->recovery_method, wanted->recovery_method, &changed);
    }
    if (fields & MSK_SEGMENT_ENABLED) {
        msk_rows_replace_flag(&row->enabled, wanted->enabled, &changed);
    }
    return changed;
}

static MskStoreResult
update_work(MskDb *db, void *data, GError **error)
{
    Change *change = data;
    g_autoptr(MskSegment) row = NULL;
    MskStoreResult result = find_unused(db, &change->key, &row, error);

    if (result != MSK_STORE_DONE) {
        return result;
    }
    g_autofree char *now = msk_store_now_text(db, error);

    if (now == NULL) {
        return MSK_STORE_FAILED;
    }
    if (merge(row, change->wanted, change->fields)) {
        result = msk_rows_write_named(
            db, &msk_segments_table, row->meta.id, row->name,
            "UPDATE failover_segments SET updated_at = ?, name = ?, service_type = ?, "
            "description = ?, recovery_method = ?, enabled = ? WHERE id = ?",
            MSK_DB_ARGS(MSK_DB_T(now), MSK_DB_T(row->name), MSK_DB_T(row->service_type),
                        MSK_DB_T(row->description), MSK_DB_T(row->recovery_method),
                        MSK_DB_I(row->enabled), MSK_DB_I(row->meta.id)),
            error);
    }
    return result != MSK_STORE_DONE
               ? result
               : msk_rows_find(db, &msk_segments_table, &change->key, &change->written, error);
}

MskStoreResult
msk_store_segment_update(MskStore *self, MskSegment *segment, MskSegmentFields fields,
                         GError **error)
{
    Change change = {.key = {.uuid = segment->uuid}, .wanted = segment, .fields = fields};
    MskStoreResult result = msk_store_write(self, update_work, &change, error);

    return hand_back(result, segment, change.written);
}

static MskStoreResult
delete_work(MskDb *db, void *data, GError **error)
{
    const Change *change = data;
    g_autoptr(MskSegment) row = NULL;
    MskStoreResult result = find_unused(db, &change->key, &row, error);

    if (result != MSK_STORE_DONE) {
        return result;
    }
    g_autofree char *now = msk_store_now_text(db, error);

    return now != NULL &&
                   msk_db_run(db,
                              "UPDATE failover_segments SET deleted = id, deleted_at = ? "
                              "WHERE id = ? AND deleted = 0",
                              MSK_DB_ARGS(MSK_DB_T(now), MSK_DB_I(row->meta.id)), NULL, error) &&
                   msk_db_run(db,
                              "UPDATE hosts SET deleted = id, deleted_at = ? "
                              "WHERE failover_segment_id = ? AND deleted = 0",
                              MSK_DB_ARGS(MSK_DB_T(now), MSK_DB_T(row->uuid)), NULL, error)
               ? MSK_STORE_DONE
               : MSK_STORE_FAILED;
}

MskStoreResult
msk_store_segment_delete(MskStore *self, const char *uuid, GError **error)
{
    Change change = {.key = {.uuid = uuid}};

    return msk_store_write(self, delete_work, &change, error);
}
