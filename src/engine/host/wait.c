/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/wait.h"

#include "engine/host/life_facts.h"
#include "engine/host/way_back.h"
#include "engine/settings/time_limits.h"
#include "store/records/hosts/host_states.h"

#define LOST_TOGETHER "Several hosts were lost together, which suggests a network fault. "
/* A host that is off already has a row of its own, as no power-off has to be announced for it. */
#define STORM_GATE                                                                                 \
    .name = "storm",                                                                               \
    .outlook = LOST_TOGETHER "The engine waits for them to come back, or for you.",                \
    .is_hold = true, .need = "hold", .life_poll_us = MSK_SECONDS(5), .keeps_place = true,          \
    .advice = "If the network is at fault, 'masakari-manage recovery pause' holds the hosts "      \
              "whatever this gate does. If the host has really failed, run",                       \
    .remedy = MSK_DO_RELEASE
#define STORM_POWER_OFF                                                                            \
    .timed_outlook = LOST_TOGETHER "The engine waits, and then powers off and evacuates those "    \
                                   "that are still missing. If the network needs longer, pause "   \
                                   "the recovery.",                                                \
    .prevention = MSK_DO_PAUSE

#define NO_DEVICE_ANSWERS                                                                          \
    "The engine evacuates nothing without proof that the host is off, and no fence device "        \
    "answers."
#define PROOF_OR_LIFE "proof that it is off, or a sign of life"
#define REPAIR_DEVICE                                                                              \
    .advice = "Repair the host's fence device, or make sure that the host is powered off and run", \
    .remedy = MSK_DO_CONFIRM_OFF
#define RETRY                                                                                      \
    .advice = "'masakari-status incidents' says what each instance needs. A retry helps only "     \
              "when the cause is gone; then run",                                                  \
    .remedy = MSK_DO_RETRY

