/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/loop/intake.h"

#include "base/datetime.h"
#include "engine/core/host_backend.h"
#include "engine/core/records.h"
#include "engine/host/liveness.h"
#include "engine/host/next_step.h"
#include "engine/settings/time_limits.h"

/* Upstream's columns keep whole seconds. */
#define ROUNDING_US MSK_SECONDS(1)

typedef struct {
    MskRecordChange *change;
    const MskEngineIntake *intake;
    const MskNotification *notification;
    const MskClaim
        *claim; /* (nullable) NULL if it asks for nothing: it was refused or is ignored */
    MskTriage triage;

    MskRecordTime arrived_at;
    MskRecordTime generated_at; /* by the monitor's clock, and no later than its arrival */
    bool is_old;                /* it has been claimed before */
    bool is_cancelled;          /* by an operator, before it was claimed */
    bool is_late;
    bool is_certainly_late; /* by more than the rounding of its times to seconds explains */
    bool is_age_unknown;    /* the clock was set back since it arrived */
    bool is_impossible;     /* its time: in the future, or before any spool would hold it */
} Report;

static void
read_times(Report *self)
{
    const MskRecordChange *change = self->change;
    int64_t created_us = self->notification->meta.created_at_us;
    int64_t lateness_us = created_us - self->notification->generated_time_us;
    int64_t waited_us = change->wall.wall_us - created_us;

    self->is_age_unknown = waited_us < -MSK_CLOCK_SKEW_US;
    /* If the clock was set back since, nothing says how old it is, so it must not pass for new. */
    waited_us = self->is_age_unknown ? -waited_us : MAX(waited_us, 0);
    self->arrived_at = msk_time_add(change->now, -MAX(waited_us - ROUNDING_US, 0));
    self->generated_at = msk_time_add(change->now, -waited_us - MAX(lateness_us, 0));
    self->generated_at.us = MAX(self->generated_at.us, 1);
    /* One that is noted again, or after an upgrade, has lost its place in the order. */
    self->is_late = lateness_us > MSK_SYNCED_SKEW_US || self->is_old;
    self->is_certainly_late = lateness_us > MSK_SYNCED_SKEW_US + ROUNDING_US;
    self->is_impossible = lateness_us < -MSK_CLOCK_SKEW_US ||
                          lateness_us > self->intake->context->settings->expiry_age_us;
}

/* ---- the host ---------------------------------------------------------------------------- */

/* Returns: the time of a notification that is not late, which comes after @before in any case. */
static MskRecordTime
arrival_after(const Report *self, MskRecordTime before)
{
    return msk_later_of(self->arrived_at, msk_time_add(before, 1));
}

/* Two clocks cannot say whether a host has rejoined its cluster shortly before or after it was
 * found off. Returns: the time that errs on the safe side. */
static MskRecordTime
place_late_return(const Report *self, MskRecordTime at)
{
    const MskHostRecord *record = self->change->host;
    MskRecordTime off_at = msk_later_of(record->evidence.proof_at, record->evacuating_at);

    /* Nothing waits for a host that is down, so its own signs of life decide. */
    if (record->state == MSK_HOST_DOWN) {
        return msk_age_us(record->evacuating_at, at) < MSK_CLOCK_SKEW_US
                   ? msk_time_add(record->evidence.reported_at, 1)
                   : at;
    }
    /* A new proof costs only time, but a host that runs must not be evacuated. */
    bool may_be_later = !self->is_old && msk_is_later(self->arrived_at, off_at) &&
                        msk_age_us(at, off_at) < MSK_CLOCK_SKEW_US;

    return may_be_later ? msk_later_of(at, msk_time_add(off_at, 1)) : at;
}

