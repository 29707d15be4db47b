/* SPDX-License-Identifier: Apache-2.0 */
#include "events.h"

#include "simulated_storage.h"
#include "simulated_programs.h"
#include "simulation.h"

GRand *dice;
SimSite site = {.has_control_host = true};

static unsigned n_events; /* that have not ended */
static bool are_events_over;

/* ---- dice -------------------------------------------------------------------------------- */

int64_t
seconds(int most)
{
    return g_rand_int_range(dice, 0, most * 1000) * SECOND / 1000;
}

bool
chance(double of)
{
    return g_rand_double(dice) < of;
}

SimServer *
any_server(void)
{
    return &cloud.servers[chance(site.keeps_second_grade ? 0.8 : 0.4)
                              ? 0
                              : g_rand_int_range(dice, 0, (int) cloud.n_servers)];
}

SimHost *
other_host(void)
{
    return &cloud.hosts[g_rand_int_range(dice, 0, (int) cloud.n_hosts)];
}

SimHost *
any_host(void)
{
    return chance(site.keeps_second_grade ? 0.85 : 0.7) ? any_server()->host : other_host();
}

/* One of @host, or one that went down with it, if there is any. */
static SimServer *
server_of(const SimHost *host)
{
    SimServer *server = any_server();

    for (unsigned i = 0; i < 8 && server->host != host && server->lost_with != host; i++) {
        server = any_server();
    }
    return server;
}

int64_t
report_delay(void)
{
    return site.has_late_reports && chance(0.5) ? seconds(200) : 0;
}

/* ---- what lasts for a whole history ------------------------------------------------------ */

static void
add_fence_devices([[maybe_unused]] SimHost *host)
{
    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        if (chance(0.9)) {
            sim_add_fence_device(&cloud.hosts[i], 0);
        }
    }
}

static void
run_engine_on(SimHost *host)
{
    site.engine_host = host;
    site.has_control_host = chance(0.4);
}

static void
fence_on_storage_loss([[maybe_unused]] SimHost *host)
{
    sim_set("host_failure.fence_on_storage_loss=true");
}

/* A Python API takes no storage reports. */
static void
lose_storage(SimHost *host)
{
    static const char *const findings[] = {"hung", "hung", "failed", "unknown", "full", "silent"};
    const char *health = findings[g_rand_int_range(dice, 0, G_N_ELEMENTS(findings))];
    bool is_common = chance(0.3);

    for (unsigned turn = 0; turn < 2 && !cloud.has_python_api; turn++) {
        for (unsigned i = 0; i < cloud.n_hosts; i++) {
            if (is_common || &cloud.hosts[i] == host) {
                sim_probe_finds(&cloud.hosts[i], turn == 0 ? health : "ok");
                sim_sleep(seconds(8));
            }
        }
        sim_sleep(turn == 0 ? seconds(600) : 0);
    }
}

static void
use_python_api([[maybe_unused]] SimHost *host)
{
    cloud.has_python_api = true;
}

/* No two clocks are more than 5 s apart. That of a host is relative to the site's. */
static void
skew_clocks_slightly([[maybe_unused]] SimHost *host)
{
    database.clock_us = seconds(5) - 5 * SECOND / 2;
    nova.clock_us = seconds(5) - 5 * SECOND / 2;
    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        cloud.hosts[i].clock_us = seconds(5) - 5 * SECOND / 2;
    }
}

static void
skew_clocks([[maybe_unused]] SimHost *host)
{
    site.has_clock_skew = true;
    sim_machine()->clock_us = seconds(30) - 15 * SECOND;
    database.clock_us = seconds(30) - 15 * SECOND;
    nova.clock_us = seconds(60) - 30 * SECOND;
    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        cloud.hosts[i].clock_us = seconds(30) - 15 * SECOND;
    }
}

static void
slow_down_moves([[maybe_unused]] SimHost *host)
{
    cloud.evacuation_us = 4 * SECOND + seconds(30);
    sim_set("DEFAULT.host_failure_recovery_threads=1");
}

static void
move_back([[maybe_unused]] SimHost *host)
{
    sim_set("host_failure.auto_move_back=true");
}

