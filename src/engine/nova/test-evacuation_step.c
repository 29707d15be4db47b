/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/nova/evacuation.h"
#include "store/failed_hosts.h"

#include <string.h>

/* A server that was found active on the dead host "h1", and how it is now. */
typedef struct {
    const char *what;
    MskEvacuation evacuation;
    const char *host; /* (nullable) */
    MskVmState vm_state;
    const char *task_state; /* (nullable) */
    const char
        *flags; /* l: locked, m: the migrations are known, e: it is being evacuated, L: late */
    MskEvacuationStep step;
} Case;

#define FOUND(state) .found = true, .found_state = (state)

static const Case cases[] = {
    {"nothing is known of its migrations",
     {FOUND(MSK_VM_ACTIVE)},
     "h1",
     MSK_VM_ACTIVE,
     NULL,
     "",
     MSK_STEP_READ_MIGRATIONS},
    {"it comes first to lock it",
     {FOUND(MSK_VM_ACTIVE)},
     "h1",
     MSK_VM_ACTIVE,
     NULL,
     "m",
     MSK_STEP_LOCK},
    {"it cannot be locked",
     {FOUND(MSK_VM_ACTIVE), .cannot_lock = true},
     "h1",
     MSK_VM_ACTIVE,
     NULL,
     "m",
     MSK_STEP_EVACUATE},
    {"locked", {FOUND(MSK_VM_ACTIVE)}, "h1", MSK_VM_ACTIVE, NULL, "lm", MSK_STEP_EVACUATE},
    {"stopped", {FOUND(MSK_VM_STOPPED)}, "h1", MSK_VM_STOPPED, NULL, "lm", MSK_STEP_EVACUATE},
    {"Nova found it off, and it is to run",
     {FOUND(MSK_VM_ACTIVE)},
     "h1",
     MSK_VM_STOPPED,
     NULL,
     "lm",
     MSK_STEP_RESET},
    {"paused", {FOUND(MSK_VM_PAUSED)}, "h1", MSK_VM_PAUSED, NULL, "lm", MSK_STEP_RESET},
    {"in the middle of something",
     {FOUND(MSK_VM_ACTIVE)},
     "h1",
     MSK_VM_ACTIVE,
     "image_snapshot",
     "lm",
     MSK_STEP_RESET},
    {"somebody evacuates it",
     {FOUND(MSK_VM_ACTIVE)},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "lme",
     MSK_STEP_WAIT},
    {"somebody evacuates it for ever",
     {FOUND(MSK_VM_ACTIVE)},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "lmeL",
     MSK_STEP_FAIL},
    {"an evacuation of somebody else just ends, or begins",
     {FOUND(MSK_VM_ACTIVE)},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "lm",
     MSK_STEP_SETTLE},
    {"it neither ended nor began",
     {FOUND(MSK_VM_ACTIVE), .settled = true},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "lm",
     MSK_STEP_RESET},
    {"it may run on the migration's target",
     {FOUND(MSK_VM_ACTIVE)},
     "h1",
     MSK_VM_ACTIVE,
     "migrating",
     "lm",
     MSK_STEP_WAIT},
    {"its migration does not end",
     {FOUND(MSK_VM_ACTIVE)},
     "h1",
     MSK_VM_ACTIVE,
     "migrating",
     "lmL",
     MSK_STEP_FAIL_MIGRATING},
    {"its owner deletes it",
     {FOUND(MSK_VM_ACTIVE)},
     "h1",
     MSK_VM_ACTIVE,
     "deleting",
     "m",
     MSK_STEP_IGNORE},
    {"deleted", {FOUND(MSK_VM_ACTIVE)}, "h1", MSK_VM_DELETED, NULL, "m", MSK_STEP_IGNORE},
    {"on no host", {FOUND(MSK_VM_SHELVED)}, NULL, MSK_VM_SHELVED, NULL, "m", MSK_STEP_IGNORE},
    {"somebody has evacuated it", {0}, "h2", MSK_VM_ACTIVE, NULL, "m", MSK_STEP_IGNORE},
    {"on its way",
     {FOUND(MSK_VM_ACTIVE), .requested = true},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "l",
     MSK_STEP_WAIT},
    {"never a second evacuation",
     {FOUND(MSK_VM_ACTIVE), .requested = true},
     "h1",
     MSK_VM_ACTIVE,
     "rebuilding",
     "lmL",
     MSK_STEP_FAIL},
    {"at rest: it may be about to appear elsewhere",
     {FOUND(MSK_VM_ACTIVE), .requested = true},
     "h1",
     MSK_VM_ACTIVE,
     NULL,
     "l",
     MSK_STEP_READ_MIGRATIONS},
    {"no host had room",
     {FOUND(MSK_VM_ACTIVE), .requested = true},
     "h1",
     MSK_VM_ERROR,
     NULL,
     "l",
     MSK_STEP_FAIL},
    {"arrived",
     {FOUND(MSK_VM_ACTIVE), .requested = true},
     "h2",
     MSK_VM_ACTIVE,
     NULL,
     "l",
     MSK_STEP_SUCCEED},
    {"arrived, by a request without an answer",
     {FOUND(MSK_VM_ACTIVE), .maybe_requested = true},
     "h2",
     MSK_VM_ACTIVE,
     NULL,
     "l",
     MSK_STEP_SUCCEED},
    {"it was paused, and runs now",
     {FOUND(MSK_VM_PAUSED), .requested = true},
     "h2",
     MSK_VM_ACTIVE,
     NULL,
     "l",
     MSK_STEP_STOP},
    {"the same, and its evacuation took all the time",
     {FOUND(MSK_VM_PAUSED), .requested = true},
     "h2",
     MSK_VM_ACTIVE,
     NULL,
     "lL",
     MSK_STEP_STOP},
    {"a stop was requested, and it runs again",
     {FOUND(MSK_VM_PAUSED), .requested = true, .is_stopping = true},
     "h2",
     MSK_VM_ACTIVE,
     NULL,
     "lL",
     MSK_STEP_FAIL},
    {"its owner was stopping it",
     {FOUND(MSK_VM_STOPPED), .found_busy = true, .requested = true},
     "h2",
     MSK_VM_ACTIVE,
     NULL,
     "l",
     MSK_STEP_STOP},
    {"it was in error, and is to be so",
     {FOUND(MSK_VM_ERROR), .requested = true},
     "h2",
     MSK_VM_STOPPED,
     NULL,
     "l",
     MSK_STEP_MARK},
    {"in error on its new host",
     {FOUND(MSK_VM_ACTIVE), .requested = true},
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
        MskEvacuationState state = {.source_host = "h1",
                                    .server = server,
                                    .migrations_known = strchr(one->flags, 'm') != NULL,
                                    .evacuating = strchr(one->flags, 'e') != NULL,
                                    .late = strchr(one->flags, 'L') != NULL};

        g_assert_cmpint(msk_evacuation_next(&one->evacuation, &state, &reason), ==, one->step);
        g_assert_true(reason != NULL ||
                      (one->step != MSK_STEP_FAIL && one->step != MSK_STEP_IGNORE));
    }
}

