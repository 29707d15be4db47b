/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/instance/restart_decision.h"

int64_t
msk_restart_believed_before(const MskRestartFacts *facts)
{
    int64_t failed_us = facts->record->failed_at.wall_us;

    if (!msk_is_failed_run_last(facts->record) || facts->restarting ||
        facts->incident == MSK_INCIDENT_HOST_BOOTED) {
        return 0;
    }
    /* The hypervisor can confirm a crash, so a wrong clock costs only that query. */
    if (facts->incident == MSK_INCIDENT_DOWN) {
        return facts->age_us <= MSK_CLOCK_SKEW_US ? failed_us - MSK_CLOCK_SKEW_US : 0;
    }
    /* For the hypervisor a guest that hangs is running. A numbered run is doubted only if Nova has
     * started the instance much later, and so its monitor has missed that. */
    return failed_us + (facts->record->failed_run != 0 ? MSK_CLOCK_SKEW_US : -MSK_SYNCED_SKEW_US);
}

/* Whether the QEMU process may have ended without libvirt having noticed it yet. */
static bool
may_be_stale(const MskRestartFacts *facts)
{
    return facts->incident == MSK_INCIDENT_DOWN && !facts->restarting &&
           facts->steady_us < MSK_SETTLE_US;
}

MskRestart
msk_restart_decide(MskObserved observed, MskShould should, const MskRestartFacts *facts)
{
    switch (observed) {
    case MSK_OBSERVED_AS_NOTIFIED:
    case MSK_OBSERVED_OFF:
        return should == MSK_SHOULD_RUN        ? MSK_RESTART
               : should == MSK_SHOULD_STAY_OFF ? MSK_RESTART_STOPPED
                                               : MSK_RESTART_UNDECIDED;
    case MSK_OBSERVED_RUNNING:
        if (facts->restarting) {
            return MSK_RESTART_DONE;
        }
        return may_be_stale(facts) ? MSK_RESTART_WAIT : MSK_RESTART_NOT_NEEDED;
    case MSK_OBSERVED_PAUSED_BY_OWNER:
        return may_be_stale(facts) ? MSK_RESTART_WAIT : MSK_RESTART_PAUSED;
    case MSK_OBSERVED_MOVED:
        return MSK_RESTART_NOT_NEEDED;
    case MSK_OBSERVED_DELETED:
        return MSK_RESTART_DELETED;
    case MSK_OBSERVED_UNVERIFIED:
        /* Nova has shown it off since the failure, so "running" is not left over from before. */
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
