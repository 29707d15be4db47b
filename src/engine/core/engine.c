/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/core/engine.h"

#include "base/error.h"
#include "engine/core/engine_lock.h"
#include "engine/core/engine_metrics.h"
#include "engine/core/recovery.h"
#include "engine/host/host_return.h"
#include "engine/libvirt/libvirt_hosts.h"
#include "store/claims.h"
#include "store/failed_hosts.h"
#include "store/guest_rows.h"
#include "store/lease_watch.h"
#include "store/notification_rows.h"

#define LOG_NAME "masakari.engine.manager"
#include "base/log.h"

#define POLL_US    (INT64_C(2) * G_USEC_PER_SEC)
#define LEASE_MS   12000
#define RENEW_US   INT64_C(3500000)
#define RETURNS_US (INT64_C(5) * G_USEC_PER_SEC)
/* Services remember for five minutes that a token is good. */
#define ASK_NOVA_US       (INT64_C(240) * G_USEC_PER_SEC)
#define ASK_NOVA_AGAIN_US (INT64_C(30) * G_USEC_PER_SEC)
#define MAX_RECOVERIES    1000u
#define DRAIN_US          (INT64_C(1) * G_USEC_PER_SEC)
#define LEAVE_US          (INT64_C(15) * G_USEC_PER_SEC) /* for requests that are under way */

typedef enum {
    WORK_RECOVERY,   /* of a notification */
    WORK_RETURN,     /* takes a host back into service */
    WORK_GUEST_HOST, /* looks after a host without a cloud */
    WORK_ASK_NOVA,   /* whether it answers */
} WorkKind;

/* A thread, and what it works on. */
typedef struct {
    MskEngine *engine;
    WorkKind kind;
    char *key;                      /* the uuid of the notification, or a name; see is_at_work() */
    MskRecovery *recovery;          /* of WORK_RECOVERY */
    MskHostReturn *host;            /* of WORK_RETURN */
    const MskGuestHost *guest_host; /* of WORK_GUEST_HOST, as is guest_hosts, which owns it */
    GPtrArray *guest_hosts;
    MskTask *task;
    bool over; /* the lock of the engine protects it */
} Work;

struct MskEngine {
    char *host;
    char *locks_dir;
    MskEngineSettings settings;
    MskRecoveryContext context;

    /* Only used by msk_engine_run(): */
    char *uuid; /* (nullable) another one after the lease was lost */
    MskEngineLock *lock_file;
    bool registered;
    int64_t renewed_us;
    int64_t polled_us;      /* when all kinds of work were looked for */
    int64_t returned_us;    /* when returning hosts were */
    int64_t expired_us;     /* when old notifications were */
    bool may_have_strays;   /* a claim failed: it may have worked without an answer */
    MskLeaseWatch *leases;  /* of the other engines */
    GPtrArray *dead_leases; /* (nullable) (element-type MskLease) */

    char *nova_failure; /* (nullable) the last one; only the thread that asks Nova uses it */
    _Atomic int64_t ask_nova_us;
    _Atomic int64_t lease_until_us;
    GMutex lock; /* of what follows */
    GCond changed;
    GPtrArray *works; /* Work */
    bool woken;
    bool stopping;
    bool left_threads; /* that still use all of this */
};

/* ---- threads ----------------------------------------------------------------------------- */

static void
free_work(void *data)
{
    Work *work = data;

    g_clear_pointer(&work->recovery, msk_recovery_free);
    g_clear_pointer(&work->host, msk_host_return_free);
    g_clear_pointer(&work->guest_hosts, g_ptr_array_unref);
    g_free(work->key);
    g_free(work);
}

/* Whoever has to see to Nova or the engine's account there learns of it before a host fails. And
 * when one does, the engine has a token that Nova knows. */
static void
ask_nova(MskEngine *self)
{
    MskComputeCall call = {0};
    g_autoptr(GError) error = NULL;
    bool answers =
        msk_heartbeats_read(self->context.heartbeats, self->context.compute, &call, &error);

    if (answers && self->nova_failure != NULL) {
        log_info("Nova answers again");
    } else if (!answers && g_strcmp0(self->nova_failure, error->message) != 0) {
        log_warning("Without Nova no host and no instance can be recovered, trying again: %s",
                    error->message);
    }
    g_free(self->nova_failure);
    self->nova_failure = answers ? NULL : g_strdup(error->message);
    self->ask_nova_us = msk_now_us() + (answers ? ASK_NOVA_US : ASK_NOVA_AGAIN_US);
}

