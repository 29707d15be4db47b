/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/safety_gates.h"

#include "engine/core/engine_metrics.h"
#include "engine/host/host_recovery.h"
#include "fence/fence_agent.h"
#include "fence/fence_file.h"
#include "store/failed_hosts.h"
#include "store/host_rows.h"
#include "store/notification_rows.h"

#define LOG_NAME "masakari.engine.fencing"
#include "base/log.h"

#define POLL_US        INT64_C(1000000)
#define FENCE_AGAIN_US INT64_C(5000000)
#define UNKNOWN_US     INT64_C(30000000) /* how long a host without a service is asked for */
#define STILL_DEAD_US  INT64_C(20000000) /* no host boots and starts nova-compute faster */
#define FRESH_US       INT64_C(30000000) /* what a report says is believed for so long */

/* ---- whether a gate is open; pure --------------------------------------------------------- */

void
msk_gate_clear(MskGate *self)
{
    g_clear_pointer(&self->text, g_free);
}

static bool
is_storm(unsigned failed, unsigned hosts, unsigned percent)
{
    return percent > 0 && failed > 1 && (uint64_t) failed * 100 > (uint64_t) hosts * percent;
}

static MskGate
gate_storm(const MskHostSettings *settings, const MskFailureCounts *counts)
{
    bool in_segment = is_storm(counts->failed_in_segment, counts->hosts_in_segment,
                               settings->storm_segment_percent);
    bool in_all = is_storm(counts->failed, counts->hosts, settings->storm_percent);

    if (settings->storm_segment_percent == 0 && settings->storm_percent == 0) {
        return (MskGate){true, "storm", g_strdup("Gate 'storm' is turned off")};
    }
    if (!in_segment && !in_all) {
        return (MskGate){
            true, "storm",
            g_strdup_printf("Gate 'storm' is open: %u of %u hosts of the failover segment have "
                            "failed, %u of %u in all",
                            counts->failed_in_segment, counts->hosts_in_segment, counts->failed,
                            counts->hosts)};
    }
    return (MskGate){
        false, "storm",
        g_strdup_printf(
            "gate 'storm': %u of %u hosts of %s failed within a short time, more than %u %%; a "
            "failure of the network or of the monitors is more likely. It opens when the failures "
            "are past, or [host_failure] storm_percent and storm_segment_percent are raised",
            in_segment ? counts->failed_in_segment : counts->failed,
            in_segment ? counts->hosts_in_segment : counts->hosts,
            in_segment ? "the failover segment" : "all segments",
            in_segment ? settings->storm_segment_percent : settings->storm_percent)};
}

MskGate
msk_gate_failures(const MskHostSettings *settings, const MskFailureCounts *counts)
{
    if (settings->disarmed != NULL) {
        return (MskGate){false, "armed",
                         g_strdup_printf("gate 'armed': recovery of hosts is turned off by "
                                         "[host_failure] %s. It opens when that is over",
                                         settings->disarmed)};
    }
    if (settings->rate_limit > 0 && counts->begun >= settings->rate_limit) {
        return (MskGate){
            false, "rate",
            g_strdup_printf("gate 'rate': %u other hosts began to be evacuated within "
                            "[host_failure] storm_window, and rate_limit is %u. It opens as time "
                            "passes",
                            counts->begun, settings->rate_limit)};
    }
    return gate_storm(settings, counts);
}

MskGate
msk_gate_fencing(bool confirmed, bool fallback, const char *said)
{
    if (confirmed) {
        return (MskGate){true, "fencing", g_strdup_printf("Gate 'fencing' is open: %s", said)};
    }
    if (fallback) {
        return (MskGate){
            true, "fencing",
            g_strdup_printf("Gate 'fencing' is not kept, by [fencing] fallback_to_heartbeat: %s",
                            said)};
    }
    return (MskGate){false, "fencing", g_strdup_printf("gate 'fencing': %s", said)};
}

MskGate
msk_gate_heartbeat(const char *host, MskHostLife life, const char *reason)
{
    if (life == MSK_LIFE_DEAD) {
        return (MskGate){
            true, "heartbeat",
            g_strdup_printf("Gate 'heartbeat' is open: host '%s' is dead: %s", host, reason)};
    }
    return (MskGate){
        false, "heartbeat",
        g_strdup_printf("gate 'heartbeat': host '%s' is not known to be dead, so its instances may "
                        "still run: %s",
                        host, reason)};
}

/* ---- the host ----------------------------------------------------------------------------- */

static const char *
host_of(const MskSafetyGates *self)
{
    return self->recovery->host->name;
}

