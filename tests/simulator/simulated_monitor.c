/* SPDX-License-Identifier: Apache-2.0 */
#include "simulated_monitor.h"

#include <signal.h>

#include "base/vm_events.h"
#include "simulated_check_ins.h"
#include "simulated_libvirt.h"
#include "simulated_spool.h"
#include "simulated_storage.h"
#include "simulation.h"

#define LONG_AGO_US (-3590 * SECOND) /* just after Nova has created the servers */
#define EARLIER_RUN 1

typedef struct {
    int id;               /* libvirt's, of its present or last process */
    bool is_reported;     /* that process, in a check-in */
    MskShutoffReason end; /* of its last process */
    int64_t since_us;     /* when the monitor saw that one begin */
    MskDomainLife life;   /* in the monitor's memory */
    MskDomainLife saved;  /* on its disk */
} Domain;

typedef struct {
    Domain domains[SIM_MAX_SERVERS];
    MskRunList *runs;
    int last_id;
    bool is_disk_read_only;
    bool has_missed_events;
    bool has_missed_boot;
    bool has_lost_state; /* and has not listed the domains since */
    bool is_host_stopping;
    bool knows_of_shutdown; /* its saved state stays as it is from then on */
} Monitor;

typedef struct {
    const Domain *domain;
    MskRun run;
    int64_t at_us;
} EndedRun;

static Monitor monitors[SIM_MAX_HOSTS];
static GArray *ended_runs;

static Monitor *
monitor_of(const SimHost *host)
{
    return &monitors[host - cloud.hosts];
}

static Domain *
domain_of(const SimServer *server, const SimHost *host)
{
    return &monitor_of(host)->domains[server - cloud.servers];
}

static unsigned
bit(const SimHost *host)
{
    return 1u << (host - cloud.hosts);
}

bool
sim_runs_on(const SimServer *server, const SimHost *host)
{
    return (server->copies & bit(host)) != 0;
}

int
sim_domain_id(const SimServer *server, const SimHost *host)
{
    return domain_of(server, host)->id;
}

int64_t
sim_present_run(const SimServer *server, const SimHost *host)
{
    return domain_of(server, host)->life.run.number;
}

int64_t
sim_find_ended_run(const SimServer *server, const SimHost *host, MskRunState end, int64_t at_us)
{
    for (unsigned i = ended_runs->len; i > 0; i--) {
        const EndedRun *one = &g_array_index(ended_runs, EndedRun, i - 1);

        if (one->domain == domain_of(server, host) && one->run.state == end &&
            one->at_us <= at_us) {
            return one->run.number;
        }
    }
    return EARLIER_RUN;
}

void
sim_monitor_describe(const SimHost *host, MskCheckIn *check_in)
{
    const Monitor *self = monitor_of(host);

    msk_run_list_describe(self->runs, check_in);
    check_in->are_runs_complete = !host->libvirtd_down && !self->has_missed_events &&
                                  !self->has_missed_boot && !self->is_host_stopping;
}

bool
sim_monitor_acknowledge(const SimHost *host, const MskCheckIn *check_in)
{
    for (unsigned i = 0; i < check_in->runs->len; i++) {
        const MskReportedRun *one = &g_array_index(check_in->runs, MskReportedRun, i);
        Domain *domain = domain_of(sim_find_server(one->uuid), host);

        domain->is_reported = domain->is_reported || one->run.domain_id == domain->id;
    }
    return msk_run_list_acknowledge(monitor_of(host)->runs, check_in);
}

bool
sim_is_run_reported(const SimServer *server, const SimHost *host)
{
    return domain_of(server, host)->is_reported;
}

bool
sim_monitor_has_reported_all(const SimHost *host)
{
    return !monitor_of(host)->has_missed_events &&
           msk_run_list_is_acknowledged(monitor_of(host)->runs);
}

void
sim_forget_ends(const SimHost *host)
{
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        monitor_of(host)->domains[i].end = MSK_SHUTOFF_UNKNOWN;
    }
}

