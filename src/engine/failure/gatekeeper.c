/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/failure/gatekeeper.h"

#include "engine/core/engine_metrics.h"
#include "engine/core/host_backend.h"
#include "engine/core/life_check.h"
#include "engine/core/records.h"
#include "engine/failure/host_fencing.h"
#include "engine/failure/power_facts.h"
#include "engine/failure/power_query.h"
#include "engine/host/gates.h"
#include "engine/host/next_step.h"
#include "engine/host/silence.h"
#include "engine/settings/time_limits.h"
#include "fence/blocklist.h"
#include "fence/fence_agent.h"
#include "fence/fence_survey.h"

/* A wait of seconds is checked this often, as the recovery of a frozen host waits for its end. */
#define ROUTINE_POLL_US INT64_C(200000)

typedef struct {
    MskEvacuation *evacuation;
    MskRecovery *recovery;
    MskHostView view;
    MskLifeCheck check;

    MskWaitKind holder;   /* the gate that is closed */
    MskMonoTime noted_at; /* when its reason was last stored */
    MskMonoTime patient_since;

    MskDevices devices;
    MskMonoTime devices_read_at;
    bool has_blocklist_as_device; /* when they were read */
    char *fencing_failure;        /* (nullable) */
    MskMonoTime fencing_ended_at;
    int64_t fencing_pause_us; /* after that failure */
    unsigned devices_hash;    /* of their options */
    bool has_tried_blocklist;
    MskRecordTime compared_proof_at;

    /* For the questions before a power-off. */
    MskFencePlan *plan;        /* (nullable) as of devices_read_at */
    GPtrArray *others;         /* (nullable) NULL unless they were asked in this turn */
    MskPowerQuery *query;      /* (nullable) that is running */
    MskMonoTime power_read_at; /* 0: it has to be read */
    bool has_power;
    char *power_said; /* (nullable) by the devices, when it was read */
    MskGain gain;
    MskMonoTime gain_read_at;
    bool would_be_fenced;
} Keeper;

static int64_t
elapsed_us(MskMonoTime since)
{
    return msk_now_us() - since.mono_us;
}

static MskMonoTime
now(void)
{
    return (MskMonoTime){msk_now_us()};
}

/* ---- the facts --------------------------------------------------------------------------- */

static bool
check_life(Keeper *self, int64_t max_age_us)
{
    MskRecovery *recovery = self->recovery;

    return MSK_RECOVERY_RETRY(recovery, msk_check_life, recovery->context, &recovery->ref,
                              recovery->host, &self->evacuation->settings, max_age_us, &self->view,
                              &self->check) == MSK_STORE_DONE;
}

/* The signs of life of a host that has only lost its storage would void that proof at once. And the
 * time limit of an isolation does not allow cutting working guests off their disks. */
static bool
counts_blocklist_as_device(const Keeper *self)
{
    const MskHostRecord *record = self->view.status;

    return self->recovery->context->settings->accepts_blocklist && !record->storage.is_cause &&
           (record->evidence.isolated_at.us == 0 || record->wish.fence != MSK_FENCE_BY_RULES);
}

static MskDevices
devices_of(const Keeper *self)
{
    return elapsed_us(self->devices_read_at) > MSK_DEVICES_AGE_US ||
                   self->has_blocklist_as_device != counts_blocklist_as_device(self)
               ? MSK_DEVICES_UNREAD
               : self->devices;
}

static MskGateFacts
facts_of(const Keeper *self)
{
    const MskRecoveryContext *context = self->recovery->context;
    const MskHostRecord *record = self->view.status;

    return (MskGateFacts){
        .settings = &self->evacuation->settings,
        .view = &self->view,
        .proof = msk_host_valid_proof(record, self->view.now),
        .may_be_dumping = msk_host_proof(record).kind == MSK_PROOF_CRASH_DUMP,
        .heartbeat_us = context->host_backend->heartbeat_us,
        .life = self->check.life,
        .beat = self->check.beat,
        .is_report_fresh = msk_is_later(record->evidence.fresh_until, self->view.now),
        .devices = devices_of(self),
        .fencing_failure = self->fencing_failure,
        .is_fencing_due =
            elapsed_us(self->fencing_ended_at) >= MAX(self->fencing_pause_us, MSK_FENCE_AGAIN_US) ||
            (msk_beat_allows_blocklist(self->check.beat) && !self->has_tried_blocklist),
        .falls_back = context->settings->fence_fallback,
        .would_be_fenced = self->would_be_fenced,
    };
}