static const MskWaitType types[MSK_N_WAITS] = {
    [MSK_WAIT_NONE] = {.end = MSK_ENDS_SOON, .room = MSK_CLAIMS_NO_ROOM},

    [MSK_WAIT_PAUSED] = {.name = "paused",
                         .outlook = "The engine does nothing about it until the pause ends.",
                         .is_hold = true,
                         .need = "hold",
                         .life_poll_us = MSK_SECONDS(5),
                         .advice = "When the planned work is done, run",
                         .remedy = MSK_DO_RESUME},
    [MSK_WAIT_ARMED] =
        {.name = "armed",
         .outlook = "The engine does nothing about it while the recovery of hosts is turned off.",
         .is_hold = true,
         .need = "hold",
         .life_poll_us = MSK_SECONDS(5),
         .advice =
             "Turn the recovery of hosts on again in [host_failure], and reload masakari-engine"},
    [MSK_WAIT_ISOLATED] =
        {.name = MSK_WAITS_WHILE_ISOLATED,
         .outlook = "It is isolated: it still runs, but the control plane does not reach it. The "
                    "engine leaves it and its instances alone until it answers again.",
         .timed_outlook = "It is isolated: it still runs, but the control plane does not reach it. "
                          "The engine powers it off and evacuates it if that lasts for "
                          "[host_failure] isolation_timeout.",
         .prevention = MSK_DO_BEGIN_MAINTENANCE,
         .need = "isolated",
         .life_poll_us = MSK_SECONDS(2),
         .advice = "Its instances are probably working, so repair the host's management network. "
                   "To power it off and evacuate it instead, run",
         .remedy = MSK_DO_FENCE},
    [MSK_WAIT_ISOLATION_CHECK] =
        {.name = "isolation_check",
         .end = MSK_ENDS_SOON,
         .outlook = "The engine reads its storage heartbeat or its pings, to find out whether it "
                    "still runs.",
         .is_routine = true,
         .life_poll_us = MSK_SECONDS(1),
         .keeps_place = true,
         .advice =
             "Wait for the answer, which takes seconds. To power the host off without it, run",
         .remedy = MSK_DO_FENCE},
    [MSK_WAIT_STORM] = {STORM_GATE, STORM_POWER_OFF},
    [MSK_WAIT_STORAGE] =
        {.name = "storage",
         .outlook = "The engine evacuates it when the storage works again.",
         .life_poll_us = MSK_SECONDS(5),
         .keeps_place = true,
         .advice = "Repair the storage. If the instances of this host do not use it, run",
         .remedy = MSK_DO_RELEASE},
    [MSK_WAIT_RATE] =
        {.name = "rate",
         .outlook = "Many other hosts come first. The engine evacuates it when it has its turn.",
         .timed_outlook = "Other hosts come first. When it has its turn, the engine powers it off "
                          "unless it is off, and evacuates it.",
         .prevention = MSK_DO_PAUSE,
         .life_poll_us = MSK_SECONDS(5),
         .keeps_place = true,
         .advice = "Wait for the host's turn, or run",
         .remedy = MSK_DO_RELEASE},
    [MSK_WAIT_PROOF] = {.name = "fencing",
                        .outlook =
                            "The engine evacuates nothing without proof that the host is off.",
                        .is_retried = true,
                        .life_poll_us = MSK_SECONDS(1),
                        .gives_up = true,
                        REPAIR_DEVICE},
    [MSK_WAIT_HEARTBEAT] =
        {.name = "heartbeat",
         .end = MSK_ENDS_SOON,
         .outlook = "The engine evacuates it when Nova has missed its heartbeats for long enough.",
         .life_poll_us = MSK_SECONDS(1),
         .gives_up = true,
         .keeps_place = true,
         .advice =
             "Wait until Nova shows the host down, or make sure that it is powered off and run",
         .remedy = MSK_DO_CONFIRM_OFF},

    [MSK_WAIT_DEVICE] =
        {.name = "device",
         .outlook = "The engine powers nothing off, because a fence device may have switched the "
                    "wrong host.",
         .life_poll_us = MSK_SECONDS(5),
         .advice = "Make sure that the host that was to be fenced is off, power the other one on, "
                   "and correct the addresses of the fence devices. Warning: with a wrong address, "
                   "the next fencing powers off another healthy host. When they are right, run",
         .remedy = MSK_DO_RELEASE},
    [MSK_WAIT_NETWORK] = {STORM_GATE, STORM_POWER_OFF},
    [MSK_WAIT_SHUTDOWN] =
        {.name = "shutdown",
         .outlook = "It has announced its shutdown. The engine waits for it to come back.",
         .timed_outlook = "It has announced its shutdown. The engine gives it time to reboot, and "
                          "powers it off and evacuates it if it stays missing.",
         .prevention = MSK_DO_BEGIN_MAINTENANCE,
         .life_poll_us = MSK_SECONDS(5),
         .advice = "Wait for the host to come back. To power it off and evacuate it now, run",
         .remedy = MSK_DO_FENCE},
    [MSK_WAIT_CHECK_IN] =
        {.name = "check_in",
         .end = MSK_ENDS_SOON,
         .outlook = "The engine gives it a moment to be heard. If it stays silent, the engine "
                    "powers it off and evacuates it.",
         .is_routine = true,
         .life_poll_us = MSK_SECONDS(1),
         .keeps_place = true,
         .advice = "Wait for the host to be heard. To power it off and evacuate it now, run",
         .remedy = MSK_DO_FENCE},
    [MSK_WAIT_GAIN] =
        {.name = "gain",
         .outlook = "The engine leaves its power on, because cutting it would bring no instance "
                    "back.",
         .timed_outlook =
             "The engine gives it time to boot, and powers it off if it stays missing.",
         .prevention = MSK_DO_BEGIN_MAINTENANCE,
         .life_poll_us = MSK_SECONDS(5),
         .advice = "Wait for the host to come back. To power it off now, and evacuate what can be "
                   "evacuated, run",
         .remedy = MSK_DO_FENCE},

    [MSK_WAIT_STARTUP] =
        {.name = "startup",
         .outlook = "The engine gives it time to boot.",
         .timed_outlook = "The whole site may have lost its power, so the engine gives it time to "
                          "boot. If it stays missing, it is then recovered like any silent host.",
         .is_routine = true,
         .life_poll_us = MSK_SECONDS(5),
         .advice = "Wait for the host to boot. To evacuate it now, use 'masakari-manage host "
                   "fence'. If it has stayed off, run",
         .remedy = MSK_DO_POWER_ON,
         .need = "start"},

    [MSK_WAIT_SCHEDULER] =
        {.name = "scheduler",
         .outlook = "The engine goes on with the evacuation when Nova's services run again.",
         .life_poll_us = MSK_SECONDS(2),
         .advice = "Start that service of Nova; the evacuation then continues by itself"},
    [MSK_WAIT_START_ORDER] = {.name = MSK_WAITS_FOR_START_ORDER},
    [MSK_WAIT_BOOT] =
        {.name = MSK_WAITS_FOR_BOOT,
         .outlook = "The instances that are left on it are not evacuated. They stay down until "
                    "it has booted.",
         .timed_outlook =
             "It is being powered on. The engine then starts the instances that are left on it.",
         .room = MSK_CLAIMS_NO_ROOM},
    [MSK_WAIT_RETURN] = {.name = "return"},

    [MSK_WAIT_CANCELLED] = {.outlook = "Its recovery was cancelled, so the engine does nothing "
                                       "until it has booted.",
                            .room = MSK_CLAIMS_NO_ROOM,
                            .subject = "Cancelled with masakari-manage.",
                            .advice = "Instances that were not on their way stay down until it has "
                                      "booted. To have them evacuated instead, run",
                            .remedy = MSK_DO_RETRY},
    [MSK_WAIT_NEXT_ATTEMPT] = {.outlook = "The last attempt has failed. The engine will try again.",
                               .room = MSK_CLAIMS_ROOM,
                               .subject = "its recovery has failed",
                               RETRY},
    [MSK_WAIT_NO_ATTEMPT] = {.outlook = "The last attempt has failed, and the engine makes no "
                                        "further one by itself.",
                             .room = MSK_CLAIMS_NO_ROOM,
                             .subject = "its recovery has failed",
                             RETRY},
    [MSK_WAIT_STORM_WHILE_OFF] = {STORM_GATE, .timed_outlook =
                                                  "It is off, but so many hosts have failed that "
                                                  "the engine waits before it evacuates them."},
    [MSK_WAIT_QUERY] = {.end = MSK_ENDS_SOON,
                        .outlook = "The engine finds out whether it is off.",
                        .is_routine = true,
                        .subject = PROOF_OR_LIFE,
                        REPAIR_DEVICE},
    [MSK_WAIT_NO_ANSWER] = {.outlook = NO_DEVICE_ANSWERS,
                            .is_retried = true,
                            .subject = PROOF_OR_LIFE,
                            REPAIR_DEVICE},
    [MSK_WAIT_UNPROVEN] =
        {.outlook = NO_DEVICE_ANSWERS,
         .is_retried = true,
         .subject = PROOF_OR_LIFE,
         .advice =
             "Check the host and its network. Warning: confirm only a host that is powered off, or "
             "its instances run twice and corrupt their disks. Power it off, then run",
         .remedy = MSK_DO_CONFIRM_OFF},
    [MSK_WAIT_SILENCE] = {.end = MSK_ENDS_SOON,
                          .outlook = "The engine fences and evacuates it unless it answers first.",
                          .is_routine = true,
                          .subject = "a sign of life, or the time of its fencing",
                          .advice = "Its fencing should have begun by now, so check the log of "
                                    "masakari-engine. To power it off and evacuate it now, run",
                          .remedy = MSK_DO_FENCE},
    /* Its device works, so there is no reason to rely on an operator's word. */
    [MSK_WAIT_POWERED] = {.outlook = "The engine does not cut its power by itself. It waits for "
                                     "the host to answer again, or for you.",
                          .subject = "an operator, or a sign of life",
                          .advice = "Its instances may still be running, so check the host and its "
                                    "network. To power it off and evacuate it, run",
                          .remedy = MSK_DO_FENCE},
    [MSK_WAIT_AGENTS] = {.end = MSK_ENDS_SOON,
                         .outlook = "The engine makes sure that it is off, and then evacuates it.",
                         .is_routine = true,
                         .subject = "its fence agents",
                         .advice = "If they hang, make sure that the host is powered off and run",
                         .remedy = MSK_DO_CONFIRM_OFF},
    [MSK_WAIT_STAYS_OFF] = {.end = MSK_ENDS_SOON,
                            .outlook = "The engine makes sure that it has stayed off, and then "
                                       "evacuates it.",
                            .is_routine = true,
                            .subject = "proof that it has stayed off",
                            REPAIR_DEVICE},
    [MSK_WAIT_CONFIRMED] = {.end = MSK_ENDS_SOON,
                            .outlook = "It was confirmed off, so the engine evacuates it.",
                            .is_routine = true,
                            .subject = "its evacuation: it was confirmed off"},
    [MSK_WAIT_EVACUATION] = {.end = MSK_ENDS_SOON,
                             .outlook = "The engine is evacuating its instances.",
                             .is_routine = true,
                             .room = MSK_CLAIMS_ROOM},
};

