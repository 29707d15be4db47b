/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * dispatch: the life of one claimed notification.
 *
 *   hold its instance or host ─▶ the attempt that the record asks for ─▶ record ─▶ receipt
 */

#include "engine/core/recovery.h"

/** msk_dispatch: Blocks until the notification has ended, or the recovery was stopped. */
void msk_dispatch(MskRecovery *self);
