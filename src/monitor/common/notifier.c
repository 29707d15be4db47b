/* SPDX-License-Identifier: Apache-2.0 */
#include "monitor/common/notifier.h"

#include "base/task.h"

#define LOG_NAME "masakari.monitor.notifier"
#include "base/log.h"

#include <jansson.h>

enum {
    MAX_IN_FLIGHT = 8,
    OUTAGE_FIRST_MS = 200,
    CONFLICT_FIRST_MS = 500,
    CONFLICT_LAST_MS = 30000,
    RETRY_AFTER_LAST_S = 60,
    RECHECK_MS = 500,
};

/* Only the message tells the two kinds of 409 apart. Python Masakari has the same words. */
#define ON_MAINTENANCE "under maintenance"

/* The same for a 403 to the token of a host. */
#define OUT_OF_SCOPE "is not in its segment"

typedef enum { ACCEPTED, KNOWN, REFUSED, OUT_OF_DATE, DEFERRED } Outcome;

static const char *const outcome_names[] = {
    [ACCEPTED] = "accepted",       [KNOWN] = "known",       [REFUSED] = "refused",
    [OUT_OF_DATE] = "out of date", [DEFERRED] = "deferred",
};

typedef struct {
    MskNotifier *notifier;
    MskSpoolEntry *entry;
    MskHttpCall *call;
    char *token; /* the token that was sent */
} Post;

struct MskNotifier {
    char *endpoint; /* (nullable) where the last call went, for messages */
    MskApiAccess *access;
    const char *hostname;
    const char *previous_hostname; /* (nullable) */
    char *sender_header;
    char *refusal; /* (nullable) why the API has failed the last notification */
    unsigned retry_max;
    unsigned retry_interval_s;
    MskHttpClient *http;
    MskSpool *spool;
    const MskNotifierCallbacks *callbacks;
    void *data;
    GPtrArray *posts; /* of Post, owned: in flight */
    MskHttpCall *greeting;
    bool is_greeted;
    unsigned n_failures; /* consecutive; 0 while the API is reachable */
    int64_t outage_mono_us;
    int64_t pause_until_mono_us;
    int64_t repeat_mono_us; /* when the next deferred report is posted */
    unsigned timer;
};

enum { REPORTS, DELIVERY_SECONDS, WAITING, FAILURES };

const MskMetricFamily msk_notifier_metrics[] = {
    [REPORTS] = {.name = "masakari_monitor_reports_total",
                 .type = MSK_METRIC_COUNTER,
                 .help = "Notifications by type and outcome: made, accepted, refused (rejected by "
                         "the API), known (a duplicate), out of date (dropped), deferred (the host "
                         "is on maintenance)",
                 .labels = {"type", "outcome"}},
    [DELIVERY_SECONDS] =
        {.name = "masakari_monitor_delivery_seconds",
         .type = MSK_METRIC_HISTOGRAM,
         .help = "Time from the detection of a failure until the API accepted the notification",
         .labels = {"type"},
         MSK_METRIC_BOUNDS(msk_metric_recovery_bounds)},
    [WAITING] = {.name = "masakari_monitor_reports_waiting",
                 .type = MSK_METRIC_GAUGE,
                 .help = "Undelivered notifications"},
    [FAILURES] = {.name = "masakari_monitor_post_failures_total",
                  .type = MSK_METRIC_COUNTER,
                  .help = "Failed attempts to reach the API"},
};
const size_t msk_n_notifier_metrics = G_N_ELEMENTS(msk_notifier_metrics);

static void pump(MskNotifier *self);

static void
count(const MskNotifier *self, const MskReport *report, const char *outcome)
{
    msk_metric_add(&msk_notifier_metrics[REPORTS], 1, report->type, outcome);
    msk_metric_set(&msk_notifier_metrics[WAITING], msk_notifier_n_waiting(self), NULL, NULL);
}

static void
post_free(void *data)
{
    Post *self = data;

    g_free(self->token);
    g_free(self);
}

static gboolean
on_timer(void *data)
{
    MskNotifier *self = data;

    self->timer = 0;
    pump(self);
    return G_SOURCE_REMOVE;
}