static bool
is_gate(const MskWaitType *type)
{
    return type->life_poll_us != 0;
}

const MskWaitType *
msk_wait_type(MskWaitKind kind)
{
    g_assert((unsigned) kind < MSK_N_WAITS);
    return &types[kind];
}

/* ---- what is stored ---------------------------------------------------------------------- */

bool
msk_waits_at(const MskHostRecord *record, MskWaitKind kind)
{
    return g_strcmp0(record->waits_for, msk_wait_type(kind)->name) == 0;
}

MskWaitKind
msk_stored_wait(const MskHostRecord *record)
{
    for (unsigned kind = 0; kind <= MSK_WAIT_RETURN; kind++) {
        if (msk_waits_at(record, (MskWaitKind) kind)) {
            return (MskWaitKind) kind;
        }
    }
    return MSK_WAIT_NONE; /* a later release has stored it */
}

const MskWaitType *
msk_host_gate(const MskHostRecord *record)
{
    const MskWaitType *type = &types[msk_stored_wait(record)];

    return is_gate(type) ? type : NULL;
}

void
msk_host_set_wait(MskHostRecord *record, MskWaitKind kind, const char *reason, MskWallTime until)
{
    msk_host_record_wait(record, msk_wait_type(kind)->name, reason, until);
}

bool
msk_host_had_power(const MskHostRecord *record)
{
    return record->power.had_power && !msk_host_is_alive(record) &&
           record->evidence.proof_kind == NULL;
}

