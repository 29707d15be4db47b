/* SPDX-License-Identifier: Apache-2.0 */
#include "host/disk_probe.h"

#include <glib/gstdio.h>
#include <string.h>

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

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/disk_probe/paths", test_paths);
    return g_test_run();
}
