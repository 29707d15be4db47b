/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * restart_decision: what a recovery does about the state that the backend has observed
 * (instance_backend.h). Pure.
 *
 * 1. core/should_run.c decides whether an instance that is off or has failed should run.
 * 2. A notification is believed while it is about the instance's last run.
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
    const MskInstanceRecord *record;
    int64_t age_us;    /* of the failure */
    bool restarting;   /* this recovery has seen the instance off, and has begun to start it */
    int64_t steady_us; /* for how long the same state has been observed */
} MskRestartFacts;

typedef enum {
    MSK_RESTART,
    MSK_RESTART_DONE, /* it runs again */
    MSK_RESTART_WAIT, /* observe it again */

    /* It is left alone, because: */
    MSK_RESTART_NOT_NEEDED, /* it runs, or has moved */
    MSK_RESTART_STOPPED,
    MSK_RESTART_UNDECIDED,
    MSK_RESTART_PAUSED,
    MSK_RESTART_DELETED,

    /* The recovery fails, because: */
    MSK_RESTART_FORBIDDEN,
    MSK_RESTART_MISSING,
} MskRestart;

/** msk_restart_believed_before: rule 2. Returns: MskInstanceQuery.believed_before_us. */
int64_t msk_restart_believed_before(const MskRestartFacts *facts);

/** msk_restart_decide: the other rules. */
MskRestart msk_restart_decide(MskObserved observed, MskShould should, const MskRestartFacts *facts);

/** msk_restart_pause_us: @n_restarts: how often the instance has just been restarted in a row.
 *  Returns: the pause before its next start. */
int64_t msk_restart_pause_us(unsigned n_restarts);
