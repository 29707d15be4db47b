/* SPDX-License-Identifier: Apache-2.0 */
#include "store/records/instance_record.h"

/* An instance that fails sooner than this after each restart is in a crash loop. */
#define CRASH_LOOP_US (INT64_C(60) * G_USEC_PER_SEC)

static const struct {
    MskDownState state;
    MskDownNeed need;
    bool ends_outage; /* otherwise an instance whose storage has failed stays in that state */
    bool is_death;    /* of its QEMU process */
} notices[] = {
    [MSK_NOTICE_CRASHED] = {MSK_DOWN_WAITING, MSK_NEED_RESTART_AFTER_CRASH, false, true},
    [MSK_NOTICE_PANICKED] = {MSK_DOWN_WAITING, MSK_NEED_RESTART_AFTER_CRASH, false, false},
    [MSK_NOTICE_HANGS] = {MSK_DOWN_WAITING, MSK_NEED_RESTART_AFTER_HANG, false, false},
    [MSK_NOTICE_HOST_STOPPING] = {MSK_DOWN_HOST_STOPPING, MSK_NEED_START_AFTER_BOOT, false, false},
    [MSK_NOTICE_HOST_BOOTED] = {MSK_DOWN_WAITING, MSK_NEED_START_AFTER_BOOT, false, true},
    [MSK_NOTICE_AUTOSTART_DUE] = {MSK_DOWN_WAITING, MSK_NEED_AUTOSTART, false, false},
    [MSK_NOTICE_LEFT_BEHIND] = {MSK_DOWN_WAITING, MSK_NEED_START_AFTER_BOOT, false, true},
    [MSK_NOTICE_STORAGE_FAILED] = {MSK_DOWN_STORAGE_FAILED, MSK_NEED_RESUME, false, false},
    [MSK_NOTICE_STORAGE_RESTORED] = {MSK_DOWN_WAITING, MSK_NEED_RESUME, true, false},
    [MSK_NOTICE_HAD_IO_ERRORS] = {MSK_DOWN_WAITING, MSK_NEED_RESTART_AFTER_ERRORS, true, false},
};

MskInstanceRecord *
msk_instance_record_new(const char *host_uuid, const char *uuid)
{
    MskInstanceRecord *self = g_new0(MskInstanceRecord, 1);

    self->uuid = g_strdup(uuid);
    self->host_uuid = g_strdup(host_uuid);
    self->state = MSK_AT_REST;
    return self;
}

MskInstanceRecord *
msk_instance_record_copy(const MskInstanceRecord *self)
{
    MskInstanceRecord *copy = g_memdup2(self, sizeof *self);

    copy->uuid = g_strdup(self->uuid);
    copy->host_uuid = g_strdup(self->host_uuid);
    copy->reason = g_strdup(self->reason);
    copy->notification_uuid = g_strdup(self->notification_uuid);
    return copy;
}

void
msk_instance_record_free(MskInstanceRecord *self)
{
    if (self != NULL) {
        g_free(self->uuid);
        g_free(self->host_uuid);
        g_free(self->reason);
        g_free(self->notification_uuid);
        g_free(self);
    }
}

void
msk_instance_record_enter(MskInstanceRecord *self, MskDownState state, const char *reason,
                          MskRecordTime now)
{
    g_autofree char *before = self->reason;

    self->state = state;
    self->since = now;
    self->reason = g_strdup(reason);
    if (state == MSK_AT_REST) {
        g_clear_pointer(&self->notification_uuid, g_free);
        self->attempts = (MskAttempts){0};
        /* A retry has to know that the engine, and not the owner, has left it off. */
        self->restart = (MskInstanceState){.own_stop = self->is_given_up ? self->restart.own_stop
                                                                         : MSK_OWN_STOP_NONE};
        self->ran_until_boot = false;
        self->ran_at = (MskWallTime){0};
    }
}

void
msk_instance_record_give_up(MskInstanceRecord *self, bool is_host_missing, MskRecordTime now)
{
    if (is_host_missing) {
        self->need = MAX(self->need, MSK_NEED_START_AFTER_BOOT);
        self->reported_at = now;
    } else if (self->state == MSK_AT_REST) {
        self->need = MSK_NEED_RESUME; /* no engine has noted its failure yet */
    }
    self->is_outage_given_up |= self->state == MSK_DOWN_STORAGE_FAILED;
    self->is_given_up = true;
    msk_instance_record_enter(self, MSK_AT_REST, NULL, now);
}

void
msk_instance_record_keep_off(MskInstanceRecord *self, MskRecordTime now)
{
    self->need = MSK_NEED_RESTART_AFTER_CRASH;
    self->reported_at = now;
    self->restart.own_stop = MSK_OWN_STOP_NONE;
    self->is_outage_given_up |= self->state == MSK_DOWN_STORAGE_FAILED;
    self->is_given_up = true;
    msk_instance_record_enter(self, MSK_AT_REST, NULL, now);
}

