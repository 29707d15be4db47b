/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/instance/instance_recovery.h"

#include <string.h>

#include "base/error.h"
#include "base/number.h"
#include "engine/core/hooks.h"
#include "engine/instance/other_reports.h"
#include "engine/instance/reporting_host.h"
#include "engine/instance/restart_decision.h"

#define LOG_NAME "masakari.engine.manager"
#include "base/log.h"

/* Most changes take a fraction of a second, so the first polls follow one another quickly. */
#define FAST_POLL_US INT64_C(20000)
#define N_FAST_POLLS 25u
/* For the cloud to notice what a monitor has seen, and for a request without an answer to take
 * effect. */
#define SETTLE_US  INT64_C(3000000)
#define STALLED_US INT64_C(1000000) /* no answer takes so long otherwise */
#define FRESH_US   INT64_C(5000000) /* no request rests on an older state, */
#define SLOW_US    INT64_C(2000000) /* but on one that came so long ago, however slow Nova is */
/* Nova's sync_power_state_interval, and a minute. */
#define POWER_SYNC_US (INT64_C(660) * G_USEC_PER_SEC)
/* Nova notices a dead QEMU within 20 s, and shows a nova-compute that died meanwhile as up for a
 * minute more. */
#define NOTICE_US        (INT64_C(80) * G_USEC_PER_SEC)
#define FIRST_RESTART_US INT64_C(500000)
#define MAX_RESTART_US   (INT64_C(300) * G_USEC_PER_SEC) /* between restarts that do not help */
#define MAX_VAIN_STARTS  8u /* one after the other, without the instance being seen active */

enum { TASK_STOP, TASK_START, TASK_CONFIRM };

typedef enum { PHASE_ASKING, PHASE_STOPPING, PHASE_STARTING, PHASE_CONFIRMING } Phase;

typedef struct {
    MskRecovery *recovery;
    const char *uuid;
    bool live_truth;    /* of the compute driver */
    bool was_migrating; /* a live migration is the last thing that was done to it */
    bool stop_refused;  /* somebody else was stopping it, or has stopped it */
    MskReportTime report;
    MskOtherReports others;
    char *failure; /* (nullable) of the last request that failed, since one succeeded */

    /* Saved with the claim, see save_state(). */
    Phase phase;
    bool stop_requested; /* a recovery has requested the stop: it is no owner's */
    bool stop_unsure;    /* a request to stop got no answer, and may take effect late */
    bool stopped_before; /* an earlier attempt of this recovery may have stopped it */
    bool started_before; /* an earlier one saw it off, and was to start it */

    unsigned n_polls;    /* in the present phase */
    int64_t deadline_us; /* of the phase */
    int64_t begun_us;
    bool was_busy;        /* Nova had a task for it while the restart was decided on */
    bool was_starting;    /* Nova was seen to start it, whatever the clocks say of that */
    int64_t settled_us;   /* when libvirt will have noticed what the monitor saw */
    int64_t noticed_us;   /* when Nova will have noticed whether it runs; 0: not needed */
    int64_t decided_us;   /* when a restart was decided on */
    int64_t read_us;      /* when the state was asked for that the next request rests on, */
    int64_t fresh_us;     /* and until when it may */
    int64_t wanted_us;    /* when it was off, and not by its owner; 0: not known */
    int64_t host_read_us; /* see was_host_off() */
} Instance;

/* ---- what is saved ----------------------------------------------------------------------- */

static const char *const phase_names[] = {
    [PHASE_ASKING] = "asking",
    [PHASE_STOPPING] = "stopping",
    [PHASE_STARTING] = "starting",
    [PHASE_CONFIRMING] = "confirming",
};

/* Of an earlier attempt only its stop counts: it is no owner's, and may still take effect. */
static void
load_state(Instance *self)
{
    const MskClaim *claim = self->recovery->claim;
    g_auto(GStrv) words = g_strsplit(claim->state != NULL ? claim->state : "", " ", 4);

    self->stopped_before = g_strv_contains((const char *const *) words, "stopped-before");
    for (size_t i = 0; words[0] != NULL && i < G_N_ELEMENTS(phase_names); i++) {
        bool is_phase = strcmp(words[0], phase_names[i]) == 0;

        if (is_phase && claim->attempt > 1 && i > PHASE_ASKING) {
            self->stopped_before = true;
            self->started_before = i >= PHASE_STARTING;
        }
        /* libvirt tells who has stopped it, but not whether that was to start it again. */
        if (is_phase && (claim->taken_over || i == PHASE_STOPPING ||
                         (self->live_truth && i == PHASE_STARTING))) {
            self->phase = claim->taken_over ? (Phase) i : PHASE_ASKING;
            self->stop_requested = g_strv_contains((const char *const *) words, "stop-ordered");
            self->stop_unsure = g_strv_contains((const char *const *) words, "stop-unsure");
        }
    }
}

