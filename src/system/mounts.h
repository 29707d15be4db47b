/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * mounts: which file system a path is on. It reads only the table of mounts, so it cannot hang, and
 * it does not follow symbolic links. Any thread.
 * Source: proc(5), /proc/self/mountinfo.
 */

#include <glib.h>
#include <stdbool.h>

typedef struct {
    char *point; /* (nullable) NULL if no mount has the path */
    char *source;
    bool is_shared;    /* by its type, such as NFS or GFS2 */
    bool is_read_only; /* the file system, and not only this mount of it */
} MskMount;

/** msk_mounts_read: Returns: (transfer full) the lines of the table; none if it cannot be read. */
GStrv msk_mounts_read(void);

/** msk_mounts_find: Pure. */
MskMount msk_mounts_find(char *const *mounts, const char *path);

void msk_mount_clear(MskMount *self);
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(MskMount, msk_mount_clear)

/** msk_path_is_in: whether @path is @directory or below it. Pure. */
bool msk_path_is_in(const char *path, const char *directory);
