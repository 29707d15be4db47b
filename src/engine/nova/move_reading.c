/* SPDX-License-Identifier: Apache-2.0 */

/* What Nova says about a server that is being evacuated, and about its migrations. */

#include "base/error.h"
#include "compute/nova_client.h"
#include "engine/nova/instance_actions.h"
#include "engine/nova/lost_evacuation.h"
#include "engine/nova/move_private.h"
#include "engine/nova/nova_state.h"

/* Nova shows a server at rest on its old host for a moment after it was evacuated. */
static bool
differs(const MskServer *one, const MskServer *other)
{
    return one->vm_state != other->vm_state || g_strcmp0(one->host, other->host) != 0 ||
           g_strcmp0(one->task_state, other->task_state) != 0 ||
           g_strcmp0(one->launched_at, other->launched_at) != 0;
}

/* @server: (transfer full) */
static void
take_server(MskNovaMove *self, MskServer *server, int64_t asked_us)
{
    const MskServer *last = self->record.server;
    /* A new rebuild may be an evacuation that began after the migrations were read. */
    bool begins_rebuild =
        msk_server_is_being_rebuilt(server) && (last == NULL || !msk_server_is_being_rebuilt(last));

    if (begins_rebuild ||
        (self->migrations == MSK_MIGRATIONS_OF_PLAN && (last == NULL || differs(last, server)))) {
        self->migrations = MSK_MIGRATIONS_OUTDATED;
    }
    if (last != NULL && !begins_rebuild && msk_server_is_being_rebuilt(server) &&
        differs(last, server)) {
        self->advanced_us = asked_us;
    }
    msk_server_free(self->record.server);
    self->record.server = server;
    self->record.read_us = asked_us;
    self->fresh_us =
        MAX(asked_us + MSK_DECISION_LIFETIME_US, msk_now_us() + MSK_SLOW_DECISION_LIFETIME_US);
}

/* Also waits while Nova is unreachable. */
MskOutcome
msk_nova_move_read_server(MskNovaMove *self)
{
    MskServerRef ref = {.uuid = self->row->instance_uuid};
    unsigned n_tries = 0;

    while (!msk_recovery_is_stopped(self->recovery)) {
        MskComputeCall call = msk_recovery_read(self->recovery);
        g_autoptr(GError) error = NULL;
        int64_t asked_us = 0;
        MskServer *server =
            self->is_just_locked ? msk_nova_move_find_listed(self, &asked_us) : NULL;

        if (server == NULL) {
            asked_us = msk_now_us();
            server = msk_compute_get_server(self->recovery->context->compute, &call, &ref, &error);
        }
        if (server == NULL && g_error_matches(error, MSK_ERROR, MSK_ERROR_NOT_FOUND)) {
            server = msk_server_new(ref.uuid);
            server->vm_state = MSK_VM_DELETED;
        }
        if (server != NULL) {
            take_server(self, server, asked_us);
            self->is_given_up = self->is_given_up ||
                                msk_evacuation_is_given_up(self->evacuation, ref.uuid, self->row);
            return MSK_DONE;
        }
        (void) msk_recovery_back_off(self->recovery, &n_tries, &call,
                                     error); /* the loop checks for a stop */
    }
    return MSK_STOPPED;
}

static void
begin_again(MskNovaMove *self, const MskOpenVerdict *verdict)
{
    msk_recovery_event(self->recovery, MSK_EVENT_EVACUATION_LOST,
                       MSK_DETAILS("instance", self->row->instance_uuid, "target",
                                   verdict->target != NULL ? verdict->target : "(not chosen)",
                                   "reason", msk_loss_text(verdict->loss)));
    self->lost_id = verdict->newest->id;
    self->record.last_ended_id = MAX(self->record.last_ended_id, self->lost_id);
    self->facts.phase = MSK_EVACUATION_NOT_REQUESTED;
    self->facts.has_settled = true;
    msk_nova_move_start_clock(self);
}

/* Returns: the last migration for which the scheduler has had its time. One that an earlier attempt
 * has left open must be that old by Nova's clock and by ours. */
