/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/instance/other_reports.h"

#include "engine/instance/restart_decision.h"

#define LOOK_BACK_US (INT64_C(24) * 3600 * G_USEC_PER_SEC)
#define MAX_EARLIER  200

/* Whether what was reported to hang has died since: what runs now is another process. */
static bool
has_died_since(const MskRecovery *recovery, const MskNotification *other)
{
    g_auto(MskTriage) triage = msk_notification_triage(other, true, true);

    return recovery->triage.incident == MSK_INCIDENT_IMPAIRED &&
           other->generated_time_us > recovery->claim->notification->generated_time_us &&
           triage.kind == MSK_TRIAGE_RECOVER_INSTANCE && triage.incident == MSK_INCIDENT_DOWN;
}

/* Whether the recovery of @other started it after the present report was made. Returns: false when
 * the recovery is over. */
static bool
read_restart(MskRecovery *recovery, const MskNotification *other, MskOtherReports *ret)
{
    int64_t reported_us = recovery->claim->notification->generated_time_us;
    /* A guest that hangs looks the same however long one waits: there the clocks are trusted. */
    int64_t differ_us = recovery->triage.incident == MSK_INCIDENT_DOWN ? MSK_CLOCKS_US : 0;
    g_autoptr(GPtrArray) flows = NULL;
    g_autoptr(GError) error = NULL;
    MskStoreResult result = MSK_STORE_DONE;

    do {
        result = msk_store_progress_list(recovery->context->store, other->uuid, &flows, &error);
    } while (msk_recovery_store_again(recovery, result, &error));
    for (unsigned i = 0; result == MSK_STORE_DONE && i < flows->len; i++) {
        const MskFlowProgress *flow = g_ptr_array_index(flows, i);

        ret->restarted =
            ret->restarted || msk_flow_started_instance_since(flow, reported_us + differ_us);
        ret->may_be_restarted =
            ret->may_be_restarted || msk_flow_started_instance_since(flow, reported_us - differ_us);
    }
    return result == MSK_STORE_DONE;
}

bool
msk_other_reports_read(MskRecovery *recovery, MskOtherReports *ret)
{
    const MskNotification *report = recovery->claim->notification;
    MskNotificationFilter filter = {
        .source_host_uuid = report->source_host_uuid,
        .type = "VM",
        .generated_since_us = report->generated_time_us - LOOK_BACK_US,
    };
    MskPage page = {.limit = MAX_EARLIER};
    g_autoptr(GPtrArray) others = NULL;
    g_autoptr(GError) error = NULL;
    MskStoreResult result = MSK_STORE_DONE;
    int64_t next_us = report->meta.created_at_us; /* of the report after the present one */
    bool steady = false;

    do {
        result =
            msk_store_notification_list(recovery->context->store, &filter, &page, &others, &error);
    } while (msk_recovery_store_again(recovery, result, &error));
    /* The newest comes first. */
    for (unsigned i = 0; result == MSK_STORE_DONE && i < others->len; i++) {
        const MskNotification *other = g_ptr_array_index(others, i);

        if (g_strcmp0(other->uuid, report->uuid) == 0 ||
            !msk_notification_is_of_instance(other, recovery->triage.instance_uuid)) {
            continue;
        }
        if (other->generated_time_us > report->generated_time_us &&
            msk_notification_tells_of_stop(other)) {
            ret->stopped_since = true;
        }
        ret->restarted = ret->restarted || has_died_since(recovery, other);
        if (other->status != MSK_NOTIFICATION_FINISHED) {
            continue;
        }
        steady = steady || next_us - other->meta.updated_at_us > MSK_STEADY_US;
        ret->n_recent += steady ? 0 : 1;
        next_us = other->meta.created_at_us;
        if (other->meta.updated_at_us + MSK_CLOCKS_US > report->generated_time_us &&
            !read_restart(recovery, other, ret)) {
            return false;
        }
    }
    return result == MSK_STORE_DONE;
}