/* An engine that takes over knows then whether a stop was ours. */
static bool
enter(Instance *self, Phase phase)
{
    const MskEngineSettings *settings = self->recovery->context->settings;
    bool stopping = phase <= PHASE_STOPPING;

    self->phase = phase;
    self->n_polls = 0;
    self->deadline_us = msk_now_us() + (stopping ? settings->wait_period_after_power_off_us
                                                 : settings->wait_period_after_power_on_us);
    g_autofree char *state =
        g_strconcat(phase_names[phase], self->stop_requested ? " stop-ordered" : "",
                    self->stop_unsure ? " stop-unsure" : "",
                    self->stopped_before ? " stopped-before" : "", NULL);

    return msk_recovery_save_state(self->recovery, state);
}

/* ---- the end ----------------------------------------------------------------------------- */

static bool
skip(Instance *self, const char *why, const char *reason)
{
    msk_recovery_log(self->recovery, TASK_STOP, 1.0, "Skipping recovery for instance: %s as %s",
                     self->uuid, why);
    return msk_recovery_end(self->recovery, MSK_NOTIFICATION_FINISHED, true, reason, NULL);
}

/* An instance that is not to be restarted. Returns: false. */
static bool
leave_alone(Instance *self, MskRestart why)
{
    static const struct {
        const char *why;
        const char *reason;
    } texts[] = {
        [MSK_RESTART_NOT_ENABLED] = {"it is not Ha_Enabled",
                                     "skipped: the instance is not HA-enabled"},
        [MSK_RESTART_ELSEWHERE] = {"it is on another host than the one that reported it",
                                   "skipped: the instance is on another host"},
        [MSK_RESTART_DEPARTED] = {"it was migrated, saved or reverted to a snapshot",
                                  "skipped: the instance left this host in good order"},
        [MSK_RESTART_STOPPED] = {"it was stopped on purpose",
                                 "skipped: the instance was stopped on purpose"},
        [MSK_RESTART_DELETED] = {"it was deleted", "skipped: the instance was deleted"},
        [MSK_RESTART_STARTED] = {"it was started since", "skipped: the instance was started since"},
        [MSK_RESTART_RUNS] = {"it is running", "skipped: the instance is running"},
    };

    return skip(self, texts[why].why, texts[why].reason);
}

static bool
fail(Instance *self, const char *reason)
{
    return msk_recovery_end(self->recovery, MSK_NOTIFICATION_ERROR, true, reason,
                            g_strdup_printf("Recovery of instance '%s' failed: %s%s%s", self->uuid,
                                            reason, self->failure != NULL ? ": " : ".",
                                            self->failure != NULL ? self->failure : ""));
}

/* Nobody reports it again: it is looked at again once the cloud may have come back. */
static bool
fail_for_now(Instance *self, const char *reason)
{
    self->recovery->try_again = true;
    return fail(self, reason);
}

static bool
give_up(Instance *self)
{
    bool stopping = self->phase <= PHASE_STOPPING;

    msk_recovery_log(self->recovery, stopping ? TASK_STOP : TASK_START, 1.0,
                     stopping ? "Failed to stop instance %s" : "Failed to start instance %s",
                     self->uuid);
    /* A host that was away carries the stop out once it is back. */
    self->recovery->try_again = stopping && self->stop_requested;
    return fail(self, stopping ? "the instance did not stop in time"
                               : "the instance did not become active in time");
}

/* They have time limits of their own: the deadline is put off by what they take. */
static bool
run_hooks(Instance *self, unsigned before)
{
    int64_t begun_us = msk_now_us();
    g_autofree char *what =
        g_strdup_printf("Recovery of instance '%s' failed: a task of the flow failed", self->uuid);
    json_t *subject = json_pack("{s:{s:s}, s:{s:s}}", "host", "name", self->recovery->host->name,
                                "instance", "uuid", self->uuid);

    bool done = msk_run_hooks(self->recovery, before, subject, what);

    self->deadline_us += msk_now_us() - begun_us;
    return done;
}

static bool
finish(Instance *self, const char *reason)
{
    return run_hooks(self, MSK_FLOW_MAX_TASKS) &&
           msk_recovery_end(self->recovery, MSK_NOTIFICATION_FINISHED, false, reason, NULL);
}

