/* SPDX-License-Identifier: Apache-2.0 */
#include "simulated_monitor.h"

#include "base/vm_events.h"
#include "simulated_check_ins.h"
#include "simulated_libvirt.h"
#include "simulation.h"
#include "store/records/storage_reports.h"

static bool
runs_on(const SimServer *server, const SimHost *host)
{
    return (server->copies & (1u << (host - cloud.hosts))) != 0;
}

int64_t (*sim_monitor_delay)(void);

static bool is_flushing[SIM_MAX_HOSTS];
static unsigned n_delayed[SIM_MAX_HOSTS];

/* ---- reports that are repeated ----------------------------------------------------------- */

typedef struct Report {
    SimServer *server;
    SimHost *host;
    const char *event;
    const char *detail;
    /** is_true: whether the monitor still has a reason to post it. */
    bool (*is_true)(const struct Report *self);
    unsigned life;
    int64_t happened_us;
    int64_t delay_us; /* until it is posted first; 0: it has been */
} Report;

/* Returns: whether the monitor is done with it. */
static bool
post(const Report *report)
{
    SimServer *server = report->server;
    MskStoreResult answer =
        sim_report_event(server, report->host, report->event, report->detail, report->happened_us);

    if (sim_is_kept(answer) && g_str_equal(report->detail, MSK_VM_EVENT_STORAGE_FAILED) &&
        server->storage_reported_us == 0 && !server->is_outage_given_up) {
        server->storage_reported_us = sim_now_us();
    }
    if (sim_is_kept(answer) && g_str_equal(report->detail, MSK_VM_EVENT_HOST_BOOTED)) {
        server->is_boot_unreported = false;
    }
    return answer == MSK_STORE_DONE || !cloud.is_history;
}

static void
repeat(void *data)
{
    g_autofree Report *report = data;

    /* A spool keeps its order, so this is sent before the notification of a shutdown. */
    for (int64_t until_us = sim_now_us() + report->delay_us; sim_now_us() < until_us;) {
        sim_sleep(MIN(SECOND / 2, until_us - sim_now_us()));
        until_us = is_flushing[report->host - cloud.hosts] ? 0 : until_us;
    }
    while (report->host->off && report->delay_us > 0) {
        sim_sleep(SECOND); /* it is in the spool */
    }
    n_delayed[report->host - cloud.hosts] -= report->delay_us > 0 ? 1 : 0;
    bool is_done = report->delay_us > 0 && post(report);

    for (int64_t pause_us = SECOND; !is_done; pause_us = MIN(2 * pause_us, 15 * SECOND)) {
        sim_sleep(pause_us);
        is_done = !report->is_true(report) || (!report->host->off && post(report));
    }
}

static void
submit(Report report)
{
    report.life = report.server->life;
    report.happened_us = sim_now_us();
    n_delayed[report.host - cloud.hosts] += report.delay_us > 0 ? 1 : 0;
    if (report.delay_us > 0 || !post(&report)) {
        sim_start_on_site(repeat, g_memdup2(&report, sizeof report));
    }
}

bool
sim_monitor_has_backlog(const SimHost *host)
{
    return n_delayed[host - cloud.hosts] > 0;
}

/* ---- hosts ------------------------------------------------------------------------------- */

static bool
is_still_off(const Report *report)
{
    const SimServer *server = report->server;

    return server->life == report->life && server->host == report->host && server->copies == 0 &&
           server->vm_state != MSK_VM_DELETED;
}

void
sim_monitor_host_goes_down(const SimHost *host)
{
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        SimServer *server = &cloud.servers[i];

        if (runs_on(server, host)) {
            server->ran_on |= 1u << (host - cloud.hosts);
            server->ran_since_us[host - cloud.hosts] = MAX(server->booted_us, server->arrived_us);
            server->lost_with = host;
            server->paused_by_storage = false;
            server->had_io_errors = false;
        }
    }
}

