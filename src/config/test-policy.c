/* SPDX-License-Identifier: Apache-2.0 */
#include "config/policy.h"

#include "base/error.h"

#include <glib/gstdio.h>
#include <stdatomic.h>
#include <string.h>

static const MskPolicyDefault defaults[] = {
    {.name = "context_is_admin", .check = "role:admin"},
    {.name = "svc:list", .check = "is_admin:True"},
    {.name = "svc:show", .check = "rule:svc:list"},
};

/* A directory with policy files, and another one that is searched after it. */
typedef struct {
    char *dirs[3];
} Fixture;

static void
set_up(Fixture *fixture, const void *data)
{
    (void) data; /* GTest's signature */
    fixture->dirs[0] = g_dir_make_tmp("msk-policy-XXXXXX", NULL);
    fixture->dirs[1] = g_build_filename(fixture->dirs[0], "other", NULL);
    g_assert_cmpint(g_mkdir(fixture->dirs[1], 0700), ==, 0);
}

static void
remove_tree(const char *path)
{
    g_autoptr(GDir) dir = g_dir_open(path, 0, NULL);
    const char *name;

    while (dir != NULL && (name = g_dir_read_name(dir)) != NULL) {
        g_autofree char *below = g_build_filename(path, name, NULL);

        remove_tree(below);
    }
    g_assert_cmpint(g_remove(path), ==, 0);
}

static void
tear_down(Fixture *fixture, const void *data)
{
    (void) data; /* GTest's signature */
    remove_tree(fixture->dirs[0]);
    g_free(fixture->dirs[1]);
    g_free(fixture->dirs[0]);
}

static void
write_file(const Fixture *fixture, const char *name, const char *text)
{
    g_autofree char *path = g_build_filename(fixture->dirs[0], name, NULL);
    g_autofree char *directory = g_path_get_dirname(path);

    g_assert_cmpint(g_mkdir_with_parents(directory, 0700), ==, 0);
    g_assert_true(g_file_set_contents(path, text, -1, NULL));
}

/* @file: (nullable) what policy_file is set to. */
static MskPolicy *
open_policy(Fixture *fixture, const char *file, GError **error)
{
    g_autofree char *setting = g_strdup_printf("oslo_policy.policy_file=%s", file);
    const char *overrides[] = {file != NULL ? setting : NULL, NULL};
    const MskConfigSources sources = {.overrides = overrides};
    g_autoptr(MskConfigSchema) schema = msk_config_schema_new();
    g_autoptr(MskConfig) config = NULL;

    msk_config_schema_add(schema, msk_policy_options, msk_n_policy_options);
    config = msk_config_load(schema, &sources, NULL);
    g_assert_nonnull(config);
    return msk_policy_new(config, fixture->dirs, defaults, G_N_ELEMENTS(defaults), error);
}

static bool
may_list(MskPolicy *policy, const char *role)
{
    const char *roles[] = {role, NULL};

    return msk_policy_check(policy, "svc:list", &(MskPolicyCredentials){.roles = roles});
}

/* Returns: a role that may list, of "a" to "d", or "-". */
static const char *
who_may_list(MskPolicy *policy)
{
    static const char *const roles[] = {"a", "b", "c", "d"};

    for (size_t i = 0; i < G_N_ELEMENTS(roles); i++) {
        if (may_list(policy, roles[i])) {
            return roles[i];
        }
    }
    return "-";
}

static void
test_what_files_say(Fixture *fixture, const void *data)
{
    static const struct {
        const char *text;
        const char *who;
    } cases[] = {
        {"", "-"},
        {"# only a comment\n", "-"},
        {"{}", "-"},
        {"null\n...\n", "-"},
        {"''\n", "-"},
        {"[]\n", "-"},
        {"\xef\xbb\xbfsvc:list: role:a\r\n", "a"},
        {"'svc:list': >\n  role:x\n  or role:b\n", "b"},
        {"svc:list:\n- - role:x\n  - role:y\n- role:c\n", "c"},
        {"x: &who [role:a]\nsvc:list: *who\n", "a"},
        {"svc:list: role:a\nsvc:list: role:b\n", "b"},
        {"{\n\t\"svc:list\": \"role:\\u0061\"\n}", "a"},
        {"svc:list: rule:own\nown: rule:last\nlast: role:d", "d"},
        {"svc:list: rule:gone\ndefault: role:c", "c"},
        {"svc:list: rule:gone", "-"},
    };

    (void) data; /* GTest's signature */
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autoptr(GError) error = NULL;
        g_autoptr(MskPolicy) policy = NULL;

        write_file(fixture, "policy.yaml", cases[i].text);
        policy = open_policy(fixture, NULL, &error);
        g_test_message("%s", cases[i].text);
        g_assert_no_error(error);
        g_assert_cmpstr(who_may_list(policy), ==, cases[i].who);
    }
}

