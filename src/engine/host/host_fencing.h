/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* host_fencing: runs the fence agents of a host. Blocks. */

#include "engine/move/evacuation.h"
#include "fence/fence_plan.h"
#include "fence/proof.h"

/** msk_host_fence_plan: Returns: (transfer full) (nullable) NULL without @error if the host has no
 *  fence device. */
MskFencePlan *msk_host_fence_plan(const MskRecoveryContext *context, const MskHost *host,
                                  GError **error);

/** msk_host_query_power: switches nothing. Returns: proof if its devices say that it is off. */
MskProof msk_host_query_power(const MskRecoveryContext *context, const MskHost *host);

/**
 * msk_host_fence: The agents are killed when the permit would be refused, when proof comes from
 * elsewhere, and when the recovery is stopped.
 * @known_proof: the time of the proof that is stored already, or 0.
 * @ret_failure: (out) (transfer full) set if the agents have ended without proof.
 */
MskProof msk_host_fence(MskEvacuation *evacuation, const MskFencePlan *plan,
                        MskRecordTime known_proof, char **ret_failure);
