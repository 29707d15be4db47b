/* SPDX-License-Identifier: Apache-2.0 */
#include "base/task.h"

#include <time.h>

/* Kept alive by its owner and by its thread. */
struct MskTask {
    gatomicrefcount references;
    GThread *thread;
    void (*func)(void *data);
    void *data;

    GMutex lock; /* guards ended */
    GCond changed;
    bool ended;
};

int64_t
msk_now_us(void)
{
    struct timespec now;

    (void) clock_gettime(CLOCK_BOOTTIME, &now); /* fails for unknown clocks only */
    return now.tv_sec * G_USEC_PER_SEC + now.tv_nsec / 1000;
}

static void
task_unref(MskTask *self)
{
    if (g_atomic_ref_count_dec(&self->references)) {
        g_cond_clear(&self->changed);
        g_mutex_clear(&self->lock);
        g_free(self);
    }
}

static void *
run(void *data)
{
    MskTask *self = data;

    self->func(self->data);
    g_mutex_lock(&self->lock);
    self->ended = true;
    g_cond_broadcast(&self->changed);
    g_mutex_unlock(&self->lock);
    task_unref(self);
    return NULL;
}

MskTask *
msk_task_start(const char *name, void (*func)(void *data), void *data)
{
    MskTask *self = g_new0(MskTask, 1);

    g_atomic_ref_count_init(&self->references);
    g_atomic_ref_count_inc(&self->references); /* the thread's */
    self->func = func;
    self->data = data;
    g_mutex_init(&self->lock);
    g_cond_init(&self->changed);
    self->thread = g_thread_new(name, run, self);
    return self;
}

void
msk_task_join(MskTask *self)
{
    (void) g_thread_join(self->thread); /* run() returns nothing */
    task_unref(self);
}

bool
msk_task_leave(MskTask *self, unsigned timeout_ms)
{
    int64_t until_us = msk_now_us() + timeout_ms * INT64_C(1000);

    g_mutex_lock(&self->lock);
    while (!self->ended && msk_task_wait(&self->changed, &self->lock, until_us)) {
    }
    bool ended = self->ended;

    g_mutex_unlock(&self->lock);
    if (ended) {
        msk_task_join(self); /* libraries free their thread-local data only at thread exit */
    } else {
        g_thread_unref(self->thread);
        task_unref(self);
    }
    return ended;
}

bool
msk_task_wait(GCond *changed, GMutex *lock, int64_t until_us)
{
    if (until_us == INT64_MAX) {
        g_cond_wait(changed, lock);
        return true;
    }
    /* GLib's monotonic clock does not advance during suspend. */
    return g_cond_wait_until(changed, lock,
                             g_get_monotonic_time() + MAX(until_us - msk_now_us(), 0));
}

void
msk_task_wake(GCond *changed)
{
    g_cond_broadcast(changed);
}
