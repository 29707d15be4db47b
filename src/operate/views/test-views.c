/* SPDX-License-Identifier: Apache-2.0 */

/* The pure parts of the views. ../incident/test-situation.c and tests/functional/ops have the rest.
 */

#include "operate/views/actions.h"
#include "operate/views/protection.h"

#define UUID "a1b2c3d4-0000-4000-8000-000000000000"

static const char *
text_at(const json_t *object, const char *key)
{
    return json_string_value(json_object_get(object, key));
}

static void
test_a_command_becomes_an_action(void)
{
    static const struct {
        MskRemedyKind kind;
        const char *subject;
        const char *line;
        const char *command;
        const char *host;
        const char *segment;
        const char *instance;
        const char *value;
    } cases[] = {
        {MSK_DO_NOTHING, "h1", .line = NULL},
        {MSK_DO_RESUME, NULL, "masakari-manage recovery resume", .command = "recovery resume"},
        {MSK_DO_RESUME, "a 'b", "masakari-manage recovery resume --segment 'a '\\''b'",
         "recovery resume", .segment = "a 'b"},
        {MSK_DO_MOVE_BACK, "a\nb", "masakari-manage host return 'a b' --move-back", "host return",
         .host = "a\nb"},
        {MSK_DO_END_MAINTENANCE, "h1", "masakari-manage host maintenance h1 off",
         "host maintenance", "h1", .value = "off"},
        {MSK_DO_RETRY_INSTANCE, UUID, "masakari-manage recovery retry " UUID, "recovery retry",
         .instance = UUID},
        {MSK_DO_RETRY, UUID, "masakari-manage recovery retry " UUID, "recovery retry",
         .host = UUID},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_auto(MskRemedy) remedy = msk_remedy(cases[i].kind, cases[i].subject);
        g_autoptr(MskJson) action = msk_action_json(&remedy);

        g_test_message("case %zu", i);
        g_assert_cmpstr(remedy.line, ==, cases[i].line);
        g_assert_cmpstr(text_at(action, "command"), ==, cases[i].command);
        g_assert_cmpstr(text_at(action, "host"), ==, cases[i].host);
        g_assert_cmpstr(text_at(action, "segment"), ==, cases[i].segment);
        g_assert_cmpstr(text_at(action, "instance"), ==, cases[i].instance);
        g_assert_cmpstr(text_at(action, "value"), ==, cases[i].value);
    }
}

static void
test_a_lapse_changes_the_stored_counts(void)
{
    static const MskHostCounts counts = {{[MSK_COUNT_RECOVERED] = 10,
                                          [MSK_COUNT_RECOVERED_RESTARTED] = 7,
                                          [MSK_COUNT_UNCERTAIN] = 3,
                                          [MSK_COUNT_UNCERTAIN_RESTARTED] = 1,
                                          [MSK_COUNT_STAYS] = 2,
                                          [MSK_COUNT_EXCLUDED] = 4,
                                          [MSK_COUNT_RESTARTED] = 9,
                                          [MSK_COUNT_NOT_MARKED] = 8}};
    static const struct {
        bool has_lapse;
        bool has_restart_lapse;
        MskProtection expected;
    } cases[] = {
        {false, false, {10, 3, 2, 4, 10, 9, 8}},
        {false, true, {3, 2, 10, 4, 10, 0, 8}},
        {true, false, {0, 0, 15, 4, 0, 9, 8}},
        {true, true, {0, 0, 15, 4, 0, 0, 8}},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        MskProtection found = msk_protection_of(
            &counts,
            &(MskTarget){.lapse = cases[i].has_lapse ? MSK_REASON_PAUSED : MSK_REASON_NONE,
                         .restart_lapse = cases[i].has_restart_lapse ? MSK_REASON_CRASH_UNSEEN
                                                                     : MSK_REASON_NONE});

        g_test_message("case %zu", i);
        g_assert_cmpmem(&found, sizeof found, &cases[i].expected, sizeof found);
    }
}

static void
test_a_date_is_local_only_on_a_command_line(void)
{
    const int64_t noon_us = INT64_C(1767268800) * G_USEC_PER_SEC;
    g_auto(MskViewQuery) route = {0};
    g_auto(MskViewQuery) command = {.is_command_line = true};

    g_assert_true(msk_view_query_set(&route, "since", "2026-01-01T12:00:00.250000", NULL));
    g_assert_cmpint(route.since_us, ==, noon_us + 250000);
    g_assert_true(msk_view_query_set(&route, "since", "2026-01-01T14:00:00+02:00", NULL));
    g_assert_cmpint(route.since_us, ==, noon_us);
    g_assert_true(msk_view_query_set(&command, "since", "2026-01-01 15:00", NULL));
    g_assert_cmpint(command.since_us, ==, noon_us);
}

int
main(int argc, char **argv)
{
    g_assert_true(g_setenv("TZ", "MSK-3", TRUE));
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/views/a_command_becomes_an_action", test_a_command_becomes_an_action);
    g_test_add_func("/views/a_lapse_changes_the_stored_counts",
                    test_a_lapse_changes_the_stored_counts);
    g_test_add_func("/views/a_date_is_local_only_on_a_command_line",
                    test_a_date_is_local_only_on_a_command_line);
    return g_test_run();
}
