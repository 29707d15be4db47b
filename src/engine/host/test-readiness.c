/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/readiness.h"

#include <string.h>

#define NOW_S     10000
#define AGO(s)    ((MskRecordTime){(int64_t) (NOW_S - (s)) * G_USEC_PER_SEC})
#define NOT_ASKED (-1)
#define RUNS      MSK_SENDER_RUNNING

/* The times are seconds before now. */
typedef struct {
    const char *boot; /* NULL: there is none */
    int boot_seen;
    int seen;
    MskSenderState state;
} Monitor;

static const struct {
    const char *name;
    Monitor instance;
    Monitor host;
    int maintenance; /* 0: it has none */
    int evacuated;   /* the same */
    int waited;
    const char *reason; /* NULL: it is ready */
} cases[] = {
    {"monitors that never check in", .maintenance = 300},
    {"both after a reboot", {"b", 50, 5, RUNS}, {"b", 45, 45, RUNS}, .maintenance = 300},
    {"one is from the last boot",
     {"b", 9, 9, RUNS},
     {"a", 900, 40, RUNS},
     .reason = "host monitor has not"},
    {"shutting down", {"a", 900, 1, MSK_SENDER_SHUTTING_DOWN}, .reason = "since the host went"},
    {"stopped", {"a", 900, 1, RUNS}, {"a", 900, 1, MSK_SENDER_STOPPED}, .reason = "was stopped"},
    {"late", {"b", 50, 21, RUNS}, .reason = "instance monitor does not check in"},
    {"last heard before the evacuation",
     {"a", 900, 12, RUNS},
     .evacuated = 10,
     .reason = "went down"},
    {"heard since the evacuation", {"b", 5, 5, RUNS}, .evacuated = 10},
    {"perhaps reset", {"a", 900, 5, RUNS}, .maintenance = 300, .waited = 4, .reason = "is due"},
    {"not reset", {"a", 900, 3, RUNS}, {"a", 900, 50, RUNS}, .maintenance = 300, .waited = 4},
    {"a caller that cannot wait", {"a", 900, 5, RUNS}, .maintenance = 300, .waited = NOT_ASKED},
    {"in service", {"a", 900, 5, RUNS}, .waited = 0},
};

static void
free_sender(void *data)
{
    msk_check_in_free(((MskSender *) data)->check_in);
    g_free(data);
}

static void
add_monitor(MskSenders *senders, MskSenderKind kind, const Monitor *monitor)
{
    if (monitor->boot != NULL) {
        const MskSender sender = {.check_in = msk_check_in_new(kind, "cmp1", "m", monitor->boot),
                                  .state = monitor->state,
                                  .boot_seen_at = AGO(monitor->boot_seen),
                                  .seen_at = AGO(monitor->seen)};

        g_ptr_array_add(senders->senders, g_memdup2(&sender, sizeof sender));
    }
}

static void
test_monitors(void)
{
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        char name[] = "cmp1";
        const MskHostRecord record = {
            .host = &(MskHost){.name = name},
            .wish.maintenance = cases[i].maintenance != 0,
            .since = AGO(cases[i].maintenance),
            .evacuating_at = AGO(cases[i].evacuated != 0 ? cases[i].evacuated : NOW_S)};
        g_auto(MskSenders)
            senders = {.now = AGO(0), .senders = g_ptr_array_new_with_free_func(free_sender)};

        g_test_message("%s", cases[i].name);
        add_monitor(&senders, MSK_SENDER_INSTANCE_MONITOR, &cases[i].instance);
        add_monitor(&senders, MSK_SENDER_HOST_MONITOR, &cases[i].host);
        g_auto(MskReadiness) found =
            msk_judge_monitors(&record, &senders, (int64_t) cases[i].waited * G_USEC_PER_SEC);

        g_assert_cmpint(found.state, ==, cases[i].reason != NULL ? MSK_AWAITS_MONITOR : MSK_READY);
        g_assert_true(cases[i].reason == NULL || strstr(found.reason, cases[i].reason) != NULL);
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/readiness/monitors_have_to_check_in_since_the_boot", test_monitors);
    return g_test_run();
}
