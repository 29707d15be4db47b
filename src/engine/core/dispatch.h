/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * dispatch: the life of one claimed notification.
 *
 *   triage ─▶ hold its instance or host ─▶ msk_recover_instance(), _host() or _process() ─▶ end
 */

#include "engine/core/recovery.h"

/** msk_dispatch: Blocks until the notification has ended, or the recovery was stopped. */
void msk_dispatch(MskRecovery *self);