/* Ends the recovery of an instance that is not to be restarted. Returns: false. */
static bool
end_without_restart(Instance *self, MskRestart why, const MskServer *server)
{
    if (why == MSK_RESTART_GIVE_UP) {
        return give_up(self);
    }
    if (why == MSK_RESTART_DONE) {
        return finish(self, "the instance is active again");
    }
    if (why != MSK_RESTART_SET_ASIDE) {
        return leave_alone(self, why);
    }
    msk_recovery_log(self->recovery, TASK_STOP, 1.0,
                     "Recovery of instance '%s' is ignored as it is in '%s' state.", self->uuid,
                     msk_vm_state_name(server->vm_state));
    return msk_recovery_end(self->recovery, MSK_NOTIFICATION_IGNORED, true,
                            "ignored: the instance is paused or rescued", NULL);
}

/* Whether an earlier attempt got as far as a hook that follows the start. */
static bool
was_started_before(const Instance *self)
{
    const MskRecovery *recovery = self->recovery;
    const GPtrArray *hooks = recovery->tasks->tasks;

    for (unsigned i = 0; recovery->earlier_hooks != NULL && i < hooks->len; i++) {
        const MskExecTask *hook = g_ptr_array_index(hooks, i);

        if (hook->slot > TASK_START && g_hash_table_contains(recovery->earlier_hooks, hook->name)) {
            return true;
        }
    }
    return false;
}

/* ---- the cloud --------------------------------------------------------------------------- */

static bool
is_late(const Instance *self)
{
    return msk_now_us() >= self->deadline_us;
}

/* Waits until it is time for the next poll. */
static bool
wait(Instance *self)
{
    int64_t longest_us = MAX(self->recovery->context->settings->verify_interval_us, FAST_POLL_US);
    unsigned n = self->n_polls++;
    int64_t pause_us = n < N_FAST_POLLS ? FAST_POLL_US : FAST_POLL_US << MIN(n - N_FAST_POLLS, 16u);

    return msk_recovery_pause(self->recovery, MIN(pause_us, longest_us));
}

/* Waits for longer after a request that failed, and for as long as the cloud wishes. */
static bool
back_off(Instance *self, const MskComputeCall *call, const GError *error)
{
    int64_t wish_us = (int64_t) call->retry_after_s * G_USEC_PER_SEC;

    msk_recovery_failed(self->recovery, error);
    g_free(self->failure);
    self->failure = g_strdup(error->message);
    self->n_polls = MAX(self->n_polls, N_FAST_POLLS + 1);
    return msk_recovery_pause(self->recovery, MIN(wish_us, self->deadline_us - msk_now_us())) &&
           wait(self);
}

static MskServerRef
ref_of(const Instance *self)
{
    return (MskServerRef){.uuid = self->uuid, .host = self->recovery->host->name};
}

/* An instance that its owner has deleted is no failure. */
static bool
on_unknown(Instance *self)
{
    MskRecovery *recovery = self->recovery;
    MskComputeCall call = msk_recovery_read(recovery);
    g_autoptr(GPtrArray) actions =
        self->live_truth
            ? NULL
            : msk_compute_list_actions(recovery->context->compute, &call, self->uuid, NULL);

    if (actions != NULL &&
        msk_owner_wish(actions, true, &(MskReportTime){0}) == MSK_OWNER_DELETED_IT) {
        return leave_alone(self, MSK_RESTART_DELETED);
    }
    return fail(self, "the cloud does not know the instance");
}

static bool
is_being_started(const MskServer *server)
{
    const char *task = server->task_state;

    return task != NULL && (strcmp(task, "powering-on") == 0 || g_str_has_prefix(task, "reboot") ||
                            g_str_has_prefix(task, "rebuild") || g_str_has_prefix(task, "resize"));
}

/* Returns: (transfer full) (nullable) its state now; NULL when the recovery is over. */
static MskServer *
read_server(Instance *self)
{
    MskRecovery *recovery = self->recovery;
    MskServerRef ref = ref_of(self);

    for (;;) {
        MskComputeCall call = msk_recovery_read(recovery);
        g_autoptr(GError) error = NULL;

        self->read_us = msk_now_us();
        MskServer *server = msk_compute_get_server(recovery->context->compute, &call, &ref, &error);

        /* When a stalled libvirt goes on, it first tells of states that are past. */
        if (server == NULL || msk_now_us() - self->read_us > STALLED_US) {
            self->settled_us = msk_now_us() + SETTLE_US;
        }
        if (server != NULL) {
            self->fresh_us = MAX(self->read_us + FRESH_US, msk_now_us() + SLOW_US);
            self->was_starting = self->was_starting || is_being_started(server);
            return server;
        }
        if (error->code == MSK_ERROR_NOT_FOUND) {
            (void) on_unknown(self);
            return NULL;
        }
        if (is_late(self)) {
            g_free(self->failure);
            self->failure = g_strdup(error->message);
            (void) fail_for_now(self, "the cloud did not answer in time");
            return NULL;
        }
        if (!back_off(self, &call, error)) {
            return NULL;
        }
    }
}

