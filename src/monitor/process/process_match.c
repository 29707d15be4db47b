/* SPDX-License-Identifier: Apache-2.0 */
#include "monitor/process/process_match.h"

#include "base/number.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

enum { MAX_COMMAND_LINE = 64 * 1024, KERNEL_NAME_BYTES = 15 };

static const char *
base_name(const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash != NULL ? slash + 1 : path;
}

static bool
is_interpreter(const char *program)
{
    static const char *const names[] = {"python", "perl", "ruby", "node", "bash", "dash", "sh"};

    for (size_t i = 0; i < G_N_ELEMENTS(names); i++) {
        size_t length = strlen(names[i]);

        /* Also python3.11 */
        if (strncmp(program, names[i], length) == 0 &&
            program[length + strspn(program + length, "0123456789.")] == '\0') {
            return true;
        }
    }
    return false;
}

/* Returns: (owned by @command_line) the name of the program, or of the script. */
static const char *
program_of(const char *command_line, size_t length)
{
    const char *end = command_line + length;
    const char *program = base_name(command_line);

    if (!is_interpreter(program)) {
        return program;
    }
    for (const char *at = command_line + strlen(command_line) + 1; at < end; at += strlen(at) + 1) {
        if (*at != '-' && *at != '\0') {
            return base_name(at);
        }
    }
    return program;
}

/* Returns: (owned by @name) (nullable) NULL where the entry asks for certain arguments. */
static const char *
wanted_program(const char *name)
{
    const char *last_word = strrchr(name, ' ');

    return strstr(name, " -") != NULL ? NULL : base_name(last_word != NULL ? last_word + 1 : name);
}

bool
msk_process_may_be_program(const char *name)
{
    return wanted_program(name) != NULL;
}

/* Returns: (transfer full) the command line as "ps -ef" prints it. */
static char *
shown_as(const char *command_line, size_t length)
{
    char *shown = g_malloc(length + 1);

    memcpy(shown, command_line, length);
    shown[length] = '\0';
    for (size_t i = 0; i < length; i++) {
        if (shown[i] == '\0') {
            shown[i] = ' ';
        }
    }
    return shown;
}

/* A daemon that rewrites its command line begins it with its name: "sshd: /usr/sbin/sshd -D". */
static bool
has_title(const char *shown, const char *program)
{
    return g_str_has_prefix(shown, program) && shown[strlen(program)] == ':';
}

MskProcessMatch
msk_process_match(const char *name, const char *command_line, size_t length)
{
    g_autofree char *shown = shown_as(command_line, length);
    const char *wanted = wanted_program(name);
    unsigned match = MSK_MATCH_NONE;

    if (*shown == '\0') {
        return MSK_MATCH_NONE; /* a kernel thread or a zombie */
    }
    if (strstr(shown, name) != NULL) {
        match |= MSK_MATCH_TEXT;
    }
    if (wanted != NULL && (strcmp(program_of(command_line, length), wanted) == 0 ||
                           (match == MSK_MATCH_TEXT && has_title(shown, wanted)))) {
        match |= MSK_MATCH_PROGRAM;
    }
    return (MskProcessMatch) match;
}

/* Returns: its length, 0 when there is none; @buffer ends with a NUL. */
static size_t
read_command_line(pid_t pid, char buffer[MAX_COMMAND_LINE])
{
    char path[32];
    ssize_t length;
    int fd;

    (void) g_snprintf(path, sizeof(path), "/proc/%d/cmdline", pid); /* it fits */
    fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return 0;
    }
    length = read(fd, buffer, MAX_COMMAND_LINE - 1);
    (void) close(fd); /* nothing was written to it */
    buffer[MAX(length, 0)] = '\0';
    return (size_t) MAX(length, 0);
}

/* The kernel's name of a process stays when the process rewrites its command line. */
static bool
has_kernel_name(pid_t pid, const char *program)
{
    g_autofree char *path = g_strdup_printf("/proc/%d/comm", pid);
    g_autofree char *name = NULL;

    return program != NULL && g_file_get_contents(path, &name, NULL, NULL) &&
           strncmp(g_strchomp(name), program, KERNEL_NAME_BYTES) == 0;
}

static void
compare(const char *name, pid_t pid, const char *command_line, size_t length, MskFoundProcess *best)
{
    MskFoundProcess found = {.match = msk_process_match(name, command_line, length)};

    if (found.match == MSK_MATCH_TEXT && has_kernel_name(pid, wanted_program(name))) {
        found.match = MSK_MATCH_BOTH;
    }
    if (found.match == MSK_MATCH_NONE || found.match < best->match ||
        !msk_process_id(pid, &found.process)) {
        return;
    }
    if (found.match > best->match || found.process.start_time < best->process.start_time) {
        *best = found;
    }
}

void
msk_process_find(const char *const *names, size_t n_names, MskFoundProcess *ret)
{
    g_autofree char *command_line = g_malloc(MAX_COMMAND_LINE);
    g_autoptr(GDir) dir = g_dir_open("/proc", 0, NULL);
    const char *entry;
    int64_t pid;

    for (size_t i = 0; i < n_names; i++) {
        ret[i] = (MskFoundProcess){.match = MSK_MATCH_NONE};
    }
    while (dir != NULL && (entry = g_dir_read_name(dir)) != NULL) {
        if (!msk_parse_int64(entry, 1, G_MAXINT32, &pid) || pid == getpid()) {
            continue;
        }
        size_t length = read_command_line((pid_t) pid, command_line);

        for (size_t i = 0; length > 0 && i < n_names; i++) {
            compare(names[i], (pid_t) pid, command_line, length, &ret[i]);
        }
    }
}
