/* SPDX-License-Identifier: Apache-2.0 */

/* Whether an evacuated server is to run on its new host, by its state, its record and its actions.
 */

#include "base/error.h"
#include "compute/nova_client.h"
#include "engine/core/records.h"
#include "engine/nova/held_moves.h"
#include "engine/nova/instance_actions.h"
#include "engine/nova/move_private.h"
#include "store/records/instance_records.h"

static bool
is_in_error(const MskServer *server)
{
    return server->vm_state == MSK_VM_ERROR && !msk_server_is_off(server);
}

static bool
is_halted(const MskServer *server)
{
    return server->vm_state == MSK_VM_PAUSED || msk_server_is_being_halted(server);
}

/* A rebuild or a hard reboot is reported as a stop too, but has started a new process since.
 * @record: (nullable) */
static bool
was_stopped_last(const MskInstanceRecord *record, const GPtrArray *actions)
{
    return record != NULL && msk_is_after_last_process(actions, record->stopped_at.wall_us);
}

/* Until its cold migration to this host is confirmed, its record is that of its old host.
 * @ret: (out) (transfer full) Returns: false when the recovery was stopped. */
static bool
read_record(const MskNovaMove *self, MskInstanceRecord **ret)
{
    MskRecovery *recovery = self->recovery;
    const MskServer *server = self->record.server;
    bool has_arrived =
        server->vm_state == MSK_VM_RESIZED ||
        (server->task_state != NULL && g_str_has_prefix(server->task_state, "resize"));
    g_autoptr(GPtrArray) down = NULL;

    if (!msk_recovery_read_instance(recovery, NULL, server->uuid, ret)) {
        return false;
    }
    if (!has_arrived || *ret == NULL || (*ret)->state != MSK_AT_REST || (*ret)->is_given_up) {
        return true;
    }
    if (MSK_RECOVERY_STORE(recovery, msk_store_down_list, NULL, &down) != MSK_STORE_DONE) {
        return false;
    }
    const MskInstanceRecord *old = msk_down_find(down, server->uuid);

    if (old != NULL && (*ret)->stopped_at.wall_us < old->failed_at.wall_us) {
        msk_instance_record_free(*ret);
        *ret = msk_instance_record_copy(old);
    }
    return true;
}

/* Its guest may have powered itself off before it was moved or rebuilt in that state. Returns:
 * also true when the recovery was stopped. @record: (nullable) */
static bool
was_shut_down_earlier(const MskNovaMove *self, const MskInstanceRecord *record,
                      const GPtrArray *actions)
{
    g_autoptr(GPtrArray) records = NULL;
    int64_t ran_from_us = 0;

    if (record == NULL || record->state == MSK_AT_REST ||
        !msk_was_handled_while_off(actions, &ran_from_us)) {
        return false;
    }
    if (MSK_RECOVERY_STORE(self->recovery, msk_store_records_of_instance, record->uuid, &records) !=
        MSK_STORE_DONE) {
        return true;
    }
    for (unsigned i = 0; i < records->len; i++) {
        const MskInstanceRecord *other = g_ptr_array_index(records, i);
        bool is_by_host = other->state == MSK_DOWN_HOST_STOPPING ||
                          (msk_down_was_lost_with_host(other) && msk_down_awaits_shutdown(other));

        if (!is_by_host &&
            other->stopped_at.wall_us > MAX(ran_from_us, record->failed_at.wall_us)) {
            return !msk_is_last_stop_ours(actions, true);
        }
    }
    return false;
}

/* nova-compute records every end of a QEMU process that it did not ask for in the same way. The
 * instance's record tells a guest that powered itself off from one that went down with its host. */
