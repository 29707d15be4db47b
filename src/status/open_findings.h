/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* open_findings: the stored findings as `hosts`, `instances`, `what-if`, `report` and `watch` show
 * them beside their own subject. */

#include "store/records/findings.h"

#include <jansson.h>

/* In a text, the rest is left to `masakari-status findings`. */
#define MSK_MAX_FINDINGS_SHOWN 10u

/* What the findings cannot say. */
typedef struct {
    bool are_current;     /* an engine runs the checks */
    GHashTable *verified; /* the uuids of the hosts of which a monitor has checked in */
} MskFindingsBasis;

bool msk_findings_basis_read(MskFindingsBasis *self, MskStore *store, GError **error);
void msk_findings_basis_clear(MskFindingsBasis *self);

#define MSK_NO_CHECKS_TEXT                                                                         \
    "No engine keeps the findings current, so a lapse may not be shown; run 'masakari-status "     \
    "doctor'."

/** msk_not_verified_text: Returns: (transfer full) (nullable) NULL for 0 hosts. */
char *msk_not_verified_text(unsigned n_hosts);

/** msk_open_finding_title: Returns: (transfer full) printable; "problem monitor_dead on cmp1". */
char *msk_open_finding_title(const MskFinding *self, bool names_host);
/** msk_open_finding_cause: Returns: (transfer full) printable; also says who has acknowledged it.
 */
char *msk_open_finding_cause(const MskFinding *self);

/** msk_open_findings_append: the first ones, each with its cause and its remedy.
 *  @findings: (element-type MskFinding) */
void msk_open_findings_append(GString *out, const GPtrArray *findings);

/** msk_open_findings_json: @findings: (nullable) Returns: (transfer full) an array. */
json_t *msk_open_findings_json(const GPtrArray *findings);

/** msk_open_findings_summary: Returns: (transfer full) (nullable) one line; NULL if all are
 *  acknowledged. */
char *msk_open_findings_summary(const GPtrArray *findings);
