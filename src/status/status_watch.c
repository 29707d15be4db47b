/* SPDX-License-Identifier: Apache-2.0 */

/*
 * masakari-status watch: notifications and evacuations as they happen.
 *
 * On a terminal the screen is redrawn at each poll; elsewhere each change is printed as a line.
 * Ctrl-C ends it, also while it waits.
 */

#include "base/error.h"
#include "base/log.h"
#include "status/status_commands.h"
#include "status/timeline.h"
#include "store/records/event_rows.h"
#include "store/tables/notification_rows.h"
#include "store/tables/page.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/signalfd.h>
#include <unistd.h>

#define MIN_INTERVAL_S 0.2
#define MAX_INTERVAL_S 3600.0
#define MAX_ACTIVE     200 /* notifications, on a terminal */
#define N_NEWEST       20  /* that are polled, whatever their status */
#define MAX_LINE       400 /* characters of a change */
#define BAR_WIDTH      24

typedef struct {
    MskStore *store;
    GHashTable *timelines; /* uuid to MskTimeline, from the last poll */
    GPtrArray *order;      /* uuids: unfinished ones first, then the newest */
    GHashTable *seen;      /* uuids of all notifications seen in any poll */
    char *failure;         /* (nullable) why the last poll failed */
    int64_t newest_id;     /* of the notifications of the last poll */
    int64_t event_id;      /* of the last event that was read */
    bool has_polled;
    bool on_terminal;
    bool has_colours;
} Watch;

/* ---- polling ----------------------------------------------------------------------------- */

static void
free_timeline(void *data)
{
    msk_timeline_free(data);
}

/* A notification that has ended and not changed since is not read again. */
static bool
is_known(const Watch *self, const MskNotification *notification)
{
    const MskTimeline *timeline = g_hash_table_lookup(self->timelines, notification->uuid);

    return timeline != NULL && msk_timeline_is_over(timeline) &&
           timeline->notification->status == notification->status &&
           timeline->notification->meta.updated_at_us == notification->meta.updated_at_us;
}

static bool
read_timelines(Watch *self, const GPtrArray *found, GHashTable *now, GPtrArray *order,
               GError **error)
{
    for (unsigned i = 0; i < found->len; i++) {
        const MskNotification *one = g_ptr_array_index(found, i);
        MskTimeline *timeline = NULL;

        if (g_hash_table_contains(now, one->uuid)) {
            continue;
        }
        if (is_known(self, one)) {
            g_autofree char *key = NULL;

            (void) g_hash_table_steal_extended(self->timelines, one->uuid, (void **) &key,
                                               (void **) &timeline); /* it is there */
        } else {
            timeline = msk_timeline_read(self->store, msk_notification_copy(one), error);
        }
        if (timeline == NULL) {
            return false;
        }
        (void) g_hash_table_insert(now, g_strdup(one->uuid), timeline); /* a new one, see above */
        g_ptr_array_add(order, g_strdup(one->uuid));
    }
    return true;
}

/* Adds those that were unfinished at the last poll, so that their end is printed. */
static bool
add_ended(const Watch *self, GPtrArray *found, GError **error)
{
    for (unsigned i = 0; i < self->order->len; i++) {
        const char *uuid = g_ptr_array_index(self->order, i);
        const MskTimeline *timeline = g_hash_table_lookup(self->timelines, uuid);
        MskNotification *one = NULL;

        if (timeline == NULL || msk_timeline_is_over(timeline)) {
            continue;
        }
        if (msk_store_notification_get(self->store, uuid, &one, error) == MSK_STORE_FAILED) {
            return false;
        }
        if (one != NULL) {
            g_ptr_array_add(found, one);
        }
    }
    return true;
}

static void
free_notification(void *data)
{
    msk_notification_free(data);
}

static const MskSort newest_first[] = {{"id", true}};