void
sim_monitor_host_booted(SimHost *host)
{
    unsigned bit = 1u << (host - cloud.hosts);
    int64_t delay_us = sim_monitor_delay != NULL ? sim_monitor_delay() : 0;

    for (unsigned i = 0; i < cloud.n_servers; i++) {
        SimServer *server = &cloud.servers[i];

        if ((server->ran_on & bit) != 0) {
            server->is_boot_unreported = server->host == host;
        }
        if ((server->ran_on & bit) != 0 && sim_has_c_monitors()) {
            submit((Report){server, host, "LIFECYCLE", MSK_VM_EVENT_HOST_BOOTED, is_still_off,
                            .delay_us = delay_us});
        }
        server->ran_on &= ~bit;
    }
}

void
sim_host_shut_down(SimHost *host)
{
    unsigned n_deaths = host->n_deaths;

    if (cloud.is_history) {
        is_flushing[host - cloud.hosts] = true;
        sim_sleep(SECOND);
        is_flushing[host - cloud.hosts] = false;
    }
    if (host->n_deaths != n_deaths) {
        return;
    }
    sim_log("%s shuts down", host->name);
    sim_announce_shutdown(host);
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        SimServer *server = &cloud.servers[i];

        /* Without the notification, the stop looks like the owner's. */
        if (runs_on(server, host) &&
            !sim_is_kept(sim_report_event(server, host, "LIFECYCLE", MSK_VM_EVENT_HOST_STOPPING,
                                          sim_now_us()))) {
            sim_excuse_by_limit(server, SIM_EXEMPT_REFUSED_NOTIFICATION);
        }
    }
    sim_monitor_host_goes_down(host);
    sim_sleep(SECOND);
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        SimServer *server = &cloud.servers[i];
        SimWish wish = server->wish;

        if (runs_on(server, host)) {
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
        if (runs_on(server, host)) {
            sim_forget_wish(server, SIM_EXEMPT_ARRIVAL_DURING_SHUTDOWN);
        }
    }
    if (host->n_deaths == n_deaths) {
        sim_power_off(host);
    }
}

/* ---- storage ----------------------------------------------------------------------------- */

static bool
is_without_storage(const Report *report)
{
    return report->server->storage_failed_on == report->host;
}

static bool
has_storage(const Report *report)
{
    return report->server->storage_failed_on == NULL;
}

static bool
still_has_errors(const Report *report)
{
    return has_storage(report) && report->server->life == report->life;
}

void
sim_storage_fail(SimServer *server, bool pauses)
{
    sim_log("the storage of %s fails", server->uuid);
    server->storage_failed_on = server->host;
    server->has_left_storage = server->is_outage_given_up = false;
    server->storage_reported_us = 0;
    server->paused_by_storage = server->paused_by_storage || pauses;
    server->had_io_errors = server->had_io_errors || !pauses;
    server->hangs = server->hangs || !pauses;
    submit((Report){server, server->host, "IO_ERROR", MSK_VM_EVENT_STORAGE_FAILED,
                    .is_true = is_without_storage});
}

static void
repeat_outage(void *data)
{
    SimServer *server = data;

    if (server->storage_failed_on == server->host) {
        submit((Report){server, server->host, "IO_ERROR", MSK_VM_EVENT_STORAGE_FAILED,
                        .is_true = is_without_storage});
    }
}

void
sim_monitor_note_start(SimServer *server, const SimHost *host)
{
    if (server->storage_failed_on == host) {
        server->storage_reported_us = 0;
        sim_start_on_site(repeat_outage, server);
    }
}

void
sim_follow_storage(SimServer *server)
{
    const SimHost *host = server->storage_failed_on;

    if (host != NULL && server->copies != 0 && !runs_on(server, host)) {
        server->has_left_storage = true;
        server->storage_reported_us = 0;
    } else if (host != NULL && server->has_left_storage && server->host == host &&
               runs_on(server, host)) {
        sim_storage_fail(server, false);
    }
}

void
sim_storage_restore(SimServer *server)
{
    SimHost *host = &cloud.hosts[server->storage_failed_on - cloud.hosts];

    while (host->off) {
        sim_sleep(SECOND); /* its monitor is on that host */
    }
    bool had_errors = server->had_io_errors && runs_on(server, host);

    sim_log("the storage of %s works again", server->uuid);
    server->storage_failed_on = NULL;
    server->impaired_life = had_errors ? server->life : server->impaired_life;
    submit((Report){server, host, "IO_ERROR",
                    had_errors ? MSK_VM_EVENT_HAD_IO_ERRORS : MSK_VM_EVENT_STORAGE_RESTORED,
                    .is_true = had_errors ? still_has_errors : has_storage});
}

