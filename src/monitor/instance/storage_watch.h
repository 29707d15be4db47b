/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * storage_watch: follows the instances whose disks have failed, until their storage works again.
 * Restarting an instance any earlier would kill a guest that could have survived.
 *
 *   an I/O error ──▶ STORAGE_FAILED ──▶ no more errors, and libvirt/disk_probe.h says:
 *
 *     ok             the guest was given errors   IO_ERROR_REPORT
 *                    it was only paused           STORAGE_RESTORED
 *     failed, hung                                keep waiting
 *     unknown        the guest was given errors   keep waiting, unless it is paused or off
 *                    otherwise                    STORAGE_UNKNOWN
 *
 * So no guest is restarted without evidence. But one that is paused or off produces none by itself
 * and has nothing to lose: STORAGE_UNKNOWN lets the engine resume or start it, as the only probe
 * that is left. If the storage is still broken, the outage goes on with twice the wait.
 *
 * <state_dir>/storage.json has the open outages, as the engine waits for the end of each:
 *   {"version": 1, "boot_id": s, "had_errors": {uuid: b}, "disks": {uuid: {alias: null or writes}}}
 *
 * Threads: belongs to the thread that iterates the default GMainContext. Each outage has a worker
 * for its probes, one at a time.
 */

#include "libvirt/libvirt_watch.h"
#include "monitor/common/monitor.h"

typedef struct MskStorageWatch MskStorageWatch;

/** MskRunOfFunc: Returns: the number of a domain's present or last run; 0 if it is not known. */
typedef int64_t (*MskRunOfFunc)(const char *uuid, void *data);

/** msk_storage_watch_new: @monitor: outlives it. */
MskStorageWatch *msk_storage_watch_new(MskMonitor *monitor, const char *uri, const char *boot_id,
                                       MskRunOfFunc run_of, void *data);
/** msk_storage_watch_free: @self: (nullable) */
void msk_storage_watch_free(MskStorageWatch *self);

/** msk_storage_watch_event: any event of libvirt. Returns: false if upstream's notification for it
 *  is not to be sent now: it is a repetition, or would make the engine restart the instance. */
bool msk_storage_watch_event(MskStorageWatch *self, const MskDomainEvent *event);

/** msk_storage_watch_paused: libvirt lists the domain as paused by an I/O error. */
void msk_storage_watch_paused(MskStorageWatch *self, const char *uuid);
