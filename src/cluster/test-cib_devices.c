/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/cib_devices.h"

#include "base/error.h"

#include <string.h>

#define PAIR(name, value) "<nvpair id='p' name='" name "' value='" value "'/>"
#define PARAMETERS(pairs) "<instance_attributes id='a'>" pairs "</instance_attributes>"
#define NAMED(id, agent, pairs)                                                                    \
    "<primitive id='" id "' class='stonith' type='" agent "'>" PARAMETERS(pairs) "</primitive>"
#define DEVICE(agent, pairs) NAMED("d", agent, pairs)
#define LEVEL(target, index, devices)                                                              \
    "<fencing-level " target " index='" index "' devices='" devices "'/>"
#define H3  PAIR("pcmk_host_list", "h3")
#define BMC NAMED("bmc", "fence_ipmilan", H3 PAIR("ip", "b"))
#define PDUS                                                                                       \
    NAMED("a", "fence_apc", PAIR("pcmk_host_map", "h3:1"))                                         \
    NAMED("b", "fence_apc", PAIR("pcmk_host_map", "h3:2"))
#define WATCHDOG PAIR("stonith-watchdog-timeout", "10")

static const struct {
    const char *name;
    const char *options;
    const char *resources;
    const char *levels;
    const char *fencing; /* what "off" proves, and "bmc", "sbd" or "running" */
    const char *plan;    /* "LEVEL AGENT OPTIONS" of each device that can be queried */
} rows[] = {
    {"none", "", "", "", "none", ""},
    {"in the list", "",
     DEVICE("fence_apc", PAIR("pcmk_host_list", "h1, H3") PAIR("ip", "10.0.0.1")), "",
     "powered_off", "1 fence_apc ip=10.0.0.1 plug=h3 "},
    {"of others", "", DEVICE("fence_apc", PAIR("pcmk_host_list", "h1 h30")), "", "none", ""},
    {"in the map", "", DEVICE("fence_apc", PAIR("pcmk_host_map", "h1:1;h3:7")), "", "powered_off",
     "1 fence_apc plug=7 "},
    {"two outlets", "", DEVICE("fence_apc", PAIR("pcmk_host_map", "h1:1;h3:2,3 h4=5")), "",
     "powered_off", "1 fence_apc plug=2,3 "},
    {"a comma separates no hosts", "", DEVICE("fence_apc", PAIR("pcmk_host_map", "h1:1,h3:2")), "",
     "none", ""},
    {"another argument", "", DEVICE("fence_apc", H3 PAIR("pcmk_host_argument", "uuid")), "",
     "powered_off", "1 fence_apc uuid=h3 "},
    {"for all hosts", "", DEVICE("fence_virsh", ""), "", "powered_off", "1 fence_virsh plug=h3 "},
    {"one outlet, of an unknown host", "", DEVICE("fence_apc", PAIR("plug", "4")), "",
     "powered_off", ""},
    {"a BMC of an unknown host", "", DEVICE("fence_ipmilan", PAIR("ip", "b")), "",
     "powered_off bmc", ""},
    {"of heartbeat, in a group", "",
     "<group id='g'>" DEVICE("external/ipmi", PAIR("hostname", "h3") PAIR("ipaddr", "10.0.0.3")
                                                  PAIR("userid", "admin") PAIR("passwd", "x&amp;y")
                                                      PAIR("interface", "lanplus")) "</group>",
     "", "powered_off bmc", "1 fence_ipmilan ip=10.0.0.3 username=admin password=x&y lanplus=1 "},
    {"with an action", "", DEVICE("fence_apc", H3 PAIR("action", "reboot")), "", "powered_off",
     "1 fence_apc plug=h3 "},
    {"off means reboot", "", DEVICE("fence_apc", H3 PAIR("pcmk_off_action", "reboot")), "",
     "rebooted", "1 fence_apc plug=h3 "},
    {"a secret", "", DEVICE("fence_apc", H3 PAIR("password", "lrm://")), "", "powered_off", ""},
    {"disabled", "",
     "<primitive id='d' class='stonith' type='fence_apc'><meta_attributes>" PAIR(
         "target-role", "Stopped") "</meta_attributes></primitive>",
     "", "none", ""},
    {"a template", "",
     "<primitive id='d' template='t'>" PARAMETERS(H3) "</primitive><template id='t' "
                                                      "class='stonith' "
                                                      "type='fence_apc'>" PARAMETERS(
                                                          PAIR("ip", "t")) "</template>",
     "", "powered_off", "1 fence_apc ip=t plug=h3 "},
    {"a disk of sbd", "", DEVICE("fence_sbd", ""), "", "watchdog sbd", ""},
    {"the same with heartbeat's agent", "", DEVICE("external/sbd", ""), "", "watchdog sbd", ""},
    {"watchdogs", WATCHDOG, "", "", "watchdog sbd", ""},
    {"watchdogs of 3.0.2", PAIR("fencing-watchdog-timeout", "10s"), "", "", "watchdog sbd", ""},
    {"no watchdogs", PAIR("stonith-watchdog-timeout", "0s"), "", "", "none", ""},
    {"watchdogs of others", WATCHDOG,
     NAMED("watchdog", "fence_watchdog", PAIR("pcmk_host_list", "h1")), "", "none", ""},
    {"a BMC, then both outlets", "", BMC PDUS,
     LEVEL("target='h3'", "2", "a,b") LEVEL("target='h3'", "1", "bmc"), "powered_off",
     "1 fence_ipmilan ip=b plug=h3 2 fence_apc plug=1 2 fence_apc plug=2 "},
    {"a level lacks a device", "", PDUS, LEVEL("target='h3'", "1", "a,gone"), "powered_off", ""},
    {"a BMC, then the watchdog", WATCHDOG, BMC,
     LEVEL("target-pattern='^h[0-9]$'", "1", "bmc")
         LEVEL("target-pattern='^h[0-9]$'", "2", "watchdog"),
     "unspecified sbd", "1 fence_ipmilan ip=b plug=h3 "},
    {"the levels leave the watchdog out", WATCHDOG, BMC PDUS,
     LEVEL("target-attribute='rack' target-value='7'", "1", "bmc"), "powered_off bmc",
     "1 fence_ipmilan ip=b plug=h3 "},
    {"the name goes before a pattern", "", BMC PDUS,
     LEVEL("target-pattern='h'", "1", "bmc") LEVEL("target='h3'", "1", "a"), "powered_off",
     "1 fence_apc plug=1 "},
    {"its disks", "", DEVICE("fence_scsi", H3), "", "none running", ""},
    {"its disks, then the BMC", "", DEVICE("fence_scsi", H3) BMC,
     LEVEL("target='h3'", "1", "d") LEVEL("target='h3'", "2", "bmc"), "powered_off bmc running",
     "2 fence_ipmilan ip=b plug=h3 "},
    {"its disks and the BMC", "", DEVICE("fence_scsi", H3) BMC, LEVEL("target='h3'", "1", "d,bmc"),
     "powered_off bmc", "1 fence_ipmilan ip=b plug=h3 "},
    {"a crash dump, then the BMC", "", DEVICE("fence_kdump", H3) BMC,
     LEVEL("target='h3'", "1", "d") LEVEL("target='h3'", "2", "bmc"), "unspecified bmc",
     "2 fence_ipmilan ip=b plug=h3 "},
};

