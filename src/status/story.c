/* SPDX-License-Identifier: Apache-2.0 */
#include "status/story.h"

#include <jansson.h>
#include <string.h>

#include "store/host_rows.h"
#include "store/notification_rows.h"
#include "store/page.h"
#include "store/progress_rows.h"
#include "store/vmove_rows.h"

/* What the engine's messages begin with that tell of more than the progress of a task. */
#define HELD          " is held: "
#define GATE          "gate '"
#define FENCING       "Fencing host '"
#define OPEN          "Gate '" /* it ends a hold, and begins nothing */
#define NOT_RECOVERED " was not recovered: "
#define SKIPPING      "Skipping recovery for instance: " /* "UUID as it was deleted" */
#define STOPPED       "Stopped instance: "
#define STARTING      "Starting instance: "
#define EVACUATE      "Evacuate"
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
msk_story_free(MskStory *self)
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
    g_array_unref(self->back_after_us);
    g_free(self);
}

/* @text: (nullable). Returns: (transfer full) (nullable) one line of valid UTF-8. */
static char *
clean(const char *text)
{
    char *valid = text != NULL ? g_utf8_make_valid(text, -1) : NULL;

    for (char *at = valid; at != NULL && *at != '\0'; at = g_utf8_next_char(at)) {
        if (g_ascii_iscntrl(*at)) {
            *at = ' ';
        } else if ((guchar) at[0] == 0xc2 && (guchar) at[1] < 0xa0) { /* U+0080 to U+009F */
            at[0] = at[1] = ' ';
        }
    }
    return valid;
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
title_of(const MskStory *self, const json_t *payload)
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
        "Server %s %s on host %s", text_of(payload, "instance_uuid", "(without a uuid)"),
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
tell_what_was_reported(MskStory *self)
{
    const char *text = self->notification->payload;
    json_t *payload = json_loads(text != NULL ? text : "", 0, NULL);
    g_autofree char *title = title_of(self, payload);
    g_autofree char *reported = payload != NULL ? format_payload(payload) : g_strdup(text);

    self->title = clean(title);
    self->reported = clean(reported != NULL ? reported : "");
    json_decref(payload);
}

/* ---- the engine's progress --------------------------------------------------------------- */

/* "DisableComputeServiceTask" as "Disable compute service". */
static char *
name_of_task(const char *task)
{
    GString *name = g_string_new(NULL);
    g_autofree char *text = clean(task);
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

/* "Recovery of host 'a' is held: gate 'fencing': why" */
static MskSpan *
add_hold(GPtrArray *steps, const char *message, int64_t start_us)
{
    const char *gate = strstr(message, HELD) + strlen(HELD);
    const char *name = g_str_has_prefix(gate, GATE) ? gate + strlen(GATE) : "";
    const char *name_end = strstr(name, "': ");
    const char *why = name_end != NULL ? name_end + strlen("': ") : gate;
    MskSpan *span = add_span(
        steps,
        name_end != NULL ? g_strdup_printf("Held by gate %.*s", (int) (name_end - name), name)
                         : g_strdup("Held"),
        start_us, MSK_SPAN_WAITING);

    span->note = g_strdup(why);
    return span;
}

/* The steps of one task. A hold, and the fencing, last until the engine's next message. */
static void
add_steps(MskTry *try, const MskTaskProgress *task, bool is_over)
{
    MskSpan *open = NULL;
    MskSpan *own = NULL;

    for (unsigned i = 0; i < task->details->len; i++) {
        const MskProgressDetail *detail = g_ptr_array_index(task->details, i);
        char *message = clean(detail->message); /* owned by its span */

        (void) add_span(try->messages, message, detail->timestamp_us, MSK_SPAN_DONE);
        MskSpan *last = g_steal_pointer(&open);

        if (last != NULL) {
            last->end_us = detail->timestamp_us;
        }
        if (strstr(message, HELD) != NULL) {
            open = add_hold(try->steps, message, detail->timestamp_us);
        } else if (g_str_has_prefix(message, FENCING)) {
            open = add_span(try->steps, g_strdup("Turn the host off"), detail->timestamp_us,
                            MSK_SPAN_DONE);
        } else if (own == NULL && last != NULL && detail->progress >= 1.0) {
            last->state = last->note == NULL ? MSK_SPAN_FAILED : last->state;
            last->note = last->note == NULL ? g_strdup(message) : last->note;
        } else if (own == NULL && !g_str_has_prefix(message, OPEN)) {
            own = add_span(try->steps, name_of_task(task->name), detail->timestamp_us,
                           task->state == MSK_PROGRESS_RUNNING   ? MSK_SPAN_RUNNING
                           : task->state == MSK_PROGRESS_FAILURE ? MSK_SPAN_FAILED
                                                                 : MSK_SPAN_DONE);
        }
        if (own != NULL) {
            own->end_us = detail->timestamp_us;
        }
        try->end_us = MAX(try->end_us, detail->timestamp_us);
        if (try->start_us == 0 || detail->timestamp_us < try->start_us) {
            try->start_us = detail->timestamp_us;
        }
    }
    if (own != NULL && own->start_us == own->end_us && task->progress >= 1.0) {
        const MskProgressDetail *only = g_ptr_array_index(task->details, task->details->len - 1);

        own->note = clean(only->message); /* why there was nothing to do, or that all is done */
        if (strstr(own->note, NOT_RECOVERED) != NULL) {
            g_free(own->name);
            own->name = g_strdup("Give up");
            own->state = MSK_SPAN_FAILED;
        }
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
add_try(MskStory *self, const MskFlowProgress *flow)
{
    MskTry *try = g_new0(MskTry, 1);
    bool is_over = flow == NULL || flow->state != MSK_PROGRESS_RUNNING;

    try->steps = g_ptr_array_new_with_free_func(free_span);
    try->servers = g_ptr_array_new_with_free_func(free_span);
    try->messages = g_ptr_array_new_with_free_func(free_span);
    for (unsigned i = 0; flow != NULL && i < flow->tasks->len; i++) {
        const MskTaskProgress *task = g_ptr_array_index(flow->tasks, i);

        add_steps(try, task, is_over);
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
read_progress(MskStory *self, MskStore *store, GError **error)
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

        if (step->end_us < start_us + G_USEC_PER_SEC && !g_str_has_prefix(step->name, EVACUATE)) {
            after_us = MAX(after_us, step->end_us);
        }
    }
    return after_us;
}

/* Without a cloud the engine only says that all is over; the servers show the step itself. */
static void
drop_end_of_evacuation(const MskTry *try)
{
    for (unsigned i = try->steps->len; i > 0 && try->servers->len > 0; i--) {
        const MskSpan *step = g_ptr_array_index(try->steps, i - 1);

        if (step->start_us == step->end_us && g_str_has_prefix(step->name, EVACUATE)) {
            (void) g_ptr_array_remove_index(try->steps, i - 1); /* which frees it */
        }
    }
}

/* The try in which an evacuation began: the last that had begun by then. */
static MskTry *
try_of(MskStory *self, int64_t start_us)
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
count_back(MskStory *self, int64_t back_us)
{
    int64_t after_us = MAX(back_us - self->reported_us, 0);

    self->n_back++;
    g_array_append_val(self->back_after_us, after_us);
}

/* A server counts once, as its last evacuation ended. */
static void
count_servers(MskStory *self, GHashTable *last)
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
read_servers(MskStory *self, MskStore *store, GError **error)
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
        MskSpan *span =
            add_span(try->servers, clean(has_name ? vmove->instance_name : vmove->instance_uuid),
                     vmove->start_time_us, state_of(vmove));

        span->uuid = clean(vmove->instance_uuid != NULL ? vmove->instance_uuid : "");
        if (span->start_us != 0) {
            span->start_us = find_start(try, span->start_us);
        }
        span->end_us = vmove->end_time_us != 0 ? MAX(vmove->end_time_us, span->start_us) : 0;
        span->from = clean(vmove->source_host);
        span->to = clean(vmove->dest_host);
        span->note = clean(vmove->message);
        (void) g_hash_table_replace(last, span->uuid, span);
        if (try->end_us != 0) {
            try->end_us = MAX(try->end_us, span->end_us);
        }
    }
    for (unsigned i = 0; i < self->tries->len; i++) {
        MskTry *try = g_ptr_array_index(self->tries, i);

        g_ptr_array_sort(try->servers, compare_starts);
        drop_end_of_evacuation(try);
    }
    count_servers(self, last);
    return true;
}

/* ---- the end ----------------------------------------------------------------------------- */

bool
msk_story_is_over(const MskStory *self)
{
    MskNotificationStatus status = self->notification->status;

    return status == MSK_NOTIFICATION_FINISHED || status == MSK_NOTIFICATION_FAILED ||
           status == MSK_NOTIFICATION_IGNORED;
}

/* A recovery also ends as finished when the engine has not started the server; only its messages
 * tell. Returns: (nullable) (owned by @self) why it has not, " as it was deleted". */
static const char *
find_why_left_alone(const MskStory *self)
{
    const MskTry *last =
        self->tries->len > 0 ? g_ptr_array_index(self->tries, self->tries->len - 1) : NULL;
    const char *why = NULL;

    for (unsigned i = 0; last != NULL && i < last->messages->len; i++) {
        const MskSpan *message = g_ptr_array_index(last->messages, i);

        if (g_str_has_prefix(message->name, SKIPPING)) {
            return strstr(message->name, " as ");
        }
        if (g_str_has_prefix(message->name, STOPPED)) {
            why = " as it is off, and the flow has no task that starts it";
        } else if (g_str_has_prefix(message->name, STARTING)) {
            why = NULL;
        }
    }
    return why;
}

/* A server that failed on a living host is started there again, and is no evacuation. */
static void
count_restarted(MskStory *self)
{
    MskNotificationStatus status = self->notification->status;

    if (g_strcmp0(self->notification->type, "VM") != 0 || status == MSK_NOTIFICATION_IGNORED) {
        return;
    }
    const char *why = status == MSK_NOTIFICATION_FINISHED ? find_why_left_alone(self) : NULL;

    if (why != NULL) {
        self->is_left_alone = true;
        g_free(self->message);
        self->message = g_strdup_printf("The server was left alone,%s.", why);
        return;
    }
    self->n_servers = 1;
    self->n_failed = status == MSK_NOTIFICATION_FAILED ? 1 : 0;
    if (status == MSK_NOTIFICATION_FINISHED) {
        count_back(self, self->end_us);
    }
}

/* What was cancelled, or ended for good, left its last steps without an end. */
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
find_end(MskStory *self)
{
    const MskRowMeta *meta = &self->notification->meta;
    MskTry *last =
        self->tries->len > 0 ? g_ptr_array_index(self->tries, self->tries->len - 1) : NULL;

    if (!msk_story_is_over(self)) {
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

/* Returns: (nullable) the hold that lasts. */
static const MskSpan *
find_hold(const MskStory *self)
{
    const MskTry *last =
        self->tries->len > 0 ? g_ptr_array_index(self->tries, self->tries->len - 1) : NULL;
    const MskSpan *step = last != NULL && last->steps->len > 0
                              ? g_ptr_array_index(last->steps, last->steps->len - 1)
                              : NULL;

    return step != NULL && step->state == MSK_SPAN_WAITING && step->end_us == 0 ? step : NULL;
}

/* Gates that do not open by themselves, as that of heartbeats does. */
static char *
find_remedy_of_hold(const MskStory *self)
{
    static const struct {
        const char *gate;
        const char *remedy;
    } remedies[] = {
        {"fencing", "Repair the host's fence device. The recovery then goes on by itself"},
        {"storm", "See whether these hosts are really off. If they are, raise [host_failure] "
                  "storm_percent and storm_segment_percent, and reload masakari-engine"},
        {"armed", "Turn the recovery of hosts on again, in [host_failure]"},
    };
    const MskSpan *hold = find_hold(self);

    for (size_t i = 0; hold != NULL && i < G_N_ELEMENTS(remedies); i++) {
        if (g_str_has_suffix(hold->name, remedies[i].gate)) {
            return g_strdup_printf("%s.", remedies[i].remedy);
        }
    }
    return NULL;
}

/* Whether nobody has confirmed that the host is off, and nothing else was heard of it since. */
static bool
is_unconfirmed(const MskStory *self, MskStore *store)
{
    MskNotificationFilter since = {
        .source_host_uuid = self->notification->source_host_uuid,
        .type = self->notification->type,
        .statuses = ~MSK_STATUS_BIT(MSK_NOTIFICATION_IGNORED),
        .generated_since_us = self->reported_us,
    };
    g_autoptr(GPtrArray) found = NULL;

    return self->message != NULL &&
           g_str_has_prefix(self->message, "Nothing has confirmed that the host is off") &&
           msk_store_notification_list(store, &since, NULL, &found, NULL) == MSK_STORE_DONE &&
           found->len == 0;
}

static char *
find_remedy(const MskStory *self, MskStore *store)
{
    static const struct {
        const char *said; /* by the engine */
        const char *remedy;
    } remedies[] = {
        {"gate 'fencing'", "Make sure that the host is off. Repair its fence device, which is in "
                           "[fencing] devices_file or in the host's control_attributes"},
        {"gate 'heartbeat'", "Make sure that the host is off, and that it stays off"},
        {"No valid host", "Make room for its servers on other hosts"},
        {"No reserved_hosts", "Add a reserved host to the segment"},
        {"", "Remove the cause"},
    };
    const char *message = self->message != NULL ? self->message : "";
    size_t i = 0;

    if (is_unconfirmed(self, store)) {
        return g_strdup("Make sure that the host is off, then run stonith_admin --confirm HOST on "
                        "a host of its cluster.");
    }
    if (!self->can_be_retried) {
        return find_remedy_of_hold(self);
    }
    while (strstr(message, remedies[i].said) == NULL) {
        i++;
    }
    if (*remedies[i].said != '\0') {
        return g_strdup_printf("%s. Then have the recovery tried again:", remedies[i].remedy);
    }
    g_autofree char *cause =
        g_utf8_substring(message, 0, MIN(g_utf8_strlen(message, -1), MAX_CAUSE));

    return g_strdup_printf("%s: %s%s Then have the recovery tried again:", remedies[i].remedy,
                           *cause != '\0' ? cause : "the log of masakari-engine has it.",
                           strlen(cause) < strlen(message) ? "…" : "");
}

static bool
read_host(MskStory *self, MskStore *store, GError **error)
{
    g_autoptr(MskHost) host = NULL;
    MskStoreResult result =
        msk_store_host_get(store, NULL, self->notification->source_host_uuid, &host, error);

    self->host = clean(host != NULL ? host->name : self->notification->source_host_uuid);
    self->segment = clean(host != NULL && host->segment != NULL ? host->segment->name : NULL);
    return result != MSK_STORE_FAILED;
}

MskStory *
msk_story_read(MskStore *store, MskNotification *notification, GError **error)
{
    g_autoptr(MskStory) self = g_new0(MskStory, 1);

    self->notification = notification;
    self->tries = g_ptr_array_new_with_free_func(free_try);
    self->back_after_us = g_array_new(FALSE, FALSE, sizeof(int64_t));
    self->reported_us = notification->generated_time_us;
    self->message = clean(notification->message);
    if (!read_host(self, store, error) || !read_progress(self, store, error) ||
        !read_servers(self, store, error)) {
        return NULL;
    }
    tell_what_was_reported(self);
    find_end(self);
    count_restarted(self);
    self->can_be_retried = notification->status == MSK_NOTIFICATION_FAILED ||
                           notification->status == MSK_NOTIFICATION_ERROR;
    self->remedy = find_remedy(self, store);
    return g_steal_pointer(&self);
}
