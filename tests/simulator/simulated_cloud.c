/* SPDX-License-Identifier: Apache-2.0 */
#include "simulated_cloud.h"

#include <string.h>

#include "base/error.h"
#include "compute/nova_client.h"
#include "properties.h"
#include "simulated_monitor.h"
#include "simulated_spool.h"
#include "simulation.h"

#define BEAT_US       (10 * SECOND) /* Nova's report_interval, and its service_down_time */
#define DOWN_US       (60 * SECOND)
#define RPC_US        (60 * SECOND) /* its rpc_response_timeout */
#define CELL_US       (60 * SECOND) /* its CELL_TIMEOUT */
#define BOOT_BEATS    4u
#define LATE_US       (2 * SECOND)   /* until a request without an answer has an effect */
#define CLOCKS_US     (5 * SECOND)   /* as the Nova driver asks for what changed a bit before */
#define POWER_SYNC_US (600 * SECOND) /* its sync_power_state_interval */
#define QUERY_US      (10 * SECOND)  /* the Nova driver's time limit for the hypervisor */
#define GUEST_BOOT_US (3 * SECOND)   /* no guest can power itself off sooner */
#define MONTH_US      (30 * (86400 * SECOND))
#define NO_HOST       "No valid host was found."
#define LOCK_FAULT    "libvirtError: failed to get the " MSK_QEMU_LOCK_ERROR " of a disk"
#define AGGREGATE     "rack"
#define TRAIT         "CUSTOM_FAST"
#define POWERING_OFF  "powering-off"
#define MAX_PLACES    SIM_MAX_HOSTS
#define UNAVAILABLE   MSK_ERROR_UNAVAILABLE

SimCloud cloud = {.call_us = SECOND / 20,
                  .n_conductors = 3,
                  .notice_us = 15 * SECOND,
                  .stop_us = SECOND / 2,
                  .evacuation_us = 2 * SECOND,
                  .snapshot_us = 10 * SECOND,
                  .shutdown_us = 120 * SECOND,
                  .flap_us = SECOND / 1000};
SimMachine nova = {.name = "nova"};

/* ---- hosts and servers ------------------------------------------------------------------- */

bool
sim_has_c_monitors(void)
{
    return cloud.monitors == SIM_MONITORS_CURRENT;
}

bool
sim_has_runs(void)
{
    return cloud.monitors == SIM_MONITORS_CURRENT && !cloud.has_python_api;
}

SimHost *
sim_add_host(const char *name)
{
    SimHost *host = &cloud.hosts[cloud.n_hosts++];

    g_assert(cloud.n_hosts <= SIM_MAX_HOSTS);
    host->name = g_strdup(name);
    cloud.migrations = cloud.migrations != NULL ? cloud.migrations : g_ptr_array_new();
    return host;
}

SimHost *
sim_find_host(const char *name)
{
    for (unsigned i = 0; name != NULL && i < cloud.n_hosts; i++) {
        if (strcmp(cloud.hosts[i].name, name) == 0 ||
            g_strcmp0(cloud.hosts[i].former_name, name) == 0) {
            return &cloud.hosts[i];
        }
    }
    return NULL;
}

SimServer *
sim_find_server(const char *uuid)
{
    for (unsigned i = 0; uuid != NULL && i < cloud.n_servers; i++) {
        if (strcmp(cloud.servers[i].uuid, uuid) == 0) {
            return &cloud.servers[i];
        }
    }
    return NULL;
}

static bool
is_in_first_cell(const SimHost *host)
{
    return host != &cloud.hosts[cloud.n_hosts - 1];
}

bool
sim_is_silent(const SimHost *host)
{
    return cloud.cell_silent && is_in_first_cell(host);
}

static unsigned
bit(const SimHost *host)
{
    return 1u << (host - cloud.hosts);
}

static int64_t
nova_now_us(void)
{
    SimMachine *before = sim_enter(&nova);
    int64_t now_us = g_get_real_time();

    (void) sim_enter(before);
    return now_us - now_us % SECOND;
}

/* In SimServer.queues, for a request that no host will take. */
static SimHost nowhere;

/* The request for an action waits for a dead host, which SimServer.queues has until it boots.
 * @user: whether somebody asked for it; @ours: with the engine's credentials. */
static void
record(SimServer *server, const char *name, bool user, bool ours)
{
    MskServerAction *action = g_new0(MskServerAction, 1);

    *action = (MskServerAction){
        .name = g_strdup(name), .by_user = user, .ours = ours, .start_us = nova_now_us()};
    (void) g_snprintf(action->id.text, sizeof action->id.text, "req-%s-%u", server->uuid,
                      server->actions->len);
    g_ptr_array_insert(server->actions, 0, action);
    g_ptr_array_add(server->queues, server->host->off ? server->host : NULL);
}

static MskServerAction *
newest_action(const SimServer *server)
{
    return server->actions->pdata[0];
}

/* The last one that a host works on. nova-api alone handles the others. */
static MskServerAction *
last_action(const SimServer *server)
{
    static const char *const of_api[] = {"lock", "unlock", "resetState", NULL};
    MskServerAction *action = newest_action(server);

    for (unsigned i = 1; g_strv_contains(of_api, action->name); i++) {
        action = server->actions->pdata[i];
    }
    return action;
}

SimServer *
sim_add_server(const char *uuid, SimHost *host, MskVmState vm_state)
{
    SimServer *server = &cloud.servers[cloud.n_servers++];
    bool runs = vm_state != MSK_VM_STOPPED && vm_state != MSK_VM_SHELVED &&
                vm_state != MSK_VM_BUILDING && vm_state != MSK_VM_OTHER;

    g_assert(cloud.n_servers <= SIM_MAX_SERVERS);
    *server =
        (SimServer){.uuid = g_strdup(uuid),
                    .wish = vm_state == MSK_VM_ACTIVE || vm_state == MSK_VM_RESIZED ? SIM_WISH_ON
                            : vm_state == MSK_VM_STOPPED ? SIM_WISH_OFF
                                                         : SIM_WISH_OTHER,
                    .copies = runs ? bit(host) : 0,
                    .life = 1,
                    .host = host,
                    .vm_state = vm_state,
                    .is_off = !runs,
                    .actions = g_ptr_array_new(),
                    .queues = g_ptr_array_new(),
                    .earlier_migrations = g_ptr_array_new(),
                    .allocations[SIM_CONSUMER_SERVER] = bit(host),
                    .ha_enabled = true,
                    .size = 1};
    record(server, "create", true, false);
    /* Nova creates no server that is off. A scenario says for itself who has stopped one. */
    if (vm_state == MSK_VM_STOPPED && cloud.is_history) {
        record(server, "stop", true, false);
    }
    for (unsigned i = 0; i < server->actions->len; i++) {
        ((MskServerAction *) server->actions->pdata[i])->start_us -= 3600 * SECOND;
    }
    return server;
}

static bool
can_work(const SimHost *host)
{
    return !host->off && !host->compute_dead;
}

unsigned
sim_working_copies(const SimServer *server)
{
    unsigned copies = server->copies;

    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        copies &= cloud.hosts[i].is_blocked ? ~(1u << i) : ~0u;
    }
    return copies != 0 ? copies : server->copies;
}

bool
sim_runs_where_shown(const SimServer *server)
{
    return sim_working_copies(server) == bit(server->host);
}

bool
sim_is_right(const SimServer *server)
{
    switch (server->wish) {
    case SIM_WISH_ON:
        return sim_runs_where_shown(server) && server->task_state == NULL &&
               !server->paused_by_storage && !server->had_io_errors &&
               (server->vm_state == MSK_VM_ACTIVE || server->vm_state == MSK_VM_RESIZED);
    case SIM_WISH_OFF:
        return !server->host->off && server->task_state == NULL &&
               server->vm_state != MSK_VM_ACTIVE && server->vm_state != MSK_VM_ERROR;
    case SIM_WISH_DELETED:
        return true;
    case SIM_WISH_OTHER:
        return !server->host->off || server->vm_state == MSK_VM_DELETED;
    }
    g_assert_not_reached();
}

void
sim_excuse_by_operator(SimServer *server, SimExemption decision)
{
    sim_exempt(decision);
    server->is_given_up = true;
}

void
sim_excuse_by_limit(SimServer *server, SimExemption limit)
{
    sim_exempt(limit);
    server->limit = limit;
}

bool
sim_may_stay_off(const SimServer *server)
{
    return server->is_given_up || server->limit != SIM_EXEMPT_NONE;
}

void
sim_forget_wish(SimServer *server, SimExemption why)
{
    sim_exempt(why);
    server->wish = SIM_WISH_OTHER;
}

/* ---- what is done to a server ------------------------------------------------------------ */

static void
set_state(SimServer *server, MskVmState vm_state)
{
    server->vm_state = vm_state;
    server->task_state = NULL;
    server->is_off = vm_state == MSK_VM_STOPPED;
    server->has_no_state = server->has_no_state && vm_state != MSK_VM_STOPPED;
    server->has_stale_no_state = server->has_stale_no_state && vm_state == MSK_VM_ERROR;
    check_copies(server);
}

/* Something that takes time. What begins later replaces it. */
typedef struct {
    SimServer *server;
    unsigned job;
    SimHost *target; /* (nullable) */
    MskMigration *migration;
    MskServerAction *action; /* of that migration */
    bool without_event;      /* of notice_death() */
} Job;

static void
begin_job(SimServer *server, void (*func)(void *data), Job details)
{
    Job *job = g_memdup2(&details, sizeof details);

    job->server = server;
    job->job = ++server->job;
    sim_start(&nova, func, job);
}

static bool
is_replaced(const Job *job)
{
    return job->job != job->server->job;
}

/* Nova learns of a death from libvirt's event, or else when it compares the states next time. */
static void
notice_death(void *data)
{
    g_autofree Job *job = data;
    SimServer *server = job->server;

    if (job->without_event || server->host->libvirtd_down) {
        sim_sleep(POWER_SYNC_US);
    }
    do {
        sim_sleep(cloud.notice_us);
    } while ((server->host->compute_dead || server->host->libvirtd_down) && !is_replaced(job));
    if (is_replaced(job) || server->copies != 0 || !can_work(server->host) ||
        server->task_state != NULL || server->vm_state == MSK_VM_DELETED ||
        server->vm_state == MSK_VM_STOPPED || server->has_no_state) {
        return;
    }
    if (server->vm_state != MSK_VM_ACTIVE) {
        server->is_off = true;
        server->has_stale_no_state = false;
        check_copies(server);
        return;
    }
    record(server, "stop", false, false);
    set_state(server, MSK_VM_STOPPED);
}

/* Nova ignores a death during a task, and does not look whether the server runs afterwards. */
static void
end_task(SimServer *server, MskVmState vm_state)
{
    last_action(server)->done_us = nova_now_us();
    set_state(server, vm_state);
    if (server->copies == 0 && vm_state != MSK_VM_STOPPED) {
        begin_job(server, notice_death, (Job){.without_event = true});
    }
}

/* nova-compute fails a request at once while libvirtd is down, and clears its task. */
static bool
is_dropped(SimServer *server, MskVmState vm_state)
{
    if (!server->host->libvirtd_down) {
        return false;
    }
    sim_log("nova-compute drops the task %s of %s", server->task_state, server->uuid);
    last_action(server)->failed = true;
    end_task(server, vm_state);
    if (!last_action(server)->ours) {
        sim_forget_wish(server, SIM_EXEMPT_REQUEST_FAILED);
    }
    return true;
}

static void
end_process(SimServer *server)
{
    sim_end_process(server, server->host, MSK_STOPPED_DESTROYED);
}

static void
end_without_nova(SimServer *server, MskStopped how)
{
    if (server->copies == 0) {
        return;
    }
    sim_log("%s dies on %s", server->uuid, server->host->name);
    sim_end_processes(server, how);
    server->crashed_us = sim_now_us();
    server->crashed_on = server->host;
    if (server->task_state == NULL) { /* else what is being done to it ends first */
        begin_job(server, notice_death, (Job){0});
    }
}

void
sim_crash(SimServer *server)
{
    end_without_nova(server, MSK_STOPPED_FAILED);
}

void
sim_destroy(SimServer *server)
{
    end_without_nova(server, MSK_STOPPED_DESTROYED);
}

static void
flap(void *data)
{
    g_autofree Job *job = data;

    sim_sleep(cloud.flap_us);
    if (!is_replaced(job)) {
        sim_crash(job->server);
    }
}

