/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* libvirt_codes: libvirt's states and errors in the terms of this program. Pure.
 * Source: libvirt 9.0 libvirt-domain.h, virterror.h. */

#include "base/error.h"
#include "compute/server.h"

#include <libvirt/virterror.h>

MskErrorCode msk_libvirt_map_error(const virError *failure);

/**
 * msk_libvirt_map_state:
 * @state, @reason: virDomainState and the reason that goes with it, of virDomainGetState.
 * @ret_stop_reason: (out) set for %MSK_VM_STOPPED, else %MSK_STOP_UNKNOWN.
 *
 * Pure. Returns: the state in Nova's words.
 */
MskVmState msk_libvirt_map_state(int state, int reason, MskStopReason *ret_stop_reason);
