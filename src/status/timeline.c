/* SPDX-License-Identifier: Apache-2.0 */
#include "status/timeline.h"

#include <jansson.h>
#include <string.h>

#include "engine/core/triage.h"
#include "status/host_advice.h"
#include "store/records/event_rows.h"
#include "store/records/host_states.h"
#include "store/tables/progress_rows.h"
#include "store/tables/vmove_rows.h"

#define EVACUATE_TASK "EvacuateInstancesTask"
#define MAX_CAUSE     300 /* characters of a message in a remedy */

static void
free_span(void *data)
{
    MskSpan *self = data;

    g_free(self->name);
    g_free(self->uuid);
    g_free(self->from);
    g_free(self->to);
    g_free(self->note);
    g_free(self);
}

static void
free_try(void *data)
{
    MskTry *self = data;

    g_ptr_array_unref(self->steps);
    g_ptr_array_unref(self->servers);
    g_ptr_array_unref(self->messages);
    g_free(self);
}

void
msk_timeline_free(MskTimeline *self)
{
    if (self == NULL) {
        return;
    }
    msk_notification_free(self->notification);
    g_free(self->host);
    g_free(self->segment);
    g_free(self->title);
    g_free(self->reported);
    g_free(self->message);
    g_free(self->remedy);
    g_ptr_array_unref(self->tries);
    g_clear_pointer(&self->events, g_ptr_array_unref);
    g_array_unref(self->back_after_us);
    g_free(self);
}

/* ---- times ------------------------------------------------------------------------------- */

char *
msk_duration_text(int64_t duration_us)
{
    int64_t seconds = MAX(duration_us, 0) / G_USEC_PER_SEC;

    if (duration_us < G_USEC_PER_SEC / 10) {
        return g_strdup("< 0.1 s");
    }
    if (seconds < 3 && duration_us % G_USEC_PER_SEC != 0) {
        return g_strdup_printf("%.1f s", (double) duration_us / G_USEC_PER_SEC);
    }
    if (seconds < 60) {
        return g_strdup_printf("%d s", (int) seconds);
    }
    if (seconds < 3600) {
        return g_strdup_printf("%d min %d s", (int) (seconds / 60), (int) (seconds % 60));
    }
    return g_strdup_printf("%" G_GINT64_FORMAT " h %d min", seconds / 3600,
                           (int) (seconds % 3600 / 60));
}

char *
msk_moment_text(int64_t time_us, const char *format)
{
    g_autoptr(GDateTime) utc = g_date_time_new_from_unix_utc(time_us / G_USEC_PER_SEC);
    g_autoptr(GDateTime) local = utc != NULL ? g_date_time_to_local(utc) : NULL;
    char *text = local != NULL ? g_date_time_format(local, format) : NULL;

    return text != NULL ? text : g_strdup("?");
}

/* ---- what was reported ------------------------------------------------------------------- */

static const char *
text_of(const json_t *payload, const char *key, const char *otherwise)
{
    const char *text = json_string_value(json_object_get(payload, key));

    return text != NULL && *text != '\0' ? text : otherwise;
}

static char *
title_of(const MskTimeline *self, const json_t *payload)
{
    const char *type = self->notification->type;
    bool started = g_str_equal(text_of(payload, "event", ""), "STARTED");

    if (g_strcmp0(type, "COMPUTE_HOST") == 0) {
        return g_strdup_printf(started ? "Host %s is back" : "Host %s failed", self->host);
    }
    if (g_strcmp0(type, "PROCESS") == 0) {
        return g_strdup_printf("Process %s %s on host %s",
                               text_of(payload, "process_name", "(without a name)"),
                               started ? "is back" : "stopped", self->host);
    }
    return g_strdup_printf(
        "Instance %s %s on host %s", text_of(payload, "instance_uuid", "(without a uuid)"),
        g_str_equal(text_of(payload, "event", ""), "LIFECYCLE") ? "stopped" : "has a fault",
        self->host);
}

