/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * host_boot: notices that a plain KVM host has booted, and queues the instances that ran there for
 * their start.
 *
 * libvirt has no ID for a boot, so an uptime that has decreased is the proof of one. A host that
 * was not read for longer than its earlier uptime has no such proof. Then the clock of the records
 * suggests a boot, and that is believed only for domains that look as they do after a boot.
 */

#include "engine/libvirt/host_reading.h"

typedef enum {
    MSK_BOOT_SAME,
    MSK_BOOT_POSSIBLE, /* or a clock was set */
    MSK_BOOT_NEW,
} MskBoot;

/** msk_boot_compare: @uptime_s: read just after @now. Pure. */
MskBoot msk_boot_compare(const MskLastReading *last, int64_t uptime_s, MskRecordTime now);

/** msk_boot_queue_instances: Blocks. Returns: whether all are queued. */
bool msk_boot_queue_instances(MskHostReading *reading, MskBoot boot);
