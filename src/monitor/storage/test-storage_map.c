/* SPDX-License-Identifier: Apache-2.0 */
#include "monitor/storage/storage_map.h"

#define DISK(type, source) "<disk type='" type "' device='disk'><source " source "/></disk>"
#define RBD(image)         DISK("network", "protocol='rbd' name='" image "'")
#define FILE_AT(path)      DISK("file", "file='" path "'")

static bool
cannot_read(const char *device G_GNUC_UNUSED)
{
    return false;
}

static void
check(const char *disks, const char *storages, bool has_other_disk)
{
    g_auto(GStrv) mounts = g_strsplit("1 0 8:1 / / rw - ext4 /dev/sda1 rw\n"
                                      "2 1 0:9 / /srv/vms rw - nfs4 filer:/vms rw",
                                      "\n", -1);
    const MskStorageSetup setup = {
        .listed = (const char *const[]){NULL}, .mounts = mounts, .can_read = cannot_read};
    g_autofree char *xml = g_strconcat("<domain><devices>", disks, "</devices></domain>", NULL);
    g_autoptr(GPtrArray) domains =
        g_ptr_array_new_with_free_func((GDestroyNotify) msk_domain_disks_free);
    g_autoptr(GString) names = g_string_new(NULL);
    const char *name = NULL;
    json_t *input = NULL;

    g_ptr_array_add(domains, msk_domain_disks_parse("a", xml));
    json_auto_t *map = msk_storage_map(&setup, domains);
    const json_t *domain = json_object_get(json_object_get(map, "domains"), "a");

    json_object_foreach(json_object_get(map, "storages"), name, input)
    {
        g_string_append_printf(names, "%s ", name);
    }
    g_assert_cmpstr(names->str, ==, storages);
    g_assert_cmpint(json_is_true(json_object_get(domain, "other_disk")), ==, has_other_disk);
}

static void
test_one_probe_for_each_storage(void)
{
    check(RBD("vms/a") RBD("vms/b") RBD("volumes/c"), "rbd:vms rbd:volumes ", false);
    check(FILE_AT("/srv/vms/a") FILE_AT("/srv/vms/b/c"), "dir:/srv/vms ", false);
}

static void
test_other_disks(void)
{
    check(RBD("vms/a") FILE_AT("/srv/vms2/a"), "rbd:vms ", true);
    check(DISK("block", "dev='/dev/vg/a'"), "", true);
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/storage_map/one-probe-for-each-storage", test_one_probe_for_each_storage);
    g_test_add_func("/storage_map/other-disks", test_other_disks);
    return g_test_run();
}