bool
msk_host_has_stayed_off(const MskHostRecord *record)
{
    return msk_waits_at(record, MSK_WAIT_STARTUP) && !record->power.had_power &&
           msk_is_later(record->evidence.off_at, record->evidence.missing_since);
}

bool
msk_host_has_lost_power(const MskHostRecord *record)
{
    return record->power.cause == MSK_FAILED_BY_POWER;
}

char *
msk_describe_isolation(const MskHostRecord *record, bool has_answered_elsewhere)
{
    unsigned n_crashed = msk_host_unseen_crashes(record);

    if (n_crashed > 0) {
        return g_strdup_printf("host '%s' is not heard, and its storage heartbeat says that %u of "
                               "its instances %s crashed",
                               record->host->name, n_crashed, n_crashed == 1 ? "has" : "have");
    }
    return g_strdup_printf(
        "host '%s' is not heard, but it has %s since, so its instances are probably working",
        record->host->name,
        has_answered_elsewhere ? "answered pings in a further network"
                               : "written its storage heartbeat");
}

/* ---- what follows from it ---------------------------------------------------------------- */

/* The gate "fencing", or none so far, has several meanings. */
static MskWaitKind
kind_of_proof_wait(const MskHostRecord *record, MskWaitKind stored, MskRecordTime now)
{
    const MskHostEvidence *evidence = &record->evidence;
    MskProof proof = msk_host_proof(record);

    if (evidence->proof_kind != NULL) {
        return proof.kind == MSK_PROOF_CONFIRMED && msk_proof_is_fresh(&proof, now.us)
                   ? MSK_WAIT_CONFIRMED
                   : MSK_WAIT_STAYS_OFF;
    }
    if (stored == MSK_WAIT_HEARTBEAT) {
        return MSK_WAIT_HEARTBEAT;
    }
    if (stored == MSK_WAIT_NONE && record->attempts.is_claimed) {
        return MSK_WAIT_AGENTS;
    }
    if (stored == MSK_WAIT_PROOF && record->wait_until.wall_us != 0) {
        return MSK_WAIT_SILENCE;
    }
    if (record->power.unanswered_since.us != 0) {
        return evidence->is_unreported && record->wish.fence == MSK_FENCE_BY_RULES
                   ? MSK_WAIT_UNPROVEN
                   : MSK_WAIT_NO_ANSWER;
    }
    if (msk_host_had_power(record) && evidence->absence != MSK_ABSENCE_FAILED) {
        return MSK_WAIT_POWERED;
    }
    /* Before a first fencing, the gate may only be watching for signs of life. The devices of a
     * silent host are queried without an attempt. */
    bool is_queried =
        !record->power.had_power && (record->attempts.is_claimed || evidence->is_unreported);

    return stored == MSK_WAIT_NONE || is_queried ? MSK_WAIT_QUERY : MSK_WAIT_PROOF;
}

