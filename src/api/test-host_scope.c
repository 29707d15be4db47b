/* SPDX-License-Identifier: Apache-2.0 */
#include "api/host_scope.h"

static GPtrArray *
list_hosts(void)
{
    static char names[][16] = {"cmp1.a", "cmp1.b", "cmp2.a", "cmp3", "cmp3.a"};
    static char one[] = "one";
    static char two[] = "two";
    static MskHostName hosts[] = {
        {names[0], one}, {names[1], two}, {names[2], one}, {names[3], two}, {names[4], one}};
    GPtrArray *all = g_ptr_array_new();

    for (size_t i = 0; i < G_N_ELEMENTS(hosts); i++) {
        g_ptr_array_add(all, &hosts[i]);
    }
    return all;
}

static void
test_own_host(void)
{
    static const struct {
        const char *of_token;
        const char *name;
        bool is_own;
    } rows[] = {
        {"cmp2.a", "CMP2", true},  {"cmp2", "cmp2.a.", true},   {"new", "new.a", true},
        {"cmp2", "cmp2.b", false}, {"cmp2.a", "cmp1.a", false}, {"cmp1.a", "cmp1.b", false},
        {"cmp1.a", "cmp1", false}, {"cmp1", "cmp1.a", false},   {"cmp1", "cmp1.\xc3\xa1", false},
        {"cmp3", "cmp3.a", false}, {"cmp3.a", "cmp3", false},   {"new", "other", false},
    };
    g_autoptr(GPtrArray) hosts = list_hosts();

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autofree char *host = g_strdup(rows[i].of_token);

        g_test_message("the token of %s, for %s", host, rows[i].name);
        g_assert_cmpint(msk_scope_is_own_host(&(MskToken){.host = host}, hosts, rows[i].name), ==,
                        rows[i].is_own);
    }
}

static void
test_peers(void)
{
    static const struct {
        const char *of_token;
        const char *segment; /* (nullable) */
        const char *peers;   /* x for each host that it may report */
    } rows[] = {
        {"cmp2", NULL, "x-x-x"},    {"cmp1.b", NULL, "-x-x-"},   {"cmp1", NULL, "-----"},
        {"control", NULL, "-----"}, {"control", "two", "-x-x-"}, {"cmp2", "two", "xxxxx"},
    };
    g_autoptr(GPtrArray) hosts = list_hosts();

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autofree char *host = g_strdup(rows[i].of_token);
        g_autofree char *segment = g_strdup(rows[i].segment);
        const MskToken token = {.host = host, .segment_uuid = segment};

        for (unsigned k = 0; k < hosts->len; k++) {
            g_test_message("row %zu, host %u", i, k);
            g_assert_cmpint(msk_scope_has_peer(&token, hosts, hosts->pdata[k]), ==,
                            rows[i].peers[k] == 'x');
        }
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/host_scope/own_host", test_own_host);
    g_test_add_func("/host_scope/peers", test_peers);
    return g_test_run();
}
