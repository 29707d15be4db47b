/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * other_reports: what other notifications tell of a reported instance: whether it was started or
 * stopped since the report was made, and how often it died.
 */

#include "engine/core/recovery.h"

#define MSK_STEADY_US (INT64_C(60) * G_USEC_PER_SEC) /* one that ran for so long is well */

typedef struct {
    bool restarted;        /* what was reported has ended since: what runs was started anew */
    bool may_be_restarted; /* the same, unless clocks differ and it has died once more */
    bool stopped_since;    /* its monitor has reported an orderly stop after the report was made */
    unsigned n_recent; /* recoveries, each ended less than MSK_STEADY_US before the next report */
} MskOtherReports;

/** msk_other_reports_read: @ret: (out) all false at first. Returns: false when the recovery is
 *  over. */
bool msk_other_reports_read(MskRecovery *recovery, MskOtherReports *ret);
