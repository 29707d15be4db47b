/* SPDX-License-Identifier: Apache-2.0 */
#include "system/mounts.h"

#include <string.h>

enum { POINT = 4, N_FIELDS = 10 };

GStrv
msk_mounts_read(void)
{
    g_autofree char *text = NULL;

    return g_strsplit(g_file_get_contents("/proc/self/mountinfo", &text, NULL, NULL) ? text : "",
                      "\n", 0);
}

bool
msk_path_is_in(const char *path, const char *directory)
{
    size_t length = strlen(directory);

    return g_str_has_prefix(path, directory) &&
           (length == 1 || path[length] == '/' || path[length] == '\0');
}

MskMount
msk_mounts_find(char *const *mounts, const char *path)
{
    static const char *const shared_types[] = {
        "beegfs", "ceph", "cifs", "fuse.ceph-fuse", "fuse.glusterfs", "gfs2", "gpfs",
        "lustre", "nfs",  "nfs4", "ocfs2",          "smb3",           NULL};
    MskMount found = {0};

    for (size_t i = 0; mounts[i] != NULL; i++) {
        g_auto(GStrv) fields = g_strsplit(mounts[i], " ", 0);
        unsigned n = g_strv_length(fields);
        g_autofree char *point = n >= N_FIELDS ? g_strcompress(fields[POINT]) : NULL;

        /* A later mount covers an earlier one at the same point. */
        if (point == NULL || !msk_path_is_in(path, point) ||
            (found.point != NULL && strlen(point) < strlen(found.point))) {
            continue;
        }
        g_auto(GStrv) options = g_strsplit(fields[n - 1], ",", 0);

        msk_mount_clear(&found);
        found.point = g_steal_pointer(&point);
        found.source = g_strcompress(fields[n - 2]);
        found.is_shared = g_strv_contains(shared_types, fields[n - 3]);
        found.is_read_only = g_strv_contains((const char *const *) options, "ro") ||
                             g_strv_contains((const char *const *) options, "emergency_ro");
    }
    return found;
}

void
msk_mount_clear(MskMount *self)
{
    g_free(self->point);
    g_free(self->source);
    *self = (MskMount){0};
}
