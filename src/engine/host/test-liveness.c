/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/liveness.h"

#include "engine/settings/time_limits.h"

typedef enum {
    END,
    /* notifications */
    REPORT,
    REFUSED_REPORT,
    FENCED_REPORT, /* with a proof of the same moment */
    UNCONFIRMED_REPORT,
    STARTED,
    BOOTED,
    MONITOR,
    /* the engine and the operator */
    ENGINE,
    PROOF,
    SERVICE_DIED,
    EVACUATING,
    RETURNING,
    /* the backend */
    HEARTBEAT,
    STEADY_HEARTBEAT,
    UNWATCHED_HEARTBEAT, /* from before this engine knew of the loss */
    SIGNS_STOP,
    NOVA_SAYS_DEAD,
    NOVA_UNREACHABLE,
    /* checks of a host whose backend is silent */
    SPEAKS,             /* a host of Corosync has just checked in */
    SPOKE_BEFORE,       /* its last check-in is older than the report */
    SPEAKS_AT_SHUTDOWN, /* that check-in announces one, and its storage heartbeat advances */
    SPEAKS_UNDER_CONSUL,
    DIES_OUTSIDE, /* Nova says that it is dead, and Corosync still misses it */
    BEAT_ADVANCES,
    BEAT_IN_VAIN,
    BEAT_UNREADABLE,
    BEAT_STOPPED_59_S,
    BEAT_STOPPED_60_S,
} Kind;

typedef struct {
    Kind kind;
    int at_s;
} Step;

static void
add_witnesses(MskLifeCheck *seen, const MskHostRecord *record, Kind kind)
{
    static const MskBeat beats[] = {
        [SPEAKS_AT_SHUTDOWN] = {.verdict = MSK_BEAT_ADVANCES},
        [BEAT_ADVANCES] = {.verdict = MSK_BEAT_ADVANCES},
        [BEAT_IN_VAIN] = {.verdict = MSK_BEAT_ADVANCES_IN_VAIN},
        [BEAT_STOPPED_59_S] = {.verdict = MSK_BEAT_STOPPED, .stopped_us = MSK_SECONDS(59)},
        [BEAT_STOPPED_60_S] = {.verdict = MSK_BEAT_STOPPED, .stopped_us = MSK_SECONDS(60)},
    };
    bool speaks = kind <= SPEAKS_UNDER_CONSUL && kind != SPOKE_BEFORE;

    seen->beat = beats[kind];
    seen->life.verdict = kind == DIES_OUTSIDE ? MSK_LIFE_DEAD : MSK_LIFE_UP;
    seen->contact = (MskHostContact){
        .now = seen->now,
        .seen_at = speaks ? seen->now : msk_time_add(record->evidence.reported_at, -MSK_SECONDS(1)),
        .interval_us = MSK_SECONDS(15),
        .is_shutting_down = kind == SPEAKS_AT_SHUTDOWN,
        .cluster = MSK_CLUSTER_LOST,
        .is_in_corosync = kind != SPEAKS_UNDER_CONSUL};
}

static void
check(MskHostRecord *record, Kind kind, MskRecordTime at)
{
    static const MskHostSettings settings = {.heartbeat_age_us = MSK_SECONDS(60),
                                             .hold_timeout_us = MSK_SECONDS(600)};
    const int64_t mono_us = MSK_SECONDS(1000000); /* the two clocks have nothing in common */
    MskLifeCheck seen = {
        .life = {.verdict = MSK_LIFE_UP},
        .has_heartbeats = true,
        .settings = &settings,
        .watched_since = {mono_us - msk_age_us(msk_liveness_loss(record), at)},
        .read_at = {mono_us},
        .now = at,
    };

    if (kind <= UNWATCHED_HEARTBEAT) {
        seen.life.alive_after_us =
            kind == UNWATCHED_HEARTBEAT ? seen.watched_since.mono_us - 1 : mono_us;
        seen.life.signs = kind == STEADY_HEARTBEAT ? MSK_SIGNS_STEADY : MSK_SIGNS_UNKNOWN;
    } else if (kind >= SPEAKS) {
        record->state = msk_host_is_alive(record) ? MSK_HOST_IN_SERVICE : MSK_HOST_SUSPECT;
        add_witnesses(&seen, record, kind);
    } else if (kind == NOVA_UNREACHABLE) {
        seen.life.verdict = MSK_LIFE_UNREACHABLE;
    } else {
        seen.life.signs = MSK_SIGNS_STOPPED;
        seen.life.verdict = kind == NOVA_SAYS_DEAD ? MSK_LIFE_DEAD : MSK_LIFE_SILENT;
    }
    MskAbsence before = record->evidence.absence;
    bool has_changed = msk_liveness_add_check(record, &seen);

    g_assert_true(has_changed || record->evidence.absence == before); /* or it is not stored */
}