static MskPowerOffFacts
power_off_facts_of(const Keeper *self)
{
    return (MskPowerOffFacts){
        .settings = &self->evacuation->settings,
        .host = self->view.status,
        .now = self->view.now,
        .others = self->others,
        .devices = self->plan,
        .contact = &self->check.contact,
        .were_all_silent =
            self->view.status->evidence.is_unreported && msk_were_all_silent(&self->check),
        .is_power_read = self->power_read_at.mono_us != 0,
        .has_power = self->has_power,
        .gain = self->gain,
    };
}

/* Only while the host waits. Otherwise one slow fact could outdate the other without end. */
static void
forget_old_facts(Keeper *self)
{
    if (elapsed_us(self->power_read_at) >=
        msk_power_poll_us(self->view.status, self->check.beat, self->view.now)) {
        self->power_read_at = (MskMonoTime){0};
    }
    if (elapsed_us(self->gain_read_at) >= MSK_ROOM_POLL_US) {
        self->gain = MSK_GAIN_UNREAD;
    }
}

/* The silence of an unreported host may not justify its fencing, or no longer. */
static MskSilence
judge_silence(const Keeper *self)
{
    const MskHostRecord *record = self->view.status;

    return record->evidence.is_unreported && record->wish.fence == MSK_FENCE_BY_RULES
               ? msk_judge_silence(record, &self->check)
               : (MskSilence){.grade = MSK_SILENCE_FENCEABLE};
}

/* The next sign of life would void that proof, and Ceph refuses the old guests for good. Without a
 * report, only the storage heartbeat shows that they have stopped working anyway. */
static bool
may_use_blocklist(const Keeper *self)
{
    const MskHostRecord *record = self->view.status;
    MskGateFacts facts = facts_of(self);

    if (!counts_blocklist_as_device(self) || !msk_has_stayed_silent(&facts)) {
        return false;
    }
    if (record->wish.fence != MSK_FENCE_BY_RULES || record->storage.cut_off != NULL) {
        return true;
    }
    return record->evidence.is_unreported ? judge_silence(self).grade >= MSK_SILENCE_BLOCKABLE &&
                                                msk_beat_allows_blocklist(facts.beat)
                                          : !msk_beat_awaits_blocklist(facts.beat);
}

static bool
is_only_queried(const Keeper *self)
{
    return judge_silence(self).grade != MSK_SILENCE_FENCEABLE && !may_use_blocklist(self);
}

/* A host that comes with fresh proof is evacuated without another question. One that is held gets a
 * check as soon as its record has a new loss, so that the next heartbeat is known to be later. */
static bool
read_facts(Keeper *self)
{
    if (!msk_evacuation_read_view(self->evacuation, &self->view)) {
        return false;
    }
    if (self->view.status == NULL) {
        return true;
    }
    MskProof proof = msk_host_proof(self->view.status);

    if (self->holder == MSK_WAIT_NONE) {
        return (proof.kind != MSK_PROOF_NONE && msk_proof_is_fresh(&proof, self->view.now.us)) ||
               check_life(self, MSK_GATE_POLL_US);
    }
    bool is_new_loss = self->view.watched_since.mono_us != self->check.watched_since.mono_us;

    return check_life(self, is_new_loss ? elapsed_us(self->view.watched_since)
                                        : msk_wait_type(self->holder)->life_poll_us);
}

/* Returns: false when the recovery was stopped. */
static bool
ask_gates(Keeper *self, MskGateAnswer *ret)
{
    MskGateFacts gate_facts = facts_of(self);

    *ret = msk_ask_gates(&gate_facts, NULL);
    /* A host that is only to be queried needs no questions, unless its own device is suspect. And
     * a wait that a question has begun is not interrupted while the signs of life are watched. */
    bool is_asked = ret->position == MSK_GATE_NEEDS_FENCING
                        ? !is_only_queried(self) || self->view.status->power.victim != NULL
                        : ret->gate == MSK_WAIT_PROOF && ret->position == MSK_GATE_CLOSED &&
                              self->fencing_failure == NULL && self->others != NULL;

    if (!is_asked) {
        g_clear_pointer(&self->others, g_ptr_array_unref);
        return true;
    }
    if (MSK_RECOVERY_RETRY(self->recovery, msk_host_table_list_lost, self->recovery->context->hosts,
                           &self->others) != MSK_STORE_DONE) {
        return false;
    }
    const MskPowerOffFacts facts = power_off_facts_of(self);
    MskGateAnswer answer = msk_judge_power_off(&facts);

    if (ret->position == MSK_GATE_CLOSED && answer.position == MSK_GATE_NEEDS_FENCING) {
        g_clear_pointer(&self->others, g_ptr_array_unref);
    } else {
        msk_gate_answer_clear(ret);
        *ret = answer;
    }
    return true;
}