/* ---- what was done since the report ------------------------------------------------------ */

/* The clocks are trusted when the monitor's, the database's and ours agree that the report is
 * fresh. */
static MskReportTime
report_time(const MskRecovery *recovery)
{
    const MskClaim *claim = recovery->claim;
    int64_t generated_us = claim->notification->generated_time_us;
    bool is_fresh = claim->attempt == 1 && !claim->taken_over && claim->waited_us <= FRESH_US &&
                    ABS(claim->notification->meta.created_at_us - generated_us) <= FRESH_US &&
                    ABS(g_get_real_time() - generated_us) <= FRESH_US;

    return (MskReportTime){.us = generated_us,
                           .differ_us = is_fresh ? FRESH_US : MSK_CLOCKS_US,
                           .of_hang = recovery->triage.incident != MSK_INCIDENT_DOWN};
}

/* Whether the report is about a QEMU that it has left behind. Returns: false when the recovery is
 * over. */
static bool
read_move(Instance *self, const MskServer *server, bool *ret)
{
    for (;;) {
        MskComputeCall call = msk_recovery_read(self->recovery);
        g_autoptr(GError) error = NULL;

        if (msk_has_moved(self->recovery, server, &call, ret, &error) ||
            error->code != MSK_ERROR_UNAVAILABLE) {
            return true;
        }
        if (is_late(self)) {
            return fail_for_now(self, "the cloud did not answer in time");
        }
        if (!back_off(self, &call, error)) {
            return false;
        }
    }
}

/* What its owner did. @server: (nullable) its last state. Returns: false when the recovery is
 * over. */
static bool
read_wish(Instance *self, const MskServer *server, MskOwnerWish *ret)
{
    const MskRecovery *recovery = self->recovery;
    /* An evacuation has started what another recovery had stopped. One that is to be off runs only
     * while it is locked. */
    bool has_run_since = server != NULL && server->vm_state == MSK_VM_ACTIVE &&
                         server->task_state == NULL && !server->locked;
    bool stopped_by_us = self->stop_requested || self->stopped_before || has_run_since;
    bool was_started = self->was_starting && server != NULL && server->task_state == NULL;
    /* A guest that hangs looks the same however long one waits: there the clocks are trusted. */
    int64_t evacuated_us = self->report.us - (self->report.of_hang ? 0 : MSK_CLOCKS_US);

    if (self->read_us - self->begun_us > FRESH_US) { /* its owner has had the time to start it */
        self->report.differ_us = MSK_CLOCKS_US;
    }
    for (;;) {
        MskComputeCall call = msk_recovery_read(recovery);
        g_autoptr(GError) error = NULL;
        g_autoptr(GPtrArray) actions =
            msk_compute_list_actions(recovery->context->compute, &call, self->uuid, &error);

        if (actions != NULL) {
            self->was_migrating =
                actions->len > 0 &&
                g_strcmp0(((MskServerAction *) actions->pdata[0])->name, "live-migration") == 0;
            *ret = msk_owner_wish(actions, stopped_by_us, &self->report);
            if (*ret == MSK_OWNER_STOPPED_IT &&
                recovery->context->settings->restart_stopped_instances) {
                *ret = MSK_OWNER_WANTS_IT;
            }
            if (*ret == MSK_OWNER_WANTS_IT &&
                (was_started || msk_was_evacuated_since(actions, evacuated_us))) {
                *ret = MSK_OWNER_MAY_HAVE_STARTED_IT;
            }
            return true;
        }
        if (error->code != MSK_ERROR_UNAVAILABLE) {
            *ret = MSK_OWNER_WANTS_IT; /* a Nova that does not tell has no actions */
            return true;
        }
        if (is_late(self)) {
            return fail_for_now(self, "the cloud did not answer in time");
        }
        if (!back_off(self, &call, error)) {
            return false;
        }
    }
}

/* ---- does it run, as Nova says? ---------------------------------------------------------- */

