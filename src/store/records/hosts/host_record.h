/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * host_record: all that is known of a host, in three independent parts.
 *
 *   wish      what the operator wants. The engine infers it only for msk_host_is_serviced().
 *   evidence  what anybody has seen of the host; engine/host/liveness.c weighs it.
 *   state     how far its recovery has got; engine/host/next_step.c says what follows.
 *
 * Plain data; the owner of the struct owns its strings.
 */

#include "store/records/attempts.h"
#include "store/tables/host.h"

typedef enum {
    MSK_HOST_IN_SERVICE,
    MSK_HOST_SUSPECT,     /* reported as failed; the gates decide */
    MSK_HOST_FENCING,     /* waiting for proof that it is off */
    MSK_HOST_EVACUATING,  /* it is off; its instances are being moved, or wait for room */
    MSK_HOST_DOWN,        /* nothing that should run is left on it */
    MSK_HOST_RETURNING,   /* it is up again, but not yet in service */
    MSK_HOST_DEGRADED,    /* nova-compute is dead, the instances run */
    MSK_HOST_MAINTENANCE, /* only of msk_host_record_shown_state(): maintenance is a wish */
    MSK_N_HOST_STATES,    /* keep last */
} MskHostState;

/* What `host fence` has asked for a host that is missing. It applies to one fencing. */
typedef enum {
    MSK_FENCE_BY_RULES,
    MSK_FENCE_REQUESTED,
    MSK_FENCE_FORCED, /* also with a device that is suspect, or not verified */
} MskFenceWish;

typedef struct {
    bool maintenance;
    /* These apply to the present failure. */
    MskFenceWish fence;
    bool is_cancelled;
    bool is_released;               /* from the storm, storage and rate gates */
    MskRecordTime cancelled_outage; /* storage.lost_at at the time of the cancellation */
    /* (nullable) The excluded instances that are evacuated all the same: uuids, each between
     * blanks. See engine/host/override.h. */
    char *overrides;
} MskHostWish;

/* Why a host is taken to be missing. A later one is the stronger reason. */
typedef enum {
    MSK_ABSENCE_NONE,
    MSK_ABSENCE_SILENT,      /* its signs of life have stopped, and nobody has reported it */
    MSK_ABSENCE_UNCONFIRMED, /* its cluster has lost it, and could not fence it */
    MSK_ABSENCE_FAILED,      /* a monitor or an operator says so */
} MskAbsence;

typedef enum {
    MSK_SIGN_BACKEND,  /* a heartbeat of its nova-compute, or an answer of its libvirt daemon */
    MSK_SIGN_MONITOR,  /* a notification from one of its own monitors */
    MSK_SIGN_BOOT,     /* its instance monitor has seen it boot */
    MSK_SIGN_CLUSTER,  /* a host monitor has seen it join its cluster */
    MSK_SIGN_ENGINE,   /* an engine runs on it */
    MSK_SIGN_OPERATOR, /* an operator has taken it back */
} MskSign;

typedef struct {
    MskRecordTime alive_at; /* its last known sign of life */
    MskSign alive_source;

    MskAbsence absence;
    bool is_unreported; /* the engine has found it silent, and no monitor has reported it since */
    MskRecordTime missing_since;
    MskRecordTime failed_in_service_at; /* its last failure in service; only these make a storm */
    bool is_in_storm;                   /* it went missing together with too many others */
    bool is_in_majority; /* these were most of all hosts; is not stored without is_in_storm */
    /* Its storage heartbeat was seen to advance then, and has not been seen to stop. 0 otherwise.
     */
    MskRecordTime isolated_at;
    unsigned n_crashed; /* of its instances during that isolation, by its storage heartbeat */

    /* The last word of its cluster. A monitor reports a host only once until it has joined again,
     * so that word stands while other signs of life outweigh it. */
    MskAbsence standing_report;
    MskRecordTime reported_at;
    MskRecordTime fresh_until; /* until then the host cannot have booted since that report */

    char *proof_kind;   /* (nullable) see fence/proof.h */
    char *proof_source; /* (nullable) */
    MskRecordTime proof_at;
    MskRecordTime off_at; /* when it was last known to be off; this outlasts its failure */

    /* It was found to have lived through its last evacuation, so that instances may run twice. 0
     * once it has booted, or was taken back. */
    MskRecordTime refuted_at;
    MskRecordTime service_failed_at; /* its nova-compute, which has not reported since */
} MskHostEvidence;

