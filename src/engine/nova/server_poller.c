/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/nova/server_poller.h"

#include "base/error.h"
#include "compute/nova_client.h"
#include "engine/core/recovery.h"

#define MIN_INTERVAL_US INT64_C(100000)
#define MAX_INTERVAL_US INT64_C(3000000)
/* An end is noticed a tenth of the evacuation's time late on average, or less. */
#define POLLS_PER_AGE 5
/* More evacuations than this share the cost of a poll, and end more often. */
#define FEW_EVACUATIONS 8
/* The last of a wave end soon after the others, and the recovery ends with them. */
#define LAST_EVACUATIONS 3
#define LAST_INTERVAL_US INT64_C(700000)
#define RETRY_US         INT64_C(400000)
#define MAX_BACK_OFF_US  INT64_C(30000000)
/* Limits the share of time that Nova spends on these polls, unless it is very slow. */
#define BUSY_SHARE  8
#define MAX_REST_US INT64_C(2000000)
/* The clocks of Nova's services may differ by this much. After a wait of LONG_US, the query reaches
 * back that much further. */
#define CLOCKS_US INT64_C(60000000)
#define LONG_US   INT64_C(5000000)

/* A thread that waits. */
typedef struct {
    const MskEvacuationWait *wait;
    bool is_listed; /* by the last poll */
    MskPolled found;
    char *target; /* (nullable) */
} Waiter;

struct MskServerPoller {
    MskCompute *compute;
    GMutex lock; /* guards the fields below */
    GCond updated;
    GPtrArray *waiters; /* Waiter */
    bool is_polling;    /* a waiter is polling */
    int64_t answered_us;
    int64_t answer_took_us;
    int64_t ended_us;    /* when a poll has last found an end; or 0 */
    int64_t next_us;     /* the earliest next poll, after a failure */
    unsigned n_failures; /* consecutive */
};

MskServerPoller *
msk_server_poller_new(MskCompute *compute)
{
    MskServerPoller *self = g_new0(MskServerPoller, 1);

    self->compute = compute;
    g_mutex_init(&self->lock);
    g_cond_init(&self->updated);
    self->waiters = g_ptr_array_new();
    return self;
}

void
msk_server_poller_free(MskServerPoller *self)
{
    g_ptr_array_unref(self->waiters);
    g_mutex_clear(&self->lock);
    g_cond_clear(&self->updated);
    g_free(self);
}

/* Returns: since when one of the evacuations may have ended. The lock is held. */
static int64_t
oldest_check(const MskServerPoller *self)
{
    int64_t oldest_us = msk_now_us();

    for (unsigned i = 0; i < self->waiters->len; i++) {
        const Waiter *waiter = g_ptr_array_index(self->waiters, i);

        oldest_us = MIN(oldest_us, waiter->wait->seen_us);
    }
    return oldest_us;
}

/* Nova needs several times longer to carry an evacuation out than to accept it. */
static int64_t
find_interval(int64_t age_us, int64_t request_us, unsigned n)
{
    int64_t interval_us = MIN(MAX(age_us / POLLS_PER_AGE, 2 * request_us), MAX_INTERVAL_US);

    return MAX(interval_us * FEW_EVACUATIONS / MAX(n, FEW_EVACUATIONS), MIN_INTERVAL_US);
}

/* The lock is held, and there is a waiter. */
static int64_t
next_poll(const MskServerPoller *self)
{
    const MskEvacuationWait *oldest = ((const Waiter *) self->waiters->pdata[0])->wait;
    unsigned n_open = 0; /* the threads of those that have ended may not have woken up yet */

    for (unsigned i = 0; i < self->waiters->len; i++) {
        const Waiter *waiter = g_ptr_array_index(self->waiters, i);

        n_open += waiter->found == MSK_POLLED_END ? 0 : 1;
        oldest = waiter->wait->began_us < oldest->began_us ? waiter->wait : oldest;
    }
    int64_t interval_us =
        find_interval(msk_now_us() - oldest->began_us, oldest->request_us, self->waiters->len);
    int64_t rest_us = MIN(BUSY_SHARE * self->answer_took_us, MAX_REST_US);

    if (n_open <= LAST_EVACUATIONS && self->ended_us > oldest->began_us &&
        msk_now_us() - self->ended_us < MAX_INTERVAL_US) {
        interval_us = MIN(interval_us, LAST_INTERVAL_US);
    }
    return MAX(MAX(self->next_us, self->answered_us + rest_us),
               MAX(self->answered_us, oldest->began_us) + interval_us);
}