static void
wake_at(MskNotifier *self, int64_t mono_us)
{
    int64_t wait_us = mono_us - g_get_monotonic_time();

    if (self->timer != 0) {
        (void) g_source_remove(self->timer); /* on_timer clears it when it has run */
    }
    self->timer = g_timeout_add((unsigned) (MAX(wait_us, 0) / 1000 + 1), on_timer, self);
}

/* ---- handling responses --------------------------------------------------------------------- */

/* Reports that had to wait may be out of date, so they are rechecked before they are sent. */
static void
note_wait(MskNotifier *self)
{
    for (const GList *at = msk_spool_entries(self->spool)->head; at != NULL; at = at->next) {
        MskSpoolEntry *entry = at->data;

        entry->may_be_old = true;
    }
}

static void
note_answer(MskNotifier *self)
{
    if (self->n_failures > 0) {
        log_info("the API at %s is reachable again after %.1f s; %u notifications are undelivered",
                 self->endpoint, (double) (g_get_monotonic_time() - self->outage_mono_us) / 1e6,
                 msk_notifier_n_waiting(self));
        note_wait(self);
    }
    g_clear_pointer(&self->refusal, g_free);
    self->n_failures = 0;
    self->pause_until_mono_us = 0;
    msk_api_access_accepted(self->access);
}

static void
note_failure(MskNotifier *self, const char *reason, unsigned retry_after_s)
{
    int64_t now = g_get_monotonic_time();
    unsigned doublings = MIN(self->n_failures, 16);
    int64_t pause_us = MIN((int64_t) OUTAGE_FIRST_MS * 1000 << doublings,
                           (int64_t) self->retry_interval_s * 1000000);

    if (self->n_failures == 0) {
        self->outage_mono_us = now;
        log_warning("reporting to the API failed, and is tried again until it succeeds: %s",
                    reason);
    } else if (self->n_failures == self->retry_max) {
        log_error("reporting to the API at %s still fails after %u tries, %u notifications are "
                  "undelivered: %s",
                  self->endpoint != NULL ? self->endpoint : "an endpoint that is not known yet",
                  self->n_failures, msk_notifier_n_waiting(self), reason);
    } else {
        log_debug("reporting to the API failed again: %s", reason);
    }
    self->n_failures++;
    msk_metric_add(&msk_notifier_metrics[FAILURES], 1, NULL, NULL);
    pause_us = MAX(pause_us, (int64_t) MIN(retry_after_s, RETRY_AFTER_LAST_S) * 1000000);
    self->pause_until_mono_us = now + pause_us;
}

static void
done(MskNotifier *self, MskSpoolEntry *entry, Outcome outcome)
{
    g_autoptr(MskReport) report = msk_report_copy(entry->report);

    msk_spool_remove(self->spool, entry);
    count(self, report, outcome_names[outcome]);
    if (outcome == ACCEPTED || outcome == KNOWN) {
        self->callbacks->settled(report, self->data);
    } else if (outcome == REFUSED) {
        self->callbacks->refused(report, self->data);
    }
}

static void
drop_outdated(MskNotifier *self, MskSpoolEntry *entry)
{
    log_info("notification %s for %s is out of date and is not sent: its state has changed since",
             entry->report->payload, entry->report->subject);
    done(self, entry, OUT_OF_DATE);
}

/* Drops the deferred reports of @later's subject that were made before it.
 * @payload: (nullable) only those that say this. */
static void
drop_deferred_before(MskNotifier *self, const MskSpoolEntry *later, const char *payload)
{
    for (const GList *at = msk_spool_entries(self->spool)->head; at->data != later;) {
        MskSpoolEntry *entry = at->data;

        at = at->next;
        if (entry->was_deferred && !entry->in_flight &&
            g_str_equal(entry->report->subject, later->report->subject) &&
            (payload == NULL || g_str_equal(entry->report->payload, payload))) {
            drop_outdated(self, entry);
        }
    }
}

/* Lets deferred reports be posted at once. @subject: (nullable) only its reports. */
static void
resume_deferred(MskNotifier *self, const char *subject)
{
    for (const GList *at = msk_spool_entries(self->spool)->head; at != NULL; at = at->next) {
        MskSpoolEntry *entry = at->data;

        if (entry->is_deferred &&
            (subject == NULL || g_str_equal(entry->report->subject, subject))) {
            entry->is_deferred = false;
        }
    }
}