static bool
is_wanted_by(const MskNovaMove *self, const GPtrArray *actions)
{
    MskRecovery *recovery = self->recovery;
    g_autoptr(MskInstanceRecord) record = NULL;

    if (!read_record(self, &record) ||
        (msk_server_is_off(self->record.server) && was_shut_down_earlier(self, record, actions))) {
        return false;
    }
    int64_t failed_us = recovery->failed_at.wall_us - MSK_CLOCK_SKEW_US;
    /* It may have been down since before its host failed. */
    int64_t ran_us = record != NULL && record->state != MSK_AT_REST
                         ? MIN(failed_us, record->failed_at.wall_us - MSK_CLOCK_SKEW_US)
                         : failed_us;
    const MskWishContext context = {.stopped_by_recovery = true,
                                    .crashed_us = failed_us,
                                    .ran_at_us =
                                        self->row->wanted == MSK_WANTED_RUNNING ? ran_us : 0};

    if (is_in_error(self->record.server)) {
        bool had_powered_off = msk_was_stopped_before_failed_evacuations(actions) &&
                               (record == NULL || record->state == MSK_AT_REST) &&
                               !msk_was_found_dead_since(actions, failed_us);
        bool has_failed_by_hand = !had_powered_off && msk_is_last_operation_evacuation(actions) &&
                                  !msk_is_last_evacuation_ours(actions) &&
                                  self->record.server->power_state != MSK_POWER_OFF;

        return (self->row->wanted == MSK_WANTED_RUNNING || has_failed_by_hand) &&
               msk_owner_wish(actions, context) != MSK_WISH_STOPPED;
    }
    /* An earlier attempt stops an instance that was off, to take it out of error. */
    bool was_off =
        self->row->wanted == MSK_WANTED_STOPPED || self->row->wanted == MSK_WANTED_LEFT_OFF;
    bool is_restarted = record != NULL && record->state != MSK_AT_REST &&
                        record->restart.own_stop != MSK_OWN_STOP_NONE;
    bool was_shut_down = was_stopped_last(record, actions);

    if (is_halted(self->record.server)) {
        return is_restarted && msk_is_last_stop_ours(actions, false);
    }
    /* Neither its host nor the engine has caused that stop. */
    if (was_shut_down && record->state != MSK_DOWN_HOST_STOPPING &&
        !(msk_down_was_lost_with_host(record) && msk_down_awaits_shutdown(record)) &&
        !msk_is_last_stop_ours(actions, self->record.server->vm_state == MSK_VM_STOPPED)) {
        return false;
    }
    if ((msk_server_is_being_stopped(self->record.server) && !was_off) || is_restarted ||
        msk_down_was_lost_with_host(record)) {
        return msk_owner_wish(actions, context) != MSK_WISH_STOPPED;
    }
    /* It may have waited long for its restart, such as for the storage that its host had lost. */
    bool awaits_restart = record != NULL && record->state != MSK_AT_REST &&
                          (record->need == MSK_NEED_RESTART_AFTER_CRASH ||
                           record->need == MSK_NEED_RESTART_AFTER_ERRORS) &&
                          self->is_restarted_after_crash;

    /* Nova logs no stop for a server that it finds off before its resize is confirmed. */
    if (awaits_restart && !was_shut_down && self->record.server->vm_state == MSK_VM_RESIZED) {
        return msk_owner_wish(actions, context) != MSK_WISH_STOPPED;
    }
    if (record != NULL && msk_was_given_up_off(record) &&
        !msk_has_run_since(actions, msk_to_wall(record->since, record->ahead_us).wall_us)) {
        return false;
    }
    /* It has not run since its failure, as a rebuild or a snapshot does not start it. */
    if (awaits_restart && record->stopped_at.wall_us == 0 && msk_was_found_dead_since(actions, 0)) {
        return true;
    }
    /* An operation on it after Nova found it off, also an earlier attempt, has left it off. */
    return !was_shut_down && msk_has_died_since_last_operation(actions) &&
           (awaits_restart || msk_was_found_dead_since(actions, failed_us));
}

/* Returns: (transfer full) (nullable) */
static GPtrArray *
read_actions(MskNovaMove *self)
{
    MskRecovery *recovery = self->recovery;
    GPtrArray *actions = NULL;
    unsigned n_tries = 0;
    bool again = true;

    while (again) {
        MskComputeCall call = msk_recovery_read(recovery);
        g_autoptr(GError) error = NULL;
        int64_t asked_us = msk_now_us();

        actions = msk_compute_list_actions(recovery->context->compute, &call,
                                           self->row->instance_uuid, &error);
        if (actions != NULL) { /* else a slow Nova is never asked to evacuate it */
            self->fresh_us += msk_now_us() - asked_us;
        } else if (error->code == MSK_ERROR_UNAVAILABLE) {
            self->fresh_us = MIN(self->fresh_us, msk_now_us()); /* no request rests on a guess */
        } else {
            msk_recovery_failed(recovery, error); /* it stays off, as its owner may want that */
        }
        again = actions == NULL && error->code == MSK_ERROR_UNAVAILABLE &&
                msk_now_us() < self->deadline_us &&
                msk_recovery_back_off(recovery, &n_tries, &call, error);
    }
    return actions;
}

/* Whether a server that is off, being stopped or in error is to run all the same: the recovery of
 * an instance has stopped it to start it again, its host has come back for a while without it, or
 * an operator's evacuation has failed. */
