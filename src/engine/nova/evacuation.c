/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/nova/evacuation.h"

#include <string.h>

#include "base/error.h"
#include "base/number.h"
#include "engine/core/engine_metrics.h"
#include "engine/instance/time_limits.h"
#include "engine/nova/instance_actions.h"
#include "store/failed_hosts.h"

#define LOG_NAME "masakari.engine.manager"
#include "base/log.h"

#define SETTLE_US    INT64_C(10000000) /* how long a request without an answer may take effect */
#define POLL_US      INT64_C(500000)
#define FRESH_US     INT64_C(5000000)  /* no request rests on an older state, */
#define SLOW_US      INT64_C(2000000)  /* but on one that came so long ago, however slow Nova is */
#define MAX_WAIT_US  INT64_C(10000000) /* then the server is read, whatever its evacuation does */
#define UNLOCK_TRIES 3u

void
msk_evacuation_free(MskEvacuation *self)
{
    g_free(self->uuid);
    g_free(self->name);
    g_free(self->row);
    g_free(self->message);
    g_free(self->dest_host);
    msk_server_free(self->server);
    g_free(self);
}

bool
msk_is_evacuating(const GPtrArray *migrations, const char *uuid)
{
    for (unsigned i = 0; i < migrations->len; i++) {
        const MskMigration *migration = g_ptr_array_index(migrations, i);

        if (migration->state == MSK_MIGRATION_UNDER_WAY &&
            g_strcmp0(migration->instance_uuid, uuid) == 0) {
            return true;
        }
    }
    return false;
}

/* An evacuation that began after the migrations were read looks like this. So does what its owner
 * does. */
static bool
is_being_rebuilt(const MskServer *server)
{
    return server->task_state != NULL && g_str_has_prefix(server->task_state, "rebuild");
}

void
msk_evacuation_set_server(MskEvacuation *self, const MskServer *server, int64_t read_us)
{
    msk_server_free(self->server);
    self->server = server != NULL ? msk_server_copy(server) : NULL;
    self->read_us = read_us;
    self->fresh_us = read_us + FRESH_US;
    self->changed = server != NULL && is_being_rebuilt(server);
}

void
msk_evacuation_set_migrations(MskEvacuation *self, const GPtrArray *migrations)
{
    self->evacuating = msk_is_evacuating(migrations, self->uuid);
    for (unsigned i = 0; i < migrations->len; i++) {
        const MskMigration *migration = g_ptr_array_index(migrations, i);

        if (migration->state != MSK_MIGRATION_UNDER_WAY &&
            g_strcmp0(migration->instance_uuid, self->uuid) == 0) {
            self->last_ended_id = MAX(self->last_ended_id, migration->id);
        }
    }
}

/* ---- what to do with a server now -------------------------------------------------------- */

static bool
is_being_stopped(const MskServer *server)
{
    return g_strcmp0(server->task_state, "powering-off") == 0;
}

static bool
is_being_started(const MskServer *server)
{
    return g_strcmp0(server->task_state, "powering-on") == 0;
}

static bool
is_being_migrated(const MskServer *server)
{
    return g_strcmp0(server->task_state, "migrating") == 0;
}

static bool
is_being_deleted(const MskServer *server)
{
    return g_strcmp0(server->task_state, "deleting") == 0 ||
           g_strcmp0(server->task_state, "soft-deleting") == 0;
}

/* Nova evacuates what is active, stopped or in error, and has no task. It starts what is not
 * stopped. */
static bool
has_to_be_reset(const MskEvacuation *self, const MskServer *server)
{
    if (server->task_state != NULL) {
        return true;
    }
    if (server->vm_state == MSK_VM_STOPPED) {
        return self->found && self->found_state == MSK_VM_ACTIVE;
    }
    return server->vm_state != MSK_VM_ACTIVE && server->vm_state != MSK_VM_ERROR;
}

/* Whether Nova starts the server though it did not run before. What is stopped and has no task is
 * left off by Nova itself. */
static bool
has_to_be_stopped(const MskEvacuation *self)
{
    if (self->found_state == MSK_VM_ACTIVE) {
        return false;
    }
    if (self->found_state == MSK_VM_STOPPED) {
        return self->found_busy;
    }
    return self->found_state != MSK_VM_RESIZED || self->found_off;
}

