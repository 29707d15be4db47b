/* SPDX-License-Identifier: Apache-2.0 */
#include "monitor/instance/run_list.h"

#include "base/error.h"

#define A "aaaaaaaa-0a87-4208-8c8c-31c55917558b"
#define B "bbbbbbbb-0a87-4208-8c8c-31c55917558b"
#define TEXT                                                                                       \
    "{\"version\":1,\"last\":9,\"runs\":[{\"uuid\":\"" A "\",\"number\":7,\"state\":\"running\","  \
    "\"domain_id\":3,\"changed_us\":5,\"since_us\":4}]}"

static void
note(MskRunList *list, const char *uuid, int64_t number, MskRunState state)
{
    msk_run_list_note(list, uuid, &(MskRun){.number = number, .state = state}, 0);
}

static MskCheckIn *
describe(const MskRunList *list)
{
    MskCheckIn *check_in = msk_check_in_new(MSK_SENDER_INSTANCE_MONITOR, "h1", "m", "b");

    msk_run_list_describe(list, check_in);
    return check_in;
}

static int64_t
number_at(const MskCheckIn *check_in, unsigned i)
{
    return g_array_index(check_in->runs, MskReportedRun, i).run.number;
}

static void
test_an_end_stays_until_it_is_acknowledged(void)
{
    g_autoptr(MskRunList) list = msk_run_list_new();

    note(list, A, 1, MSK_RUN_RUNNING);
    note(list, B, 2, MSK_RUN_RUNNING);
    g_autoptr(MskCheckIn) first = describe(list);

    note(list, B, 2, MSK_RUN_CRASHED); /* while the first is under way */
    g_assert_false(msk_run_list_acknowledge(list, first));
    g_assert_false(msk_run_list_is_acknowledged(list));
    g_autoptr(MskCheckIn) second = describe(list);

    g_assert_cmpuint(second->runs->len, ==, 2);
    g_assert_cmpint(number_at(second, 0), ==, 2);
    g_assert_true(msk_run_list_acknowledge(list, second));
    g_assert_true(msk_run_list_is_acknowledged(list));
    g_autoptr(MskCheckIn) third = describe(list);

    g_assert_cmpuint(third->runs->len, ==, 1);
    g_assert_cmpint(number_at(third, 0), ==, 1);
}

static void
test_unacknowledged_ends_are_limited(void)
{
    g_autoptr(MskRunList) list = msk_run_list_new();

    note(list, A, 1, MSK_RUN_RUNNING);
    note(list, B, 2, MSK_RUN_STOPPED);
    for (int i = 0; i < MSK_MAX_ENDED_RUNS; i++) {
        g_autofree char *uuid = g_uuid_string_random();

        g_assert_cmpint(msk_run_list_find(list, B, 0).number, ==, 2);
        note(list, uuid, 3 + i, MSK_RUN_STOPPED);
    }
    g_assert_cmpint(msk_run_list_find(list, A, 0).number, ==, 1);
    g_assert_cmpint(msk_run_list_find(list, B, 0).number, ==, 0);
}

static void
test_there_and_back(void)
{
    g_autoptr(MskRunList) list = msk_run_list_from_text(TEXT, strlen(TEXT), NULL);
    g_autofree char *text = msk_run_list_to_text(list);

    g_assert_cmpstr(text, ==, TEXT);
    g_assert_cmpint(*msk_run_list_counter(list), ==, 9);
    g_assert_false(msk_run_list_is_acknowledged(list));
    g_assert_cmpint(msk_run_list_find(list, A, 4).domain_id, ==, 3);
    g_assert_cmpint(msk_run_list_find(list, A, 5).number, ==, 0); /* another process */
    note(list, B, 8, MSK_RUN_STOPPED);
    msk_run_list_drop_running(list);
    g_assert_cmpint(msk_run_list_find(list, A, 4).number, ==, 0);
    g_assert_cmpint(msk_run_list_find(list, B, 0).number, ==, 8);
}

static void
test_damaged(void)
{
    static const char *const damages[][2] = {
        {"\"version\":1", "\"version\":2"},
        {"\"last\":9", "\"last\":9223372036854775807"},
        {A, "a"},
        {"\"number\":7", "\"number\":0"},
        {"running", "outdated"},
        {"running", "flying"},
        {",\"since_us\":4", ""},
        {"]}", "]"},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(damages); i++) {
        g_autoptr(GString) text = g_string_new(TEXT);
        g_autoptr(GError) error = NULL;

        g_test_message("%s", damages[i][1]);
        g_assert_cmpuint(g_string_replace(text, damages[i][0], damages[i][1], 0), ==, 1);
        g_assert_null(msk_run_list_from_text(text->str, text->len, &error));
        g_assert_error(error, MSK_ERROR, MSK_ERROR_INVALID);
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/run_list/an_end_stays_until_it_is_acknowledged",
                    test_an_end_stays_until_it_is_acknowledged);
    g_test_add_func("/run_list/unacknowledged_ends_are_limited",
                    test_unacknowledged_ends_are_limited);
    g_test_add_func("/run_list/there_and_back", test_there_and_back);
    g_test_add_func("/run_list/damaged", test_damaged);
    return g_test_run();
}
