/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/silence.h"

#include "engine/host/wait.h"
#include "engine/settings/time_limits.h"

bool
msk_life_is_quiet(const MskLife *life)
{
    return life->verdict != MSK_LIFE_UNREACHABLE && life->verdict != MSK_LIFE_NO_SERVICE &&
           life->checked_us - life->silent_since_us >= MSK_NOVA_HEARTBEAT_US;
}

bool
msk_life_is_overdue(const MskLife *life)
{
    bool has_missed_one = life->interval_us != 0 && life->checked_us - life->silent_since_us >=
                                                        life->interval_us + MSK_SILENCE_POLL_US;

    return msk_life_is_quiet(life) ||
           (life->verdict != MSK_LIFE_UNREACHABLE && life->verdict != MSK_LIFE_NO_SERVICE &&
            (has_missed_one || life->signs == MSK_SIGNS_STOPPED));
}

bool
msk_contact_is_on_time(const MskHostContact *contact)
{
    return contact->seen_at.us != 0 && msk_age_us(contact->seen_at, contact->now) <
                                           contact->interval_us + MSK_CHECK_IN_DELAY_US;
}

/* A monitor that was stopped in good order is not expected back, unless its host is rebooting. */
static bool
expects_check_in(const MskHostContact *contact)
{
    return contact->interval_us != 0 || (contact->is_shutting_down && contact->seen_at.us != 0);
}

/* These two return for how long the host has been silent while another host was heard. */

static int64_t
backend_silence_us(const MskLife *life)
{
    return life->peers_since_us != 0
               ? life->checked_us - MAX(life->silent_since_us, life->peers_since_us)
               : 0;
}

static int64_t
check_in_silence_us(const MskHostContact *contact)
{
    return expects_check_in(contact) && contact->peers_since.us != 0
               ? msk_age_us(msk_later_of(contact->seen_at, contact->peers_since), contact->now)
               : 0;
}

/* A monitor that died last week, and a nova-compute that dies today, are two faults of a living
 * host. The last heartbeat lies between two polls, and both have to be close to the last check-in.
 */
static bool
have_stopped_together(const MskLifeCheck *check)
{
    const MskLife *life = &check->life;
    int64_t check_in_us = check->read_at.mono_us - msk_age_us(check->contact.seen_at, check->now);
    int64_t earliest_us = life->alive_after_us;
    int64_t latest_us = life->silent_since_us;

    /* nova-api was unreachable when the heartbeats stopped, or this engine did not run yet. */
    if (life->stamp_age_us > 0 &&
        (earliest_us == 0 || latest_us - earliest_us > MSK_TOGETHER_US / 2)) {
        earliest_us = latest_us = life->checked_us - life->stamp_age_us;
    }
    /* RabbitMQ has hidden the heartbeats of all hosts, and this one may have sent them until then.
     */
    if (life->has_stopped_with_peers && earliest_us != 0) {
        earliest_us = MAX(earliest_us, MIN(check_in_us, life->peers_since_us));
    }
    /* A shutdown stops nova-compute first, and the instance monitor after the last guest. */
    return expects_check_in(&check->contact) && earliest_us != 0 &&
           (check->contact.is_shutting_down || check_in_us - earliest_us <= MSK_TOGETHER_US) &&
           latest_us - check_in_us <= MSK_TOGETHER_US;
}

/* Whether another host is known to have run ever since this one was last heard. Otherwise the whole
 * site may have lost its power, and its hosts boot one after another. */
static bool
has_witness(const MskLifeCheck *check)
{
    const MskLife *life = &check->life;
    const MskHostContact *contact = &check->contact;

    return (life->peers_since_us != 0 && life->peers_since_us <= life->up_at_us) ||
           (contact->peers_boot_seen_at.us != 0 &&
            !msk_is_later(contact->peers_boot_seen_at, contact->seen_at));
}

bool
msk_were_all_silent(const MskLifeCheck *check)
{
    return check->contact.seen_at.us != 0 && has_witness(check) &&
           msk_is_later(check->contact.peers_since, check->contact.seen_at) &&
           check->life.peers_since_us > check->life.silent_since_us;
}

/* Nova shows a host down only after service_down_time, which allows for its report_interval. A dead
 * conductor could be the cause of that, but not of missing check-ins as well. */
static bool
is_down_for_backend(const MskLifeCheck *check, int64_t silence_us)
{
    if (!check->has_heartbeats) {
        return silence_us >= MSK_NOVA_DOWN_US;
    }
    return check->life.verdict == MSK_LIFE_DEAD ||
           (check->life.verdict == MSK_LIFE_SILENT && !check->life.is_forced_down &&
            have_stopped_together(check) &&
            MIN(silence_us, check_in_silence_us(&check->contact)) >= MSK_NOVA_DOWN_US);
}