/* Whether the compute service of its host works: else Nova notices nothing. */
static bool
is_watched(Instance *self, const MskServer *server)
{
    MskComputeCall call = msk_recovery_read(self->recovery);
    g_autoptr(GError) error = NULL;

    if (server->host == NULL) { /* Nova does not tell us where it is */
        return true;
    }
    g_autoptr(MskComputeService) service = msk_compute_get_service(
        self->recovery->context->compute, &call, server->host, MSK_NOVA_COMPUTE, &error);

    return service != NULL ? service->up : error->code == MSK_ERROR_NOT_FOUND;
}

/* It was started at about the time of the report. Returns: whether Nova has had the time to notice
 * it if it has died since. */
static bool
would_show_its_death(Instance *self, const MskServer *server, bool was_busy)
{
    if (self->noticed_us != 0 && self->read_us < self->noticed_us) {
        return false;
    }
    if (!is_watched(self, server)) {
        self->noticed_us = 0;
        self->deadline_us = MAX(self->deadline_us, msk_now_us() + MSK_STEADY_US);
        return false;
    }
    if (self->noticed_us != 0) {
        return true;
    }
    /* A QEMU that dies during a migration is no event to Nova, which shows the server as active
     * until it compares the states next time. */
    self->noticed_us = msk_now_us() + (was_busy || self->was_migrating ? POWER_SYNC_US : NOTICE_US);
    self->deadline_us = MAX(self->deadline_us, self->noticed_us + MSK_STEADY_US);
    return false;
}

/* ---- is it to be restarted? -------------------------------------------------------------- */

static bool
is_enabled(const Instance *self, const MskServer *server)
{
    const MskEngineSettings *settings = self->recovery->context->settings;
    const char *mark = settings->ha_enabled_key != NULL
                           ? g_hash_table_lookup(server->metadata, settings->ha_enabled_key)
                           : NULL;

    return settings->process_all_instances || msk_is_true(mark);
}

/* What is known without another request. */
static MskRestartFacts
list_facts(const Instance *self, const MskServer *server)
{
    return (MskRestartFacts){
        .server = server,
        .live_truth = self->live_truth,
        .enabled = is_enabled(self, server),
        .elsewhere = !msk_is_on_reporting_host(self->recovery, server),
        .process_ended = self->recovery->triage.incident == MSK_INCIDENT_DOWN,
        .settled = self->read_us >= self->settled_us,
        .late = is_late(self),
        .stop_requested = self->stop_requested,
        .stopped_since = self->others.stopped_since,
        .restarted_before = self->started_before || was_started_before(self),
        .restarted = self->others.restarted,
        .may_be_restarted = self->others.may_be_restarted,
    };
}

/* Decides, and asks the cloud for no more than that takes. Returns: false when the recovery is
 * over.
 */
static bool
decide(Instance *self, const MskServer *server, MskRestart *ret)
{
    MskRestartFacts facts = list_facts(self, server);

    *ret = msk_restart_decide(&facts);
    if (*ret == MSK_RESTART_ASK_EVACUATIONS) {
        if (!read_move(self, server, &facts.elsewhere)) {
            return false;
        }
        facts.evacuations_known = true;
        *ret = msk_restart_decide(&facts);
    }
    if (*ret == MSK_RESTART_ASK_OWNER) {
        if (!read_wish(self, server, &facts.wish)) {
            return false;
        }
        *ret = msk_restart_decide(&facts);
    }
    if (*ret == MSK_RESTART_WATCH) {
        *ret = would_show_its_death(self, server, self->was_busy) ? MSK_RESTART_RUNS
               : is_late(self)                                    ? MSK_RESTART_GIVE_UP
                                                                  : MSK_RESTART_WAIT;
    }
    return true;
}

/* Returns: false when the recovery is over: there is nothing to restart. */
static bool
is_to_be_restarted(Instance *self)
{
    self->settled_us = msk_now_us() + SETTLE_US;
    self->was_busy = false;
    for (;;) {
        g_autoptr(MskServer) server = read_server(self);
        MskRestart restart = MSK_RESTART_WAIT;

        if (server == NULL) {
            return false;
        }
        self->was_busy = self->was_busy || server->task_state != NULL;
        if (!decide(self, server, &restart)) {
            return false;
        }
        if (restart != MSK_RESTART_WAIT) {
            self->decided_us = msk_now_us();
            return restart == MSK_RESTART || end_without_restart(self, restart, server);
        }
        if (!wait(self)) {
            return false;
        }
    }
}

/* One that is off for a good reason stays off. Returns: whether the recovery is over. */
static bool
respect_stop(Instance *self, const MskServer *server)
{
    MskRestartFacts facts = list_facts(self, server);
    MskRestart off = msk_restart_if_off(&facts);

    return off != MSK_RESTART && !end_without_restart(self, off, server);
}

