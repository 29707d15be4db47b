/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * joiner: adds the hosts that a roster lets join. masakari-engine does that every [DEFAULT]
 * join_interval, on a thread of its own.
 *
 * Every engine does so, and none leads: the transaction that adds a host checks again that the
 * segment follows that source, and that the host has not been in a segment meanwhile.
 */

#include "api/inventory.h"
#include "join/roster.h"

/**
 * msk_join_host: with its events. Blocks; any thread.
 * @entry: its standing is %MSK_STANDING_JOINS.
 * Returns: as msk_store_host_join().
 */
MskStoreResult msk_join_host(const MskInventory *inventory, const MskRosterEntry *entry,
                             GError **error);

/* These belong to the main thread. */
typedef struct MskJoiner MskJoiner;

/** msk_joiner_start: @events: (nullable) Returns: (transfer full) (nullable) NULL without Nova. */
MskJoiner *msk_joiner_start(MskConfig *config, MskStore *store, MskEventNotifier *events);

/** msk_joiner_stop: frees it, and waits for at most a second. @self: (nullable)
 *  Returns: false if it still uses the store and the events, which then have to stay. */
bool msk_joiner_stop(MskJoiner *self);