/* ---- the query of its devices ------------------------------------------------------------ */

static void
start_query(Keeper *self)
{
    if (self->query == NULL) {
        self->query = msk_power_query_start(self->recovery, self->view.status,
                                            self->others != NULL || is_only_queried(self));
    }
}

/* Waits for @duration_us, or until a query has ended. Returns: as msk_recovery_pause() */
static bool
pause_for(Keeper *self, int64_t duration_us)
{
    MskFencePower power = MSK_FENCE_POWER_UNKNOWN;

    if (self->query == NULL) {
        return msk_recovery_pause(self->recovery, duration_us);
    }
    if (!msk_recovery_pause(self->recovery, 0) || !msk_power_query_wait(self->query, duration_us)) {
        return !msk_recovery_is_stopped(self->recovery);
    }
    g_clear_pointer(&self->power_said, g_free);
    bool is_stored = msk_power_query_answer(self->query, &power, &self->power_said);

    g_clear_pointer(&self->query, msk_power_query_free);
    self->power_read_at = is_stored && power != MSK_FENCE_POWER_OFF ? now() : (MskMonoTime){0};
    self->has_power = power == MSK_FENCE_POWER_ON;
    if (is_stored && power == MSK_FENCE_POWER_OFF) {
        g_clear_pointer(&self->fencing_failure, g_free);
    }
    return msk_recovery_pause(self->recovery, is_stored ? 0 : MSK_GATE_POLL_US);
}

/* A host that is off needs no wait, and one that has power is not shown as down. At the gates that
 * give up, the fencing itself asks the devices. */
static bool
is_query_due(const Keeper *self, MskWaitKind gate)
{
    const MskHostRecord *record = self->view.status;
    MskProof proof = msk_host_proof(record);

    return self->power_read_at.mono_us == 0 && !msk_wait_type(gate)->gives_up &&
           !record->storage.is_cause &&
           (proof.kind == MSK_PROOF_NONE ||
            (proof.kind == MSK_PROOF_POWERED_OFF &&
             msk_age_us(record->evidence.proof_at, self->view.now) >= MSK_LONGEST_POWER_POLL_US));
}

/* ---- a closed gate ----------------------------------------------------------------------- */

static void
set_holder(Keeper *self, MskWaitKind gate)
{
    msk_engine_count_gate(msk_wait_type(self->holder)->name, msk_wait_type(gate)->name);
    self->holder = gate;
}

typedef struct {
    const Keeper *keeper;
    const MskGateAnswer *answer;
} Hold;

static bool
store_hold(MskRecordChange *change, void *data)
{
    const Keeper *keeper = ((const Hold *) data)->keeper;
    const MskGateAnswer *answer = ((const Hold *) data)->answer;
    const MskHostSettings *settings = &keeper->evacuation->settings;
    MskHostRecord *record = change->host;

    if (!msk_host_state_is_failed(record->state) || record->wish.maintenance) {
        return false;
    }
    if (answer->gate == MSK_WAIT_PROOF && !settings->observes) { /* else it stays suspect */
        (void) msk_host_apply(change, MSK_INPUT_NEEDS_PROOF, "nothing proves yet that it is off");
    }
    if (answer->gate == MSK_WAIT_PROOF && keeper->devices_read_at.mono_us != 0 &&
        keeper->plan == NULL && record->power.unanswered_since.us == 0) {
        record->power.unanswered_since = change->now; /* it has no device that could answer */
    }
    if (keeper->others != NULL) {
        (void) msk_host_apply(change, MSK_INPUT_REPORTED, "its power-off has to wait");
    }
    /* The others can return and be lost again, and their records then have the later time. */
    if (answer->gate == MSK_WAIT_NETWORK && record->power.lost_with == NULL) {
        record->power.lost_with = msk_list_lost_with(record, keeper->others, settings);
    } else if (answer->gate == MSK_WAIT_STORM) {
        (void) msk_host_apply(change, MSK_INPUT_REPORTED,
                              "it has failed together with many others");
        record->evidence.is_in_storm = true;
    }
    msk_host_set_wait(record, answer->gate, answer->reason, answer->until);
    return true;
}

/* A hold is recorded as an event once. The reason in the host's record is updated at a limited
 * rate, because in a storm every further failure changes the reason of all held hosts. */
