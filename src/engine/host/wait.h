/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * wait: what the recovery of a failed host waits for, how that ends, and what the engine does then.
 * Pure.
 *
 * The engine stores a name, a reason and a time in the host's record, and msk_host_wait() turns the
 * record into a value. The incident, the messages, the advice and the start order read that value,
 * and neither predict nor advise anything of their own.
 */

#include "engine/host/remedy.h"
#include "store/records/hosts/host_record.h"

typedef enum {
    MSK_WAIT_NONE,
    /* The gates of gates.c. */
    MSK_WAIT_PAUSED,
    MSK_WAIT_ARMED,
    MSK_WAIT_ISOLATED,
    MSK_WAIT_ISOLATION_CHECK,
    MSK_WAIT_STORM,
    MSK_WAIT_STORAGE,
    MSK_WAIT_RATE,
    MSK_WAIT_PROOF,
    MSK_WAIT_HEARTBEAT,
    /* The questions of power_off.c. */
    MSK_WAIT_DEVICE,
    MSK_WAIT_NETWORK,
    MSK_WAIT_SHUTDOWN,
    MSK_WAIT_CHECK_IN,
    MSK_WAIT_GAIN,
    /* Of silence.c. */
    MSK_WAIT_STARTUP, /* it may still boot after a power cut of the site */
    /* After the gates. */
    MSK_WAIT_SCHEDULER,
    MSK_WAIT_START_ORDER,
    MSK_WAIT_BOOT, /* it is down, and instances are to start on it */
    MSK_WAIT_RETURN,
    /* These have no stored name, and follow from the rest of the record. */
    MSK_WAIT_CANCELLED,
    MSK_WAIT_NEXT_ATTEMPT,
    MSK_WAIT_NO_ATTEMPT,
    MSK_WAIT_STORM_WHILE_OFF,
    MSK_WAIT_QUERY,     /* its fence devices have yet to answer */
    MSK_WAIT_NO_ANSWER, /* none of them does */
    MSK_WAIT_UNPROVEN,  /* the same, and nobody has reported it, so it may well run */
    MSK_WAIT_SILENCE,   /* it is fenced when it has been silent for long enough */
    MSK_WAIT_POWERED,   /* it has power, and the engine does not cut that */
    MSK_WAIT_AGENTS,    /* they are running */
    MSK_WAIT_STAYS_OFF, /* it has a proof, which has to be confirmed */
    MSK_WAIT_CONFIRMED, /* by an operator, and an engine has yet to read that */
    MSK_WAIT_EVACUATION,
    MSK_N_WAITS, /* keep last */
} MskWaitKind;

typedef enum {
    MSK_ENDS_BY_OPERATOR,
    MSK_ENDS_SOON, /* usually within seconds, and within MSK_PROOF_PATIENCE_US */
    MSK_ENDS_AT,   /* a known time */
} MskWaitEnd;

/* Whether plans for other hosts leave room for the instances of a waiting host. */
typedef enum {
    MSK_CLAIMS_ROOM_FOR_A_TIME, /* until [host_failure] hold_timeout */
    MSK_CLAIMS_ROOM,
    MSK_CLAIMS_NO_ROOM,
} MskRoomClaim;

typedef struct {
    const char *name; /* (nullable) stored, and a label of metrics; several kinds can share one */
    MskWaitEnd end;   /* unless it has a time and a timed_outlook */
    const char *outlook;       /* what the engine does, for operators */
    const char *timed_outlook; /* (nullable) the same if the wait ends at its stored time */
    /* Set if that time is minutes away and brings a power-off, which this command prevents. */
    MskRemedyKind prevention;
    bool is_routine; /* a part of a recovery that goes well, so no advice unless it lasts */
    bool is_retried; /* it needs an operator, but the engine keeps asking for proof */
    bool is_hold;    /* an operator lifts it, and need not prove that the host is off */
    MskRoomClaim room;

    const char *subject; /* (nullable) what it waits for, in words; NULL: the gate and its reason */
    const char *advice;  /* (nullable) for the operator */
    MskRemedyKind remedy; /* that follows the advice */
    /* (nullable) What an operator is called for, if not for proof. Messages store this word. */
    const char *need;

    /* Of a gate; all zero otherwise. */
    int64_t life_poll_us; /* how often signs of life are read while it is closed */
    bool gives_up;        /* after [host_failure] hold_timeout */
    bool keeps_place;     /* a host that it holds keeps its place in line at the rate gate */
} MskWaitType;

