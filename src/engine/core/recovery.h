/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * recovery: the recovery of one notification, and what those of instances, hosts and processes have
 * in common.
 *
 *   claim ─▶ triage ─▶ msk_recover_instance(), _host() or _process() ─▶ end of the notification
 *
 * A recovery is one function that blocks, on a thread of its own. It reads the state in the cloud
 * before each request that changes something. So an engine that takes over from a crashed one calls
 * the same function.
 *
 * The functions return false when the recovery is over: it has ended, or it was stopped because the
 * engine shuts down, lost its claim, or an operator cancelled the recovery.
 *
 * Threads: any thread of the recovery, unless a comment says otherwise.
 */

#include <jansson.h>

#include "base/task.h"
#include "bus/event_notifier.h"
#include "compute/compute.h"
#include "engine/core/engine_settings.h"
#include "engine/core/outage_log.h"
#include "engine/core/triage.h"
#include "engine/nova/heartbeats.h"
#include "engine/nova/server_poller.h"
#include "store/claims.h"
#include "store/host.h"
#include "store/store.h"

/* What all recoveries of an engine use. */
typedef struct {
    MskStore *store;
    MskCompute *compute;
    MskEngineSettings *settings;
    MskEventNotifier *events; /* (nullable) */
    MskHeartbeats *heartbeats;
    MskServerPoller *poller;
    MskOutageLog *outages;
    /* When the engine's lease ends, on msk_now_us(). Requests that change something are sent
     * before: later, another engine may have taken over. */
    const _Atomic int64_t *lease_until_us;
} MskRecoveryContext;

typedef enum {
    MSK_GO_ON,
    MSK_HAND_BACK, /* the engine shuts down: another one goes on */
    MSK_CLAIM_LOST,
    MSK_CANCELLED, /* the notification was ended by others, such as an operator */
} MskStop;

/* What the progress of a kind of recovery is called in the database, by the Python service. */
typedef struct {
    const char *book;
    const char *flow;
    const char *tasks[MSK_FLOW_MAX_TASKS + 1];
} MskRecoveryNames;

typedef struct MskRecovery {
    const MskRecoveryContext *context;
    MskClaim *claim;
    char *engine_uuid;
    MskClaimRef ref;
    char *request_id; /* of all requests to the cloud */
    int64_t claimed_mono_us;
    MskHost *host; /* whose monitor reported, or that is reported; with its segment */
    MskTriage triage;
    const MskRecoveryNames *names;
    const MskRecoveryFlow *tasks; /* built-in tasks and hooks, as configured */
    GHashTable *earlier_hooks;    /* (nullable) see hooks.h */
    unsigned next_hook;

    int stop_fd; /* readable once the recovery is stopped: ends programs that it runs */
    GMutex lock; /* of what follows */
    GCond changed;
    MskStop stop;
    MskFlowProgress *progress; /* (nullable) */
    bool progress_changed;
    bool saving;
    bool requested; /* something, once */
    char *error;    /* (nullable) the last one that was logged */

    bool ended;
    MskNotificationStatus status;
    bool reverted;      /* the work was given up, or there was none */
    const char *reason; /* (static) for the log */
    char *message;      /* (nullable) for users */
    bool try_again;     /* servers wait for a host that is dead */
} MskRecovery;

/** msk_recovery_new: @claim: (transfer full), of the engine @engine_uuid. */
MskRecovery *msk_recovery_new(const MskRecoveryContext *context, const char *engine_uuid,
                              MskClaim *claim);
void msk_recovery_free(MskRecovery *self);

/** msk_recovery_run: Blocks until the notification has ended, or the recovery was stopped. */
void msk_recovery_run(MskRecovery *self);

/** msk_recovery_stop: msk_recovery_run() returns soon. The first reason counts. Any thread. */
void msk_recovery_stop(MskRecovery *self, MskStop why);
bool msk_recovery_is_stopped(MskRecovery *self);

/** msk_recovery_end: Returns: false. @reason: (static). @message: (transfer full) (nullable) */
bool msk_recovery_end(MskRecovery *self, MskNotificationStatus status, bool reverted,
                      const char *reason, char *message);

/** msk_recovery_pause: waits, and saves the progress. Returns: false when it is stopped. */
bool msk_recovery_pause(MskRecovery *self, int64_t duration_us);

/** msk_recovery_each: calls @one(@data, i) for each i below @n, @at_once on threads of their own,
 * and
 *  @watch(@data) each second meanwhile, on this one. Those that have not begun are left out when
 * the recovery is stopped. @watch: (nullable) */
void msk_recovery_each(MskRecovery *self, unsigned n, unsigned at_once,
                       void (*one)(void *data, unsigned i), void (*watch)(void *data), void *data);

/* ---- progress, for users --------------------------------------------------------------------- */

/** msk_recovery_host_is_back: whether a person has taken the host back into service since an
 * earlier attempt put it on maintenance. */
bool msk_recovery_host_is_back(const MskRecovery *self);

/** msk_recovery_begin: loads the progress of an engine that had begun, or makes a new one.
 *  @names: (static) */
bool msk_recovery_begin(MskRecovery *self, const MskRecoveryNames *names, MskFlowKind kind);

/** msk_recovery_log: a line of progress. @task: a built-in one of the names. */
void msk_recovery_log(MskRecovery *self, unsigned task, double progress, const char *format, ...)
    G_GNUC_PRINTF(4, 5);

/** msk_recovery_log_row: the same for a task of any name, such as a hook. */
void msk_recovery_log_row(MskRecovery *self, const char *task, MskProgressState state,
                          double progress, const char *text);

/** msk_recovery_save_progress: now, because what comes next must not be done twice. */
bool msk_recovery_save_progress(MskRecovery *self);

/* ---- the database ---------------------------------------------------------------------------- */

/**
 * msk_recovery_store_again: for each call to the store:
 *
 *     do {
 *         result = msk_store_…(…, &error);
 *     } while (msk_recovery_store_again(recovery, result, &error));
 *
 * Returns: whether the database was away, after a pause. A lost claim stops the recovery.
 */
bool msk_recovery_store_again(MskRecovery *self, MskStoreResult result, GError **error);

/** msk_recovery_save_state: @state: see msk_store_claim_save_state(). */
bool msk_recovery_save_state(MskRecovery *self, const char *state);

/* ---- the cloud ------------------------------------------------------------------------------- */

/** msk_recovery_read: Returns: what goes with a request that only reads. */
MskComputeCall msk_recovery_read(const MskRecovery *self);

/**
 * msk_recovery_may_change: waits until the engine's lease is long enough for a request that changes
 * something.
 * @ret: (out) what goes with that request.
 */
bool msk_recovery_may_change(MskRecovery *self, MskComputeCall *ret);

/** msk_recovery_may_undo: the same for what gives a lock back: also after the recovery was
 *  cancelled. */
bool msk_recovery_may_undo(MskRecovery *self, MskComputeCall *ret);

/** msk_recovery_failed: logs why a request failed, once as long as the reason stays the same. */
void msk_recovery_failed(MskRecovery *self, const GError *error);

/** msk_recovery_back_off: the same, and waits before the request is repeated: longer each time, and
 *  for as long as the cloud wishes. @n_tries: (inout) 0 at first. Returns: as msk_recovery_pause()
 */
bool msk_recovery_back_off(MskRecovery *self, unsigned *n_tries, const MskComputeCall *call,
                           const GError *error);
