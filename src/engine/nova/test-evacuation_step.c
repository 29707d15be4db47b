/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/nova/evacuation_step.h"

#include <string.h>

/* A server that was found on the dead host "h1", and how it is now. */
typedef struct {
    const char *what;
    MskEvacuationFacts facts;
    const char *host; /* (nullable) */
    MskVmState vm_state;
    const char *task_state; /* (nullable) */
    /* l: locked, m: the migrations are known, e: it is being evacuated, L: late, u: h1 is up */
    const char *flags;
    MskEvacuationStep step;
} Case;

#define WANTED(how) .wanted = MSK_WANTED_##how

static const Case cases[] = {
    {"nothing is known of its migrations",
     {WANTED(RUNNING)},
     "h1",
     MSK_VM_ACTIVE,
     NULL,
     "",
     MSK_STEP_READ_MIGRATIONS},
    {"it comes first to lock it", {WANTED(RUNNING)}, "h1", MSK_VM_ACTIVE, NULL, "m", MSK_STEP_LOCK},
    {"it cannot be locked",
     {WANTED(RUNNING), .skips_lock = true},
     "h1",
     MSK_VM_ACTIVE,
     NULL,
     "m",
     MSK_STEP_EVACUATE},
    {"locked", {WANTED(RUNNING)}, "h1", MSK_VM_ACTIVE, NULL, "lm", MSK_STEP_EVACUATE},
    {"stopped", {WANTED(LEFT_OFF)}, "h1", MSK_VM_STOPPED, NULL, "lm", MSK_STEP_EVACUATE},
    {"Nova found it off, and it is to run",
     {WANTED(RUNNING)},
     "h1",
     MSK_VM_STOPPED,
     NULL,
     "lm",
     MSK_STEP_RESET},
    {"paused", {WANTED(STOPPED)}, "h1", MSK_VM_PAUSED, NULL, "lm", MSK_STEP_RESET},
    {"in the middle of something",
     {WANTED(RUNNING)},
     "h1",
     MSK_VM_ACTIVE,
     "image_snapshot",
     "lm",
     MSK_STEP_RESET},
    {"somebody evacuates it",
     {WANTED(RUNNING)},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "lme",
     MSK_STEP_WAIT},
    {"somebody evacuates it for ever",
     {WANTED(RUNNING)},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "lmeL",
     MSK_STEP_FAIL},
    {"an evacuation of somebody else just ends, or begins",
     {WANTED(RUNNING)},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "lm",
     MSK_STEP_SETTLE},
    {"it neither ended nor began",
     {WANTED(RUNNING), .has_settled = true},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "lm",
     MSK_STEP_RESET},
    {"it may run on the migration's target",
     {WANTED(RUNNING)},
     "h1",
     MSK_VM_ACTIVE,
     "migrating",
     "lm",
     MSK_STEP_WAIT},
    {"its migration does not end",
     {WANTED(RUNNING)},
     "h1",
     MSK_VM_ACTIVE,
     "migrating",
     "lmL",
     MSK_STEP_FAIL_MIGRATING},
    {"its evacuation has stalled",
     {WANTED(RUNNING), .has_settled = true, .source = MSK_SOURCE_OFF, .open = MSK_OPEN_STALLED},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "lm",
     MSK_STEP_RESET},
    {"its host lives",
     {WANTED(RUNNING), .has_settled = true, .source = MSK_SOURCE_ALIVE, .open = MSK_OPEN_NONE},
     "h1",
     MSK_VM_ACTIVE,
     NULL,
     "lm",
     MSK_STEP_STAY},
    {"its host lives, and its owner rebuilds it",
     {WANTED(RUNNING), .has_settled = true, .source = MSK_SOURCE_ALIVE, .open = MSK_OPEN_NONE},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "m",
     MSK_STEP_STAY},
    {"its host lives, and it is on its way",
     {WANTED(RUNNING), .has_settled = true, .source = MSK_SOURCE_ALIVE, .open = MSK_OPEN_UNDER_WAY},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "lm",
     MSK_STEP_WAIT},
    {"lost, and it may run on its living host",
     {WANTED(RUNNING), .has_settled = true, .source = MSK_SOURCE_ALIVE, .open = MSK_OPEN_LOST},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "lm",
     MSK_STEP_ASK_SOURCE},
    {"it does not, and is not reset first",
     {WANTED(RUNNING), .has_settled = true, .source = MSK_SOURCE_EMPTY, .open = MSK_OPEN_LOST},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "lm",
     MSK_STEP_EVACUATE},
    {"it does",
     {WANTED(RUNNING), .has_settled = true, .source = MSK_SOURCE_RUNS_IT, .open = MSK_OPEN_LOST},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "lm",
     MSK_STEP_MARK_ACTIVE},
    {"Nova shows that host up, so it has to start there",
     {WANTED(RUNNING), .has_settled = true, .source = MSK_SOURCE_EMPTY, .open = MSK_OPEN_LOST},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "lmu",
     MSK_STEP_RESET},
    {"but not while it may run on the target",
     {WANTED(RUNNING), .has_settled = true, .source = MSK_SOURCE_EMPTY, .open = MSK_OPEN_STALLED},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "lmu",
     MSK_STEP_WAIT},
    {"lost, and it can be started on its living host",
     {WANTED(RUNNING), .has_settled = true, .source = MSK_SOURCE_EMPTY, .open = MSK_OPEN_LOST},
     "h1",
     MSK_VM_ERROR,
     NULL,
     "lm",
     MSK_STEP_STAY},
    {"stalled, so it cannot",
     {WANTED(RUNNING), .has_settled = true, .source = MSK_SOURCE_EMPTY, .open = MSK_OPEN_STALLED},
     "h1",
     MSK_VM_ERROR,
     NULL,
     "lm",
     MSK_STEP_EVACUATE},
    {"its owner deletes it",
     {WANTED(RUNNING)},
     "h1",
     MSK_VM_ACTIVE,
     "deleting",
     "m",
     MSK_STEP_IGNORE},
    {"deleted", {WANTED(RUNNING)}, "h1", MSK_VM_DELETED, NULL, "m", MSK_STEP_IGNORE},
    {"on no host", {WANTED(STOPPED)}, NULL, MSK_VM_SHELVED, NULL, "m", MSK_STEP_IGNORE},
    {"somebody has evacuated it", {0}, "h2", MSK_VM_ACTIVE, NULL, "m", MSK_STEP_IGNORE},
    {"on its way",
     {WANTED(RUNNING), .phase = MSK_EVACUATION_ACCEPTED},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "l",
     MSK_STEP_WAIT},
    {"never a second evacuation",
     {WANTED(RUNNING), .phase = MSK_EVACUATION_ACCEPTED},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "lmL",
     MSK_STEP_FAIL},
    {"at rest: it may be about to appear elsewhere",
     {WANTED(RUNNING), .phase = MSK_EVACUATION_ACCEPTED},
     "h1",
     MSK_VM_ACTIVE,
     NULL,
     "l",
     MSK_STEP_READ_MIGRATIONS},
    {"no host had room",
     {WANTED(RUNNING), .phase = MSK_EVACUATION_ACCEPTED},
     "h1",
     MSK_VM_ERROR,
     NULL,
     "l",
     MSK_STEP_FAIL},
    {"arrived",
     {WANTED(RUNNING), .phase = MSK_EVACUATION_ACCEPTED},
     "h2",
     MSK_VM_ACTIVE,
     NULL,
     "l",
     MSK_STEP_SUCCEED},
    {"arrived, by a request without an answer",
     {WANTED(RUNNING), .phase = MSK_EVACUATION_UNANSWERED},
     "h2",
     MSK_VM_ACTIVE,
     NULL,
     "l",
     MSK_STEP_SUCCEED},
    {"it was paused, and runs now",
     {WANTED(STOPPED), .phase = MSK_EVACUATION_ACCEPTED},
     "h2",
     MSK_VM_ACTIVE,
     NULL,
     "l",
     MSK_STEP_STOP},
    {"the same, and its evacuation took all the time",
     {WANTED(STOPPED), .phase = MSK_EVACUATION_ACCEPTED},
     "h2",
     MSK_VM_ACTIVE,
     NULL,
     "lL",
     MSK_STEP_STOP},
    {"a stop was requested, and it runs again",
     {WANTED(STOPPED), .phase = MSK_EVACUATION_ACCEPTED, .is_stopping = true},
     "h2",
     MSK_VM_ACTIVE,
     NULL,
     "lL",
     MSK_STEP_FAIL},
    {"its owner was stopping it",
     {WANTED(STOPPED), .phase = MSK_EVACUATION_ACCEPTED},
     "h2",
     MSK_VM_ACTIVE,
     NULL,
     "l",
     MSK_STEP_STOP},
    {"it was in error, and is to be so",
     {WANTED(ERROR), .phase = MSK_EVACUATION_ACCEPTED},
     "h2",
     MSK_VM_STOPPED,
     NULL,
     "l",
     MSK_STEP_MARK},
    {"in error on its new host",
     {WANTED(RUNNING), .phase = MSK_EVACUATION_ACCEPTED},
     "h2",
     MSK_VM_ERROR,
     NULL,
     "l",
     MSK_STEP_FAIL},
};