static void
run_work(void *data)
{
    Work *work = data;
    MskEngine *engine = work->engine;

    switch (work->kind) {
    case WORK_RECOVERY:
        msk_recovery_run(work->recovery);
        break;
    case WORK_RETURN:
        msk_return_host(work->host);
        break;
    case WORK_GUEST_HOST:
        msk_look_after_libvirt_host(&engine->context, work->guest_hosts, work->guest_host);
        break;
    case WORK_ASK_NOVA:
        ask_nova(engine);
        break;
    }
    g_mutex_lock(&engine->lock);
    work->over = true;
    engine->woken = engine->woken || work->kind == WORK_RECOVERY || work->kind == WORK_RETURN ||
                    engine->stopping;
    g_mutex_unlock(&engine->lock);
    msk_task_wake(&engine->changed);
}

static Work *
new_work(MskEngine *engine, WorkKind kind, const char *key)
{
    Work *self = g_new0(Work, 1);

    self->engine = engine;
    self->kind = kind;
    self->key = g_strdup(key);
    return self;
}

/* @work: (transfer full) */
static void
start(MskEngine *self, Work *work)
{
    static const char *const names[] = {[WORK_RECOVERY] = "recovery",
                                        [WORK_RETURN] = "return",
                                        [WORK_GUEST_HOST] = "guest host",
                                        [WORK_ASK_NOVA] = "ask Nova"};

    g_mutex_lock(&self->lock);
    g_ptr_array_add(self->works, work);
    g_mutex_unlock(&self->lock);
    work->task = msk_task_start(names[work->kind], run_work, work);
}

static void
stop_recoveries(MskEngine *self, MskStop why)
{
    g_mutex_lock(&self->lock);
    for (unsigned i = 0; i < self->works->len; i++) {
        const Work *work = g_ptr_array_index(self->works, i);

        if (work->kind == WORK_RECOVERY) {
            msk_recovery_stop(work->recovery, why);
        }
    }
    g_mutex_unlock(&self->lock);
}

static void
stop_returns(MskEngine *self)
{
    g_mutex_lock(&self->lock);
    for (unsigned i = 0; i < self->works->len; i++) {
        const Work *work = g_ptr_array_index(self->works, i);

        if (work->kind == WORK_RETURN) {
            msk_host_return_stop(work->host);
        }
    }
    g_mutex_unlock(&self->lock);
}

/* Frees those that have ended. Returns: how many recoveries are left. */
static unsigned
reap(MskEngine *self)
{
    g_autoptr(GPtrArray) over = g_ptr_array_new_with_free_func(free_work);
    unsigned n = 0;

    g_mutex_lock(&self->lock);
    for (unsigned i = self->works->len; i > 0; i--) {
        const Work *work = g_ptr_array_index(self->works, i - 1);

        n += work->kind == WORK_RECOVERY && !work->over ? 1 : 0;
        if (work->over) {
            g_ptr_array_add(over, g_ptr_array_steal_index_fast(self->works, i - 1));
        }
    }
    g_mutex_unlock(&self->lock);
    for (unsigned i = 0; i < over->len; i++) {
        const Work *work = g_ptr_array_index(over, i);

        msk_task_join(work->task);
        /* Its claim may still be ours. */
        self->may_have_strays =
            self->may_have_strays || (work->kind == WORK_RECOVERY && !work->recovery->ended);
    }
    msk_engine_count_running(n);
    return n;
}

/* Returns: (transfer full) the keys of what is being worked on. */
static GStrv
list_works(MskEngine *self)
{
    g_autoptr(GStrvBuilder) keys = g_strv_builder_new();

    g_mutex_lock(&self->lock);
    for (unsigned i = 0; i < self->works->len; i++) {
        g_strv_builder_add(keys, ((const Work *) g_ptr_array_index(self->works, i))->key);
    }
    g_mutex_unlock(&self->lock);
    return g_strv_builder_end(keys);
}

/* ---- who we are -------------------------------------------------------------------------- */

static void
drop_identity(MskEngine *self)
{
    self->lease_until_us = 0;
    self->registered = false;
    g_clear_pointer(&self->lock_file, msk_engine_lock_free);
    g_clear_pointer(&self->uuid, g_free);
}

static bool
take_identity(MskEngine *self, GError **error)
{
    self->uuid = g_uuid_string_random();
    if (self->locks_dir != NULL) {
        self->lock_file = msk_engine_lock_take(self->locks_dir, self->uuid, error);
    }
    return self->locks_dir == NULL || self->lock_file != NULL;
}

