/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/failure/operator_commands.h"

#include "base/error.h"
#include "base/text.h"
#include "engine/core/host_backend.h"
#include "engine/core/records.h"
#include "engine/core/work_backend.h"
#include "engine/failure/host_command.h"
#include "engine/failure/power_facts.h"
#include "engine/host/gates.h"
#include "engine/host/liveness.h"
#include "engine/host/next_step.h"
#include "engine/host/readiness.h"
#include "engine/settings/time_limits.h"
#include "store/records/hosts/host_states.h"
#include "store/records/instances/moves.h"
#include "store/records/monitors/storage_reports.h"

/* ---- release ----------------------------------------------------------------------------- */

bool
msk_release_ends_suspicion(const MskHostRecord *status)
{
    return status->power.victim != NULL || msk_waits_at(status, MSK_WAIT_DEVICE);
}

bool
msk_check_release(const MskHostRecord *status, GError **error)
{
    if (msk_release_ends_suspicion(status)) {
        return true;
    }
    if (msk_waits_at(status, MSK_WAIT_GAIN) && !status->wish.is_cancelled) {
        g_autofree char *remedy = msk_gate_remedy(MSK_WAIT_GAIN, status->host->name);

        return msk_refuse(status, error,
                          "is not released, because that would change nothing: %s. %s",
                          status->wait_reason, remedy);
    }
    MskHostState state = msk_host_record_shown_state(status);

    bool waits_for_storage =
        msk_host_state_is_failed(state) && msk_waits_at(status, MSK_WAIT_STORAGE);

    if (state != MSK_HOST_SUSPECT && !waits_for_storage &&
        !(state == MSK_HOST_FENCING && status->wish.is_cancelled)) {
        return msk_refuse(
            status, error,
            "is in state %s, and only a suspect host can be held by the storm, storage "
            "and rate gates; 'masakari-status hosts' shows what it waits for",
            msk_host_state_name(state));
    }
    if (status->host->segment != NULL && !status->host->segment->enabled) {
        return msk_refuse(status, error, "is not released, as its segment %s is disabled",
                          status->host->segment->name);
    }
    return !status->wish.is_released || status->wish.is_cancelled ||
           msk_refuse(status, error,
                      "was already released; 'masakari-status hosts' shows what it waits for");
}

static bool
store_release(MskRecordChange *change, void *data)
{
    if (!msk_check_release(change->host, msk_refusal_of(data)) ||
        !msk_is_same_failure(change->host, data)) {
        return false;
    }
    change->host->wish.is_released = true;
    msk_go_on(change->host);
    msk_record_change_add_event(change, MSK_EVENT_RELEASED, NULL);
    return true;
}

/* The second host was lost together with the first, but not because of the network. */
static bool
store_trust(MskRecordChange *change, void *data)
{
    g_autofree char *reason = g_strconcat(change->user, " has released it", NULL);

    if (!msk_is_same_failure(change->host, data)) {
        return false;
    }
    (void) msk_end_suspicion(change, reason); /* it may only wait for that of another host */
    if (msk_host_state_is_undecided(change->host->state) && !change->host->wish.is_released) {
        change->host->wish.is_released = true;
        msk_record_change_add_event(change, MSK_EVENT_RELEASED, NULL);
    }
    /* A silent host has no attempt, and the next query of its devices can be minutes away. */
    if (msk_waits_at(change->host, MSK_WAIT_DEVICE) && !change->host->attempts.is_claimed) {
        msk_host_set_wait(change->host, MSK_WAIT_PROOF,
                          "it does not answer, and no monitor has reported it", (MskWallTime){0});
    }
    return true;
}

