/* SPDX-License-Identifier: Apache-2.0 */
#include "store/db/store_private.h"
#include "store/tables/notification_rows.h"
#include "store/tables/rows.h"

/* notification_rows: reads the table notifications. notification_create.c adds its rows,
 * claim_rows.c ends them, and notification_end.c those that no recovery ends. */

static const MskColumn columns[] = {
    {"notification_uuid", MSK_COLUMN_TEXT},
    {"generated_time", MSK_COLUMN_TIME},
    {"source_host_uuid", MSK_COLUMN_TEXT},
    {"type", MSK_COLUMN_TEXT},
    {"payload", MSK_COLUMN_TEXT},
    {"status", MSK_COLUMN_STATUS},
    {"failover_segment_uuid", MSK_COLUMN_TEXT},
    {"message", MSK_COLUMN_TEXT},
};

MskNotificationStatus
msk_rows_read_status(const char *name)
{
    for (int i = 0; i < MSK_N_NOTIFICATION_STATUSES; i++) {
        if (g_strcmp0(name, msk_notification_status_name((MskNotificationStatus) i)) == 0) {
            return (MskNotificationStatus) i;
        }
    }
    /* The column has no other values. If another program wrote one, no engine may act on the row.
     */
    return MSK_NOTIFICATION_FAILED;
}

static void *
read_notification(MskDbStatement *row)
{
    MskNotification *self = g_new0(MskNotification, 1);

    msk_rows_read_meta(row, 0, &self->meta);
    self->uuid = msk_db_dup(row, 5);
    self->generated_time_us = msk_db_time(row, 6);
    self->source_host_uuid = msk_db_dup(row, 7);
    self->type = msk_db_dup(row, 8);
    self->payload = msk_db_dup(row, 9);
    self->status = msk_rows_read_status(msk_db_text(row, 10));
    self->failover_segment_uuid = msk_db_dup(row, 11);
    self->message = msk_db_dup(row, 12);
    return self;
}

static void
free_notification(void *data)
{
    msk_notification_free(data);
}

static void
filter_statuses(MskListQuery *query, unsigned statuses)
{
    /* Most of the history has finished, and is found sooner in the order of the list. */
    const char *separator = (statuses & MSK_STATUS_BIT(MSK_NOTIFICATION_FINISHED)) != 0
                                ? " AND " MSK_DB_UNINDEXED("t.status") " IN ("
                                : " AND t.status IN (";

    for (int i = 0; i < MSK_N_NOTIFICATION_STATUSES; i++) {
        if (statuses & MSK_STATUS_BIT(i)) {
            g_string_append_printf(query->sql, "%s?", separator);
            msk_list_query_bind(query,
                                MSK_DB_T(msk_notification_status_name((MskNotificationStatus) i)));
            separator = ", ";
        }
    }
    g_string_append(query->sql, statuses != 0 ? ")" : "");
}

static void
filter_notifications(MskListQuery *query, MskDb *db, const void *data)
{
    const MskNotificationFilter *filter = data;

    msk_list_query_where_uuid(query, "source_host_uuid", filter->source_host_uuid);
    msk_list_query_where_uuid(query, "failover_segment_uuid", filter->failover_segment_uuid);
    msk_list_query_where_text(query, db, "type", filter->type);
    filter_statuses(query, filter->statuses);
    if (filter->generated_since_us != 0) {
        g_string_append(query->sql, " AND t.generated_time >= ?");
        msk_list_query_bind_owned(
            query, msk_db_format_moment(filter->generated_since_us + MSK_ROWS_SECOND_US));
    }
}

const MskTable msk_notifications_table = {
    .name = "notifications",
    .select = "SELECT " MSK_SELECT_META
              "t.notification_uuid, t.generated_time, t.source_host_uuid, t.type, t.payload, "
              "t.status, t.failover_segment_uuid, t.message FROM notifications t",
    .columns = columns,
    .n_columns = G_N_ELEMENTS(columns),
    .uuid_column = "notification_uuid",
    .order_index = "masakari_c_notifications_created_idx",
    .read = read_notification,
    .free_row = free_notification,
    .filter = filter_notifications,
};

MskStoreResult
msk_store_read_notification(MskDb *db, const char *uuid, MskNotification **ret, GError **error)
{
    const MskRowKey key = {.uuid = uuid};

    return msk_rows_find(db, &msk_notifications_table, &key, ret, error);
}

MskStoreResult
msk_store_notification_get(MskStore *self, const char *uuid, MskNotification **ret, GError **error)
{
    const MskRowKey key = {.uuid = uuid};

    return msk_rows_get(self, &msk_notifications_table, &key, ret, error);
}

MskStoreResult
msk_store_notification_list(MskStore *self, const MskNotificationFilter *filter,
                            const MskPage *page, GPtrArray **ret, GError **error)
{
    const MskNotificationFilter any = {.statuses = 0};

    return msk_rows_list(self, &msk_notifications_table, filter != NULL ? filter : &any, page, ret,
                         error);
}
