/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * libvirt_host_recovery: the recovery of a failed host without OpenStack. The engine starts its
 * servers on other hosts by libvirt.
 *
 *   fence the host ─▶ read what it had defined ─▶ for each server: does it run anywhere?
 *                     (libvirt_hosts.h keeps it)    no: define it on a live host, start it,
 *                                                   look again
 *
 * Nothing is started before fencing is confirmed, nor while a live host of the segment does not say
 * whether it has the server. The host that is chosen is stored before anything is done there. So an
 * engine that takes over runs the same function.
 */

#include "engine/core/recovery.h"

/** msk_recover_libvirt_host: Blocks until the recovery has ended, or was stopped. */
void msk_recover_libvirt_host(MskRecovery *recovery);
