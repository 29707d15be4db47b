/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * outage_log: logs the start and the end of a database outage once each, however many threads
 * notice it. Any thread.
 */

#include "store/db/store.h"

typedef struct MskOutageLog MskOutageLog;

MskOutageLog *msk_outage_log_new(void);
void msk_outage_log_free(MskOutageLog *self);

/** msk_outage_log_add: the result of a write. (Reads may work while writes do not.)
 *  @self: (nullable) a command has none. @error: of %MSK_STORE_FAILED. */
void msk_outage_log_add(MskOutageLog *self, MskStoreResult result, const GError *error);
