/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/move/pace.h"

#include "engine/settings/time_limits.h"

static void
test_the_shares_of_all_hosts_add_up(void)
{
    static const struct {
        unsigned fixed;
        unsigned n_targets;
        unsigned n_sources;
        unsigned total;
    } rows[] = {{0, 0, 1, 3},     {0, 10, 1, 20},    {0, 10, 3, 20},
                {0, 1, 4, 12},    {0, 900, 1, 64},   {0, 900, 7, 64},
                {0, 900, 99, 64}, {5, 900, 20, 100}, {9999, 1, 1, 256}};

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        MskPace pace = {.fixed = rows[i].fixed,
                        .limit = 64,
                        .n_targets = rows[i].n_targets,
                        .n_sources = rows[i].n_sources};
        unsigned total = 0;

        for (; pace.rank < pace.n_sources; pace.rank++) {
            g_assert_cmpuint(msk_pace_places(&pace), ==, msk_pace_most(&pace));
            total += msk_pace_places(&pace);
        }
        g_assert_cmpuint(total, ==, rows[i].total);
    }
}

static void
test_a_few_more_need_no_second_wave(void)
{
    static const struct {
        unsigned n_moves;
        unsigned n_sources;
        unsigned limit;
        unsigned places;
    } rows[] = {{2, 1, 64, 8}, {10, 1, 64, 10}, {11, 1, 64, 8}, {10, 1, 9, 9}, {5, 2, 64, 4}};

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        const MskPace pace = {.limit = rows[i].limit,
                              .n_targets = 4,
                              .n_moves = rows[i].n_moves,
                              .n_sources = rows[i].n_sources};

        g_test_message("row %zu", i);
        g_assert_cmpuint(msk_pace_places(&pace), ==, rows[i].places);
    }
}

static void
test_it_backs_off_and_recovers(void)
{
    /* Each row follows the one before. */
    static const struct {
        int second;
        bool is_slow;
        unsigned places;
    } rows[] = {{0, false, 20}, {1, true, 10}, {2, true, 10},  {11, true, 5},
                {21, true, 3},  {31, true, 3}, {32, false, 4}, {32, false, 5}};
    MskPace pace = {.limit = 64, .n_targets = 10, .n_sources = 1};
    MskPace fixed = {.fixed = 8, .limit = 64, .n_targets = 10, .n_sources = 1};

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        msk_pace_note(&pace, rows[i].is_slow, MSK_SECONDS(rows[i].second));
        msk_pace_note(&fixed, rows[i].is_slow, MSK_SECONDS(rows[i].second));
        g_assert_cmpuint(msk_pace_places(&pace), ==, rows[i].places);
        g_assert_cmpuint(msk_pace_places(&fixed), ==, 8);
    }
    for (int i = 0; i < 100; i++) {
        msk_pace_note(&pace, false, MSK_SECONDS(40));
    }
    g_assert_cmpuint(msk_pace_places(&pace), ==, 20);
}

static void
test_it_begins_moderately_and_grows(void)
{
    MskPace pace = {.limit = 64, .n_targets = 100, .n_sources = 1, .begins_moderately = true};
    MskPace one_of_eight = pace;
    MskPace fixed = pace;

    one_of_eight.n_sources = 8;
    fixed.fixed = 40;
    g_assert_cmpuint(msk_pace_places(&one_of_eight), ==, 3);
    g_assert_cmpuint(msk_pace_places(&fixed), ==, 40);
    for (unsigned i = 0; i < 100; i++) {
        g_assert_cmpuint(msk_pace_places(&pace), ==, MIN(12 + i, 64));
        msk_pace_note(&pace, false, MSK_SECONDS(1));
    }
}

static void
test_placements_widen_it_only_so_far(void)
{
    static const struct {
        unsigned n_targets;
        unsigned n_sources;
        unsigned n_placed;
        unsigned n_quick;
        unsigned window;
        unsigned places;
    } rows[] = {{100, 1, 1, 0, 0, 13},  {100, 1, 12, 0, 0, 24}, {100, 1, 99, 0, 0, 32},
                {100, 1, 99, 5, 0, 37}, {100, 1, 99, 0, 6, 6},  {10, 1, 12, 0, 0, 20},
                {10, 1, 12, 9, 0, 24},  {5, 1, 12, 0, 0, 10},   {100, 4, 99, 0, 0, 8},
                {100, 20, 99, 0, 0, 3}};

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        const MskPace pace = {.limit = 64,
                              .n_moves = rows[i].n_targets == 10 ? 24 : 200,
                              .begins_moderately = true,
                              .n_targets = rows[i].n_targets,
                              .n_sources = rows[i].n_sources,
                              .n_placed = rows[i].n_placed,
                              .n_quick = rows[i].n_quick,
                              .window = rows[i].window};

        g_test_message("row %zu", i);
        g_assert_cmpuint(msk_pace_places(&pace), ==, rows[i].places);
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/pace/shares", test_the_shares_of_all_hosts_add_up);
    g_test_add_func("/pace/backs-off", test_it_backs_off_and_recovers);
    g_test_add_func("/pace/grows", test_it_begins_moderately_and_grows);
    g_test_add_func("/pace/placements", test_placements_widen_it_only_so_far);
    g_test_add_func("/pace/no_second_wave", test_a_few_more_need_no_second_wave);
    return g_test_run();
}
