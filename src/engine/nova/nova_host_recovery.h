/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * nova_host_recovery: the recovery of a failed host with OpenStack. Nova evacuates its servers.
 *
 *   wait for the gates ─▶ disable its compute service ─▶ plan ─▶ evacuate each server ─▶ end
 *
 * The last function of the source, recover(), has these steps; the sections before it follow in the
 * same order. Where the servers go is said by the segment's recovery method, see host_recovery.h.
 *
 * Source: upstream masakari/engine/drivers/taskflow/{driver,host_failure}.py.
 */

#include "engine/core/recovery.h"

/** msk_recover_nova_host: Blocks until the recovery has ended, or was stopped. */
void msk_recover_nova_host(MskRecovery *recovery);
