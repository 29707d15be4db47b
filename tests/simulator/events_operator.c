/* SPDX-License-Identifier: Apache-2.0 */

/* What operators do with masakari-manage, with the API, in the configuration and in Nova. */

#include <string.h>

#include "engine/failure/old_guests.h"
#include "events.h"
#include "properties.h"
#include "facts.h"
#include "messages.h"
#include "simulated_database.h"
#include "simulated_monitor.h"
#include "simulated_storage.h"
#include "simulation.h"
#include "store/records/monitors/check_in.h"
#include "store/records/claims/claims.h"
#include "store/records/hosts/host_edit.h"
#include "store/records/instances/instance_records.h"
#include "store/records/history/purge.h"
#include "store/tables/host_rows.h"

#define ATTEND_US (20 * SECOND) /* the operator looks at `masakari-status hosts` this often */
#define AGAIN_US  (5 * SECOND)  /* and repeats a change that was refused */

#define PATIENCE_US (600 * SECOND) /* until masakari-manage is used for it */

static bool is_segment_disabled;

static bool
is_removed(const SimHost *host)
{
    return host->holds_us[SIM_HOLD_REMOVED] != 0;
}

/* A wish matters when something fails while it holds. */
static void
let_time_pass(SimHost *host)
{
    if (chance(0.6)) {
        int64_t after_us = seconds(20);

        sim_start_event(chance(0.7) ? SIM_HOST_FAULT : SIM_ANY_EVENT, host, after_us);
    }
    sim_sleep(SECOND + seconds(200));
}

/* ---- commands ---------------------------------------------------------------------------- */

static void
run_lifting(bool (*command)(const SimHost *host), SimHost *host)
{
    if (sim_run_lifting(command, host)) {
        sim_wake_engines();
    }
}

void
operator_confirms_off(SimHost *host)
{
    if (host->off && !is_removed(host)) {
        sim_keep_off(host, true);
        sim_hold(host, SIM_HOLD_CANCELLED, false);
        bool is_site_dark = true;

        for (unsigned i = 0; i < cloud.n_hosts; i++) {
            is_site_dark &= cloud.hosts[i].off;
        }
        if (sim_exempt_if(is_site_dark, SIM_EXEMPT_CONFIRMED_IN_POWER_CUT)) {
            host->confirmed_early_us = sim_now_us();
        }
        run_lifting(sim_confirm_off, host);
        sim_keep_off(host, false);
    }
}

/* If the fence device of @host is suspect, that also releases the host which was lost after it. */
void
operator_releases(SimHost *host)
{
    g_autoptr(MskHostRecord) record = is_removed(host) ? NULL : sim_host_status(host->name);

    if (record == NULL || !sim_run_lifting(sim_release, host)) {
        return;
    }
    if (record->power.victim != NULL && sim_find_host(record->power.victim) != NULL) {
        sim_hold(sim_find_host(record->power.victim), SIM_HOLD_STORM, false);
    }
    sim_wake_engines();
}

/* In the engine's words, or in Nova's. @reason: (nullable) */
static bool
asks_for_restart(const char *reason)
{
    return reason != NULL && (strstr(reason, "restart nova-compute") != NULL ||
                              strstr(reason, "compute service has been restarted") != NULL);
}

/* That ends a maintenance, and enables the compute service. */
void
operator_returns(SimHost *host)
{
    if (!is_removed(host) && host->disabled_by_operator_us == 0 &&
        host->holds_us[SIM_HOLD_MAINTENANCE] == 0 && !host->reserved) {
        sim_keep_off(host, true);
        if (!sim_return(host) && !host->off && asks_for_restart(sim_last_refusal())) {
            sim_restart_compute(host);
        }
        sim_keep_off(host, false);
    }
}

