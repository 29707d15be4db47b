/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/instance/saved_state.h"

#include <glib.h>

static const char *const phase_words[] = {
    [MSK_PHASE_STOP] = "stopping",
    [MSK_PHASE_START] = "starting",
    [MSK_PHASE_CONFIRM] = "confirming",
};

static const char *const own_stop_words[] = {
    [MSK_OWN_STOP_NONE] = "",
    [MSK_OWN_STOP_REQUESTED] = " stop-ordered",
    [MSK_OWN_STOP_UNANSWERED] = " stop-ordered stop-unsure",
};

MskInstanceState
msk_instance_state_parse(const char *text)
{
    g_auto(GStrv) parts = g_strsplit(text != NULL ? text : "", " ", -1);
    const char *const *words = (const char *const *) parts;
    MskInstanceState state = {MSK_PHASE_STOP, MSK_OWN_STOP_NONE};

    for (size_t i = 0; i < G_N_ELEMENTS(phase_words); i++) {
        if (g_strcmp0(words[0], phase_words[i]) == 0) {
            state.phase = (MskInstancePhase) i;
        }
    }
    /* Earlier releases wrote "stopped-before" for the stop of an earlier attempt. */
    if (g_strv_contains(words, "stop-unsure")) {
        state.own_stop = MSK_OWN_STOP_UNANSWERED;
    } else if (g_strv_contains(words, "stop-ordered") || g_strv_contains(words, "stopped-before")) {
        state.own_stop = MSK_OWN_STOP_REQUESTED;
    }
    return state;
}

char *
msk_instance_state_format(MskInstanceState state)
{
    g_assert(state.phase < G_N_ELEMENTS(phase_words));
    return g_strconcat(phase_words[state.phase], own_stop_words[state.own_stop], NULL);
}
