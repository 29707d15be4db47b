/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/instance/next_step.h"

#include "engine/core/should_run.h"
#include "engine/core/wishes.h"
#include "engine/host/next_step.h"
#include "engine/settings/time_limits.h"

#define GONE       "it was moved or deleted"
#define NOT_MARKED "it is not marked, and [host_failure] evacuate_all_instances is false"

static MskInstanceStep
step(MskInstanceAction action, const char *reason)
{
    return (MskInstanceStep){.action = action, .reason = reason};
}

static MskInstanceStep
drop(const char *reason)
{
    return (MskInstanceStep){.action = MSK_INSTANCE_CLOSE,
                             .end = {.result = MSK_OUTAGE_DROPPED, .reason = reason}};
}

/* ---- whether it is still wanted ---------------------------------------------------------- */

/* An evacuation passes over an instance that was given up, or moves it and leaves it off. An
 * operator can retry its restart afterwards, and that attempt has failed. */
static bool
is_retried_after_evacuation(const MskInstanceFacts *facts)
{
    const MskInstanceRecord *record = facts->record;

    return msk_host_evacuation_has_ended(facts->host) && record->state == MSK_DOWN_WAITING &&
           record->need > MSK_NEED_RESUME && record->attempts.n_failed > 0 &&
           msk_is_later(record->reported_at, facts->host->evacuating_at);
}

/* An instance can crash during its migration or evacuation, and then is down on its new host. */
static MskInstanceStep
step_when_gone(const MskInstanceFacts *facts)
{
    const MskInstanceRecord *record = facts->record;
    bool may_be_down = msk_down_has_crashed(record) || is_retried_after_evacuation(facts);
    /* No attempt can find an instance that no plain KVM host was seen to have. */
    bool is_unknown = facts->has_placements && facts->placement.placed == MSK_PLACED_NOWHERE &&
                      facts->host->state == MSK_HOST_DOWN;

    if (!may_be_down || is_unknown || record->state == MSK_DOWN_HOST_STOPPING ||
        msk_attempts_are_over(&record->attempts)) {
        return drop(GONE);
    }
    return step(record->has_left ? MSK_INSTANCE_WAIT : MSK_INSTANCE_FOLLOW, NULL);
}

/* On plain KVM hosts the placement outranks what a monitor has said. But an instance can fail on a
 * host before the inventory has seen it arrive there; its attempt finds that out.
 * Returns: WAIT without a reason if the placement changes nothing. */
static MskInstanceStep
step_by_placement(const MskInstanceFacts *facts)
{
    const MskInstanceRecord *record = facts->record;
    bool waits = record->state == MSK_DOWN_WAITING;
    bool waits_for_start = waits && record->need >= MSK_NEED_START_AFTER_BOOT;
    bool may_have_arrived =
        facts->placement.is_target ||
        (facts->placement.placed == MSK_PLACED_ELSEWHERE && facts->placement.may_have_come);

    /* A drain has got it off the host in time, which may be off before it can be read again. */
    if (record->state == MSK_DOWN_HOST_STOPPING && record->run.state == MSK_RUN_MIGRATED &&
        facts->placement.placed == MSK_PLACED_ELSEWHERE) {
        return drop(GONE);
    }
    /* It may have arrived on a host that shuts down, and the inventory has yet to see that. */
    if (record->state == MSK_DOWN_HOST_STOPPING && facts->placement.placed != MSK_PLACED_NOWHERE &&
        (msk_age_us(record->since, facts->now) < MSK_PROBE_AGE_US ||
         (may_have_arrived && facts->where != MSK_WHERE_GONE))) {
        return step(MSK_INSTANCE_WAIT, msk_down_describe(record));
    }
    switch (facts->placement.placed) {
    case MSK_PLACED_NOWHERE:
        if (facts->has_placements && facts->where == MSK_WHERE_UNLISTED) {
            return step(MSK_INSTANCE_WAIT, "its host was not read yet");
        }
        break;
    case MSK_PLACED_HERE:
        if (waits_for_start && facts->placement.is_target) {
            return step(MSK_INSTANCE_WAIT, "its evacuation to this host has not ended");
        }
        if (waits_for_start && msk_placed_wish(facts->placement.wish, record) == MSK_WISH_STOPPED) {
            return step(MSK_INSTANCE_CLOSE, "its owner had stopped it");
        }
        /* The host's instances were listed before this one arrived; the next job lists it. */
        if (waits_for_start && facts->placement.is_protected &&
            (facts->where == MSK_WHERE_UNLISTED || facts->where == MSK_WHERE_NOT_MARKED)) {
            return step(MSK_INSTANCE_WAIT, "it has only just been found on this host");
        }
        break;
    case MSK_PLACED_LEAVING:
        if (waits && !msk_host_state_is_failed(facts->host->state)) {
            return step(MSK_INSTANCE_WAIT, "its evacuation may have started it on another host");
        }
        break;
    case MSK_PLACED_ELSEWHERE:
    case MSK_PLACED_LEFT:
        /* The inventory ends this wait: it moves the placement here, or outdates the run. */
        if (waits_for_start && record->run.state == MSK_RUN_HOST_DOWN &&
            facts->placement.may_have_come &&
            (record->run.number != 0 || !facts->placement.is_evacuated) &&
            facts->where != MSK_WHERE_GONE) {
            return step(MSK_INSTANCE_WAIT, "it ran here until the boot, but was last seen on "
                                           "another host, which was not read since");
        }
        if (waits_for_start || facts->where == MSK_WHERE_GONE ||
            (facts->placement.placed == MSK_PLACED_LEFT && record->run.state != MSK_RUN_CRASHED)) {
            return drop(GONE);
        }
        break;
    }
    return step(MSK_INSTANCE_WAIT, NULL);
}

