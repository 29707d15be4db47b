/* SPDX-License-Identifier: Apache-2.0 */
#include <glib.h>

#include "engine/nova/beat_run.h"

#define S INT64_C(1000000)

typedef struct {
    int64_t at_s;
    int64_t stamp_s;
    char state; /* u: up, d: down, f: forced down, F: and that is the edit */
} Reading;

static void
test_runs(void)
{
    static const struct {
        const char *what;
        Reading readings[8];
        int64_t since_s;
        int64_t until_s;
    } table[] = {
        {"heartbeats go on after the service is forced down",
         {{100, 95, 'u'}, {101, 101, 'F'}, {108, 105, 'f'}, {116, 115, 'f'}, {128, 125, 'f'}},
         100,
         108},
        {"the edit has hidden one",
         {{100, 91, 'u'}, {102, 102, 'F'}, {112, 111, 'f'}, {124, 121, 'f'}},
         100,
         102},
        {"they are read late", {{100, 95, 'u'}, {124, 115, 'f'}, {144, 135, 'f'}}, 100, 100},
        {"the first one after a gap does not judge that gap",
         {{100, 95, 'u'}, {101, 101, 'F'}, {120, 101, 'f'}, {124, 122, 'f'}},
         100,
         0},
        {"a boot", {{100, 95, 'u'}, {101, 101, 'F'}, {150, 148, 'f'}, {160, 158, 'f'}}, 0, 0},
        {"an edit bridges no gap",
         {{100, 80, 'u'}, {101, 101, 'F'}, {122, 121, 'f'}, {132, 131, 'f'}, {142, 141, 'f'}},
         0,
         0},
        {"a quick boot of a host that reports every two seconds",
         {{100, 99, 'u'}, {101, 101, 'F'}, {109, 101, 'f'}, {113, 112, 'f'}, {115, 114, 'f'}},
         0,
         0},
        {"a silence ends the run without a further heartbeat",
         {{100, 95, 'u'}, {110, 105, 'u'}, {141, 105, 'u'}},
         0,
         0},
        {"so does Nova's word", {{100, 95, 'u'}, {110, 95, 'd'}}, 0, 0},
        {"nothing is known of the time before it was forced down",
         {{101, 101, 'f'}, {108, 105, 'f'}, {116, 115, 'f'}, {128, 125, 'f'}},
         0,
         0},
        {"a new run begins after a time without readings",
         {{100, 95, 'u'}, {300, 295, 'u'}, {310, 305, 'u'}, {320, 315, 'u'}},
         300,
         300},
        {"an answer that came late changes nothing",
         {{100, 95, 'u'}, {110, 105, 'u'}, {104, 95, 'u'}, {120, 115, 'u'}},
         100,
         100},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(table); i++) {
        MskBeatRun run = {0};

        g_test_message("%s", table[i].what);
        for (const Reading *one = table[i].readings; one->at_s != 0; one++) {
            const MskBeatReading reading = {.asked_us = one->at_s * S,
                                            .stamp = one->stamp_s * S,
                                            .is_edit = one->state == 'F',
                                            .is_up = one->state == 'u',
                                            .is_forced_down = g_ascii_tolower(one->state) == 'f'};

            msk_beat_run_add(&run, &reading);
        }
        g_assert_cmpint(run.since_us / S, ==, table[i].since_s);
        g_assert_cmpint(run.until_us / S, ==, table[i].until_s);
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/beat_run/runs", test_runs);
    return g_test_run();
}