/* Returns: (transfer full) (nullable) one of @host with a status in @statuses, mostly the last. */
static MskNotification *
choose_notification(const SimHost *host, unsigned statuses)
{
    g_autoptr(MskHost) row = sim_host_row(host->name);
    g_autoptr(GPtrArray) all = sim_notifications();

    for (unsigned i = 0; row != NULL && i < all->len; i++) {
        const MskNotification *one = g_ptr_array_index(all, i);

        if (g_str_equal(one->source_host_uuid, row->uuid) && (statuses & 1u << one->status) != 0 &&
            chance(0.7)) {
            return g_ptr_array_steal_index(all, i);
        }
    }
    return NULL;
}

void
operator_retries(SimHost *host)
{
    g_autoptr(MskNotification) one =
        choose_notification(host, 1u << MSK_NOTIFICATION_FAILED | 1u << MSK_NOTIFICATION_ERROR);

    if (one != NULL && sim_retry(one->uuid)) {
        sim_hold(host, SIM_HOLD_CANCELLED, false);
    }
}

void
operator_cancels(SimHost *host)
{
    g_autoptr(MskNotification) one =
        choose_notification(host, 1u << MSK_NOTIFICATION_RUNNING | 1u << MSK_NOTIFICATION_FAILED |
                                      1u << MSK_NOTIFICATION_ERROR);
    g_autoptr(MskHostRecord) record = sim_host_status(host->name);

    if (one == NULL || record == NULL || !sim_cancel(one->uuid)) {
        return;
    }
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        SimServer *server = &cloud.servers[i];
        bool is_moved = g_str_equal(one->type, "COMPUTE_HOST") && server->requested_by != NULL &&
                        strstr(server->requested_by, one->uuid) != NULL;

        if (is_moved || strstr(one->payload, server->uuid) != NULL) {
            sim_excuse_by_operator(server, SIM_EXEMPT_CANCELLED);
        }
    }
    if (g_str_equal(one->type, "COMPUTE_HOST")) {
        sim_give_up_servers(host, SIM_EXEMPT_CANCELLED);
        host->was_cancelled = true;
        sim_note_cancellation(host, record, one->uuid);
    }
}

void
operator_gives_up(SimHost *host)
{
    g_autoptr(MskHost) row = sim_host_row(host->name);
    g_autoptr(GPtrArray) down = NULL;

    if (row == NULL) {
        return;
    }
    g_assert_cmpint(msk_store_down_list(sim_store(), row->uuid, &down, NULL), ==, MSK_STORE_DONE);
    const MskInstanceRecord *record = down->len > 0 ? g_ptr_array_index(down, 0) : NULL;

    if (record != NULL && sim_give_up(record)) {
        SimServer *server = sim_find_server(record->uuid);

        sim_excuse_by_operator(server, SIM_EXEMPT_GIVEN_UP);
        server->is_outage_given_up = true;
        server->storage_reported_us = 0;
    }
}

/* Of a host that alone has lost its storage. A Python API takes no storage reports. */
void
operator_fences(SimHost *host)
{
    if (cloud.has_python_api) {
        return;
    }
    sim_probe_finds(host, "hung");
    sim_sleep(20 * SECOND + seconds(60));
    if (sim_run_lifting(sim_request_fence, host)) {
        sim_note_fence_request(host, true);
        sim_sleep(seconds(30));
        if (chance(0.3) && sim_withdraw_fence(host)) {
            sim_note_fence_request(host, false);
        }
    }
    sim_sleep(seconds(200));
    sim_probe_finds(host, "ok");
}

void
operator_powers_on(SimHost *host)
{
    if (host->off && host->fence != SIM_FENCE_NONE && !is_removed(host) &&
        sim_order_power_on(host)) {
        host->n_ordered_power_ons++;
    }
}

void
operator_purges([[maybe_unused]] SimHost *host)
{
    int64_t counts[MSK_PURGED_TABLES];

    g_assert_true(msk_store_purge(sim_store(), 0, 0, counts, NULL));
    sim_forget_outages();
    sim_forget_incidents();
    sim_forget_deaths();
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        SimServer *server = &cloud.servers[i];

        if (server->storage_failed_on != NULL && is_removed(server->storage_failed_on)) {
            sim_exempt(SIM_EXEMPT_PURGED_OUTAGE);
            server->storage_reported_us = 0; /* that record has gone with the host's row */
        }
    }
}

