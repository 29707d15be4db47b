/* SPDX-License-Identifier: Apache-2.0 */
#include "libvirt/libvirt_open.h"

#include "base/read_only.h"

#include <glib.h>
#include <libvirt/virterror.h>

static void
test_read_only(void)
{
    msk_read_only_begin();
    virConnectPtr connection = msk_libvirt_open("test:///default", 0);
    virDomainPtr domain = virDomainLookupByName(connection, "test");

    g_assert_nonnull(domain);
    g_assert_cmpint(virDomainDestroy(domain), ==, -1);
    g_assert_cmpint(virGetLastErrorCode(), ==, VIR_ERR_OPERATION_DENIED);
    g_assert_cmpint(virDomainIsActive(domain), ==, 1);
    g_assert_cmpint(virDomainFree(domain), ==, 0);
    g_assert_cmpint(virConnectClose(connection), ==, 0);
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    msk_libvirt_silence_errors();
    g_test_add_func("/libvirt_open/read_only", test_read_only);
    return g_test_run();
}