/* It is off, and Nova's state does not show whether its owner has stopped it. Returns: whether the
 * recovery is over. */
static bool
respect_owner(Instance *self)
{
    MskOwnerWish wish = MSK_OWNER_WANTS_IT;

    if (self->live_truth || self->read_us - self->wanted_us < FRESH_US) {
        return false;
    }
    if (!read_wish(self, NULL, &wish)) {
        return true;
    }
    self->wanted_us = msk_now_us();
    self->fresh_us = MAX(self->fresh_us, msk_now_us() + SLOW_US); /* else a slow Nova starts none */
    return wish == MSK_OWNER_STOPPED_IT && !leave_alone(self, MSK_RESTART_STOPPED);
}

/* ---- stop it ----------------------------------------------------------------------------- */

/* Nova stops no instance whose resize waits to be confirmed. */
static bool
reset_if_resized(Instance *self, const MskServer *server, MskComputeCall *call, GError **error)
{
    if (self->live_truth || server->vm_state != MSK_VM_RESIZED) {
        return true;
    }
    msk_recovery_log(self->recovery, TASK_STOP, 0.0,
                     "Instance '%s' waits for its resize to be confirmed. Its state is reset, as "
                     "it could not be restarted otherwise: the resize can neither be confirmed "
                     "nor reverted any more",
                     self->uuid);
    return msk_compute_reset_state(self->recovery->context->compute, call, self->uuid,
                                   MSK_VM_ACTIVE, error);
}

static bool
request_stop(Instance *self, const MskServer *server)
{
    MskRecovery *recovery = self->recovery;
    MskServerRef ref = ref_of(self);
    MskComputeCall call = {0};
    g_autoptr(GError) error = NULL;
    bool stopped_before = self->stop_requested;
    /* A request that is repeated gets no more time. */
    int64_t deadline_us = self->phase == PHASE_STOPPING ? self->deadline_us : INT64_MAX;

    if (self->phase != PHASE_STOPPING) {
        msk_recovery_log(recovery, TASK_STOP, 0.0, "Stopping instance: %s", self->uuid);
    }
    self->stop_requested = true;
    if (!enter(self, PHASE_STOPPING) || !msk_recovery_may_change(recovery, &call)) {
        return false;
    }
    self->deadline_us = MIN(self->deadline_us, deadline_us);
    call.until_us = MIN(call.until_us, self->fresh_us);
    if (reset_if_resized(self, server, &call, &error) &&
        msk_compute_stop_server(recovery->context->compute, &call, &ref, &error)) {
        g_clear_pointer(&self->failure, g_free);
        return true;
    }
    if (error->code == MSK_ERROR_CONFLICT) {
        self->stop_refused = true;
        self->decided_us = 0; /* somebody does something else with it: decide anew */
        msk_recovery_log(recovery, TASK_STOP, 0.0, "Conflict when stopping instance: %s",
                         self->uuid);
    }
    if (call.effect_unknown && !self->live_truth) {
        self->decided_us = 0; /* it may have been off, and its owner may have started it since */
    }
    /* Whoever turned it off meanwhile, it was not this request. */
    self->stop_requested = stopped_before || self->stop_unsure || call.effect_unknown;
    self->stop_unsure = self->stop_unsure || call.effect_unknown;
    return back_off(self, &call, error) &&
           (!call.effect_unknown || msk_recovery_pause(recovery, SETTLE_US));
}

/* Whether the restart has to be decided on anew. An answer that came late can be older than what
 * its owner has done since. Returns: false when the recovery is over. */
static bool
is_decision_old(Instance *self, const MskServer *server, bool *ret)
{
    MskOwnerWish wish = MSK_OWNER_WANTS_IT;

    *ret = self->read_us - self->decided_us > FRESH_US;
    if (*ret || self->live_truth || msk_now_us() - self->decided_us <= FRESH_US) {
        return true;
    }
    if (!read_wish(self, server, &wish)) {
        return false;
    }
    self->fresh_us = MAX(self->fresh_us, msk_now_us() + SLOW_US);
    *ret = wish != MSK_OWNER_WANTS_IT &&
           (wish != MSK_OWNER_MAY_HAVE_STARTED_IT || server->vm_state == MSK_VM_ACTIVE);
    return true;
}