static MskEvacuationStep
decide_elsewhere(const MskEvacuation *self, const MskEvacuationState *state, char **ret_reason)
{
    const MskServer *server = state->server;

    if (!self->found) {
        *ret_reason = g_strdup_printf("The instance is on another host already: %s", server->host);
        return MSK_STEP_IGNORE;
    }
    bool has_to_stop = has_to_be_stopped(self) && server->vm_state == MSK_VM_ACTIVE;

    if (state->late && (server->task_state != NULL || (has_to_stop && self->is_stopping))) {
        *ret_reason = g_strdup("The instance was evacuated, but did not stop in time.");
        return MSK_STEP_FAIL;
    }
    if (server->task_state != NULL) {
        return MSK_STEP_WAIT;
    }
    if (has_to_stop) {
        return MSK_STEP_STOP;
    }
    if (self->found_state == MSK_VM_ERROR && server->vm_state != MSK_VM_ERROR) {
        return MSK_STEP_MARK;
    }
    if (self->found_state != MSK_VM_ERROR && server->vm_state == MSK_VM_ERROR) {
        *ret_reason = g_strdup_printf("The instance is in error on its new host%s%s",
                                      server->fault != NULL ? ": " : ".",
                                      server->fault != NULL ? server->fault : "");
        return MSK_STEP_FAIL;
    }
    return MSK_STEP_SUCCEED;
}

static char *
why_not_evacuated(const MskEvacuation *self, const MskServer *server)
{
    return g_strdup_printf(
        "Failed to evacuate the instance%s: %s",
        self->found_state == MSK_VM_RESIZED
            ? ", whose resize nobody has confirmed. Nova cannot evacuate it to the host that it "
              "was resized from, but by hand to another one"
            : "",
        server->fault != NULL ? server->fault : "Nova put it in error");
}

/* Nova may have lost it, and nobody but a person can tell. */
static char *
why_unfinished(const MskEvacuation *self)
{
    return g_strdup_printf(
        "Failed reason: timeout. Nova accepted the evacuation and has not finished it. A second "
        "one beside it would break the instance. If no host works on it any more, order it again: "
        "openstack server set --state error %s; openstack server evacuate %s",
        self->uuid, self->uuid);
}

/* An evacuation was accepted, and the server is still on its old host. */
static MskEvacuationStep
decide_requested(const MskEvacuation *self, const MskEvacuationState *state, char **ret_reason)
{
    const MskServer *server = state->server;

    if (server->task_state == NULL && server->vm_state == MSK_VM_ERROR) {
        *ret_reason = why_not_evacuated(self, server);
        return MSK_STEP_FAIL;
    }
    if (server->task_state == NULL && !state->migrations_known) {
        return MSK_STEP_READ_MIGRATIONS; /* it may just be about to appear elsewhere */
    }
    if (server->task_state == NULL && !state->evacuating) {
        *ret_reason =
            g_strdup("The evacuation has ended, and the instance is still on its old host.");
        return MSK_STEP_FAIL;
    }
    *ret_reason = why_unfinished(self);
    return state->late ? MSK_STEP_FAIL : MSK_STEP_WAIT;
}

static MskEvacuationStep
decide_not_requested(const MskEvacuation *self, const MskEvacuationState *state, char **ret_reason)
{
    const MskServer *server = state->server;

    if (!state->migrations_known) {
        return MSK_STEP_READ_MIGRATIONS;
    }
    if (state->evacuating) { /* by another engine, an earlier attempt, or an operator */
        *ret_reason = why_unfinished(self);
        return state->late ? MSK_STEP_FAIL : MSK_STEP_WAIT;
    }
    if (is_being_migrated(server)) {
        return state->late ? MSK_STEP_FAIL_MIGRATING : MSK_STEP_WAIT;
    }
    if (state->late) {
        *ret_reason = g_strdup_printf("Nova did not take the evacuation in time%s%s",
                                      self->message != NULL ? ": " : ".",
                                      self->message != NULL ? self->message : "");
        return MSK_STEP_FAIL;
    }
    if (is_being_rebuilt(server) && !self->settled) {
        return MSK_STEP_SETTLE;
    }
    if (!server->locked && !self->cannot_lock) {
        return MSK_STEP_LOCK;
    }
    return has_to_be_reset(self, server) ? MSK_STEP_RESET : MSK_STEP_EVACUATE;
}