MskRecordTime
msk_instance_failed_at(const MskInstanceRecord *self)
{
    return (MskRecordTime){self->failed_at.wall_us != 0 ? self->failed_at.wall_us + self->ahead_us
                                                        : 0};
}

bool
msk_down_awaits_shutdown(const MskInstanceRecord *self)
{
    return self->need == MSK_NEED_START_AFTER_BOOT && self->died_at.wall_us == 0;
}

/* What was needed before is still needed, unless a recovery has taken care of it since. A guest
 * that hangs has been started since it crashed, and one with I/O errors since its host booted. */
static bool
keeps_need(const MskInstanceRecord *self, MskDownNeed need)
{
    if (need == MSK_NEED_RESTART_AFTER_ERRORS && !msk_down_awaits_shutdown(self)) {
        return false;
    }
    return self->state != MSK_AT_REST && self->need > need &&
           (need == MSK_NEED_RESUME ||
            (self->state != MSK_DOWN_RECOVERING && self->need >= MSK_NEED_RESTART_AFTER_ERRORS));
}

/* Its owner has started it since the boot, so the options for a crash apply. */
static bool
is_crash_after_boot(const MskInstanceRecord *self, const MskInstanceNotice *notice)
{
    return notices[notice->kind].need == MSK_NEED_RESTART_AFTER_CRASH && self->ran_until_boot &&
           msk_down_was_lost_with_host(self) && !msk_down_awaits_shutdown(self) &&
           msk_is_later(notice->happened_at, self->reported_at);
}

/* A late notice about an earlier QEMU process must not replace what is known of the present one. */
static bool
is_outdated(const MskInstanceRecord *self, const MskInstanceNotice *notice)
{
    MskDownNeed need = notices[notice->kind].need;
    bool is_older = !notice->is_undated &&
                    self->failed_at.wall_us > notice->generated_at.wall_us + G_USEC_PER_SEC;
    /* I/O errors after this failure show that the instance was started again in between. A boot
     * has ended the process that had errors before it. */
    bool is_replaced =
        is_older && (self->need == MSK_NEED_RESTART_AFTER_ERRORS ||
                     (need == MSK_NEED_RESTART_AFTER_ERRORS && self->ran_until_boot));

    return (self->state == MSK_DOWN_WAITING || self->state == MSK_DOWN_RECOVERING) &&
           !self->is_superseded && need < MSK_NEED_START_AFTER_BOOT && self->need > need &&
           (is_replaced || msk_is_later(self->started_at, notice->happened_at));
}

static void
note_failure(MskInstanceRecord *self, const MskInstanceNotice *notice, MskRecordTime now)
{
    bool is_of_host = notices[notice->kind].need >= MSK_NEED_START_AFTER_BOOT;
    /* Whatever the clocks say, the engine starts nothing during an outage. */
    bool was_started_since = self->state != MSK_DOWN_STORAGE_FAILED &&
                             msk_is_later(self->started_at, notice->happened_at);
    bool is_stop_undated =
        !notice->is_retry &&
        self->stopped_at.wall_us > notice->received_at.wall_us + G_TIME_SPAN_MINUTE;
    bool is_stop_by_host =
        is_of_host && (!notice->is_retry || notice->kind == MSK_NOTICE_HOST_STOPPING);
    bool is_known_to_be_superseded =
        notice->is_retry && self->is_superseded &&
        notice->generated_at.wall_us <= self->failed_at.wall_us + G_USEC_PER_SEC;

    /* Python monitors post each event by itself, so a stop can overtake the failure before it. */
    if (is_stop_by_host || notice->is_undated ||
        notice->generated_at.wall_us >= self->stopped_at.wall_us || is_stop_undated) {
        self->stopped_at = (MskWallTime){0};
    }
    if (self->state == MSK_AT_REST && !notice->is_retry) {
        self->restart.own_stop = MSK_OWN_STOP_NONE; /* it has run since it was given up */
    }
    if (msk_age_us(self->started_at, now) > CRASH_LOOP_US) {
        self->n_restarts = 0;
    }
    self->reported_at = now;
    self->failed_at = notice->generated_at;
    self->clocks_agree = notice->clocks_agree;
    self->is_superseded = !is_of_host && (was_started_since || is_known_to_be_superseded ||
                                          self->stopped_at.wall_us != 0);
    self->has_left = false;
    self->is_given_up = self->is_outage_given_up = false;
    self->restart.phase = MSK_PHASE_STOP;
}

