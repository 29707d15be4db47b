/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/core/recovery.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include "base/datetime.h"
#include "engine/core/engine_events.h"
#include "engine/core/engine_metrics.h"
#include "engine/core/hooks.h"
#include "engine/host/process_recovery.h"
#include "engine/instance/instance_recovery.h"
#include "engine/libvirt/libvirt_host_recovery.h"
#include "engine/libvirt/libvirt_instance.h"
#include "engine/nova/nova_host_recovery.h"
#include "engine/nova/nova_instance.h"
#include "store/claims.h"
#include "store/host_rows.h"
#include "store/progress_rows.h"

#define LOG_NAME "masakari.engine.manager"
#include "base/log.h"

#define DATABASE_RETRY_US INT64_C(500000)
#define WATCH_US          INT64_C(1000000)
#define LEASE_POLL_US     INT64_C(100000)
#define LEASE_MARGIN_US   INT64_C(2000000)  /* left for the request itself */
#define UNDO_US           INT64_C(15000000) /* for a lease, when the recovery is stopped */
/* Between requests that fail: */
#define FIRST_RETRY_US INT64_C(500000)
#define MAX_RETRY_US   (INT64_C(30) * G_USEC_PER_SEC)
/* While another recovery has the same instance or host: */
#define FIRST_BUSY_US INT64_C(50000)
#define MAX_BUSY_US   INT64_C(1600000)
/* Failed hosts are tried again: */
#define FIRST_AGAIN_US (INT64_C(120) * G_USEC_PER_SEC)
#define MAX_AGAIN_US   (INT64_C(3600) * G_USEC_PER_SEC)

MskRecovery *
msk_recovery_new(const MskRecoveryContext *context, const char *engine_uuid, MskClaim *claim)
{
    MskRecovery *self = g_new0(MskRecovery, 1);

    self->context = context;
    self->claim = claim;
    self->engine_uuid = g_strdup(engine_uuid);
    self->ref = (MskClaimRef){.notification_uuid = claim->notification->uuid,
                              .engine_uuid = self->engine_uuid,
                              .epoch = claim->epoch};
    self->request_id = g_strconcat("req-", claim->notification->uuid, NULL);
    self->claimed_mono_us = g_get_monotonic_time();
    self->stop_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    g_mutex_init(&self->lock);
    g_cond_init(&self->changed);
    return self;
}

void
msk_recovery_free(MskRecovery *self)
{
    g_free(self->engine_uuid);
    g_free(self->request_id);
    msk_host_free(self->host);
    msk_triage_clear(&self->triage);
    g_clear_pointer(&self->earlier_hooks, g_hash_table_unref);
    (void) close(self->stop_fd); /* nothing is lost by a failure */
    g_mutex_clear(&self->lock);
    g_cond_clear(&self->changed);
    msk_flow_progress_free(self->progress);
    g_free(self->error);
    g_free(self->message);
    msk_claim_free(self->claim);
    g_free(self);
}

static const char *
uuid_of(const MskRecovery *self)
{
    return self->claim->notification->uuid;
}

/* ---- waiting and stopping ---------------------------------------------------------------- */

void
msk_recovery_stop(MskRecovery *self, MskStop why)
{
    g_mutex_lock(&self->lock);
    if (self->stop == MSK_GO_ON) {
        self->stop = why;
    }
    g_mutex_unlock(&self->lock);
    (void) eventfd_write(self->stop_fd, 1); /* without it, a program runs to its time limit */
    msk_task_wake(&self->changed);
}

static MskStop
stop_of(MskRecovery *self)
{
    g_mutex_lock(&self->lock);
    MskStop stop = self->stop;
    g_mutex_unlock(&self->lock);
    return stop;
}

bool
msk_recovery_is_stopped(MskRecovery *self)
{
    return stop_of(self) != MSK_GO_ON;
}

static void save_changed_progress(MskRecovery *self);

