/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* reporting_host: whether a reported instance is still on the host whose monitor reported it. */

#include "engine/core/recovery.h"

/** msk_is_on_reporting_host: whether that host is where the cloud has @server. */
bool msk_is_on_reporting_host(const MskRecovery *recovery, const MskServer *server);

/** msk_has_moved: whether the report is about a QEMU that @server has left behind. May ask the
 *  cloud. Returns: false, with @error set, when that does not answer. */
bool msk_has_moved(const MskRecovery *recovery, const MskServer *server, MskComputeCall *call,
                   bool *ret, GError **error);
