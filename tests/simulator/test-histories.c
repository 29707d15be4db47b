/* SPDX-License-Identifier: Apache-2.0 */

/*
 * Random histories that try to break the properties of properties.c: servers and hosts fail, owners
 * and operators do what they like, reports come late, twice or from the wrong host, engines crash,
 * calls get lost, and no two clocks agree. Then all that can be repaired is, and everything has to
 * come to a good end.
 *
 * --seed=<n> runs one of them and shows its log; --histories=<n> runs so many, from that one on.
 */

#include "histories.h"
#include "simulated_monitor.h"
#include "simulation.h"

#define N_HISTORIES   40u
#define MAX_CLOCK_US  (30 * SECOND) /* two of them differ by up to a minute */
#define MAX_SETTLE_US (INT64_C(6) * 3600 * SECOND)

/* ---- reports ----------------------------------------------------------------------------- */

typedef struct {
    SimServer *server; /* (nullable) */
    const SimHost *host;
    SimIncident incident;
    unsigned life; /* of the server */
    bool fenced;   /* of a host: it was seen to be off then */
    int64_t happened_us;
    int64_t delay_us;
} Report;

static bool
is_down(const Report *report)
{
    const SimServer *server = report->server;

    if (server == NULL) {
        return report->host->off;
    }
    return server->host == report->host && !report->host->off && server->life == report->life &&
           !server->powered_itself_off &&
           ((report->incident == SIM_HANGS && server->hangs) ||
            (server->copies == 0 && server->vm_state != MSK_VM_DELETED));
}

static char *
post(const Report *report)
{
    return report->server != NULL
               ? sim_report_server(report->server, report->host, report->incident,
                                   report->happened_us)
               : sim_report_host(report->host, report->fenced, report->happened_us);
}

/* What the API refuses is reported anew for as long as the server or host is down. */
static void
send_report(void *data)
{
    g_autofree Report *report = data;

    sim_sleep(report->delay_us);
    while (report->server != NULL && report->host->off) {
        sim_sleep(SECOND); /* its monitor is on that host */
    }
    g_autofree char *uuid = post(report);

    for (int64_t pause_us = SECOND; uuid == NULL && is_down(report);
         pause_us = MIN(2 * pause_us, 30 * SECOND)) {
        sim_sleep(pause_us);
        report->happened_us = sim_now_us();
        uuid = is_down(report) ? post(report) : NULL;
    }
    SimServer *server = report->server;

    /* No monitor reports a domain that has left its host. */
    if (uuid == NULL && server != NULL && server->host != report->host && server->copies == 0 &&
        server->life == report->life && server->wish == SIM_WISH_ON) {
        server->wish = SIM_WISH_OTHER;
    }
}

static void
report_soon(SimServer *server, const SimHost *host, SimIncident incident)
{
    unsigned n = chance(0.2) ? 2 : 1;

    for (unsigned i = 0; i < n; i++) {
        Report report = {.server = server,
                         .host = host,
                         .incident = incident,
                         .life = server != NULL ? server->life : 0,
                         .fenced = chance(0.5),
                         .happened_us = sim_now_us(),
                         .delay_us = chance(0.7) ? seconds(1) : seconds(600)};

        (void) msk_task_start("report", send_report, g_memdup2(&report, sizeof report));
    }
}

/* ---- what can happen --------------------------------------------------------------------- */

static void
crash(SimServer *server)
{
    if (server->copies != 0) {
        sim_crash(server);
        report_soon(server, server->host, SIM_IS_DOWN);
    }
}

static void
server_crashes(G_GNUC_UNUSED void *data)
{
    crash(any_server());
}

static void
server_hangs(G_GNUC_UNUSED void *data)
{
    SimServer *server = any_server();

    if (sim_runs_where_shown(server) && server->vm_state == MSK_VM_ACTIVE) {
        sim_halt(server);
        report_soon(server, server->host, SIM_HANGS);
    }
}

/* The QEMU that a migration has left or was about to reach tells of its end. */
static void
wrong_host_reports(G_GNUC_UNUSED void *data)
{
    SimServer *server = any_server();
    const SimHost *host = any_host();

    if (host != server->host && host != server->migrating_to && !host->off) {
        g_free(sim_report_server(server, host, SIM_IS_DOWN, sim_now_us()));
    }
}

