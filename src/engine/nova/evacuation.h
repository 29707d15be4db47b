/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * evacuation: brings one server of a dead host to another one.
 *
 *   lock ─▶ (reset its state) ─▶ evacuate ─▶ wait until it is elsewhere ─▶ (stop it) ─▶ unlock
 *
 * While the servers before it are evacuated, it is locked already, so that its owner cannot change
 * it. Nova evacuates no server that is paused, for instance: such a one is reset to error before,
 * and stopped afterwards, because Nova starts it.
 *
 * Nova accepts a second evacuation of a server that is being evacuated, and the server ends up
 * broken. So before each evacuation Nova's list of migrations is read, and then the server.
 *
 * Source: upstream masakari/engine/drivers/taskflow/host_failure.py (EvacuateInstancesTask).
 */

#include "engine/core/recovery.h"
#include "store/failed_hosts.h"

typedef enum {
    MSK_EVACUATION_PENDING,
    MSK_EVACUATION_ONGOING,
    MSK_EVACUATION_SUCCEEDED,
    MSK_EVACUATION_IGNORED, /* nothing was to be done: the server was deleted, for instance */
    MSK_EVACUATION_FAILED,
} MskEvacuationStatus;

/* One server of the failed host, as in the table vmoves. Only one thread at a time uses it. */
typedef struct {
    char *uuid;
    char *name;     /* (nullable) */
    char *row;      /* the uuid of its row */
    unsigned round; /* of the plan that it is in, from 1 */
    MskEvacuationStatus status;
    char *message;         /* (nullable) why it failed or was ignored */
    char *dest_host;       /* (nullable) */
    int64_t start_time_us; /* since the epoch, for users; 0: not yet */
    int64_t end_time_us;

    bool found; /* what follows is known: how the server was before anything was done to it */
    MskVmState found_state;
    bool found_busy;
    bool found_off;
    int64_t found_us; /* the read_us of that state; 0: an earlier attempt has found it */

    bool locked;          /* by us */
    bool cannot_lock;     /* Nova refuses it: it is evacuated without */
    bool maybe_requested; /* an evacuation may have been requested, and its answer is not known */
    bool requested;       /* an evacuation was accepted */
    int64_t accepted_us;  /* when that was, on msk_now_us() */
    bool is_stopping;     /* on its new host: a stop was requested */
    int64_t deadline_us;  /* of what is waited for */
    bool goes_first;      /* it is one of the first host_failure_recovery_threads */
    bool has_place;       /* it counts against host_failure_recovery_threads */

    MskServer *server;     /* (nullable) its last known state, */
    int64_t read_us;       /* for which Nova was asked then, on msk_now_us(), */
    int64_t fresh_us;      /* and on which requests may rest until then */
    bool changed;          /* since its migrations were read for the plan */
    int64_t changed_us;    /* a state that was read before this is out of date; msk_now_us() */
    bool evacuating;       /* one of its migrations had not ended when they were read last, */
    int64_t last_ended_id; /* and this one was the newest that had; 0: none */
    bool migrations_read;  /* they were read right before the server's state */
    bool ended;            /* Nova has told since that the evacuation has ended */
    bool settled;          /* whatever rebuilt it was given the time to end, or to begin */
} MskEvacuation;

void msk_evacuation_free(MskEvacuation *self);

/** msk_evacuation_status_name: Returns: (static) as in the table vmoves. */
const char *msk_evacuation_status_name(MskEvacuationStatus status);

/** msk_evacuation_save: Returns: (transfer full) what an engine that takes over must know, ASCII,
 *  up to 255 characters. */
char *msk_evacuation_save(const MskEvacuation *self);

/** msk_evacuation_load: Returns: (transfer full) the evacuation that an engine had planned or
 *  begun. */
MskEvacuation *msk_evacuation_load(const MskStoredMove *stored);

/** msk_evacuations_load: loads those that engines have planned or begun for this notification,
 *  oldest first. @ret_age_us: (out) since one of them was saved last; INT64_MAX: there is none.
 *  Returns: (transfer full) (nullable) (element-type MskEvacuation) NULL when the recovery is over.
 */
GPtrArray *msk_evacuations_load(MskRecovery *recovery, int64_t *ret_age_us);

/** msk_evacuations_load_unfinished: the same for those from the recovery's host that have failed or
 *  not ended, of any notification. */
GPtrArray *msk_evacuations_load_unfinished(MskRecovery *recovery);

/** msk_evacuation_set_server: @server: (nullable) as it was when it was planned; its migrations
 * were read before. NULL: not known. */
void msk_evacuation_set_server(MskEvacuation *self, const MskServer *server, int64_t read_us);

/** msk_evacuation_set_migrations: @migrations: (element-type MskMigration) of its host, the newest
 *  first. */
void msk_evacuation_set_migrations(MskEvacuation *self, const GPtrArray *migrations);

/** msk_is_evacuating: @migrations: (element-type MskMigration) of its host. */
bool msk_is_evacuating(const GPtrArray *migrations, const char *uuid);

/* ---- what to do with a server now ------------------------------------------------------------ */

typedef struct {
    const char *source_host;
    const MskServer *server; /* read after the migrations */
    bool migrations_known;   /* they were read before the server, and it was not changed since */
    bool evacuating;         /* one of its migrations has not ended */
    bool late;               /* its time is over */
} MskEvacuationState;

typedef enum {
    MSK_STEP_WAIT,
    MSK_STEP_READ_MIGRATIONS,
    MSK_STEP_SETTLE, /* something rebuilds it, and is no migration: it may end, or begin, now */
    MSK_STEP_LOCK,
    MSK_STEP_RESET,
    MSK_STEP_EVACUATE,
    MSK_STEP_STOP,
    MSK_STEP_MARK, /* set its state to error, as it was */
    MSK_STEP_SUCCEED,
    MSK_STEP_IGNORE,         /* with the reason */
    MSK_STEP_FAIL,           /* the same */
    MSK_STEP_FAIL_MIGRATING, /* its host died during its live migration: it may run on the target */
} MskEvacuationStep;

/** msk_evacuation_next: @ret_reason: (out) (transfer full) */
MskEvacuationStep msk_evacuation_next(const MskEvacuation *self, const MskEvacuationState *state,
                                      char **ret_reason);

/* ---- doing it -------------------------------------------------------------------------------- */

/* The recovery that the servers belong to. */
typedef struct {
    MskRecovery *recovery;
    const char *source_host;
    const char *target; /* (nullable) the reserved host; NULL: Nova chooses */
    MskLimit *places;   /* for evacuations that are under way */
    /* Waits until the host is known to be dead. Returns: false when the recovery is over. */
    bool (*host_is_dead)(void *data);
    void *data;
} MskEvacuationContext;

/** msk_evacuate_server: Blocks until @self has ended, or the recovery was stopped. */
void msk_evacuate_server(const MskEvacuationContext *context, MskEvacuation *self);

/** msk_evacuation_unlock: gives the lock back, if it is ours. Returns: false when that failed. */
bool msk_evacuation_unlock(MskRecovery *recovery, MskEvacuation *self);

/** msk_evacuations_store: @evacuations: (element-type MskEvacuation) are saved in one transaction.
 *  @state: (nullable) of the claim, saved with them. */
bool msk_evacuations_store(MskRecovery *recovery, const char *source_host,
                           const GPtrArray *evacuations, const char *state);
