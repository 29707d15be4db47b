/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/order/start_rules.h"

#include "engine/core/should_run.h"
#include "engine/core/wishes.h"
#include "engine/host/holds.h"
#include "engine/host/liveness.h"
#include "engine/host/wait.h"
#include "engine/settings/time_limits.h"

/* ---- a host ------------------------------------------------------------------------------ */

static bool
will_pass_gate(const MskHostRecord *host, MskRecordTime now)
{
    MskHostWait wait = msk_host_wait(host, now);
    int64_t left_us = wait.until.wall_us - msk_to_wall(now, host->ahead_us).wall_us;

    /* The record names the first two for a moment after the operator has lifted them, and without
     * a scheduler no host is evacuated. */
    if (wait.kind == MSK_WAIT_PAUSED || wait.kind == MSK_WAIT_ARMED ||
        wait.kind == MSK_WAIT_SCHEDULER) {
        return true;
    }
    if (wait.end == MSK_ENDS_AT) {
        return left_us < MSK_PROOF_PATIENCE_US;
    }
    /* A fence device that has failed is tried again, and one failure must not break the order. */
    return !wait.needs_operator || (wait.may_end_by_itself && !wait.is_overdue);
}

MskHostCourse
msk_host_course(const MskHostRecord *host, const MskHostSettings *settings,
                const MskHostOverview *overview)
{
    bool is_paused = msk_pause_find(overview->pauses, host->host->failover_segment_id) != NULL;
    MskHolds holds = msk_holds(host, is_paused, settings);

    if (msk_host_is_alive(host) || msk_waits_at(host, MSK_WAIT_STARTUP)) {
        return (holds & (MSK_HOLD_MAINTENANCE | MSK_HOLD_SEGMENT)) != 0 ? MSK_COURSE_HELD
                                                                        : MSK_COURSE_BOOT;
    }
    if (holds == 0 && msk_host_keeps_instances(host)) {
        return MSK_COURSE_RETRY;
    }
    if (holds != 0 || host->state == MSK_HOST_DOWN) {
        return MSK_COURSE_HELD;
    }
    if (host->state == MSK_HOST_EVACUATING && !host->attempts.is_claimed &&
        !msk_attempts_are_due(&host->attempts, overview->now)) {
        return msk_attempts_are_over(&host->attempts) ? MSK_COURSE_HELD : MSK_COURSE_RETRY;
    }
    /* Nova goes on with open evacuations, and an attempt that is due begins within seconds. */
    if (host->state == MSK_HOST_EVACUATING &&
        (host->has_open_moves || (!host->attempts.is_claimed && host->waits_for == NULL))) {
        return MSK_COURSE_EVACUATION;
    }
    return will_pass_gate(host, overview->now) ? MSK_COURSE_EVACUATION : MSK_COURSE_HELD;
}

/* ---- an instance ------------------------------------------------------------------------- */

static bool
has_ended_since(const MskStartEntry *entry, MskRecordTime time)
{
    return entry != NULL && (entry->state == MSK_START_RUNS || entry->state == MSK_START_DROPPED) &&
           msk_is_later(entry->since, time);
}

static bool
is_expected_by_evacuation(const MskStartFacts *facts)
{
    const MskInstance *instance = facts->instance;
    const MskStartEntry *entry = facts->entry;
    MskRecordTime failed_at = facts->host->evidence.missing_since;
    bool is_open = msk_start_entry_is_open(entry);

    if (has_ended_since(entry, failed_at) || (is_open && entry->lacks_room) ||
        msk_is_given_up_since(facts->record, failed_at) || msk_instance_is_suspect(facts->record)) {
        return false;
    }
    /* A recalled instance has had its attempt, unless that has left its evacuation open. */
    if (facts->course == MSK_COURSE_RETRY &&
        (!is_open || (entry->state == MSK_START_RECALLED && !facts->host->has_open_moves))) {
        return false;
    }
    /* During its move Nova can show it in error, or on its target. */
    if (is_open && entry->state != MSK_START_WAITING && msk_is_later(entry->since, failed_at)) {
        return true;
    }
    return instance != NULL && instance->obstacle == MSK_REASON_NONE &&
           (instance->should_run || msk_awaits_start(facts->record));
}

