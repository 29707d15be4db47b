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

#define WISH(how) .wish = MSK_WISH_##how

static const Case cases[] = {
    {"nothing is known of its migrations",
     {WISH(RUNNING)},
     "h1",
     MSK_VM_ACTIVE,
     NULL,
     "",
     MSK_STEP_READ_MIGRATIONS},
    {"it comes first to lock it", {WISH(RUNNING)}, "h1", MSK_VM_ACTIVE, NULL, "m", MSK_STEP_LOCK},
    {"it cannot be locked",
     {WISH(RUNNING), .skips_lock = true},
     "h1",
     MSK_VM_ACTIVE,
     NULL,
     "m",
     MSK_STEP_EVACUATE},
    {"locked", {WISH(RUNNING)}, "h1", MSK_VM_ACTIVE, NULL, "lm", MSK_STEP_EVACUATE},
    {"stopped", {WISH(STOPPED)}, "h1", MSK_VM_STOPPED, NULL, "lm", MSK_STEP_EVACUATE},
    {"Nova found it off, and it is to run",
     {WISH(RUNNING)},
     "h1",
     MSK_VM_STOPPED,
     NULL,
     "lm",
     MSK_STEP_RESET},
    {"paused", {WISH(STOPPED)}, "h1", MSK_VM_PAUSED, NULL, "lm", MSK_STEP_RESET},
    {"in the middle of something",
     {WISH(RUNNING)},
     "h1",
     MSK_VM_ACTIVE,
     "image_snapshot",
     "lm",
     MSK_STEP_RESET},
    {"somebody evacuates it",
     {WISH(RUNNING)},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "lme",
     MSK_STEP_WAIT},
    {"somebody evacuates it for ever",
     {WISH(RUNNING)},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "lmeL",
     MSK_STEP_FAIL},
    {"an evacuation of somebody else just ends, or begins",
     {WISH(RUNNING)},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "lm",
     MSK_STEP_SETTLE},
    {"it neither ended nor began",
     {WISH(RUNNING), .has_settled = true},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "lm",
     MSK_STEP_RESET},
    {"it may run on the migration's target",
     {WISH(RUNNING)},
     "h1",
     MSK_VM_ACTIVE,
     "migrating",
     "lm",
     MSK_STEP_WAIT},
    {"its migration does not end",
     {WISH(RUNNING)},
     "h1",
     MSK_VM_ACTIVE,
     "migrating",
     "lmL",
     MSK_STEP_FAIL_MIGRATING},
    {"its evacuation has stalled",
     {WISH(RUNNING), .has_settled = true, .source = MSK_SOURCE_OFF, .open = MSK_OPEN_STALLED},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "lm",
     MSK_STEP_RESET},
    {"its host lives",
     {WISH(RUNNING), .has_settled = true, .source = MSK_SOURCE_ALIVE, .open = MSK_OPEN_NONE},
     "h1",
     MSK_VM_ACTIVE,
     NULL,
     "lm",
     MSK_STEP_STAY},
    {"its host lives, and its owner rebuilds it",
     {WISH(RUNNING), .has_settled = true, .source = MSK_SOURCE_ALIVE, .open = MSK_OPEN_NONE},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "m",
     MSK_STEP_STAY},
    {"its host lives, and it is on its way",
     {WISH(RUNNING), .has_settled = true, .source = MSK_SOURCE_ALIVE, .open = MSK_OPEN_UNDER_WAY},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "lm",
     MSK_STEP_WAIT},
    {"lost, and it may run on its living host",
     {WISH(RUNNING), .has_settled = true, .source = MSK_SOURCE_ALIVE, .open = MSK_OPEN_LOST},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "lm",
     MSK_STEP_ASK_SOURCE},
    {"it does not, and is not reset first",
     {WISH(RUNNING), .has_settled = true, .source = MSK_SOURCE_EMPTY, .open = MSK_OPEN_LOST},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "lm",
     MSK_STEP_EVACUATE},
    {"it does",
     {WISH(RUNNING), .has_settled = true, .source = MSK_SOURCE_RUNS_IT, .open = MSK_OPEN_LOST},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "lm",
     MSK_STEP_MARK_ACTIVE},
    {"Nova shows that host up, so it has to start there",
     {WISH(RUNNING), .has_settled = true, .source = MSK_SOURCE_EMPTY, .open = MSK_OPEN_LOST},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "lmu",
     MSK_STEP_RESET},
    {"but not while it may run on the target",
     {WISH(RUNNING), .has_settled = true, .source = MSK_SOURCE_EMPTY, .open = MSK_OPEN_STALLED},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "lmu",
     MSK_STEP_WAIT},
    {"lost, and it can be started on its living host",
     {WISH(RUNNING), .has_settled = true, .source = MSK_SOURCE_EMPTY, .open = MSK_OPEN_LOST},
     "h1",
     MSK_VM_ERROR,
     NULL,
     "lm",
     MSK_STEP_STAY},
    {"stalled, so it cannot",
     {WISH(RUNNING), .has_settled = true, .source = MSK_SOURCE_EMPTY, .open = MSK_OPEN_STALLED},
     "h1",
     MSK_VM_ERROR,
     NULL,
     "lm",
     MSK_STEP_EVACUATE},
    {"its owner deletes it",
     {WISH(RUNNING)},
     "h1",
     MSK_VM_ACTIVE,
     "deleting",
     "m",
     MSK_STEP_IGNORE},
    {"deleted", {WISH(RUNNING)}, "h1", MSK_VM_DELETED, NULL, "m", MSK_STEP_IGNORE},
    {"on no host", {WISH(STOPPED)}, NULL, MSK_VM_SHELVED, NULL, "m", MSK_STEP_IGNORE},
    {"somebody has evacuated it", {0}, "h2", MSK_VM_ACTIVE, NULL, "m", MSK_STEP_IGNORE},
    {"on its way",
     {WISH(RUNNING), .phase = MSK_EVACUATION_ACCEPTED},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "l",
     MSK_STEP_WAIT},
    {"never a second evacuation",
     {WISH(RUNNING), .phase = MSK_EVACUATION_ACCEPTED},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "lmL",
     MSK_STEP_FAIL},
    {"at rest: it may be about to appear elsewhere",
     {WISH(RUNNING), .phase = MSK_EVACUATION_ACCEPTED},
     "h1",
     MSK_VM_ACTIVE,
     NULL,
     "l",
     MSK_STEP_READ_MIGRATIONS},
    {"no host had room",
     {WISH(RUNNING), .phase = MSK_EVACUATION_ACCEPTED},
     "h1",
     MSK_VM_ERROR,
     NULL,
     "l",
     MSK_STEP_FAIL},
    {"arrived",
     {WISH(RUNNING), .phase = MSK_EVACUATION_ACCEPTED},
     "h2",
     MSK_VM_ACTIVE,
     NULL,
     "l",
     MSK_STEP_SUCCEED},
    {"arrived, by a request without an answer",
     {WISH(RUNNING), .phase = MSK_EVACUATION_UNANSWERED},
     "h2",
     MSK_VM_ACTIVE,
     NULL,
     "l",
     MSK_STEP_SUCCEED},
    {"it was paused, and runs now",
     {WISH(STOPPED), .phase = MSK_EVACUATION_ACCEPTED},
     "h2",
     MSK_VM_ACTIVE,
     NULL,
     "l",
     MSK_STEP_STOP},
    {"the same, and its evacuation took all the time",
     {WISH(STOPPED), .phase = MSK_EVACUATION_ACCEPTED},
     "h2",
     MSK_VM_ACTIVE,
     NULL,
     "lL",
     MSK_STEP_STOP},
    {"a stop was requested, and it runs again",
     {WISH(STOPPED), .phase = MSK_EVACUATION_ACCEPTED, .is_stopping = true},
     "h2",
     MSK_VM_ACTIVE,
     NULL,
     "lL",
     MSK_STEP_FAIL},
    {"its owner was stopping it",
     {WISH(STOPPED), .phase = MSK_EVACUATION_ACCEPTED},
     "h2",
     MSK_VM_ACTIVE,
     NULL,
     "l",
     MSK_STEP_STOP},
    {"it was in error, and is to be so",
     {WISH(STOPPED), .off_cause = MSK_OFF_IN_ERROR, .phase = MSK_EVACUATION_ACCEPTED},
     "h2",
     MSK_VM_STOPPED,
     NULL,
     "l",
     MSK_STEP_MARK},
    {"in error on its new host",
     {WISH(RUNNING), .phase = MSK_EVACUATION_ACCEPTED},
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
                                          WISH(RUNNING),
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
test_what_the_record_shows(void)
{
    static const struct {
        const char *task_state; /* (nullable) */
        MskVmState vm_state;
        bool is_powered_off;
        bool is_running;
    } rows[] = {
        {NULL, MSK_VM_ACTIVE, false, true},
        {"powering-off", MSK_VM_ACTIVE, false, false},
        {"pausing", MSK_VM_ACTIVE, false, false},
        {NULL, MSK_VM_STOPPED, true, false},
        {"image_snapshot", MSK_VM_STOPPED, true, false},
        {"image_snapshot", MSK_VM_ACTIVE, true, false},
        {"image_snapshot", MSK_VM_ACTIVE, false, true},
        {"powering-on", MSK_VM_STOPPED, true, true},
        {"spawning", MSK_VM_SHELVED, true, true},
        {NULL, MSK_VM_SHELVED, true, false},
        {NULL, MSK_VM_PAUSED, false, false},
        {NULL, MSK_VM_RESIZED, false, true},
        {NULL, MSK_VM_RESIZED, true, false},
        {NULL, MSK_VM_ERROR, false, false},
        {"rebooting_hard", MSK_VM_ERROR, false, true},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autoptr(MskServer) server = msk_server_new("s1");

        g_test_message("row %zu", i);
        server->vm_state = rows[i].vm_state;
        server->task_state = g_strdup(rows[i].task_state);
        server->power_state = rows[i].is_powered_off ? MSK_POWER_OFF : MSK_POWER_RUNNING;
        g_assert_cmpint(msk_server_is_shown_running(server), ==, rows[i].is_running);
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/evacuation_step/next_step", test_next_step);
    g_test_add_func("/evacuation_step/a_lost_one_has_the_command", test_a_lost_one_has_the_command);
    g_test_add_func("/evacuation_step/what_the_record_shows", test_what_the_record_shows);
    return g_test_run();
}
