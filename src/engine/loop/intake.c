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
    /* A report that is repeated after the fencing can name a host that the fencing has hit. */
    if (!msk_host_is_alive(record) && record->power.lost_with == NULL &&
        !msk_is_later(record->power.switch_began_at, record->evidence.missing_since)) {
        record->power.lost_with = g_strdup(self->triage.lost_with);
    }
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

static void
note_instance(const Report *self)
{
    const MskNotification *notification = self->notification;
    const MskTriage *triage = &self->triage;
    MskRecordChange *change = self->change;
    MskInstanceRecord *record = change->instance;
    bool is_stale = self->is_impossible && self->is_late;
    bool asks = self->claim != NULL && triage->kind == MSK_TRIAGE_RECOVER_INSTANCE;
    const MskInstanceNotice notice = {
        .kind = triage->notice,
        .run = triage->run.number,
        .domain_id = triage->run.domain_id,
        .generated_at = {self->is_impossible && !is_stale ? notification->meta.created_at_us
                                                          : notification->generated_time_us},
        .arrived_at = msk_time_add(self->arrived_at, -ROUNDING_US),
        .happened_at = self->generated_at,
        .began_at = msk_time_add(self->generated_at, -triage->unwatched_us),
        .is_refused = notification->uuid == NULL,
        .notification_uuid = asks ? notification->uuid : NULL,
    };
    bool may_wait_for_disks =
        msk_guest_may_wait_for_disks(change->host, record->uuid, change->now) &&
        !msk_is_later(change->host->storage.lost_at, self->arrived_at);

    /* Nothing can check later whether a guest still hangs; its monitor repeats what was refused. */
    if (notice.kind == MSK_NOTICE_NONE ||
        (notice.kind == MSK_NOTICE_HANGS && (!asks || is_stale || may_wait_for_disks))) {
        return;
    }
    /* An operator has retried it, or an earlier release had begun with it. */
    if (asks && self->is_old) {
        msk_note_retry(record, &notice, change->now);
        if (record->restart.own_stop == MSK_OWN_STOP_NONE) {
            record->restart = self->claim->legacy;
        }
        return;
    }
    msk_note_from_monitor(record, &notice, change->now);
    if (notice.kind == MSK_NOTICE_HOST_STOPPING) {
        change->back_by.wall_us =
            change->wall.wall_us +
            msk_records_settings(self->intake->context, change->host).absence_wait_us;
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
    *self = (MskEngineIntake){.store = {.changer = note, .data = self}, .context = context};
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
