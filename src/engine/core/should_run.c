/* SPDX-License-Identifier: Apache-2.0 */

/*
 * Whether an instance should run. The function is asked about an instance that is off or has
 * failed, or whose host is dead. Whether it is selected for recovery is decided elsewhere, and so
 * is when: a maintenance or a pause only delays what this file decides.
 *
 * The first of these that applies is the answer:
 *
 * 1. Its owner has stopped or deleted it: it stays off. With Nova that is a user's action in the
 *    action log, and never one of the engine or of nova-compute. On plain KVM hosts it is a stop on
 *    the host where the instance is placed, or `instance stop`.
 * 2. An operator has given it up, and nobody has started it since: it stays off.
 * 3. The engine has stopped it to restart it, or Nova for a reboot that has failed: it should run.
 * 4. Its last run has ended in good order, other than by a shutdown of its host: it stays off.
 * 5. Nobody knows how its last run has ended: it is undecided.
 * 6. It has failed, or was running when its host died: it should run.
 * 7. Otherwise it was off before, and stays off.
 *
 * A run is one life of a QEMU process, so a hard reboot, a start and a live migration each begin a
 * new one, and what happened to earlier runs does not count. A reboot inside the guest is the same
 * run. The monitor reports each start and end within a second.
 */

#include "engine/core/should_run.h"

#include "engine/settings/time_limits.h"

/* A monitor that is dead, cut off or too old does not report a start, and its last run is then out
 * of date. This is the only comparison of a monitor's clock with Nova's. If the two times are
 * within 5 s, as in a hard reboot, the start is the later one if Nova shows the instance running.
 */
bool
msk_was_started_unreported(const MskRun *run, const MskBackendFacts *facts)
{
    bool is_shown_running = facts->shown == MSK_RUN_RUNNING;
    int64_t margin_us = is_shown_running ? -MSK_SYNCED_SKEW_US : MSK_SYNCED_SKEW_US;

    /* Monitors that do not number their runs report no start at all. */
    if (run->number == 0 && is_shown_running) {
        return true;
    }
    return facts->started_at.wall_us != 0 &&
           facts->started_at.wall_us > run->changed_at.wall_us + margin_us;
}

/* Returns: the state of the last run, by libvirt if that knows how it has ended, and otherwise by
 * the monitor. Nova never knows: its SHUTOFF is the same after a crash and after a power-off. */
static MskRunState
find_last_state(const MskInstanceRecord *record, const MskBackendFacts *facts)
{
    MskRunState reported =
        msk_was_started_unreported(&record->run, facts) ? MSK_RUN_UNKNOWN : record->run.state;

    /* A host that shuts down stops its instances in good order, which is not their owner's wish. */
    if (record->state == MSK_DOWN_HOST_STOPPING || reported == MSK_RUN_HOST_DOWN) {
        return MSK_RUN_HOST_DOWN;
    }
    return facts->shown == MSK_RUN_CRASHED || facts->shown == MSK_RUN_STOPPED ? facts->shown
                                                                              : reported;
}

/* A restart stops the instance first. A stop request that got no answer may still be on its way,
 * so until this recovery ends, it may also be what has stopped a later run. */
static bool
was_stopped_by_engine(const MskInstanceRecord *record)
{
    return record->restart.own_stop == MSK_OWN_STOP_UNANSWERED ||
           (record->restart.own_stop == MSK_OWN_STOP_REQUESTED &&
            record->restart.stopped_run == record->run.number);
}

/* A give-up covers an instance that was off or on a dead host. The next numbered run removes it
 * from the record; without numbers, only Nova's action log shows a start after it. */
static bool
is_given_up(const MskInstanceRecord *record, const MskBackendFacts *facts)
{
    return msk_was_given_up_off(record) &&
           facts->started_at.wall_us <= msk_to_wall(record->since, record->ahead_us).wall_us;
}

