/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * work_backend: what planned work asks of Nova or of plain libvirt hosts. The backends are
 * nova/nova_work.c and libvirt/libvirt_work.c.
 *
 * Threads: any. The functions block.
 */

#include "engine/core/permit.h"

typedef struct MskInstance MskInstance; /* plan/planner.h */

/* The instance of a step, seen from the step's source. */
typedef enum {
    MSK_SEEN_UNKNOWN,
    MSK_SEEN_BUSY,    /* a migration or another task is under way */
    MSK_SEEN_RUNNING, /* or paused */
    MSK_SEEN_OFF,
    MSK_SEEN_CRASHED,     /* and off */
    MSK_SEEN_BROKEN,      /* in error, and perhaps still with a process */
    MSK_SEEN_UNCONFIRMED, /* the step's cold migration waits for its confirmation */
    MSK_SEEN_ELSEWHERE,
    MSK_SEEN_GONE,
} MskSeenKind;

typedef struct {
    MskSeenKind kind;
    bool is_paused;     /* of RUNNING */
    unsigned domain_id; /* of RUNNING on a plain KVM host; see MskServer */
    char *host;         /* (nullable) of ELSEWHERE */
    /* (nullable) Why it is UNKNOWN, BUSY or BROKEN. Otherwise why its last request has failed. */
    char *text;
} MskSeen;

static inline void
msk_seen_clear(MskSeen *self)
{
    g_clear_pointer(&self->host, g_free);
    g_clear_pointer(&self->text, g_free);
}
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(MskSeen, msk_seen_clear)

#define MSK_CRASHED_OBSTACLE "it has crashed; repeat the move back when it runs again"

/* QEMU can abort when it migrates a paused guest that has not run since its last migration, and
 * nothing tells whether a guest has. */
#define MSK_PAUSED_OBSTACLE                                                                        \
    "it is paused, and QEMU can crash when it migrates a paused guest; resume it first"

/* What can be done with an instance. The texts are (static) (nullable), for each MskDrainMethod. */
typedef struct {
    const char *obstacles[MSK_N_METHODS]; /* why it cannot work */
    const char *doubts[MSK_N_METHODS];    /* why a move may fail; what a stop leads to */
} MskMobility;

typedef struct MskWorkBackend {
    int64_t shortest_poll_us;    /* between two calls of observe() */
    int64_t patience_us_per_gib; /* with a migration that shows no progress */
    bool migrates_cold;          /* with one request; otherwise that takes stages */

    /** residents: all instances of a host, whether or not they are protected. Those that have a
     *  process, or are about to, are marked should_run.
     *  Returns: (transfer full) (nullable) (element-type MskInstance) */
    GPtrArray *(*residents)(const MskRecoveryContext *context, const char *host, GError **error);
    /** examine: one of them, for its @step. @ret: (out) zeroed before. */
    void (*examine)(const MskRecoveryContext *context, const MskInstance *instance,
                    MskWorkStep *step, MskMobility *ret);

    /** set_closed: (nullable) keeps new instances from a host, or undoes that. A host that an
     *  operator has closed stays as it is. */
    bool (*set_closed)(const MskJob *job, const char *host, bool is_closed, GError **error);
    /** is_closed: (nullable) whether the above has closed it, or with @by_anybody an operator.
     *  Returns: false if that is unknown. */
    bool (*is_closed)(const MskRecoveryContext *context, const char *host, bool by_anybody);
    /** find_pending: for a drain that has no running instance left to move or stop.
     *  @waited_us: since the drain has found it so.
     *  Returns: (transfer full) (nullable) why one may be about to run there. */
    char *(*find_pending)(const MskRecoveryContext *context, const MskWork *drain,
                          int64_t waited_us);

    /** observe: @ret: (out) zeroed before. */
    void (*observe)(const MskRecoveryContext *context, const MskWorkStep *step, MskSeen *ret);
    /** read_progress: of a migration whose instance is BUSY. @ret: (out) zeroed before. */
    void (*read_progress)(const MskRecoveryContext *context, const MskWorkStep *step,
                          MskMigrationProgress *ret);
    /** explain: (nullable) for a request that was accepted, and has had no effect.
     *  @ret_was_aborted: (out) false before. Set if the backend or its operator has ended a live
     *  migration that was running.
     *  Returns: (transfer full) (nullable) the cause, if there is a better one than observe()'s. */
    char *(*explain)(const MskRecoveryContext *context, const MskWorkStep *step,
                     bool *ret_was_aborted);
    /** request: carries out the action of @step, with msk_work_act(), or skips the step. */
    MskActResult (*request)(const MskWorkClaim *claim, MskWorkStep *step, MskComputeCall *ret_call,
                            GError **error);
    /** record: (nullable) makes the backend's own records follow a step that is done. */
    void (*record)(const MskJob *job, const MskWorkStep *step);
} MskWorkBackend;
