/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/planned/work_step.h"

#include "engine/core/host_backend.h"
#include "engine/core/wishes.h"
#include "engine/core/work_backend.h"
#include "engine/settings/time_limits.h"

typedef struct {
    const MskWorkClaim *claim;
    const MskRecoveryContext *context;
    const MskWorkBackend *backend;
    MskWorkStep *step;
    MskHostSettings settings;

    MskSeenKind last_seen;

    /* Of an ongoing step. Times are on msk_now_us(). */
    int64_t began_us;
    bool is_acknowledged; /* otherwise its request may be lost, or still on its way */
    char *given_up;       /* (nullable) why it is not to be completed */
    int64_t given_up_us;
    bool has_host_failed;
    bool is_cancelled;
} Step;

MskStoreResult
msk_work_read(const MskWorkClaim *claim, MskHostOverview *ret, MskWorkTurn *ret_turn)
{
    const MskRecoveryContext *context = claim->job->context;
    MskHostSettings settings =
        msk_engine_settings_host(context->settings, claim->work->segment_uuid, g_get_real_time());
    g_autoptr(GError) error = NULL;

    msk_host_overview_clear(ret);
    MskStoreResult result = msk_store_host_overview(context->store, ret, &error);

    msk_outage_log_add(context->outages, result, error);
    if (result != MSK_STORE_DONE) {
        return result;
    }
    const MskWork *work = msk_work_find_uuid(ret->work, claim->work->uuid);

    /* A stop that has followed its instance to another host gets a new job. */
    if (work == NULL || !work->is_claimed ||
        !g_str_equal(work->host_uuid, claim->work->host_uuid) ||
        g_strcmp0(work->engine_uuid, claim->job->lease.engine_uuid) != 0) {
        return MSK_STORE_LOST;
    }
    *ret_turn = msk_work_next_step(work, ret, &settings, context->host_backend->chooses_targets);
    return MSK_STORE_DONE;
}

static void
observe(Step *self, MskSeen *ret)
{
    self->backend->observe(self->context, self->step, ret);
    self->last_seen = ret->kind;
}

/* ---- how a try ends ---------------------------------------------------------------------- */

bool
msk_keep_off(MskRecordChange *change, G_GNUC_UNUSED void *data)
{
    MskInstanceRecord *record = change->instance;

    if (record->state != MSK_AT_REST) {
        change->outage_end =
            (MskOutageEnd){.result = MSK_OUTAGE_DROPPED, .reason = "it was stopped on purpose"};
    }
    msk_instance_record_enter(record, MSK_AT_REST, NULL, change->now);
    record->run.state = MSK_RUN_OUTDATED;
    change->is_stopped = true;
    return true;
}

static bool
store_step(MskRecordChange *change, MskWork *work, void *step)
{
    if (change->instance != NULL && work->cancelled_by == NULL) {
        (void) msk_keep_off(change, NULL); /* it always changes them */
    }
    msk_work_store_step(change, work, step);
    return true;
}

/* Of an instance that was last seen off. */
static bool
has_run_since(const Step *self)
{
    g_auto(MskSeen) seen = {0};

    self->backend->observe(self->context, self->step, &seen);
    return seen.kind != self->last_seen && seen.kind != MSK_SEEN_UNKNOWN &&
           seen.kind != MSK_SEEN_OFF;
}

/* @message: (nullable) */
static void
end(const Step *self, MskStepState state, const char *message)
{
    MskRecordScope scope = {0};

    msk_step_set(self->step, state, message);
    if (state == MSK_STEP_DONE && self->claim->work->kind == MSK_WORK_STOP) {
        scope.instance_uuid = self->step->instance_uuid;
    } else if (state == MSK_STEP_DONE && self->backend->record != NULL) {
        self->backend->record(self->claim->job, self->step);
    }
    /* The engine logs an outage of the database. Without the claim, another engine ends the step.
     */
    while (msk_work_change(self->claim, scope, store_step, self->step, NULL) == MSK_STORE_FAILED &&
           msk_job_sleep(self->claim->job, MSK_GATE_POLL_US)) {
        if (scope.instance_uuid != NULL && has_run_since(self)) {
            scope.instance_uuid = NULL;
        }
    }
}

