/* SPDX-License-Identifier: Apache-2.0 */
#include "store/records/instance_records.h"

#include <string.h>

#include "store/db/store_private.h"
#include "store/tables/rows.h"

#define SELECT                                                                                     \
    "SELECT d.instance_uuid, d.host_uuid, d.state, d.need, d.since, d.failed_at, d.reason, "       \
    "d.notification_uuid, n.status, c.retry_at FROM masakari_c_down_instances d LEFT JOIN "        \
    "notifications n ON n.notification_uuid = d.notification_uuid LEFT JOIN masakari_c_claims c "  \
    "ON c.notification_uuid = n.notification_uuid"
#define IS_UNCHANGED " WHERE host_uuid = ? AND instance_uuid = ? AND state = ? AND since = ?"

static const char *const state_names[] = {
    [MSK_DOWN_HOST_STOPPING] = "host_stopping",
    [MSK_DOWN_STORAGE_FAILED] = "storage_failed",
    [MSK_DOWN_WAITING] = "waiting",
    [MSK_DOWN_RECOVERING] = "recovering",
};

static const char *const need_names[] = {
    [MSK_NEED_RESUME] = "resume",
    [MSK_NEED_RESTART_AFTER_ERRORS] = "restart_after_errors",
    [MSK_NEED_RESTART_AFTER_CRASH] = "restart_after_crash",
    [MSK_NEED_START_AFTER_BOOT] = "start_after_boot",
    [MSK_NEED_AUTOSTART] = "autostart",
};

static const struct {
    MskDownState state;
    MskDownNeed need;
    bool ends_outage;  /* otherwise an instance whose storage has failed stays in that state */
    bool needs_outage; /* it changes no other instance */
} notices[] = {
    [MSK_NOTICE_HOST_STOPPING] = {MSK_DOWN_HOST_STOPPING, MSK_NEED_START_AFTER_BOOT, false, false},
    [MSK_NOTICE_HOST_BOOTED] = {MSK_DOWN_WAITING, MSK_NEED_START_AFTER_BOOT, false, false},
    [MSK_NOTICE_AUTOSTART_DUE] = {MSK_DOWN_WAITING, MSK_NEED_AUTOSTART, false, false},
    [MSK_NOTICE_STORAGE_FAILED] = {MSK_DOWN_STORAGE_FAILED, MSK_NEED_RESUME, false, false},
    [MSK_NOTICE_STORAGE_RESTORED] = {MSK_DOWN_WAITING, MSK_NEED_RESUME, true, false},
    [MSK_NOTICE_HAD_IO_ERRORS] = {MSK_DOWN_WAITING, MSK_NEED_RESTART_AFTER_ERRORS, true, true},
    [MSK_NOTICE_HAD_IO_ERRORS_BEFORE] = {MSK_DOWN_STORAGE_FAILED, MSK_NEED_RESTART_AFTER_ERRORS,
                                         false, true},
    [MSK_NOTICE_CRASHED] = {MSK_DOWN_STORAGE_FAILED, MSK_NEED_RESTART_AFTER_CRASH, false, true},
};

void
msk_instance_record_free(MskInstanceRecord *self)
{
    if (self != NULL) {
        g_free(self->uuid);
        g_free(self->host_uuid);
        g_free(self->reason);
        g_free(self->notification_uuid);
        g_free(self);
    }
}

const char *
msk_down_state_name(MskDownState state)
{
    return state_names[state];
}

const char *
msk_down_describe(const MskInstanceRecord *self)
{
    static const char *const texts[] = {
        [MSK_DOWN_HOST_STOPPING] = "its host is shutting down; it is started when the host is back",
        [MSK_DOWN_STORAGE_FAILED] = ("its storage has failed; it is resumed or restarted when the "
                                     "storage works again"),
        [MSK_DOWN_WAITING] = "it waits for its turn",
        [MSK_DOWN_RECOVERING] = "it is being recovered",
    };

    return self->reason != NULL ? self->reason : texts[self->state];
}

