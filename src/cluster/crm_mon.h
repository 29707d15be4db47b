/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * crm_mon: what Pacemaker's `crm_mon --output-as=xml` says of the cluster's hosts. It knows more
 * than the CIB: pacemaker_remote nodes, hosts that still have to be fenced, and fencing's history.
 *
 * Threads: any.
 * Source: Pacemaker 2.1 and 3.0, xml/api/crm_mon-*.rng, nodes-*.rng and fence-event-*.rng.
 */

#include "cluster/cluster_state.h"

/**
 * msk_crm_mon_parse:
 * @text: any bytes.
 * @error: %MSK_ERROR_INVALID with what is wrong, when it is not a whole answer of crm_mon;
 *   %MSK_ERROR_UNAVAILABLE when crm_mon says in it why it has nothing to tell.
 *
 * Returns: (transfer full) (nullable) without what only the CIB knows: has_device, and whether a
 *   fencing that is called "off" or "reboot" really switched the power.
 */
MskClusterState *msk_crm_mon_parse(const char *text, size_t length, GError **error);

/** msk_crm_mon_time: @text: "2026-12-19 19:31:09Z", or with " +01:00" in place of the Z.
 *  Returns: microseconds since the epoch; 0 if it is no time. */
int64_t msk_crm_mon_time(const char *text);

/**
 * msk_crm_mon_settle_remotes:
 * @state: of msk_crm_mon_parse(), which takes a remote node for up while Pacemaker still tries to
 *   connect to it, and for down while another host takes its connection over, and a member for down
 *   though only its Pacemaker is.
 * @text: the node_state and lrm_rsc_op elements of the CIB, which know better; any bytes.
 * @error: %MSK_ERROR_INVALID with what is wrong with @text.
 */
bool msk_crm_mon_settle_remotes(MskClusterState *state, const char *text, size_t length,
                                GError **error);

/**
 * msk_crm_mon_run: asks Pacemaker. Blocks, at most half a minute.
 * @asks_members: whether a host that is down for Pacemaker is still a member of Corosync, which
 *   cannot be asked itself.
 * @error: as msk_crm_mon_parse(); %MSK_ERROR_UNAVAILABLE when Pacemaker does not run, does not
 *   answer, or crm_mon is not there; %MSK_ERROR_DENIED when this user may not ask.
 *
 * Returns: (transfer full) (nullable)
 */
MskClusterState *msk_crm_mon_run(bool asks_members, GError **error);

/**
 * msk_crm_mon_write_note: sets the note of @host for the other monitors. Blocks, at most half a
 * minute. @error: as msk_crm_mon_run().
 */
bool msk_crm_mon_write_note(const char *host, const char *note, GError **error);
