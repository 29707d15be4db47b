/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* own_tokens: identifies the caller with auth_strategy = token. Threads: the one of the call. */

#include "api/api_call.h"

/** msk_call_authenticate_own: sets the caller. It may block on the database.
 *  Returns: false when the call was answered: 401, or 503 if the database is unavailable. */
bool msk_call_authenticate_own(MskApiCall *call);
