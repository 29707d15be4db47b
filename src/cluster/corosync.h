/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * corosync: follows the cluster's membership and quorum through the local Corosync, and joins
 * the process group of all host monitors. It reconnects when Corosync stops or is not running
 * yet.
 *
 * The group defines the order in which the monitors report, and carries short messages to all of
 * them. Corosync removes a monitor from the group when it or its host dies.
 *
 * Threads: belongs to the thread that iterates the default GMainContext.
 * Source: corosync(7), quorum.h, cpg.h, cmap.h. Users other than root need an entry in
 * /etc/corosync/uidgid.d.
 */

#include "cluster/cluster_state.h"

/* 1 while wait_for_all or two_node withholds the quorum; and the command that ends the wait. */
#define MSK_COROSYNC_WAITS_KEY   "runtime.votequorum.wait_for_all_status"
#define MSK_COROSYNC_END_WAITING "corosync-cmapctl -s quorum.cancel_wait_for_all u8 1"

typedef struct {
    /** changed: the membership, the quorum, the group or the connection has changed. */
    void (*changed)(void *data);
    /**
     * forming: Corosync has begun to form a new membership, which takes about @consensus_ms if a
     * host does not answer. This comes up to 1.5 s late, so it may follow the result.
     */
    void (*forming)(unsigned consensus_ms, void *data);
    /** joined: another monitor has joined the group. */
    void (*joined)(void *data);
    /** told: another monitor has sent @text; valid for the call. */
    void (*told)(const char *text, void *data);
} MskCorosyncCallbacks;

typedef struct MskCorosync MskCorosync;

/** msk_corosync_new: @group: (nullable) (static) NULL joins no group. @callbacks: (static) */
MskCorosync *msk_corosync_new(const char *group, const MskCorosyncCallbacks *callbacks, void *data);
/** msk_corosync_free: leaves the group. @self: (nullable) */
void msk_corosync_free(MskCorosync *self);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(MskCorosync, msk_corosync_free)

/** msk_corosync_is_connected: whether the functions below return current data. */
bool msk_corosync_is_connected(const MskCorosync *self);

/** msk_corosync_problem: Returns: (owned by @self) why it is not connected; "" when it is. */
const char *msk_corosync_problem(const MskCorosync *self);

/** msk_corosync_has_member: @number: of the host, which is also Pacemaker's id of it. */
bool msk_corosync_has_member(const MskCorosync *self, uint32_t number);

/** msk_corosync_is_quorate: whether this host is in the partition that has quorum. */
bool msk_corosync_is_quorate(const MskCorosync *self);

/** msk_corosync_waits_for_all: whether there is no quorum until every host has joined once. */
bool msk_corosync_waits_for_all(const MskCorosync *self);

/**
 * msk_corosync_place: Returns: how many monitors come before this one in the group, so 0 for the
 *   first; -1 when this one is not in it.
 */
int msk_corosync_place(const MskCorosync *self);

/** msk_corosync_tell: sends @text, of at most 1000 bytes, to the other monitors. */
void msk_corosync_tell(MskCorosync *self, const char *text);

/**
 * msk_corosync_state: the hosts of Corosync's node list, for clusters without Pacemaker.
 * Corosync cannot tell a shutdown from a crash.
 *
 * Returns: (transfer full) (nullable) NULL when Corosync is not running.
 */
MskClusterState *msk_corosync_state(const MskCorosync *self);