/* A migration that has failed leaves the instance as it was, and another target may do better. A
 * start or a stop is repeated only if its request was lost. */
static void
fail_try(const Step *self, const char *why)
{
    bool is_repeated = self->step->n_tries < MSK_STEP_TRIES &&
                       (self->step->action <= MSK_STEP_RELOCATE || !self->is_acknowledged);

    if (self->given_up != NULL || !is_repeated) {
        end(self, MSK_STEP_FAILED, self->given_up != NULL ? self->given_up : why);
        return;
    }
    g_autofree char *text = g_strconcat("its last try has failed: ", why, NULL);

    end(self, MSK_STEP_PENDING, text);
}

static bool
store_new_host(MskRecordChange *change, MskWork *work, void *step)
{
    if (change->place == NULL) {
        return false;
    }
    MskWorkStep *moved = msk_work_find_step(work, ((const MskWorkStep *) step)->instance_uuid);

    g_free(work->host_uuid);
    work->host_uuid = g_strdup(change->place->host->uuid);
    g_free(moved->source);
    moved->source = g_strdup(change->place->host->name);
    moved->n_tries = 0;
    msk_step_set(moved, MSK_STEP_PENDING, NULL);
    change->work = work;
    return true;
}

/* A stop is for the instance, wherever a migration has taken it meanwhile.
 * Returns: false if that host is in no segment, or if the guest was asked to shut down already: it
 * may have done so, and have been started there anew. */
static bool
follow_to(const Step *self, const char *host)
{
    if (self->step->state != MSK_STEP_PENDING) {
        return false;
    }
    MskStoreResult result = msk_work_change(self->claim, (MskRecordScope){.place = host},
                                            store_new_host, self->step, NULL);

    if (result == MSK_STORE_IN_USE) {
        return false;
    }
    /* After a failure of the database, the next turn finds the same. */
    msk_step_set(self->step, MSK_STEP_PENDING,
                 result == MSK_STORE_FAILED ? "the database does not answer" : NULL);
    return true;
}

/* For an instance that is no longer on the source. */
static void
end_departed(const Step *self, const MskSeen *seen)
{
    MskWorkStep *step = self->step;
    bool is_by_scheduler =
        step->target == NULL && step->state == MSK_STEP_ONGOING && !self->has_host_failed;

    if (seen->kind == MSK_SEEN_GONE) {
        end(self, MSK_STEP_SKIPPED, "it was deleted");
    } else if (step->action <= MSK_STEP_RELOCATE &&
               (is_by_scheduler || g_strcmp0(seen->host, step->target) == 0)) {
        g_free(step->target);
        step->target = g_strdup(seen->host);
        end(self, MSK_STEP_DONE, NULL);
    } else if (self->claim->work->kind != MSK_WORK_STOP || !follow_to(self, seen->host)) {
        g_autofree char *text = g_strdup_printf("it is on %s by now", seen->host);

        end(self, msk_work_is_for_host(self->claim->work) ? MSK_STEP_SKIPPED : MSK_STEP_FAILED,
            text);
    }
}

/* ---- the request ------------------------------------------------------------------------- */

/* Returns: whether the instance is as the action needs it. Otherwise this try has ended. */
static bool
check_state(const Step *self, const MskSeen *seen)
{
    MskStepAction action = self->step->action;
    bool needs_process = action != MSK_STEP_START && action != MSK_STEP_RELOCATE;
    bool has_process = seen->kind == MSK_SEEN_RUNNING || seen->kind == MSK_SEEN_BROKEN;

    if (seen->kind == MSK_SEEN_ELSEWHERE || seen->kind == MSK_SEEN_GONE) {
        end_departed(self, seen);
        return false;
    }
    if (seen->kind == MSK_SEEN_BROKEN && action <= MSK_STEP_START) {
        end(self, MSK_STEP_FAILED, seen->text);
    } else if (seen->is_paused && action == MSK_STEP_MIGRATE) {
        end(self, MSK_STEP_FAILED, MSK_PAUSED_OBSTACLE); /* since the plan was made */
    } else if (seen->kind == MSK_SEEN_CRASHED && action == MSK_STEP_MIGRATE &&
               self->claim->work->kind == MSK_WORK_MOVE_BACK) {
        end(self, MSK_STEP_FAILED, MSK_CRASHED_OBSTACLE);
    } else if (self->claim->work->kind == MSK_WORK_STOP && !has_process) {
        end(self, MSK_STEP_DONE, NULL); /* so the boot of its host does not start it */
    } else if (has_process != needs_process) {
        end(self, self->claim->work->kind == MSK_WORK_MOVE ? MSK_STEP_FAILED : MSK_STEP_SKIPPED,
            has_process ? "it is running" : "it is not running");
    }
    return self->step->state == MSK_STEP_PENDING;
}

