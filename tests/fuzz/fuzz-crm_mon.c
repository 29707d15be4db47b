/* SPDX-License-Identifier: Apache-2.0 */

/* What crm_mon says of a cluster, and the CIB of its remote nodes. */

#include "fuzz.h"

#include "base/error.h"
#include "cluster/crm_mon.h"

static void
settle_a_remote_node(const char *text, size_t size)
{
    g_autoptr(GError) error = NULL;
    g_autoptr(MskClusterState) state = msk_cluster_state_new();
    MskClusterHost *host = msk_cluster_state_add(state, "r1");

    host->is_remote = true;
    host->condition = MSK_NODE_UP;
    if (!msk_crm_mon_settle_remotes(state, text, size, &error)) {
        g_assert_true(g_error_matches(error, MSK_ERROR, MSK_ERROR_INVALID));
    }
    g_assert_cmpint(host->condition, !=, MSK_NODE_DOWN);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    g_autoptr(GError) error = NULL;
    g_autoptr(MskClusterState) state = msk_crm_mon_parse((const char *) data, size, &error);

    settle_a_remote_node((const char *) data, size);
    if (state == NULL) {
        g_assert_true(g_error_matches(error, MSK_ERROR, MSK_ERROR_INVALID) ||
                      g_error_matches(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE));
        g_assert_true(g_utf8_validate(error->message, -1, NULL));
        return 0;
    }
    g_assert_no_error(error);
    for (unsigned i = 0; i < state->hosts->len; i++) {
        const MskClusterHost *host = g_ptr_array_index(state->hosts, i);

        g_assert_true(g_utf8_validate(host->name, -1, NULL));
        g_assert_true(!host->left_in_order || host->condition == MSK_NODE_DOWN);
        g_assert_true(host->fencing.kind != MSK_PROOF_NONE || host->fencing.when_us == 0);
    }
    return 0;
}