static void
take(MskHostRecord *record, Step step)
{
    static const MskSign signs[] = {[STARTED] = MSK_SIGN_CLUSTER,
                                    [BOOTED] = MSK_SIGN_BOOT,
                                    [MONITOR] = MSK_SIGN_MONITOR,
                                    [ENGINE] = MSK_SIGN_ENGINE};
    MskRecordTime at = {MSK_SECONDS(10000 + step.at_s)};
    MskProof proof = msk_proof_make(
        step.kind == FENCED_REPORT || step.kind == PROOF ? MSK_PROOF_POWERED_OFF : MSK_PROOF_NONE,
        "bmc", at.us);

    if (step.kind <= UNCONFIRMED_REPORT) {
        msk_liveness_add_report(
            record, step.kind == UNCONFIRMED_REPORT ? MSK_ABSENCE_UNCONFIRMED : MSK_ABSENCE_FAILED,
            at, &proof, step.kind != REFUSED_REPORT);
    } else if (step.kind <= ENGINE) {
        msk_liveness_add_sign(record, signs[step.kind], at);
    } else if (step.kind == PROOF) {
        msk_liveness_add_proof(record, &proof);
    } else if (step.kind == SERVICE_DIED) {
        record->evidence.service_failed_at = at;
    } else if (step.kind == EVACUATING) {
        record->state = MSK_HOST_EVACUATING;
        record->evacuating_at = at;
    } else if (step.kind == RETURNING) {
        record->state = MSK_HOST_RETURNING;
    } else {
        check(record, step.kind, at);
    }
}

/* Returns: such as "failed proof fresh", where fresh is that the host need not be watched first. */
static char *
describe(const MskHostRecord *record, int now_s)
{
    static const char *const absences[] = {"alive", "silent", "unconfirmed", "failed"};
    const MskHostEvidence *evidence = &record->evidence;
    bool is_alive = msk_host_is_alive(record);

    g_assert_cmpint(is_alive, ==, evidence->absence == MSK_ABSENCE_NONE);
    return g_strconcat(
        absences[evidence->absence], msk_host_proof(record).kind != MSK_PROOF_NONE ? " proof" : "",
        !is_alive && evidence->fresh_until.us > MSK_SECONDS(10000 + now_s) ? " fresh" : "",
        evidence->service_failed_at.us != 0 ? " degraded" : "",
        evidence->isolated_at.us != 0 ? " isolated" : "", NULL);
}

