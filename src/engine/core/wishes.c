/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/core/wishes.h"

#include "engine/host/holds.h"
#include "engine/host/liveness.h"
#include "engine/host/wait.h"
#include "engine/settings/time_limits.h"

/* Which of the wishes that can wait stop which purpose. Maintenance and a disabled segment stop all
 * but the clean-up. */
static const MskHolds stopped_by[] = {
    [MSK_FOR_FENCING] = MSK_HOLDS_THAT_WAIT,
    [MSK_FOR_OLD_GUESTS] = MSK_HOLDS_THAT_WAIT,
    [MSK_FOR_EVACUATION] = MSK_HOLDS_THAT_WAIT,
    [MSK_FOR_LOST_EVACUATION] = MSK_HOLDS_THAT_WAIT,
    [MSK_FOR_BOOT] = MSK_HOLD_DISARMED | MSK_HOLD_DRY_RUN,
    [MSK_FOR_AUTOSTART] = MSK_HOLD_DISARMED,
    [MSK_FOR_RESTART] = 0,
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
    if (is_host_needed && facts->instance != NULL && msk_host_stalls(host, facts->instance->uuid)) {
        return forbid("its host has lost its storage; it comes back with that storage, or with the "
                      "evacuation of the host");
    }
    if (!is_host_needed && host->wish.is_cancelled) {
        return forbid("an operator has cancelled the recovery of its host");
    }
    if (facts->purpose == MSK_FOR_OLD_GUESTS &&
        (facts->is_own_host || !msk_host_has_old_guests(host))) {
        return (MskRuling){.kind = MSK_REFUTED,
                           .reason = facts->is_own_host ? msk_sign_text(MSK_SIGN_ENGINE)
                                                        : "its old guests have ended"};
    }
    bool has_passed_gates = host->state == MSK_HOST_EVACUATING;

    if (facts->purpose == MSK_FOR_EVACUATION && host->power.victim != NULL && !has_passed_gates &&
        !msk_host_is_alive(host)) {
        return forbid("the fence device of its host may have powered off another host");
    }
    bool is_refuted =
        facts->purpose == MSK_FOR_FENCING
            ? facts->is_own_host || host->evidence.absence != MSK_ABSENCE_FAILED ||
                  (host->storage.is_cause && !msk_host_lacks_storage(host))
            : facts->purpose == MSK_FOR_EVACUATION &&
                  (facts->is_own_host || msk_host_is_alive(host) || !has_passed_gates);

    return (MskRuling){.kind = is_refuted ? MSK_REFUTED : MSK_ALLOWED,
                       .reason = is_refuted ? "its host is alive" : NULL};
}

