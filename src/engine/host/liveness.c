/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/liveness.h"

#include "engine/host/outliving.h"
#include "engine/host/silence.h"
#include "engine/host/wait.h"
#include "engine/settings/time_limits.h"

/* The clock of the records never runs backwards, so no two failures begin at the same time. */
char *
msk_host_failure_id(const MskHostRecord *record)
{
    if (msk_host_is_alive(record) && !msk_host_state_is_failed(record->state)) {
        return NULL;
    }
    return g_strdup_printf("f-%" G_GINT64_MODIFIER "x", record->evidence.missing_since.us);
}

static MskRecordTime
last_seen_down(const MskHostEvidence *evidence)
{
    return msk_later_of(msk_later_of(evidence->missing_since, evidence->reported_at),
                        evidence->proof_at);
}

static MskRecordTime
host_loss(const MskHostRecord *record)
{
    return msk_later_of(last_seen_down(&record->evidence), record->evacuating_at);
}

MskRecordTime
msk_liveness_loss(const MskHostRecord *record)
{
    return msk_later_of(host_loss(record), record->evidence.service_failed_at);
}

/* ---- signs of life ----------------------------------------------------------------------- */

static bool
outweighs(const MskHostRecord *record, MskSign source, MskRecordTime at)
{
    bool may_be_dying =
        (source == MSK_SIGN_BACKEND || source == MSK_SIGN_MONITOR) &&
        record->state != MSK_HOST_EVACUATING && record->state != MSK_HOST_DOWN &&
        (record->storage.is_cause || !msk_is_later(at, record->evidence.fresh_until));
    /* The host can boot between a proof and the evacuation that rests on it. */
    bool voids_proof = (source == MSK_SIGN_BOOT || source == MSK_SIGN_CLUSTER) &&
                       record->state == MSK_HOST_EVACUATING && record->evidence.proof_kind != NULL;

    return msk_is_later(at, voids_proof ? last_seen_down(&record->evidence) : host_loss(record)) &&
           !may_be_dying;
}

void
msk_liveness_add_sign(MskHostRecord *record, MskSign source, MskRecordTime at)
{
    MskHostEvidence *evidence = &record->evidence;

    if (outweighs(record, source, at)) {
        if (record->has_open_moves && !msk_host_is_alive(record)) {
            record->attempts.next = (MskRecordTime){0}; /* they are followed from now on */
        }
        evidence->absence = MSK_ABSENCE_NONE;
        evidence->is_unreported = false;
        evidence->isolated_at = (MskRecordTime){0};
        record->storage.is_cause = false;
        record->wish.fence = MSK_FENCE_BY_RULES;
    }
    if (source == MSK_SIGN_CLUSTER && msk_is_later(at, evidence->reported_at)) {
        /* Only its silence since then is left, which justifies no fencing. */
        if (evidence->absence == MSK_ABSENCE_FAILED && msk_host_state_is_undecided(record->state) &&
            !record->storage.is_cause && msk_is_later(at, evidence->proof_at)) {
            evidence->absence = MSK_ABSENCE_SILENT;
            record->wish.fence = MSK_FENCE_BY_RULES;
        }
        evidence->standing_report = MSK_ABSENCE_NONE;
        if (!msk_host_state_is_failed(record->state)) {
            evidence->is_in_storm = msk_host_stays_in_storm(record);
        }
    }
    /* That nova-compute is gone, and no longer explains a silence. */
    if (source == MSK_SIGN_BOOT && msk_is_later(at, evidence->service_failed_at)) {
        evidence->service_failed_at = (MskRecordTime){0};
    }
    if (source == MSK_SIGN_BOOT && msk_is_later(at, evidence->refuted_at)) {
        evidence->refuted_at = (MskRecordTime){0};
    }
    if (msk_is_later(at, msk_later_of(evidence->proof_at, record->power.first_off_at))) {
        /* An evacuation to this host has ended with it, even if it is back before its own. */
        evidence->off_at = msk_later_of(evidence->off_at, record->power.first_off_at);
        msk_host_record_forget_proof(record);
    }
    if (msk_is_later(at, evidence->alive_at)) {
        evidence->alive_at = at;
        evidence->alive_source = source;
    }
}

