/* SPDX-License-Identifier: Apache-2.0 */
#include "monitor/instance/restrictions.h"

static void
test_libvirt_is_here_by_socket_or_own_address(void)
{
    static const struct {
        const char *uri;
        bool is_here;
    } rows[] = {
        {"qemu:///system", true},
        {"qemu+unix:///system?socket=/run/libvirt/libvirt-sock", true},
        {"qemu+tcp://127.0.0.1/system", true},
        {"qemu+tls://localhost:16514/system", true},
        {"qemu+tcp://127.0.0.2/system", false}, /* it is reached from another address */
        {"qemu+ssh://nova@compute.invalid/system", false},
        {"test:///default", false},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_test_message("%s", rows[i].uri);
        g_assert_true(msk_libvirt_is_here(rows[i].uri) == rows[i].is_here);
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/restrictions/libvirt_is_here_by_socket_or_own_address",
                    test_libvirt_is_here_by_socket_or_own_address);
    return g_test_run();
}