static const struct {
    const char *what;
    Step steps[7];
    const char *result;
} cases[] = {
    {"a report", {{REPORT, 0}}, "failed fresh"},
    {"a refused one counts too", {{REFUSED_REPORT, 0}}, "failed fresh"},
    {"a proof without a report", {{PROOF, 0}}, "failed proof"},
    {"the cluster fences it at last",
     {{UNCONFIRMED_REPORT, 0}, {FENCED_REPORT, 90}},
     "failed proof fresh"},
    {"a weaker report takes nothing back", {{REPORT, 0}, {UNCONFIRMED_REPORT, 5}}, "failed fresh"},

    {"its first report arrives before a repaired host has rejoined",
     {{PROOF, 0}, {EVACUATING, 1}, {BOOTED, 100}, {RETURNING, 100}, {REPORT, 105}},
     "failed"},
    {"and its next check-in ends that",
     {{PROOF, 0}, {EVACUATING, 1}, {BOOTED, 100}, {RETURNING, 100}, {REPORT, 105}, {MONITOR, 110}},
     "alive"},
    {"a repaired host fails after it has rejoined",
     {{PROOF, 0}, {EVACUATING, 1}, {BOOTED, 100}, {RETURNING, 100}, {STARTED, 103}, {REPORT, 120}},
     "failed fresh"},
    {"or long after its boot",
     {{PROOF, 0}, {EVACUATING, 1}, {BOOTED, 100}, {RETURNING, 100}, {REPORT, 200}},
     "failed fresh"},

    {"STARTED counts at once", {{FENCED_REPORT, 0}, {STARTED, 1}}, "alive"},
    {"so does a boot", {{FENCED_REPORT, 0}, {BOOTED, 1}}, "alive"},
    {"and an engine", {{FENCED_REPORT, 0}, {ENGINE, 1}}, "alive"},
    {"a dying host's heartbeat", {{REPORT, 0}, {HEARTBEAT, 29}}, "failed fresh"},
    {"a dying host's monitor", {{REPORT, 0}, {MONITOR, 29}}, "failed fresh"},
    {"a later heartbeat", {{REPORT, 0}, {HEARTBEAT, 5}, {HEARTBEAT, 31}}, "alive"},
    {"a later notification of its own", {{REPORT, 0}, {MONITOR, 31}}, "alive"},
    {"any heartbeat voids a proof", {{FENCED_REPORT, 0}, {HEARTBEAT, 2}}, "failed fresh"},
    {"also the second proof",
     {{REPORT, 0}, {HEARTBEAT, 1}, {PROOF, 2}, {HEARTBEAT, 3}},
     "failed fresh"},
    {"a heartbeat after a confirmation", {{PROOF, 0}, {HEARTBEAT, 2}}, "alive"},
    {"any sign stops an evacuation",
     {{FENCED_REPORT, 0}, {EVACUATING, 1}, {HEARTBEAT, 2}},
     "alive"},
    {"so does a boot between the proof and the evacuation",
     {{FENCED_REPORT, 0}, {EVACUATING, 6}, {BOOTED, 3}},
     "alive"},
    {"repetitions do not prolong the 30 s",
     {{REFUSED_REPORT, 0}, {REFUSED_REPORT, 15}, {REFUSED_REPORT, 30}, {HEARTBEAT, 35}},
     "alive"},

    {"a late sign from before the report", {{REPORT, 0}, {STARTED, -1}}, "failed fresh"},
    {"a late sign from before the proof", {{REPORT, 0}, {PROOF, 50}, {BOOTED, 40}}, "failed proof"},
    {"a heartbeat of unknown age", {{PROOF, 0}, {UNWATCHED_HEARTBEAT, 90}}, "failed proof"},
    {"a late proof", {{STARTED, 10}, {PROOF, 5}}, "alive"},
    {"a late report is watched", {{MONITOR, 10}, {FENCED_REPORT, 5}}, "failed"},
    {"one from before its return justifies no fencing",
     {{STARTED, 10}, {FENCED_REPORT, 5}},
     "unconfirmed"},
    {"and refuted", {{STARTED, 10}, {FENCED_REPORT, 5}, {HEARTBEAT, 11}}, "alive"},
    {"a repetition of what was refuted",
     {{REPORT, 0}, {HEARTBEAT, 40}, {REFUSED_REPORT, 45}},
     "alive"},
    {"an accepted one is watched", {{REPORT, 0}, {HEARTBEAT, 40}, {REPORT, 45}}, "failed"},
    {"a second failure", {{REPORT, 0}, {STARTED, 40}, {REFUSED_REPORT, 45}}, "failed fresh"},

    {"silence is the monitors' business", {{NOVA_SAYS_DEAD, 100}}, "alive"},
    {"also after STARTED", {{REPORT, 0}, {STARTED, 5}, {NOVA_SAYS_DEAD, 100}}, "alive"},
    {"no monitor reports a host twice",
     {{REPORT, 0}, {HEARTBEAT, 40}, {NOVA_SAYS_DEAD, 110}},
     "failed"},
    {"but an old report justifies no fencing",
     {{REPORT, 0}, {HEARTBEAT, 40}, {NOVA_SAYS_DEAD, 700}},
     "silent"},
    {"nor does an unconfirmed one",
     {{UNCONFIRMED_REPORT, 0}, {HEARTBEAT, 40}, {NOVA_SAYS_DEAD, 110}},
     "silent"},
    {"a returning host dies",
     {{REPORT, 0}, {HEARTBEAT, 40}, {RETURNING, 40}, {SIGNS_STOP, 80}},
     "silent"},
    {"Nova's outage is no silence",
     {{REPORT, 0}, {HEARTBEAT, 40}, {RETURNING, 40}, {NOVA_UNREACHABLE, 200}},
     "alive"},
    {"nor is it a sign", {{PROOF, 0}, {NOVA_UNREACHABLE, 200}}, "failed proof"},
    {"nova-compute is still starting",
     {{REPORT, 0}, {BOOTED, 100}, {RETURNING, 100}, {NOVA_SAYS_DEAD, 110}},
     "alive"},
    {"its death explains the silence",
     {{REPORT, 0}, {HEARTBEAT, 40}, {SERVICE_DIED, 50}, {NOVA_SAYS_DEAD, 200}},
     "alive degraded"},
    {"its last heartbeat", {{SERVICE_DIED, 0}, {HEARTBEAT, 1}}, "alive degraded"},
    {"it runs again", {{SERVICE_DIED, 0}, {STEADY_HEARTBEAT, 30}}, "alive"},

    {"it speaks after it has left Corosync", {{REPORT, 0}, {SPEAKS, 2}}, "alive"},
    {"a check-in can be stored a second late", {{REPORT, 0}, {SPEAKS, 1}}, "failed fresh"},
    {"it has only spoken before", {{REPORT, 0}, {SPOKE_BEFORE, 1}}, "failed fresh"},
    {"Consul can mean another network", {{REPORT, 0}, {SPEAKS_UNDER_CONSUL, 2}}, "failed fresh"},
    {"a host that shuts down is neither back nor isolated",
     {{REPORT, 0}, {SPEAKS_AT_SHUTDOWN, 2}},
     "failed fresh"},
    {"it has spoken, and dies a day later",
     {{REPORT, 0}, {SPEAKS, 2}, {DIES_OUTSIDE, 86400}},
     "failed"},

    {"its storage heartbeat advances", {{REPORT, 0}, {BEAT_ADVANCES, 40}}, "failed isolated"},
    {"without an uplink", {{REPORT, 0}, {BEAT_IN_VAIN, 40}}, "failed"},
    {"a host that is heard is not isolated", {{BEAT_ADVANCES, 40}}, "alive"},
    {"the heartbeat voids no proof", {{PROOF, 0}, {BEAT_ADVANCES, 40}}, "failed proof"},
    {"and is none", {{REPORT, 0}, {BEAT_STOPPED_60_S, 70}}, "failed"},
    {"an isolation outlasts an outage of Ceph",
     {{REPORT, 0}, {BEAT_ADVANCES, 40}, {BEAT_UNREADABLE, 900}},
     "failed isolated"},
    {"and a stop of 59 s",
     {{REPORT, 0}, {BEAT_ADVANCES, 40}, {BEAT_STOPPED_59_S, 100}},
     "failed isolated"},
    {"and further reports",
     {{REPORT, 0}, {BEAT_ADVANCES, 40}, {REPORT, 60}, {BEAT_UNREADABLE, 100}},
     "failed isolated"},
    {"a stop of a minute ends it",
     {{REPORT, 0}, {BEAT_ADVANCES, 40}, {BEAT_STOPPED_60_S, 100}},
     "failed"},
    {"so does the loss of the uplink",
     {{REPORT, 0}, {BEAT_ADVANCES, 40}, {BEAT_IN_VAIN, 100}},
     "failed"},
    {"or a proof", {{REPORT, 0}, {BEAT_ADVANCES, 40}, {PROOF, 100}}, "failed proof"},
    {"or the host's return", {{REPORT, 0}, {BEAT_ADVANCES, 40}, {HEARTBEAT, 100}}, "alive"},
};