typedef struct {
    MskWaitKind kind;
    MskWaitEnd end;
    MskWallTime until;   /* 0: none. Of a wait that needs an operator, it is only shown. */
    const char *outlook; /* (static) (nullable) NULL for MSK_WAIT_NONE */
    /* The wait ends only through an operator, or with a power-off that one may want to prevent, or
     * should have ended long ago. */
    bool needs_operator;
    MskRemedyKind prevention; /* of that power-off */
    bool may_end_by_itself;   /* the engine keeps trying, even if it needs an operator */
    bool is_overdue;          /* the host has waited for longer than a recovery that goes well */

    /* (static) The row with its advice, and with its claim on room. That of its kind, unless a gate
     * has given the last attempt up, or the host is back with evacuations that are still open. */
    const MskWaitType *row;
    const char *advice; /* (static) (nullable) NULL while a routine wait goes well */
    MskRemedyKind remedy;
} MskHostWait;

/** msk_host_wait: Returns: MSK_WAIT_NONE unless the host has failed, and is not down yet or keeps
 * instances. */
MskHostWait msk_host_wait(const MskHostRecord *record, MskRecordTime now);

/** msk_host_need: @is_shut_down: it has announced its shutdown, and has not booted since.
 *  Returns: (static) what an operator is called for, as a word that stays the same through all
 *  attempts that fail alike. */
const char *msk_host_need(const MskHostRecord *record, bool is_shut_down, MskRecordTime now);

/** msk_wait_describe: Returns: (transfer full) (nullable) what follows "waits for". */
char *msk_wait_describe(const MskHostWait *wait, const MskHostRecord *record);

/** msk_wait_type: Returns: (static) */
const MskWaitType *msk_wait_type(MskWaitKind kind);

/** msk_stored_wait: Returns: the first kind that has the name in the record. */
MskWaitKind msk_stored_wait(const MskHostRecord *record);

/** msk_host_gate: Returns: (static) (nullable) the gate that the record names. */
const MskWaitType *msk_host_gate(const MskHostRecord *record);

/** msk_waits_at: whether the record has the name of @kind. */
bool msk_waits_at(const MskHostRecord *record, MskWaitKind kind);

/** msk_host_set_wait: @kind: one that has a name, or MSK_WAIT_NONE. @reason: (nullable) */
void msk_host_set_wait(MskHostRecord *record, MskWaitKind kind, const char *reason,
                       MskWallTime until);

/** msk_host_had_power: whether its fence device has said "on", and nothing has proven it off since.
 */
bool msk_host_had_power(const MskHostRecord *record);

/** msk_host_has_stayed_off: whether it waits for MSK_WAIT_STARTUP, and its device says "off". */
bool msk_host_has_stayed_off(const MskHostRecord *record);

/** msk_host_has_lost_power: whether that was the cause of its present failure. */
bool msk_host_has_lost_power(const MskHostRecord *record);

/** msk_describe_isolation: Returns: (transfer full) the reason of MSK_WAIT_ISOLATED for a host
 *  whose storage heartbeat has advanced. */
char *msk_describe_isolation(const MskHostRecord *record, bool has_answered_elsewhere);

/** msk_gate_command: Returns: (transfer full) (nullable) ready for a shell. */
char *msk_gate_command(MskWaitKind gate, const char *host);
/** msk_gate_remedy: Returns: (transfer full) its advice and command. */
char *msk_gate_remedy(MskWaitKind gate, const char *host);
