/* SPDX-License-Identifier: Apache-2.0 */

/* What happens to servers, and what owners and operators do to them by hand. */

#include "events.h"
#include "properties.h"
#include "simulated_libvirt.h"
#include "simulated_monitor.h"
#include "simulated_spool.h"
#include "simulated_storage.h"
#include "simulation.h"
#include "store/records/instances/instance_records.h"

/* Returns: whether it awaits a restart, and with @has_stopped whether an engine has requested its
 * stop. */
static bool
is_being_restarted(const SimServer *server, bool has_stopped)
{
    g_autoptr(GPtrArray) down = NULL;

    g_assert_cmpint(msk_store_down_list(sim_store(), NULL, &down, NULL), ==, MSK_STORE_DONE);
    const MskInstanceRecord *record = msk_down_find(down, server->uuid);

    if (record == NULL) {
        return false;
    }
    return has_stopped
               ? record->attempts.is_claimed && record->restart.own_stop != MSK_OWN_STOP_NONE
               : record->attempts.is_claimed || record->need != MSK_NEED_RESUME;
}

/* ---- failures ---------------------------------------------------------------------------- */

static void
crash(SimServer *server)
{
    (cloud.is_libvirt ? sim_guest_crash : sim_crash)(server);
}

void
server_crashes(SimServer *server)
{
    crash(server);
}

void
server_hangs(SimServer *server)
{
    /* Its hang could not be told from a wait for its disks. */
    bool waits_for_disks = server->paused_by_storage ||
                           (server->storage_failed_on == server->host && !server->had_io_errors) ||
                           (server->resumed_us != 0 && sim_now_us() - server->resumed_us < SECOND);

    if (sim_runs_where_shown(server) && server->vm_state == MSK_VM_ACTIVE &&
        server->migrating_to == NULL &&
        !sim_exempt_if(waits_for_disks, SIM_EXEMPT_HANG_WITHOUT_STORAGE)) {
        (cloud.is_libvirt ? sim_guest_halt : sim_halt)(server);
        sim_spool_hang(server, server->host);
    }
}

/* The QEMU that a migration has left or was about to reach tells of its end. */
void
wrong_host_reports(SimHost *host)
{
    SimServer *server = any_server();

    if (host != server->host && host != server->migrating_to && !host->off && !host->monitor_dead) {
        server->misreported_life = server->life;
        g_free(sim_report_server(server, host, SIM_IS_DOWN, sim_now_us()));
    }
}

static void
restore_storage(void *data)
{
    sim_storage_restore(data);
}

void
storage_fails(SimServer *server)
{
    if (!sim_has_c_monitors() || server->wish != SIM_WISH_ON || !sim_is_right(server) ||
        server->vm_state != MSK_VM_ACTIVE || server->migrating_to != NULL ||
        server->storage_failed_on != NULL) {
        return;
    }
    bool is_restarted = is_being_restarted(server, false);

    if (server->storage_failed_on != NULL) {
        return; /* by another event, while this one read the store */
    }
    if (is_restarted) {
        sim_exempt(SIM_EXEMPT_OUTAGE_DURING_RESTART);
        server->impaired_life = server->life;
    }
    bool pauses = chance(0.5);

    sim_storage_fail(server, pauses);
    if (sim_add_event(0.3, server)) {
        sim_sleep(seconds(20));
        crash(server);
        sim_start_event(SIM_REACTION, server->host, seconds(20));
    }
    sim_sleep(10 * SECOND + seconds(150));
    /* A guest that its owner has started meanwhile runs into the same error. */
    if (pauses && !server->paused_by_storage && server->storage_failed_on == server->host &&
        server->wish == SIM_WISH_ON && sim_runs_where_shown(server) &&
        server->migrating_to == NULL) {
        server->paused_by_storage = true;
    }
    sim_start_on_site(restore_storage, server); /* that waits for its host, which may stay dead */
}

/* The second outage comes while the recovery from the first may still wait. */
void
storage_flaps(SimServer *server)
{
    storage_fails(server);
    sim_sleep(seconds(4));
    sim_start_event(chance(0.5) ? SIM_REACTION : SIM_ANY_EVENT, server->host, 0);
    sim_sleep(seconds(4));
    storage_fails(server);
}

void
guest_powers_off(SimServer *server)
{
    if (!sim_exempt_if(server->lost_with != NULL && server->copies != 0,
                       SIM_EXEMPT_AMBIGUOUS_STOP)) {
        sim_shut_down(server);
    }
}

/* ---- owners and operators ---------------------------------------------------------------- */

static bool
is_reachable(const SimHost *host)
{
    return !host->off && !host->libvirtd_down;
}

/* While its host shuts down, a stop looks like the host's, and during a restart like the engine's.
 */
static bool
may_be_stopped(const SimServer *server)
{
    return is_reachable(server->host) && server->copies != 0 && server->migrating_to == NULL &&
           !sim_exempt_if(server->lost_with != NULL ||
                              (server->hangs && is_being_restarted(server, true)),
                          SIM_EXEMPT_AMBIGUOUS_STOP);
}

void
stop_guest(SimServer *server)
{
    if (may_be_stopped(server)) {
        server->unseen_us = sim_now_us();
        sim_guest_stop(server);
    }
}

void
owner_stops(SimServer *server)
{
    (cloud.is_libvirt ? stop_guest : sim_stop)(server);
}