const char *
msk_sign_text(MskSign source)
{
    static const char *const texts[] = {
        [MSK_SIGN_BACKEND] = "it gives signs of life",
        [MSK_SIGN_MONITOR] = "one of its own monitors has been heard",
        [MSK_SIGN_BOOT] = "its instance monitor has seen it boot",
        [MSK_SIGN_CLUSTER] = "it has joined its cluster again",
        [MSK_SIGN_ENGINE] = "a masakari-engine is running on it",
        [MSK_SIGN_OPERATOR] = "it gives signs of life",
    };

    return texts[source];
}

/* ---- reports and proof ------------------------------------------------------------------- */

static void
set_missing_since(MskHostRecord *record, MskRecordTime at)
{
    MskHostState state = msk_host_record_state_if_alive(record);

    record->evidence.missing_since = at;
    if (!record->wish.maintenance && (state == MSK_HOST_IN_SERVICE || state == MSK_HOST_DEGRADED)) {
        record->evidence.failed_in_service_at = at;
    }
}

void
msk_liveness_end_startup(MskHostRecord *record, MskRecordTime now)
{
    set_missing_since(record, now);
    record->since = msk_later_of(record->since, now);
    msk_host_set_wait(record, MSK_WAIT_NONE, NULL, (MskWallTime){0});
}

static void
go_missing(MskHostRecord *record, MskAbsence kind, MskRecordTime at)
{
    MskHostEvidence *evidence = &record->evidence;

    if (evidence->absence == MSK_ABSENCE_NONE) {
        /* All of this was of an earlier failure. */
        record->wish.is_cancelled = false;
        record->wish.fence = MSK_FENCE_BY_RULES;
        record->power.had_power = record->power.is_overruled = false;
        record->power.cause = MSK_FAILED_UNEXPLAINED;
        record->power.started_at = evidence->isolated_at = (MskRecordTime){0};
        record->power.first_off_at = (MskRecordTime){0};
        record->power.unanswered_since = record->power.reached_at = (MskRecordTime){0};
        g_clear_pointer(&record->power.lost_with, g_free);
        if (record->state != MSK_HOST_RETURNING && !record->wish.maintenance) {
            record->back.off = MSK_LAST_OFF_NONE;
            record->back.off_at = (MskRecordTime){0};
            msk_host_record_note_on(record, MSK_LAST_ON_NONE, NULL, (MskRecordTime){0});
        }

        record->power.missed_at = at;
        set_missing_since(record, at);
        evidence->fresh_until = (MskRecordTime){0};
    } else if (kind > evidence->absence && msk_waits_at(record, MSK_WAIT_STARTUP)) {
        msk_liveness_end_startup(record, msk_later_of(at, evidence->missing_since));
    }
    evidence->absence = MAX(evidence->absence, kind);
}

void
msk_liveness_add_storage_loss(MskHostRecord *record, MskRecordTime now)
{
    go_missing(record, MSK_ABSENCE_FAILED, now);
    /* An earlier silence was another failure. */
    set_missing_since(record,
                      msk_later_of(record->evidence.missing_since, record->storage.lost_at));
    record->storage.is_cause = true;
    record->power.cause = MSK_FAILED_BY_STORAGE;
    record->power.missed_at = (MskRecordTime){0}; /* it has missed no sign of life */
    record->evidence.is_unreported = false;
    record->attempts.next = (MskRecordTime){0};
}