void
sim_monitor_lose_state(const SimHost *host)
{
    Monitor *self = monitor_of(host);

    for (unsigned i = 0; i < cloud.n_servers; i++) {
        self->domains[i].life = self->domains[i].saved = (MskDomainLife){0};
    }
    msk_run_list_free(self->runs);
    self->runs = msk_run_list_new();
    self->has_missed_events = self->has_lost_state = true;
}

void
sim_monitor_stop_saving(const SimHost *host)
{
    monitor_of(host)->is_disk_read_only = true;
}

/* ---- the state machine ------------------------------------------------------------------- */

/* Unless the monitors report by themselves, a scenario says when a crash is reported, and on plain
 * KVM hosts also a stop. */
static bool
is_reported(const char *detail)
{
    if (g_str_equal(detail, MSK_VM_EVENT_HOST_BOOTED) ||
        g_str_equal(detail, MSK_VM_EVENT_HOST_STOPPING)) {
        return sim_has_c_monitors();
    }
    return cloud.monitors != SIM_MONITORS_NONE &&
           (cloud.reports_by_itself || (!cloud.is_libvirt && !msk_event_says_down(detail)));
}

static void
step_at(SimServer *server, const SimHost *host, MskLifeInput input, int64_t at_us)
{
    Monitor *self = monitor_of(host);
    Domain *domain = domain_of(server, host);

    input.now.wall_us = sim_host_time_us(host, at_us);
    MskLifeOutput output = msk_life_step(&domain->life, msk_run_list_counter(self->runs), &input);
    const MskRun *run = &domain->life.run;

    domain->since_us = (output.actions & MSK_LIFE_DO_WATCH) != 0 ? at_us : domain->since_us;
    if (!self->is_disk_read_only) {
        domain->saved = msk_life_to_save(&domain->life);
    }
    if (output.report != NULL && is_reported(output.report->vir_domain_event)) {
        sim_spool_report((SimReport){server, host, output.report->event,
                                     output.report->vir_domain_event, run->number,
                                     .is_found_late = output.is_found_late && sim_has_c_monitors(),
                                     .started_us = domain->since_us});
    }
    if ((output.actions & MSK_LIFE_DO_CHECK_IN) != 0) {
        EndedRun ended = {domain, *run, at_us};

        server->vanished_life =
            run->state == MSK_RUN_VANISHED ? server->life : server->vanished_life;
        g_array_append_vals(ended_runs, &ended, run->state != MSK_RUN_RUNNING ? 1 : 0);
        msk_run_list_note(self->runs, server->uuid, run, domain->since_us);
        sim_check_in_soon(host);
    }
}

static void
step(SimServer *server, const SimHost *host, MskLifeInput input)
{
    step_at(server, host, input, sim_now_us());
}

static bool
is_running(const SimHost *host)
{
    return !host->off && !host->monitor_dead && !monitor_of(host)->has_missed_boot;
}

static void
send_event(SimServer *server, const SimHost *host, MskLifecycle type, int detail)
{
    /* What is requested of a daemon that counts as down has reached it on its own host. */
    bool is_unasked = type == MSK_LIFECYCLE_STOPPED &&
                      (detail == MSK_STOPPED_FAILED || detail == MSK_STOPPED_SHUTDOWN);

    if (!is_running(host) || (host->libvirtd_down && is_unasked)) {
        monitor_of(host)->has_missed_events = true;
    } else {
        step(server, host,
             (MskLifeInput){.kind = MSK_LIFE_EVENT,
                            .id = MSK_DOMAIN_EVENT_LIFECYCLE,
                            .type = (int) type,
                            .detail = detail,
                            .domain_id = sim_domain_id(server, host)});
        if (monitor_of(host)->knows_of_shutdown) {
            step(server, host, (MskLifeInput){.kind = MSK_LIFE_HOST_STOPPING});
        }
    }
}

static void
list_domain(SimServer *server, const SimHost *host, int64_t at_us)
{
    const Domain *domain = domain_of(server, host);

    step_at(server, host,
            sim_runs_on(server, host)
                ? (MskLifeInput){.kind = MSK_LIFE_LISTED_ACTIVE,
                                 .domain_id = domain->id,
                                 .new_process = domain->id != domain->life.run.domain_id}
                : (MskLifeInput){.kind = MSK_LIFE_LISTED_DOWN, .reason = domain->end},
            at_us);
}