/* The payload, "event STOPPED, host_status NORMAL", without what the title says. */
static char *
format_payload(json_t *payload)
{
    GString *text = g_string_new(NULL);
    const char *key = NULL;
    json_t *value = NULL;

    json_object_foreach(payload, key, value)
    {
        if (json_is_string(value) && !g_str_equal(key, "instance_uuid") &&
            !g_str_equal(key, "process_name")) {
            g_string_append_printf(text, "%s%s %s", text->len > 0 ? ", " : "", key,
                                   json_string_value(value));
        }
    }
    return g_string_free(text, FALSE);
}

static void
describe_notification(MskTimeline *self)
{
    const char *text = self->notification->payload;
    json_t *payload = json_loads(text != NULL ? text : "", 0, NULL);
    g_autofree char *title = title_of(self, payload);
    g_autofree char *reported = payload != NULL ? format_payload(payload) : g_strdup(text);

    self->title = msk_printable(title);
    self->reported = msk_printable(reported != NULL ? reported : "");
    json_decref(payload);
}

/* ---- the engine's progress --------------------------------------------------------------- */

/* "DisableComputeServiceTask" as "Disable compute service". */
static char *
name_of_task(const char *task)
{
    GString *name = g_string_new(NULL);
    g_autofree char *text = msk_printable(task);
    size_t length = strlen(text);

    if (g_str_has_prefix(text, MSK_PROGRAM_PREFIX)) {
        g_string_append_printf(name, "Program %s", text + strlen(MSK_PROGRAM_PREFIX));
        return g_string_free(name, FALSE);
    }
    length -= g_str_has_suffix(text, "Task") ? strlen("Task") : 0;
    for (size_t i = 0; i < length; i++) {
        bool is_upper = g_ascii_isupper(text[i]);
        bool is_word = is_upper && g_ascii_islower(text[i + 1]); /* and no "HA" */

        if (i > 0 && is_upper && (is_word || g_ascii_islower(text[i - 1]))) {
            g_string_append_c(name, ' ');
        }
        g_string_append_c(name, i > 0 && is_word ? g_ascii_tolower(text[i]) : text[i]);
    }
    return g_string_free(name, FALSE);
}

static MskSpan *
add_span(GPtrArray *spans, char *name, int64_t start_us, MskSpanState state)
{
    MskSpan *span = g_new0(MskSpan, 1);

    span->name = name;
    span->start_us = start_us;
    span->state = state;
    g_ptr_array_add(spans, span);
    return span;
}

/* Returns: (nullable) the event from which a line of progress was made. Python Masakari and earlier
 * releases have stored none. */
static const MskEvent *
find_event(const MskTimeline *self, const MskProgressDetail *detail)
{
    for (unsigned i = 0; i < self->events->len; i++) {
        const MskEvent *event = g_ptr_array_index(self->events, i);

        if (event->at_us == detail->timestamp_us &&
            msk_event_type(event->kind)->task != MSK_EVENT_NO_TASK) {
            return event;
        }
    }
    return NULL;
}

/* Returns: (nullable) the step that an event begins, and that lasts until the next event. */
static MskSpan *
begin_wait(MskTry *try, const MskEvent *event)
{
    if (event->kind == MSK_EVENT_FENCING) {
        return add_span(try->steps, g_strdup("Fence the host"), event->at_us, MSK_SPAN_DONE);
    }
    if (event->kind != MSK_EVENT_GATE_HELD) {
        return NULL;
    }
    MskSpan *span =
        add_span(try->steps, g_strconcat("Held by gate ", msk_event_get(event, "gate"), NULL),
                 event->at_us, MSK_SPAN_WAITING);

    span->note = msk_printable(msk_event_get(event, "reason"));
    return span;
}

static MskSpanState
state_of_task(const MskTaskProgress *task)
{
    return task->state == MSK_PROGRESS_RUNNING   ? MSK_SPAN_RUNNING
           : task->state == MSK_PROGRESS_FAILURE ? MSK_SPAN_FAILED
                                                 : MSK_SPAN_DONE;
}