/* Returns: whether it is off. */
static bool
stop_server(Instance *self)
{
    bool has_task = msk_recovery_flow_has(self->recovery->tasks, TASK_STOP);
    bool requested = false;

    for (;;) {
        g_autoptr(MskServer) server = read_server(self);
        bool moved = false;
        bool old = false;

        if (server == NULL || respect_stop(self, server) || !read_move(self, server, &moved)) {
            return false;
        }
        if (moved) { /* its host has died, too */
            return leave_alone(self, MSK_RESTART_ELSEWHERE);
        }
        if (server->vm_state == MSK_VM_STOPPED && server->task_state == NULL) {
            bool by_us =
                self->stop_requested && !self->stop_refused && !self->recovery->claim->taken_over;

            self->wanted_us = by_us ? msk_now_us() : 0;
            msk_recovery_log(self->recovery, TASK_STOP, 1.0, "Stopped instance: '%s'", self->uuid);
            return true;
        }
        if (is_late(self)) {
            return give_up(self);
        }
        if (!requested && server->task_state != NULL) {
            self->decided_us = 0; /* somebody does something else with it: decide anew */
        }
        if (!has_task || requested || server->task_state != NULL) {
            if (!wait(self)) {
                return false;
            }
            continue;
        }
        /* Hooks, the database or Nova have taken their time, or somebody was quicker. */
        if (!is_decision_old(self, server, &old)) {
            return false;
        }
        if (old) {
            if (!is_to_be_restarted(self)) {
                return false;
            }
            continue;
        }
        if (!request_stop(self, server)) {
            return false;
        }
        requested = self->failure == NULL;
    }
}

/* ---- start it ---------------------------------------------------------------------------- */

/* An instance that dies again after each start is restarted at growing intervals. */
static bool
wait_before_restart(Instance *self)
{
    unsigned n = self->others.n_recent++;

    if (n < 2) {
        return true;
    }
    int64_t pause_us = MIN(FIRST_RESTART_US << MIN(n - 1, 16u), MAX_RESTART_US);

    self->deadline_us += pause_us; /* else the start would come too late, or never */
    log_info("Notification %s: instance %s died %u times shortly after it was started, waiting "
             "%.0f s before the next start",
             self->recovery->claim->notification->uuid, self->uuid, n,
             (double) pause_us / G_USEC_PER_SEC);
    return msk_recovery_pause(self->recovery, pause_us);
}

/* Without a cloud, a host that was turned off still has what was started elsewhere since, until
 * that was undefined there; see libvirt_hosts.h. No host is off and on again faster than this asks.
 */
static bool
was_host_off(Instance *self)
{
    MskRecovery *recovery = self->recovery;
    g_autoptr(GError) error = NULL;
    bool off = false;
    MskStoreResult result = MSK_STORE_DONE;

    if (recovery->context->compute->driver->is_cloud ||
        (self->host_read_us != 0 && msk_now_us() - self->host_read_us < FRESH_US)) {
        return false;
    }
    do {
        self->host_read_us = msk_now_us();
        result =
            msk_store_host_is_off(recovery->context->store, recovery->host->name, &off, &error);
    } while (msk_recovery_store_again(recovery, result, &error));
    if (off) {
        (void) skip(self, "its host has failed since",
                    "skipped: the recovery of its host takes care of the instance");
    }
    return off;
}

/* Returns: false when the recovery is over; otherwise the state is read again. */
static bool
request_start(Instance *self, bool *ret_started)
{
    MskRecovery *recovery = self->recovery;
    MskServerRef ref = ref_of(self);
    MskComputeCall call = {0};
    g_autoptr(GError) error = NULL;

    if (!msk_recovery_may_change(recovery, &call)) {
        return false;
    }
    call.until_us = MIN(call.until_us, self->fresh_us);
    *ret_started = msk_compute_start_server(recovery->context->compute, &call, &ref, &error);
    self->wanted_us = 0;
    if (*ret_started) {
        g_clear_pointer(&self->failure, g_free);
        return true;
    }
    return back_off(self, &call, error);
}

