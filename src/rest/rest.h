/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * rest: what masakari-api serves beside upstream's API.
 *
 *   /ops/v1/…   route ─▶ caller ─▶ policy ─▶ body ─▶ handler (see route.h)
 *
 * It has database connections of its own, so that no request here holds up a notification.
 *
 * Threads: shared by all requests; the owner frees it after the server.
 */

#include "api/api_call.h"
#include "config/config.h"

typedef struct MskRest MskRest;

MskRest *msk_rest_new(MskConfig *config);
/** msk_rest_free: @self: (nullable) */
void msk_rest_free(MskRest *self);

/** msk_rest_reload: the forecasts follow the engine's reloadable options. */
void msk_rest_reload(MskRest *self, MskConfig *config);

/** msk_rest_mounts: Returns: (owned by @self) for MskApiSettings. */
const MskApiMount *msk_rest_mounts(const MskRest *self);
