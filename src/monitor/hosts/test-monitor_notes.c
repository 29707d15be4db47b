/* SPDX-License-Identifier: Apache-2.0 */
#include "monitor/hosts/monitor_notes.h"

static void
on_told(const char *text, void *data)
{
    g_string_append_printf(data, "%s;", text);
}

static void
add_host(MskClusterState *state, const char *name, const char *note, bool is_remote)
{
    MskClusterHost *host = msk_cluster_state_add(state, name);

    host->condition = MSK_NODE_UP;
    host->is_remote = is_remote;
    host->note = g_strdup(note);
}

static void
test_news(void)
{
    static const struct {
        const char *of_h1;
        const char *of_r1;
        const char *told;
    } rows[] = {
        {NULL, NULL, ""},
        {"running;told 2 h3 100", NULL, "told 2 h3;"},
        {"running;told 2 h3 100", "running;told 0 h3 90", ""},
        {"stopped;told 2 h3 100", "running;told 0 h3 110;told 1 h5 110", "told 0 h3;told 1 h5;"},
        {NULL, "running;;told;told 2 h6;told 3 h6 120;told 2 h6 -5;told 2 120;120", ""},
        {NULL, "told 2 h6 120;told 2 h7 120x;told 2 h8 120", "told 2 h8;"}, /* no "running" */
    };
    g_autoptr(MskMonitorNotes) notes = msk_monitor_notes_new("r2");

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autoptr(MskClusterState) state = msk_cluster_state_new();
        g_autoptr(GString) told = g_string_new(NULL);

        g_test_message("row %zu", i);
        add_host(state, "h1", rows[i].of_h1, false);
        add_host(state, "r1", rows[i].of_r1, true);
        add_host(state, "r2", "running", true);
        (void) msk_monitor_notes_read(notes, state, on_told, told); /* see test_place */
        g_assert_cmpstr(told->str, ==, rows[i].told);
    }
}

static void
test_place(void)
{
    static const struct {
        const char *own_name;
        int place;
    } rows[] = {{"h1", 0},
                {"h2", 1},
                {"r1", -1},
                {"r2", 2},
                {"R3", 3},
                {"r4", 3},
                {"R4.example.org", 3},
                {"r4x", -1},
                {"other", -1}};

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autoptr(MskMonitorNotes) notes = msk_monitor_notes_new(rows[i].own_name);
        g_autoptr(MskClusterState) state = msk_cluster_state_new();
        g_autoptr(GString) told = g_string_new(NULL);

        add_host(state, "r4", "running", true);
        add_host(state, "r3", "stopped", true);
        add_host(state, "r2", "running", true);
        add_host(state, "r1", NULL, true);
        add_host(state, "h2", "running", false);
        add_host(state, "h1", "running", false);
        add_host(state, "h0", "running", false);
        msk_cluster_state_host(state, "h0")->condition = MSK_NODE_DOWN;
        g_test_message("%s", rows[i].own_name);
        g_assert_cmpint(msk_monitor_notes_read(notes, state, on_told, told), ==, rows[i].place);
    }
}

static void
test_own_note(void)
{
    g_autoptr(MskMonitorNotes) notes = msk_monitor_notes_new("r2");
    g_autoptr(MskClusterState) state = msk_cluster_state_new();
    g_autoptr(GString) told = g_string_new(NULL);
    g_autofree char *running = NULL;
    g_autofree char *stopped = NULL;

    /* Of the time before its restart. */
    add_host(state, "r2", "stopped;told 2 h3 100;told 2 h4 100", true);
    add_host(state, "r1", "running;told 0 h4 200", true);
    g_assert_cmpint(msk_monitor_notes_read(notes, state, on_told, told), ==, 1);
    g_assert_cmpstr(told->str, ==, "told 2 h3;told 2 h4;told 0 h4;");

    msk_monitor_notes_add(notes, "told 2 h3", INT64_C(300) * G_USEC_PER_SEC); /* known */
    msk_monitor_notes_add(notes, "told 2 h4",
                          INT64_C(150) * G_USEC_PER_SEC); /* this clock is late */
    msk_monitor_notes_add(notes, "nonsense", INT64_C(150) * G_USEC_PER_SEC);
    running = msk_monitor_notes_text(notes, true);
    stopped = msk_monitor_notes_text(notes, false);
    g_assert_cmpstr(running, ==, "running;told 2 h3 100;told 2 h4 201");
    g_assert_cmpstr(stopped, ==, "stopped;told 2 h3 100;told 2 h4 201");
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/monitor_notes/news_of_others_is_told_once_and_in_order", test_news);
    g_test_add_func("/monitor_notes/running_monitors_have_an_order", test_place);
    g_test_add_func("/monitor_notes/own_note_outlives_a_restart", test_own_note);
    return g_test_run();
}
