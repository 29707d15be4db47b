/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * departures: whether a host that Pacemaker takes for shut down in good order really was.
 *
 * When the host that decides for the cluster (the DC) dies, the next DC does not know what to
 * expect of the others. It takes each one that died at the same time and ran no resource for shut
 * down, and does not fence it. But a host that is shut down has asked for that before: Pacemaker
 * sets its attribute "shutdown" then. So a host that was up and is gone without it has died.
 *
 * Pacemaker never says that it expects a remote node, and without fencing takes each one that is
 * gone for shut down. The same shows that it has died, unless its connection was switched off.
 *
 * Threads: any; belongs to whoever holds it.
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

/** msk_departures_note: @change: (nullable) a change of the CIB, as Pacemaker tells of it. */
void msk_departures_note(MskDepartures *self, const xmlNode *change);

/** msk_departures_miss: changes of the CIB may have been missed. */
void msk_departures_miss(MskDepartures *self);

/**
 * msk_departures_correct: sets left_in_order and is_given_up of the hosts that have died.
 * @state: of crm_mon, asked after the last call of msk_departures_miss().
 *
 * Returns: false when a host has gone just now: a change that explains it may still be on its way.
 *   Ask crm_mon once more.
 */
bool msk_departures_correct(MskDepartures *self, const MskClusterState *state);