bool
msk_release(const MskOperator *self, const MskHostRecord *status, GError **error)
{
    g_auto(MskHostOverview) overview = {0};
    MskOperator for_others = *self;

    if (!msk_release_ends_suspicion(status)) {
        return msk_host_command_store(status->host, store_release, &(MskHostCommand){.who = self},
                                      error);
    }
    bool is_done =
        msk_store_host_overview(self->context->store, &overview, error) == MSK_STORE_DONE &&
        msk_host_command_store(status->host, store_trust, &(MskHostCommand){.who = self}, error);

    for_others.failure_id = NULL;
    for (unsigned i = 0; is_done && i < overview.troubled->len; i++) {
        const MskHostRecord *other = g_ptr_array_index(overview.troubled, i);

        if (other->power.victim != NULL ||
            g_strcmp0(other->host->name, status->power.victim) == 0) {
            is_done = msk_host_command_store(other->host, store_trust,
                                             &(MskHostCommand){.who = &for_others}, error);
        }
    }
    return is_done;
}

/* ---- maintenance ------------------------------------------------------------------------- */

bool
msk_check_maintenance(const MskHostRecord *status, bool is_on, GError **error)
{
    MskHostState state = msk_host_record_shown_state(status);
    bool is_given_up = status->wish.is_cancelled || msk_attempts_are_over(&status->attempts);
    bool applies = is_on ? !msk_host_state_is_failed(state) || state == MSK_HOST_DOWN ||
                               is_given_up || msk_host_state_is_undecided(state) ||
                               !status->host->on_maintenance
                         : state == MSK_HOST_MAINTENANCE || state == MSK_HOST_IN_SERVICE;

    if (!applies) {
        g_set_error(
            error, MSK_ERROR, MSK_ERROR_CONFLICT, "host %s is in state %s; nothing was changed. %s",
            status->host->name, msk_host_state_name(state),
            is_on ? "To end its recovery, use 'masakari-manage recovery cancel'"
            : msk_host_state_is_undecided(state) || state == MSK_HOST_EVACUATING
                ? "It is not on maintenance; 'masakari-status hosts' shows what it waits for"
                : "To take it back into service, use 'masakari-manage host return'");
    }
    return applies;
}

bool
msk_has_failed_before_maintenance(const MskHostRecord *status)
{
    return msk_host_record_state_if_alive(status) != MSK_HOST_IN_SERVICE;
}

static bool
store_maintenance_end(MskRecordChange *change, void *data)
{
    MskHostRecord *record = change->host;

    if (!record->wish.maintenance) {
        return msk_refuse(record, msk_refusal_of(data), "is not on maintenance any more");
    }
    MskHostState state = record->state;

    /* Anything may have been done to the host meanwhile, so it passes the gates again. */
    if (state == MSK_HOST_EVACUATING) {
        state = MSK_HOST_SUSPECT;
        record->state_if_alive = MSK_HOST_RETURNING;
    }
    if (record->wish.is_cancelled || msk_host_state_is_undecided(state)) {
        record->attempts.next = (MskRecordTime){0};
    }
    record->wish.maintenance = record->wish.is_cancelled = false;
    msk_host_record_enter(record, state, "an operator ended its maintenance", change->now);
    if (state == MSK_HOST_DOWN && msk_attempts_are_over(&record->attempts)) {
        msk_host_record_keep_instances(record); /* the maintenance had replaced that wait */
    }
    msk_record_change_add_event(change, (MskEventKind) (MSK_EVENT_HOST_IN_SERVICE + record->state),
                                MSK_DETAILS("from", "maintenance", "cause", record->cause));
    return true;
}

bool
msk_end_maintenance(const MskOperator *self, const MskHost *host, GError **error)
{
    return msk_host_command_store(host, store_maintenance_end, &(MskHostCommand){.who = self},
                                  error);
}

/* ---- give up ----------------------------------------------------------------------------- */

bool
msk_recovery_may_move_instances(const MskHostRecord *host)
{
    /* An attempt that follows open moves may repeat them, also from a host that is back. */
    bool may_move = (msk_host_state_is_failed(host->state) && host->state != MSK_HOST_DOWN) ||
                    (host->has_open_moves && host->attempts.is_claimed);

    return may_move && host->notification_uuid != NULL && !host->wish.is_cancelled &&
           !msk_attempts_are_over(&host->attempts);
}

