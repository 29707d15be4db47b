/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * disk_probe: whether the storage of a domain works, as far as this host can tell without the
 * guest.
 *
 *   a file            its file system answers, and has room if the file can grow
 *   a file or device  its first block can be read: by this process if it may, or else, for a raw
 *                     image, by libvirtd
 *   a network disk    cannot be checked, and passes
 *
 * Threads: any. A probe blocks for as long as the storage hangs.
 */

#include <glib.h>
#include <stdbool.h>
#include <sys/types.h>

/** msk_disk_probe: a domain that does not exist passes. @error: names the disk and the cause. */
bool msk_disk_probe(const char *uri, const char *uuid, GError **error);

/** msk_disk_probe_path: what this process can check by itself. @is_raw: so the file cannot grow
 *  unless it is sparse. @ret_was_read: (out) false if it may not read the disk. */
bool msk_disk_probe_path(const char *path, bool is_raw, bool *ret_was_read, GError **error);

/** msk_mounts_are_read_only: whether the file system on @device is, and not only one mount of it.
 *  @mountinfo: as /proc/self/mountinfo has it. Pure. */
bool msk_mounts_are_read_only(const char *mountinfo, dev_t device);