void
msk_liveness_drop_storage_loss(MskHostRecord *record, MskRecordTime now)
{
    record->storage.is_cause = false;
    record->power.cause = MSK_FAILED_UNEXPLAINED;
    record->evidence.absence = MSK_ABSENCE_UNCONFIRMED;
    if (record->state == MSK_HOST_FENCING) {
        record->evidence.fresh_until = msk_time_add(now, MSK_PROOF_FRESH_US);
    }
}

void
msk_liveness_add_proof(MskHostRecord *record, const MskProof *proof)
{
    MskHostEvidence *evidence = &record->evidence;
    MskRecordTime at = {proof->when_us};

    if (proof->kind != MSK_PROOF_NONE &&
        msk_is_later(at, msk_later_of(evidence->proof_at, evidence->alive_at))) {
        /* A confirmation holds until the next sign of life, and any other proof expires. */
        bool stays_confirmed = msk_host_proof(record).kind == MSK_PROOF_CONFIRMED &&
                               proof->kind != MSK_PROOF_CONFIRMED &&
                               proof->kind != MSK_PROOF_REBOOTED;

        if (!stays_confirmed) {
            msk_host_record_end_proof(record);
            evidence->proof_kind = g_strdup(msk_proof_kind_name(proof->kind));
            evidence->proof_source = g_strdup(proof->source);
        }
        evidence->proof_at = at;
        evidence->is_unreported = evidence->is_unreported && proof->kind != MSK_PROOF_CONFIRMED;
        go_missing(record, MSK_ABSENCE_FAILED, at);
        msk_host_record_note_proof(record);
        evidence->isolated_at = (MskRecordTime){0};
        if (proof->kind == MSK_PROOF_POWERED_OFF) {
            record->power.unanswered_since = (MskRecordTime){0};
        }
        /* The instances that the blocklist did not cover have waited for this. */
        if (proof->kind != MSK_PROOF_CUT_OFF && record->storage.cut_off != NULL) {
            g_clear_pointer(&record->storage.cut_off, g_free);
            g_clear_pointer(&record->storage.wait_reason, g_free);
            evidence->refuted_at = (MskRecordTime){0}; /* its old guests have ended */
            record->attempts.next = (MskRecordTime){0};
        }
    }
}

/* The API refuses the reports of a host that was evacuated without one, so the monitors repeat them
 * until the host has rejoined. One is accepted as soon as the repaired host has booted. */
static bool
may_be_rejoining(const MskHostRecord *record, MskRecordTime at)
{
    const int64_t rejoin_us = MSK_SECONDS(60);

    return record->state == MSK_HOST_RETURNING &&
           record->evidence.alive_source != MSK_SIGN_CLUSTER &&
           msk_age_us(record->evidence.alive_at, at) < rejoin_us;
}

/* A report that is dated before the last sign of life is not dropped, because its monitor's clock
 * may be behind. It is not fresh, so the host is watched before anything is done. */