static void
spawn(SimServer *server, SimHost *host)
{
    if (server->has_image_disk && host->has_other_ceph) {
        sim_fail_in(SIM_GRADE_FIRST, "%s is rebuilt from its image on %s", server->uuid,
                    host->name);
    }
    server->life++;
    server->has_no_state = false;
    server->booted_us = sim_now_us();
    server->hangs = false;
    server->paused_by_storage = false;
    server->had_io_errors = false;
    server->powered_itself_off = false;
    server->is_given_up = false;
    server->limit = SIM_EXEMPT_NONE;
    sim_start_process(server, host);
    server->is_boot_unreported = false;
    server->lost_with = NULL;
    check_copies(server);
}

static void
end_boot(SimServer *server)
{
    end_task(server, MSK_VM_ACTIVE);
    if (server->n_flaps > 0) {
        server->n_flaps--;
        begin_job(server, flap, (Job){0});
    }
}

static void
boot(SimServer *server, SimHost *host)
{
    spawn(server, host);
    end_boot(server);
}

static bool
takes_requests(const SimHost *host)
{
    return can_work(host) && !sim_exempt_if(host->n_beats_to_boot > 0, SIM_EXEMPT_UNREPORTED_BOOT);
}

/* nova-compute does what it was told once it runs. */
static bool
wait_for_compute(const Job *job, int64_t duration_us)
{
    sim_sleep(duration_us);
    while (!is_replaced(job) && !takes_requests(job->server->host)) {
        sim_sleep(SECOND);
    }
    return !is_replaced(job);
}

static void
stop_later(void *data)
{
    g_autofree Job *job = data;

    if (wait_for_compute(job, cloud.stop_us) && !is_dropped(job->server, job->server->vm_state)) {
        end_process(job->server);
        end_task(job->server, MSK_VM_STOPPED);
    }
}

/* The next start undefines the domain. That fails the stuck start, and Nova clears the task, which
 * is that of the next start by then. That one goes on for a while, and then fails as well. */
static void
fail_both_starts(SimServer *server)
{
    MskServerAction *action = last_action(server);

    sim_log("the stuck start of %s fails, and clears the task of the next one", server->uuid);
    server->has_stuck_start = false;
    server->task_state = NULL;
    sim_sleep(5 * SECOND);
    action->failed = true;
    if (!action->ours) {
        sim_forget_wish(server, SIM_EXEMPT_REQUEST_FAILED);
    }
}

/* The new QEMU process can die before the task has ended. */
static void
start_later(void *data)
{
    g_autofree Job *job = data;
    SimServer *server = job->server;

    if (!wait_for_compute(job, cloud.stop_us / 2) || is_dropped(server, server->vm_state)) {
        return;
    }
    end_process(server);
    if (server->has_stuck_start && server->vm_state == MSK_VM_STOPPED) {
        fail_both_starts(server);
        return;
    }
    spawn(server, server->host);
    sim_sleep(cloud.stop_us / 4);
    /* nova-compute waits for ever to see it running. */
    if (!is_replaced(job) && server->copies == 0 &&
        !sim_exempt_if(server->vm_state != MSK_VM_STOPPED, SIM_EXEMPT_CRASH_DURING_REBOOT)) {
        sim_log("the task %s of %s is stuck", server->task_state, server->uuid);
        server->has_stuck_start = true;
        return;
    }
    sim_sleep(cloud.stop_us / 4);
    if (!is_replaced(job)) {
        end_boot(server);
    }
}

/* ---- evacuations ------------------------------------------------------------------------- */

bool
sim_is_up(const SimHost *host)
{
    return !host->forced_down && sim_now_us() - host->beat_us <= DOWN_US;
}

/* As Nova sees it: a host is up for a minute after its death. */
static bool
has_room(const SimHost *host)
{
    return sim_is_up(host) && !host->disabled && !host->full;
}

static unsigned
slots_of(const SimServer *server)
{
    return MAX(server->slots, 1);
}

static bool
is_allocated(const SimServer *server, SimConsumer consumer, const SimHost *host)
{
    return server->vm_state != MSK_VM_DELETED && (server->allocations[consumer] & bit(host)) != 0;
}

/* A migration takes all allocations of its server, also those that were left over. */
static void
allocate_for_migration(SimServer *server, const SimHost *target)
{
    server->allocations[SIM_CONSUMER_LOST] |= server->allocations[SIM_CONSUMER_MIGRATION];
    server->allocations[SIM_CONSUMER_MIGRATION] = server->allocations[SIM_CONSUMER_SERVER];
    server->allocations[SIM_CONSUMER_SERVER] = bit(target);
}

static void
free_source(SimServer *server)
{
    server->allocations[SIM_CONSUMER_MIGRATION] = 0;
}

static void
revert_allocations(SimServer *server)
{
    server->allocations[SIM_CONSUMER_SERVER] = server->allocations[SIM_CONSUMER_MIGRATION];
    free_source(server);
}

static unsigned
count_allocations(const SimHost *host)
{
    unsigned n = 0;

    for (unsigned i = 0; i < cloud.n_servers; i++) {
        const SimServer *one = &cloud.servers[i];

        for (SimConsumer consumer = 0; consumer < SIM_N_CONSUMERS; consumer++) {
            n += is_allocated(one, consumer, host) ? slots_of(one) : 0;
        }
    }
    return n;
}

/* The filters see where the members of a group are, and not where they are going. */
static bool
passes_filters(const SimServer *server, const SimHost *host)
{
    bool has_member = false;

    for (unsigned i = 0; i < cloud.n_servers; i++) {
        const SimServer *one = &cloud.servers[i];

        has_member |=
            one->policy == server->policy && one->host == host && one->vm_state != MSK_VM_DELETED;
    }
    return has_room(host) &&
           (!server->needs_aggregate || host->in_aggregate || cloud.ignores_aggregates) &&
           !(host->has_trait ? server->forbids_trait : server->needs_trait) &&
           (host->slots == 0 || count_allocations(host) + slots_of(server) <= host->slots) &&
           (server->policy == MSK_GROUP_SOFT ||
            has_member == (server->policy == MSK_GROUP_AFFINITY));
}

/* Returns: false if the target's late check of the group refuses the server. An engine has to avoid
 * that, unless the other evacuation has outlasted its time limit. */
static bool
claim(SimServer *server, SimHost *target)
{
    for (unsigned i = 0; server->policy == MSK_GROUP_ANTI_AFFINITY && i < cloud.n_servers; i++) {
        if (&cloud.servers[i] != server && cloud.servers[i].policy == server->policy &&
            cloud.servers[i].claimed == target && !cloud.servers[i].is_evacuation_lost) {
            if (cloud.is_history && sim_now_us() - cloud.servers[i].requested_us > 90 * SECOND) {
                return false;
            }
            sim_fail("%s and %s have to be apart, and both go to %s", server->uuid,
                     cloud.servers[i].uuid, target->name);
        }
    }
    server->claimed = target;
    server->allocations[SIM_CONSUMER_SERVER] |= bit(target);
    return true;
}

/* The scheduler's choice. Returns: (nullable) */
static SimHost *
choose_host(const SimServer *server, SimHost *target)
{
    if (target != NULL) {
        return passes_filters(server, target) ? target : NULL;
    }
    for (unsigned i = 0; !server->no_valid_host && i < cloud.n_hosts; i++) {
        if (&cloud.hosts[i] != server->host && passes_filters(server, &cloud.hosts[i])) {
            return &cloud.hosts[i];
        }
    }
    return NULL;
}

static void
set_migration(MskMigration *migration, const char *status)
{
    g_free(migration->status);
    migration->status = g_strdup(status);
    migration->state = msk_migration_state(status);
    migration->updated_us = nova_now_us();
}

static void
claim_record(MskMigration *migration, const SimHost *target)
{
    g_free(migration->dest_host);
    migration->dest_host = g_strdup(target->name);
    migration->is_claimed = true;
    set_migration(migration, "pre-migrating");
}

/* @target: (nullable) NULL if the scheduler has found none. */
static void
fail_record(const Job *job, const SimHost *target)
{
    set_migration(job->migration, target != NULL ? "failed" : "error");
    job->action->failed = true;
    job->server->allocations[SIM_CONSUMER_SERVER] &= ~(target != NULL ? bit(target) : 0);
}

static void
fail_evacuation(const Job *job, const SimHost *target, const char *failure)
{
    SimServer *server = job->server;

    fail_record(job, target);
    server->failure = failure;
    server->evacuating = false;
    server->claimed = NULL;
    if (server->vm_state != MSK_VM_DELETED) {
        bool was_off = server->is_off; /* Nova does not change the power state */

        set_state(server, MSK_VM_ERROR);
        server->is_off = was_off;
    }
}

/* In the first seconds after a boot, neither its heartbeats nor a monitor say otherwise. */
static bool
looks_dead(const SimHost *host)
{
    bool is_reported =
        host->reported_back_us != 0 && sim_now_us() - host->reported_back_us > SIM_RACE_US;

    return host->off || (cloud.is_history && host->n_beats_to_boot > 0 && !is_reported);
}

/* The request waits in RabbitMQ for as long as the target is dead. Returns: whether it goes on. */
static bool
wait_for_target(const Job *job, const SimHost *target)
{
    SimServer *server = job->server;

    while (!takes_requests(target)) {
        server->is_evacuation_lost =
            is_replaced(job) ? server->is_evacuation_lost : looks_dead(target);
        sim_sleep(SECOND);
    }
    if (is_replaced(job) && server->vm_state != MSK_VM_DELETED) {
        claim_record(job->migration, target);
        fail_record(job, target);
        if (server->task_state == NULL) { /* nova-compute saves the task that it had expected */
            server->vm_state = MSK_VM_ERROR;
            server->task_state = "rebuilding";
            server->has_stale_no_state = true;
            server->saved_us = job->migration->updated_us;
        }
        return false;
    }
    server->is_evacuation_lost = false;
    return true;
}

/* nova-compute waits for ever to see the process run. */
static void
fail_launch(SimServer *server, SimHost *target)
{
    int64_t died_us = sim_now_us();
    g_autofree char *uuid = NULL;

    sim_log("the new QEMU process of %s dies on %s", server->uuid, target->name);
    server->n_failed_launches--;
    server->is_evacuation_lost = true;
    server->left_on |= bit(target);
    sim_start_process(server, target);
    sim_end_process(server, target, MSK_STOPPED_FAILED);
    while (!cloud.reports_by_itself &&
           (uuid = sim_report_server(server, target, SIM_IS_DOWN, died_us)) == NULL &&
           server->is_evacuation_lost) {
        sim_sleep(5 * SECOND);
    }
}

/* Returns: whether the target has launched the server. */
static bool
rebuild_on(const Job *job, SimHost *target)
{
    SimServer *server = job->server;
    unsigned n_deaths = target->n_deaths;

    claim_record(job->migration, target);
    job->action->done_us = nova_now_us();
    if ((server->left_on & bit(target)) != 0) {
        sim_log("%s refuses %s, whose domain it still has", target->name, server->uuid);
        fail_evacuation(job, target, "Instance already exists");
        return false;
    }
    if (server->n_failed_claims > 0) {
        MskVmState before = server->vm_state;

        server->n_failed_claims--;
        fail_evacuation(job, target, "Insufficient compute resources");
        server->vm_state = before;
        return false;
    }
    server->task_state = server->task_state != NULL ? "rebuild_spawning" : NULL;
    server->has_stale_no_state = true;
    if (server->lease_s > 0 && sim_now_us() < server->host->died_us + server->lease_s * SECOND) {
        fail_evacuation(job, target, LOCK_FAULT);
        return false;
    }
    if (cloud.rebuild_gap_us > 0) {
        cloud.next_rebuild_us = MAX(cloud.next_rebuild_us, sim_now_us()) + cloud.rebuild_gap_us;
        sim_sleep(cloud.next_rebuild_us - sim_now_us());
    }
    for (int64_t until_us = sim_now_us() + cloud.evacuation_us / 2 + server->rebuild_s * SECOND;
         sim_now_us() < until_us && target->n_deaths == n_deaths;) {
        sim_sleep(MIN(until_us - sim_now_us(), SECOND));
    }
    while (target->holds_moves && target->n_deaths == n_deaths) {
        sim_sleep(SECOND);
    }
    if (target->n_deaths != n_deaths) {
        sim_log("the evacuation of %s has died with %s", server->uuid, target->name);
        server->is_evacuation_lost = server->is_evacuation_lost || !is_replaced(job);
        return false;
    }
    if (server->n_forgotten > 0) {
        sim_log("nova-compute on %s is restarted, and forgets %s", target->name, server->uuid);
        server->n_forgotten--;
        server->is_evacuation_lost = true;
        if (server->is_forgotten_running) {
            server->left_on |= bit(target);
            spawn(server, target);
        }
        return false;
    }
    if (server->n_failed_launches > 0 && server->vm_state != MSK_VM_STOPPED) {
        fail_launch(server, target);
        return false;
    }
    return true;
}

