/* SPDX-License-Identifier: Apache-2.0 */
#include "store/claim_rows.h"
#include "store/claims.h"
#include "store/failed_hosts.h"
#include "store/rows.h"
#include "store/store_private.h"
#include "store/vmove_rows.h"

/* vmove_rows: the table vmoves: each server that is evacuated from a failed host. The API shows it,
 * and the engine that evacuates them writes it. What another engine needs to go on with an
 * evacuation is in masakari_c_moves, beside it. */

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

/* ---- for the API ------------------------------------------------------------------------- */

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

/* ---- for the engine ---------------------------------------------------------------------- */

void
msk_stored_move_free(MskStoredMove *self)
{
    if (self != NULL) {
        msk_vmove_free(self->vmove);
        g_free(self->state);
        g_free(self);
    }
}

typedef struct {
    const MskClaimRef *ref;
    const GPtrArray *moves;
    const char *claim_state;
} Save;

static bool
save_vmove(MskDb *db, const char *notification_uuid, const MskVmove *vmove, GError **error)
{
    int64_t one = 0;
    int known = msk_db_number(db, "SELECT 1 FROM vmoves WHERE uuid = ?",
                              MSK_DB_ARGS(MSK_DB_T(vmove->uuid)), &one, error);
    g_autofree char *now = known >= 0 ? msk_store_now_text(db, error) : NULL;
    g_autofree char *start = msk_db_format_time(vmove->start_time_us);
    g_autofree char *end = msk_db_format_time(vmove->end_time_us);
    const char *sql =
        known == 0
            ? "INSERT INTO vmoves (created_at, instance_uuid, instance_name, source_host, "
              "dest_host, start_time, end_time, type, status, message, uuid, notification_uuid, "
              "deleted) VALUES (?, ?, ?, ?, ?, ?, ?, 'evacuation', ?, ?, ?, ?, 0)"
            : "UPDATE vmoves SET updated_at = ?, instance_uuid = ?, instance_name = ?, "
              "source_host = ?, dest_host = ?, start_time = ?, end_time = ?, type = 'evacuation', "
              "status = ?, message = ? WHERE uuid = ? AND notification_uuid = ? AND deleted = 0";

    return now != NULL &&
           msk_db_run(db, sql,
                      MSK_DB_ARGS(MSK_DB_T(now), MSK_DB_T(vmove->instance_uuid),
                                  MSK_DB_T(vmove->instance_name), MSK_DB_T(vmove->source_host),
                                  MSK_DB_T(vmove->dest_host), MSK_DB_T(start), MSK_DB_T(end),
                                  MSK_DB_T(vmove->status), MSK_DB_T(vmove->message),
                                  MSK_DB_T(vmove->uuid), MSK_DB_T(notification_uuid)),
                      NULL, error);
}

static bool
save_state(MskDb *db, const char *vmove_uuid, const char *state, GError **error)
{
    return msk_db_run(db, "DELETE FROM masakari_c_moves WHERE vmove_uuid = ?",
                      MSK_DB_ARGS(MSK_DB_T(vmove_uuid)), NULL, error) &&
           msk_db_run(db, "INSERT INTO masakari_c_moves (vmove_uuid, state) VALUES (?, ?)",
                      MSK_DB_ARGS(MSK_DB_T(vmove_uuid), MSK_DB_T(state)), NULL, error);
}

static MskStoreResult
save_work(MskDb *db, void *data, GError **error)
{
    const Save *save = data;
    const char *notification_uuid = save->ref->notification_uuid;
    MskStoreResult result = msk_store_check_claim(db, save->ref, error);

    for (unsigned i = 0; result == MSK_STORE_DONE && i < save->moves->len; i++) {
        const MskStoredMove *move = g_ptr_array_index(save->moves, i);

        if (!save_vmove(db, notification_uuid, move->vmove, error) ||
            (move->state != NULL && !save_state(db, move->vmove->uuid, move->state, error))) {
            result = MSK_STORE_FAILED;
        }
    }
    if (result == MSK_STORE_DONE && save->claim_state != NULL &&
        !msk_claim_set(db, notification_uuid, "saved_state", save->claim_state, error)) {
        result = MSK_STORE_FAILED;
    }
    return result;
}

MskStoreResult
msk_store_moves_save(MskStore *self, const MskClaimRef *ref, GPtrArray *moves,
                     const char *claim_state, GError **error)
{
    Save save = {.ref = ref, .moves = moves, .claim_state = claim_state};

    return msk_store_write(self, save_work, &save, error);
}

typedef struct {
    const char *where; /* (static) with one value */
    const char *value;
    GPtrArray *moves;
} List;

static void *
read_move(MskDbStatement *row)
{
    MskStoredMove *self = g_new0(MskStoredMove, 1);

    self->vmove = read_vmove(row);
    self->state = msk_db_dup(row, 16);
    return self;
}

static void
free_move(void *data)
{
    msk_stored_move_free(data);
}

static MskStoreResult
list_work(MskDb *db, void *data, GError **error)
{
    List *list = data;
    int64_t now_us = 0;

    if (!db->driver->now_us(db, &now_us, error)) {
        return MSK_STORE_FAILED;
    }
    g_clear_pointer(&list->moves, g_ptr_array_unref);
    g_autofree char *sql = g_strconcat(
        SELECT
        ", m.state FROM vmoves t LEFT JOIN masakari_c_moves m ON m.vmove_uuid = t.uuid WHERE ",
        list->where, " AND t.deleted = 0 ORDER BY t.id", NULL);

    list->moves =
        msk_rows_read(db, sql, MSK_DB_ARGS(MSK_DB_T(list->value)), read_move, free_move, error);
    for (unsigned i = 0; list->moves != NULL && i < list->moves->len; i++) {
        MskStoredMove *move = g_ptr_array_index(list->moves, i);
        const MskRowMeta *meta = &move->vmove->meta;

        move->age_us =
            now_us - (meta->updated_at_us != 0 ? meta->updated_at_us : meta->created_at_us);
    }
    return list->moves != NULL ? MSK_STORE_DONE : MSK_STORE_FAILED;
}

MskStoreResult
msk_store_moves_list(MskStore *self, const char *notification_uuid, GPtrArray **ret, GError **error)
{
    List list = {.where = "t.notification_uuid = ?", .value = notification_uuid};
    MskStoreResult result = msk_store_read(self, list_work, &list, error);

    return msk_rows_hand_over_list(result, ret, list.moves);
}

MskStoreResult
msk_store_moves_list_unfinished(MskStore *self, const char *source_host, GPtrArray **ret,
                                GError **error)
{
    List list = {.where = "t.source_host = ? AND t.status IN ('ongoing', 'failed')",
                 .value = source_host};
    MskStoreResult result = msk_store_read(self, list_work, &list, error);

    return msk_rows_hand_over_list(result, ret, list.moves);
}