/* Line output omits nothing, however many notifications began and ended since the last poll. */
static bool
add_newest(const Watch *self, GPtrArray *found, GError **error)
{
    MskPage page = {.sorts = newest_first, .n_sorts = 1, .limit = N_NEWEST};

    do {
        GPtrArray *more = NULL;
        MskStoreResult result = msk_store_notification_list(self->store, NULL, &page, &more, error);

        if (result != MSK_STORE_DONE) {
            return result != MSK_STORE_FAILED; /* else the marker was purged meanwhile */
        }
        page.marker =
            more->len == N_NEWEST
                ? ((const MskNotification *) g_ptr_array_index(more, N_NEWEST - 1))->meta.id
                : 0;
        g_ptr_array_extend_and_steal(found, more);
    } while (self->has_polled && !self->on_terminal && page.marker > self->newest_id);
    return true;
}

/* Returns: (transfer full) (nullable) the current timelines, by uuid. */
static GHashTable *
poll_timelines(Watch *self, GPtrArray *order, GError **error)
{
    const MskNotificationFilter active = {.statuses = MSK_STATUS_BIT(MSK_NOTIFICATION_NEW) |
                                                      MSK_STATUS_BIT(MSK_NOTIFICATION_RUNNING) |
                                                      MSK_STATUS_BIT(MSK_NOTIFICATION_ERROR)};
    const MskPage first = {
        .sorts = newest_first, .n_sorts = 1, .limit = self->on_terminal ? MAX_ACTIVE : -1};
    g_autoptr(GHashTable) now =
        g_hash_table_new_full(g_str_hash, g_str_equal, g_free, free_timeline);
    g_autoptr(GPtrArray) running = NULL;
    g_autoptr(GPtrArray) newest = g_ptr_array_new_with_free_func(free_notification);
    g_autoptr(GPtrArray) ended = g_ptr_array_new_with_free_func(free_notification);

    if (msk_store_notification_list(self->store, &active, &first, &running, error) !=
            MSK_STORE_DONE ||
        !add_newest(self, newest, error) || !add_ended(self, ended, error) ||
        !read_timelines(self, running, now, order, error) ||
        !read_timelines(self, ended, now, order, error) ||
        !read_timelines(self, newest, now, order, error)) {
        return NULL;
    }
    if (newest->len > 0) {
        self->newest_id = ((const MskNotification *) g_ptr_array_index(newest, 0))->meta.id;
    }
    return g_steal_pointer(&now);
}

/* ---- changes, line by line --------------------------------------------------------------- */

/* @uuid: (nullable) of a notification. @time_us: when it happened. */
static void
print_line(const char *uuid, int64_t time_us, const char *text)
{
    g_autofree char *time = msk_moment_text(time_us, "%Y-%m-%dT%H:%M:%S%:z");
    bool is_long = g_utf8_strlen(text, -1) > MAX_LINE;
    g_autofree char *cut = is_long ? g_utf8_substring(text, 0, MAX_LINE - 3) : NULL;

    (void) printf("%s %s %s%s\n", time, uuid != NULL ? uuid : "-", is_long ? cut : text,
                  is_long ? "..." : "");
}

static void G_GNUC_PRINTF(3, 4)
    print_change(const MskTimeline *timeline, int64_t time_us, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    g_autofree char *text = g_strdup_vprintf(format, args);

    va_end(args);
    print_line(timeline != NULL ? timeline->notification->uuid : NULL, time_us, text);
}

static unsigned
count_messages(const MskTimeline *timeline)
{
    unsigned n = 0;

    for (unsigned i = 0; timeline != NULL && i < timeline->tries->len; i++) {
        n += ((const MskTry *) g_ptr_array_index(timeline->tries, i))->messages->len;
    }
    return n;
}

static void
print_new_messages(const MskTimeline *before, const MskTimeline *now)
{
    unsigned n_known = count_messages(before);

    for (unsigned i = 0, n = 0; i < now->tries->len; i++) {
        const GPtrArray *messages = ((const MskTry *) g_ptr_array_index(now->tries, i))->messages;

        for (unsigned j = 0; j < messages->len; j++) {
            if (n++ >= n_known) {
                const MskSpan *message = g_ptr_array_index(messages, j);

                print_change(now, message->start_us, "%s", message->name);
            }
        }
    }
}