/* The API has got past its check for maintenance, so that may have ended. */
static void
note_passed(MskNotifier *self, MskSpoolEntry *entry)
{
    /* The API takes some reports of a host on maintenance. What they overtook must not follow. */
    if (entry->report->vital) {
        drop_deferred_before(self, entry, NULL);
    }
    resume_deferred(self, NULL);
}

static bool
is_outdated(const MskNotifier *self, const MskSpoolEntry *entry)
{
    return entry->is_outdated ||
           self->callbacks->recheck(entry->report, self->data) == MSK_REPORT_OUTDATED;
}

static void
take_maintenance(MskNotifier *self, MskSpoolEntry *entry)
{
    const MskReport *report = entry->report;
    bool is_first = !entry->was_deferred;

    if (self->callbacks->deferred(report, self->data)) {
        done(self, entry, DEFERRED);
        return;
    }
    if (!report->vital || is_outdated(self, entry)) {
        log_info("notification %s for %s is dropped: host %s is on maintenance, and nothing is "
                 "left to recover afterwards",
                 report->payload, report->subject, report->hostname);
        done(self, entry, OUT_OF_DATE);
        return;
    }
    entry->was_deferred = true;
    entry->is_deferred = true;
    self->repeat_mono_us = g_get_monotonic_time() + MSK_NOTIFIER_REPEAT_US;
    if (is_first) {
        log_info("notification %s for %s is deferred: host %s is on maintenance. It is sent when "
                 "that ends, if it is still true",
                 report->payload, report->subject, report->hostname);
        drop_deferred_before(self, entry, report->payload); /* so that they cannot pile up */
        count(self, report, outcome_names[DEFERRED]);
    }
}

static void
put_off(MskSpoolEntry *entry)
{
    unsigned doublings = MIN(entry->n_conflicts, 16);
    int64_t pause_ms = MIN((int64_t) CONFLICT_FIRST_MS << doublings, CONFLICT_LAST_MS);

    entry->n_conflicts++;
    entry->next_mono_us = g_get_monotonic_time() + pause_ms * 1000;
}

static void
take_duplicate(MskNotifier *self, MskSpoolEntry *entry, const char *message)
{
    bool is_crash = entry->report->says_down && g_str_equal(entry->report->type, "VM");

    note_passed(self, entry);
    if (!is_crash || is_outdated(self, entry)) {
        log_info("notification %s for %s is not needed, the API answered 409: %s",
                 entry->report->payload, entry->report->subject, message);
        done(self, entry, KNOWN);
        return;
    }
    if (entry->n_conflicts == 0) {
        log_info("notification %s for %s was refused (409), and is sent again while the failure "
                 "lasts: %s",
                 entry->report->payload, entry->report->subject, message);
    }
    entry->is_duplicate = true;
    put_off(entry);
}

/* A cluster can span segments. This is no outage, which would slow the reports of other hosts. */
static void
take_out_of_scope(MskNotifier *self, MskSpoolEntry *entry, const char *message)
{
    if (entry->n_conflicts == 0) {
        log_error("notification %s for %s was refused (403), and is sent again while the failure "
                  "lasts: %s",
                  entry->report->payload, entry->report->subject, message);
    }
    note_answer(self);
    self->refusal = g_strdup("its token is not for the segment of a host that has failed");
    put_off(entry);
}

static void
take_refusal(MskNotifier *self, MskSpoolEntry *entry, const char *message)
{
    if (msk_report_make_plain(entry->report)) {
        log_debug("the API rejected notification %s for %s (400); sending it again without the "
                  "fields that Python Masakari does not know",
                  entry->report->payload, entry->report->subject);
        msk_spool_update(self->spool, entry);
        return;
    }
    log_error("notification %s for %s on host %s is dropped, because the API rejected it (400): "
              "%s. Check that a failover segment has a host with exactly this name",
              entry->report->payload, entry->report->subject, entry->report->hostname, message);
    done(self, entry, REFUSED);
}