MskEvacuationStep
msk_evacuation_next(const MskEvacuation *self, const MskEvacuationState *state, char **ret_reason)
{
    const MskServer *server = state->server;

    *ret_reason = NULL;
    if (server->vm_state == MSK_VM_DELETED) {
        *ret_reason = g_strdup("The instance was deleted.");
        return MSK_STEP_IGNORE;
    }
    if (is_being_deleted(server)) {
        *ret_reason = g_strdup("The instance is being deleted by its owner.");
        return MSK_STEP_IGNORE;
    }
    if (server->host == NULL) {
        *ret_reason = g_strdup("The instance is on no host any more.");
        return MSK_STEP_IGNORE;
    }
    if (strcmp(server->host, state->source_host) != 0) {
        return decide_elsewhere(self, state, ret_reason);
    }
    return self->requested ? decide_requested(self, state, ret_reason)
                           : decide_not_requested(self, state, ret_reason);
}

/* ---- the database ------------------------------------------------------------------------ */

const char *
msk_evacuation_status_name(MskEvacuationStatus status)
{
    static const char *const names[] = {
        [MSK_EVACUATION_PENDING] = "pending",     [MSK_EVACUATION_ONGOING] = "ongoing",
        [MSK_EVACUATION_SUCCEEDED] = "succeeded", [MSK_EVACUATION_IGNORED] = "ignored",
        [MSK_EVACUATION_FAILED] = "failed",
    };

    g_assert((unsigned) status < G_N_ELEMENTS(names));
    return names[status];
}

char *
msk_evacuation_save(const MskEvacuation *self)
{
    const char *word = self->status == MSK_EVACUATION_PENDING   ? "pending"
                       : self->status == MSK_EVACUATION_ONGOING ? "ongoing"
                                                                : "over";

    return g_strdup_printf("%u %s %s%s%s%s", self->round, word,
                           self->found ? msk_vm_state_name(self->found_state) : "unknown",
                           self->found_busy ? " busy" : "", self->found_off ? " off" : "",
                           self->locked ? " lock-ours" : "");
}

static MskEvacuationStatus
status_of(const char *name)
{
    for (int status = MSK_EVACUATION_PENDING; status <= MSK_EVACUATION_FAILED; status++) {
        if (g_strcmp0(name, msk_evacuation_status_name((MskEvacuationStatus) status)) == 0) {
            return (MskEvacuationStatus) status;
        }
    }
    return MSK_EVACUATION_ONGOING; /* it may have been begun in any way */
}

MskEvacuation *
msk_evacuation_load(const MskStoredMove *stored)
{
    const MskVmove *vmove = stored->vmove;
    g_auto(GStrv) words = g_strsplit(stored->state != NULL ? stored->state : "", " ", 7);
    const char *const *all = (const char *const *) words;
    MskEvacuation *self = g_new0(MskEvacuation, 1);
    int64_t round = 0;

    self->uuid = g_strdup(vmove->instance_uuid);
    self->name = g_strdup(vmove->instance_name);
    self->row = g_strdup(vmove->uuid);
    self->status = status_of(vmove->status);
    self->message = g_strdup(vmove->message);
    self->dest_host = g_strdup(vmove->dest_host);
    self->start_time_us = vmove->start_time_us;
    self->end_time_us = vmove->end_time_us;
    if (words[0] != NULL && msk_parse_int64(words[0], 0, INT32_MAX, &round)) {
        self->round = (unsigned) round;
    }
    for (unsigned i = 0; g_strv_length(words) > 2 && i < MSK_N_VM_STATES; i++) {
        if (strcmp(words[2], msk_vm_state_name((MskVmState) i)) == 0) {
            self->found = true;
            self->found_state = (MskVmState) i;
        }
    }
    self->found_busy = g_strv_contains(all, "busy");
    self->found_off = g_strv_contains(all, "off");
    self->locked = g_strv_contains(all, "lock-ours");
    self->maybe_requested = self->status == MSK_EVACUATION_ONGOING;
    return self;
}

static void
free_evacuation(void *data)
{
    msk_evacuation_free(data);
}

static GPtrArray *
load(MskRecovery *recovery,
     MskStoreResult (*list)(MskStore *, const char *, GPtrArray **, GError **), const char *of,
     int64_t *ret_age_us)
{
    g_autoptr(GPtrArray) stored = NULL;
    g_autoptr(GPtrArray) evacuations = g_ptr_array_new_with_free_func(free_evacuation);
    g_autoptr(GError) error = NULL;
    MskStoreResult result = MSK_STORE_DONE;

    do {
        result = list(recovery->context->store, of, &stored, &error);
    } while (msk_recovery_store_again(recovery, result, &error));
    if (result != MSK_STORE_DONE) {
        return NULL;
    }
    *ret_age_us = INT64_MAX;
    for (unsigned i = 0; i < stored->len; i++) {
        const MskStoredMove *one = g_ptr_array_index(stored, i);

        g_ptr_array_add(evacuations, msk_evacuation_load(one));
        *ret_age_us = MIN(*ret_age_us, one->age_us);
    }
    return g_steal_pointer(&evacuations);
}