static void
return_hosts([[maybe_unused]] SimHost *host)
{
    site.has_auto_return = true;
    sim_set("host_failure.auto_return=true");
    sim_set("host_failure.auto_return_after=30");
    sim_set("host_failure.auto_return_max_failures=99");
}

static void
keep_hosts_off([[maybe_unused]] SimHost *host)
{
    sim_set("host_failure.auto_power_on=false");
}

static void
spare_silent_hosts([[maybe_unused]] SimHost *host)
{
    sim_set("host_failure.fence_silent_hosts=false");
}

static void
require_no_proof([[maybe_unused]] SimHost *host)
{
    sim_set("host_failure.require_proof=false");
}

static void
release_storms_by_hand([[maybe_unused]] SimHost *host)
{
    site.storm_needs_release = true;
    sim_set("host_failure.storm_needs_release=true");
}

/* So that attempts and migrations end by their time limits. */
static void
shorten_timeouts([[maybe_unused]] SimHost *host)
{
    sim_set("host_failure.hold_timeout=60");
    sim_set("planned_work.migration_timeout=200");
}

static void
fail_launches([[maybe_unused]] SimHost *host)
{
    SimServer *server = any_server();

    if (sim_add_event(1.0, server)) {
        server->n_failed_launches = 1;
    }
}

/* What earlier months have left in Nova. None of it counts as an event. */
static void
add_leftovers([[maybe_unused]] SimHost *host)
{
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        SimServer *server = &cloud.servers[i];
        SimHost *source = other_host();
        SimHost *target = other_host();

        if (source != server->host && chance(0.5)) {
            bool was_lost = target != source && target != server->host;

            sim_leave_old_evacuation(server, source, was_lost ? target : NULL);
        }
        if (server->wish == SIM_WISH_ON && target != server->host && chance(0.4)) {
            sim_leave_old_migration(server, target);
        }
        if (server->wish == SIM_WISH_ON && chance(0.3)) {
            sim_lose_stop(server);
        }
        sim_age_actions(server);
    }
}

static void
give_start_orders([[maybe_unused]] SimHost *host)
{
    while (cloud.n_servers < 7) {
        g_autofree char *uuid = g_strdup_printf("server%u", cloud.n_servers);

        (void) sim_add_server(uuid, any_server()->host, MSK_VM_ACTIVE);
    }
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        SimServer *server = &cloud.servers[i];

        server->project = !cloud.is_libvirt && chance(0.4) ? 1 : 0;
        server->start_order = (unsigned) g_rand_int_range(dice, 0, 4);
        server->start_delay_s = chance(0.5) ? (unsigned) g_rand_int_range(dice, 0, 240) : 0;
    }
}

static void
keep_one_conductor([[maybe_unused]] SimHost *host)
{
    cloud.n_conductors = 1;
}

static void
add_hooks([[maybe_unused]] SimHost *host)
{
    static const char *const flows[] = {"host_auto", "host_rh"};
    static const char *const names[] = {"page", "detach", "ledger"};

    for (size_t i = 0; i < G_N_ELEMENTS(flows); i++) {
        g_autofree char *option = g_strdup_printf(
            "taskflow_driver_recovery_flows.%s_failure_recovery_tasks=pre: ['exec:page', "
            "'exec:detach', 'disable_compute_service_task'], main: "
            "['prepare_HA_enabled_instances_task', 'evacuate_instances_task'], post: "
            "['exec:ledger']",
            flows[i]);

        sim_set(option);
    }
    for (size_t i = 0; i < G_N_ELEMENTS(names); i++) {
        int64_t takes_us = seconds(chance(0.3) ? 40 : 2);

        sim_add_program(names[i], takes_us, chance(0.2) ? 2 : 0, true, false);
    }
}

/* ---- the table --------------------------------------------------------------------------- */

typedef enum { NOVA = 1 << 0, KVM = 1 << 1, BOTH = NOVA | KVM } Backends;