const MskInstanceRecord *
msk_down_find(const GPtrArray *rows, const char *uuid)
{
    for (unsigned i = 0; i < rows->len; i++) {
        const MskInstanceRecord *row = g_ptr_array_index(rows, i);

        if (g_ascii_strcasecmp(row->uuid, uuid) == 0) {
            return row;
        }
    }
    return NULL;
}

bool
msk_down_was_lost_with_host(const MskInstanceRecord *self)
{
    return self != NULL && self->need >= MSK_NEED_START_AFTER_BOOT &&
           (self->state != MSK_DOWN_RECOVERING ||
            self->recovery_status != MSK_NOTIFICATION_FINISHED);
}

/* ---- reading ----------------------------------------------------------------------------- */

static void *
read_row(MskDbStatement *row)
{
    MskInstanceRecord *self = g_new0(MskInstanceRecord, 1);
    const char *status = msk_db_text(row, 8);

    self->recovery_status =
        status != NULL ? msk_rows_read_status(status) : MSK_NOTIFICATION_FINISHED;
    self->is_retried =
        self->recovery_status == MSK_NOTIFICATION_ERROR ||
        (self->recovery_status == MSK_NOTIFICATION_FAILED && msk_db_int(row, 9) != 0);
    self->uuid = msk_db_dup(row, 0);
    self->host_uuid = msk_db_dup(row, 1);
    self->state = (MskDownState) MSK_ROWS_INDEX(state_names, msk_db_text(row, 2));
    self->need = (MskDownNeed) MSK_ROWS_INDEX(need_names, msk_db_text(row, 3));
    self->since_us = msk_db_int(row, 4);
    self->failed_us = msk_db_int(row, 5);
    self->reason = msk_db_dup(row, 6);
    self->notification_uuid = msk_rows_dup_key(row, 7);
    return self;
}

static GPtrArray *
read_rows(MskDb *db, const char *sql, const MskDbValue *values, size_t n_values, GError **error)
{
    return msk_rows_read(db, sql, values, n_values, read_row,
                         (GDestroyNotify) msk_instance_record_free, error);
}

typedef struct {
    const char *host_uuid; /* (nullable) */
    GPtrArray *rows;
} List;

static MskStoreResult
list_work(MskDb *db, void *data, GError **error)
{
    List *list = data;

    g_clear_pointer(&list->rows, g_ptr_array_unref);
    list->rows = list->host_uuid != NULL ? read_rows(db, SELECT " WHERE d.host_uuid = ?",
                                                     MSK_DB_ARGS(MSK_DB_T(list->host_uuid)), error)
                                         : read_rows(db, SELECT, MSK_DB_NO_ARGS, error);
    return list->rows != NULL ? MSK_STORE_DONE : MSK_STORE_FAILED;
}

MskStoreResult
msk_store_down_list(MskStore *self, const char *host_uuid, GPtrArray **ret, GError **error)
{
    List list = {.host_uuid = host_uuid};
    MskStoreResult result = msk_store_look(self, list_work, &list, error);

    return msk_rows_hand_over_list(result, ret, list.rows);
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
    g_autoptr(MskDbStatement) row = msk_db_query(
        db,
        "SELECT h.uuid, h.failover_segment_id, d.state, COUNT(*) FROM masakari_c_down_instances d "
        "CROSS JOIN hosts h ON h.uuid = d.host_uuid WHERE h.deleted = 0 GROUP BY h.uuid, "
        "h.failover_segment_id, d.state",
        MSK_DB_NO_ARGS, error);
    int more = row != NULL ? msk_db_step(row, error) : -1;

    for (; more == 1; more = msk_db_step(row, error)) {
        MskDownCount *count = g_hash_table_lookup(hosts, msk_db_text(row, 0));

        if (count == NULL) {
            count = g_new0(MskDownCount, 1);
            count->host_uuid = msk_db_dup(row, 0);
            count->segment_uuid = msk_db_dup(row, 1);
            (void) g_hash_table_insert(hosts, count->host_uuid, count);
        }
        count->counts[MSK_ROWS_INDEX(state_names, msk_db_text(row, 2))] +=
            (unsigned) msk_db_int(row, 3);
    }
    return more == 0 ? g_steal_pointer(&hosts) : NULL;
}

