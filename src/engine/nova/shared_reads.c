/* SPDX-License-Identifier: Apache-2.0 */

/*
 * The moves of a host begin together, and ask Nova the same questions. One list answers them all.
 * Whatever a list leaves open, the move asks by itself.
 */

#include "compute/nova_client.h"
#include "engine/nova/move_private.h"
#include "engine/nova/nova_state.h"

/* A list of a host's servers costs Nova as much as reading a few, and a share of all of them. */
#define MIN_READERS        4u
#define SERVERS_PER_READER 3u

void
msk_nova_move_note_lock(MskNovaMove *self, bool is_just_locked)
{
    if (is_just_locked && !self->is_just_locked) {
        self->evacuation->n_just_locked++;
    } else if (!is_just_locked && self->is_just_locked) {
        self->evacuation->n_just_locked--;
    }
    self->is_just_locked = is_just_locked;
}

/* While another cell hangs, each list takes a minute, and a query of one server does not. */
static bool
are_lists_quick(const MskNovaMove *self)
{
    return msk_heartbeats_took_us(msk_nova_state(self->recovery->context)->heartbeats) <
           MSK_SLOW_LIST_US;
}

static void
forget(MskSharedList *list)
{
    g_clear_pointer(&list->entries, g_ptr_array_unref);
    list->asked_us = msk_now_us();
}

static bool
is_usable(const MskNovaMove *self, const MskSharedList *list)
{
    return list->asked_us >= MAX(self->locked_us, self->changed_us) &&
           msk_now_us() - list->asked_us < MSK_DECISION_LIFETIME_US - MSK_SLOW_DECISION_LIFETIME_US;
}

static bool
is_worth_a_list(const MskEvacuation *evacuation, unsigned n_readers)
{
    return n_readers >= MIN_READERS && n_readers * SERVERS_PER_READER >= evacuation->instances->len;
}

/* Nova answers the locks of a host one by one, so the first move would always read alone. */
static void
wait_for_other_locks(const MskNovaMove *self)
{
    const MskEvacuation *evacuation = self->evacuation;

    while (evacuation->n_locking > 0 &&
           is_worth_a_list(evacuation, evacuation->n_locking + evacuation->n_just_locked) &&
           msk_now_us() - self->locked_us < MSK_MOVE_POLL_US &&
           msk_recovery_pause(self->recovery, MSK_SHORTEST_POLL_US)) {
    }
}

MskServer *
msk_nova_move_find_listed(MskNovaMove *self, int64_t *ret_asked_us)
{
    MskEvacuation *evacuation = self->evacuation;
    MskSharedList *list = &evacuation->servers;
    MskServer *found = NULL;

    msk_limit_enter(&list->one_reads);
    bool may_list = !is_usable(self, list) && are_lists_quick(self);

    if (may_list) {
        wait_for_other_locks(self);
    }
    if (may_list && is_worth_a_list(evacuation, evacuation->n_just_locked)) {
        MskComputeCall call = msk_recovery_read(self->recovery);

        forget(list);
        list->entries = msk_compute_list_servers(self->recovery->context->compute, &call,
                                                 evacuation->host, NULL);
    }
    for (unsigned i = 0; list->entries != NULL && found == NULL && i < list->entries->len; i++) {
        const MskServer *server = g_ptr_array_index(list->entries, i);

        if (g_str_equal(server->uuid, self->row->instance_uuid) && is_usable(self, list)) {
            found = msk_server_copy(server);
            *ret_asked_us = list->asked_us;
        }
    }
    msk_nova_move_note_lock(self, false);
    msk_limit_leave(&list->one_reads);
    return found;
}

/* A migration that has brought a server to the dead host began before the round listed it there. */
bool
msk_nova_move_may_be_migrating(const MskNovaMove *self)
{
    MskSharedList *list = &self->evacuation->live_migrations;

    if (!are_lists_quick(self)) {
        return true;
    }
    msk_limit_enter(&list->one_reads);
    if (list->asked_us == 0) {
        MskComputeCall call = msk_recovery_read(self->recovery);

        forget(list);
        list->entries =
            msk_compute_list_live_migrations(self->recovery->context->compute, &call, NULL, NULL);
    }
    bool may_be = list->entries == NULL;

    for (unsigned i = 0; !may_be && i < list->entries->len; i++) {
        const MskMigration *migration = g_ptr_array_index(list->entries, i);

        may_be = g_str_equal(migration->instance_uuid, self->row->instance_uuid);
    }
    msk_limit_leave(&list->one_reads);
    return may_be;
}
