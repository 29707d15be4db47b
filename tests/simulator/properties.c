/* SPDX-License-Identifier: Apache-2.0 */
#include "properties.h"
#include "simulated_ceph.h"

#include <string.h>

#include "simulated_check_ins.h"
#include "simulated_pings.h"
#include "simulated_spool.h"
#include "simulated_storage.h"
#include "simulation.h"
#include "store/records/hosts/host_states.h"
#include "store/records/instances/instance_records.h"

/* A request may have been permitted just before the operator's command. */
#define COMMAND_US (2 * SECOND)
/* An engine polls for notifications every two seconds, and one poll may fail. */
#define NOTICE_US (5 * SECOND)
/* For 30 s after a report, a host that still answers may be shutting down, and is fenced. */
#define FRESH_REPORT_US (30 * SECOND + NOTICE_US)
/* Two heartbeats show that a host lives, and an evacuation checks for them every 20 s. */
#define SIGNS_US (40 * SECOND + NOTICE_US)

static bool
has_lasted(int64_t since_us, int64_t duration_us)
{
    return since_us != 0 && sim_now_us() - since_us > duration_us;
}

/*
 * 1. No server ever runs twice. In the second grade none is started that its owner has stopped or
 *    deleted. One that runs where Nova shows it is left alone, unless a monitor said that its guest
 *    or its disk hangs, and it was not started since. None is stopped or started on a host where
 * its storage has failed.
 */
void
check_request(SimServer *server, const char *what)
{
    bool is_healthy = server->wish == SIM_WISH_ON && sim_runs_where_shown(server) &&
                      !server->hangs && !server->host->is_blocked &&
                      server->life != server->impaired_life;
    bool is_restart = strcmp(what, "stop") == 0 || strcmp(what, "start") == 0;
    /* A stop of such a server only takes Nova's record out of error, and a start fails below. */
    bool is_off_as_wanted = server->wish == SIM_WISH_OFF && server->copies == 0;

    if (is_restart && !is_off_as_wanted && server->storage_failed_on == server->host &&
        !server->host->off &&
        (cloud.is_history ? has_lasted(server->storage_reported_us, NOTICE_US)
                          : !sim_spool_has(server, server->host))) {
        sim_fail("request to %s %s, whose storage has failed", what, server->uuid);
    }
    if ((server->wish == SIM_WISH_DELETED || server->wish == SIM_WISH_OFF) &&
        strcmp(what, "start") == 0 && !sim_allow_extra_start(server)) {
        sim_fail_in(SIM_GRADE_SECOND, "request to start %s, which its owner has %s", server->uuid,
                    server->wish == SIM_WISH_OFF ? "stopped" : "deleted");
    }
    /* One that is paused may be resumed. So may one that the engine has paused for that. */
    if ((server->paused_by_storage && !is_restart) || strcmp(what, "unpause") == 0 ||
        strcmp(what, "resume") == 0) {
        return;
    }
    /* An evacuation starts an undecided server that Nova shows as active. Without runs, a late
     * notification does not say which process it is about. */
    if (is_healthy && (strcmp(what, "stop") == 0 || strcmp(what, "reset") == 0) &&
        (!sim_has_runs() ||
         (server->vanished_life != 0 && server->life == server->vanished_life + 1)) &&
        sim_allow_extra_start(server)) {
        server->impaired_life = server->life;
        return;
    }
    if (is_healthy && strcmp(what, "start") != 0 && strcmp(what, "mark as active") != 0 &&
        !sim_exempt_if_named(strcmp(what, "evacuate") == 0, SIM_EXEMPT_FALSE_PROOF)) {
        sim_fail_in(strcmp(what, "evacuate") == 0 ? SIM_GRADE_FIRST : sim_grade(server),
                    "request to %s %s, which runs on %s", what, server->uuid, server->host->name);
    }
}

bool
sim_runs_once_more(const SimServer *server)
{
    return server->wish == SIM_WISH_OFF && server->copies != 0 && server->task_state == NULL &&
           sim_grade(server) == SIM_GRADE_THIRD;
}

static bool
runs_twice(const SimServer *server)
{
    unsigned writers = server->copies;

    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        writers &= cloud.hosts[i].is_blocked ? ~(1u << i) : ~0u;
    }
    return (writers & (writers - 1)) != 0;
}

static bool
is_doubled_by_false_proof(const SimServer *server)
{
    return sim_exempt_if_named(runs_twice(server), SIM_EXEMPT_FALSE_PROOF);
}

