/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* pauses: who has paused the recovery, and until when. */

#include "operate/views/view.h"

/** msk_pauses_json: @pauses: (element-type MskPause) Returns: (transfer full) an array. */
json_t *msk_pauses_json(const GPtrArray *pauses);
