/* SPDX-License-Identifier: Apache-2.0 */
#include "store/records/hosts/host_record.h"

#include <string.h>

const char *
msk_host_state_name(MskHostState state)
{
    static const char *const names[MSK_N_HOST_STATES] = {
        [MSK_HOST_IN_SERVICE] = "in_service",
        [MSK_HOST_SUSPECT] = "suspect",
        [MSK_HOST_FENCING] = "fencing",
        [MSK_HOST_EVACUATING] = "evacuating",
        [MSK_HOST_DOWN] = "down",
        [MSK_HOST_RETURNING] = "returning",
        [MSK_HOST_DEGRADED] = "degraded",
        [MSK_HOST_MAINTENANCE] = "maintenance",
    };

    g_assert((unsigned) state < MSK_N_HOST_STATES);
    return names[state];
}

bool
msk_host_state_is_failed(MskHostState state)
{
    return state == MSK_HOST_SUSPECT || state == MSK_HOST_FENCING || state == MSK_HOST_EVACUATING ||
           state == MSK_HOST_DOWN;
}

bool
msk_host_state_is_undecided(MskHostState state)
{
    return state == MSK_HOST_SUSPECT || state == MSK_HOST_FENCING;
}

MskHostState
msk_host_record_shown_state(const MskHostRecord *self)
{
    return self->wish.maintenance ? MSK_HOST_MAINTENANCE : self->state;
}

bool
msk_host_record_is_at_rest(const MskHostRecord *self)
{
    return self->state == MSK_HOST_IN_SERVICE && self->evidence.absence == MSK_ABSENCE_NONE &&
           self->evidence.standing_report == MSK_ABSENCE_NONE &&
           self->evidence.service_failed_at.us == 0 && !self->has_open_moves;
}

bool
msk_host_record_has_storage_work(const MskHostRecord *self)
{
    return msk_host_lacks_storage(self) || self->storage.is_cause ||
           self->storage.closure != MSK_HOST_OPEN || self->storage.blocked_at.us != 0;
}

void
msk_host_record_clear_suspicion(MskHostRecord *self)
{
    g_clear_pointer(&self->power.victim, g_free);
    self->power.switch_began_at = self->power.switch_ended_at = (MskRecordTime){0};
}

bool
msk_host_is_proven_off(const MskHostRecord *self)
{
    const char *kind = self->evidence.proof_kind;

    return (g_strcmp0(kind, "powered_off") == 0 || g_strcmp0(kind, "confirmed") == 0) &&
           self->evidence.absence != MSK_ABSENCE_NONE && self->power.victim == NULL;
}

bool
msk_host_is_isolated(const MskHostRecord *self)
{
    return self->evidence.absence != MSK_ABSENCE_NONE && self->evidence.proof_kind == NULL &&
           (self->evidence.isolated_at.us != 0 ||
            g_strcmp0(self->waits_for, MSK_WAITS_WHILE_ISOLATED) == 0);
}

unsigned
msk_host_unseen_crashes(const MskHostRecord *self)
{
    return self->evidence.isolated_at.us != 0 ? self->evidence.n_crashed : 0;
}

bool
msk_host_has_old_guests(const MskHostRecord *self)
{
    return self->evidence.refuted_at.us != 0 && self->storage.cut_off != NULL;
}

bool
msk_host_lacks_storage(const MskHostRecord *self)
{
    return self->storage.lost_at.us != 0;
}

bool
msk_host_lacks_uplink(const MskHostRecord *self)
{
    return self->uplink.dead != NULL && !self->uplink.is_common;
}

bool
msk_host_is_no_target(const MskHostRecord *self)
{
    return (msk_host_lacks_storage(self) && !self->storage.is_shared_outage) ||
           self->storage.blocked_at.us != 0;
}

/* @list: (nullable) */
static bool
is_listed(const char *list, const char *instance_uuid)
{
    if (list == NULL) {
        return false;
    }
    g_autofree char *word = g_strconcat(" ", instance_uuid, " ", NULL);

    return strcasestr(list, word) != NULL;
}

bool
msk_host_outage_hit(const MskHostRecord *self, const char *instance_uuid)
{
    return is_listed(self->storage.instances, instance_uuid);
}

bool
msk_host_overrides(const MskHostRecord *self, const char *instance_uuid)
{
    return is_listed(self->wish.overrides, instance_uuid);
}

void
msk_host_record_add_override(MskHostRecord *self, const char *instance_uuid)
{
    g_autofree char *before = self->wish.overrides;

    self->wish.overrides = g_strconcat(before != NULL ? before : " ", instance_uuid, " ", NULL);
}

bool
msk_host_stalls(const MskHostRecord *self, const char *instance_uuid)
{
    return msk_host_lacks_storage(self) && msk_host_outage_hit(self, instance_uuid);
}

