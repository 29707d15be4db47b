/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* backends: the one place that chooses between Nova and plain libvirt hosts. */

#include "engine/core/context.h"

/** msk_backends_open: sets the backends of @context, for its compute driver. */
void msk_backends_open(MskRecoveryContext *context);
void msk_backends_close(MskRecoveryContext *context);
