/* SPDX-License-Identifier: Apache-2.0 */
#include "compute/cloud_records.h"

void
msk_compute_service_free(MskComputeService *self)
{
    if (self == NULL) {
        return;
    }
    g_free(self->id);
    g_free(self->host);
    g_free(self->binary);
    g_free(self->zone);
    g_free(self->disabled_reason);
    g_free(self);
}

GPtrArray *
msk_services_copy(const GPtrArray *services)
{
    GPtrArray *all = g_ptr_array_new_full(services->len, (GDestroyNotify) msk_compute_service_free);

    for (unsigned i = 0; i < services->len; i++) {
        MskComputeService *copy = g_memdup2(g_ptr_array_index(services, i), sizeof *copy);

        copy->id = g_strdup(copy->id);
        copy->host = g_strdup(copy->host);
        copy->binary = g_strdup(copy->binary);
        copy->zone = g_strdup(copy->zone);
        copy->disabled_reason = g_strdup(copy->disabled_reason);
        g_ptr_array_add(all, copy);
    }
    return all;
}

unsigned
msk_services_count(const GPtrArray *services, const char *binary)
{
    unsigned n = 0;

    for (unsigned i = 0; i < services->len; i++) {
        const MskComputeService *service = g_ptr_array_index(services, i);

        n += g_str_equal(service->binary, binary) ? 1 : 0;
    }
    return n;
}

bool
msk_services_are_down(const GPtrArray *services, const char *binary)
{
    for (unsigned i = 0; i < services->len; i++) {
        const MskComputeService *service = g_ptr_array_index(services, i);

        if (service->up && g_str_equal(service->binary, binary)) {
            return false;
        }
    }
    return msk_services_count(services, binary) > 0;
}

void
msk_migration_free(MskMigration *self)
{
    if (self == NULL) {
        return;
    }
    g_free(self->uuid);
    g_free(self->instance_uuid);
    g_free(self->source_host);
    g_free(self->dest_host);
    g_free(self->status);
    g_free(self);
}

MskMigrationState
msk_migration_state(const char *status)
{
    static const struct {
        const char *status;
        MskMigrationState state;
    } words[] = {
        {"done", MSK_MIGRATION_DONE},        {"completed", MSK_MIGRATION_DONE},
        {"error", MSK_MIGRATION_FAILED},     {"failed", MSK_MIGRATION_FAILED},
        {"cancelled", MSK_MIGRATION_FAILED},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(words); i++) {
        if (g_strcmp0(status, words[i].status) == 0) {
            return words[i].state;
        }
    }
    return MSK_MIGRATION_UNDER_WAY;
}

MskMigrationPhase
msk_migration_phase(const char *status)
{
    static const struct {
        const char *status;
        MskMigrationPhase phase;
    } words[] = {
        {"accepted", MSK_PHASE_PREPARING},
        {"queued", MSK_PHASE_QUEUED},
        {"preparing", MSK_PHASE_PREPARING},
        {"running", MSK_PHASE_COPYING},
        {"running (post-copy)", MSK_PHASE_FINISHING},
        {"post-migrating", MSK_PHASE_FINISHING},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(words); i++) {
        if (g_strcmp0(status, words[i].status) == 0) {
            return words[i].phase;
        }
    }
    return MSK_PHASE_UNKNOWN;
}

void
msk_aggregate_free(MskAggregate *self)
{
    if (self == NULL) {
        return;
    }
    g_free(self->name);
    g_free(self->zone);
    g_ptr_array_unref(self->hosts);
    g_clear_pointer(&self->metadata, g_hash_table_unref);
    g_free(self);
}

bool
msk_aggregate_has_host(const MskAggregate *self, const char *host)
{
    return g_ptr_array_find_with_equal_func(self->hosts, host, g_str_equal, NULL);
}

void
msk_server_action_free(MskServerAction *self)
{
    if (self != NULL) {
        g_free(self->name);
        g_free(self);
    }
}

MskServerGroup *
msk_server_group_new(const char *name, MskGroupPolicy policy)
{
    MskServerGroup *self = g_new0(MskServerGroup, 1);

    self->name = g_strdup(name);
    self->policy = policy;
    self->max_per_host = 1;
    self->members = g_ptr_array_new_with_free_func(g_free);
    return self;
}

void
msk_server_group_free(MskServerGroup *self)
{
    g_free(self->name);
    g_ptr_array_unref(self->members);
    g_free(self);
}

MskHypervisor *
msk_hypervisor_new(const char *host, const char *id)
{
    MskHypervisor *self = g_new0(MskHypervisor, 1);

    self->host = g_strdup(host);
    self->id = g_strdup(id);
    self->taken = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    return self;
}

void
msk_hypervisor_free(MskHypervisor *self)
{
    g_free(self->host);
    g_free(self->id);
    g_hash_table_unref(self->taken);
    g_free(self);
}