static void
on_lease_lost(MskEngine *self)
{
    log_warning(
        "The lease of engine %s has expired: other engines have its recoveries, beginning again",
        self->uuid);
    msk_engine_count_lease_lost();
    self->lease_until_us = 0;
    stop_recoveries(self, MSK_CLAIM_LOST);
    stop_returns(self);
    drop_identity(self);
}

/* Registers, or renews the lease. Returns: whether it is valid. */
static bool
keep_lease(MskEngine *self)
{
    int64_t asked_us = msk_now_us();
    g_autoptr(GError) error = NULL;

    if (self->registered && asked_us - self->renewed_us < RENEW_US) {
        return true;
    }
    if (self->uuid == NULL && !take_identity(self, &error)) {
        log_error("This engine cannot go on, trying again: %s", error->message);
        drop_identity(self);
        return false;
    }
    MskStoreResult result =
        self->registered ? msk_store_engine_renew(self->context.store, self->uuid, LEASE_MS, &error)
                         : msk_store_engine_register(self->context.store, self->uuid, self->host,
                                                     LEASE_MS, &error);

    msk_outage_log_add(self->context.outages, result, error);
    if (result == MSK_STORE_LOST) {
        on_lease_lost(self);
    }
    if (result != MSK_STORE_DONE) {
        return self->registered && msk_now_us() < self->lease_until_us;
    }
    self->lease_until_us = asked_us + LEASE_MS * INT64_C(1000);
    self->renewed_us = asked_us;
    msk_engine_count_lease(g_get_real_time() + self->lease_until_us - msk_now_us());
    if (!self->registered) {
        self->registered = true;
        log_info("Engine %s on host %s is ready", self->uuid, self->host);
    }
    return true;
}

/* ---- recoveries -------------------------------------------------------------------------- */

/* Starts a thread for each claim. @claims: (transfer full) (nullable) (element-type MskClaim) */
static void
start_recoveries(MskEngine *self, GPtrArray *claims)
{
    while (claims != NULL && claims->len > 0) {
        MskClaim *claim = g_ptr_array_steal_index(claims, 0);
        Work *work = new_work(self, WORK_RECOVERY, claim->notification->uuid);

        work->recovery = msk_recovery_new(&self->context, self->uuid, claim);
        start(self, work);
    }
    g_clear_pointer(&claims, g_ptr_array_unref);
}

/* Returns: false when the lease was lost, or the database is away. */
static bool
check(MskEngine *self, MskStoreResult result, const GError *error)
{
    if (result == MSK_STORE_LOST) {
        on_lease_lost(self);
    }
    msk_outage_log_add(self->context.outages, result, error);
    self->may_have_strays = self->may_have_strays || result == MSK_STORE_FAILED;
    return result == MSK_STORE_DONE;
}

static unsigned
room(MskEngine *self)
{
    unsigned n = reap(self);

    return MAX_RECOVERIES - MIN(n, MAX_RECOVERIES);
}

/* A claim whose answer was lost is handed back, and taken over like that of a dead engine. */
static bool
release_strays(MskEngine *self)
{
    g_auto(GStrv) known = list_works(self);
    g_autoptr(GError) error = NULL;

    if (!self->may_have_strays) {
        return true;
    }
    MskStoreResult result = msk_store_claim_release_strays(self->context.store, self->uuid,
                                                           (const char *const *) known, &error);

    self->may_have_strays = result != MSK_STORE_DONE;
    return result == MSK_STORE_DONE;
}

static bool
claim_new(MskEngine *self)
{
    GPtrArray *claims = NULL;
    g_autoptr(GError) error = NULL;
    MskStoreResult result =
        msk_store_claim_new(self->context.store, self->uuid, room(self), &claims, &error);

    if (!check(self, result, error)) {
        return false;
    }
    if (claims->len > 0 && self->context.compute->driver->list_guests != NULL) {
        self->polled_us = 0; /* what a host runs is another thing by now: it is looked at at once */
    }
    start_recoveries(self, claims);
    return true;
}

