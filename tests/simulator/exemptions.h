/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * exemptions: the cases in which a property is not demanded, or which are kept from happening.
 * README.md describes each of them under its name. They are counted, so that a run shows how much
 * it has left unproved.
 */

#include <stdbool.h>

typedef enum {
    SIM_EXEMPT_NONE,

    /* Decisions of the operator or the owner. */
    SIM_EXEMPT_GIVEN_UP,
    SIM_EXEMPT_CANCELLED,
    SIM_EXEMPT_HOST_REMOVED,
    SIM_EXEMPT_STOP_WITHDRAWN,
    SIM_EXEMPT_REQUEST_FAILED,

    /* Limits of the product. */
    SIM_EXEMPT_SILENT_LIVING_HOST,
    SIM_EXEMPT_UNCHECKED_DEVICE,
    SIM_EXEMPT_UNREPORTED_BOOT,
    SIM_EXEMPT_RACE_WITH_OPERATOR,
    SIM_EXEMPT_START_ON_UNREACHABLE_HOST,
    SIM_EXEMPT_LATE_REQUEST,
    SIM_EXEMPT_UNREPORTED_CHANGE,
    SIM_EXEMPT_UNREPORTED_STOP,
    SIM_EXEMPT_UNREAD_HOST,
    SIM_EXEMPT_UNREAD_DELETION,
    SIM_EXEMPT_AMBIGUOUS_STOP,
    SIM_EXEMPT_PRESUMED_MIGRATION,
    SIM_EXEMPT_CRASH_ON_REMOVED_TARGET,
    SIM_EXEMPT_ARRIVAL_DURING_SHUTDOWN,
    SIM_EXEMPT_DEATH_DURING_MIGRATION,
    SIM_EXEMPT_BOOT_WITHOUT_MONITOR,
    SIM_EXEMPT_HANG_IN_DISABLED_SEGMENT,
    SIM_EXEMPT_HANG_WITHOUT_STORAGE,
    SIM_EXEMPT_REFUSED_NOTIFICATION,
    SIM_EXEMPT_SHORT_MAINTENANCE,
    SIM_EXEMPT_HOST_NOT_TAKEN_BACK,
    SIM_EXEMPT_DEGRADED_HOST_DIES,
    SIM_EXEMPT_PURGED_OUTAGE,
    SIM_EXEMPT_PURGED_INCIDENT,
    SIM_EXEMPT_LOST_EVACUATION,
    SIM_EXEMPT_CLOCK_HIDES_STUCK_TASK,
    SIM_EXEMPT_CLOCK_STEP_SPLITS_STORM,
    SIM_EXEMPT_CLOCK_STEP_ENDS_CANCELLATION,
    SIM_EXEMPT_MAINTENANCE_ENDS_DURING_BOOT,
    SIM_EXEMPT_CONFIRMED_IN_POWER_CUT,
    SIM_EXEMPT_DOUBT_DURING_EVACUATION,
    SIM_EXEMPT_REPORTED_WITHOUT_PINGS,
    SIM_EXEMPT_OUTAGE_DURING_RESTART,
    SIM_EXEMPT_CRASH_DURING_REBOOT,
    SIM_EXEMPT_MIGRATION_AFTER_IO_ERROR,

    /* Limits that apply only to a scenario that names them. */
    SIM_EXEMPT_REPAIR_DURING_HOLD,
    SIM_EXEMPT_FALSE_PROOF,
    SIM_EXEMPT_MOVE_AFTER_REFUSED_BOOT,
    SIM_N_EXEMPTIONS,
} SimExemption;

/** sim_exemptions_init: before the first simulation, whose process shares the counts. */
void sim_exemptions_init(void);

/** sim_exempt: the present simulation uses that exemption. */
void sim_exempt(SimExemption which);
/** sim_exempt_if: the same, if it @applies. Returns: @applies. */
bool sim_exempt_if(bool applies, SimExemption which);

/** sim_name_limit: a scenario shows that limit on purpose. Returns: false for an unknown name. */
bool sim_name_limit(const char *name);
/** sim_exempt_if_named: as sim_exempt_if(), but only after sim_name_limit(). */
bool sim_exempt_if_named(bool applies, SimExemption which);

/** sim_print_exemptions: how many simulations have used each, as TAP comments.
 *  @with_unused: also those that none has used. */
void sim_print_exemptions(bool with_unused);
