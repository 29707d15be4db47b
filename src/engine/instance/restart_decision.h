/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * restart_decision: whether an instance is restarted. The rules are pure functions of what
 * the backend has observed (instance_backend.h) and of the instance's record.
 *
 * 1. The owner's last action stands, and so does an orderly stop after the failure.
 * 2. A notification from the instance's own host is believed, unless the instance was started or
 *    moved near its time or later. That of a crash also has to be fresh.
 * 3. In every other case the hypervisor decides. Nova's record lags it by up to ten minutes.
 * 4. If the hypervisor cannot be queried at all, the recovery waits until the record shows the
 *    instance off.
 * 5. What could not be read is unknown, and nothing is started on it.
 */

#include "engine/core/recovery.h"
#include "engine/instance/instance_backend.h"
#include "engine/settings/time_limits.h"

/* What a recovery knows of the failure, and of what has happened since. */
typedef struct {
    MskIncident incident;
    MskWallTime failed_at; /* by the monitor's clock, to be compared with Nova's action log */
    bool clocks_agree;     /* see MskInstanceRecord */
    int64_t age_us;        /* of the failure */
    bool superseded;       /* the QEMU process that failed has ended since */
    bool restarting;       /* this recovery has seen the instance off, and has begun to start it */
    bool shut_down;        /* a monitor saw an orderly stop afterwards */
    int64_t steady_us;     /* for how long the same state has been observed */
} MskRestartFacts;

typedef enum {
    MSK_RESTART,
    MSK_RESTART_DONE, /* it runs again */
    MSK_RESTART_WAIT, /* observe it again */

    /* It is left alone, because: */
    MSK_RESTART_NOT_NEEDED, /* it runs, or has moved */
    MSK_RESTART_STOPPED,
    MSK_RESTART_PAUSED,
    MSK_RESTART_DELETED,

    /* The recovery fails, because: */
    MSK_RESTART_FORBIDDEN,
    MSK_RESTART_MISSING,
} MskRestart;

/** msk_restart_believed_before: rule 2. Returns: MskInstanceQuery.believed_before_us. */
int64_t msk_restart_believed_before(const MskRestartFacts *facts);

/** msk_restart_decide: the other rules. */
MskRestart msk_restart_decide(MskObserved observed, const MskRestartFacts *facts);

/** msk_restart_pause_us: @n_restarts: how often the instance has just been restarted in a row.
 *  Returns: the pause before its next start. */
int64_t msk_restart_pause_us(unsigned n_restarts);