static MskWaitKind
kind_of(const MskHostRecord *record, MskRecordTime now)
{
    const MskAttempts *attempts = &record->attempts;
    MskWaitKind stored = msk_stored_wait(record);

    if (!msk_host_state_is_failed(record->state) || record->state == MSK_HOST_DOWN) {
        return msk_host_keeps_instances(record) ? MSK_WAIT_BOOT : MSK_WAIT_NONE;
    }
    if (record->wish.is_cancelled) {
        return MSK_WAIT_CANCELLED;
    }
    if (stored == MSK_WAIT_STORM) {
        return record->evidence.proof_kind != NULL ? MSK_WAIT_STORM_WHILE_OFF
               : record->evidence.is_in_storm      ? MSK_WAIT_STORM
                                                   : MSK_WAIT_NETWORK;
    }
    if (is_gate(&types[stored]) && !types[stored].gives_up) {
        return stored;
    }
    if (!attempts->is_claimed && attempts->n_failed > 0 && attempts->next.us != 0) {
        return msk_attempts_are_over(attempts) ? MSK_WAIT_NO_ATTEMPT : MSK_WAIT_NEXT_ATTEMPT;
    }
    return msk_host_state_is_undecided(record->state) || types[stored].gives_up
               ? kind_of_proof_wait(record, stored, now)
               : MSK_WAIT_EVACUATION;
}

/* A wait that should take seconds has gone on for minutes. An operator who has just asked for the
 * fencing is watching it, and an evacuation takes as long as it takes. The minutes at an earlier
 * gate count neither against the first fencing, nor against the moment before it. */
static bool
is_overdue(const MskHostRecord *record, MskWaitKind kind, MskRecordTime now)
{
    MskRecordTime since = msk_later_of(record->evidence.missing_since, record->evidence.proof_at);

    if (msk_host_awaits_power_cycle(record)) {
        since = msk_later_of(since, record->back.on_at);
    }
    if (kind == MSK_WAIT_AGENTS && record->attempts.n_failed == 0) {
        since = msk_later_of(since, msk_later_of(record->since, record->power.switch_began_at));
    } else if (kind == MSK_WAIT_CHECK_IN) {
        since = msk_later_of(since, record->power.reached_at);
    }
    return kind != MSK_WAIT_NONE && kind != MSK_WAIT_EVACUATION &&
           (kind != MSK_WAIT_AGENTS || record->wish.fence == MSK_FENCE_BY_RULES) &&
           msk_age_us(since, now) >= MSK_PROOF_PATIENCE_US;
}