static bool
is_wanted_on(MskNovaMove *self)
{
    g_autoptr(GPtrArray) actions = read_actions(self);

    return actions != NULL
               ? is_wanted_by(self, actions)
               : is_in_error(self->record.server) && self->row->wanted == MSK_WANTED_RUNNING;
}

/* An evacuation to this host may have started a server that is to stay off, and the host has died
 * before that move could stop it. Returns: UNKNOWN if that is not so. */
static MskWanted
find_wanted_by_last_move(MskNovaMove *self)
{
    g_autoptr(GPtrArray) rows = NULL;

    if (MSK_RECOVERY_STORE(self->recovery, msk_store_moves_list_awaited, self->row->instance_uuid,
                           &rows) != MSK_STORE_DONE ||
        rows == NULL) {
        return MSK_WANTED_UNKNOWN; /* the recovery was stopped */
    }
    const MskMoveRow *held = msk_find_held_stop(rows);
    g_autoptr(GPtrArray) actions = held != NULL ? read_actions(self) : NULL;

    return held != NULL && (actions == NULL || msk_was_started_by_move(held, actions))
               ? held->wanted
               : MSK_WANTED_UNKNOWN;
}

/* Whether the last that its monitor has said is an orderly stop, and no failure. A snapshot that
 * has found it off has started no process. */
static bool
has_reported_stop(MskNovaMove *self)
{
    g_autoptr(MskInstanceRecord) record = NULL;

    if (!msk_recovery_read_instance(self->recovery, NULL, self->row->instance_uuid, &record) ||
        record == NULL || record->state != MSK_AT_REST || record->stopped_at.wall_us == 0) {
        return false;
    }
    g_autoptr(GPtrArray) actions = read_actions(self);

    return actions == NULL || was_stopped_last(record, actions) ||
           (msk_server_is_off_in_snapshot(self->record.server) &&
            record->stopped_at.wall_us > msk_last_start_us(actions) + MSK_SYNCED_SKEW_US);
}

/* An error hides how the server was. Its owner may have stopped it since a record or an earlier
 * move said that it should run. */
MskWanted
msk_nova_move_find_wanted(MskNovaMove *self)
{
    const MskServer *server = self->record.server;
    MskWanted before = self->row->wanted;
    bool is_recalled = before == MSK_WANTED_RUNNING && self->row->status == MSK_MOVE_PENDING;

    if (is_in_error(server) && is_recalled) {
        return is_wanted_on(self) ? MSK_WANTED_RUNNING : MSK_WANTED_STOPPED;
    }
    if (is_in_error(server) && before == MSK_WANTED_UNKNOWN &&
        msk_server_is_being_rebuilt(server) && server->power_state != MSK_POWER_UNKNOWN) {
        /* See late_target.h. */
        return server->power_state == MSK_POWER_RUNNING && !has_reported_stop(self)
                   ? MSK_WANTED_RUNNING
                   : MSK_WANTED_STOPPED;
    }
    bool is_active = server->vm_state == MSK_VM_ACTIVE && server->task_state == NULL;
    MskWanted by_move = is_active || msk_server_is_being_stopped(server)
                            ? find_wanted_by_last_move(self)
                            : MSK_WANTED_UNKNOWN;

    if (by_move != MSK_WANTED_UNKNOWN) {
        return by_move;
    }
    if (is_active) {
        return MSK_WANTED_RUNNING;
    }
    if (msk_server_is_off_in_snapshot(server) && has_reported_stop(self)) {
        return MSK_WANTED_STOPPED;
    }
    bool is_hidden =
        before == MSK_WANTED_UNKNOWN && msk_nova_record_has_failed_before(&self->record);

    if (is_hidden && is_in_error(server)) {
        g_autoptr(GPtrArray) actions = read_actions(self);

        if (actions != NULL && is_wanted_by(self, actions)) {
            return MSK_WANTED_RUNNING;
        }
        bool was_stopped = actions != NULL && (server->power_state == MSK_POWER_OFF ||
                                               msk_was_stopped_before_failed_evacuations(actions));

        return was_stopped ? MSK_WANTED_STOPPED : msk_server_wanted(server, before);
    }
    /* Until a resize is confirmed, only the power state shows that Nova has found it off. */
    bool is_off = msk_server_is_off(server) ||
                  (server->vm_state == MSK_VM_RESIZED && server->power_state == MSK_POWER_OFF);

    return (is_off || is_hidden || is_halted(server)) && is_wanted_on(self)
               ? MSK_WANTED_RUNNING
               : msk_server_wanted(server, before);
}