static void
test_next_step(void)
{
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        const Case *one = &cases[i];
        g_autoptr(MskServer) server = msk_server_new("s1");
        g_autofree char *reason = NULL;

        g_test_message("%s", one->what);
        server->host = g_strdup(one->host);
        server->vm_state = one->vm_state;
        server->task_state = g_strdup(one->task_state);
        server->locked = strchr(one->flags, 'l') != NULL;
        server->host_status = g_strdup(strchr(one->flags, 'u') != NULL ? "UP" : "DOWN");
        MskEvacuationFacts facts = one->facts;

        facts.source_host = "h1";
        facts.server = server;
        facts.migrations_known = strchr(one->flags, 'm') != NULL;
        facts.open = strchr(one->flags, 'e') != NULL ? MSK_OPEN_UNDER_WAY : facts.open;
        facts.is_late = strchr(one->flags, 'L') != NULL;
        g_assert_cmpint(msk_evacuation_next(&facts, &reason), ==, one->step);
        g_assert_true(reason != NULL ||
                      (one->step != MSK_STEP_FAIL && one->step != MSK_STEP_IGNORE));
    }
}

/* Nova has lost it. The first attempt had requested it, and later ones find it. */
static void
test_a_lost_one_has_the_command(void)
{
    for (int requested = 0; requested <= 1; requested++) {
        g_autoptr(MskServer) server = msk_server_new("s1");
        g_autofree char *reason = NULL;

        server->host = g_strdup("h1");
        server->vm_state = MSK_VM_ACTIVE;
        server->task_state = g_strdup("rebuilding");
        const MskEvacuationFacts facts = {.source_host = "h1",
                                          .server = server,
                                          WANTED(RUNNING),
                                          .phase = requested ? MSK_EVACUATION_ACCEPTED
                                                             : MSK_EVACUATION_NOT_REQUESTED,
                                          .migrations_known = true,
                                          .open = MSK_OPEN_UNDER_WAY,
                                          .is_late = true};

        g_assert_cmpint(msk_evacuation_next(&facts, &reason), ==, MSK_STEP_FAIL);
        g_assert_nonnull(strstr(reason, "openstack server evacuate s1"));
    }
}