bool
msk_recovery_pause(MskRecovery *self, int64_t duration_us)
{
    int64_t until_us = msk_now_us() + duration_us;

    save_changed_progress(self);
    g_mutex_lock(&self->lock);
    while (self->stop == MSK_GO_ON && msk_now_us() < until_us) {
        (void) msk_task_wait(&self->changed, &self->lock, until_us);
    }
    bool go_on = self->stop == MSK_GO_ON;
    g_mutex_unlock(&self->lock);
    return go_on;
}

/* ---- side by side ------------------------------------------------------------------------ */

typedef struct {
    MskRecovery *recovery;
    void (*one)(void *data, unsigned i);
    void *data;
    unsigned n;

    GMutex lock; /* of what follows */
    GCond changed;
    unsigned next;
    unsigned n_running;
} Crew;

static bool
take_next(Crew *self, unsigned *ret)
{
    g_mutex_lock(&self->lock);
    bool more = self->next < self->n;
    *ret = self->next;
    self->next += more ? 1 : 0;
    g_mutex_unlock(&self->lock);
    return more;
}

static void
work(void *data)
{
    Crew *self = data;
    unsigned i = 0;

    while (!msk_recovery_is_stopped(self->recovery) && take_next(self, &i)) {
        self->one(self->data, i);
    }
    g_mutex_lock(&self->lock);
    self->n_running--;
    g_mutex_unlock(&self->lock);
    msk_task_wake(&self->changed);
}

static bool
are_running(Crew *self)
{
    g_mutex_lock(&self->lock);
    if (self->n_running > 0) {
        (void) msk_task_wait(&self->changed, &self->lock, msk_now_us() + WATCH_US);
    }
    bool running = self->n_running > 0;
    g_mutex_unlock(&self->lock);
    return running;
}

void
msk_recovery_each(MskRecovery *self, unsigned n, unsigned at_once,
                  void (*one)(void *data, unsigned i), void (*watch)(void *data), void *data)
{
    unsigned n_threads = MIN(n, at_once);
    g_autofree MskTask **threads = g_new0(MskTask *, n_threads + 1);
    Crew crew = {.recovery = self, .one = one, .data = data, .n = n, .n_running = n_threads};

    g_mutex_init(&crew.lock);
    g_cond_init(&crew.changed);
    for (unsigned i = 0; i < n_threads; i++) {
        threads[i] = msk_task_start("evacuate", work, &crew);
    }
    while (are_running(&crew)) {
        if (watch != NULL) {
            watch(data);
        }
        (void) msk_recovery_pause(self, 0); /* saves the progress */
    }
    for (unsigned i = 0; i < n_threads; i++) {
        msk_task_join(threads[i]);
    }
    g_mutex_clear(&crew.lock);
    g_cond_clear(&crew.changed);
}

/* ---- the database ------------------------------------------------------------------------ */

bool
msk_recovery_store_again(MskRecovery *self, MskStoreResult result, GError **error)
{
    msk_outage_log_add(self->context->outages, result, *error);
    g_clear_error(error);
    if (result == MSK_STORE_LOST) {
        msk_recovery_stop(self, MSK_CLAIM_LOST);
    }
    return result == MSK_STORE_FAILED && msk_recovery_pause(self, DATABASE_RETRY_US);
}

bool
msk_recovery_save_state(MskRecovery *self, const char *state)
{
    g_autoptr(GError) error = NULL;
    MskStoreResult result = MSK_STORE_DONE;

    do {
        result = msk_store_claim_save_state(self->context->store, &self->ref, state, &error);
    } while (msk_recovery_store_again(self, result, &error));
    return result == MSK_STORE_DONE;
}

/* ---- progress ---------------------------------------------------------------------------- */

/* Returns: (transfer full) (nullable) NULL when another thread saves it. */
static MskFlowProgress *
take_progress(MskRecovery *self, bool changed_only)
{
    MskFlowProgress *copy = NULL;

    g_mutex_lock(&self->lock);
    if (self->progress != NULL && !self->saving && (self->progress_changed || !changed_only)) {
        copy = msk_flow_progress_copy(self->progress);
        self->progress_changed = false;
        self->saving = true;
    }
    g_mutex_unlock(&self->lock);
    return copy;
}

