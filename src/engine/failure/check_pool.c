/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/failure/check_pool.h"

#include "base/task.h"

struct MskCheckPool {
    unsigned n_places;
    GPtrArray *running; /* Place */
    GMutex lock;        /* guards n_ended, and has_ended of each place */
    GCond changed;
    unsigned n_ended;
};

typedef struct {
    MskCheckPool *pool;
    char *key;
    char *address; /* (nullable) */
    void (*run)(void *data);
    void *data;
    MskTask *task;
    bool has_ended;
} Place;

static void
free_place(void *data)
{
    Place *self = data;

    msk_task_join(self->task);
    g_free(self->key);
    g_free(self->address);
    g_free(self);
}

MskCheckPool *
msk_check_pool_new(unsigned n_places)
{
    MskCheckPool *self = g_new0(MskCheckPool, 1);

    self->n_places = n_places;
    self->running = g_ptr_array_new_with_free_func(free_place);
    g_mutex_init(&self->lock);
    g_cond_init(&self->changed);
    return self;
}

void
msk_check_pool_free(MskCheckPool *self)
{
    g_ptr_array_unref(self->running);
    g_cond_clear(&self->changed);
    g_mutex_clear(&self->lock);
    g_free(self);
}

bool
msk_check_pool_is_running(const MskCheckPool *self, const char *key)
{
    for (unsigned i = 0; i < self->running->len; i++) {
        if (g_str_equal(((const Place *) self->running->pdata[i])->key, key)) {
            return true;
        }
    }
    return false;
}

bool
msk_check_pool_is_idle(const MskCheckPool *self)
{
    return self->running->len == 0;
}

bool
msk_check_pool_has_place(const MskCheckPool *self, const char *address)
{
    if (self->running->len >= self->n_places) {
        return false;
    }
    for (unsigned i = 0; address != NULL && i < self->running->len; i++) {
        if (g_strcmp0(((const Place *) self->running->pdata[i])->address, address) == 0) {
            return false;
        }
    }
    return true;
}

static void
run_place(void *data)
{
    Place *self = data;

    self->run(self->data);
    g_mutex_lock(&self->pool->lock);
    self->has_ended = true;
    self->pool->n_ended++;
    msk_task_wake(&self->pool->changed);
    g_mutex_unlock(&self->pool->lock);
}

void
msk_check_pool_start(MskCheckPool *self, const char *key, const char *address,
                     void (*run)(void *data), void *data)
{
    Place *place = g_new(Place, 1);

    *place = (Place){self, g_strdup(key), g_strdup(address), run, data, NULL, false};
    g_ptr_array_add(self->running, place);
    place->task = msk_task_start("device check", run_place, place);
}

void
msk_check_pool_wait(MskCheckPool *self, int64_t until_us)
{
    g_autoptr(GPtrArray) ended = g_ptr_array_new_with_free_func(free_place);

    g_mutex_lock(&self->lock);
    while (self->n_ended == 0 && msk_task_wait(&self->changed, &self->lock, until_us)) {
    }
    for (unsigned i = self->running->len; i-- > 0;) {
        if (((const Place *) self->running->pdata[i])->has_ended) {
            g_ptr_array_add(ended, g_ptr_array_steal_index(self->running, i));
        }
    }
    self->n_ended = 0;
    g_mutex_unlock(&self->lock);
}
