/* SPDX-License-Identifier: Apache-2.0 */

/*
 * Random histories of plain KVM hosts, as test-histories.c has them for Nova: hosts die, reboot and
 * shut down, the site loses power, owners stop, start and migrate their servers, and storage fails.
 *
 * --seed=<n> runs one of them and shows its log; --histories=<n> runs so many, from that one on.
 */

#include "histories.h"
#include "simulated_libvirt.h"
#include "simulated_monitor.h"
#include "simulation.h"

#define N_HISTORIES   15u
#define MAX_SETTLE_US (INT64_C(3) * 3600 * SECOND)
#define READ_US       (20 * SECOND) /* after this, an engine has read what an owner did */

static int64_t changed_us; /* when an owner last started or stopped a server */
static bool is_busy[SIM_MAX_HOSTS];

static bool
is_in_service(const SimHost *host)
{
    g_autoptr(MskHostRecord) status = sim_host_status(host->name);

    return status->state == MSK_HOST_IN_SERVICE && !host->off && !is_busy[host - cloud.hosts];
}

/* Owners wait until all hosts are back: libvirt would let them start a server twice. */
static bool
is_site_calm(void)
{
    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        if (!is_in_service(&cloud.hosts[i])) {
            return false;
        }
    }
    return true;
}

/* ---- hosts ------------------------------------------------------------------------------- */

static void
go_down(SimHost *host, bool is_orderly, bool is_reported)
{
    while (sim_now_us() < changed_us + READ_US) {
        sim_sleep(SECOND);
    }
    if (!is_in_service(host)) {
        return;
    }
    is_busy[host - cloud.hosts] = true;
    (is_orderly ? sim_host_shut_down : sim_power_off)(host);
    if (is_reported) {
        sim_sleep(seconds(10));
        g_free(sim_report_host(host, true, sim_now_us()));
    }
    sim_sleep(60 * SECOND + seconds(chance(0.8) ? 200 : 2400));
    sim_libvirt_boot(host);
    sim_sleep(120 * SECOND);
    is_busy[host - cloud.hosts] = false;
}

static void
host_fails(G_GNUC_UNUSED void *data)
{
    bool is_orderly = cloud.has_monitors && chance(0.3);

    go_down(chance(0.5) ? any_server()->host : any_host(), is_orderly, chance(0.6));
}

static void
lose_power(void *data)
{
    go_down(data, false, false);
}

static void
site_loses_power(G_GNUC_UNUSED void *data)
{
    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        (void) msk_task_start("power cut", lose_power, &cloud.hosts[i]);
    }
}

/* ---- servers ----------------------------------------------------------------------------- */

static void
owner_stops_or_starts(G_GNUC_UNUSED void *data)
{
    SimServer *server = any_server();

    if (is_site_calm() && sim_is_right(server) && server->storage_failed_on == NULL) {
        changed_us = sim_now_us();
        (server->wish == SIM_WISH_ON ? sim_guest_stop : sim_guest_start)(server);
    }
}

/* Either host may die during it, or just afterwards. */
static void
owner_migrates(G_GNUC_UNUSED void *data)
{
    SimServer *server = any_server();
    SimHost *ends[] = {server->host, any_host()};

    if (is_site_calm() && sim_now_us() > changed_us + READ_US &&
        server->storage_failed_on == NULL) {
        sim_guest_migrate(server, ends[1], chance(0.5));
        sim_sleep(seconds(4));
        if (chance(0.7)) {
            go_down(ends[chance(0.5) ? 0 : 1], false, true);
        } else {
            changed_us = sim_now_us();
        }
    }
}

static void
storage_fails(G_GNUC_UNUSED void *data)
{
    SimServer *server = any_server();

    if (is_site_calm() && server->wish == SIM_WISH_ON && sim_is_right(server) &&
        server->migrating_to == NULL && server->storage_failed_on == NULL &&
        sim_storage_fail(server, chance(0.5))) {
        sim_sleep(10 * SECOND + seconds(250));
        sim_storage_restore(server);
    }
}

static void (*const deeds[])(void *data) = {
    host_fails,     host_fails,     site_loses_power, owner_stops_or_starts,
    owner_migrates, owner_migrates, storage_fails,
};

/* ---- a history --------------------------------------------------------------------------- */

static void
set_up(void)
{
    cloud.is_libvirt = true;
    cloud.call_us = SECOND / 1000;
    cloud.has_monitors = chance(0.5);
    sim_set("host_failure.auto_return=true");
    sim_set("host_failure.auto_return_after=30");
    sim_set("host_failure.auto_return_max_failures=99");
    for (int i = g_rand_int_range(dice, 3, 5); i > 0; i--) {
        g_autofree char *name = g_strdup_printf("host%d", i);

        (void) sim_add_host(name);
    }
    for (int i = g_rand_int_range(dice, 1, 6); i > 0; i--) {
        g_autofree char *uuid = g_strdup_printf("server%d", i);
        SimServer *server =
            sim_add_server(uuid, any_host(), chance(0.2) ? MSK_VM_STOPPED : MSK_VM_ACTIVE);

        if (chance(0.3)) {
            sim_guest_set_autostart(server);
        }
    }
    sim_begin("auto");
    for (int i = g_rand_int_range(dice, 1, 3); i > 0; i--) {
        sim_start_engine(seconds(10));
    }
}

static void
simulate(void)
{
    set_up();
    sim_sleep(READ_US);
    for (int i = g_rand_int_range(dice, 1, 8); i > 0; i--) {
        (void) msk_task_start("deed", deeds[g_rand_int_range(dice, 0, G_N_ELEMENTS(deeds))], NULL);
        sim_sleep(chance(0.4) ? seconds(3) : seconds(300));
    }
    sim_sleep(300 * SECOND);
    while (!check_settled(sim_now_us() > MAX_SETTLE_US)) {
        sim_sleep(10 * SECOND);
    }
}

int
main(int argc, char **argv)
{
    return sim_run_histories(argc, argv, N_HISTORIES, simulate);
}