MskRuling
msk_rule(const MskRulingFacts *facts)
{
    MskPurpose purpose = facts->purpose;

    if (purpose == MSK_FOR_CLEANUP) {
        return (MskRuling){.kind = MSK_ALLOWED};
    }
    MskHolds holds = msk_holds(facts->host, facts->is_paused, facts->settings);

    if (holds & MSK_HOLD_MAINTENANCE) {
        return forbid("its host is on maintenance");
    }
    if (holds & MSK_HOLD_SEGMENT) {
        return forbid("the failover segment of its host is disabled");
    }
    MskRuling ruling = rule_by_evidence(facts);

    if (ruling.kind != MSK_ALLOWED) {
        return ruling;
    }
    holds &= stopped_by[purpose];
    if (holds & MSK_HOLD_PAUSED) {
        return (MskRuling){MSK_DEFERRED, "the recovery of its host is paused", MSK_WAIT_PAUSED};
    }
    if (holds & MSK_HOLD_DISARMED) {
        return (MskRuling){MSK_DEFERRED,
                           "the recovery of hosts is turned off by [host_failure] armed, "
                           "disarmed_until or disarmed_segments",
                           MSK_WAIT_ARMED};
    }
    /* An observer gives an instance its turn after a boot, to find out whether it would start it.
     */
    bool is_observed = purpose == MSK_FOR_BOOT && facts->settings->observes;

    if ((holds & MSK_HOLD_DRY_RUN) && !is_observed) {
        return (MskRuling){MSK_DEFERRED, "[host_failure] dry_run is set", MSK_WAIT_ARMED};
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

/* ---- planned work ------------------------------------------------------------------------ */

static MskRuling
defer(const char *reason)
{
    return (MskRuling){.kind = MSK_DEFERRED, .reason = reason};
}

const char *
msk_find_closed(const MskHostRecord *host, const GPtrArray *open_work)
{
    if (host->wish.maintenance) {
        return "the host on which it is to run is on maintenance";
    }
    if (host->state != MSK_HOST_IN_SERVICE || !msk_host_is_alive(host)) {
        return "the host on which it is to run is not in service";
    }
    if (msk_host_is_no_target(host)) {
        return "the host on which it is to run does not reach its storage";
    }
    if (msk_host_lacks_uplink(host)) {
        return "the host on which it is to run has a dead uplink";
    }
    return msk_work_find(open_work, MSK_WORK_DRAIN, host->host->uuid) != NULL
               ? "the host on which it is to run is being drained"
               : NULL;
}

static MskRuling
rule_automatic_work(const MskWorkFacts *facts)
{
    MskHolds holds = msk_holds(facts->host, facts->is_paused, facts->settings);

    if (holds & MSK_HOLD_MAINTENANCE) {
        return forbid("the host is on maintenance");
    }
    if (holds & MSK_HOLD_SEGMENT) {
        return defer("the failover segment of the host is disabled");
    }
    if (holds & MSK_HOLDS_THAT_WAIT) {
        return defer("the recovery of hosts is paused, disarmed, or set to dry_run");
    }
    return (MskRuling){.kind = MSK_ALLOWED};
}

/* The next attempt of its recovery would fence it again during its boot, or trust the old proof. */
static MskRuling
rule_power_on(const MskWorkFacts *facts)
{
    const MskHostRecord *host = facts->host;
    bool is_recovered = !msk_host_state_is_failed(host->state) || host->state == MSK_HOST_DOWN;
    bool is_left_alone =
        host->wish.maintenance || host->wish.is_cancelled || msk_waits_at(host, MSK_WAIT_STARTUP);

    if (host->attempts.is_claimed || (!is_left_alone && (host->has_open_moves || !is_recovered))) {
        return defer("the evacuation of the host has not ended");
    }
    return (MskRuling){.kind = MSK_ALLOWED};
}

bool
msk_is_in_other_work(const GPtrArray *open_work, const MskWork *own, const char *instance_uuid)
{
    for (unsigned i = 0; i < open_work->len; i++) {
        const MskWork *other = g_ptr_array_index(open_work, i);
        const MskWorkStep *step = msk_work_find_step(other, instance_uuid);

        if (!g_str_equal(other->uuid, own->uuid) && !other->is_stale && step != NULL &&
            (step->state == MSK_STEP_ONGOING || msk_step_is_midway(step))) {
            return true;
        }
    }
    return false;
}

MskRuling
msk_rule_work(const MskWorkFacts *facts)
{
    const MskHostRecord *source = facts->source;

    /* An instance that was shut down for a cold migration has to run again. */
    if (facts->work->cancelled_by != NULL &&
        (facts->step == NULL || !msk_step_is_midway(facts->step))) {
        return defer("it is being cancelled");
    }
    if (facts->work->is_automatic && rule_automatic_work(facts).kind != MSK_ALLOWED) {
        return rule_automatic_work(facts);
    }
    if (facts->step == NULL) {
        return rule_power_on(facts);
    }
    if (source != NULL && (msk_host_state_is_failed(source->state) || !msk_host_is_alive(source))) {
        return defer("its host is taken for dead");
    }
    if (source != NULL && source->wish.maintenance && facts->work->kind == MSK_WORK_MOVE_BACK &&
        !facts->step->is_undone) {
        return forbid("its host is on maintenance");
    }
    if (facts->instance != NULL && facts->instance->state != MSK_AT_REST &&
        facts->instance->state != MSK_DOWN_UNDECIDED) {
        return defer("its recovery has not ended; see 'masakari-status hosts'");
    }
    if (source != NULL && facts->step->action <= MSK_STEP_START &&
        msk_host_stalls(source, facts->step->instance_uuid)) {
        return defer("its host has lost its storage");
    }
    if (msk_is_in_other_work(facts->open_work, facts->work, facts->step->instance_uuid)) {
        return defer(MSK_IN_OTHER_WORK);
    }
    const char *closed =
        facts->target != NULL ? msk_find_closed(facts->target, facts->open_work) : NULL;

    return closed != NULL ? forbid(closed) : (MskRuling){.kind = MSK_ALLOWED};
}
