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
test_what_holds_an_instance_with_shared_disks(void)
{
    static const struct {
        bool detects;
        const char *project;
        MskReason of_backend;
        MskReason obstacle;
        MskReason if_shared;
    } rows[] = {
        {false, "p", MSK_REASON_NONE, MSK_REASON_LEFT_WITH_DISK, MSK_REASON_LEFT_WITH_DISK},
        {true, "p", MSK_REASON_NONE, MSK_REASON_LEFT_WITH_DISK, MSK_REASON_NONE},
        {true, "p", MSK_REASON_PROXY, MSK_REASON_LEFT_WITH_DISK, MSK_REASON_PROXY},
        {true, "octavia", MSK_REASON_NONE, MSK_REASON_EXCLUDED_PROJECT, MSK_REASON_NONE},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        MskEngineSettings settings = {.host = host_settings};

        settings.host.evacuate_local_disks = false;
        settings.host.detects_shared_disks = rows[i].detects;
        g_auto(MskInstanceRules) rules = msk_instance_rules(&settings);
        g_autoptr(MskServer) server = msk_server_new("s1");
        MskInstance instance = {.disk_loss = MSK_DISK_FROM_IMAGE, .obstacle = rows[i].of_backend};

        g_test_message("row %zu", i);
        server->project = g_strdup(rows[i].project);
        msk_instance_rules_apply(&rules, server, &instance);
        g_assert_cmpint(instance.obstacle, ==, rows[i].obstacle);
        g_assert_cmpint(instance.obstacle_if_shared, ==, rows[i].if_shared);
    }
}

static void
test_own_and_flavor_properties(void)
{
    static const struct {
        const char *key, *own, *of_flavor;
        const char *result; /* marked, excluded, priority, order, delay */
        const char *unreadable;
    } rows[] = {
        {"HA_Enabled", NULL, "True", "1 0 0 -1 0", NULL},
        {"HA_Enabled", "False", "True", "0 1 0 -1 0", NULL},
        {"HA_Enabled", "sure", "True", "1 0 0 -1 0", "HA_Enabled"},
        {"HA_Enabled", NULL, "sure", "0 0 0 -1 0", "masakari:HA_Enabled"},
        {"HA_Exclude", NULL, "True", "0 1 0 -1 0", NULL},
        {"HA_Exclude", "False", "True", "0 0 0 -1 0", NULL},
        {"app:role", NULL, "cache", "0 1 0 -1 0", NULL},
        {"HA_Priority", NULL, "50", "0 0 50 -1 0", NULL},
        {"HA_Priority", "20", "50", "0 0 20 -1 0", NULL},
        {"HA_Priority", "99", "50", "0 0 50 -1 0", NULL},
        {"HA_Priority", "99", "5", "0 0 10 -1 0", NULL},
        {"HA_StartOrder", "0", "2", "0 0 0 0 0", NULL},
        {"HA_StartOrder", "9999", NULL, "0 0 0 9999 0", NULL},
        {"HA_StartOrder", "10000", NULL, "0 0 0 -1 0", "HA_StartOrder"},
        {"HA_StartOrder", "-2", "", "0 0 0 -1 0", "masakari:HA_StartOrder, HA_StartOrder"},
        {"HA_StartOrder", "first", "2", "0 0 0 2 0", "HA_StartOrder"},
        {"HA_StartDelay", NULL, "600", "0 0 0 -1 600", NULL},
        {"HA_StartDelay", "601", NULL, "0 0 0 -1 0", "HA_StartDelay"},
        {"HA_StartDelay", "1.5", NULL, "0 0 0 -1 0", "HA_StartDelay"},
    };
    MskEngineSettings settings = {.host = host_settings};
    g_auto(MskInstanceRules) rules = msk_instance_rules(&settings);

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autoptr(MskServer) server = msk_server_new("s1");
        MskInstance one = {0};

        g_test_message("row %zu", i);
        server->flavor_metadata = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
        g_hash_table_insert(server->metadata, g_strdup(rows[i].key), g_strdup(rows[i].own));
        g_hash_table_insert(server->flavor_metadata, g_strdup(rows[i].key),
                            g_strdup(rows[i].of_flavor));
        msk_instance_rules_apply(&rules, server, &one);
        g_autofree char *result = g_strdup_printf(
            "%d %d %d %d %d", one.is_marked, one.obstacle != MSK_REASON_NONE, (int) one.priority,
            one.has_start_order ? (int) one.start_order : -1, (int) one.start_delay_s);

        g_assert_cmpstr(result, ==, rows[i].result);
        g_assert_cmpstr(one.bad_metadata, ==, rows[i].unreadable);
        g_free(one.bad_metadata);
    }
}