/* There will be no power-off to call an operator for if its device says "off" in a moment, or if
 * the host has only restarted its Corosync, and is heard at the gate's next poll. */
static bool
may_end_in_a_moment(const MskHostRecord *record, const MskWaitType *type, MskRecordTime now)
{
    const MskHostEvidence *evidence = &record->evidence;
    int64_t age_us = msk_age_us(evidence->missing_since, now);
    bool is_queried = !record->power.had_power && record->power.unanswered_since.us == 0;

    if (evidence->is_unreported && msk_waits_at(record, MSK_WAIT_SHUTDOWN)) {
        return false; /* "off" does not end that wait */
    }
    return evidence->isolated_at.us == 0 && ((is_queried && age_us < MSK_FIRST_ANSWER_US) ||
                                             (evidence->standing_report != MSK_ABSENCE_NONE &&
                                              age_us < MSK_SPEAK_UP_US + type->life_poll_us));
}

/* The host does not boot by itself, and an operator can save its instances a long wait. */
static bool
is_boot_overdue(const MskHostRecord *record, MskRecordTime now)
{
    MskRecordTime due = msk_time_add(record->evidence.missing_since, MSK_STALLED_US);

    return record->wait_until.wall_us > msk_to_wall(due, record->ahead_us).wall_us &&
           (msk_host_has_stayed_off(record) || msk_is_later(now, due));
}

/* The instances that are left on a host that is down need no operator while it boots. */
static void
follow_boot(MskHostWait *wait, const MskHostRecord *record, MskRecordTime now)
{
    MskWayBack way = msk_way_back(record, now);

    if (way.place == MSK_PLACE_BOOTING) {
        wait->until = way.until;
    } else if (way.place == MSK_PLACE_STARTING && !way.needs_operator) {
        wait->until.wall_us = way.since.wall_us + MSK_STALLED_US;
    } else if (way.place == MSK_PLACE_LATE) {
        wait->outlook = "It was powered on, but has not booted. The instances that are left on it "
                        "are not evacuated.";
    }
}

/* Nova goes on with an evacuation, or loses it, whether or not its source is back. */
static MskWaitKind
kind_of_open_moves(const MskHostRecord *record)
{
    if (record->wish.is_cancelled) {
        return MSK_WAIT_CANCELLED;
    }
    if (!record->attempts.is_claimed && record->attempts.n_failed > 0) {
        return record->attempts.next.us != 0 ? MSK_WAIT_NEXT_ATTEMPT : MSK_WAIT_NONE;
    }
    return msk_host_gate(record) != NULL ? msk_stored_wait(record) : MSK_WAIT_NONE;
}

static const MskWaitType *
row_of(const MskHostRecord *record, MskWaitKind kind)
{
    const MskWaitType *gate = msk_host_gate(record);

    if (record->state == MSK_HOST_RETURNING && record->has_open_moves) {
        return &types[kind_of_open_moves(record)];
    }
    return (kind == MSK_WAIT_NEXT_ATTEMPT || kind == MSK_WAIT_NO_ATTEMPT) && gate != NULL
               ? gate
               : &types[kind];
}

static void
add_advice(MskHostWait *wait, const MskHostRecord *record)
{
    const MskWaitType *row = wait->row = row_of(record, wait->kind);

    if (!row->is_routine || wait->end != MSK_ENDS_SOON || wait->needs_operator) {
        wait->advice = row->advice;
        wait->remedy = row->remedy;
    }
    /* Whichever gate holds the host, its release also ends the suspicion of its fence device. */
    if (wait->remedy == MSK_DO_RELEASE && record->power.victim != NULL) {
        wait->advice = types[MSK_WAIT_DEVICE].advice;
    }
}