static char *
cib_text(const char *options, const char *resources, const char *levels)
{
    return g_strdup_printf(
        "<configuration><crm_config><cluster_property_set "
        "id='o'>%s</cluster_property_set></crm_config>"
        "<nodes><node uname='h3'>" PARAMETERS(PAIR(
            "rack",
            "7")) "</node></nodes><resources>%s"
                  "<primitive id='vip' class='ocf' type='IPaddr2'>" PARAMETERS(PAIR(
                      "ip", "10.0.0.9")) "</primitive></resources>"
                                         "<fencing-topology>%s</fencing-topology></configuration>",
        options, resources, levels);
}

static void
test_devices(void)
{
    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autofree char *text = cib_text(rows[i].options, rows[i].resources, rows[i].levels);
        g_autoptr(MskCib) cib = msk_cib_parse(text, strlen(text), NULL);
        g_autoptr(MskFencePlan) plan = msk_cib_power_plan(cib, "h3");
        g_autoptr(GString) devices = g_string_new(NULL);
        MskCibFencing fencing = msk_cib_fencing_of(cib, "h3");
        g_autofree char *words = g_strconcat(
            msk_proof_kind_name(fencing.off_proves), fencing.has_only_bmc ? " bmc" : "",
            fencing.relies_on_sbd ? " sbd" : "", fencing.may_leave_running ? " running" : "", NULL);

        g_test_message("%s", rows[i].name);
        for (unsigned j = 0; j < plan->devices->len; j++) {
            const MskFenceDevice *device = g_ptr_array_index(plan->devices, j);

            g_string_append_printf(devices, "%u %s %s", device->level, device->agent,
                                   device->input);
        }
        g_assert_cmpstr(words, ==, rows[i].fencing);
        g_assert_cmpint(fencing.has_device, ==, fencing.off_proves != MSK_PROOF_NONE);
        g_assert_cmpstr(g_strdelimit(devices->str, "\n", ' '), ==, rows[i].plan);
    }
}

