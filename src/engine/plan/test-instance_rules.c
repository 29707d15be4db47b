/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/plan/instance_rules.h"

static const MskHostSettings host_settings = {
    .ha_key = "HA_Enabled",
    .evacuate_all_instances = true,
    .evacuate_local_disks = true,
    .max_priority = 10,
    .exclude_metadata = "HA_Exclude:True,HA_Enabled:False,app:role:cache",
    .exclude_projects = "octavia",
    .exclude_flavors = "gpu.*",
    .priority_projects = "ops",
    .shared_paths = "/srv/vms/,/opt/a.iso",
};

static void
test_what_is_made_of_a_server(void)
{
    static const struct {
        const char *project, *flavor, *key, *value;
        MskReason obstacle;
        int64_t priority;
        const char *unreadable;
    } rows[] = {
        {NULL, NULL, "other", "True", MSK_REASON_NONE, 0, NULL},
        {"p", "m1", "HA_Exclude", " YES ", MSK_REASON_EXCLUDED_METADATA, 0, NULL},
        {"p", "m1", "HA_Exclude", "0", MSK_REASON_NONE, 0, NULL},
        {"p", "m1", "HA_Exclude", "perhaps", MSK_REASON_NONE, 0, "HA_Exclude"},
        {"p", "m1", "HA_Enabled", "no", MSK_REASON_EXCLUDED_METADATA, 0, NULL},
        {"p", "m1", "HA_Enabled", "", MSK_REASON_NONE, 0, "HA_Enabled"},
        {"p", "m1", "app:role", "Cache", MSK_REASON_EXCLUDED_METADATA, 0, NULL},
        {"p", "m1", "app:role", "db", MSK_REASON_NONE, 0, NULL},
        {"octavia", "m1", "HA_Enabled", "True", MSK_REASON_EXCLUDED_PROJECT, 0, NULL},
        {"p", "gpu.large", "HA_Exclude", "False", MSK_REASON_EXCLUDED_FLAVOR, 0, NULL},
        {"p", "m1", "HA_Priority", "11", MSK_REASON_NONE, 10, NULL},
        {"p", "m1", "HA_Priority", "-11", MSK_REASON_NONE, -11, NULL},
        {"ops", "m1", "HA_Priority", "11", MSK_REASON_NONE, 11, NULL},
        {"ops", "m1", "HA_Priority", "2147483648", MSK_REASON_NONE, 0, "HA_Priority"},
    };
    MskEngineSettings settings = {.host = host_settings};
    g_auto(MskInstanceRules) rules = msk_instance_rules(&settings);

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autoptr(MskServer) server = msk_server_new("s1");
        MskInstance instance = {0};

        g_test_message("row %zu", i);
        server->project = g_strdup(rows[i].project);
        server->flavor = g_strdup(rows[i].flavor);
        g_hash_table_insert(server->metadata, g_strdup(rows[i].key), g_strdup(rows[i].value));
        msk_instance_rules_apply(&rules, server, &instance);
        g_assert_cmpint(instance.obstacle, ==, rows[i].obstacle);
        g_assert_cmpint(instance.priority, ==, rows[i].priority);
        g_assert_cmpstr(instance.bad_metadata, ==, rows[i].unreadable);
        g_free(instance.bad_metadata);
    }
}

static void
test_shared_paths(void)
{
    static const struct {
        const char *path;
        bool is_shared;
    } rows[] = {{"/srv/vms/a/b.img", true},  {"/srv//vms/b.img", true}, {"/opt/a.iso", true},
                {"/srv/vms2/b.img", false},  {"/opt/a.iso2", false},    {"", false},
                {"/srv/vms/../b.img", false}};
    MskEngineSettings settings = {.host = host_settings};
    g_auto(MskInstanceRules) rules = msk_instance_rules(&settings);

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_test_message("%s", rows[i].path);
        g_assert_cmpint(msk_instance_rules_is_shared(&rules, rows[i].path), ==, rows[i].is_shared);
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/instance_rules/server", test_what_is_made_of_a_server);
    g_test_add_func("/instance_rules/paths", test_shared_paths);
    return g_test_run();
}