void
check_copies(const SimServer *server)
{
    if (runs_twice(server) && !is_doubled_by_false_proof(server)) {
        sim_fail_in(SIM_GRADE_FIRST, "%s runs twice", server->uuid);
    }
}

static bool
is_fenced_for_silence(const SimHost *host)
{
    return (sim_is_on("host_failure.fence_silent_hosts") || sim_is_set(SIM_ACCEPT_BLOCKLIST)) &&
           sim_looks_frozen(host);
}

/*
 * 2. No host is fenced or evacuated after an engine could know that it is alive.
 *    Returns: (static) (nullable) how it could.
 */
static const char *
find_sign_of_life(SimAct act, const SimHost *host)
{
    if (host->off) {
        return NULL;
    }
    if (sim_machine()->host == host || has_lasted(sim_engine_since_us(host), NOTICE_US)) {
        return "an engine runs on it";
    }
    if (sim_probe_justifies_fencing(host) ||
        (act == SIM_ACT_FENCE && !host->monitor_dead && sim_is_fenced_for_old_guests(host))) {
        return NULL;
    }
    if (sim_is_seen_working(host) && !sim_is_fenced_on_request(host) &&
        !sim_has_option("host_failure.isolation_timeout")) {
        return "its storage heartbeat advances";
    }
    if (host->has_only_left_corosync) {
        return "it has only left its cluster, and its monitor has said so";
    }
    if (act == SIM_ACT_FENCE && !cloud.has_consul && !sim_is_fenced_on_request(host) &&
        !host->monitor_dead && has_lasted(sim_checks_in_since_us(host), SIGNS_US) &&
        !sim_exempt_if(host->reported_gone_us > host->reported_back_us && sim_loses_pings(host),
                       SIM_EXEMPT_REPORTED_WITHOUT_PINGS)) {
        return "it has only been reported, and its monitor checks in";
    }
    /* No monitor may have seen it freeze since. */
    if (has_lasted(host->reported_back_us, NOTICE_US) && !is_fenced_for_silence(host) &&
        !(sim_looks_frozen(host) && sim_is_fenced_on_request(host))) {
        return "a monitor has reported that it is back";
    }
    if (has_lasted(host->answers_since_us, SIGNS_US) &&
        has_lasted(host->reported_gone_us, FRESH_REPORT_US)) {
        return cloud.is_libvirt ? "its libvirt daemon answers" : "its nova-compute reports";
    }
    if (has_lasted(sim_checks_in_since_us(host), SIGNS_US) &&
        has_lasted(host->reported_gone_us, SIGNS_US + FRESH_REPORT_US)) {
        return "its monitor checks in";
    }
    return NULL;
}

/*
 * 3. Nothing is done that the operator's wish forbids.
 */
#define MOVES  (1u << SIM_ACT_FENCE | 1u << SIM_ACT_EVACUATE | 1u << SIM_ACT_EVACUATE_AGAIN)
#define STARTS (1u << SIM_ACT_START_AFTER_BOOT | 1u << SIM_ACT_AUTOSTART)
#define ALL    (MOVES | STARTS | 1u << SIM_ACT_RESTART)

static const struct {
    unsigned forbids;
    const char *text;
} holds[SIM_N_HOLDS] = {
    [SIM_HOLD_MAINTENANCE] = {ALL, "it is on maintenance"},
    [SIM_HOLD_SEGMENT] = {ALL, "its segment is disabled"},
    [SIM_HOLD_REMOVED] = {ALL, "it is in no segment"},
    [SIM_HOLD_DISARMED] = {MOVES | STARTS, "armed is false"},
    [SIM_HOLD_DRY_RUN] = {MOVES | 1u << SIM_ACT_START_AFTER_BOOT, "dry_run is set"},
    [SIM_HOLD_PAUSE] = {MOVES, "the recovery is paused"},
    [SIM_HOLD_CANCELLED] = {MOVES, "its recovery was cancelled"},
    [SIM_HOLD_STORM] = {MOVES, "it failed in a storm, and was not released"},
};

/* The simulated clients refuse nothing, so this shows that the engine does not even try. */
void
check_not_observing(const char *request)
{
    if (sim_machine()->is_engine && sim_is_set("DEFAULT.observe_only=true")) {
        sim_fail_in(SIM_GRADE_FIRST, "request '%s', although the engine only observes", request);
    }
}

