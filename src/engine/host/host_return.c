/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/host_return.h"

#include "base/error.h"
#include "engine/core/engine_events.h"
#include "engine/core/engine_metrics.h"
#include "store/failed_hosts.h"
#include "store/guest_rows.h"
#include "store/host_rows.h"

#define LOG_NAME "masakari.engine.manager"
#include "base/log.h"

#define MAX_DOUBLING    10u
#define MIN_POLL_US     INT64_C(500000)
#define MAX_POLL_US     INT64_C(5000000)
#define SOON_US         INT64_C(200000) /* after something was changed */
#define LOOKS           20              /* while a host has to live */
#define LEASE_MARGIN_US INT64_C(2000000)

struct MskHostReturn {
    const MskRecoveryContext *context;
    char *engine_uuid;
    char *notification_uuid;
    char *host;
    char *said;             /* (nullable) the last reason that was logged */
    int64_t lives_since_us; /* without a cloud, on msk_now_us(); 0: it does not answer */
    int64_t watched_us;     /* when its heartbeats were first read for this, the same; or 0 */
    GMutex lock;            /* of stopped */
    GCond changed;
    bool stopped;
};

/* ---- what to do with a host now ---------------------------------------------------------- */

static int64_t
seconds(int64_t us)
{
    return us / G_USEC_PER_SEC;
}

/* Doubled for each failure but the first. */
static int64_t
life_needed(const MskHostSettings *settings, const MskHostBack *back)
{
    unsigned n = back->n_failures > 0 ? back->n_failures - 1 : 0;

    return back->of_process ? 0 : settings->return_after_us << MIN(n, MAX_DOUBLING);
}

/* Returns: (transfer full) (nullable) why a person has to see to the host. */
static char *
why_not(const MskHostSettings *settings, const MskReturnState *state)
{
    const MskHostBack *back = state->back;
    const MskComputeService *service = state->service;

    if (back->of_process && back->changed && !back->taken) {
        return g_strdup_printf("Host '%s' is left to people: somebody has changed it since its "
                               "nova-compute failed",
                               back->host);
    }
    if (!service->enabled && !state->disabled_by_us && !back->of_process) {
        return g_strdup_printf("Host '%s' is left to people: its compute service was disabled for "
                               "another reason than its failure",
                               back->host);
    }
    if (!back->taken && !back->of_process && service->enabled && !service->forced_down) {
        return g_strdup_printf("Host '%s' is left to people: its compute service is in use, but it "
                               "is on maintenance; failures of it do not count until "
                               "on_maintenance is cleared",
                               back->host);
    }
    if (!back->taken && !back->of_process && back->n_failures > settings->return_max_failures) {
        return g_strdup_printf("Host '%s' is left to people: it failed %u times within "
                               "%" G_GINT64_FORMAT
                               " s, more than [host_failure] auto_return_max_failures",
                               back->host, back->n_failures, seconds(settings->return_window_us));
    }
    return NULL;
}

MskReturnStep
msk_return_next(const MskHostSettings *settings, const MskReturnState *state, char **ret_reason)
{
    const MskHostBack *back = state->back;
    int64_t needed_us = life_needed(settings, back);

    *ret_reason = why_not(settings, state);
    if (*ret_reason != NULL) {
        return MSK_RETURN_LEAVE;
    }
    if (state->life_us < needed_us) {
        if (state->life_us >= 0) {
            *ret_reason = g_strdup_printf(
                "Host '%s' is heard of again: it is taken back once it has been for "
                "%" G_GINT64_FORMAT " s without a break (it failed %u times within "
                "%" G_GINT64_FORMAT " s)",
                back->host, seconds(needed_us), back->n_failures,
                seconds(settings->return_window_us));
        }
        return MSK_RETURN_WAIT;
    }
    if (!back->taken) {
        *ret_reason = g_strdup_printf("Host '%s' lives again: taking it back", back->host);
        return MSK_RETURN_BEGIN;
    }
    if (state->service->forced_down) {
        return MSK_RETURN_LIFT;
    }
    if (!state->service->up) {
        return MSK_RETURN_WAIT;
    }
    if (back->on_maintenance) {
        return MSK_RETURN_CLEAR;
    }
    /* What somebody else has disabled stays so. */
    return state->service->enabled || !state->disabled_by_us ? MSK_RETURN_END : MSK_RETURN_ENABLE;
}

/* ---- the thread -------------------------------------------------------------------------- */

MskHostReturn *
msk_host_return_new(const MskRecoveryContext *context, const char *engine_uuid,
                    const MskHostBack *back)
{
    MskHostReturn *self = g_new0(MskHostReturn, 1);

    self->context = context;
    self->engine_uuid = g_strdup(engine_uuid);
    self->notification_uuid = g_strdup(back->notification_uuid);
    self->host = g_strdup(back->host);
    g_mutex_init(&self->lock);
    g_cond_init(&self->changed);
    return self;
}

void
msk_host_return_free(MskHostReturn *self)
{
    g_free(self->engine_uuid);
    g_free(self->notification_uuid);
    g_free(self->host);
    g_free(self->said);
    g_mutex_clear(&self->lock);
    g_cond_clear(&self->changed);
    g_free(self);
}