static bool
store_giving_up(MskRecordChange *change, void *data)
{
    GError **refusal = msk_refusal_of(data);
    const MskHostRecord *host = change->host;
    MskInstanceRecord *record = change->instance;

    if (record->state == MSK_AT_REST &&
        (!msk_instance_is_left_down(record) || msk_instance_has_run_since(record))) {
        return msk_refuse(host, refusal, "no longer has instance %s waiting; nothing was changed",
                          record->uuid);
    }
    if (record->attempts.is_claimed) {
        return msk_refuse(
            host, refusal,
            "is recovering instance %s now. To stop that and give the instance up, run: "
            "masakari-manage recovery cancel %s",
            record->uuid, record->notification_uuid);
    }
    if (msk_recovery_may_move_instances(host)) {
        g_autofree char *name = msk_quoted(host->host->name);

        return msk_refuse(
            host, refusal,
            "is still being recovered, which would move instance %s. Stop or delete the "
            "instance, or end that recovery with: masakari-manage recovery cancel %s",
            record->uuid, name);
    }
    g_autofree char *reason = g_strconcat(change->user, " has given it up", NULL);

    msk_record_change_add_event(change, MSK_EVENT_LEFT_OFF,
                                MSK_DETAILS("instance", record->uuid, "reason", reason));
    msk_instance_record_give_up(record, !msk_host_is_alive(host), change->now);
    if (((const MskHostCommand *) data)->is_last && host->state == MSK_HOST_EVACUATING &&
        !host->wish.is_cancelled && !host->has_open_moves) {
        (void) msk_host_apply(change, MSK_INPUT_EVACUATED, "its last instance was given up");
    } else if (((const MskHostCommand *) data)->is_last && msk_host_keeps_instances(host)) {
        msk_host_set_wait(change->host, MSK_WAIT_NONE, NULL, (MskWallTime){0});
    }
    return true;
}

bool
msk_give_up_instance(const MskOperator *self, const MskInstanceRecord *record, GError **error)
{
    g_autoptr(MskHostRecord) host = NULL;
    g_autoptr(GPtrArray) down = NULL;
    g_autoptr(GPtrArray) moves = NULL;
    MskStoreResult result =
        msk_store_host_record(self->context->store, record->host_uuid, &host, error);

    if (result == MSK_STORE_NOT_FOUND) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                    "the host of instance %s was removed, so it is not recovered any more",
                    record->uuid);
    }
    if (result != MSK_STORE_DONE || msk_store_down_list(self->context->store, record->host_uuid,
                                                        &down, error) != MSK_STORE_DONE) {
        return false;
    }
    if (host->notification_uuid != NULL &&
        msk_store_moves_list(self->context->store, host->notification_uuid, &moves, error) !=
            MSK_STORE_DONE) {
        return false;
    }
    /* Until the moves of a host are planned, its other instances have no records. */
    MskHostCommand command = {.who = self,
                              .instance_uuid = record->uuid,
                              .is_last = record->state != MSK_AT_REST && down->len == 1 &&
                                         moves != NULL && moves->len > 0};

    return msk_host_command_store(host->host, store_giving_up, &command, error);
}

/* ---- retry a suspect --------------------------------------------------------------------- */

static bool
store_suspect_retry(MskRecordChange *change, void *data)
{
    MskHostRecord *host = change->host;

    if (!msk_instance_is_suspect(change->instance)) {
        return msk_refuse(host, msk_refusal_of(data),
                          "no longer has instance %s waiting for an operator; nothing was changed",
                          change->instance->uuid);
    }
    msk_instance_record_retry_suspect(change->instance, change->now);
    (void) msk_note_command(change, data); /* always true */
    if (msk_host_is_alive(host) || host->wish.is_cancelled || host->wish.maintenance) {
        return true;
    }
    /* At once, so that the host is not powered on meanwhile, only to be fenced again. */
    if (msk_host_recover_again(change, "the recovery of one of its instances is tried again")) {
        msk_attempts_begin_anew(&change->instance->attempts);
    } else if (host->state == MSK_HOST_EVACUATING) {
        host->attempts.next = (MskRecordTime){0}; /* its other instances may wait for room */
    }
    return true;
}

