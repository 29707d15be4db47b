/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * lost_evacuation: evacuations that Nova shows as under way, and that can never end.
 *
 * Nova has no time limit for one. If its target fails, the server keeps its task and its dead host
 * for ever. A second evacuation is safe only if the first runs no QEMU process and cannot start
 * one, and Nova cannot be asked about a host that it does not have the server on. So the evidence
 * comes from the target's own monitors:
 *
 *   the target                          the evacuation is lost when
 *   was never sent the request          Nova's instance action shows that it has failed
 *   has not taken the request           it is powered off, or has not come back from its fencing
 *                                       for ten minutes; after a boot it takes the request
 *   has begun to rebuild the server     it was found to be off since, or
 *                                       the new QEMU process has died, and nova-compute is idle
 *
 * Nothing shows that the target's nova-compute was restarted, and has forgotten the request. An
 * evacuation without progress is therefore only stalled, and is repeated to the same host: that
 * host refuses a server whose domain it has, so no second process can result.
 *
 * Threads: any. The functions block. Whatever cannot be read counts as "not lost".
 */

#include "engine/move/evacuation.h"
#include "engine/nova/evacuation_step.h"

typedef enum {
    MSK_LOSS_NONE,
    MSK_LOSS_DROPPED,   /* by nova-conductor, before it had a target */
    MSK_LOSS_NOT_TAKEN, /* the request waits in RabbitMQ for a host that is powered off */
    MSK_LOSS_TARGET_DIED,
    MSK_LOSS_QEMU_DIED, /* its domain is left on the target, which therefore refuses it again */
    MSK_LOSS_STALLED,
} MskLoss;

/* What has become of the open evacuations of one server. */
typedef struct {
    MskOpenEvacuation open;
    /* The rest is set if they are stalled or lost. The migrations point into the caller's list. */
    MskLoss loss;
    char *target; /* of the one that is stalled, or else of the newest */
    const MskMigration *newest;
    /* (nullable) The newest whose target may have kept the domain, and can be chosen again. */
    const MskMigration *left_domain;
} MskOpenVerdict;

void msk_open_verdict_clear(MskOpenVerdict *self);
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(MskOpenVerdict, msk_open_verdict_clear)

/**
 * msk_evacuation_judge:
 * @migrations: (element-type MskMigration) from the server's host, after msk_reopen_evacuations().
 * @last_old_id: later migrations are so young that the scheduler may not have chosen yet.
 */
MskOpenVerdict msk_evacuation_judge(MskRecovery *recovery, const GPtrArray *migrations,
                                    const char *uuid, int64_t last_old_id);

/** msk_evacuation_find_open: the same for the evacuations of @server from the host on which Nova
 *  shows it. Nova would start it there, even while it may be running on their target. */
MskOpenEvacuation msk_evacuation_find_open(MskRecovery *recovery, const MskServer *server,
                                           const GPtrArray *actions);

/** msk_evacuation_find_dead_end: Returns: (transfer full) (nullable) a host that was reported as
 *  failed or is unheard (plan/neighbours.h), and that the scheduler can still choose. An evacuation
 *  to it would be lost. */
char *msk_evacuation_find_dead_end(const MskEvacuation *evacuation);

/** msk_loss_text: Returns: (static) the cause, and what Nova leaves to clean up, for operators. */
const char *msk_loss_text(MskLoss self);

/* The rest is pure. @migrations: (element-type MskMigration) of the failed host, the newest first.
 */

/** msk_evacuation_last_failure: @migrations: (nullable)
 *  Returns: the id of the server's last evacuation to @host that has failed or was lost, or 0. */
int64_t msk_evacuation_last_failure(const GPtrArray *migrations, const char *uuid,
                                    const char *host);

/** msk_evacuation_has_failed_on_a_host: whether a target has begun to rebuild the server and has
 *  failed, since the server's last evacuation that has succeeded. */
bool msk_evacuation_has_failed_on_a_host(const GPtrArray *migrations, const char *uuid);

/** msk_evacuation_find_failed: Returns: (nullable) its last evacuation, if that has failed. */
const MskMigration *msk_evacuation_find_failed(const GPtrArray *migrations, const char *uuid);