typedef struct {
    const char *name;
    Backends backends;
    void (*func)(SimHost *host); /* (nullable) */
    unsigned weight;             /* of an event: how often it happens */
    SimTrait traits;
    unsigned percent;                     /* of the others: in how many histories they apply */
    bool *flag;                           /* (nullable) that they set */
    void (*of_server)(SimServer *server); /* (nullable) in place of func */
    unsigned n_more;                      /* events that it consists of, beside the first */
    bool is_third;                        /* the second grade does not cover it */
    bool is_apart; /* "all" leaves it out, as other kinds can justify what its property forbids */
} Kind;

static const Kind kinds[] = {
    {"fence-devices", BOTH, add_fence_devices, .percent = 80},
    {"cluster-fences", BOTH, .percent = 50, .flag = &site.cluster_fences},
    {"late-reports", BOTH, .percent = 40, .flag = &site.has_late_reports, .is_third = true},
    {"duplicate-reports", BOTH, .percent = 30, .flag = &site.has_duplicate_reports},
    {"unconfirmed-reports", BOTH, .percent = 15, .flag = &site.has_unconfirmed_reports},
    {"storm-needs-release", BOTH, release_storms_by_hand, .percent = 20},
    {"auto-return", BOTH, return_hosts, .percent = 50},
    {"short-timeouts", BOTH, shorten_timeouts, .percent = 25},
    {"call-faults", BOTH, .percent = 30, .flag = &site.has_call_faults, .is_third = true},
    {"engine-on-host", BOTH, run_engine_on, .percent = 20},
    {"python-api", BOTH, use_python_api, .percent = 15},
    {"fence-on-storage-loss", BOTH, fence_on_storage_loss, .percent = 50},
    {"slight-clock-skew", BOTH, skew_clocks_slightly, .percent = 70},
    {"clock-skew", BOTH, skew_clocks, .percent = 35, .is_third = true},
    {"clock-step", BOTH, .percent = 25, .flag = &site.has_clock_steps, .is_third = true},
    {"slow-evacuations", NOVA, slow_down_moves, .percent = 30},
    {"auto-move-back", BOTH, move_back, .percent = 20},
    {"no-auto-power-on", BOTH, keep_hosts_off, .percent = 15},
    {"no-proof-required", NOVA, require_no_proof, .percent = 15},
    {"failed-launch", NOVA, fail_launches, .percent = 20},
    {"hooks", BOTH, add_hooks, .percent = 15},
    {"silent-hosts-spared", BOTH, spare_silent_hosts, .percent = 15},
    {"ceph", BOTH, add_ceph, .percent = 60},
    {"no-cluster", BOTH, leave_out_cluster, .percent = 35},
    {"mixed-up-devices", BOTH, mix_up_devices, .percent = 25, .is_third = true},
    {"leftovers", NOVA, add_leftovers, .percent = 70},
    {"one-conductor", NOVA, keep_one_conductor, .percent = 20},
    {"no-pings", BOTH, leave_out_pings, .percent = 20},
    {"some-local-disks", NOVA, give_local_disks, .percent = 25},
    {"never-pings", BOTH, leave_out_pings, .percent = 100, .is_apart = true},
    {"ping-networks", BOTH, ping_storage_network, .percent = 50, .is_apart = true},
    {"start-order", BOTH, give_start_orders, .percent = 100, .is_apart = true},
    {"order-checked", BOTH, .percent = 100, .flag = &site.checks_start_order, .is_apart = true},
    {"all-devices", BOTH, give_all_hosts_devices, .percent = 100, .is_apart = true},
    {"shifted-devices", BOTH, shift_devices, .percent = 100, .is_third = true, .is_apart = true},
    {"identified", BOTH, .percent = 50, .flag = &cloud.tells_uuids},
    {"corosync", BOTH, .percent = 100, .flag = &cloud.has_corosync, .is_apart = true},
    {"messages", BOTH, read_messages, .percent = 100},
    {"messages-followed", BOTH, follow_messages, .percent = 50, .is_apart = true},
    {"only-planned-work", BOTH, expect_planned_work, .percent = 100, .is_apart = true},
    {"local-disks", NOVA, give_local_disks, .percent = 60, .is_apart = true},
    {"unmovable-instance", NOVA, add_unmovable_server, .percent = 50, .is_apart = true},

    {"planned-reboot", BOTH, operator_reboots, .weight = 4, .is_apart = true},
    {"host-stays-off", BOTH, power_cut_leaves_host_off, .weight = 3, .is_apart = true},
    {"cable-pulled", BOTH, cable_is_pulled, .weight = 8, .is_apart = true},
    {"cords-pulled", BOTH, cords_are_pulled, .weight = 4, .is_apart = true},
    {"corosync-restarts", BOTH, corosync_restarts, .weight = 4, .is_apart = true},
    {"rack-cut-off", BOTH, rack_is_cut_off, .weight = 3, .is_apart = true},
    {"ceph-fails", BOTH, ceph_fails, .weight = 2, .is_apart = true},
    {"engine-stopped", BOTH, engine_is_stopped, .weight = 4, .is_apart = true},
    {"switch-restarts", BOTH, switch_restarts, .weight = 20, .is_apart = true},
    {"guest-freezes-hosts", BOTH, .of_server = guest_freezes_hosts, .weight = 40, .is_third = true,
     .is_apart = true},
    {"host-dies", BOTH, host_dies, .weight = 10, .traits = SIM_HOST_FAULT},
    {"host-dies-again", BOTH, host_dies_again, .weight = 3, .traits = SIM_HOST_FAULT, .n_more = 1},
    {"host-reboots", BOTH, host_reboots, .weight = 3, .traits = SIM_HOST_FAULT},
    {"host-shuts-down", BOTH, host_shuts_down, .weight = 2, .traits = SIM_HOST_FAULT},
    {"power-cut", BOTH, site_loses_power, .weight = 1},
    {"false-alarm", BOTH, false_alarm, .weight = 4, .traits = SIM_HOST_FAULT},
    {"storm", BOTH, storm, .weight = 2, .traits = SIM_HOST_FAULT, .is_third = true},
    {"compute-dies", NOVA, compute_dies, .weight = 2, .traits = SIM_REACTION},
    {"libvirtd-restarts", BOTH, libvirtd_restarts, .weight = 2, .traits = SIM_REACTION},
    {"fence-device-breaks", BOTH, fence_device_breaks, .weight = 3},

    {"monitor-dies", BOTH, monitor_dies, .weight = 4, .traits = SIM_REACTION},
    {"blind-host-monitors", BOTH, host_monitors_go_blind, .weight = 3},
    {"host-freezes", BOTH, host_freezes, .weight = 4, .traits = SIM_HOST_FAULT},
    {"api", BOTH, api_fails, .weight = 2, .traits = SIM_REACTION},
    {"crash", BOTH, .of_server = server_crashes, .weight = 4},
    {"unseen-end", BOTH, .of_server = server_ends_unseen, .weight = 2, .is_third = true},
    {"hang", BOTH, .of_server = server_hangs, .weight = 2},
    {"crash-in-operation", NOVA, .of_server = server_crashes_around_operation, .weight = 5,
     .n_more = 1},
    {"wrong-host", BOTH, wrong_host_reports, .weight = 1},
    {"storage", BOTH, .of_server = storage_fails, .weight = 4},
    {"storage-flaps", BOTH, .of_server = storage_flaps, .weight = 2, .n_more = 1},
    {"storage-loss", BOTH, lose_storage, .weight = 4},
    {"guest-powers-off", NOVA, .of_server = guest_powers_off, .weight = 2},
    {"stop", BOTH, .of_server = owner_stops, .weight = 2, .traits = SIM_REACTION},
    {"start", BOTH, .of_server = owner_starts, .weight = 3, .traits = SIM_REACTION},
    {"delete", BOTH, .of_server = owner_deletes, .weight = 1, .traits = SIM_REACTION},
    {"save", KVM, .of_server = owner_saves, .weight = 1, .traits = SIM_REACTION},
    {"operation", NOVA, .of_server = owner_operates, .weight = 4},
    {"migrate", BOTH, .of_server = operator_migrates, .weight = 4},
    {"evacuate-by-hand", BOTH, .of_server = operator_evacuates, .weight = 2,
     .traits = SIM_REACTION},

    {"confirm-off", BOTH, operator_confirms_off, .weight = 2, .traits = SIM_REACTION},
    {"release", BOTH, operator_releases, .weight = 1, .traits = SIM_REACTION},
    {"return", BOTH, operator_returns, .weight = 1, .traits = SIM_REACTION},
    {"drain", BOTH, operator_drains, .weight = 6},
    {"drain-with-choices", BOTH, operator_drains_with_choices, .weight = 4},
    {"retry", BOTH, operator_retries, .weight = 2, .traits = SIM_REACTION},
    {"cancel", BOTH, operator_cancels, .weight = 2, .traits = SIM_REACTION},
    {"purge", BOTH, operator_purges, .weight = 2, .traits = SIM_REACTION},
    {"pause", BOTH, operator_pauses, .weight = 2, .traits = SIM_REACTION},
    {"disarm", BOTH, operator_disarms, .weight = 1, .traits = SIM_REACTION},
    {"dry-run", BOTH, operator_sets_dry_run, .weight = 1, .traits = SIM_REACTION},
    {"disable-segment", BOTH, operator_disables_segment, .weight = 1, .traits = SIM_REACTION},
    {"maintenance", BOTH, operator_sets_maintenance, .weight = 3, .traits = SIM_REACTION},
    {"python-maintenance", BOTH, python_sets_maintenance, .weight = 2, .traits = SIM_REACTION},
    {"disable-service", NOVA, operator_disables_service, .weight = 3, .traits = SIM_REACTION},
    {"force-down", NOVA, operator_forces_down, .weight = 1, .traits = SIM_REACTION},
    {"rename", BOTH, operator_renames_host, .weight = 1, .traits = SIM_REACTION},
    {"remove", BOTH, operator_removes_host, .weight = 2, .traits = SIM_REACTION},

    {"packet-loss", BOTH, packets_are_lost, .weight = 1},
    {"pings-blocked", BOTH, firewall_blocks_pings, .weight = 1},
    {"engine-cut-off", BOTH, engine_is_cut_off, .weight = 1},
    {"engine-loses-link", BOTH, engine_loses_link, .weight = 1},
    {"engine-may-not-ping", BOTH, engine_may_not_ping, .weight = 1},

    {"bus", NOVA, bus_fails, .weight = 1},
    {"nova-api", NOVA, nova_fails, .weight = 1, .traits = SIM_REACTION},
    {"cell", NOVA, cell_fails, .weight = 1},
    {"database", BOTH, database_fails, .weight = 1, .traits = SIM_REACTION},
    {"call-fails", BOTH, call_fails, .weight = 4},
    {"no-room", BOTH, hosts_are_full, .weight = 2, .is_third = true},
    {"clock-step", BOTH, clock_steps, .weight = 6, .traits = SIM_REACTION, .is_third = true},

    {"give-up", BOTH, operator_gives_up, .weight = 2, .traits = SIM_REACTION},
    {"fence", BOTH, operator_fences, .weight = 2, .n_more = 1},
    {"power-on", BOTH, operator_powers_on, .weight = 2, .traits = SIM_REACTION},
    {"instance-stop", KVM, .of_server = operator_stops_instance, .weight = 3,
     .traits = SIM_REACTION},
    {"instance-start", KVM, .of_server = operator_starts_instance, .weight = 2,
     .traits = SIM_REACTION},
    {"instance-move", KVM, .of_server = operator_moves_instance, .weight = 2,
     .traits = SIM_REACTION},
};