void
msk_liveness_add_report(MskHostRecord *record, MskAbsence kind, MskRecordTime at,
                        const MskProof *proof, bool is_accepted)
{
    MskHostEvidence *evidence = &record->evidence;
    bool was_alive = msk_host_is_alive(record);
    bool is_old = !msk_is_later(at, evidence->alive_at);
    bool is_repeated = evidence->standing_report >= kind;
    bool has_proof = proof->kind != MSK_PROOF_NONE && proof->when_us > evidence->alive_at.us;
    bool has_lived_since =
        is_old || is_repeated ||
        (!has_proof && (proof->kind != MSK_PROOF_NONE || may_be_rejoining(record, at)));

    if (proof->kind != MSK_PROOF_NONE && record->state != MSK_HOST_EVACUATING) {
        evidence->off_at = msk_later_of(evidence->off_at, (MskRecordTime){proof->when_us});
    }
    if (is_repeated && was_alive && !has_proof && (is_old || !is_accepted)) {
        return; /* signs of life have outweighed it already */
    }
    if (!is_accepted && msk_host_record_awaits_boot(record)) {
        return; /* it repeats a failure that was already recovered; the host may be booting */
    }
    /* The host has certainly been up since, so its silence may be that of a nova-compute. */
    bool is_refuted =
        is_old && !has_proof && was_alive &&
        (evidence->service_failed_at.us != 0 || (evidence->alive_source != MSK_SIGN_BACKEND &&
                                                 evidence->alive_source != MSK_SIGN_MONITOR));

    kind = is_refuted ? MSK_ABSENCE_UNCONFIRMED : kind;
    bool is_first = was_alive || evidence->absence < kind || evidence->is_unreported;

    evidence->is_unreported = evidence->is_unreported && kind < evidence->absence;
    go_missing(record, kind, at);
    /* Nova may not have heard it yet, and would then confirm the report at once. */
    if (was_alive && !has_proof && evidence->refuted_at.us == 0 && may_be_rejoining(record, at)) {
        record->power.started_at = evidence->alive_at;
    }
    /* It is an ordinary failure from now on, unless its cluster has only seen the fencing. */
    if (kind == MSK_ABSENCE_FAILED && !is_old && record->storage.is_cause) {
        record->storage.is_cause = false;
        record->power.cause =
            record->state == MSK_HOST_FENCING ? MSK_FAILED_BY_STORAGE : MSK_FAILED_UNEXPLAINED;
    }
    if (is_first || is_accepted) {
        evidence->reported_at = msk_later_of(evidence->reported_at, at);
        evidence->fresh_until =
            has_lived_since
                ? evidence->fresh_until
                : msk_later_of(evidence->fresh_until, msk_time_add(at, MSK_PROOF_FRESH_US));
    }
    if (!is_old || evidence->alive_source != MSK_SIGN_CLUSTER) {
        evidence->standing_report = MAX(evidence->standing_report, kind);
    }
    msk_liveness_add_proof(record, proof);
}

/* Not if the host has refuted the report, nor if a dead nova-compute explains its silence. */
bool
msk_liveness_accept_unconfirmed(MskHostRecord *record)
{
    MskHostEvidence *evidence = &record->evidence;
    bool is_refuted = !msk_is_later(evidence->reported_at, evidence->alive_at) &&
                      evidence->alive_source != MSK_SIGN_BACKEND &&
                      evidence->alive_source != MSK_SIGN_MONITOR;

    if (evidence->absence != MSK_ABSENCE_UNCONFIRMED ||
        evidence->standing_report == MSK_ABSENCE_NONE || is_refuted ||
        evidence->service_failed_at.us != 0) {
        return false;
    }
    evidence->absence = MSK_ABSENCE_FAILED;
    evidence->fresh_until = record->attempts.next = (MskRecordTime){0};
    return true;
}

void
msk_liveness_request_fence(MskHostRecord *record, MskFenceWish wish)
{
    g_assert(!msk_host_is_alive(record));
    if (msk_waits_at(record, MSK_WAIT_STARTUP)) {
        msk_host_set_wait(record, MSK_WAIT_NONE, NULL, (MskWallTime){0});
    }
    record->wish.fence = wish;
    record->evidence.absence = MSK_ABSENCE_FAILED;
}

void
msk_liveness_add_power(MskHostRecord *record, MskRecordTime now)
{
    MskProof proof = msk_host_proof(record);

    if (record->power.unanswered_since.us != 0 && record->power.reached_at.us == 0 &&
        msk_age_us(record->power.unanswered_since, now) >= MSK_BMC_OUTAGE_US) {
        record->power.reached_at = now;
    }
    if (msk_host_has_stayed_off(record)) {
        record->power.started_at = now;
    }
    if ((msk_host_has_stayed_off(record) || msk_proof_stays_off(&proof)) &&
        (record->back.on == MSK_LAST_ON_NONE || record->back.on == MSK_LAST_ON_FAILED)) {
        msk_host_record_note_on(record, MSK_LAST_ON_FOUND, NULL, now);
    }
    record->power.unanswered_since = (MskRecordTime){0};
    record->power.had_power = true;
    if (msk_proof_stays_off(&proof)) {
        msk_host_record_end_proof(record);
        if (record->power.started_at.us == 0) {
            record->power.started_at = now;
        }
    }
}

