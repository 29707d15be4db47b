/* SPDX-License-Identifier: Apache-2.0 */
#include "system/mounts.h"

#define ROOT                    "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n"
#define VAR                     ROOT "2 1 8:2 / /var rw - xfs /dev/sda2 rw\n"
#define AT(point, type, source) VAR "3 2 0:9 / " point " rw - " type " " source " rw"

static void
test_what_is_mounted(void)
{
    static const struct {
        const char *table;
        bool is_missing;
        const char *export;
    } rows[] = {
        {ROOT, true, NULL},
        {VAR, true, NULL},
        {VAR "3 2 8:2 /lib/vms /var/lib/vms rw - xfs /dev/sda2 rw", true, NULL}, /* by a sandbox */
        {AT("/var/lib/vms", "autofs", "systemd-1"), true, NULL},
        {AT("/var/lib/vms", "xfs", "/dev/sdb"), false, NULL},
        {AT("/var/lib", "virtiofs", "tag"), false, NULL},
        {AT("/var/lib/vms", "gfs2", "/dev/sdb"), false, NULL},
        {AT("/var/lib/vms", "nfs4", "filer:/vms"), false, "nfs:filer:/vms"},
        {AT("/var/lib", "nfs", "filer:/vms/"), false, "nfs:filer:/vms"},
        {AT("/var/lib/vms", "nfs4", "filer:/"), false, "nfs:filer:/"},
        {AT("/var/lib/vms", "cifs", "//filer/vms"), false, "cifs://filer/vms"},
        {AT("/var/lib/vms", "ceph", "b:6789,a:6789:/vms"), false, "ceph:a:6789,b:6789:/vms"},
        {AT("/var/lib/vms", "ceph", "cmp1@5f1c.fs=/"), false, "ceph:5f1c.fs=/"},
        {AT("/var/lib/vms", "fuse.ceph-fuse", "ceph-fuse"), false, NULL},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_auto(GStrv) mounts = g_strsplit(rows[i].table, "\n", 0);
        g_auto(MskMount) mount = msk_mounts_find(mounts, "/var/lib/vms");
        g_autofree char *export = msk_mount_export(&mount);

        g_test_message("row %zu", i);
        g_assert_cmpint(msk_mount_is_missing(&mount, "/var/lib/vms"), ==, rows[i].is_missing);
        g_assert_cmpstr(export, ==, rows[i].export);
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/mounts/what-is-mounted", test_what_is_mounted);
    return g_test_run();
}