GPtrArray *
msk_evacuations_load(MskRecovery *recovery, int64_t *ret_age_us)
{
    return load(recovery, msk_store_moves_list, recovery->claim->notification->uuid, ret_age_us);
}

GPtrArray *
msk_evacuations_load_unfinished(MskRecovery *recovery)
{
    int64_t unused_us = 0;

    return load(recovery, msk_store_moves_list_unfinished, recovery->host->name, &unused_us);
}

static void
free_stored(void *data)
{
    msk_stored_move_free(data);
}

static MskStoredMove *
row_of(const MskEvacuation *self, const char *source_host)
{
    MskStoredMove *stored = g_new0(MskStoredMove, 1);
    MskVmove *vmove = g_new0(MskVmove, 1);

    vmove->uuid = g_strdup(self->row);
    vmove->instance_uuid = g_strdup(self->uuid);
    vmove->instance_name = g_strdup(self->name != NULL ? self->name : "");
    vmove->source_host = g_strdup(source_host);
    vmove->dest_host = g_strdup(self->dest_host);
    vmove->start_time_us = self->start_time_us;
    vmove->end_time_us = self->end_time_us;
    vmove->status = g_strdup(msk_evacuation_status_name(self->status));
    vmove->message = self->status > MSK_EVACUATION_ONGOING ? g_strdup(self->message) : NULL;
    stored->vmove = vmove;
    stored->state = msk_evacuation_save(self);
    return stored;
}

bool
msk_evacuations_store(MskRecovery *recovery, const char *source_host, const GPtrArray *evacuations,
                      const char *state)
{
    g_autoptr(GPtrArray) rows = g_ptr_array_new_with_free_func(free_stored);
    g_autoptr(GError) error = NULL;
    MskStoreResult result = MSK_STORE_DONE;

    for (unsigned i = 0; i < evacuations->len; i++) {
        g_ptr_array_add(rows, row_of(g_ptr_array_index(evacuations, i), source_host));
    }
    do {
        result =
            msk_store_moves_save(recovery->context->store, &recovery->ref, rows, state, &error);
    } while (msk_recovery_store_again(recovery, result, &error));
    return result == MSK_STORE_DONE;
}

static bool
store(const MskEvacuationContext *context, MskEvacuation *self)
{
    g_autoptr(GPtrArray) one = g_ptr_array_new();

    g_ptr_array_add(one, self);
    return msk_evacuations_store(context->recovery, context->source_host, one, NULL);
}

/* ---- requests ---------------------------------------------------------------------------- */

/* Whether a server that is off, or being stopped, is to run all the same: the recovery of an
 * instance is stopping it to start it again, or its host has come back for a while without it. */