static bool
take_over(MskEngine *self)
{
    g_auto(GStrv) dead = self->locks_dir != NULL
                             ? msk_engine_lock_list_dead(self->locks_dir, self->uuid)
                             : g_new0(char *, 1);
    GPtrArray *claims = NULL;
    g_autoptr(GError) error = NULL;
    unsigned n_free = room(self);
    MskStoreResult result =
        msk_store_claim_take_over(self->context.store, self->uuid, (const char *const *) dead,
                                  self->dead_leases, n_free, &claims, &error);

    if (!check(self, result, error)) {
        return false;
    }
    bool all = claims->len < n_free; /* otherwise something of theirs may be left */

    start_recoveries(self, claims);
    for (char **uuid = dead; all && *uuid != NULL; uuid++) {
        msk_engine_lock_forget(self->locks_dir, *uuid);
    }
    return true;
}

/* What ended in error once is tried a second time, and hosts whose servers wait more often. */
static bool
claim_again(MskEngine *self)
{
    GPtrArray *errors = NULL;
    GPtrArray *failed = NULL;
    g_autoptr(GError) error = NULL;
    MskStoreResult result = msk_store_claim_error(self->context.store, self->uuid,
                                                  self->settings.retry_interval_us / G_USEC_PER_SEC,
                                                  room(self), &errors, &error);

    if (!check(self, result, error)) {
        return false;
    }
    start_recoveries(self, errors);
    result = msk_store_claim_retry(self->context.store, self->uuid, room(self), &failed, &error);
    if (!check(self, result, error)) {
        return false;
    }
    start_recoveries(self, failed);
    return true;
}

/* Finds engines that have not renewed their lease. */
static bool
watch_engines(MskEngine *self)
{
    g_autoptr(GPtrArray) engines = NULL;
    g_autoptr(GPtrArray) leases = g_ptr_array_new_with_free_func((GDestroyNotify) msk_lease_free);
    g_autoptr(GError) error = NULL;
    int64_t asked_us = msk_now_us();
    MskStoreResult result = msk_store_engine_list(self->context.store, &engines, &error);

    if (!check(self, result, error)) {
        return false;
    }
    for (unsigned i = 0; i < engines->len; i++) {
        const MskEngineRecord *other = g_ptr_array_index(engines, i);

        if (other->stamp != 0 && g_strcmp0(other->uuid, self->uuid) != 0) {
            g_ptr_array_add(leases, msk_lease_new(other->uuid, other->stamp));
        }
    }
    g_clear_pointer(&self->dead_leases, g_ptr_array_unref);
    self->dead_leases = msk_lease_watch_look(self->leases, asked_us, msk_now_us(), leases);
    for (unsigned i = 0; i < self->dead_leases->len; i++) {
        log_warning("Engine %s has not renewed its lease for %d s: taking over what it had",
                    ((const MskLease *) g_ptr_array_index(self->dead_leases, i))->uuid,
                    LEASE_MS / 1000);
    }
    return true;
}

/* Stops the recoveries of notifications that somebody else has ended. */
static bool
stop_cancelled(MskEngine *self)
{
    g_autoptr(GPtrArray) uuids = NULL;
    g_autoptr(GError) error = NULL;
    MskStoreResult result =
        msk_store_list_cancelled(self->context.store, self->uuid, &uuids, &error);

    if (!check(self, result, error)) {
        return false;
    }
    g_mutex_lock(&self->lock);
    for (unsigned i = 0; i < self->works->len; i++) {
        const Work *work = g_ptr_array_index(self->works, i);

        if (work->kind == WORK_RECOVERY &&
            g_ptr_array_find_with_equal_func(uuids, work->key, g_str_equal, NULL)) {
            msk_recovery_stop(work->recovery, MSK_CANCELLED);
        }
    }
    g_mutex_unlock(&self->lock);
    return true;
}

static bool
count_queue(MskEngine *self)
{
    MskQueueFigure figures[MSK_N_NOTIFICATION_STATUSES] = {0};

    if (msk_metrics_are_on() &&
        msk_store_queue_figures(self->context.store, figures, NULL) == MSK_STORE_DONE) {
        msk_engine_count_queue(figures);
    }
    return true;
}

/* ---- hosts that return ------------------------------------------------------------------- */

/* One thread is enough for each. */
static bool
is_at_work(MskEngine *self, const char *key)
{
    g_auto(GStrv) keys = list_works(self);

    return g_strv_contains((const char *const *) keys, key);
}