static MskHostSettings
settings_of(const MskSafetyGates *self)
{
    return msk_engine_settings_host(self->recovery->context->settings,
                                    self->recovery->host->failover_segment_id, g_get_real_time());
}

/* Without a cloud there are no heartbeats: only fencing tells that a host is dead. */
static bool
has_heartbeats(const MskSafetyGates *self)
{
    return self->recovery->context->compute->driver->is_cloud;
}

/* Whether the libvirt daemon of the host answers. */
static bool
answers(const MskSafetyGates *self)
{
    MskComputeCall call = msk_recovery_read(self->recovery);
    MskNode node;

    return msk_compute_get_node(self->recovery->context->compute, &call, host_of(self), &node,
                                NULL);
}

/* ---- heartbeats -------------------------------------------------------------------------- */

static bool
read_heartbeats(MskSafetyGates *self)
{
    MskRecovery *recovery = self->recovery;
    MskComputeCall call = msk_recovery_read(recovery);
    g_autoptr(GError) error = NULL;

    if (msk_heartbeats_read(recovery->context->heartbeats, recovery->context->compute, &call,
                            &error)) {
        return true;
    }
    msk_recovery_failed(recovery, error);
    (void) msk_recovery_pause(recovery, (int64_t) call.retry_after_s * G_USEC_PER_SEC);
    return false;
}

static MskHostLife
judge(const MskSafetyGates *self, char **ret_reason)
{
    return msk_heartbeats_judge(self->recovery->context->heartbeats, host_of(self),
                                settings_of(self).heartbeat_age_us, msk_now_us(), ret_reason);
}

static bool
was_sent_at_once(const MskNotification *report)
{
    return ABS(report->meta.created_at_us - report->generated_time_us) < FRESH_US; /* no spool */
}

/* Whether the host cannot have booted since it was reported. */
static bool
is_fresh(const MskRecovery *recovery)
{
    return recovery->claim->attempt == 1 && was_sent_at_once(recovery->claim->notification) &&
           recovery->claim->waited_us + g_get_monotonic_time() - recovery->claimed_mono_us <
               FRESH_US;
}

/* Whoever reported the host has seen that it is off, a moment ago. */
static bool
was_reported_fenced(const MskSafetyGates *self)
{
    return (self->proven_us != 0 && msk_now_us() - self->proven_us < FRESH_US) ||
           (self->recovery->triage.fenced && is_fresh(self->recovery));
}

/* A Python monitor reports a host before it is fenced, and one of ours afterwards. That report
 * waits for the recovery of the first. */
static void
read_later_reports(MskSafetyGates *self)
{
    MskRecovery *recovery = self->recovery;
    const MskNotification *first = recovery->claim->notification;
    const MskNotificationFilter filter = {
        .source_host_uuid = first->source_host_uuid,
        .type = "COMPUTE_HOST",
        .statuses = MSK_STATUS_BIT(MSK_NOTIFICATION_NEW) | MSK_STATUS_BIT(MSK_NOTIFICATION_RUNNING),
        .generated_since_us = first->generated_time_us - FRESH_US, /* clocks differ */
    };
    g_autoptr(GPtrArray) reports = NULL;
    g_autoptr(GError) error = NULL;
    MskStoreResult result = MSK_STORE_DONE;

    do {
        result =
            msk_store_notification_list(recovery->context->store, &filter, NULL, &reports, &error);
    } while (msk_recovery_store_again(recovery, result, &error));
    for (unsigned i = 0; result == MSK_STORE_DONE && i < reports->len; i++) {
        const MskNotification *report = g_ptr_array_index(reports, i);
        g_auto(MskTriage) triage = msk_notification_triage(report, true, has_heartbeats(self));

        if (triage.fenced && !g_str_equal(report->uuid, first->uuid) && was_sent_at_once(report) &&
            ABS(g_get_real_time() - report->meta.created_at_us) < FRESH_US) {
            self->proven_us = msk_now_us();
        }
    }
}

/* ---- fencing ----------------------------------------------------------------------------- */

static const char *
result_name(MskFenceVerb verb, MskFenceResult result)
{
    static const char *const names[] = {
        [MSK_FENCE_DONE] = "went well",
        [MSK_FENCE_IS_OFF] = "off",
        [MSK_FENCE_ERROR] = "failed",
        [MSK_FENCE_TIMEOUT] = "gave no answer in time",
    };

    return verb == MSK_FENCE_VERB_STATUS && result == MSK_FENCE_DONE ? "on" : names[result];
}