static void
test_histories(void)
{
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autoptr(MskHostRecord) record = g_new0(MskHostRecord, 1);
        int now_s = 0;

        for (const Step *step = cases[i].steps; step->kind != END; step++) {
            take(record, *step);
            now_s = MAX(now_s, step->at_s);
        }
        g_autofree char *result = describe(record, now_s);

        if (!g_str_equal(result, cases[i].result)) {
            g_test_message("%s: %s, not %s", cases[i].what, result, cases[i].result);
            g_test_fail();
        }
    }
}

/* Whatever comes, and however late: no proof is older than a sign of life, or of a living host. */
static void
test_no_proof_survives_a_sign(void)
{
    g_autoptr(GRand) random = g_rand_new_with_seed(21);
    unsigned n_proofs = 0;

    for (unsigned history = 0; history < 500; history++) {
        g_autoptr(MskHostRecord) record = g_new0(MskHostRecord, 1);
        int alive_s = -1000;

        for (int now_s = 0; now_s < 300; now_s += 10) {
            Step step = {(Kind) g_rand_int_range(random, REPORT, PROOF + 1),
                         now_s - g_rand_int_range(random, 0, 60)};

            take(record, step);
            if (step.kind >= STARTED && step.kind <= ENGINE) {
                alive_s = MAX(alive_s, step.at_s);
            }
            if (msk_host_proof(record).kind != MSK_PROOF_NONE) {
                n_proofs++;
                g_assert_cmpint(record->evidence.proof_at.us, >=, MSK_SECONDS(10000 + alive_s));
                g_assert_false(msk_host_is_alive(record));
            }
        }
    }
    g_assert_cmpuint(n_proofs, >, 1000);
}

