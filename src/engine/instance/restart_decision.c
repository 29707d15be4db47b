/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/instance/restart_decision.h"

int64_t
msk_restart_believed_before(const MskRestartFacts *facts)
{
    int64_t failed_us = facts->failed_at.wall_us;

    if (facts->superseded || facts->restarting || facts->incident == MSK_INCIDENT_HOST_BOOTED) {
        return 0;
    }
    /* The hypervisor can answer for a crash, so any doubt is left to it. */
    if (facts->incident == MSK_INCIDENT_DOWN) {
        return facts->age_us <= MSK_CLOCK_SKEW_US ? failed_us - MSK_CLOCK_SKEW_US : 0;
    }
    /* A guest that hangs is running for the hypervisor. Only the clocks can tell whether it is
     * still the same guest, so they are trusted as far as possible. */
    return failed_us - (facts->clocks_agree ? MSK_SYNCED_SKEW_US : MSK_CLOCK_SKEW_US);
}

/* Whether the QEMU process may have ended without libvirt having noticed it yet. */
static bool
may_be_stale(const MskRestartFacts *facts)
{
    return facts->incident == MSK_INCIDENT_DOWN && !facts->restarting &&
           facts->steady_us < MSK_SETTLE_US;
}

MskRestart
msk_restart_decide(MskObserved observed, const MskRestartFacts *facts)
{
    switch (observed) {
    case MSK_OBSERVED_FAILED:
        return MSK_RESTART;
    case MSK_OBSERVED_AS_NOTIFIED:
    case MSK_OBSERVED_FAILED_OR_SHUT_DOWN:
        return facts->shut_down ? MSK_RESTART_STOPPED : MSK_RESTART;
    case MSK_OBSERVED_RUNNING:
        if (facts->restarting) {
            return MSK_RESTART_DONE;
        }
        return may_be_stale(facts) ? MSK_RESTART_WAIT : MSK_RESTART_NOT_NEEDED;
    case MSK_OBSERVED_STOPPED_BY_OWNER:
        return MSK_RESTART_STOPPED;
    case MSK_OBSERVED_PAUSED_BY_OWNER:
        return may_be_stale(facts) ? MSK_RESTART_WAIT : MSK_RESTART_PAUSED;
    case MSK_OBSERVED_MOVED:
        return MSK_RESTART_NOT_NEEDED;
    case MSK_OBSERVED_DELETED:
        return MSK_RESTART_DELETED;
    case MSK_OBSERVED_UNVERIFIED:
        /* A record that went from off to running is no old record: nova-compute has started it. */
        return facts->restarting ? MSK_RESTART_DONE : MSK_RESTART_WAIT;
    case MSK_OBSERVED_BUSY:
    case MSK_OBSERVED_UNKNOWN:
        return MSK_RESTART_WAIT;
    case MSK_OBSERVED_FORBIDDEN:
        return MSK_RESTART_FORBIDDEN;
    case MSK_OBSERVED_MISSING:
        return MSK_RESTART_MISSING;
    }
    g_assert_not_reached();
}

int64_t
msk_restart_pause_us(unsigned n_restarts)
{
    if (n_restarts < 2) {
        return 0;
    }
    return MIN(MSK_FIRST_RESTART_PAUSE_US << MIN(n_restarts - 2, 16u),
               MSK_LONGEST_RESTART_PAUSE_US);
}
