/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy-probe: answers questions about a policy file, for the comparison with the Python library
 * in tests/functional/api/test_policy_parity.py. Reads an array of cases, writes an array of
 * answers:
 *
 *     {"file": path, "defaults": [{"name": s, "check": s}],
 *      "questions": [[rule, {"user_id": s|null, …, "roles": [s], "is_admin": b|null}]]}
 *     {"error": s}  or  {"answers": [b], "redundant": [s]}
 */
#include "config/policy.h"

#include <string.h>

static char **
read_roles(const json_t *list)
{
    g_autoptr(GStrvBuilder) builder = g_strv_builder_new();

    for (size_t i = 0; i < json_array_size(list); i++) {
        g_strv_builder_add(builder, json_string_value(json_array_get(list, i)));
    }
    return g_strv_builder_end(builder);
}

static MskPolicyAdmin
read_admin(const json_t *value)
{
    if (!json_is_boolean(value)) {
        return MSK_POLICY_ADMIN_UNKNOWN;
    }
    return json_is_true(value) ? MSK_POLICY_ADMIN_YES : MSK_POLICY_ADMIN_NO;
}

#define TEXT(name) .name = json_string_value(json_object_get(who, #name))

static bool
ask(MskPolicy *policy, const char *rule, const json_t *who)
{
    g_auto(GStrv) roles = read_roles(json_object_get(who, "roles"));
    g_auto(GStrv) service_roles = read_roles(json_object_get(who, "service_roles"));
    const MskPolicyCredentials caller = {
        TEXT(user_id),
        TEXT(user_domain_id),
        TEXT(project_id),
        TEXT(project_domain_id),
        TEXT(domain_id),
        TEXT(system_scope),
        TEXT(service_user_id),
        TEXT(service_user_domain_id),
        TEXT(service_project_id),
        TEXT(service_project_domain_id),
        .roles = (const char *const *) roles,
        .service_roles = (const char *const *) service_roles,
        .is_admin_project = json_is_true(json_object_get(who, "is_admin_project")),
        .is_admin = read_admin(json_object_get(who, "is_admin")),
    };

    return msk_policy_check(policy, rule, &caller);
}

static json_t *
describe(MskPolicy *policy, const json_t *questions)
{
    json_t *answers = json_array();
    json_t *redundant = json_array();
    const GPtrArray *rules = msk_policy_in_force(policy);

    for (size_t i = 0; i < json_array_size(questions); i++) {
        const json_t *question = json_array_get(questions, i);

        json_array_append_new(
            answers, json_boolean(ask(policy, json_string_value(json_array_get(question, 0)),
                                      json_array_get(question, 1))));
    }
    for (guint i = 0; i < rules->len; i++) {
        const MskPolicyRule *rule = g_ptr_array_index(rules, i);

        if (rule->is_redundant) {
            json_array_append_new(redundant, json_string(rule->name));
        }
    }
    return json_pack("{s:o, s:o}", "answers", answers, "redundant", redundant);
}

static json_t *
answer(const json_t *from)
{
    const json_t *rows = json_object_get(from, "defaults");
    g_autofree MskPolicyDefault *defaults = g_new0(MskPolicyDefault, json_array_size(rows) + 1);
    g_autofree char *file = g_strdup_printf("oslo_policy.policy_file=%s",
                                            json_string_value(json_object_get(from, "file")));
    const char *overrides[] = {file, "oslo_policy.policy_dirs=", NULL};
    const MskConfigSources sources = {.overrides = overrides};
    g_autoptr(MskConfigSchema) schema = msk_config_schema_new();
    g_autoptr(MskConfig) config = NULL;
    g_autoptr(MskPolicy) policy = NULL;
    g_autoptr(GError) error = NULL;
    char *nowhere[] = {NULL};

    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);

        defaults[i].name = json_string_value(json_object_get(row, "name"));
        defaults[i].check = json_string_value(json_object_get(row, "check"));
    }
    msk_config_schema_add(schema, msk_policy_options, msk_n_policy_options);
    config = msk_config_load(schema, &sources, &error);
    if (config != NULL) {
        policy = msk_policy_new(config, nowhere, defaults, json_array_size(rows), &error);
    }
    return policy != NULL ? describe(policy, json_object_get(from, "questions"))
                          : json_pack("{s:s}", "error", error->message);
}

int
main(void)
{
    json_error_t error;
    json_t *cases = json_loadf(stdin, 0, &error);
    json_t *answers = json_array();
    bool ok;

    if (!json_is_array(cases)) {
        (void) fprintf(stderr, "policy-probe: no array of cases on standard input\n");
        return 1;
    }
    for (size_t i = 0; i < json_array_size(cases); i++) {
        json_array_append_new(answers, answer(json_array_get(cases, i)));
    }
    ok = json_dumpf(answers, stdout, 0) == 0 && fflush(stdout) == 0;
    json_decref(answers);
    json_decref(cases);
    return ok ? 0 : 1;
}
