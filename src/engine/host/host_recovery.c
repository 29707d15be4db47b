/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/host_recovery.h"

#include "engine/core/engine_events.h"
#include "engine/core/hooks.h"
#include "engine/nova/evacuation.h"
#include "store/failed_hosts.h"
#include "store/host_rows.h"

#define LOG_NAME "masakari.engine.manager"
#include "base/log.h"

bool
msk_host_recovery_put_on_maintenance(MskRecovery *recovery)
{
    g_autoptr(GError) error = NULL;
    MskStoreResult result = MSK_STORE_DONE;

    do {
        result = msk_store_host_failed(recovery->context->store, &recovery->ref,
                                       recovery->host->uuid, &error);
    } while (msk_recovery_store_again(recovery, result, &error));
    if (result != MSK_STORE_DONE) {
        return false;
    }
    recovery->host->on_maintenance = true;
    recovery->host->reserved = false;
    if (!recovery->claim->taken_over) {
        msk_engine_notify_host(recovery->context->events, recovery->host);
    }
    return true;
}

bool
msk_host_recovery_begin(MskRecovery *recovery)
{
    static const MskRecoveryNames names = {
        .book = "instance:evacuate",
        .flow = "instance_evacuate_engine",
        .tasks = {[MSK_HOST_TASK_DISABLE] = "DisableComputeServiceTask",
                  [MSK_HOST_TASK_PREPARE] = "PrepareHAEnabledInstancesTask",
                  [MSK_HOST_TASK_EVACUATE] = "EvacuateInstancesTask"}};
    bool reserved = msk_method_takes_reserved(msk_recovery_method(recovery->host), false);

    return msk_recovery_begin(recovery, &names, reserved ? MSK_FLOW_HOST_RH : MSK_FLOW_HOST_AUTO);
}

static json_t *
describe(const MskHost *host, const GPtrArray *evacuations)
{
    json_t *servers = json_array();

    for (unsigned i = 0; i < evacuations->len; i++) {
        const MskEvacuation *one = g_ptr_array_index(evacuations, i);

        (void) json_array_append_new(/* fails for lack of memory only */
                                     servers, json_pack("{s:s, s:s?, s:s, s:s?}", "uuid", one->uuid,
                                                        "name", one->name, "status",
                                                        msk_evacuation_status_name(one->status),
                                                        "dest_host", one->dest_host));
    }
    return json_pack("{s:{s:s}, s:{s:s, s:s?}, s:o}", "host", "name", host->name, "segment", "uuid",
                     host->failover_segment_id, "recovery_method",
                     host->segment != NULL ? host->segment->recovery_method : NULL, "instances",
                     servers);
}

bool
msk_host_recovery_run_hooks(MskRecovery *recovery, unsigned before, const GPtrArray *evacuations)
{
    g_autofree char *what = g_strdup_printf("Recovery of host '%s' failed", recovery->host->name);

    return recovery->context->settings->dry_run ||
           msk_run_hooks(recovery, before, describe(recovery->host, evacuations), what);
}

bool
msk_host_recovery_fail(MskRecovery *recovery, unsigned task, const char *reason, char *message)
{
    msk_recovery_log(recovery, task, 1.0, "%s", message);
    recovery->try_again = true;
    return msk_recovery_end(recovery, MSK_NOTIFICATION_ERROR, true, reason, message);
}

bool
msk_host_recovery_end_back(MskRecovery *recovery)
{
    return msk_recovery_end(
        recovery, MSK_NOTIFICATION_ERROR, true, "the host is in service again",
        g_strdup_printf("Host '%s' is in service, so the instances that are left there were not "
                        "evacuated. If it is dead, set its on_maintenance, and have this tried "
                        "again.",
                        recovery->host->name));
}

/* ---- where the servers go ---------------------------------------------------------------- */

MskRecoveryMethod
msk_recovery_method(const MskHost *host)
{
    static const char *const names[] = {"auto", "reserved_host", "auto_priority", "rh_priority"};
    const char *name = host->segment != NULL ? host->segment->recovery_method : NULL;

    for (unsigned i = 0; i < G_N_ELEMENTS(names); i++) {
        if (g_strcmp0(name, names[i]) == 0) {
            return (MskRecoveryMethod) i;
        }
    }
    log_warning("Host %s: recovery method '%s' is not known, the compute service chooses the hosts",
                host->name, name != NULL ? name : "");
    return MSK_METHOD_AUTO;
}

bool
msk_method_has_second_way(MskRecoveryMethod method)
{
    return method == MSK_METHOD_AUTO_PRIORITY || method == MSK_METHOD_RH_PRIORITY;
}

bool
msk_method_takes_reserved(MskRecoveryMethod method, bool second)
{
    switch (method) {
    case MSK_METHOD_AUTO:
        return false;
    case MSK_METHOD_RESERVED:
        return true;
    case MSK_METHOD_AUTO_PRIORITY:
        return second;
    case MSK_METHOD_RH_PRIORITY:
        return !second;
    }
    g_assert_not_reached();
}

static void
notify_reserved_host(const MskRecovery *recovery, const char *uuid)
{
    g_autoptr(MskHost) host = NULL;

    if (uuid != NULL && msk_event_notifier_wanted(recovery->context->events) &&
        msk_store_host_get(recovery->context->store, NULL, uuid, &host, NULL) == MSK_STORE_DONE) {
        msk_engine_notify_host(recovery->context->events, host);
    }
}

bool
msk_host_recovery_take_reserved(MskRecovery *recovery, const char *refused, char **ret)
{
    g_autofree char *taken = NULL;
    g_autoptr(GError) error = NULL;
    MskStoreResult result = MSK_STORE_DONE;

    do {
        result = msk_store_reserved_take(recovery->context->store, &recovery->ref,
                                         recovery->host->failover_segment_id, refused, ret, &taken,
                                         &error);
    } while (msk_recovery_store_again(recovery, result, &error));
    if (result != MSK_STORE_DONE) {
        return false;
    }
    notify_reserved_host(recovery, taken);
    msk_recovery_log(recovery, MSK_HOST_TASK_EVACUATE, 0.1, "Enabling reserved host: '%s'", *ret);
    return true;
}

bool
msk_host_recovery_return_reserved(MskRecovery *recovery, const char *name, const char *why)
{
    g_autofree char *returned = NULL;
    g_autoptr(GError) error = NULL;
    MskStoreResult result = MSK_STORE_DONE;

    do {
        result =
            msk_store_reserved_return(recovery->context->store, &recovery->ref, &returned, &error);
    } while (msk_recovery_store_again(recovery, result, &error));
    if (result != MSK_STORE_DONE) {
        return false;
    }
    notify_reserved_host(recovery, returned);
    msk_recovery_log(recovery, MSK_HOST_TASK_EVACUATE, 0.1,
                     "Reserved host '%s' cannot be enabled and stays reserved: %s", name, why);
    return true;
}