/* ---- wishes for all hosts ---------------------------------------------------------------- */

void
operator_pauses(SimHost *host)
{
    int64_t duration_us = chance(0.3) ? SECOND + seconds(200) : 0;

    if (host->holds_us[SIM_HOLD_PAUSE] != 0) {
        return;
    }
    sim_hold_all(SIM_HOLD_PAUSE, true);
    sim_pause(duration_us);
    if (duration_us > 0 && !site.has_clock_steps) {
        sim_sleep(duration_us - SECOND);
    } else if (duration_us == 0) {
        let_time_pass(host);
    }
    sim_hold_all(SIM_HOLD_PAUSE, false);
    if (duration_us == 0 || site.has_clock_steps) {
        sim_resume();
    }
    sim_sleep(SECOND);
}

static void
set_for_a_while(SimHost *host, SimHold what, const char *option, const char *usual)
{
    if (host->holds_us[what] == 0) {
        sim_hold_all(what, true);
        sim_reload(option);
        let_time_pass(host);
        sim_hold_all(what, false);
        sim_reload(usual);
    }
}

void
operator_disarms(SimHost *host)
{
    set_for_a_while(host, SIM_HOLD_DISARMED, "host_failure.armed=false", "host_failure.armed=true");
}

void
operator_sets_dry_run(SimHost *host)
{
    set_for_a_while(host, SIM_HOLD_DRY_RUN, "host_failure.dry_run=true",
                    "host_failure.dry_run=false");
}

static bool
enable_segment(bool enabled)
{
    if (!sim_enable_segment(enabled)) {
        return false;
    }
    is_segment_disabled = !enabled;
    return true;
}

void
operator_disables_segment(SimHost *host)
{
    if (!is_segment_disabled && enable_segment(false)) {
        let_time_pass(host);
        while (!enable_segment(true)) {
            sim_sleep(AGAIN_US);
        }
    }
}

/* ---- maintenance ------------------------------------------------------------------------- */

typedef enum { BY_API, BY_PYTHON_API, BY_MANAGE } Way;

static bool
set_maintenance(SimHost *host, Way way, bool is_on)
{
    g_autoptr(MskHost) row = sim_host_row(host->name);

    if (row == NULL) {
        return false;
    }
    bool was_on = row->on_maintenance;

    row->on_maintenance = is_on;
    if (way == BY_PYTHON_API
            ? !sim_python_set_maintenance(sim_store(), row->uuid, row->failover_segment_id, is_on)
            : msk_store_host_update(sim_store(), row,
                                    MSK_HOST_ON_MAINTENANCE |
                                        (way == BY_MANAGE ? MSK_HOST_EVEN_IN_USE : 0),
                                    NULL) != MSK_STORE_DONE) {
        return false;
    }
    g_autoptr(MskHostRecord) record = sim_host_status(host->name);

    sim_log("the operator sets on_maintenance of %s to %s", host->name, is_on ? "true" : "false");
    /* An engine has to see the flag that a Python API has set before it can see its end. */
    bool is_unseen = way == BY_PYTHON_API && record != NULL && !record->wish.maintenance &&
                     record->wish.is_cancelled &&
                     sim_now_us() - host->holds_us[SIM_HOLD_MAINTENANCE] < 5 * SECOND;

    if (!is_on && sim_exempt_if(is_unseen, SIM_EXEMPT_SHORT_MAINTENANCE)) {
        sim_hold(host, SIM_HOLD_MAINTENANCE, false);
    } else {
        sim_note_maintenance(host, record, was_on, is_on);
    }
    return true;
}