/* Holds and fencing are steps of their own, although their lines are in the first task. */
static void
add_steps(const MskTimeline *self, MskTry *try, const MskTaskProgress *task, bool is_over)
{
    MskSpan *wait = NULL;
    MskSpan *own = NULL;

    for (unsigned i = 0; i < task->details->len; i++) {
        const MskProgressDetail *detail = g_ptr_array_index(task->details, i);
        const MskEvent *event = find_event(self, detail);
        MskEventKind kind = event != NULL ? event->kind : MSK_N_EVENT_KINDS;
        int64_t at_us = detail->timestamp_us;
        const MskSpan *message =
            add_span(try->messages, msk_printable(detail->message), at_us,
                     kind == MSK_EVENT_GATE_HELD ? MSK_SPAN_WAITING : MSK_SPAN_DONE);

        if (wait != NULL) {
            wait->end_us = at_us;
        }
        if (wait != NULL && wait->state == MSK_SPAN_DONE && kind == MSK_EVENT_GATE_HELD) {
            wait->state = MSK_SPAN_FAILED; /* the fencing has failed */
            wait->note = msk_printable(msk_event_get(event, "reason"));
        }
        wait = event != NULL ? begin_wait(try, event) : NULL;
        if (kind == MSK_EVENT_NOT_RECOVERED) {
            MskSpan *end = add_span(try->steps, g_strdup("Give up"), at_us, MSK_SPAN_FAILED);

            end->end_us = at_us;
            end->note = g_strdup(message->name);
        } else if (wait == NULL && kind != MSK_EVENT_GATE_OPEN) {
            own = own != NULL
                      ? own
                      : add_span(try->steps, name_of_task(task->name), at_us, state_of_task(task));
            own->end_us = at_us;
            own->has_moves = g_str_equal(task->name, EVACUATE_TASK);
            /* Why there was nothing to do. */
            own->note =
                task->details->len == 1 && detail->progress >= 1.0 ? g_strdup(message->name) : NULL;
        }
        try->end_us = MAX(try->end_us, at_us);
        try->start_us = try->start_us != 0 ? MIN(try->start_us, at_us) : at_us;
    }
    if (own != NULL && own->state == MSK_SPAN_RUNNING && !is_over) {
        own->end_us = 0;
    }
}

static int
compare_starts(const void *a, const void *b)
{
    const MskSpan *left = *(MskSpan *const *) a;
    const MskSpan *right = *(MskSpan *const *) b;
    int64_t left_us = left->start_us != 0 ? left->start_us : INT64_MAX;
    int64_t right_us = right->start_us != 0 ? right->start_us : INT64_MAX;

    return left_us < right_us ? -1 : left_us > right_us ? 1 : 0;
}

static MskTry *
add_try(MskTimeline *self, const MskFlowProgress *flow)
{
    MskTry *try = g_new0(MskTry, 1);
    bool is_over = flow == NULL || flow->state != MSK_PROGRESS_RUNNING;

    self->was_reverted = flow != NULL && flow->state == MSK_PROGRESS_REVERTED;
    try->steps = g_ptr_array_new_with_free_func(free_span);
    try->servers = g_ptr_array_new_with_free_func(free_span);
    try->messages = g_ptr_array_new_with_free_func(free_span);
    for (unsigned i = 0; flow != NULL && i < flow->tasks->len; i++) {
        const MskTaskProgress *task = g_ptr_array_index(flow->tasks, i);

        add_steps(self, try, task, is_over);
        try->progress += task->progress / flow->tasks->len;
    }
    g_ptr_array_sort(try->steps, compare_starts);
    g_ptr_array_sort(try->messages, compare_starts);
    if (!is_over) {
        try->end_us = 0;
    }
    g_ptr_array_add(self->tries, try);
    return try;
}

static bool
read_progress(MskTimeline *self, MskStore *store, GError **error)
{
    g_autoptr(GPtrArray) flows = NULL;

    if (msk_store_progress_list(store, self->notification->uuid, &flows, error) ==
        MSK_STORE_FAILED) {
        return false;
    }
    for (unsigned i = 0; i < flows->len; i++) {
        (void) add_try(self, g_ptr_array_index(flows, i));
    }
    return true;
}