static MskStoreResult
save_progress(MskRecovery *self, const MskFlowProgress *progress, GError **error)
{
    MskStoreResult result = msk_store_progress_save(self->context->store, &self->ref,
                                                    self->names->book, progress, error);

    g_mutex_lock(&self->lock);
    self->saving = false;
    self->progress_changed = self->progress_changed || result == MSK_STORE_FAILED;
    g_mutex_unlock(&self->lock);
    return result;
}

/* When it fails, the next pause tries again. */
static void
save_changed_progress(MskRecovery *self)
{
    g_autoptr(MskFlowProgress) progress = take_progress(self, true);
    g_autoptr(GError) error = NULL;

    if (progress == NULL) {
        return;
    }
    MskStoreResult result = save_progress(self, progress, &error);

    msk_outage_log_add(self->context->outages, result, error);
    if (result == MSK_STORE_LOST) {
        msk_recovery_stop(self, MSK_CLAIM_LOST);
    }
}

bool
msk_recovery_save_progress(MskRecovery *self)
{
    g_autoptr(GError) error = NULL;
    MskStoreResult result = MSK_STORE_DONE;

    do {
        g_autoptr(MskFlowProgress) progress = take_progress(self, false);

        result = progress != NULL ? save_progress(self, progress, &error) : MSK_STORE_DONE;
    } while (msk_recovery_store_again(self, result, &error));
    return result == MSK_STORE_DONE && !msk_recovery_is_stopped(self);
}

void
msk_recovery_log_row(MskRecovery *self, const char *task, MskProgressState state, double progress,
                     const char *text)
{
    log_info("Notification %s: %s", uuid_of(self), text);
    g_mutex_lock(&self->lock);
    MskTaskProgress *row = msk_flow_progress_task(self->progress, task);

    msk_task_progress_add(row, g_get_real_time(), progress, text);
    row->state = state;
    self->progress_changed = true;
    g_mutex_unlock(&self->lock);
}

void
msk_recovery_log(MskRecovery *self, unsigned task, double progress, const char *format, ...)
{
    const char *row = self->names->tasks[msk_recovery_flow_row(self->tasks, task)];
    va_list arguments;

    va_start(arguments, format);
    g_autofree char *text = g_strdup_vprintf(format, arguments);
    va_end(arguments);
    msk_recovery_log_row(self, row, progress < 1.0 ? MSK_PROGRESS_RUNNING : MSK_PROGRESS_SUCCESS,
                         progress, text);
}

/* An engine that takes over goes on with the progress of the one before it. */
static bool
load_progress(MskRecovery *self)
{
    g_autoptr(GPtrArray) flows = NULL;
    g_autoptr(GError) error = NULL;
    MskStoreResult result = MSK_STORE_DONE;

    if (!self->claim->taken_over && self->claim->attempt <= 1) {
        return true;
    }
    do {
        result = msk_store_progress_list(self->context->store, uuid_of(self), &flows, &error);
    } while (msk_recovery_store_again(self, result, &error));
    if (result != MSK_STORE_DONE || flows->len == 0) {
        return result == MSK_STORE_DONE;
    }
    const MskFlowProgress *last = g_ptr_array_index(flows, flows->len - 1);

    self->earlier_hooks = msk_hooks_earlier(flows);
    if (self->claim->taken_over && last->state == MSK_PROGRESS_RUNNING) {
        self->progress = msk_flow_progress_copy(last);
    }
    return true;
}

bool
msk_recovery_host_is_back(const MskRecovery *self)
{
    return self->claim->attempt > 1 && !self->claim->taken_over && !self->host->on_maintenance;
}

bool
msk_recovery_begin(MskRecovery *self, const MskRecoveryNames *names, MskFlowKind kind)
{
    self->names = names;
    self->tasks = self->context->settings->flows->flows[kind];
    if (!load_progress(self)) {
        return false;
    }
    if (self->progress == NULL) {
        self->progress = msk_flow_progress_new(names->flow);
    }
    for (unsigned task = 0; names->tasks[task] != NULL; task++) {
        if (msk_recovery_flow_has(self->tasks, task)) {
            (void) msk_flow_progress_task(self->progress, names->tasks[task]); /* pending */
        }
    }
    for (unsigned i = 0; i < self->tasks->tasks->len; i++) {
        const MskExecTask *hook = g_ptr_array_index(self->tasks->tasks, i);

        (void) msk_flow_progress_task(self->progress, hook->name);
    }
    return true;
}