/* Nova has lost it. The first attempt had requested it, and later ones find it. */
static void
test_a_lost_one_has_the_command(void)
{
    for (int requested = 0; requested <= 1; requested++) {
        const MskEvacuation evacuation = {FOUND(MSK_VM_ACTIVE), .uuid = (char *) (uintptr_t) "s1",
                                          .requested = requested};
        g_autoptr(MskServer) server = msk_server_new("s1");
        g_autofree char *reason = NULL;

        server->host = g_strdup("h1");
        server->vm_state = MSK_VM_ACTIVE;
        server->task_state = g_strdup("rebuilding");
        MskEvacuationState state = {.source_host = "h1",
                                    .server = server,
                                    .migrations_known = true,
                                    .evacuating = true,
                                    .late = true};

        g_assert_cmpint(msk_evacuation_next(&evacuation, &state, &reason), ==, MSK_STEP_FAIL);
        g_assert_nonnull(strstr(reason, "openstack server evacuate s1"));
    }
}

/* The texts are those of the released engines, which share the database during an upgrade. */
static void
test_what_is_saved(void)
{
    static const struct {
        const char *status;
        const char *text;
        MskEvacuation evacuation;
    } table[] = {
        {"pending", "1 pending unknown", {.round = 1}},
        {"ongoing",
         "2 ongoing active lock-ours",
         {.round = 2, .status = MSK_EVACUATION_ONGOING, FOUND(MSK_VM_ACTIVE), .locked = true}},
        {"ongoing",
         "1 ongoing resized busy off",
         {.round = 1,
          .status = MSK_EVACUATION_ONGOING,
          FOUND(MSK_VM_RESIZED),
          .found_busy = true,
          .found_off = true}},
        {"failed",
         "3 over error",
         {.round = 3, .status = MSK_EVACUATION_FAILED, FOUND(MSK_VM_ERROR)}},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(table); i++) {
        const MskEvacuation *saved = &table[i].evacuation;
        g_autofree char *text = msk_evacuation_save(saved);
        MskVmove row = {.uuid = (char *) (uintptr_t) "row",
                        .instance_uuid = (char *) (uintptr_t) "s1",
                        .status = (char *) (uintptr_t) table[i].status};
        MskEvacuation *loaded = msk_evacuation_load(&(MskStoredMove){.vmove = &row, .state = text});

        g_assert_cmpstr(text, ==, table[i].text);
        g_assert_cmpstr(loaded->uuid, ==, "s1");
        g_assert_cmpstr(loaded->row, ==, "row");
        g_assert_cmpuint(loaded->round, ==, saved->round);
        g_assert_cmpint(loaded->status, ==, saved->status);
        g_assert_cmpint(loaded->found, ==, saved->found);
        g_assert_cmpint(loaded->found_state, ==, saved->found_state);
        g_assert_cmpint(loaded->found_busy, ==, saved->found_busy);
        g_assert_cmpint(loaded->found_off, ==, saved->found_off);
        g_assert_cmpint(loaded->locked, ==, saved->locked);
        g_assert_cmpint(loaded->maybe_requested, ==, saved->status == MSK_EVACUATION_ONGOING);
        msk_evacuation_free(loaded);
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/evacuation/next_step", test_next_step);
    g_test_add_func("/evacuation/a_lost_one_has_the_command", test_a_lost_one_has_the_command);
    g_test_add_func("/evacuation/what_is_saved", test_what_is_saved);
    return g_test_run();
}
