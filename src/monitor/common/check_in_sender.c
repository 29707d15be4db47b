/* SPDX-License-Identifier: Apache-2.0 */
#include "monitor/common/check_in_sender.h"

#include "base/task.h"

#define LOG_NAME "masakari.monitor"
#include "base/log.h"

enum {
    GATHER_MS = 300, /* changes come in groups, and a crash has to be reported first */
    HURRY_MS = 10000,
    HURRIED_INTERVAL_MS = 1000,
    ANSWER_MS = 10000,
    RETRY_MS = 5000,
    ROUTE_RETRY_LAST_MS = 300000,
    SHORTENED_MS = 600000,
    MAX_BODY_BYTES = 114688, /* the default of [oslo_middleware] max_request_body_size */
    RUN_BYTES = 144,         /* no run is longer */
    SPARE_BYTES = 2048,      /* for what state_of() leaves out, other than the runs */
    LEAST_RUNS = 20,
};

typedef enum { POST_CHECK_IN, POST_STORAGE_REPORT, POST_LAST } PostKind;

struct MskCheckInSender {
    MskNotifier *notifier;
    MskDescribeFunc describe;
    MskAcknowledgedFunc acknowledged;
    void *data;
    MskSenderKind kind;

    int64_t counter;
    char *state;      /* (nullable) what that counter stands for */
    bool has_changed; /* whatever a comparison with that says */
    bool needs_review;
    bool is_stopped;

    unsigned timer;      /* until the next review or post; during a post until it is given up */
    int64_t due_mono_us; /* of the next post, changed or not */
    MskHttpCall *call;   /* (nullable) */
    PostKind posting;
    MskCheckIn *posted;      /* (nullable) the last check-in that was sent */
    int64_t next_mono_us;    /* becomes due_mono_us if that post succeeds */
    int64_t hurried_mono_us; /* of the next post, if that is before hurry_end_mono_us */
    int64_t hurry_end_mono_us;

    unsigned route_retry_ms; /* 0 unless the API lacks or refuses the route */
    int64_t route_mono_us;   /* until then it gets storage reports only */
    bool lacks_storage_route;
    bool was_refused; /* the last check-in, with 401 or 403 */
    int64_t shortened_until_mono_us;

    /* What was logged last. */
    bool is_failing;
    bool is_storage_failing;
    char *name_problem; /* (nullable) */
    char *host;         /* (nullable) */
};

static int64_t
after_ms(int64_t delay_ms)
{
    return g_get_monotonic_time() + delay_ms * 1000;
}

/* ---- bodies ------------------------------------------------------------------------------ */

char *
msk_check_in_body(MskCheckIn *check_in)
{
    check_in->clock.wall_us = MAX(g_get_real_time(), 1);
    json_auto_t *body = json_pack("{s:o}", "check_in", msk_check_in_to_json(check_in));

    return json_dumps(body, JSON_COMPACT);
}

static char *
storage_report_body(const MskCheckIn *check_in)
{
    json_auto_t *body =
        json_pack("{s:{s:s?, s:o, s:o}}", "storage_report", "hostname", check_in->hostname,
                  "storages", msk_storage_report_storages(check_in->storage), "instances",
                  msk_storage_report_users(check_in->storage));

    return json_dumps(body, JSON_COMPACT);
}

/* Returns: (transfer full) the JSON of all that does not change with time alone, without the runs.
 */
static char *
state_of(const MskCheckIn *check_in)
{
    json_auto_t *json = msk_check_in_to_json(check_in);
    const json_t *storages = json_object_get(json, "storages");

    for (size_t i = 0; i < json_array_size(storages); i++) {
        (void) json_object_del(json_array_get(storages, i), "seconds"); /* each has it */
    }
    (void) json_object_del(json_object_get(json, MSK_HEARTBEAT_KEY), "counter"); /* if it has one */
    (void) json_object_del(json, "runs");                                        /* if it has any */
    return json_dumps(json, JSON_COMPACT);
}

static void
limit_runs(MskCheckIn *check_in, int64_t room_bytes)
{
    int64_t most = MAX(room_bytes / RUN_BYTES, LEAST_RUNS);

    if (check_in->runs->len > most) {
        g_array_set_size(check_in->runs, (unsigned) most);
        check_in->are_runs_complete = false;
    }
}

static void
shorten(MskCheckIn *check_in)
{
    g_clear_pointer(&check_in->storage, msk_storage_report_free);
    g_array_set_size(check_in->hosts, 0);
    limit_runs(check_in, 0);
    msk_check_in_add_problem(check_in, MSK_PROBLEM_LIMITED,
                             "its list of storages or hosts is too large for the API",
                             "raise [oslo_middleware] max_request_body_size in masakari.conf");
}

