/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/instance/restart_decision.h"

#define GENERATED_S  1000
#define HANG         MSK_INCIDENT_IMPAIRED
#define RUN(n, name) .number = (n), .state = MSK_RUN_##name
#define SETTLED      MSK_SETTLE_US

static void
test_which_notification_is_believed(void)
{
    static const struct {
        const char *what;
        MskRestartFacts facts;
        int64_t failed_run;
        MskRun run;
        int age_s;
        int before_s;
    } cases[] = {
        {"a fresh crash", {0}, 7, {RUN(7, CRASHED)}, 1, 940},
        {"a crash of a minute ago", {0}, 0, {RUN(0, CRASHED)}, 60, 940},
        {"an older crash", {0}, 7, {RUN(7, CRASHED)}, 61, 0},
        {"it was started since", {0}, 7, {RUN(8, RUNNING)}, 1, 0},
        {"the engine has started it since", {0}, 0, {RUN(0, OUTDATED)}, 1, 0},
        {"this recovery starts it", {.restarting = true}, 7, {RUN(7, CRASHED)}, 1, 0},
        {"its host has booted", {.incident = MSK_INCIDENT_HOST_BOOTED}, 7, {RUN(7, RUNNING)}, 1, 0},
        {"a hang of a numbered run", {.incident = HANG}, 7, {RUN(7, RUNNING)}, 4000, 1060},
        {"a hang without a number", {.incident = HANG}, 0, {RUN(0, RUNNING)}, 4000, 995},
        {"what hung has ended since", {.incident = HANG}, 7, {RUN(7, STOPPED)}, 1, 0},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        MskRestartFacts facts = cases[i].facts;
        const MskInstanceRecord record = {.need = facts.incident == HANG
                                                      ? MSK_NEED_RESTART_AFTER_HANG
                                                      : MSK_NEED_RESTART_AFTER_CRASH,
                                          .run = cases[i].run,
                                          .failed_run = cases[i].failed_run,
                                          .failed_at = {MSK_SECONDS(GENERATED_S)}};

        g_test_message("%s", cases[i].what);
        facts.record = &record;
        facts.age_us = MSK_SECONDS(cases[i].age_s);
        g_assert_cmpint(msk_restart_believed_before(&facts), ==, MSK_SECONDS(cases[i].before_s));
    }
}

static void
test_what_follows_from_an_observation(void)
{
    static const struct {
        MskRestartFacts facts;
        MskObserved observed;
        MskRestart decision;
    } cases[] = {
        {{0}, MSK_OBSERVED_AS_NOTIFIED, MSK_RESTART},
        {{0}, MSK_OBSERVED_OFF, MSK_RESTART},
        {{.steady_us = SETTLED - 1}, MSK_OBSERVED_RUNNING, MSK_RESTART_WAIT},
        {{.steady_us = SETTLED}, MSK_OBSERVED_RUNNING, MSK_RESTART_NOT_NEEDED},
        {{.incident = HANG}, MSK_OBSERVED_RUNNING, MSK_RESTART_NOT_NEEDED},
        {{.restarting = true}, MSK_OBSERVED_RUNNING, MSK_RESTART_DONE},
        {{0}, MSK_OBSERVED_PAUSED_BY_OWNER, MSK_RESTART_WAIT},
        {{.steady_us = SETTLED}, MSK_OBSERVED_PAUSED_BY_OWNER, MSK_RESTART_PAUSED},
        {{.restarting = true}, MSK_OBSERVED_PAUSED_BY_OWNER, MSK_RESTART_PAUSED},
        {{0}, MSK_OBSERVED_MOVED, MSK_RESTART_NOT_NEEDED},
        {{0}, MSK_OBSERVED_DELETED, MSK_RESTART_DELETED},
        {{.steady_us = 1000 * SETTLED}, MSK_OBSERVED_UNVERIFIED, MSK_RESTART_WAIT},
        {{.restarting = true}, MSK_OBSERVED_UNVERIFIED, MSK_RESTART_DONE},
        {{.restarting = true}, MSK_OBSERVED_BUSY, MSK_RESTART_WAIT},
        {{.restarting = true}, MSK_OBSERVED_UNKNOWN, MSK_RESTART_WAIT},
        {{0}, MSK_OBSERVED_FORBIDDEN, MSK_RESTART_FORBIDDEN},
        {{0}, MSK_OBSERVED_MISSING, MSK_RESTART_MISSING},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_test_message("case %zu", i);
        g_assert_cmpint(msk_restart_decide(cases[i].observed, MSK_SHOULD_RUN, &cases[i].facts), ==,
                        cases[i].decision);
    }
    const MskRestartFacts facts = {0};

    g_assert_cmpint(msk_restart_decide(MSK_OBSERVED_AS_NOTIFIED, MSK_SHOULD_STAY_OFF, &facts), ==,
                    MSK_RESTART_STOPPED);
    g_assert_cmpint(msk_restart_decide(MSK_OBSERVED_OFF, MSK_SHOULD_UNDECIDED, &facts), ==,
                    MSK_RESTART_UNDECIDED);
}

static void
test_a_crash_loop_slows_down(void)
{
    static const int pauses_s[] = {0, 0, 1, 2, 4, 8, 16, 32, 64, 128, 256, 300, 300};

    for (unsigned i = 0; i < G_N_ELEMENTS(pauses_s); i++) {
        g_assert_cmpint(msk_restart_pause_us(i), ==, MSK_SECONDS(pauses_s[i]));
    }
    g_assert_cmpint(msk_restart_pause_us(G_MAXUINT), ==, MSK_SECONDS(300));
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/restart_decision/which_notification_is_believed",
                    test_which_notification_is_believed);
    g_test_add_func("/restart_decision/what_follows_from_an_observation",
                    test_what_follows_from_an_observation);
    g_test_add_func("/restart_decision/a_crash_loop_slows_down", test_a_crash_loop_slows_down);
    return g_test_run();
}