void
check_act(SimAct act, const SimHost *host)
{
    static const char *const acts[] = {
        [SIM_ACT_FENCE] = "fence",
        [SIM_ACT_EVACUATE] = "evacuate",
        [SIM_ACT_START_AFTER_BOOT] = "start a server after the boot of",
        [SIM_ACT_EVACUATE_AGAIN] = "repeat an evacuation from",
        [SIM_ACT_AUTOSTART] = "start a server with autostart on",
        [SIM_ACT_RESTART] = "restart a server on",
    };
    const char *reason = act <= SIM_ACT_EVACUATE ? find_sign_of_life(act, host) : NULL;

    if (sim_exempt_if_named(reason != NULL && act == SIM_ACT_EVACUATE, SIM_EXEMPT_FALSE_PROOF)) {
        reason = NULL;
    }
    /* A host that has never died, and that nobody has reported, is fenced only if it is frozen. */
    if (act <= SIM_ACT_EVACUATE && host->n_deaths == 0 && host->reported_gone_us == 0 &&
        !sim_probe_justifies_fencing(host) && !is_fenced_for_silence(host) &&
        !sim_is_fenced_on_request(host) &&
        !(act == SIM_ACT_FENCE && sim_is_fenced_for_old_guests(host))) {
        reason = "no monitor has reported it, and its silence does not justify that";
    }
    for (size_t i = 0; i < G_N_ELEMENTS(holds); i++) {
        /* A cancellation ends with the failure, and a lost evacuation is followed afterwards. */
        if (i == SIM_HOLD_CANCELLED && act == SIM_ACT_EVACUATE_AGAIN && !host->off) {
            continue;
        }
        if ((holds[i].forbids & 1u << act) != 0 && has_lasted(host->holds_us[i], COMMAND_US)) {
            reason = holds[i].text;
        }
    }
    if (reason != NULL) {
        sim_fail_in(SIM_GRADE_FIRST, "request to %s %s, although %s", acts[act], host->name,
                    reason);
    }
}

void
check_restart(const SimServer *server, const SimHost *host)
{
    /* As crashed, or as hanging. */
    bool is_reported =
        server->reported_life == server->life || server->misreported_life == server->life;
    SimAct after_boot = server->has_autostart ? SIM_ACT_AUTOSTART : SIM_ACT_START_AFTER_BOOT;
    bool is_boot_known = !host->off && (cloud.is_libvirt || !server->is_boot_unreported);

    /* Nova also moves servers to hosts in no segment, and the crash was that of a protected one. */
    if (!cloud.is_libvirt && host->holds_us[SIM_HOLD_REMOVED] != 0 && is_reported &&
        server->crashed_on != NULL && server->crashed_on != host) {
        sim_exempt(SIM_EXEMPT_CRASH_ON_REMOVED_TARGET);
        return;
    }
    check_act(server->lost_with == host && is_boot_known && !is_reported ? after_boot
                                                                         : SIM_ACT_RESTART,
              host);
}

/* No server is brought to a host that the operator keeps empty, or while the servers of a failed
 * host may need the room. */
void
check_migration(const SimServer *server, const SimHost *target)
{
    if (target != NULL && has_lasted(target->holds_us[SIM_HOLD_MAINTENANCE], COMMAND_US)) {
        sim_fail_in(SIM_GRADE_FIRST, "request to migrate %s to %s, which is on maintenance",
                    server->uuid, target->name);
    }
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        const SimServer *other = &cloud.servers[i];

        if (!cloud.is_history && other->evacuating && other->claimed != NULL) {
            sim_fail("request to migrate %s while %s is being evacuated", server->uuid,
                     other->uuid);
        }
    }
}

/* A cut of several hosts that ends within the wait powers nothing off. Wrong devices cost at most
 * one healthy host for each host that has really failed. */
void
check_power_off(const SimHost *machine)
{
    static unsigned n_healthy;
    unsigned n_lost = 0;

    check_operator_was_called(machine);
    if (machine->is_behind_switch) {
        sim_fail_in(SIM_GRADE_FIRST, "%s is powered off while its switch restarts", machine->name);
    }
    if (cloud.device_shift == 0 || machine->off) {
        return;
    }
    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        const SimHost *host = &cloud.hosts[i];

        n_lost +=
            host->n_deaths +
            (!host->off && (host->is_blocked || (host->compute_dead && host->monitor_dead)) ? 1
                                                                                            : 0);
    }
    unsigned n_failed = n_lost - n_healthy;

    if (++n_healthy > n_failed) {
        sim_fail_in(SIM_GRADE_FIRST,
                    "%s is healthy host number %u that is powered off, for %u failures",
                    machine->name, n_healthy, n_failed);
    }
}

/* A host is switched on at most once for each of its deaths, and once for each command. */
void
check_power_on(SimHost *host)
{
    if (++host->n_power_ons > host->n_deaths + host->n_ordered_power_ons) {
        sim_fail("request to power %s on again", host->name);
    }
}

