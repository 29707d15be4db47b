/* SPDX-License-Identifier: Apache-2.0 */
#include "libvirt/libvirt_snapshots.h"

#include <glib/gstdio.h>
#include <string.h>

#include "libvirt/libvirt_domain.h"

/* libvirt's own test driver is the daemon here; each file is another host. */

#define UUID "11111111-1111-4111-8111-111111111111"
#define DOMAIN                                                                                     \
    "<domain type='test'><name>vm</name><uuid>" UUID "</uuid><memory>8192</memory>"                \
    "<os><type>hvm</type></os><devices><disk type='file'><driver type='qcow2'/>"                   \
    "<source file='/vm.qcow2'/><target dev='vda'/></disk></devices></domain>"
#define SNAPSHOT(name, more)                                                                       \
    "<domainsnapshot><name>" name                                                                  \
    "</name><state>shutoff</state><creationTime>1</creationTime>" more DOMAIN "</domainsnapshot>"
#define CHECKPOINT                                                                                 \
    "<domaincheckpoint><name>backup</name><creationTime>1</creationTime><disks>"                   \
    "<disk name='vda' checkpoint='bitmap' bitmap='backup'/></disks>" DOMAIN "</domaincheckpoint>"

static char *
add_host(const char *dir, const char *name)
{
    g_autofree char *file = g_build_filename(dir, name, NULL);

    g_assert_true(g_file_set_contents(file, "<node>" DOMAIN "</node>", -1, NULL));
    return g_strconcat("test://", file, NULL);
}

static GPtrArray *
list(MskLibvirt *libvirt, const char *uri)
{
    g_autoptr(GError) error = NULL;
    GPtrArray *all = msk_libvirt_list_snapshots(libvirt, uri, UUID, &error);

    g_assert_no_error(error);
    return all;
}

static void
define(MskLibvirt *libvirt, const char *uri, const MskDomainSnapshot *snapshot)
{
    g_autoptr(GError) error = NULL;

    (void) msk_libvirt_define_snapshot(libvirt, uri, UUID, snapshot, &error); /* it tells */
    g_assert_no_error(error);
}

static void
check_copy(const MskDomainSnapshot *made, unsigned n)
{
    g_autofree char *dir = g_dir_make_tmp("msk-snapshots-XXXXXX", NULL);
    g_autofree char *source = add_host(dir, "source.xml");
    g_autofree char *target = add_host(dir, "target.xml");
    MskLibvirt *libvirt =
        msk_libvirt_new(&(MskLibvirtOptions){.call_timeout_ms = 60000, .max_calls_per_host = 4});

    for (size_t i = 0; i < n; i++) {
        define(libvirt, source, &made[i]);
    }
    g_autoptr(GPtrArray) none = list(libvirt, target);
    g_autoptr(GPtrArray) before = list(libvirt, source);

    g_assert_cmpuint(none->len, ==, 0);
    g_assert_cmpuint(before->len, ==, n);
    for (unsigned i = 0; i < 2 * before->len; i++) { /* a move can be repeated */
        define(libvirt, target, before->pdata[i % before->len]);
    }
    g_autoptr(GPtrArray) after = list(libvirt, target);

    g_assert_cmpuint(after->len, ==, before->len);
    for (unsigned i = 0; i < after->len; i++) {
        const MskDomainSnapshot *copy = after->pdata[i];

        g_assert_cmpstr(copy->definition, ==,
                        ((const MskDomainSnapshot *) before->pdata[i])->definition);
        g_assert_cmpint(copy->is_current, ==, made[i].is_current);
        g_assert_cmpint(copy->is_checkpoint, ==, made[i].is_checkpoint);
    }
    msk_libvirt_free(libvirt);
    g_assert_cmpint(g_unlink(source + strlen("test://")), ==, 0);
    g_assert_cmpint(g_unlink(target + strlen("test://")), ==, 0);
    g_assert_cmpint(g_rmdir(dir), ==, 0);
}

/* The test driver allows no domain both kinds. */
static void
test_copy(void)
{
    const MskDomainSnapshot snapshots[] = {
        {.definition = (char[]){SNAPSHOT("parent", "")}, .is_current = true},
        {.definition = (char[]){SNAPSHOT("child", "<parent><name>parent</name></parent>")}}};

    check_copy(snapshots, G_N_ELEMENTS(snapshots));
    check_copy(&(MskDomainSnapshot){.definition = (char[]){CHECKPOINT}, .is_checkpoint = true}, 1);
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/libvirt_snapshots/are_copied_to_another_host", test_copy);
    return g_test_run();
}