static void
evacuate_later(void *data)
{
    g_autofree Job *job = data;
    SimServer *server = job->server;
    MskVmState before = server->vm_state;

    if (cloud.scheduler_died_us != 0) { /* the conductor changes only the action */
        sim_sleep(RPC_US);
        job->action->failed = true;
        server->is_evacuation_lost = true;
        return;
    }
    sim_sleep(cloud.evacuation_us / 2);
    SimHost *target = choose_host(server, job->target);

    if (target == NULL || server->vm_state == MSK_VM_DELETED || !claim(server, target)) {
        fail_evacuation(job, NULL, NO_HOST);
        return;
    }
    if (!wait_for_target(job, target) || !rebuild_on(job, target)) {
        return;
    }
    server->evacuating = false;
    server->claimed = NULL;
    if (server->vm_state == MSK_VM_DELETED) {
        set_migration(job->migration, "done");
        return;
    }
    sim_log("%s is evacuated from %s to %s", server->uuid, server->host->name, target->name);
    server->shown_on = cloud.rest_us > 0 ? server->host : NULL;
    server->host = target;
    server->n_evacuations++;
    server->has_lost_evacuation = false;
    if (sim_may_stay_off(server) && before != MSK_VM_ACTIVE) {
        server->wish = SIM_WISH_OTHER; /* the engine may restore the state that it has found */
    }
    if (before == MSK_VM_STOPPED) {
        set_state(server, MSK_VM_STOPPED);
    } else {
        boot(server, target);
        server->started_by_id = sim_is_right(server) ? job->migration->id : 0;
    }
    if (server->shown_on != NULL) {
        sim_sleep(cloud.rest_us);
        server->shown_on = NULL;
        check_copies(server);
    }
    set_migration(job->migration, "done");
}

/* @target: (nullable) */
static MskMigration *
add_evacuation(const SimServer *server, const SimHost *source, const SimHost *target)
{
    MskMigration *migration = g_new0(MskMigration, 1);

    *migration = (MskMigration){.id = (int64_t) cloud.migrations->len + 1,
                                .instance_uuid = g_strdup(server->uuid),
                                .source_host = g_strdup(source->name),
                                .dest_host = target != NULL ? g_strdup(target->name) : NULL,
                                .created_us = nova_now_us()};
    set_migration(migration, "accepted");
    g_ptr_array_insert(cloud.migrations, 0, migration);
    return migration;
}

static void
evacuate(SimServer *server, SimHost *target)
{
    if (server->evacuating && !server->is_evacuation_lost && !cloud.is_scripted) {
        sim_fail("%s is evacuated a second time while its evacuation is under way", server->uuid);
    }
    MskMigration *migration = add_evacuation(server, server->host, target);

    /* nova-conductor takes the server's oldest record that is accepted, of whichever request. */
    for (unsigned i = 0; i < cloud.migrations->len; i++) {
        MskMigration *one = g_ptr_array_index(cloud.migrations, i);

        if (g_str_equal(one->instance_uuid, server->uuid) && g_str_equal(one->status, "accepted")) {
            migration = one;
        }
    }
    server->evacuating = true;
    server->migrating_to = NULL;
    server->is_evacuation_lost = false;
    server->task_state = "rebuilding";
    check_copies(server);
    begin_job(server, evacuate_later,
              (Job){.target = target, .migration = migration, .action = last_action(server)});
}

/* ---- requests ---------------------------------------------------------------------------- */

static bool
refuse(GError **error, MskErrorCode code, const char *why)
{
    g_set_error_literal(error, MSK_ERROR, (int) code, why);
    return false;
}

static bool
stop(SimServer *server, GError **error)
{
    if (server->task_state != NULL ||
        (server->vm_state != MSK_VM_ACTIVE && server->vm_state != MSK_VM_ERROR)) {
        return refuse(error, MSK_ERROR_CONFLICT, "it cannot be stopped in its present state");
    }
    if (server->n_refused_stops > 0) {
        server->n_refused_stops--;
        return refuse(error, MSK_ERROR_CONFLICT, "not now");
    }
    if (server->ignores_stops) {
        return true;
    }
    server->task_state = POWERING_OFF;
    check_copies(server);
    if (!server->loses_stops) {
        begin_job(server, stop_later, (Job){0});
    }
    return true;
}

static bool
start(SimServer *server, GError **error)
{
    if (server->task_state != NULL || server->vm_state != MSK_VM_STOPPED) {
        return refuse(error, MSK_ERROR_CONFLICT, "it cannot be started in its present state");
    }
    if (server->n_refused_starts > 0) {
        server->n_refused_starts--;
        return refuse(error, MSK_ERROR_INTERNAL, "its disk is missing");
    }
    if (server->ignores_starts) {
        return true;
    }
    server->task_state = "powering-on";
    server->start_queued_on = server->host->off ? server->host : NULL;
    check_copies(server);
    begin_job(server, start_later, (Job){0});
    return true;
}

static void
change_later(void *data)
{
    SimHost *host = data;

    sim_sleep(cloud.service_us);
    host->disabled = true;
}

static bool
has_done_evacuation(const SimHost *source)
{
    for (unsigned i = 0; i < cloud.migrations->len; i++) {
        const MskMigration *one = g_ptr_array_index(cloud.migrations, i);

        if (g_str_equal(one->source_host, source->name) && g_str_equal(one->status, "done")) {
            return true;
        }
    }
    return false;
}

static bool
change_service(SimHost *host, const MskServiceChange *change, GError **error)
{
    if (host->stuck) {
        return refuse(error, MSK_ERROR_CONFLICT, "its compute service cannot be changed");
    }
    if (change->forced_down == MSK_CHANGE_TO_FALSE && has_done_evacuation(host)) {
        return refuse(error, MSK_ERROR_CONFLICT,
                      "`done` evacuation migration records remain. Ensure the compute service has "
                      "been restarted");
    }
    host->written_us = nova_now_us();
    if (cloud.n_ignored_changes > 0) {
        cloud.n_ignored_changes--;
        return true;
    }
    if (change->forced_down != MSK_CHANGE_NONE) {
        host->forced_down = change->forced_down == MSK_CHANGE_TO_TRUE;
    }
    if (change->enabled != MSK_CHANGE_NONE) {
        g_free(host->disabled_reason);
        host->disabled_reason = g_strdup(change->disabled_reason);
    }
    if (change->enabled == MSK_CHANGE_TO_FALSE && cloud.service_us > 0) {
        sim_start(&nova, change_later, host);
    } else if (change->enabled != MSK_CHANGE_NONE) {
        host->disabled = change->enabled == MSK_CHANGE_TO_FALSE;
    }
    return true;
}

static bool
set_paused(SimServer *server, bool paused, GError **error)
{
    if (server->task_state != NULL ||
        server->vm_state != (paused ? MSK_VM_ACTIVE : MSK_VM_PAUSED)) {
        return refuse(error, MSK_ERROR_CONFLICT, "not in its present state");
    }
    record(server, paused ? "pause" : "unpause", true, true);
    if (server->copies == 0 && paused) {
        last_action(server)->failed = true;
        return true;
    }
    server->paused_by_storage =
        server->paused_by_storage && (paused || server->storage_failed_on != NULL);
    set_state(server, paused ? MSK_VM_PAUSED : MSK_VM_ACTIVE);
    return true;
}

typedef enum {
    LOCK,
    UNLOCK,
    STOP,
    START,
    PAUSE,
    UNPAUSE,
    RESET,
    EVACUATE,
    CHANGE_SERVICE,
    ADD_TO_AGGREGATE,
    MIGRATE,
    ABORT_MIGRATION,
    COLD_MIGRATE,
    CONFIRM_MIGRATION
} What;

static const char *const names[] = {
    [LOCK] = "lock",
    [UNLOCK] = "unlock",
    [STOP] = "stop",
    [START] = "start",
    [PAUSE] = "pause",
    [UNPAUSE] = "unpause",
    [RESET] = "reset",
    [EVACUATE] = "evacuate",
    [CHANGE_SERVICE] = "change nova-compute of",
    [ADD_TO_AGGREGATE] = "add to the aggregate",
    [MIGRATE] = "migrate",
    [ABORT_MIGRATION] = "abort the migration of",
    [COLD_MIGRATE] = "cold-migrate",
    [CONFIRM_MIGRATION] = "confirm the migration of",
};

/* A request that changes something. */
typedef struct {
    What what;
    SimServer *server;
    SimHost *host;
    MskVmState vm_state;     /* of RESET */
    MskServiceChange change; /* of CHANGE_SERVICE */
    const char *id;          /* (nullable) of the call */
} Request;

static void
find_no_host(void *data)
{
    g_autofree Job *job = data;

    sim_sleep(SECOND);
    if (job->migration != NULL && g_str_equal(job->migration->status, "accepted")) {
        set_migration(job->migration, "error");
    }
    if (!is_replaced(job)) {
        SimServer *server = job->server;
        bool is_live = g_str_equal(server->task_state, "migrating");
        bool breaks = is_live && cloud.neutron_away;

        server->failure = breaks                       ? "ConnectFailure"
                          : is_live && server->has_gpu ? "Migration pre-check error: PCI requests"
                                                       : NO_HOST;
        last_action(server)->failed = true;
        end_task(server, breaks ? MSK_VM_ERROR : server->vm_state);
    }
}

static void
cold_migrate_later(void *data)
{
    g_autofree Job *job = data;
    SimServer *server = job->server;
    bool runs = server->vm_state == MSK_VM_ACTIVE;

    if (!wait_for_compute(job, cloud.evacuation_us)) {
        return;
    }
    if (!can_work(job->target)) {
        server->claimed = NULL;
        revert_allocations(server);
        last_action(server)->failed = true;
        end_task(server, server->vm_state);
        return;
    }
    end_process(server);
    sim_log("%s is cold-migrated to %s", server->uuid, job->target->name);
    server->host = job->target;
    server->claimed = NULL;
    if (runs) {
        spawn(server, job->target);
    }
    last_action(server)->done_us = nova_now_us();
    set_state(server, MSK_VM_RESIZED);
    server->is_off = !runs;
}

static bool
may_be_stopped_by_drain(const SimServer *server)
{
    return server->may_be_stopped || server->host->is_drained_by_stops;
}

static bool
cold_migrate(SimServer *server, SimHost *wanted, GError **error)
{
    SimHost *target = choose_host(server, wanted);

    if (server->task_state != NULL ||
        (server->vm_state != MSK_VM_ACTIVE && server->vm_state != MSK_VM_STOPPED)) {
        return refuse(error, MSK_ERROR_CONFLICT, "it cannot be migrated in its present state");
    }
    if (server->copies != 0 && !may_be_stopped_by_drain(server) && !cloud.is_scripted) {
        sim_fail("request to cold-migrate %s, which no plan has shown", server->uuid);
    }
    record(server, "migrate", true, true);
    server->task_state = "resize_migrating";
    server->claimed = target;
    if (target != NULL) {
        allocate_for_migration(server, target);
    }
    begin_job(server, target != NULL ? cold_migrate_later : find_no_host, (Job){.target = target});
    return true;
}

static bool
confirm_migration(SimServer *server, GError **error)
{
    if (server->vm_state != MSK_VM_RESIZED) {
        return refuse(error, MSK_ERROR_CONFLICT, "it is not resized");
    }
    if (!last_action(server)->ours) {
        sim_fail("request to confirm the resize that the owner of %s has asked for", server->uuid);
    }
    record(server, "confirmResize", true, true);
    free_source(server);
    set_state(server, server->is_off ? MSK_VM_STOPPED : MSK_VM_ACTIVE);
    return true;
}