void
msk_liveness_add_power_on(MskHostRecord *record, MskRecordTime ordered_at, bool has_failed)
{
    MskProof proof = msk_host_proof(record);

    if (!msk_is_later(ordered_at,
                      msk_later_of(record->evacuating_at, record->evidence.missing_since))) {
        return;
    }
    if (msk_proof_stays_off(&proof)) {
        msk_host_record_end_proof(record);
    }
    if (!has_failed) {
        record->power.started_at = msk_later_of(record->power.started_at, ordered_at);
    }
}

bool
msk_liveness_add_no_power(MskHostRecord *record, MskRecordTime now)
{
    if (!msk_waits_at(record, MSK_WAIT_STARTUP) || msk_host_has_stayed_off(record)) {
        return false;
    }
    record->evidence.off_at = now;
    msk_host_record_note_off(record, MSK_LAST_OFF_FOUND, now);
    record->power.had_power = false;
    record->power.unanswered_since = record->power.started_at = (MskRecordTime){0};
    return true;
}

/* ---- the storage heartbeat --------------------------------------------------------------- */

bool
msk_liveness_heeds_beat(const MskHostRecord *record)
{
    return record->evidence.proof_kind == NULL && !record->storage.is_cause &&
           record->storage.cut_off == NULL && record->state != MSK_HOST_DOWN &&
           !record->wish.maintenance && !msk_host_record_awaits_boot(record);
}

/* A storage network can fail for a moment, and what has been isolated so far has done no harm. So
 * neither a short stop nor a heartbeat that cannot be read ends the isolation. Pings end it only
 * for a host without a heartbeat, as the engine may have lost both with its own storage link. */
static bool
has_isolation_ended(const MskLifeCheck *check)
{
    const MskHostPing *ping = &check->contact.ping;

    if (check->beat.verdict == MSK_BEAT_UNKNOWN && !check->contact.heartbeat.is_enabled) {
        return !ping->answers_elsewhere && ping->elsewhere_until.us != 0 &&
               msk_age_us(ping->elsewhere_until, check->now) >= MSK_RECONNECT_US;
    }
    return check->beat.verdict == MSK_BEAT_ADVANCES_IN_VAIN ||
           (check->beat.verdict == MSK_BEAT_STOPPED && check->beat.stopped_us >= MSK_RECONNECT_US);
}

bool
msk_liveness_add_isolation(MskHostRecord *record, const MskLifeCheck *check)
{
    MskRecordTime *isolated_at = &record->evidence.isolated_at;
    /* Its check-ins may go on, as they do in a shutdown, or if only its pings are filtered. */
    bool begins = msk_may_run_unheard(check) && !msk_contact_is_on_time(&check->contact);

    if (msk_host_is_alive(record) || !msk_liveness_heeds_beat(record)) {
        return false;
    }
    if (isolated_at->us == 0 ? begins : has_isolation_ended(check)) {
        isolated_at->us = isolated_at->us == 0 ? check->now.us : 0;
        record->evidence.n_crashed = check->beat.n_crashed;
        return true;
    }
    /* It only rises, because another engine may have an older reading. */
    if (isolated_at->us == 0 || check->beat.n_crashed <= record->evidence.n_crashed) {
        return false;
    }
    record->evidence.n_crashed = check->beat.n_crashed;
    return true;
}

MskRecordTime
msk_isolation_end(const MskHostRecord *record, const MskHostSettings *settings)
{
    return settings->isolation_timeout_us > 0 && record->evidence.isolated_at.us != 0
               ? msk_time_add(record->evidence.isolated_at, settings->isolation_timeout_us)
               : (MskRecordTime){0};
}