/* The set of ended moves, keyed by try and instance: "0 uuid". */
static GHashTable *
list_ended_moves(const MskTimeline *timeline)
{
    GHashTable *ended = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);

    for (unsigned i = 0; timeline != NULL && i < timeline->tries->len; i++) {
        const GPtrArray *servers =
            ((const MskTry *) g_ptr_array_index(timeline->tries, i))->servers;

        for (unsigned j = 0; j < servers->len; j++) {
            MskSpan *server = g_ptr_array_index(servers, j);

            if (server->end_us != 0) {
                (void) g_hash_table_insert(ended, g_strdup_printf("%u %s", i, server->uuid),
                                           server); /* once each */
            }
        }
    }
    return ended;
}

static void
print_ended_moves(const MskTimeline *before, const MskTimeline *now)
{
    g_autoptr(GHashTable) known = list_ended_moves(before);
    g_autoptr(GHashTable) ended = list_ended_moves(now);
    GHashTableIter iter;
    void *key = NULL;
    void *value = NULL;

    g_hash_table_iter_init(&iter, ended);
    while (g_hash_table_iter_next(&iter, &key, &value)) {
        const MskSpan *server = value;

        if (g_hash_table_contains(known, key)) {
            continue;
        }
        if (server->state == MSK_SPAN_DONE) {
            g_autofree char *took = msk_duration_text(server->end_us - server->start_us);

            print_change(now, server->end_us, "instance %s is back on host %s after %s",
                         server->name, server->to != NULL ? server->to : "?", took);
        } else {
            print_change(now, server->end_us, "instance %s %s: %s", server->name,
                         server->state == MSK_SPAN_FAILED ? "was not moved" : "was left alone",
                         server->note != NULL ? server->note : "no reason given");
        }
    }
}

/* @before: (nullable) */
static void
print_timeline_changes(const MskTimeline *before, const MskTimeline *now)
{
    const char *status = msk_notification_status_name(now->notification->status);

    if (before == NULL) {
        print_change(now, now->reported_us, "%s (%s)", now->title, now->reported);
    }
    print_new_messages(before, now);
    print_ended_moves(before, now);
    if (before == NULL || before->notification->status != now->notification->status) {
        print_change(now, MAX(now->notification->meta.updated_at_us, now->reported_us), "%s%s%s",
                     status, now->message != NULL ? ": " : "",
                     now->message != NULL ? now->message : "");
    }
}

/* Skips notifications that had ended before the watch began, and those that were not read again. */
static void
print_changes(Watch *self, GHashTable *now, const GPtrArray *order)
{
    for (unsigned i = order->len; i > 0; i--) {
        const char *uuid = g_ptr_array_index(order, i - 1);
        const MskTimeline *timeline = g_hash_table_lookup(now, uuid);
        const MskTimeline *before = g_hash_table_lookup(self->timelines, uuid);
        bool is_new = g_hash_table_add(self->seen, g_strdup(uuid));

        if (before != NULL || (is_new && (self->has_polled || !msk_timeline_is_over(timeline)))) {
            print_timeline_changes(before, timeline);
        }
    }
}

/* The states of hosts and the commands of operators; the other events are in the timelines. */
static void
print_events(Watch *self)
{
    g_autoptr(GPtrArray) events = NULL;

    if (msk_store_events_after(self->store, &self->event_id, &events, NULL) != MSK_STORE_DONE) {
        return; /* the next poll tries again */
    }
    for (unsigned i = 0; i < events->len; i++) {
        const MskEvent *event = g_ptr_array_index(events, i);

        if (event->kind <= MSK_EVENT_COMMAND) {
            g_autofree char *text = msk_event_text(event);
            g_autofree char *line = msk_printable(text);

            print_line(event->notification_uuid, event->at_us, line);
        }
    }
}

/* ---- the picture on a terminal ----------------------------------------------------------- */

typedef struct {
    const Watch *watch;
    int columns;
    int rows; /* left */
} Screen;

enum { PLAIN = 0, BOLD = 1, RED = 31, GREEN = 32, YELLOW = 33, BLUE = 34 };