bool
sim_follow_drain(SimServer *server, const MskComputeCall *call, bool is_start)
{
    if (call->request_id != NULL) { /* of a recovery */
        return false;
    }
    if (is_start && server->is_stopped_by_drain) {
        server->wish = server->wish == SIM_WISH_OFF ? SIM_WISH_ON : server->wish;
        server->is_stopped_by_drain = false;
        return true;
    }
    if (!is_start && may_be_stopped_by_drain(server) && server->wish == SIM_WISH_ON) {
        server->wish = SIM_WISH_OFF;
        server->is_stopped_by_drain = true;
    }
    return false;
}

bool
sim_is_copying(const SimServer *server)
{
    return server->never_converges || server->host->holds_moves ||
           sim_now_us() - server->copy_began_us < (int64_t) server->copy_s * SECOND;
}

/* Each of its processors comes with a GiB. A guest that never converges keeps a tenth dirty. */
MskMigrationProgress
sim_copy_progress(const SimServer *server)
{
    uint64_t total_bytes = (uint64_t) server->size << 30;
    uint64_t copied_s = (uint64_t) ((sim_now_us() - server->copy_began_us) / SECOND);
    uint64_t left_s = server->copy_s - MIN(copied_s, server->copy_s);

    return (MskMigrationProgress){
        .phase = MSK_PHASE_COPYING,
        .memory_total_bytes = total_bytes,
        .memory_left_bytes = MAX(total_bytes / MAX(server->copy_s, 1) * left_s,
                                 server->never_converges ? total_bytes / 10 + copied_s % 7 : 0)};
}

static bool
is_in_status(const SimServer *server, const char *status)
{
    return server->migrating_to != NULL && g_strcmp0(server->live_migration.status, status) == 0;
}

#define POST_COPY "running (post-copy)"

static MskMigration *
copy_migration(const MskMigration *migration)
{
    MskMigration *copy = g_memdup2(migration, sizeof *migration);

    copy->instance_uuid = g_strdup(migration->instance_uuid);
    copy->source_host = g_strdup(migration->source_host);
    copy->dest_host = g_strdup(migration->dest_host);
    copy->status = g_strdup(migration->status);
    return copy;
}

/* @target: (nullable) NULL until it is scheduled. */
static void
open_live_migration(SimServer *server, SimHost *target, const char *status)
{
    MskMigration *migration = &server->live_migration;

    if (migration->status != NULL) {
        g_ptr_array_insert(server->earlier_migrations, 0, copy_migration(migration));
    }
    migration->id++;
    migration->instance_uuid = server->uuid;
    migration->source_host = server->host->name;
    migration->dest_host = target != NULL ? target->name : NULL;
    migration->created_us = nova_now_us();
    set_migration(migration, status);
    if (target != NULL) {
        allocate_for_migration(server, target);
    }
}

/* Nova accepts the request before its scheduler and both hosts have checked it. */
static bool
is_compatible(const SimHost *target, const SimHost *source)
{
    return target->cpu >= source->cpu && target->n_upgrades >= source->n_upgrades;
}

/* The conductor passes over a host that is not compatible, also over one that the request names. */
static SimHost *
choose_live_target(const SimServer *server, SimHost *wanted)
{
    SimHost *target = choose_host(server, wanted);

    for (unsigned i = 0; target != NULL && !is_compatible(target, server->host); i++) {
        if (wanted != NULL || i == cloud.n_hosts) {
            return NULL;
        }
        if (&cloud.hosts[i] != server->host && passes_filters(server, &cloud.hosts[i])) {
            target = &cloud.hosts[i];
        }
    }
    return target;
}

static bool
migrate(SimServer *server, SimHost *wanted, GError **error)
{
    SimHost *target = choose_live_target(server, wanted);

    if (server->task_state != NULL || server->vm_state != MSK_VM_ACTIVE) {
        return refuse(error, MSK_ERROR_CONFLICT, "it cannot be migrated in its present state");
    }
    if (server->has_sev) {
        return refuse(error, MSK_ERROR_CONFLICT, "not supported for SEV-enabled instance");
    }
    if (target != NULL && can_work(server->host) && target->n_beats_to_boot == 0 &&
        !server->has_gpu && !cloud.neutron_away) {
        sim_migrate(server, target);
    }
    if (server->task_state == NULL) {
        record(server, "live-migration", true, true);
        server->task_state = "migrating";
        open_live_migration(server, NULL, "accepted");
        begin_job(server, find_no_host, (Job){.migration = &server->live_migration});
    }
    last_action(server)->ours = true;
    return true;
}

static bool
abort_live_migration(SimServer *server, GError **error)
{
    if (server->migrating_to == NULL || server->evacuating ||
        g_strcmp0(server->task_state, "migrating") != 0 || !can_work(server->host) ||
        is_in_status(server, POST_COPY)) {
        return refuse(error, MSK_ERROR_CONFLICT, "it has no migration");
    }
    server->job++;
    server->migrating_to = NULL;
    set_migration(&server->live_migration, "cancelled");
    revert_allocations(server);
    end_task(server, server->vm_state);
    record(server, "live_migration_cancel", true, true);
    return true;
}

static bool
carry_out(const Request *request, GError **error)
{
    SimServer *server = request->server;

    if (server != NULL && server->vm_state == MSK_VM_DELETED) {
        return refuse(error, MSK_ERROR_NOT_FOUND, "there is no such server");
    }
    if (server != NULL && request->what >= MIGRATE) {
        return request->what == MIGRATE             ? migrate(server, request->host, error)
               : request->what == COLD_MIGRATE      ? cold_migrate(server, request->host, error)
               : request->what == CONFIRM_MIGRATION ? confirm_migration(server, error)
                                                    : abort_live_migration(server, error);
    }
    if (server != NULL && request->what >= RESET && server->by_hand_us != 0 &&
        sim_now_us() - server->by_hand_us < SIM_RACE_US) {
        sim_exempt(SIM_EXEMPT_RACE_WITH_OPERATOR);
        return refuse(error, MSK_ERROR_CONFLICT, "it is in task_state rebuilding, by an operator");
    }
    if (server != NULL && request->what >= STOP && server->has_never_run) {
        sim_fail("%s has never run, so Nova refuses to %s it", server->uuid, names[request->what]);
    }
    if (server != NULL && request->what >= STOP && !cloud.is_scripted) {
        if (request->what != STOP || server->task_state == NULL) { /* else Nova refuses it */
            check_request(server, request->what == RESET && request->vm_state == MSK_VM_ACTIVE &&
                                          sim_runs_where_shown(server)
                                      ? "mark as active"
                                      : names[request->what]);
        }
        /* One that is refused for good, and stays off, has no result that could be confirmed. Nor
         * has the rest of a resume whose process has crashed since it began. */
        bool is_void_pause = (request->what == PAUSE || request->what == UNPAUSE) &&
                             server->crashed_us > server->requested_us &&
                             g_strcmp0(server->requested_by, request->id) == 0 &&
                             server->copies == 0;

        if (!is_void_pause &&
            (request->what != EVACUATE || !server->has_share || server->wish != SIM_WISH_OFF)) {
            server->requested_us = sim_now_us();
            g_free(server->requested_by);
            server->requested_by = g_strdup(request->id);
        }
    }
    if (request->what == CHANGE_SERVICE && !cloud.is_scripted) {
        check_service_change(request->host, &request->change);
    }
    switch (request->what) {
    case LOCK:
    case UNLOCK:
        g_assert(server != NULL);
        server->locked = request->what == LOCK;
        server->locked_by_engine = server->locked;
        record(server, names[request->what], true, true);
        check_copies(server);
        return true;
    case STOP:
    case START:
        g_assert(server != NULL);
        if (request->what == STOP ? !stop(server, error) : !start(server, error)) {
            return false;
        }
        record(server, names[request->what], true, true);
        return true;
    case PAUSE:
    case UNPAUSE:
        g_assert(server != NULL);
        return set_paused(server, request->what == PAUSE, error);
    case RESET:
        g_assert(server != NULL);
        server->job += server->evacuating ? 0 : 1;
        record(server, "resetState", true, true);
        server->vm_state = request->vm_state;
        server->task_state = NULL;
        check_copies(server);
        return true;
    case EVACUATE:
        g_assert(server != NULL);
        if (server->has_share) {
            return refuse(error, MSK_ERROR_CONFLICT, "not with instances that have shares");
        }
        if (sim_is_up(server->host)) {
            return refuse(error, MSK_ERROR_CONFLICT, "its compute service is still in use");
        }
        record(server, "evacuate", true, true);
        evacuate(server, request->host);
        return true;
    case CHANGE_SERVICE:
        return change_service(request->host, &request->change, error);
    case ADD_TO_AGGREGATE:
        request->host->in_aggregate = true;
        return true;
    case MIGRATE:
    case ABORT_MIGRATION:
    case COLD_MIGRATE:
    case CONFIRM_MIGRATION:
        break;
    }
    g_assert_not_reached();
}

bool
sim_owner_has_overtaken(const SimServer *server)
{
    return cloud.is_history && server != NULL && server->owner_acted_us != 0 &&
           sim_exempt_if(sim_now_us() - server->owner_acted_us < SIM_RACE_US,
                         SIM_EXEMPT_LATE_REQUEST);
}

static void
carry_out_later(void *data)
{
    g_autofree Request *request = data;

    sim_sleep(LATE_US);
    if (sim_owner_has_overtaken(request->server)) {
        return;
    }
    sim_log("the lost request takes effect: %s %s", names[request->what],
            request->server != NULL ? request->server->uuid : request->host->name);
    (void) carry_out(request, NULL); /* nobody hears the answer */
}

/* ---- the driver -------------------------------------------------------------------------- */

static bool
no_answer(GError **error)
{
    return refuse(error, UNAVAILABLE, "the cloud does not answer");
}

/* Half of a call's time passes before the answer is made, half of it afterwards. */
static bool
begin_read(const char *what, SimFault *ret_fault, GError **error)
{
    *ret_fault = sim_begin_call(what);
    cloud.n_calls += g_str_equal(what, "list services") ? 0 : 1;
    sim_sleep(cloud.call_us / 2);
    return !cloud.away || no_answer(error);
}

static bool
end_read(SimFault fault, GError **error)
{
    sim_sleep(cloud.call_us - cloud.call_us / 2);
    sim_end_call(fault);
    return fault == SIM_FAULT_NONE || no_answer(error);
}

/* Nova reads all cells at once, and waits for each. */
static bool
end_list(SimFault fault, GError **error)
{
    if (cloud.other_cell_hangs) {
        sim_sleep(CELL_US);
    }
    return end_read(fault, error);
}

static bool
request(MskComputeCall *call, Request *request, GError **error)
{
    g_assert(request->server != NULL || request->host != NULL);
    if (cloud.is_scripted) {
        return carry_out(request, error);
    }
    const char *whom = request->server != NULL ? request->server->uuid : request->host->name;
    g_autofree char *what = g_strdup_printf("%s %s", names[request->what], whom);

    bool is_ordered = request->server != NULL &&
                      (request->what == STOP || request->what == START) &&
                      sim_follow_drain(request->server, call, request->what == START);

    if (request->server != NULL && request->what == EVACUATE) {
        if (request->server->is_evacuation_lost) {
            request->server->lost_on = request->server->claimed;
        }
        request->server->has_lost_evacuation =
            request->server->has_lost_evacuation || request->server->is_evacuation_lost;
        check_act(request->server->has_lost_evacuation ? SIM_ACT_EVACUATE_AGAIN : SIM_ACT_EVACUATE,
                  request->server->host);
    } else if (request->server != NULL && !is_ordered &&
               ((request->what == STOP && request->server->wish == SIM_WISH_ON) ||
                (request->what == START && request->server->wish != SIM_WISH_OFF))) {
        /* Only a stop takes Nova's record of a server that is off out of a late target's error. */
        bool is_repair = request->what == STOP && request->server->copies == 0 &&
                         request->server->vm_state == MSK_VM_ERROR &&
                         request->server->saved_us != 0;

        if (!sim_exempt_if_named(is_repair, SIM_EXEMPT_REPAIR_DURING_HOLD)) {
            check_restart(request->server, request->server->host);
        }
    }
    if (request->server != NULL && (request->what == EVACUATE || request->what == START)) {
        check_start_order(request->server);
    }
    if (request->server != NULL && (request->what == MIGRATE || request->what == COLD_MIGRATE)) {
        bool is_scheduled = request->what == MIGRATE && request->host == NULL;

        check_migration(request->server,
                        is_scheduled ? choose_host(request->server, NULL) : request->host);
    }
    check_not_observing(what);
    SimFault fault = sim_begin_call(what);
    g_autoptr(GError) reason = NULL;
    bool done = false;

    cloud.n_calls++;
    request->id = g_strdup(call->request_id); /* it may take effect late */
    sim_sleep(cloud.call_us / 2);
    if (cloud.away ||
        sim_is_silent(request->server != NULL ? request->server->host : request->host)) {
        call->effect_unknown = true;
        return no_answer(error);
    }
    if (sim_is_late(fault)) {
        sim_start(&nova, carry_out_later, g_memdup2(request, sizeof *request));
    } else if (!sim_is_lost(fault)) {
        unsigned n_actions = request->server != NULL ? request->server->actions->len : 0;

        done = carry_out(request, &reason);
        if (fault == SIM_FAULT_NONE && request->server != NULL &&
            request->server->actions->len > n_actions) {
            call->answer_id = newest_action(request->server)->id;
        }
        sim_log("%s: %s", what, done ? "done" : reason->message);
    }
    sim_sleep(cloud.call_us - cloud.call_us / 2);
    sim_end_call(fault);
    if (fault != SIM_FAULT_NONE) {
        call->effect_unknown = true;
        return no_answer(error);
    }
    if (!done) {
        g_propagate_error(error, g_steal_pointer(&reason));
    }
    return done;
}