static bool is_selected[G_N_ELEMENTS(kinds)];

static bool
applies(size_t i)
{
    return is_selected[i] && (kinds[i].backends & (cloud.is_libvirt ? KVM : NOVA)) != 0 &&
           !(kinds[i].is_third && site.keeps_second_grade);
}

bool
sim_select_kinds(const char *names)
{
    g_auto(GStrv) words = g_strsplit(names, ",", -1);

    for (char **word = words; *word != NULL; word++) {
        bool is_left_out = **word == '-';
        const char *name = *word + (is_left_out ? 1 : 0);
        bool is_known = false;

        for (size_t i = 0; i < G_N_ELEMENTS(kinds); i++) {
            if ((g_str_equal(name, "all") && !kinds[i].is_apart) ||
                g_str_equal(name, kinds[i].name)) {
                is_selected[i] = !is_left_out;
                is_known = true;
            }
        }
        if (!is_known) {
            g_printerr("'%s' is no kind of event; --list-kinds names them\n", name);
            return false;
        }
    }
    return true;
}

void
sim_print_kinds(void)
{
    for (size_t i = 0; i < G_N_ELEMENTS(kinds); i++) {
        if (applies(i) || kinds[i].is_apart) {
            g_print("%s\n", kinds[i].name);
        }
    }
}

