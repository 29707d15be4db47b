/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/host_return.h"
#include "store/failed_hosts.h"

#define S INT64_C(1000000)

/* A host that failed, was recovered, and has lived for @life_s since. */
static const struct {
    const char *what;
    MskHostBack back;
    MskComputeService service;
    bool disabled_by_us;
    int64_t life_s;
    MskReturnStep step;
} cases[] = {
    {"silent",
     {.on_maintenance = true, .n_failures = 1},
     {.forced_down = true},
     true,
     -1,
     MSK_RETURN_WAIT},
    {"not for long enough",
     {.on_maintenance = true, .n_failures = 1},
     {.forced_down = true},
     true,
     59,
     MSK_RETURN_WAIT},
    {"for long enough",
     {.on_maintenance = true, .n_failures = 1},
     {.forced_down = true},
     true,
     60,
     MSK_RETURN_BEGIN},
    {"twice as long after the second failure",
     {.on_maintenance = true, .n_failures = 2},
     {.forced_down = true},
     true,
     119,
     MSK_RETURN_WAIT},
    {"too many failures",
     {.on_maintenance = true, .n_failures = 4},
     {.forced_down = true},
     true,
     9999,
     MSK_RETURN_LEAVE},
    {"disabled by somebody else",
     {.on_maintenance = true, .n_failures = 1},
     {.forced_down = true},
     false,
     99,
     MSK_RETURN_LEAVE},
    {"somebody uses it already",
     {.on_maintenance = true, .n_failures = 1},
     {.up = true, .enabled = true},
     true,
     99,
     MSK_RETURN_LEAVE},
    {"begun",
     {.taken = true, .on_maintenance = true},
     {.forced_down = true},
     true,
     99,
     MSK_RETURN_LIFT},
    {"lifted, and not up yet",
     {.taken = true, .on_maintenance = true},
     {0},
     true,
     99,
     MSK_RETURN_WAIT},
    {"up", {.taken = true, .on_maintenance = true}, {.up = true}, true, 99, MSK_RETURN_CLEAR},
    {"in service", {.taken = true}, {.up = true}, true, 99, MSK_RETURN_ENABLE},
    {"enabled", {.taken = true}, {.up = true, .enabled = true}, true, 99, MSK_RETURN_END},
    {"only its nova-compute had died",
     {.of_process = true, .on_maintenance = true},
     {.up = true},
     true,
     0,
     MSK_RETURN_BEGIN},
    {"somebody has changed that one since",
     {.of_process = true, .on_maintenance = true, .changed = true},
     {.up = true},
     true,
     99,
     MSK_RETURN_LEAVE},
};

static void
test_next_step(void)
{
    MskHostSettings settings = {
        .return_after_us = 60 * S, .return_window_us = 3600 * S, .return_max_failures = 3};

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        MskHostBack back = cases[i].back;
        MskReturnState state = {.back = &back,
                                .service = &cases[i].service,
                                .disabled_by_us = cases[i].disabled_by_us,
                                .life_us = cases[i].life_s < 0 ? -1 : cases[i].life_s * S};
        g_autofree char *reason = NULL;

        g_test_message("%s", cases[i].what);
        g_assert_cmpint(msk_return_next(&settings, &state, &reason), ==, cases[i].step);
        g_assert_true(reason != NULL || cases[i].step != MSK_RETURN_LEAVE);
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/host_return/next_step", test_next_step);
    return g_test_run();
}
