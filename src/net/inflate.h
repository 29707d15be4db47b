/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * inflate: decompresses message bodies. What kombu calls "gzip" is zlib's format (RFC 1950).
 *
 * Pure; any thread.
 */

#include <glib.h>
#include <stdint.h>

/**
 * msk_inflate: Returns: (transfer full) (nullable) the decompressed @data; NULL if it is
 * damaged, truncated, or longer than @limit bytes.
 */
GByteArray *msk_inflate(const uint8_t *data, size_t length, size_t limit);