/* Returns: the act that follows; (transfer full) */
static MskFenceAct
run_agent(const MskSafetyGates *self, MskFencing *fencing, const MskFenceAct *act)
{
    const MskRecovery *recovery = self->recovery;
    const MskFenceDevice *device = g_ptr_array_index(fencing->plan->devices, act->device);
    MskFenceAgentRun run = {.directory = recovery->context->settings->fence_agents_dir,
                            .device = device,
                            .verb = act->verb,
                            .cancel_fd = recovery->stop_fd};
    g_autofree char *said = NULL;
    MskFenceResult result = msk_fence_agent_run(&run, &said);

    log_info("%s: %s %s of host %s: %s%s%s", recovery->claim->notification->uuid, device->agent,
             msk_fence_verb_name(act->verb), host_of(self), result_name(act->verb, result),
             *said != '\0' ? ": " : "", said);
    return msk_fencing_answer(fencing, result, said);
}

/* Returns: whether a device has confirmed that the host is off. @ret_said: (out) (transfer full) */
static bool
fence(const MskSafetyGates *self, const MskFencePlan *plan, char **ret_said)
{
    g_auto(MskFencing) fencing = {0};
    MskComputeCall unused;

    msk_fencing_init(&fencing, plan, host_of(self));
    MskFenceAct act = msk_fencing_go_on(&fencing);

    while (act.kind == MSK_FENCE_ACT_RUN || act.kind == MSK_FENCE_ACT_WAIT) {
        g_autofree char *note = g_steal_pointer(&act.note);

        if (note != NULL) {
            log_warning("%s: %s", self->recovery->claim->notification->uuid, note);
        }
        if (act.kind == MSK_FENCE_ACT_WAIT ? !msk_recovery_pause(self->recovery, act.delay_us)
                                           : !msk_recovery_may_change(self->recovery, &unused)) {
            *ret_said = g_strdup("it was stopped");
            return false;
        }
        act = act.kind == MSK_FENCE_ACT_WAIT ? msk_fencing_go_on(&fencing)
                                             : run_agent(self, &fencing, &act);
    }
    *ret_said = act.note;
    return act.kind == MSK_FENCE_ACT_CONFIRMED;
}

/* Nobody may have said that the host was repaired and started again. Then it is not to be turned
 * off. Returns: (transfer full) (nullable) why the fencing has to wait. */
static char *
why_not_fenced(MskSafetyGates *self)
{
    MskHeartbeats *heartbeats = self->recovery->context->heartbeats;

    if (is_fresh(self->recovery)) {
        return NULL;
    }
    if (!has_heartbeats(self)) {
        self->lives = answers(self);
        return self->lives ? g_strdup_printf("Host '%s' was started since it failed: its libvirt "
                                             "daemon answers",
                                             host_of(self))
                           : NULL;
    }
    if (msk_heartbeats_count(heartbeats, host_of(self), self->asked_us) > 0) {
        return g_strdup_printf("Host '%s' was started since it failed: its compute service reports",
                               host_of(self));
    }
    return msk_now_us() - self->asked_us < STILL_DEAD_US
               ? g_strdup_printf("Host '%s' may have been started since it failed: it is watched "
                                 "for %d s",
                                 host_of(self), (int) (STILL_DEAD_US / G_USEC_PER_SEC))
               : NULL;
}

static GPtrArray *
list_host_names(const void *data, GError **error)
{
    const MskRecovery *recovery = data;
    g_autoptr(GPtrArray) hosts = NULL;

    if (msk_store_host_list(recovery->context->store, &MSK_HOST_FILTER_ANY, NULL, &hosts, error) !=
        MSK_STORE_DONE) {
        return NULL;
    }
    return msk_host_list_names(hosts);
}

/* Returns: false when the host has no devices. */
static bool
fence_if_possible(MskSafetyGates *self, MskGate *ret)
{
    const MskHost *host = self->recovery->host;
    const MskEngineSettings *settings = self->recovery->context->settings;
    const MskFenceHost wanted = {host->name, host->control_attributes, list_host_names,
                                 self->recovery};
    g_autoptr(MskFencePlan) plan = NULL;
    g_autoptr(GError) error = NULL;
    g_autofree char *said = NULL;

    if (!msk_fence_file_load(settings->fence_file, &wanted, &plan, &error)) {
        said = g_strdup_printf("Host '%s' cannot be fenced: %s", host->name, error->message);
    } else if (plan == NULL) {
        return false;
    } else if (settings->dry_run) {
        *ret = (MskGate){true, "fencing",
                         g_strdup_printf("Dry run: host '%s' would be fenced now", host->name)};
        self->fenced = true;
        return true;
    } else if ((said = why_not_fenced(self)) != NULL) {
        *ret = msk_gate_fencing(false, false, said);
        return true;
    } else {
        if (g_strcmp0(self->blocked_by, "fencing") != 0) {
            msk_recovery_log(self->recovery, MSK_HOST_TASK_DISABLE, 0.0, "Fencing host '%s'",
                             host->name);
        }
        self->fenced = fence(self, plan, &said);
    }
    *ret = msk_gate_fencing(self->fenced, settings->fence_fallback && has_heartbeats(self), said);
    self->unfenced = !self->fenced && ret->open;
    return true;
}