static bool
is_wanted_on(MskRecovery *recovery, MskEvacuation *self)
{
    g_autoptr(GPtrArray) actions = NULL;
    unsigned n_tries = 0;
    bool again = true;

    while (again) {
        MskComputeCall call = msk_recovery_read(recovery);
        g_autoptr(GError) error = NULL;
        int64_t asked_us = msk_now_us();

        actions = msk_compute_list_actions(recovery->context->compute, &call, self->uuid, &error);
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
    if (actions == NULL) {
        return false;
    }
    return is_being_stopped(self->server)
               ? msk_owner_wish(actions, (MskWishContext){.stopped_by_recovery = true}) !=
                     MSK_WISH_STOPPED
               : msk_was_found_dead_since(
                     actions, recovery->claim->notification->generated_time_us - MSK_CLOCK_SKEW_US);
}

/* Notes how the server is to be on its new host. Its owner may change that until it is locked. */
static void
remember(MskRecovery *recovery, MskEvacuation *self)
{
    const MskServer *server = self->server;
    bool is_off = is_being_stopped(server) ||
                  (server->vm_state == MSK_VM_STOPPED && !is_being_started(server));

    if (self->found && self->found_us == self->read_us) {
        return;
    }
    /* A reset or a failed evacuation has put it in error, and hides how it was. Nova starts such a
     * one, as it does one that was busy. */
    if (self->found && server->vm_state == MSK_VM_ERROR && !is_off) {
        self->found_busy = self->found_busy || self->found_state == MSK_VM_STOPPED;
        return;
    }
    self->found = true;
    self->found_us = self->read_us;
    self->found_state = is_being_started(server) ? MSK_VM_ACTIVE : server->vm_state;
    self->found_busy = server->task_state != NULL;
    self->found_off = server->power_state == MSK_POWER_OFF;
    if (is_off) {
        self->found_state = is_wanted_on(recovery, self) ? MSK_VM_ACTIVE : MSK_VM_STOPPED;
    }
}

/* Saved before a request on the old host, so that an engine that takes over knows what may have
 * been done. */
static bool
begin(const MskEvacuationContext *context, MskEvacuation *self)
{
    g_autofree char *before = self->start_time_us > 0 ? msk_evacuation_save(self) : NULL;

    remember(context->recovery, self);
    self->status = MSK_EVACUATION_ONGOING;
    self->locked = self->locked || !self->server->locked;
    self->start_time_us = self->start_time_us > 0 ? self->start_time_us : g_get_real_time();
    g_autofree char *after = msk_evacuation_save(self);

    return g_strcmp0(before, after) == 0 || store(context, self);
}

static bool
send(const MskEvacuationContext *context, const MskEvacuation *self, MskEvacuationStep step,
     MskComputeCall *call, GError **error)
{
    MskCompute *compute = context->recovery->context->compute;
    MskServerRef ref = {.uuid = self->uuid};

    switch (step) {
    case MSK_STEP_LOCK:
        return msk_compute_set_locked(compute, call, self->uuid, true, error);
    case MSK_STEP_RESET:
    case MSK_STEP_MARK:
        return msk_compute_reset_state(compute, call, self->uuid, MSK_VM_ERROR, error);
    case MSK_STEP_EVACUATE:
        return msk_compute_evacuate(compute, call, self->uuid, context->target, error);
    case MSK_STEP_STOP:
        return msk_compute_stop_server(compute, call, &ref, error);
    case MSK_STEP_WAIT:
    case MSK_STEP_READ_MIGRATIONS:
    case MSK_STEP_SETTLE:
    case MSK_STEP_SUCCEED:
    case MSK_STEP_IGNORE:
    case MSK_STEP_FAIL:
    case MSK_STEP_FAIL_MIGRATING:
        break;
    }
    g_assert_not_reached();
}

/* What the request has changed is read again, but for a lock. */
static void
on_sent(const MskEngineSettings *settings, MskEvacuation *self, MskEvacuationStep step)
{
    g_clear_pointer(&self->message, g_free);
    if (step == MSK_STEP_LOCK) {
        self->server->locked = true;
        return;
    }
    self->changed_us = msk_now_us();
    if (step == MSK_STEP_EVACUATE) {
        self->requested = true;
        self->maybe_requested = false;
        self->ended = false; /* that was an earlier one */
        self->accepted_us = self->changed_us;
        self->deadline_us = self->changed_us + settings->wait_period_after_evacuation_us;
    } else if (step == MSK_STEP_RESET) {
        self->changed = true; /* it hides an evacuation that somebody else has just begun */
    }
}

/* A request without an answer may still take effect: what comes next must not run into it. */
static bool
on_refused(MskRecovery *recovery, MskEvacuation *self, MskEvacuationStep step,
           const MskComputeCall *call, const GError *error)
{
    int64_t pause_us = MAX((int64_t) call->retry_after_s * G_USEC_PER_SEC, POLL_US);

    msk_recovery_failed(recovery, error);
    g_free(self->message);
    self->message = g_strdup(error->message);
    self->cannot_lock =
        self->cannot_lock || (step == MSK_STEP_LOCK && error->code != MSK_ERROR_UNAVAILABLE);
    self->maybe_requested =
        self->maybe_requested || (step == MSK_STEP_EVACUATE && call->effect_unknown);
    pause_us = call->effect_unknown ? MAX(pause_us, SETTLE_US) : pause_us;
    self->changed_us = msk_now_us() + pause_us;
    return msk_recovery_pause(recovery, pause_us);
}

/* One that runs on its old host is left as it is. */
static bool
is_for_old_host(MskEvacuationStep step)
{
    return step == MSK_STEP_LOCK || step == MSK_STEP_RESET || step == MSK_STEP_EVACUATE;
}

/* Returns: false when the recovery is stopped. */
static bool
request(const MskEvacuationContext *context, MskEvacuation *self, MskEvacuationStep step)
{
    MskRecovery *recovery = context->recovery;
    MskComputeCall call;
    g_autoptr(GError) error = NULL;

    if (is_for_old_host(step) && !(begin(context, self) && context->host_is_dead(context->data))) {
        return false;
    }
    if (step == MSK_STEP_EVACUATE && has_to_be_reset(self, self->server)) {
        step = MSK_STEP_RESET; /* it has just turned out that it is to run */
    }
    if (!msk_recovery_may_change(recovery, &call)) {
        return false;
    }
    if (step == MSK_STEP_STOP && !self->is_stopping) { /* later ones get no more time */
        self->is_stopping = true;
        self->deadline_us =
            msk_now_us() + recovery->context->settings->wait_period_after_power_off_us;
    }
    call.until_us = MIN(call.until_us, self->fresh_us);
    if (send(context, self, step, &call, &error)) {
        on_sent(recovery->context->settings, self, step);
        return true;
    }
    return on_refused(recovery, self, step, &call, error);
}

/* ---- waiting ----------------------------------------------------------------------------- */

static void
leave_place(const MskEvacuationContext *context, MskEvacuation *self)
{
    if (self->has_place) {
        msk_limit_leave(context->places);
        self->has_place = false;
    }
}

/* Waits until Nova may have done what the last state of the server shows it to do. Its place is
 * free once the evacuation has ended, whatever came of it. Returns: false when the recovery is
 * stopped. */
static bool
wait_for_nova(const MskEvacuationContext *context, MskEvacuation *self)
{
    MskRecovery *recovery = context->recovery;
    int64_t now_us = msk_now_us();
    bool is_evacuated = (self->requested || self->evacuating) && !self->ended &&
                        g_strcmp0(self->server->host, context->source_host) == 0;

    self->changed_us = MAX(self->changed_us, self->read_us + 1);
    self->ended = false;
    if (!is_evacuated) {
        leave_place(context, self);
        return msk_recovery_pause(recovery, POLL_US);
    }
    /* One that an engine before this one has requested may have none. */
    self->has_place = self->has_place || msk_limit_try(context->places);
    self->ended = msk_server_poller_wait(
        recovery->context->poller, recovery,
        &(MskEvacuationWait){.uuid = self->uuid,
                             .source_host = context->source_host,
                             .last_ended_id = self->last_ended_id,
                             .seen_us = self->read_us,
                             .until_us =
                                 CLAMP(self->deadline_us, now_us + POLL_US, now_us + MAX_WAIT_US)});
    if (self->ended) {
        self->changed = true; /* what is known of its migrations is out of date */
        self->settled = false;
        leave_place(context, self);
    }
    return !msk_recovery_is_stopped(recovery);
}

/* Whether the next step may rest on the last known state. */
static bool
is_fresh(const MskEvacuation *self)
{
    return self->server != NULL && self->read_us >= self->changed_us &&
           msk_now_us() < self->fresh_us - SLOW_US / 2;
}

/* Nova shows a server at rest on its old host for a moment after it was evacuated. */
static bool
differs(const MskServer *one, const MskServer *other)
{
    return one->vm_state != other->vm_state || g_strcmp0(one->host, other->host) != 0 ||
           g_strcmp0(one->task_state, other->task_state) != 0 ||
           g_strcmp0(one->launched_at, other->launched_at) != 0;
}

/* Reads the server, also when Nova is away for a while. Returns: false when the recovery is
 * stopped. */
static bool
read_server(MskRecovery *recovery, MskEvacuation *self)
{
    MskServerRef ref = {.uuid = self->uuid};
    unsigned n_tries = 0;

    while (!msk_recovery_is_stopped(recovery)) {
        MskComputeCall call = msk_recovery_read(recovery);
        g_autoptr(GError) error = NULL;
        int64_t asked_us = msk_now_us();
        MskServer *server = msk_compute_get_server(recovery->context->compute, &call, &ref, &error);

        if (server == NULL && g_error_matches(error, MSK_ERROR, MSK_ERROR_NOT_FOUND)) {
            server = msk_server_new(self->uuid);
            server->vm_state = MSK_VM_DELETED;
        }
        if (server != NULL) {
            bool was_rebuilt = self->server != NULL && is_being_rebuilt(self->server);

            self->changed = self->changed || self->server == NULL || differs(self->server, server);
            self->migrations_read =
                self->migrations_read && (was_rebuilt || !is_being_rebuilt(server));
            msk_server_free(self->server);
            self->server = server;
            self->read_us = asked_us;
            self->fresh_us = MAX(asked_us + FRESH_US, msk_now_us() + SLOW_US);
            return true;
        }
        (void) msk_recovery_back_off(recovery, &n_tries, &call, error); /* asked above */
    }
    return false;
}

/* ---- one server -------------------------------------------------------------------------- */

static void
end(MskEvacuation *self, MskEvacuationStatus status, char *reason)
{
    self->status = status;
    g_free(self->message);
    self->message = reason;
    self->end_time_us = g_get_real_time();
}

/* Afterwards the server is read again: if its evacuation ended meanwhile, it is on its new host. */
static bool
read_migrations(const MskEvacuationContext *context, MskEvacuation *self)
{
    MskRecovery *recovery = context->recovery;
    MskComputeCall call = msk_recovery_read(recovery);
    g_autoptr(GError) error = NULL;
    g_autoptr(GPtrArray) migrations = msk_compute_list_migrations(recovery->context->compute, &call,
                                                                  context->source_host, &error);

    if (migrations == NULL) {
        msk_recovery_failed(recovery, error);
        return msk_recovery_pause(recovery,
                                  MAX((int64_t) call.retry_after_s * G_USEC_PER_SEC, POLL_US));
    }
    self->migrations_read = true;
    msk_evacuation_set_migrations(self, migrations);
    return true;
}

/* The one other place where it can run is where it was being migrated to. An evacuation to that
 * host would remove the disk of the server that runs there. */
static char *
why_migrating(const MskEvacuationContext *context, const MskEvacuation *self)
{
    MskComputeCall call = msk_recovery_read(context->recovery);
    g_autofree char *target = NULL;

    (void) msk_compute_find_live_migration(context->recovery->context->compute, &call, self->uuid,
                                           &target, NULL); /* then the host is not named */
    return g_strdup_printf(
        "The host died while the instance was being migrated, and it may run on %s%s%s. Look there "
        "(virsh list). If it does not run, evacuate it: openstack server set --state error %s; "
        "openstack server evacuate %s",
        target != NULL ? "host '" : "the migration's target", target != NULL ? target : "",
        target != NULL ? "'" : "", self->uuid, self->uuid);
}

static void
succeed(MskEvacuation *self)
{
    self->dest_host = g_strdup(self->server->host);
    end(self, MSK_EVACUATION_SUCCEEDED, NULL);
}

/* An evacuation that ended after its time was over, or whose engine has died, may be noticed hours
 * later: then the server may be in use. Returns: false when the recovery is stopped. */
static bool
stop_unless_started(const MskEvacuationContext *context, MskEvacuation *self, bool late)
{
    MskRecovery *recovery = context->recovery;
    MskComputeCall call = msk_recovery_read(recovery);
    g_autoptr(GError) error = NULL;
    g_autoptr(GPtrArray) actions =
        msk_compute_list_actions(recovery->context->compute, &call, self->uuid, &error);

    if (actions == NULL && late) {
        end(self, MSK_EVACUATION_FAILED,
            g_strdup_printf("The instance was evacuated. It was off before, and runs now: it was "
                            "not stopped, as Nova does not say whether its owner has started it: "
                            "%s",
                            error->message));
        return true;
    }
    if (actions == NULL) {
        msk_recovery_failed(recovery, error);
        return msk_recovery_pause(recovery,
                                  MAX((int64_t) call.retry_after_s * G_USEC_PER_SEC, POLL_US));
    }
    self->fresh_us =
        MAX(self->fresh_us, msk_now_us() + SLOW_US); /* else a slow Nova is never asked */
    if (msk_was_started_since(actions, self->start_time_us - MSK_CLOCK_SKEW_US)) {
        succeed(self);
        return true;
    }
    return request(context, self, MSK_STEP_STOP);
}

/* Returns: false when the recovery is stopped. */
static bool
settle(const MskEvacuationContext *context, MskEvacuation *self)
{
    leave_place(context, self);
    self->settled = true;
    self->changed = true;
    self->changed_us = msk_now_us() + SETTLE_US;
    return msk_recovery_pause(context->recovery, SETTLE_US);
}

/* Waits for a place. Afterwards the last state of the server may be too old. Returns: false when
 * the recovery is stopped. */
static bool
enter_place(const MskEvacuationContext *context, MskEvacuation *self)
{
    int64_t began_us = msk_now_us();

    msk_limit_enter(context->places);
    self->has_place = true;
    self->deadline_us += msk_now_us() - began_us;
    self->start_time_us = self->start_time_us > 0 ? g_get_real_time() : 0;
    return !msk_recovery_is_stopped(context->recovery);
}

/* Does what the state of the server calls for. Returns: false when the recovery is stopped. */
static bool
do_step(const MskEvacuationContext *context, MskEvacuation *self, const MskEvacuationState *facts)
{
    g_autofree char *reason = NULL;
    MskEvacuationStep step = msk_evacuation_next(self, facts, &reason);

    if ((step == MSK_STEP_RESET || step == MSK_STEP_EVACUATE) && !self->has_place) {
        return enter_place(context, self);
    }
    switch (step) {
    case MSK_STEP_WAIT:
        return wait_for_nova(context, self);
    case MSK_STEP_READ_MIGRATIONS:
        self->changed_us = self->read_us + 1;
        return read_migrations(context, self);
    case MSK_STEP_SETTLE:
        return settle(context, self);
    case MSK_STEP_SUCCEED:
        succeed(self);
        return true;
    case MSK_STEP_IGNORE:
        self->locked = self->locked && self->server->vm_state != MSK_VM_DELETED;
        end(self, MSK_EVACUATION_IGNORED, g_steal_pointer(&reason));
        return true;
    case MSK_STEP_FAIL:
        end(self, MSK_EVACUATION_FAILED, g_steal_pointer(&reason));
        return true;
    case MSK_STEP_FAIL_MIGRATING:
        end(self, MSK_EVACUATION_FAILED, why_migrating(context, self));
        return true;
    case MSK_STEP_EVACUATE:
        return request(context, self, step) && (!self->requested || wait_for_nova(context, self));
    case MSK_STEP_STOP:
        return self->accepted_us == 0 ? stop_unless_started(context, self, facts->late)
                                      : request(context, self, step);
    case MSK_STEP_LOCK:
    case MSK_STEP_RESET:
    case MSK_STEP_MARK:
        return request(context, self, step);
    }
    g_assert_not_reached();
}

static bool
is_over(const MskEvacuation *self)
{
    return self->status > MSK_EVACUATION_ONGOING;
}

static void
evacuate(const MskEvacuationContext *context, MskEvacuation *self)
{
    MskRecovery *recovery = context->recovery;

    self->has_place = self->goes_first && msk_limit_try(context->places);
    self->deadline_us = msk_now_us() + recovery->context->settings->wait_period_after_evacuation_us;
    while (!is_over(self)) {
        if (!is_fresh(self) && !read_server(recovery, self)) {
            return;
        }
        /* What was read when the recovery was planned holds as long as the server is as it was, and
         * nothing was requested. */
        MskEvacuationState facts = {.source_host = context->source_host,
                                    .server = self->server,
                                    .migrations_known = self->migrations_read ||
                                                        !(self->changed || self->evacuating ||
                                                          self->maybe_requested || self->requested),
                                    .evacuating = self->evacuating};

        self->migrations_read = false;
        do {
            facts.late = msk_now_us() > self->deadline_us;
            if (!do_step(context, self, &facts)) {
                return;
            }
        } while (!is_over(self) && is_fresh(self));
    }
}

bool
msk_evacuation_unlock(MskRecovery *recovery, MskEvacuation *self)
{
    MskComputeCall call;
    g_autoptr(GError) error = NULL;

    if (!self->locked) {
        return true;
    }
    if (!msk_recovery_may_undo(recovery, &call)) {
        return false;
    }
    if (!msk_compute_set_locked(recovery->context->compute, &call, self->uuid, false, &error) &&
        error->code != MSK_ERROR_NOT_FOUND) {
        msk_recovery_failed(recovery, error);
        (void) msk_recovery_pause(recovery,
                                  MAX((int64_t) call.retry_after_s * G_USEC_PER_SEC, POLL_US));
        return false;
    }
    self->locked = false;
    return true;
}

void
msk_evacuate_server(const MskEvacuationContext *context, MskEvacuation *self)
{
    MskRecovery *recovery = context->recovery;

    if (self->maybe_requested) { /* by an engine before this one: its last request may still work */
        self->changed_us = msk_now_us() + SETTLE_US;
        if (!msk_recovery_pause(recovery, SETTLE_US)) {
            return;
        }
    }
    evacuate(context, self);
    leave_place(context, self);
    g_clear_pointer(&self->server, msk_server_free);
    for (unsigned i = 0; i < UNLOCK_TRIES && !msk_evacuation_unlock(recovery, self); i++) {
    }
    if (!is_over(self)) {
        return;
    }
    if (self->status == MSK_EVACUATION_FAILED) {
        log_warning("Notification %s: instance %s was not recovered: %s",
                    recovery->claim->notification->uuid, self->uuid, self->message);
    }
    msk_engine_count_move(msk_evacuation_status_name(self->status),
                          self->start_time_us > 0 ? self->end_time_us - self->start_time_us : 0);
    (void) store(context, self); /* when it fails the recovery is stopped */
}
