/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/core/outage_log.h"

#define LOG_NAME "masakari.engine.store"
#include "base/log.h"
#include "base/task.h"

/* On a full disk reads work, and so do some writes. So an outage has ended only when nothing has
 * failed for this long, which is more than a write waits for a lock by default. */
#define QUIET_US (8 * G_TIME_SPAN_SECOND)
/* What still fails is logged again after this time, as its cause may have changed. */
#define REMINDER_US (5 * G_TIME_SPAN_MINUTE)

struct MskOutageLog {
    GMutex lock;
    MskDbOutage outage;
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

MskDbOutageLine
msk_db_outage_step(MskDbOutage *self, MskStoreResult result, const GError *error, int64_t now_us)
{
    if (result != MSK_STORE_FAILED) {
        if (!self->is_on || now_us - self->failed_us < QUIET_US) {
            return MSK_DB_OUTAGE_NO_LINE;
        }
        self->is_on = false;
        return MSK_DB_OUTAGE_ENDED;
    }
    if (msk_store_is_refusal(error)) {
        if (now_us < self->next_refusal_us) {
            return MSK_DB_OUTAGE_NO_LINE;
        }
        self->next_refusal_us = now_us + REMINDER_US;
        return MSK_DB_OUTAGE_REFUSAL;
    }
    bool was_on = self->is_on;

    self->is_on = true;
    self->failed_us = now_us;
    if (was_on && now_us < self->next_reminder_us) {
        return MSK_DB_OUTAGE_NO_LINE;
    }
    self->next_reminder_us = now_us + REMINDER_US;
    return was_on ? MSK_DB_OUTAGE_LASTS : MSK_DB_OUTAGE_BEGAN;
}

void
msk_outage_log_add(MskOutageLog *self, MskStoreResult result, const GError *error)
{
    if (self == NULL) {
        return;
    }
    g_mutex_lock(&self->lock);
    MskDbOutageLine line = msk_db_outage_step(&self->outage, result, error, msk_now_us());

    g_mutex_unlock(&self->lock);
    switch (line) {
    case MSK_DB_OUTAGE_NO_LINE:
        break;
    case MSK_DB_OUTAGE_BEGAN:
        log_error("The database is unavailable, retrying until it works: %s", error->message);
        break;
    case MSK_DB_OUTAGE_LASTS:
        log_error("The database is still unavailable: %s", error->message);
        break;
    case MSK_DB_OUTAGE_ENDED:
        log_info("The database is available again");
        break;
    case MSK_DB_OUTAGE_REFUSAL:
        log_error("The database has refused a value: %s; please report this as a bug",
                  error->message);
        break;
    }
}