static MskServer *
describe(SimServer *server)
{
    MskServer *self = msk_server_new(server->uuid);
    const MskServerAction *last = last_action(server);
    const SimHost *host = server->shown_on != NULL ? server->shown_on : server->host;

    self->name = g_strdup(server->uuid);
    self->host = g_strdup(host->name);
    self->vm_state = server->vm_state;
    self->task_state = g_strdup(server->task_state);
    self->power_state = server->has_stale_no_state  ? MSK_POWER_UNKNOWN
                        : server->is_off            ? MSK_POWER_OFF
                        : server->has_no_state      ? MSK_POWER_UNKNOWN
                        : server->paused_by_storage ? MSK_POWER_PAUSED
                                                    : MSK_POWER_RUNNING;
    self->updated_us = MAX(MAX(newest_action(server)->start_us, last->done_us), server->saved_us);
    self->host_status = g_strdup(host->forced_down ? "DOWN"
                                 : host->disabled  ? "MAINTENANCE"
                                 : sim_is_up(host) ? "UP"
                                                   : "UNKNOWN");
    self->locked = server->locked;
    self->launched_at = g_strdup_printf("%u", server->n_evacuations);
    self->vcpus = server->size;
    g_hash_table_insert(self->metadata, g_strdup("HA_Enabled"),
                        g_strdup(server->ha_enabled ? "True" : "False"));
    self->demands.vtpm = server->has_vtpm;
    self->demands.owners_secret = server->needs_owners_secret;
    self->demands.passthrough = server->has_gpu;
    self->demands.encrypted_memory = server->has_sev;
    if (server->needs_aggregate) {
        self->aggregate_specs = g_strsplit(MSK_AGGREGATE_SCOPE AGGREGATE " true", " ", -1);
    }
    if (server->needs_trait || server->forbids_trait) {
        self->traits = g_strsplit(server->needs_trait ? TRAIT : "!" TRAIT, " ", -1);
    }
    self->fault = g_strdup(
        server->vm_state == MSK_VM_ERROR && server->task_state == NULL ? server->failure : NULL);
    self->has_never_run = server->has_never_run;
    self->has_image_disk = server->has_image_disk || server->has_local_disk;
    if (server->is_excluded) {
        g_hash_table_insert(self->metadata, g_strdup("HA_Exclude"), g_strdup("True"));
    }
    if (server->stays_in_place) {
        g_hash_table_insert(self->metadata, g_strdup("HA_MoveForRoom"), g_strdup("False"));
    }
    if (server->start_order != 0) {
        self->project = g_strdup_printf("project%u", server->project);
        g_hash_table_insert(self->metadata, g_strdup("HA_StartOrder"),
                            g_strdup_printf("%u", server->start_order));
        g_hash_table_insert(self->metadata, g_strdup("HA_StartDelay"),
                            g_strdup_printf("%u", server->start_delay_s));
    }
    if (server->priority != NULL) {
        g_hash_table_insert(self->metadata, g_strdup("HA_Priority"), g_strdup(server->priority));
    }
    if (sim_is_right(server) && server->shown_on == NULL) {
        server->seen_us = sim_now_us();
    }
    return self;
}

static bool
find_host([[maybe_unused]] MskCompute *self, [[maybe_unused]] MskComputeCall *call,
          const char *host, GError **error)
{
    return sim_find_host(host) != NULL || refuse(error, MSK_ERROR_NOT_FOUND, "no such host");
}

static MskServer *
get_server([[maybe_unused]] MskCompute *self, [[maybe_unused]] MskComputeCall *call,
           const MskServerRef *ref, GError **error)
{
    SimServer *server = sim_find_server(ref->uuid);
    g_autoptr(MskServer) answer = NULL;
    SimFault fault;

    if (!begin_read("get a server", &fault, error)) {
        return NULL;
    }
    bool silent = server != NULL && sim_is_silent(server->host);

    if (server != NULL && server->vm_state != MSK_VM_DELETED) {
        answer = describe(server);
    }
    if (!end_read(fault, error) || (silent && !no_answer(error))) {
        return NULL;
    }
    if (answer == NULL) {
        (void) refuse(error, MSK_ERROR_NOT_FOUND, "there is no such server");
    }
    return g_steal_pointer(&answer);
}

static void
free_server(void *server)
{
    msk_server_free(server);
}

/* What a silent cell has is left out. */
static GPtrArray *
list(const char *host, GError **error)
{
    g_autoptr(GPtrArray) answer = g_ptr_array_new_with_free_func(free_server);
    SimFault fault;

    if (!begin_read("list servers", &fault, error)) {
        return NULL;
    }
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        SimServer *server = &cloud.servers[i];
        const SimHost *shown = server->shown_on != NULL ? server->shown_on : server->host;

        if (!sim_is_silent(shown) && (host == NULL || strcmp(shown->name, host) == 0) &&
            server->vm_state != MSK_VM_DELETED) {
            g_ptr_array_add(answer, describe(server));
        }
    }
    return end_list(fault, error) ? g_steal_pointer(&answer) : NULL;
}

static GPtrArray *
list_servers([[maybe_unused]] MskCompute *self, [[maybe_unused]] MskComputeCall *call,
             const char *host, GError **error)
{
    const SimHost *known = sim_find_host(host);
    g_autoptr(GPtrArray) servers = list(host, error);

    /* The driver asks the hypervisors as well when there are none. */
    if (servers != NULL && known != NULL && sim_is_silent(known)) {
        (void) no_answer(error);
        return NULL;
    }
    return g_steal_pointer(&servers);
}

static void
free_service(void *service)
{
    msk_compute_service_free(service);
}

/* @died_us: on sim_now_us(); 0: it runs. */
static void
add_control_service(GPtrArray *services, const char *binary, const char *host, int64_t died_us)
{
    MskComputeService *service = g_new0(MskComputeService, 1);
    int64_t last_us = died_us != 0 ? died_us : sim_now_us();
    int64_t age_us = sim_now_us() - (last_us - last_us % BEAT_US);

    *service = (MskComputeService){.id = g_strdup(host),
                                   .host = g_strdup(host),
                                   .binary = g_strdup(binary),
                                   .up = age_us <= DOWN_US,
                                   .enabled = true,
                                   .updated_us = nova_now_us() - (age_us - age_us % SECOND)};
    g_ptr_array_add(services, service);
}

static GPtrArray *
list_services([[maybe_unused]] MskCompute *self, [[maybe_unused]] MskComputeCall *call,
              const char *binary, GError **error)
{
    g_autoptr(GPtrArray) answer = g_ptr_array_new_with_free_func(free_service);
    SimFault fault;

    if (!begin_read("list services", &fault, error)) {
        return NULL;
    }
    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        const SimHost *host = &cloud.hosts[i];

        if (sim_is_silent(host)) {
            continue;
        }
        MskComputeService *service = g_new0(MskComputeService, 1);

        *service = (MskComputeService){.id = g_strdup(host->name),
                                       .host = g_strdup(host->name),
                                       .binary = g_strdup(MSK_NOVA_COMPUTE),
                                       .up = sim_is_up(host),
                                       .enabled = !host->disabled,
                                       .forced_down = host->forced_down,
                                       .disabled_reason = g_strdup(host->disabled_reason),
                                       .updated_us = host->written_us};
        g_ptr_array_add(answer, service);
    }
    if (binary == NULL) {
        add_control_service(answer, MSK_NOVA_SCHEDULER, "control1", cloud.scheduler_died_us);
    }
    for (unsigned i = 1; binary == NULL && i <= cloud.n_conductors; i++) {
        g_autofree char *name = g_strdup_printf("control%u", i);

        add_control_service(answer, MSK_NOVA_CONDUCTOR, name, cloud.conductor_died_us);
    }
    if (binary == NULL && cloud.has_cells) {
        add_control_service(answer, MSK_NOVA_CONDUCTOR, "cell2", 0);
    }
    return end_list(fault, error) ? g_steal_pointer(&answer) : NULL;
}

static MskComputeService *
get_service(MskCompute *self, MskComputeCall *call, const char *host, const char *binary,
            GError **error)
{
    g_autoptr(GPtrArray) services = list_services(self, call, binary, error);

    for (unsigned i = 0; services != NULL && i < services->len; i++) {
        if (strcmp(((const MskComputeService *) g_ptr_array_index(services, i))->host, host) == 0) {
            return g_ptr_array_steal_index(services, i);
        }
    }
    if (services != NULL && sim_find_host(host) != NULL) {
        (void) no_answer(error);
    } else if (services != NULL) {
        (void) refuse(error, MSK_ERROR_NOT_FOUND, "there is no such service");
    }
    return NULL;
}

static bool
set_service([[maybe_unused]] MskCompute *self, MskComputeCall *call,
            const MskComputeService *service, const MskServiceChange *change, GError **error)
{
    return request(
        call,
        &(Request){.what = CHANGE_SERVICE, .host = sim_find_host(service->host), .change = *change},
        error);
}

static void
free_migration(void *migration)
{
    msk_migration_free(migration);
}

static GPtrArray *
list_migrations([[maybe_unused]] MskCompute *self, [[maybe_unused]] MskComputeCall *call,
                const char *source_host, GError **error)
{
    g_autoptr(GPtrArray) answer = g_ptr_array_new_with_free_func(free_migration);
    SimFault fault;

    if (!begin_read("list migrations", &fault, error)) {
        return NULL;
    }
    if (cloud.n_silent > 0 || sim_is_silent(sim_find_host(source_host))) {
        cloud.n_silent -= cloud.n_silent > 0 ? 1 : 0;
        (void) no_answer(error);
        return NULL;
    }
    for (unsigned i = 0; i < cloud.migrations->len; i++) {
        const MskMigration *one = g_ptr_array_index(cloud.migrations, i);

        if (strcmp(one->source_host, source_host) == 0) {
            g_ptr_array_add(answer, copy_migration(one));
        }
    }
    return end_list(fault, error) ? g_steal_pointer(&answer) : NULL;
}

/* A migration that is done shows that Nova has started the server on its target, but no more. */
static void
note_arrival(const MskMigration *migration)
{
    SimServer *server = sim_find_server(migration->instance_uuid);

    if (g_str_equal(migration->status, "done") && migration->id == server->started_by_id) {
        server->seen_us =
            MAX(server->seen_us, migration->updated_us - nova_now_us() + sim_now_us());
    }
}

/* What a silent cell has is left out. */
static GPtrArray *
list_changed_evacuations([[maybe_unused]] MskCompute *self, [[maybe_unused]] MskComputeCall *call,
                         int64_t since_us, GError **error)
{
    g_autoptr(GPtrArray) answer = g_ptr_array_new_with_free_func(free_migration);
    int64_t ahead_us = nova.clock_us - sim_machine()->clock_us;
    SimFault fault;

    if (!begin_read("list changed evacuations", &fault, error)) {
        return NULL;
    }
    for (unsigned i = 0; i < cloud.migrations->len; i++) {
        const MskMigration *one = g_ptr_array_index(cloud.migrations, i);

        /* What was never changed has no time of a change. */
        if (!sim_is_silent(sim_find_host(one->source_host)) &&
            strcmp(one->status, "accepted") != 0 &&
            one->updated_us >= since_us + ahead_us - CLOCKS_US) {
            g_ptr_array_add(answer, copy_migration(one));
            note_arrival(one);
        }
    }
    return end_list(fault, error) ? g_steal_pointer(&answer) : NULL;
}