static MskPolled
find_news(const MskEvacuationWait *wait, const MskMigration *migration)
{
    if (migration->state != MSK_MIGRATION_UNDER_WAY) {
        return MSK_POLLED_END;
    }
    return migration->is_claimed && msk_now_us() <= wait->placed_by_us ? MSK_POLLED_PLACEMENT
                                                                       : MSK_POLLED_NOTHING;
}

/* @changed: (nullable) the newest first. One that Nova has not begun to work on yet is not there.
 */
static void
note_changes(Waiter *waiter, const GPtrArray *changed)
{
    const MskEvacuationWait *wait = waiter->wait;

    waiter->is_listed = false;
    for (unsigned i = 0; changed != NULL && i < changed->len && !waiter->is_listed; i++) {
        const MskMigration *migration = g_ptr_array_index(changed, i);

        if (migration->id > wait->last_ended_id &&
            g_strcmp0(migration->instance_uuid, wait->uuid) == 0 &&
            g_strcmp0(migration->source_host, wait->source_host) == 0) {
            waiter->is_listed = true;
            waiter->found = find_news(wait, migration);
            /* A source that boots marks as "completed" what has not arrived. */
            waiter->target =
                g_str_equal(migration->status, "done") ? g_strdup(migration->dest_host) : NULL;
        }
    }
}

static void
poll(MskServerPoller *self, MskRecovery *recovery)
{
    MskComputeCall call = msk_recovery_read(recovery);
    g_autoptr(GError) error = NULL;

    g_mutex_lock(&self->lock);
    int64_t asked_us = msk_now_us();
    int64_t age_us = asked_us - oldest_check(self);
    g_mutex_unlock(&self->lock);
    int64_t since_us = g_get_real_time() - age_us - (age_us > LONG_US ? CLOCKS_US : 0);

    g_autoptr(GPtrArray) changed =
        msk_compute_list_changed_evacuations(self->compute, &call, since_us, &error);

    if (changed == NULL) {
        msk_recovery_failed(recovery, error);
    }
    g_mutex_lock(&self->lock);
    self->answered_us = msk_now_us();
    self->answer_took_us = self->answered_us - asked_us;
    if (changed == NULL) {
        self->next_us =
            self->answered_us + MAX(MIN(RETRY_US << MIN(self->n_failures, 7), MAX_BACK_OFF_US),
                                    (int64_t) call.retry_after_s * G_USEC_PER_SEC);
        self->n_failures++;
    } else {
        self->next_us = 0;
        self->n_failures = 0;
    }
    for (unsigned i = 0; i < self->waiters->len; i++) {
        Waiter *waiter = g_ptr_array_index(self->waiters, i);

        if (waiter->found == MSK_POLLED_NOTHING) {
            note_changes(waiter, changed);
            self->ended_us = waiter->found == MSK_POLLED_END ? self->answered_us : self->ended_us;
        }
    }
    g_mutex_unlock(&self->lock);
}

static int64_t
end_of_wait(const Waiter *waiter)
{
    const MskEvacuationWait *wait = waiter->wait;

    return waiter->is_listed ? wait->until_us : MIN(wait->until_us, wait->unlisted_until_us);
}

MskPolled
msk_server_poller_wait(MskServerPoller *self, MskRecovery *recovery, const MskEvacuationWait *wait,
                       char **ret_target)
{
    Waiter waiter = {.wait = wait};

    g_mutex_lock(&self->lock);
    g_ptr_array_add(self->waiters, &waiter);
    while (waiter.found == MSK_POLLED_NOTHING && msk_now_us() < end_of_wait(&waiter) &&
           !msk_recovery_is_stopped(recovery)) {
        int64_t until_us = end_of_wait(&waiter);

        if (self->is_polling) {
            (void) msk_task_wait(&self->updated, &self->lock,
                                 MIN(until_us, msk_now_us() + RETRY_US));
            continue;
        }
        self->is_polling = true;
        int64_t pause_us = MAX(MIN(next_poll(self), until_us) - msk_now_us(), 0);
        g_mutex_unlock(&self->lock);
        if (msk_recovery_pause(recovery, pause_us) && msk_now_us() < until_us) {
            poll(self, recovery);
        }
        g_mutex_lock(&self->lock);
        self->is_polling = false;
        msk_task_wake(&self->updated);
    }
    (void) g_ptr_array_remove_fast(self->waiters, &waiter);
    g_mutex_unlock(&self->lock);
    *ret_target = waiter.target;
    return waiter.found;
}