static void
test_what_is_refused(Fixture *fixture, const void *data)
{
    static const struct {
        const char *text;
        const char *says;
    } cases[] = {
        {"a: role:x\nb: nonsense\n",
         "policy.yaml:2: rule \"b\": \"nonsense\" is not a valid check"},
        {"a: !\n", "policy.yaml:1: the check must be text"},
        {"a: @\n", "policy.yaml:1: this is no YAML"},
        {"a:\n", "policy.yaml:1: the check must be text"},
        {"a: ~\n", "policy.yaml:1: rule \"a\": \"~\" is not a valid check"},
        {"a: {b: c}\n", "policy.yaml:1: the check must be text"},
        {"a: [[[role:x]]]\n", "policy.yaml:1: the check must be text"},
        {"a: \"role:\\0\"\n", "policy.yaml:1: the check must be text"},
        {"? [a]\n: role:x\n", "policy.yaml:1: the name of a rule"},
        {"text\n", "policy.yaml:1: a policy file must be a mapping"},
        {"- a\n", "policy.yaml:1: a policy file must be a mapping"},
        {"a: role:x\n---\nb: role:x\n", "policy.yaml:3: a second YAML document"},
        {"{\"a\": \"role:x\"", "this is no YAML"},
        {"a: \xff\n", "policy.yaml:1: byte 0xff is not UTF-8"},
        {"a: rule:a", "policy.yaml:1: the policy rule \"a\" refers to itself"},
        {"b: '@ or not rule:c'\nc: rule:b",
         "policy.yaml:1: the policy rule \"b\" refers to itself"},
        {"default: rule:gone", "refers to itself"}, /* it stands in for what is gone */
    };

    (void) data; /* GTest's signature */
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autoptr(GError) error = NULL;

        write_file(fixture, "policy.yaml", cases[i].text);
        g_test_message("case %zu", i);
        g_assert_null(open_policy(fixture, NULL, &error));
        g_assert_error(error, MSK_ERROR, MSK_ERROR_INVALID);
        g_test_message("%s", error->message);
        g_assert_nonnull(strstr(error->message, cases[i].says));
    }
}

/* Each of these would take hours, or all memory, if it were followed. */
static void
test_bombs(Fixture *fixture, const void *data)
{
    g_autoptr(GString) tree = g_string_new("r0: role:nobody\n");
    g_autoptr(GString) list = g_string_new("a: &a [");
    g_autoptr(GError) error = NULL;

    (void) data; /* GTest's signature */
    for (unsigned i = 1; i <= 60; i++) {
        g_string_append_printf(tree, "r%u: rule:r%u or rule:r%u\n", i, i - 1, i - 1);
    }
    write_file(fixture, "policy.yaml", tree->str);
    g_assert_null(open_policy(fixture, NULL, &error));
    g_assert_nonnull(strstr(error->message, "more than 2000 checks"));
    g_clear_error(&error);
    for (unsigned i = 0; i < 400; i++) {
        g_string_append(list, "'@',");
    }
    g_string_append(list, "]\nb: [");
    for (unsigned i = 0; i < 200000; i++) {
        g_string_append(list, "*a,");
    }
    g_string_append(list, "]\n");
    write_file(fixture, "policy.yaml", list->str);
    g_assert_null(open_policy(fixture, NULL, &error));
    g_assert_nonnull(strstr(error->message, "more than 2000 checks"));
}

static void
test_where_files_are_found(Fixture *fixture, const void *data)
{
    static const struct {
        const char *files[3]; /* name=who may list */
        const char *policy_file;
        const char *who;
    } cases[] = {
        {{NULL}, NULL, "-"},
        {{"policy.yaml=a"}, NULL, "a"},
        {{"other/policy.yaml=b"}, NULL, "b"},
        {{"policy.yaml=a", "other/policy.yaml=b"}, NULL, "a"},
        {{"policy.json=a"}, NULL, "a"},
        {{"policy.json=a", "other/policy.yaml=b"}, NULL, "b"},
        {{"policy.json=a", "policy.yaml=b"}, "policy.json", "a"},
        {{"policy.json=a"}, "policy.yaml", "-"},
        {{"policy.yaml=a", "own.yaml=b"}, "own.yaml", "b"},
        {{"policy.yaml=a", "policy.d/x=b"}, NULL, "b"},
        {{"policy.d/10=c", "policy.d/9=d"}, NULL, "d"},
        {{"policy.yaml=a", "policy.d/.hidden=b"}, NULL, "a"},
        {{"policy.yaml=a", "policy.d/sub/x=b"}, NULL, "a"},
    };

    (void) data; /* GTest's signature */
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autoptr(GError) error = NULL;
        g_autoptr(MskPolicy) policy = NULL;

        for (size_t j = 0; j < 3 && cases[i].files[j] != NULL; j++) {
            g_auto(GStrv) parts = g_strsplit(cases[i].files[j], "=", 2);
            g_autofree char *rule = g_strdup_printf("{\"svc:list\": \"role:%s\"}", parts[1]);

            write_file(fixture, parts[0], rule);
        }
        policy = open_policy(fixture, cases[i].policy_file, &error);
        g_test_message("case %zu", i);
        g_assert_no_error(error);
        g_assert_cmpstr(who_may_list(policy), ==, cases[i].who);
        remove_tree(fixture->dirs[0]);
        g_assert_cmpint(g_mkdir_with_parents(fixture->dirs[1], 0700), ==, 0);
    }
}