static GPtrArray *
list_server_groups([[maybe_unused]] MskCompute *self, [[maybe_unused]] MskComputeCall *call,
                   [[maybe_unused]] const char *const *uuids, [[maybe_unused]] int64_t timeout_us,
                   GError **error)
{
    g_autoptr(GPtrArray) answer =
        g_ptr_array_new_with_free_func((GDestroyNotify) msk_server_group_free);
    SimFault fault;

    if (!begin_read("list server groups", &fault, error)) {
        return NULL;
    }
    if (cloud.fails_to_list_groups) {
        (void) no_answer(error);
        return NULL;
    }
    for (MskGroupPolicy policy = MSK_GROUP_SOFT; policy <= MSK_GROUP_ANTI_AFFINITY; policy++) {
        MskServerGroup *group = msk_server_group_new("group", policy);

        for (unsigned i = 0; i < cloud.n_servers; i++) {
            if (cloud.servers[i].policy == policy) {
                g_ptr_array_add(group->members, g_strdup(cloud.servers[i].uuid));
            }
        }
        g_ptr_array_add(answer, group);
    }
    return end_read(fault, error) ? g_steal_pointer(&answer) : NULL;
}

static GPtrArray *
list_hypervisors([[maybe_unused]] MskCompute *self, [[maybe_unused]] MskComputeCall *call,
                 [[maybe_unused]] int64_t timeout_us, GError **error)
{
    g_autoptr(GPtrArray) answer =
        g_ptr_array_new_with_free_func((GDestroyNotify) msk_hypervisor_free);
    SimFault fault;

    if (!begin_read("list hypervisors", &fault, error) ||
        (cloud.cell_silent && !no_answer(error))) {
        return NULL;
    }
    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        MskHypervisor *one = msk_hypervisor_new(cloud.hosts[i].name, cloud.hosts[i].name);

        one->version = 8002002 + cloud.hosts[i].n_upgrades * INT64_C(1000000);
        g_ptr_array_add(answer, one);
    }
    return end_list(fault, error) ? g_steal_pointer(&answer) : NULL;
}

/* Each slot is one MiB. That a host is "full" is something that only the scheduler knows. */
static bool
read_room([[maybe_unused]] MskCompute *self, [[maybe_unused]] MskComputeCall *call,
          MskHypervisor *hypervisor, [[maybe_unused]] int64_t timeout_us, GError **error)
{
    const SimHost *host = sim_find_host(hypervisor->id);
    SimFault fault;

    if (cloud.is_placement_away) {
        return no_answer(error);
    }
    if (!begin_read("ask Placement", &fault, error)) {
        return false;
    }
    hypervisor->free.of[MSK_AMOUNT_VCPUS] = G_MAXINT32;
    hypervisor->free.of[MSK_AMOUNT_MEMORY_MIB] =
        (int64_t) (host->slots > 0 ? host->slots : SIM_MAX_SERVERS) - count_allocations(host);
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        const SimServer *server = &cloud.servers[i];

        const MskAmounts slot = {.of[MSK_AMOUNT_MEMORY_MIB] = slots_of(server)};

        for (SimConsumer consumer = 0; consumer < SIM_N_CONSUMERS; consumer++) {
            if (is_allocated(server, consumer, host)) {
                char *uuid = consumer == SIM_CONSUMER_SERVER
                                 ? g_strdup(server->uuid)
                                 : g_strdup_printf("%s-migration%d", server->uuid, (int) consumer);

                g_hash_table_insert(hypervisor->taken, uuid, g_memdup2(&slot, sizeof slot));
            }
        }
    }
    hypervisor->is_read = end_read(fault, error);
    return hypervisor->is_read;
}

static GHashTable *
find_trait([[maybe_unused]] MskCompute *self, [[maybe_unused]] MskComputeCall *call,
           [[maybe_unused]] const char *trait, [[maybe_unused]] int64_t timeout_us, GError **error)
{
    g_autoptr(GHashTable) answer = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    SimFault fault;

    if (!begin_read("ask Placement for a trait", &fault, error) ||
        (cloud.hides_aggregates && !refuse(error, MSK_ERROR_DENIED, "the policy forbids that"))) {
        return NULL;
    }
    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        if (cloud.hosts[i].has_trait) {
            g_hash_table_insert(answer, g_strdup(cloud.hosts[i].name),
                                GUINT_TO_POINTER(MSK_TRAIT_ON_HOST));
        }
    }
    return end_read(fault, error) ? g_steal_pointer(&answer) : NULL;
}

static GPtrArray *
list_allocated([[maybe_unused]] MskCompute *self, [[maybe_unused]] MskComputeCall *call,
               const char *uuid, GError **error)
{
    const SimServer *server = sim_find_server(uuid);
    g_autoptr(GPtrArray) answer = g_ptr_array_new_with_free_func(g_free);
    SimFault fault;

    if (!begin_read("ask Placement for a server", &fault, error)) {
        return NULL;
    }
    for (unsigned i = 0; server != NULL && i < cloud.n_hosts; i++) {
        const SimHost *host = &cloud.hosts[i];

        if (is_allocated(server, SIM_CONSUMER_SERVER, host)) {
            g_ptr_array_add(answer, g_strdup(host->name));
        }
    }
    return end_read(fault, error) ? g_steal_pointer(&answer) : NULL;
}

static void
free_action(void *action)
{
    msk_server_action_free(action);
}

static GPtrArray *
list_actions([[maybe_unused]] MskCompute *self, [[maybe_unused]] MskComputeCall *call,
             const char *uuid, GError **error)
{
    const SimServer *server = sim_find_server(uuid);
    g_autoptr(GPtrArray) answer = g_ptr_array_new_with_free_func(free_action);
    SimFault fault;

    if (!begin_read("list actions", &fault, error)) {
        return NULL;
    }
    if (cloud.hides_actions) {
        (void) (end_read(fault, error) && refuse(error, MSK_ERROR_DENIED, "403"));
        return NULL;
    }
    for (unsigned i = 0; server != NULL && i < server->actions->len; i++) {
        MskServerAction *copy =
            g_memdup2(g_ptr_array_index(server->actions, i), sizeof(MskServerAction));

        copy->name = g_strdup(copy->name);
        g_ptr_array_add(answer, copy);
    }
    return end_read(fault, error) ? g_steal_pointer(&answer) : NULL;
}

static bool
is_running([[maybe_unused]] MskCompute *self, MskComputeCall *call, const char *uuid, bool *ret,
           GError **error)
{
    SimServer *server = sim_find_server(uuid);
    SimHost *host = server->shown_on != NULL ? server->shown_on : server->host;
    SimFault fault;

    if (!begin_read("query the hypervisor", &fault, error)) {
        return false;
    }
    if (cloud.hides_diagnostics) {
        return end_read(fault, error) && refuse(error, MSK_ERROR_DENIED, "403");
    }
    if (!can_work(host) || cloud.bus_down) {
        sim_sleep(QUERY_US);
        return end_read(fault, error) && no_answer(error);
    }
    if (host->libvirtd_down || sim_is_silent(host)) {
        call->status = 500;
        return end_read(fault, error) && refuse(error, UNAVAILABLE, "500");
    }
    *ret = (server->copies & bit(host)) != 0 && !server->paused_by_storage;
    return end_read(fault, error);
}

static bool
has_open_migration(const SimServer *server)
{
    return server->migrating_to != NULL || server->arriving_on != NULL ||
           g_strcmp0(server->live_migration.status, "running") == 0;
}

static bool
find_live_migration([[maybe_unused]] MskCompute *self, [[maybe_unused]] MskComputeCall *call,
                    const char *uuid, MskMigration **ret, GError **error)
{
    const SimServer *server = sim_find_server(uuid);
    SimFault fault;

    if (!begin_read("look for a live migration", &fault, error) || !end_read(fault, error)) {
        return false;
    }
    *ret = server != NULL && has_open_migration(server) ? copy_migration(&server->live_migration)
                                                        : NULL;
    return true;
}

/* @index: 0 for the last one. Returns: (nullable) */
static const MskMigration *
live_migration_at(const SimServer *server, unsigned index)
{
    if (index == 0) {
        return server->live_migration.status != NULL ? &server->live_migration : NULL;
    }
    return index <= server->earlier_migrations->len ? server->earlier_migrations->pdata[index - 1]
                                                    : NULL;
}

static GPtrArray *
list_changed_live_migrations([[maybe_unused]] MskCompute *self,
                             [[maybe_unused]] MskComputeCall *call, int64_t since_us,
                             GError **error)
{
    int64_t ahead_us = nova.clock_us - sim_machine()->clock_us;
    SimFault fault;

    if (!begin_read("list changed live migrations", &fault, error) || !end_list(fault, error)) {
        return NULL;
    }
    GPtrArray *answer = g_ptr_array_new_with_free_func(free_migration);

    for (unsigned i = 0; i < cloud.n_servers; i++) {
        const SimServer *server = &cloud.servers[i];
        const MskMigration *one = NULL;

        for (unsigned j = 0; (one = live_migration_at(server, j)) != NULL; j++) {
            if (!sim_is_silent(server->host) &&
                one->updated_us >= since_us + ahead_us - CLOCKS_US) {
                g_ptr_array_add(answer, copy_migration(one));
            }
        }
    }
    return answer;
}

static GPtrArray *
list_live_migrations([[maybe_unused]] MskCompute *self, [[maybe_unused]] MskComputeCall *call,
                     const char *uuid, GError **error)
{
    SimFault fault;

    if (!begin_read("list live migrations", &fault, error) || !end_read(fault, error)) {
        return NULL;
    }
    GPtrArray *answer = g_ptr_array_new_with_free_func(free_migration);

    for (unsigned i = 0; i < cloud.n_servers; i++) {
        const SimServer *server = &cloud.servers[i];
        const MskMigration *one = NULL;

        for (unsigned j = 0; (one = live_migration_at(server, j)) != NULL; j++) {
            bool runs = j == 0 ? has_open_migration(server) : g_str_equal(one->status, "running");

            if (uuid != NULL ? g_str_equal(server->uuid, uuid) : runs) {
                g_ptr_array_add(answer, copy_migration(one));
            }
        }
    }
    return answer;
}

static bool
get_progress([[maybe_unused]] MskCompute *self, [[maybe_unused]] MskComputeCall *call,
             const char *uuid, MskMigrationProgress *ret, GError **error)
{
    const SimServer *server = sim_find_server(uuid);
    SimFault fault;

    if (!begin_read("read the progress", &fault, error) || !end_read(fault, error)) {
        return false;
    }
    *ret = (MskMigrationProgress){0};
    if (is_in_status(server, "running")) {
        *ret = sim_copy_progress(server);
    } else if (is_in_status(server, "queued")) {
        ret->phase = MSK_PHASE_QUEUED;
    }
    return true;
}

static bool
get_failure([[maybe_unused]] MskCompute *self, [[maybe_unused]] MskComputeCall *call,
            const char *uuid, [[maybe_unused]] const char *request_id, char **ret, GError **error)
{
    const SimServer *server = sim_find_server(uuid);
    SimFault fault;

    if (!begin_read("read the events", &fault, error) || !end_read(fault, error)) {
        return false;
    }
    /* An event has only the class of a foreign exception. */
    const char *cause =
        g_strcmp0(server->failure, LOCK_FAULT) == 0 ? "libvirtError" : server->failure;

    *ret = g_strdup(last_action(server)->failed ? cause : NULL);
    return true;
}

static bool
is_action_queued([[maybe_unused]] MskCompute *self, [[maybe_unused]] MskComputeCall *call,
                 const char *uuid, const char *request_id, bool *ret, GError **error)
{
    SimFault fault;

    if (!begin_read("read an action", &fault, error) || !end_read(fault, error)) {
        return false;
    }
    size_t number = strtoul(strrchr(request_id, '-') + 1, NULL, 10);

    *ret = sim_find_server(uuid)->queues->pdata[number] != NULL;
    return true;
}

static bool
has_share([[maybe_unused]] MskCompute *self, [[maybe_unused]] MskComputeCall *call,
          const char *uuid, bool *ret, GError **error)
{
    SimFault fault;

    if (!begin_read("list shares", &fault, error) || !end_read(fault, error)) {
        return false;
    }
    *ret = sim_find_server(uuid)->has_share;
    return true;
}