/* ---- servers ----------------------------------------------------------------------------- */

static MskSpanState
state_of(const MskVmove *vmove)
{
    static const struct {
        const char *status;
        MskSpanState state;
    } states[] = {
        {"pending", MSK_SPAN_WAITING}, {"ongoing", MSK_SPAN_RUNNING}, {"ignored", MSK_SPAN_IGNORED},
        {"failed", MSK_SPAN_FAILED},   {"succeeded", MSK_SPAN_DONE},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(states); i++) {
        if (g_strcmp0(vmove->status, states[i].status) == 0) {
            return states[i].state;
        }
    }
    return MSK_SPAN_WAITING;
}

/* Evacuations are stored in whole seconds. They begin after the steps before them, such as the
 * fencing, and are shown so. */
static int64_t
find_start(const MskTry *try, int64_t start_us)
{
    int64_t after_us = start_us;

    for (unsigned i = 0; i < try->steps->len && start_us % G_USEC_PER_SEC == 0; i++) {
        const MskSpan *step = g_ptr_array_index(try->steps, i);

        if (step->end_us < start_us + G_USEC_PER_SEC && !step->has_moves) {
            after_us = MAX(after_us, step->end_us);
        }
    }
    return after_us;
}

/* The try in which an evacuation began: the last that had begun by then. */
static MskTry *
try_of(MskTimeline *self, int64_t start_us)
{
    for (unsigned i = self->tries->len; i > 1 && start_us != 0; i--) {
        MskTry *try = g_ptr_array_index(self->tries, i - 1);

        if (try->start_us / G_USEC_PER_SEC <= start_us / G_USEC_PER_SEC) {
            return try;
        }
    }
    if (self->tries->len == 0) {
        return add_try(self, NULL);
    }
    return g_ptr_array_index(self->tries, start_us != 0 ? 0 : self->tries->len - 1);
}

static void
count_back(MskTimeline *self, int64_t back_us)
{
    int64_t after_us = MAX(back_us - self->reported_us, 0);

    self->n_back++;
    g_array_append_val(self->back_after_us, after_us);
}

/* An instance counts once, by the result of its last evacuation. */
static void
count_servers(MskTimeline *self, GHashTable *last)
{
    GHashTableIter iter;
    void *value = NULL;

    g_hash_table_iter_init(&iter, last);
    while (g_hash_table_iter_next(&iter, NULL, &value)) {
        const MskSpan *span = value;

        self->n_servers += span->state != MSK_SPAN_IGNORED ? 1 : 0;
        self->n_failed += span->state == MSK_SPAN_FAILED ? 1 : 0;
        if (span->state == MSK_SPAN_DONE) {
            count_back(self, span->end_us);
        }
    }
}

static bool
read_servers(MskTimeline *self, MskStore *store, GError **error)
{
    static const MskSort oldest_first[] = {{"created_at", false}, {"id", false}};
    const MskPage page = {.sorts = oldest_first, .n_sorts = 2, .limit = -1};
    const MskVmoveFilter filter = {.notification_uuid = self->notification->uuid};
    g_autoptr(GPtrArray) vmoves = NULL;
    g_autoptr(GHashTable) last = g_hash_table_new(g_str_hash, g_str_equal);

    if (msk_store_vmove_list(store, &filter, &page, &vmoves, error) == MSK_STORE_FAILED) {
        return false;
    }
    for (unsigned i = 0; i < vmoves->len; i++) {
        const MskVmove *vmove = g_ptr_array_index(vmoves, i);
        MskTry *try = try_of(self, vmove->start_time_us);
        bool has_name = vmove->instance_name != NULL && *vmove->instance_name != '\0';
        MskSpan *span = add_span(
            try->servers, msk_printable(has_name ? vmove->instance_name : vmove->instance_uuid),
            vmove->start_time_us, state_of(vmove));

        span->uuid = msk_printable(vmove->instance_uuid != NULL ? vmove->instance_uuid : "");
        if (span->start_us != 0) {
            span->start_us = find_start(try, span->start_us);
        }
        span->end_us = vmove->end_time_us != 0 ? MAX(vmove->end_time_us, span->start_us) : 0;
        span->from = msk_printable(vmove->source_host);
        span->to = msk_printable(vmove->dest_host);
        span->note = msk_printable(vmove->message);
        (void) g_hash_table_replace(last, span->uuid, span);
        if (try->end_us != 0) {
            try->end_us = MAX(try->end_us, span->end_us);
        }
    }
    for (unsigned i = 0; i < self->tries->len; i++) {
        MskTry *try = g_ptr_array_index(self->tries, i);

        g_ptr_array_sort(try->servers, compare_starts);
    }
    count_servers(self, last);
    return true;
}

