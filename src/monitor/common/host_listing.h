/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * host_listing: reads the names of the hosts of all failover segments from the API. From an older
 * API that is every page of every list, one request at a time, so that one connection is enough.
 *
 * Threads: belongs to the thread that iterates the default GMainContext.
 */

#include "monitor/common/monitor.h"

typedef struct MskHostListing MskHostListing;

/** MskHostListed: may free the listing.
 *  @names: (transfer full) (element-type char*) (nullable) NULL when a request failed. */
typedef void (*MskHostListed)(GPtrArray *names, void *data);

/** msk_host_listing_start: @done: called once, from the main loop.
 *  Returns: (transfer full) (nullable) NULL when the monitor has no token for the API yet. */
MskHostListing *msk_host_listing_start(MskMonitor *monitor, MskHostListed done, void *data);

/** msk_host_listing_free: @self: (nullable). Before @done was called, only when the main loop will
 *  not run again: the request is cancelled with the monitor. */
void msk_host_listing_free(MskHostListing *self);