static bool
note_hold(Keeper *self, const MskGateAnswer *answer)
{
    const MskHostRecord *record = self->view.status;
    const char *name = msk_wait_type(answer->gate)->name;
    bool is_same_gate = g_strcmp0(name, msk_wait_type(self->holder)->name) == 0;

    set_holder(self, answer->gate);
    if (!is_same_gate) {
        msk_recovery_event(self->recovery, MSK_EVENT_GATE_HELD,
                           MSK_DETAILS("gate", name, "reason", answer->reason));
    } else if (msk_waits_at(record, answer->gate) &&
               ((g_strcmp0(record->wait_reason, answer->reason) == 0 &&
                 (record->wait_until.wall_us == 0) == (answer->until.wall_us == 0)) ||
                elapsed_us(self->noted_at) < MSK_HOLD_NOTE_US)) {
        return true;
    }
    self->noted_at = now();
    return msk_recovery_change(self->recovery, store_hold, &(Hold){self, answer}, NULL);
}

static bool
wait_at(Keeper *self, MskWaitKind gate)
{
    const MskWaitType *type = msk_wait_type(gate);

    if (is_query_due(self, gate)) {
        start_query(self);
    }
    bool goes_on = pause_for(self, type->is_routine ? ROUTINE_POLL_US : MSK_GATE_POLL_US);

    forget_old_facts(self);
    self->patient_since = type->gives_up ? self->patient_since : now();
    return goes_on;
}

static bool
is_out_of_patience(const Keeper *self)
{
    int64_t limit_us = self->evacuation->settings.hold_timeout_us;

    if (self->check.life.verdict == MSK_LIFE_NO_SERVICE) {
        limit_us = MIN(limit_us, MSK_NO_SERVICE_US);
    }
    return elapsed_us(self->patient_since) >= limit_us;
}

/* A host that still answers when the engine gives up fencing it is not shutting down. */
static bool
end_freshness(MskRecordChange *change, G_GNUC_UNUSED void *data)
{
    change->host->evidence.fresh_until = (MskRecordTime){0};
    return true;
}

static MskOutcome
give_up(Keeper *self, const MskGateAnswer *answer)
{
    g_autofree char *reason =
        g_strdup_printf("gate '%s': %s", msk_wait_type(answer->gate)->name, answer->reason);
    g_autofree char *remedy = msk_gate_remedy(answer->gate, self->evacuation->host);

    return msk_evacuation_fail(self->evacuation, MSK_RETRY_LATER, MSK_EVENT_NOT_RECOVERED, reason,
                               remedy);
}

/* ---- fencing ----------------------------------------------------------------------------- */

static void
read_devices(Keeper *self)
{
    g_autoptr(GError) error = NULL;
    const MskRecoveryContext *context = self->recovery->context;
    const MskHostRecord *record = self->view.status;
    bool with_blocklist = counts_blocklist_as_device(self);
    MskFencePlan *plan = msk_host_fence_plan(context, self->recovery->host, with_blocklist, &error);
    unsigned hash = 0;

    for (unsigned i = 0; plan != NULL && i < plan->devices->len; i++) {
        hash += g_str_hash(((const MskFenceDevice *) g_ptr_array_index(plan->devices, i))->input);
    }
    if (hash != self->devices_hash) { /* the operator may have corrected a password */
        self->devices_hash = hash;
        self->fencing_pause_us = 0;
    }
    if (plan != NULL && record->evidence.is_unreported && record->wish.fence != MSK_FENCE_FORCED) {
        (void) msk_fence_plan_keep_verified(plan, record->host->name); /* else they all fail */
    }
    self->devices = plan != NULL || error != NULL ? MSK_DEVICES_SOME : MSK_DEVICES_NONE;
    self->devices_read_at = now();
    self->has_blocklist_as_device = with_blocklist;
    if (error != NULL) {
        g_free(self->fencing_failure);
        self->fencing_failure = g_strdup_printf("Host '%s' cannot be fenced: %s",
                                                self->evacuation->host, error->message);
        self->fencing_ended_at = now();
    }
    msk_fence_plan_free(self->plan);
    self->plan = plan;
}

typedef struct {
    MskFenced *fenced;
    bool is_observed; /* the host stays suspect */
} Proven;

static bool
store_proof(MskRecordChange *change, void *data)
{
    const Proven *proven = data;
    MskFenced *fenced = proven->fenced;
    MskHostStorage *storage = &change->host->storage;

    /* Another thread may have found the host that this very fencing has hit. */
    if (fenced->switched == MSK_SWITCHED_UNIDENTIFIED && change->host->power.victim != NULL &&
        change->host->wish.fence != MSK_FENCE_FORCED) {
        return true;
    }
    fenced->proof.when_us = change->now.us;
    msk_liveness_add_proof(change->host, &fenced->proof);
    if (fenced->cut_off != NULL) {
        g_free(storage->cut_off);
        storage->cut_off = g_strdup(fenced->cut_off);
        msk_record_change_add_event(change, MSK_EVENT_HOST_BLOCKED, NULL);
    }
    /* Its monitor may have reported it back just before it lost its power. */
    if (!change->host->wish.maintenance && !proven->is_observed) {
        (void) msk_host_apply(change, MSK_INPUT_NEEDS_PROOF, "it was fenced");
    }
    return true;
}

