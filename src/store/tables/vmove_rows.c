/* SPDX-License-Identifier: Apache-2.0 */
#include "store/tables/vmove_rows.h"

#include "store/db/store_private.h"
#include "store/tables/rows.h"

/* The engine writes this table, see moves.h. */

static const MskColumn columns[] = {
    {"uuid", MSK_COLUMN_TEXT},          {"notification_uuid", MSK_COLUMN_TEXT},
    {"instance_uuid", MSK_COLUMN_TEXT}, {"instance_name", MSK_COLUMN_TEXT},
    {"source_host", MSK_COLUMN_TEXT},   {"dest_host", MSK_COLUMN_TEXT},
    {"start_time", MSK_COLUMN_TIME},    {"end_time", MSK_COLUMN_TIME},
    {"type", MSK_COLUMN_TEXT},          {"status", MSK_COLUMN_TEXT},
    {"message", MSK_COLUMN_TEXT},
};

#define SELECT                                                                                     \
    "SELECT " MSK_SELECT_META "t.uuid, t.notification_uuid, t.instance_uuid, t.instance_name, "    \
    "t.source_host, t.dest_host, t.start_time, t.end_time, t.type, t.status, t.message"

static void *
read_vmove(MskDbStatement *row)
{
    MskVmove *self = g_new0(MskVmove, 1);

    msk_rows_read_meta(row, 0, &self->meta);
    self->uuid = msk_db_dup(row, 5);
    self->notification_uuid = msk_db_dup(row, 6);
    self->instance_uuid = msk_db_dup(row, 7);
    self->instance_name = msk_db_dup(row, 8);
    self->source_host = msk_db_dup(row, 9);
    self->dest_host = msk_db_dup(row, 10);
    self->start_time_us = msk_db_time(row, 11);
    self->end_time_us = msk_db_time(row, 12);
    self->type = msk_db_dup(row, 13);
    self->status = msk_db_dup(row, 14);
    self->message = msk_db_dup(row, 15);
    return self;
}

static void
free_vmove(void *data)
{
    msk_vmove_free(data);
}

static void
filter_vmoves(MskListQuery *query, MskDb *db, const void *data)
{
    const MskVmoveFilter *filter = data;

    msk_list_query_where_uuid(query, "notification_uuid", filter->notification_uuid);
    msk_list_query_where_text(query, db, "type", filter->type);
    msk_list_query_where_text(query, db, "status", filter->status);
}

const MskTable msk_vmoves_table = {
    .name = "vmoves",
    .select = SELECT " FROM vmoves t",
    .columns = columns,
    .n_columns = G_N_ELEMENTS(columns),
    .uuid_column = "uuid",
    .parent_column = "notification_uuid",
    .read = read_vmove,
    .free_row = free_vmove,
    .filter = filter_vmoves,
};

MskStoreResult
msk_store_vmove_get(MskStore *self, const char *notification_uuid, const char *uuid, MskVmove **ret,
                    GError **error)
{
    const MskRowKey key = {.uuid = uuid, .parent_uuid = notification_uuid};

    return msk_rows_get(self, &msk_vmoves_table, &key, ret, error);
}

MskStoreResult
msk_store_vmove_list(MskStore *self, const MskVmoveFilter *filter, const MskPage *page,
                     GPtrArray **ret, GError **error)
{
    const MskVmoveFilter any = {.status = NULL};

    return msk_rows_list(self, &msk_vmoves_table, filter != NULL ? filter : &any, page, ret, error);
}