static void
maintain(SimHost *host, Way way)
{
    if (host->holds_us[SIM_HOLD_MAINTENANCE] != 0 || !set_maintenance(host, way, true) ||
        host->holds_us[SIM_HOLD_MAINTENANCE] == 0) {
        return;
    }
    let_time_pass(host);
    /* The API refuses that for as long as any host of the segment is being recovered. */
    for (int64_t until_us = sim_now_us() + PATIENCE_US;
         host->holds_us[SIM_HOLD_MAINTENANCE] != 0 &&
         !set_maintenance(host, sim_now_us() < until_us ? way : BY_MANAGE, false);) {
        sim_sleep(AGAIN_US);
    }
    host->was_cleared = true;
}

void
operator_sets_maintenance(SimHost *host)
{
    maintain(host, cloud.has_python_api ? BY_PYTHON_API : BY_API);
}

void
python_sets_maintenance(SimHost *host)
{
    maintain(host, BY_PYTHON_API);
}

/* ---- planned work ------------------------------------------------------------------------ */

static bool
has_open_work(const SimHost *host)
{
    g_autoptr(MskWork) work = sim_last_work(host);

    return work != NULL && work->state == MSK_WORK_OPEN;
}

/* Failures are likely at the worst moment: of either end of a migration, or of a third host. */
static void
disturb_work(SimHost *host)
{
    bool fails = chance(0.7);
    int64_t cancel_us = sim_now_us() + seconds(chance(0.2) ? 10 : 400);

    for (bool is_cancelled = false; has_open_work(host); sim_sleep(SECOND)) {
        for (unsigned i = 0; fails && i < cloud.n_servers; i++) {
            SimServer *server = &cloud.servers[i];

            if (server->migrating_to != NULL) {
                SimHost *victim = chance(0.4)   ? server->host
                                  : chance(0.6) ? server->migrating_to
                                                : other_host();

                sim_start_event(chance(0.7) ? SIM_HOST_FAULT : SIM_ANY_EVENT, victim, seconds(3));
                fails = false;
            }
        }
        if (!is_cancelled && sim_now_us() > cancel_us) {
            is_cancelled = sim_cancel_work(host);
        }
    }
}

static bool
is_on_maintenance(const SimHost *host)
{
    g_autoptr(MskHostRecord) record = sim_host_status(host->name);

    return record != NULL && record->wish.maintenance;
}

static bool
may_drain(const SimHost *host)
{
    return !is_removed(host) && !host->reserved && host->holds_us[SIM_HOLD_MAINTENANCE] == 0;
}

/* The command waits for the monitors first, and then also ends a maintenance that was set
 * meanwhile. */
static bool
move_back(SimHost *host)
{
    bool is_ordered = sim_move_back(host);

    if (!is_on_maintenance(host)) {
        sim_hold(host, SIM_HOLD_MAINTENANCE, false);
    }
    return is_ordered;
}

static void
drain_and_return(SimHost *host, bool may_stop)
{
    SimServer *busy = chance(0.2) ? any_server() : NULL;

    if (!may_drain(host) || !sim_drain(host)) {
        return;
    }
    host->is_drained_by_stops = may_stop;
    if (busy != NULL) {
        busy->never_converges = true;
    }
    disturb_work(host);
    host->is_drained_by_stops = false;
    if (busy != NULL) {
        busy->never_converges = false;
    }
    /* Removing the host has ended its drain, and left its compute service as it was. */
    host->was_cleared = host->was_cleared || is_removed(host);
    if (!is_on_maintenance(host) || host->holds_us[SIM_HOLD_MAINTENANCE] != 0) {
        return;
    }
    sim_hold(host, SIM_HOLD_MAINTENANCE, true);
    let_time_pass(host);
    sim_hold(host, SIM_HOLD_MAINTENANCE, false);
    if (host->disabled_by_operator_us == 0 && !host->off && move_back(host)) {
        disturb_work(host);
    } else if (is_on_maintenance(host) && host->holds_us[SIM_HOLD_MAINTENANCE] == 0) {
        (void) set_maintenance(host, BY_MANAGE, false); /* or it was removed */
        host->was_cleared = true;
    }
}

void
operator_drains(SimHost *host)
{
    drain_and_return(host, false);
}