/* ---- hosts that nobody reports ----------------------------------------------------------- */

/* Where a report stands, add_silence() below has the rules. */
bool
msk_liveness_heeds_silence(const MskHostRecord *record)
{
    const MskHostEvidence *evidence = &record->evidence;
    const MskSegment *segment = record->host->segment;

    if (record->wish.maintenance || (segment != NULL && !segment->enabled)) {
        return false;
    }
    if (!msk_host_is_alive(record)) {
        return evidence->is_unreported && evidence->absence == MSK_ABSENCE_SILENT;
    }
    return evidence->standing_report == MSK_ABSENCE_NONE;
}

bool
msk_liveness_add_silence(MskHostRecord *record, bool is_fenceable, MskRecordTime now)
{
    if (!msk_liveness_heeds_silence(record) || (!msk_host_is_alive(record) && !is_fenceable)) {
        return false;
    }
    go_missing(record, is_fenceable ? MSK_ABSENCE_FAILED : MSK_ABSENCE_SILENT, now);
    record->evidence.is_unreported = true;
    record->attempts.next = (MskRecordTime){0};
    return true;
}

/* The sign of life is later than the host's last answer, so msk_host_is_lost() is false from now on
 * until the host has spoken. A bad link therefore causes few alarms. */
bool
msk_liveness_end_loss(MskHostRecord *record, const MskLifeCheck *check)
{
    if (!record->evidence.is_unreported || record->evidence.absence != MSK_ABSENCE_SILENT ||
        check->contact.ping.state == MSK_PING_LOST || !msk_contact_is_on_time(&check->contact)) {
        return false;
    }
    /* Three missed pings and nothing else are no reason to hold another host for minutes. */
    if (!msk_is_later(check->contact.seen_at, record->evidence.missing_since)) {
        record->power.missed_at = (MskRecordTime){0};
    }
    msk_liveness_add_sign(record, MSK_SIGN_BACKEND, msk_time_add(host_loss(record), 1));
    return true;
}

bool
msk_host_would_die_unseen(const MskHostRecord *record)
{
    return record->evidence.service_failed_at.us != 0 &&
           record->evidence.standing_report != MSK_ABSENCE_NONE;
}

bool
msk_liveness_add_unknown_power(MskHostRecord *record, MskRecordTime monitor_at, MskRecordTime now)
{
    MskRecordTime heard_at = msk_later_of(record->evidence.alive_at, monitor_at);

    /* The open moves of a missing host would wait for proof that it is off. */
    if (!msk_host_is_alive(record) || !msk_host_would_die_unseen(record) ||
        record->has_open_moves || msk_age_us(heard_at, now) < MSK_LAST_REPORT_US) {
        return false;
    }
    go_missing(record, MSK_ABSENCE_SILENT, now);
    return true;
}

/* ---- what the backend sees --------------------------------------------------------------- */

bool
msk_liveness_date_loss(MskHostRecord *record, const MskLifeCheck *check)
{
    const MskLife *life = &check->life;

    if (msk_host_is_alive(record) || life->silent_since_us == 0 || !msk_backend_knows_host(life)) {
        return false;
    }
    MskRecordTime silent_since =
        msk_time_add(check->now, life->silent_since_us - check->read_at.mono_us);
    MskRecordTime last_sign =
        msk_later_of(msk_later_of(silent_since, check->contact.seen_at), record->evidence.alive_at);
    MskRecordTime due =
        msk_host_is_lost(record, check)
            ? msk_time_add(check->contact.ping.answered_at, MSK_SETTLE_US)
            : msk_time_add(last_sign, MAX(life->interval_us, MSK_SECONDS(MSK_CHECK_IN_OFTEN_S)));

    /* The two clocks are never read at quite the same moment, and that must not cause writes. */
    if (msk_age_us(due, record->power.missed_at) < MSK_GATE_POLL_US) {
        return false;
    }
    record->power.missed_at = due;
    return true;
}

