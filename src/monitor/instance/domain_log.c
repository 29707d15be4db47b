/* SPDX-License-Identifier: Apache-2.0 */
#include "monitor/instance/domain_log.h"

#include "base/datetime.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>

#define TAIL_BYTES 65536
#define START_MARK ": starting up "
#define STOP_MARK  ": shutting down, reason="

/* "2026-11-23 06:59:33.128+0000" */
#define TIME_LENGTH 28

static const struct {
    const char *word;
    MskShutoffReason reason;
} words[] = {
    {"shutdown", MSK_SHUTOFF_SHUTDOWN},
    {"destroyed", MSK_SHUTOFF_DESTROYED},
    {"crashed", MSK_SHUTOFF_CRASHED},
    {"migrated", MSK_SHUTOFF_MIGRATED},
    {"saved", MSK_SHUTOFF_SAVED},
    {"failed", MSK_SHUTOFF_FAILED},
    {"from snapshot", MSK_SHUTOFF_FROM_SNAPSHOT},
    {"daemon", MSK_SHUTOFF_DAEMON},
};

/* Returns: the reason that holds after @line, when @before held until then. */
static MskShutoffReason
parse_line(const char *line, size_t length, MskShutoffReason before)
{
    g_autofree char *copy = g_strndup(line, MIN(length, 200));
    g_autofree char *time = g_strndup(copy, TIME_LENGTH);
    int64_t time_us;

    if (strlen(copy) < TIME_LENGTH || !msk_datetime_parse(time, &time_us)) {
        return before;
    }
    const char *said = copy + TIME_LENGTH;

    if (!g_str_has_prefix(said, STOP_MARK)) {
        return g_str_has_prefix(said, START_MARK) ? MSK_SHUTOFF_UNKNOWN : before;
    }
    for (size_t i = 0; i < G_N_ELEMENTS(words); i++) {
        if (g_str_equal(said + strlen(STOP_MARK), words[i].word)) {
            return words[i].reason;
        }
    }
    return before;
}

MskShutoffReason
msk_domain_log_parse(const char *text, size_t length)
{
    const char *end = text + length;
    MskShutoffReason last = MSK_SHUTOFF_UNKNOWN;

    for (const char *line = text; line < end;) {
        const char *newline = memchr(line, '\n', (size_t) (end - line));
        size_t size = (size_t) ((newline != NULL ? newline : end) - line);

        last = parse_line(line, size, last);
        line += size + 1;
    }
    return last;
}

static ssize_t
read_tail(int fd, char *buffer)
{
    struct stat status;
    off_t offset;

    if (fstat(fd, &status) < 0 || !S_ISREG(status.st_mode)) {
        return -1;
    }
    offset = status.st_size > TAIL_BYTES ? status.st_size - TAIL_BYTES : 0;
    return TEMP_FAILURE_RETRY(pread(fd, buffer, TAIL_BYTES, offset));
}

MskShutoffReason
msk_domain_log_read(const char *dir, const char *name)
{
    g_autofree char *file = g_strconcat(name, ".log", NULL);
    g_autofree char *path = g_build_filename(dir, file, NULL);
    g_autofree char *buffer = NULL;
    ssize_t length;
    int fd;

    if (strchr(name, '/') != NULL) {
        return MSK_SHUTOFF_UNKNOWN;
    }
    fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) {
        return MSK_SHUTOFF_UNKNOWN;
    }
    buffer = g_malloc(TAIL_BYTES);
    length = read_tail(fd, buffer);
    (void) close(fd); /* nothing was written to it */
    return length > 0 ? msk_domain_log_parse(buffer, (size_t) length) : MSK_SHUTOFF_UNKNOWN;
}
