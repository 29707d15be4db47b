/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* work: planned work that is open, and what has ended lately. */

#include "store/records/work.h"

#include <jansson.h>

/** msk_view_work_json: Returns: (transfer full) */
json_t *msk_view_work_json(const MskWork *work);