/* ---- storage probes ---------------------------------------------------------------------- */

static struct {
    const char *health;
    int64_t since_us;
    bool is_requested;   /* `host fence` */
    int64_t lost_for_us; /* by its last report that was stored */
} probes[SIM_MAX_HOSTS];

static void
report_storage(const SimHost *host)
{
    size_t at = (size_t) (host - cloud.hosts);
    json_auto_t *storages = json_pack("[{s:s, s:s, s:s, s:I}]", "name", "rbd:vms", "health",
                                      probes[at].health, "source", "fsid", "seconds",
                                      (json_int_t) ((sim_now_us() - probes[at].since_us) / SECOND));
    json_auto_t *users = json_array();
    bool is_lost =
        g_str_equal(probes[at].health, "hung") || g_str_equal(probes[at].health, "failed");
    int64_t lost_for_us = is_lost ? sim_now_us() - probes[at].since_us : 0;
    g_auto(MskRecordChanged) changed = {0};

    g_autoptr(MskStorageReport) report = msk_storage_report_parse(storages, users, NULL);

    g_assert_nonnull(report);
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        MskStorageUser user = {.storages = 1, .runs = true};

        if (runs_on(&cloud.servers[i], host)) {
            (void) g_strlcpy(user.uuid, cloud.servers[i].uuid, sizeof user.uuid); /* short */
            g_array_append_val(report->users, user);
        }
    }
    if (msk_store_storage_report_put(sim_store(), host->name, report, &changed, NULL) !=
        MSK_STORE_DONE) {
        sim_log("the storage report of %s is lost", host->name);
        return;
    }
    probes[at].lost_for_us = lost_for_us;
    probes[at].is_requested = probes[at].is_requested && !g_str_equal(probes[at].health, "ok");
}

void
sim_monitor_begin(void)
{
    for (unsigned i = 0;
         cloud.is_libvirt && sim_has_c_monitors() && !cloud.has_python_api && i < cloud.n_hosts;
         i++) {
        json_auto_t *none = json_array();
        g_autoptr(MskStorageReport) report = msk_storage_report_parse(none, none, NULL);
        g_auto(MskRecordChanged) changed = {0};

        g_assert_cmpint(
            msk_store_storage_report_put(sim_store(), cloud.hosts[i].name, report, &changed, NULL),
            ==, MSK_STORE_DONE);
    }
}

static void
probe_storages(void *data G_GNUC_UNUSED)
{
    for (;; sim_sleep(MSK_STORAGE_OUTAGE_REPORT_S * SECOND)) {
        for (unsigned i = 0; i < cloud.n_hosts; i++) {
            if (!cloud.hosts[i].off && !cloud.hosts[i].monitor_dead &&
                !g_str_equal(probes[i].health, "silent")) {
                report_storage(&cloud.hosts[i]);
            }
        }
    }
}

void
sim_probe_finds(const SimHost *host, const char *health)
{
    if (probes[0].health == NULL) {
        for (unsigned i = 0; i < SIM_MAX_HOSTS; i++) {
            probes[i].health = "ok";
        }
        msk_task_start("probes", probe_storages, NULL);
    }
    sim_log("the probe of %s finds: %s", host->name, health);
    probes[host - cloud.hosts].health = health;
    probes[host - cloud.hosts].since_us = sim_now_us();
}

void
sim_note_fence_request(const SimHost *host, bool is_requested)
{
    probes[host - cloud.hosts].is_requested = is_requested;
    if (!host->off && !host->monitor_dead &&
        !g_str_equal(probes[host - cloud.hosts].health, "silent")) {
        report_storage(host);
    }
}

bool
sim_probe_justifies_fencing(const SimHost *host)
{
    size_t at = (size_t) (host - cloud.hosts);

    return probes[at].lost_for_us >= (probes[at].is_requested ? 30 : 180) * SECOND;
}