void
msk_host_return_stop(MskHostReturn *self)
{
    g_mutex_lock(&self->lock);
    self->stopped = true;
    g_mutex_unlock(&self->lock);
    msk_task_wake(&self->changed);
}

static bool
pause_for(MskHostReturn *self, int64_t duration_us)
{
    int64_t until_us = msk_now_us() + duration_us;

    g_mutex_lock(&self->lock);
    while (!self->stopped && msk_now_us() < until_us) {
        (void) msk_task_wait(&self->changed, &self->lock, until_us);
    }
    bool go_on = !self->stopped;
    g_mutex_unlock(&self->lock);
    return go_on;
}

/* Says it, unless it was said last. @reason: (transfer full) (nullable) */
static void
say(MskHostReturn *self, bool warning, char *reason)
{
    if (reason == NULL || g_strcmp0(self->said, reason) == 0) {
        g_free(reason);
        return;
    }
    g_free(self->said);
    self->said = reason;
    MSK_LOG_AT(warning ? MSK_LOG_WARNING : MSK_LOG_INFO, "%s", reason);
}

static void
say_failure(MskHostReturn *self, const GError *error)
{
    say(self, false,
        g_strdup_printf("Host '%s' is not taken back yet: %s", self->host, error->message));
}

/* Returns: (transfer full) (nullable) the host as it is in the database; NULL when it failed again,
 * or another engine takes it back. */
static GPtrArray *
read_host(MskHostReturn *self, const MskHostSettings *settings, const MskHostBack **ret)
{
    g_autoptr(GPtrArray) all = NULL;
    g_autoptr(GError) error = NULL;
    MskStoreResult result =
        msk_store_returns_list(self->context->store, self->engine_uuid,
                               g_get_real_time() - settings->return_window_us, &all, &error);

    *ret = NULL;
    for (unsigned i = 0; result == MSK_STORE_DONE && i < all->len; i++) {
        const MskHostBack *back = g_ptr_array_index(all, i);

        if (g_strcmp0(back->notification_uuid, self->notification_uuid) == 0) {
            *ret = back;
            return g_steal_pointer(&all);
        }
    }
    if (result == MSK_STORE_FAILED) {
        say_failure(self, error);
        return g_ptr_array_new();
    }
    return NULL;
}

static bool
read_heartbeats(MskHostReturn *self, MskComputeCall *call, GError **error)
{
    MskHeartbeats *heartbeats = self->context->heartbeats;
    bool was_just_read = msk_now_us() - msk_heartbeats_read_us(heartbeats) < MIN_POLL_US;

    return (was_just_read && self->watched_us != 0) ||
           msk_heartbeats_read(heartbeats, self->context->compute, call, error);
}

/* Nova would let forced-down be lifted while evacuations are under way. */
static bool
is_evacuated(const MskHostReturn *self, MskComputeCall *call, GError **error)
{
    g_autoptr(GPtrArray) migrations =
        msk_compute_list_migrations(self->context->compute, call, self->host, error);

    for (unsigned i = 0; migrations != NULL && i < migrations->len; i++) {
        const MskMigration *migration = g_ptr_array_index(migrations, i);

        if (migration->state == MSK_MIGRATION_UNDER_WAY) {
            g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                        "instance %s is being evacuated from it", migration->instance_uuid);
            return false;
        }
    }
    return migrations != NULL;
}

static bool
change_service(MskHostReturn *self, const MskComputeService *service, MskReturnStep step,
               MskComputeCall *call, GError **error)
{
    MskServiceChange lift = {.forced_down = MSK_CHANGE_TO_FALSE};
    MskServiceChange enable = {.enabled = MSK_CHANGE_TO_TRUE};

    if (step == MSK_RETURN_LIFT && !is_evacuated(self, call, error)) {
        return false;
    }
    msk_heartbeats_expect(self->context->heartbeats, self->host);
    call->until_us = *self->context->lease_until_us - LEASE_MARGIN_US;
    return msk_compute_set_service(self->context->compute, call, service,
                                   step == MSK_RETURN_LIFT ? &lift : &enable, error);
}

static void
notify_host(const MskHostReturn *self)
{
    g_autoptr(MskHost) host = NULL;

    if (msk_event_notifier_wanted(self->context->events) &&
        msk_store_host_get_by_name(self->context->store, self->host, &host, NULL) ==
            MSK_STORE_DONE) {
        msk_engine_notify_host(self->context->events, host);
    }
}

/* Returns: whether the thread goes on. */
static bool
mark(MskHostReturn *self, MskReturnMark what)
{
    g_autoptr(GError) error = NULL;
    MskStoreResult result = msk_store_return_mark(self->context->store, self->engine_uuid,
                                                  self->notification_uuid, what, &error);

    if (result == MSK_STORE_FAILED) {
        say_failure(self, error);
        return true;
    }
    if (result != MSK_STORE_DONE) {
        log_info("Host '%s' is not taken back any more: it failed again, or another engine has "
                 "begun it",
                 self->host);
        return false;
    }
    if (what == MSK_RETURN_MARK_IN_SERVICE) {
        notify_host(self);
    } else if (what == MSK_RETURN_MARK_ENDED) {
        log_info("Host '%s' is taken back", self->host);
        msk_engine_count_return();
    }
    return what != MSK_RETURN_MARK_ENDED;
}