static void
take_accepted(MskNotifier *self, MskSpoolEntry *entry, const MskHttpAnswer *answer)
{
    json_t *body = json_loadb(answer->body, answer->body_length, 0, NULL);
    const char *uuid = json_string_value(
        json_object_get(json_object_get(body, "notification"), "notification_uuid"));

    log_info("notification %s for %s is accepted with the id %s", entry->report->payload,
             entry->report->subject, uuid != NULL ? uuid : "unknown");
    json_decref(body);
    /* The length of a maintenance says nothing about the delivery. */
    if (!entry->was_deferred) {
        int64_t age_us = entry->made_mono_us != 0 ? msk_now_us() - entry->made_mono_us
                                                  : g_get_real_time() - entry->report->generated_us;

        msk_metric_observe(&msk_notifier_metrics[DELIVERY_SECONDS],
                           (double) MAX(age_us, 0) / G_USEC_PER_SEC, entry->report->type, NULL);
    }
    note_passed(self, entry);
    done(self, entry, ACCEPTED);
}

static void
take_answer(MskNotifier *self, MskSpoolEntry *entry, const MskHttpAnswer *answer, const char *token)
{
    g_autofree char *message = msk_api_message_of(answer);
    g_autofree char *reason = NULL;

    switch (answer->status) {
    case 200:
    case 201:
    case 202:
        note_answer(self);
        take_accepted(self, entry, answer);
        return;
    case 400:
        note_answer(self);
        take_refusal(self, entry, message);
        return;
    case 409:
        note_answer(self);
        if (strstr(message, ON_MAINTENANCE) != NULL) {
            take_maintenance(self, entry);
        } else {
            take_duplicate(self, entry, message);
        }
        return;
    default:
        if ((answer->status == 401 || answer->status == 403) &&
            msk_api_access_reject(self->access, token, answer->status)) {
            return;
        }
        if (answer->status == 403 && strstr(message, OUT_OF_SCOPE) != NULL) {
            take_out_of_scope(self, entry, message);
            return;
        }
        reason = g_strdup_printf("POST %s/notifications was answered with %u: %s", self->endpoint,
                                 answer->status, message);
        note_failure(self, reason, answer->retry_after_s);
        g_free(self->refusal);
        self->refusal =
            g_strdup_printf("the API answers its notifications with %u", answer->status);
        /* The API may fail on this report only, so let the others go first. */
        entry->next_mono_us = self->pause_until_mono_us + 1000;
    }
}

static void
on_posted(const MskHttpAnswer *answer, const GError *error, void *data)
{
    Post *post = data;
    MskNotifier *self = post->notifier;
    MskSpoolEntry *entry = post->entry;
    g_autofree char *token = g_steal_pointer(&post->token);

    entry->in_flight = false;
    g_assert(g_ptr_array_remove_fast(self->posts, post));
    if (error != NULL) {
        note_failure(self, error->message, 0);
    } else {
        take_answer(self, entry, answer, token);
    }
    pump(self);
}

/* ---- sending --------------------------------------------------------------------------------- */

/* Returns: (transfer full) the request headers, NULL-terminated. */
static char **
headers_of(const MskApiTarget *target)
{
    char **headers = g_new0(char *, 6); /* two more may be added */

    headers[0] = g_strdup("Content-Type: application/json");
    headers[1] = g_strdup("Accept: application/json");
    headers[2] = g_strconcat("X-Auth-Token: ", target->token, NULL);
    return headers;
}

/* Returns: whether an endpoint and a token are available. If not, on_access() is called later. */
static bool
find_target(MskNotifier *self, MskApiTarget *ret)
{
    if (!msk_api_access_get(self->access, ret)) {
        return false;
    }
    if (g_strcmp0(self->endpoint, ret->endpoint) != 0) {
        g_free(self->endpoint);
        self->endpoint = g_strdup(ret->endpoint);
    }
    return true;
}