static bool
add_answer(MskHostRecord *record, const MskLifeCheck *check)
{
    MskHostEvidence *evidence = &record->evidence;
    MskRecordTime loss = msk_liveness_loss(record);
    MskRecordTime at = msk_later_of(msk_life_check_last_heard(check), msk_time_add(loss, 1));
    /* One heartbeat may have been on its way when nova-compute died. */
    bool is_service_back =
        evidence->service_failed_at.us != 0 && check->life.signs == MSK_SIGNS_STEADY;
    bool is_news = !msk_host_is_alive(record) && (outweighs(record, MSK_SIGN_BACKEND, at) ||
                                                  !msk_is_later(evidence->alive_at, loss));

    if (is_service_back) {
        evidence->service_failed_at = (MskRecordTime){0};
    }
    if (is_news) {
        msk_liveness_add_sign(record, MSK_SIGN_BACKEND, at);
    }
    return is_service_back || is_news;
}

/* A libvirt daemon can restart, or hang by itself. */
static bool
has_libvirt_stayed_silent(const MskLifeCheck *check)
{
    return !check->has_heartbeats && check->life.peers_since_us != 0 &&
           check->life.checked_us - check->life.silent_since_us >= MSK_NOVA_DOWN_US &&
           check->contact.seen_at.us != 0 &&
           msk_age_us(check->contact.seen_at, check->now) >= MSK_NOVA_DOWN_US;
}

static bool
add_silence(MskHostRecord *record, const MskLifeCheck *check)
{
    MskHostEvidence *evidence = &record->evidence;
    bool is_returning = record->state == MSK_HOST_RETURNING;
    bool is_reported = evidence->standing_report != MSK_ABSENCE_NONE;
    bool is_dead = check->life.verdict == MSK_LIFE_DEAD;
    bool has_stopped = is_dead || (check->life.signs == MSK_SIGNS_STOPPED &&
                                   (is_returning || !check->has_heartbeats));

    /* A dead nova-compute explains the silence of a living host. */
    if (!has_stopped || evidence->service_failed_at.us != 0) {
        return false;
    }
    /* So does a boot, until the backend has heard the host for the first time. */
    bool was_heard = evidence->alive_source == MSK_SIGN_BACKEND ||
                     msk_is_later(msk_life_check_last_heard(check), evidence->alive_at);
    bool is_overdue = is_reported && msk_age_us(evidence->alive_at, check->now) >=
                                         check->settings->heartbeat_age_us;
    MskAbsence before = evidence->absence;

    if (before == MSK_ABSENCE_NONE && (is_returning || is_reported) && (was_heard || is_overdue)) {
        go_missing(record, MSK_ABSENCE_SILENT, check->now);
        evidence->is_unreported = !is_reported;     /* missing.h then decides about it */
        record->attempts.next = (MskRecordTime){0}; /* whatever ended the earlier ones */
    }
    /* The notification of its return may have been lost, so an old report justifies a fencing only
     * while a host monitor says that the host is still outside. */
    bool is_outside =
        check->contact.is_in_corosync &&
        (check->contact.cluster == MSK_CLUSTER_LOST || check->contact.cluster == MSK_CLUSTER_LEFT);
    bool is_recent = msk_age_us(evidence->reported_at, evidence->missing_since) <
                     check->settings->hold_timeout_us;

    if (evidence->absence == MSK_ABSENCE_SILENT &&
        evidence->standing_report == MSK_ABSENCE_FAILED &&
        (is_dead ? is_recent || is_outside : is_outside && has_libvirt_stayed_silent(check))) {
        evidence->absence = MSK_ABSENCE_FAILED;
    }
    return evidence->absence != before;
}

