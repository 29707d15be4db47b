/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * foreign_domains: the domains of a host whose instance is placed elsewhere, or was deleted. One
 * that runs has arrived (arrival.h), or is an outdated copy and is ended. One that is off loses its
 * autostart, and is undefined if an evacuation has left it behind. The functions block.
 */

#include "engine/libvirt/host_reading.h"

/** msk_follow_foreign_domain: for a domain without a placement on this host.
 *  @ret_wish: (out) for a new instance: what is known of it. Returns: whether it is a new one. */
bool msk_follow_foreign_domain(MskHostReading *reading, const MskGuest *guest, MskWish *ret_wish);

/** msk_remove_cleaned_tombstones: those whose domain is gone. */
void msk_remove_cleaned_tombstones(MskHostReading *reading);