static void
add_sign(const Report *self)
{
    MskHostRecord *record = self->change->host;
    MskSign source = self->triage.sign;

    /* A monitor's last notification can be on its way while its host dies. But a boot must not be
     * missed because the host's clock is a little behind. */
    bool is_recent_boot = source == MSK_SIGN_BOOT && !self->is_old &&
                          msk_age_us(self->generated_at, self->arrived_at) <= MSK_IN_FLIGHT_US;
    bool is_dated = !self->is_impossible && !self->is_age_unknown &&
                    ((self->is_late && !is_recent_boot) || source == MSK_SIGN_MONITOR);
    MskRecordTime at =
        is_dated ? self->generated_at : arrival_after(self, record->evidence.reported_at);

    /* Within one second the order of arrival decides, and if the clock was set back in between. It
     * also does if the failure, from the same clock, may just have counted as prompt. */
    if (source == MSK_SIGN_CLUSTER && !self->is_old &&
        (!self->is_certainly_late || msk_age_us(at, record->evidence.reported_at) < ROUNDING_US ||
         msk_age_us(self->arrived_at, record->evidence.reported_at) > MSK_SYNCED_SKEW_US)) {
        at = msk_later_of(at, msk_time_add(record->evidence.reported_at, 1));
    }
    /* The engine has fenced a living host, and its cluster may not have noticed that yet. */
    bool is_death_unreported =
        record->state == MSK_HOST_DOWN &&
        !msk_is_later(record->evidence.reported_at, record->evidence.alive_at);

    if (source == MSK_SIGN_CLUSTER && (is_dated || is_death_unreported) &&
        msk_is_later(at, record->evidence.reported_at)) {
        at = place_late_return(self, at);
    }
    /* However old it is, the host itself has just delivered it. */
    if (source != MSK_SIGN_CLUSTER && !self->is_old) {
        at = msk_later_of(at, msk_time_add(self->arrived_at, -MSK_IN_FLIGHT_US));
    }
    msk_liveness_add_sign(record, source, at);
}

static void
add_failure(const Report *self, MskAbsence kind)
{
    const MskRecordChange *change = self->change;
    MskHostRecord *record = change->host;
    MskRecordTime at =
        self->is_late ? self->generated_at : arrival_after(self, record->evidence.alive_at);
    MskProof proof = self->triage.proof;

    proof.when_us = MIN(change->now.us - (change->wall.wall_us - proof.when_us), at.us);
    msk_liveness_add_report(record, kind, at, &proof, self->claim != NULL);
}

/* A notification that asks for a recovery becomes the receipt of its next attempt. But a host keeps
 * the receipt that has still to end its open moves. */
static void
take_as_receipt(const Report *self)
{
    MskHostRecord *record = self->change->host;

    if (!record->attempts.is_claimed && !record->has_open_moves) {
        g_free(record->notification_uuid);
        record->notification_uuid = g_strdup(self->notification->uuid);
        record->attempts = (MskAttempts){.is_claimed = true};
    }
}

static void
note_host(const Report *self)
{
    const MskRecoveryContext *context = self->intake->context;
    MskHostRecord *record = self->change->host;
    MskTriageKind kind = self->triage.kind;
    /* Otherwise the command has found the failure in the record, and later ones may have too. */
    bool cancels = self->is_cancelled && !msk_host_state_is_failed(record->state);

    /* A Python engine sets on_maintenance when it begins, and leaves its failure in error. */
    if (!record->is_stored && record->wish.maintenance && self->claim != NULL &&
        self->claim->attempt > 1 && self->claim->epoch == 1 &&
        (kind == MSK_TRIAGE_RECOVER_HOST || kind == MSK_TRIAGE_RECOVER_PROCESS)) {
        record->wish.maintenance = false;
        record->state = kind == MSK_TRIAGE_RECOVER_HOST ? MSK_HOST_RETURNING : MSK_HOST_DEGRADED;
    }
    if (self->triage.host_report == MSK_REPORT_ALIVE) {
        add_sign(self);
    } else if (self->triage.host_report != MSK_REPORT_NONE) {
        add_failure(self, self->triage.host_report == MSK_REPORT_FAILED ? MSK_ABSENCE_FAILED
                                                                        : MSK_ABSENCE_UNCONFIRMED);
    }
    if (kind == MSK_TRIAGE_RECOVER_PROCESS) {
        record->evidence.service_failed_at = self->change->now;
    }
    (void) msk_vouch_for_own_host(context, record, self->change->now); /* mostly it is another */
    bool has_work = kind == MSK_TRIAGE_RECOVER_HOST
                        ? !msk_host_is_alive(record) && record->state != MSK_HOST_DOWN
                        : kind == MSK_TRIAGE_RECOVER_PROCESS && msk_host_is_alive(record) &&
                              record->state != MSK_HOST_RETURNING;

    if (self->claim != NULL && has_work) {
        take_as_receipt(self);
    }
    MskHostSettings settings = msk_records_settings(context, record);

    (void) msk_host_advance(self->change, &settings, false); /* the caller takes further steps */
    if (self->claim != NULL && has_work && record->notification_uuid == NULL) {
        take_as_receipt(self); /* the host was degraded, and has dropped that receipt */
    }
    if (cancels && has_work && record->notification_uuid == NULL) {
        record->notification_uuid = g_strdup(self->notification->uuid);
        record->attempts = (MskAttempts){.n_failed = 1};
    }
    if (cancels && has_work) {
        msk_host_record_cancel(record);
    }
}

