/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/instance/saved_state.h"

#include <glib.h>

static void
test_released_texts_are_read(void)
{
    static const struct {
        const char *text;
        MskInstanceState state;
    } cases[] = {
        {NULL, {MSK_PHASE_STOP, MSK_OWN_STOP_NONE}},
        {"", {MSK_PHASE_STOP, MSK_OWN_STOP_NONE}},
        {"asking", {MSK_PHASE_STOP, MSK_OWN_STOP_NONE}},
        {"stopping stop-ordered", {MSK_PHASE_STOP, MSK_OWN_STOP_REQUESTED}},
        {"stopping stop-ordered stop-unsure", {MSK_PHASE_STOP, MSK_OWN_STOP_UNANSWERED}},
        {"starting", {MSK_PHASE_START, MSK_OWN_STOP_NONE}},
        {"starting stopped-before", {MSK_PHASE_START, MSK_OWN_STOP_REQUESTED}},
        {"starting stop-ordered stop-unsure stopped-before",
         {MSK_PHASE_START, MSK_OWN_STOP_UNANSWERED}},
        {"confirming stop-ordered", {MSK_PHASE_CONFIRM, MSK_OWN_STOP_REQUESTED}},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        MskInstanceState state = msk_instance_state_parse(cases[i].text);

        g_test_message("case %zu", i);
        g_assert_cmpint(state.phase, ==, cases[i].state.phase);
        g_assert_cmpint(state.own_stop, ==, cases[i].state.own_stop);
    }
}

static void
test_released_texts_are_written(void)
{
    static const char *const texts[] = {"stopping stop-ordered", "starting",
                                        "starting stop-ordered stop-unsure"};

    for (size_t i = 0; i < G_N_ELEMENTS(texts); i++) {
        g_autofree char *text = msk_instance_state_format(msk_instance_state_parse(texts[i]));

        g_assert_cmpstr(text, ==, texts[i]);
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/saved_state/released_texts_are_read", test_released_texts_are_read);
    g_test_add_func("/saved_state/released_texts_are_written", test_released_texts_are_written);
    return g_test_run();
}
