/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/nova/instance_actions.h"

#define S INT64_C(1000000)

typedef enum { OWNER, ENGINE, NOVA } Actor;

typedef struct {
    const char *name;
    Actor actor;
    int start_s;
    int done_s;
    bool failed;
} Action;

#define DID(who, what, at)                                                                         \
    {                                                                                              \
        .name = (what), .actor = (who), .start_s = (at)                                            \
    }

static void
free_action(void *action)
{
    msk_server_action_free(action);
}

/* @rows: the newest first, up to one without a name. */
static GPtrArray *
actions_of(const Action *rows)
{
    GPtrArray *actions = g_ptr_array_new_with_free_func(free_action);

    for (const Action *row = rows; row->name != NULL; row++) {
        MskServerAction *action = g_new0(MskServerAction, 1);

        *action = (MskServerAction){.name = g_strdup(row->name),
                                    .by_user = row->actor != NOVA,
                                    .ours = row->actor == ENGINE,
                                    .failed = row->failed,
                                    .start_us = row->start_s * S,
                                    .done_us = row->done_s * S};
        g_ptr_array_add(actions, action);
    }
    return actions;
}

static void
test_what_the_owner_wants(void)
{
    static const struct {
        const char *what;
        Action actions[4];
        MskWishContext context;
        MskWish wish;
    } cases[] = {
        {"nothing was done", {{0}}, {0}, MSK_WISH_RUNNING},
        {"Nova has noticed its death", {DID(NOVA, "stop", 10)}, {0}, MSK_WISH_RUNNING},
        {"its owner stopped it", {DID(OWNER, "stop", 10)}, {0}, MSK_WISH_STOPPED},
        {"a recovery stopped it",
         {DID(ENGINE, "stop", 10)},
         {.stopped_by_recovery = true},
         MSK_WISH_RUNNING},
        {"an operator with the same account did", {DID(ENGINE, "stop", 10)}, {0}, MSK_WISH_STOPPED},
        {"it has run since a recovery stopped it",
         {DID(NOVA, "stop", 20), DID(ENGINE, "stop", 10)},
         {0},
         MSK_WISH_RUNNING},
        {"it was stopped again after its evacuation",
         {DID(ENGINE, "stop", 30), DID(ENGINE, "evacuate", 20), DID(OWNER, "stop", 10)},
         {.stopped_by_recovery = true},
         MSK_WISH_STOPPED},
        {"the last action counts",
         {DID(OWNER, "start", 20), DID(OWNER, "stop", 10)},
         {0},
         MSK_WISH_RUNNING},
        {"a rebuild leaves it off",
         {DID(OWNER, "rebuild", 20), DID(OWNER, "stop", 10)},
         {0},
         MSK_WISH_STOPPED},
        {"so does a resize",
         {DID(OWNER, "resize", 20), DID(OWNER, "stop", 10)},
         {0},
         MSK_WISH_STOPPED},
        {"a rebuild of an instance in error has started it",
         {DID(OWNER, "rebuild", 20), DID(OWNER, "stop", 10)},
         {.has_run_since = true},
         MSK_WISH_RUNNING},
        {"a stop failed long before the crash",
         {{"stop", OWNER, 10, 11, true}},
         {.crashed_us = 12 * S},
         MSK_WISH_RUNNING},
        {"a stop failed at the time of the crash",
         {{"stop", OWNER, 10, 12, true}},
         {.crashed_us = 12 * S},
         MSK_WISH_STOPPED},
        {"paused", {DID(OWNER, "lock", 20), DID(OWNER, "pause", 10)}, {0}, MSK_WISH_STOPPED},
        {"deleted", {DID(OWNER, "delete", 20), DID(OWNER, "start", 10)}, {0}, MSK_WISH_DELETED},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autoptr(GPtrArray) actions = actions_of(cases[i].actions);

        g_test_message("%s", cases[i].what);
        g_assert_cmpint(msk_owner_wish(actions, cases[i].context), ==, cases[i].wish);
    }
}