/* Nobody can tell then whether they had died, or were shut down by their guests. */
static void
forget_unreported(const SimHost *host)
{
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        SimServer *server = &cloud.servers[i];

        bool is_unreported = server->wish == SIM_WISH_ON && server->reported_life != server->life;

        if ((server->host == host || server->crashed_on == host) && server->copies == 0 &&
            (is_unreported || server->powered_itself_off)) {
            server->wish = SIM_WISH_OTHER;
        }
    }
}

static void
host_dies(G_GNUC_UNUSED void *data)
{
    SimHost *host = any_host();
    unsigned n_off = 0;

    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        n_off += cloud.hosts[i].off ? 1 : 0;
    }
    g_autoptr(MskHost) row = sim_host_row(host->name);

    if (n_off == 0 && !row->on_maintenance) {
        forget_unreported(host);
        host->doubted = true; /* it may be started again before it is evacuated */
        sim_power_off(host);
        report_soon(NULL, host, SIM_IS_DOWN);
    }
}

/* Before a host monitor has reported it. */
static void
reboot(void *data)
{
    SimHost *host = data;
    g_autoptr(MskHost) row = sim_host_row(host->name);

    if (!host->off && !host->doubted && !host->compute_dead && !row->on_maintenance) {
        forget_unreported(host);
        sim_power_off(host);
        sim_sleep(30 * SECOND + seconds(600));
        if (host->off) {
            sim_power_on(host);
        }
    }
}

static void
host_reboots(G_GNUC_UNUSED void *data)
{
    if (cloud.has_monitors) {
        reboot(any_server()->host);
    }
}

static bool
is_any_recovery_open(void)
{
    g_autoptr(GPtrArray) all = sim_notifications();

    for (unsigned i = 0; i < all->len; i++) {
        MskNotificationStatus status =
            ((const MskNotification *) g_ptr_array_index(all, i))->status;

        if (status != MSK_NOTIFICATION_FINISHED && status != MSK_NOTIFICATION_IGNORED) {
            return true;
        }
    }
    return false;
}

static void
host_is_rebooted(G_GNUC_UNUSED void *data)
{
    SimHost *host = any_server()->host;
    g_autoptr(MskHost) row = sim_host_row(host->name);

    if (cloud.has_monitors && !host->off && !host->doubted && !host->compute_dead &&
        !row->on_maintenance && !is_any_recovery_open()) {
        forget_unreported(host);
        sim_host_shut_down(host);
        sim_sleep(30 * SECOND + seconds(600));
        if (host->off) {
            sim_power_on(host);
        }
    }
}

static void
site_loses_power(G_GNUC_UNUSED void *data)
{
    for (unsigned i = 0; cloud.has_monitors && i < cloud.n_hosts; i++) {
        (void) msk_task_start("reboot", reboot, &cloud.hosts[i]);
    }
}

/* A recovery that has begun before goes on. */
static void
storage_fails(G_GNUC_UNUSED void *data)
{
    SimServer *server = any_server();

    if (!is_any_recovery_open() && server->wish == SIM_WISH_ON && sim_is_right(server) &&
        server->vm_state == MSK_VM_ACTIVE && server->storage_failed_on == NULL &&
        sim_storage_fail(server, chance(0.5))) {
        sim_sleep(10 * SECOND + seconds(250));
        sim_storage_restore(server);
    }
}

/* People start dead hosts again, sooner or later. */
static void
start_hosts(G_GNUC_UNUSED void *data)
{
    for (;;) {
        SimHost *host = any_host();

        sim_sleep(seconds(200));
        if (host->off) {
            sim_sleep(30 * SECOND); /* none boots faster */
            sim_power_on(host);
        }
    }
}

static void
healthy_host_is_reported(G_GNUC_UNUSED void *data)
{
    SimHost *host = any_host();

    if (!host->off && !host->compute_dead && host->beat_us >= host->restarted_us) {
        host->doubted = true;
        g_free(sim_report_host(host, false, sim_now_us()));
    }
}

static void
compute_restarts(void *data)
{
    SimHost *host = data;

    sim_sleep(seconds(300));
    host->compute_dead = false;
    host->restarted_us = sim_now_us();
}

/* A living host that was reported would be taken for dead then, and nothing could tell. */
static void
compute_dies(G_GNUC_UNUSED void *data)
{
    SimHost *host = any_host();

    if (!host->off && !host->doubted) {
        host->compute_dead = true;
        sim_log("nova-compute of %s dies", host->name);
        g_free(sim_report_process(host, "nova-compute", sim_now_us()));
        (void) msk_task_start("restart", compute_restarts, host);
    }
}