void
operator_drains_with_choices(SimHost *host)
{
    static const struct {
        const char *word;
        bool may_stop;
    } choices[] = {{"move-stopped", false},
                   {"method=leave", false},
                   {"method=cold", true},
                   {"method=stop", true}};
    int which = g_rand_int_range(dice, 0, G_N_ELEMENTS(choices));
    g_autofree char *target = g_strconcat("target=", other_host()->name, NULL);

    if (may_drain(host)) {
        sim_choose(choices[which].word);
        if (chance(0.3)) {
            sim_choose(target);
        }
        drain_and_return(host, choices[which].may_stop);
    }
}

/* ---- the compute service in Nova --------------------------------------------------------- */

void
operator_disables_service(SimHost *host)
{
    if (host->reserved || host->disabled_by_operator_us != 0) {
        return;
    }
    sim_log("the operator disables the service of %s", host->name);
    sim_edit_service(
        host, &(MskServiceChange){.enabled = MSK_CHANGE_TO_FALSE, .disabled_reason = "bad DIMM"});
    host->disabled_by_operator_us = sim_now_us();
    let_time_pass(host);
    if (chance(0.5) && host->disabled_by_operator_us != 0) {
        sim_log("the operator enables the service of %s", host->name);
        sim_edit_service(host, &(MskServiceChange){.enabled = MSK_CHANGE_TO_TRUE});
        host->disabled_by_operator_us = 0;
    }
}

void
operator_forces_down(SimHost *host)
{
    if (host->off && !host->forced_down) {
        sim_log("the operator forces the service of %s down", host->name);
        sim_edit_service(host, &(MskServiceChange){.forced_down = MSK_CHANGE_TO_TRUE});
    }
}

/* ---- the hosts of a segment -------------------------------------------------------------- */

/* Nova knows a host by its name, so there only an empty one can get another. */
static bool
can_be_renamed(const SimHost *host)
{
    for (unsigned i = 0; !cloud.is_libvirt && i < cloud.n_servers; i++) {
        if (cloud.servers[i].host == host || cloud.migrations->len > 0 || host->off) {
            return false;
        }
    }
    return host->former_name == NULL && host != site.engine_host;
}

void
operator_renames_host(SimHost *host)
{
    g_autoptr(MskHost) row = sim_host_row(host->name);

    if (row != NULL && can_be_renamed(host)) {
        (void) sim_rename_host(host, row); /* the API may refuse it */
    }
}

/* And adds it again, to the same segment or to another one. */
void
operator_removes_host(SimHost *host)
{
    g_autoptr(MskHost) row = sim_host_row(host->name);

    if (row == NULL || host->reserved ||
        sim_exempt_if(host->has_wrong_device, SIM_EXEMPT_UNCHECKED_DEVICE) ||
        !sim_remove_host(host, row)) {
        return;
    }
    host->was_cancelled = host->was_cleared = true;
    sim_give_up_servers(host, SIM_EXEMPT_HOST_REMOVED);
    sim_sleep(seconds(chance(0.5) ? 2 : 60));
    sim_give_up_servers(host, SIM_EXEMPT_HOST_REMOVED);
    host->n_power_ons = 0; /* it comes back as a new host */
    host->segment = chance(0.5) ? 1 : 0;
    sim_hold(host, SIM_HOLD_REMOVED, false);
    sim_hold(host, SIM_HOLD_SEGMENT, is_segment_disabled && host->segment == 0);
    g_assert_true(sim_add_host_row(host));
    for (unsigned i = 0; cloud.is_libvirt && !host->off && i < cloud.n_servers; i++) {
        SimServer *server = &cloud.servers[i];

        server->unseen_us = server->host == host ? sim_now_us() : server->unseen_us;
        server->is_host_unread |= server->host == host;
    }
    sim_log("the operator adds %s to segment %u", host->name, host->segment);
    /* Nothing watches a host outside a cluster before its first check-in. */
    if (site.has_no_cluster) {
        sim_sleep(MSK_CHECK_IN_OFTEN_S * SECOND);
        sim_give_up_servers(host, SIM_EXEMPT_HOST_REMOVED);
    }
}

