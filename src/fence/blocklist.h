/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * blocklist: what the agent fence_ceph_blocklist and its callers share: the line in which the
 * agent says what it has cut a host off from. Pure; any thread.
 *
 *   Ceph cluster 5f1c...9e blocks 10.1.0.7/32,fd00::7/128
 */

#include <glib.h>
#include <stdbool.h>

#include "base/address_range.h"
#include "fence/fence_plan.h"
#include "store/records/storage_report.h"

#define MSK_BLOCKLIST_AGENT "fence_ceph_blocklist"
#define MSK_HEARTBEAT_ONLY  "heartbeat_only" /* its option for a device that fences nothing */

/** msk_cut_off_line: @ranges: (element-type MskAddressRange) Returns: (transfer full) */
char *msk_cut_off_line(const char *fsid, const GArray *ranges);

/** msk_cut_off_find: @output: of the agent. Returns: (transfer full) (nullable) that line. */
char *msk_cut_off_find(const char *output);

/**
 * msk_cut_off_covers: whether the instance can write to none of its disks any more. Its host's
 * monitor must have seen all of them in that cluster, and the host under one of those addresses; so
 * a mistake in the agent's options covers nothing.
 * @report: (nullable)
 */
bool msk_cut_off_covers(const char *line, const MskStorageReport *report,
                        const char *instance_uuid);

/** msk_cut_off_concerns: whether the instance has at least one disk in that cluster. */
bool msk_cut_off_concerns(const char *line, const MskStorageReport *report,
                          const MskStorageUser *user);

/** msk_blocklist_ranges: @osd_dump: of `ceph osd dump` as JSON, which need not be valid elsewhere.
 *  Returns: (transfer full) (nullable) {entry: its expiry}; NULL if that Ceph has no ranges. */
json_t *msk_blocklist_ranges(const char *osd_dump);

/** msk_fence_plan_take_blocklist: removes the devices with that agent from @plan.
 *  Returns: (transfer full) (nullable) the first of them. */
MskFenceDevice *msk_fence_plan_take_blocklist(MskFencePlan *plan);