static void
test_how_it_is_to_be_on_its_new_host(void)
{
    static const struct {
        const char *task_state; /* (nullable) */
        MskVmState vm_state;
        bool is_powered_off;
        MskWanted before;
        MskWanted wanted;
    } rows[] = {
        {NULL, MSK_VM_ACTIVE, false, MSK_WANTED_UNKNOWN, MSK_WANTED_RUNNING},
        {"powering-off", MSK_VM_ACTIVE, false, MSK_WANTED_RUNNING, MSK_WANTED_STOPPED},
        {NULL, MSK_VM_STOPPED, true, MSK_WANTED_UNKNOWN, MSK_WANTED_LEFT_OFF},
        {"image_snapshot", MSK_VM_STOPPED, true, MSK_WANTED_UNKNOWN, MSK_WANTED_STOPPED},
        {"powering-on", MSK_VM_STOPPED, true, MSK_WANTED_UNKNOWN, MSK_WANTED_RUNNING},
        {"spawning", MSK_VM_SHELVED, true, MSK_WANTED_UNKNOWN, MSK_WANTED_RUNNING},
        {NULL, MSK_VM_SHELVED, true, MSK_WANTED_UNKNOWN, MSK_WANTED_STOPPED},
        {NULL, MSK_VM_PAUSED, false, MSK_WANTED_UNKNOWN, MSK_WANTED_STOPPED},
        {NULL, MSK_VM_RESIZED, false, MSK_WANTED_UNKNOWN, MSK_WANTED_RUNNING},
        {NULL, MSK_VM_RESIZED, true, MSK_WANTED_UNKNOWN, MSK_WANTED_STOPPED},
        {NULL, MSK_VM_ERROR, false, MSK_WANTED_UNKNOWN, MSK_WANTED_ERROR},
        {NULL, MSK_VM_ERROR, false, MSK_WANTED_RUNNING, MSK_WANTED_RUNNING},
        {NULL, MSK_VM_ERROR, true, MSK_WANTED_LEFT_OFF, MSK_WANTED_STOPPED},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autoptr(MskServer) server = msk_server_new("s1");

        g_test_message("row %zu", i);
        server->vm_state = rows[i].vm_state;
        server->task_state = g_strdup(rows[i].task_state);
        server->power_state = rows[i].is_powered_off ? MSK_POWER_OFF : MSK_POWER_RUNNING;
        g_assert_cmpint(msk_server_wanted(server, rows[i].before), ==, rows[i].wanted);
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/evacuation_step/next_step", test_next_step);
    g_test_add_func("/evacuation_step/a_lost_one_has_the_command", test_a_lost_one_has_the_command);
    g_test_add_func("/evacuation_step/wanted", test_how_it_is_to_be_on_its_new_host);
    return g_test_run();
}
