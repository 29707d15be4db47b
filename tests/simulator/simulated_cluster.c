/* SPDX-License-Identifier: Apache-2.0 */
#include "simulated_cluster.h"

#include "events.h"
#include "fence/proof.h"
#include "simulation.h"

#define LONGEST_PAUSE_US (15 * SECOND)
/* Failures that are reported within this time are within storm_window for every engine. */
#define STORM_US (30 * SECOND)
/* An engine that takes over from another one needs this long. */
#define SEEN_US (20 * SECOND)

typedef enum { STARTED, STOPPED, UNCONFIRMED } Kind;

typedef struct {
    Kind kind;
    int64_t happened_us;
    bool is_fenced;
    unsigned n_posts;
} Report;

typedef struct {
    bool has_left;
    unsigned n_changes;
    GQueue spool; /* Report */
    bool is_sending;
    int64_t failed_us; /* when it was reported while it was in service; 0: it is back */
    bool was_held;     /* since before that, so that no engine can have begun its recovery */
    bool is_storm_seen;
} Member;

static Member members[SIM_MAX_HOSTS];
static unsigned n_undecided; /* hosts that have left, and whose reports are still to be made */

static Member *
member_of(const SimHost *host)
{
    return &members[host - cloud.hosts];
}

/* ---- what the engines can know ----------------------------------------------------------- */

static bool
is_held(const SimHost *host)
{
    return host->holds_us[SIM_HOLD_PAUSE] != 0 || host->holds_us[SIM_HOLD_DISARMED] != 0;
}

bool
sim_cluster_has_just_failed(const SimHost *host)
{
    int64_t failed_us = member_of(host)->failed_us;

    return failed_us != 0 && sim_now_us() - failed_us < STORM_US &&
           host->holds_us[SIM_HOLD_MAINTENANCE] == 0 && host->holds_us[SIM_HOLD_REMOVED] == 0;
}

/* More than half of the hosts in service have failed together. Those whose recovery may have begun
 * before that was known are not held. */
static void
note_storm(const SimHost *last)
{
    unsigned n_failed = 0;
    unsigned n_in_service = 0;

    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        n_failed += sim_cluster_has_just_failed(&cloud.hosts[i]) ? 1 : 0;
        n_in_service += cloud.hosts[i].holds_us[SIM_HOLD_MAINTENANCE] == 0 ? 1 : 0;
    }
    for (unsigned i = 0; i < cloud.n_hosts && n_failed > 1 && 2 * n_failed > n_in_service; i++) {
        SimHost *host = &cloud.hosts[i];

        /* An engine refutes the report of its own host, whose next failure is a new one. */
        if (sim_cluster_has_just_failed(host) && sim_engine_since_us(host) == 0 &&
            (host == last || (members[i].was_held && is_held(host)))) {
            host->holds_us[SIM_HOLD_STORM] = sim_now_us();
        }
        members[i].was_held = members[i].was_held && host->holds_us[SIM_HOLD_STORM] == 0;
    }
}

/* A storm is one for as long as its hosts are missing together, so an engine has to see that. */
static void
end_unseen_storm(void)
{
    int64_t engine_us = sim_engine_since_us(NULL);

    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        int64_t *since_us = &cloud.hosts[i].holds_us[SIM_HOLD_STORM];

        if (!members[i].is_storm_seen &&
            (engine_us == 0 || sim_now_us() - MAX(engine_us, *since_us) < SEEN_US)) {
            *since_us = 0;
        }
        members[i].is_storm_seen = *since_us != 0;
    }
}

void
sim_cluster_note_release(const SimHost *host)
{
    member_of(host)->was_held = false;
}

void
sim_cluster_forget_failure(const SimHost *host)
{
    member_of(host)->failed_us = 0;
    end_unseen_storm();
}

static void
note_report(SimHost *host, Kind kind, int64_t happened_us, bool was_in_service)
{
    Member *member = member_of(host);

    if (kind == STARTED) {
        host->reported_back_us =
            host->reported_back_us != 0 ? host->reported_back_us : sim_now_us();
        host->holds_us[SIM_HOLD_STORM] = 0;
        host->holds_us[SIM_HOLD_CANCELLED] = 0;
        host->may_be_cancelled = false;
        sim_cluster_forget_failure(host);
        return;
    }
    host->reported_gone_us = sim_now_us();
    host->reported_back_us = 0;
    host->holds_us[SIM_HOLD_CANCELLED] = 0;
    if (kind == STOPPED && was_in_service && site.storm_needs_release) {
        member->failed_us = happened_us;
        member->was_held = is_held(host);
        note_storm(host);
    }
}

/* ---- reports ----------------------------------------------------------------------------- */

