/* SPDX-License-Identifier: Apache-2.0 */

/* Each case is played second by second, and its memory passes through JSON each time, as it does
 * between two engines. */

#include "operate/alerts/next_message.h"

#include <string.h>

#define EPOCH_S 1000000

typedef struct {
    const char *name;
    /* "SECOND:STATE". A small letter is a failed host, and a capital one a need. "?" is not
     * counted,
     * "." has ended, "-" is harmless, "!" a power cut, and with "~" an instance crashes and is back
     * every 4 s. With "%" a storage heartbeat is being read. The need "P" is a power-off in second
     * 200. */
    const char *states;
    const char *messages;
} Case;

static const Case cases[] = {
    {"recovered", "0:a 40:a.", "began@2 ended@42"},
    {"nova-does-not-answer", "0:a?", "began@5"},
    {"isolated", "0:a% 5:aA 600:a.-", "began@5 ended@602"},
    {"frozen", "0:a% 7:a 40:a.", "began@7 ended@42"},
    {"a-heartbeat-that-never-tells", "0:a%", "began@20"},
    {"dead-bmc", "0:a 30:aA 300:a 320:a.", "began@2 needs@32 ended@322"},
    {"needs-at-once", "0:aA 50:a.", "began@2 ended@52"},
    {"a-need-that-passes", "0:a 30:aA 31:a 40:a.", "began@2 ended@42"},
    {"attempts-fail-alike", "0:a 30:aA 200:a 210:aA 400:a 410:aA", "began@2 needs@32"},
    {"confirmed-but-no-room", "0:a 30:aA 300:a 320:aB", "began@2 needs@32 needs@322"},
    {"a-rack", "0:a 9:ab 20:abc 30:abcA 39:abcAB 50:abcABC 400:abc.",
     "began@2 needs@32 needs@152 ended@402"},
    {"a-power-off-cannot-wait", "0:aA 30:abAP", "began@2 needs@70"},
    {"a-power-off-is-near-at-once", "0:aA 100:abAP", "began@2 needs@102"},
    {"a-further-host", "0:aA 300:abA", "began@2 began@300"},
    {"a-host-right-after-the-end", "0:a 20:a. 50:ab 70:ab.", "began@2 ended@22 began@52 ended@130"},
    {"a-short-false-alarm", "0:a 1:a.-", ""},
    {"a-false-alarm", "0:a 20:a.-", "began@2 ended@22"},
    {"a-power-cut", "0:! 20:!. 40:! 50:!.", "began@8 ended@110"},
    {"a-crash", "0: 3:.", "ended@5"},
    {"a-slow-restart", "0: 30:.", "began@8 ended@32"},
    {"100-crashes", "0:~ 400:.", "ended@3 ended@460"},
    {"a-later-restart-hangs", "0:. 20:", "ended@2 began@80"},
    {"a-later-restart-fails", "0:A 10:. 20:A", "began@2 ended@12 began@22"},
};

static MskIncidentMessage
step(json_t **stored, const char *state, int64_t since_s, int64_t now_s)
{
    g_auto(MskIncidentMemory) memory = msk_incident_memory_read(*stored);
    json_auto_t *failures = json_object();
    json_auto_t *needs = json_object();
    MskIncidentFacts facts = {.end_s = strchr(state, '.') != NULL ? since_s : 0,
                              .is_harmless = strchr(state, '-') != NULL,
                              .is_counted = strchr(state, '?') == NULL,
                              .is_power_cut = strchr(state, '!') != NULL,
                              .may_be_isolated = strchr(state, '%') != NULL,
                              .failures = failures,
                              .needs = needs};

    if (strchr(state, '~') != NULL && now_s % 4 != 0) {
        facts.end_s = now_s - now_s % 4 + 1;
    }
    for (const char *at = state; g_ascii_isalpha(*at); at++) {
        const char key[] = {*at, '\0'};
        json_t *value = *at == 'P' ? json_integer(EPOCH_S + 200) : json_true();

        g_assert_cmpint(json_object_set_new(g_ascii_islower(*at) ? failures : needs, key, value),
                        ==, 0);
    }
    MskIncidentMessage message = msk_next_message(&memory, &facts, now_s);

    json_decref(*stored);
    *stored = msk_incident_memory_json(&memory);
    return message;
}

static void
test_case(const void *data)
{
    static const char *const words[] = {NULL, "began", "needs", "ended"};
    const Case *one = data;
    g_auto(GStrv) states = g_strsplit(one->states, " ", -1);
    g_autoptr(GString) sent = g_string_new(NULL);
    json_auto_t *stored = NULL;

    for (char **state = states; *state != NULL; state++) {
        int64_t from_s = g_ascii_strtoll(*state, NULL, 10);
        int64_t until_s = state[1] != NULL ? g_ascii_strtoll(state[1], NULL, 10) : 900;

        for (int64_t now_s = from_s; now_s < until_s; now_s++) {
            const char *word =
                words[step(&stored, strchr(*state, ':') + 1, EPOCH_S + from_s, EPOCH_S + now_s)];

            if (word != NULL) {
                g_string_append_printf(sent, "%s%s@%d", sent->len > 0 ? " " : "", word,
                                       (int) now_s);
            }
        }
    }
    g_assert_cmpstr(sent->str, ==, one->messages);
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_set_nonfatal_assertions();
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autofree char *path = g_strconcat("/next_message/", cases[i].name, NULL);

        g_test_add_data_func(path, &cases[i], test_case);
    }
    return g_test_run();
}
