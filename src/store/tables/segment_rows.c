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
