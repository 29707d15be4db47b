/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * group_commit: concurrent writes share one transaction, one write lock and one disk sync.
 *
 *   threads ──write──▶ queue ──▶ one of them leads: BEGIN, all work, COMMIT ──▶ each its result
 *
 * With one transaction each, writes would be limited to the disk's few hundred syncs a second,
 * which delays the notifications when hundreds of instances fail at once.
 *
 * There is no batching delay: a writer that finds no leader commits the whole queue at once. A
 * call returns only after its work is committed.
 *
 * Threads: any number of them.
 */

#include "store/db/store_private.h"

typedef struct MskGroupCommit MskGroupCommit;

/** MskWriteFunc: runs @work in a transaction of its own; @store: as given to new(). */
typedef MskStoreResult (*MskWriteFunc)(void *store, MskDurability durability, MskStoreWork work,
                                       void *data, GError **error);

/** msk_group_commit_new: @write: runs the transactions. Returns: (transfer full) */
MskGroupCommit *msk_group_commit_new(MskWriteFunc write, void *store);
/** msk_group_commit_free: @self: (nullable); no call of it is under way. */
void msk_group_commit_free(MskGroupCommit *self);
/**
 * msk_group_commit_write: runs @work in a transaction shared with other writers. One writer's
 * failure or refusal does not affect the others.
 */
MskStoreResult msk_group_commit_write(MskGroupCommit *self, MskDurability durability,
                                      MskStoreWork work, void *data, GError **error);
/** msk_group_commit_waiting: how many wait for a leader; for tests. */
unsigned msk_group_commit_waiting(MskGroupCommit *self);