bool
msk_retry_suspect(const MskOperator *self, const MskInstanceRecord *record, GError **error)
{
    MskHostCommand command = {.who = self};
    const MskRecordScope scope = {.host_uuid = record->host_uuid, .instance_uuid = record->uuid};

    return msk_operator_change(self, &scope, record->host_uuid, store_suspect_retry, &command,
                               &command.refusal, error);
}

/* ---- return ------------------------------------------------------------------------------ */

/* An operator who ends a host's maintenance as upstream's guides say leaves it forced down. */
static bool
can_return(const MskHostRecord *status, const MskHostCommand *command, GError **error)
{
    MskHostRecord rejoined = *status;

    rejoined.evidence.standing_report = MSK_ABSENCE_NONE; /* only its cluster can end that */
    rejoined.has_open_moves = status->has_open_moves && status->wish.is_cancelled;
    if (msk_host_record_is_at_rest(&rejoined) && !status->wish.maintenance &&
        !command->is_forced_down) {
        return msk_refuse(status, error, "is already in service; nothing was changed%s",
                          command->who->context->host_backend->has_services
                              ? ". If you have disabled it in Nova, enable it there"
                              : "");
    }
    if (status->attempts.is_claimed && msk_host_gate(status) != NULL) {
        return msk_refuse(
            status, error,
            "has failed, and its recovery is held by gate '%s'. That ends by itself if "
            "the host is alive; otherwise 'masakari-status hosts' says what to do",
            status->waits_for);
    }
    return !status->attempts.is_claimed ||
           msk_refuse(status, error,
                      "is being recovered. Wait for that to end, or run: masakari-manage recovery "
                      "cancel %s",
                      status->notification_uuid);
}

static bool
check_no_new_maintenance(const MskHostRecord *record, const MskHostCommand *command, GError **error)
{
    return !record->wish.maintenance || record->since.us == command->maintenance_since.us ||
           msk_refuse(
               record, error,
               "was put on maintenance while this command ran. To end that too, run it again");
}

static bool
store_sign_of_life(MskRecordChange *change, void *data)
{
    GError **refusal = msk_refusal_of(data);

    if (!can_return(change->host, data, refusal) ||
        !check_no_new_maintenance(change->host, data, refusal)) {
        return false;
    }
    msk_liveness_add_sign(change->host, MSK_SIGN_OPERATOR, change->now);
    if (msk_host_state_is_failed(change->host->state)) {
        (void) msk_host_apply(change, MSK_INPUT_ALIVE, msk_sign_text(MSK_SIGN_OPERATOR));
    }
    return true;
}

static bool
store_return(MskRecordChange *change, void *data)
{
    GError **refusal = msk_refusal_of(data);
    MskHostRecord *record = change->host;
    g_autofree char *cause = g_strconcat(change->user, " took it back", NULL);

    if (!msk_host_is_alive(record)) {
        return msk_refuse(record, refusal, "has failed again; see 'masakari-status hosts'");
    }
    if (record->attempts.is_claimed) {
        return can_return(record, data, refusal);
    }
    if (!check_no_new_maintenance(record, data, refusal)) {
        return false;
    }
    (void) msk_host_apply(change, MSK_INPUT_RESTORED, cause); /* or it was in service */
    msk_host_record_forget_failure(record);
    /* An instance that a move has left in error is still repaired. */
    record->has_open_moves = record->has_open_moves && !record->wish.is_cancelled;
    if (record->wish.maintenance) {
        msk_record_change_set_maintenance(change, false, cause);
    }
    return msk_note_command(change, data);
}