void
msk_instance_record_note(MskInstanceRecord *self, const MskInstanceNotice *notice,
                         MskRecordTime now)
{
    MskDownState state = notices[notice->kind].state;
    MskDownNeed need = notices[notice->kind].need;
    bool is_outage = self->state == MSK_DOWN_STORAGE_FAILED;
    bool is_stopping = self->state == MSK_DOWN_HOST_STOPPING;

    if (notice->kind == MSK_NOTICE_STOPPED) {
        bool is_second = self->stopped_at.wall_us != 0 &&
                         notice->generated_at.wall_us > self->stopped_at.wall_us + G_USEC_PER_SEC;
        bool follows_own_start = msk_is_later(self->started_at, self->reported_at) &&
                                 msk_is_later(notice->happened_at, self->started_at);

        /* Only the first stop of an instance that was given up can be the engine's. */
        if (self->state == MSK_AT_REST && (is_second || follows_own_start)) {
            self->restart.own_stop = MSK_OWN_STOP_NONE;
        }
        self->stopped_at = notice->generated_at;
        self->is_superseded = true;
        /* The record is kept for a day from now, but a give-up must keep its own time. */
        self->since = self->state == MSK_AT_REST && !self->is_given_up ? now : self->since;
        return;
    }
    bool awaits_resume = self->state != MSK_AT_REST && self->need == MSK_NEED_RESUME;

    /* A guest does not answer without its disks, nor while it is paused or shuts down. */
    if (notice->kind == MSK_NOTICE_NONE ||
        (notice->kind == MSK_NOTICE_HANGS && (is_outage || awaits_resume || is_stopping))) {
        return;
    }
    /* By its monitor's own clock it has run since; the times may be whole seconds. */
    if (is_stopping && need == MSK_NEED_RESTART_AFTER_CRASH &&
        self->failed_at.wall_us > notice->generated_at.wall_us + G_USEC_PER_SEC) {
        return;
    }
    bool has_crashed_anew = is_crash_after_boot(self, notice);
    /* Only a QEMU process gets I/O errors, so one was started after whatever ended before them. */
    int64_t ran_us = notice->kind == MSK_NOTICE_STORAGE_FAILED && !notice->is_undated
                         ? notice->generated_at.wall_us - G_USEC_PER_SEC
                         : 0;
    bool runs_again =
        self->need == MSK_NEED_RESTART_AFTER_CRASH && ran_us > self->failed_at.wall_us;

    self->ran_at.wall_us = MAX(self->ran_at.wall_us, notice->ran_at.wall_us);
    if (notices[notice->kind].is_death) {
        self->died_at = notice->received_at;
    } else if (notice->kind == MSK_NOTICE_HOST_STOPPING || runs_again) {
        self->died_at = (MskWallTime){0};
    }
    if (ran_us > self->stopped_at.wall_us) {
        self->stopped_at = (MskWallTime){0};
    }
    if (notice->kind == MSK_NOTICE_HOST_BOOTED && notice->is_from_monitor) {
        self->ran_until_boot = true;
    }
    if (is_outdated(self, notice)) {
        need = self->need;
    } else if (need != MSK_NEED_RESUME || self->state == MSK_AT_REST) {
        bool has_ended_with_errors = notice->kind == MSK_NOTICE_CRASHED &&
                                     self->need == MSK_NEED_RESTART_AFTER_ERRORS &&
                                     keeps_need(self, need);

        note_failure(self, notice, now);
        self->is_superseded = self->is_superseded || has_ended_with_errors;
    }
    self->need = keeps_need(self, need) && !has_crashed_anew ? self->need : need;
    if (is_outage && !notices[notice->kind].ends_outage) {
        return;
    }
    if (notices[notice->kind].ends_outage && msk_down_awaits_shutdown(self)) {
        state = MSK_DOWN_HOST_STOPPING;
    }
    /* The attempt that is under way finds out at its end whether it has answered this too. */
    if (self->state == MSK_DOWN_RECOVERING && state == MSK_DOWN_WAITING &&
        notice->notification_uuid == NULL) {
        return;
    }
    msk_attempts_begin_anew(&self->attempts);
    if (notice->notification_uuid != NULL && !is_outage && state == MSK_DOWN_WAITING) {
        state = MSK_DOWN_RECOVERING;
        g_free(self->notification_uuid);
        self->notification_uuid = g_strdup(notice->notification_uuid);
        self->attempts.is_claimed = true;
    }
    msk_instance_record_enter(self, state, NULL, now);
}

const char *
msk_down_state_name(MskDownState state)
{
    static const char *const names[] = {
        [MSK_DOWN_HOST_STOPPING] = "host_stopping",
        [MSK_DOWN_STORAGE_FAILED] = "storage_failed",
        [MSK_DOWN_WAITING] = "waiting",
        [MSK_DOWN_RECOVERING] = "recovering",
        [MSK_AT_REST] = "at_rest",
    };

    return names[state];
}

