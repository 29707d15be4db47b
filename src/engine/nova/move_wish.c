/* SPDX-License-Identifier: Apache-2.0 */

/* Asks msk_should_run() whether an evacuated server is to run on its new host. */

#include "base/error.h"
#include "compute/nova_client.h"
#include "engine/core/records.h"
#include "engine/nova/instance_actions.h"
#include "engine/nova/move_private.h"
#include "engine/nova/nova_facts.h"

/* Returns: (transfer full) (nullable) NULL if Nova stays unreachable; an empty list if its policy
 * hides the actions. */
static GPtrArray *
read_actions(MskNovaMove *self)
{
    MskRecovery *recovery = self->recovery;

    for (unsigned n_tries = 0;;) {
        MskComputeCall call = msk_recovery_read(recovery);
        g_autoptr(GError) error = NULL;
        int64_t asked_us = msk_now_us();
        GPtrArray *actions = msk_compute_list_actions(recovery->context->compute, &call,
                                                      self->row->instance_uuid, &error);

        if (actions != NULL) { /* otherwise a slow Nova is never asked to evacuate it */
            self->fresh_us += msk_now_us() - asked_us;
            return actions;
        }
        if (error->code != MSK_ERROR_UNAVAILABLE) {
            msk_recovery_failed(recovery, error);
            return g_ptr_array_new();
        }
        self->fresh_us = MIN(self->fresh_us, msk_now_us()); /* the server is read again */
        if (msk_now_us() >= self->deadline_us ||
            !msk_recovery_back_off(recovery, &n_tries, &call, error)) {
            return NULL;
        }
    }
}

static bool
is_in_error(const MskServer *server)
{
    return server->vm_state == MSK_VM_ERROR && !msk_server_is_being_stopped(server) &&
           !msk_server_is_being_booted(server);
}

/* An operator's evacuation that has failed, or a late target (see late_target.h), changes only the
 * state. The power state still shows how the server was. */
static bool
has_error_of_evacuation(const MskServer *server, const GPtrArray *actions)
{
    const MskServerAction *last = msk_last_action(actions, MSK_ACTION_NEW_PROCESS);

    return msk_server_is_being_rebuilt(server) ||
           (msk_action_does(last, MSK_ACTION_EVACUATES) && last->failed);
}

static void
set_wish(MskMoveRow *row, MskShould should)
{
    row->wish = should == MSK_SHOULD_RUN ? MSK_WISH_RUNNING : MSK_WISH_STOPPED;
    row->off_cause = should == MSK_SHOULD_UNDECIDED ? MSK_OFF_UNDECIDED : MSK_OFF_ON_PURPOSE;
}

/* Most servers need no query of their actions, because their monitor agrees with Nova's record. */
static bool
is_plain(const MskNovaSources *from, bool is_shown_running)
{
    const MskBackendFacts facts = {.shown = is_shown_running ? MSK_RUN_RUNNING : MSK_RUN_UNKNOWN};
    MskShould should = msk_should_run(from->record, &facts).verdict;

    if (is_shown_running) {
        return should == MSK_SHOULD_RUN && from->stored.wish != MSK_WISH_STOPPED;
    }
    return should == MSK_SHOULD_STAY_OFF && from->server->vm_state == MSK_VM_STOPPED &&
           from->move->wish != MSK_WISH_RUNNING && from->record->state == MSK_AT_REST;
}

void
msk_nova_move_find_wish(MskNovaMove *self)
{
    MskMoveRow *row = self->row;
    const MskServer *server = self->record.server;
    g_autoptr(MskInstanceRecord) record = NULL;
    MskNovaSources from = {.server = server, .move = row};
    bool was_running = msk_server_is_shown_running(server);

    if ((is_in_error(server) && row->wish == MSK_WISH_STOPPED) ||
        !msk_recovery_read_instance(self->recovery, NULL, server->uuid, &record) ||
        MSK_RECOVERY_STORE(self->recovery, msk_store_wish, server->uuid, &from.stored) !=
            MSK_STORE_DONE) {
        return;
    }
    from.record = record;
    if (is_plain(&from, was_running)) {
        set_wish(row, was_running ? MSK_SHOULD_RUN : MSK_SHOULD_STAY_OFF);
        return;
    }
    g_autoptr(GPtrArray) actions = read_actions(self);

    if (actions == NULL) {
        return;
    }
    if (is_in_error(server) && row->wish == MSK_WISH_UNKNOWN) {
        if (!has_error_of_evacuation(server, actions)) {
            row->wish = MSK_WISH_STOPPED;
            row->off_cause = MSK_OFF_IN_ERROR;
            return;
        }
        was_running = server->power_state != MSK_POWER_OFF;
    }
    from.actions = actions;
    MskBackendFacts facts = msk_nova_facts(&from);

    /* Without its actions, a server that is off stays so, as its owner may want that. */
    if (actions->len == 0 && msk_server_is_off(server)) {
        facts.wish = MSK_WISH_STOPPED;
    }
    facts.shown = was_running || row->wish == MSK_WISH_RUNNING ? MSK_RUN_RUNNING : MSK_RUN_UNKNOWN;
    set_wish(row, msk_should_run(record, &facts).verdict);
}