static bool
restore(const MskOperator *self, const MskHostRecord *status, GError **error)
{
    const MskJob job = {.context = self->context};
    const MskRestoreRequest request = {
        .status = status, .job = &job, .by_operator = true, .keeps_disabled = self->keeps_disabled};
    int64_t deadline_us = msk_now_us() + MSK_RESTORE_US;
    g_autofree char *said = NULL;

    for (;;) {
        g_autofree char *text = NULL;
        MskRestore result = self->context->host_backend->restore(&request, &text);

        if (result == MSK_RESTORE_DONE) {
            return true;
        }
        /* A step that succeeds at the last moment is no reason to stop halfway. */
        int64_t extra_us = result == MSK_RESTORE_STEP ? MSK_RESTORE_US : 0;

        if (result == MSK_RESTORE_REFUSED || msk_now_us() > deadline_us + extra_us) {
            return msk_refuse(status, error,
                              "is not back in service yet: %s. Then run this command again", text);
        }
        if (g_strcmp0(said, text) != 0) {
            g_autofree char *line =
                g_strconcat(result == MSK_RESTORE_WAITING ? "waiting, as " : "", text, NULL);

            msk_say_of_host(self, status, line);
            g_free(said);
            said = g_steal_pointer(&text);
        }
        msk_command_sleep(result == MSK_RESTORE_WAITING ? MSK_GATE_POLL_US : 0);
    }
}

static bool
check_no_drain(const MskOperator *self, const MskHostRecord *status, GError **error)
{
    g_auto(MskHostOverview) overview = {0};

    return msk_store_host_overview(self->context->store, &overview, error) == MSK_STORE_DONE &&
           (msk_work_find(overview.work, MSK_WORK_DRAIN, status->host->uuid) == NULL ||
            msk_refuse(
                status, error,
                "is being drained. Wait for that to end, or run: masakari-manage work cancel %s",
                status->host->name));
}

/* Ending the maintenance of a drained host leaves its compute service disabled. */
static bool
is_closed(const MskOperator *self, const MskHostRecord *status)
{
    const MskWorkBackend *backend = self->context->host_backend->work;

    return !status->host->on_maintenance && backend->is_closed != NULL &&
           backend->is_closed(self->context, status->host->name, false);
}

bool
msk_host_is_in_use(const MskOperator *self, const MskHostRecord *status)
{
    return !can_return(status, &(MskHostCommand){.who = self}, NULL) &&
           !status->attempts.is_claimed && !msk_read_life(self, status).is_forced_down &&
           !is_closed(self, status);
}

/* An outage that its monitor no longer confirms ends only by the operator's word.
 * @ret_has_ended: (out) whether it has. */
static bool
check_storage(const MskOperator *self, const MskHostRecord *status, bool *ret_has_ended,
              GError **error)
{
    if (status->storage.blocked_at.us != 0) {
        return msk_refuse(status, error, "is still on Ceph's blocklist: %s",
                          status->storage.wait_reason != NULL
                              ? status->storage.wait_reason
                              : "masakari-engine removes the entry once the host is up, and has no "
                                "stale instance");
    }
    g_autoptr(MskHostRecord) now = NULL;

    /* The storage may have come back during this command, or the operator has accepted its loss. */
    if (msk_host_lacks_storage(status) &&
        msk_store_host_record(self->context->store, status->host->uuid, &now, error) ==
            MSK_STORE_FAILED) {
        return false;
    }
    if (now == NULL || !msk_host_lacks_storage(now)) {
        return true;
    }
    MskStoreResult result =
        msk_store_storage_report_forget(self->context->store, status->host->uuid, error);

    *ret_has_ended = result == MSK_STORE_DONE;
    if (*ret_has_ended) {
        msk_say_of_host(
            self, status,
            "WARNING: no probe has seen its storage work since the outage, which is forgotten now. "
            "If that storage is not repaired, put the host on maintenance");
    }
    return result != MSK_STORE_FAILED &&
           (*ret_has_ended || now->storage.is_shared_outage ||
            msk_refuse(status, error, "does not reach its storage (%s). Repair that first",
                       now->storage.problem));
}

