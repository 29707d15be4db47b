/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/nova/nova_facts.h"

#include <string.h>

#define ACTIVE  MSK_VM_ACTIVE
#define STOPPED MSK_VM_STOPPED
#define ON      MSK_WISH_RUNNING
#define OFF     MSK_WISH_STOPPED

/* @log: the oldest first, as in "stop/owner evacuate/account! stop/nova". The account is the
 * engine's, and "!" marks a failure. An action's place, from 1 on, is its time and its ID. */
static GPtrArray *
actions_of(const char *log)
{
    GPtrArray *actions = g_ptr_array_new_with_free_func((GDestroyNotify) msk_server_action_free);
    g_auto(GStrv) words = g_strsplit(log, " ", -1);

    for (unsigned i = 0; words[i] != NULL; i++) {
        MskServerAction *action = g_new0(MskServerAction, 1);

        *action = (MskServerAction){.name = g_strndup(words[i], strcspn(words[i], "/")),
                                    .by_user = strstr(words[i], "/nova") == NULL,
                                    .ours = strstr(words[i], "/account") != NULL,
                                    .failed = g_str_has_suffix(words[i], "!"),
                                    .start_us = i + 1};
        (void) g_snprintf(action->id.text, sizeof action->id.text, "%u", i + 1);
        g_ptr_array_insert(actions, 0, action);
    }
    return actions;
}

typedef struct {
    const char *log;
    MskVmState vm_state;
    MskStoredWish stored;
    MskOwnStop own_stop;  /* with one, the instance is down */
    int64_t down_at_s;    /* when its failure was noted; 0: it has none */
    int64_t updated_at_s; /* its record in Nova */
    int64_t ended_at_s;   /* its last run; 0: it has none */
    bool with_host;       /* that failure is a boot of its host */
    MskWish moved_as;     /* by a move that has begun */
} Given;

typedef struct {
    MskBackendFacts facts;
    int64_t own; /* the place of the engine's request, or 0 */
} Found;

static Found
find(const Given *given)
{
    g_autoptr(GPtrArray) actions = actions_of(given->log);
    g_autoptr(MskServer) server = msk_server_new("s1");
    const MskInstanceRecord record = {
        .state = given->own_stop != MSK_OWN_STOP_NONE || given->down_at_s != 0 ? MSK_DOWN_WAITING
                                                                               : MSK_AT_REST,
        .reported_at = {given->down_at_s * G_USEC_PER_SEC},
        .failed_at = {given->down_at_s * G_USEC_PER_SEC},
        .need = given->with_host ? MSK_NEED_START_AFTER_BOOT : MSK_NEED_RESTART_AFTER_CRASH,
        .run = {.state = given->ended_at_s != 0 ? MSK_RUN_VANISHED : MSK_RUN_UNKNOWN,
                .changed_at = {given->ended_at_s * G_USEC_PER_SEC}},
        .restart.own_stop = given->own_stop};
    const MskMoveRow move = {.wish = given->moved_as, .start_us = 1};
    const MskNovaSources from = {server, actions, given->stored, &record, &move};

    server->vm_state = given->vm_state;
    server->updated_us = given->updated_at_s * G_USEC_PER_SEC;
    server->power_state = given->vm_state == STOPPED ? MSK_POWER_OFF : MSK_POWER_RUNNING;
    const MskServerAction *own = msk_nova_own_request(&from);

    return (Found){msk_nova_facts(&from), own != NULL ? own->start_us : 0};
}

