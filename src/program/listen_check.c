/* SPDX-License-Identifier: Apache-2.0 */
#include "program/listen_check.h"

#include "base/error.h"
#include "net/http_listen.h"

#include <unistd.h>

/* Returns: (transfer full) (nullable) the name of a process, as the kernel has it. */
static char *
process_name(const char *pid)
{
    g_autofree char *path = g_build_filename("/proc", pid, "comm", NULL);
    char *name = NULL;

    return g_file_get_contents(path, &name, NULL, NULL) ? name : NULL;
}

static bool
is_program_running(void)
{
    g_autofree char *own_name = process_name("self");
    g_autofree char *own_pid = g_file_read_link("/proc/self", NULL);
    g_autoptr(GDir) processes = g_dir_open("/proc", 0, NULL);
    const char *pid;

    while (own_name != NULL && processes != NULL && (pid = g_dir_read_name(processes)) != NULL) {
        g_autofree char *name = g_ascii_isdigit(*pid) ? process_name(pid) : NULL;

        if (g_strcmp0(name, own_name) == 0 && g_strcmp0(pid, own_pid) != 0) {
            return true;
        }
    }
    return false;
}

bool
msk_listen_check(const char *address, uint16_t port, GError **error)
{
    g_autoptr(GError) failure = NULL;
    int fd = msk_http_open_listener(address, port, &failure);

    if (fd >= 0) {
        (void) close(fd); /* nothing was written to it */
        return true;
    }
    if (g_error_matches(failure, MSK_ERROR, MSK_ERROR_CONFLICT) && is_program_running()) {
        return true;
    }
    g_propagate_error(error, g_steal_pointer(&failure));
    return false;
}
