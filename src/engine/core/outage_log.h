/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * outage_log: logs the start and the end of a database outage once each, however many threads
 * notice it, and also if some calls succeed meanwhile. A refused value is no outage. Any thread.
 */

#include "store/db/store.h"

typedef struct MskOutageLog MskOutageLog;

MskOutageLog *msk_outage_log_new(void);
void msk_outage_log_free(MskOutageLog *self);

/** msk_outage_log_add: the result of a call of the store.
 *  @self: (nullable) a command has none. @error: of %MSK_STORE_FAILED. */
void msk_outage_log_add(MskOutageLog *self, MskStoreResult result, const GError *error);

/* ---- the decision, as a pure function ---------------------------------------------------- */

typedef struct {
    bool is_on;
    int64_t failed_us; /* when a call failed last */
    int64_t next_reminder_us;
    int64_t next_refusal_us;
} MskDbOutage;

typedef enum {
    MSK_DB_OUTAGE_NO_LINE,
    MSK_DB_OUTAGE_BEGAN,
    MSK_DB_OUTAGE_LASTS,
    MSK_DB_OUTAGE_ENDED,
    MSK_DB_OUTAGE_REFUSAL,
} MskDbOutageLine;

/** msk_db_outage_step: @self: zeroed at first. Returns: what to log for this result. */
MskDbOutageLine msk_db_outage_step(MskDbOutage *self, MskStoreResult result, const GError *error,
                                   int64_t now_us);