/* ---- the cloud --------------------------------------------------------------------------- */

MskComputeCall
msk_recovery_read(const MskRecovery *self)
{
    return (MskComputeCall){.request_id = self->request_id};
}

static void
count_request(MskRecovery *self)
{
    g_mutex_lock(&self->lock);
    bool first = !self->requested;
    self->requested = true;
    g_mutex_unlock(&self->lock);
    if (first) {
        msk_engine_count_order(self->claim->notification->type, self->claimed_mono_us);
    }
}

/* Also while the recovery is stopped. */
static void
wait_a_moment(MskRecovery *self)
{
    g_mutex_lock(&self->lock);
    (void) msk_task_wait(&self->changed, &self->lock, msk_now_us() + LEASE_POLL_US);
    g_mutex_unlock(&self->lock);
}

static bool
wait_for_lease(MskRecovery *self, MskStop most, MskComputeCall *ret)
{
    int64_t deadline_us = most == MSK_GO_ON ? INT64_MAX : msk_now_us() + UNDO_US;

    for (MskStop stop = stop_of(self);
         (stop == MSK_GO_ON || stop == most) && msk_now_us() < deadline_us; stop = stop_of(self)) {
        int64_t until_us = *self->context->lease_until_us - LEASE_MARGIN_US;

        if (msk_now_us() < until_us) {
            count_request(self);
            *ret = (MskComputeCall){.request_id = self->request_id, .until_us = until_us};
            return true;
        }
        wait_a_moment(self);
    }
    return false;
}

bool
msk_recovery_may_change(MskRecovery *self, MskComputeCall *ret)
{
    return wait_for_lease(self, MSK_GO_ON, ret);
}

bool
msk_recovery_may_undo(MskRecovery *self, MskComputeCall *ret)
{
    return wait_for_lease(self, MSK_CANCELLED, ret);
}

void
msk_recovery_failed(MskRecovery *self, const GError *error)
{
    g_mutex_lock(&self->lock);
    bool new = g_strcmp0(self->error, error->message) != 0;
    if (new) {
        g_free(self->error);
        self->error = g_strdup(error->message);
    }
    g_mutex_unlock(&self->lock);
    if (new) {
        log_warning("Notification %s: %s", uuid_of(self), error->message);
    }
}

bool
msk_recovery_back_off(MskRecovery *self, unsigned *n_tries, const MskComputeCall *call,
                      const GError *error)
{
    int64_t pause_us = MIN(FIRST_RETRY_US << MIN(*n_tries, 6u), MAX_RETRY_US);

    msk_recovery_failed(self, error);
    (*n_tries)++;
    return msk_recovery_pause(self, MAX(pause_us, (int64_t) call->retry_after_s * G_USEC_PER_SEC));
}

/* ---- what the notification calls for ----------------------------------------------------- */

static bool
find_host(MskRecovery *self)
{
    const MskNotification *notification = self->claim->notification;
    g_autoptr(GError) error = NULL;
    MskStoreResult result = MSK_STORE_DONE;

    do {
        result = msk_store_host_get(self->context->store, NULL, notification->source_host_uuid,
                                    &self->host, &error);
    } while (msk_recovery_store_again(self, result, &error));
    if (result == MSK_STORE_NOT_FOUND) {
        return msk_recovery_end(self, MSK_NOTIFICATION_ERROR, false, "its host does not exist",
                                g_strdup("The host of this notification does not exist."));
    }
    return result == MSK_STORE_DONE;
}

/* A report may have waited for an engine for days. By then it tells nothing. */
static bool
is_expired(const MskRecovery *self)
{
    return self->claim->attempt == 1 && !self->claim->taken_over &&
           g_get_real_time() - self->claim->notification->generated_time_us >
               self->context->settings->expiry_age_us;
}