/* ---- answers ----------------------------------------------------------------------------- */

void
msk_check_in_verdict_clear(MskCheckInVerdict *self)
{
    g_clear_pointer(&self->host, g_free);
    g_clear_pointer(&self->problem, g_free);
}

void
msk_check_in_verdict_read(const MskHttpAnswer *answer, MskSenderKind kind, MskCheckInVerdict *ret)
{
    json_auto_t *body = json_loadb(answer->body, answer->body_length, 0, NULL);
    const json_t *fields = json_object_get(body, "check_in");
    const char *status = json_string_value(json_object_get(fields, "status"));
    /* A host monitor reports other hosts, so it may run on a control host. */
    bool is_fine = kind == MSK_SENDER_HOST_MONITOR && g_strcmp0(status, "unknown_host") == 0;

    *ret = (MskCheckInVerdict){
        .host = g_strdup(json_string_value(json_object_get(fields, "host"))),
        .problem = is_fine ? NULL : g_strdup(json_string_value(json_object_get(fields, "message"))),
        .clock_offset_s = json_integer_value(json_object_get(fields, "clock_offset")),
        .is_unchecked = json_is_false(json_object_get(fields, "authenticated"))};
}

static void
take_verdict(MskCheckInSender *self, const MskHttpAnswer *answer)
{
    g_auto(MskCheckInVerdict) verdict = {0};

    msk_check_in_verdict_read(answer, self->kind, &verdict);
    if (verdict.problem != NULL && g_strcmp0(verdict.problem, self->name_problem) != 0) {
        log_warning("%s", verdict.problem);
    } else if (verdict.problem == NULL && verdict.host != NULL &&
               (self->name_problem != NULL || g_strcmp0(verdict.host, self->host) != 0)) {
        log_info("checked in for host %s", verdict.host);
    } else if (self->is_failing || self->route_retry_ms != 0) {
        log_info("the API accepts this monitor's check-ins again");
    }
    if (verdict.problem == NULL && verdict.host != NULL) {
        self->acknowledged(self->posted, self->data);
    } else if (self->posted->runs->len > 0) {
        self->has_changed = true; /* the API reads the runs only if the counter has risen */
    }
    g_free(self->name_problem);
    g_free(self->host);
    self->name_problem = g_steal_pointer(&verdict.problem);
    self->host = g_steal_pointer(&verdict.host);
    self->is_failing = false;
    self->is_storage_failing = false;
    self->route_retry_ms = 0;
    self->route_mono_us = 0;
}

/* Monitors that have failed together must not come back together. */
static void
retry_soon(MskCheckInSender *self)
{
    self->due_mono_us = after_ms(g_random_int_range(RETRY_MS / 2, RETRY_MS));
}

static void
note_failure(MskCheckInSender *self, const char *reason)
{
    bool *is_logged =
        self->posting == POST_STORAGE_REPORT ? &self->is_storage_failing : &self->is_failing;

    if (*is_logged) {
        log_debug("checking in has failed again: %s", reason);
    } else if (self->posting == POST_STORAGE_REPORT) {
        log_warning("the health of this host's storage cannot be reported, so the engine does not "
                    "act on it: %s",
                    reason);
    } else {
        log_warning("this monitor cannot check in, so it counts as dead until it can: %s", reason);
    }
    *is_logged = true;
    retry_soon(self);
}

/* Behind a load balancer, only one of the APIs may be that old, so the first pause is short. */
static void
fall_back_to_storage_reports(MskCheckInSender *self)
{
    self->route_retry_ms = CLAMP(self->route_retry_ms * 2, RETRY_MS, ROUTE_RETRY_LAST_MS);
    self->route_mono_us = after_ms(self->route_retry_ms);
    self->lacks_storage_route = false;
    self->due_mono_us = 0;
}

static void
note_missing_route(MskCheckInSender *self)
{
    if (self->route_retry_ms == 0) {
        log_info("the API takes no check-ins: it is Python Masakari's, or of release 0.4.0 or "
                 "older. Notifications work, but nothing verifies that this monitor runs");
    }
    self->is_failing = false;
    fall_back_to_storage_reports(self);
}

/* If a renewed token is refused too, its access rules may allow only the routes of 0.4.0. The
 * answer to a storage report tells that from a token that is refused everywhere. */
