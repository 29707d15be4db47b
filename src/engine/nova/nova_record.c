/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/nova/nova_record.h"

#include "engine/nova/evacuation_step.h"

void
msk_nova_record_note_migrations(MskNovaRecord *self, const char *uuid, const GPtrArray *migrations)
{
    self->is_evacuating = false;
    self->has_completed = false;
    for (unsigned i = 0; i < migrations->len; i++) {
        const MskMigration *migration = g_ptr_array_index(migrations, i);

        if (g_strcmp0(migration->instance_uuid, uuid) != 0) {
            continue;
        }
        self->has_completed = self->has_completed || msk_migration_is_completed(migration);
        if (migration->state == MSK_MIGRATION_UNDER_WAY) {
            self->is_evacuating = true;
        } else {
            self->last_ended_id = MAX(self->last_ended_id, migration->id);
        }
    }
}

MskNovaRecord *
msk_nova_record_new(const MskServer *server, const GPtrArray *migrations, int64_t read_us)
{
    MskNovaRecord *self = g_new0(MskNovaRecord, 1);

    self->server = msk_server_copy(server);
    self->read_us = read_us;
    msk_nova_record_note_migrations(self, server->uuid, migrations);
    return self;
}

bool
msk_nova_record_may_be_leaving(const MskNovaRecord *self)
{
    return self->is_evacuating ||
           (self->has_completed &&
            (msk_server_is_being_rebuilt(self->server) || self->server->vm_state == MSK_VM_ERROR));
}

bool
msk_nova_record_has_failed_before(const MskNovaRecord *self)
{
    return self->server->vm_state == MSK_VM_ERROR && self->last_ended_id != 0;
}

void
msk_nova_record_free(MskNovaRecord *self)
{
    msk_server_free(self->server);
    g_free(self);
}