/* Returns: WAIT if what the backend says changes nothing. */
static MskInstanceStep
step_by_whereabouts(const MskInstanceFacts *facts)
{
    const MskInstanceRecord *record = facts->record;
    bool is_of_host = record->need >= MSK_NEED_START_AFTER_BOOT;
    bool is_by_options =
        record->state == MSK_DOWN_WAITING && record->need == MSK_NEED_START_AFTER_BOOT;

    switch (facts->where) {
    case MSK_WHERE_NOT_ASKED:
        break;
    case MSK_WHERE_GONE:
        return step_when_gone(facts);
    case MSK_WHERE_DELETED:
        return drop("it was deleted");
    case MSK_WHERE_MIGRATING:
        return step(MSK_INSTANCE_WAIT, "its migration has not been confirmed");
    case MSK_WHERE_OFF_THERE:
        return step(record->has_left ? MSK_INSTANCE_WAIT : MSK_INSTANCE_FOLLOW, NULL);
    case MSK_WHERE_ERROR_THERE:
        return step(MSK_INSTANCE_CLOSE, "it is in error on its new host");
    case MSK_WHERE_RUNS:
        return (MskInstanceStep){.action = MSK_INSTANCE_CLOSE, .end = {.result = MSK_OUTAGE_RUNS}};
    case MSK_WHERE_STOPPED:
        return drop("it was stopped on purpose");
    case MSK_WHERE_NOT_MARKED:
    case MSK_WHERE_UNLISTED:
        if (is_of_host) { /* a crash or a storage outage concerns unlisted instances too */
            bool is_told = is_by_options && facts->where == MSK_WHERE_NOT_MARKED &&
                           !facts->settings->evacuate_all_instances;

            return step(MSK_INSTANCE_CLOSE, is_told ? NOT_MARKED : NULL);
        }
        break;
    case MSK_WHERE_LISTED:
        if (record->state == MSK_DOWN_WAITING && record->need == MSK_NEED_RESTART_AFTER_CRASH &&
            !facts->instance->is_restarted && record->restart.own_stop == MSK_OWN_STOP_NONE) {
            return step(MSK_INSTANCE_CLOSE, "it is not marked, and [instance_failure] "
                                            "process_all_instances is false");
        }
        if (is_by_options && !facts->instance->is_marked &&
            !facts->settings->evacuate_all_instances) {
            return step(MSK_INSTANCE_CLOSE, NOT_MARKED);
        }
        if (is_retried_after_evacuation(facts) &&
            (facts->instance->is_marked || facts->settings->evacuate_all_instances)) {
            return step(MSK_INSTANCE_EVACUATE, NULL);
        }
        break;
    }
    return step(MSK_INSTANCE_WAIT, NULL);
}

