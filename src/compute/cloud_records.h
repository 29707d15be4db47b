/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * cloud_records: what a cloud says of its services, migrations and aggregates. Plain data; the
 * owner of a struct owns its strings. Any thread.
 * Source: api-ref of the Compute API 2.53 (os-services, os-aggregates) and 2.59 (os-migrations).
 */

#include <glib.h>
#include <stdbool.h>
#include <stdint.h>

typedef struct {
    char *id;
    char *host;
    char *binary;
    char *zone;   /* (nullable) the availability zone of its host */
    bool up;      /* the cloud believes that it runs; false at once when forced down */
    bool enabled; /* the scheduler may choose its host */
    bool forced_down;
    char *disabled_reason; /* (nullable) */
    /* When its row was last written, in whole seconds by the cloud's clock; 0 for never. A running
     * service writes it every 10 s; enabling, disabling and forcing down write it too. */
    int64_t updated_us;
} MskComputeService;

void msk_compute_service_free(MskComputeService *self);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(MskComputeService, msk_compute_service_free)

/** msk_services_copy: @services: (element-type MskComputeService) Returns: (transfer full) */
GPtrArray *msk_services_copy(const GPtrArray *services);

/** msk_services_count: @services: (element-type MskComputeService) Returns: those of @binary. */
unsigned msk_services_count(const GPtrArray *services, const char *binary);

/** msk_services_are_down: whether there are services of @binary, and none is up. A list without any
 *  may be incomplete. */
bool msk_services_are_down(const GPtrArray *services, const char *binary);

typedef enum { MSK_CHANGE_NONE, MSK_CHANGE_TO_FALSE, MSK_CHANGE_TO_TRUE } MskChange;

/* All zero changes nothing. */
typedef struct {
    MskChange enabled;
    const char *disabled_reason; /* (nullable) goes with enabled = MSK_CHANGE_TO_FALSE */
    MskChange forced_down;
} MskServiceChange;

/* What became of an evacuation or a live migration, by its record. */
typedef enum {
    MSK_MIGRATION_UNDER_WAY, /* accepted, pre-migrating or an unknown status */
    MSK_MIGRATION_DONE,      /* the server is on its new host ("done", later "completed") */
    MSK_MIGRATION_FAILED,    /* it stayed ("error", "failed", "cancelled") */
} MskMigrationState;

typedef struct {
    int64_t id; /* grows with time */
    char *uuid; /* (nullable) before microversion 2.59 */
    char *instance_uuid;
    char *source_host;
    char *dest_host; /* (nullable) not chosen yet */
    bool is_claimed; /* by that host; a request that names one has its dest_host from the start */
    char *status;    /* Nova's status string */
    MskMigrationState state;
    int64_t created_us;
    int64_t updated_us; /* created_us when it was never changed */
} MskMigration;

void msk_migration_free(MskMigration *self);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(MskMigration, msk_migration_free)

/** msk_migration_state: @status: Nova's status string. */
MskMigrationState msk_migration_state(const char *status);

/** msk_migration_is_completed: whether nova-compute on its source has cleaned up after it. */
static inline bool
msk_migration_is_completed(const MskMigration *self)
{
    return g_strcmp0(self->status, "completed") == 0;
}

typedef enum {
    MSK_PHASE_UNKNOWN,
    MSK_PHASE_PREPARING, /* it is being scheduled, or its target gets ready */
    MSK_PHASE_QUEUED,    /* behind other migrations of its source */
    MSK_PHASE_COPYING,
    MSK_PHASE_FINISHING, /* it cannot be aborted: post-copy, the clean-up, or a cold migration */
} MskMigrationPhase;

/* How far a migration has got. A total is 0 until that part of the copy has begun. */
typedef struct {
    MskMigrationPhase phase;
    uint64_t memory_total_bytes;
    uint64_t memory_left_bytes;
    uint64_t disk_total_bytes;
    uint64_t disk_left_bytes;
} MskMigrationProgress;

/** msk_migration_phase: @status: (nullable) Nova's, of a live migration. */
MskMigrationPhase msk_migration_phase(const char *status);

/* Nova's ID of a request: "req-" and a UUID. It is empty if it is not known. */
typedef struct {
    char text[64];
} MskRequestId;

/* An instance action, requested by the owner, an operator, or the cloud itself. */
typedef struct {
    char *name; /* such as "stop" */
    MskRequestId id;
    bool by_user;     /* false: the cloud started it by itself */
    bool ours;        /* requested with this program's account, which an operator may use too */
    bool failed;      /* Nova accepted it, and could not carry it out */
    int64_t start_us; /* when it was asked for, by the cloud's clock */
    int64_t done_us;  /* when a host worked on it last; 0: not known */
} MskServerAction;

void msk_server_action_free(MskServerAction *self);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(MskServerAction, msk_server_action_free)

typedef struct {
    int64_t id;
    char *name;
    char *zone;           /* (nullable) the availability zone that it defines */
    GPtrArray *hosts;     /* char * */
    GHashTable *metadata; /* (nullable) char * to char * */
} MskAggregate;

void msk_aggregate_free(MskAggregate *self);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(MskAggregate, msk_aggregate_free)

/** msk_aggregate_has_host: Returns: whether @host (case-sensitive) is a member. */
bool msk_aggregate_has_host(const MskAggregate *self, const char *host);

typedef enum {
    MSK_GROUP_SOFT, /* a preference, which makes no evacuation fail */
    MSK_GROUP_AFFINITY,
    MSK_GROUP_ANTI_AFFINITY,
} MskGroupPolicy;

typedef struct {
    char *name;
    MskGroupPolicy policy;
    unsigned max_per_host; /* of anti-affinity; at least 1 */
    GPtrArray *members;    /* char *: uuids of servers */
} MskServerGroup;

/** msk_server_group_new: Returns: (transfer full) one without members. */
MskServerGroup *msk_server_group_new(const char *name, MskGroupPolicy policy);
void msk_server_group_free(MskServerGroup *self);

/* What a server takes of its host, and what a host has left for others. */
typedef enum {
    MSK_AMOUNT_MEMORY_MIB,
    MSK_AMOUNT_VCPUS,
    MSK_AMOUNT_DEDICATED_CPUS,
    MSK_AMOUNT_DISK_GIB,
    MSK_N_AMOUNTS,
} MskAmount;

typedef struct {
    int64_t of[MSK_N_AMOUNTS];
} MskAmounts;

typedef enum {
    MSK_TRAIT_ABSENT,
    MSK_TRAIT_ON_DEVICE, /* only on a provider below the host's own, such as a GPU */
    MSK_TRAIT_ON_HOST,
} MskTraitPlace;

/* A compute host as Placement has it. */
typedef struct {
    char *host;
    char *id;
    bool is_proxy;    /* its nova-compute only drives other machines, as with Ironic */
    bool has_servers; /* when its nova-compute last counted them */
    int64_t version;  /* 8002002 for QEMU 8.2.2; 0: not known */
    /* Set by msk_compute_read_room(). */
    bool is_read;
    bool is_partial;   /* its inventory is, so its room is not known */
    MskAmounts total;  /* with what may be overcommitted; 0: it has no such inventory */
    MskAmounts free;   /* of that */
    MskAmounts most;   /* that one server can have, without overcommitment; 0: no limit */
    GHashTable *taken; /* uuid of a server to its MskAmounts */
} MskHypervisor;

MskHypervisor *msk_hypervisor_new(const char *host, const char *id);
void msk_hypervisor_free(MskHypervisor *self);