bool
msk_is_restart_unreported(const MskInstanceRecord *record)
{
    return record->state == MSK_AT_REST && record->run.state == MSK_RUN_OUTDATED &&
           record->run.number != 0 && record->run.number == record->failed_run &&
           !record->is_given_up && msk_is_later(record->started_at, record->reported_at);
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
    /* The engine also stops an undecided instance after its evacuation, which decides nothing. */
    if (facts->is_interrupted) {
        return record->state == MSK_DOWN_UNDECIDED
                   ? undecided
                   : (MskShouldRun){MSK_SHOULD_RUN, "Nova has stopped it without its owner's wish"};
    }
    MskRunState end = find_last_state(record, facts);

    if (end == MSK_RUN_STOPPED && was_stopped_by_engine(record)) {
        return (MskShouldRun){MSK_SHOULD_RUN, "the engine has stopped it to restart it"};
    }
    /* Its guest has powered itself off, or it was stopped with virsh. That also holds if its host
     * has died before Nova noticed, or if it had failed before. */
    if (end == MSK_RUN_STOPPED) {
        return (MskShouldRun){MSK_SHOULD_STAY_OFF, "it was stopped on purpose"};
    }
    /* It ended while its monitor was not running, and libvirtd has been restarted since. It stays
     * undecided for as long as it is off. */
    if (end == MSK_RUN_VANISHED ||
        (record->state == MSK_DOWN_UNDECIDED && facts->shown == MSK_RUN_UNKNOWN)) {
        return undecided;
    }
    bool has_open_failure = record->state != MSK_AT_REST;

    if (has_open_failure || facts->shown == MSK_RUN_CRASHED) {
        return (MskShouldRun){MSK_SHOULD_RUN, "it has failed, and nobody has stopped it since"};
    }
    /* Nova can show it off although it should run: its host boots, nova-compute finds it off, and
     * the host dies again before the notification of the boot is sent. But a failure that the
     * engine has noted and left alone, such as the crash of an unselected instance, stays so. */
    bool has_new_failure = (end == MSK_RUN_CRASHED || end == MSK_RUN_HOST_DOWN) &&
                           record->run.number > record->failed_run;
    bool was_running = end == MSK_RUN_RUNNING && record->run.number != 0;

    if (facts->shown == MSK_RUN_RUNNING || was_running || has_new_failure) {
        return (MskShouldRun){MSK_SHOULD_RUN, "it was running"};
    }
    if (end == MSK_RUN_OUTDATED && msk_is_restart_unreported(record)) {
        return undecided;
    }
    return (MskShouldRun){MSK_SHOULD_STAY_OFF, "it was off before"};
}

/* On plain KVM hosts the engine stores a stop when it reads libvirt, and libvirt does not say who
 * has asked for it. That stop is void if the monitor has reported another run since, or if the
 * host's shutdown or the engine's own restart has caused it. A monitor that has missed the whole
 * run would also have missed a shutdown of the host, so then the stop proves nothing either. */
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
        (record->state == MSK_DOWN_STORAGE_FAILED && record->run.state == MSK_RUN_HOST_DOWN) ||
        (record->state != MSK_AT_REST && record->restart.own_stop != MSK_OWN_STOP_NONE);
    bool is_in_doubt =
        record->run.state == MSK_RUN_VANISHED || msk_is_restart_unreported(record) ||
        (record->state == MSK_DOWN_UNDECIDED && record->run.state == MSK_RUN_OUTDATED);

    return has_run_since || is_not_owners || is_in_doubt ? MSK_WISH_UNKNOWN : stored;
}

/* Empty facts say that it is off, and that nothing is known of its owner's wish. */
bool
msk_awaits_start(const MskInstanceRecord *record)
{
    return record != NULL && record->state != MSK_AT_REST &&
           msk_should_run(record, &(MskBackendFacts){0}).verdict == MSK_SHOULD_RUN;
}

/* A guest that hangs or has panicked still has its process. If that process crashes, the crash is
 * a new failure. */
bool
msk_is_failed_run_last(const MskInstanceRecord *record)
{
    return record->run.number == record->failed_run &&
           (record->run.state == MSK_RUN_RUNNING ||
            (record->run.state == MSK_RUN_CRASHED && record->need == MSK_NEED_RESTART_AFTER_CRASH));
}