void
msk_host_record_cancel(MskHostRecord *self)
{
    self->wish.is_cancelled = true;
    self->wish.fence = MSK_FENCE_BY_RULES;
    self->wish.cancelled_outage = self->storage.lost_at;
    if (self->back.on == MSK_LAST_ON_PLANNED) {
        msk_host_record_note_on(self, MSK_LAST_ON_NONE, NULL, (MskRecordTime){0});
    }
    g_clear_pointer(&self->wish.overrides, g_free);
}

MskLossWish
msk_host_loss_wish(const MskHostRecord *self)
{
    bool is_cancelled = self->wish.is_cancelled && msk_host_state_is_undecided(self->state) &&
                        msk_host_lacks_storage(self) &&
                        self->wish.cancelled_outage.us == self->storage.lost_at.us;

    return is_cancelled ? MSK_LOSS_KEEP : self->storage.wish;
}

bool
msk_host_stays_in_storm(const MskHostRecord *self)
{
    const MskHostEvidence *evidence = &self->evidence;

    return evidence->is_in_storm && self->state != MSK_HOST_DOWN &&
           ((msk_host_lacks_storage(self) &&
             !msk_is_later(self->evacuating_at, self->storage.lost_at)) ||
            (evidence->standing_report != MSK_ABSENCE_NONE &&
             !msk_is_later(self->evacuating_at, evidence->reported_at)));
}

void
msk_host_record_end_outage(MskHostRecord *self, MskRecordTime now)
{
    MskHostStorage *storage = &self->storage;

    storage->lost_at = (MskRecordTime){0};
    storage->back_at = now;
    storage->is_shared_outage = false;
    storage->wish = MSK_LOSS_BY_OPTIONS;
    self->evidence.is_in_storm = msk_host_state_is_failed(self->state)
                                     ? self->evidence.is_in_storm
                                     : msk_host_stays_in_storm(self);
    g_clear_pointer(&storage->problem, g_free);
    g_clear_pointer(&storage->wait_reason, g_free);
}

MskHostState
msk_host_record_state_if_alive(const MskHostRecord *self)
{
    return msk_host_state_is_undecided(self->state) ? self->state_if_alive : self->state;
}

bool
msk_host_record_awaits_boot(const MskHostRecord *self)
{
    return self->state == MSK_HOST_IN_SERVICE && self->evidence.absence == MSK_ABSENCE_SILENT &&
           msk_attempts_are_over(&self->attempts);
}

bool
msk_host_keeps_instances(const MskHostRecord *self)
{
    return self->state == MSK_HOST_DOWN && g_strcmp0(self->waits_for, MSK_WAITS_FOR_BOOT) == 0;
}

bool
msk_host_is_being_powered_on(const MskHostRecord *self, MskRecordTime now)
{
    return msk_host_keeps_instances(self) &&
           self->wait_until.wall_us > msk_to_wall(now, self->ahead_us).wall_us;
}

void
msk_host_record_keep_instances(MskHostRecord *self)
{
    msk_host_record_wait(self, MSK_WAITS_FOR_BOOT,
                         "its boot: the instances that are left on it start there",
                         (MskWallTime){0});
}

bool
msk_host_is_serviced(const MskHostRecord *self)
{
    return self->wish.maintenance && g_strcmp0(self->cause, MSK_CAUSE_SERVICED) == 0;
}

/* The API refuses notifications of a host with on_maintenance. That of a suspect host may be a
 * false alarm, and a later one may bring the proof that it is off, so the flag stays as it was. */
static void
follow_flag(MskHostRecord *self)
{
    self->host->on_maintenance =
        self->wish.maintenance || msk_host_record_state_if_alive(self) != MSK_HOST_IN_SERVICE;
}

static void
set_cause(MskHostRecord *self, const char *cause, MskRecordTime now)
{
    self->since = now;
    g_free(self->cause);
    self->cause = g_strdup(cause);
    /* Such a host gets no attempt, which would say what it waits for. */
    const char *reason = self->state != MSK_HOST_FENCING || self->wish.maintenance ? NULL
                         : self->evidence.absence == MSK_ABSENCE_SILENT
                             ? "the host does not answer, and no monitor has reported it"
                         : self->evidence.absence == MSK_ABSENCE_UNCONFIRMED
                             ? "the cluster has not confirmed that the host is off"
                             : NULL;

    msk_host_record_wait(self, reason != NULL ? "fencing" : NULL, reason, (MskWallTime){0});
}

void
msk_host_record_enter(MskHostRecord *self, MskHostState state, const char *cause, MskRecordTime now)
{
    self->state = state;
    msk_host_record_note_readiness(self, MSK_RETURN_UNCHECKED, NULL);
    /* The operator has accepted the loss of a disk for this evacuation only. */
    if (!msk_host_state_is_failed(state) || state == MSK_HOST_DOWN) {
        g_clear_pointer(&self->wish.overrides, g_free);
    }
    if (!self->wish.maintenance) {
        set_cause(self, cause, now);
    }
    follow_flag(self);
}

