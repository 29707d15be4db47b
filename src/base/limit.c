/* SPDX-License-Identifier: Apache-2.0 */
#include "base/task.h"

void
msk_limit_enter(MskLimit *self)
{
    g_mutex_lock(&self->lock);
    uint64_t number = self->n_came++;

    while (self->n_free == 0 || self->n_entered != number) {
        (void) msk_task_wait(&self->freed, &self->lock, INT64_MAX);
    }
    self->n_entered++;
    self->n_free--;
    bool next = self->n_free > 0 && self->n_entered < self->n_came;

    g_mutex_unlock(&self->lock);
    if (next) {
        msk_task_wake(&self->freed); /* the next waiter may have woken before its turn */
    }
}

bool
msk_limit_try(MskLimit *self)
{
    g_mutex_lock(&self->lock);
    bool free = self->n_free > 0 && self->n_entered == self->n_came;

    self->n_free -= free ? 1 : 0;
    g_mutex_unlock(&self->lock);
    return free;
}

void
msk_limit_leave(MskLimit *self)
{
    g_mutex_lock(&self->lock);
    self->n_free++;
    g_mutex_unlock(&self->lock);
    msk_task_wake(&self->freed);
}