/* While its monitor is dead, and libvirtd forgets the reason before the monitor is back. */
void
server_ends_unseen(SimServer *server)
{
    SimHost *host = server->host;

    if (!sim_has_runs() || host->monitor_dead || host->libvirtd_down || host->off) {
        return;
    }
    sim_log("the monitor of %s dies", host->name);
    host->monitor_dead = true;
    (chance(0.5) ? crash : cloud.is_libvirt ? stop_guest : guest_powers_off)(server);
    libvirtd_restarts(host);
    sim_forget_ends(host);
    sim_log("the monitor of %s runs again", host->name);
    host->monitor_dead = false;
    if (chance(0.5)) {
        sim_start_event(SIM_HOST_FAULT, host, seconds(60));
    }
}

/* No monitor posts a notification of that. */
void
owner_saves(SimServer *server)
{
    if (may_be_stopped(server) && sim_is_right(server) && server->storage_failed_on == NULL) {
        server->unseen_us = sim_now_us();
        sim_guest_save(server);
    }
}

/* Nobody starts a server by hand that an engine has just been asked to start. */
static bool
may_start_by_hand(const SimServer *server)
{
    return server->copies == 0 && server->wish != SIM_WISH_DELETED &&
           !sim_exempt_if(server->requested_us != 0 &&
                              sim_now_us() - server->requested_us <= SIM_RACE_US,
                          SIM_EXEMPT_RACE_WITH_OPERATOR);
}

static void
start_guest_on(SimServer *server, SimHost *host)
{
    if (is_reachable(host) && may_start_by_hand(server) &&
        !sim_exempt_if(is_being_restarted(server, true), SIM_EXEMPT_AMBIGUOUS_STOP) &&
        server->storage_failed_on != host && host->holds_us[SIM_HOLD_REMOVED] == 0 &&
        sim_guest_start_on(server, host)) {
        server->by_hand_us = server->unseen_us = sim_now_us();
    }
}

void
owner_starts(SimServer *server)
{
    if (!cloud.is_libvirt) {
        sim_start_server(server);
    } else if (server->vm_state == MSK_VM_STOPPED) {
        start_guest_on(server, server->host);
    }
}

/* Without Nova it is destroyed, and undefined at once or a while later. */
void
owner_deletes(SimServer *server)
{
    if (!cloud.is_libvirt) {
        sim_delete(server);
        return;
    }
    stop_guest(server);
    sim_sleep(chance(0.5) ? 0 : seconds(20));
    if (is_reachable(server->host) && server->wish == SIM_WISH_OFF) {
        server->unseen_us = sim_now_us();
        sim_guest_vanish(server);
    }
}

static void
migrate_anywhere(SimServer *server)
{
    SimHost *target = other_host();

    if (target->holds_us[SIM_HOLD_REMOVED] != 0) {
        return;
    }
    if (!cloud.is_libvirt) {
        sim_migrate(server, target);
    } else if (is_reachable(server->host) && is_reachable(target) && server->copies != 0 &&
               !sim_exempt_if(server->storage_failed_on != NULL,
                              SIM_EXEMPT_MIGRATION_AFTER_IO_ERROR) &&
               sim_is_right(server)) {
        server->unseen_us = target->segment != server->host->segment ||
                                    (target == site.engine_host && !site.has_control_host)
                                ? sim_now_us()
                                : server->unseen_us;
        sim_guest_migrate(server, target, chance(0.5));
    }
}

static void
operate(SimServer *server)
{
    static void (*const operations[])(SimServer *server) = {
        sim_start_server, sim_stop,     sim_reboot,       sim_rebuild,
        sim_resize,       sim_snapshot, migrate_anywhere, migrate_anywhere};

    operations[g_rand_int_range(dice, 0, G_N_ELEMENTS(operations))](server);
}

void
owner_operates(SimServer *server)
{
    operate(server);
}

/* A crash just before, during or just after an operation on the server: too rare by chance. */
void
server_crashes_around_operation(SimServer *server)
{
    bool is_first = chance(0.3);

    if (sim_add_event(0.3, NULL)) {
        sim_start_fault(libvirtd_restarts, server->host);
    }
    if (is_first) {
        crash(server);
        sim_sleep(seconds(1));
    }
    operate(server);
    if (!is_first) {
        sim_sleep(seconds(3));
        crash(server);
    }
    if (sim_add_event(0.2, server)) {
        sim_sleep(seconds(90));
        sim_shut_down(server);
    }
}

/* Either host may die during it, or just afterwards. */
void
operator_migrates(SimServer *server)
{
    migrate_anywhere(server);
    if (server->migrating_to != NULL && chance(0.5)) {
        int64_t after_us = seconds(4);

        sim_start_event(SIM_HOST_FAULT, chance(0.5) ? server->host : server->migrating_to,
                        after_us);
    }
}

/* Of a server that is down. Nova wants its host to be down as well. */
void
operator_evacuates(SimServer *server)
{
    if (server->wish != SIM_WISH_ON || !may_start_by_hand(server)) {
        return;
    }
    if (cloud.is_libvirt) {
        start_guest_on(server, other_host());
    } else if (server->host->off && !sim_is_up(server->host) && !server->locked &&
               server->task_state == NULL && !server->evacuating &&
               server->vm_state != MSK_VM_STOPPED && server->policy == MSK_GROUP_SOFT) {
        server->by_hand_us = sim_now_us();
        sim_evacuate(server);
    }
}