/* The proof is dated when it is stored, so it would outweigh a boot during an outage of the
 * database. Half of its lifetime is left for the call. An entry of the blocklist outlasts a boot.
 * Returns: IN_USE if it is too old. */
static MskStoreResult
store_fresh_proof(MskRecovery *recovery, MskFenced *fenced, GError **error)
{
    const MskRecordScope scope = {.host_uuid = recovery->host->uuid};

    if (fenced->cut_off == NULL && elapsed_us(fenced->ended_at) > MSK_PROOF_FRESH_US / 2) {
        return MSK_STORE_IN_USE;
    }
    return msk_records_change(recovery->context, &recovery->ref, &scope, store_proof,
                              &(Proven){fenced, recovery->context->settings->observes}, NULL,
                              error);
}

static bool
change_nothing(G_GNUC_UNUSED MskRecordChange *change, G_GNUC_UNUSED void *data)
{
    return false;
}

/* An engine on the host vouches for it as soon as it reads the record. Its lease only shows that it
 * has lived a few seconds ago. */
static bool
may_hear_from_engine(const Keeper *self)
{
    int64_t stamp = 0;

    return elapsed_us(self->view.watched_since) < MSK_ENGINE_SIGN_US &&
           MSK_RECOVERY_RETRY(self->recovery, msk_engine_stamp_on, self->recovery->context->store,
                              self->evacuation->host, &stamp) == MSK_STORE_DONE &&
           stamp != 0;
}

static bool
drop_proof(MskRecordChange *change, void *data)
{
    const Keeper *self = data;

    if (change->host->evidence.proof_at.us != self->view.status->evidence.proof_at.us) {
        return false;
    }
    msk_host_record_forget_proof(change->host);
    return true;
}

static bool
accept_proof(Keeper *self, MskFenced *fenced)
{
    MskRecovery *recovery = self->recovery;

    set_holder(self, MSK_WAIT_NONE);
    g_clear_pointer(&self->fencing_failure, g_free);
    if (MSK_RECOVERY_RETRY(recovery, store_fresh_proof, recovery, fenced) == MSK_STORE_DONE) {
        return true;
    }
    /* Once the database is back, the engine reads what has arrived before it fences again. */
    return msk_recovery_change(recovery, change_nothing, NULL, NULL) &&
           msk_recovery_pause(recovery, MSK_ENGINE_SIGN_US);
}

/* @failure: (transfer full) */
static void
note_failure(Keeper *self, char *failure, MskMonoTime at)
{
    g_free(self->fencing_failure);
    self->fencing_failure = failure;
    self->fencing_ended_at = at;
    self->fencing_pause_us =
        CLAMP(2 * self->fencing_pause_us, MSK_FENCE_AGAIN_US, MSK_LONGEST_FENCE_PAUSE_US);
}

static bool
note_power(Keeper *self)
{
    MskRecovery *recovery = self->recovery;

    return MSK_RECOVERY_RETRY(recovery, msk_note_power, recovery->context, &recovery->ref,
                              self->view.status) == MSK_STORE_DONE;
}

/* Nothing can be switched, so the last query of the devices is the result of this try.
 * @objection: (nullable) to the fencing. */
static bool
fail_by_query(Keeper *self, const char *objection)
{
    if (self->power_read_at.mono_us == 0) {
        start_query(self);
        return pause_for(self, MSK_GATE_POLL_US);
    }
    note_failure(
        self,
        g_strdup_printf("Host '%s' is not known to be off: %s%s%s", self->evacuation->host,
                        self->power_said != NULL ? self->power_said : "no fence device answers",
                        objection != NULL ? ". It is not fenced now: " : "",
                        objection != NULL ? objection : ""),
        now());
    self->power_read_at = (MskMonoTime){0};
    return true;
}

/* Returns: false when the recovery was stopped. */
static bool
note_failed_fencing(Keeper *self, const MskFenced *fenced, MskMonoTime began)
{
    MskRecovery *recovery = self->recovery;

    note_failure(self, g_strdup(fenced->failure), fenced->ended_at);
    if (self->view.status->storage.is_cause) {
        return true; /* it is heard */
    }
    return fenced->has_power
               ? note_power(self)
               : MSK_RECOVERY_RETRY(recovery, msk_note_no_answer, recovery->context, &recovery->ref,
                                    self->view.status, began) == MSK_STORE_DONE;
}

