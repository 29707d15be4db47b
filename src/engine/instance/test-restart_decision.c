/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/instance/restart_decision.h"

#include <string.h>

#define S           INT64_C(1000000)
#define REPORTED_US (1000 * S)

/* What was done last comes first. @who: o: its owner, w: we, n: Nova by itself. */
typedef struct {
    const char *name;
    char who;
    int64_t at_s;
} Action;

static const struct {
    const char *what;
    Action actions[4];
    bool stopped_by_us;
    MskOwnerWish wish;
} cases[] = {
    {"nothing was done", {{0}}, false, MSK_OWNER_WANTS_IT},
    {"Nova has noticed its death", {{"stop", 'n', 1010}}, false, MSK_OWNER_WANTS_IT},
    {"its owner stopped it", {{"stop", 'o', 1010}}, false, MSK_OWNER_STOPPED_IT},
    {"he did so long before", {{"stop", 'o', 10}}, false, MSK_OWNER_STOPPED_IT},
    {"a recovery stopped it", {{"stop", 'w', 1010}}, true, MSK_OWNER_WANTS_IT},
    {"an operator with our credentials did", {{"stop", 'w', 1010}}, false, MSK_OWNER_STOPPED_IT},
    {"it has run since we stopped it",
     {{"stop", 'n', 1010}, {"stop", 'w', 10}},
     false,
     MSK_OWNER_WANTS_IT},
    {"we stopped it again after its evacuation",
     {{"stop", 'w', 1020}, {"evacuate", 'w', 1015}, {"stop", 'o', 1010}},
     true,
     MSK_OWNER_STOPPED_IT},
    {"the last thing counts", {{"start", 'o', 500}, {"stop", 'o', 400}}, false, MSK_OWNER_WANTS_IT},
    {"it was started since",
     {{"start", 'o', 1100}, {"stop", 'n', 1010}},
     false,
     MSK_OWNER_STARTED_IT},
    {"the clocks leave it open", {{"reboot", 'o', 1030}}, false, MSK_OWNER_MAY_HAVE_STARTED_IT},
    {"or before", {{"reboot", 'o', 970}}, false, MSK_OWNER_MAY_HAVE_STARTED_IT},
    {"paused", {{"lock", 'o', 1020}, {"pause", 'o', 1010}}, false, MSK_OWNER_STOPPED_IT},
    {"deleted", {{"delete", 'o', 1010}, {"start", 'o', 1005}}, false, MSK_OWNER_DELETED_IT},
};

static void
free_action(void *action)
{
    msk_server_action_free(action);
}

static void
test_what_its_owner_wants(void)
{
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autoptr(GPtrArray) actions = g_ptr_array_new_with_free_func(free_action);

        g_test_message("%s", cases[i].what);
        for (const Action *one = cases[i].actions; one->name != NULL; one++) {
            MskServerAction *action = g_new0(MskServerAction, 1);

            *action = (MskServerAction){.name = g_strdup(one->name),
                                        .by_user = one->who != 'n',
                                        .ours = one->who == 'w',
                                        .start_us = one->at_s * S};
            g_ptr_array_add(actions, action);
        }
        g_assert_cmpint(
            msk_owner_wish(actions, cases[i].stopped_by_us,
                           &(MskReportTime){.us = REPORTED_US, .differ_us = MSK_CLOCKS_US}),
            ==, cases[i].wish);
    }
}

static void
test_an_evacuation_starts_it(void)
{
    static const int64_t starts[] = {10, 1000, 1100};

    for (size_t i = 0; i < G_N_ELEMENTS(starts); i++) {
        g_autofree char *name = g_strdup("evacuate");
        MskServerAction evacuation = {.name = name, .start_us = starts[i] * S};
        g_autoptr(GPtrArray) actions = g_ptr_array_new();

        g_ptr_array_add(actions, &evacuation);
        g_assert_cmpint(msk_was_evacuated_since(actions, REPORTED_US), ==, i > 0);
    }
}

/* An instance that is enabled, and whose process has ended, says the report. */
#define NOVA    .enabled = true, .process_ended = true
#define LIBVIRT NOVA, .live_truth = true, .settled = true
/* The report is that its guest or a disk hangs. */
#define HANGS .enabled = true, .settled = true

