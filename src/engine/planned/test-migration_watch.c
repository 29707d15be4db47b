/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/planned/migration_watch.h"

#include "engine/settings/time_limits.h"

#define GIB(n) ((uint64_t) (n) << 30)

/* The migration is read every ten seconds of this time, in which what is left falls evenly. */
typedef struct {
    MskMigrationPhase phase;
    int seconds;
    unsigned memory_gib[3]; /* in all, left at the start, left at the end */
    unsigned disk_gib[3];
} Stretch;

#define QUEUED    MSK_PHASE_QUEUED
#define COPYING   MSK_PHASE_COPYING
#define FINISHING MSK_PHASE_FINISHING

static const struct {
    const char *name;
    int timeout_s;
    MskWatchVerdict verdict; /* the first that is not GOES_ON */
    int at_s;                /* about when */
    Stretch stretches[3];
} cases[] = {
    {"hours of progress", 0, MSK_WATCH_GOES_ON, 0, {{COPYING, 40000, {256, 256, 1}, {0}}}},
    {"hours in the queue", 0, MSK_WATCH_GOES_ON, 0, {{QUEUED, 40000, {0}, {0}}}},
    {"a small guest stalls", 0, MSK_WATCH_STALLED, 1800, {{COPYING, 9000, {4, 1, 1}, {0}}}},
    {"a large guest sees Nova raise the downtime",
     0,
     MSK_WATCH_STALLED,
     6400,
     {{COPYING, 9000, {64, 1, 1}, {0}}}},
    {"falling to an old low is no progress",
     0,
     MSK_WATCH_STALLED,
     1900,
     {{COPYING, 100, {4, 4, 1}, {0}}, {COPYING, 9000, {4, 3, 2}, {0}}}},
    {"the memory follows the disks",
     0,
     MSK_WATCH_GOES_ON,
     0,
     {{COPYING, 3000, {0}, {4, 4, 0}}, {COPYING, 3000, {4, 4, 1}, {4, 0, 0}}}},
    {"the timeout holds despite progress",
     600,
     MSK_WATCH_OVERDUE,
     600,
     {{COPYING, 9000, {256, 256, 1}, {0}}}},
    {"the timeout does not count the queue",
     600,
     MSK_WATCH_OVERDUE,
     5700,
     {{QUEUED, 5000, {0}, {0}},
      {MSK_PHASE_PREPARING, 100, {0}, {0}},
      {COPYING, 900, {4, 4, 1}, {0}}}},
    {"nor an outage of Nova in the queue",
     600,
     MSK_WATCH_GOES_ON,
     0,
     {{QUEUED, 100, {0}, {0}}, {MSK_PHASE_UNKNOWN, 900, {0}, {0}}}},
    {"a long timeout outlasts a stall",
     9000,
     MSK_WATCH_GOES_ON,
     0,
     {{COPYING, 8000, {4, 1, 1}, {0}}}},
    {"the timeout holds without numbers",
     600,
     MSK_WATCH_OVERDUE,
     600,
     {{MSK_PHASE_UNKNOWN, 900, {0}, {0}}}},
    {"post-copy is not aborted",
     60,
     MSK_WATCH_GOES_ON,
     0,
     {{COPYING, 30, {4, 4, 3}, {0}}, {FINISHING, 1000, {0}, {0}}}},
    {"post-copy hangs", 60, MSK_WATCH_LOST, 1800, {{FINISHING, 9000, {0}, {0}}}},
    {"the conductor has lost it",
     60,
     MSK_WATCH_STALLED,
     1800,
     {{MSK_PHASE_PREPARING, 9000, {0}, {0}}}},
    {"what cannot be seen is not aborted",
     0,
     MSK_WATCH_LOST,
     1900,
     {{COPYING, 100, {4, 4, 3}, {0}}, {MSK_PHASE_UNKNOWN, 9000, {0}, {0}}}},
};

static uint64_t
left_bytes(const unsigned gib[3], int at_s, int seconds)
{
    return GIB(gib[1]) - GIB(gib[1] - gib[2]) * (uint64_t) at_s / (uint64_t) seconds;
}

/* @now_s: (inout) */
static MskWatchVerdict
watch_stretch(MskMigrationWatch *watch, const Stretch *stretch, int *now_s)
{
    MskWatchVerdict verdict = MSK_WATCH_GOES_ON;

    for (int at_s = 10; at_s <= stretch->seconds && verdict == MSK_WATCH_GOES_ON; at_s += 10) {
        const MskMigrationProgress progress = {
            stretch->phase, GIB(stretch->memory_gib[0]),
            left_bytes(stretch->memory_gib, at_s, stretch->seconds), GIB(stretch->disk_gib[0]),
            left_bytes(stretch->disk_gib, at_s, stretch->seconds)};

        *now_s += 10;
        msk_migration_watch_note(watch, &progress, MSK_SECONDS(*now_s));
        verdict = msk_migration_watch_judge(watch);
    }
    return verdict;
}

static void
test_verdicts(void)
{
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        MskMigrationWatch watch =
            msk_migration_watch(MSK_SECONDS(cases[i].timeout_s), MSK_NOVA_PATIENCE_US_PER_GIB, 0);
        MskWatchVerdict verdict = MSK_WATCH_GOES_ON;
        int now_s = 0;

        g_test_message("%s", cases[i].name);
        for (size_t k = 0; k < G_N_ELEMENTS(cases[i].stretches) && verdict == MSK_WATCH_GOES_ON;
             k++) {
            verdict = watch_stretch(&watch, &cases[i].stretches[k], &now_s);
        }
        g_assert_cmpint(verdict, ==, cases[i].verdict);
        if (verdict != MSK_WATCH_GOES_ON) {
            g_assert_cmpint(now_s, >, cases[i].at_s);
            g_assert_cmpint(now_s, <=, cases[i].at_s + 20);
        }
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/migration_watch/only_an_unhealthy_migration_is_given_up", test_verdicts);
    return g_test_run();
}