static void
catch_up(const SimHost *host)
{
    Monitor *self = monitor_of(host);

    if (host->off || host->monitor_dead) {
        return;
    }
    for (unsigned i = 0; self->has_missed_boot && i < cloud.n_servers; i++) {
        Domain *domain = &self->domains[i];

        domain->life = msk_life_is_open(&domain->saved) ? domain->saved : (MskDomainLife){0};
        step(&cloud.servers[i], host, (MskLifeInput){.kind = MSK_LIFE_HOST_BOOTED});
    }
    self->has_missed_boot = false;
    if (self->is_host_stopping && !self->knows_of_shutdown) {
        self->knows_of_shutdown = true;
        for (unsigned i = 0; i < cloud.n_servers; i++) {
            step(&cloud.servers[i], host, (MskLifeInput){.kind = MSK_LIFE_HOST_STOPPING});
        }
    }
    for (unsigned i = 0; self->has_missed_events && !host->libvirtd_down && i < cloud.n_servers;
         i++) {
        list_domain(&cloud.servers[i], host, sim_now_us());
    }
    self->has_missed_events = self->has_missed_events && host->libvirtd_down;
    if (self->has_lost_state && !self->has_missed_events) {
        self->has_lost_state = false;
        sim_check_in_soon(host);
    }
}

void
sim_monitor_catch_up(void)
{
    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        catch_up(&cloud.hosts[i]);
    }
}

void
sim_monitor_begin(void)
{
    ended_runs = g_array_new(FALSE, FALSE, sizeof(EndedRun));
    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        monitors[i].runs = msk_run_list_new();
        for (unsigned k = 0; k < cloud.n_servers; k++) {
            if (sim_runs_on(&cloud.servers[k], &cloud.hosts[i])) {
                monitors[i].domains[k].id = ++monitors[i].last_id;
                list_domain(&cloud.servers[k], &cloud.hosts[i], LONG_AGO_US);
            }
        }
    }
}

/* ---- processes --------------------------------------------------------------------------- */

static void
add_process(SimServer *server, const SimHost *host, int detail)
{
    catch_up(host);
    server->copies |= bit(host);
    domain_of(server, host)->id = ++monitor_of(host)->last_id;
    domain_of(server, host)->is_reported = false;
    send_event(server, host, MSK_LIFECYCLE_STARTED, detail);
}

void
sim_start_process(SimServer *server, const SimHost *host)
{
    add_process(server, host, 0);
    sim_storage_note_start(server, host);
    sim_guest_may_freeze(server, host);
}

void
sim_end_process(SimServer *server, const SimHost *host, MskStopped how)
{
    static const MskShutoffReason reasons[] = {[MSK_STOPPED_SHUTDOWN] = MSK_SHUTOFF_SHUTDOWN,
                                               [MSK_STOPPED_DESTROYED] = MSK_SHUTOFF_DESTROYED,
                                               [MSK_STOPPED_MIGRATED] = MSK_SHUTOFF_MIGRATED,
                                               [MSK_STOPPED_SAVED] = MSK_SHUTOFF_SAVED,
                                               [MSK_STOPPED_FAILED] = MSK_SHUTOFF_CRASHED};
    const MskProcessEnd end = {.known = true,
                               .wait_status = how == MSK_STOPPED_FAILED ? SIGKILL : 0};
    Domain *domain = domain_of(server, host);

    if (!sim_runs_on(server, host)) {
        return;
    }
    catch_up(host);
    server->copies &= ~bit(host);
    domain->end = reasons[how];
    if (is_running(host) && domain->life.run.domain_id == domain->id) {
        step(server, host, (MskLifeInput){.kind = MSK_LIFE_PROCESS_ENDED, .end = end});
        step(server, host, (MskLifeInput){.kind = MSK_LIFE_GRACE_OVER, .end = end});
    }
    send_event(server, host, MSK_LIFECYCLE_STOPPED, (int) how);
}

void
sim_end_processes(SimServer *server, MskStopped how)
{
    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        sim_end_process(server, &cloud.hosts[i], how);
    }
}

