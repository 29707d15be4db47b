/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * departures: detects hosts that have crashed although Pacemaker shows them as shut down
 * cleanly.
 *
 * When the designated controller (DC) dies, the next DC does not know which hosts it should
 * expect. It assumes that a host that died at the same time and ran no resource was shut down,
 * and does not fence it. But a clean shutdown first sets the node attribute "shutdown", so a
 * host that disappears without that attribute has crashed.
 *
 * Pacemaker never marks a remote node as expected, and without fencing it assumes that every
 * missing one was shut down. The same test applies, unless its connection resource was disabled.
 *
 * Threads: any, but one at a time.
 * Source: Pacemaker 2.1 and 3.0, join_make_offer() and handle_shutdown_request() of
 * pacemaker-controld.
 */

#include "cluster/cluster_state.h"

#include <libxml/tree.h>

typedef struct MskDepartures MskDepartures;

MskDepartures *msk_departures_new(void);
/** msk_departures_free: @self: (nullable) */
void msk_departures_free(MskDepartures *self);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(MskDepartures, msk_departures_free)

/** msk_departures_note: @change: (nullable) a change of the CIB, from Pacemaker's notification. */
void msk_departures_note(MskDepartures *self, const xmlNode *change);

/** msk_departures_miss: changes of the CIB may have been missed. */
void msk_departures_miss(MskDepartures *self);

/**
 * msk_departures_correct: sets left_in_order and is_given_up of the hosts that have died.
 * @state: of crm_mon, read after the last call of msk_departures_miss().
 *
 * Returns: false when a host has just disappeared, and its shutdown request may still arrive.
 * Run crm_mon again.
 */
bool msk_departures_correct(MskDepartures *self, const MskClusterState *state);
