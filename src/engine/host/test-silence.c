/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/silence.h"

#include "engine/settings/time_limits.h"

#define NOW_S   100000
#define MONO_S  7000 /* the two clocks have nothing in common */
#define NEVER_S 5000

/* Times are seconds before now. A field that is left out has the usual value. */
typedef struct {
    const char *name;
    MskSilenceGrade grade;
    int beat_s;     /* its last heartbeat */
    int check_in_s; /* its last check-in; NEVER_S for none */
    int report_interval_s;
    int peers_beat_s;     /* other hosts have had heartbeats since; -1: they have none */
    int peers_check_in_s; /* the same for check-ins */
    bool have_peers_booted;
    bool has_monitor_stopped;
    bool is_shutting_down;
    MskClusterWord cluster;
    bool is_option_off;
    bool is_new; /* the record does not have it as missing yet */
    bool has_service_died;
} Case;

static const Case cases[] = {
    {"one missed heartbeat", MSK_SILENCE_NONE, .beat_s = 15, .check_in_s = 25},
    {"both channels", MSK_SILENCE_MISSING, .beat_s = 21, .check_in_s = 21},
    {"a long report_interval", MSK_SILENCE_NONE, .beat_s = 40, .check_in_s = 40,
     .report_interval_s = 30},
    {"only nova-compute", MSK_SILENCE_NONE, .beat_s = 600, .check_in_s = 10},
    {"only the monitor", MSK_SILENCE_NONE, .beat_s = 5, .check_in_s = 600},
    {"frozen", MSK_SILENCE_FENCEABLE, .beat_s = 61, .check_in_s = 70},
    {"frozen, not for a minute", MSK_SILENCE_MISSING, .beat_s = 55, .check_in_s = 70},
    {"frozen, without the option", MSK_SILENCE_MISSING, .beat_s = 61, .check_in_s = 70,
     .is_option_off = true},
    {"frozen, and only just found", MSK_SILENCE_MISSING, .beat_s = 61, .check_in_s = 70,
     .is_new = true},
    {"its cluster may not have noticed yet", MSK_SILENCE_NONE, .beat_s = 60, .check_in_s = 60,
     .cluster = MSK_CLUSTER_MEMBER},
    {"its cluster sees it", MSK_SILENCE_MISSING, .beat_s = 600, .check_in_s = 600,
     .cluster = MSK_CLUSTER_MEMBER},
    {"its host monitor has a head start", MSK_SILENCE_NONE, .beat_s = 60, .check_in_s = 60,
     .cluster = MSK_CLUSTER_LOST},
    {"which has passed", MSK_SILENCE_FENCEABLE, .beat_s = 66, .check_in_s = 66,
     .cluster = MSK_CLUSTER_LOST},
    {"the monitor died earlier", MSK_SILENCE_MISSING, .beat_s = 70, .check_in_s = 140},
    {"and Nova shows it up yet", MSK_SILENCE_NONE, .beat_s = 40, .check_in_s = 140},
    {"nova-compute died earlier", MSK_SILENCE_MISSING, .beat_s = 140, .check_in_s = 70},
    {"nova-compute was reported", MSK_SILENCE_MISSING, .beat_s = 80, .check_in_s = 70,
     .has_service_died = true},
    {"the monitor was stopped", MSK_SILENCE_MISSING, .beat_s = 70, .check_in_s = 70,
     .has_monitor_stopped = true},
    {"no check-ins", MSK_SILENCE_MISSING, .beat_s = 70, .check_in_s = NEVER_S},
    {"no check-ins, and a head start", MSK_SILENCE_NONE, .beat_s = 62, .check_in_s = NEVER_S},
    {"no check-ins, and nova-compute was reported", MSK_SILENCE_NONE, .beat_s = 600,
     .check_in_s = NEVER_S, .has_service_died = true},
    {"RabbitMQ is down", MSK_SILENCE_NONE, .beat_s = 600, .check_in_s = 10, .peers_beat_s = -1},
    {"RabbitMQ is down, and the monitor died earlier", MSK_SILENCE_NONE, .beat_s = 600,
     .check_in_s = 900, .peers_beat_s = -1},
    {"RabbitMQ and the API are down", MSK_SILENCE_NONE, .beat_s = 600, .check_in_s = 600,
     .peers_beat_s = -1, .peers_check_in_s = -1},
    {"its whole segment is silent", MSK_SILENCE_MISSING, .beat_s = 600, .check_in_s = 600,
     .peers_beat_s = -1},
    {"it hangs in a reboot", MSK_SILENCE_FENCEABLE, .beat_s = 500, .check_in_s = 310,
     .is_shutting_down = true, .has_monitor_stopped = true},
    {"it has run without monitors since a reboot", MSK_SILENCE_MISSING, .beat_s = 400,
     .check_in_s = 900, .is_shutting_down = true, .has_monitor_stopped = true},
    {"RabbitMQ has just come back", MSK_SILENCE_MISSING, .beat_s = 600, .check_in_s = 600,
     .peers_beat_s = 30},
    {"the API is down", MSK_SILENCE_MISSING, .beat_s = 600, .check_in_s = 600,
     .peers_check_in_s = -1},
    {"the API has just come back", MSK_SILENCE_MISSING, .beat_s = 600, .check_in_s = 600,
     .peers_check_in_s = 30},
    {"both came back a minute ago", MSK_SILENCE_FENCEABLE, .beat_s = 600, .check_in_s = 600,
     .peers_beat_s = 61, .peers_check_in_s = 61},
    {"a power cut of the site", MSK_SILENCE_NONE, .beat_s = 900, .check_in_s = 900,
     .peers_beat_s = 600, .peers_check_in_s = 600, .have_peers_booted = true},
    {"after its grace", MSK_SILENCE_FENCEABLE, .beat_s = 3000, .check_in_s = 3000,
     .peers_beat_s = 2701, .peers_check_in_s = 2701, .have_peers_booted = true},
    {"an announced shutdown", MSK_SILENCE_NONE, .beat_s = 290, .check_in_s = 290,
     .is_shutting_down = true},
    {"it has left its cluster", MSK_SILENCE_NONE, .beat_s = 290, .check_in_s = 290,
     .cluster = MSK_CLUSTER_LEFT},
    {"after absence_wait", MSK_SILENCE_FENCEABLE, .beat_s = 301, .check_in_s = 301,
     .is_shutting_down = true},
};