/* One line, cut at the edge. */
static void G_GNUC_PRINTF(3, 4) draw(Screen *self, int colour, const char *format, ...)
{
    va_list args;

    if (self->rows <= 0) {
        return;
    }
    va_start(args, format);
    g_autofree char *text = g_strdup_vprintf(format, args);

    va_end(args);
    if (g_utf8_strlen(text, -1) > self->columns) {
        *g_utf8_offset_to_pointer(text, self->columns) = '\0';
    }
    if (self->watch->has_colours && colour != PLAIN) {
        (void) printf("\033[%dm%s\033[0m\033[K\n", colour, text);
    } else {
        (void) printf("%s\033[K\n", text);
    }
    self->rows--;
}

static void
draw_progress(Screen *self, const MskTimeline *timeline)
{
    const MskTry *last = g_ptr_array_index(timeline->tries, timeline->tries->len - 1);
    bool has_servers = last->servers->len > 0;
    double done =
        has_servers ? (double) (timeline->n_back + timeline->n_failed) / MAX(timeline->n_servers, 1)
                    : last->progress;
    int filled = (int) (CLAMP(done, 0.0, 1.0) * BAR_WIDTH);
    g_autofree char *full = g_strnfill((gsize) filled, '#');
    g_autofree char *empty = g_strnfill((gsize) (BAR_WIDTH - filled), '.');

    if (has_servers) {
        draw(self, PLAIN, "  [%s%s] %u of %u instances back%s", full, empty, timeline->n_back,
             timeline->n_servers, timeline->n_failed > 0 ? ", some failed" : "");
    } else {
        draw(self, PLAIN, "  [%s%s]", full, empty);
    }
    if (last->messages->len > 0) {
        const MskSpan *message = g_ptr_array_index(last->messages, last->messages->len - 1);

        draw(self, message->state == MSK_SPAN_WAITING ? YELLOW : PLAIN, "  %s", message->name);
    }
    for (unsigned i = 0; i < last->servers->len; i++) {
        const MskSpan *server = g_ptr_array_index(last->servers, i);

        if (server->state == MSK_SPAN_RUNNING) {
            g_autofree char *since = msk_duration_text(g_get_real_time() - server->start_us);

            draw(self, BLUE, "    %s: evacuating for %s", server->name, since);
        } else if (server->state == MSK_SPAN_FAILED) {
            draw(self, RED, "    %s: %s", server->name, server->note != NULL ? server->note : "");
        }
    }
}

static void
draw_timeline(Screen *self, const MskTimeline *timeline)
{
    static const int colours[MSK_N_NOTIFICATION_STATUSES] = {
        [MSK_NOTIFICATION_NEW] = YELLOW,    [MSK_NOTIFICATION_RUNNING] = BLUE,
        [MSK_NOTIFICATION_ERROR] = RED,     [MSK_NOTIFICATION_FAILED] = RED,
        [MSK_NOTIFICATION_IGNORED] = PLAIN, [MSK_NOTIFICATION_FINISHED] = GREEN,
    };
    MskNotificationStatus status = timeline->notification->status;
    g_autofree char *time = msk_moment_text(timeline->reported_us, "%H:%M:%S");
    g_autofree char *took =
        msk_duration_text((msk_timeline_is_over(timeline) ? timeline->end_us : g_get_real_time()) -
                          timeline->reported_us);

    draw(self, timeline->is_left_alone ? PLAIN : colours[status], "%s  %-8s %8s  %s%s%s", time,
         msk_notification_status_name(status), took, timeline->title,
         timeline->message != NULL ? ": " : "", timeline->message != NULL ? timeline->message : "");
    if (!msk_timeline_is_over(timeline) && timeline->tries->len > 0) {
        draw_progress(self, timeline);
    }
}

