/* SPDX-License-Identifier: Apache-2.0 */
#include "simulated_spool.h"

#include "base/datetime.h"
#include "base/vm_events.h"
#include "simulated_monitor.h"
#include "simulation.h"

#define HANG_EVENT       "QEMU_GUEST_AGENT_ERROR"
#define LONGEST_PAUSE_US (15 * SECOND)

int64_t (*sim_monitor_delay)(void);

/* Of SimReport, for the instance monitor and the guest monitor of each host. */
static GQueue spools[SIM_MAX_HOSTS][2];

static bool
is_hang(const SimReport *report)
{
    return g_str_equal(report->event, HANG_EVENT);
}

static bool
is_crash(const SimReport *report)
{
    return !is_hang(report) && msk_event_says_down(report->detail);
}

static bool
says(const SimReport *report, const char *detail)
{
    return g_str_equal(report->detail, detail);
}

/* ---- posting ----------------------------------------------------------------------------- */

/* As the API stores it. Returns: (transfer full) */
static char *
make_payload(const SimReport *report)
{
    g_autofree char *started_at =
        report->is_found_late
            ? msk_datetime_format_rest(sim_host_time_us(report->host, report->started_us))
            : NULL;
    g_autofree char *header = is_hang(report) ? g_strdup_printf("domain %d", report->domain_id)
                                              : g_strdup_printf("%" G_GINT64_FORMAT, report->run);
    json_auto_t *payload = json_pack("{s:s, s:s, s:s, s:s*}", "event", report->event,
                                     "instance_uuid", report->server->uuid, "vir_domain_event",
                                     report->detail, MSK_VM_KEY_STARTED_AT, started_at);

    msk_run_add_to_payload(payload, sim_has_runs() ? header : NULL);
    return json_dumps(payload, 0);
}

/* What the engines can know from now on, for the properties. */
static void
note_answer(const SimReport *report, MskStoreResult answer)
{
    SimServer *server = report->server;
    const SimHost *host = report->host;

    if ((is_crash(report) || is_hang(report)) && answer == MSK_STORE_DONE &&
        (host == server->host || (host == server->crashed_on && server->copies == 0))) {
        server->reported_life = server->life;
    }
    /* Nothing can tell later whether the guest still hangs, and its monitor says so only once. */
    if (is_hang(report) && answer == MSK_STORE_DONE && server->hangs &&
        host->holds_us[SIM_HOLD_SEGMENT] != 0) {
        sim_excuse_by_limit(server, SIM_EXEMPT_HANG_IN_DISABLED_SEGMENT);
    }
    if (says(report, MSK_VM_EVENT_STORAGE_FAILED) && sim_is_kept(answer) &&
        server->storage_reported_us == 0 && !server->is_outage_given_up) {
        server->storage_reported_us = sim_now_us();
    }
    if (says(report, MSK_VM_EVENT_HOST_BOOTED) && sim_is_kept(answer)) {
        server->is_boot_unreported = false;
    }
    /* Without the notification, the stop looks like the owner's. */
    if (says(report, MSK_VM_EVENT_HOST_STOPPING) && !sim_is_kept(answer)) {
        sim_excuse_by_limit(server, SIM_EXEMPT_REFUSED_NOTIFICATION);
    }
}

/* @ret_uuid: (nullable) */
static MskStoreResult
post(const SimReport *report, char **ret_uuid)
{
    g_autofree char *payload = make_payload(report);

    /* Without runs, nothing says which process has hung. */
    if (is_hang(report)) {
        report->server->impaired_life = sim_has_runs() ? report->life : report->server->life;
    }
    MskStoreResult answer = sim_post(report->host, "VM", payload,
                                     sim_host_time_us(report->host, report->happened_us), ret_uuid);

    note_answer(report, answer);
    return answer;
}

/* ---- the spool --------------------------------------------------------------------------- */

/* Whether the monitor still has a reason to post a notification that was refused. */
static bool
is_true(const SimReport *report)
{
    const SimServer *server = report->server;
    bool is_same = server->life == report->life &&
                   (server->host == report->host || server->claimed == report->host);

    if (is_hang(report)) {
        return is_same && server->hangs && server->copies != 0;
    }
    if (is_crash(report) || says(report, MSK_VM_EVENT_HOST_BOOTED)) {
        return is_same && server->copies == 0 && server->vm_state != MSK_VM_DELETED;
    }
    if (says(report, MSK_VM_EVENT_STORAGE_FAILED)) {
        return server->storage_failed_on == report->host;
    }
    return server->storage_failed_on == NULL &&
           (says(report, MSK_VM_EVENT_STORAGE_RESTORED) ||
            (says(report, MSK_VM_EVENT_HAD_IO_ERRORS) && server->life == report->life));
}

static bool
can_post(const SimHost *host)
{
    return !cloud.reports_by_itself ||
           (!host->off && !host->monitor_dead && !cloud.api_away && !trouble.database_away);
}

