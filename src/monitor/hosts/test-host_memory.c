/* SPDX-License-Identifier: Apache-2.0 */
#include "monitor/hosts/host_memory.h"

#include "base/error.h"

#include <string.h>

static void
test_file(void)
{
    g_autoptr(GHashTable) written = msk_host_memories_new();
    g_autoptr(GHashTable) read = msk_host_memories_new();
    g_autoptr(GError) error = NULL;
    g_autofree char *text = NULL;
    g_autofree char *again = NULL;
    MskHostMemory *memory;

    msk_host_note_reported(written, "H3", MSK_REPORTED_DEAD, 5);
    msk_host_note_reported(written, "h2", MSK_REPORTED_UP, 5);
    msk_host_note_reported(written, "h4", MSK_REPORTED_DEAD, 5);
    memory = g_hash_table_lookup(written, "h4");
    memory->refused_name = g_strdup("h4");
    memory = g_hash_table_lookup(written, "h3");
    memory->returned_us = 1798046209148854;
    memory->seen_in_boot = g_strdup("a");
    text = msk_host_memory_to_text(written);
    g_assert_true(msk_host_memory_from_text(read, text, strlen(text), &error));
    g_assert_no_error(error);
    again = msk_host_memory_to_text(read);
    g_assert_cmpstr(again, ==, text);
    memory = g_hash_table_lookup(read, "h3");
    g_assert_cmpint(memory->told, ==, MSK_REPORTED_DEAD);
    g_assert_cmpint(memory->returned_us, ==, 1798046209148854);
    g_assert_cmpstr(memory->seen_in_boot, ==, "a");
    g_assert_true(memory->was_unwatched);
    memory = g_hash_table_lookup(read, "h4"); /* so that the next run reports it */
    g_assert_cmpint(memory->told, ==, MSK_REPORTED_UP);
}

static void
test_file_of_a_released_monitor(void)
{
    static const char text[] = "{\"version\": 1, \"hosts\": {\"h3\": {\"told\": 0, "
                               "\"old_fencing\": \"2026-12-23 18:16:49 +01:00\"}}}";
    g_autoptr(GHashTable) memories = msk_host_memories_new();

    g_assert_true(msk_host_memory_from_text(memories, text, strlen(text), NULL));
    const MskHostMemory *memory = g_hash_table_lookup(memories, "h3");

    g_assert_cmpint(memory->returned_us, ==, 1798046209000000 + MSK_PROOF_FRESH_US);
}

static void
test_other_files(void)
{
    static const char *const rows[] = {
        "",
        "{}",
        "{\"version\": 2, \"hosts\": {}}",
        "{\"version\": 1}",
        "{\"version\": 1, \"hosts\": {\"h1\": {\"told\": 3, \"old_fencing\": null}}}",
        "{\"version\": 1, \"hosts\": {\"h1\": {\"told\": 1}}}",
        "{\"version\": 1, \"hosts\": {\"H1\": {\"told\": 1, \"old_fencing\": null}}}",
        "{\"version\": 1, \"hosts\": {\"h1\": {\"told\": 1, \"old_fencing\": null}}",
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autoptr(GHashTable) memories = msk_host_memories_new();
        g_autoptr(GError) error = NULL;

        g_test_message("%s", rows[i]);
        g_assert_false(msk_host_memory_from_text(memories, rows[i], strlen(rows[i]), &error));
        g_assert_error(error, MSK_ERROR, MSK_ERROR_INVALID);
        g_assert_cmpuint(g_hash_table_size(memories), ==, 0);
    }
}

static void
test_messages(void)
{
    static const char *const wrong[] = {"",        "told",      "told 3 h3", "told -1 h3",
                                        "told 2 ", "told 22 h", "tell 2 h3", "told 2 \xff"};
    g_autofree char *text = msk_host_message("h3", MSK_REPORTED_UNREACHABLE);
    const char *host = NULL;
    MskReportedState told = MSK_REPORTED_UP;

    g_assert_true(msk_host_message_read(text, &host, &told));
    g_assert_cmpstr(host, ==, "h3");
    g_assert_cmpint(told, ==, MSK_REPORTED_UNREACHABLE);
    for (size_t i = 0; i < G_N_ELEMENTS(wrong); i++) {
        g_autofree char *shown = g_strescape(wrong[i], NULL);

        g_test_message("%s", shown);
        g_assert_false(msk_host_message_read(wrong[i], &host, &told));
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/host_memory/file", test_file);
    g_test_add_func("/host_memory/other_files", test_other_files);
    g_test_add_func("/host_memory/messages", test_messages);
    g_test_add_func("/host_memory/released", test_file_of_a_released_monitor);
    return g_test_run();
}
