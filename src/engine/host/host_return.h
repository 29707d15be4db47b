/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * host_return: takes a host back into service that failed, was recovered, and lives again.
 *
 *   nova-compute reports ─▶ lift forced-down ─▶ clear on_maintenance ─▶ enable nova-compute
 *
 * A host that had died has to report without a break for auto_return_after first, and for longer
 * the more often it failed; [host_failure] auto_return turns that on. Without a cloud it is the
 * host's libvirt daemon that has to answer. A host of which only the nova-compute had died is
 * always taken back, as soon as that reports again, unless somebody has changed the host since.
 */

#include "engine/core/recovery.h"
#include "store/failed_hosts.h"

typedef struct MskHostReturn MskHostReturn;

/** msk_host_return_new: @back: copied, of msk_store_returns_list(). */
MskHostReturn *msk_host_return_new(const MskRecoveryContext *context, const char *engine_uuid,
                                   const MskHostBack *back);
void msk_host_return_free(MskHostReturn *self);

/** msk_return_host: Blocks until the host is back in service, failed again, or is left to people.
 */
void msk_return_host(MskHostReturn *self);

/** msk_host_return_stop: makes msk_return_host() return soon. Any thread. */
void msk_host_return_stop(MskHostReturn *self);

/* ---- what to do with a host now; pure -------------------------------------------------------- */

typedef struct {
    const MskHostBack *back;
    const MskComputeService *service;
    bool disabled_by_us; /* with our reason */
    int64_t life_us;     /* see msk_heartbeats_life() */
} MskReturnState;

typedef enum {
    MSK_RETURN_WAIT,
    MSK_RETURN_LEAVE, /* to people, with the reason */
    MSK_RETURN_BEGIN, /* write down that this engine does it */
    MSK_RETURN_LIFT,  /* forced-down */
    MSK_RETURN_CLEAR, /* on_maintenance */
    MSK_RETURN_ENABLE,
    MSK_RETURN_END,
} MskReturnStep;

/** msk_return_next: @ret_reason: (out) (transfer full) (nullable) for the log. */
MskReturnStep msk_return_next(const MskHostSettings *settings, const MskReturnState *state,
                              char **ret_reason);
