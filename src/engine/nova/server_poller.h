/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * server_poller: waits for the evacuations of any servers and hosts to end. One of the waiting
 * threads polls Nova for changed evacuations on behalf of all.
 *
 * Threads: any.
 */

#include "compute/compute.h"

typedef struct MskServerPoller MskServerPoller;
struct MskRecovery;

MskServerPoller *msk_server_poller_new(MskCompute *compute);
void msk_server_poller_free(MskServerPoller *self);

/* The evacuation of a server that is waited for. Times are on msk_now_us(). */
typedef struct {
    const char *uuid;
    const char *source_host;
    int64_t last_ended_id;     /* that migration and those before it are older evacuations */
    int64_t began_us;          /* when it was requested, or first seen */
    int64_t request_us;        /* how long Nova took to accept it; or 0 */
    int64_t seen_us;           /* it had not ended then */
    int64_t until_us;          /* the latest end of the wait */
    int64_t unlisted_until_us; /* the same while the polls fail, or do not show the evacuation */
    int64_t placed_by_us;      /* a placement that is seen until then ends the wait too */
} MskEvacuationWait;

typedef enum {
    MSK_POLLED_NOTHING,   /* it has timed out, or the recovery was stopped */
    MSK_POLLED_PLACEMENT, /* a target has claimed it */
    MSK_POLLED_END,
} MskPolled;

/**
 * msk_server_poller_wait: waits until an evacuation has ended.
 * @ret_target: (out) (transfer full) (nullable) its new host, if Nova has completed it.
 */
MskPolled msk_server_poller_wait(MskServerPoller *self, struct MskRecovery *recovery,
                                 const MskEvacuationWait *wait, char **ret_target);