/* Why a host has failed, as far as that is known. */
typedef enum {
    MSK_FAILED_UNEXPLAINED, /* it has frozen, or its network has failed */
    MSK_FAILED_BY_POWER,    /* it was off before any fence device had said "on" */
    MSK_FAILED_BY_STORAGE,  /* it lived, and is fenced for a lost storage */
} MskFailureCause;

/* The evidence for the questions before a power-off; see engine/host/power_off.h. */
typedef struct {
    /* Of its last failure. They outlast its return, because other hosts may still wait. */
    MskRecordTime missed_at;  /* when it missed its first sign of life, at the latest */
    char *lost_with;          /* (nullable) the hosts that were lost with it, a name on each line */
    bool had_power;           /* a fence device has said "on" since then, or has switched it off */
    bool is_overruled;        /* an operator has confirmed it off against its device */
    MskRecordTime started_at; /* when it was first found with power after it had been off; or 0 */
    MskRecordTime unanswered_since; /* no device has told its power since then; 0 once one has */
    MskRecordTime reached_at;       /* when one first said "on" after such an outage; or 0 */

    /* Of its present failure. A power-on ends its proof, but changes neither of these. */
    MskFailureCause cause;
    MskRecordTime first_off_at; /* when it was first proven to be off; or 0 */

    /* Of the last time that the engine switched a device of it that is not identified. */
    MskRecordTime switch_began_at;
    MskRecordTime switch_ended_at; /* 0 while the agents run */
    char *victim; /* (nullable) the host that was lost right then; this makes the device suspect */
} MskHostPower;

typedef enum {
    MSK_LAST_OFF_NONE,
    MSK_LAST_OFF_FOUND,     /* before any fence device had said "on" */
    MSK_LAST_OFF_SWITCHED,  /* after one had */
    MSK_LAST_OFF_CONFIRMED, /* by an operator */
    MSK_LAST_OFF_CYCLED,    /* and switched on again */
    MSK_LAST_OFF_RESET,     /* its instances have ended, but nothing says whether it has power */
    MSK_LAST_OFF_SHUT_DOWN, /* it has announced that before its return */
} MskLastOff;

typedef enum {
    MSK_LAST_ON_NONE,
    MSK_LAST_ON_PLANNED, /* the work is ordered when the host is down, and its attempt has ended */
    MSK_LAST_ON_ORDERED,
    MSK_LAST_ON_SWITCHED,
    MSK_LAST_ON_FOUND, /* a device says "on", and the engine has not switched it */
    MSK_LAST_ON_FAILED,
} MskLastOn;

typedef enum {
    MSK_RETURN_UNCHECKED,
    MSK_RETURN_NOT_READY,
    MSK_RETURN_BY_OPERATOR, /* it is ready */
    MSK_RETURN_BY_ENGINE,   /* the same, and auto_return applies */
} MskReturnCheck;

/* What engine/host/way_back.h tells operators. None of it is proof, and no gate reads it. */
typedef struct {
    /* The last of each. They stay until the host next fails in service. */
    MskLastOff off;
    MskRecordTime off_at;
    MskLastOn on;
    MskRecordTime on_at;
    char *on_by; /* (nullable) the operator who has asked for it; NULL for auto_power_on */

    MskReturnCheck readiness; /* of a returning host */
    char *obstacle;           /* (nullable) why it is not ready, or why the power-on has failed */
} MskHostReturn;

/* The operator's word on the present loss of a storage. */
typedef enum {
    MSK_LOSS_BY_OPTIONS,
    MSK_LOSS_FENCE,
    MSK_LOSS_KEEP, /* a request was withdrawn, or a cancelled recovery has ended */
} MskLossWish;

/* Whether the scheduler was told to avoid the host. */
typedef enum { MSK_HOST_OPEN, MSK_HOST_CLOSING, MSK_HOST_CLOSED } MskClosure;

typedef struct {
    /* From its monitor's last report; see storage_reports.h. */
    MskRecordTime lost_at; /* 0 unless a storage is lost */
    MskRecordTime back_at; /* when the last outage ended, or ceased to be shared */
    char *problem;         /* (nullable) human-readable */
    char *instances;       /* (nullable) those of the last outage: uuids, each between blanks */

    /* What follows from that; see engine/host/storage_step.h. */
    bool is_shared_outage; /* the storage is at fault, and not this host */
    bool is_cause;         /* the host counts as failed because of it, although it lives */
    MskLossWish wish;
    MskClosure closure;
    char *wait_reason;     /* (nullable) why it is not fenced, or not taken off the blocklist */
    bool is_fence_refused; /* that reason holds against `host fence` too; void without a reason */

    /* Ceph's blocklist; see engine/failure/blocklist_watch.h. */
    MskRecordTime blocked_at;    /* 0 unless it may have an entry there */
    MskRecordTime lifting_until; /* until then an agent may be removing it, or the old guests */
    char *blocked_addresses;     /* (nullable) of those entries, as the host may get new ones */
    char *cut_off;               /* (nullable) what is blocked, while that is the only proof */
} MskHostStorage;

