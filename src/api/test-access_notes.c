/* SPDX-License-Identifier: Apache-2.0 */
#include "api/access_notes.h"

static unsigned
count(MskAccessNotes *notes)
{
    g_autoptr(MskCheckIn) check_in = msk_check_in_new(MSK_SENDER_API, "api", "machine", "boot");

    msk_access_notes_describe(notes, check_in);
    return check_in->problems->len;
}

static void
test_notes_are_bounded_and_expire(void)
{
    g_autoptr(MskAccessNotes) notes = msk_access_notes_new();
    int64_t start_us = g_get_monotonic_time();

    for (int i = 0; i < 100; i++) {
        msk_access_notes_add(notes, MSK_PROBLEM_TOKEN_REFUSED, "monitor %d", i);
    }
    msk_access_notes_add(notes, MSK_PROBLEM_ADMIN_MONITOR, "admin");
    msk_access_notes_add(notes, MSK_PROBLEM_OPEN, "open");
    g_assert_cmpuint(count(notes), ==, 7);
    g_assert_true(msk_access_notes_review(notes, start_us));

    msk_access_notes_add(notes, MSK_PROBLEM_TOKEN_REFUSED, "monitor 0");
    msk_access_notes_add(notes, MSK_PROBLEM_TOKEN_REFUSED, "yet another");
    g_assert_false(msk_access_notes_review(notes, start_us));

    g_assert_true(msk_access_notes_review(notes, start_us + G_TIME_SPAN_DAY));
    g_assert_cmpuint(count(notes), ==, 1);
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/access_notes/notes_are_bounded_and_expire",
                    test_notes_are_bounded_and_expire);
    return g_test_run();
}
