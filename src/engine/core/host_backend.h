/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * host_backend: what the recovery of a host asks of Nova or of plain libvirt hosts, in its own
 * terms. The backends are nova/nova_host.c and libvirt/libvirt_host.c.
 *
 * Threads: any. The functions block.
 */

#include "base/address_range.h"
#include "engine/core/jobs.h"
#include "engine/core/recovery.h"
#include "engine/host/life.h"
#include "store/records/hosts/host_record.h"
#include "store/records/instances/moves.h"

typedef struct MskSurvey MskSurvey;         /* plan/survey.h */
typedef struct MskEvacuation MskEvacuation; /* move/evacuation.h */
typedef struct MskMove MskMove;             /* the same */

/* How a step of the recovery has ended. */
typedef enum [[nodiscard]] {
    MSK_DONE,
    MSK_RETRY_LATER, /* it has failed, and the cause can pass */
    MSK_NEVER,       /* it has failed, and would again */
    MSK_HOST_ALIVE,  /* the host lives, so its instances stay there */
    MSK_STOPPED,     /* the recovery has ended, lost its claim, or was cancelled */
} MskOutcome;

typedef enum {
    MSK_RESTORE_DONE,
    MSK_RESTORE_STEP,    /* one step was taken; call again */
    MSK_RESTORE_WAITING, /* for something that ends by itself */
    MSK_RESTORE_REFUSED, /* an operator has to decide */
} MskRestore;

typedef struct {
    const MskHostRecord *status;
    const MskJob *job;
    bool by_operator; /* undo whatever keeps the host out of use, not only the engine's changes */
    bool keeps_disabled; /* except that an operator has disabled its compute service */
} MskRestoreRequest;

typedef struct MskHostBackend {
    /* A living host gives a sign of life at least this often, and a longer silence can prove that
     * it is dead. 0: a host answers when it is asked, and its silence proves nothing. */
    int64_t heartbeat_us;
    bool has_services;          /* hosts have a nova-compute that can fail by itself */
    bool chooses_targets;       /* otherwise the planner does */
    bool has_placements;        /* the database, and not a cloud, says where an instance may run */
    unsigned threads_per_place; /* moves that are prepared for each one that is under way */

    void *(*open)(MskCompute *compute); /* Returns: the context's backend_data */
    void (*close)(void *data);
    /** start_jobs: called every two seconds. */
    void (*start_jobs)(const MskRecoveryContext *context, MskJobs *jobs);
    /** note_return: (nullable) called as often while a host is returning. */
    void (*note_return)(const MskRecoveryContext *context);

    /** liveness: @max_age_us: an earlier answer will do, also one that another thread got. */
    MskLife (*liveness)(const MskRecoveryContext *context, const char *host, int64_t max_age_us);
    /** find_address: (nullable) Returns: whether the backend reaches @host at an address that can
     *  be pinged. */
    bool (*find_address)(const MskRecoveryContext *context, const char *host, MskAddressRange *ret);
    /** find_missing_service: (nullable) @max_age_us: as above.
     *  Returns: (static) (nullable) why no instance can be moved at present, for operators. */
    const char *(*find_missing_service)(const MskRecoveryContext *context, int64_t max_age_us);

    /** instances: Returns: (transfer full) (nullable) (element-type MskInstance) those on @host. */
    GPtrArray *(*instances)(const MskRecoveryContext *context, MskComputeCall *call,
                            const char *host, GError **error);
    /** survey: fills in the backend's part of the hosts, as far as the scope asks for. What it can
     *  do without is noted as a gap. */
    bool (*survey)(const MskRecoveryContext *context, MskSurvey *survey, GError **error);

    /** isolate: from now on nothing is placed or started on the failed host.
     *  @error: with RETRY_LATER. */
    MskOutcome (*isolate)(MskEvacuation *evacuation, GError **error);
    /** set_reserved_in_use: (nullable) lets a reserved host take instances, or undoes that.
     *  @error: with RETRY_LATER. */
    MskOutcome (*set_reserved_in_use)(MskEvacuation *evacuation, const char *host, bool in_use,
                                      GError **error);
    /** move: ends @move with msk_move_end(), unless it returns HOST_ALIVE or STOPPED. */
    MskOutcome (*move)(MskEvacuation *evacuation, MskMove *move);
    /** unlock: (nullable) one try to give the engine's lock back. Returns: whether it has none. */
    bool (*unlock)(MskRecovery *recovery, MskMoveRow *row);
    /** complete_held_moves: (nullable) stops the instances that open moves from @source have
     *  started although they are to stay off, while no attempt follows these moves. */
    void (*complete_held_moves)(const MskJob *job, const MskHostRecord *source);

    /** set_closed: (nullable) keeps a scheduler from choosing a living host, or undoes that. What
     * an operator has changed stays as it is. */
    bool (*set_closed)(const MskJob *job, const MskHostRecord *host, bool is_closed,
                       GError **error);
    /** is_open: (nullable) with the above. Returns: false if that is unknown. */
    bool (*is_open)(const MskRecoveryContext *context, const char *host);
    /** residents: Returns: (transfer full) (nullable) (element-type char *) the uuids of the
     *  instances that may run on @host, and cannot have run elsewhere since they last did. */
    GPtrArray *(*residents)(const MskRecoveryContext *context, const MskHost *host, GError **error);

    /** find_return_obstacle: (nullable) changes nothing.
     *  Returns: (transfer full) (nullable) why restore would not get a living host back. */
    char *(*find_return_obstacle)(const MskRecoveryContext *context, const MskHost *host);
    /** restore: takes the next step that lets a living host take instances again.
     *  @ret_text: (out) (transfer full) (nullable) what was done, or what is missing. */
    MskRestore (*restore)(const MskRestoreRequest *request, char **ret_text);

    const struct MskWorkBackend *work;
} MskHostBackend;