/* ---- the end ----------------------------------------------------------------------------- */

bool
msk_timeline_is_over(const MskTimeline *self)
{
    MskNotificationStatus status = self->notification->status;

    return status == MSK_NOTIFICATION_FINISHED || status == MSK_NOTIFICATION_FAILED ||
           status == MSK_NOTIFICATION_IGNORED;
}

/* Returns: (nullable) the last event of one of two kinds, in the last try. */
static const MskEvent *
find_last_event(const MskTimeline *self, MskEventKind one, MskEventKind other)
{
    const MskTry *last =
        self->tries->len > 0 ? g_ptr_array_index(self->tries, self->tries->len - 1) : NULL;

    for (unsigned i = self->events->len; last != NULL && i > 0; i--) {
        const MskEvent *event = g_ptr_array_index(self->events, i - 1);

        if ((event->kind == one || event->kind == other) && event->at_us >= last->start_us) {
            return event;
        }
    }
    return NULL;
}

/* A recovery also ends as finished when the engine did not start the instance. Without events, only
 * the state of the start task shows that. Returns: (nullable) (owned by @self) the reason. */
static const char *
find_why_left_alone(const MskTimeline *self)
{
    const MskEvent *event = find_last_event(self, MSK_EVENT_SKIPPED, MSK_EVENT_LEFT_OFF);

    if (event != NULL) {
        return msk_event_get(event, "reason");
    }
    return self->events->len == 0 && self->was_reverted ? "the engine's messages explain" : NULL;
}

/* An instance that failed on a running host is restarted there, so it has no vmove. */
static void
count_restarted(MskTimeline *self)
{
    MskNotificationStatus status = self->notification->status;

    if (g_strcmp0(self->notification->type, "VM") != 0 || status == MSK_NOTIFICATION_IGNORED) {
        return;
    }
    const char *why = status == MSK_NOTIFICATION_FINISHED ? find_why_left_alone(self) : NULL;

    if (why != NULL) {
        self->is_left_alone = true;
        g_free(self->message);
        self->message = g_strdup_printf("The instance was left alone, as %s.", why);
        return;
    }
    self->n_servers = 1;
    self->n_failed = status == MSK_NOTIFICATION_FAILED ? 1 : 0;
    if (status == MSK_NOTIFICATION_FINISHED) {
        count_back(self, self->end_us);
    }
}

/* A cancelled or failed recovery leaves its last steps without an end time. */
static void
close_steps(GPtrArray *spans, int64_t end_us)
{
    for (unsigned i = 0; i < spans->len; i++) {
        MskSpan *span = g_ptr_array_index(spans, i);

        if (span->start_us != 0 && span->end_us == 0) {
            span->end_us = MAX(end_us, span->start_us);
        }
    }
}

static void
find_end(MskTimeline *self)
{
    const MskRowMeta *meta = &self->notification->meta;
    MskTry *last =
        self->tries->len > 0 ? g_ptr_array_index(self->tries, self->tries->len - 1) : NULL;

    if (!msk_timeline_is_over(self)) {
        return;
    }
    /* The row is precise to a second only. */
    self->end_us = last != NULL && last->end_us != 0 ? last->end_us
                   : meta->updated_at_us != 0        ? meta->updated_at_us
                                                     : meta->created_at_us;
    if (last != NULL) {
        last->end_us = self->end_us;
        close_steps(last->steps, self->end_us);
        close_steps(last->servers, self->end_us);
    }
}