/* ---- all gates --------------------------------------------------------------------------- */

static bool
read_failures(MskSafetyGates *self, const MskHostSettings *settings, MskFailureCounts *ret)
{
    MskRecovery *recovery = self->recovery;
    g_autoptr(GError) error = NULL;
    MskStoreResult result = MSK_STORE_DONE;

    do {
        result = msk_store_count_failures(
            recovery->context->store, recovery->host->failover_segment_id, host_of(self),
            g_get_real_time() - settings->storm_window_us, ret, &error);
    } while (msk_recovery_store_again(recovery, result, &error));
    return result == MSK_STORE_DONE;
}

static MskGate
heartbeat_gate(const MskSafetyGates *self, const MskHostSettings *settings)
{
    g_autofree char *reason = NULL;

    if (self->fenced || was_reported_fenced(self)) {
        return (MskGate){true, "heartbeat",
                         g_strdup("Gate 'heartbeat' is not asked: the host is known to be fenced")};
    }
    if (settings->heartbeat_age_us == 0) {
        return (MskGate){true, "heartbeat", g_strdup("Gate 'heartbeat' is turned off")};
    }
    MskHostLife life = judge(self, &reason);

    return msk_gate_heartbeat(host_of(self), life, reason);
}

static MskGate
fencing_gate(MskSafetyGates *self)
{
    MskGate gate = {0};

    if (was_reported_fenced(self)) {
        return (MskGate){true, "fencing",
                         g_strdup_printf("Gate 'fencing' is open: host '%s' was reported as fenced",
                                         host_of(self))};
    }
    if (fence_if_possible(self, &gate)) {
        return gate;
    }
    g_autofree char *lives = why_not_fenced(self);

    if (lives != NULL) {
        return msk_gate_fencing(false, false, lives);
    }
    return (MskGate){
        false, "fencing",
        g_strdup_printf("gate 'fencing': nobody has confirmed that host '%s' is off, and it may "
                        "still run its instances. Give it a device in [fencing] devices_file, or "
                        "have its monitor report that it is fenced",
                        host_of(self))};
}

/* The host is only turned off while Nova answers: it can be evacuated then. */
static MskGate
death_gate(MskSafetyGates *self, const MskHostSettings *settings)
{
    MskGate gate = {0};

    if (!has_heartbeats(self)) {
        return fencing_gate(self);
    }
    if (was_reported_fenced(self)) {
        return heartbeat_gate(self, settings);
    }
    if (!read_heartbeats(self)) {
        return (MskGate){false, "heartbeat",
                         g_strdup("gate 'heartbeat': Nova does not tell of its compute services")};
    }
    if (!self->fenced && !self->unfenced && fence_if_possible(self, &gate)) {
        if (!gate.open || self->recovery->context->settings->dry_run) {
            return gate;
        }
        msk_recovery_log(self->recovery, MSK_HOST_TASK_DISABLE, 0.0, "%s", gate.text);
        msk_gate_clear(&gate);
    }
    return heartbeat_gate(self, settings);
}

static void
set_blocked_by(MskSafetyGates *self, const char *gate)
{
    msk_engine_count_gate(self->blocked_by, gate);
    self->blocked_by = gate;
}

/* Users read of a hold when it begins, not every second. */
static bool
block(MskSafetyGates *self, const MskGate *gate)
{
    if (g_strcmp0(self->blocked_by, gate->gate) != 0) {
        msk_recovery_log(self->recovery, MSK_HOST_TASK_DISABLE, 0.0,
                         "Recovery of host '%s' is held: %s", host_of(self), gate->text);
        set_blocked_by(self, gate->gate);
    }
    return msk_recovery_pause(self->recovery,
                              g_strcmp0(gate->gate, "fencing") == 0 ? FENCE_AGAIN_US : POLL_US);
}

