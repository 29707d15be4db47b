/* SPDX-License-Identifier: Apache-2.0 */
#include "exemptions.h"

#include <glib.h>
#include <stdio.h>
#include <sys/mman.h>

static const char *const names[SIM_N_EXEMPTIONS] = {
    [SIM_EXEMPT_GIVEN_UP] = "given-up",
    [SIM_EXEMPT_CANCELLED] = "cancelled",
    [SIM_EXEMPT_HOST_REMOVED] = "host-removed",
    [SIM_EXEMPT_STOP_WITHDRAWN] = "stop-withdrawn",
    [SIM_EXEMPT_REQUEST_FAILED] = "request-failed",
    [SIM_EXEMPT_SILENT_LIVING_HOST] = "silent-living-host",
    [SIM_EXEMPT_UNCHECKED_DEVICE] = "unchecked-device",
    [SIM_EXEMPT_UNREPORTED_BOOT] = "unreported-boot",
    [SIM_EXEMPT_RACE_WITH_OPERATOR] = "race-with-operator",
    [SIM_EXEMPT_START_ON_UNREACHABLE_HOST] = "start-on-unreachable-host",
    [SIM_EXEMPT_LATE_REQUEST] = "late-request",
    [SIM_EXEMPT_UNREPORTED_CHANGE] = "unreported-change",
    [SIM_EXEMPT_UNREPORTED_STOP] = "unreported-stop",
    [SIM_EXEMPT_UNREAD_HOST] = "unread-host",
    [SIM_EXEMPT_UNREAD_DELETION] = "unread-deletion",
    [SIM_EXEMPT_AMBIGUOUS_STOP] = "ambiguous-stop",
    [SIM_EXEMPT_PRESUMED_MIGRATION] = "presumed-migration",
    [SIM_EXEMPT_CRASH_ON_REMOVED_TARGET] = "crash-on-removed-target",
    [SIM_EXEMPT_ARRIVAL_DURING_SHUTDOWN] = "arrival-during-shutdown",
    [SIM_EXEMPT_DEATH_DURING_MIGRATION] = "death-during-migration",
    [SIM_EXEMPT_BOOT_WITHOUT_MONITOR] = "boot-without-monitor",
    [SIM_EXEMPT_HANG_IN_DISABLED_SEGMENT] = "hang-in-disabled-segment",
    [SIM_EXEMPT_HANG_WITHOUT_STORAGE] = "hang-without-storage",
    [SIM_EXEMPT_REFUSED_NOTIFICATION] = "refused-notification",
    [SIM_EXEMPT_SHORT_MAINTENANCE] = "short-maintenance",
    [SIM_EXEMPT_HOST_NOT_TAKEN_BACK] = "host-not-taken-back",
    [SIM_EXEMPT_DEGRADED_HOST_DIES] = "degraded-host-dies",
    [SIM_EXEMPT_PURGED_OUTAGE] = "purged-outage",
    [SIM_EXEMPT_PURGED_INCIDENT] = "purged-incident",
    [SIM_EXEMPT_LOST_EVACUATION] = "lost-evacuation",
    [SIM_EXEMPT_CLOCK_HIDES_STUCK_TASK] = "clock-hides-stuck-task",
    [SIM_EXEMPT_CLOCK_STEP_SPLITS_STORM] = "clock-step-splits-storm",
    [SIM_EXEMPT_CLOCK_STEP_ENDS_CANCELLATION] = "clock-step-ends-cancellation",
    [SIM_EXEMPT_MAINTENANCE_ENDS_DURING_BOOT] = "maintenance-ends-during-boot",
    [SIM_EXEMPT_CONFIRMED_IN_POWER_CUT] = "confirmed-in-power-cut",
    [SIM_EXEMPT_DOUBT_DURING_EVACUATION] = "doubt-during-evacuation",
    [SIM_EXEMPT_REPORTED_WITHOUT_PINGS] = "reported-without-pings",
    [SIM_EXEMPT_OUTAGE_DURING_RESTART] = "outage-during-restart",
    [SIM_EXEMPT_CRASH_DURING_REBOOT] = "crash-during-reboot",
    [SIM_EXEMPT_MIGRATION_AFTER_IO_ERROR] = "migration-after-io-error",
    [SIM_EXEMPT_REPAIR_DURING_HOLD] = "repair-during-hold",
    [SIM_EXEMPT_FALSE_PROOF] = "false-proof",
    [SIM_EXEMPT_MOVE_AFTER_REFUSED_BOOT] = "move-after-refused-boot",
};

static unsigned *n_simulations;        /* for each exemption; shared by all processes of a run */
static bool is_used[SIM_N_EXEMPTIONS]; /* by the simulation of this process */
static bool is_named[SIM_N_EXEMPTIONS];

void
sim_exemptions_init(void)
{
    n_simulations = mmap(NULL, SIM_N_EXEMPTIONS * sizeof *n_simulations, PROT_READ | PROT_WRITE,
                         MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    g_assert(n_simulations != MAP_FAILED);
}

void
sim_exempt(SimExemption which)
{
    n_simulations[which] += is_used[which] ? 0 : 1;
    is_used[which] = true;
}

bool
sim_exempt_if(bool applies, SimExemption which)
{
    if (applies) {
        sim_exempt(which);
    }
    return applies;
}

bool
sim_name_limit(const char *name)
{
    for (size_t i = SIM_EXEMPT_NONE + 1; i < SIM_N_EXEMPTIONS; i++) {
        if (g_strcmp0(name, names[i]) == 0) {
            is_named[i] = true;
            return true;
        }
    }
    return false;
}

bool
sim_exempt_if_named(bool applies, SimExemption which)
{
    return sim_exempt_if(applies && is_named[which], which);
}

void
sim_print_exemptions(bool with_unused)
{
    for (size_t i = SIM_EXEMPT_NONE + 1; i < SIM_N_EXEMPTIONS; i++) {
        /* g_print() would add a second "#" in a GLib test. */
        if (with_unused || n_simulations[i] > 0) {
            (void) printf("# exemption: %u %s\n", n_simulations[i], names[i]);
        }
    }
}