/* @ret_grace_us: (out) what is left of startup_grace for a host that is missing.
 * Returns: (static) (nullable) why the host is not missing. */
static const char *
explain_silence(const MskHostRecord *record, const MskLifeCheck *check, int64_t *ret_grace_us)
{
    const MskLife *life = &check->life;
    const MskHostContact *contact = &check->contact;
    /* Only the hosts of its segment vouch for its cell, and a whole rack can lose its power.
     * Check-ins do not pass through the cells, so any host vouches for those. */
    int64_t silence_us =
        life->peers_since_us != 0 || !check->has_heartbeats
            ? backend_silence_us(life)
            : MIN(life->checked_us - life->silent_since_us, check_in_silence_us(contact));

    if (!msk_life_is_quiet(life)) {
        return life->reason;
    }
    if (msk_contact_is_on_time(contact)) {
        return "its monitors check in";
    }
    if (silence_us < MSK_NOVA_HEARTBEAT_US) {
        return "no other host has been heard for long enough, so the control plane may be at fault";
    }
    /* A remote node of Pacemaker stays a member for a minute after its death. */
    if (contact->cluster == MSK_CLUSTER_MEMBER &&
        MIN(silence_us, check_in_silence_us(contact)) < MSK_NOVA_HEARTBEAT_US + MSK_REPORT_DUE_US) {
        return "its cluster still sees it";
    }
    /* Just after a power cut of the site, the check-ins of other hosts are not overdue yet. */
    bool are_both_silent =
        life->peers_since_us != 0 && have_stopped_together(check) &&
        check_in_silence_us(contact) >= contact->interval_us + MSK_CHECK_IN_DELAY_US &&
        (!check->has_heartbeats || (life->interval_us != 0 && silence_us >= 2 * life->interval_us));

    if (!are_both_silent && !is_down_for_backend(check, silence_us)) {
        return "it has not been silent for long enough";
    }
    if ((record->evidence.service_failed_at.us != 0 || record->state == MSK_HOST_RETURNING) &&
        check_in_silence_us(contact) < MSK_NOVA_DOWN_US) {
        return "its nova-compute is dead or still booting, so only check-ins could show its death";
    }
    /* The waits below count from the last sign of life of any kind. */
    MskRecordTime heard_at =
        msk_later_of(msk_later_of(contact->seen_at, check->monitor_at), record->evidence.alive_at);

    silence_us = MIN(silence_us, msk_age_us(heard_at, check->now));
    if (silence_us < MSK_NOVA_HEARTBEAT_US) {
        return "it has just given a sign of life";
    }
    /* Host monitors that never check in may watch a host whose own monitors do not either. */
    if ((contact->cluster == MSK_CLUSTER_LOST || contact->seen_at.us == 0) &&
        silence_us < MSK_NOVA_HEARTBEAT_US + MSK_REPORT_DUE_US) {
        return "its host monitor is about to report it";
    }
    if ((contact->is_shutting_down || contact->cluster == MSK_CLUSTER_LEFT) &&
        silence_us < check->settings->absence_wait_us) {
        return "it has announced its shutdown, and [host_failure] absence_wait has not passed";
    }
    *ret_grace_us = has_witness(check) ? 0 : check->settings->startup_grace_us - silence_us;
    if (*ret_grace_us > 0 && silence_us < MSK_NOVA_DOWN_US) {
        return "all hosts were silent, as after a power cut, and the others have only just booted";
    }
    return NULL;
}

/* Returns: (static) (nullable) why no length of silence would have the missing host fenced. */
static const char *
refuse_fencing(const MskHostRecord *record, const MskLifeCheck *check)
{
    bool may_be_blocked =
        record->power.unanswered_since.us != 0 &&
        (msk_beat_allows_blocklist(check->beat) || msk_beat_awaits_blocklist(check->beat));

    if (check->contact.cluster == MSK_CLUSTER_MEMBER) {
        return "its cluster still sees it";
    }
    if (record->evidence.isolated_at.us != 0 && check->settings->isolation_timeout_us == 0) {
        return "its storage heartbeat advances";
    }
    if (!check->settings->fences_silent_hosts && !may_be_blocked) {
        return "[host_failure] fence_silent_hosts is not set";
    }
    if (!expects_check_in(&check->contact)) {
        return "no monitor of it was checking in, and only an operator can have it fenced for its "
               "heartbeats alone";
    }
    if (!have_stopped_together(check) || record->evidence.service_failed_at.us != 0) {
        return "its heartbeats and its check-ins are not known to have stopped together, so they "
               "may be two faults of a living host. Only an operator can have it fenced";
    }
    if (check->life.peers_since_us == 0) {
        return "Nova hears no other host of its failover segment. Until it does, only an operator "
               "can have it fenced";
    }
    return NULL;
}

