/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * evacuation: what the steps of one attempt to recover a host share with each other and with the
 * backend, and the check that the host is still off.
 *
 * Threads: any thread of the recovery, unless a comment says otherwise.
 */

#include "engine/core/recovery.h"
#include "engine/host/host_table.h"
#include "engine/host/planner.h"
#include "store/moves.h"

/* The built-in tasks of the flow. */
enum { MSK_HOST_TASK_DISABLE, MSK_HOST_TASK_PREPARE, MSK_HOST_TASK_EVACUATE };

/* How a step of the recovery has ended. */
typedef enum {
    MSK_DONE,
    MSK_RETRY_LATER, /* it has failed, and the cause can pass */
    MSK_NEVER,       /* it has failed, and would again */
    MSK_HOST_ALIVE,  /* the host lives, so its instances stay there */
    MSK_STOPPED,     /* the recovery has ended, lost its claim, or was cancelled */
} MskOutcome;

/* One instance in one round of moves. Only one thread at a time uses it. */
typedef struct {
    MskMoveRow *row;
    const MskInstance *instance; /* (nullable) NULL: an earlier try may have moved it */
    MskTarget *target;           /* (nullable) the planner's choice */
    bool is_overcommitted;       /* that target lacks the memory for it */
    bool goes_first;             /* it is one of the first host_failure_recovery_threads */
    MskOutcome outcome;
} MskMove;

typedef struct {
    MskRecovery *recovery;
    const char *host;
    MskHostSettings settings; /* reloaded until the gates are open */
    GPtrArray *rows;          /* MskMoveRow: all of the notification, the oldest first */

    /* The present round. */
    GPtrArray *instances; /* (nullable) MskInstance */
    GArray *moves;        /* MskMove, in the order of their start */
    const char *reserved; /* (nullable) the host that takes them all */
    GPtrArray *joined;    /* char *: the aggregates that it has joined for this */
    MskLimit places;      /* for moves that are under way */
    GMutex lock;          /* of the targets, while moves run */
    GPtrArray *targets;   /* (nullable) MskTarget */

    /* Whether the host is still off. Times are on msk_now_us(). */
    MskLimit one_checks;  /* protects what follows */
    int64_t off_since_us; /* when the gates opened */
    int64_t off_us;       /* when it was last checked */
    bool is_alive;
    bool is_paused;
} MskEvacuation;

void msk_evacuation_init(MskEvacuation *self, MskRecovery *recovery);
void msk_evacuation_clear(MskEvacuation *self);
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(MskEvacuation, msk_evacuation_clear)

/** msk_evacuation_read_view: also reloads the settings. Not while moves run.
 *  Returns: false when the recovery was stopped. */
bool msk_evacuation_read_view(MskEvacuation *self, MskHostView *view);

/** msk_evacuation_set_off: the host was known to be off at @time_us. */
void msk_evacuation_set_off(MskEvacuation *self, int64_t time_us);

/** msk_evacuation_check: whether a request for an instance of the host may be sent now.
 *  Returns: DONE, HOST_ALIVE, STOPPED; RETRY_LATER if that is unknown or the recovery is paused. */
MskOutcome msk_evacuation_check(MskEvacuation *self);

/** msk_evacuation_wait_until_safe: the same, but it waits instead of returning RETRY_LATER.
 *  @deadline_us: (inout) (nullable) postponed by that wait. */
MskOutcome msk_evacuation_wait_until_safe(MskEvacuation *self, int64_t *deadline_us);

/** msk_evacuation_save: Returns: false when the recovery was stopped. */
bool msk_evacuation_save(MskEvacuation *self, MskMoveRow *row);

/** msk_move_end: @message: (nullable) may be the row's own. Returns: the outcome of @status. */
MskOutcome msk_move_end(MskMoveRow *row, MskMoveStatus status, const char *message);

/**
 * msk_evacuation_fail: ends the recovery, with the text of an event as its message.
 * @outcome: RETRY_LATER has it retried until the notification expires.
 * @kind: has the detail "reason". @remedy: (nullable)
 *
 * Returns: @outcome.
 */
MskOutcome msk_evacuation_fail(MskEvacuation *self, MskOutcome outcome, MskEventKind kind,
                               const char *reason, const char *remedy);