/* A refused notification holds up no other. It keeps its time, unless it was a duplicate. */
static void
repeat(void *data)
{
    g_autofree SimReport *report = data;
    SimServer *server = report->server;

    for (int64_t pause_us = SECOND;; pause_us = MIN(2 * pause_us, LONGEST_PAUSE_US)) {
        sim_sleep(pause_us);
        if (!is_true(report)) {
            break;
        }
        MskStoreResult answer = can_post(report->host) ? post(report, NULL) : MSK_STORE_FAILED;

        if (answer == MSK_STORE_DONE) {
            return;
        }
        report->happened_us = answer == MSK_STORE_DUPLICATE ? sim_now_us() : report->happened_us;
    }
    /* No monitor reports a domain that has left its host. */
    if (is_crash(report) && server->host != report->host && server->life == report->life &&
        (cloud.has_python_api || report->host->holds_us[SIM_HOLD_REMOVED] != 0)) {
        sim_excuse_by_limit(server, SIM_EXEMPT_REFUSED_NOTIFICATION);
    }
    if (sim_exempt_if_named(says(report, MSK_VM_EVENT_HOST_BOOTED) && cloud.has_python_api &&
                                server->host != report->host && server->life == report->life,
                            SIM_EXEMPT_MOVE_AFTER_REFUSED_BOOT)) {
        sim_excuse_by_limit(server, SIM_EXEMPT_MOVE_AFTER_REFUSED_BOOT);
    }
}

static void
send_spool(void *data)
{
    GQueue *spool = data;

    sim_sleep(sim_monitor_delay != NULL ? sim_monitor_delay() : 0);
    for (SimReport *report; (report = g_queue_peek_head(spool)) != NULL;) {
        while (!can_post(report->host)) {
            sim_sleep(SECOND);
        }
        if (report->awaits_number && report->server->life == report->life &&
            sim_runs_on(report->server, report->host)) {
            sim_monitor_catch_up();
            report->run = sim_present_run(report->server, report->host);
        }
        bool is_refused = post(report, NULL) != MSK_STORE_DONE;

        (void) g_queue_pop_head(spool);
        if (is_refused && cloud.reports_by_itself) {
            sim_start_on_site(repeat, report);
        } else {
            g_free(report);
        }
    }
}

void
sim_spool_report(SimReport report)
{
    GQueue *spool = &spools[report.host - cloud.hosts][is_hang(&report) ? 1 : 0];

    report.life = report.server->life;
    report.happened_us = sim_now_us();
    if (spool->length == 0) {
        sim_start_on_site(send_spool, spool);
    }
    for (unsigned n = cloud.posts_twice && (is_crash(&report) || is_hang(&report)) ? 2 : 1; n > 0;
         n--) {
        g_queue_push_tail(spool, g_memdup2(&report, sizeof report));
    }
}

void
sim_spool_hang(SimServer *server, const SimHost *host)
{
    sim_spool_report((SimReport){server, host, HANG_EVENT, MSK_EVENT_STOPPED_FAILED,
                                 .domain_id = sim_domain_id(server, host)});
}

bool
sim_spool_has(const SimServer *server, const SimHost *host)
{
    for (const GList *at = spools[host - cloud.hosts][0].head; at != NULL; at = at->next) {
        if (((const SimReport *) at->data)->server == server) {
            return true;
        }
    }
    return false;
}

/* ---- what a scenario posts --------------------------------------------------------------- */

/* A scenario gives the time of an end in whole seconds. */
static SimReport
make_report(SimServer *server, const SimHost *host, const char *event, const char *detail,
            int64_t happened_us)
{
    SimReport report = {server,
                        host,
                        event,
                        detail,
                        sim_present_run(server, host),
                        sim_domain_id(server, host),
                        .happened_us = happened_us,
                        .life = server->life};

    if (is_crash(&report) || says(&report, MSK_EVENT_STOPPED_SHUTDOWN)) {
        report.run =
            sim_find_ended_run(server, host, is_crash(&report) ? MSK_RUN_CRASHED : MSK_RUN_STOPPED,
                               happened_us + SECOND);
    }
    return report;
}

char *
sim_report_server(SimServer *server, const SimHost *host, SimIncident incident, int64_t happened_us)
{
    SimReport report =
        make_report(server, host, incident == SIM_HANGS ? HANG_EVENT : MSK_EVENT_LIFECYCLE,
                    MSK_EVENT_STOPPED_FAILED, happened_us);
    char *uuid = NULL;

    (void) post(&report, &uuid);
    return uuid;
}

void
sim_report_hang_after(SimServer *server, int64_t delay_us)
{
    SimReport report =
        make_report(server, server->host, HANG_EVENT, MSK_EVENT_STOPPED_FAILED, sim_now_us());

    sim_sleep(delay_us);
    g_assert_true(sim_is_kept(post(&report, NULL)));
}

void
sim_report_event(SimServer *server, const SimHost *host, const char *event, const char *detail,
                 int64_t happened_us)
{
    SimReport report = make_report(server, host, event, detail, happened_us);

    (void) post(&report, NULL);
}

void
sim_report_found_end(SimServer *server, const SimHost *host, const char *detail, int64_t started_us)
{
    SimReport report = make_report(server, host, MSK_EVENT_LIFECYCLE, detail, sim_now_us());

    report.is_found_late = true;
    report.started_us = started_us;
    g_assert_true(sim_is_kept(post(&report, NULL)));
}
