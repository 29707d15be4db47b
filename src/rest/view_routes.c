/* SPDX-License-Identifier: Apache-2.0 */

/* The routes that only read. */

#include "api/authorize.h"
#include "api/policy_rules.h"
#include "rest/route.h"

static json_t *
show_caller(MskRestCall *call, GError **error)
{
    const MskCaller *caller = &call->api->caller;
    json_t *roles = json_array();
    json_t *rules = json_object();

    (void) error;
    for (const char *const *role = caller->credentials.roles; role != NULL && *role != NULL;
         role++) {
        (void) json_array_append_new(roles, msk_json_text(*role)); /* needs only memory */
    }
    for (size_t i = 0; i < msk_n_policy_rules; i++) {
        const MskPolicyDefault *rule = &msk_policy_rules[i];

        if (rule->method != NULL && g_str_has_prefix(rule->name, "masakari_c:")) {
            (void) json_object_set_new(rules, rule->name, /* as above */
                                       json_boolean(msk_call_may(call->api, rule->name)));
        }
    }
    return json_pack("{s:o, s:o, s:o, s:o, s:o, s:o}", "user", msk_json_text(caller->user_name),
                     "user_id", msk_json_text(caller->credentials.user_id), "project",
                     msk_json_text(caller->project_name), "project_id",
                     msk_json_text(caller->credentials.project_id), "roles", roles, "rules", rules);
}

const MskRestRoute msk_rest_view_routes[] = {
    {"GET", "caller", "masakari_c:caller:get", show_caller, NULL},
    {0},
};
