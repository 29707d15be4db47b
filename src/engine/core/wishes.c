/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/core/wishes.h"

#include "engine/host/liveness.h"

/* Which of the wishes that can wait stop which purpose. Maintenance and a disabled segment stop all
 * but the clean-up. */
static const struct {
    bool by_pause;
    bool by_armed;
    bool by_dry_run;
} stopped[] = {
    [MSK_FOR_FENCING] = {true, true, true},         [MSK_FOR_EVACUATION] = {true, true, true},
    [MSK_FOR_LOST_EVACUATION] = {true, true, true}, [MSK_FOR_BOOT] = {false, true, true},
    [MSK_FOR_AUTOSTART] = {false, true, false},     [MSK_FOR_RESTART] = {false, false, false},
};

static MskRuling
forbid(const char *reason)
{
    return (MskRuling){.kind = MSK_FORBIDDEN, .reason = reason};
}

static MskRuling
rule_by_evidence(const MskRulingFacts *facts)
{
    const MskHostRecord *host = facts->host;
    bool is_host_needed = facts->purpose >= MSK_FOR_BOOT;

    if (is_host_needed && (msk_host_state_is_failed(host->state) || !msk_host_is_alive(host))) {
        return forbid("its host is taken for dead; see 'masakari-status hosts'");
    }
    if (is_host_needed && facts->instance != NULL &&
        facts->instance->state == MSK_DOWN_STORAGE_FAILED) {
        return forbid("its storage has failed");
    }
    if (!is_host_needed && host->wish.is_cancelled) {
        return forbid("an operator has cancelled the recovery of its host");
    }
    bool has_passed_gates = host->state == MSK_HOST_EVACUATING;
    bool is_refuted =
        facts->purpose == MSK_FOR_FENCING
            ? facts->is_own_host || host->evidence.absence != MSK_ABSENCE_FAILED
            : facts->purpose == MSK_FOR_EVACUATION &&
                  (facts->is_own_host || msk_host_is_alive(host) || !has_passed_gates);

    return (MskRuling){.kind = is_refuted ? MSK_REFUTED : MSK_ALLOWED,
                       .reason = is_refuted ? "its host is alive" : NULL};
}

MskRuling
msk_rule(const MskRulingFacts *facts)
{
    const MskHostRecord *host = facts->host;
    MskPurpose purpose = facts->purpose;

    if (purpose == MSK_FOR_CLEANUP) {
        return (MskRuling){.kind = MSK_ALLOWED};
    }
    if (host->wish.maintenance) {
        return forbid("its host is on maintenance");
    }
    if (host->host->segment != NULL && !host->host->segment->enabled) {
        return forbid("the failover segment of its host is disabled");
    }
    MskRuling ruling = rule_by_evidence(facts);

    if (ruling.kind != MSK_ALLOWED) {
        return ruling;
    }
    if (stopped[purpose].by_pause && facts->is_paused) {
        return (MskRuling){MSK_DEFERRED, "the recovery of its host is paused", "paused"};
    }
    if (stopped[purpose].by_armed && facts->settings->disarmed != NULL) {
        return (MskRuling){MSK_DEFERRED,
                           "the recovery of hosts is turned off by [host_failure] armed, "
                           "disarmed_until or disarmed_segments",
                           "armed"};
    }
    if (stopped[purpose].by_dry_run && facts->settings->dry_run) {
        return (MskRuling){MSK_DEFERRED, "[host_failure] dry_run is set", "armed"};
    }
    return ruling;
}

MskPurpose
msk_purpose_of_need(MskDownNeed need)
{
    return need == MSK_NEED_AUTOSTART          ? MSK_FOR_AUTOSTART
           : need == MSK_NEED_START_AFTER_BOOT ? MSK_FOR_BOOT
                                               : MSK_FOR_RESTART;
}