/* Returns: whether the thread goes on. */
static bool
do_step(MskHostReturn *self, MskReturnStep step, const MskComputeService *service,
        MskComputeCall *call)
{
    g_autoptr(GError) error = NULL;

    switch (step) {
    case MSK_RETURN_WAIT:
    case MSK_RETURN_LEAVE:
        return true;
    case MSK_RETURN_BEGIN:
        return mark(self, MSK_RETURN_MARK_BEGUN);
    case MSK_RETURN_CLEAR:
        return mark(self, MSK_RETURN_MARK_IN_SERVICE);
    case MSK_RETURN_END:
        return mark(self, MSK_RETURN_MARK_ENDED);
    case MSK_RETURN_LIFT:
    case MSK_RETURN_ENABLE:
        if (!change_service(self, service, step, call, &error)) {
            say_failure(self, error);
        }
        return true;
    }
    g_assert_not_reached();
}

/* Its compute service, and for how long that has reported. */
static MskComputeService *
read_service(MskHostReturn *self, MskComputeCall *call, int64_t *ret_life_us, GError **error)
{
    MskCompute *compute = self->context->compute;
    MskHeartbeats *heartbeats = self->context->heartbeats;

    if (!read_heartbeats(self, call, error)) {
        return NULL;
    }
    /* Those from before the failure count for nothing, however short a time ago that was. */
    if (self->watched_us == 0) {
        self->watched_us = msk_now_us();
    }
    *ret_life_us = msk_heartbeats_count(heartbeats, self->host, self->watched_us) > 0
                       ? msk_heartbeats_life(heartbeats, self->host, msk_now_us())
                       : -1;
    return msk_compute_get_service(compute, call, self->host, MSK_NOVA_COMPUTE, error);
}

/* Without a cloud the host itself is asked, and its row says what a compute service would. One that
 * still has servers which were moved does not count as back, see libvirt_hosts.h. */
static MskComputeService *
read_node(MskHostReturn *self, const MskHostBack *back, MskComputeCall *call, int64_t *ret_life_us,
          GError **error)
{
    MskComputeService *service = g_new0(MskComputeService, 1);
    MskNode node;
    bool off = true;

    service->enabled = !back->on_maintenance;
    service->up =
        msk_compute_get_node(self->context->compute, call, self->host, &node, error) &&
        msk_store_host_is_off(self->context->store, self->host, &off, error) == MSK_STORE_DONE &&
        !off;
    self->lives_since_us = !service->up               ? 0
                           : self->lives_since_us > 0 ? self->lives_since_us
                                                      : msk_now_us();
    *ret_life_us = service->up ? msk_now_us() - self->lives_since_us : -1;
    g_clear_error(error);
    return service;
}

/* Looks at the host once, and does what that calls for. Returns: whether the thread goes on;
 * @ret_pause_us: until it looks again */
static bool
look(MskHostReturn *self, int64_t *ret_pause_us)
{
    MskHostSettings settings =
        msk_engine_settings_host(self->context->settings, NULL, g_get_real_time());
    const MskHostBack *back = NULL;
    g_autofree char *request_id = g_strconcat("req-", self->notification_uuid, NULL);
    MskComputeCall call = {.request_id = request_id};
    g_autoptr(GPtrArray) owner = read_host(self, &settings, &back);
    g_autoptr(GError) error = NULL;
    char *reason = NULL;

    *ret_pause_us = CLAMP(settings.return_after_us / LOOKS, MIN_POLL_US, MAX_POLL_US);
    if (owner == NULL || (back != NULL && !back->of_process && !settings.auto_return)) {
        return false;
    }
    if (back == NULL) {
        return true;
    }
    bool is_cloud = self->context->compute->driver->is_cloud;
    int64_t life_us = -1;
    g_autoptr(MskComputeService) service = is_cloud
                                               ? read_service(self, &call, &life_us, &error)
                                               : read_node(self, back, &call, &life_us, &error);

    if (service == NULL) {
        say_failure(self, error);
        return true;
    }
    const char *ours = back->of_process ? self->context->settings->process_disable_reason
                                        : self->context->settings->host_disable_reason;
    MskReturnState state = {
        .back = back,
        .service = service,
        .disabled_by_us =
            is_cloud ? g_strcmp0(service->disabled_reason, ours) == 0 : back->on_maintenance,
        .life_us = life_us,
    };
    MskReturnStep step = msk_return_next(&settings, &state, &reason);

    say(self, step == MSK_RETURN_LEAVE, reason);
    *ret_pause_us = step > MSK_RETURN_LEAVE ? SOON_US : *ret_pause_us;
    return do_step(self, step, service, &call);
}

void
msk_return_host(MskHostReturn *self)
{
    int64_t pause_us = 0;

    while (look(self, &pause_us) && pause_for(self, pause_us)) {
    }
}
