/* SPDX-License-Identifier: Apache-2.0 */
#define LOG_NAME "masakari.engine.manager"

#include "engine/core/records.h"

#include "base/host_name.h"
#include "base/log.h"
#include "engine/core/engine_metrics.h"
#include "engine/core/versioned_events.h"
#include "engine/host/host_table.h"
#include "engine/host/liveness.h"
#include "engine/settings/time_limits.h"
#include "store/tables/host_rows.h"

void
msk_records_announce(const MskRecoveryContext *context, const MskRecordChanged *changed)
{
    if (context->hosts != NULL && (changed->instance == NULL || changed->events->len > 0 ||
                                   !msk_host_record_is_at_rest(changed->host))) {
        msk_host_table_expire(context->hosts);
    }
    for (unsigned i = 0; i < changed->events->len; i++) {
        const MskEvent *event = g_ptr_array_index(changed->events, i);
        g_autofree char *text = msk_event_text(event);

        log_info("%s", text);
        msk_engine_count_event(event);
    }
    if (changed->is_visible) {
        msk_engine_notify_host(context->events, changed->host->host);
    }
}

MskStoreResult
msk_records_change(const MskRecoveryContext *context, const MskClaimRef *ref,
                   const MskRecordScope *scope, MskRecordChanger changer, void *data,
                   MskRecordChanged *ret, GError **error)
{
    g_auto(MskRecordChanged) own = {0};
    MskRecordChanged *changed = ret != NULL ? ret : &own;
    MskStoreResult result =
        msk_store_record_change(context->store, ref, scope, changer, data, changed, error);

    if (result == MSK_STORE_DONE && !scope->is_read_only) {
        msk_records_announce(context, changed);
    }
    return result;
}

bool
msk_recovery_change_in(MskRecovery *recovery, const MskRecordScope *scope, MskRecordChanger changer,
                       void *data, MskRecordChanged *ret)
{
    MskStoreResult result = MSK_RECOVERY_RETRY(recovery, msk_records_change, recovery->context,
                                               &recovery->ref, scope, changer, data, ret);

    if (result == MSK_STORE_NOT_FOUND) {
        msk_recovery_hold(recovery, "its host was removed");
    }
    return result == MSK_STORE_DONE || result == MSK_STORE_IN_USE;
}

bool
msk_recovery_change(MskRecovery *recovery, MskRecordChanger changer, void *data,
                    MskRecordChanged *ret)
{
    const MskRecordScope scope = {.host_uuid = recovery->host->uuid,
                                  .instance_uuid = recovery->triage.instance_uuid};

    return msk_recovery_change_in(recovery, &scope, changer, data, ret);
}

bool
msk_recovery_read_instance(MskRecovery *recovery, const char *host, const char *uuid,
                           MskInstanceRecord **ret)
{
    g_autoptr(MskHost) other = NULL;
    MskStoreResult result =
        host != NULL ? MSK_RECOVERY_STORE(recovery, msk_store_host_get_by_name, host, &other)
                     : MSK_STORE_DONE;

    *ret = NULL;
    if (result != MSK_STORE_DONE) {
        return result == MSK_STORE_NOT_FOUND;
    }
    return MSK_RECOVERY_STORE(recovery, msk_store_instance_record,
                              other != NULL ? other->uuid : recovery->host->uuid, uuid,
                              ret) == MSK_STORE_DONE;
}

static bool
note_instance(MskRecordChange *change, void *data)
{
    msk_note_from_engine(change->instance, *(const MskDownNotice *) data, change->wall,
                         change->now);
    return true;
}

MskStoreResult
msk_store_note_instance(MskStore *store, const MskClaimRef *ref, const char *host_uuid,
                        const char *uuid, MskDownNotice kind, GError **error)
{
    const MskRecordScope scope = {.host_uuid = host_uuid, .instance_uuid = uuid};
    g_auto(MskRecordChanged) changed = {0};

    return msk_store_record_change(store, ref, &scope, note_instance, &kind, &changed, error);
}

/* The second attempt comes when upstream's does. */
void
msk_attempts_note_end(MskAttempts *attempts, const MskRecovery *recovery, MskRecordTime now)
{
    if (recovery->status == MSK_NOTIFICATION_IGNORED && !recovery->try_again) {
        attempts->n_failed = MAX(attempts->n_failed, 1);
        attempts->next = (MskRecordTime){0}; /* the next step holds it for as long as needed */
    } else if (++attempts->n_failed == 1 && recovery->claim->attempt == 1) {
        attempts->next = msk_time_add(now, recovery->context->settings->retry_interval_us);
    } else if (recovery->try_again) {
        int64_t pause_us = MSK_FIRST_RETRY_US << MIN(MAX(attempts->n_failed, 2) - 2, 8);

        attempts->next = msk_time_add(now, MIN(pause_us, MSK_LONGEST_RETRY_US));
    } else {
        attempts->next = MSK_NEVER_AGAIN;
    }
}

MskHostSettings
msk_records_settings(const MskRecoveryContext *context, const MskHostRecord *record)
{
    return msk_engine_settings_host(context->settings, record->host->failover_segment_id,
                                    g_get_real_time());
}

/* In a container [DEFAULT] host and the kernel's name can differ, and either may be the host's. */
bool
msk_engine_runs_on(const MskRecoveryContext *context, const MskHost *host)
{
    return context->host != NULL && (msk_host_name_equal(context->host, host->name) ||
                                     msk_host_name_equal(g_get_host_name(), host->name));
}

MskStoreResult
msk_engine_stamp_on(MskStore *store, const char *host, int64_t *ret, GError **error)
{
    g_autoptr(GPtrArray) engines = NULL;
    MskStoreResult result = msk_store_engine_list(store, &engines, error);

    *ret = 0;
    for (unsigned i = 0; engines != NULL && i < engines->len; i++) {
        const MskEngineRecord *engine = g_ptr_array_index(engines, i);

        if (engine->lease_left_ms > 0 && msk_host_name_equal(engine->host, host)) {
            *ret = MAX(*ret, engine->stamp);
        }
    }
    return result;
}

bool
msk_vouch_for_own_host(const MskRecoveryContext *context, MskHostRecord *record, MskRecordTime now)
{
    if (msk_host_is_alive(record) || !msk_engine_runs_on(context, record->host)) {
        return false;
    }
    msk_liveness_add_sign(record, MSK_SIGN_ENGINE,
                          msk_later_of(now, msk_time_add(msk_liveness_loss(record), 1)));
    return true;
}