/* Returns: (transfer full) (nullable) why it has to wait. */
static char *
begin(Step *self)
{
    MskWorkStep *step = self->step;
    g_auto(MskHostOverview) overview = {0};
    g_auto(MskWorkTurn) turn = {0};
    g_auto(MskSeen) seen = {0};
    g_autoptr(GError) error = NULL;
    MskComputeCall call = {0};

    /* The caller finds the same at its next turn. */
    if (!msk_job_sleep(self->claim->job, 0) ||
        msk_work_read(self->claim, &overview, &turn) != MSK_STORE_DONE ||
        turn.action != MSK_WORK_GO_ON) {
        return NULL;
    }
    /* A stop has to end after that of a drain, or the move back would start the instance. */
    if (msk_is_in_other_work(overview.work, self->claim->work, step->instance_uuid)) {
        return g_strdup(MSK_IN_OTHER_WORK);
    }
    observe(self, &seen);
    if (seen.kind == MSK_SEEN_UNKNOWN || seen.kind == MSK_SEEN_BUSY) {
        return g_steal_pointer(&seen.text);
    }
    step->n_tries++;
    step->domain_id = seen.domain_id;
    if (!check_state(self, &seen)) {
        return NULL;
    }
    if (step->action <= MSK_STEP_START) {
        g_clear_pointer(&step->message, g_free); /* a stop keeps its reason */
    }
    MskActResult result = self->backend->request(self->claim, step, &call, &error);

    self->is_acknowledged = !call.effect_unknown;
    if (result == MSK_ACT_FAILED && !call.effect_unknown) {
        fail_try(self, error->message);
    }
    return result == MSK_ACT_REFUSED ? g_strdup(error->message) : NULL;
}

/* ---- its effect -------------------------------------------------------------------------- */

/* Returns: false when the claim is lost. */
static bool
check_whether_to_give_up(Step *self)
{
    const MskHostSettings *settings = &self->settings;
    bool migrates = self->step->action == MSK_STEP_MIGRATE;
    int64_t limit_us = migrates ? settings->migration_timeout_us : settings->shutdown_timeout_us;
    g_auto(MskHostOverview) overview = {0};
    g_auto(MskWorkTurn) turn = {0};

    if (msk_work_read(self->claim, &overview, &turn) == MSK_STORE_LOST) {
        return false;
    }
    self->has_host_failed = self->has_host_failed || turn.has_host_failed;
    self->is_cancelled = self->is_cancelled || turn.is_cancelled;
    if (self->given_up != NULL) {
        return true;
    }
    self->given_up_us = msk_now_us();
    if (turn.action == MSK_WORK_GIVE_UP) {
        self->given_up = g_steal_pointer(&turn.reason);
    } else if (msk_now_us() - self->began_us > limit_us) {
        self->given_up = g_strdup_printf(
            migrates ? "its migration was aborted after %d s ([planned_work] migration_timeout); "
                       "raise that, or try again when its guest is less busy"
                     : "that has not happened within %d s ([planned_work] shutdown_timeout); "
                       "check the guest, or power it off",
            (int) (limit_us / G_USEC_PER_SEC));
    }
    return true;
}

/* It is repeated for as long as the migration goes on, so a refusal needs no handling. */
static void
abort_migration(const Step *self)
{
    const MskAct act = {.kind = MSK_ACT_ABORT_MIGRATION,
                        .purpose = MSK_FOR_CLEANUP,
                        .instance_uuid = self->step->instance_uuid};
    MskComputeCall call;

    (void) msk_work_act(self->claim, self->step, &act, &call, NULL);
}

