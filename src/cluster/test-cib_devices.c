/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/cib_devices.h"

#include "base/error.h"

#include <string.h>

#define DEVICE(agent, pairs)                                                                       \
    "<primitive id=\"d\" class=\"stonith\" type=\"" agent                                          \
    "\"><instance_attributes id=\"a\">" pairs                                                      \
    "</instance_attributes><meta_attributes id=\"m\"><nvpair id=\"r\" name=\"target-role\" "       \
    "value=\"Started\"/></meta_attributes></primitive>"
#define PAIR(name, value) "<nvpair id=\"p\" name=\"" name "\" value=\"" value "\"/>"
#define CIB(options, resources)                                                                    \
    "<configuration><crm_config><cluster_property_set id=\"o\">" options                           \
    "</cluster_property_set></crm_config><nodes/><resources>" resources                            \
    "<primitive id=\"vip\" class=\"ocf\" provider=\"heartbeat\" type=\"IPaddr2\">"                 \
    "<instance_attributes id=\"i\">" PAIR("ip", "10.0.0.9") "</instance_attributes></primitive>"   \
                                                            "</resources></configuration>"

static const struct {
    const char *name;
    const char *cib;
    bool has_device;
    const char *agent; /* (nullable) of the one that can be asked */
    const char *input; /* then */
} rows[] = {
    {"none", CIB("", ""), false, NULL, NULL},
    {"in the list",
     CIB("", DEVICE("fence_apc", PAIR("pcmk_host_list", "h1, H3") PAIR("ip", "10.0.0.1"))), true,
     "fence_apc", "ip=10.0.0.1\nplug=h3\n"},
    {"of others", CIB("", DEVICE("fence_apc", PAIR("pcmk_host_list", "h1 h30"))), false, NULL,
     NULL},
    {"in the map", CIB("", DEVICE("fence_apc", PAIR("pcmk_host_map", "h1:1;h3:7"))), true,
     "fence_apc", "plug=7\n"},
    {"for all hosts", CIB("", DEVICE("fence_apc", PAIR("plug", "4"))), true, "fence_apc",
     "plug=4\n"},
    {"of heartbeat, in a group",
     CIB("", "<group id=\"g\">" DEVICE("external/ipmi",
                                       PAIR("hostname", "h3") PAIR("ipaddr", "10.0.0.3")
                                           PAIR("userid", "admin") PAIR("passwd", "x&amp;y")
                                               PAIR("interface", "lanplus")) "</group>"),
     true, "fence_ipmilan", "ip=10.0.0.3\nusername=admin\npassword=x&y\nlanplus=1\n"},
    {"a plug-in that cannot be asked", CIB("", DEVICE("external/sbd", "")), true, NULL, NULL},
    {"a template", CIB("", "<template id=\"t\" class=\"stonith\" type=\"fence_apc\"/>"), true, NULL,
     NULL},
    {"watchdogs", CIB(PAIR("stonith-watchdog-timeout", "10"), ""), true, NULL, NULL},
    {"no watchdogs", CIB(PAIR("stonith-watchdog-timeout", "0"), ""), false, NULL, NULL},
};

static void
test_devices(void)
{
    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autoptr(GError) error = NULL;
        bool has_device = !rows[i].has_device;
        g_autoptr(MskFencePlan) plan = NULL;

        g_test_message("%s", rows[i].name);
        plan = msk_cib_devices_parse(rows[i].cib, strlen(rows[i].cib), "h3", &has_device, &error);
        g_assert_no_error(error);
        g_assert_cmpint(has_device, ==, rows[i].has_device);
        g_assert_cmpuint(plan->devices->len, ==, rows[i].agent != NULL);
        if (rows[i].agent != NULL) {
            const MskFenceDevice *device = g_ptr_array_index(plan->devices, 0);

            g_assert_cmpstr(device->agent, ==, rows[i].agent);
            g_assert_cmpstr(device->input, ==, rows[i].input);
        }
    }
}

static void
test_cut_short(void)
{
    const char *text = rows[1].cib;

    for (size_t length = 0; length < strlen(text); length++) {
        g_autoptr(GError) error = NULL;
        bool has_device = true;

        g_assert_null(msk_cib_devices_parse(text, length, "h3", &has_device, &error));
        g_assert_error(error, MSK_ERROR, MSK_ERROR_INVALID);
        g_assert_true(has_device);
        g_assert_null(strstr(error->message, "10.0.0"));
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/cib_devices/devices", test_devices);
    g_test_add_func("/cib_devices/cut_short", test_cut_short);
    return g_test_run();
}
