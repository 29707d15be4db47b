/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* events: what engines and operators have done. */

#include "operate/views/view.h"
#include "program/instance_names.h"

/** msk_json_event: Returns: (transfer full) */
json_t *msk_json_event(const MskEvent *event, MskInstanceNames *names);

/** msk_event_repeats_new: Returns: (transfer full) the memory of msk_event_is_repeat(). */
GHashTable *msk_event_repeats_new(void);
/** msk_event_is_repeat: whether @event only says again that an instance went down with its host, as
 * each attempt of an evacuation does. Give it the events in order. */
bool msk_event_is_repeat(GHashTable *repeats, const MskEvent *event);
