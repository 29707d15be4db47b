/* SPDX-License-Identifier: Apache-2.0 */
#include "libvirt/disk_probe.h"

#include <glib/gstdio.h>
#include <string.h>
#include <sys/sysmacros.h>

static void
test_paths(void)
{
    g_autofree char *directory = g_dir_make_tmp("msk-disk-XXXXXX", NULL);
    g_autofree char *file = g_build_filename(directory, "disk.img", NULL);
    g_autofree char *bytes = g_strnfill(8192, 'x');
    const struct {
        const char *path;
        MskStorageHealth health;
    } rows[] = {
        {file, MSK_STORAGE_OK},
        {directory, MSK_STORAGE_FAILED}, /* it is opened, and reading fails */
        {"/var/lib/nova/instances/outside-of-the-container/disk", MSK_STORAGE_UNKNOWN},
        /* The service has a /dev and a /var/tmp of its own. */
        {"/var/tmp/not/here.img", MSK_STORAGE_UNKNOWN},
        {"/dev/mapper/not-here", MSK_STORAGE_UNKNOWN},
    };

    g_assert_true(g_file_set_contents(file, bytes, -1, NULL));
    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        bool is_ok = rows[i].health == MSK_STORAGE_OK;
        g_autofree char *cause = NULL;
        bool was_read = !is_ok;

        g_test_message("%s", rows[i].path);
        g_assert_cmpint(msk_disk_probe_path(rows[i].path, true, &was_read, &cause), ==,
                        rows[i].health);
        g_assert_true(was_read == is_ok);
        g_assert_true(is_ok ? cause == NULL : strstr(cause, rows[i].path) != NULL);
    }
    g_assert_cmpint(g_unlink(file), ==, 0);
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
