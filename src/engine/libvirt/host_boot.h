/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * host_boot: what is done on a plain KVM host that has booted. Instances that ran there are queued
 * for their start (instance/restart_queue.h). Those that were moved meanwhile are removed from it.
 *
 * The functions block. What fails is tried again at the next reading.
 */

#include "engine/libvirt/host_reading.h"

/** msk_boot_queue_instances: Returns: whether all are queued. */
bool msk_boot_queue_instances(const MskHostReading *reading);

/** msk_boot_stop_stale_copies: of a fenced host, on which libvirt-guests or a script has started
 *  instances that run elsewhere. */
void msk_boot_stop_stale_copies(const MskHostReading *reading);

/** msk_boot_undefine_moved: of a fenced host. Returns: whether none is left. */
bool msk_boot_undefine_moved(const MskHostReading *reading);