/* ---- what the product asks for ----------------------------------------------------------- */

static bool
has_living_peer(const SimHost *host)
{
    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        if (!cloud.hosts[i].off && cloud.hosts[i].segment == host->segment) {
            return true;
        }
    }
    return false;
}

/* An instance of another host waits for this one, and says so. */
static bool
is_confirmation_needed(const SimHost *host)
{
    g_autofree char *command = g_strdup_printf("confirm-off %s'", host->name);
    g_autoptr(GPtrArray) down = NULL;

    g_assert_cmpint(msk_store_down_list(sim_store(), NULL, &down, NULL), ==, MSK_STORE_DONE);
    for (unsigned i = 0; i < down->len; i++) {
        if (strstr(msk_down_describe(g_ptr_array_index(down, i)), command) != NULL) {
            return true;
        }
    }
    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        g_autoptr(MskHostRecord) other = sim_host_status(cloud.hosts[i].name);

        if (other != NULL && other->failure != NULL && strstr(other->failure, command) != NULL &&
            &cloud.hosts[i] != host) {
            return true;
        }
    }
    return false;
}

static bool
is_purge_needed(const SimHost *host)
{
    g_autofree char *command = g_strdup_printf("delete_queue compute.%s ", host->name);
    g_autoptr(GPtrArray) down = NULL;

    g_assert_cmpint(msk_store_down_list(sim_store(), NULL, &down, NULL), ==, MSK_STORE_DONE);
    for (unsigned i = 0; i < down->len; i++) {
        if (strstr(msk_down_describe(g_ptr_array_index(down, i)), command) != NULL) {
            return true;
        }
    }
    return false;
}

/* `doctor` names such a service, and `hosts` that of a degraded host. */
static bool
is_left_forced_down(const SimHost *host, const MskHostRecord *record)
{
    bool is_asked_for = record->state == MSK_HOST_DEGRADED && record->wait_reason != NULL &&
                        strstr(record->wait_reason, "has forced its compute service down") != NULL;

    return !host->off && host->forced_down &&
           (is_asked_for || (msk_host_record_is_at_rest(record) && !host->was_cleared));
}

static bool
has_usable_device(const SimHost *host, const MskHostRecord *record)
{
    return host->fence == SIM_FENCE_WORKS && !host->has_wrong_device &&
           (record->wait_reason == NULL ||
            (strstr(record->wait_reason, "is not verified") == NULL &&
             strstr(record->wait_reason, "is another machine's") == NULL));
}

/* The blocklist covers neither a stopped instance, nor a host on which none should run. */
static bool
waits_for_proof(const SimHost *host, const MskHostRecord *record)
{
    return g_strcmp0(record->waits_for, "fencing") == 0 ||
           (host->off && (g_strcmp0(record->waits_for, "gain") == 0 ||
                          (record->state == MSK_HOST_EVACUATING && record->failure != NULL &&
                           record->storage.cut_off != NULL)));
}

static bool
shows_wrong_device(const SimHost *host, const MskHostRecord *record)
{
    return record->power.victim != NULL || (cloud.device_shift != 0 && host->off &&
                                            record->power.had_power && record->waits_for != NULL);
}

static bool
needs_only_release(const SimHost *host, const MskHostRecord *record)
{
    return g_strcmp0(record->waits_for, "storm") == 0 &&
           (site.storm_needs_release ||
            (record->wait_reason != NULL &&
             strstr(record->wait_reason, "majority_needs_release") != NULL)) &&
           strstr(sim_advice_for(host), "correct the addresses") == NULL;
}

/* With virsh, as MSK_END_OLD_GUESTS says. */
static void
end_old_guests(const SimHost *host)
{
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        SimServer *server = &cloud.servers[i];

        if (server->host != host && sim_runs_on(server, host)) {
            sim_log("the operator destroys the old copy of %s on %s", server->uuid, host->name);
            sim_end_process(server, host, MSK_STOPPED_DESTROYED);
        }
    }
}