void
sim_set_up_site(void)
{
    for (size_t i = 0; i < G_N_ELEMENTS(kinds); i++) {
        if (kinds[i].percent == 0 || !applies(i) || !chance(kinds[i].percent / 100.0)) {
            continue;
        }
        sim_log("this site has %s", kinds[i].name);
        if (kinds[i].is_third) {
            sim_leave_second_grade(NULL, kinds[i].name);
        }
        if (kinds[i].flag != NULL) {
            *kinds[i].flag = true;
        } else {
            kinds[i].func(any_host());
        }
    }
}

/* ---- events ------------------------------------------------------------------------------ */

typedef struct {
    const Kind *kind; /* (nullable) NULL for a part of another event */
    void (*func)(SimHost *host);
    SimHost *host;
    int64_t delay_us;
} Event;

static bool
fits_grade(unsigned n_new)
{
    return !are_events_over && (!site.keeps_second_grade || n_new <= sim_count_events_left());
}

bool
sim_may_add_event(void)
{
    return fits_grade(1);
}

bool
sim_add_event(double probability, const SimServer *server)
{
    bool happens = sim_may_add_event() && chance(probability);

    if (happens) {
        sim_count_event(server);
    }
    return happens;
}

static void
happen(const Kind *kind, SimHost *host)
{
    SimServer *server = kind->of_server != NULL ? server_of(host) : NULL;

    sim_log("EVENT %s, %s", kind->name, server != NULL ? server->uuid : host->name);
    for (unsigned i = 0; i <= kind->n_more; i++) {
        sim_count_event(server);
    }
    if (kind->is_third) {
        sim_leave_second_grade(NULL, kind->name);
    }
    if (server != NULL) {
        kind->of_server(server);
    } else {
        kind->func(host);
    }
}