static void
test_is_admin(Fixture *fixture, const void *data)
{
    static const char *const admin[] = {"Admin", NULL};
    static const char *const member[] = {"member", NULL};
    g_autoptr(MskPolicy) policy = open_policy(fixture, NULL, NULL);

    (void) data; /* GTest's signature */
    g_assert_true(msk_policy_is_admin(policy, &(MskPolicyCredentials){.roles = admin}));
    g_assert_false(msk_policy_is_admin(policy, &(MskPolicyCredentials){.roles = member}));
}

static void
test_warnings(Fixture *fixture, const void *data)
{
    g_autoptr(MskPolicy) policy = NULL;
    g_autofree char *warnings = NULL;
    g_auto(GStrv) sentences = NULL;

    (void) data; /* GTest's signature */
    write_file(fixture, "policy.d/x",
               "svc:typo: role:a\nown: role:a\nsvc:list: rule:own or rule:no");
    policy = open_policy(fixture, "own.yaml", NULL);
    sentences = msk_policy_warnings(policy);
    warnings = g_strjoinv("\n", sentences);
    g_assert_cmpint(g_strv_length(sentences), ==, 3);
    g_assert_nonnull(strstr(warnings, "own.yaml was not found"));
    g_assert_nonnull(strstr(warnings, "x:1: the policy rule \"svc:typo\" has no effect"));
    g_assert_nonnull(strstr(warnings,
                            "x:3: the policy rule \"svc:list\" refers to the rule \"no\", "
                            "which is not defined: that check always denies access"));
}

typedef struct {
    MskPolicy *policy;
    atomic_bool stop;
    atomic_uint n_wrong;
} Race;

static void *
check_all_the_time(void *data)
{
    Race *race = data;

    while (!atomic_load(&race->stop)) {
        if (!may_list(race->policy, "a") || may_list(race->policy, "x")) {
            atomic_fetch_add(&race->n_wrong, 1);
        }
        (void) msk_policy_refresh(race->policy, NULL); /* who reloads does not matter here */
    }
    return NULL;
}

static void
test_checks_while_rules_are_exchanged(Fixture *fixture, const void *data)
{
    GThread *threads[3];
    Race race = {0};

    (void) data; /* GTest's signature */
    write_file(fixture, "policy.yaml", "svc:list: role:a");
    race.policy = open_policy(fixture, NULL, NULL);
    for (size_t i = 0; i < G_N_ELEMENTS(threads); i++) {
        threads[i] = g_thread_new("check", check_all_the_time, &race);
    }
    for (unsigned i = 0; i < 100; i++) {
        g_assert_true(msk_policy_reload(race.policy, NULL));
    }
    atomic_store(&race.stop, true);
    for (size_t i = 0; i < G_N_ELEMENTS(threads); i++) {
        g_thread_join(threads[i]);
    }
    g_assert_cmpint(atomic_load(&race.n_wrong), ==, 0);
    msk_policy_free(race.policy);
}

int
main(int argc, char **argv)
{
    static const struct {
        const char *path;
        void (*run)(Fixture *fixture, const void *data);
    } tests[] = {
        {"/policy/what_files_say", test_what_files_say},
        {"/policy/what_is_refused", test_what_is_refused},
        {"/policy/bombs", test_bombs},
        {"/policy/where_files_are_found", test_where_files_are_found},
        {"/policy/is_admin", test_is_admin},
        {"/policy/warnings", test_warnings},
        {"/policy/checks_while_rules_are_exchanged", test_checks_while_rules_are_exchanged},
    };

    g_test_init(&argc, &argv, NULL);
    for (size_t i = 0; i < G_N_ELEMENTS(tests); i++) {
        g_test_add(tests[i].path, Fixture, NULL, set_up, tests[i].run, tear_down);
    }
    return g_test_run();
}