static void
test_when_it_was_started_or_moved(void)
{
    static const struct {
        const char *what;
        Action actions[4];
        int started_s;
        int moved_s;
    } cases[] = {
        {"its creation", {DID(OWNER, "create", 10)}, 0, 0},
        {"a start that had to wait", {{"start", OWNER, 10, 90, false}}, 90, 90},
        {"a stop is no start", {DID(ENGINE, "stop", 20), DID(OWNER, "reboot", 10)}, 10, 10},
        {"an evacuation", {DID(ENGINE, "unlock", 30), DID(ENGINE, "evacuate", 20)}, 20, 20},
        {"a live migration", {DID(OWNER, "live-migration", 20), DID(OWNER, "start", 10)}, 10, 20},
        {"a snapshot", {DID(OWNER, "createImage", 20)}, 0, 20},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autoptr(GPtrArray) actions = actions_of(cases[i].actions);

        g_test_message("%s", cases[i].what);
        g_assert_cmpint(msk_last_start_us(actions), ==, cases[i].started_s * S);
        g_assert_cmpint(msk_last_start_or_move_us(actions), ==, cases[i].moved_s * S);
    }
}

static void
test_what_happened_since(void)
{
    static const struct {
        Action actions[4];
        bool found_dead;
        bool ours;
    } cases[] = {
        {{{0}}, false, false},
        {{DID(OWNER, "start", 100)}, false, false},
        {{DID(OWNER, "start", 99)}, false, false},
        {{DID(OWNER, "createImage", 110), DID(OWNER, "stop", 100)}, false, false},
        {{DID(ENGINE, "evacuate", 100)}, false, false},
        {{DID(ENGINE, "stop", 110), DID(OWNER, "start", 100)}, false, true},
        {{DID(NOVA, "stop", 100), DID(ENGINE, "stop", 10)}, true, true},
        {{DID(NOVA, "stop", 99), DID(OWNER, "reboot", 20), DID(ENGINE, "stop", 10)}, false, false},
        {{DID(NOVA, "stop", 100), DID(OWNER, "stop", 90)}, false, false},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autoptr(GPtrArray) actions = actions_of(cases[i].actions);

        g_test_message("case %zu", i);
        g_assert_cmpint(msk_was_found_dead_since(actions, 100 * S), ==, cases[i].found_dead);
        g_assert_cmpint(msk_is_last_stop_ours(actions, false), ==, cases[i].ours);
    }
}

static void
test_a_start_that_is_newer_than_the_record(void)
{
    g_autoptr(GPtrArray) actions =
        actions_of((const Action[]){DID(OWNER, "start", 20), DID(ENGINE, "stop", 10), {0}});

    g_assert_true(msk_is_last_stop_ours(actions, true));
    g_assert_false(msk_is_last_stop_ours(actions, false));
}

static void
test_an_evacuation_is_told_from_a_rebuild(void)
{
    g_autoptr(GPtrArray) evacuated = actions_of((const Action[]){
        DID(ENGINE, "lock", 30), DID(ENGINE, "evacuate", 20), DID(OWNER, "rebuild", 10), {0}});
    g_autoptr(GPtrArray) rebuilt =
        actions_of((const Action[]){DID(OWNER, "rebuild", 20), DID(ENGINE, "evacuate", 10), {0}});

    g_assert_true(msk_is_last_operation_evacuation(evacuated));
    g_assert_false(msk_is_last_operation_evacuation(rebuilt));
}

static void
test_what_others_have_done_is_left_alone(void)
{
    static const struct {
        Action actions[4];
        bool is_ours;
    } cases[] = {
        {{{0}}, false},
        {{DID(ENGINE, "unlock", 20), DID(ENGINE, "evacuate", 10), DID(OWNER, "stop", 5)}, true},
        {{DID(ENGINE, "stop", 20), DID(ENGINE, "evacuate", 10)}, true},
        {{DID(OWNER, "createImage", 20), DID(ENGINE, "evacuate", 10)}, true},
        {{{"evacuate", OWNER, 20, 21, true}, DID(ENGINE, "evacuate", 10)}, true},
        {{DID(OWNER, "evacuate", 20), DID(ENGINE, "evacuate", 10)}, false},
        {{DID(OWNER, "start", 20), DID(ENGINE, "evacuate", 10)}, false},
        {{DID(OWNER, "stop", 20), DID(ENGINE, "evacuate", 10)}, false},
        {{DID(OWNER, "resetState", 20), DID(ENGINE, "evacuate", 10)}, false},
        {{DID(OWNER, "live-migration", 20), DID(ENGINE, "evacuate", 10)}, false},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autoptr(GPtrArray) actions = actions_of(cases[i].actions);

        g_test_message("case %zu", i);
        g_assert_cmpint(msk_is_as_evacuated_by_us(actions), ==, cases[i].is_ours);
    }
}

