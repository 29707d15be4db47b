/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* snapshot: the JSON of a view as text, from which pages of its list are cut. Text takes a fraction
 * of the memory of a tree, and is not formatted again for each caller. Immutable; any thread. */

#include <glib.h>
#include <jansson.h>

typedef struct MskSnapshot MskSnapshot;

/** msk_snapshot_new: @root: (transfer full) an object. @list: (nullable) the key of the array that
 *  is paged. */
MskSnapshot *msk_snapshot_new(json_t *root, const char *list);
/** msk_snapshot_free: @self: (nullable) */
void msk_snapshot_free(MskSnapshot *self);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(MskSnapshot, msk_snapshot_free)

size_t msk_snapshot_size(const MskSnapshot *self);
/** msk_snapshot_rows: Returns: 0 if it has no list. */
size_t msk_snapshot_rows(const MskSnapshot *self);

/** msk_snapshot_page: @id: begins the page's "next_marker", which is "<id>-<offset>" or null.
 *  Returns: (transfer full) the object with at most @limit rows from @offset on. */
GString *msk_snapshot_page(const MskSnapshot *self, guint32 id, size_t offset, size_t limit);