/* ---- writing ----------------------------------------------------------------------------- */

typedef struct {
    const MskClaimRef *ref;
    MskStoreWork write;
    const char *host_uuid;
    const char *uuid;
    MskDownNotice notice;
    int64_t time_us;
    const MskInstanceRecord *row;
    const char *text;
    const MskEvent *event;
    int64_t now_us;
} Change;

static MskStoreResult
change_work(MskDb *db, void *data, GError **error)
{
    Change *change = data;
    MskStoreResult result = msk_store_check_claim(db, change->ref, error);

    if (result != MSK_STORE_DONE) {
        return result;
    }
    return db->driver->now_us(db, &change->now_us, error) ? change->write(db, data, error)
                                                          : MSK_STORE_FAILED;
}

static MskStoreResult
write_notice(MskDb *db, void *data, GError **error)
{
    const Change *change = data;
    g_autoptr(GPtrArray) found =
        read_rows(db, SELECT " WHERE d.host_uuid = ? AND d.instance_uuid = ?",
                  MSK_DB_ARGS(MSK_DB_T(change->host_uuid), MSK_DB_T(change->uuid)), error);

    if (found == NULL) {
        return MSK_STORE_FAILED;
    }
    const MskInstanceRecord *old = found->len > 0 ? g_ptr_array_index(found, 0) : NULL;
    bool is_outage = old != NULL && old->state == MSK_DOWN_STORAGE_FAILED;
    MskInstanceRecord row = {.state = notices[change->notice].state,
                             .need = notices[change->notice].need,
                             .since_us = change->now_us,
                             .failed_us = change->time_us};

    if (notices[change->notice].needs_outage && !is_outage) {
        return MSK_STORE_NOT_FOUND;
    }
    if (is_outage && !notices[change->notice].ends_outage) {
        row.state = old->state;
        row.since_us = old->since_us;
    }
    if (old != NULL && old->state != MSK_DOWN_RECOVERING && old->need > row.need) {
        row.need = old->need;
        /* After another boot, stops before that boot are not the owner's. */
        row.failed_us = change->notice == MSK_NOTICE_HOST_BOOTED ? row.failed_us : old->failed_us;
    }
    return msk_db_run(db,
                      "REPLACE INTO masakari_c_down_instances (host_uuid, instance_uuid, state, "
                      "need, since, failed_at, notification_uuid) VALUES (?, ?, ?, ?, ?, ?, '')",
                      MSK_DB_ARGS(MSK_DB_T(change->host_uuid), MSK_DB_T(change->uuid),
                                  MSK_DB_T(state_names[row.state]), MSK_DB_T(need_names[row.need]),
                                  MSK_DB_I(row.since_us), MSK_DB_I(row.failed_us)),
                      NULL, error)
               ? MSK_STORE_DONE
               : MSK_STORE_FAILED;
}

/* The API also accepts a uuid with braces or a prefix. That names no instance of Nova or libvirt.
 */
MskStoreResult
msk_store_down_note(MskStore *self, const MskClaimRef *ref, const char *host_uuid, const char *uuid,
                    MskDownNotice notice, int64_t time_us, GError **error)
{
    g_autofree char *folded = msk_store_fold_uuid(uuid);
    Change change = {.ref = ref,
                     .write = write_notice,
                     .host_uuid = host_uuid,
                     .uuid = folded,
                     .notice = notice,
                     .time_us = time_us};

    return strlen(uuid) <= MSK_ROWS_UUID_LENGTH ? msk_store_write(self, change_work, &change, error)
                                                : MSK_STORE_NOT_FOUND;
}