static void
send_entry(MskNotifier *self, MskSpoolEntry *entry, MskApiTarget *target)
{
    Post *post = g_new0(Post, 1);
    g_autofree char *body = NULL;
    g_autofree char *url = g_strconcat(target->endpoint, "/notifications", NULL);
    g_auto(GStrv) headers = headers_of(target);
    int64_t step_us = msk_spool_follow_clock(self->spool, entry);

    if (step_us != 0) {
        log_info("the clock was stepped by %+.0f s while notification %s for %s waited, so its "
                 "time is corrected by as much",
                 (double) step_us / G_USEC_PER_SEC, entry->report->payload, entry->report->subject);
    }
    if (entry->is_duplicate) {
        /* With its old time, the API would always treat it as a duplicate. */
        entry->is_duplicate = false;
        entry->report->generated_us = g_get_real_time();
        entry->made_mono_us = msk_now_us();
        msk_spool_update(self->spool, entry);
    }
    if (entry->is_deferred) {
        self->repeat_mono_us = g_get_monotonic_time() + MSK_NOTIFIER_REPEAT_US;
    }
    if (!g_str_equal(entry->report->type, "COMPUTE_HOST")) { /* it is about this host */
        headers[g_strv_length(headers)] = g_strdup(self->sender_header);
        headers[g_strv_length(headers)] = msk_report_run_header(entry->report);
        if (g_strcmp0(entry->report->hostname, self->previous_hostname) == 0) {
            g_free(entry->report->hostname);
            entry->report->hostname = g_strdup(self->hostname);
        }
    }
    body = msk_report_body(entry->report);
    entry->in_flight = true;
    entry->may_be_old = true;
    post->notifier = self;
    post->entry = entry;
    post->token = g_steal_pointer(&target->token);
    g_ptr_array_add(self->posts, post);
    post->call = msk_http_client_send_async(
        self->http,
        &(MskHttpClientRequest){
            .method = "POST", .url = url, .headers = (const char *const *) headers, .body = body},
        on_posted, post);
}

/* A host that is known to be down is never reported as UNKNOWN, so UNKNOWN implies a return. */
static bool
implies_return(const MskReport *later)
{
    return !later->says_down || msk_report_has(later, "host_status", "UNKNOWN");
}

/* A host or process that is down now may have been up in between, which invalidates an earlier
 * proof. For an instance, a later report can belong to the same failure. */
static bool
has_returned_since(const MskNotifier *self, const MskSpoolEntry *entry)
{
    bool found = false;

    for (const GList *at = msk_spool_entries(self->spool)->tail; at->data != entry; at = at->prev) {
        const MskReport *later = ((const MskSpoolEntry *) at->data)->report;

        found =
            found || (g_str_equal(later->subject, entry->report->subject) && implies_return(later));
    }
    return found && !g_str_equal(entry->report->type, "VM");
}

static MskReportTruth
truth_of(const MskNotifier *self, const MskSpoolEntry *entry)
{
    bool is_delayed = entry->may_be_old || self->n_failures > 0;

    if (!entry->report->says_down && !entry->was_deferred) {
        return MSK_REPORT_TRUE; /* an event stays true, and later events are sent after it */
    }
    if (entry->is_outdated || (entry->report->says_down && has_returned_since(self, entry))) {
        return MSK_REPORT_OUTDATED;
    }
    return is_delayed ? self->callbacks->recheck(entry->report, self->data) : MSK_REPORT_TRUE;
}

/* Returns the oldest report of any subject that is due. Lowers @ret_next_mono_us to the time at
 * which the next one becomes due. */
static MskSpoolEntry *
next_due(MskNotifier *self, int64_t now, int64_t *ret_next_mono_us)
{
    g_autoptr(GHashTable) subjects = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(GHashTable) seen = g_hash_table_new(g_str_hash, g_str_equal);

    for (guint i = 0; i < self->posts->len; i++) {
        const Post *post = g_ptr_array_index(self->posts, i);

        (void) g_hash_table_add(subjects, post->entry->report->subject); /* one post for each */
    }
    for (const GList *at = msk_spool_entries(self->spool)->head; at != NULL; at = at->next) {
        MskSpoolEntry *entry = at->data;
        char *subject = entry->report->subject;
        bool is_oldest = g_hash_table_add(seen, subject);
        /* Only deferred reports are overtaken, and never by another deferred one. */
        bool is_next = entry->is_deferred ? is_oldest && !g_hash_table_contains(subjects, subject)
                                          : g_hash_table_add(subjects, subject);
        int64_t due_us = MAX(entry->next_mono_us, entry->is_deferred ? self->repeat_mono_us : 0);

        if (!is_next || entry->held) {
            continue;
        }
        if (due_us <= now) {
            return entry;
        }
        *ret_next_mono_us = MIN(*ret_next_mono_us, due_us);
    }
    return NULL;
}

