/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/cluster_state.h"

#include <string.h>

static void
host_free(void *data)
{
    MskClusterHost *self = data;

    g_free(self->name);
    g_free(self->id);
    g_free(self->device);
    g_free(self->fencing);
    g_free(self->note);
    g_free(self);
}

MskClusterState *
msk_cluster_state_new(void)
{
    MskClusterState *self = g_new0(MskClusterState, 1);

    self->hosts = g_ptr_array_new_with_free_func(host_free);
    return self;
}

void
msk_cluster_state_free(MskClusterState *self)
{
    if (self != NULL) {
        g_ptr_array_unref(self->hosts);
        g_free(self);
    }
}

MskClusterHost *
msk_cluster_state_add(MskClusterState *self, const char *name)
{
    MskClusterHost *host = g_new0(MskClusterHost, 1);

    host->name = g_strdup(name);
    g_ptr_array_add(self->hosts, host);
    return host;
}

MskClusterHost *
msk_cluster_state_host(const MskClusterState *self, const char *name)
{
    for (unsigned i = 0; i < self->hosts->len; i++) {
        MskClusterHost *host = g_ptr_array_index(self->hosts, i);

        if (g_ascii_strcasecmp(host->name, name) == 0) {
            return host;
        }
    }
    return NULL;
}

bool
msk_is_same_host(const char *one, const char *other)
{
    size_t one_length = strcspn(one, ".");
    size_t other_length = strcspn(other, ".");

    /* Two full names are the same host only as a whole. */
    if (one[one_length] != '\0' && other[other_length] != '\0') {
        return g_ascii_strcasecmp(one, other) == 0;
    }
    return one_length == other_length && g_ascii_strncasecmp(one, other, one_length) == 0;
}

MskClusterHost *
msk_cluster_state_own(const MskClusterState *self, const char *hostname)
{
    MskClusterHost *own = msk_cluster_state_host(self, hostname);

    for (unsigned i = 0; own == NULL && i < self->hosts->len; i++) {
        MskClusterHost *host = g_ptr_array_index(self->hosts, i);

        own = msk_is_same_host(host->name, hostname) ? host : NULL;
    }
    return own;
}