void
sim_move_process(SimServer *server, const SimHost *source, const SimHost *target)
{
    if (sim_runs_on(server, source)) {
        send_event(server, source, MSK_LIFECYCLE_SUSPENDED, MSK_SUSPENDED_MIGRATED);
        sim_end_process(server, source, MSK_STOPPED_MIGRATED);
        add_process(server, target, MSK_STARTED_MIGRATED);
        send_event(server, target, MSK_LIFECYCLE_RESUMED, 0);
    }
    if (sim_runs_on(server, target) && server->hangs && cloud.reports_by_itself) {
        sim_spool_hang(server, target);
    }
}

/* ---- hosts ------------------------------------------------------------------------------- */

static void
note_losses(const SimHost *host)
{
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        SimServer *server = &cloud.servers[i];

        if (sim_runs_on(server, host)) {
            server->ran_on |= bit(host);
            server->lost_with = host;
            server->paused_by_storage = false;
            server->had_io_errors = false;
        }
    }
}

void
sim_monitor_host_goes_down(const SimHost *host)
{
    note_losses(host);
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        if (sim_runs_on(&cloud.servers[i], host)) {
            cloud.servers[i].copies &= ~bit(host);
            cloud.servers[i].crashed_us = sim_now_us();
        }
    }
}

void
sim_monitor_host_booted(const SimHost *host)
{
    Monitor *self = monitor_of(host);

    for (unsigned i = 0; i < cloud.n_servers; i++) {
        SimServer *server = &cloud.servers[i];

        if ((server->ran_on & bit(host)) != 0) {
            server->is_boot_unreported = server->host == host;
        }
        /* The monitor has not run since that process was started. */
        if (server->lost_with == host && !cloud.is_libvirt && self->has_missed_events &&
            !self->domains[i].is_reported &&
            self->domains[i].saved.run.domain_id != self->domains[i].id) {
            sim_excuse_by_limit(server, SIM_EXEMPT_BOOT_WITHOUT_MONITOR);
        }
        server->ran_on &= ~bit(host);
    }
    if (self->is_disk_read_only) {
        msk_run_list_free(self->runs);
        self->runs = msk_run_list_new();
        self->is_disk_read_only = false;
    }
    self->last_id = 0;
    self->is_host_stopping = self->knows_of_shutdown = false;
    self->has_missed_boot = true;
    catch_up(host);
}

bool
sim_is_shutting_down(const SimHost *host)
{
    return monitor_of(host)->is_host_stopping;
}

void
sim_host_shut_down(SimHost *host)
{
    unsigned n_deaths = host->n_deaths;

    sim_log("%s shuts down", host->name);
    sim_announce_shutdown(host);
    monitor_of(host)->is_host_stopping = true;
    catch_up(host);
    note_losses(host);
    sim_sleep(SECOND);
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        SimServer *server = &cloud.servers[i];
        SimWish wish = server->wish;
        /* It ends with the power of its host, and the copy that Nova shows goes on running. */
        bool is_old_copy =
            !cloud.is_libvirt && server->host != host && sim_runs_on(server, server->host);

        if (sim_runs_on(server, host) && !is_old_copy) {
            (cloud.is_libvirt ? sim_guest_stop : sim_shut_down)(server);
            server->wish = wish;
            server->powered_itself_off = false;
            /* The monitor announces a shutdown once, so not for one that has arrived since. */
            if (server->lost_with != host) {
                sim_forget_wish(server, SIM_EXEMPT_ARRIVAL_DURING_SHUTDOWN);
            }
        }
    }
    sim_sleep(cloud.shutdown_us);
    for (unsigned i = 0; cloud.is_libvirt && trouble.database_away && i < cloud.n_servers; i++) {
        SimServer *server = &cloud.servers[i];

        /* Nor has an engine seen it arrive. */
        if (sim_runs_on(server, host)) {
            sim_forget_wish(server, SIM_EXEMPT_ARRIVAL_DURING_SHUTDOWN);
        }
    }
    if (host->n_deaths == n_deaths) {
        sim_power_off(host);
    }
}