static void
note_refusal(MskCheckInSender *self, unsigned status)
{
    if (self->posting == POST_CHECK_IN && self->was_refused && self->posted->storage != NULL) {
        fall_back_to_storage_reports(self);
        return;
    }
    if (self->was_refused) {
        self->route_retry_ms = 0;
        self->route_mono_us = 0;
    }
    msk_notifier_renew_token(self->notifier, status);
}

static void
note_storage_delivered(MskCheckInSender *self)
{
    if (self->is_storage_failing) {
        log_info("the health of this host's storage is reported again");
        self->is_storage_failing = false;
    }
    if (self->was_refused && self->route_retry_ms == RETRY_MS) {
        log_warning("the API takes this monitor's storage reports, but refuses its check-ins; %s",
                    MSK_ALLOW_CHECK_INS);
    }
}

static void
take_answer(MskCheckInSender *self, const MskHttpAnswer *answer)
{
    bool is_check_in = self->posting == POST_CHECK_IN;
    bool lacks_route = answer->status == 404 || answer->status == 405;
    bool is_refused = answer->status == 401 || answer->status == 403;

    if (answer->status / 100 == 2) {
        if (is_check_in) {
            take_verdict(self, answer);
        } else {
            note_storage_delivered(self);
        }
        self->due_mono_us = self->next_mono_us;
    } else if (lacks_route && is_check_in) {
        note_missing_route(self);
    } else if (lacks_route) {
        note_failure(self, "the API is Python Masakari's, or older than 0.4.0");
        self->lacks_storage_route = true;
    } else {
        g_autofree char *reason =
            g_strdup_printf("the API answered %u: %.300s", answer->status, answer->body);

        note_failure(self, reason);
        if (is_refused) {
            note_refusal(self, answer->status);
        } else if (answer->status == 413 && is_check_in) {
            self->shortened_until_mono_us = after_ms(SHORTENED_MS);
        } else if (answer->status == 400 && !is_check_in) {
            self->due_mono_us = self->next_mono_us; /* its host is in no segment */
        }
    }
    if (is_check_in) {
        self->was_refused = is_refused;
    }
}

/* ---- sending ----------------------------------------------------------------------------- */

static gboolean on_timer(void *data);

static void
wake_at(MskCheckInSender *self, int64_t mono_us)
{
    g_clear_handle_id(&self->timer, g_source_remove);
    self->timer = g_timeout_add((unsigned) (MAX(mono_us - g_get_monotonic_time(), 0) / 1000 + 1),
                                on_timer, self);
}

/* Haste does not help with an API that lacks the route or refuses the token. */
static int64_t
next_post_mono_us(const MskCheckInSender *self)
{
    bool is_hurried = self->hurried_mono_us < self->hurry_end_mono_us &&
                      self->route_retry_ms == 0 && !self->was_refused;

    return is_hurried ? MIN(self->due_mono_us, self->hurried_mono_us) : self->due_mono_us;
}

static void
plan(MskCheckInSender *self)
{
    int64_t due_mono_us = self->route_mono_us > g_get_monotonic_time()
                              ? MIN(self->due_mono_us, self->route_mono_us)
                              : next_post_mono_us(self);

    wake_at(self, self->needs_review ? MIN(due_mono_us, after_ms(GATHER_MS)) : due_mono_us);
}

static void
on_posted(const MskHttpAnswer *answer, const GError *error, void *data)
{
    MskCheckInSender *self = data;

    self->call = NULL;
    if (self->posting == POST_LAST) {
        return;
    }
    if (answer != NULL) {
        take_answer(self, answer);
    } else {
        note_failure(self, error->message);
    }
    plan(self);
}

/* @body: (transfer full) */
static void
post(MskCheckInSender *self, PostKind kind, char *body, int interval_s)
{
    self->posting = kind;
    self->next_mono_us = after_ms((int64_t) interval_s * 1000);
    self->hurried_mono_us = after_ms(HURRIED_INTERVAL_MS);
    self->call = msk_notifier_request(
        self->notifier, kind == POST_STORAGE_REPORT ? "/storage-reports" : "/check-ins", body,
        on_posted, self);
    g_free(body);
    if (self->call == NULL) {
        retry_soon(self); /* the notifier logs why it has no token */
    }
}

static int
storage_interval_s(const MskStorageReport *report)
{
    for (unsigned i = 0; i < report->storages->len; i++) {
        const MskStorage *storage = &g_array_index(report->storages, MskStorage, i);

        if (msk_storage_is_broken(storage->health) || storage->is_absent) {
            return MSK_STORAGE_OUTAGE_REPORT_S;
        }
    }
    return MSK_STORAGE_REPORT_S;
}

