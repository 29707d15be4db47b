/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/cluster_state.h"

static void
test_own_host(void)
{
    static const char *const nodes[] = {"n1.a", "n1.b", "n2", "n2.a", "n3.a", "10.0.0.1"};
    static const struct {
        const char *hostname;
        const char *node; /* (nullable) */
    } rows[] = {
        {"n1.b", "n1.b"}, {"N1.B.", "n1.b"}, {"n1", NULL},   {"n1.c", NULL}, {"n2", "n2"},
        {"n2.a", "n2.a"}, {"n2.b", "n2"},    {"n3", "n3.a"}, {"10", NULL},
    };
    g_autoptr(MskClusterState) state = msk_cluster_state_new();

    for (size_t i = 0; i < G_N_ELEMENTS(nodes); i++) {
        g_assert_nonnull(msk_cluster_state_add(state, nodes[i]));
    }
    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        const MskClusterHost *own = msk_cluster_state_own(state, rows[i].hostname);

        g_test_message("%s", rows[i].hostname);
        g_assert_cmpstr(own != NULL ? own->name : NULL, ==, rows[i].node);
    }
    g_assert_null(msk_cluster_state_host(state, "n3"));
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/cluster_state/an_ambiguous_hostname_is_no_node", test_own_host);
    return g_test_run();
}