/* Nova's time stamp has to follow the heartbeats, or its silence would mean nothing before
 * service_down_time. The interval is known only to within one poll. Returns: 0 if it does not. */
static int64_t
silence_with_third_signal_us(const MskLifeCheck *check)
{
    if (!check->has_heartbeats) {
        return MSK_THREE_SIGNALS_US;
    }
    return check->life.interval_us != 0
               ? MAX(MSK_THREE_SIGNALS_US, 2 * (check->life.interval_us + MSK_SILENCE_POLL_US))
               : 0;
}

static MskSilence
not_before(const MskLifeCheck *check, int64_t lacking_us, const char *reason)
{
    return (MskSilence){MSK_SILENCE_MISSING, reason, .due = msk_time_add(check->now, lacking_us)};
}

static MskSilence
judge_missing(const MskHostRecord *record, const MskLifeCheck *check)
{
    const MskBeat *beat = &check->beat;
    const char *refusal = refuse_fencing(record, check);
    int64_t backend_us = backend_silence_us(&check->life);
    int64_t silence_us = MIN(backend_us, check_in_silence_us(&check->contact));
    int64_t short_wait_us = silence_with_third_signal_us(check);
    int64_t isolation_left_us = msk_age_us(check->now, msk_isolation_end(record, check->settings));
    int64_t missing_us =
        msk_host_is_alive(record) ? 0 : msk_age_us(record->evidence.missing_since, check->now);

    if (refusal != NULL) {
        return (MskSilence){.grade = MSK_SILENCE_MISSING, .reason = refusal};
    }
    if (isolation_left_us > 0) {
        return not_before(check, isolation_left_us,
                          "it is isolated, and [host_failure] isolation_timeout has not passed");
    }
    if (beat->verdict != MSK_BEAT_STOPPED || short_wait_us == 0 || silence_us < short_wait_us ||
        msk_host_is_alive(record)) {
        if (silence_us < MSK_NOVA_DOWN_US || !is_down_for_backend(check, backend_us)) {
            int64_t wait_us = beat->verdict == MSK_BEAT_STOPPED && short_wait_us != 0
                                  ? MIN(short_wait_us, MSK_NOVA_DOWN_US)
                                  : MSK_NOVA_DOWN_US;

            return not_before(check, wait_us - silence_us,
                              wait_us < MSK_NOVA_DOWN_US
                                  ? "its storage heartbeat has stopped, and it is fenced when its "
                                    "other signals have been missing for long enough"
                                  : "it is fenced after a minute of silence in which other hosts "
                                    "are heard");
        }
        /* Hosts that lose their network together are found one by one, and the storm gate has to
         * know all of them before the first is fenced. */
        if (missing_us < MSK_NOVA_HEARTBEAT_US) {
            return not_before(check, MSK_NOVA_HEARTBEAT_US - missing_us,
                              "it is fenced once it is known how many hosts are silent");
        }
    }
    if (check->settings->fences_silent_hosts) {
        return (MskSilence){MSK_SILENCE_FENCEABLE, .due = check->now};
    }
    return msk_beat_allows_blocklist(*beat)
               ? (MskSilence){MSK_SILENCE_BLOCKABLE, "[host_failure] fence_silent_hosts is not set",
                              .due = check->now}
               : not_before(check, MSK_BEAT_BLOCK_US - beat->stopped_us,
                            "its storage heartbeat has not stopped for long enough");
}

MskSilence
msk_judge_silence(const MskHostRecord *record, const MskLifeCheck *check)
{
    int64_t grace_us = 0;
    const char *reason = explain_silence(record, check, &grace_us);

    if (reason != NULL) {
        return (MskSilence){.grade = MSK_SILENCE_NONE, .reason = reason};
    }
    if (grace_us > 0 || msk_waits_at(record, MSK_WAIT_STARTUP)) {
        return (MskSilence){.grade = MSK_SILENCE_MISSING,
                            .reason = "all hosts were silent, as after a power cut, and "
                                      "[host_failure] startup_grace has not passed",
                            .grace_end = msk_time_add(check->now, MAX(grace_us, 0))};
    }
    return judge_missing(record, check);
}

/* ---- what such a host waits for ---------------------------------------------------------- */

/* The time is promised only if something can carry the fencing out: a device that has answered,
 * which for such a host is a verified one, or the blocklist. */