static bool
power_off(Keeper *self)
{
    const MskPowerOffFacts facts = power_off_facts_of(self);
    const MskHostRecord *suspect = msk_find_suspect(self->others);

    if (suspect != NULL && facts.host->wish.fence != MSK_FENCE_FORCED) {
        msk_distrust_unidentified(self->plan, suspect);
    }
    if (self->fencing_failure == NULL && self->check.beat.verdict == MSK_BEAT_STOPPED) {
        g_autofree char *reason = g_strdup_printf(
            "the storage heartbeat of host '%s' has stopped for %d s", self->evacuation->host,
            (int) (self->check.beat.stopped_us / G_USEC_PER_SEC));

        msk_recovery_event(
            self->recovery, MSK_EVENT_GATE_OPEN,
            MSK_DETAILS("gate", msk_wait_type(MSK_WAIT_ISOLATION_CHECK)->name, "reason", reason));
    }
    if (self->fencing_failure == NULL) {
        msk_recovery_event(self->recovery, MSK_EVENT_FENCING, NULL);
        set_holder(self, MSK_WAIT_NONE); /* so that a failure is told */
    }
    g_clear_pointer(&self->fencing_failure, g_free);
    self->power_read_at = (MskMonoTime){0};
    if (!msk_note_switching(self->recovery)) {
        return false;
    }
    MskMonoTime began = now();
    g_auto(MskFenced) fenced = msk_host_fence(self->evacuation, &facts);

    if (!msk_note_switched(self->recovery, facts.host, fenced.switched)) {
        return false;
    }
    if (fenced.proof.kind != MSK_PROOF_NONE) {
        return accept_proof(self, &fenced);
    }
    return fenced.failure != NULL ? note_failed_fencing(self, &fenced, began)
                                  : pause_for(self, MSK_HOST_TABLE_AGE_US);
}

/* Leaves out the levels that switch power, or with @is_all every level. */
static void
drop_levels(MskFencePlan *plan, bool is_all)
{
    g_autoptr(GHashTable) levels = g_hash_table_new(NULL, NULL);

    for (unsigned i = 0; i < plan->devices->len; i++) {
        const MskFenceDevice *device = g_ptr_array_index(plan->devices, i);

        if (is_all || msk_fence_agent_proves(device->agent) == MSK_PROOF_POWERED_OFF) {
            (void) g_hash_table_add(levels, GUINT_TO_POINTER(device->level)); /* a set */
        }
    }
    for (unsigned i = plan->devices->len; i > 0; i--) {
        const MskFenceDevice *device = g_ptr_array_index(plan->devices, i - 1);

        if (g_hash_table_contains(levels, GUINT_TO_POINTER(device->level))) {
            (void) g_ptr_array_remove_index(plan->devices, i - 1); /* the array frees it */
        }
    }
}

static bool
fence(Keeper *self)
{
    if (self->evacuation->settings.observes) {
        self->would_be_fenced = true;
        return true;
    }
    if (may_hear_from_engine(self)) {
        return msk_recovery_pause(self->recovery, MSK_GATE_POLL_US);
    }
    read_devices(self);
    if (self->plan == NULL) {
        return true;
    }
    MskSilence silence = judge_silence(self);
    bool may_block = may_use_blocklist(self);
    g_autoptr(MskFenceDevice) blocklist = msk_fence_plan_take_blocklist(self->plan);

    if (blocklist != NULL && self->plan->devices->len == 0 && !may_block &&
        !self->view.status->evidence.is_unreported) {
        return pause_for(self, MSK_GATE_POLL_US); /* until it has stayed silent */
    }
    if (silence.grade != MSK_SILENCE_FENCEABLE ||
        msk_spares_unreachable_devices(self->view.status)) {
        drop_levels(self->plan, silence.grade != MSK_SILENCE_FENCEABLE);
    }
    self->has_tried_blocklist =
        self->has_tried_blocklist || msk_beat_allows_blocklist(self->check.beat);
    if (blocklist != NULL && may_block) {
        g_ptr_array_add(self->plan->devices, g_steal_pointer(&blocklist));
    }
    bool goes_on =
        self->plan->devices->len > 0 ? power_off(self) : fail_by_query(self, silence.reason);

    self->devices_read_at = (MskMonoTime){0}; /* the questions need the whole plan */
    return goes_on;
}

