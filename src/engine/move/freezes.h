/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * freezes: keeps a guest that freezes its host from being evacuated through all hosts.
 *
 * A host has frozen if it went missing while it had power. Each instance that it has received in
 * the minutes before gets an event. The second such event in a row makes the instance a suspect:
 * it stays on that host, and waits for an operator. See msk_instance_is_suspect().
 *
 * The events are the memory, because a host's record forgets the freeze when it is powered on.
 *
 * Threads: that of the recovery.
 */

#include "engine/move/evacuation.h"

/** msk_find_suspects: judges the listed instances, each once for a failure of the host.
 *  Returns: (transfer full) (nullable) (element-type MskInstanceRecord) the host's suspects, also
 *  the earlier ones; NULL when the recovery was stopped. */
GPtrArray *msk_find_suspects(MskEvacuation *evacuation);

/** msk_has_lost_suspect: whether an operator has retried or given up a suspect since the round was
 *  planned. */
bool msk_has_lost_suspect(MskEvacuation *evacuation);