/* From the last check-in of its instance monitor; see dead_uplinks.h. */
typedef struct {
    char *dead;               /* (nullable) the names of its guests' uplinks that have no carrier */
    bool is_common;           /* most hosts of its segment have such a one */
    MskRecordTime changed_at; /* when either began or ended */
} MskHostUplink;

typedef struct {
    MskHost *host;    /* with its segment */
    bool is_stored;   /* otherwise all of this follows from the table hosts */
    bool is_outdated; /* a Python API has changed on_maintenance since it was stored */
    int64_t ahead_us; /* for msk_to_wall() */

    MskHostWish wish;
    MskHostEvidence evidence;
    MskHostPower power;
    MskHostReturn back;
    MskHostStorage storage;
    MskHostUplink uplink;

    MskHostState state;
    MskRecordTime since;         /* of the state that is shown */
    char *cause;                 /* (nullable) human-readable */
    MskHostState state_if_alive; /* of suspect and fencing: where a false alarm leads */
    MskRecordTime evacuating_at; /* when its last evacuation began */
    bool has_open_moves;         /* Nova may still be working on some, or has lost them */

    MskAttempts attempts;
    char *notification_uuid; /* (nullable) the receipt of its last recovery */
    char *failure;           /* (nullable) why the last attempt has failed */

    char *waits_for;        /* (nullable) a name of engine/host/wait.c */
    char *wait_reason;      /* (nullable) human-readable */
    MskWallTime wait_until; /* when the wait ends by itself */
} MskHostRecord;

/** msk_host_state_name: Returns: (static) as stored, and as operators and metrics see it. */
const char *msk_host_state_name(MskHostState state);

/** msk_host_state_is_failed: whether a host in this state is treated as dead. */
bool msk_host_state_is_failed(MskHostState state);

/** msk_host_state_is_undecided: whether a host in this state has yet to pass the gates. */
bool msk_host_state_is_undecided(MskHostState state);

/** msk_host_record_shown_state: Returns: maintenance while the operator wishes that. */
MskHostState msk_host_record_shown_state(const MskHostRecord *self);

/** msk_host_record_is_at_rest: whether the engine has nothing to do or to watch for it. */
bool msk_host_record_is_at_rest(const MskHostRecord *self);

/** msk_host_record_has_storage_work: the same for its storage, which is watched by itself. */
bool msk_host_record_has_storage_work(const MskHostRecord *self);

/** msk_host_record_clear_suspicion: its fence device is no longer suspect. */
void msk_host_record_clear_suspicion(MskHostRecord *self);

/** msk_host_is_proven_off: whether it has no power, by a proof that does not expire and that
 *  nothing has cast doubt on. */
bool msk_host_is_proven_off(const MskHostRecord *self);

#define MSK_WAITS_WHILE_ISOLATED "isolated" /* in MskHostRecord.waits_for */

/** msk_host_is_isolated: whether it is missing, but known to run: by its storage heartbeat, or
 *  because its cluster still sees it. */
bool msk_host_is_isolated(const MskHostRecord *self);

/** msk_host_unseen_crashes: Returns: how many instances have crashed while it is isolated. Nothing
 *  restarts them until it is heard again, or fenced. */
unsigned msk_host_unseen_crashes(const MskHostRecord *self);

/** msk_host_has_old_guests: see engine/failure/old_guests.h. */
bool msk_host_has_old_guests(const MskHostRecord *self);

bool msk_host_lacks_storage(const MskHostRecord *self);

/** msk_host_is_no_target: whether it cannot reach a storage that other hosts can. */
bool msk_host_is_no_target(const MskHostRecord *self);

/** msk_host_lacks_uplink: whether it takes no instances because of a dead uplink. */
bool msk_host_lacks_uplink(const MskHostRecord *self);

/** msk_host_outage_hit: whether the instance had a disk on a storage that was lost last. */
bool msk_host_outage_hit(const MskHostRecord *self, const char *instance_uuid);

/** msk_guest_may_wait_for_disks: such a guest does not answer, and goes on by itself. */
bool msk_guest_may_wait_for_disks(const MskHostRecord *self, const char *instance_uuid,
                                  MskRecordTime now);

