/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/planner.h"

static void
test_the_order_of_instances(void)
{
    MskInstance sorted[] = {
        {.uuid = "g", .is_marked = true, .priority = INT32_MAX, .size = 9},
        {.uuid = "f", .is_marked = true, .size = UINT64_MAX},
        {.uuid = "e", .is_marked = true, .priority = INT32_MIN},
        {.uuid = "d", .priority = 5, .size = 9},
        {.uuid = "b", .size = 1},
        {.uuid = "c", .size = 1},
        {.uuid = "a", .size = UINT64_MAX},
    };
    g_autoptr(GRand) random = g_rand_new_with_seed(1);

    for (unsigned turn = 0; turn < 50; turn++) {
        g_autoptr(GPtrArray) instances = g_ptr_array_new();

        for (int i = 0; i < (int) G_N_ELEMENTS(sorted); i++) {
            g_ptr_array_insert(instances, g_rand_int_range(random, 0, i + 1), &sorted[i]);
        }
        msk_plan_sort(instances);
        for (unsigned i = 0; i < instances->len; i++) {
            g_assert_cmpstr(((const MskInstance *) g_ptr_array_index(instances, i))->uuid, ==,
                            sorted[i].uuid);
        }
    }
}

static void
test_what_the_metadata_say(void)
{
    static const struct {
        const char *value; /* (nullable) */
        bool is_marked;
        int64_t priority;
    } rows[] = {
        {NULL, false, 0},  {"True", true, 0}, {"yes", true, 0},
        {"1", true, 1},    {"", false, 0},    {"False", false, 0},
        {"-7", false, -7}, {"7x", false, 0},  {"99999999999999999999", false, 0},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autoptr(MskServer) server = msk_server_new("s1");

        g_test_message("row %zu", i);
        if (rows[i].value != NULL) {
            g_hash_table_insert(server->metadata, g_strdup("HA_Enabled"), g_strdup(rows[i].value));
            g_hash_table_insert(server->metadata, g_strdup("HA_Priority"), g_strdup(rows[i].value));
        }
        g_assert_cmpint(msk_server_is_marked(server, "HA_Enabled"), ==, rows[i].is_marked);
        g_assert_false(msk_server_is_marked(server, "Another"));
        g_assert_false(msk_server_is_marked(server, NULL));
        g_assert_cmpint(msk_server_priority(server), ==, rows[i].priority);
    }
}

static void
test_instances_are_spread(void)
{
    /* Each row follows the one before. */
    static const struct {
        uint64_t memory_mib;
        size_t target;
        int64_t left_mib;
    } rows[] = {{600, 2, 400}, {0, 1, 800}, {600, 1, 200}, {600, 2, -200}, {600, 1, -400}};
    MskTarget hosts[] = {{.free_mib = 9000},
                         {.is_usable = true, .free_mib = 800},
                         {.is_usable = true, .free_mib = 1000}};
    g_autoptr(GPtrArray) targets = g_ptr_array_new();
    g_autoptr(GPtrArray) refused = g_ptr_array_new();
    const MskInstance small = {.memory_mib = 1};

    g_assert_null(msk_plan_allot(targets, &small, NULL));
    for (size_t i = 0; i < G_N_ELEMENTS(hosts); i++) {
        g_ptr_array_add(targets, &hosts[i]);
    }
    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        const MskTarget *target =
            msk_plan_allot(targets, &(MskInstance){.memory_mib = rows[i].memory_mib}, NULL);

        g_test_message("row %zu", i);
        g_assert_true(target == &hosts[rows[i].target]);
        g_assert_cmpint(hosts[rows[i].target].free_mib, ==, rows[i].left_mib);
    }
    g_ptr_array_add(refused, &hosts[2]);
    g_assert_true(msk_plan_allot(targets, &small, refused) == &hosts[1]);
    g_ptr_array_add(refused, &hosts[1]);
    g_assert_null(msk_plan_allot(targets, &small, refused));
    g_assert_cmpint(hosts[0].free_mib, ==, 9000);
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/planner/order", test_the_order_of_instances);
    g_test_add_func("/planner/metadata", test_what_the_metadata_say);
    g_test_add_func("/planner/spread", test_instances_are_spread);
    return g_test_run();
}