/* ---- the states -------------------------------------------------------------------------- */

static MskInstanceStep
step_host_stopping(const MskInstanceFacts *facts)
{
    /* The host has not shut down after all, or has come back without its monitor. */
    bool is_forgotten = msk_host_record_is_at_rest(facts->host) && !facts->host->wish.maintenance &&
                        msk_age_us(facts->record->since, facts->now) > facts->expiry_age_us;

    return step(is_forgotten ? MSK_INSTANCE_CLOSE : MSK_INSTANCE_WAIT, NULL);
}

static MskInstanceStep
step_waiting(const MskInstanceFacts *facts)
{
    const MskInstanceRecord *record = facts->record;
    bool is_of_host = record->need >= MSK_NEED_START_AFTER_BOOT;
    const MskRulingFacts act = {.purpose = msk_purpose_of_need(record->need),
                                .settings = facts->settings,
                                .host = facts->host,
                                .instance = record};
    MskRuling ruling = msk_rule(&act);

    if (ruling.kind != MSK_ALLOWED && !record->has_left) {
        /* The reason that its evacuation has left says more. */
        bool is_explained =
            (facts->host->state == MSK_HOST_EVACUATING || msk_host_keeps_instances(facts->host)) &&
            record->reason != NULL && !facts->host->wish.maintenance;

        return step(MSK_INSTANCE_WAIT, is_explained ? NULL : ruling.reason);
    }
    if (record->need == MSK_NEED_START_AFTER_BOOT && !facts->settings->restart_after_boot) {
        return step(MSK_INSTANCE_CLOSE, "[host_failure] restart_after_boot is false");
    }
    if (is_of_host && facts->host->has_open_moves && !facts->host->wish.is_cancelled &&
        facts->instance != NULL && facts->instance->is_leaving) {
        return step(MSK_INSTANCE_WAIT, "Nova has not ended its evacuation");
    }
    if (!msk_attempts_are_due(&record->attempts, facts->now)) {
        return step(MSK_INSTANCE_WAIT, NULL);
    }
    if (record->has_left || (!is_of_host && record->attempts.n_failed > 0)) {
        return step(MSK_INSTANCE_TAKE_TURN, NULL);
    }
    if (is_of_host && facts->host_answer != MSK_HOST_ANSWERS) {
        return facts->host_answer == MSK_HOST_NOT_ASKED
                   ? step(MSK_INSTANCE_NEEDS_SIGN, NULL)
                   : step(MSK_INSTANCE_WAIT, "its host has booted, and its nova-compute or libvirt "
                                             "daemon has not answered since");
    }
    if (facts->waits_in_start_queue) {
        return step(MSK_INSTANCE_WAIT, "it waits for its turn in the start order");
    }
    if (facts->where == MSK_WHERE_NOT_ASKED) {
        return step(MSK_INSTANCE_NEEDS_LIST, NULL);
    }
    return step(record->need == MSK_NEED_RESUME ? MSK_INSTANCE_TAKE_TURN : MSK_INSTANCE_QUEUE,
                NULL);
}

MskInstanceStep
msk_instance_next_step(const MskInstanceFacts *facts)
{
    const MskInstanceRecord *record = facts->record;

    if (record->state == MSK_AT_REST) {
        return step(MSK_INSTANCE_REST, NULL);
    }
    if (record->state == MSK_DOWN_RECOVERING) {
        return step(record->attempts.is_claimed ? MSK_INSTANCE_WAIT : MSK_INSTANCE_RECOVER, NULL);
    }
    MskInstanceStep next = step_by_placement(facts);

    if (next.action != MSK_INSTANCE_WAIT || next.reason != NULL) {
        return next;
    }
    next = step_by_whereabouts(facts);
    if (next.action != MSK_INSTANCE_WAIT || next.reason != NULL ||
        record->state == MSK_DOWN_STORAGE_FAILED || record->state == MSK_DOWN_UNDECIDED) {
        return next;
    }
    return record->state == MSK_DOWN_HOST_STOPPING ? step_host_stopping(facts)
                                                   : step_waiting(facts);
}
