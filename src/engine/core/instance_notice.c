/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/core/instance_notice.h"

#include "engine/settings/time_limits.h"

/* An instance that fails sooner than this after each restart is in a crash loop. */
#define CRASH_LOOP_US MSK_SECONDS(60)

#define OUTAGE_AND_SHUTDOWN                                                                        \
    "its storage has failed, and its host is shutting down; it is started when both are back"

static const struct {
    MskDownState state;
    MskDownNeed need;
    MskRunState run; /* what a monitor's notice says of the run */
} notices[] = {
    [MSK_NOTICE_STOPPED] = {MSK_AT_REST, MSK_NEED_RESUME, MSK_RUN_STOPPED},
    [MSK_NOTICE_CRASHED] = {MSK_DOWN_WAITING, MSK_NEED_RESTART_AFTER_CRASH, MSK_RUN_CRASHED},
    [MSK_NOTICE_PANICKED] = {MSK_DOWN_WAITING, MSK_NEED_RESTART_AFTER_CRASH, MSK_RUN_RUNNING},
    [MSK_NOTICE_HANGS] = {MSK_DOWN_WAITING, MSK_NEED_RESTART_AFTER_HANG, MSK_RUN_RUNNING},
    [MSK_NOTICE_HOST_STOPPING] = {MSK_DOWN_HOST_STOPPING, MSK_NEED_START_AFTER_BOOT,
                                  MSK_RUN_RUNNING},
    [MSK_NOTICE_HOST_BOOTED] = {MSK_DOWN_WAITING, MSK_NEED_START_AFTER_BOOT, MSK_RUN_HOST_DOWN},
    [MSK_NOTICE_AUTOSTART_DUE] = {MSK_DOWN_WAITING, MSK_NEED_AUTOSTART, MSK_RUN_UNKNOWN},
    [MSK_NOTICE_LEFT_BEHIND] = {MSK_DOWN_WAITING, MSK_NEED_START_AFTER_BOOT, MSK_RUN_UNKNOWN},
    [MSK_NOTICE_STORAGE_FAILED] = {MSK_DOWN_STORAGE_FAILED, MSK_NEED_RESUME, MSK_RUN_RUNNING},
    [MSK_NOTICE_STORAGE_RESTORED] = {MSK_DOWN_WAITING, MSK_NEED_RESUME, MSK_RUN_UNKNOWN},
    [MSK_NOTICE_HAD_IO_ERRORS] = {MSK_DOWN_WAITING, MSK_NEED_RESTART_AFTER_ERRORS, MSK_RUN_RUNNING},
    [MSK_NOTICE_UNDECIDED] = {MSK_DOWN_UNDECIDED, MSK_NEED_START_AFTER_BOOT, MSK_RUN_UNKNOWN},
};

static bool
ends_outage(MskDownNotice kind)
{
    return kind == MSK_NOTICE_STORAGE_RESTORED || kind == MSK_NOTICE_HAD_IO_ERRORS;
}

/* ---- the state and the need -------------------------------------------------------------- */

static void
begin_failure(MskInstanceRecord *record, MskWallTime failed_at, MskRecordTime now)
{
    if (msk_age_us(record->started_at, now) > CRASH_LOOP_US) {
        record->n_restarts = 0;
    }
    record->failed_run = record->run.number;
    record->reported_at = now;
    record->failed_at = failed_at;
    record->has_left = false;
    record->is_given_up = record->is_outage_given_up = false;
    record->restart.phase = MSK_PHASE_STOP;
}

/* The state of a storage outage outranks that of a shutdown, so the reason has the latter. */
bool
msk_down_awaits_boot(const MskInstanceRecord *record)
{
    return record->state == MSK_DOWN_HOST_STOPPING ||
           (record->state == MSK_DOWN_STORAGE_FAILED &&
            g_strcmp0(record->reason, OUTAGE_AND_SHUTDOWN) == 0);
}

static void
note_during_outage(MskInstanceRecord *record, MskDownNotice kind)
{
    bool has_booted = kind == MSK_NOTICE_HOST_BOOTED || kind == MSK_NOTICE_AUTOSTART_DUE ||
                      !msk_down_was_lost_with_host(record);

    if (kind == MSK_NOTICE_HOST_STOPPING) {
        g_free(record->reason);
        record->reason = g_strdup(OUTAGE_AND_SHUTDOWN);
    } else if (has_booted && msk_down_awaits_boot(record)) {
        g_clear_pointer(&record->reason, g_free);
    }
}