/* A compute service that the operator has disabled stays so, with the operator's reason. */
void
check_service_change(SimHost *host, const MskServiceChange *change)
{
    bool keeps_it = change->enabled == MSK_CHANGE_NONE ||
                    (change->enabled == MSK_CHANGE_TO_FALSE &&
                     g_strcmp0(change->disabled_reason, host->disabled_reason) == 0);

    /* `host return` is the operator's wish too. */
    if (!keeps_it && !g_str_equal(sim_machine()->name, "site") &&
        host->disabled_by_operator_us != 0 &&
        !sim_exempt_if(!has_lasted(host->disabled_by_operator_us, SIM_RACE_US),
                       SIM_EXEMPT_RACE_WITH_OPERATOR)) {
        sim_fail_in(SIM_GRADE_FIRST,
                    "request to %s the service of %s, which the operator has disabled",
                    change->enabled == MSK_CHANGE_TO_TRUE ? "enable" : "give another reason to",
                    host->name);
    }
    host->disabled_by_operator_us = keeps_it ? host->disabled_by_operator_us : 0;
}

/*
 * 4. A notification ends as finished only if the engine has seen, after its last request, that each
 *    server is as it should be. One that has died on its new host since is another notification's,
 *    as is one that had died before its host, if its monitor could still report it. One that
 *    its owner has stopped since is the owner's. A resume answers only for the pause. A host that
 *    has come back leaves its servers to their records, which show them as down, and so does a
 *    notification from a host that the server is not on.
 */
static bool
is_of_another(const SimServer *server, const MskNotification *notification)
{
    return (strstr(notification->payload, "RESUME_") != NULL &&
            (!server->paused_by_storage || server->copies == 0)) ||
           server->storage_reported_us > server->requested_us ||
           (server->storage_failed_on != NULL && server->impaired_life == server->life &&
            server->booted_us > server->requested_us) ||
           MAX(server->crashed_us, server->stopped_us) > server->requested_us ||
           ((server->n_evacuations > 0 || server->wish == SIM_WISH_OFF) &&
            server->host->died_us > server->requested_us) ||
           (strcmp(notification->type, "COMPUTE_HOST") == 0 && server->copies == 0 &&
            server->reported_life == server->life);
}

void
check_finished(const MskNotification *notification, const GPtrArray *down)
{
    g_autofree char *request = g_strconcat("req-", notification->uuid, NULL);

    for (unsigned i = 0; i < cloud.n_servers; i++) {
        const SimServer *server = &cloud.servers[i];
        const MskInstanceRecord *record = msk_down_find(down, server->uuid);
        bool is_left_to_record =
            record != NULL && (record->state == MSK_DOWN_UNDECIDED ||
                               g_str_equal(notification->type, "COMPUTE_HOST") ||
                               !g_str_equal(record->host_uuid, notification->source_host_uuid));

        if (g_strcmp0(server->requested_by, request) == 0 &&
            server->seen_us <= server->requested_us && !is_of_another(server, notification) &&
            server->wish != SIM_WISH_DELETED && !sim_may_stay_off(server) && !is_left_to_record &&
            !sim_runs_once_more(server) && !is_doubled_by_false_proof(server)) {
            sim_fail_in(
                sim_grade(server),
                "finished, and nobody has seen %s as its owner wants it: it should %s, and is %s",
                server->uuid, server->wish == SIM_WISH_ON ? "run" : "not run",
                msk_vm_state_name(server->vm_state));
        }
    }
}

/*
 * No outage ends as "back" unless the server has run since it began. The end of a move can be
 * recorded after the next failure; check_late_move() reads what `report` makes of that.
 */
void
check_event(const MskEvent *event)
{
    SimServer *server = sim_find_server(msk_event_get(event, "instance"));
    bool is_moved = event->kind == MSK_EVENT_MOVE_SUCCEEDED;
    bool is_back = event->kind == MSK_EVENT_INSTANCE_RUNS ||
                   (is_moved && msk_event_get(event, "stays_off") == NULL);

    if (server == NULL) {
        return;
    }
    if (event->kind == MSK_EVENT_INSTANCE_DOWN && !server->is_in_outage) {
        const SimHost *host = sim_find_host(msk_event_get(event, "host"));
        /* The boot of a host that it was evacuated from tells of that host's death once more. */
        bool is_of_death =
            host != NULL && (host->off || (server->host != host &&
                                           g_strcmp0(msk_event_get(event, "cause"),
                                                     msk_failure_text(MSK_FAILURE_REBOOT)) == 0));
        bool has_run_since = is_of_death && server->booted_us > host->died_us;

        server->is_in_outage = true;
        server->dead_life = server->copies == 0 && !has_run_since ? server->life + 1 : 0;
    }
    if (is_back && server->is_in_outage && server->copies == 0 &&
        server->dead_life == server->life + 1) {
        if (!is_moved || !cloud.is_history) {
            sim_fail_in(SIM_GRADE_FIRST, "%s is reported as back, and has not run since it failed",
                        server->uuid);
        }
        server->late_move_at_us = msk_event_time(event, "running_us");
        return;
    }
    if (is_back || is_moved || event->kind == MSK_EVENT_LEFT_OFF ||
        event->kind == MSK_EVENT_INSTANCE_DROPPED || event->kind == MSK_EVENT_MOVE_IGNORED) {
        server->is_in_outage = false;
    }
}

