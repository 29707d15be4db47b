/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/libvirt/definition.h"

#include <string.h>

#include "libvirt/libvirt_domain.h"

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

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/definition/domain", test_a_domain);
    g_test_add_func("/definition/truncated", test_a_truncated_one_has_no_half_values);
    return g_test_run();
}
