/* SPDX-License-Identifier: Apache-2.0 */
#define LOG_NAME "masakari.policy"
#include "api/authorize.h"

#include "api/fault.h"
#include "base/log.h"

void
msk_api_log_policy(MskPolicy *policy)
{
    g_auto(GStrv) warnings = msk_policy_warnings(policy);

    for (size_t i = 0; warnings[i] != NULL; i++) {
        log_warning("%s", warnings[i]);
    }
}

static void
log_reload(MskPolicy *policy, const GError *error)
{
    if (error != NULL) {
        log_error("cannot reload the policy files; keeping the current rules: %s", error->message);
        return;
    }
    log_info("the policy rules were reloaded");
    msk_api_log_policy(policy);
}

void
msk_api_reload_policy(MskPolicy *policy)
{
    g_autoptr(GError) error = NULL;

    (void) msk_policy_reload(policy, &error); /* the error says as much */
    log_reload(policy, error);
}

bool
msk_call_may(const MskApiCall *call, const char *rule)
{
    const MskPolicyCredentials *caller = &call->caller.credentials;
    bool allowed = msk_policy_check(call->settings->policy, rule, caller);

    if (!allowed) {
        log_debug("%s refuses user %s of project %s", rule,
                  caller->user_id == NULL ? "None" : caller->user_id,
                  caller->project_id == NULL ? "None" : caller->project_id);
    }
    return allowed;
}

bool
msk_call_authorize(MskApiCall *call, const char *rule)
{
    g_autoptr(GError) error = NULL;

    if (msk_policy_refresh(call->settings->policy, &error)) {
        log_reload(call->settings->policy, error);
    }
    if (msk_call_may(call, rule)) {
        return true;
    }
    const MskToken *token = call->caller.own_token;

    if (token == NULL) {
        msk_fault(call, 403, "Policy doesn't allow %s to be performed.", rule);
    } else {
        msk_fault(call, 403,
                  "Policy doesn't allow %s to be performed. The token %s has the role %s; use one "
                  "with another --role of 'masakari-manage token create'.",
                  rule, token->name, msk_token_role_name(token->role));
    }
    return false;
}