static void
draw_all(const Watch *self)
{
    struct winsize size = {.ws_col = 80, .ws_row = 24};
    g_autofree char *time = msk_moment_text(g_get_real_time(), "%H:%M:%S %Z");

    (void) ioctl(STDOUT_FILENO, TIOCGWINSZ, &size); /* else it is as above */
    Screen screen = {self, MAX(size.ws_col, 20), MAX(size.ws_row, 4) - 1};

    (void) fputs("\033[H", stdout); /* flushed and checked by the caller */
    draw(&screen, BOLD, "Failures and recoveries at %s. Press Ctrl-C to quit.", time);
    if (self->failure != NULL) {
        draw(&screen, RED, "%s", self->failure);
    } else if (self->order->len == 0) {
        draw(&screen, PLAIN, "No failure was reported yet.");
    }
    for (unsigned i = 0; i < self->order->len; i++) {
        const MskTimeline *timeline =
            g_hash_table_lookup(self->timelines, g_ptr_array_index(self->order, i));

        if (timeline != NULL) { /* else the last poll failed midway */
            draw_timeline(&screen, timeline);
        }
    }
    (void) fputs("\033[J", stdout);
}

/* ---- the command ------------------------------------------------------------------------- */

static void
poll_and_print(Watch *self)
{
    g_autoptr(GError) error = NULL;
    g_autoptr(GPtrArray) order = g_ptr_array_new_with_free_func(g_free);
    GHashTable *now = poll_timelines(self, order, &error);

    if (now == NULL) {
        if (!self->on_terminal && self->failure == NULL) {
            print_change(NULL, g_get_real_time(), "%s", error->message);
        }
        g_free(self->failure);
        self->failure = g_strdup(error->message);
    } else {
        if (!self->on_terminal) {
            print_changes(self, now, order);
            print_events(self);
        }
        g_clear_pointer(&self->failure, g_free);
        g_hash_table_unref(self->timelines);
        g_ptr_array_unref(self->order);
        self->timelines = now;
        self->order = g_steal_pointer(&order);
        self->has_polled = true;
    }
    if (self->on_terminal) {
        draw_all(self);
    }
}

/* From now on Ctrl-C is read from a descriptor, so that nothing is left half drawn. */
static int
catch_signals(void)
{
    sigset_t signals;

    (void) sigemptyset(&signals); /* these do not fail with signals that exist */
    (void) sigaddset(&signals, SIGINT);
    (void) sigaddset(&signals, SIGTERM);
    (void) pthread_sigmask(SIG_BLOCK, &signals, NULL);
    return signalfd(-1, &signals, SFD_CLOEXEC);
}

static bool
watch(Watch *self, int signals, double interval_s, GError **error)
{
    struct pollfd interrupted = {.fd = signals, .events = POLLIN};

    (void) fputs(self->on_terminal ? "\033[2J\033[?25l" : "", stdout); /* checked below */
    do {
        poll_and_print(self);
        if (fflush(stdout) != 0) {
            if (errno == EPIPE) {
                return true; /* the reader has closed the pipe */
            }
            g_set_error(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE,
                        "cannot write to standard output: %s", g_strerror(errno));
            return false;
        }
    } while (poll(&interrupted, 1, (int) (interval_s * 1000)) == 0);
    (void) fputs(self->on_terminal ? "\033[?25h" : "", stdout);
    (void) fflush(stdout); /* it ends anyway */
    return true;
}

bool
msk_status_watch(MskCommandCall *call, GError **error)
{
    char *end = NULL;
    double interval_s = g_ascii_strtod(msk_command_option(call, "--interval", "2"), &end);

    if (*end != '\0' || !(interval_s >= MIN_INTERVAL_S && interval_s <= MAX_INTERVAL_S)) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "watch: --interval has to be from %.1f to %.0f seconds", MIN_INTERVAL_S,
                    MAX_INTERVAL_S);
        return false;
    }
    int signals = catch_signals(); /* before any thread */
    MskStore *store = msk_command_store(call, error);
    bool ok = false;

    if (store != NULL) {
        Watch self = {
            .store = store,
            .timelines = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, free_timeline),
            .order = g_ptr_array_new_with_free_func(g_free),
            .seen = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL),
            .event_id = -1,
            .on_terminal = isatty(STDOUT_FILENO) == 1,
            .has_colours = g_getenv("NO_COLOR") == NULL,
        };

        msk_log_set_level(MSK_LOG_CRITICAL); /* what fails is shown */
        ok = watch(&self, signals, interval_s, error);
        g_hash_table_unref(self.timelines);
        g_ptr_array_unref(self.order);
        g_hash_table_unref(self.seen);
        g_free(self.failure);
    }
    close(signals);
    return ok;
}