/* ---- the instance ------------------------------------------------------------------------ */

/* An engine can die before it has stored that its start has worked. A later stop shows that, and is
 * not the engine's own. On plain KVM hosts its own stop destroys the domain. */
static bool
follows_restart(const Report *self, const MskInstanceNotice *notice)
{
    const MskInstanceRecord *record = self->change->instance;

    if (notice->kind != MSK_NOTICE_STOPPED || record->restart.phase != MSK_PHASE_START ||
        record->restart.own_stop != MSK_OWN_STOP_REQUESTED) {
        return false;
    }
    return (self->triage.is_guest_shutdown &&
            self->intake->context->host_backend->has_placements) ||
           (notice->clocks_agree &&
            msk_age_us(record->started_at, self->generated_at) > MSK_SYNCED_SKEW_US);
}

/* For plain KVM hosts, where libvirt may forget an end before the inventory has read it. */
static MskGuestWish
owners_wish(const Report *self, const MskInstanceNotice *notice)
{
    const MskInstanceRecord *record = self->change->instance;
    int64_t at_us = notice->generated_at.wall_us;
    MskHostState state = self->change->host->state;

    /* What ends on a host that was found off is no longer the instance that its owner uses. */
    if (self->is_old || state == MSK_HOST_EVACUATING || state == MSK_HOST_DOWN) {
        return MSK_GUEST_WISH_UNKNOWN;
    }
    bool ran_until_boot = notice->kind == MSK_NOTICE_HOST_BOOTED && self->triage.unwatched_us != 0;
    int64_t ran_us = ran_until_boot ? at_us - self->triage.unwatched_us : at_us;

    if ((notice->kind == MSK_NOTICE_CRASHED || ran_until_boot) && !notice->is_undated &&
        record->stopped_at.wall_us != 0 && ran_us > record->stopped_at.wall_us) {
        return MSK_GUEST_WANTED_RUNNING; /* it was started in between */
    }
    if (notice->kind != MSK_NOTICE_STOPPED ||
        msk_age_us(record->started_at, self->generated_at) <= MSK_SYNCED_SKEW_US) {
        return MSK_GUEST_WISH_UNKNOWN;
    }
    /* A stop from a spool may be older than what the inventory has seen. */
    bool is_prompt =
        notice->received_at.wall_us - self->notification->generated_time_us <= MSK_IN_FLIGHT_US;

    if (record->state == MSK_AT_REST) {
        return is_prompt ? MSK_GUEST_WANTED_STOPPED : MSK_GUEST_WISH_UNKNOWN;
    }
    /* A boot that the inventory has found is dated by an engine's clock, not by the monitor's. */
    bool is_after_failure = msk_down_was_lost_with_host(record)
                                ? msk_is_later(self->generated_at, record->reported_at)
                                : at_us > record->failed_at.wall_us;
    /* Neither by the engine, nor by a hook, nor by its host's shutdown. */
    bool is_by_hand =
        is_after_failure && record->restart.own_stop == MSK_OWN_STOP_NONE &&
        (record->need == MSK_NEED_RESTART_AFTER_CRASH ||
         (is_prompt && record->state == MSK_DOWN_WAITING && !msk_down_awaits_shutdown(record)));

    return is_by_hand ? MSK_GUEST_WANTED_STOPPED : MSK_GUEST_WISH_UNKNOWN;
}

static bool
ends_given_up_outage(const MskInstanceRecord *record, const MskInstanceNotice *notice)
{
    return record->is_outage_given_up && (notice->kind == MSK_NOTICE_STORAGE_RESTORED ||
                                          notice->kind == MSK_NOTICE_HAD_IO_ERRORS);
}

/* Only a later failure takes up an instance that was given up. The end of its storage outage is
 * none, and neither is the end of a QEMU process that was known to be gone. */
