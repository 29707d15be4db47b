/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/instance/restart_decision.h"

#define GENERATED_S 1000
#define HANG        MSK_INCIDENT_IMPAIRED
#define SETTLED     MSK_SETTLE_US

static void
test_which_notification_is_believed(void)
{
    static const struct {
        const char *what;
        MskRestartFacts facts;
        int age_s;
        int before_s;
    } cases[] = {
        {"a fresh crash", {0}, 1, 940},
        {"a crash of a minute ago", {0}, 60, 940},
        {"an older crash", {0}, 61, 0},
        {"its process has ended since", {.superseded = true}, 1, 0},
        {"this recovery starts it", {.restarting = true}, 1, 0},
        {"its host has booted", {.incident = MSK_INCIDENT_HOST_BOOTED}, 1, 0},
        {"a fresh hang", {.incident = HANG, .clocks_agree = true}, 5, 995},
        {"a hang whose turn comes late", {.incident = HANG, .clocks_agree = true}, 4000, 995},
        {"a hang, and the clocks differ", {.incident = HANG}, 1, 940},
        {"what hung has ended since", {.incident = HANG, .superseded = true}, 1, 0},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        MskRestartFacts facts = cases[i].facts;

        g_test_message("%s", cases[i].what);
        facts.failed_at.wall_us = MSK_SECONDS(GENERATED_S);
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
        {{.shut_down = true}, MSK_OBSERVED_AS_NOTIFIED, MSK_RESTART_STOPPED},
        {{.shut_down = true}, MSK_OBSERVED_FAILED, MSK_RESTART},
        {{0}, MSK_OBSERVED_FAILED_OR_SHUT_DOWN, MSK_RESTART},
        {{.shut_down = true}, MSK_OBSERVED_FAILED_OR_SHUT_DOWN, MSK_RESTART_STOPPED},
        {{.steady_us = SETTLED - 1}, MSK_OBSERVED_RUNNING, MSK_RESTART_WAIT},
        {{.steady_us = SETTLED}, MSK_OBSERVED_RUNNING, MSK_RESTART_NOT_NEEDED},
        {{.incident = HANG}, MSK_OBSERVED_RUNNING, MSK_RESTART_NOT_NEEDED},
        {{.restarting = true}, MSK_OBSERVED_RUNNING, MSK_RESTART_DONE},
        {{.restarting = true}, MSK_OBSERVED_STOPPED_BY_OWNER, MSK_RESTART_STOPPED},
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
        g_assert_cmpint(msk_restart_decide(cases[i].observed, &cases[i].facts), ==,
                        cases[i].decision);
    }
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
