/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/cluster_state.h"

#include "base/host_name.h"

static void
host_free(void *data)
{
    MskClusterHost *self = data;

    g_free(self->name);
    g_free(self->id);
    g_free(self->device);
    g_free(self->note);
    g_free(self->devices_cause);
    g_free(self);
}

MskClusterState *
msk_cluster_state_new(void)
{
    MskClusterState *self = g_new0(MskClusterState, 1);

    self->hosts = g_ptr_array_new_with_free_func(host_free);
    self->by_name = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    return self;
}

void
msk_cluster_state_free(MskClusterState *self)
{
    if (self != NULL) {
        g_hash_table_unref(self->by_name);
        g_ptr_array_unref(self->hosts);
        g_free(self->broken_links);
        g_free(self);
    }
}

MskClusterHost *
msk_cluster_state_add(MskClusterState *self, const char *name)
{
    MskClusterHost *host = g_new0(MskClusterHost, 1);

    host->name = g_strdup(name);
    g_ptr_array_add(self->hosts, host);
    if (*name != '\0' && msk_cluster_state_host(self, name) == NULL) {
        (void) g_hash_table_insert(self->by_name, msk_host_name_key(name), host); /* it is new */
    }
    return host;
}

MskClusterHost *
msk_cluster_state_host(const MskClusterState *self, const char *name)
{
    g_autofree char *key = msk_host_name_key(name);

    return g_hash_table_lookup(self->by_name, key);
}

MskClusterHost *
msk_cluster_state_own(const MskClusterState *self, const char *hostname)
{
    MskHostNameSearch search = {.wanted = hostname};

    for (unsigned i = 0; i < self->hosts->len; i++) {
        const MskClusterHost *host = g_ptr_array_index(self->hosts, i);

        msk_host_name_search_offer(&search, host->name, host);
    }
    return msk_host_name_search_result(&search);
}
