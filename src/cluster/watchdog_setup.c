/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/watchdog_setup.h"

#include "base/file.h"
#include "cluster/pacemaker_command.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>

#define DEFAULT_DEVICE "/dev/watchdog"

enum { MAX_BYTES = 65536, DEFAULT_TIMEOUT_S = 5 };

void
msk_watchdog_setup_clear(MskWatchdogSetup *self)
{
    g_clear_pointer(&self->device, g_free);
}

/* Returns: (transfer full) the last value of a shell variable in @text, or "". */
static char *
variable(const char *text, const char *name)
{
    g_auto(GStrv) lines = g_strsplit(text, "\n", 0);
    g_autofree char *start = g_strconcat(name, "=", NULL);
    const char *found = "";

    for (size_t i = 0; lines[i] != NULL; i++) {
        if (g_str_has_prefix(g_strstrip(lines[i]), start)) {
            found = lines[i] + strlen(start);
        }
    }
    char *value = g_shell_unquote(found, NULL);

    return value != NULL ? value : g_strdup(found);
}

/* "Timeout (msgwait)  : 10" */
static int64_t
header_value(const char *dump, const char *name)
{
    const char *line = strstr(dump, name);
    const char *colon = line != NULL ? strchr(line, ':') : NULL;

    return colon != NULL ? CLAMP(g_ascii_strtoll(colon + 1, NULL, 10), 0, G_MAXINT32) : 0;
}

/* The disk with the least margin counts; one that cannot be read has none. */
static void
read_disks(MskWatchdogSetup *self, const char *disks)
{
    g_auto(GStrv) each = g_strsplit(disks, ";", 0);

    for (size_t i = 0; each[i] != NULL && !(self->has_disk && self->msgwait_s == 0); i++) {
        const char *const arguments[] = {"-d", g_strstrip(each[i]), "dump", NULL};

        if (*each[i] == '\0') {
            continue;
        }
        g_autoptr(GString) dump = msk_pacemaker_command("sbd", arguments, NULL);
        int64_t timeout_s = dump != NULL ? header_value(dump->str, "Timeout (watchdog)") : 0;
        int64_t msgwait_s = dump != NULL ? header_value(dump->str, "Timeout (msgwait)") : 0;

        if (!self->has_disk || msgwait_s == 0 ||
            msgwait_s - 2 * timeout_s < self->msgwait_s - 2 * self->timeout_s) {
            self->timeout_s = timeout_s;
            self->msgwait_s = msgwait_s;
        }
        self->has_disk = true;
    }
}

static void
look_at_device(MskWatchdogSetup *self)
{
    g_autofree char *name = g_str_equal(self->device, DEFAULT_DEVICE)
                                ? g_strdup("watchdog0")
                                : g_path_get_basename(self->device);
    g_autofree char *path = g_build_filename("/sys/class/watchdog", name, "identity", NULL);
    g_autofree char *identity = msk_file_read(path, MAX_BYTES, NULL, NULL);
    struct stat status;

    /* /dev/null tells sbd to run without a watchdog. */
    self->has_device = !g_str_equal(self->device, "/dev/null") &&
                       stat(self->device, &status) == 0 && S_ISCHR(status.st_mode);
    self->is_software = identity != NULL && g_str_has_prefix(identity, "Software Watchdog");
}

static bool
is_sbd_running(void)
{
    g_autofree char *text = msk_file_read("/run/sbd.pid", MAX_BYTES, NULL, NULL);
    int64_t pid = text != NULL ? g_ascii_strtoll(text, NULL, 10) : 0;

    return pid > 0 && pid <= G_MAXINT && (kill((pid_t) pid, 0) == 0 || errno == EPERM);
}

MskWatchdogSetup
msk_watchdog_setup_read(void)
{
    static const char *const paths[] = {"/etc/default/sbd", "/etc/sysconfig/sbd"};
    MskWatchdogSetup self = {0};
    g_autofree char *text = NULL;

    for (size_t i = 0; i < G_N_ELEMENTS(paths) && text == NULL; i++) {
        text = msk_file_read(paths[i], MAX_BYTES, NULL, NULL);
        self.path = text != NULL ? paths[i] : NULL;
    }
    if (text == NULL) {
        return self;
    }
    g_autofree char *device = variable(text, "SBD_WATCHDOG_DEV");
    g_autofree char *timeout = variable(text, "SBD_WATCHDOG_TIMEOUT");
    g_autofree char *disks = variable(text, "SBD_DEVICE");

    self.device = g_strdup(*device != '\0' ? device : DEFAULT_DEVICE);
    self.timeout_s = *timeout != '\0' ? g_ascii_strtoll(timeout, NULL, 10) : DEFAULT_TIMEOUT_S;
    read_disks(&self, disks);
    self.timeout_s = CLAMP(self.timeout_s, 0, G_MAXINT32);
    look_at_device(&self);
    self.is_running = is_sbd_running();
    self.is_two_node = msk_cmapctl_is_set("runtime.votequorum.two_node");
    return self;
}