static void
restart_libvirtd(void *data)
{
    SimHost *host = data;

    if (!host->libvirtd_down) {
        sim_log("libvirtd of %s is down", host->name);
        host->libvirtd_down = true;
        sim_sleep(seconds(20));
        host->libvirtd_down = false;
        sim_log("libvirtd of %s is up", host->name);
    }
}

static void
libvirtd_restarts(G_GNUC_UNUSED void *data)
{
    restart_libvirtd(any_server()->host);
}

static void
bus_fails(G_GNUC_UNUSED void *data)
{
    int64_t duration_us = seconds(200);

    sim_log("RabbitMQ is away for %" G_GINT64_FORMAT " s", duration_us / SECOND);
    cloud.bus_down = true;
    sim_sleep(duration_us);
    cloud.bus_down = false;
}

static void
nova_fails(G_GNUC_UNUSED void *data)
{
    sim_log("Nova's API is away");
    cloud.away = true;
    sim_sleep(chance(0.8) ? seconds(100) : seconds(4000));
    cloud.away = false;
    sim_log("Nova's API is back");
}

static void
cell_fails(G_GNUC_UNUSED void *data)
{
    sim_log("Nova cannot reach the database of a cell");
    cloud.cell_silent = true;
    sim_sleep(seconds(200));
    cloud.cell_silent = false;
    sim_log("Nova reaches the database of the cell again");
}

static void
database_fails(G_GNUC_UNUSED void *data)
{
    sim_log("the database is away");
    trouble.database_away = true;
    sim_sleep(seconds(60));
    trouble.database_away = false;
    sim_log("the database is back");
}

static void
hosts_are_full(G_GNUC_UNUSED void *data)
{
    sim_log("no host has room");
    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        cloud.hosts[i].full = true;
    }
    sim_sleep(seconds(250));
    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        cloud.hosts[i].full = false;
    }
    sim_log("the hosts have room again");
}

static void
guest_powers_off(G_GNUC_UNUSED void *data)
{
    sim_shut_down(any_server());
}

static void
owner_takes_snapshot(G_GNUC_UNUSED void *data)
{
    sim_snapshot(any_server());
}

static void
owner_stops(G_GNUC_UNUSED void *data)
{
    sim_stop(any_server());
}

static void
owner_starts(G_GNUC_UNUSED void *data)
{
    sim_start_server(any_server());
}

static void
owner_deletes(G_GNUC_UNUSED void *data)
{
    if (chance(0.3)) {
        sim_delete(any_server());
    }
}

static void
owner_rebuilds(G_GNUC_UNUSED void *data)
{
    sim_rebuild(any_server());
}

static void
owner_reboots(G_GNUC_UNUSED void *data)
{
    sim_reboot(any_server());
}

static void
owner_resizes(G_GNUC_UNUSED void *data)
{
    sim_resize(any_server());
}

static void
migrate_anywhere(SimServer *server)
{
    sim_migrate(server, any_host());
}

static void
operator_migrates(G_GNUC_UNUSED void *data)
{
    migrate_anywhere(any_server());
}

/* ---- the commands of masakari-manage ----------------------------------------------------- */

static SimHost *
dead_or_any_host(void)
{
    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        if (cloud.hosts[i].off && chance(0.8)) {
            return &cloud.hosts[i];
        }
    }
    return any_host();
}

static void
operator_confirms_off(G_GNUC_UNUSED void *data)
{
    SimHost *host = dead_or_any_host();

    if (host->off) {
        (void) sim_confirm_off(host);
    }
}

static void
operator_releases(G_GNUC_UNUSED void *data)
{
    (void) sim_release(dead_or_any_host());
}

static void
operator_returns(G_GNUC_UNUSED void *data)
{
    SimHost *host = dead_or_any_host();

    sim_sleep(seconds(200));
    (void) sim_return(host);
}

static void
operator_pauses(G_GNUC_UNUSED void *data)
{
    bool ends_by_itself = chance(0.5);

    sim_pause(ends_by_itself ? SECOND + seconds(250) : 0);
    if (!ends_by_itself) {
        sim_sleep(seconds(250));
        sim_resume();
    }
}

/* ---- all that can happen ----------------------------------------------------------------- */

