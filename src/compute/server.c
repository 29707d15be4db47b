/* SPDX-License-Identifier: Apache-2.0 */
#include "compute/server.h"

#include "base/number.h"

MskServer *
msk_server_new(const char *uuid)
{
    MskServer *self = g_new0(MskServer, 1);

    self->uuid = g_strdup(uuid);
    self->metadata = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    return self;
}

void
msk_server_free(MskServer *self)
{
    if (self == NULL) {
        return;
    }
    g_free(self->uuid);
    g_free(self->name);
    g_free(self->host);
    g_free(self->hypervisor);
    g_free(self->task_state);
    g_free(self->host_status);
    g_free(self->fault);
    g_free(self->launched_at);
    g_free(self->project);
    g_free(self->flavor);
    g_strfreev(self->aggregate_specs);
    g_strfreev(self->traits);
    g_strfreev(self->volumes);
    g_free(self->pinned_zone);
    g_hash_table_unref(self->metadata);
    g_clear_pointer(&self->flavor_metadata, g_hash_table_unref);
    g_free(self);
}

const char *
msk_server_flavor_value(const MskServer *self, const char *key)
{
    return self->flavor_metadata != NULL ? g_hash_table_lookup(self->flavor_metadata, key) : NULL;
}

bool
msk_server_read_bool(const MskServer *self, const char *key, bool *ret)
{
    const char *own = g_hash_table_lookup(self->metadata, key);
    const char *of_flavor = msk_server_flavor_value(self, key);

    return (own != NULL && msk_parse_bool(own, ret)) ||
           (of_flavor != NULL && msk_parse_bool(of_flavor, ret));
}

void
msk_domain_snapshot_free(MskDomainSnapshot *self)
{
    g_free(self->definition);
    g_free(self);
}

void
msk_guest_free(MskGuest *self)
{
    if (self != NULL) {
        msk_server_free(self->server);
        g_free(self->definition);
        g_free(self);
    }
}

const char *
msk_vm_state_name(MskVmState state)
{
    static const char *const names[MSK_N_VM_STATES] = {
        [MSK_VM_ACTIVE] = "active",       [MSK_VM_STOPPED] = "stopped",
        [MSK_VM_PAUSED] = "paused",       [MSK_VM_RESCUED] = "rescued",
        [MSK_VM_SUSPENDED] = "suspended", [MSK_VM_RESIZED] = "resized",
        [MSK_VM_ERROR] = "error",         [MSK_VM_BUILDING] = "building",
        [MSK_VM_SHELVED] = "shelved",     [MSK_VM_DELETED] = "deleted",
        [MSK_VM_OTHER] = "other",
    };

    g_assert((unsigned) state < G_N_ELEMENTS(names));
    return names[state];
}

MskVmState
msk_vm_state_from_name(const char *name)
{
    /* Two of Nova's words for what is one state to a recovery. */
    static const struct {
        const char *name;
        MskVmState state;
    } synonyms[] = {{"shelved_offloaded", MSK_VM_SHELVED}, {"soft-delete", MSK_VM_DELETED}};

    for (size_t i = 0; i < G_N_ELEMENTS(synonyms); i++) {
        if (g_strcmp0(name, synonyms[i].name) == 0) {
            return synonyms[i].state;
        }
    }
    for (int state = 0; state < MSK_VM_OTHER; state++) {
        if (g_strcmp0(name, msk_vm_state_name((MskVmState) state)) == 0) {
            return (MskVmState) state;
        }
    }
    return MSK_VM_OTHER;
}

MskServer *
msk_server_copy(const MskServer *self)
{
    MskServer *copy = msk_server_new(self->uuid);
    GHashTable *metadata = copy->metadata;
    char *uuid = copy->uuid;
    GHashTableIter iter;
    void *key = NULL;
    void *value = NULL;

    *copy = *self;
    copy->uuid = uuid;
    copy->name = g_strdup(self->name);
    copy->host = g_strdup(self->host);
    copy->hypervisor = g_strdup(self->hypervisor);
    copy->task_state = g_strdup(self->task_state);
    copy->host_status = g_strdup(self->host_status);
    copy->fault = g_strdup(self->fault);
    copy->launched_at = g_strdup(self->launched_at);
    copy->project = g_strdup(self->project);
    copy->flavor = g_strdup(self->flavor);
    copy->aggregate_specs = g_strdupv(self->aggregate_specs);
    copy->traits = g_strdupv(self->traits);
    copy->volumes = g_strdupv(self->volumes);
    copy->pinned_zone = g_strdup(self->pinned_zone);
    copy->metadata = metadata;
    copy->flavor_metadata =
        self->flavor_metadata != NULL ? g_hash_table_ref(self->flavor_metadata) : NULL;
    g_hash_table_iter_init(&iter, self->metadata);
    while (g_hash_table_iter_next(&iter, &key, &value)) {
        g_hash_table_insert(metadata, g_strdup(key), g_strdup(value));
    }
    return copy;
}
