/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * unexplained: the findings that get a message of their own beside the incidents.
 *
 * A symptom can open before its host is found missing, and closes some checks after the host is
 * back. So a finding waits in both cases. Pure.
 */

#include "operate/incident/incident.h"

typedef struct {
    int64_t interval_us; /* of the checks */
    GHashTable *due;     /* (nullable) the identity of a waiting finding to an int64_t, its time */
} MskUnexplained;

/** msk_unexplained_take: Returns: (transfer container) (element-type MskFinding) those of the
 *  situation's findings that are to be announced now. */
GPtrArray *msk_unexplained_take(MskUnexplained *self, const MskSituation *situation,
                                int64_t now_mono_us);
void msk_unexplained_clear(MskUnexplained *self);