/* @since_us: when the command began. @ret_has_accepted: (out) whether a changed storage was. */
static bool
await_readiness(const MskOperator *self, const MskHostRecord *status, int64_t since_us,
                bool *ret_has_accepted, GError **error)
{
    MskStore *store = self->context->store;
    int64_t deadline_us = msk_now_us() + MSK_RESTORE_US;

    for (MskReadyState said = MSK_READY;; msk_command_sleep(MSK_GATE_POLL_US)) {
        g_auto(MskReadiness) found = {0};

        if (!msk_read_readiness(store, status, msk_now_us() - since_us, &found, error)) {
            return false;
        }
        if (found.state == MSK_READY) {
            return true;
        }
        if (found.state == MSK_STORAGE_CHANGED || msk_now_us() > deadline_us) {
            if (found.state == MSK_AWAITS_MONITOR || !self->accepts_storage) {
                return msk_refuse(status, error, "is not ready for instances: %s", found.reason);
            }
            *ret_has_accepted = true;
            msk_say_of_host(self, status, "its storages are accepted as they are now");
            return msk_store_storage_accept(store, status->host->uuid, found.boot_at, error) ==
                   MSK_STORE_DONE;
        }
        if (found.state != said) {
            said = found.state;
            msk_say_of_host(self, status,
                            said == MSK_AWAITS_MONITOR ? "waiting for its monitors to check in"
                                                       : "waiting for the probes of its storages");
        }
    }
}

bool
msk_await_readiness(const MskOperator *self, const MskHostRecord *status, GError **error)
{
    bool has_accepted = false;

    return await_readiness(self, status, msk_now_us(), &has_accepted, error) &&
           (!has_accepted || msk_host_command_store(status->host, msk_note_command,
                                                    &(MskHostCommand){.who = self}, error));
}

bool
msk_return_host(const MskOperator *self, const MskHostRecord *status, GError **error)
{
    int64_t since_us = msk_now_us();
    MskLife life = msk_read_life(self, status);
    MskHostCommand command = {.who = self,
                              .maintenance_since =
                                  status->wish.maintenance ? status->since : (MskRecordTime){0},
                              .is_forced_down = life.is_forced_down || is_closed(self, status)};
    bool has_outage_ended = false;
    bool has_accepted = false;

    /* Of a host that is in service, its storages may be all that there is to settle. */
    if (!status->attempts.is_claimed && !can_return(status, &command, NULL)) {
        return (!self->accepts_storage ||
                await_readiness(self, status, since_us, &has_accepted, error)) &&
               check_storage(self, status, &has_outage_ended, error) &&
               (has_outage_ended || has_accepted
                    ? msk_host_command_store(status->host, msk_note_command, &command, error)
                    : check_no_drain(self, status, error) && can_return(status, &command, error));
    }
    if (!check_no_drain(self, status, error) || !can_return(status, &command, error)) {
        return false;
    }
    /* Nova shows a host up for a minute after it has gone down for its reboot. */
    bool is_up = life.verdict == MSK_LIFE_UP && msk_host_is_alive(status) &&
                 !status->wish.maintenance && status->evidence.service_failed_at.us == 0;

    if (!is_up && !msk_wait_for_sign(self, status, since_us, &life)) {
        return msk_refuse(
            status, error,
            "shows no sign of life: %s. Start the host%s, then run this command again",
            life.verdict == MSK_LIFE_UP || life.is_forced_down ? "no heartbeat has come"
                                                               : life.reason,
            self->context->host_backend->has_services ? " and its nova-compute" : "");
    }
    /* The blocklist explains a storage that is missing, so its refusal comes first. */
    if ((status->storage.blocked_at.us == 0 &&
         !await_readiness(self, status, since_us, &has_accepted, error)) ||
        !check_storage(self, status, &has_outage_ended, error) ||
        !msk_host_command_store(status->host, store_sign_of_life, &command, error)) {
        return false;
    }
    /* After a false alarm the engine has changed nothing that would have to be undone. */
    bool is_changed = status->host->on_maintenance || command.is_forced_down;

    if (is_changed && !restore(self, status, error)) {
        return false;
    }
    /* The engine forgets the moves of a cancelled recovery once the host is back. */
    if (status->has_open_moves && status->wish.is_cancelled && status->notification_uuid != NULL &&
        self->context->host_backend->complete_held_moves != NULL) {
        self->context->host_backend->complete_held_moves(&(MskJob){.context = self->context},
                                                         status);
    }
    return msk_host_command_store(status->host, store_return, &command, error);
}
