/* SPDX-License-Identifier: Apache-2.0 */
#include "monitor/storage/heartbeat_main.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sysexits.h>

#include "base/error.h"
#include "base/task.h"
#include "monitor/storage/probe_main.h"

#define MAX_INPUT_BYTES 65536u

typedef struct {
    const json_t *input;
    MskHeartbeatOrder order;
    MskHeartbeatReport report;
    MskRados *rados;   /* (nullable) */
    size_t way;        /* the list of monitors that has worked */
    size_t n_failures; /* in a row */
    bool has_wrong_settings;
} Writer;

static const char *
text_of(const Writer *self, const char *key)
{
    return json_string_value(json_object_get(self->input, key));
}

/* Returns: false if the monitor is gone. */
static bool
take_orders(Writer *self)
{
    ssize_t n = 0;

    do {
        n = recv(STDIN_FILENO, &self->order, sizeof self->order, MSG_DONTWAIT);
    } while (n > 0);
    return n < 0 && errno == EAGAIN;
}

static size_t
count_ways(const Writer *self)
{
    return MAX(json_array_size(json_object_get(self->input, "monitors")), 1u);
}

/* An outdated list of monitors costs 5 s, so the one that has worked has every second turn. */
static size_t
choose_way(const Writer *self)
{
    if (self->report.counter == 0) {
        return self->n_failures;
    }
    return self->n_failures % 2 == 1 ? self->way : self->n_failures / 2 % count_ways(self);
}

static bool
connect_to_pool(Writer *self, size_t way, GError **error)
{
    const char *space = text_of(self, "namespace");
    g_autofree char *pool = g_strjoin("/", text_of(self, "path"), space, NULL);

    self->rados = msk_probe_connect(self->input, way, error);
    if (self->rados == NULL) {
        return false;
    }
    g_autofree char *fsid = msk_rados_fsid(self->rados);
    int code = msk_rados_open_pool(self->rados, text_of(self, "path"), space);

    if (code != 0) {
        g_set_error_literal(error, MSK_ERROR,
                            code == ENOENT ? MSK_ERROR_INVALID : MSK_ERROR_UNAVAILABLE,
                            code == ENOENT ? "Ceph has no such pool" : g_strerror(code));
        return false;
    }
    if (!msk_heartbeat_report_locate(&self->report, fsid, pool, text_of(self, "object"))) {
        g_set_error_literal(error, MSK_ERROR, MSK_ERROR_INVALID,
                            "its name has a blank, is not ASCII, or is too long");
        return false;
    }
    return true;
}

static bool
overwrite(Writer *self, GError **error)
{
    /* The time since the boot rises across restarts of the monitor, without a file. */
    MskHeartbeat beat = {.counter = msk_now_us() / 1000, .uplink = self->order.uplink};

    (void) g_strlcpy(beat.boot, text_of(self, "boot"), sizeof beat.boot); /* as in the check-in */
    g_autofree char *content = msk_heartbeat_format(&beat);
    int code = msk_rados_overwrite(self->rados, self->report.object, content, MSK_HEARTBEAT_BYTES);
    bool is_refused = code == EPERM || code == EACCES;

    if (code != 0) {
        g_set_error_literal(
            error, MSK_ERROR, is_refused ? MSK_ERROR_INVALID : MSK_ERROR_UNAVAILABLE,
            is_refused                         ? "the monitor's Ceph user may not write there"
            : code == ETIMEDOUT                ? "it does not answer"
            : code == ESHUTDOWN                ? MSK_STORAGE_BLOCKLISTED
            : code == ENOSPC || code == EDQUOT ? "it is full, so the object cannot be created"
                                               : g_strerror(code));
        return false;
    }
    self->report.counter = beat.counter;
    return true;
}

/* After a cut, a connection that is kept needs up to a minute to work again. The heartbeat would
 * then stand still while the guests write, so each failure is followed by a new connection. */
static void
beat_once(Writer *self)
{
    g_autoptr(GError) error = NULL;
    size_t way = self->rados != NULL || self->n_failures == 0 ? self->way : choose_way(self);

    self->report.works =
        (self->rados != NULL || connect_to_pool(self, way, &error)) && overwrite(self, &error);
    if (self->report.works) {
        self->way = way;
        self->n_failures = 0;
        msk_heartbeat_set_cause(self->report.cause, "");
        return;
    }
    g_autofree char *cause = g_strdup_printf("pool %s: %s", text_of(self, "path"), error->message);
    bool is_doubtful = self->report.counter == 0 || error->code == MSK_ERROR_INVALID;

    msk_heartbeat_set_cause(self->report.cause, cause);
    self->has_wrong_settings = ++self->n_failures >= count_ways(self) && is_doubtful;
    g_clear_pointer(&self->rados, msk_rados_free);
}

/* Returns: false if the monitor is gone. */
static bool
sleep_until(int64_t until_us)
{
    struct pollfd monitor = {.fd = STDIN_FILENO};

    return poll(&monitor, 1, (int) (MAX(until_us - msk_now_us(), 0) / 1000)) <= 0;
}

int
msk_heartbeat_main(void)
{
    (void) prctl(PR_SET_NAME, "storage-beat"); /* only for ps */
    (void) prctl(PR_SET_PDEATHSIG, SIGKILL);   /* or the closed socket ends it */
    g_autofree char *text = g_malloc0(MAX_INPUT_BYTES);
    json_auto_t *input =
        recv(STDIN_FILENO, text, MAX_INPUT_BYTES - 1, 0) > 0 ? json_loads(text, 0, NULL) : NULL;
    Writer self = {.input = input, .report = {.is_enabled = true}};
    bool goes_on = text_of(&self, "path") != NULL && text_of(&self, "boot") != NULL;

    while (goes_on && take_orders(&self)) {
        int64_t began_us = msk_now_us();

        if (began_us <= self.order.until_us) {
            beat_once(&self);
        } else {
            self.report.works = false;
            msk_heartbeat_set_cause(self.report.cause, "libvirt has not answered for a minute");
        }
        goes_on =
            send(STDIN_FILENO, &self.report, sizeof self.report, MSG_NOSIGNAL | MSG_DONTWAIT) > 0 ||
            errno == EAGAIN;
        goes_on = goes_on && !self.has_wrong_settings &&
                  sleep_until(began_us + MSK_HEARTBEAT_INTERVAL_S * G_TIME_SPAN_SECOND);
    }
    msk_rados_free(self.rados);
    return EX_IOERR;
}
