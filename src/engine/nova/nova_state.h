/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* nova_state: what the files of the Nova backend share. It is the context's backend_data. */

#include "engine/core/context.h"
#include "engine/nova/heartbeats.h"
#include "engine/nova/server_poller.h"

typedef struct {
    MskHeartbeats *heartbeats;
    MskServerPoller *poller;
    int64_t opened_us;           /* when the engine has started, on msk_now_us() */
    int64_t ends_us;             /* of unreported_ends.c: when its last complete check began */
    _Atomic bool is_failing;     /* the last periodic check of Nova has failed */
    _Atomic int64_t last_end_us; /* when Nova has last ended an evacuation, on msk_now_us() */
    int64_t late_targets_us;     /* of that job alone: when its last complete check began */
    _Atomic bool is_check_open;  /* its last check was not complete */
    int64_t returning_us; /* of the engine's loop: when it last saw a host that is returning */
    GMutex lock;          /* of what follows */
    GPtrArray
        *hypervisors; /* (nullable) MskHypervisor, unread: in a large cloud, see nova_survey.h */
    GPtrArray *read_ahead; /* (nullable) MskHypervisor with their room, for the next plan */
    int64_t read_ahead_us; /* when that reading began; or 0 */
} MskNovaState;

static inline MskNovaState *
msk_nova_state(const MskRecoveryContext *context)
{
    return context->backend_data;
}