/* One evacuation from the host was requested at 10, and is marked as completed. */
static void
test_which_completed_evacuations_have_not_ended(void)
{
    static const struct {
        const char *what;
        Action actions[4];
        bool is_open;
    } cases[] = {
        {"nothing has moved it since",
         {DID(ENGINE, "unlock", 90), DID(ENGINE, "evacuate", 10)},
         true},
        {"it was migrated back",
         {DID(OWNER, "live-migration", 90), DID(ENGINE, "evacuate", 10)},
         false},
        {"it was evacuated back",
         {DID(ENGINE, "evacuate", 90), DID(ENGINE, "evacuate", 10)},
         false},
        {"it was started there", {DID(OWNER, "reboot", 90), DID(ENGINE, "evacuate", 10)}, false},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autoptr(GPtrArray) actions = actions_of(cases[i].actions);
        g_autoptr(GPtrArray) migrations = g_ptr_array_new();
        g_autoptr(MskMigration) migration = g_new0(MskMigration, 1);

        g_test_message("%s", cases[i].what);
        *migration = (MskMigration){.instance_uuid = g_strdup("s1"),
                                    .status = g_strdup("completed"),
                                    .state = MSK_MIGRATION_DONE,
                                    .created_us = 10 * S};
        g_ptr_array_add(migrations, migration);
        g_assert_false(msk_reopen_evacuations(migrations, actions, "s2"));
        g_assert_cmpint(msk_reopen_evacuations(migrations, actions, "s1"), ==, cases[i].is_open);
        g_assert_cmpint(migration->state == MSK_MIGRATION_UNDER_WAY, ==, cases[i].is_open);
    }
}

static void
test_a_named_target_may_not_have_taken_the_request(void)
{
    for (int is_claimed = 0; is_claimed < 2; is_claimed++) {
        const Action done[2] = {DID(ENGINE, "evacuate", 10)};
        g_autoptr(GPtrArray) actions = actions_of(done);
        g_autoptr(GPtrArray) migrations = g_ptr_array_new();
        g_autoptr(MskMigration) migration = g_new0(MskMigration, 1);

        *migration = (MskMigration){.instance_uuid = g_strdup("s1"),
                                    .dest_host = g_strdup("spare"),
                                    .is_claimed = is_claimed,
                                    .status = g_strdup("completed"),
                                    .state = MSK_MIGRATION_DONE,
                                    .created_us = 10 * S};
        g_ptr_array_add(migrations, migration);
        g_assert_true(msk_reopen_evacuations(migrations, actions, "s1"));
        g_assert_cmpstr(migration->status, ==, is_claimed ? "pre-migrating" : "accepted");
    }
}

static void
test_a_stop_does_not_hide_a_failed_operation(void)
{
    g_autoptr(GPtrArray) resize =
        actions_of((Action[]){DID(ENGINE, "stop", 30), {"resize", OWNER, 10, 35, true}, {0}});
    g_autoptr(GPtrArray) evacuation =
        actions_of((Action[]){{"evacuate", ENGINE, 10, 15, true}, {0}});

    g_assert_true(msk_has_last_operation_failed(resize));
    g_assert_false(msk_has_last_operation_failed(evacuation));
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/instance_actions/what_the_owner_wants", test_what_the_owner_wants);
    g_test_add_func("/instance_actions/when_it_was_started_or_moved",
                    test_when_it_was_started_or_moved);
    g_test_add_func("/instance_actions/what_happened_since", test_what_happened_since);
    g_test_add_func("/instance_actions/a_start_that_is_newer_than_the_record",
                    test_a_start_that_is_newer_than_the_record);
    g_test_add_func("/instance_actions/an_evacuation_is_told_from_a_rebuild",
                    test_an_evacuation_is_told_from_a_rebuild);
    g_test_add_func("/instance_actions/a_named_target_may_not_have_taken_the_request",
                    test_a_named_target_may_not_have_taken_the_request);
    g_test_add_func("/instance_actions/what_others_have_done_is_left_alone",
                    test_what_others_have_done_is_left_alone);
    g_test_add_func("/instance_actions/which_completed_evacuations_have_not_ended",
                    test_which_completed_evacuations_have_not_ended);
    g_test_add_func("/instance_actions/a_stop_does_not_hide_a_failed_operation",
                    test_a_stop_does_not_hide_a_failed_operation);
    return g_test_run();
}