static void
test_the_wish_and_the_engines_request(void)
{
    static const struct {
        const char *what;
        Given given;
        MskWish wish;
        int64_t own;
    } cases[] = {
        {"nothing was done", {.log = "create/owner"}, ON, 0},
        {"Nova has found it off", {.log = "stop/nova", .vm_state = STOPPED}, ON, 0},
        {"its owner has stopped it", {.log = "stop/owner", .vm_state = STOPPED}, OFF, 0},
        {"and started it again", {.log = "stop/owner start/owner"}, ON, 0},
        {"Nova has failed the stop", {.log = "stop/owner!"}, ON, 0},
        {"and it has crashed an hour later", {.log = "stop/owner!", .down_at_s = 3600}, ON, 0},
        {"or during that stop", {.log = "stop/owner!", .down_at_s = 1}, OFF, 0},
        {"no host has taken the stop", {.log = "stop/owner", .down_at_s = 3600}, OFF, 0},
        {"it has run on after a reset",
         {.log = "stop/owner resetState/owner stop/nova", .down_at_s = 3600},
         ON,
         0},
        {"it went down before that reset",
         {.log = "stop/owner resetState/owner", .down_at_s = 1},
         OFF,
         0},
        {"nothing shows that it has run on", {.log = "stop/owner resetState/owner"}, OFF, 0},
        {"the stop was repeated",
         {.log = "stop/owner resetState/owner stop/owner", .down_at_s = 3600},
         OFF,
         0},
        {"the reset was for an evacuation",
         {.log = "stop/owner resetState/account", .down_at_s = 3600},
         OFF,
         0},
        {"its host may have been dead during the reset",
         {.log = "stop/owner resetState/owner", .down_at_s = 3600, .with_host = true},
         OFF,
         0},
        {"its host has booted days later",
         {.log = "stop/owner resetState/owner", .down_at_s = 200000, .with_host = true},
         ON,
         0},
        {"Nova has shown it running for days",
         {.log = "stop/owner resetState/owner", .updated_at_s = 200000},
         ON,
         0},
        {"or only for an hour",
         {.log = "stop/owner resetState/owner", .updated_at_s = 3600},
         OFF,
         0},
        {"its monitor has seen it run for days",
         {.log = "stop/owner resetState/owner", .ended_at_s = 200000},
         ON,
         0},
        {"a rebuild leaves it off",
         {.log = "stop/owner rebuild/owner", .vm_state = STOPPED},
         OFF,
         0},
        {"unless it was in error", {.log = "stop/owner rebuild/owner"}, ON, 0},
        {"it has run since its evacuation by hand",
         {.log = "stop/owner evacuate/owner stop/nova", .vm_state = STOPPED},
         ON,
         0},
        {"it is paused", {.log = "create/owner", .vm_state = MSK_VM_PAUSED}, OFF, 0},
        {"it was deleted", {.log = "start/owner delete/owner"}, MSK_WISH_DELETED, 0},

        {"an operator has stopped it with the engine's account", {.log = "stop/account"}, OFF, 0},
        {"the engine has stopped it", {.log = "stop/account", .stored = {ON, "1", 0}}, ON, 1},
        {"the engine has paused it",
         {.log = "pause/account", .vm_state = MSK_VM_PAUSED, .stored = {ON, "1", 0}},
         ON,
         1},
        {"an operator has stopped it after the engine's restart",
         {.log = "stop/account start/account stop/account",
          .stored = {ON, "2", 0},
          .own_stop = MSK_OWN_STOP_REQUESTED},
         OFF,
         0},
        {"the answer to the stop was lost",
         {.log = "start/account stop/account", .stored = {ON, "1", 1}},
         ON,
         2},
        {"which does not make its owner's stop the engine's",
         {.log = "start/account stop/owner", .stored = {ON, "1", 1}},
         OFF,
         0},
        {"a lost stop has arrived after the start",
         {.log = "start/account stop/account",
          .stored = {ON, "1", 0},
          .own_stop = MSK_OWN_STOP_UNANSWERED},
         ON,
         2},

        {"its evacuation has started a guest that had powered itself off",
         {.log = "start/owner evacuate/account unlock/account", .stored = {OFF, "2", 0}},
         OFF,
         2},
        {"a drain has moved that guest on",
         {.log = "evacuate/account live-migration/account", .stored = {OFF, "1", 0}},
         OFF,
         1},
        {"its owner has rebooted it since",
         {.log = "evacuate/account reboot/owner", .stored = {OFF, "1", 0}},
         ON,
         0},
        {"an operator has repeated the evacuation",
         {.log = "evacuate/account! evacuate/account", .stored = {OFF, "1", 0}},
         ON,
         0},
        {"or has failed to",
         {.log = "evacuate/account evacuate/owner!", .stored = {OFF, "1", 0}},
         OFF,
         1},

        {"0.4.0 has stopped it",
         {.log = "stop/account", .own_stop = MSK_OWN_STOP_REQUESTED},
         ON,
         1},
        {"0.4.0 has evacuated it",
         {.log = "pause/owner evacuate/account", .moved_as = OFF},
         OFF,
         2},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_test_message("%s", cases[i].what);
        Found found = find(&cases[i].given);

        g_assert_cmpint(found.facts.wish, ==, cases[i].wish);
        g_assert_cmpint(found.own, ==, cases[i].own);
    }
}

static void
test_the_last_process(void)
{
    static const struct {
        Given given;
        int64_t started_at;
        bool is_interrupted;
    } cases[] = {
        {{.log = "create/owner"}, 0, false},
        {{.log = "reboot/owner lock/owner"}, 1, false},
        {{.log = "start/owner live-migration/owner"}, 2, false},
        {{.log = "start/owner live-migration/owner!"}, 1, false},
        {{.log = "start/owner rebuild/owner stop/nova", .vm_state = STOPPED}, 2, false},
        {{.log = "start/owner stop/nova rebuild/owner", .vm_state = STOPPED}, 1, false},
        {{.log = "reboot/owner!"}, 0, false},
        {{.log = "reboot/owner!", .own_stop = MSK_OWN_STOP_REQUESTED}, 0, true},
        {{.log = "stop/account", .stored = {ON, "1", 0}, .own_stop = MSK_OWN_STOP_REQUESTED},
         0,
         true},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_test_message("%s", cases[i].given.log);
        Found found = find(&cases[i].given);

        g_assert_cmpint(found.facts.started_at.wall_us, ==, cases[i].started_at);
        g_assert_cmpint(found.facts.is_interrupted, ==, cases[i].is_interrupted);
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/nova_facts/the_wish_and_the_engines_request",
                    test_the_wish_and_the_engines_request);
    g_test_add_func("/nova_facts/the_last_process", test_the_last_process);
    return g_test_run();
}
