/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/host_update.h"

#include "engine/host/host_table.h"

bool
msk_host_update(MskRecovery *recovery, MskHostChanger changer, void *data, MskHostRecord **ret)
{
    g_auto(MskHostChanged) changed = {0};
    MskStoreResult result = MSK_RECOVERY_STORE(recovery, msk_store_host_change, &recovery->ref,
                                               recovery->host->uuid, changer, data, &changed);

    if (result == MSK_STORE_NOT_FOUND) {
        return msk_recovery_end(recovery, MSK_NOTIFICATION_FAILED, true, "its host was removed",
                                g_strdup("The host of this notification does not exist."));
    }
    if (changed.status == NULL) {
        return false;
    }
    if (result == MSK_STORE_DONE) {
        msk_host_table_expire(recovery->context->hosts);
        msk_host_announce(recovery->context, &changed);
    }
    if (ret != NULL) {
        *ret = g_steal_pointer(&changed.status);
    }
    return true;
}

typedef struct {
    MskHostInput input;
    const char *cause;
} Input;

static bool
apply_input(MskHostChange *change, void *data)
{
    const Input *input = data;

    return msk_host_apply(change, input->input, input->cause);
}

bool
msk_host_input(MskRecovery *recovery, MskHostInput input, const char *cause)
{
    return msk_host_update(recovery, apply_input, &(Input){input, cause}, NULL);
}

typedef struct {
    const char *gate;
    const char *reason;
    int64_t until_us;
} Hold;

static bool
apply_hold(MskHostChange *change, void *data)
{
    const Hold *hold = data;

    msk_host_record_wait(change->status, hold->gate, hold->reason, hold->until_us);
    return true;
}

bool
msk_host_hold(MskRecovery *recovery, const char *gate, const char *reason, int64_t until_us)
{
    return msk_host_update(recovery, apply_hold, &(Hold){gate, reason, until_us}, NULL);
}

void
msk_host_adopt(MskHostRecord *status, const MskRecovery *recovery)
{
    g_free(status->notification_uuid);
    status->notification_uuid = g_strdup(recovery->claim->notification->uuid);
}
