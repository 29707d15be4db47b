/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * corosync_links: finds the links of the local Corosync that could not carry the cluster alone.
 *
 * A link is broken if this host reaches no majority of the members over it. So one pulled cable is
 * named by its own host, and not by all the others too.
 *
 * Threads: that of corosync.h, as libcmap shares its handles without a lock.
 * Source: cmap_keys(7), "STATS KEYS".
 */

#include <stdbool.h>

/**
 * msk_corosync_broken_links: Blocks while Corosync does not answer.
 * @ret_has_spare: (out) whether there are several links, and none is broken.
 *
 * Returns: (transfer full) (nullable) such as "link 1 does not reach h2, h3". NULL if all links
 *   work, if there is only one, or if Corosync cannot tell.
 */
char *msk_corosync_broken_links(bool *ret_has_spare);
