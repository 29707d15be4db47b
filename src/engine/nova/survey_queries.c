/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/nova/survey_queries.h"

#include "engine/plan/survey.h"

bool
msk_nova_note_result(MskNovaQueries *self, GError *error)
{
    g_mutex_lock(&self->lock);
    if (self->error == NULL) {
        self->error = g_steal_pointer(&error);
    }
    bool is_good = self->error == NULL;

    g_mutex_unlock(&self->lock);
    g_clear_error(&error);
    return is_good;
}

bool
msk_nova_run_queries(MskNovaQueries *self, void (*query)(void *data, unsigned i), GError **error)
{
    g_mutex_init(&self->lock);
    msk_task_each(self->objects->len, MSK_SURVEY_THREADS, query, self);
    g_mutex_clear(&self->lock);
    if (self->error != NULL) {
        g_propagate_error(error, g_steal_pointer(&self->error));
        return false;
    }
    return true;
}

int64_t
msk_nova_time_left(int64_t until_us)
{
    return until_us != 0 ? MAX(until_us - msk_now_us(), 1) : 0;
}