static MskStoreResult
result_of_change(bool done, int64_t n_changed)
{
    return !done ? MSK_STORE_FAILED : n_changed > 0 ? MSK_STORE_DONE : MSK_STORE_IN_USE;
}

static MskStoreResult
write_release(MskDb *db, void *data, GError **error)
{
    const Change *change = data;
    const MskInstanceRecord *row = change->row;
    g_autoptr(MskHostRecord) status = NULL;
    MskStoreResult result = msk_store_read_host_record(db, row->host_uuid, &status, error);
    int64_t n_changed = 0;

    if (result != MSK_STORE_DONE || status == NULL) {
        return result;
    }
    if (msk_host_state_is_failed(status->state) || status->state == MSK_HOST_MAINTENANCE) {
        return MSK_STORE_IN_USE;
    }
    g_autofree char *notification =
        msk_store_add_instance_notification(db, status->host, change->text, row->failed_us, error);

    status->alive_us = change->now_us;
    bool done =
        notification != NULL && msk_store_write_host_record(db, status, error) &&
        msk_db_run(db,
                   "UPDATE masakari_c_down_instances SET state = 'recovering', reason = "
                   "NULL, notification_uuid = ?, since = ?" IS_UNCHANGED,
                   MSK_DB_ARGS(MSK_DB_T(notification), MSK_DB_I(change->now_us),
                               MSK_DB_T(row->host_uuid), MSK_DB_T(row->uuid),
                               MSK_DB_T(state_names[MSK_DOWN_WAITING]), MSK_DB_I(row->since_us)),
                   &n_changed, error);

    return result_of_change(done, n_changed);
}

MskStoreResult
msk_store_down_release(MskStore *self, const MskClaimRef *ref, const MskInstanceRecord *row,
                       const char *payload, GError **error)
{
    Change change = {.ref = ref, .write = write_release, .row = row, .text = payload};

    return msk_store_write(self, change_work, &change, error);
}

static MskStoreResult
write_removal(MskDb *db, void *data, GError **error)
{
    const Change *change = data;
    const MskInstanceRecord *row = change->row;
    int64_t n_changed = 0;
    bool done = msk_db_run(db, "DELETE FROM masakari_c_down_instances" IS_UNCHANGED,
                           MSK_DB_ARGS(MSK_DB_T(row->host_uuid), MSK_DB_T(row->uuid),
                                       MSK_DB_T(state_names[row->state]), MSK_DB_I(row->since_us)),
                           &n_changed, error) &&
                (change->event == NULL || msk_store_write_event(db, change->event, error));

    return result_of_change(done, n_changed);
}

MskStoreResult
msk_store_down_remove(MskStore *self, const MskClaimRef *ref, const MskInstanceRecord *row,
                      const MskEvent *event, GError **error)
{
    Change change = {.ref = ref, .write = write_removal, .row = row, .event = event};

    return msk_store_write(self, change_work, &change, error);
}

static MskStoreResult
write_reason(MskDb *db, void *data, GError **error)
{
    const Change *change = data;

    return msk_db_run(db,
                      "UPDATE masakari_c_down_instances SET reason = ? WHERE host_uuid = ? AND "
                      "state = 'waiting'",
                      MSK_DB_ARGS(MSK_DB_T(change->text), MSK_DB_T(change->host_uuid)), NULL, error)
               ? MSK_STORE_DONE
               : MSK_STORE_FAILED;
}

MskStoreResult
msk_store_down_explain(MskStore *self, const MskClaimRef *ref, const char *host_uuid,
                       const char *reason, GError **error)
{
    g_autofree char *text = reason != NULL ? msk_db_shorten(reason, MSK_DB_MAX_TEXT) : NULL;
    Change change = {.ref = ref, .write = write_reason, .host_uuid = host_uuid, .text = text};

    return msk_store_write(self, change_work, &change, error);
}