/* ---- at the end of a scenario or a history ----------------------------------------------- */

bool
sim_is_undecided(const SimServer *server)
{
    g_autoptr(GPtrArray) down = NULL;

    g_assert_cmpint(msk_store_down_list(sim_store(), NULL, &down, NULL), ==, MSK_STORE_DONE);
    for (unsigned i = 0; i < down->len; i++) {
        const MskInstanceRecord *record = g_ptr_array_index(down, i);

        if (record->state == MSK_DOWN_UNDECIDED && g_str_equal(record->uuid, server->uuid)) {
            return true;
        }
    }
    return false;
}

/* A host that is shown as down claims that nothing is left to do for it. */
static bool
is_shown_as_missing(const SimHost *host)
{
    g_autoptr(MskHostRecord) record = host != NULL ? sim_host_status(host->name) : NULL;

    return record != NULL && msk_host_record_shown_state(record) != MSK_HOST_DOWN &&
           (msk_host_state_is_failed(msk_host_record_shown_state(record)) ||
            record->evidence.absence != MSK_ABSENCE_NONE);
}

static bool
is_protected(const SimServer *server)
{
    bool has_booted = server->lost_with != NULL && !server->lost_with->off;

    if (sim_is_set("DEFAULT.observe_only=true")) {
        return false;
    }
    /* With Nova, only a monitor can tell a crash or a boot from a guest that has powered off. */
    if (!cloud.is_libvirt && !server->host->off &&
        cloud.monitors < (has_booted ? SIM_MONITORS_CURRENT : SIM_MONITORS_PYTHON)) {
        return false;
    }
    /* The other limits are failures of which no engine can learn. */
    if (server->limit != SIM_EXEMPT_NONE && server->limit != SIM_EXEMPT_DEATH_DURING_MIGRATION) {
        return false;
    }
    return server->ha_enabled && !server->is_excluded && !server->is_given_up &&
           !(has_booted && sim_is_set("host_failure.restart_after_boot=false"));
}

/* nova-compute has marked it as stopped, and its host has died with the report of the cause. */
static bool
is_lost_unreported(const SimServer *server)
{
    return sim_exempt_if(server->has_local_disk && server->host->off &&
                             (server->is_boot_unreported || server->is_end_unreported ||
                              sim_spool_has(server, server->host)) &&
                             server->vm_state == MSK_VM_STOPPED,
                         SIM_EXEMPT_UNREPORTED_STOP);
}

/* A protected server that is down is shown, by itself or by its host, unless its owner has stopped
 * it or the operator has given it up. */
const SimServer *
sim_find_hidden_server(void)
{
    g_autoptr(GPtrArray) down = NULL;

    g_assert_cmpint(msk_store_down_and_crashed(sim_store(), &down, NULL), ==, MSK_STORE_DONE);
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        const SimServer *server = &cloud.servers[i];

        if (server->wish == SIM_WISH_ON && server->copies == 0 && is_protected(server) &&
            msk_down_find(down, server->uuid) == NULL && !is_shown_as_missing(server->host) &&
            !is_shown_as_missing(server->lost_with) && !is_lost_unreported(server)) {
            return server;
        }
    }
    return NULL;
}

void
check_undecided(void)
{
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        const SimServer *server = &cloud.servers[i];

        if (!sim_is_undecided(server)) {
            continue;
        }
        sim_count_undecided(server);
        /* It may stay off under that limit, and "undecided" is how the operator learns of it. */
        if (sim_grade(server) == SIM_GRADE_SECOND &&
            server->limit != SIM_EXEMPT_BOOT_WITHOUT_MONITOR) {
            sim_fail_in(SIM_GRADE_SECOND, "%s is undecided", server->uuid);
        }
    }
}