MskHostWait
msk_host_wait(const MskHostRecord *record, MskRecordTime now)
{
    MskWaitKind kind = kind_of(record, now);
    const MskWaitType *type = &types[kind];
    MskHostWait wait = {.kind = kind, .end = type->end, .outlook = type->outlook};

    if (kind == MSK_WAIT_NEXT_ATTEMPT) {
        wait.until = msk_to_wall(record->attempts.next, record->ahead_us);
    } else if (kind == MSK_WAIT_BOOT) {
        follow_boot(&wait, record, now);
    } else if (type->name != NULL || kind == MSK_WAIT_SILENCE) {
        wait.until = record->wait_until;
    }
    if (wait.until.wall_us != 0 && type->timed_outlook != NULL) {
        wait.end = MSK_ENDS_AT;
        wait.outlook = type->timed_outlook;
        wait.prevention = record->evidence.proof_kind == NULL ? type->prevention : MSK_DO_NOTHING;
    }
    wait.may_end_by_itself = wait.end != MSK_ENDS_BY_OPERATOR || type->is_retried;
    wait.is_overdue = is_overdue(record, kind, now);
    wait.needs_operator =
        wait.end == MSK_ENDS_AT
            ? wait.prevention != MSK_DO_NOTHING && !may_end_in_a_moment(record, type, now)
            : wait.end == MSK_ENDS_BY_OPERATOR || wait.is_overdue;
    wait.needs_operator |= kind == MSK_WAIT_STARTUP && is_boot_overdue(record, now);
    add_advice(&wait, record);
    return wait;
}

const char *
msk_host_need(const MskHostRecord *record, bool is_shut_down, MskRecordTime now)
{
    MskWayBack way = msk_way_back(record, now);
    MskHostWait wait = msk_host_wait(record, now);

    if (way.needs_operator) {
        return msk_place_name(way.place);
    }
    if (wait.prevention != MSK_DO_NOTHING) {
        return "power-off";
    }
    if (msk_host_is_isolated(record)) { /* also behind another gate, such as a pause */
        return types[MSK_WAIT_ISOLATED].need;
    }
    if (msk_host_state_is_undecided(record->state)) {
        return wait.row->need != NULL ? wait.row->need : "proof";
    }
    return record->wish.maintenance && (is_shut_down || !msk_host_is_alive(record))
               ? types[MSK_WAIT_STARTUP].need
               : msk_host_state_name(record->state);
}

char *
msk_wait_describe(const MskHostWait *wait, const MskHostRecord *record)
{
    const MskWaitType *row = wait->row;
    const MskWaitType *gate = msk_host_gate(record);
    const char *reason = record->wait_reason;

    if (row->remedy == MSK_DO_RETRY) {
        return g_strdup(!record->wish.is_cancelled && record->failure != NULL ? record->failure
                                                                              : row->subject);
    }
    /* The reason is that of the wait before. */
    if (row == &types[MSK_WAIT_CONFIRMED] || gate == NULL) {
        return g_strdup(row->subject);
    }
    /* A host that no attempt has reached is at no gate yet, although its record names one. */
    return row->subject != NULL &&
                   (record->evidence.is_unreported || row == &types[MSK_WAIT_POWERED])
               ? g_strjoin(": ", row->subject, reason, NULL)
               : g_strdup_printf("gate '%s': %s", gate->name, reason);
}

/* ---- the remedy of a gate ---------------------------------------------------------------- */

char *
msk_gate_command(MskWaitKind gate, const char *host)
{
    MskRemedyKind remedy = msk_wait_type(gate)->remedy;

    return msk_remedy_line(remedy, remedy != MSK_DO_RESUME ? host : NULL);
}

char *
msk_gate_remedy(MskWaitKind gate, const char *host)
{
    const char *advice = msk_wait_type(gate)->advice;
    g_autofree char *command = msk_gate_command(gate, host);

    return command != NULL ? g_strdup_printf("%s: %s", advice, command)
                           : g_strconcat(advice, ".", NULL);
}
