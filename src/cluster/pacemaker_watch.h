/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * pacemaker_watch: calls back as soon as a host is fenced or the cluster's view of a host
 * changes. The caller then runs crm_mon for the details.
 *
 * There is one watch in a process, because Pacemaker's callbacks take no user data.
 *
 * Threads: belongs to the thread that iterates the default GMainContext.
 * Source: Pacemaker 2.1 and 3.0, crm/stonith-ng.h and crm/cib.h. Users other than root have to
 * be in the group haclient.
 */

#include "cluster/cluster_state.h"

/**
 * msk_pacemaker_watch_start:
 * @changed: called from the main loop. Also when the connection is lost: start it again then.
 *
 * To be called once crm_mon has answered, as a Pacemaker that hangs would block the connection.
 * Does nothing while the watch runs. Returns: whether it runs now.
 */
bool msk_pacemaker_watch_start(void (*changed)(void *data), void *data);

/** msk_pacemaker_watch_is_new: whether it has connected since msk_pacemaker_watch_correct(). */
bool msk_pacemaker_watch_is_new(void);

/**
 * msk_pacemaker_watch_correct:
 * @state: of crm_mon. left_in_order is cleared for hosts that have crashed.
 *
 * Returns: false when crm_mon has to run again before that is certain.
 */
bool msk_pacemaker_watch_correct(const MskClusterState *state);

/** msk_pacemaker_watch_stop: does nothing when it does not run. */
void msk_pacemaker_watch_stop(void);
