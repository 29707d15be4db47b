/* SPDX-License-Identifier: Apache-2.0 */
#include "system/systemd_unit.h"

#include <glib.h>

static void
test_unit_of(void)
{
    static const struct {
        const char *cgroups;
        const char *unit;
    } rows[] = {
        {"0::/system.slice/nova-compute.service\n", "nova-compute.service"},
        {"0::/system.slice/libvirtd.service/emulator\n", "libvirtd.service"},
        {"0::/system.slice/system-foo.slice/foo@1.service\n", "foo@1.service"},
        {"12:cpu:/x.service\n1:name=systemd:/system.slice/ssh.service\n0::/\n", "ssh.service"},
        {"0::/user.slice/user-0.slice/user@0.service/app.slice/mine.service\n", NULL},
        {"0::/user.slice/user-0.slice/session-1.scope\n", NULL},
        {"0::/\n", NULL},
        {"", NULL},
        {NULL, NULL},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autofree char *unit = msk_systemd_unit_of(rows[i].cgroups);

        g_test_message("%s", rows[i].cgroups);
        g_assert_cmpstr(unit, ==, rows[i].unit);
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/systemd_unit/unit_of", test_unit_of);
    return g_test_run();
}
