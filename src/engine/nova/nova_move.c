/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/nova/nova_move.h"

#include "base/error.h"
#include "compute/nova_client.h"
#include "engine/core/permit.h"
#include "engine/nova/evacuation_step.h"
#include "engine/nova/held_moves.h"
#include "engine/nova/instance_actions.h"
#include "engine/nova/lost_evacuation.h"
#include "engine/nova/nova_state.h"
#include "engine/nova/refusals.h"
#include "engine/settings/time_limits.h"

#define UNLOCK_TRIES    3u
#define UNCERTAIN_TRIES 3u /* of an evacuation, in one attempt */

/* Whether the migrations that were read last still apply. */
typedef enum {
    MIGRATIONS_OF_PLAN, /* as long as the server is as it was, and nothing was requested */
    MIGRATIONS_JUST_READ,
    MIGRATIONS_OUTDATED,
} Migrations;

/* The steps return MSK_DONE to go on, whether or not the move has ended. */
typedef struct {
    MskEvacuation *evacuation;
    MskRecovery *recovery;
    MskMoveRow *row;
    MskEvacuationFacts facts;
    MskOutcome outcome;            /* once the move has ended */
    bool is_restarted_after_crash; /* by its metadata and the options */
    bool has_place;                /* it counts against the limit of pace.h */
    bool has_ended;                /* Nova has told that the evacuation has, since the last wait */
    bool is_source_cleaned;        /* nova-compute has started there, and removed the domain */
    bool is_timed;                 /* its speed is still to be noted */
    unsigned n_uncertain;          /* refusals of its evacuation */
    char *target;    /* (nullable) of the next request; NULL leaves it to the scheduler */
    int64_t lost_id; /* of the last migration that was given up */

    /* Times are on msk_now_us(). */
    MskNovaRecord record;
    Migrations migrations;
    int64_t fresh_us;      /* requests may rest on the record until then */
    int64_t changed_us;    /* a record that was read before this is out of date */
    int64_t remembered_us; /* the read_us of the record from which row->wanted is */
    int64_t locked_us;     /* 0: not by this move */
    int64_t advanced_us;   /* when its rebuild was last seen to reach a further task */
    int64_t deadline_us;
} Move;

/* ---- what Nova says ---------------------------------------------------------------------- */

static void
take_migrations(MskNovaRecord *self, const char *uuid, const GPtrArray *migrations)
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
    take_migrations(self, server->uuid, migrations);
    return self;
}

bool
msk_nova_record_may_be_leaving(const MskNovaRecord *self)
{
    return self->is_evacuating ||
           (self->has_completed &&
            (msk_server_is_being_rebuilt(self->server) || self->server->vm_state == MSK_VM_ERROR));
}

static bool
has_failed_before(const MskNovaRecord *self)
{
    return self->server->vm_state == MSK_VM_ERROR && self->last_ended_id != 0;
}

void
msk_nova_record_free(MskNovaRecord *self)
{
    msk_server_free(self->server);
    g_free(self);
}

static MskOutcome
pause_for(const Move *self, int64_t duration_us)
{
    return msk_recovery_pause(self->recovery, duration_us) ? MSK_DONE : MSK_STOPPED;
}

static int64_t
pause_after_failure(const MskComputeCall *call)
{
    return MAX(MSK_SECONDS(call->retry_after_s), MSK_MOVE_POLL_US);
}