/* A host that is missing stays so. If it is empty, that is only shown: the operator may well be
 * powering it on. */
static void
take_back(MskHostRecord *self)
{
    MskHostEvidence *evidence = &self->evidence;

    self->wish.is_cancelled = false;
    if (!msk_host_record_awaits_boot(self)) {
        self->attempts.next = (MskRecordTime){0};
    }
    self->state_if_alive = MSK_HOST_IN_SERVICE;
    if (self->state == MSK_HOST_DOWN) {
        MskRecordTime missing_since = evidence->missing_since;

        msk_host_record_forget_failure(self);
        /* Its cluster reports no further death until it has joined, but it may be booting. */
        evidence->standing_report = MIN(evidence->standing_report, MSK_ABSENCE_UNCONFIRMED);
        evidence->absence = MSK_ABSENCE_SILENT;
        evidence->missing_since = missing_since;
        self->attempts.next = MSK_NEVER_AGAIN;
    } else if (self->state != MSK_HOST_IN_SERVICE && evidence->absence == MSK_ABSENCE_NONE) {
        msk_host_record_forget_failure(self);
    }
    if (!msk_host_state_is_undecided(self->state)) {
        self->state = self->state == MSK_HOST_EVACUATING ? MSK_HOST_SUSPECT : MSK_HOST_IN_SERVICE;
    }
}

void
msk_host_record_set_maintenance(MskHostRecord *self, bool on_maintenance, MskRecordTime now)
{
    self->wish.maintenance = on_maintenance;
    self->wish.fence = MSK_FENCE_BY_RULES;
    if (!on_maintenance) {
        take_back(self);
    }
    set_cause(self,
              on_maintenance ? "an operator set on_maintenance"
                             : "an operator cleared on_maintenance",
              now);
    follow_flag(self);
}

void
msk_host_record_note_off(MskHostRecord *self, MskLastOff off, MskRecordTime at)
{
    self->back.off = off;
    self->back.off_at = at;
    if (self->back.on != MSK_LAST_ON_PLANNED && self->back.on != MSK_LAST_ON_ORDERED) {
        msk_host_record_note_on(self, MSK_LAST_ON_NONE, NULL, (MskRecordTime){0});
    }
}

void
msk_host_record_note_on(MskHostRecord *self, MskLastOn on, const char *by, MskRecordTime at)
{
    g_autofree char *before = self->back.on_by;

    self->back.on = on;
    self->back.on_at = at;
    self->back.on_by = g_strdup(by);
    g_clear_pointer(&self->back.obstacle, g_free);
}

void
msk_host_record_note_readiness(MskHostRecord *self, MskReturnCheck readiness, const char *obstacle)
{
    g_free(self->back.obstacle);
    self->back.readiness = readiness;
    self->back.obstacle = g_strdup(obstacle);
}

static MskLastOff
power_off_by_proof(const MskHostRecord *self)
{
    const char *kind = self->evidence.proof_kind;

    if (g_str_equal(kind, "powered_off")) {
        return self->power.had_power ? MSK_LAST_OFF_SWITCHED : MSK_LAST_OFF_FOUND;
    }
    return g_str_equal(kind, "confirmed")  ? MSK_LAST_OFF_CONFIRMED
           : g_str_equal(kind, "rebooted") ? MSK_LAST_OFF_CYCLED
                                           : MSK_LAST_OFF_RESET;
}

/* A proof is renewed while the host stays off, which is no further power-off. */
static bool
is_new_power_off(const MskHostRecord *self)
{
    const MskHostReturn *back = &self->back;
    bool is_cycled = back->on == MSK_LAST_ON_PLANNED && back->on_by != NULL;
    bool had_power_again =
        (back->on == MSK_LAST_ON_SWITCHED || back->on == MSK_LAST_ON_FOUND || is_cycled) &&
        msk_is_later(back->on_at, back->off_at);
    bool says_more = back->off == MSK_LAST_OFF_CYCLED || back->off == MSK_LAST_OFF_RESET;

    return self->power.first_off_at.us == 0 || back->off == MSK_LAST_OFF_NONE ||
           (msk_is_later(self->evidence.proof_at, msk_later_of(back->off_at, back->on_at)) &&
            (had_power_again || (says_more && power_off_by_proof(self) != back->off)));
}

