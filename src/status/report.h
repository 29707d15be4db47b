/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* report: a history as text, as JSON, and as one HTML page that needs nothing else. All results
 * are (transfer full). */

#include "status/history.h"
#include "status/output.h"

typedef struct {
    const MskHistory *history;
    MskInstanceNames *names;
    int64_t since_us; /* 0: it is about one notification */
    int64_t until_us;
    int64_t now_us;
    const char *nothing; /* what is said if it has no entry */
} MskReport;

char *msk_report_page(const MskReport *self);
char *msk_report_text(const MskReport *self);
char *msk_report_json(const MskReport *self);

/** msk_report_title: Returns: printable; "Host cmp1 failed". */
char *msk_report_title(const MskHistoryEntry *entry, MskInstanceNames *names);
/** msk_report_count: Returns: (nullable) "3 of 8 instances back"; NULL if none had to be. */
char *msk_report_count(const MskHistoryEntry *entry);
/** msk_report_engines: Returns: (nullable) a warning if no engine is running. */
char *msk_report_engines(const MskHistory *history);
/** msk_report_down_now: Returns: (transfer full) the first line. */
char *msk_report_down_now(const MskHistoryTotals *totals);
/** msk_report_uncounted: Returns: (static) what follows a count of instances that lacks some. */
const char *msk_report_uncounted(const MskHistoryTotals *totals);