static bool
supply(Keeper *self, MskGatePosition need)
{
    if (need == MSK_GATE_NEEDS_GAIN) {
        self->gain = msk_read_gain(self->recovery->context, self->view.status);
        self->gain_read_at = now();
        return true;
    }
    if (need == MSK_GATE_NEEDS_POWER) {
        start_query(self);
        return pause_for(self, MSK_GATE_POLL_US);
    }
    return fence(self);
}

/* ---- all gates are open ------------------------------------------------------------------ */

typedef struct {
    const MskHostRecord *seen;
    const char *cause;
    bool is_stored;
} Opening;

/* The gates have judged a copy of the record, so a sign of life or a void proof since then counts.
 */
static bool
store_opening(MskRecordChange *change, void *data)
{
    Opening *opening = data;
    MskHostRecord *record = change->host;

    opening->is_stored = !msk_host_is_alive(record) && !record->wish.maintenance &&
                         !record->wish.is_cancelled && record->state == opening->seen->state &&
                         record->evidence.alive_at.us == opening->seen->evidence.alive_at.us &&
                         !msk_is_later(opening->seen->evidence.proof_at, record->evidence.proof_at);
    if (opening->is_stored) {
        (void) msk_host_apply(change, MSK_INPUT_OFF, opening->cause); /* a later attempt is there */
        msk_host_set_wait(record, MSK_WAIT_NONE, NULL, (MskWallTime){0});
        record->evidence.off_at = change->now;
        record->wish.fence = MSK_FENCE_BY_RULES;
    }
    return opening->is_stored;
}

/* A monitor can be wrong about whom it has fenced, as when a test cluster has the names of
 * production. Returns: (transfer full) (nullable) what contradicts the host's proof. */
static char *
contradict_proof(Keeper *self)
{
    const MskRecoveryContext *context = self->recovery->context;
    const MskHostEvidence *evidence = &self->view.status->evidence;
    MskProofKind kind = msk_host_proof(self->view.status).kind;
    MskHostContact contact = {0};

    if (kind == MSK_PROOF_NONE || kind == MSK_PROOF_CUT_OFF ||
        evidence->proof_at.us == self->compared_proof_at.us) {
        return NULL;
    }
    self->compared_proof_at = evidence->proof_at;
    if (MSK_RECOVERY_STORE(self->recovery, msk_store_host_contact, self->recovery->host->uuid,
                           &contact) == MSK_STORE_DONE &&
        msk_age_us(evidence->proof_at, contact.seen_at) > MSK_SETTLE_US) {
        return g_strdup("one of its monitors has checked in since");
    }
    /* The engine's own proof is later than any report. */
    return kind == MSK_PROOF_POWERED_OFF && !msk_is_later(evidence->proof_at, evidence->reported_at)
               ? msk_host_contradict_off(context, self->recovery->host)
               : NULL;
}

/* The host goes the way of one that was reported without proof. */
static MskOutcome
reject_proof(Keeper *self, const char *contradiction)
{
    MskProof proof = msk_host_proof(self->view.status);
    g_autofree char *claim = msk_proof_describe(&proof);

    msk_recovery_event(self->recovery, MSK_EVENT_PROOF_CONTRADICTED,
                       MSK_DETAILS("proof", claim, "reason", contradiction));
    self->compared_proof_at = (MskRecordTime){0}; /* a monitor may repeat it */
    return msk_recovery_change(self->recovery, drop_proof, self, NULL) ? MSK_RETRY_LATER
                                                                       : MSK_STOPPED;
}

/* A confirmation is not renewed by fencing, but the repaired host has a BMC that answers again. */
static bool
was_started_since_confirmation(const Keeper *self, const MskProof *proof)
{
    return proof->kind == MSK_PROOF_CONFIRMED && !msk_proof_is_fresh(proof, self->view.now.us) &&
           !self->view.status->power.is_overruled &&
           msk_host_witness_says_on(self->recovery->context, self->recovery->host);
}