static char *
advise_retry(const MskTimeline *self)
{
    const MskEvent *remedy = find_last_event(self, MSK_EVENT_REMEDY, MSK_EVENT_REMEDY);
    const char *message = self->message != NULL ? self->message : "";

    if (remedy != NULL) {
        return msk_printable(msk_event_get(remedy, "remedy"));
    }
    g_autofree char *cause =
        g_utf8_substring(message, 0, MIN(g_utf8_strlen(message, -1), MAX_CAUSE));

    return g_strdup_printf("Remove the cause: %s%s",
                           *cause != '\0' ? cause : "the log of masakari-engine has it.",
                           strlen(cause) < strlen(message) ? "…" : "");
}

/* @host: (nullable) The state of a host says more than its old notifications: one that is held, or
 * in service again, needs no retry. */
static void
find_remedy(MskTimeline *self, const MskHostRecord *host)
{
    const MskNotification *notification = self->notification;
    g_auto(MskTriage) triage = msk_notification_triage(notification, true, true);
    bool is_of_host = host != NULL && triage.host_report != MSK_REPORT_NONE &&
                      triage.host_report != MSK_REPORT_ALIVE;
    /* A failure that nobody has confirmed has no receipt. */
    bool is_present = is_of_host && msk_host_state_is_failed(host->state) &&
                      host->state != MSK_HOST_DOWN &&
                      (host->notification_uuid != NULL
                           ? g_str_equal(host->notification_uuid, notification->uuid)
                           : notification->meta.created_at_us + G_USEC_PER_SEC >
                                 msk_to_wall(host->evidence.reported_at, host->ahead_us).wall_us);
    bool has_failed = notification->status == MSK_NOTIFICATION_FAILED ||
                      notification->status == MSK_NOTIFICATION_ERROR;
    bool booted_meanwhile = is_of_host && host->state == MSK_HOST_RETURNING &&
                            g_strcmp0(host->notification_uuid, notification->uuid) == 0;

    if (is_present && host->waits_for != NULL) {
        g_auto(MskHostAdvice) advice = msk_host_advise(host);
        g_autofree char *remedy = msk_host_advice_remedy(&advice);

        self->remedy = msk_printable(remedy);
    } else if (has_failed && booted_meanwhile) {
        self->remedy = advise_retry(self);
    } else if (has_failed && (!is_of_host || is_present || self->events->len == 0)) {
        self->remedy = advise_retry(self);
        self->can_be_retried = true;
    }
}

static bool
read_host(MskTimeline *self, MskStore *store, MskHostRecord **ret, GError **error)
{
    MskStoreResult result =
        msk_store_host_record(store, self->notification->source_host_uuid, ret, error);
    const MskHost *host = *ret != NULL ? (*ret)->host : NULL;

    self->host = msk_printable(host != NULL ? host->name : self->notification->source_host_uuid);
    self->segment =
        msk_printable(host != NULL && host->segment != NULL ? host->segment->name : NULL);
    return result != MSK_STORE_FAILED;
}

MskTimeline *
msk_timeline_read(MskStore *store, MskNotification *notification, GError **error)
{
    g_autoptr(MskTimeline) self = g_new0(MskTimeline, 1);

    self->notification = notification;
    self->tries = g_ptr_array_new_with_free_func(free_try);
    self->back_after_us = g_array_new(FALSE, FALSE, sizeof(int64_t));
    self->reported_us = notification->generated_time_us;
    self->message = msk_printable(notification->message);
    g_autoptr(MskHostRecord) host = NULL;

    if (!read_host(self, store, &host, error) ||
        msk_store_events_of(store, notification->uuid, &self->events, error) != MSK_STORE_DONE ||
        !read_progress(self, store, error) || !read_servers(self, store, error)) {
        return NULL;
    }
    describe_notification(self);
    find_end(self);
    count_restarted(self);
    find_remedy(self, host);
    return g_steal_pointer(&self);
}