static void
notify_start(MskRecovery *self)
{
    if (msk_engine_notifies(&self->triage)) {
        msk_engine_notify_begin(self->context->events, self->claim);
    }
}

static bool
triage(MskRecovery *self)
{
    const MskCompute *compute = self->context->compute;
    const MskSegment *segment = self->host->segment;

    self->triage = msk_notification_triage(
        self->claim->notification, segment == NULL || segment->enabled, compute->driver->is_cloud);
    if (is_expired(self)) {
        log_error("Notification %s is expired: it was too old when this engine took it",
                  uuid_of(self));
        return msk_recovery_end(
            self, MSK_NOTIFICATION_FAILED, false, "it is expired: nothing is done for it any more",
            g_strdup("The notification is expired: it was too old when an engine took it."));
    }
    notify_start(self);
    return self->triage.kind != MSK_TRIAGE_END ||
           msk_recovery_end(self, self->triage.status, false, self->triage.reason,
                            g_strdup(self->triage.message));
}

/* One recovery of an instance or a host at a time, whichever engine has it. */
static bool
hold(MskRecovery *self)
{
    bool of_instance = self->triage.kind == MSK_TRIAGE_RECOVER_INSTANCE;
    const char *kind = of_instance ? "instance" : "host";
    const char *uuid = of_instance ? self->triage.instance_uuid : self->host->uuid;
    g_autofree char *subject = g_strconcat(kind, " ", uuid, NULL);
    g_autoptr(GError) error = NULL;

    for (int64_t pause_us = FIRST_BUSY_US;; pause_us = MIN(2 * pause_us, MAX_BUSY_US)) {
        MskStoreResult result =
            msk_store_claim_hold(self->context->store, &self->ref, subject, &error);

        if (result == MSK_STORE_BUSY && pause_us == FIRST_BUSY_US) {
            log_info("Notification %s waits: %s %s is being recovered already", uuid_of(self), kind,
                     of_instance ? uuid : self->host->name);
        }
        if (result != MSK_STORE_BUSY && !msk_recovery_store_again(self, result, &error)) {
            return result == MSK_STORE_DONE;
        }
        if (!msk_recovery_pause(self, result == MSK_STORE_BUSY ? pause_us : 0)) {
            return false;
        }
    }
}

static void
recover(MskRecovery *self)
{
    if (!find_host(self) || !triage(self) || !hold(self)) {
        return;
    }
    switch (self->triage.kind) {
    case MSK_TRIAGE_RECOVER_INSTANCE:
        msk_recover_instance(self, self->context->compute->driver->is_cloud
                                       ? &msk_nova_instance_backend
                                       : &msk_libvirt_instance_backend);
        return;
    case MSK_TRIAGE_RECOVER_HOST:
        if (self->context->compute->driver->is_cloud) {
            msk_recover_nova_host(self);
        } else {
            msk_recover_libvirt_host(self);
        }
        return;
    case MSK_TRIAGE_RECOVER_PROCESS:
        msk_recover_process(self);
        return;
    case MSK_TRIAGE_END:
        return;
    }
    g_assert_not_reached();
}

/* ---- the end ----------------------------------------------------------------------------- */

bool
msk_recovery_end(MskRecovery *self, MskNotificationStatus status, bool reverted, const char *reason,
                 char *message)
{
    self->ended = true;
    self->status = status;
    self->reverted = reverted;
    self->reason = reason;
    self->message = message;
    return false;
}

/* Returns: when it is to be tried again, since the epoch; 0: never. */
static int64_t
next_try(const MskRecovery *self)
{
    int64_t attempt = self->claim->attempt;
    int64_t now_us = g_get_real_time();
    int64_t pause_us = FIRST_AGAIN_US << MIN(MAX(attempt, 2) - 2, 8);
    int64_t last_us =
        self->claim->notification->generated_time_us + self->context->settings->expiry_age_us;
    int64_t next_us = now_us + MIN(pause_us, MAX_AGAIN_US);

    return self->try_again && self->status == MSK_NOTIFICATION_FAILED && next_us < last_us ? next_us
                                                                                           : 0;
}