const char *
msk_down_shown_name(const MskInstanceRecord *self)
{
    return self->state == MSK_AT_REST ? "crashed" : msk_down_state_name(self->state);
}

const char *
msk_down_describe(const MskInstanceRecord *self)
{
    static const char *const texts[] = {
        [MSK_DOWN_HOST_STOPPING] = "its host is shutting down; it is started when the host is back",
        [MSK_DOWN_STORAGE_FAILED] = ("its storage has failed; it is resumed or restarted when the "
                                     "storage works again"),
        [MSK_DOWN_WAITING] = "it waits for its turn",
        [MSK_DOWN_RECOVERING] = "it is being recovered",
        [MSK_AT_REST] = "it needs no recovery",
    };

    return self->reason != NULL ? self->reason : texts[self->state];
}

static const struct {
    const char *name;
    const char *text;
} failures[MSK_N_FAILURES] = {
    [MSK_FAILURE_CRASH] = {"crash", "it has crashed"},
    [MSK_FAILURE_HANG] = {"hang", "its guest hangs"},
    [MSK_FAILURE_STORAGE] = {"storage", "its storage has failed"},
    [MSK_FAILURE_REBOOT] = {"reboot", "its host has shut down or rebooted"},
    [MSK_FAILURE_HOST] = {"host", "its host has failed"},
};

const char *
msk_failure_name(MskFailure failure)
{
    return failures[failure].name;
}

const char *
msk_failure_text(MskFailure failure)
{
    return failures[failure].text;
}

MskFailure
msk_failure_of(const MskInstanceRecord *self, bool is_host_failed)
{
    if (self->need >= MSK_NEED_START_AFTER_BOOT) {
        return is_host_failed ? MSK_FAILURE_HOST : MSK_FAILURE_REBOOT;
    }
    return self->need == MSK_NEED_RESTART_AFTER_CRASH  ? MSK_FAILURE_CRASH
           : self->need == MSK_NEED_RESTART_AFTER_HANG ? MSK_FAILURE_HANG
                                                       : MSK_FAILURE_STORAGE;
}

const MskInstanceRecord *
msk_down_find(const GPtrArray *rows, const char *uuid)
{
    for (unsigned i = 0; i < rows->len; i++) {
        const MskInstanceRecord *row = g_ptr_array_index(rows, i);

        if (g_ascii_strcasecmp(row->uuid, uuid) == 0) {
            return row;
        }
    }
    return NULL;
}

bool
msk_down_was_lost_with_host(const MskInstanceRecord *self)
{
    return self != NULL && self->state != MSK_AT_REST && self->need >= MSK_NEED_START_AFTER_BOOT;
}

bool
msk_down_has_crashed(const MskInstanceRecord *self)
{
    return self->need == MSK_NEED_RESTART_AFTER_CRASH ||
           (msk_down_was_lost_with_host(self) && self->ran_at.wall_us != 0 &&
            !self->ran_until_boot);
}

bool
msk_down_awaits_start(const MskInstanceRecord *self)
{
    return self != NULL && self->state != MSK_AT_REST &&
           (self->stopped_at.wall_us == 0 || msk_down_was_lost_with_host(self) ||
            self->restart.own_stop != MSK_OWN_STOP_NONE);
}

const MskInstanceRecord *
msk_down_find_elsewhere(const GPtrArray *rows, const char *uuid, const char *host_uuid)
{
    for (unsigned i = 0; i < rows->len; i++) {
        const MskInstanceRecord *row = g_ptr_array_index(rows, i);
        /* Neither the engine nor a shutdown of its host caused this stop, so its owner did. */
        bool has_stopped_anew = row->stopped_at.wall_us > row->failed_at.wall_us &&
                                row->restart.own_stop == MSK_OWN_STOP_NONE &&
                                !msk_down_awaits_shutdown(row);

        if (g_ascii_strcasecmp(row->uuid, uuid) == 0 && !g_str_equal(row->host_uuid, host_uuid) &&
            msk_down_awaits_start(row) && !has_stopped_anew) {
            return row;
        }
    }
    return NULL;
}

bool
msk_was_given_up_off(const MskInstanceRecord *self)
{
    return self != NULL && self->is_given_up &&
           (self->need == MSK_NEED_RESTART_AFTER_CRASH || self->need >= MSK_NEED_START_AFTER_BOOT);
}

bool
msk_is_given_up_since(const MskInstanceRecord *self, MskRecordTime since)
{
    return self != NULL && self->is_given_up && msk_is_later(self->since, since);
}
