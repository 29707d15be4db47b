/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/libvirt/guest_search.h"
#include "engine/libvirt/host_boot.h"

#define READ_S INT64_C(1767225600)

static void
test_a_boot_is_told_by_the_uptime(void)
{
    static const struct {
        const char *name;
        int64_t stored_s;
        int64_t clock_s; /* since then */
        int64_t uptime_s;
        MskBoot boot;
    } rows[] = {
        {"time passes", 86400, 600, 87000, MSK_BOOT_SAME},
        {"the uptime is rounded", 86400, 0, 86399, MSK_BOOT_SAME},
        {"a boot", 86400, 100, 20, MSK_BOOT_NEW},
        {"a boot long ago", 86400, 9000, 7200, MSK_BOOT_NEW},
        {"a boot, and the clock was set back", 1200, -3600, 20, MSK_BOOT_NEW},
        {"a second boot within a minute", 25, 40, 10, MSK_BOOT_NEW},
        {"the clock was set forward", 86400, 3600, 86402, MSK_BOOT_POSSIBLE},
        {"not read for longer than it was up", 100, 9000, 7200, MSK_BOOT_NEW},
        {"the clock was set forward soon after a boot", 100, 9000, 110, MSK_BOOT_POSSIBLE},
        {"it was fenced", MSK_UPTIME_FENCED, 100, 86500, MSK_BOOT_NEW},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        MskLastReading last = {.uptime_s = rows[i].stored_s,
                               .uptime_read_at = {READ_S * G_USEC_PER_SEC}};
        MskRecordTime now = {(READ_S + rows[i].clock_s) * G_USEC_PER_SEC};

        g_test_message("%s", rows[i].name);
        g_assert_cmpint(msk_boot_compare(&last, rows[i].uptime_s, now), ==, rows[i].boot);
    }
}

static void
test_the_order_of_outages_tells_where_an_instance_can_be(void)
{
    static const struct {
        const char *name;
        MskLastReading other;
        MskLastReading source;
        bool may_have_received;
    } rows[] = {
        {"both answer", {0}, {0}, true},
        {"both were lost together", {.outage = 1}, {.outage = 2}, true},
        {"the source was read afterwards", {.outage = 1}, {.outage = 2, .read_after = 1}, false},
        {"the other was read afterwards", {.outage = 2, .read_after = 1}, {.outage = 1}, false},
        {"only during an earlier outage", {.outage = 3}, {.outage = 2, .read_after = 1}, true},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_test_message("%s", rows[i].name);
        g_assert_cmpint(msk_host_may_have_received(&(MskKvmHost){.last = rows[i].other},
                                                   &(MskKvmHost){.last = rows[i].source}),
                        ==, rows[i].may_have_received);
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/host_boot/a_boot_is_told_by_the_uptime", test_a_boot_is_told_by_the_uptime);
    g_test_add_func("/host_boot/the_order_of_outages_tells_where_an_instance_can_be",
                    test_the_order_of_outages_tells_where_an_instance_can_be);
    return g_test_run();
}