/* A boot that its monitors have seen beats the heartbeats. */
static bool
has_outlived_evacuation(const MskHostRecord *record, const MskLifeCheck *check)
{
    const MskHostEvidence *evidence = &record->evidence;
    bool has_booted = msk_is_later(check->contact.boot_seen_at, evidence->missing_since) ||
                      (evidence->alive_source == MSK_SIGN_BOOT &&
                       msk_is_later(evidence->alive_at, evidence->missing_since));

    return msk_was_evacuated_as_off(record) &&
           (msk_checks_in_with_old_boot(record, &check->contact) ||
            (!has_booted && msk_judge_beats(record, check) == MSK_BEATS_UNBROKEN));
}

static bool
add_refutation(MskHostRecord *record, const MskLifeCheck *check)
{
    MskRecordTime *refuted_at = &record->evidence.refuted_at;

    if (refuted_at->us == 0 && has_outlived_evacuation(record, check)) {
        *refuted_at = check->now;
        return true;
    }
    if (refuted_at->us != 0 && msk_is_later(check->contact.boot_seen_at, *refuted_at)) {
        *refuted_at = (MskRecordTime){0};
        return true;
    }
    return false;
}

/* Corosync only says that the host has left its cluster, as at each update of its package. Consul
 * or a script can mean that the host has lost another network. */
static bool
has_only_left_corosync(const MskHostRecord *record, const MskLifeCheck *check)
{
    const MskHostContact *contact = &check->contact;

    return contact->is_in_corosync && !contact->is_shutting_down && !msk_host_is_alive(record) &&
           msk_is_later(record->evidence.fresh_until, check->now) && !record->storage.is_cause &&
           record->evidence.proof_kind == NULL && msk_host_state_is_undecided(record->state) &&
           msk_age_us(host_loss(record), contact->seen_at) > MSK_STAMP_DELAY_US;
}

static bool
add_signs(MskHostRecord *record, const MskLifeCheck *check)
{
    const MskHostEvidence *evidence = &record->evidence;
    bool voids_proof =
        evidence->proof_kind != NULL && msk_is_later(check->monitor_at, evidence->proof_at);

    if (has_only_left_corosync(record, check)) {
        record->evidence.fresh_until = (MskRecordTime){0};
        msk_liveness_add_sign(record, MSK_SIGN_MONITOR, check->contact.seen_at);
        return true;
    }
    if (msk_life_check_has_sign(check)) {
        return add_answer(record, check);
    }
    if (!msk_host_is_alive(record) &&
        (voids_proof || outweighs(record, MSK_SIGN_MONITOR, check->monitor_at))) {
        msk_liveness_add_sign(record, MSK_SIGN_MONITOR, check->monitor_at);
        return true;
    }
    return msk_liveness_end_loss(record, check) || add_silence(record, check);
}

/* The notification that the host has rejoined its cluster can be lost, with a monitor's state
 * folder or by a restore. The report would then stand for ever, and the host's next reboot would
 * get no absence_wait. */
static bool
add_membership(MskHostRecord *record, const MskLifeCheck *check)
{
    MskHostEvidence *evidence = &record->evidence;
    MskRecordTime changed_at = msk_later_of(evidence->reported_at, record->since);

    if (evidence->standing_report == MSK_ABSENCE_NONE || !msk_host_is_alive(record) ||
        check->contact.cluster != MSK_CLUSTER_MEMBER ||
        msk_age_us(changed_at, check->now) < MSK_STALLED_US) {
        return false;
    }
    evidence->standing_report = MSK_ABSENCE_NONE;
    evidence->is_in_storm = msk_host_stays_in_storm(record);
    return true;
}

bool
msk_liveness_add_check(MskHostRecord *record, const MskLifeCheck *check)
{
    bool is_refuted = add_refutation(record, check);
    bool has_rejoined = add_membership(record, check);
    bool has_changed = add_signs(record, check);

    has_changed = msk_liveness_add_isolation(record, check) || has_changed;
    return msk_liveness_date_loss(record, check) || has_changed || is_refuted || has_rejoined;
}
