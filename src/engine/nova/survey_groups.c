/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/nova/survey_groups.h"

#include "base/error.h"
#include "compute/nova_client.h"
#include "engine/nova/survey_instances.h"
#include "engine/nova/survey_queries.h"

static bool
has_listed_member(const MskServerGroup *group, GHashTable *listed)
{
    for (unsigned i = 0; i < group->members->len; i++) {
        if (g_hash_table_contains(listed, g_ptr_array_index(group->members, i))) {
            return true;
        }
    }
    return false;
}

/* One that is not on a failed host. */
static void
add_other_member(MskCompute *compute, MskSurvey *survey, MskGroup *group, const char *uuid)
{
    MskComputeCall call = {.request_id = survey->call.request_id};
    g_autoptr(GError) error = NULL;
    g_autoptr(MskServer) server =
        msk_compute_get_server(compute, &call, &(MskServerRef){.uuid = uuid}, &error);

    if (server != NULL && server->host != NULL && server->vm_state != MSK_VM_DELETED) {
        msk_group_add(group, uuid, NULL, msk_survey_host(survey, server->host));
    } else if (server == NULL && error->code != MSK_ERROR_NOT_FOUND) {
        group->is_incomplete = true;
        msk_survey_add_gap(survey, "the host of a member of a server group", error);
    }
}

void
msk_nova_read_groups(MskCompute *compute, MskSurvey *survey)
{
    MskComputeCall call = {.request_id = survey->call.request_id};
    g_autoptr(GHashTable) listed = msk_nova_index_instances(survey);
    g_autoptr(GError) error = NULL;
    g_autofree void **uuids = g_hash_table_get_keys_as_array(listed, NULL);
    g_autoptr(GPtrArray) groups = msk_compute_list_server_groups(
        compute, &call, (const char *const *) uuids, msk_nova_time_left(survey->until_us), &error);

    /* Without them two members can go to one host, which then leaves one of them in error. */
    if (g_error_matches(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE) && call.retry_after_s == 0 &&
        msk_now_us() < survey->until_us) {
        g_clear_error(&error);
        groups = msk_compute_list_server_groups(compute, &call, (const char *const *) uuids,
                                                msk_nova_time_left(survey->until_us), &error);
    }
    if (groups == NULL) {
        msk_survey_add_gap(survey, "the server groups", error);
        return;
    }
    for (unsigned i = 0; i < groups->len; i++) {
        const MskServerGroup *found = g_ptr_array_index(groups, i);

        if (found->policy == MSK_GROUP_SOFT || !has_listed_member(found, listed)) {
            continue;
        }
        MskGroup *group =
            msk_survey_add_group(survey, found->name, found->policy, found->max_per_host);

        for (unsigned k = 0; k < found->members->len; k++) {
            const char *uuid = g_ptr_array_index(found->members, k);
            const MskListedInstance *member = g_hash_table_lookup(listed, uuid);

            if (member != NULL) {
                msk_group_add(group, uuid, member->instance, member->host);
            } else if (survey->until_us != 0 && msk_now_us() >= survey->until_us) {
                group->is_incomplete = true;
            } else if (survey->scope != MSK_SURVEY_ALL) {
                add_other_member(compute, survey, group, uuid);
            }
        }
    }
}