static GPtrArray *
list_aggregates([[maybe_unused]] MskCompute *self, [[maybe_unused]] MskComputeCall *call,
                [[maybe_unused]] int64_t timeout_us, GError **error)
{
    g_autoptr(GPtrArray) answer =
        g_ptr_array_new_with_free_func((GDestroyNotify) msk_aggregate_free);
    MskAggregate *aggregate = g_new0(MskAggregate, 1);
    SimFault fault;

    aggregate->id = 1;
    aggregate->name = g_strdup(AGGREGATE);
    aggregate->hosts = g_ptr_array_new_with_free_func(g_free);
    aggregate->metadata = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    g_hash_table_insert(aggregate->metadata, g_strdup(AGGREGATE), g_strdup("true"));
    g_ptr_array_add(answer, aggregate);
    if (!begin_read("list aggregates", &fault, error) ||
        (cloud.hides_aggregates && !refuse(error, MSK_ERROR_DENIED, "the policy forbids that"))) {
        return NULL;
    }
    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        if (cloud.hosts[i].in_aggregate) {
            g_ptr_array_add(aggregate->hosts, g_strdup(cloud.hosts[i].name));
        }
    }
    return end_read(fault, error) ? g_steal_pointer(&answer) : NULL;
}

static bool
set_aggregate_host([[maybe_unused]] MskCompute *self, MskComputeCall *call,
                   [[maybe_unused]] int64_t aggregate_id, const char *host,
                   [[maybe_unused]] bool member, GError **error)
{
    return request(call, &(Request){.what = ADD_TO_AGGREGATE, .host = sim_find_host(host)}, error);
}

static bool
change_server(MskComputeCall *call, What what, const char *uuid, GError **error)
{
    SimServer *server = sim_find_server(uuid);

    return server != NULL ? request(call, &(Request){.what = what, .server = server}, error)
                          : refuse(error, MSK_ERROR_NOT_FOUND, "there is no such server");
}

static bool
stop_server([[maybe_unused]] MskCompute *self, MskComputeCall *call, const MskServerRef *ref,
            GError **error)
{
    return change_server(call, STOP, ref->uuid, error);
}

static bool
start_server([[maybe_unused]] MskCompute *self, MskComputeCall *call, const MskServerRef *ref,
             GError **error)
{
    return change_server(call, START, ref->uuid, error);
}

static bool
pause_server([[maybe_unused]] MskCompute *self, MskComputeCall *call, const MskServerRef *ref,
             bool paused, GError **error)
{
    return change_server(call, paused ? PAUSE : UNPAUSE, ref->uuid, error);
}

static bool
set_locked([[maybe_unused]] MskCompute *self, MskComputeCall *call, const char *uuid, bool locked,
           GError **error)
{
    return change_server(call, locked ? LOCK : UNLOCK, uuid, error);
}

static bool
reset_state([[maybe_unused]] MskCompute *self, MskComputeCall *call, const char *uuid,
            MskVmState vm_state, GError **error)
{
    return request(call,
                   &(Request){.what = RESET, .server = sim_find_server(uuid), .vm_state = vm_state},
                   error);
}

static bool
evacuate_server([[maybe_unused]] MskCompute *self, MskComputeCall *call, const char *uuid,
                const char *target, GError **error)
{
    return request(call,
                   &(Request){.what = EVACUATE,
                              .server = sim_find_server(uuid),
                              .host = sim_find_host(target)},
                   error);
}

static bool
migrate_server([[maybe_unused]] MskCompute *self, MskComputeCall *call, const MskServerRef *ref,
               const char *target, GError **error)
{
    Request wanted = {
        .what = MIGRATE, .server = sim_find_server(ref->uuid), .host = sim_find_host(target)};

    return request(call, &wanted, error);
}

static bool
cold_migrate_server([[maybe_unused]] MskCompute *self, MskComputeCall *call, const char *uuid,
                    const char *target, GError **error)
{
    Request wanted = {
        .what = COLD_MIGRATE, .server = sim_find_server(uuid), .host = sim_find_host(target)};

    return request(call, &wanted, error);
}

static bool
confirm([[maybe_unused]] MskCompute *self, MskComputeCall *call, const char *uuid, GError **error)
{
    return change_server(call, CONFIRM_MIGRATION, uuid, error);
}

static bool
abort_migration([[maybe_unused]] MskCompute *self, MskComputeCall *call, const MskServerRef *ref,
                GError **error)
{
    return change_server(call, ABORT_MIGRATION, ref->uuid, error);
}

static void
free_compute(MskCompute *self)
{
    g_free(self);
}

static GHashTable *
list_projects([[maybe_unused]] MskCompute *compute, [[maybe_unused]] const char *name,
              [[maybe_unused]] int64_t timeout_us, [[maybe_unused]] GError **error)
{
    return g_hash_table_new(g_str_hash, g_str_equal);
}

MskCompute *
sim_compute_new(void)
{
    static const MskNovaClient client = {
        .get_service = get_service,
        .list_services = list_services,
        .set_service = set_service,
        .list_servers = list_servers,
        .list_migrations = list_migrations,
        .list_changed_evacuations = list_changed_evacuations,
        .list_changed_live_migrations = list_changed_live_migrations,
        .list_actions = list_actions,
        .is_running = is_running,
        .find_live_migration = find_live_migration,
        .list_live_migrations = list_live_migrations,
        .get_progress = get_progress,
        .get_failure = get_failure,
        .cold_migrate = cold_migrate_server,
        .confirm_migration = confirm,
        .has_share = has_share,
        .is_action_queued = is_action_queued,
        .evacuate = evacuate_server,
        .set_locked = set_locked,
        .reset_state = reset_state,
        .list_aggregates = list_aggregates,
        .list_server_groups = list_server_groups,
        .list_hypervisors = list_hypervisors,
        .read_room = read_room,
        .find_trait = find_trait,
        .list_allocated = list_allocated,
        .set_aggregate_host = set_aggregate_host,
        .list_projects = list_projects,
    };
    static const MskComputeDriver driver = {
        .name = "nova",
        .find_host = find_host,
        .get_server = get_server,
        .stop_server = stop_server,
        .start_server = start_server,
        .set_paused = pause_server,
        .migrate_server = migrate_server,
        .abort_migration = abort_migration,
        .free = free_compute,
        .nova = &client,
    };
    MskCompute *self = g_new0(MskCompute, 1);

    *self = MSK_COMPUTE(&driver);
    return self;
}

/* ---- what happens, and what people do ---------------------------------------------------- */

void
sim_halt(SimServer *server)
{
    sim_log("%s hangs", server->uuid);
    server->hangs = true;
}

void
sim_shut_down(SimServer *server)
{
    if (!sim_runs_where_shown(server) || server->hangs || server->task_state != NULL ||
        (server->life > 1 && sim_now_us() < server->booted_us + GUEST_BOOT_US)) {
        return;
    }
    sim_log("the guest of %s powers itself off", server->uuid);
    sim_end_processes(server, MSK_STOPPED_SHUTDOWN);
    server->powered_itself_off = true;
    server->stopped_us = sim_now_us();
    server->wish = SIM_WISH_OFF;
    begin_job(server, notice_death, (Job){0});
}

/* Of a locked server Nova lets nobody else change anything, nor of one that has a task. */
static bool
may_change(const SimServer *server)
{
    return !server->locked && server->task_state == NULL;
}

void
sim_stop(SimServer *server)
{
    if (!may_change(server) || server->vm_state == MSK_VM_STOPPED ||
        server->vm_state == MSK_VM_DELETED) {
        return;
    }
    if (stop(server, NULL)) {
        sim_log("its owner stops %s", server->uuid);
        server->wish = SIM_WISH_OFF;
        server->stopped_us = server->owner_acted_us = sim_now_us();
        record(server, "stop", true, false);
    }
}

void
sim_lose_stop(SimServer *server)
{
    sim_log("no host takes the stop of %s, and an operator resets its state", server->uuid);
    record(server, "stop", true, false);
    server->queues->pdata[server->queues->len - 1] = &nowhere;
    record(server, "resetState", true, false);
}

void
sim_shelve(SimServer *server)
{
    g_assert_true(server->host->off && may_change(server));
    sim_log("its owner shelves %s", server->uuid);
    record(server, "shelve", true, false);
    server->task_state = "shelving";
    server->shelve_queued_on = server->host;
    server->wish = SIM_WISH_OTHER;
}

void
sim_reset_task(SimServer *server)
{
    sim_log("an operator resets the state of %s", server->uuid);
    record(server, "resetState", true, false);
    server->job++;
    server->task_state = NULL;
    server->vm_state = MSK_VM_ACTIVE;
}

void
sim_detach_volume(SimServer *server)
{
    record(server, "detach_volume", true, false);
}

void
sim_start_server(SimServer *server)
{
    if (!may_change(server) || server->vm_state != MSK_VM_STOPPED) {
        return;
    }
    if (start(server, NULL)) {
        sim_log("its owner starts %s", server->uuid);
        server->wish = SIM_WISH_ON;
        record(server, "start", true, false);
    }
}

void
sim_delete(SimServer *server)
{
    if (server->vm_state == MSK_VM_DELETED || !may_change(server)) {
        return;
    }
    sim_log("its owner deletes %s", server->uuid);
    server->wish = SIM_WISH_DELETED;
    sim_end_processes(server, MSK_STOPPED_DESTROYED);
    server->job++;
    record(server, "delete", true, false);
    set_state(server, MSK_VM_DELETED);
}

void
sim_evacuate(SimServer *server)
{
    sim_log("an operator evacuates %s", server->uuid);
    record(server, "evacuate", true, false);
    evacuate(server, NULL);
}

/* Its owner replaces its QEMU process, and so wants it to run. */
static void
replace_process(SimServer *server)
{
    end_process(server);
    if (server->powered_itself_off && server->vm_state == MSK_VM_ACTIVE) {
        server->wish = SIM_WISH_ON;
    }
}

static void
rebuild_later(void *data)
{
    g_autofree Job *job = data;

    if (!wait_for_compute(job, 2 * SECOND)) {
        return;
    }
    if (job->server->vm_state == MSK_VM_STOPPED) {
        end_task(job->server, MSK_VM_STOPPED);
    } else {
        boot(job->server, job->server->host);
    }
}

void
sim_rebuild(SimServer *server)
{
    if (!may_change(server) ||
        (server->vm_state != MSK_VM_ACTIVE && server->vm_state != MSK_VM_STOPPED)) {
        return;
    }
    sim_log("its owner rebuilds %s", server->uuid);
    record(server, "rebuild", true, false);
    server->owner_acted_us = sim_now_us();
    replace_process(server);
    server->task_state = "rebuilding";
    check_copies(server);
    begin_job(server, rebuild_later, (Job){0});
}

void
sim_reboot(SimServer *server)
{
    if (!may_change(server) || server->vm_state != MSK_VM_ACTIVE) {
        return;
    }
    sim_log("its owner reboots %s", server->uuid);
    record(server, "reboot", true, false);
    replace_process(server);
    server->task_state = "rebooting_hard";
    begin_job(server, start_later, (Job){0});
}

static void
confirm_later(void *data)
{
    g_autofree Job *job = data;

    sim_sleep(300 * SECOND);
    if (!is_replaced(job) && job->server->vm_state == MSK_VM_RESIZED) {
        sim_log("its owner confirms the resize of %s", job->server->uuid);
        free_source(job->server);
        set_state(job->server, MSK_VM_ACTIVE);
    } else if (job->server->vm_state == MSK_VM_RESIZED && job->server->is_off &&
               job->server->powered_itself_off && job->server->task_state == NULL) {
        free_source(job->server);
        set_state(job->server, MSK_VM_STOPPED);
    }
}

static void
resize_later(void *data)
{
    g_autofree Job *job = data;
    SimServer *server = job->server;

    if (!wait_for_compute(job, 2 * SECOND)) {
        return;
    }
    if (can_work(job->target)) {
        server->host = job->target;
        boot(server, job->target);
        set_state(server, MSK_VM_RESIZED);
        begin_job(server, confirm_later, (Job){0});
    } else {
        revert_allocations(server);
        boot(server, server->host);
    }
}

