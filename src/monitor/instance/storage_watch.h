/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * storage_watch: follows the instances whose disks have failed, until their storage works again.
 * Restarting an instance any earlier would kill a guest that could have survived.
 *
 *   an I/O error ──▶ STORAGE_FAILED ──▶ no more errors, and libvirt/disk_probe.h passes
 *                                        ├─▶ IO_ERROR_REPORT    the guest was given errors
 *                                        └─▶ STORAGE_RESTORED   it was only paused
 *
 * <state_dir>/storage.json has the open outages, as the engine waits for the end of each:
 *   {"version": 1, "boot_id": s, "had_errors": {uuid: b}}
 *
 * Threads: belongs to the thread that iterates the default GMainContext; probes run on a worker.
 */

#include "libvirt/libvirt_watch.h"
#include "monitor/common/monitor.h"

typedef struct MskStorageWatch MskStorageWatch;

/** msk_storage_watch_new: @monitor: outlives it. */
MskStorageWatch *msk_storage_watch_new(MskMonitor *monitor, const char *uri, const char *boot_id);
/** msk_storage_watch_free: @self: (nullable) */
void msk_storage_watch_free(MskStorageWatch *self);

/** msk_storage_watch_event: any event of libvirt. Returns: false if upstream's notification for it
 *  is not to be sent now: it is a repetition, or would make the engine restart the instance. */
bool msk_storage_watch_event(MskStorageWatch *self, const MskDomainEvent *event);

/** msk_storage_watch_paused: libvirt lists the domain as paused by an I/O error. */
void msk_storage_watch_paused(MskStorageWatch *self, const char *uuid);
