/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/instance/instance_history.h"

#include "engine/core/time_limits.h"
#include "store/records/instance_records.h"
#include "store/tables/host_rows.h"
#include "store/tables/notification_rows.h"
#include "store/tables/page.h"
#include "store/tables/progress_rows.h"

#define LOOK_BACK_US      MSK_SECONDS(24 * 3600)
#define MAX_NOTIFICATIONS 1000 /* a boot or an outage makes several for each instance */

/* Returns: (transfer full) (nullable) (element-type MskNotification) the other notifications about
 * the instance, the newest first; NULL when the recovery was stopped. */
static GPtrArray *
list_of_instance(MskRecovery *recovery, const char *host_uuid, const char *uuid, int64_t since_us)
{
    MskNotificationFilter filter = {
        .source_host_uuid = host_uuid, .type = "VM", .generated_since_us = since_us};
    MskPage page = {.limit = MAX_NOTIFICATIONS};
    GPtrArray *all = NULL;

    MskStoreResult result =
        MSK_RECOVERY_STORE(recovery, msk_store_notification_list, &filter, &page, &all);

    if (result != MSK_STORE_DONE || all == NULL) {
        return NULL;
    }
    for (unsigned i = all->len; i > 0; i--) {
        const MskNotification *one = g_ptr_array_index(all, i - 1);

        if (g_strcmp0(one->uuid, recovery->claim->notification->uuid) == 0 ||
            !msk_notification_is_of_instance(one, uuid)) {
            g_ptr_array_remove_index(all, i - 1);
        }
    }
    return all;
}

static GPtrArray *
list_others(MskRecovery *recovery, const char *host_uuid, int64_t since_us)
{
    return list_of_instance(recovery, host_uuid, recovery->triage.instance_uuid, since_us);
}

static bool
is_about_process_end(const MskNotification *notification)
{
    g_auto(MskTriage) triage = msk_notification_triage(notification, true, true);

    return msk_notification_tells_of_stop(notification) ||
           (triage.kind == MSK_TRIAGE_RECOVER_INSTANCE && triage.incident == MSK_INCIDENT_DOWN);
}

/* Sets @ret if the recovery of @other started the instance after @since_us. */
static bool
read_restart(MskRecovery *recovery, const MskNotification *other, int64_t since_us, bool *ret)
{
    g_autoptr(GPtrArray) flows = NULL;

    MskStoreResult result =
        MSK_RECOVERY_STORE(recovery, msk_store_progress_list, other->uuid, &flows);

    for (unsigned i = 0; result == MSK_STORE_DONE && i < flows->len; i++) {
        *ret = *ret || msk_flow_started_instance_since(g_ptr_array_index(flows, i), since_us);
    }
    return result == MSK_STORE_DONE;
}

static bool
read_superseded(MskRecovery *recovery, const GPtrArray *others, bool *ret)
{
    int64_t generated_us = recovery->claim->notification->generated_time_us;

    *ret = false;
    for (unsigned i = 0; !*ret && i < others->len; i++) {
        const MskNotification *other = g_ptr_array_index(others, i);

        if (other->generated_time_us > generated_us && is_about_process_end(other)) {
            *ret = true;
        } else if (other->status == MSK_NOTIFICATION_FINISHED &&
                   other->meta.updated_at_us + MSK_CLOCK_SKEW_US > generated_us &&
                   !read_restart(recovery, other, generated_us, ret)) {
            return false;
        }
    }
    return true;
}

static unsigned
count_restarts(const MskNotification *present, const GPtrArray *others)
{
    int64_t next_us = present->meta.created_at_us;
    unsigned n = 0;

    for (unsigned i = 0; i < others->len; i++) {
        const MskNotification *other = g_ptr_array_index(others, i);
        g_auto(MskTriage) triage = msk_notification_triage(other, true, true);

        if (other->status != MSK_NOTIFICATION_FINISHED ||
            triage.kind != MSK_TRIAGE_RECOVER_INSTANCE) {
            continue;
        }
        if (next_us - other->meta.updated_at_us > MSK_CRASH_LOOP_US) {
            break;
        }
        n++;
        next_us = other->meta.created_at_us;
    }
    return n;
}

