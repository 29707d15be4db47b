/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * storage_monitor: the part of the instance monitor that keeps a probe for each storage of the
 * host, and tells the API what they find.
 *
 *   libvirt's events ─▶ the domains' disks ─▶ storage_map.h ─▶ probe.h ─▶ the check-in
 *
 * A host that has never had such a storage has no report. <state_dir>/has-storage remembers that it
 * has had one, because the engine then needs to hear that the storage or its instances are gone.
 * The file holds the "directories" of storage_map.h.
 *
 * Threads: belongs to the thread that iterates the default GMainContext; a worker asks libvirt.
 */

#include "monitor/common/monitor.h"
#include "monitor/storage/heartbeat_writer.h"

typedef struct MskStorageMonitor MskStorageMonitor;

/** msk_storage_monitor_new: @monitor: outlives it. @heartbeat: (nullable) too; it is told of the
 *  storages. Returns: (nullable) NULL if it is turned off. */
MskStorageMonitor *msk_storage_monitor_new(MskMonitor *monitor, MskConfig *config,
                                           MskHeartbeatWriter *heartbeat);
/** msk_storage_monitor_free: only when the main loop will not run again. @self: (nullable) */
void msk_storage_monitor_free(MskStorageMonitor *self);

/** msk_storage_monitor_changed: the disks or the state of a domain may have changed.
 *  @self: (nullable) @uuid: (nullable) NULL for all domains. */
void msk_storage_monitor_changed(MskStorageMonitor *self, const char *uuid);

/** msk_storage_monitor_report: @self: (nullable)
 *  Returns: (transfer full) (nullable) NULL until libvirt and a probe have answered. */
MskStorageReport *msk_storage_monitor_report(const MskStorageMonitor *self);
