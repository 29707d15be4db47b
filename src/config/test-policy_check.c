/* SPDX-License-Identifier: Apache-2.0 */
#include "config/policy_check.h"

#include "base/error.h"

#include <string.h>

static const char *const roles[] = {"Member", "heat_stack_owner", "\xc3\x84rzte", "\xff", NULL};
static const char *const service_roles[] = {"service", NULL};
static const MskPolicyCredentials user = {
    .user_id = "u1",
    .project_id = "p1",
    .system_scope = "all",
    .roles = roles,
    .service_roles = service_roles,
    .is_admin_project = true,
    .is_admin = MSK_POLICY_ADMIN_NO,
};

/* @rule: the text of a rule, or an array in JSON. */
static MskPolicyCheck *
parse(const char *rule, GError **error)
{
    json_auto_t *value = *rule == '[' ? json_loads(rule, 0, NULL) : json_string(rule);

    g_assert_nonnull(value);
    return msk_policy_check_new(value, error);
}

static bool
allows(const char *rule, const MskPolicyCredentials *caller)
{
    g_autoptr(GError) error = NULL;
    g_autoptr(MskPolicyCheck) check = parse(rule, &error);

    g_test_message("%s", rule);
    g_assert_no_error(error);
    return msk_policy_check_allows(check, caller);
}

static void
test_answers(void)
{
    static const char *const allowed[] = {
        "",
        "@",
        "role:member",
        "role:\xc3\xa4RZTE",
        "user_id:u1",
        "user_id:%(user_id)s",
        "project_id:%(project_id)s",
        "'p1-100%':%(project_id)s-100%%",
        "domain_id:None",
        "system_scope:all",
        "system:all",
        "is_admin_project:True",
        "is_admin:False",
        "roles:Member",
        "service_roles:service",
        "'Member':Member",
        "'':",
        "True:True",
        "-7:-7",
        "! or @ and @",
        "not ! and @",
        "not (! and @)",
        "NOT ! And @",
        "((@))",
        "( @ )",
        "@ or ! and !",
        "\t!\n or\xc2\xa0@ ",
        "(project_id:%(project_id)s)",
        "[]",
        "[[\"@\", \"@\"], \"!\"]",
        "[[\"!\"], [], [\"@\"]]",
    };
    static const char *const refused[] = {
        "!",
        "role:mem",
        "role:",
        "user_id:U1",
        "user_id:%(project_id)s",
        "domain_id:%(domain_id)s",
        "system:None",
        "system:",
        "roles:member",
        "tenant:p1",
        "token.project.id:p1",
        "\"Member\":member",
        "is_admin:True",
        "is_admin:TRUE",
        "rule:unlinked",
        "(@ or !) and !",
        "not @ or !",
        "[[]]",
        "[\"\"]",
        "[[\"@\", \"!\"], \"!\"]",
        "[[\"role:a or @\"]]", /* the name of one role */
    };

    for (size_t i = 0; i < G_N_ELEMENTS(allowed); i++) {
        g_assert_true(allows(allowed[i], &user));
    }
    for (size_t i = 0; i < G_N_ELEMENTS(refused); i++) {
        g_assert_false(allows(refused[i], &user));
    }
}

static void
test_a_caller_of_whom_nothing_is_known(void)
{
    static const MskPolicyCredentials nobody = {.is_admin = MSK_POLICY_ADMIN_UNKNOWN};

    g_assert_false(allows("role:member", &nobody));
    g_assert_false(allows("roles:None", &nobody));
    g_assert_false(allows("is_admin:True", &nobody));
    g_assert_false(allows("is_admin:False", &nobody));
    g_assert_true(allows("user_id:None and system_scope:None", &nobody));
    g_assert_true(allows("None:%(project_id)s", &nobody));
}

static void
test_what_is_no_rule(void)
{
    g_autofree char *abyss = g_strnfill(MSK_POLICY_MAX_CHECKS, '(');
    g_autofree char *too_long = g_strnfill(MSK_POLICY_MAX_CHECKS + 1, '(');
    const struct {
        const char *rule;
        const char *says;
    } cases[] = {
        {" ", "a check is missing"},
        {"role:a or", "a check is missing"},
        {"not", "a check is missing"},
        {"(role:a", "\")\" is missing"},
        {"role:a)", "\"and\" or \"or\" is missing before \")\""},
        {"()", "\")\" is not a valid check"},
        {"role:a role:b", "is missing before \"role:b\""},
        {"and role:a", "\"and\" is not a valid check"},
        {"role:\xc3\xa4 or nonsense", "\"nonsense\" is not a valid check"},
        {"not 'a':'b'", "\"'a':'b'\" is not a valid check"},
        {":x", "the kind \"\""},
        {"http://host/check", "not supported"},
        {"'a'b':x", "the kind"},
        {"1.5:1.5", "the kind"},
        {"%(a)s:x", "the kind"},
        {"user_id:100%", "\"100%\" is not understood"},
        {"role:%s", "%(user_id)s"},
        {"user_id:%(user_id)r", "%(user_id)s"},
        {"[[\"\"]]", "not a valid check"},
        {"[[[\"role:a\"]]]", "not a string"},
        {"[1]", "not a string"},
        {abyss, "a check is missing"},
        {too_long, "more than 2000 words"},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autoptr(GError) error = NULL;

        g_test_message("%.80s", cases[i].rule);
        g_assert_null(parse(cases[i].rule, &error));
        g_assert_error(error, MSK_ERROR, MSK_ERROR_INVALID);
        g_assert_nonnull(strstr(error->message, cases[i].says));
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/policy_check/answers", test_answers);
    g_test_add_func("/policy_check/a_caller_of_whom_nothing_is_known",
                    test_a_caller_of_whom_nothing_is_known);
    g_test_add_func("/policy_check/what_is_no_rule", test_what_is_no_rule);
    return g_test_run();
}