static void
test_staying_in_place(void)
{
    static const struct {
        const char *own, *of_flavor;
        bool stays;
        const char *unreadable;
    } rows[] = {
        {NULL, NULL, false, NULL},
        {"False", NULL, true, NULL},
        {NULL, "false", true, NULL},
        {"True", "False", false, NULL},
        {"never", "False", true, "HA_MoveForRoom"},
    };
    MskEngineSettings settings = {.host = host_settings};
    g_auto(MskInstanceRules) rules = msk_instance_rules(&settings);

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autoptr(MskServer) server = msk_server_new("s1");
        MskInstance one = {0};

        g_test_message("row %zu", i);
        server->flavor_metadata = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
        g_hash_table_insert(server->metadata, g_strdup("HA_MoveForRoom"), g_strdup(rows[i].own));
        g_hash_table_insert(server->flavor_metadata, g_strdup("HA_MoveForRoom"),
                            g_strdup(rows[i].of_flavor));
        msk_instance_rules_apply(&rules, server, &one);
        g_assert_cmpint(one.stays_in_place, ==, rows[i].stays);
        g_assert_cmpstr(one.bad_metadata, ==, rows[i].unreadable);
        g_free(one.bad_metadata);
    }
}

static void
test_near_misses(void)
{
    static const struct {
        const char *own, *also, *of_flavor;
        const char *found;
    } rows[] = {
        {"ha_enabled", NULL, NULL, "ha_enabled for HA_Enabled"},
        {"masakari:ha_enabled", NULL, NULL, "'masakari:ha_enabled' for HA_Enabled"},
        {"masakari:HA_Enabled", NULL, NULL, "'masakari:HA_Enabled' for HA_Enabled"},
        {"HA_Startorder", "HA-Enabeld", NULL,
         "HA-Enabeld for HA_Enabled, HA_Startorder for HA_StartOrder"},
        {"ha_start_delay\n", NULL, NULL, "'ha_start_delay ' for HA_StartDelay"},
        {NULL, NULL, "ha_priority", "'masakari:ha_priority' for masakari:HA_Priority"},
        {"HA_AntiAfinity", NULL, NULL, "HA_AntiAfinity for HA_AntiAffinity"},
        {"ha_exclude", NULL, NULL, "ha_exclude for HA_Exclude"},
        {"ha_enabled", "HA_Enabled", "HA_StartOrder", NULL},
        {"dr_enabled", "HA_Disabled", "", NULL},
        {"haproxy", "HA_Exclude", "app:role", NULL},
    };
    MskEngineSettings settings = {.host = host_settings};
    g_auto(MskInstanceRules) rules = msk_instance_rules(&settings);

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autoptr(MskServer) server = msk_server_new("s1");
        const char *keys[] = {rows[i].own, rows[i].also, rows[i].of_flavor};
        MskInstance one = {0};

        server->flavor_metadata = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
        for (size_t k = 0; k < G_N_ELEMENTS(keys); k++) {
            if (keys[k] != NULL) {
                g_hash_table_insert(k < 2 ? server->metadata : server->flavor_metadata,
                                    g_strdup(keys[k]), g_strdup("1"));
            }
        }
        msk_instance_rules_apply(&rules, server, &one);
        g_assert_cmpstr(one.near_misses, ==, rows[i].found);
        g_free(one.near_misses);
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
    g_test_add_func("/instance_rules/flavor", test_own_and_flavor_properties);
    g_test_add_func("/instance_rules/in_place", test_staying_in_place);
    g_test_add_func("/instance_rules/paths", test_shared_paths);
    g_test_add_func("/instance_rules/near_misses", test_near_misses);
    g_test_add_func("/instance_rules/shared_disks", test_what_holds_an_instance_with_shared_disks);
    return g_test_run();
}
