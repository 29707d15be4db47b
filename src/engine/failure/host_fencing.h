/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* host_fencing: runs the fence agents of a host. Blocks. */

#include "engine/host/power_off.h"
#include "engine/move/evacuation.h"
#include "fence/fence_agent.h"
#include "fence/fence_host.h"
#include "fence/fence_plan.h"
#include "fence/proof.h"

/** msk_host_fence_plan: @with_blocklist: as the last level, because it proves least.
 *  Returns: (transfer full) (nullable) NULL without @error if the host has no fence device. */
MskFencePlan *msk_host_fence_plan(const MskRecoveryContext *context, const MskHost *host,
                                  bool with_blocklist, GError **error);

/** msk_host_blocklist: Returns: the same for its device with the agent fence_ceph_blocklist. */
MskFenceDevice *msk_host_blocklist(const MskRecoveryContext *context, const MskHost *host,
                                   GError **error);

/** msk_host_heartbeat_reader: Returns: the same for the device that reads its storage heartbeat. */
MskFenceDevice *msk_host_heartbeat_reader(const MskRecoveryContext *context, const MskHost *host,
                                          GError **error);

/**
 * msk_host_query_power: switches nothing. For an unreported host only verified devices count.
 * @cancel_fd: its agent is killed as soon as this is readable; -1: none.
 * @ret_proof: (out) none unless the host is off.
 * @ret_said: (out) (transfer full) what the devices said, for operators.
 */
MskFencePower msk_host_query_power(const MskRecoveryContext *context, const MskHostRecord *record,
                                   int cancel_fd, MskProof *ret_proof, char **ret_said);

/** msk_is_cancelled: whether such a descriptor is readable. */
bool msk_is_cancelled(int cancel_fd);

/** msk_host_contradict_off: briefly queries the host's BMC, or its only device.
 *  Returns: (transfer full) (nullable) a sentence for operators if that says "on". */
char *msk_host_contradict_off(const MskRecoveryContext *context, const MskHost *host);

#define MSK_CONFIRM_QUERY_S 5u /* at least so long a dead BMC delays an operator's confirmation */

/** msk_find_power_witness: Returns: (nullable) the device whose "on" outweighs an operator's word:
 *  the verified BMC, or the only one. */
MskFenceDevice *msk_find_power_witness(const MskFencePlan *plan);

/**
 * msk_host_query_witness: gives that device the time that it usually needs, and no more. If a
 * device that has answered before fails at once, it may be busy, and is queried once more. An "on"
 * that it tells an engine meanwhile counts as the answer.
 * @ret_said: (out) (transfer full) as of msk_fence_agent_run().
 */
MskFenceResult msk_host_query_witness(const MskRecoveryContext *context, const MskHost *host,
                                      const MskFenceDevice *witness, char **ret_said);

/** msk_host_witness_says_on: the same with the host's witness, if it has one. */
bool msk_host_witness_says_on(const MskRecoveryContext *context, const MskHost *host);

/** msk_distrust_unidentified: while the device of @suspect is suspect. */
void msk_distrust_unidentified(MskFencePlan *plan, const MskHostRecord *suspect);

/* How a run of the agents has ended. */
typedef struct {
    MskProof proof; /* may be none */
    char *failure;  /* (nullable) why there is no proof; NULL if the run was cancelled */
    char *cut_off;  /* (nullable) set with the proof cut_off; see fence/blocklist.h */
    bool has_power; /* a device has said "on" */
    MskSwitched switched;
    MskMonoTime ended_at; /* the database can delay the return */
} MskFenced;

void msk_fenced_clear(MskFenced *self);
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(MskFenced, msk_fenced_clear)

/**
 * msk_host_fence: The agents are killed when the permit would be refused, when proof comes from
 * elsewhere, and when the recovery is stopped.
 * @facts: by which the power-off was allowed. It is judged again before each further device.
 */
MskFenced msk_host_fence(MskEvacuation *evacuation, const MskPowerOffFacts *facts);

/** msk_host_release_locks: puts a host that has just been proven off on Ceph's blocklist, if it has
 *  that device. Otherwise each new QEMU process waits 30 s for the lock of its predecessor. */
void msk_host_release_locks(MskEvacuation *evacuation);
