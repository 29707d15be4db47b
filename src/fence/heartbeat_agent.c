/* SPDX-License-Identifier: Apache-2.0 */
#include "fence/heartbeat_agent.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "fence/heartbeat_read.h"

#define PAUSE_US 2000
#define CAP      "osd 'allow r object_prefix " MSK_HEARTBEAT_PREFIX "'"

typedef struct {
    MskRadosRead *read; /* (nullable) NULL once it is answered */
    int64_t began_mono_us;
    char bytes[MSK_HEARTBEAT_BYTES + 1]; /* the last one tells an oversized object */
} Read;

static void
give_up(const char *text)
{
    _exit(write(STDERR_FILENO, text, strlen(text)) < 0 ? 2 : 1);
}

static void
on_connecting_too_long(G_GNUC_UNUSED int number)
{
    give_up("Failed: no Ceph monitor has answered in time\n");
}

/* The OSDs give no answer at all to a user without any cap for them, such as the blocklist's. */
static void
on_reading_too_long(G_GNUC_UNUSED int number)
{
    give_up("Failed: the pool has not answered in time, or the reader's key lacks the cap " CAP
            "\n");
}

static void
at_the_limit(void (*handler)(int number))
{
    const struct sigaction action = {.sa_handler = handler};

    (void) sigaction(SIGALRM, &action, NULL); /* the number is valid */
}

static void
answer(size_t index, const MskHeartbeatReading *reading)
{
    g_autofree char *line = msk_heartbeat_answer_line(index, reading);

    g_print("%s", line);
    (void) fflush(stdout); /* the caller sees a missing answer */
}

/* @cause: (transfer full) */
static MskHeartbeatReading
unread(MskHeartbeatResult result, char *cause)
{
    MskHeartbeatReading reading = {.result = result};

    msk_heartbeat_set_cause(reading.cause, cause);
    g_free(cause);
    return reading;
}

static MskHeartbeatReading
failure(const MskHeartbeatReport *wanted, int code)
{
    return unread(
        MSK_HEARTBEAT_FAILED,
        code == EPERM || code == EACCES
            ? g_strdup_printf("the reader's key may not read pool %s; give it the cap " CAP,
                              wanted->pool)
            : g_strdup_printf("pool %s cannot be read: %s", wanted->pool, g_strerror(code)));
}

static void
begin(MskRados *rados, const char *fsid, const MskHeartbeatReport *wanted, size_t index, Read *ret)
{
    MskHeartbeatReading reading;

    if (!wanted->is_enabled) {
        reading = unread(MSK_HEARTBEAT_FAILED, g_strdup("no valid object is named"));
    } else if (fsid == NULL || g_ascii_strcasecmp(fsid, wanted->fsid) != 0) {
        reading = unread(MSK_HEARTBEAT_FAILED,
                         g_strdup_printf("it is written to Ceph cluster %s, but the reader's conf "
                                         "leads to cluster %s",
                                         wanted->fsid, fsid != NULL ? fsid : "unknown"));
    } else {
        ret->began_mono_us = g_get_monotonic_time();
        int code = msk_rados_read_begin(rados, wanted->pool, wanted->object, ret->bytes,
                                        sizeof ret->bytes, &ret->read);

        if (code == 0) {
            return;
        }
        reading = failure(wanted, code);
    }
    answer(index, &reading);
}

/* Returns: whether it is still under way. */
static bool
poll_read(const MskRados *rados, const MskHeartbeatReport *wanted, size_t index, Read *self)
{
    size_t length = 0;
    int code = self->read != NULL ? msk_rados_read_poll(rados, self->read, &length) : 0;

    if (self->read == NULL || code == EINPROGRESS) {
        return self->read != NULL;
    }
    MskHeartbeatReading reading =
        code == 0        ? msk_heartbeat_reading_of(self->bytes, length)
        : code == ENOENT ? unread(MSK_HEARTBEAT_MISSING, g_strdup("the object does not exist"))
                         : failure(wanted, code);

    reading.took_us = g_get_monotonic_time() - self->began_mono_us;
    self->read = NULL;
    answer(index, &reading);
    return false;
}

/* Any call of librados can hang, so a signal keeps the limit, and nothing is shut down. */
void
msk_heartbeat_agent_run(const MskRadosAccess *access, const GArray *wanted)
{
    GError *error = NULL;

    at_the_limit(on_connecting_too_long);
    (void) alarm(MSK_HEARTBEAT_READ_LIMIT_MS / 1000);
    MskRados *rados = msk_rados_connect(access, &error);

    if (rados == NULL) {
        g_printerr("Failed: %s\n", error->message);
        _exit(1);
    }
    at_the_limit(on_reading_too_long);
    const char *fsid = msk_rados_fsid(rados);
    Read *reads = g_new0(Read, wanted->len);

    for (unsigned i = 0; i < wanted->len; i++) {
        begin(rados, fsid, &g_array_index(wanted, MskHeartbeatReport, i), i, &reads[i]);
    }
    for (bool is_waiting = true; is_waiting;) {
        g_usleep(PAUSE_US);
        is_waiting = false;
        for (unsigned i = 0; i < wanted->len; i++) {
            is_waiting =
                poll_read(rados, &g_array_index(wanted, MskHeartbeatReport, i), i, &reads[i]) ||
                is_waiting;
        }
    }
    _exit(0);
}
