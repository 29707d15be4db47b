/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* guest_wish: what the state of a domain says about its owner's wish. Pure. */

#include "compute/server.h"
#include "store/records/instance_records.h"
#include "store/records/placements.h"

/** msk_guest_wish: @before: what its placement says. @record: (nullable) of an instance that waits
 *  for this host, or for its storage. */
MskGuestWish msk_guest_wish(const MskGuest *guest, MskGuestWish before,
                            const MskInstanceRecord *record);

/** msk_is_host_stopping: whether the host, and not the owner, ends the instance of @record. A
 *  record whose storage had failed before the shutdown keeps that state. @record: (nullable) */
bool msk_is_host_stopping(const MskInstanceRecord *record);