static void
test_unconfirmed_reports(void)
{
    static const struct {
        const char *name;
        Step steps[3];
        bool is_accepted;
    } reports[] = {
        {"it stays silent", {{UNCONFIRMED_REPORT, 0}}, true},
        {"its last heartbeat comes late", {{UNCONFIRMED_REPORT, 0}, {HEARTBEAT, 5}}, true},
        {"it goes on reporting", {{UNCONFIRMED_REPORT, 0}, {STEADY_HEARTBEAT, 40}}, false},
        {"it had booted since", {{BOOTED, 100}, {REPORT, 0}}, false},
        {"its nova-compute is dead", {{SERVICE_DIED, 0}, {UNCONFIRMED_REPORT, 10}}, false},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(reports); i++) {
        g_autoptr(MskHostRecord) record = g_new0(MskHostRecord, 1);

        g_test_message("%s", reports[i].name);
        for (const Step *step = reports[i].steps; step->kind != END; step++) {
            take(record, *step);
        }
        g_assert_cmpint(msk_liveness_accept_unconfirmed(record), ==, reports[i].is_accepted);
        g_assert_cmpint(record->evidence.absence == MSK_ABSENCE_FAILED, ==, reports[i].is_accepted);
    }
}

static void
test_lost_return(void)
{
    static const struct {
        const char *name;
        bool is_heard;
        MskClusterWord cluster;
        int at_s;
        bool report_stands;
    } checks[] = {
        {"its cluster has it again", true, MSK_CLUSTER_MEMBER, 700, false},
        {"the notification may still come", true, MSK_CLUSTER_MEMBER, 500, true},
        {"it lives outside its cluster", true, MSK_CLUSTER_LOST, 700, true},
        {"no host monitor checks in", true, MSK_CLUSTER_UNWATCHED, 700, true},
        {"it is still missing", false, MSK_CLUSTER_MEMBER, 700, true},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(checks); i++) {
        g_autoptr(MskHostRecord) record = g_new0(MskHostRecord, 1);

        g_test_message("%s", checks[i].name);
        take(record, (Step){REPORT, 0});
        if (checks[i].is_heard) {
            take(record, (Step){STEADY_HEARTBEAT, 100});
        }
        const MskLifeCheck seen = {
            .life.verdict = MSK_LIFE_UNREACHABLE,
            .contact.cluster = checks[i].cluster,
            .now = msk_time_add(record->evidence.reported_at, MSK_SECONDS(checks[i].at_s))};

        g_assert_cmpint(msk_liveness_add_check(record, &seen), ==, !checks[i].report_stands);
        g_assert_cmpint(msk_host_record_is_at_rest(record), ==, !checks[i].report_stands);
    }
}

static void
test_a_bmc_answers_again(void)
{
    static const struct {
        const char *name;
        int outages_s[2]; /* each ends with "on", after 1000 s and 2000 s */
        bool fails_anew;  /* between the two */
        int reached_s;    /* when the host's minute to be heard has begun; 0: never */
    } bmcs[] = {
        {"it has always answered", {0, 0}, false, 0},
        {"it was busy for a moment", {5, 0}, false, 0},
        {"it was unreachable", {360, 0}, false, 1000},
        {"a BMC that comes and goes does not delay the fencing again", {360, 360}, false, 1000},
        {"the next failure has its own minute", {360, 360}, true, 2000},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(bmcs); i++) {
        g_autoptr(MskHostRecord) record = g_new0(MskHostRecord, 1);

        g_test_message("%s", bmcs[i].name);
        take(record, (Step){REPORT, 0});
        for (int k = 0; k < 2; k++) {
            MskRecordTime now = {MSK_SECONDS(10000 + 1000 * (k + 1))};

            if (k > 0 && bmcs[i].fails_anew) {
                take(record, (Step){STARTED, 1100});
                take(record, (Step){REPORT, 1500});
            }
            if (bmcs[i].outages_s[k] != 0) {
                record->power.unanswered_since =
                    msk_time_add(now, -MSK_SECONDS(bmcs[i].outages_s[k]));
            }
            msk_liveness_add_power(record, now);
            g_assert_cmpint(record->power.unanswered_since.us, ==, 0);
        }
        g_assert_cmpint(record->power.reached_at.us, ==,
                        bmcs[i].reached_s != 0 ? MSK_SECONDS(10000 + bmcs[i].reached_s) : 0);
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/liveness/histories", test_histories);
    g_test_add_func("/liveness/no_proof_survives_a_sign", test_no_proof_survives_a_sign);
    g_test_add_func("/liveness/unconfirmed_reports", test_unconfirmed_reports);
    g_test_add_func("/liveness/lost_return", test_lost_return);
    g_test_add_func("/liveness/a_bmc_answers_again", test_a_bmc_answers_again);
    return g_test_run();
}
