/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* open_findings: the stored findings as text, beside the subject of a command. */

#include "operate/views/findings.h"

/* In a text, the rest is left to `masakari-status findings`. */
#define MSK_MAX_FINDINGS_SHOWN 10u

/** msk_open_finding_cause: Returns: (transfer full) printable; also says who has acknowledged it.
 */
char *msk_open_finding_cause(const MskFinding *self);

/** msk_open_findings_append: the first ones, each with its cause and its remedy.
 *  @findings: (element-type MskFinding) */
void msk_open_findings_append(GString *out, const GPtrArray *findings);

/** msk_open_findings_summary: Returns: (transfer full) (nullable) one line; NULL if all are
 *  acknowledged. */
char *msk_open_findings_summary(const GPtrArray *findings);

/** msk_acknowledged_text: Returns: (transfer full) (nullable) "by ann until …: the reason". */
char *msk_acknowledged_text(const MskFinding *finding);
/** msk_acknowledgement_text: the same from its parts. */
char *msk_acknowledgement_text(const char *user, MskWallTime until, const char *reason);
