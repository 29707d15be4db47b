/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * segment_names: maps the cluster's host names to the API's. The API accepts a notification only
 * with the name that a host has in its failover segment, and a cluster may have that name in
 * other letter case, or with or without the domain (base/host_name.h).
 *
 * The names are read at the start, and at least hourly; until then a host has its name in the
 * cluster.
 *
 * Threads: belongs to the thread that iterates the default GMainContext.
 */

#include "cluster/cluster_state.h"
#include "monitor/common/monitor.h"

typedef struct MskSegmentNames MskSegmentNames;

/** msk_segment_names_new: @monitor: (borrowed) outlives it. @changed: the names were read. */
MskSegmentNames *msk_segment_names_new(MskMonitor *monitor, void (*changed)(void *data),
                                       void *data);
/** msk_segment_names_free: @self: (nullable) */
void msk_segment_names_free(MskSegmentNames *self);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(MskSegmentNames, msk_segment_names_free)

/**
 * msk_segment_names_refresh: reads the names when it is time to; differences from @state's are
 * logged once.
 * @awaits_host: a host has failed, and is in no segment. They are then read at least once a minute.
 *
 * Returns: the latest time for the next call.
 */
int64_t msk_segment_names_refresh(MskSegmentNames *self, const MskClusterState *state,
                                  bool awaits_host);

/** msk_segment_names_expire: they are read again by the next msk_segment_names_refresh(). */
void msk_segment_names_expire(MskSegmentNames *self);

/** msk_segment_names_find: Returns: (owned by @self) (nullable) as msk_segment_names_of(); NULL
 *  when @host is in no segment, when several hosts may be meant, or when that is not known. */
const char *msk_segment_names_find(const MskSegmentNames *self, const char *host);

/** msk_segment_names_of: Returns: (owned by @self or by the caller) the API's name of @host. */
const char *msk_segment_names_of(const MskSegmentNames *self, const char *host);