static bool
is_of_given_up_failure(const Report *self, const MskInstanceNotice *notice, bool is_same_second)
{
    const MskInstanceRecord *record = self->change->instance;
    MskRecordTime began_at = msk_time_add(notice->happened_at, -self->triage.unwatched_us);

    if (notice->kind == MSK_NOTICE_STOPPED) {
        return false;
    }
    bool was_dead = record->need == MSK_NEED_RESTART_AFTER_CRASH && record->died_at.wall_us != 0 &&
                    msk_is_later(self->arrived_at, record->since);
    bool has_ended = record->stopped_at.wall_us != 0 || was_dead ||
                     record->died_at.wall_us > msk_to_wall(record->since, record->ahead_us).wall_us;

    /* By its monitor's own clock it has run since it ended, whatever other clocks say. */
    if (notice->kind == MSK_NOTICE_STORAGE_FAILED && has_ended && !notice->is_undated &&
        notice->generated_at.wall_us > MAX(record->stopped_at.wall_us, record->failed_at.wall_us)) {
        return false;
    }
    /* The same guest waits for its disks, unless its monitor has lost the end of that outage. */
    if (notice->kind == MSK_NOTICE_HANGS && record->is_outage_given_up && !record->is_superseded &&
        msk_age_us(record->since, self->change->now) <
            self->intake->context->settings->expiry_age_us) {
        return true;
    }
    /* On plain KVM hosts the inventory ends the give-up when it sees the instance run. A crash or a
     * boot can complete an `instance stop` before it is reported, by a clock that is ahead. */
    if (self->intake->context->host_backend->has_placements && msk_was_given_up_off(record)) {
        bool is_same_crash = notice->kind == MSK_NOTICE_CRASHED &&
                             record->stopped_at.wall_us == 0 &&
                             msk_age_us(record->since, notice->happened_at) < MSK_IN_FLIGHT_US;

        if (is_same_crash ||
            (notice->kind == MSK_NOTICE_HOST_BOOTED && !record->is_outage_given_up)) {
            return true;
        }
    }
    return ends_given_up_outage(record, notice) || is_same_second ||
           msk_is_later(record->since, notice->happened_at) ||
           (msk_was_given_up_off(record) && msk_is_later(record->reported_at, began_at));
}

/* A monitor that has not watched the end of a process says when that process began. */
static MskWallTime
find_last_run(const Report *self)
{
    MskDownNotice kind = self->triage.notice;
    bool is_known = kind == MSK_NOTICE_CRASHED || kind == MSK_NOTICE_PANICKED ||
                    (kind == MSK_NOTICE_HOST_BOOTED && self->triage.unwatched_us != 0);

    return (MskWallTime){is_known && !self->is_impossible
                             ? self->notification->generated_time_us - self->triage.unwatched_us
                             : 0};
}

static void
note_instance(const Report *self)
{
    const MskNotification *notification = self->notification;
    MskInstanceRecord *record = self->change->instance;
    int64_t created_us = notification->meta.created_at_us;
    bool is_stale = self->is_impossible && self->is_late;
    bool asks = self->claim != NULL && self->triage.kind == MSK_TRIAGE_RECOVER_INSTANCE;
    /* Either clock may be the wrong one, and a stop that is dated too early would not count. */
    int64_t dated_us = self->triage.notice == MSK_NOTICE_STOPPED
                           ? MAX(created_us, notification->generated_time_us)
                           : created_us;
    const MskInstanceNotice notice = {
        .kind = self->triage.notice,
        .happened_at = self->generated_at,
        .generated_at = {self->is_impossible && !is_stale ? dated_us
                                                          : notification->generated_time_us},
        .ran_at = find_last_run(self),
        .received_at = {created_us},
        .is_undated = self->is_impossible && !is_stale,
        .is_retry = self->is_old,
        .is_from_monitor = self->triage.sign == MSK_SIGN_BOOT,
        .clocks_agree = ABS(created_us - notification->generated_time_us) <= MSK_SYNCED_SKEW_US &&
                        ABS(self->intake->engine_time.wall_us - self->change->wall.wall_us) <=
                            MSK_SYNCED_SKEW_US,
        .notification_uuid = asks ? notification->uuid : NULL,
    };

    const MskHostRecord *host = self->change->host;
    bool may_wait_for_disks = msk_guest_may_wait_for_disks(host, record->uuid, self->change->now) &&
                              !msk_is_later(host->storage.lost_at, self->arrived_at);

    /* Nothing can check later whether a guest still hangs; its monitor repeats what was refused. */
    if (notice.kind == MSK_NOTICE_HANGS && (!asks || is_stale || may_wait_for_disks)) {
        return;
    }
    /* A monitor repeats what was refused with its original time, of which the accepted copy keeps
     * whole seconds. */
    bool is_same_second =
        record->failed_at.wall_us / G_USEC_PER_SEC == notice.generated_at.wall_us / G_USEC_PER_SEC;
    bool is_failure =
        notice.kind != MSK_NOTICE_STOPPED && notice.kind != MSK_NOTICE_STORAGE_RESTORED;

    /* A shutdown is announced only while it lasts, and the boot ends it, whatever the host's clock
     * has done. */
    bool is_ordered =
        notice.kind == MSK_NOTICE_HOST_STOPPING ||
        (notice.kind == MSK_NOTICE_HOST_BOOTED && record->state == MSK_DOWN_HOST_STOPPING);
    bool is_repeated = is_ordered ? is_same_second && record->need >= MSK_NEED_START_AFTER_BOOT
                                  : record->failed_at.wall_us >= notice.generated_at.wall_us;

    /* An outage lasts beyond later failures, and is repeated only while it does. */
    bool is_new_outage =
        notice.kind == MSK_NOTICE_STORAGE_FAILED && record->state != MSK_DOWN_STORAGE_FAILED;

    if (is_failure && notification->uuid == NULL && record->state != MSK_AT_REST && is_repeated &&
        !is_new_outage) {
        return;
    }
    /* An old notification is an operator's retry. */
    if (record->is_given_up && !self->is_old &&
        is_of_given_up_failure(self, &notice, is_same_second)) {
        if (ends_given_up_outage(record, &notice)) { /* the next errors are a new failure */
            record->is_outage_given_up = false;
            record->failed_at = notice.generated_at;
        } else if (notice.kind == MSK_NOTICE_CRASHED) { /* its repetitions are known by this time */
            record->failed_at = notice.generated_at;
            record->died_at = notice.received_at;
        }
        return;
    }
    if (follows_restart(self, &notice)) {
        record->restart.own_stop = MSK_OWN_STOP_NONE;
    }
    self->change->owners_wish = owners_wish(self, &notice);
    bool has_run = notice.kind == MSK_NOTICE_STOPPED || notice.kind == MSK_NOTICE_CRASHED ||
                   (notice.kind == MSK_NOTICE_HOST_BOOTED && self->triage.unwatched_us != 0);

    if (has_run && !self->intake->context->host_backend->has_services) {
        self->change->ran_at =
            msk_time_add(self->generated_at, -MAX(self->triage.unwatched_us, MSK_SYNCED_SKEW_US));
    }
    msk_instance_record_note(record, &notice, self->change->now);
    if (asks && self->is_old && record->restart.own_stop == MSK_OWN_STOP_NONE) {
        record->restart = self->claim->legacy;
    }
}

