/* SPDX-License-Identifier: Apache-2.0 */
#include "libvirt/kvm_setup.h"

static void
test_settings(void)
{
    static const struct {
        const char *text;
        const char *values; /* (nullable) joined by "|" */
    } rows[] = {
        {NULL, NULL},
        {"#A=start\nAB=start\nBA=start\n", NULL},
        {"A=start", "start"},
        {"A=\"ignore\"\n  export A='start' # \"why\"\r\n", "start"},
        {"A = \"/srv/my #1\"\n", "/srv/my #1"},
        {"A=start\nA=\"\"\n", ""},
        {"A = [\n  \"/a\", # \"/b\"\n  \"/c\"\n]\nB = \"/d\"\n", "/a|/c"},
        {"\xff\nA=\xfe", "\xfe"},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_auto(GStrv) values = msk_kvm_setting(rows[i].text, "A");
        g_autofree char *joined = values != NULL ? g_strjoinv("|", values) : NULL;

        g_test_message("row %zu", i);
        g_assert_cmpstr(joined, ==, rows[i].values);
    }
}

static void
test_shared(void)
{
    static const struct {
        const char *path;
        bool is_shared;
    } rows[] = {
        {"/no/such", false},      {"/no/nfs", true},           {"/no/nfs/a/b.fd", true},
        {"/no/nfs2", false},      {"/no/nfs/../local", false}, {"/no/nfs/local/a", false},
        {"/no/my disks/a", true}, {"/no/hidden/a", false},     {"/no/declared/a", true},
        {"/no/declared2", false},
    };
    g_auto(MskKvmSetup) setup = {
        .shared_filesystems = g_strsplit("/no/declared/", " ", 0),
        .mounts = g_strdup("1 0 8:1 / / rw - ext4 /dev/sda1 rw\n"
                           "2 1 0:2 / /no/nfs rw shared:1 - autofs systemd-1 rw\n"
                           "3 2 0:3 / /no/nfs rw shared:1 master:2 - nfs4 server:/export rw\n"
                           "4 3 0:4 / /no/nfs/local rw - tmpfs nfs rw\n"
                           "5 1 0:5 / /no/my\\040disks rw - ceph server:/ rw\n"
                           "6 1 0:6 / /no/hidden rw - gfs2 /dev/sdb rw\n"
                           "7 6 0:7 / /no/hidden rw - xfs /dev/sdc rw\n"
                           "cut - short\n"),
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_test_message("%s", rows[i].path);
        g_assert_cmpint(msk_kvm_setup_is_shared(&setup, rows[i].path), ==, rows[i].is_shared);
    }
}

static void
test_state_files(void)
{
    static const struct {
        const char *inside; /* of <domain> */
        const char *tpm;
        const char *uefi;
    } rows[] = {
        {"<os><type>hvm</type></os>", NULL, NULL},
        {"<os firmware='efi'>", NULL, NULL},
        {"<os firmware='efi'/>", NULL, "/var/lib/libvirt/qemu/nvram"},
        {"<os><loader type='pflash' readonly='yes'>/a</loader></os>", NULL,
         "/var/lib/libvirt/qemu/nvram"},
        {"<os><nvram template='/t'>/srv/a.fd</nvram></os>", NULL, "/srv/a.fd"},
        {"<os><nvram type='file'>\n  <source file='/srv/a.fd'/>\n</nvram></os>", NULL, "/srv/a.fd"},
        {"<os firmware='efi'><nvram type='network'><source name='a'/></nvram></os>", NULL, NULL},
        {"<os firmware='efi'><loader stateless='yes'/></os>", NULL, NULL},
        {"<devices><tpm><backend type='emulator'/></tpm></devices>", "/var/lib/libvirt/swtpm",
         NULL},
        {"<devices><tpm><backend type='emulator'><source type='dir' path='/srv/t'/></backend></tpm>"
         "</devices>",
         "/srv/t", NULL},
        {"<devices><tpm><backend type='passthrough'/></tpm></devices>", NULL, NULL},
        {"<metadata><os firmware='efi'/></metadata>", NULL, NULL},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autofree char *definition = g_strdup_printf("<domain>%s</domain>", rows[i].inside);
        g_auto(MskStateFiles) files = msk_kvm_state_files(definition);

        g_test_message("%s", rows[i].inside);
        g_assert_cmpstr(files.tpm, ==, rows[i].tpm);
        g_assert_cmpstr(files.uefi, ==, rows[i].uefi);
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/kvm_setup/settings", test_settings);
    g_test_add_func("/kvm_setup/shared_storage", test_shared);
    g_test_add_func("/kvm_setup/state_files", test_state_files);
    return g_test_run();
}
