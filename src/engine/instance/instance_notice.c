/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/instance/instance_notice.h"

#include "engine/instance/instance_history.h"
#include "store/records/event_rows.h"

static const struct {
    MskEventKind event;
    const char *cause; /* (nullable) its detail */
} events[] = {
    [MSK_NOTICE_NONE] = {MSK_EVENT_WAITS_FOR_STORAGE, NULL},
    [MSK_NOTICE_HOST_STOPPING] = {MSK_EVENT_LOST_WITH_HOST, "began to shut down"},
    [MSK_NOTICE_HOST_BOOTED] = {MSK_EVENT_LOST_WITH_HOST, "went down, and the host has booted"},
    [MSK_NOTICE_STORAGE_FAILED] = {MSK_EVENT_STORAGE_FAILED, NULL},
    [MSK_NOTICE_STORAGE_RESTORED] = {MSK_EVENT_STORAGE_RESTORED, NULL},
    [MSK_NOTICE_HAD_IO_ERRORS] = {MSK_EVENT_STORAGE_RESTORED, NULL},
    [MSK_NOTICE_HAD_IO_ERRORS_BEFORE] = {MSK_EVENT_WAITS_FOR_STORAGE, NULL},
    [MSK_NOTICE_CRASHED] = {MSK_EVENT_WAITS_FOR_STORAGE, NULL},
};

static MskStoreResult
store_notice(MskRecovery *recovery)
{
    return MSK_RECOVERY_STORE(recovery, msk_store_down_note, &recovery->ref, recovery->host->uuid,
                              recovery->triage.instance_uuid, recovery->triage.notice,
                              recovery->claim->notification->generated_time_us);
}

/* Such a notification has no progress, so its event is stored by itself. */
static void
end_with_event(MskRecovery *recovery, MskNotificationStatus status)
{
    MskDownNotice notice = recovery->triage.notice;
    g_autoptr(MskEvent) event = msk_event_new(
        events[notice].event, MSK_DETAILS("instance", recovery->triage.instance_uuid, "host",
                                          recovery->host->name, "cause", events[notice].cause));
    g_autofree char *text = msk_event_text(event);

    event->notification_uuid = g_strdup(recovery->claim->notification->uuid);
    event->host_uuid = g_strdup(recovery->host->uuid);
    if (MSK_RECOVERY_STORE(recovery, msk_store_event_add, event) == MSK_STORE_DONE) {
        (void) msk_recovery_end(recovery, status, false, "the instance waits",
                                g_strconcat(text, ".", NULL));
    }
}

void
msk_note_instance(MskRecovery *recovery)
{
    bool is_outdated = false;

    if (!msk_instance_has_later_notice(recovery, &is_outdated)) {
        return;
    }
    MskStoreResult result = is_outdated ? MSK_STORE_NOT_FOUND : store_notice(recovery);

    if (result == MSK_STORE_DONE) {
        end_with_event(recovery, MSK_NOTIFICATION_FINISHED);
    } else if (result == MSK_STORE_NOT_FOUND) {
        (void) msk_recovery_end(recovery, MSK_NOTIFICATION_IGNORED, false,
                                "a later notification supersedes it, or it names no instance",
                                NULL);
    }
}

bool
msk_check_storage(MskRecovery *recovery)
{
    g_autoptr(GPtrArray) rows = NULL;

    if (MSK_RECOVERY_STORE(recovery, msk_store_down_list, recovery->host->uuid, &rows) !=
            MSK_STORE_DONE ||
        rows == NULL) {
        return false;
    }
    const MskInstanceRecord *row = msk_down_find(rows, recovery->triage.instance_uuid);

    if (row == NULL || row->state != MSK_DOWN_STORAGE_FAILED) {
        return true;
    }
    bool has_failed_again = false;

    if (recovery->triage.notice == MSK_NOTICE_HAD_IO_ERRORS &&
        !msk_instance_has_later_notice(recovery, &has_failed_again)) {
        return false;
    }
    if (has_failed_again) {
        recovery->triage.notice = MSK_NOTICE_HAD_IO_ERRORS_BEFORE;
    }
    MskStoreResult result =
        recovery->triage.notice != MSK_NOTICE_NONE ? store_notice(recovery) : MSK_STORE_DONE;

    if (result == MSK_STORE_DONE) {
        end_with_event(recovery, recovery->triage.notice == MSK_NOTICE_HAD_IO_ERRORS
                                     ? MSK_NOTIFICATION_FINISHED
                                     : MSK_NOTIFICATION_IGNORED);
    }
    return result == MSK_STORE_NOT_FOUND;
}