/* A crash just before, during or just after an operation on the server: too rare by chance. */
static void
server_crashes_around_operation(G_GNUC_UNUSED void *data)
{
    static void (*const operations[])(SimServer * server) = {
        sim_start_server, sim_stop,     sim_reboot,       sim_rebuild,
        sim_resize,       sim_snapshot, migrate_anywhere, migrate_anywhere};
    SimServer *server = any_server();
    bool is_first = chance(0.3);

    if (chance(0.3)) {
        (void) msk_task_start("libvirtd", restart_libvirtd, server->host);
    }
    if (is_first) {
        crash(server);
        sim_sleep(seconds(1));
    }
    operations[g_rand_int_range(dice, 0, G_N_ELEMENTS(operations))](server);
    if (!is_first) {
        sim_sleep(seconds(3));
        crash(server);
    }
    if (chance(0.2)) {
        sim_sleep(seconds(90));
        sim_shut_down(server);
    }
}

static void (*const deeds[])(void *data) = {
    server_crashes,
    server_crashes,
    server_hangs,
    wrong_host_reports,
    host_dies,
    host_dies,
    compute_dies,
    healthy_host_is_reported,
    bus_fails,
    nova_fails,
    database_fails,
    owner_stops,
    cell_fails,
    owner_starts,
    owner_starts,
    owner_deletes,
    owner_rebuilds,
    owner_resizes,
    operator_migrates,
    operator_migrates,
    owner_reboots,
    hosts_are_full,
    libvirtd_restarts,
    guest_powers_off,
    owner_takes_snapshot,
    operator_confirms_off,
    operator_releases,
    operator_returns,
    operator_pauses,
    host_dies,
    host_reboots,
    host_reboots,
    host_is_rebooted,
    site_loses_power,
    storage_fails,
    storage_fails,
    server_crashes_around_operation,
    server_crashes_around_operation,
    server_crashes_around_operation,
};

/* ---- a history --------------------------------------------------------------------------- */

static void
set_up(void)
{
    SimMachine *machines[] = {sim_machine(), &nova, &database};
    int n_hosts = g_rand_int_range(dice, 3, 6);
    int n_servers = g_rand_int_range(dice, 1, 8);

    for (size_t i = 0; i < G_N_ELEMENTS(machines); i++) {
        machines[i]->clock_us = seconds(60) - MAX_CLOCK_US;
    }
    for (int i = 0; i < n_hosts; i++) {
        g_autofree char *name = g_strdup_printf("host%d", i);

        (void) sim_add_host(name);
    }
    for (int i = 0; i < n_servers; i++) {
        g_autofree char *uuid = g_strdup_printf("server%d", i);
        SimServer *server = sim_add_server(uuid, any_host(), MSK_VM_ACTIVE);

        if (chance(0.2)) {
            sim_stop(server);
        }
        server->n_failed_launches = chance(0.15) ? 1 : 0;
        server->priority = g_strdup_printf("%d", g_rand_int_range(dice, 0, 3));
        if (i == 1 && server->host != cloud.servers[0].host) {
            server->policy = cloud.servers[0].policy = MSK_GROUP_ANTI_AFFINITY;
        }
    }
    cloud.migration_errs = chance(0.5);
    cloud.has_monitors = chance(0.8);
    if (chance(0.3)) {
        SimHost *spare = sim_add_host("spare");

        spare->reserved = spare->disabled = true;
        sim_begin(chance(0.5) ? "auto_priority" : "rh_priority");
    } else {
        sim_begin("auto");
    }
    for (int i = g_rand_int_range(dice, 1, 4); i > 0; i--) {
        sim_start_engine(seconds(60) - MAX_CLOCK_US);
    }
}

/* Dead hosts stay dead, or are started again. */
static void
repair(void)
{
    do {
        sim_sleep(300 * SECOND);
    } while (cloud.away); /* no other outage takes longer */
    sim_log("from now on nothing fails any more");
    trouble.random = NULL;
    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        cloud.hosts[i].compute_dead = false;
    }
}

static void
simulate(void)
{
    sim_set("host_failure.auto_return=true");
    sim_set("host_failure.auto_return_max_failures=99");
    set_up();
    (void) msk_task_start("operator", start_hosts, NULL);
    sim_sleep(seconds(60));
    trouble.random = g_rand_new_with_seed(g_rand_int(dice));
    trouble.chance = chance(0.5) ? 0.0 : 0.02;
    for (int i = g_rand_int_range(dice, 1, 16); i > 0; i--) {
        (void) msk_task_start("deed", deeds[g_rand_int_range(dice, 0, G_N_ELEMENTS(deeds))], NULL);
        sim_sleep(chance(0.5) ? seconds(3) : seconds(100));
    }
    repair();
    while (!check_settled(sim_now_us() > MAX_SETTLE_US)) {
        sim_sleep(10 * SECOND);
    }
}

int
main(int argc, char **argv)
{
    return sim_run_histories(argc, argv, N_HISTORIES, simulate);
}