void
sim_resize(SimServer *server)
{
    SimHost *target = choose_host(server, NULL);

    if (!may_change(server) || server->vm_state != MSK_VM_ACTIVE || target == NULL) {
        return;
    }
    sim_log("its owner resizes %s, and it goes to %s", server->uuid, target->name);
    record(server, "resize", true, false);
    allocate_for_migration(server, target);
    replace_process(server);
    server->task_state = "resize_migrating";
    check_copies(server);
    begin_job(server, resize_later, (Job){.target = target});
}

void
sim_hand_over(SimServer *server, SimHost *target)
{
    sim_log("the source of a cold migration hands %s over to %s", server->uuid, target->name);
    record(server, "migrate", true, false);
    allocate_for_migration(server, target);
    replace_process(server);
    server->host = target;
    server->task_state = "resize_migrated";
}

static void
snapshot_later(void *data)
{
    g_autofree Job *job = data;

    SimServer *server = job->server;
    bool is_live = server->copies != 0;

    if (!wait_for_compute(job, cloud.snapshot_us)) {
        return;
    }
    if (is_live && server->copies == 0) {
        sim_log("the task %s of %s is stuck", server->task_state, server->uuid);
        return;
    }
    server->task_state = "image_uploading";
    if (wait_for_compute(job, 10 * SECOND)) {
        end_task(server, server->vm_state);
    }
}

void
sim_snapshot(SimServer *server)
{
    if (!may_change(server) || server->vm_state != MSK_VM_ACTIVE) {
        return;
    }
    sim_log("its owner takes a snapshot of %s", server->uuid);
    record(server, "createImage", true, false);
    server->task_state = "image_pending_upload";
    server->is_off = can_work(server->host) ? server->copies == 0 : server->is_off;
    begin_job(server, snapshot_later, (Job){0});
}

static bool
is_behind_another(const SimServer *server)
{
    for (unsigned i = 0; cloud.queues_migrations && i < cloud.n_servers; i++) {
        const SimServer *other = &cloud.servers[i];

        if (other != server && other->host == server->host &&
            (is_in_status(other, "running") || is_in_status(other, POST_COPY))) {
            return true;
        }
    }
    return false;
}

/* Nova takes a source whose QEMU process is gone for a migration that has completed. */
static void
migrate_later(void *data)
{
    g_autofree Job *job = data;
    SimServer *server = job->server;

    while (!is_replaced(job) && is_in_status(server, "queued")) {
        sim_sleep(SECOND);
        if (!is_replaced(job) && !is_behind_another(server)) {
            set_migration(&server->live_migration, "running");
        }
    }
    server->copy_began_us = sim_now_us();
    do {
        sim_sleep(cloud.evacuation_us);
        if (server->has_post_copy && !is_replaced(job) &&
            sim_now_us() - server->copy_began_us >= 10 * SECOND) {
            set_migration(&server->live_migration, POST_COPY);
        }
    } while (sim_is_copying(server) && !is_replaced(job) && !server->host->off &&
             can_work(job->target));
    if (is_replaced(job) || server->host->off) {
        return;
    }
    server->migrating_to = NULL;
    set_migration(&server->live_migration, can_work(job->target) ? "completed" : "error");
    if (!can_work(job->target)) { /* it was cancelled */
        revert_allocations(server);
        end_task(server, server->vm_state);
        return;
    }
    sim_log("%s is migrated from %s to %s%s", server->uuid, server->host->name, job->target->name,
            server->copies == 0 ? ", and runs nowhere" : "");
    sim_move_process(server, server->host, job->target);
    server->host = job->target;
    server->arrived_us = sim_now_us();
    free_source(server);
    server->has_no_state = server->copies == 0;
    end_task(server, server->copies == 0 && cloud.migration_errs ? MSK_VM_ERROR : MSK_VM_ACTIVE);
    if (cloud.loses_arrivals) { /* the source waits for its target's answer in vain */
        server->arriving_on = job->target;
        sim_sleep(60 * SECOND);
        sim_log("the source of %s records it on %s, in error", server->uuid, job->target->name);
        server->arriving_on = NULL;
        server->host = job->target;
        set_state(server, MSK_VM_ERROR);
    }
}

void
sim_migrate(SimServer *server, SimHost *target)
{
    if (!may_change(server) || !sim_runs_where_shown(server) || server->host == target ||
        !has_room(target) || !can_work(target) ||
        sim_exempt_if(server->paused_by_storage || server->had_io_errors,
                      SIM_EXEMPT_MIGRATION_AFTER_IO_ERROR)) {
        return;
    }
    sim_log("%s begins to be migrated to %s", server->uuid, target->name);
    record(server, "live-migration", true, false);
    open_live_migration(server, target, is_behind_another(server) ? "queued" : "running");
    server->migrating_to = target;
    server->task_state = "migrating";
    check_copies(server);
    begin_job(server, migrate_later, (Job){.target = target});
}

void
sim_leave_old_migration(SimServer *server, SimHost *target)
{
    sim_log("a month ago, a live migration of %s to %s was lost", server->uuid, target->name);
    open_live_migration(server, target, "running");
    server->live_migration.created_us -= MONTH_US;
    server->live_migration.updated_us = server->live_migration.created_us;
}

static void
add_old_evacuation(SimServer *server, const SimHost *source, const SimHost *target)
{
    MskMigration *migration = add_evacuation(server, source, target);

    sim_log("a month ago, %s was sent from %s to %s", server->uuid, source->name, target->name);
    record(server, "evacuate", true, true);
    claim_record(migration, target);
    set_migration(migration, "completed");
    migration->created_us = migration->updated_us = nova_now_us() - MONTH_US;
    server->allocations[SIM_CONSUMER_SERVER] |= bit(target);
}

void
sim_leave_old_evacuation(SimServer *server, const SimHost *source, const SimHost *lost_on)
{
    if (lost_on != NULL) {
        add_old_evacuation(server, source, lost_on);
    }
    add_old_evacuation(server, source, server->host);
}

void
sim_age_actions(SimServer *server)
{
    for (unsigned i = 0; i < server->actions->len; i++) {
        MskServerAction *action = server->actions->pdata[i];

        action->start_us -= MONTH_US;
        action->done_us -= action->done_us != 0 ? MONTH_US : 0;
    }
}

/* No other request replaces it, and its target cannot record a server that has no task. */
static void
migrate_without_task_later(void *data)
{
    g_autofree Job *job = data;
    SimServer *server = job->server;

    sim_sleep(40 * SECOND);
    set_migration(&server->live_migration, "completed");
    if (server->copies != 0) {
        sim_log("%s runs on %s, and Nova does not know", server->uuid, job->target->name);
        sim_move_process(server, server->host, job->target);
    }
}

void
sim_migrate_without_task(SimServer *server, SimHost *target)
{
    const Job job = {.server = server, .target = target};

    record(server, "live-migration", true, false);
    open_live_migration(server, target, "accepted");
    sim_start(&nova, migrate_without_task_later, g_memdup2(&job, sizeof job));
}

void
sim_power_off(SimHost *host)
{
    if (host->off) {
        return;
    }
    sim_log("%s dies", host->name);
    if (cloud.on_power != NULL) {
        cloud.on_power(host, false);
    }
    sim_monitor_host_goes_down(host);
    host->off = true;
    host->n_deaths++;
    host->died_us = sim_now_us();
}

void
sim_touch_service(SimHost *host)
{
    host->written_us = nova_now_us();
}

/* When it starts, nova-compute completes one evacuation of each server from its host, also one that
 * has not ended. */
static void
complete_evacuations(const SimHost *host)
{
    g_autoptr(GHashTable) servers = g_hash_table_new(g_str_hash, g_str_equal);

    for (unsigned i = 0; i < cloud.migrations->len; i++) {
        MskMigration *one = g_ptr_array_index(cloud.migrations, i);

        if (strcmp(one->source_host, host->name) == 0 && one->state != MSK_MIGRATION_FAILED &&
            !msk_migration_is_completed(one) && g_hash_table_add(servers, one->instance_uuid)) {
            set_migration(one, "completed");
            sim_find_server(one->instance_uuid)->allocations[SIM_CONSUMER_SERVER] &= ~bit(host);
        }
    }
}

/* @to: (nullable) NULL if the host takes them. */
static void
empty_queue(SimServer *server, const SimHost *host, SimHost *to)
{
    for (unsigned i = 0; i < server->queues->len; i++) {
        if (server->queues->pdata[i] == host) {
            server->queues->pdata[i] = to;
        }
    }
}

/* See _shelve_offload_instance() in Nova. */
static void
take_shelve(SimServer *server, const SimHost *host)
{
    if (server->host != host) {
        sim_fail_in(SIM_GRADE_FIRST, "%s deletes the disks of %s", host->name, server->uuid);
    }
    server->shelve_queued_on = NULL;
    end_task(server, MSK_VM_SHELVED);
}

void
sim_power_on(SimHost *host)
{
    complete_evacuations(host);
    sim_log("%s is started again", host->name);
    host->off = false;
    host->n_beats_to_boot = BOOT_BEATS;
    if (cloud.on_power != NULL) {
        cloud.on_power(host, true);
    }
    sim_monitor_host_booted(host);
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        SimServer *server = &cloud.servers[i];

        empty_queue(server, host, NULL);
        if (server->shelve_queued_on == host) {
            take_shelve(server, host);
        }
        if (server->start_queued_on == host) {
            server->start_queued_on = NULL;
            if (server->host != host && server->wish != SIM_WISH_DELETED) {
                spawn(server, host);
            }
        }
        /* When it starts, nova-compute ends the snapshots and migrations that it finds. */
        if (server->host == host && server->task_state != NULL &&
            (server->migrating_to != NULL || g_str_has_prefix(server->task_state, "image_"))) {
            if (server->migrating_to != NULL) {
                set_migration(&server->live_migration, "error");
            }
            server->task_state = NULL;
            server->migrating_to = NULL;
        }
        if (server->host == host && server->task_state == NULL && server->copies == 0) {
            begin_job(server, notice_death, (Job){0});
        }
    }
}

void
sim_restart_compute(const SimHost *host)
{
    /* See _destroy_evacuated_instances() in Nova. */
    for (unsigned i = 0; host->is_blocked && i < cloud.n_servers; i++) {
        if (cloud.servers[i].host != host) {
            sim_end_process(&cloud.servers[i], host, MSK_STOPPED_DESTROYED);
        }
    }
    complete_evacuations(host);
    sim_log("the operator restarts nova-compute of %s", host->name);
}

void
sim_delete_queue(const SimHost *host)
{
    sim_log("the operator deletes the queue of %s", host->name);
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        SimServer *server = &cloud.servers[i];

        empty_queue(server, host, &nowhere);
        server->start_queued_on = server->start_queued_on == host ? NULL : server->start_queued_on;
        server->shelve_queued_on =
            server->shelve_queued_on == host ? NULL : server->shelve_queued_on;
    }
}

bool
sim_purge_starts(const SimHost *host)
{
    bool has_purged = false;

    for (unsigned i = 0; i < cloud.n_servers; i++) {
        SimServer *server = &cloud.servers[i];

        if (server->start_queued_on == host && g_strcmp0(server->task_state, "powering-on") == 0) {
            sim_log("the operator removes the queued start of %s", server->uuid);
            empty_queue(server, host, &nowhere);
            server->start_queued_on = NULL;
            sim_reset_task(server);
            has_purged = true;
        }
    }
    return has_purged;
}

void
sim_edit_service(SimHost *host, const MskServiceChange *change)
{
    (void) change_service(host, change, NULL); /* only scenarios make it refuse */
}

/* ---- heartbeats -------------------------------------------------------------------------- */

static void
report(void *data)
{
    SimHost *host = data;

    for (;;) {
        if (can_work(host) && !cloud.bus_down &&
            (cloud.conductor_died_us == 0 || (cloud.has_cells && !is_in_first_cell(host)))) {
            host->beat_us = sim_now_us();
            host->n_beats_to_boot -= host->n_beats_to_boot > 0 ? 1 : 0;
            host->written_us = nova_now_us();
        }
        sim_sleep(BEAT_US);
    }
}

void
sim_cloud_begin(void)
{
    for (unsigned i = 0; i < cloud.n_hosts && !cloud.is_libvirt; i++) {
        sim_start(&nova, report, &cloud.hosts[i]);
    }
}

bool
sim_cloud_is_idle(void)
{
    return sim_count_tasks(&nova) == (cloud.is_libvirt ? 0 : cloud.n_hosts);
}
