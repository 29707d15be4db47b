/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/core/outage_log.h"

#define LOG_NAME "masakari.engine.store"
#include "base/log.h"

struct MskOutageLog {
    GMutex lock;
    bool fails;
};

MskOutageLog *
msk_outage_log_new(void)
{
    MskOutageLog *self = g_new0(MskOutageLog, 1);

    g_mutex_init(&self->lock);
    return self;
}

void
msk_outage_log_free(MskOutageLog *self)
{
    g_mutex_clear(&self->lock);
    g_free(self);
}

void
msk_outage_log_add(MskOutageLog *self, MskStoreResult result, const GError *error)
{
    bool fails = result == MSK_STORE_FAILED;

    if (self == NULL) {
        return;
    }
    g_mutex_lock(&self->lock);
    bool changed = fails != self->fails;
    self->fails = fails;
    g_mutex_unlock(&self->lock);
    if (changed && fails) {
        log_error("The database is unavailable, retrying until it responds: %s", error->message);
    } else if (changed) {
        log_info("The database is available again");
    }
}