/* A host that has just come back keeps the state of its failure until its attempt has ended. */
static bool
is_start_allowed(const MskStartFacts *facts)
{
    const MskInstanceRecord *record = facts->record;
    MskDownNeed need =
        msk_down_was_lost_with_host(record) ? record->need : MSK_NEED_START_AFTER_BOOT;
    const MskRulingFacts start = {.purpose = msk_purpose_of_need(need),
                                  .settings = facts->settings,
                                  .host = facts->host,
                                  .instance = record};

    return (need == MSK_NEED_AUTOSTART || facts->settings->restart_after_boot) &&
           (msk_rule(&start).kind == MSK_ALLOWED || msk_host_state_is_failed(facts->host->state));
}

static bool
is_expected_by_boot(const MskStartFacts *facts)
{
    const MskInstance *instance = facts->instance;
    const MskInstanceRecord *record = facts->record;

    if (msk_start_entry_is_open(facts->entry) && facts->host->attempts.is_claimed) {
        return true; /* the end of its evacuation gives it a record */
    }
    if (instance == NULL || (!instance->is_marked && !facts->settings->evacuate_all_instances) ||
        instance->restart_obstacle != MSK_REASON_NONE || !is_start_allowed(facts)) {
        return false;
    }
    if (msk_down_was_lost_with_host(record)) {
        return msk_awaits_start(record) && record->state != MSK_DOWN_UNDECIDED &&
               record->attempts.n_failed == 0;
    }
    if (record != NULL && record->is_given_up) {
        return false;
    }
    /* The monitor has checked in, and its notification is still to come. */
    if (facts->has_just_booted && record != NULL && record->run.state == MSK_RUN_HOST_DOWN &&
        record->run.number > record->failed_run) {
        return true;
    }
    return facts->unheard_since.us != 0 && instance->should_run &&
           !has_ended_since(facts->entry, facts->unheard_since);
}

bool
msk_start_is_expected(const MskStartFacts *facts)
{
    return facts->course == MSK_COURSE_BOOT
               ? is_expected_by_boot(facts)
               : facts->course != MSK_COURSE_HELD && is_expected_by_evacuation(facts);
}

/* A move stores its own end. The end of a start after a boot is in the instance's record. */
MskStartState
msk_start_settle(const MskStartFacts *facts)
{
    const MskInstanceRecord *record = facts->record;
    const MskStartEntry *entry = facts->entry;
    bool is_booted = facts->course == MSK_COURSE_BOOT && !facts->host->attempts.is_claimed;

    if (is_booted && !msk_down_was_lost_with_host(record)) {
        bool runs = record != NULL && !record->is_given_up &&
                    record->run.state != MSK_RUN_STOPPED &&
                    (record->run.state == MSK_RUN_RUNNING ||
                     msk_is_later(record->started_at, entry->since));

        return runs ? MSK_START_RUNS : MSK_START_DROPPED;
    }
    bool is_held = facts->course == MSK_COURSE_HELD || (is_booted && !is_start_allowed(facts));

    return entry->state == MSK_START_WAITING && is_held ? MSK_START_HELD : entry->state;
}

MskRecordTime
msk_start_not_before(const MskStartEntry *entry, const GPtrArray *queue)
{
    MskRecordTime latest = {0};

    for (unsigned i = 0; i < queue->len; i++) {
        const MskStartEntry *other = g_ptr_array_index(queue, i);

        if (other->state == MSK_START_RUNS && other->order < entry->order &&
            g_str_equal(other->scope, entry->scope)) {
            latest = msk_later_of(latest, msk_time_add(other->since, MSK_SECONDS(other->delay_s)));
        }
    }
    return latest;
}

MskStartEntry *
msk_start_entry_of(const MskInstance *instance, const MskHost *host, MskRecordTime failed_at)
{
    const MskStartEntry entry = {
        .uuid = g_strdup(instance->uuid),
        .host_uuid = g_strdup(host->uuid),
        .name = g_strdup(instance->name != NULL ? instance->name : instance->uuid),
        .scope =
            g_strdup(instance->project != NULL ? instance->project : host->failover_segment_id),
        .order = instance->start_order,
        .delay_s = instance->start_delay_s,
        .since = failed_at,
    };

    return g_memdup2(&entry, sizeof entry);
}
