/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* report_page: notifications and their recoveries as one HTML page, which needs nothing else. */

#include "status/timeline.h"

typedef struct MskReportPage MskReportPage;

/** msk_report_page_new: @since_us, @until_us: the period; 0: the page is about one notification. */
MskReportPage *msk_report_page_new(int64_t since_us, int64_t until_us);
/** msk_report_page_add: the newest notification first. */
void msk_report_page_add(MskReportPage *self, const MskTimeline *timeline);
/** msk_report_page_end: frees @self. Returns: (transfer full) the page. */
char *msk_report_page_end(MskReportPage *self);
