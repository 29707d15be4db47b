/* SPDX-License-Identifier: Apache-2.0 */
#include "monitor/process/process_list.h"

#include "base/error.h"

#include <string.h>

#define NAME    "- process_name: /usr/sbin/libvirtd\n"
#define RESTART "  restart_command: systemctl restart libvirtd\n"

/* As the Python monitors' sample has it. */
#define WHOLE                                                                                      \
    "# comment\n-\n    # libvirtd\n    process_name: /usr/sbin/libvirtd\n"                         \
    "    start_command: systemctl start libvirtd\n    pre_start_command:\n"                        \
    "    post_start_command:\n    restart_command: systemctl restart libvirtd\n"                   \
    "    pre_restart_command:\n    post_restart_command:\n    run_as_root: True\n"

static GPtrArray *
parse(const char *text, size_t length, GError **error)
{
    return msk_process_list_parse("list.yaml", text, length, error);
}

static void
check_whole(const char *text, size_t length)
{
    g_autoptr(GError) error = NULL;
    g_autoptr(GPtrArray) list = parse(text, length, &error);
    const MskProcessEntry *entry;

    g_assert_no_error(error);
    g_assert_cmpuint(list->len, ==, 1);
    entry = msk_process_list_find(list, "/usr/sbin/libvirtd");
    g_assert_nonnull(entry);
    g_assert_cmpstr(entry->commands[MSK_PROCESS_START], ==, "systemctl start libvirtd");
    g_assert_cmpstr(entry->commands[MSK_PROCESS_RESTART], ==, "systemctl restart libvirtd");
    g_assert_null(entry->commands[MSK_PROCESS_PRE_RESTART]);
    g_assert_null(entry->commands[MSK_PROCESS_POST_START]);
    g_assert_true(entry->run_as_root);
}

static void
test_as_people_save_it(void)
{
    g_auto(GStrv) lines = g_strsplit(WHOLE, "\n", -1);
    g_autofree char *windows = g_strjoinv("\r\n", lines);
    g_autofree char *marked = g_strconcat("\xef\xbb\xbf", WHOLE, NULL);
    g_autofree char *documented = g_strconcat("---\n", WHOLE, "...\n", NULL);

    check_whole(WHOLE, strlen(WHOLE));
    check_whole(windows, strlen(windows));
    check_whole(marked, strlen(marked));
    check_whole(documented, strlen(documented));
}

static const struct {
    const char *text;
    const char *message;
} refused[] = {
    {"", "list.yaml: it has no process"},
    {"# nothing\n", "list.yaml: it has no process"},
    {"process_name: a\nrestart_command: b\n", "list.yaml:1: this has to be a list: put a '-'"},
    {"- just text\n", "list.yaml:1: a process has to be lines of 'key: value'"},
    {NAME "\trestart_command: b\n", "list.yaml:2: this is no YAML: "},
    {NAME "\trestart_command: b\n", "; there is a tab, where YAML wants blanks"},
    {NAME "  restart_comand: b\n", "list.yaml:2: 'restart_comand' is not a valid key; use "},
    {NAME "  Restart_Command: b\n", "list.yaml:2: 'Restart_Command' is not a valid key"},
    {NAME, "list.yaml:1: /usr/sbin/libvirtd has no restart_command"},
    {"\n- restart_command: b\n", "list.yaml:2: this process has no process_name"},
    {NAME RESTART "  run_as_root: true\n  run_as_root: false\n",
     "list.yaml:4: run_as_root is there twice"},
    {NAME RESTART RESTART, "list.yaml:3: restart_command is there twice"},
    {NAME RESTART NAME RESTART, "list.yaml:3: /usr/sbin/libvirtd is listed twice"},
    {NAME "  restart_command: [systemctl, restart]\n", "list.yaml:2: restart_command has to be "},
    {NAME RESTART "  run_as_root: maybe\n", "list.yaml:3: run_as_root has to be True or False"},
    {NAME "  restart_command: caf\xe9\n", "list.yaml:2: "},
    {"- process_name: \"a\\nb\"\n" RESTART, "process_name has to be one line"},
    {NAME "  restart_command: *nothing\n", "list.yaml:2: this is no YAML: "},
};

static void
test_refused(void)
{
    for (size_t i = 0; i < G_N_ELEMENTS(refused); i++) {
        g_autoptr(GError) error = NULL;
        g_autofree char *shown = g_strescape(refused[i].text, NULL);

        g_test_message("%s", shown);
        g_assert_null(parse(refused[i].text, strlen(refused[i].text), &error));
        g_assert_error(error, MSK_ERROR, MSK_ERROR_INVALID);
        g_test_message("%s", error->message);
        g_assert_nonnull(strstr(error->message, refused[i].message));
    }
}

static void
test_values(void)
{
    static const char text[] = NAME RESTART "  start_command: ~\n  pre_start_command: 5\n"
                                            "  post_restart_command: >\n    a\n    b\n"
                                            "  pre_restart_command: ''\n  run_as_root: no\n";
    g_autoptr(GError) error = NULL;
    g_autoptr(GPtrArray) list = parse(text, strlen(text), &error);
    const MskProcessEntry *entry;

    g_assert_no_error(error);
    entry = g_ptr_array_index(list, 0);
    g_assert_null(entry->commands[MSK_PROCESS_START]);
    g_assert_cmpstr(entry->commands[MSK_PROCESS_PRE_START], ==, "5");
    g_assert_cmpstr(entry->commands[MSK_PROCESS_POST_RESTART], ==, "a b");
    g_assert_cmpstr(entry->commands[MSK_PROCESS_PRE_RESTART], ==, "");
    g_assert_false(entry->run_as_root);
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/process_list/as_people_save_it", test_as_people_save_it);
    g_test_add_func("/process_list/refused", test_refused);
    g_test_add_func("/process_list/values", test_values);
    return g_test_run();
}