static bool
return_hosts(MskEngine *self)
{
    MskHostSettings settings = msk_engine_settings_host(&self->settings, NULL, g_get_real_time());
    const MskComputeDriver *driver = self->context.compute->driver;
    g_autoptr(GPtrArray) hosts = NULL;
    g_autoptr(GError) error = NULL;

    if ((!driver->is_cloud && driver->list_guests == NULL) ||
        msk_now_us() - self->returned_us < RETURNS_US) {
        return true;
    }
    self->returned_us = msk_now_us();
    MskStoreResult result =
        msk_store_returns_list(self->context.store, self->uuid,
                               g_get_real_time() - settings.return_window_us, &hosts, &error);

    msk_outage_log_add(self->context.outages, result, error);
    for (unsigned i = 0; result == MSK_STORE_DONE && i < hosts->len; i++) {
        const MskHostBack *back = g_ptr_array_index(hosts, i);
        bool wanted = back->of_process ? driver->is_cloud && (!back->changed || back->taken)
                                       : settings.auto_return;

        if (wanted && !is_at_work(self, back->notification_uuid)) {
            Work *work = new_work(self, WORK_RETURN, back->notification_uuid);

            work->host = msk_host_return_new(&self->context, self->uuid, back);
            start(self, work);
        }
    }
    return true;
}

/* ---- Nova -------------------------------------------------------------------------------- */

static bool
watch_nova(MskEngine *self)
{
    if (self->context.compute->driver->is_cloud && msk_now_us() >= self->ask_nova_us) {
        self->ask_nova_us = INT64_MAX; /* until it has answered */
        start(self, new_work(self, WORK_ASK_NOVA, "Nova"));
    }
    return true;
}

/* Whether the only thread that is left waits for Nova's answer. */
static bool
only_asks_nova(MskEngine *self)
{
    g_mutex_lock(&self->lock);
    const Work *work = self->works->len == 1 ? g_ptr_array_index(self->works, 0) : NULL;
    bool only = work != NULL && work->kind == WORK_ASK_NOVA;
    g_mutex_unlock(&self->lock);
    return only;
}

/* ---- hosts without a cloud --------------------------------------------------------------- */

static bool
look_after_hosts(MskEngine *self)
{
    g_autoptr(GPtrArray) hosts = NULL;
    g_autoptr(GError) error = NULL;

    if (self->context.compute->driver->list_guests == NULL) {
        return true;
    }
    MskStoreResult result = msk_store_guest_hosts_list(self->context.store, &hosts, &error);

    if (!check(self, result, error)) {
        return false;
    }
    for (unsigned i = 0; i < hosts->len; i++) {
        const MskGuestHost *host = g_ptr_array_index(hosts, i);
        g_autofree char *name = g_strconcat("guests of ", host->name, NULL);

        if (!is_at_work(self, name)) {
            Work *work = new_work(self, WORK_GUEST_HOST, name);

            work->guest_host = host;
            work->guest_hosts = g_ptr_array_ref(hosts);
            start(self, work);
        }
    }
    return true;
}

/* ---- notifications that are too old ------------------------------------------------------ */

static bool
expire(MskEngine *self)
{
    int64_t age_s = self->settings.expiry_age_us / G_USEC_PER_SEC;
    g_autoptr(GPtrArray) uuids = NULL;

    if (self->expired_us != 0 &&
        msk_now_us() - self->expired_us < self->settings.expiry_check_interval_us) {
        return true;
    }
    self->expired_us = msk_now_us();
    if (msk_store_notification_expire(self->context.store, age_s, &uuids, NULL) != MSK_STORE_DONE) {
        return true; /* the next time */
    }
    for (unsigned i = 0; i < uuids->len; i++) {
        log_error("Notification %s is expired: it did not come to an end within %" G_GINT64_FORMAT
                  " s of its generation, and is failed now",
                  (const char *) g_ptr_array_index(uuids, i), age_s);
    }
    return true;
}

/* ---- the engine -------------------------------------------------------------------------- */

/* With a slow database each step takes its time: the lease is renewed in between. */
static void
find_work(MskEngine *self)
{
    bool (*const steps[])(MskEngine *) = {watch_nova,  expire,       watch_engines,
                                          take_over,   claim_again,  stop_cancelled,
                                          count_queue, return_hosts, look_after_hosts};

    if (!release_strays(self) || !claim_new(self) || msk_now_us() - self->polled_us < POLL_US) {
        return;
    }
    self->polled_us = msk_now_us();
    for (size_t i = 0; i < G_N_ELEMENTS(steps) && keep_lease(self) && steps[i](self); i++) {
    }
}