static void
pump(MskNotifier *self)
{
    int64_t now = g_get_monotonic_time();
    unsigned limit = self->n_failures > 0 ? 1 : MAX_IN_FLIGHT;
    int64_t next_mono_us = G_MAXINT64;

    if (self->pause_until_mono_us > now) {
        if (msk_spool_entries(self->spool)->length > 0) {
            wake_at(self, self->pause_until_mono_us);
        }
        return;
    }
    while (self->posts->len < limit) {
        MskSpoolEntry *entry = next_due(self, now, &next_mono_us);
        g_auto(MskApiTarget) target = {0};

        if (entry == NULL) {
            break;
        }
        MskReportTruth truth = truth_of(self, entry);

        if (truth == MSK_REPORT_OUTDATED) {
            drop_outdated(self, entry);
            continue;
        }
        if (truth == MSK_REPORT_UNCERTAIN) {
            entry->may_be_old = true;
            entry->next_mono_us = now + (int64_t) RECHECK_MS * 1000;
            continue;
        }
        if (!find_target(self, &target)) {
            note_wait(self);
            return;
        }
        send_entry(self, entry, &target);
    }
    if (next_mono_us != G_MAXINT64) {
        wake_at(self, next_mono_us);
    }
}

/* ---- the first contact ---------------------------------------------------------------------- */

static void
on_greeted(const MskHttpAnswer *answer, const GError *error, void *data)
{
    MskNotifier *self = data;

    self->greeting = NULL;
    if (error != NULL) {
        log_warning("the API cannot be reached yet: %s", error->message);
        return;
    }
    log_debug("the API at %s answered the greeting with %u", self->endpoint, answer->status);
    if (answer->status == 200) {
        note_answer(self);
        pump(self);
    }
}

static void
greet(MskNotifier *self)
{
    g_auto(MskApiTarget) target = {0};

    if (self->greeting != NULL || !find_target(self, &target)) {
        return;
    }
    g_auto(GStrv) headers = headers_of(&target);

    self->is_greeted = true;
    self->greeting = msk_http_client_send_async(
        self->http,
        &(MskHttpClientRequest){
            .method = "GET", .url = target.endpoint, .headers = (const char *const *) headers},
        on_greeted, self);
}

static void
on_access(const GError *error, void *data)
{
    MskNotifier *self = data;

    if (error != NULL) {
        note_failure(self, error->message, 0);
    } else if (!self->is_greeted || self->n_failures > 0) {
        greet(self);
    }
    pump(self);
}

MskNotifier *
msk_notifier_new(const MskNotifierOptions *options, const MskApiAccessOptions *access,
                 MskSpool *spool, const MskNotifierCallbacks *callbacks, void *data, GError **error)
{
    MskNotifier *self = g_new0(MskNotifier, 1);

    self->access = msk_api_access_new(access, on_access, self, error);
    if (self->access == NULL) {
        g_free(self);
        return NULL;
    }
    g_autofree char *warning = msk_api_access_file_warning(access);

    if (warning != NULL) {
        log_warning("%s", warning);
    }
    self->hostname = options->hostname;
    self->previous_hostname = options->previous_hostname;
    self->sender_header = g_strconcat(MSK_SENDER_HEADER ": ", options->sender, NULL);
    self->retry_max = options->retry_max;
    self->retry_interval_s = MAX(options->retry_interval_s, 1);
    self->http = msk_http_client_new(&access->http);
    self->spool = spool;
    self->callbacks = callbacks;
    self->data = data;
    msk_metric_set(&msk_notifier_metrics[WAITING], msk_notifier_n_waiting(self), NULL, NULL);
    self->posts = g_ptr_array_new_with_free_func(post_free);
    if (!access->has_keystone) {
        greet(self);
    }
    return self;
}

void
msk_notifier_free(MskNotifier *self)
{
    if (self == NULL) {
        return;
    }
    for (unsigned i = 0; i < self->posts->len; i++) {
        const Post *sent = g_ptr_array_index(self->posts, i);

        msk_http_call_cancel(sent->call);
        sent->entry->in_flight = false;
    }
    if (self->greeting != NULL) {
        msk_http_call_cancel(self->greeting);
    }
    if (self->timer != 0) {
        (void) g_source_remove(self->timer); /* see wake_at */
    }
    msk_http_client_free(self->http);
    msk_api_access_free(self->access);
    g_ptr_array_unref(self->posts);
    g_free(self->endpoint);
    g_free(self->sender_header);
    g_free(self->refusal);
    g_free(self);
}