/* Whether the host is seen to live now. What Nova said before it went away tells nothing. */
static bool
is_alive(const MskSafetyGates *self)
{
    MskHeartbeats *heartbeats = self->recovery->context->heartbeats;
    g_autofree char *reason = NULL;

    if (!has_heartbeats(self)) {
        return answers(self);
    }
    return (msk_now_us() - msk_heartbeats_read_us(heartbeats) < STILL_DEAD_US &&
            judge(self, &reason) == MSK_LIFE_ALIVE) ||
           msk_heartbeats_count(heartbeats, host_of(self), self->asked_us) > 0;
}

static bool
give_up(MskSafetyGates *self, const MskGate *gate)
{
    char *message = g_strdup_printf("Host '%s' was not recovered: %s", host_of(self), gate->text);

    self->recovery->try_again = !is_alive(self);

    msk_recovery_log(self->recovery, MSK_HOST_TASK_DISABLE, 1.0, "%s", message);
    return msk_recovery_end(self->recovery, MSK_NOTIFICATION_ERROR, true,
                            g_strcmp0(gate->gate, "fencing") == 0
                                ? "the host could not be fenced"
                                : "the host is not known to be dead",
                            message);
}

static int64_t
patience(const MskSafetyGates *self, const MskHostSettings *settings)
{
    g_autofree char *reason = NULL;

    return has_heartbeats(self) && judge(self, &reason) == MSK_LIFE_UNKNOWN &&
                   !was_reported_fenced(self)
               ? MIN(UNKNOWN_US, settings->hold_timeout_us)
               : settings->hold_timeout_us;
}

static bool
wait(MskSafetyGates *self)
{
    int64_t since_us = msk_now_us(); /* hold_timeout counts from the last hold by another gate */

    self->asked_us = since_us;
    self->fenced = false;
    self->unfenced = false;
    for (;;) {
        MskHostSettings settings = settings_of(self);
        MskFailureCounts counts = {0};

        if (!read_failures(self, &settings, &counts)) {
            return false;
        }
        g_auto(MskGate) failures = msk_gate_failures(&settings, &counts);

        if (!failures.open && !self->begun) {
            since_us = msk_now_us();
            if (!block(self, &failures)) {
                return false;
            }
            continue;
        }
        g_auto(MskGate) death = death_gate(self, &settings);

        if (death.open) {
            msk_recovery_log(self->recovery, MSK_HOST_TASK_DISABLE, 0.0, "%s", death.text);
            self->dead_us = msk_now_us();
            return !msk_recovery_is_stopped(self->recovery);
        }
        if (msk_recovery_is_stopped(self->recovery)) {
            return false;
        }
        read_later_reports(self);
        if (was_reported_fenced(self)) {
            continue;
        }
        if (self->lives || msk_now_us() - since_us >= patience(self, &settings)) {
            return give_up(self, &death);
        }
        if (!block(self, &death)) {
            return false;
        }
    }
}

void
msk_safety_gates_take_over(MskSafetyGates *self, int64_t age_us)
{
    self->begun = true;
    self->dead_us = msk_now_us() - age_us;
}

bool
msk_safety_gates_are_fresh(const MskSafetyGates *self)
{
    return msk_now_us() - self->dead_us < STILL_DEAD_US;
}

bool
msk_safety_gates_wait(MskSafetyGates *self)
{
    if (self->begun && msk_safety_gates_are_fresh(self)) {
        return true;
    }
    bool open = wait(self);

    set_blocked_by(self, NULL);
    return open;
}

MskHostLife
msk_safety_gates_check(MskSafetyGates *self)
{
    g_autofree char *reason = NULL;

    if (msk_safety_gates_are_fresh(self)) {
        return MSK_LIFE_DEAD;
    }
    if (!has_heartbeats(self)) {
        bool alive = answers(self);

        self->dead_us = alive ? self->dead_us : msk_now_us();
        return alive ? MSK_LIFE_ALIVE : MSK_LIFE_DEAD;
    }
    if (settings_of(self).heartbeat_age_us == 0) {
        return MSK_LIFE_DEAD;
    }
    if (!read_heartbeats(self)) {
        return MSK_LIFE_UNKNOWN;
    }
    MskHostLife life = judge(self, &reason);

    if (msk_heartbeats_count(self->recovery->context->heartbeats, host_of(self), self->dead_us) >
        0) {
        return MSK_LIFE_ALIVE;
    }
    if (life == MSK_LIFE_ALIVE || life == MSK_LIFE_UNKNOWN) {
        return life;
    }
    /* It was known to be dead, and has not reported since. */
    self->dead_us = msk_now_us();
    return MSK_LIFE_DEAD;
}
