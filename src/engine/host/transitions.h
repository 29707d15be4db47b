/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * transitions: which state of a host follows which. transitions.c begins with the table.
 *
 *   in_service ─▶ suspect ─▶ fencing ─▶ evacuating ─▶ down ─▶ returning ─▶ in_service
 *
 * An operator who sets or clears on_maintenance puts a host on maintenance or in service from any
 * state; see store/records/host_states.c.
 */

#include "engine/core/context.h"
#include "fence/proof.h"
#include "store/records/host_states.h"

typedef enum {
    MSK_INPUT_REPORTED,     /* a notification says that the host has failed */
    MSK_INPUT_NEEDS_PROOF,  /* it is to be fenced, or its fencing was not confirmed */
    MSK_INPUT_OFF,          /* all gates are open */
    MSK_INPUT_EVACUATED,    /* nothing is left to move */
    MSK_INPUT_ALIVE,        /* a sign of life */
    MSK_INPUT_SILENT,       /* its signs of life have stopped */
    MSK_INPUT_DRY_RUN,      /* the recovery has only told what it would do */
    MSK_INPUT_SERVICE_DIED, /* its nova-compute has stopped */
    MSK_INPUT_RESTORED,     /* it can take instances again */
    MSK_N_HOST_INPUTS,      /* keep last */
} MskHostInput;

/** msk_host_apply: Pure. @cause: for people, if the state changes. Returns: whether it has. */
bool msk_host_apply(MskHostChange *change, MskHostInput input, const char *cause);

/** msk_host_proof: Returns: the stored proof, which may not hold any more. */
MskProof msk_host_proof(const MskHostRecord *status);
/** msk_host_add_proof: stores @proof, unless the stored one is later. */
void msk_host_add_proof(MskHostRecord *status, const MskProof *proof);

/** msk_host_announce: logs a change that was stored, counts it, and tells listeners of the message
 *  bus. */
void msk_host_announce(const MskRecoveryContext *context, const MskHostChanged *changed);
