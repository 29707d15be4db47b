/* SPDX-License-Identifier: Apache-2.0 */
#include "monitor/process/process_match.h"

#include <signal.h>
#include <string.h>
#include <unistd.h>

/* Arguments are written with '|' between them. */
static const struct {
    const char *name;
    const char *command_line;
    MskProcessMatch match;
} rows[] = {
    {"/usr/sbin/libvirtd", "/usr/sbin/libvirtd|--timeout|120", MSK_MATCH_BOTH},
    {"libvirtd", "/usr/sbin/libvirtd", MSK_MATCH_BOTH},
    {"/usr/sbin/libvirtd", "/usr/local/sbin/libvirtd", MSK_MATCH_PROGRAM},
    {"/usr/sbin/libvirtd", "/usr/sbin/virtqemud", MSK_MATCH_NONE},
    {"libvirt", "/usr/sbin/libvirtd", MSK_MATCH_TEXT},
    /* Python services: the executable is the interpreter */
    {"/usr/local/bin/nova-compute", "/usr/bin/python3|/usr/bin/nova-compute", MSK_MATCH_PROGRAM},
    {"nova-compute", "/usr/bin/python3.11|-s|/usr/bin/nova-compute|--config-file=x",
     MSK_MATCH_BOTH},
    {"/usr/bin/python /usr/local/bin/masakari-hostmonitor",
     "/openstack/venvs/masakari/bin/python|/openstack/venvs/masakari/bin/masakari-hostmonitor",
     MSK_MATCH_PROGRAM},
    {"/usr/bin/python /usr/local/bin/masakari-hostmonitor", "/usr/bin/masakari-hostmonitor",
     MSK_MATCH_PROGRAM},
    {"nova-compute", "tail|-f|/var/log/nova/nova-compute.log", MSK_MATCH_TEXT},
    {"nova-compute", "python3", MSK_MATCH_NONE},
    {"nova-compute", "python3|-s", MSK_MATCH_NONE},
    {"run", "python3x|run", MSK_MATCH_TEXT},
    /* with arguments it has to be just this one */
    {"/usr/sbin/dnsmasq --conf-file=/a", "/usr/sbin/dnsmasq|--conf-file=/a", MSK_MATCH_TEXT},
    {"/usr/sbin/dnsmasq --conf-file=/a", "/usr/sbin/dnsmasq|--conf-file=/b", MSK_MATCH_NONE},
    /* a title that the program has given itself */
    {"/usr/sbin/sshd", "sshd: /usr/sbin/sshd -D [listener] 0 of 10-100 startups", MSK_MATCH_BOTH},
    {"/usr/sbin/sshd", "sshd: root@pts/0", MSK_MATCH_NONE},
    {"x", "", MSK_MATCH_NONE},
};

static void
test_rows(void)
{
    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        size_t length = strlen(rows[i].command_line);
        g_autofree char *command_line = g_strdup(rows[i].command_line);

        g_strdelimit(command_line, "|", '\0');
        g_test_message("%s: %s", rows[i].name, rows[i].command_line);
        g_assert_cmpint(msk_process_match(rows[i].name, command_line, length), ==, rows[i].match);
    }
}

static void
test_find(void)
{
    static const char *const names[] = {"/no/such/program", "sleep 1234.5"};
    char *argv[] = {g_strdup("sleep"), g_strdup("1234.5"), NULL};
    MskFoundProcess found[2];
    g_autoptr(GError) error = NULL;
    GPid pid;

    g_assert_true(g_spawn_async(NULL, argv, NULL, G_SPAWN_SEARCH_PATH | G_SPAWN_DO_NOT_REAP_CHILD,
                                NULL, NULL, &pid, &error));
    msk_process_find(names, 2, found);
    /* The spawn can return before the kernel shows the command line of the new program. */
    for (unsigned i = 0; i < 1000 && found[1].match == MSK_MATCH_NONE; i++) {
        g_usleep(10 * G_TIME_SPAN_MILLISECOND);
        msk_process_find(names, 2, found);
    }
    g_assert_cmpint(kill(pid, SIGKILL), ==, 0);
    g_assert_cmpint(found[0].match, ==, MSK_MATCH_NONE);
    g_assert_cmpint(found[1].match, ==, MSK_MATCH_TEXT);
    g_assert_cmpint(found[1].process.pid, ==, pid);
    g_free(argv[0]);
    g_free(argv[1]);
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/process_match/rows", test_rows);
    g_test_add_func("/process_match/find", test_find);
    return g_test_run();
}
