/* SPDX-License-Identifier: Apache-2.0 */
#include "simulated_storage.h"

#include "base/vm_events.h"
#include "simulated_check_ins.h"
#include "simulated_monitor.h"
#include "simulated_spool.h"
#include "simulation.h"
#include "store/records/monitors/storage_reports.h"

/* ---- storage ----------------------------------------------------------------------------- */

static void
report(SimServer *server, const SimHost *host, const char *detail)
{
    sim_spool_report((SimReport){server, host, "IO_ERROR", detail,
                                 .run = sim_present_run(server, host),
                                 .awaits_number = host->monitor_dead});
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
    report(server, server->host, MSK_VM_EVENT_STORAGE_FAILED);
}

void
sim_storage_note_start(SimServer *server, const SimHost *host)
{
    if (server->storage_failed_on == host) {
        server->storage_reported_us = 0;
        report(server, host, MSK_VM_EVENT_STORAGE_FAILED);
    }
}

void
sim_follow_storage(SimServer *server)
{
    const SimHost *host = server->storage_failed_on;

    if (host != NULL && server->copies != 0 && !sim_runs_on(server, host)) {
        server->has_left_storage = true;
        server->storage_reported_us = 0;
    } else if (host != NULL && server->has_left_storage && server->host == host &&
               sim_runs_on(server, host)) {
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
    bool had_errors = server->had_io_errors && sim_runs_on(server, host);

    sim_log("the storage of %s works again", server->uuid);
    server->storage_failed_on = NULL;
    server->impaired_life = had_errors ? server->life : server->impaired_life;
    report(server, host, had_errors ? MSK_VM_EVENT_HAD_IO_ERRORS : MSK_VM_EVENT_STORAGE_RESTORED);
}

/* ---- storage probes ---------------------------------------------------------------------- */

static struct {
    const char *health;
    int64_t since_us;
    int64_t requested_us;
    bool is_requested;   /* `host fence` */
    int64_t lost_for_us; /* by its last report that was stored */
} probes[SIM_MAX_HOSTS];

MskStorageReport *
sim_storage_report(const SimHost *host)
{
    size_t at = (size_t) (host - cloud.hosts);
    const char *health = probes[at].health;
    json_auto_t *none = json_array();

    if (health == NULL || g_str_equal(health, "silent")) {
        return health == NULL ? msk_storage_report_parse(none, none, NULL) : NULL;
    }
    bool is_stalled = g_str_equal(health, "stalled");
    json_auto_t *storages = json_pack(
        "[{s:s, s:s, s:s*, s:s, s:I}]", "name", "rbd:vms", "health", is_stalled ? "hung" : health,
        "cause", is_stalled ? MSK_STORAGE_STALLED : NULL, "source", "fsid", "seconds",
        (json_int_t) ((sim_now_us() - probes[at].since_us) / SECOND));

    if (sim_has_runs()) {
        (void) json_object_set_new(json_array_get(storages, 0), "identity",
                                   json_string(host->has_other_ceph
                                                   ? "rbd:other/vms"
                                                   : "rbd:fsid/vms")); /* needs only memory */
    }
    for (unsigned i = 0; i < cloud.n_servers && json_array_size(storages) == 1; i++) {
        if (cloud.servers[i].is_in_second_pool) {
            (void) json_array_append_new(storages, json_pack("{s:s, s:s, s:s}", "name",
                                                             "rbd:second", "health", "ok", "source",
                                                             "fsid")); /* the same */
        }
    }
    MskStorageReport *report = msk_storage_report_parse(storages, none, NULL);

    g_assert_nonnull(report);
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        MskStorageUser user = {.storages = cloud.servers[i].is_in_second_pool ? 2 : 1,
                               .runs = true};

        if (cloud.servers[i].has_local_disk) {
            user = (MskStorageUser){.runs = true, .has_other_disk = true, .has_local_disk = true};
        }
        if (sim_runs_on(&cloud.servers[i], host)) {
            (void) g_strlcpy(user.uuid, cloud.servers[i].uuid, sizeof user.uuid); /* short */
            g_array_append_val(report->users, user);
        }
    }
    return report;
}

void
sim_note_storage_report(const SimHost *host)
{
    size_t at = (size_t) (host - cloud.hosts);
    const char *health = probes[at].health;

    if (health != NULL && !g_str_equal(health, "silent")) {
        bool is_lost = g_str_equal(health, "hung") || g_str_equal(health, "failed");

        probes[at].lost_for_us = is_lost ? sim_now_us() - probes[at].since_us : 0;
        probes[at].is_requested = probes[at].is_requested && !g_str_equal(health, "ok");
    }
}

static void
probe_storages([[maybe_unused]] void *data)
{
    for (;; sim_sleep(MSK_STORAGE_OUTAGE_REPORT_S * SECOND)) {
        for (unsigned i = 0; i < cloud.n_hosts; i++) {
            sim_check_in_soon(&cloud.hosts[i]);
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
    sim_check_in_soon(host);
}

bool
sim_probe_finds_fault(const SimHost *host)
{
    const char *health = probes[host - cloud.hosts].health;

    return health != NULL && !g_str_equal(health, "ok");
}

void
sim_note_fence_request(const SimHost *host, bool is_requested)
{
    probes[host - cloud.hosts].is_requested = is_requested;
    probes[host - cloud.hosts].requested_us = is_requested ? sim_now_us() : 0;
    sim_check_in_soon(host);
}

bool
sim_lacks_pool(const SimServer *server)
{
    const char *health = probes[server->host - cloud.hosts].health;

    return !server->has_local_disk && !server->is_in_second_pool && health != NULL &&
           !g_str_equal(health, "ok") && !g_str_equal(health, "silent");
}

bool
sim_probe_justifies_fencing(const SimHost *host)
{
    size_t at = (size_t) (host - cloud.hosts);

    return probes[at].lost_for_us >= (probes[at].is_requested ? 30 : 180) * SECOND;
}

bool
sim_is_fenced_for_old_guests(const SimHost *host)
{
    bool has_old = false;
    bool has_working = false;

    for (unsigned i = 0; i < cloud.n_servers; i++) {
        const SimServer *server = &cloud.servers[i];

        if (sim_runs_on(server, host)) {
            /* It is also outdated if a failed evacuation has launched it for a moment. */
            has_old = has_old || server->host != host || server->left_on != 0 ||
                      server->copies != 1u << (host - cloud.hosts);
            has_working = has_working || server->has_local_disk;
        }
    }
    return host->is_blocked && has_old &&
           (!has_working || probes[host - cloud.hosts].requested_us != 0);
}

bool
sim_is_fenced_on_request(const SimHost *host)
{
    return host->monitor_dead && probes[host - cloud.hosts].requested_us > host->restarted_us;
}
