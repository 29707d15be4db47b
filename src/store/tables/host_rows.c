/* SPDX-License-Identifier: Apache-2.0 */
#include "store/db/store_private.h"
#include "store/tables/host_rows.h"
#include "store/tables/rows.h"

static const MskColumn columns[] = {
    {"uuid", MSK_COLUMN_TEXT},
    {"name", MSK_COLUMN_TEXT},
    {"reserved", MSK_COLUMN_INT},
    {"type", MSK_COLUMN_TEXT},
    {"control_attributes", MSK_COLUMN_TEXT},
    {"failover_segment_id", MSK_COLUMN_TEXT},
    {"on_maintenance", MSK_COLUMN_INT},
};

void *
msk_rows_read_host(MskDbStatement *row)
{
    MskHost *self = g_new0(MskHost, 1);

    msk_rows_read_meta(row, 0, &self->meta);
    self->uuid = msk_db_dup(row, 5);
    self->name = msk_db_dup(row, 6);
    self->type = msk_db_dup(row, 7);
    self->control_attributes = msk_db_dup(row, 8);
    self->failover_segment_id = msk_db_dup(row, 9);
    self->reserved = msk_db_int(row, 10) != 0;
    self->on_maintenance = msk_db_int(row, 11) != 0;
    self->segment = msk_db_text(row, 17) != NULL ? msk_rows_read_segment(row, 12) : NULL;
    return self;
}

static void
free_host(void *data)
{
    msk_host_free(data);
}

static void
filter_hosts(MskListQuery *query, MskDb *db, const void *data)
{
    const MskHostFilter *filter = data;

    msk_list_query_where_uuid(query, "failover_segment_id", filter->failover_segment_id);
    msk_list_query_where_text(query, db, "type", filter->type);
    msk_list_query_where_flag(query, "on_maintenance", filter->on_maintenance);
    msk_list_query_where_flag(query, "reserved", filter->reserved);
}

const MskTable msk_hosts_table = {
    .name = "hosts",
    .select = "SELECT " MSK_SELECT_HOST
              " FROM hosts t LEFT JOIN failover_segments s ON s.uuid = t.failover_segment_id",
    .columns = columns,
    .n_columns = G_N_ELEMENTS(columns),
    .uuid_column = "uuid",
    .parent_column = "failover_segment_id",
    .read = msk_rows_read_host,
    .free_row = free_host,
    .filter = filter_hosts,
};

MskStoreResult
msk_store_host_get(MskStore *self, const char *segment_uuid, const char *uuid, MskHost **ret,
                   GError **error)
{
    const MskRowKey key = {.uuid = uuid, .parent_uuid = segment_uuid};

    return msk_rows_get(self, &msk_hosts_table, &key, ret, error);
}

MskStoreResult
msk_store_host_get_by_name(MskStore *self, const char *name, MskHost **ret, GError **error)
{
    const MskRowKey key = {.name = name};

    return msk_rows_get(self, &msk_hosts_table, &key, ret, error);
}

MskStoreResult
msk_store_host_list(MskStore *self, const MskHostFilter *filter, const MskPage *page,
                    GPtrArray **ret, GError **error)
{
    const MskHostFilter any = MSK_HOST_FILTER_ANY;

    return msk_rows_list(self, &msk_hosts_table, filter != NULL ? filter : &any, page, ret, error);
}

static void *
read_name(MskDbStatement *row)
{
    MskHostName *self = g_new0(MskHostName, 1);

    self->name = msk_db_dup(row, 0);
    self->segment_uuid = msk_db_dup(row, 1);
    return self;
}

static void
free_name(void *data)
{
    MskHostName *self = data;

    g_free(self->name);
    g_free(self->segment_uuid);
    g_free(self);
}

static MskStoreResult
names_work(MskDb *db, void *data, GError **error)
{
    GPtrArray **found = data;

    g_clear_pointer(found, g_ptr_array_unref);
    *found = msk_rows_read(
        db, "SELECT name, failover_segment_id FROM hosts WHERE deleted = 0 ORDER BY id",
        MSK_DB_NO_ARGS, read_name, free_name, error);
    return *found != NULL ? MSK_STORE_DONE : MSK_STORE_FAILED;
}

MskStoreResult
msk_store_host_names(MskStore *self, GPtrArray **ret, GError **error)
{
    GPtrArray *found = NULL;
    MskStoreResult result = msk_store_look(self, names_work, &found, error);

    return msk_rows_hand_over_list(result, ret, found);
}