/* Until there may be something to do. Returns: false when the engine is to stop. */
static bool
wait_until(MskEngine *self, int64_t until_us)
{
    g_mutex_lock(&self->lock);
    while (!self->woken && !self->stopping && msk_now_us() < until_us) {
        (void) msk_task_wait(&self->changed, &self->lock, until_us);
    }
    self->woken = false;
    bool go_on = !self->stopping;
    g_mutex_unlock(&self->lock);
    return go_on;
}

/* Waits for recoveries to end. Returns: whether all did. */
static bool
wait_for_works(MskEngine *self, int64_t duration_us)
{
    int64_t until_us = msk_now_us() + duration_us;

    for (;;) {
        unsigned n_recoveries = reap(self);

        g_mutex_lock(&self->lock);
        bool done = n_recoveries == 0 && self->works->len == 0;
        while (!done && !self->woken && msk_now_us() < until_us) {
            (void) msk_task_wait(&self->changed, &self->lock, until_us);
        }
        self->woken = false;
        g_mutex_unlock(&self->lock);
        if (done || msk_now_us() >= until_us) {
            return done;
        }
    }
}

static void
leave(MskEngine *self)
{
    g_autoptr(GError) error = NULL;

    stop_returns(self);
    if (!wait_for_works(self, DRAIN_US)) {
        stop_recoveries(self, MSK_HAND_BACK);
        self->left_threads = !wait_for_works(self, only_asks_nova(self) ? 0 : LEAVE_US);
    }
    if (self->registered &&
        msk_store_engine_unregister(self->context.store, self->uuid, &error) == MSK_STORE_FAILED) {
        log_debug("%s", error->message); /* others find the lock free, or the lease over */
    }
}

void
msk_engine_run(MskEngine *self)
{
    do {
        if (keep_lease(self)) {
            find_work(self);
        }
    } while (wait_until(self, msk_now_us() + POLL_US));
    leave(self);
}

void
msk_engine_wake(MskEngine *self)
{
    g_mutex_lock(&self->lock);
    self->woken = true;
    g_mutex_unlock(&self->lock);
    msk_task_wake(&self->changed);
}

void
msk_engine_stop(MskEngine *self)
{
    g_mutex_lock(&self->lock);
    self->stopping = true;
    g_mutex_unlock(&self->lock);
    msk_task_wake(&self->changed);
}

void
msk_engine_reload(MskEngine *self, const MskConfig *config)
{
    g_autoptr(GError) error = NULL;

    if (!msk_engine_settings_load_gates(&self->settings, config, &error)) {
        log_error("%s; the safety gates stay as they are", error->message);
    }
}

MskStore *
msk_engine_store(MskEngine *self)
{
    return self->context.store;
}

MskEngine *
msk_engine_new(const char *host, const char *locks_dir, const MskConfig *config, MskStore *store,
               MskCompute *compute, MskEventNotifier *events, GError **error)
{
    g_autoptr(MskEngine) self = g_new0(MskEngine, 1);

    self->host = g_strdup(host);
    self->locks_dir = g_strdup(locks_dir);
    self->works = g_ptr_array_new();
    self->leases = msk_lease_watch_new(LEASE_MS * INT64_C(1000));
    g_mutex_init(&self->lock);
    g_cond_init(&self->changed);
    self->context = (MskRecoveryContext){
        .store = store,
        .compute = compute,
        .settings = &self->settings,
        .events = events,
        .heartbeats = msk_heartbeats_new(),
        .poller = msk_server_poller_new(compute),
        .outages = msk_outage_log_new(),
        .lease_until_us = &self->lease_until_us,
    };
    if (!msk_engine_settings_load(config, &self->settings, error) || !take_identity(self, error)) {
        return NULL;
    }
    return g_steal_pointer(&self);
}

bool
msk_engine_free(MskEngine *self)
{
    if (self == NULL || self->left_threads) {
        return self == NULL;
    }
    drop_identity(self);
    msk_lease_watch_free(self->leases);
    g_clear_pointer(&self->dead_leases, g_ptr_array_unref);
    g_ptr_array_unref(self->works);
    msk_heartbeats_free(self->context.heartbeats);
    msk_server_poller_free(self->context.poller);
    msk_outage_log_free(self->context.outages);
    msk_compute_free(self->context.compute);
    msk_store_free(self->context.store);
    msk_engine_settings_clear(&self->settings);
    g_mutex_clear(&self->lock);
    g_cond_clear(&self->changed);
    g_free(self->nova_failure);
    g_free(self->host);
    g_free(self->locks_dir);
    g_free(self);
    return true;
}