static int64_t
find_last_old_id(const MskNovaMove *self, const GPtrArray *migrations)
{
    const MskRecoveryContext *context = self->recovery->context;
    int64_t now_us =
        MIN(msk_heartbeats_nova_time(msk_nova_state(context)->heartbeats), g_get_real_time());
    int64_t id = self->record.last_ended_id;

    for (unsigned i = 0; i < migrations->len && self->facts.phase == MSK_EVACUATION_NOT_REQUESTED;
         i++) {
        const MskMigration *one = g_ptr_array_index(migrations, i);

        if (g_strcmp0(one->instance_uuid, self->row->instance_uuid) == 0 &&
            now_us - one->created_us > context->settings->wait_period_after_evacuation_us / 2) {
            id = MAX(id, one->id);
        }
    }
    return msk_nova_move_is_slow(self) ? INT64_MAX : id;
}

/* The open evacuations are judged anew each time, as a target that was off can have booted. */
static void
judge_open(MskNovaMove *self, GPtrArray *migrations)
{
    g_auto(MskOpenVerdict) verdict = msk_evacuation_judge(
        self->recovery, migrations, self->row->instance_uuid, find_last_old_id(self, migrations));
    bool is_new_loss = verdict.newest != NULL && verdict.newest->id > self->lost_id;

    g_clear_pointer(&self->history, g_ptr_array_unref);
    self->history = g_ptr_array_ref(migrations);
    self->avoids_a_host = verdict.left_domain != NULL ||
                          msk_evacuation_has_failed_on_a_host(migrations, self->row->instance_uuid);
    if (verdict.open == MSK_OPEN_STALLED) {
        msk_nova_move_set_target(self, MSK_TARGET_FIXED, verdict.target);
    } else if (is_new_loss || self->choice == MSK_TARGET_FIXED) {
        msk_nova_move_set_target(self, MSK_TARGET_OPEN, NULL);
    }
    self->facts.open = verdict.open;
    if (is_new_loss) {
        begin_again(self, &verdict);
    }
}

/* See msk_reopen_evacuations(). Without the actions, which Nova's policy may hide, a server that is
 * being rebuilt cannot be judged. */
static bool
reopen(MskNovaMove *self, GPtrArray *migrations, MskComputeCall *call, GError **error)
{
    const char *uuid = self->row->instance_uuid;
    g_autoptr(GError) failure = NULL;
    g_autoptr(GPtrArray) actions =
        msk_compute_list_actions(self->recovery->context->compute, call, uuid, &failure);

    if (actions != NULL) {
        self->is_source_cleaned = msk_reopen_evacuations(migrations, actions, uuid);
    } else if (failure->code == MSK_ERROR_UNAVAILABLE ||
               msk_server_is_being_rebuilt(self->record.server)) {
        g_propagate_error(error, g_steal_pointer(&failure));
        return false;
    }
    return true;
}

/* Afterwards the server is read again: if its evacuation ended meanwhile, it is on its new host. */
MskOutcome
msk_nova_move_read_migrations(MskNovaMove *self)
{
    MskComputeCall call = msk_recovery_read(self->recovery);
    g_autoptr(GError) error = NULL;
    g_autoptr(GPtrArray) migrations = msk_compute_list_migrations(
        self->recovery->context->compute, &call, self->evacuation->host, &error);

    self->changed_us = self->record.read_us + 1;
    msk_nova_move_note_lock(self, false); /* a shared list may be older than the migrations */
    if (migrations == NULL) {
        msk_recovery_failed(self->recovery, error);
        return msk_nova_move_pause(self, msk_nova_pause_after_failure(&call));
    }
    msk_nova_record_note_migrations(&self->record, self->row->instance_uuid, migrations);
    if (self->record.has_completed && !reopen(self, migrations, &call, &error)) {
        self->migrations = MSK_MIGRATIONS_OUTDATED;
        msk_recovery_failed(self->recovery, error);
        return msk_nova_move_pause(self, msk_nova_pause_after_failure(&call));
    }
    self->migrations = MSK_MIGRATIONS_JUST_READ;
    judge_open(self, migrations);
    return MSK_DONE;
}