/* Returns: whether it is active. */
static bool
start_server(Instance *self)
{
    MskRecovery *recovery = self->recovery;
    bool started = false;
    bool asked = false;
    unsigned n_vain = 0;

    if (was_host_off(self) || !wait_before_restart(self) || !enter(self, PHASE_STARTING)) {
        return false;
    }
    msk_recovery_log(recovery, TASK_START, 0.0, "Starting instance: '%s'", self->uuid);
    for (;;) {
        g_autoptr(MskServer) server = read_server(self);

        if (server == NULL) {
            return false;
        }
        if (server->vm_state == MSK_VM_ACTIVE && server->task_state == NULL) {
            msk_recovery_log(recovery, TASK_START, 1.0, "Instance started: '%s'", self->uuid);
            return true;
        }
        if (respect_stop(self, server)) {
            return false;
        }
        bool is_off = server->vm_state == MSK_VM_STOPPED && server->task_state == NULL;

        if (is_late(self) && (asked || !is_off)) {
            return give_up(self);
        }
        if (!is_off) {
            if (!wait(self)) {
                return false;
            }
        } else if (started) {
            if (++n_vain == MAX_VAIN_STARTS) {
                return give_up(self);
            }
            started = false;
            msk_recovery_log(recovery, TASK_START, 0.0,
                             "Instance '%s' stopped before it was confirmed, starting it again",
                             self->uuid);
            if (!wait_before_restart(self)) {
                return false;
            }
        } else if (was_host_off(self) || respect_owner(self)) {
            return false;
        } else {
            if (!asked) { /* a cloud that answers late has used up the time */
                self->deadline_us =
                    MAX(self->deadline_us,
                        msk_now_us() + recovery->context->settings->wait_period_after_power_on_us);
            }
            asked = true;
            if (!request_start(self, &started)) {
                return false;
            }
        }
    }
}

/* Returns: whether it is still active. */
static bool
confirm(Instance *self)
{
    MskRecovery *recovery = self->recovery;

    msk_recovery_log(recovery, TASK_CONFIRM, 0.0, "Confirming instance '%s' vm_state is ACTIVE",
                     self->uuid);
    self->phase = PHASE_CONFIRMING;
    for (;;) {
        g_autoptr(MskServer) server = read_server(self);

        if (server == NULL) {
            return false;
        }
        if (server->vm_state == MSK_VM_ACTIVE) {
            msk_recovery_log(recovery, TASK_CONFIRM, 1.0,
                             "Confirmed instance '%s' vm_state is ACTIVE", self->uuid);
            return true;
        }
        if (is_late(self)) {
            return give_up(self);
        }
        if (server->vm_state == MSK_VM_STOPPED && server->task_state == NULL) {
            if (self->live_truth && server->stop_reason == MSK_STOP_ORDERED && !self->stop_unsure) {
                return leave_alone(self, MSK_RESTART_STOPPED);
            }
            if (!start_server(self)) {
                return false;
            }
        } else if (!wait(self)) {
            return false;
        }
    }
}

/* ---- the recovery ------------------------------------------------------------------------ */

static bool
begin(Instance *self)
{
    static const MskRecoveryNames names = {
        .book = "instance:recovery",
        .flow = "instance_recovery_engine",
        .tasks = {[TASK_STOP] = "StopInstanceTask",
                  [TASK_START] = "StartInstanceTask",
                  [TASK_CONFIRM] = "ConfirmInstanceActiveTask"},
    };
    MskRecovery *recovery = self->recovery;

    if (!msk_recovery_begin(recovery, &names, MSK_FLOW_INSTANCE)) {
        return false;
    }
    load_state(self);
    self->report = report_time(recovery);
    self->begun_us = msk_now_us();
    self->deadline_us = msk_now_us() + recovery->context->settings->wait_period_after_power_off_us;
    if (self->phase != PHASE_STOPPING) {
        return msk_other_reports_read(recovery, &self->others);
    }
    self->stop_unsure = true; /* the other engine's request may still take effect */
    return msk_recovery_pause(recovery, SETTLE_US) &&
           msk_other_reports_read(recovery, &self->others);
}

static void
recover(Instance *self)
{
    const MskRecoveryFlow *tasks = self->recovery->tasks;

    if (self->phase <= PHASE_STOPPING &&
        (!is_to_be_restarted(self) || !run_hooks(self, TASK_STOP) || !stop_server(self))) {
        return;
    }
    if (respect_owner(self) || !run_hooks(self, TASK_START)) {
        return;
    }
    if (!msk_recovery_flow_has(tasks, TASK_START)) {
        (void) finish(self, "the instance is off, and the flow does not start it");
        return;
    }
    if (!start_server(self)) {
        return;
    }
    if (!msk_recovery_flow_has(tasks, TASK_CONFIRM)) {
        (void) finish(self, "the instance was started");
        return;
    }
    if (run_hooks(self, TASK_CONFIRM) && confirm(self)) {
        (void) finish(self, "the instance is active again");
    }
}

void
msk_recover_instance(MskRecovery *recovery)
{
    Instance self = {.recovery = recovery,
                     .uuid = recovery->triage.instance_uuid,
                     .live_truth = recovery->context->compute->driver->live_truth};

    if (begin(&self)) {
        recover(&self);
    }
    g_free(self.failure);
}