MskHttpCall *
msk_notifier_request(MskNotifier *self, const char *path, const char *body, MskHttpDone on_answer,
                     void *data)
{
    g_auto(MskApiTarget) target = {0};
    g_autofree char *url = NULL;
    g_auto(GStrv) headers = NULL;

    if (!find_target(self, &target)) {
        return NULL;
    }
    url = g_strconcat(target.endpoint, path, NULL);
    headers = headers_of(&target);
    return msk_http_client_send_async(
        self->http,
        &(MskHttpClientRequest){.method = body != NULL ? "POST" : "GET",
                                .body = body,
                                .url = url,
                                .headers = (const char *const *) headers},
        on_answer, data);
}

void
msk_notifier_describe(const MskNotifier *self, MskCheckIn *check_in)
{
    const char *denial = msk_api_access_denial(self->access);

    if (self->refusal != NULL && msk_notifier_n_waiting(self) > 0) {
        msk_check_in_add_problem(check_in, MSK_PROBLEM_REFUSED, self->refusal,
                                 "see the monitor's log, which has the API's answer");
    }
    if (denial != NULL) {
        g_autofree char *cause = g_strconcat("its token cannot be renewed: ", denial, NULL);

        msk_check_in_add_problem(check_in, MSK_PROBLEM_REFUSED, cause,
                                 "correct the credentials in [api] of masakarimonitors.conf, and "
                                 "restart the monitor");
    }
}

void
msk_notifier_renew_token(MskNotifier *self, unsigned status)
{
    g_auto(MskApiTarget) target = {0};

    if (find_target(self, &target)) {
        (void) msk_api_access_reject(self->access, target.token,
                                     status); /* the caller tries again later */
    }
}

bool
msk_notifier_submit(MskNotifier *self, MskReport *report)
{
    const MskSpoolEntry *entry = msk_spool_add(self->spool, report);

    if (entry == NULL) {
        return false;
    }
    resume_deferred(self, entry->report->subject); /* they go first if the maintenance has ended */
    count(self, entry->report, "made");
    pump(self);
    return true;
}

bool
msk_notifier_outdate(MskNotifier *self, const char *subject,
                     bool (*matches)(const MskReport *report))
{
    bool found = false;

    for (const GList *at = msk_spool_entries(self->spool)->head; at != NULL;) {
        MskSpoolEntry *entry = at->data;

        at = at->next;
        if (entry->is_outdated || !g_str_equal(entry->report->subject, subject) ||
            !matches(entry->report)) {
            continue;
        }
        found = true;
        entry->is_outdated = true;
        if (!entry->in_flight && (entry->report->says_down || entry->was_deferred)) {
            drop_outdated(self, entry);
        }
    }
    if (found) {
        wake_at(self, 0); /* for the reports behind them */
    }
    return found;
}

void
msk_notifier_withdraw(MskNotifier *self, const char *subject,
                      bool (*matches)(const MskReport *report))
{
    for (const GList *at = msk_spool_entries(self->spool)->head; at != NULL;) {
        MskSpoolEntry *entry = at->data;

        at = at->next;
        if (!entry->in_flight && g_str_equal(entry->report->subject, subject) &&
            matches(entry->report)) {
            drop_outdated(self, entry);
        }
    }
}

void
msk_notifier_release(MskNotifier *self)
{
    unsigned n_held = 0;

    for (const GList *at = msk_spool_entries(self->spool)->head; at != NULL; at = at->next) {
        MskSpoolEntry *entry = at->data;

        if (entry->held) {
            entry->held = false;
            entry->may_be_old = true;
            n_held++;
        }
    }
    if (n_held > 0) {
        log_info("sending %u undelivered notifications of an earlier run", n_held);
        pump(self);
    }
}

unsigned
msk_notifier_n_waiting(const MskNotifier *self)
{
    unsigned n_waiting = 0;

    for (const GList *at = msk_spool_entries(self->spool)->head; at != NULL; at = at->next) {
        n_waiting += !((const MskSpoolEntry *) at->data)->was_deferred;
    }
    return n_waiting;
}
