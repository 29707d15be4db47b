/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * libvirt_hosts: without OpenStack, the engine looks after all hosts, every two seconds.
 *
 *   in service     what it has defined, and what of that runs, is written down: another host can
 *                  start it then. The engine takes the place of libvirt's autostart, which would
 *                  start servers that run elsewhere by now.
 *   was turned off once it answers again, it forgets the servers that were moved, and starts those
 *                  that were not.
 *   left alone     (on maintenance, in a segment that is disabled, removed) libvirt's autostart is
 * as it was.
 *
 * Every engine does this: each step may be done twice.
 */

#include "engine/core/recovery.h"
#include "store/guest_rows.h"

/** msk_look_after_libvirt_host: looks once. Blocks.
 *  @hosts: (element-type MskGuestHost) all of them. */
void msk_look_after_libvirt_host(const MskRecoveryContext *context, const GPtrArray *hosts,
                                 const MskGuestHost *host);