static int64_t
mono_us(int ago_s)
{
    return ago_s < 0 ? 0 : MSK_SECONDS(MONO_S - (ago_s != 0 ? ago_s : NEVER_S));
}

static MskRecordTime
record_time(int ago_s)
{
    return (MskRecordTime){ago_s < 0 ? 0 : MSK_SECONDS(NOW_S - (ago_s != 0 ? ago_s : NEVER_S))};
}

static MskSilence
judge(const Case *row)
{
    const MskHostSettings settings = {.fences_silent_hosts = !row->is_option_off,
                                      .absence_wait_us = MSK_SECONDS(300),
                                      .startup_grace_us = MSK_SECONDS(2700)};
    const MskRecordTime now = {MSK_SECONDS(NOW_S)};
    bool has_check_ins = row->check_in_s != NEVER_S;
    const MskHostRecord record = {
        .evidence = {.absence = row->is_new ? MSK_ABSENCE_NONE : MSK_ABSENCE_SILENT,
                     .missing_since = record_time(30),
                     .service_failed_at = record_time(row->has_service_died ? row->beat_s : -1)}};
    const MskLifeCheck check = {
        .life = {.verdict = row->beat_s < 60        ? MSK_LIFE_UP
                            : row->peers_beat_s < 0 ? MSK_LIFE_SILENT
                                                    : MSK_LIFE_DEAD,
                 .reason = "its compute service is up",
                 .alive_after_us = mono_us(row->beat_s + 4),
                 .silent_since_us = mono_us(row->beat_s),
                 .checked_us = MSK_SECONDS(MONO_S),
                 .up_at_us = mono_us(MAX(row->beat_s - 60, 1)),
                 .interval_us = MSK_SECONDS(MAX(row->report_interval_s, 8)),
                 .peers_since_us = mono_us(row->peers_beat_s)},
        .has_heartbeats = true,
        .settings = &settings,
        .read_at = {MSK_SECONDS(MONO_S)},
        .now = now,
        .contact = {.now = now,
                    .seen_at = record_time(has_check_ins ? row->check_in_s : -1),
                    .interval_us = has_check_ins && !row->has_monitor_stopped ? MSK_SECONDS(15) : 0,
                    .is_shutting_down = row->is_shutting_down,
                    .peers_since = record_time(row->peers_check_in_s),
                    .peers_boot_seen_at =
                        record_time(row->have_peers_booted ? row->peers_check_in_s : 0),
                    .cluster = row->cluster}};

    return msk_judge_silence(&record, &check);
}

static void
test_grades(void)
{
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        MskSilence silence = judge(&cases[i]);

        g_test_message("%s: %s", cases[i].name, silence.reason != NULL ? silence.reason : "fenced");
        g_assert_cmpint(silence.grade, ==, cases[i].grade);
        g_assert_true((silence.reason == NULL) == (silence.grade == MSK_SILENCE_FENCEABLE));
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/silence/what_follows_from_it", test_grades);
    return g_test_run();
}
