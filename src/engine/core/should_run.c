/* SPDX-License-Identifier: Apache-2.0 */

/*
 * Whether an instance should run follows from three facts, in this order:
 *
 * 1. The owner's wish. An instance that was stopped or deleted through Nova stays so. On plain KVM
 *    hosts the wish is a stop on the host where the instance is placed, or `instance stop`.
 * 2. The operator's give-up, which lasts until the instance is started again.
 * 3. How its last run has ended. A run is one life of a QEMU process, so a hard reboot, a start and
 *    a live migration each begin a new one, and what happened to earlier runs does not count. A
 *    reboot inside the guest is the same run.
 *
 * The function is asked only about an instance that is off or has failed, or whose host is dead.
 * Whether it is selected for recovery, and when it gets its turn, is decided elsewhere.
 */

#include "engine/core/should_run.h"

#include "engine/settings/time_limits.h"

/* A monitor that is dead, cut off or too old does not report a start, and its last run is then out
 * of date. This is the only comparison of a monitor's clock with Nova's. If the two times are too
 * close to tell, Nova's record decides. */
static bool
was_started_unreported(const MskRun *run, const MskBackendFacts *facts)
{
    bool is_shown_running = facts->shown == MSK_RUN_RUNNING;
    int64_t margin_us = is_shown_running ? -MSK_SYNCED_SKEW_US : MSK_SYNCED_SKEW_US;

    /* Monitors that do not number their runs report no start at all. */
    if (run->number == 0 && is_shown_running) {
        return true;
    }
    return facts->started_at.wall_us > MAX(run->changed_at.wall_us + margin_us, 0);
}

static MskRunState
find_last_end(const MskInstanceRecord *record, const MskBackendFacts *facts)
{
    MskRunState reported =
        was_started_unreported(&record->run, facts) ? MSK_RUN_UNKNOWN : record->run.state;

    /* A host that shuts down stops its instances in good order, which is not their owner's wish. */
    if (record->state == MSK_DOWN_HOST_STOPPING || reported == MSK_RUN_HOST_DOWN) {
        return MSK_RUN_HOST_DOWN;
    }
    return facts->shown == MSK_RUN_CRASHED || facts->shown == MSK_RUN_STOPPED ? facts->shown
                                                                              : reported;
}

/* A restart stops the instance first. A stop request that got no answer may still be on its way,
 * and can end a later run. */
static bool
was_stopped_by_engine(const MskInstanceRecord *record)
{
    return record->restart.own_stop == MSK_OWN_STOP_UNANSWERED ||
           (record->restart.own_stop == MSK_OWN_STOP_REQUESTED &&
            record->restart.stopped_run == record->run.number);
}

/* With numbered runs, the record itself drops a give-up when the next run is reported. */
static bool
is_given_up(const MskInstanceRecord *record, const MskBackendFacts *facts)
{
    return msk_was_given_up_off(record) &&
           facts->started_at.wall_us <= msk_to_wall(record->since, record->ahead_us).wall_us;
}

MskShouldRun
msk_should_run(const MskInstanceRecord *record, const MskBackendFacts *facts)
{
    static const MskInstanceRecord nothing_known = {.state = MSK_AT_REST};
    static const MskShouldRun undecided = {
        MSK_SHOULD_UNDECIDED, "it is not known whether it has crashed or was shut down"};

    record = record != NULL ? record : &nothing_known;
    if (facts->wish == MSK_WISH_DELETED) {
        return (MskShouldRun){MSK_SHOULD_STAY_OFF, "it was deleted"};
    }
    if (facts->wish == MSK_WISH_STOPPED) {
        return (MskShouldRun){MSK_SHOULD_STAY_OFF, "it was stopped on purpose"};
    }
    if (is_given_up(record, facts)) {
        return (MskShouldRun){MSK_SHOULD_STAY_OFF, "an operator has given it up"};
    }
    /* The engine leaves an undecided instance off when it evacuates it, which decides nothing. */
    if (facts->is_interrupted) {
        return record->state == MSK_DOWN_UNDECIDED
                   ? undecided
                   : (MskShouldRun){MSK_SHOULD_RUN, "Nova has stopped it without its owner's wish"};
    }
    MskRunState end = find_last_end(record, facts);

    if (end == MSK_RUN_STOPPED && was_stopped_by_engine(record)) {
        return (MskShouldRun){MSK_SHOULD_RUN, "the engine has stopped it to restart it"};
    }
    /* Its guest has powered itself off, or it was stopped with virsh. That also holds if its host
     * has died before Nova noticed, or if it had failed before. */
    if (end == MSK_RUN_STOPPED) {
        return (MskShouldRun){MSK_SHOULD_STAY_OFF, "it was stopped on purpose"};
    }
    /* It ended while its monitor was not running, and libvirtd has been restarted since. */
    if (end == MSK_RUN_VANISHED ||
        (record->state == MSK_DOWN_UNDECIDED && facts->shown == MSK_RUN_UNKNOWN)) {
        return undecided;
    }
    if (record->state != MSK_AT_REST || facts->shown == MSK_RUN_CRASHED) {
        return (MskShouldRun){MSK_SHOULD_RUN, "it has failed, and nobody has stopped it since"};
    }
    /* Nova may have found it off after a short return of its host, before the monitor could report
     * the boot. A failure that the engine has dealt with is not taken up again. */
    bool has_new_failure = (end == MSK_RUN_CRASHED || end == MSK_RUN_HOST_DOWN) &&
                           record->run.number > record->failed_run;
    bool was_running = end == MSK_RUN_RUNNING && record->run.number != 0;

    if (facts->shown == MSK_RUN_RUNNING || was_running || has_new_failure) {
        return (MskShouldRun){MSK_SHOULD_RUN, "it was running"};
    }
    return (MskShouldRun){MSK_SHOULD_STAY_OFF, "it was off before"};
}

/* Storing a stop also ends the last run as stopped or outdated, so any other run is a later one.
 * And the stop that the inventory has seen may have been the host's, or the engine's own. */
MskWish
msk_placed_wish(MskWish stored, const MskInstanceRecord *record)
{
    if (stored != MSK_WISH_STOPPED || record == NULL) {
        return stored;
    }
    bool has_run_since = record->run.number != 0 && record->run.state != MSK_RUN_STOPPED &&
                         record->run.state != MSK_RUN_OUTDATED;
    bool is_not_owners =
        record->state == MSK_DOWN_HOST_STOPPING ||
        (record->state != MSK_AT_REST && record->restart.own_stop != MSK_OWN_STOP_NONE);

    return has_run_since || is_not_owners ? MSK_WISH_UNKNOWN : stored;
}

bool
msk_awaits_start(const MskInstanceRecord *record)
{
    return record != NULL && record->state != MSK_AT_REST &&
           msk_should_run(record, &(MskBackendFacts){0}).verdict == MSK_SHOULD_RUN;
}

bool
msk_is_failed_run_last(const MskInstanceRecord *record)
{
    return record->run.number == record->failed_run &&
           (record->run.state == MSK_RUN_RUNNING ||
            (record->run.state == MSK_RUN_CRASHED && record->need == MSK_NEED_RESTART_AFTER_CRASH));
}