static MskRecordTime
promised_time(const MskHostRecord *record, const MskLifeCheck *check, MskRecordTime due)
{
    MskRecordTime blocked_at = msk_time_add(check->now, MSK_BEAT_BLOCK_US - check->beat.stopped_us);

    if (due.us == 0 || (record->power.had_power && record->power.unanswered_since.us == 0)) {
        return due;
    }
    return msk_beat_awaits_blocklist(check->beat)   ? msk_later_of(due, blocked_at)
           : msk_beat_allows_blocklist(check->beat) ? due
                                                    : (MskRecordTime){0};
}

void
msk_note_startup_wait(MskHostRecord *record, const MskLifeCheck *check, MskSilence silence)
{
    if (!msk_is_later(silence.grace_end, check->now) ||
        !msk_host_state_is_undecided(record->state)) {
        return;
    }
    g_autofree char *reason =
        g_strdup_printf("host '%s' has not come back: %s", record->host->name, silence.reason);

    record->evidence.failed_in_service_at = (MskRecordTime){0}; /* it is no part of a storm yet */
    msk_host_set_wait(record, MSK_WAIT_STARTUP, reason,
                      msk_to_wall(silence.grace_end, record->ahead_us));
}

/* Each engine polls Nova by itself. One that has yet to find the host missing must not withdraw the
 * fencing that another has announced, or is about to announce. */
static bool
may_lag_behind(const MskHostRecord *record, const MskLifeCheck *check)
{
    return record->wait_until.wall_us > msk_to_wall(check->now, record->ahead_us).wall_us ||
           msk_age_us(record->evidence.missing_since, check->now) < MSK_NOVA_HEARTBEAT_US;
}

bool
msk_note_silent_wait(MskHostRecord *record, const MskLifeCheck *check)
{
    const MskHostEvidence *evidence = &record->evidence;
    MskWaitKind was = msk_stored_wait(record);

    if (!msk_host_state_is_undecided(record->state) || msk_host_is_alive(record) ||
        evidence->absence == MSK_ABSENCE_FAILED || record->wish.maintenance ||
        record->attempts.is_claimed || was == MSK_WAIT_DEVICE) {
        return false;
    }
    if (was == MSK_WAIT_STARTUP) {
        if (record->wait_until.wall_us > msk_to_wall(check->now, record->ahead_us).wall_us) {
            return false;
        }
        msk_liveness_end_startup(record, check->now);
        return true;
    }
    const char *name = record->host->name;
    MskSilence silence =
        evidence->is_unreported ? msk_judge_silence(record, check) : (MskSilence){0};
    MskRecordTime due = promised_time(record, check, silence.due);
    MskWallTime until = msk_to_wall(due, record->ahead_us);
    MskWaitKind kind = MSK_WAIT_PROOF;
    g_autofree char *reason = NULL;

    if (evidence->isolated_at.us != 0) {
        kind = MSK_WAIT_ISOLATED;
        reason = msk_describe_isolation(record);
    } else if (evidence->is_unreported && check->contact.cluster == MSK_CLUSTER_MEMBER) {
        kind = MSK_WAIT_ISOLATED;
        reason = g_strdup_printf("the heartbeats and check-ins of host '%s' have stopped, but its "
                                 "cluster still sees it, so its instances are probably running",
                                 name);
    } else if (check->beat.verdict == MSK_BEAT_PENDING) {
        kind = MSK_WAIT_ISOLATION_CHECK;
        reason = g_strdup_printf("the storage heartbeat of host '%s' is being read", name);
        until = (MskWallTime){0};
    } else if (evidence->is_unreported && record->power.had_power &&
               record->power.unanswered_since.us == 0) {
        if (silence.grade == MSK_SILENCE_NONE && may_lag_behind(record, check)) {
            return false;
        }
        reason = g_strdup_printf("host '%s' is silent, but has power. %s%s", name,
                                 silence.reason != NULL ? "It is not fenced now: "
                                                        : "It is to be fenced",
                                 silence.reason != NULL ? silence.reason : "");
    } else if (was == MSK_WAIT_PROOF || was == MSK_WAIT_NONE) {
        kind = was;
        reason = g_strdup(record->wait_reason); /* the query of its devices has stored it */
    } else {
        reason = g_strdup_printf("host '%s' is missing, and nothing says whether it is off", name);
    }
    /* Each engine, and each check, arrives at a slightly different time. */
    if (kind == was && g_strcmp0(reason, record->wait_reason) == 0 &&
        ABS(until.wall_us - record->wait_until.wall_us) <= 2 * MSK_SILENCE_POLL_US) {
        return false;
    }
    msk_host_set_wait(record, kind, reason, until);
    return true;
}