/* ---- a notification ---------------------------------------------------------------------- */

static bool
note(MskRecordChange *change, void *data)
{
    MskEvidence *evidence = data;
    const MskEngineIntake *intake = evidence->data;
    const MskNotification *notification = evidence->notification;
    const MskSegment *segment = change->host->host->segment;
    g_auto(MskTriage) triage =
        msk_notification_triage(notification, true, intake->context->host_backend->has_services);
    Report report = {.change = change,
                     .intake = intake,
                     .notification = notification,
                     .claim = segment == NULL || segment->enabled ? evidence->claim : NULL,
                     .triage = triage,
                     .is_cancelled = evidence->claim == NULL && notification->uuid != NULL,
                     .is_old = evidence->claim != NULL &&
                               evidence->claim->attempt + evidence->claim->epoch > 2};
    const char *receipt = change->instance != NULL ? change->instance->notification_uuid
                                                   : change->host->notification_uuid;

    /* `db sync` has made the record from what an earlier release knew of this notification. */
    if (evidence->claim != NULL && g_strcmp0(receipt, notification->uuid) == 0 &&
        (change->instance != NULL || !msk_host_record_is_at_rest(change->host))) {
        return false;
    }
    read_times(&report);
    if (report.is_impossible) {
        g_autofree char *time = msk_datetime_format_rest(notification->generated_time_us);

        msk_record_change_add_event(
            change, MSK_EVENT_IMPOSSIBLE_TIME,
            MSK_DETAILS("notification",
                        notification->uuid != NULL ? notification->uuid : "(refused)", "time",
                        time));
    }
    note_host(&report);
    if (change->instance != NULL) {
        note_instance(&report);
    }
    if (report.claim != NULL && msk_triage_asks_for_recovery(&triage)) {
        evidence->subject = msk_triage_subject(&triage, change->host->host->uuid);
    }
    return true;
}

void
msk_engine_intake_init(MskEngineIntake *self, const MskRecoveryContext *context)
{
    *self = (MskEngineIntake){.store = {.changer = note, .data = self},
                              .context = context,
                              .engine_time = {g_get_real_time()}};
}

void
msk_engine_intake_announce(const MskEngineIntake *self)
{
    for (unsigned i = 0; self->store.changes != NULL && i < self->store.changes->len; i++) {
        msk_records_announce(self->context,
                             &g_array_index(self->store.changes, MskRecordChanged, i));
    }
}

void
msk_engine_intake_clear(MskEngineIntake *self)
{
    msk_intake_clear(&self->store);
}
