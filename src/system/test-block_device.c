/* SPDX-License-Identifier: Apache-2.0 */
#include "system/block_device.h"

#include <glib.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#define LUN(session, name) "devices/host3/session" session "/target3:0:0/3:0:0:1/block/" name
#define FC_LUN             "devices/host5/rport-5:0-1/target5:0:1/5:0:1:7/block/sde"
#define SAS_DISK           "devices/host0/target0:0:0/0:0:0:0/block/sda"
#define VIRTUAL(name)      "devices/virtual/block/" name

/* A file with its text, or a link to a path of this sysfs. */
static const char *const tree[][2] = {
    {"class/iscsi_session/session1/targetname", "iqn.2001-04.com.example:b\n"},
    {"class/iscsi_session/session2/targetname", "iqn.2001-04.com.example:a\n"},
    {"class/iscsi_session/session3/targetname",
     "iqn.2010-10.org.openstack:volume-11111111-1111-1111-1111-111111111111\n"},
    {"class/iscsi_connection/connection3:0/persistent_address", "10.0.0.7\n"},
    {"class/fc_transport/target5:0:1/node_name", "0x500a0980\n"},
    {LUN("1", "sdb") "/device/wwid", "naa.1\n"},
    {LUN("1", "sdb") "/sdb1/partition", "1\n"},
    {LUN("2", "sdc") "/device/wwid", "naa.1\n"},
    {LUN("3", "sdd") "/device/wwid", "naa.2\n"},
    {FC_LUN "/device/wwid", "naa.3\n"},
    {SAS_DISK "/device/wwid", "naa.4\n"},
    {VIRTUAL("nvme0n1") "/device/subsysnqn", "nqn.2014-08.com.example:array\n"},
    {VIRTUAL("rbd0") "/device/pool", "vms\n"},
    {VIRTUAL("rbd0") "/device/cluster_fsid", "5f1c\n"},
    {VIRTUAL("loop0") "/size", "8\n"},
    {VIRTUAL("dm-0") "/slaves/sdb", LUN("1", "sdb")},
    {VIRTUAL("dm-0") "/slaves/sdc", LUN("2", "sdc")},
    {VIRTUAL("dm-1") "/slaves/dm-0", VIRTUAL("dm-0")},
};

static void
add(const char *sysfs, const char *name, const char *content)
{
    g_autofree char *path = g_build_filename(sysfs, name, NULL);
    g_autofree char *directory = g_path_get_dirname(path);
    g_autofree char *target = g_build_filename(sysfs, content, NULL);

    g_assert_cmpint(g_mkdir_with_parents(directory, 0700), ==, 0);
    g_assert_true(g_str_has_suffix(content, "\n") ? g_file_set_contents(path, content, -1, NULL)
                                                  : symlink(target, path) == 0);
}

static void
test_identities(void)
{
    static const char *const rows[][2] = {
        {LUN("1", "sdb"), "iscsi:iqn.2001-04.com.example:b"},
        {LUN("1", "sdb") "/sdb1", "iscsi:iqn.2001-04.com.example:b"},
        {VIRTUAL("dm-0"), "iscsi:iqn.2001-04.com.example:a"},
        {VIRTUAL("dm-1"), "iscsi:iqn.2001-04.com.example:a"},
        {LUN("3", "sdd"), "iscsi:10.0.0.7"},
        {FC_LUN, "fc:0x500a0980"},
        {SAS_DISK, "disk:naa.4"},
        {VIRTUAL("nvme0n1"), "nvme:nqn.2014-08.com.example:array"},
        {VIRTUAL("rbd0"), "rbd:5f1c/vms"},
        {VIRTUAL("loop0"), NULL},
        {VIRTUAL("removed"), NULL},
    };
    g_autofree char *sysfs = g_dir_make_tmp("msk-sysfs-XXXXXX", NULL);
    char rm[] = "rm";
    char all[] = "-r";
    char *remove[] = {rm, all, sysfs, NULL};

    for (size_t i = 0; i < G_N_ELEMENTS(tree); i++) {
        add(sysfs, tree[i][0], tree[i][1]);
    }
    for (unsigned i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autofree char *link = g_strdup_printf("dev/block/8:%u", i);

        g_test_message("%s", rows[i][0]);
        add(sysfs, link, rows[i][0]);
        g_autofree char *identity = msk_block_identity(sysfs, makedev(8, i));

        g_assert_cmpstr(identity, ==, rows[i][1]);
    }
    g_assert_true(
        g_spawn_sync(NULL, remove, NULL, G_SPAWN_SEARCH_PATH, NULL, NULL, NULL, NULL, NULL, NULL));
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/block_device/identities", test_identities);
    return g_test_run();
}
