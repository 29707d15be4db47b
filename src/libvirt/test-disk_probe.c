/* SPDX-License-Identifier: Apache-2.0 */
#include "libvirt/disk_probe.h"

#include <glib/gstdio.h>
#include <string.h>
#include <sys/sysmacros.h>

static void
test_paths(void)
{
    g_autofree char *directory = g_dir_make_tmp("msk-disk-XXXXXX", NULL);
    g_autofree char *path = g_build_filename(directory, "disk.img", NULL);
    g_autofree char *bytes = g_strnfill(8192, 'x');
    g_autoptr(GError) error = NULL;
    bool was_read = true;

    g_assert_false(msk_disk_probe_path("/not/mounted/disk.img", true, &was_read, &error));
    g_assert_nonnull(strstr(error->message, "/not/mounted/disk.img"));
    g_assert_false(was_read);
    g_assert_false(msk_disk_probe_path(directory, true, &was_read, NULL)); /* cannot be read */

    g_assert_true(g_file_set_contents(path, bytes, -1, NULL));
    g_assert_true(msk_disk_probe_path(path, true, &was_read, NULL));
    g_assert_true(was_read);

    /* The service has a /dev and a /var/tmp of its own. */
    g_assert_true(msk_disk_probe_path("/var/tmp/not/here.img", true, &was_read, NULL));
    g_assert_true(msk_disk_probe_path("/dev/mapper/not-here", true, &was_read, NULL));
    g_assert_false(was_read);
    g_assert_cmpint(g_unlink(path), ==, 0);
    g_assert_cmpint(g_rmdir(directory), ==, 0);
}

static void
test_read_only(void)
{
    static const char mounts[] =
        "20 1 8:1 / / ro,relatime shared:1 - ext4 /dev/sda1 rw,errors=remount-ro\n"
        "21 20 8:17 / /a rw,relatime - ext4 /dev/sdb1 ro,errors=remount-ro\n"
        "22 20 8:33 / /b rw,relatime - ext4 /dev/sdc1 rw,emergency_ro\n";

    g_assert_false(msk_mounts_are_read_only(mounts, makedev(8, 1))); /* only in the sandbox */
    g_assert_true(msk_mounts_are_read_only(mounts, makedev(8, 17)));
    g_assert_true(msk_mounts_are_read_only(mounts, makedev(8, 33)));
    g_assert_false(msk_mounts_are_read_only(mounts, makedev(8, 2)));
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/disk_probe/paths", test_paths);
    g_test_add_func("/disk_probe/read_only", test_read_only);
    return g_test_run();
}