/* Returns: RETRY_LATER if the record has changed meanwhile, or is about to. */
static MskOutcome
pass(Keeper *self)
{
    MskGateFacts facts = facts_of(self);
    g_autofree char *cause = NULL;
    /* Silence and an operator's word can be wrong. */
    bool is_fenced = facts.proof.kind != MSK_PROOF_NONE && facts.proof.kind != MSK_PROOF_CONFIRMED;

    if (!is_fenced && may_hear_from_engine(self)) {
        return msk_recovery_pause(self->recovery, MSK_GATE_POLL_US) ? MSK_RETRY_LATER : MSK_STOPPED;
    }
    if (was_started_since_confirmation(self, &facts.proof)) {
        return note_power(self) ? MSK_RETRY_LATER : MSK_STOPPED;
    }
    g_autofree char *contradiction = contradict_proof(self);

    if (contradiction != NULL) {
        return reject_proof(self, contradiction);
    }
    g_autoptr(GArray) opened = g_array_new(FALSE, FALSE, sizeof(MskGateAnswer));

    (void) msk_ask_gates(&facts, opened); /* these facts have opened all of them */
    for (unsigned i = 0; i < opened->len; i++) {
        MskGateAnswer *answer = &g_array_index(opened, MskGateAnswer, i);

        msk_recovery_event(
            self->recovery, MSK_EVENT_GATE_OPEN,
            MSK_DETAILS("gate", msk_wait_type(answer->gate)->name, "reason", answer->reason));
        g_free(cause);
        cause = answer->reason;
    }
    Opening opening = {self->view.status, cause, facts.settings->dry_run};

    msk_evacuation_set_off(self->evacuation, msk_now_us());
    if (!facts.settings->dry_run &&
        !msk_recovery_change(self->recovery, store_opening, &opening, NULL)) {
        return MSK_STOPPED;
    }
    msk_host_table_expire(self->recovery->context->hosts);
    return opening.is_stored ? MSK_DONE : MSK_RETRY_LATER;
}

/* ---- the loop ---------------------------------------------------------------------------- */

static MskOutcome
wait_at_gates(Keeper *self)
{
    bool is_rechecked = false;

    for (bool goes_on = true; goes_on && read_facts(self);) {
        const MskHostRecord *record = self->view.status;

        if (record == NULL || record->evidence.absence != MSK_ABSENCE_FAILED) {
            return MSK_HOST_ALIVE;
        }
        const MskHostFacts facts = {record, &self->evacuation->settings, self->view.now, true};
        MskHostStep next = msk_host_next_step(&facts);

        if (next.action != MSK_HOST_RECOVER) {
            msk_recovery_hold(self->recovery,
                              next.text != NULL ? next.text : "its record has changed");
            break;
        }
        g_auto(MskGateAnswer) answer = {0};

        if (!ask_gates(self, &answer)) {
            break;
        }
        bool is_dangerous =
            answer.position == MSK_GATE_OPEN || answer.position == MSK_GATE_NEEDS_FENCING;

        /* While it was held, its signs of life were read only now and then. A slow list that has
         * just come is as new as the next one would be. */
        if (is_dangerous && self->holder != MSK_WAIT_NONE && !is_rechecked) {
            goes_on = check_life(self, MSK_SHORTEST_POLL_US);
            is_rechecked = true;
            continue;
        }
        if (answer.position == MSK_GATE_OPEN) {
            MskOutcome outcome = pass(self);

            if (outcome != MSK_RETRY_LATER) {
                return outcome;
            }
        } else if (answer.position == MSK_GATE_NEEDS_DEVICES) {
            read_devices(self);
            /* No second check for signs of life: while a cell hangs, that takes so long that the
             * devices would have to be read again, without end. */
            continue;
        } else if (answer.position != MSK_GATE_CLOSED) {
            goes_on = supply(self, answer.position);
        } else if (!note_hold(self, &answer)) {
            break;
        } else if (!msk_wait_type(answer.gate)->gives_up || !is_out_of_patience(self)) {
            goes_on = wait_at(self, answer.gate);
        } else if (msk_life_check_has_sign(&self->check) && record->evidence.fresh_until.us != 0) {
            goes_on = msk_recovery_change(self->recovery, end_freshness, NULL, NULL);
        } else {
            return give_up(self, &answer);
        }
        is_rechecked = false;
    }
    return MSK_STOPPED;
}

MskOutcome
msk_wait_at_gates(MskEvacuation *evacuation)
{
    Keeper self = {.evacuation = evacuation,
                   .recovery = evacuation->recovery,
                   .check = {.life = {.reason = "it was not asked yet"}},
                   .patient_since = now()};
    bool goes_on =
        msk_evacuation_read_view(evacuation, &self.view) &&
        (self.view.status == NULL || msk_close_interrupted_switch(self.recovery, self.view.status));
    MskOutcome outcome = goes_on ? wait_at_gates(&self) : MSK_STOPPED;

    g_clear_pointer(&self.query, msk_power_query_free);
    g_free(self.power_said);
    set_holder(&self, MSK_WAIT_NONE);
    msk_host_view_clear(&self.view);
    g_free(self.fencing_failure);
    msk_fence_plan_free(self.plan);
    g_clear_pointer(&self.others, g_ptr_array_unref);
    return outcome;
}