static MskStoreResult
post(SimHost *host, const Report *report)
{
    g_autoptr(MskHostRecord) before = sim_host_status(host->name);
    int64_t generated_us = g_get_real_time() - (sim_now_us() - report->happened_us);
    json_auto_t *payload =
        json_pack("{s:s, s:s, s:s}", "event", report->kind == STARTED ? "STARTED" : "STOPPED",
                  "host_status", report->kind == UNCONFIRMED ? "UNKNOWN" : "NORMAL",
                  "cluster_status", report->kind == STARTED ? "ONLINE" : "OFFLINE");

    if (report->is_fenced) {
        MskProof proof = msk_proof_make(MSK_PROOF_POWERED_OFF, "Pacemaker", generated_us);

        msk_proof_to_payload(&proof, payload);
    }
    g_autofree char *text = json_dumps(payload, 0);
    MskStoreResult answer = sim_post(host, "COMPUTE_HOST", text, generated_us, NULL);

    /* The store keeps a duplicate, also where it stands in for a Python API. */
    if (sim_is_kept(answer) || answer == MSK_STORE_DUPLICATE) {
        note_report(host, report->kind, report->happened_us,
                    answer == MSK_STORE_DONE && before != NULL &&
                        msk_host_record_shown_state(before) == MSK_HOST_IN_SERVICE &&
                        before->evidence.absence != MSK_ABSENCE_FAILED &&
                        host->holds_us[SIM_HOLD_SEGMENT] == 0);
    }
    return answer;
}

static Report
make_report(const SimHost *host, Kind kind)
{
    return (Report){kind, sim_now_us(), kind == STOPPED && host->off && site.cluster_fences, 0};
}

/* Until the pause is over, or another report has outdated this one. */
static void
wait_to_repeat(const Member *member, const Report *report)
{
    int64_t until_us = sim_now_us() + MIN(SECOND << MIN(report->n_posts, 5), LONGEST_PAUSE_US);

    while (sim_now_us() < until_us && member->spool.length == 1) {
        sim_sleep(SECOND);
    }
}

static void
send_spool(void *data)
{
    SimHost *host = data;
    Member *member = member_of(host);

    sim_sleep(report_delay());
    for (Report *report; (report = g_queue_peek_head(&member->spool)) != NULL;) {
        bool is_outdated = member->spool.length > 1;

        if (report->n_posts > 0) {
            report->happened_us = sim_now_us();
            report->is_fenced = report->is_fenced && host->off;
        }
        if (is_outdated && (report->n_posts > 0 || (report->kind != STARTED && chance(0.5)))) {
            g_free(g_queue_pop_head(&member->spool));
            continue;
        }
        MskStoreResult answer = post(host, report);

        if (answer == MSK_STORE_DONE || (answer == MSK_STORE_DUPLICATE && sim_is_kept(answer))) {
            g_free(g_queue_pop_head(&member->spool));
        } else {
            report->n_posts++;
            wait_to_repeat(member, report);
        }
    }
    member->is_sending = false;
}

static void
submit(SimHost *host, Kind kind)
{
    Member *member = member_of(host);
    Report report = make_report(host, kind);

    g_queue_push_tail(&member->spool, g_memdup2(&report, sizeof report));
    if (!member->is_sending) {
        member->is_sending = true;
        sim_start_on_site(send_spool, host);
    }
}

/* ---- members ----------------------------------------------------------------------------- */

typedef struct {
    SimHost *host;
    unsigned n_changes;
    int64_t delay_us;
} Absence;

static bool
lasts(const Absence *absence, int64_t duration_us)
{
    sim_sleep(duration_us);
    return member_of(absence->host)->n_changes == absence->n_changes;
}

static void
report_absence(void *data)
{
    g_autofree Absence *absence = data;
    bool is_gone = lasts(absence, absence->delay_us);

    if (is_gone && site.has_unconfirmed_reports && chance(0.5)) {
        submit(absence->host, UNCONFIRMED);
        is_gone = lasts(absence, seconds(60));
    }
    if (is_gone) {
        submit(absence->host, STOPPED);
    }
    /* Another monitor has not heard that the first one has reported it. */
    if (is_gone && site.has_duplicate_reports && chance(0.5) && lasts(absence, seconds(20))) {
        submit(absence->host, STOPPED);
    }
    n_undecided--;
}

void
sim_cluster_leave(SimHost *host, int64_t delay_us)
{
    Member *member = member_of(host);

    if (!member->has_left) {
        Absence absence = {host, ++member->n_changes, delay_us};

        member->has_left = true;
        n_undecided++;
        sim_start_on_site(report_absence, g_memdup2(&absence, sizeof absence));
    }
}

void
sim_cluster_join(SimHost *host)
{
    Member *member = member_of(host);

    if (member->has_left) {
        member->has_left = false;
        member->n_changes++;
        submit(host, STARTED);
    }
}

bool
sim_cluster_has(const SimHost *host)
{
    return !member_of(host)->has_left;
}

bool
sim_cluster_is_quiet(void)
{
    for (unsigned i = 0; i < cloud.n_hosts; i++) {
        const Report *last = g_queue_peek_tail(&members[i].spool);

        if (last != NULL && last->n_posts == 0) {
            return false;
        }
    }
    return n_undecided == 0;
}
