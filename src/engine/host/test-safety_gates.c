/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/safety_gates.h"
#include "store/failed_hosts.h"

#include <string.h>

static void
test_failures(void)
{
    static const struct {
        MskHostSettings settings;
        MskFailureCounts counts; /* failed, hosts: of the segment, of all; begun */
        const char *gate;
        bool open;
    } table[] = {
        {{.storm_segment_percent = 50, .storm_percent = 50}, {1, 1, 1, 1, 0}, "storm", true},
        {{.storm_segment_percent = 50, .storm_percent = 50}, {2, 4, 2, 8, 0}, "storm", true},
        {{.storm_segment_percent = 50, .storm_percent = 50}, {3, 4, 3, 8, 0}, "storm", false},
        {{.storm_segment_percent = 50, .storm_percent = 50}, {1, 4, 5, 8, 0}, "storm", false},
        {{.storm_percent = 50}, {3, 4, 3, 8, 0}, "storm", true},
        {{0}, {4, 4, 8, 8, 9}, "storm", true},
        {{.rate_limit = 2}, {1, 4, 1, 8, 1}, "storm", true},
        {{.rate_limit = 2}, {1, 4, 1, 8, 2}, "rate", false},
        {{.disarmed = "armed", .rate_limit = 2}, {1, 4, 1, 8, 2}, "armed", false},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(table); i++) {
        g_auto(MskGate) gate = msk_gate_failures(&table[i].settings, &table[i].counts);

        g_test_message("row %zu: %s", i, gate.text);
        g_assert_cmpstr(gate.gate, ==, table[i].gate);
        g_assert_cmpint(gate.open, ==, table[i].open);
    }
}

static void
test_death(void)
{
    g_auto(MskGate) off = msk_gate_fencing(true, false, "it is off");
    g_auto(MskGate) on = msk_gate_fencing(false, false, "no answer");
    g_auto(MskGate) fallback = msk_gate_fencing(false, true, "no answer");
    g_auto(MskGate) dead = msk_gate_heartbeat("h1", MSK_LIFE_DEAD, "why");
    g_auto(MskGate) silent = msk_gate_heartbeat("h1", MSK_LIFE_SILENT, "why");
    g_auto(MskGate) unknown = msk_gate_heartbeat("h1", MSK_LIFE_UNKNOWN, "why");

    g_assert_true(off.open);
    g_assert_false(on.open);
    g_assert_true(fallback.open);
    g_assert_true(dead.open);
    g_assert_false(silent.open);
    g_assert_false(unknown.open);
    g_assert_nonnull(strstr(silent.text, "'h1'"));
    g_assert_nonnull(strstr(silent.text, "why"));
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/safety_gates/failures", test_failures);
    g_test_add_func("/safety_gates/death", test_death);
    return g_test_run();
}