static void
conclude(const Step *self, const MskSeen *seen)
{
    MskStepAction action = self->step->action;
    bool stops = action == MSK_STEP_SHUT_DOWN || action == MSK_STEP_POWER_OFF;
    bool is_off = seen->kind == MSK_SEEN_OFF ||
                  (seen->kind == MSK_SEEN_CRASHED && self->claim->work->kind == MSK_WORK_STOP &&
                   !self->is_cancelled);
    bool is_settled =
        self->is_acknowledged || msk_now_us() - self->began_us > MSK_EVACUATION_SETTLE_US;

    if (seen->kind == MSK_SEEN_ELSEWHERE || seen->kind == MSK_SEEN_GONE) {
        end_departed(self, seen);
    } else if (stops ? is_off : action == MSK_STEP_START && seen->kind == MSK_SEEN_RUNNING) {
        end(self, MSK_STEP_DONE, self->step->message);
    } else if (stops && seen->domain_id != 0 && self->step->domain_id != 0 &&
               seen->domain_id != self->step->domain_id) {
        end(self, MSK_STEP_SKIPPED, "it was started again after it had stopped");
    } else if (self->is_cancelled && self->claim->work->kind == MSK_WORK_STOP) {
        end(self, MSK_STEP_FAILED, self->given_up); /* a shutdown cannot be aborted */
    } else if (seen->kind == MSK_SEEN_UNKNOWN || seen->kind == MSK_SEEN_BUSY || !is_settled) {
        return;
    } else if (action == MSK_STEP_MIGRATE && seen->kind == MSK_SEEN_BROKEN) {
        end(self, MSK_STEP_FAILED, seen->text);
    } else if (action == MSK_STEP_START && self->is_acknowledged && seen->text == NULL) {
        end(self, MSK_STEP_FAILED, "its start was accepted, but it has stopped or crashed since");
    } else if (stops && seen->kind == MSK_SEEN_CRASHED) {
        end(self, MSK_STEP_FAILED, "it has crashed instead, and may be restarted");
    } else if (!stops || !self->is_acknowledged ||
               self->given_up != NULL) { /* a guest takes its time */
        fail_try(self, seen->text != NULL ? seen->text : "its request has had no effect");
    }
}

static void
follow(Step *self)
{
    int64_t checked_us = self->began_us = msk_now_us();

    for (;;) {
        g_auto(MskSeen) seen = {0};

        observe(self, &seen);
        if (msk_now_us() - checked_us >= MSK_GATE_POLL_US) {
            if (!check_whether_to_give_up(self)) {
                return;
            }
            if (self->given_up != NULL && seen.kind == MSK_SEEN_BUSY &&
                self->step->action == MSK_STEP_MIGRATE) {
                abort_migration(self);
            }
            checked_us = msk_now_us();
        }
        conclude(self, &seen);
        if (self->step->state == MSK_STEP_ONGOING && self->given_up != NULL &&
            msk_now_us() - self->given_up_us > MSK_ABORT_US) {
            g_autofree char *text =
                g_strdup_printf("%s. Check its state: %s", self->given_up,
                                seen.text != NULL ? seen.text : "it is not known");

            end(self, MSK_STEP_FAILED, text);
        }
        /* Polling costs a short step a twentieth of its time, and a long one little. */
        if (self->step->state != MSK_STEP_ONGOING ||
            !msk_job_sleep(self->claim->job,
                           CLAMP((msk_now_us() - self->began_us) / 20,
                                 self->backend->shortest_poll_us, MSK_GATE_POLL_US))) {
            return;
        }
    }
}

char *
msk_run_step(const MskWorkClaim *claim, MskWorkStep *step)
{
    const MskRecoveryContext *context = claim->job->context;
    Step self = {.claim = claim,
                 .context = context,
                 .backend = context->host_backend->work,
                 .step = step,
                 .settings = msk_engine_settings_host(context->settings, NULL, 0)};
    char *wait = step->state == MSK_STEP_PENDING ? begin(&self) : NULL;

    if (step->state == MSK_STEP_ONGOING) {
        follow(&self);
    }
    g_free(self.given_up);
    return wait != NULL || step->state != MSK_STEP_PENDING ? wait : g_strdup(step->message);
}