static void
log_end(const MskRecovery *self)
{
    bool bad = self->status == MSK_NOTIFICATION_ERROR || self->status == MSK_NOTIFICATION_FAILED;
    double seconds =
        (double) (g_get_monotonic_time() - self->claimed_mono_us) / (double) G_USEC_PER_SEC;

    MSK_LOG_AT(bad ? MSK_LOG_ERROR : MSK_LOG_INFO,
               "Notification %s exits with status: %s, %.3f s after it was claimed: %s%s%s",
               uuid_of(self), msk_notification_status_name(self->status), seconds, self->reason,
               self->message != NULL ? "; " : "", self->message != NULL ? self->message : "");
}

static void
announce_end(const MskRecovery *self)
{
    const char *why = self->message != NULL ? self->message : self->reason;

    log_end(self);
    msk_engine_count_end(self->claim->notification->type, self->status, self->claimed_mono_us);
    if (msk_engine_notifies(&self->triage)) {
        msk_engine_notify_end(self->context->events, self->claim->notification,
                              self->triage.kind != MSK_TRIAGE_END, self->status, why);
    }
}

static void
store_end(MskRecovery *self)
{
    g_autoptr(GError) error = NULL;
    MskStoreResult result = MSK_STORE_DONE;

    self->status = msk_notification_end_status(self->status, self->claim->attempt);
    int64_t next_us = next_try(self);

    if (next_us > 0) {
        g_autofree char *next = msk_datetime_format_sql(next_us);
        g_autofree char *message = self->message;

        self->message = g_strdup_printf("%s%s Next try: %.19s UTC.", message,
                                        g_str_has_suffix(message, ".") ? "" : ".", next);
    }
    if (self->progress != NULL) {
        msk_flow_progress_end(self->progress, self->reverted);
    }
    do {
        result = msk_store_claim_finish(
            self->context->store, &self->ref, self->status, self->message, next_us,
            self->names != NULL ? self->names->book : NULL, self->progress, &error);
    } while (msk_recovery_store_again(self, result, &error));
    if (result == MSK_STORE_DONE) {
        announce_end(self);
    } else {
        self->ended = false;
    }
}

/* Another engine goes on with it. */
static void
hand_back(MskRecovery *self)
{
    g_autoptr(GError) error = NULL;

    save_changed_progress(self);
    if (msk_store_claim_release(self->context->store, &self->ref, &error) == MSK_STORE_DONE) {
        log_info("Notification %s is handed back for another engine to go on with", uuid_of(self));
    } else {
        log_warning("Notification %s could not be handed back; an engine takes it over once this "
                    "one is gone",
                    uuid_of(self));
    }
}

/* The notification was ended by others; the instance or host is free for other recoveries. */
static void
let_go(MskRecovery *self)
{
    g_autoptr(GError) error = NULL;
    MskStoreResult result = msk_store_claim_finish(
        self->context->store, &self->ref, MSK_NOTIFICATION_FAILED, NULL, 0, NULL, NULL, &error);

    msk_outage_log_add(self->context->outages, result, error);
    log_warning("Notification %s was ended by others: its recovery is cancelled", uuid_of(self));
}

void
msk_recovery_run(MskRecovery *self)
{
    const MskNotification *notification = self->claim->notification;

    log_info("Processing notification %s of type: %s%s%s, generated %.3f s ago", notification->uuid,
             notification->type, self->claim->taken_over ? ", taken over from another engine" : "",
             self->claim->attempt > 1 ? ", once more after an error" : "",
             (double) (g_get_real_time() - notification->generated_time_us) / G_USEC_PER_SEC);
    msk_engine_count_claim(self->claim);
    recover(self);
    if (self->ended) {
        store_end(self);
    }
    if (self->ended) {
        return;
    }
    if (stop_of(self) == MSK_HAND_BACK) {
        hand_back(self);
    } else if (stop_of(self) == MSK_CANCELLED) {
        let_go(self);
    } else {
        log_warning("Notification %s is not ours any more, leaving it alone: another engine took "
                    "it over, or it was ended by others",
                    notification->uuid);
    }
}
