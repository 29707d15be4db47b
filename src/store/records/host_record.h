/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * host_record: the state of a host, and what is known about its present failure.
 * engine/host/transitions.c says which state follows which.
 *
 * Times are microseconds since the epoch, by the database's clock; 0 is never.
 * Plain data; the owner of the struct owns its strings.
 */

#include "store/tables/host.h"
#include "store/tables/notification_status.h"

typedef enum {
    MSK_HOST_IN_SERVICE,
    MSK_HOST_SUSPECT,     /* reported as failed; the gates decide */
    MSK_HOST_FENCING,     /* waiting for proof that it is off */
    MSK_HOST_EVACUATING,  /* it is off; its instances are being moved, or wait for room */
    MSK_HOST_DOWN,        /* nothing is left to move */
    MSK_HOST_RETURNING,   /* it is up again, but not yet in service */
    MSK_HOST_DEGRADED,    /* nova-compute is dead, the instances run */
    MSK_HOST_MAINTENANCE, /* set by an operator */
    MSK_N_HOST_STATES,    /* keep last */
} MskHostState;

/* Whether the storm, storage and rate gates apply to the present failure. */
typedef enum {
    MSK_RELEASE_NONE,
    MSK_RELEASE_REQUIRED, /* the storm gate holds it until an operator decides */
    MSK_RELEASE_GRANTED,
} MskRelease;

typedef struct {
    MskHost *host; /* with its segment */
    MskHostState state;
    int64_t since_us;
    char *cause;                 /* (nullable) human-readable */
    MskHostState state_if_alive; /* of suspect and fencing: where a false alarm leads */
    int64_t alive_us;            /* its last known sign of life */

    char *notification_uuid; /* (nullable) of its last failure */
    int64_t reported_us;
    int64_t evacuating_us; /* when its evacuation began */
    int64_t off_us;        /* when its recovery last checked that it is off */
    char *proof_kind;      /* (nullable) see fence/proof.h */
    char *proof_source;    /* (nullable) */
    int64_t proof_us;
    MskRelease release;

    char *waits_for;       /* (nullable) the name of a gate, or "return" */
    char *wait_reason;     /* (nullable) human-readable */
    int64_t wait_until_us; /* when the wait ends by itself */

    /* Of that notification. Changes to these are not stored. */
    MskNotificationStatus recovery_status; /* finished if there is none */
    char *recovery_message;                /* (nullable) */
    int64_t retry_us;                      /* of one that has failed */
} MskHostRecord;

/** msk_host_state_name: Returns: (static) as stored, and as operators and metrics see it. */
const char *msk_host_state_name(MskHostState state);

/** msk_host_state_is_failed: whether a host in this state is treated as dead. */
bool msk_host_state_is_failed(MskHostState state);

/** msk_host_record_enter: sets the state, ends any wait, and makes on_maintenance follow. */
void msk_host_record_enter(MskHostRecord *self, MskHostState state, const char *cause,
                           int64_t now_us);

/** msk_host_record_wait: @waits_for, @reason: (nullable) NULL ends the wait. */
void msk_host_record_wait(MskHostRecord *self, const char *waits_for, const char *reason,
                          int64_t until_us);

MskHostRecord *msk_host_record_copy(const MskHostRecord *self);
/** msk_host_record_free: @self: (nullable) */
void msk_host_record_free(MskHostRecord *self);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(MskHostRecord, msk_host_record_free)
