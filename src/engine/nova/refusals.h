/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * refusals: the ways in which Nova refuses an evacuation, a stop or a start. The planner and the
 * recovery of an instance foresee them from the server's record, and a move recognizes them in
 * Nova's answer. lost_evacuation.h has the evacuations that Nova accepts and then loses. Pure.
 *
 * Source: nova/compute/api.py (evacuate, stop, start and their decorators), nova/vtpm.py and
 * nova/api/openstack/compute/evacuate.py, of August 2026.
 */

#include "compute/server.h"
#include "engine/core/reasons.h"

typedef enum {
    MSK_REFUSAL_PASSING,   /* it ends by itself, so the request is repeated */
    MSK_REFUSAL_UNCERTAIN, /* it may last, so the request is left to the next attempt */
    MSK_REFUSAL_PERMANENT, /* it lasts until the instance is changed */
} MskRefusalKind;

typedef enum {
    MSK_REFUSES_EVACUATION = 1 << 0,
    MSK_REFUSES_STOP = 1 << 1,
    MSK_REFUSES_START = 1 << 2,
} MskRefused;

/** msk_refusal_foresee: Returns: why Nova will not carry out @request for @server, or NONE. */
MskReason msk_refusal_foresee(const MskServer *server, MskRefused request);

/** msk_refusal_kind: @error: with which @request has failed. An unknown refusal is uncertain. */
MskRefusalKind msk_refusal_kind(const GError *error, MskRefused request);