void
msk_host_record_note_proof(MskHostRecord *self)
{
    const char *kind = self->evidence.proof_kind;
    MskHostPower *power = &self->power;

    /* A host on the blocklist may still run. */
    if (kind == NULL || g_str_equal(kind, "cut_off")) {
        return;
    }
    if (is_new_power_off(self)) {
        msk_host_record_note_off(self, power_off_by_proof(self), self->evidence.proof_at);
    }
    if (power->first_off_at.us == 0) {
        power->first_off_at = self->evidence.proof_at;
    }
    if (power->cause == MSK_FAILED_UNEXPLAINED && g_str_equal(kind, "powered_off") &&
        !power->had_power) {
        power->cause = MSK_FAILED_BY_POWER;
    }
}

void
msk_host_record_end_proof(MskHostRecord *self)
{
    g_clear_pointer(&self->evidence.proof_kind, g_free);
    g_clear_pointer(&self->evidence.proof_source, g_free);
    self->evidence.proof_at = (MskRecordTime){0};
}

void
msk_host_record_forget_proof(MskHostRecord *self)
{
    msk_host_record_end_proof(self);
    self->power.first_off_at = (MskRecordTime){0};
    if (self->power.cause == MSK_FAILED_BY_POWER) {
        self->power.cause = MSK_FAILED_UNEXPLAINED;
    }
}

void
msk_host_record_forget_failure(MskHostRecord *self)
{
    bool is_in_storm = msk_host_stays_in_storm(self);

    msk_host_record_forget_proof(self);
    g_clear_pointer(&self->wish.overrides, g_free);
    self->storage.is_cause = false;
    self->evidence =
        (MskHostEvidence){.is_in_storm = is_in_storm,
                          .is_in_majority = is_in_storm && self->evidence.is_in_majority,
                          .failed_in_service_at = self->evidence.failed_in_service_at,
                          .alive_at = self->evidence.alive_at,
                          .alive_source = self->evidence.alive_source,
                          .standing_report = self->evidence.standing_report,
                          .reported_at = self->evidence.reported_at,
                          .off_at = self->evidence.off_at};
}

void
msk_host_record_wait(MskHostRecord *self, const char *waits_for, const char *reason,
                     MskWallTime until)
{
    g_free(self->waits_for);
    g_free(self->wait_reason);
    self->waits_for = g_strdup(waits_for);
    self->wait_reason = g_strdup(reason);
    self->wait_until = until;
}

MskHostRecord *
msk_host_record_copy(const MskHostRecord *self)
{
    MskHostRecord *copy = g_memdup2(self, sizeof *self);

    copy->host = msk_host_copy(self->host);
    copy->wish.overrides = g_strdup(self->wish.overrides);
    copy->evidence.proof_kind = g_strdup(self->evidence.proof_kind);
    copy->evidence.proof_source = g_strdup(self->evidence.proof_source);
    copy->power.lost_with = g_strdup(self->power.lost_with);
    copy->power.victim = g_strdup(self->power.victim);
    copy->back.on_by = g_strdup(self->back.on_by);
    copy->back.obstacle = g_strdup(self->back.obstacle);
    copy->storage.problem = g_strdup(self->storage.problem);
    copy->storage.instances = g_strdup(self->storage.instances);
    copy->storage.wait_reason = g_strdup(self->storage.wait_reason);
    copy->storage.blocked_addresses = g_strdup(self->storage.blocked_addresses);
    copy->storage.cut_off = g_strdup(self->storage.cut_off);
    copy->uplink.dead = g_strdup(self->uplink.dead);
    copy->cause = g_strdup(self->cause);
    copy->notification_uuid = g_strdup(self->notification_uuid);
    copy->failure = g_strdup(self->failure);
    copy->waits_for = g_strdup(self->waits_for);
    copy->wait_reason = g_strdup(self->wait_reason);
    return copy;
}

void
msk_host_record_free(MskHostRecord *self)
{
    if (self == NULL) {
        return;
    }
    msk_host_free(self->host);
    msk_host_record_forget_proof(self);
    g_free(self->wish.overrides);
    g_free(self->power.lost_with);
    g_free(self->power.victim);
    g_free(self->back.on_by);
    g_free(self->back.obstacle);
    g_free(self->storage.problem);
    g_free(self->storage.instances);
    g_free(self->storage.wait_reason);
    g_free(self->storage.blocked_addresses);
    g_free(self->storage.cut_off);
    g_free(self->uplink.dead);
    g_free(self->cause);
    g_free(self->notification_uuid);
    g_free(self->failure);
    g_free(self->waits_for);
    g_free(self->wait_reason);
    g_free(self);
}

/* Ceph's clients take up to half a minute to notice that it is back. */
bool
msk_guest_may_wait_for_disks(const MskHostRecord *self, const char *instance_uuid,
                             MskRecordTime now)
{
    return msk_host_outage_hit(self, instance_uuid) &&
           (msk_host_lacks_storage(self) ||
            msk_age_us(self->storage.back_at, now) < G_TIME_SPAN_MINUTE);
}
