/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/loop/engine_service.h"

#include "base/task.h"
#include "bus/wakeup.h"
#include "engine/loop/rpc_server.h"

struct MskEngineService {
    MskEngine *engine;
    MskWakeup *wakeup;
    MskRpcServer *rpc_server; /* (nullable) */
    MskTask *task;            /* (nullable) that runs the engine */
    unsigned idle;            /* on_ended() is due */
    void (*drained)(void *data);
    void *data;
};

static void
wake(void *data)
{
    msk_engine_wake(data);
}

static gboolean
on_ended(void *data)
{
    MskEngineService *self = data;

    msk_task_join(g_steal_pointer(&self->task));
    self->idle = 0; /* the task may have set it just now */
    if (self->drained != NULL) {
        self->drained(self->data);
    }
    return G_SOURCE_REMOVE;
}

static void
run(void *data)
{
    MskEngineService *self = data;

    msk_engine_run(self->engine);
    self->idle = g_idle_add(on_ended, self);
}

MskEngineService *
msk_engine_service_new(MskEngine *engine, const char *host, const char *wakeup_dir,
                       MskBusSettings *bus, GError **error)
{
    g_autoptr(MskEngineService) self = g_new0(MskEngineService, 1);
    g_autofree char *name = g_uuid_string_random();

    self->engine = engine;
    if (wakeup_dir != NULL) {
        self->wakeup = msk_wakeup_listen(wakeup_dir, name, wake, engine, error);
        if (self->wakeup == NULL) {
            return NULL;
        }
    }
    if (bus != NULL && !bus->local) {
        self->rpc_server = msk_rpc_server_new(bus, host, msk_engine_store(engine), wake, engine);
    }
    self->task = msk_task_start("engine", run, self);
    return g_steal_pointer(&self);
}

void
msk_engine_service_drain(MskEngineService *self, void (*drained)(void *data), void *data)
{
    self->drained = drained;
    self->data = data;
    g_clear_pointer(&self->wakeup, msk_wakeup_free);
    msk_engine_stop(self->engine);
}

bool
msk_engine_service_free(MskEngineService *self)
{
    if (self == NULL) {
        return true;
    }
    if (self->task != NULL) {
        msk_engine_stop(self->engine);
        msk_task_join(self->task);
        g_clear_handle_id(&self->idle, g_source_remove);
    }
    msk_wakeup_free(self->wakeup);
    msk_rpc_server_free(self->rpc_server);
    bool freed = msk_engine_free(self->engine);

    g_free(self);
    return freed;
}