/** msk_host_overrides: whether an operator wants the instance evacuated, whatever excludes it. */
bool msk_host_overrides(const MskHostRecord *self, const char *instance_uuid);
/** msk_host_record_add_override: for a host whose evacuation has not ended. */
void msk_host_record_add_override(MskHostRecord *self, const char *instance_uuid);

/** msk_host_stalls: whether the instance cannot reach its disks on this host now. */
bool msk_host_stalls(const MskHostRecord *self, const char *instance_uuid);

/** msk_host_record_cancel: ends the recovery of its present failure. That includes a storage outage
 *  that is known by now. */
void msk_host_record_cancel(MskHostRecord *self);

/** msk_host_loss_wish: Returns: storage.wish, but KEEP while its fencing is cancelled. */
MskLossWish msk_host_loss_wish(const MskHostRecord *self);

void msk_host_record_end_outage(MskHostRecord *self, MskRecordTime now);

/** msk_host_record_state_if_alive: its state, or the one to which a false alarm would lead. */
MskHostState msk_host_record_state_if_alive(const MskHostRecord *self);

/** msk_host_record_awaits_boot: whether it was taken back, empty, and has not been heard since. */
bool msk_host_record_awaits_boot(const MskHostRecord *self);

/* MskHostRecord.waits_for of a host that is down with instances that are to start on it. */
#define MSK_WAITS_FOR_BOOT "boot"

/** msk_host_keeps_instances: whether it is down, and instances wait for its boot. */
bool msk_host_keeps_instances(const MskHostRecord *self);

/** msk_host_is_being_powered_on: whether that boot was ordered, and is not overdue. */
bool msk_host_is_being_powered_on(const MskHostRecord *self, MskRecordTime now);

/** msk_host_record_keep_instances: for a host that is down. */
void msk_host_record_keep_instances(MskHostRecord *self);

/* It is stored, and tells this maintenance from an operator's, so the wording must not change. */
#define MSK_CAUSE_SERVICED "it was disabled in Nova and shut down, and no instance should run on it"

/** msk_host_is_serviced: whether its maintenance is that of engine/failure/servicing.h. */
bool msk_host_is_serviced(const MskHostRecord *self);

/** msk_host_record_enter: sets the state, ends any wait, and makes on_maintenance follow. */
void msk_host_record_enter(MskHostRecord *self, MskHostState state, const char *cause,
                           MskRecordTime now);

/** msk_host_record_set_maintenance: an operator has set or cleared on_maintenance. Clearing it also
 *  says that the host is repaired, which ends no recovery that has instances to move. */
void msk_host_record_set_maintenance(MskHostRecord *self, bool on_maintenance, MskRecordTime now);

/** msk_host_stays_in_storm: a host that was spared can fail again for the same storage outage, or
 *  for the same report while it has not joined its cluster. Its storm lasts as long as those. */
bool msk_host_stays_in_storm(const MskHostRecord *self);

/** msk_host_record_forget_failure: the host is known to be well. The report of its cluster stands,
 *  because until the host has joined again no monitor would report its next failure. */
void msk_host_record_forget_failure(MskHostRecord *self);

/** msk_host_record_note_proof: keeps what its present proof, if any, says about the failure. */
void msk_host_record_note_proof(MskHostRecord *self);
/** msk_host_record_note_off: this ends a power-on that was carried out, or has failed. */
void msk_host_record_note_off(MskHostRecord *self, MskLastOff off, MskRecordTime at);
/** msk_host_record_note_on: @by: (nullable) see MskHostReturn; it may be the record's own. */
void msk_host_record_note_on(MskHostRecord *self, MskLastOn on, const char *by, MskRecordTime at);
/** msk_host_record_note_readiness: @obstacle: (nullable) */
void msk_host_record_note_readiness(MskHostRecord *self, MskReturnCheck readiness,
                                    const char *obstacle);
/** msk_host_record_end_proof: the proof was true, but the host may have power again. */
void msk_host_record_end_proof(MskHostRecord *self);
/** msk_host_record_forget_proof: the proof is in doubt, or the host is back. */
void msk_host_record_forget_proof(MskHostRecord *self);

/** msk_host_record_wait: @waits_for, @reason: (nullable) NULL ends the wait. */
void msk_host_record_wait(MskHostRecord *self, const char *waits_for, const char *reason,
                          MskWallTime until);

MskHostRecord *msk_host_record_copy(const MskHostRecord *self);

/** msk_host_record_free: @self: (nullable) */
void msk_host_record_free(MskHostRecord *self);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(MskHostRecord, msk_host_record_free)