/* @is_new_run: it was started since the failure in @record, which then needs nothing any more. */
static void
note_failure(MskInstanceRecord *record, MskDownNotice kind, MskWallTime failed_at, bool is_new_run,
             const char *notification_uuid, MskRecordTime now)
{
    MskDownState state = notices[kind].state;
    MskDownNeed need = notices[kind].need;

    /* The boot of its host must not start a suspect. A new failure shows that it was started. */
    if (msk_instance_is_suspect(record) && (need >= MSK_NEED_START_AFTER_BOOT || !is_new_run)) {
        record->failed_run = record->run.number;
        return;
    }
    bool is_first = record->state == MSK_AT_REST || record->state == MSK_DOWN_UNDECIDED ||
                    (is_new_run && record->state != MSK_DOWN_HOST_STOPPING);

    if (is_first || need != MSK_NEED_RESUME) {
        begin_failure(record, failed_at, now);
    }
    record->need = is_first ? need : MAX(record->need, need);

    /* Only its end ends a storage outage, and that does not end a shutdown of the host. */
    if (record->state == MSK_DOWN_STORAGE_FAILED && !ends_outage(kind)) {
        note_during_outage(record, kind);
        return;
    }
    if (msk_down_awaits_boot(record) && msk_down_was_lost_with_host(record) && ends_outage(kind)) {
        if (record->state != MSK_DOWN_HOST_STOPPING) {
            msk_instance_record_enter(record, MSK_DOWN_HOST_STOPPING, NULL, now);
        }
        return;
    }
    /* The attempt that is under way finds out at its end whether it has answered this too. */
    if (record->state == MSK_DOWN_RECOVERING && state == MSK_DOWN_WAITING &&
        notification_uuid == NULL) {
        return;
    }
    msk_attempts_begin_anew(&record->attempts);
    /* After an outage the instances get their turns one by one, to spare the storage. */
    if (notification_uuid != NULL && record->state != MSK_DOWN_STORAGE_FAILED &&
        state == MSK_DOWN_WAITING) {
        state = MSK_DOWN_RECOVERING;
        g_free(record->notification_uuid);
        record->notification_uuid = g_strdup(notification_uuid);
        record->attempts.is_claimed = true;
    }
    bool is_both = state == MSK_DOWN_STORAGE_FAILED && msk_down_awaits_boot(record);

    msk_instance_record_enter(record, state, is_both ? OUTAGE_AND_SHUTDOWN : NULL, now);
}

void
msk_note_from_engine(MskInstanceRecord *record, MskDownNotice kind, MskWallTime failed_at,
                     MskRecordTime now)
{
    /* The caller has decided that it should run, so a stop in the record is of an earlier run. */
    if (record->run.state == MSK_RUN_STOPPED) {
        record->run.state = MSK_RUN_OUTDATED;
    }
    note_failure(record, kind, failed_at, false, NULL, now);
}

/* The run stays as it is known, so the hypervisor decides if the instance was started since. */
void
msk_note_retry(MskInstanceRecord *record, const MskInstanceNotice *notice, MskRecordTime now)
{
    int64_t failed_run = notice->run != 0 ? notice->run : record->failed_run;

    if (record->run.state == MSK_RUN_UNKNOWN) {
        record->run = (MskRun){notice->run, notices[notice->kind].run, 0, notice->generated_at};
    }
    note_failure(record, notice->kind, notice->generated_at, false, notice->notification_uuid, now);
    record->failed_run = failed_run;
}

/* ---- a monitor's notice ------------------------------------------------------------------ */

/* Two monitors of one host have the same clock, and a notification keeps whole seconds. */
static bool
predates(const MskInstanceNotice *notice, const MskRun *run)
{
    return notice->generated_at.wall_us + MSK_SECONDS(1) < run->changed_at.wall_us;
}

/* The guest monitor does not know the numbers of the runs, and libvirt gives out the same IDs again
 * after a boot. Returns: 0 if the run is not known. */
static int64_t
find_run_number(const MskInstanceRecord *record, const MskInstanceNotice *notice)
{
    const MskRun *last = &record->run;
    bool is_same_domain = notice->domain_id != 0 && notice->domain_id == last->domain_id &&
                          !(last->state == MSK_RUN_RUNNING && predates(notice, last));

    return notice->run == 0 && is_same_domain ? last->number : notice->run;
}

/* A restart stops a guest that still has its process. Without numbers, only its time tells the
 * notification of that stop from one of the next run. */
static bool
is_stop_of_restart(const MskInstanceRecord *record, const MskInstanceNotice *notice)
{
    bool had_process = record->need == MSK_NEED_RESTART_AFTER_HANG ||
                       record->need == MSK_NEED_RESTART_AFTER_ERRORS;

    return had_process && record->run.state == MSK_RUN_OUTDATED &&
           msk_is_later(msk_time_add(record->started_at, MSK_SYNCED_SKEW_US), notice->happened_at);
}

static bool
is_of_earlier_run(const MskInstanceRecord *record, const MskInstanceNotice *notice, int64_t number)
{
    const MskRun *last = &record->run;

    if (number != 0) {
        return number < last->number || (number == last->number && last->state == MSK_RUN_OUTDATED);
    }
    if (notice->kind == MSK_NOTICE_STOPPED) {
        return is_stop_of_restart(record, notice);
    }
    /* The hypervisor can refute a crash, but not a hang or I/O errors. */
    return (notice->kind == MSK_NOTICE_HANGS || notice->kind == MSK_NOTICE_HAD_IO_ERRORS) &&
           (last->number != 0 ? predates(notice, last)
                              : record->state != MSK_DOWN_STORAGE_FAILED &&
                                    msk_is_later(record->started_at, notice->happened_at));
}

