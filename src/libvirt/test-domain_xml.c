/* SPDX-License-Identifier: Apache-2.0 */
#include "libvirt/domain_xml.h"

#include <string.h>

static const char domain[] =
    "<domain><metadata>"
    "<o:x xmlns:o='urn:other'><o:meta name='HA_Exclude'>True</o:meta></o:x>"
    "<m:instance xmlns:m='" MSK_LIBVIRT_METADATA_URI "'>"
    "<m:meta name='HA_AntiAffinity'>a&amp;b</m:meta><m:meta>no name</m:meta></m:instance>"
    "</metadata><memoryBacking><hugepages/></memoryBacking><devices>"
    "<disk device='disk'><source file='/a.qcow2'/><backingStore><source dev='/dev/b'/>"
    "</backingStore></disk>"
    "<disk device='disk'><source protocol='rbd' name='pool/c'/></disk>"
    "<disk device='cdrom'><source file='/d.iso'/></disk>"
    "<disk device='cdrom'><source file='/e.iso' startupPolicy='optional'/></disk>"
    "<interface type='direct'><source dev='eth0'/></interface>"
    "<interface type='hostdev'/></devices></domain>";

static void
test_a_domain(void)
{
    g_autoptr(GHashTable) metadata = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    g_auto(MskDefinition) found = msk_definition_parse(domain, metadata);

    g_assert_cmpuint(g_hash_table_size(metadata), ==, 1);
    g_assert_cmpstr(g_hash_table_lookup(metadata, "HA_AntiAffinity"), ==, "a&b");
    g_assert_cmpuint(found.disks->len, ==, 2);
    g_assert_cmpstr(found.disks->pdata[1], ==, "/dev/b");
    g_assert_cmpuint(found.images->len, ==, 1);
    g_assert_cmpstr(found.images->pdata[0], ==, "/d.iso");
    g_assert_true(found.has_passthrough && found.has_huge_pages && !found.has_pinning);
}

static void
test_a_truncated_one_has_no_half_values(void)
{
    for (size_t length = 0; length < strlen(domain); length++) {
        g_autoptr(GHashTable) metadata =
            g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
        g_autofree char *part = g_strndup(domain, length);
        g_auto(MskDefinition) found = msk_definition_parse(part, metadata);
        const char *group = g_hash_table_lookup(metadata, "HA_AntiAffinity");

        g_assert_true(group == NULL || strcmp(group, "a&b") == 0);
        g_assert_cmpuint(found.disks->len, <=, 2);
    }
}

static void
test_parse_metadata(void)
{
    static const struct {
        const char *xml;
        const char *value; /* of HA_Enabled */
        bool well_formed;
        unsigned n;
    } cases[] = {
        {"<m:instance xmlns:m='u'><meta name='HA_Enabled'>True</meta></m:instance>", "True", true,
         1},
        {"<m:instance xmlns:m='u'><m:meta name='HA_Enabled'>1</m:meta><m:meta name='a'/>"
         "</m:instance>",
         "1", true, 2},
        {"<i><meta name='HA_Enabled'>a</meta><meta name='HA_Enabled'>b</meta></i>", "b", true, 1},
        {"<i><other name='HA_Enabled'>True</other></i>", NULL, true, 0},
        {"<i><meta>True</meta></i>", NULL, true, 0},
        {"<i><meta name='HA_Enabled'>True<x/></meta></i>", NULL, true, 0},
        {"<i><meta name='HA_Enabled'>a&lt;&#98;</meta></i>", "a<b", true, 1},
        {"<i/>", NULL, true, 0},
        {"<i><meta name='HA_Enabled'>True</meta>", NULL, false, 0},
        {"True", NULL, false, 0},
        {"", NULL, false, 0},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autoptr(GHashTable) metadata =
            g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);

        g_test_message("%s", cases[i].xml);
        g_assert_cmpint(msk_libvirt_parse_metadata(cases[i].xml, metadata), ==,
                        cases[i].well_formed);
        g_assert_cmpstr(g_hash_table_lookup(metadata, "HA_Enabled"), ==, cases[i].value);
        g_assert_cmpuint(g_hash_table_size(metadata), ==, cases[i].n);
    }
}

static void
test_list_disks(void)
{
    static const struct {
        const char *xml;
        const char *disks;
    } cases[] = {
        {"<domain/>", ""},
        {"<domain><devices><disk type='file'><source file='/a'/><target dev='vda'/></disk>"
         "<disk type='block'><target dev='vdb'/><source dev='/dev/b'/></disk></devices></domain>",
         "vda vdb"},
        /* no medium, storage without a path, and one that it can do without */
        {"<domain><devices><disk type='file' device='cdrom'><target dev='sda'/></disk>"
         "<disk type='network'><source protocol='rbd' name='p/v'/><target dev='vda'/></disk>"
         "<disk type='file'><source file='/a' startupPolicy='optional'/><target dev='sdb'/></disk>"
         "<interface><source dev='eth0'/><target dev='tap0'/></interface></devices></domain>",
         ""},
        {"<domain><devices><disk type='file'><source file='/a'/><backingStore type='file'>"
         "<source file='/b'/></backingStore><target dev='vda'/></disk></devices></domain>",
         "vda"},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_auto(GStrv) disks = msk_libvirt_list_disks(cases[i].xml);
        g_autofree char *found = g_strjoinv(" ", disks);

        g_test_message("%s", cases[i].xml);
        g_assert_cmpstr(found, ==, cases[i].disks);
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/domain_xml/domain", test_a_domain);
    g_test_add_func("/domain_xml/truncated", test_a_truncated_one_has_no_half_values);
    g_test_add_func("/domain_xml/parse_metadata", test_parse_metadata);
    g_test_add_func("/domain_xml/list_disks", test_list_disks);
    return g_test_run();
}
