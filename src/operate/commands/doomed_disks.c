/* SPDX-License-Identifier: Apache-2.0 */
#include "operate/commands/doomed_disks.h"

#include "base/task.h"
#include "checks/next_steps.h"
#include "engine/core/down_count.h"
#include "engine/core/host_backend.h"
#include "engine/plan/survey.h"
#include "operate/views/down_now.h"

/* This long after the failure of a host, an engine has listed its instances. */
#define LISTING_US (5 * G_TIME_SPAN_SECOND)
#define POLL_US    100000u

/* Returns: whether the engine has listed the host since its failure. */
static bool
add_stored(MskNames *names, MskStore *store, const MskHostRecord *host)
{
    g_autoptr(MskStrandedList) list = NULL;

    if (!msk_host_strands_instances(host) ||
        msk_store_stranded(store, host->host->uuid, &list, NULL) != MSK_STORE_DONE ||
        list == NULL || msk_is_later(msk_host_stranded_since(host), list->listed_at)) {
        return false;
    }
    for (unsigned i = 0; i < list->instances->len; i++) {
        const MskListedInstance *one = g_ptr_array_index(list->instances, i);

        if (one->loses_disk) {
            msk_names_add_name(names, one->name != NULL ? one->name : one->uuid);
        }
    }
    return true;
}

/* Returns: whether the query has worked. */
static bool
add_queried(MskNames *names, const MskRecoveryContext *context, const MskHost *host)
{
    MskComputeCall call = {0};
    g_autoptr(GPtrArray) instances =
        context->host_backend->instances(context, &call, host->name, NULL);

    if (instances == NULL) {
        return false;
    }
    msk_recognize_shared_disks(context->store, host->uuid, instances);
    for (unsigned i = 0; i < instances->len; i++) {
        const MskInstance *one = g_ptr_array_index(instances, i);

        if (msk_instance_loses_disk(one)) {
            msk_names_add_name(names, one->name != NULL ? one->name : one->uuid);
        }
    }
    return true;
}

/* For a caller that may not query the instances. */
static bool
wait_for_stored(MskNames *names, MskStore *store, const MskHostRecord *host)
{
    MskRecordTime now = {g_get_real_time() + host->ahead_us};
    int64_t age_us = msk_age_us(msk_host_stranded_since(host), now);
    int64_t until_us = msk_now_us() + LISTING_US - MAX(age_us, 0);

    while (!add_stored(names, store, host)) {
        if (!msk_host_strands_instances(host) || msk_now_us() >= until_us) {
            return false;
        }
        g_usleep(POLL_US);
    }
    return true;
}

char *
msk_tell_doomed_disks(MskOperation *op, const MskOperator *who, const MskHostRecord *host)
{
    g_auto(MskNames) names = {.most = MSK_MAX_NAMED_DISKS};
    bool is_listed = who == NULL ? wait_for_stored(&names, op->store, host)
                                 : add_stored(&names, op->store, host) ||
                                       add_queried(&names, who->context, host->host);

    if (!is_listed) {
        return g_strdup(" " MSK_DISKS_NOT_LISTED);
    }
    g_autofree char *loss = msk_disk_loss_text(&names, false);

    if (loss != NULL && !msk_operation_flag(op, "dry_run")) {
        msk_operation_say(op, "%s", loss);
    }
    return loss != NULL ? g_strconcat(" ", loss, NULL) : g_strdup("");
}