static void
note_run(MskInstanceRecord *record, const MskInstanceNotice *notice, int64_t number)
{
    MskRun run = {number, notices[notice->kind].run, 0, notice->generated_at};
    bool is_host_stopping = record->state == MSK_DOWN_HOST_STOPPING ||
                            (record->state == MSK_DOWN_STORAGE_FAILED &&
                             msk_down_was_lost_with_host(record) && number == record->failed_run);

    if (run.state == MSK_RUN_STOPPED && is_host_stopping) {
        run.state = MSK_RUN_HOST_DOWN;
    }
    /* The end of an outage is also reported for a process that has ended during it. */
    if (run.state == MSK_RUN_UNKNOWN ||
        (ends_outage(notice->kind) && record->state == MSK_DOWN_STORAGE_FAILED)) {
        return;
    }
    /* Without numbers, the notice that arrives later wins. */
    msk_instance_record_set_run(
        record, number != 0 && record->run.number != 0 ? msk_run_later_of(record->run, run) : run);
}

/* Only a later failure takes up an instance that was given up. */
static bool
is_of_given_up_failure(const MskInstanceRecord *record, const MskInstanceNotice *notice,
                       int64_t number)
{
    if (record->is_outage_given_up &&
        (ends_outage(notice->kind) || notice->kind == MSK_NOTICE_HANGS ||
         (notice->kind == MSK_NOTICE_STORAGE_FAILED && number != 0))) {
        return true; /* also the hang, as a guest without its disks does not answer */
    }
    if (number != 0) {
        return msk_was_given_up_off(record) || msk_is_later(record->since, notice->arrived_at);
    }
    return notice->generated_at.wall_us == record->failed_at.wall_us ||
           msk_is_later(record->since, notice->happened_at) ||
           (msk_was_given_up_off(record) && msk_is_later(record->reported_at, notice->began_at));
}

/* A monitor repeats what the API has refused, with its original time. */
static bool
is_repeated(const MskInstanceRecord *record, const MskInstanceNotice *notice)
{
    if (!notice->is_refused || record->state == MSK_AT_REST) {
        return false;
    }
    return notice->kind == MSK_NOTICE_STORAGE_FAILED
               ? record->state == MSK_DOWN_STORAGE_FAILED
               : notices[notice->kind].need > MSK_NEED_RESUME &&
                     notices[notice->kind].need <= record->need &&
                     notice->generated_at.wall_us / G_USEC_PER_SEC ==
                         record->failed_at.wall_us / G_USEC_PER_SEC;
}

void
msk_note_from_monitor(MskInstanceRecord *record, const MskInstanceNotice *notice, MskRecordTime now)
{
    MskDownNotice kind = notice->kind;
    int64_t number = find_run_number(record, notice);
    bool is_outage = record->state == MSK_DOWN_STORAGE_FAILED;

    if (is_of_earlier_run(record, notice, number)) {
        if (is_outage && ends_outage(kind)) { /* the storage works again for the later run too */
            note_failure(record, MSK_NOTICE_STORAGE_RESTORED, notice->generated_at, false, NULL,
                         now);
        }
        return;
    }
    /* A guest does not answer without its disks, nor while it is paused or shuts down. */
    bool cannot_answer = is_outage || record->state == MSK_DOWN_HOST_STOPPING ||
                         (record->state != MSK_AT_REST && record->need == MSK_NEED_RESUME);

    /* An undecided instance is off, so working storage neither resumes it nor settles the doubt. */
    if ((kind == MSK_NOTICE_HANGS && cannot_answer) ||
        (kind == MSK_NOTICE_STORAGE_RESTORED && record->state == MSK_DOWN_UNDECIDED) ||
        (number == record->failed_run && is_repeated(record, notice))) {
        return;
    }
    bool is_new_run = number != 0 ? number > record->failed_run && record->failed_run != 0
                                  : record->run.state == MSK_RUN_OUTDATED &&
                                        notices[kind].need != MSK_NEED_RESUME;

    note_run(record, notice, number);
    if (kind == MSK_NOTICE_STOPPED) {
        /* The record is kept for a day from now, but a give-up must keep its own time. */
        record->since = record->state == MSK_AT_REST && !record->is_given_up ? now : record->since;
        return;
    }
    if (record->is_given_up && is_of_given_up_failure(record, notice, number)) {
        record->is_outage_given_up = record->is_outage_given_up && !ends_outage(kind);
        return;
    }
    if (record->state == MSK_AT_REST) {
        record->restart.own_stop = MSK_OWN_STOP_NONE; /* it has run since it was given up */
    }
    note_failure(record, kind, notice->generated_at, is_new_run, notice->notification_uuid, now);
}