bool
msk_instance_history_read(MskRecovery *recovery, MskInstanceHistory *ret)
{
    const MskNotification *present = recovery->claim->notification;
    g_autoptr(GPtrArray) others =
        list_others(recovery, present->source_host_uuid, present->generated_time_us - LOOK_BACK_US);

    if (others == NULL) {
        return false;
    }
    ret->n_restarts = count_restarts(present, others);
    return read_superseded(recovery, others, &ret->superseded);
}

bool
msk_instance_was_shut_down(MskRecovery *recovery, const char *host, int64_t since_us, bool *ret)
{
    g_autoptr(MskHost) row = NULL;

    *ret = false;
    MskStoreResult result = MSK_RECOVERY_STORE(recovery, msk_store_host_get_by_name, host, &row);

    if (result != MSK_STORE_DONE || row == NULL) {
        return result == MSK_STORE_NOT_FOUND; /* a host outside the segments sends nothing */
    }
    g_autoptr(GPtrArray) others = list_others(recovery, row->uuid, since_us);

    for (unsigned i = 0; others != NULL && i < others->len; i++) {
        const MskNotification *other = g_ptr_array_index(others, i);

        *ret =
            *ret || (other->generated_time_us > since_us && msk_notification_tells_of_stop(other));
    }
    return others != NULL;
}

bool
msk_instance_find_death(MskRecovery *recovery, const char *host, const char *uuid, int64_t since_us,
                        int64_t *ret_us)
{
    g_autoptr(MskHost) row = NULL;

    *ret_us = 0;
    MskStoreResult result = MSK_RECOVERY_STORE(recovery, msk_store_host_get_by_name, host, &row);

    if (result != MSK_STORE_DONE || row == NULL) {
        return result == MSK_STORE_NOT_FOUND;
    }
    g_autoptr(GPtrArray) all = list_of_instance(recovery, row->uuid, uuid, since_us);

    for (unsigned i = 0; all != NULL && i < all->len; i++) {
        const MskNotification *one = g_ptr_array_index(all, i);

        if (msk_notification_tells_of_death(one)) {
            *ret_us = one->meta.created_at_us; /* the last one is the oldest */
        }
    }
    return all != NULL;
}

bool
msk_instance_has_lost_storage(MskRecovery *recovery, const char *host, bool *ret)
{
    g_autoptr(MskHost) row = NULL;
    g_autoptr(GPtrArray) down = NULL;

    *ret = false;
    MskStoreResult result = MSK_RECOVERY_STORE(recovery, msk_store_host_get_by_name, host, &row);

    if (result != MSK_STORE_DONE || row == NULL) {
        return result == MSK_STORE_NOT_FOUND;
    }
    if (MSK_RECOVERY_STORE(recovery, msk_store_down_list, row->uuid, &down) != MSK_STORE_DONE ||
        down == NULL) {
        return false;
    }
    const MskInstanceRecord *instance = msk_down_find(down, recovery->triage.instance_uuid);

    *ret = instance != NULL && instance->state == MSK_DOWN_STORAGE_FAILED;
    return true;
}

static bool
undoes(MskDownNotice later, MskDownNotice notice)
{
    if (notice == MSK_NOTICE_STORAGE_FAILED) {
        return later == MSK_NOTICE_STORAGE_RESTORED || later == MSK_NOTICE_HAD_IO_ERRORS;
    }
    return ((notice == MSK_NOTICE_STORAGE_RESTORED || notice == MSK_NOTICE_HAD_IO_ERRORS) &&
            later == MSK_NOTICE_STORAGE_FAILED) ||
           (notice == MSK_NOTICE_HOST_STOPPING && later == MSK_NOTICE_HOST_BOOTED);
}

/* A monitor posts the notifications of one instance in their order, so the ids have that order. */
bool
msk_instance_has_later_notice(MskRecovery *recovery, bool *ret)
{
    const MskNotification *present = recovery->claim->notification;
    g_autoptr(GPtrArray) others = list_others(recovery, present->source_host_uuid,
                                              present->generated_time_us - MSK_CLOCK_SKEW_US);

    *ret = false;
    for (unsigned i = 0; others != NULL && i < others->len; i++) {
        const MskNotification *other = g_ptr_array_index(others, i);
        g_auto(MskTriage) triage = msk_notification_triage(other, true, true);

        *ret = *ret || (other->meta.id > present->meta.id &&
                        undoes(triage.notice, recovery->triage.notice));
    }
    return others != NULL;
}