static void
run_event(void *data)
{
    g_autofree Event *event = data;

    sim_sleep(event->delay_us);
    if (event->kind == NULL) {
        event->func(event->host);
    } else if (fits_grade(1 + event->kind->n_more)) {
        happen(event->kind, event->host);
    }
    n_events--;
}

static void
start(Event event)
{
    n_events++;
    sim_start_on_site(run_event, g_memdup2(&event, sizeof event));
}

/* Two events that meet no instance show little, so a short history has more that do. */
static int
weight_of(size_t i, SimTrait trait)
{
    const Kind *kind = &kinds[i];
    bool meets_instances = kind->of_server != NULL || (kind->traits & SIM_HOST_FAULT) != 0;

    if (!applies(i) || (kind->traits & trait) != trait || !fits_grade(1 + kind->n_more)) {
        return 0;
    }
    return (int) kind->weight + (site.keeps_second_grade && meets_instances ? 12 : 0);
}

void
sim_start_event(SimTrait trait, SimHost *host, int64_t delay_us)
{
    int sum = 0;

    for (size_t i = 0; i < G_N_ELEMENTS(kinds); i++) {
        sum += weight_of(i, trait);
    }
    int left = sum > 0 ? g_rand_int_range(dice, 0, sum) : -1;

    for (size_t i = 0; left >= 0; i++) {
        left -= weight_of(i, trait);
        if (left < 0) {
            start((Event){&kinds[i], NULL, host != NULL ? host : any_host(), delay_us});
        }
    }
}

void
sim_start_fault(void (*func)(SimHost *host), SimHost *host)
{
    start((Event){.func = func, .host = host});
}

bool
sim_has_events(void)
{
    return n_events > 0;
}

void
sim_end_events(void)
{
    are_events_over = true;
}