/* The time since the boot rises across restarts of the monitor, without a file. */
static void
count_change(MskCheckInSender *self)
{
    self->counter = MAX(self->counter + 1, msk_now_us());
}

static void
post_if_due(MskCheckInSender *self)
{
    g_autoptr(MskCheckIn) check_in = self->describe(self->data);
    int64_t now_mono_us = g_get_monotonic_time();

    if (now_mono_us < self->shortened_until_mono_us) {
        shorten(check_in);
    }
    g_autofree char *state = state_of(check_in);
    bool has_changed = self->has_changed || g_strcmp0(state, self->state) != 0;
    bool has_route = now_mono_us >= self->route_mono_us;

    limit_runs(check_in, MAX_BODY_BYTES - SPARE_BYTES - (int64_t) strlen(state));
    self->kind = check_in->kind;
    self->needs_review = false;
    self->has_changed = false;
    if (has_changed) {
        count_change(self);
        g_free(self->state);
        self->state = g_steal_pointer(&state);
    }
    check_in->counter = self->counter;
    if (has_route && self->route_mono_us != 0) {
        self->route_mono_us = 0;
    } else if (!has_changed && now_mono_us < next_post_mono_us(self)) {
        return;
    }
    if (has_route) {
        post(self, POST_CHECK_IN, msk_check_in_body(check_in), check_in->interval_s);
        msk_check_in_free(self->posted);
        self->posted = g_steal_pointer(&check_in);
    } else if (check_in->storage != NULL && !self->lacks_storage_route) {
        post(self, POST_STORAGE_REPORT, storage_report_body(check_in),
             storage_interval_s(check_in->storage));
    } else {
        self->due_mono_us = self->route_mono_us;
    }
}

static gboolean
on_timer(void *data)
{
    MskCheckInSender *self = data;

    self->timer = 0;
    if (self->call != NULL) {
        g_clear_pointer(&self->call, msk_http_call_cancel);
        note_failure(self, "the API has not answered for 10 s");
    } else {
        post_if_due(self);
    }
    if (self->call != NULL) {
        wake_at(self, after_ms(ANSWER_MS));
    } else {
        plan(self);
    }
    return G_SOURCE_REMOVE;
}

void
msk_check_in_sender_review(MskCheckInSender *self, bool has_changed)
{
    bool is_planned = self->needs_review || self->call != NULL || self->is_stopped;

    self->has_changed = self->has_changed || has_changed;
    self->needs_review = true;
    if (!is_planned) {
        plan(self);
    }
}

void
msk_check_in_sender_hurry(MskCheckInSender *self, unsigned more_ms)
{
    int64_t end_mono_us = after_ms((int64_t) more_ms + HURRY_MS + HURRIED_INTERVAL_MS / 2);

    self->hurried_mono_us = 0;
    self->hurry_end_mono_us = MAX(self->hurry_end_mono_us, end_mono_us);
    if (self->call == NULL && !self->is_stopped) {
        plan(self);
    }
}

void
msk_check_in_sender_stop(MskCheckInSender *self, MskCheckIn *last)
{
    g_autoptr(MskCheckIn) check_in = last;

    if (self->is_stopped) {
        return;
    }
    self->is_stopped = true;
    g_clear_handle_id(&self->timer, g_source_remove);
    g_clear_pointer(&self->call, msk_http_call_cancel);
    count_change(self);
    check_in->counter = self->counter;
    check_in->is_stopped = true;
    post(self, POST_LAST, msk_check_in_body(check_in), 0);
}

bool
msk_check_in_sender_is_busy(const MskCheckInSender *self)
{
    return self->call != NULL;
}

MskCheckInSender *
msk_check_in_sender_new(MskNotifier *notifier, MskDescribeFunc describe,
                        MskAcknowledgedFunc acknowledged, void *data)
{
    MskCheckInSender *self = g_new0(MskCheckInSender, 1);

    self->notifier = notifier;
    self->describe = describe;
    self->acknowledged = acknowledged;
    self->data = data;
    self->due_mono_us = after_ms(GATHER_MS);
    plan(self);
    return self;
}

void
msk_check_in_sender_free(MskCheckInSender *self)
{
    if (self == NULL) {
        return;
    }
    g_clear_handle_id(&self->timer, g_source_remove);
    g_clear_pointer(&self->call, msk_http_call_cancel);
    msk_check_in_free(self->posted);
    g_free(self->state);
    g_free(self->name_problem);
    g_free(self->host);
    g_free(self);
}