static void
test_options(void)
{
    static const struct {
        const char *options;
        bool turns_off;
        int64_t watchdog_ms;
    } cases[] = {
        {"", false, 0},
        {PAIR("stonith-action", "poweroff") WATCHDOG, true, 10000},
        {PAIR("fencing-action", "off") PAIR("fencing-watchdog-timeout", "2min"), true, 120000},
        {PAIR("stonith-action", "off") PAIR("fencing-action", "reboot"), false, 0},
        {PAIR("stonith-watchdog-timeout", "500ms"), false, 500},
        {PAIR("stonith-watchdog-timeout", "-1"), false, -1000},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autofree char *text = cib_text(cases[i].options, "", "");
        g_autoptr(MskCib) cib = msk_cib_parse(text, strlen(text), NULL);

        g_test_message("%s", cases[i].options);
        g_assert_cmpint(msk_cib_turns_off(cib), ==, cases[i].turns_off);
        g_assert_cmpint(msk_cib_watchdog_timeout_ms(cib), ==, cases[i].watchdog_ms);
    }
}

static void
test_shared(void)
{
#define H1             PAIR("pcmk_host_list", "h1")
#define IPMI(id, more) NAMED(id, "fence_ipmilan", more)
    static const struct {
        const char *resources;
        const char *levels;
        bool is_shared; /* a device of h3 */
    } cases[] = {
        {BMC IPMI("c", H1 PAIR("ip", "b")), "", true},
        {BMC IPMI("c", H1 PAIR("ipaddr", "b") PAIR("ipport", "623")), "", true},
        {BMC IPMI("c", H1 PAIR("ip", "c")), "", false},
        {BMC IPMI("c", H1 PAIR("ip", "b") PAIR("ipport", "6231")), "", false},
        {BMC IPMI("c", PAIR("ip", "b")), LEVEL("target='h1'", "1", "c"), true},
        {IPMI("c", PAIR("pcmk_host_list", "h1 h3") PAIR("ip", "b")), "", true},
        {IPMI("c", PAIR("pcmk_host_list", "h3, h3.example.org") PAIR("ip", "b")), "", false},
        {DEVICE("fence_apc", PAIR("pcmk_host_map", "h1:1;h3:1") PAIR("ip", "p")), "", true},
        {DEVICE("fence_apc", PAIR("pcmk_host_map", "h1:1;h3:11") PAIR("ip", "p")), "", false},
        {DEVICE("fence_apc", PAIR("pcmk_host_list", "h1 h3") PAIR("ip", "p")), "", false},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autofree char *text = cib_text("", cases[i].resources, cases[i].levels);
        g_autoptr(MskCib) cib = msk_cib_parse(text, strlen(text), NULL);
        g_autoptr(MskFencePlan) plan = msk_cib_power_plan(cib, "h3");

        g_test_message("case %zu", i);
        g_assert_cmpuint(plan->devices->len, >, 0);
        g_assert_cmpint(msk_cib_plan_is_shared(plan), ==, cases[i].is_shared);
        g_assert_true(msk_cib_fencing_of(cib, "h3").has_device);
    }
}

static void
test_cut_short(void)
{
    g_autofree char *text = cib_text("", rows[1].resources, "");

    for (size_t length = 0; length < strlen(text); length++) {
        g_autoptr(GError) error = NULL;

        g_assert_null(msk_cib_parse(text, length, &error));
        g_assert_error(error, MSK_ERROR, MSK_ERROR_INVALID);
        g_assert_null(strstr(error->message, "10.0.0"));
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/cib_devices/devices", test_devices);
    g_test_add_func("/cib_devices/shared", test_shared);
    g_test_add_func("/cib_devices/cut_short", test_cut_short);
    g_test_add_func("/cib_devices/options", test_options);
    return g_test_run();
}