/* Only an incident can tell the operator that an instance is down. The owner of a stopped one asks
 * for its host. */
static bool
is_boot_needed(const SimHost *host, const MskHostRecord *record)
{
    bool is_shown[G_N_ELEMENTS(cloud.servers)] = {0};

    for (unsigned i = 0; host->off && record->state == MSK_HOST_DOWN && i < cloud.n_servers; i++) {
        const SimServer *server = &cloud.servers[i];

        if (server->host == host && server->has_local_disk && !sim_is_right(server) &&
            (server->wish != SIM_WISH_ON || (sim_count_shown_down(is_shown) > 0 && is_shown[i]))) {
            return !host->is_booting;
        }
    }
    return false;
}

static void
attend_to(SimHost *host)
{
    g_autoptr(MskHostRecord) record = sim_host_status(host->name);

    if (record == NULL) {
        return;
    }
    g_autoptr(MskWork) work = site.has_clock_steps ? sim_last_work(host) : NULL;

    if (work != NULL && work->state == MSK_WORK_OPEN && work->is_stale) {
        (void) sim_cancel_work(host); /* the remedy of the finding work_stale */
    } else if (!host->off &&
               (asks_for_restart(record->wait_reason) || asks_for_restart(record->back.obstacle))) {
        sim_restart_compute(host);
    } else if (!host->off && msk_host_has_old_guests(record) &&
               !msk_engine_ends_old_guests(record) && chance(0.1)) {
        end_old_guests(host);
    } else if (is_boot_needed(host, record)) {
        operator_repairs(host);
    } else if (host->off && !record->wish.is_cancelled && is_purge_needed(host) &&
               sim_purge_starts(host)) {
        (void) sim_retry(record->notification_uuid);
    } else if (record->wish.is_cancelled && is_confirmation_needed(host)) {
        operator_confirms_off(host);
    } else if (shows_wrong_device(host, record) && chance(0.1)) {
        sim_log("the operator makes sure that the fence devices are right");
        cloud.device_shift = 0;
        operator_releases(host);
    } else if (needs_only_release(host, record) && !host->is_behind_switch && chance(0.3)) {
        operator_releases(host);
    } else if ((waits_for_proof(host, record) && !has_usable_device(host, record)) ||
               (site.has_no_cluster && !has_living_peer(host)) ||
               (cloud.has_python_api && record->state == MSK_HOST_DEGRADED &&
                !is_left_forced_down(host, record)) ||
               (g_strcmp0(record->waits_for, "heartbeat") == 0 && !has_living_peer(host))) {
        if (host->holds_us[SIM_HOLD_CANCELLED] == 0 && chance(0.3)) {
            (void) sim_exempt_if(host->off && cloud.has_python_api &&
                                     record->state == MSK_HOST_DEGRADED,
                                 SIM_EXEMPT_DEGRADED_HOST_DIES);
            operator_confirms_off(host);
        }
    } else if ((msk_host_record_shown_state(record) == MSK_HOST_RETURNING &&
                !site.has_auto_return && chance(0.3)) ||
               is_left_forced_down(host, record)) {
        operator_returns(host);
    }
}

/* The runbook says to let a host boot that is being powered on. */
static void
attend_to_suspect(const SimServer *server)
{
    if (!sim_is_undecided(server) || server->host->is_booting) {
        return;
    }
    g_autoptr(MskWork) work = sim_last_work(server->host);

    if (work == NULL || work->kind != MSK_WORK_POWER_ON || work->state != MSK_WORK_OPEN) {
        (void) sim_retry_suspect(server->uuid); /* it may be undecided for another reason */
    }
}

void
sim_attend([[maybe_unused]] void *data)
{
    for (;;) {
        sim_sleep(ATTEND_US);
        for (unsigned i = 0; i < cloud.n_hosts; i++) {
            attend_to(&cloud.hosts[i]);
        }
        for (unsigned i = 0; i < cloud.n_servers; i++) {
            attend_to_suspect(&cloud.servers[i]);
        }
    }
}