/* Whether the next step may rest on the record. */
static bool
is_fresh(const Move *self)
{
    return self->record.server != NULL && self->record.read_us >= self->changed_us &&
           msk_now_us() < self->fresh_us - MSK_SLOW_DECISION_LIFETIME_US / 2;
}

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
take_server(Move *self, MskServer *server, int64_t asked_us)
{
    const MskServer *last = self->record.server;
    /* That may be an evacuation which began after the migrations were read. */
    bool begins_rebuild =
        msk_server_is_being_rebuilt(server) && (last == NULL || !msk_server_is_being_rebuilt(last));

    if (begins_rebuild ||
        (self->migrations == MIGRATIONS_OF_PLAN && (last == NULL || differs(last, server)))) {
        self->migrations = MIGRATIONS_OUTDATED;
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
static MskOutcome
read_server(Move *self)
{
    MskServerRef ref = {.uuid = self->row->instance_uuid};
    unsigned n_tries = 0;

    while (!msk_recovery_is_stopped(self->recovery)) {
        MskComputeCall call = msk_recovery_read(self->recovery);
        g_autoptr(GError) error = NULL;
        int64_t asked_us = msk_now_us();
        MskServer *server =
            msk_compute_get_server(self->recovery->context->compute, &call, &ref, &error);

        if (server == NULL && g_error_matches(error, MSK_ERROR, MSK_ERROR_NOT_FOUND)) {
            server = msk_server_new(ref.uuid);
            server->vm_state = MSK_VM_DELETED;
        }
        if (server != NULL) {
            take_server(self, server, asked_us);
            return MSK_DONE;
        }
        (void) msk_recovery_back_off(self->recovery, &n_tries, &call, error); /* the loop asks */
    }
    return MSK_STOPPED;
}

static void
start_clock(Move *self)
{
    self->deadline_us =
        msk_now_us() + self->recovery->context->settings->wait_period_after_evacuation_us;
}

static bool
is_slow(const Move *self)
{
    return self->deadline_us - msk_now_us() <
           self->recovery->context->settings->wait_period_after_evacuation_us / 2;
}

/* An evacuation has not failed while it advances, or while Nova works through those before it. */
static int64_t
late_after_us(const Move *self)
{
    const MskRecoveryContext *context = self->recovery->context;
    int64_t progress_us = MAX(self->advanced_us, msk_nova_state(context)->last_end_us);

    if (self->facts.phase != MSK_EVACUATION_ACCEPTED || progress_us == 0 ||
        !msk_server_is_being_rebuilt(self->record.server)) {
        return self->deadline_us;
    }
    return CLAMP(progress_us + context->settings->wait_period_after_evacuation_us,
                 self->deadline_us, self->deadline_us + MSK_STALLED_US);
}

static void
begin_again(Move *self, const MskOpenVerdict *verdict)
{
    msk_recovery_event(self->recovery, MSK_EVENT_EVACUATION_LOST,
                       MSK_DETAILS("instance", self->row->instance_uuid, "target",
                                   verdict->target != NULL ? verdict->target : "(not chosen)",
                                   "reason", msk_loss_text(verdict->loss)));
    self->lost_id = verdict->newest->id;
    self->record.last_ended_id = MAX(self->record.last_ended_id, self->lost_id);
    self->facts.phase = MSK_EVACUATION_NOT_REQUESTED;
    self->facts.has_settled = true;
    start_clock(self);
}

/* The open evacuations are judged anew each time, as a target that was off can have booted. */
static void
judge_open(Move *self, const GPtrArray *migrations)
{
    g_auto(MskOpenVerdict) verdict =
        msk_evacuation_judge(self->recovery, migrations, self->row->instance_uuid,
                             is_slow(self) ? INT64_MAX : self->record.last_ended_id);
    const char *target = self->evacuation->reserved;
    const MskMigration *avoided =
        verdict.left_domain != NULL
            ? verdict.left_domain
            : msk_evacuation_find_repeated_failure(migrations, self->row->instance_uuid);

    if (verdict.open == MSK_OPEN_STALLED) {
        target = verdict.target;
    } else if (avoided != NULL && target == NULL) {
        const MskSharedPlan *plan = self->evacuation->plan;
        const MskVerdict *planned = g_hash_table_lookup(plan->by_uuid, self->row->instance_uuid);

        target = msk_evacuation_other_target(plan->survey, migrations, avoided,
                                             planned != NULL ? planned->instance->group : NULL);
    }
    g_free(self->target);
    self->target = g_strdup(target);
    self->facts.open = verdict.open;
    if (verdict.newest != NULL && verdict.newest->id > self->lost_id) {
        begin_again(self, &verdict);
    }
}

/* See msk_reopen_evacuations(). Without the actions, which Nova's policy may hide, a server that is
 * being rebuilt cannot be judged. */
static bool
reopen(Move *self, GPtrArray *migrations, MskComputeCall *call, GError **error)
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
static MskOutcome
read_migrations(Move *self)
{
    MskComputeCall call = msk_recovery_read(self->recovery);
    g_autoptr(GError) error = NULL;
    g_autoptr(GPtrArray) migrations = msk_compute_list_migrations(
        self->recovery->context->compute, &call, self->evacuation->host, &error);

    self->changed_us = self->record.read_us + 1;
    if (migrations == NULL) {
        msk_recovery_failed(self->recovery, error);
        return pause_for(self, pause_after_failure(&call));
    }
    take_migrations(&self->record, self->row->instance_uuid, migrations);
    if (self->record.has_completed && !reopen(self, migrations, &call, &error)) {
        self->migrations = MIGRATIONS_OUTDATED;
        msk_recovery_failed(self->recovery, error);
        return pause_for(self, pause_after_failure(&call));
    }
    self->migrations = MIGRATIONS_JUST_READ;
    judge_open(self, migrations);
    return MSK_DONE;
}

/* ---- how the server is to be ------------------------------------------------------------- */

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

/* nova-compute records every end of a QEMU process that it did not ask for in the same way. The
 * instance's record tells a guest that powered itself off from one that went down with its host. */
static bool
is_wanted_by(const Move *self, const GPtrArray *actions)
{
    MskRecovery *recovery = self->recovery;
    g_autoptr(MskInstanceRecord) record = NULL;

    if (!msk_recovery_read_instance(recovery, NULL, self->row->instance_uuid, &record)) {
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
    bool was_shut_down = record != NULL && record->stopped_at.wall_us >
                                               msk_last_start_or_move_us(actions) + G_USEC_PER_SEC;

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
                          record->need == MSK_NEED_RESTART_AFTER_CRASH &&
                          self->is_restarted_after_crash;

    /* An operation on it after Nova found it off, also an earlier attempt, has left it off. */
    return !was_shut_down && msk_has_died_since_last_operation(actions) &&
           (awaits_restart || msk_was_found_dead_since(actions, failed_us));
}

/* Returns: (transfer full) (nullable) */
static GPtrArray *
read_actions(Move *self)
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
is_wanted_on(Move *self)
{
    g_autoptr(GPtrArray) actions = read_actions(self);

    return actions != NULL
               ? is_wanted_by(self, actions)
               : is_in_error(self->record.server) && self->row->wanted == MSK_WANTED_RUNNING;
}

/* An evacuation to this host may have started a server that is to stay off, and the host has died
 * before that move could stop it. */
static MskWanted
find_wanted_of_active(Move *self)
{
    g_autoptr(GPtrArray) rows = NULL;

    if (MSK_RECOVERY_STORE(self->recovery, msk_store_moves_list_awaited, self->row->instance_uuid,
                           &rows) != MSK_STORE_DONE ||
        rows == NULL) {
        return MSK_WANTED_RUNNING; /* the recovery was stopped */
    }
    const MskMoveRow *held = msk_find_held_stop(rows);
    g_autoptr(GPtrArray) actions = held != NULL ? read_actions(self) : NULL;

    return held != NULL && (actions == NULL || msk_was_started_by_move(held, actions))
               ? held->wanted
               : MSK_WANTED_RUNNING;
}

/* Whether the last that its monitor has said is an orderly stop, and no failure. */
static bool
has_reported_stop(const Move *self)
{
    g_autoptr(MskInstanceRecord) record = NULL;

    return msk_recovery_read_instance(self->recovery, NULL, self->row->instance_uuid, &record) &&
           record != NULL && record->state == MSK_AT_REST && record->stopped_at.wall_us != 0;
}

/* An error hides how the server was. Its owner may have stopped it since a record or an earlier
 * move said that it should run. */
static MskWanted
find_wanted(Move *self)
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
        return server->power_state == MSK_POWER_RUNNING ? MSK_WANTED_RUNNING : MSK_WANTED_STOPPED;
    }
    if (server->vm_state == MSK_VM_ACTIVE && server->task_state == NULL) {
        return find_wanted_of_active(self);
    }
    if (msk_server_is_off_in_snapshot(server) && has_reported_stop(self)) {
        return MSK_WANTED_STOPPED;
    }
    bool is_hidden = before == MSK_WANTED_UNKNOWN && has_failed_before(&self->record);

    if (is_hidden && is_in_error(server)) {
        g_autoptr(GPtrArray) actions = read_actions(self);

        if (actions != NULL && is_wanted_by(self, actions)) {
            return MSK_WANTED_RUNNING;
        }
        return actions != NULL && msk_was_stopped_before_failed_evacuations(actions)
                   ? MSK_WANTED_STOPPED
                   : msk_server_wanted(server, before);
    }
    /* Until a resize is confirmed, only the power state shows that Nova has found it off. */
    bool is_off = msk_server_is_off(server) ||
                  (server->vm_state == MSK_VM_RESIZED && server->power_state == MSK_POWER_OFF);

    return (is_off || is_hidden || is_halted(server)) && is_wanted_on(self)
               ? MSK_WANTED_RUNNING
               : msk_server_wanted(server, before);
}

/* Saved before a request on the old host, so that an engine that takes over knows what may have
 * been done. The owner can change how the server is to be until it is locked. */
static MskOutcome
begin(Move *self)
{
    MskMoveRow *row = self->row;
    const MskMoveRow before = *row;
    const MskServer *server = self->record.server;

    if (self->remembered_us != self->record.read_us) {
        self->remembered_us = self->record.read_us;
        row->wanted = find_wanted(self);
    }
    row->status = MSK_MOVE_ONGOING;
    row->locked = row->locked || !server->locked;
    row->start_us = row->start_us > 0 ? row->start_us : g_get_real_time();
    bool is_saved = before.status == row->status && before.wanted == row->wanted &&
                    before.locked == row->locked;

    return is_saved || msk_evacuation_save(self->evacuation, row)
               ? msk_evacuation_wait_until_safe(self->evacuation, &self->deadline_us)
               : MSK_STOPPED;
}

/* ---- requests ---------------------------------------------------------------------------- */

static MskOutcome
end(Move *self, MskMoveStatus status, const char *message)
{
    self->outcome = msk_move_end(self->row, status, message);
    return MSK_DONE;
}

static void
leave_place(Move *self)
{
    if (self->has_place) {
        msk_limit_leave(&self->evacuation->places);
        self->has_place = false;
    }
}

static MskActResult
send(const Move *self, MskEvacuationStep step, MskComputeCall *call, GError **error)
{
    MskAct act = {.kind = MSK_ACT_RESET_TO_ERROR,
                  .purpose = self->facts.source == MSK_SOURCE_OFF ? MSK_FOR_EVACUATION
                                                                  : MSK_FOR_LOST_EVACUATION,
                  .instance_uuid = self->row->instance_uuid,
                  .until_us = self->fresh_us};

    if (step == MSK_STEP_LOCK) {
        if (!msk_recovery_may_change(self->recovery, call)) {
            return MSK_ACT_STOPPED;
        }
        call->until_us = MIN(call->until_us, self->fresh_us);
        return msk_compute_set_locked(self->recovery->context->compute, call, act.instance_uuid,
                                      true, error)
                   ? MSK_ACT_SENT
                   : MSK_ACT_FAILED;
    }
    if (step == MSK_STEP_EVACUATE) {
        act.kind = MSK_ACT_EVACUATE;
        act.place = self->target;
        act.move = self->row;
    } else if (step != MSK_STEP_RESET) {
        act.kind = step == MSK_STEP_STOP   ? MSK_ACT_STOP
                   : step == MSK_STEP_MARK ? MSK_ACT_RESET_TO_ERROR
                                           : MSK_ACT_RESET_TO_ACTIVE;
        act.purpose = MSK_FOR_CLEANUP;
    }
    return msk_act(self->recovery, &act, call, error);
}

/* What the request has changed is read again; for a lock see do_step(). */
static void
on_sent(Move *self, MskEvacuationStep step)
{
    g_clear_pointer(&self->row->message, g_free);
    if (step == MSK_STEP_LOCK) {
        self->facts.skips_lock = true;
        self->locked_us = msk_now_us();
        return;
    }
    self->changed_us = msk_now_us();
    self->migrations = MIGRATIONS_OUTDATED; /* a reset hides an evacuation that has just begun */
    if (step == MSK_STEP_EVACUATE) {
        self->facts.phase = MSK_EVACUATION_ACCEPTED;
        self->is_timed = true;
        self->has_ended = false; /* that was an earlier one */
        start_clock(self);
    }
}

static MskOutcome
end_for_good(Move *self, const char *message)
{
    (void) msk_move_end(self->row, MSK_MOVE_FAILED, message); /* no retry would help */
    self->outcome = MSK_NEVER;
    return MSK_DONE;
}

/* A request without an answer may still take effect: what comes next must not run into it. */
static MskOutcome
on_refused(Move *self, MskEvacuationStep step, const MskComputeCall *call, const GError *error)
{
    int64_t pause_us = pause_after_failure(call);

    MskRefusalKind kind = step == MSK_STEP_EVACUATE
                              ? msk_refusal_kind(error, MSK_REFUSES_EVACUATION)
                              : MSK_REFUSAL_PASSING;

    if (kind == MSK_REFUSAL_PERMANENT) {
        return end_for_good(self, error->message);
    }
    if (kind == MSK_REFUSAL_UNCERTAIN && ++self->n_uncertain == UNCERTAIN_TRIES) {
        return end(self, MSK_MOVE_FAILED, error->message);
    }
    msk_recovery_failed(self->recovery, error);
    g_free(self->row->message);
    self->row->message = g_strdup(error->message);
    if (step == MSK_STEP_LOCK && error->code != MSK_ERROR_UNAVAILABLE) {
        self->facts.skips_lock = true;
    }
    if (step == MSK_STEP_EVACUATE && call->effect_unknown) {
        self->facts.phase = MSK_EVACUATION_UNANSWERED;
    } else if (step == MSK_STEP_EVACUATE) {
        leave_place(self); /* others go first */
    }
    pause_us = call->effect_unknown ? MAX(pause_us, MSK_EVACUATION_SETTLE_US) : pause_us;
    self->changed_us = msk_now_us() + pause_us;
    return pause_for(self, pause_us);
}

/* A server that is reset for an evacuation which Nova then refuses would stay in error. */
static MskReason
foresee_refusal(Move *self)
{
    MskComputeCall call = msk_recovery_read(self->recovery);
    MskServer *server = self->record.server;
    g_autoptr(GError) error = NULL;
    int64_t asked_us = msk_now_us();

    /* Nova 31's default policy hides the shares of other projects even from administrators. */
    if (!msk_compute_has_share(self->recovery->context->compute, &call, server->uuid,
                               &server->has_share, &error) &&
        error->code != MSK_ERROR_DENIED) {
        msk_recovery_failed(self->recovery, error); /* it is tried */
    }
    self->fresh_us += msk_now_us() - asked_us; /* else a slow Nova is never asked to reset it */
    return msk_refusal_foresee(server, MSK_REFUSES_EVACUATION);
}

/* RabbitMQ keeps a request for the dead host until that is back. Its nova-compute would then start
 * a second copy of the evacuated server, on the same disks.
 * Returns: (transfer full) (nullable) why the server has to stay. */
static char *
find_queued_start(Move *self)
{
    MskComputeCall call = msk_recovery_read(self->recovery);
    const char *uuid = self->row->instance_uuid;
    const char *host = self->evacuation->host;
    g_autoptr(GError) error = NULL;
    int64_t asked_us = msk_now_us();
    bool is_queued = true;

    if (!msk_server_has_unchecked_start(self->record.server)) {
        return NULL;
    }
    if (!msk_compute_is_start_queued(self->recovery->context->compute, &call, uuid, &is_queued,
                                     &error)) {
        msk_recovery_failed(self->recovery, error);
    }
    self->fresh_us += msk_now_us() - asked_us; /* else a slow Nova is never asked to reset it */
    if (!is_queued) {
        return NULL;
    }
    const char *other_queue =
        g_strcmp0(self->record.server->task_state, "resize_reverting") == 0
            ? "If the host that it was resized from is dead too, delete that host's queue first. "
            : "";

    /* A purge would leave a request that RabbitMQ has sent to the dead host's connection. */
    return g_strdup_printf(
        "A request to start the instance %s in RabbitMQ for its dead host, which would start a "
        "second copy when it boots. %sBoot its host, or remove the request and have the instance "
        "evacuated: rabbitmqctl -p NOVA_VHOST delete_queue compute.%s && openstack server set "
        "--state active %s && masakari-manage recovery retry %s",
        error == NULL ? "is waiting" : "may be waiting", other_queue, host, uuid,
        self->recovery->host->name);
}

static MskOutcome
request(Move *self, MskEvacuationStep step)
{
    bool is_for_old_host =
        step == MSK_STEP_LOCK || step == MSK_STEP_RESET || step == MSK_STEP_EVACUATE;
    MskOutcome outcome = is_for_old_host ? begin(self) : MSK_DONE;
    MskComputeCall call = {0};
    g_autoptr(GError) error = NULL;

    if (outcome == MSK_HOST_ALIVE && self->facts.source == MSK_SOURCE_OFF) {
        self->facts.source = MSK_SOURCE_ALIVE;
        return MSK_DONE; /* the step is decided again */
    }
    if (outcome == MSK_STOPPED) {
        return MSK_STOPPED;
    }
    if (step == MSK_STEP_EVACUATE && self->facts.source == MSK_SOURCE_OFF &&
        msk_server_needs_reset(self->record.server, self->row->wanted)) {
        step = MSK_STEP_RESET; /* it has just turned out that it is to run */
    }
    MskReason obstacle = step == MSK_STEP_RESET && !msk_server_is_being_rebuilt(self->record.server)
                             ? foresee_refusal(self)
                             : MSK_REASON_NONE;

    if (obstacle != MSK_REASON_NONE) {
        return end_for_good(self, msk_reason_type(obstacle)->text);
    }
    g_autofree char *queued = step == MSK_STEP_RESET ? find_queued_start(self) : NULL;

    if (queued != NULL) {
        return end(self, MSK_MOVE_FAILED, queued);
    }
    if (step == MSK_STEP_STOP && !self->facts.is_stopping) { /* later ones get no more time */
        self->facts.is_stopping = true;
        self->deadline_us =
            msk_now_us() + self->recovery->context->settings->wait_period_after_power_off_us;
    }
    if (msk_now_us() >= self->fresh_us) {
        return MSK_DONE; /* it has waited, and reads the server again */
    }
    int64_t sent_us = msk_now_us();
    MskActResult result = send(self, step, &call, &error);
    bool is_sent = result == MSK_ACT_SENT;

    if (result == MSK_ACT_REFUSED || result == MSK_ACT_STOPPED) {
        self->deadline_us += MSK_GATE_POLL_US;
        return pause_for(self, MSK_GATE_POLL_US); /* then it finds out why */
    }
    if (msk_now_us() - sent_us > MSK_SLOW_REQUEST_US ||
        (!is_sent && error->code == MSK_ERROR_UNAVAILABLE)) {
        msk_evacuation_note_speed(self->evacuation, true);
    }
    if (!is_sent) {
        return on_refused(self, step, &call, error);
    }
    on_sent(self, step);
    return MSK_DONE;
}

/* ---- the steps --------------------------------------------------------------------------- */

/* More evacuations at once would only make slow ones slower. A queue shows late, so the pace grows
 * only with one that has needed less than a quarter of its time. */
static void
note_speed(Move *self)
{
    int64_t limit_us = self->recovery->context->settings->wait_period_after_evacuation_us;
    bool is_quick = self->has_ended && self->deadline_us - msk_now_us() > limit_us - limit_us / 4;

    if (self->is_timed && (is_slow(self) || is_quick)) {
        msk_evacuation_note_speed(self->evacuation, !is_quick);
    }
    self->is_timed = self->is_timed && !is_slow(self) && !self->has_ended;
}

/* Waits until Nova may have done what the record shows it to do. The place is free once the
 * evacuation has ended, whatever came of it. */
static MskOutcome
wait_for_nova(Move *self)
{
    int64_t now_us = msk_now_us();
    int64_t late_us = late_after_us(self);
    bool is_under_way =
        (self->facts.phase == MSK_EVACUATION_ACCEPTED || self->facts.open == MSK_OPEN_UNDER_WAY) &&
        !self->has_ended && g_strcmp0(self->record.server->host, self->evacuation->host) == 0;
    const MskEvacuationWait wait = {
        .uuid = self->row->instance_uuid,
        .source_host = self->evacuation->host,
        .last_ended_id = self->record.last_ended_id,
        .seen_us = self->record.read_us,
        .until_us = CLAMP(late_us, now_us + MSK_MOVE_POLL_US, now_us + MSK_EVACUATION_POLL_US)};

    self->changed_us = MAX(self->changed_us, self->record.read_us + 1);
    self->has_ended = false;
    if (!is_under_way) {
        leave_place(self);
        return pause_for(self, MSK_MOVE_POLL_US);
    }
    /* One that an earlier engine has requested may have none. */
    self->has_place = self->has_place || msk_limit_try(&self->evacuation->places);
    self->has_ended = msk_server_poller_wait(msk_nova_state(self->recovery->context)->poller,
                                             self->recovery, &wait);
    note_speed(self);
    if (self->has_ended) {
        msk_nova_state(self->recovery->context)->last_end_us = msk_now_us();
        self->migrations = MIGRATIONS_OUTDATED;
        self->facts.has_settled = false;
        leave_place(self);
    }
    return pause_for(self, 0);
}

static MskOutcome
settle(Move *self)
{
    leave_place(self);
    self->facts.has_settled = true;
    self->migrations = MIGRATIONS_OUTDATED;
    self->changed_us = msk_now_us() + MSK_EVACUATION_SETTLE_US;
    return pause_for(self, MSK_EVACUATION_SETTLE_US);
}

/* Afterwards the record may be too old. */
static MskOutcome
enter_place(Move *self)
{
    int64_t began_us = msk_now_us();

    msk_limit_enter(&self->evacuation->places);
    self->has_place = true;
    self->deadline_us += msk_now_us() - began_us;
    self->row->start_us = self->row->start_us > 0 ? g_get_real_time() : 0;
    return msk_recovery_is_stopped(self->recovery) ? MSK_STOPPED : MSK_DONE;
}

/* @host: see msk_evacuation_find_dead_end(). Afterwards the record may be too old. */
static MskOutcome
wait_until_avoided(Move *self, const char *host)
{
    int64_t began_us = msk_now_us();
    g_autofree char *dead_end = NULL;

    msk_recovery_event(self->recovery, MSK_EVENT_TARGET_FAILED,
                       MSK_DETAILS("instance", self->row->instance_uuid, "target", host));
    do {
        g_free(dead_end);
        dead_end = pause_for(self, MSK_GATE_POLL_US) == MSK_DONE
                       ? msk_evacuation_find_dead_end(self->recovery)
                       : NULL;
    } while (dead_end != NULL);
    self->deadline_us += msk_now_us() - began_us;
    return pause_for(self, 0);
}

static MskOutcome
request_evacuation(Move *self)
{
    g_autofree char *dead_end =
        self->target == NULL ? msk_evacuation_find_dead_end(self->recovery) : NULL;

    if (dead_end != NULL) {
        return wait_until_avoided(self, dead_end);
    }
    MskOutcome outcome = request(self, MSK_STEP_EVACUATE);

    return self->facts.phase == MSK_EVACUATION_ACCEPTED ? wait_for_nova(self) : outcome;
}

static MskOutcome
succeed(Move *self)
{
    self->row->dest_host = g_strdup(self->record.server->host);
    return end(self, MSK_MOVE_SUCCEEDED, NULL);
}

/* The one other place where it can run is where it was being migrated to. An evacuation to that
 * host would remove the disk of the server that runs there. */
static MskOutcome
fail_migrating(Move *self)
{
    MskComputeCall call = msk_recovery_read(self->recovery);
    const char *uuid = self->row->instance_uuid;
    g_autofree char *target = NULL;

    (void) msk_compute_find_live_migration(self->recovery->context->compute, &call, uuid, &target,
                                           NULL); /* then the host is not named */
    g_autofree char *place =
        target != NULL ? g_strdup_printf("host '%s'", target) : g_strdup("the migration's target");
    g_autofree char *why = g_strdup_printf(
        "The host died while the instance was being migrated, and it may run on %s. Look there "
        "(virsh list). If it does not run, evacuate it: openstack server set --state error %s; "
        "openstack server evacuate %s",
        place, uuid, uuid);

    return end(self, MSK_MOVE_FAILED, why);
}

/* Stops or marks a server on its new host. The end of a move may be noticed hours later. By then an
 * operator may have evacuated the server by hand, or its owner may be using it. */
static MskOutcome
restore_state(Move *self, MskEvacuationStep step)
{
    MskComputeCall call = msk_recovery_read(self->recovery);
    g_autoptr(GError) error = NULL;
    g_autoptr(GPtrArray) actions = msk_compute_list_actions(self->recovery->context->compute, &call,
                                                            self->row->instance_uuid, &error);
    /* Otherwise this move has just seen its own evacuation end. */
    bool needs_actions = self->facts.phase != MSK_EVACUATION_ACCEPTED;

    if (actions == NULL && needs_actions && self->facts.is_late) {
        g_autofree char *why = g_strdup_printf(
            "The instance was evacuated. It did not run before, and was left as it is now, as "
            "Nova does not say whether its owner or an operator has changed it: %s",
            error->message);

        return end(self, MSK_MOVE_FAILED, why);
    }
    if (actions == NULL && needs_actions) {
        msk_recovery_failed(self->recovery, error);
        return pause_for(self, pause_after_failure(&call));
    }
    /* Otherwise a slow Nova is never asked to stop it. */
    self->fresh_us = MAX(self->fresh_us, msk_now_us() + MSK_SLOW_DECISION_LIFETIME_US);
    return actions == NULL || msk_is_as_evacuated_by_us(actions) ? request(self, step)
                                                                 : succeed(self);
}

/* Nova asks the host on which it shows the server. A query that nova-compute does not answer
 * occupies nova-api for a minute, so it is not repeated soon. */
static MskOutcome
ask_source(Move *self)
{
    MskComputeCall call = msk_recovery_read(self->recovery);
    g_autoptr(GError) error = NULL;
    bool runs = false;

    if (self->is_source_cleaned ||
        msk_compute_is_running(self->recovery->context->compute, &call, self->row->instance_uuid,
                               &runs, &error)) {
        self->facts.source = runs ? MSK_SOURCE_RUNS_IT : MSK_SOURCE_EMPTY;
        return MSK_DONE;
    }
    msk_recovery_failed(self->recovery, error);
    g_free(self->row->message);
    self->row->message = g_strdup(error->message);
    return pause_for(self, MSK_NOVA_HEARTBEAT_US);
}

static MskOutcome
do_step(Move *self)
{
    g_autofree char *reason = NULL;
    MskEvacuationStep step = msk_evacuation_next(&self->facts, &reason);
    bool moves_it = step == MSK_STEP_RESET || step == MSK_STEP_EVACUATE;

    if (moves_it && !self->has_place) {
        return enter_place(self);
    }
    if (moves_it && self->record.read_us < self->locked_us) {
        self->changed_us = self->locked_us; /* its owner had time to stop it before the lock */
        return MSK_DONE;
    }
    switch (step) {
    case MSK_STEP_WAIT:
        return wait_for_nova(self);
    case MSK_STEP_READ_MIGRATIONS:
        return read_migrations(self);
    case MSK_STEP_SETTLE:
        return settle(self);
    case MSK_STEP_ASK_SOURCE:
        return ask_source(self);
    case MSK_STEP_STAY:
        (void) msk_move_end(self->row, MSK_MOVE_FAILED, reason); /* no retry would help */
        self->outcome = MSK_HOST_ALIVE;
        return MSK_DONE;
    case MSK_STEP_SUCCEED:
        /* From microversion 2.95 on, an evacuation by hand leaves it off. */
        if (self->row->wanted == MSK_WANTED_RUNNING &&
            self->record.server->vm_state == MSK_VM_STOPPED &&
            self->facts.phase != MSK_EVACUATION_ACCEPTED) {
            self->row->wanted = MSK_WANTED_LEFT_OFF;
        }
        return succeed(self);
    case MSK_STEP_IGNORE:
        if (self->row->wanted == MSK_WANTED_RUNNING &&
            self->record.server->vm_state == MSK_VM_ERROR &&
            !msk_server_is_being_deleted(self->record.server)) {
            msk_recovery_event(self->recovery, MSK_EVENT_LEFT_OFF,
                               MSK_DETAILS("instance", self->row->instance_uuid, "reason", reason));
        }
        self->row->locked = self->row->locked && self->record.server->vm_state != MSK_VM_DELETED;
        return end(self, MSK_MOVE_IGNORED, reason);
    case MSK_STEP_FAIL:
        return end(self, MSK_MOVE_FAILED, reason);
    case MSK_STEP_FAIL_MIGRATING:
        return fail_migrating(self);
    case MSK_STEP_EVACUATE:
        return request_evacuation(self);
    case MSK_STEP_STOP:
    case MSK_STEP_MARK:
        return restore_state(self, step);
    case MSK_STEP_STOP_ON_SOURCE:
        return request(self, MSK_STEP_STOP);
    case MSK_STEP_LOCK:
    case MSK_STEP_RESET:
    case MSK_STEP_MARK_ACTIVE:
        return request(self, step);
    }
    g_assert_not_reached();
}

/* Takes as many steps as can rest on one record. */
static MskOutcome
act_on_record(Move *self)
{
    MskEvacuationFacts *facts = &self->facts;
    MskOutcome outcome = MSK_DONE;

    facts->server = self->record.server;
    facts->migrations_known =
        self->migrations == MIGRATIONS_JUST_READ ||
        (self->migrations == MIGRATIONS_OF_PLAN && facts->phase == MSK_EVACUATION_NOT_REQUESTED);
    if (self->migrations == MIGRATIONS_JUST_READ) {
        self->migrations = MIGRATIONS_OUTDATED; /* for the next record */
    }
    do {
        facts->wanted = self->row->wanted;
        facts->refusal = self->row->message;
        facts->is_slow = is_slow(self);
        facts->is_late = msk_now_us() > late_after_us(self);
        outcome = do_step(self);
    } while (outcome == MSK_DONE && !msk_move_has_ended(self->row) && is_fresh(self));
    return outcome;
}

static MskOutcome
evacuate(Move *self, bool goes_first)
{
    MskOutcome outcome = MSK_DONE;

    if (self->row->status == MSK_MOVE_ONGOING) { /* the last request may still take effect */
        self->facts.phase = MSK_EVACUATION_UNANSWERED;
        self->changed_us = msk_now_us() + MSK_EVACUATION_SETTLE_US;
        outcome = pause_for(self, MSK_EVACUATION_SETTLE_US);
    }
    self->has_place = goes_first && msk_limit_try(&self->evacuation->places);
    start_clock(self);
    while (outcome == MSK_DONE && !msk_move_has_ended(self->row)) {
        outcome = is_fresh(self) ? MSK_DONE : read_server(self);
        outcome = outcome == MSK_DONE ? act_on_record(self) : outcome;
    }
    leave_place(self);
    return msk_move_has_ended(self->row) ? self->outcome : outcome;
}

/* Whether the move has failed while Nova has not ended an evacuation of the server. */
static bool
is_left_on_its_way(const Move *self)
{
    const MskServer *server = self->record.server;

    return self->row->status == MSK_MOVE_FAILED && self->outcome == MSK_RETRY_LATER &&
           g_strcmp0(server->host, self->evacuation->host) == 0 &&
           (msk_server_is_being_rebuilt(server) || self->facts.open == MSK_OPEN_UNDER_WAY ||
            self->facts.open == MSK_OPEN_STALLED);
}

bool
msk_nova_unlock(MskRecovery *recovery, MskMoveRow *row)
{
    MskComputeCall call;
    g_autoptr(GError) error = NULL;

    if (!row->locked || !msk_recovery_may_undo(recovery, &call)) {
        return !row->locked;
    }
    if (!msk_compute_set_locked(recovery->context->compute, &call, row->instance_uuid, false,
                                &error) &&
        error->code != MSK_ERROR_NOT_FOUND) {
        msk_recovery_failed(recovery, error);
        (void) msk_recovery_pause(recovery, pause_after_failure(&call)); /* the caller asks */
        return false;
    }
    row->locked = false;
    return true;
}

MskOutcome
msk_nova_move(MskEvacuation *evacuation, MskMove *move)
{
    Move self = {
        .evacuation = evacuation,
        .recovery = evacuation->recovery,
        .row = move->row,
        .facts = {.source_host = evacuation->host, .has_no_target = evacuation->has_no_target}};

    if (move->is_held) {
        return msk_move_hold_back(move);
    }
    self.target = g_strdup(evacuation->reserved);
    if (move->instance != NULL) {
        self.is_restarted_after_crash = move->instance->is_restarted;
        self.record = *(const MskNovaRecord *) move->instance->record;
        self.record.server = msk_server_copy(self.record.server);
        self.fresh_us = self.record.read_us + MSK_DECISION_LIFETIME_US;
        self.migrations = msk_server_is_being_rebuilt(self.record.server) ||
                                  msk_nova_record_may_be_leaving(&self.record) ||
                                  has_failed_before(&self.record)
                              ? MIGRATIONS_OUTDATED
                              : MIGRATIONS_OF_PLAN;
    }
    MskOutcome outcome = evacuate(&self, move->goes_first);

    move->is_on_its_way = is_left_on_its_way(&self);
    move->is_settled = !move->is_on_its_way;
    msk_server_free(self.record.server);
    g_free(self.target);
    for (unsigned i = 0; i < UNLOCK_TRIES && !msk_nova_unlock(self.recovery, self.row); i++) {
    }
    return outcome;
}