static const struct {
    const char *what;
    MskRestartFacts facts;
    MskVmState vm_state;
    const char *flags; /* t: it has a task, p: no power; d, o: it departed, was stopped */
    MskRestart restart;
} restarts[] = {
    {"Nova has not noticed, or its owner has started it",
     {NOVA},
     MSK_VM_ACTIVE,
     "",
     MSK_RESTART_ASK_OWNER},
    {"Nova has not noticed", {NOVA, .wish = MSK_OWNER_WANTS_IT}, MSK_VM_ACTIVE, "", MSK_RESTART},
    {"nobody has marked it", {.process_ended = true}, MSK_VM_ACTIVE, "", MSK_RESTART_NOT_ENABLED},
    {"Nova does something with it", {NOVA}, MSK_VM_ACTIVE, "t", MSK_RESTART_WAIT},
    {"and does not end",
     {NOVA, .late = true, .wish = MSK_OWNER_WANTS_IT},
     MSK_VM_ACTIVE,
     "t",
     MSK_RESTART},
    {"it has moved", {NOVA, .elsewhere = true}, MSK_VM_ACTIVE, "", MSK_RESTART_ELSEWHERE},
    {"it may have been evacuated, off",
     {NOVA, .elsewhere = true},
     MSK_VM_STOPPED,
     "",
     MSK_RESTART_ASK_EVACUATIONS},
    {"it was not",
     {NOVA, .elsewhere = true, .evacuations_known = true},
     MSK_VM_STOPPED,
     "",
     MSK_RESTART_ELSEWHERE},

    {"Nova has noticed, or its owner stopped it",
     {NOVA},
     MSK_VM_STOPPED,
     "",
     MSK_RESTART_ASK_OWNER},
    {"Nova has", {NOVA, .wish = MSK_OWNER_WANTS_IT}, MSK_VM_STOPPED, "", MSK_RESTART},
    {"its owner did",
     {NOVA, .wish = MSK_OWNER_STOPPED_IT},
     MSK_VM_STOPPED,
     "",
     MSK_RESTART_STOPPED},
    {"its owner was quicker",
     {NOVA, .wish = MSK_OWNER_STARTED_IT},
     MSK_VM_ACTIVE,
     "",
     MSK_RESTART_STARTED},
    {"it has died again since",
     {NOVA, .wish = MSK_OWNER_STARTED_IT},
     MSK_VM_STOPPED,
     "",
     MSK_RESTART},
    {"nobody can say who was first",
     {NOVA, .wish = MSK_OWNER_MAY_HAVE_STARTED_IT},
     MSK_VM_ACTIVE,
     "",
     MSK_RESTART_WATCH},
    {"but Nova has seen it off since",
     {NOVA, .wish = MSK_OWNER_MAY_HAVE_STARTED_IT},
     MSK_VM_ACTIVE,
     "p",
     MSK_RESTART},
    {"nor whether another recovery was",
     {NOVA, .may_be_restarted = true, .wish = MSK_OWNER_WANTS_IT},
     MSK_VM_ACTIVE,
     "",
     MSK_RESTART_WATCH},
    {"another recovery was", {NOVA, .restarted = true}, MSK_VM_ACTIVE, "", MSK_RESTART_RUNS},
    {"an earlier attempt was",
     {NOVA, .restarted_before = true},
     MSK_VM_ACTIVE,
     "",
     MSK_RESTART_DONE},
    {"its owner has put it to sleep", {NOVA}, MSK_VM_SUSPENDED, "", MSK_RESTART_SET_ASIDE},

    {"libvirt has not noticed", {NOVA, .live_truth = true}, MSK_VM_ACTIVE, "", MSK_RESTART_WAIT},
    {"it lives, says libvirt", {LIBVIRT}, MSK_VM_ACTIVE, "", MSK_RESTART_RUNS},
    {"it crashed", {LIBVIRT}, MSK_VM_STOPPED, "", MSK_RESTART},
    {"it was migrated away", {LIBVIRT}, MSK_VM_STOPPED, "d", MSK_RESTART_DEPARTED},
    {"somebody stopped it", {LIBVIRT}, MSK_VM_STOPPED, "o", MSK_RESTART_STOPPED},
    {"we did", {LIBVIRT, .stop_requested = true}, MSK_VM_STOPPED, "o", MSK_RESTART},
    {"its monitor saw who did",
     {LIBVIRT, .stopped_since = true},
     MSK_VM_STOPPED,
     "",
     MSK_RESTART_STOPPED},
    {"its guest hangs", {HANGS, .live_truth = true}, MSK_VM_ACTIVE, "", MSK_RESTART},
    {"it changes its state", {HANGS, .live_truth = true}, MSK_VM_OTHER, "", MSK_RESTART_WAIT},
    {"for too long",
     {HANGS, .live_truth = true, .late = true},
     MSK_VM_OTHER,
     "",
     MSK_RESTART_GIVE_UP},
};

static void
test_is_it_restarted(void)
{
    for (size_t i = 0; i < G_N_ELEMENTS(restarts); i++) {
        const char *flags = restarts[i].flags;
        g_autoptr(MskServer) server = msk_server_new("s1");
        MskRestartFacts facts = restarts[i].facts;

        g_test_message("%s", restarts[i].what);
        server->vm_state = restarts[i].vm_state;
        server->task_state = strchr(flags, 't') != NULL ? g_strdup("rebooting") : NULL;
        server->power_state = strchr(flags, 'p') != NULL ? MSK_POWER_OFF : MSK_POWER_RUNNING;
        server->stop_reason = strchr(flags, 'd') != NULL   ? MSK_STOP_DEPARTED
                              : strchr(flags, 'o') != NULL ? MSK_STOP_ORDERED
                                                           : MSK_STOP_UNKNOWN;
        facts.server = server;
        g_assert_cmpint(msk_restart_decide(&facts), ==, restarts[i].restart);
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/restart_decision/what_its_owner_wants", test_what_its_owner_wants);
    g_test_add_func("/restart_decision/an_evacuation_starts_it", test_an_evacuation_starts_it);
    g_test_add_func("/restart_decision/is_it_restarted", test_is_it_restarted);
    return g_test_run();
}
