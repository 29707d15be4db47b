/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* findings: the table masakari_c_findings, in which the engines keep what their checks find. */

#include "base/clocks.h"
#include "store/db/store.h"

typedef enum {
    MSK_FINDING_OK,
    MSK_FINDING_NOT_CHECKED, /* and nothing is wrong with that, as on a machine without Pacemaker */
    MSK_FINDING_WARNING,
    MSK_FINDING_PROBLEM,
    MSK_FINDING_CRITICAL, /* data is at risk now */
} MskFindingLevel;

/* The link of an instance's protection that a finding breaks. */
typedef enum {
    MSK_LAPSE_NONE,
    MSK_LAPSE_CRASH_UNSEEN,   /* the crash of an instance would not be seen */
    MSK_LAPSE_FAILURE_UNSEEN, /* the failure of the host would not be seen */
    MSK_LAPSE_NO_FENCING,     /* the host could not be fenced */
    MSK_LAPSE_HELD,           /* its recovery would be held */
    MSK_LAPSE_NO_RECOVERY,    /* nothing at all would be recovered */
} MskLapse;

typedef struct {
    char *name; /* of its row in the table of checks, such as "monitor_dead"; it never changes */
    MskFindingLevel level;
    MskLapse lapse; /* of its host, or else of its segment, or else of all hosts */
    char *host;     /* (nullable) */
    char *segment;  /* (nullable) its name; also set for a host that has one */
    char *object;   /* (nullable) tells those of one name and host apart: a monitor, a device */
    char *text;     /* the cause */
    char *remedy;   /* (nullable) */
    MskWallTime since;
    char *acknowledged_by; /* (nullable) NULL unless an acknowledgement is in force */
    char *acknowledged_reason;
    MskWallTime acknowledged_until;
} MskFinding;

/** msk_finding_level_name: Returns: (static) "warning", "problem", "critical". */
const char *msk_finding_level_name(MskFindingLevel level);

/** msk_store_findings: @ret: (out) (element-type MskFinding) those that are open, the gravest
 *  first. Returns: DONE. */
MskStoreResult msk_store_findings(MskStore *self, GPtrArray **ret,
                                  GError **error) G_GNUC_WARN_UNUSED_RESULT;
