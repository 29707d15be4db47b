/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * near_misses: metadata that an owner has meant for us, under a key that is ignored. The key may
 * differ in case and punctuation, have up to two typos, or have the prefix of a flavor's key. Pure.
 */

#include "compute/server.h"

/**
 * msk_find_near_misses: in the metadata of @server and of its flavor. One that stands beside the
 * right key does not count.
 * @keys: the right ones; an entry can be NULL.
 *
 * Returns: (transfer full) (nullable) printable, such as "ha_enabled for HA_Enabled".
 */
char *msk_find_near_misses(const MskServer *server, const char *const *keys, size_t n_keys);
