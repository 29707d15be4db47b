/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * server: one virtual machine as the cloud describes it. The term is Nova's; libvirt's domains are
 * mapped to the same fields. Plain data; the owner of the struct owns its strings. Pure; any
 * thread. Source: Nova's vm_states as upstream masakari/engine/drivers/taskflow compares them.
 */

#include <glib.h>
#include <stdbool.h>
#include <stdint.h>

typedef enum {
    MSK_VM_ACTIVE,    /* it runs */
    MSK_VM_STOPPED,   /* it is off */
    MSK_VM_PAUSED,    /* a person or a job paused it */
    MSK_VM_RESCUED,   /* booted from a rescue image */
    MSK_VM_SUSPENDED, /* asleep, its memory kept */
    MSK_VM_RESIZED,   /* waiting for a resize to be confirmed */
    MSK_VM_ERROR,     /* broken in place: halted by an I/O error, or crashed and preserved */
    MSK_VM_BUILDING,  /* being made */
    MSK_VM_SHELVED,   /* put away: its image is kept, it may or may not still have a host */
    MSK_VM_DELETED,   /* gone, or waiting to be removed for good */
    MSK_VM_OTHER,     /* any other state, or between two */
    MSK_N_VM_STATES,  /* keep last */
} MskVmState;

/* Why a stopped VM is off, where the cloud knows. */
typedef enum {
    MSK_STOP_UNKNOWN,
    MSK_STOP_FAILURE, /* its process died, the guest crashed, or it did not come up */
    MSK_STOP_ORDERED, /* shut down or destroyed by a person, or by the guest itself */
    MSK_STOP_MIGRATED,
    MSK_STOP_SAVED, /* to disk, or reverted to a snapshot that was off */
} MskStopReason;

/* The last known power state on the hypervisor. The values are Nova's. */
typedef enum {
    MSK_POWER_UNKNOWN = 0,
    MSK_POWER_RUNNING = 1,
    MSK_POWER_PAUSED = 3,
    MSK_POWER_OFF = 4,
    MSK_POWER_CRASHED = 6,
    MSK_POWER_SUSPENDED = 7,
} MskPowerState;

/* What a server's flavor and image ask of a host, besides memory, processors and disk. */
typedef struct {
    bool vtpm;
    bool owners_secret;    /* of that vTPM: each start reads it with the token of who asks for it */
    bool passthrough;      /* a PCI device, a vGPU or an accelerator */
    bool accelerator;      /* of Cyborg */
    bool encrypted_memory; /* AMD SEV */
    bool numa;             /* also pinned CPUs and huge pages */
    bool filters;          /* capabilities, custom resources, or the traits of a request group */
} MskServerDemands;

typedef struct {
    char *uuid;
    char *name;       /* (nullable) */
    char *host;       /* (nullable) according to the cloud */
    char *hypervisor; /* (nullable) that host's other name, where it has one */
    MskVmState vm_state;
    MskStopReason stop_reason; /* of MSK_VM_STOPPED */
    bool is_redefined;         /* after a failure, which is all that MSK_STOP_ORDERED means then */
    char *task_state;          /* (nullable) the task in progress */
    bool is_held_by_migration; /* libvirt has paused it for one, on the source or the target */
    bool is_transient;         /* libvirt forgets it when it stops */
    unsigned domain_id;        /* libvirt gives each QEMU process another; 0: none, or not known */
    MskPowerState power_state;
    bool locked;        /* against its users; administrators may act */
    char *host_status;  /* (nullable) UP, DOWN, UNKNOWN or MAINTENANCE, if reported */
    char *fault;        /* (nullable) why it is in MSK_VM_ERROR, where the cloud says so */
    char *launched_at;  /* (nullable) when it came to its host, as the cloud writes it */
    bool has_never_run; /* the cloud says that it was never launched */
    bool has_share;     /* set by who has called msk_compute_has_share() */
    int64_t updated_us; /* when its record last changed, by the cloud's clock; 0: not known */
    unsigned vcpus;     /* its size; 0 if the cloud does not report it */
    uint64_t memory_mib;
    uint64_t disk_gib;
    bool has_image_disk;     /* its disk was made from an image, and is no volume */
    bool has_ephemeral_disk; /* its flavor gives it a further one, which is no volume either */
    char *project;           /* (nullable) its id */
    char *flavor;            /* (nullable) its name */
    MskServerDemands demands;
    /* (nullable) The extra specs that aggregates could match: those in MSK_AGGREGATE_SCOPE, and
     * those without a scope. Each key is followed by its value. */
    char **aggregate_specs;
    char **traits; /* (nullable) of its flavor and image: "NAME" is required, "!NAME" forbidden */
    bool hides_extra_specs; /* Nova's policy does, so @demands has only those of the image */
    char **volumes;         /* (nullable) the ids of those that are attached; never empty */
    bool may_lack_key;      /* of an encrypted volume, on another host; see survey_volumes.h */
    bool is_pin_known;      /* the cloud tells whether it is bound to an availability zone, */
    char *pinned_zone;      /* (nullable) and this is the one */
    GHashTable *metadata;   /* char * to char *; such as "HA_Enabled" to "True" */
    /* (nullable) The same from the flavor's extra specs in MSK_FLAVOR_SCOPE, without that prefix.
     * Copies share it, so it does not change. */
    GHashTable *flavor_metadata;
} MskServer;

/* Nova's validators and scheduler filters pass over a scope that they do not know. */
#define MSK_FLAVOR_SCOPE "masakari:"

#define MSK_AGGREGATE_SCOPE "aggregate_instance_extra_specs:"

/* A server as the host has it defined, where no cloud knows of it. */
typedef struct {
    MskServer *server;
    char *definition; /* libvirt's XML, from which any host can start it; it may hold passwords */
    bool autostart;   /* libvirt starts it when the host boots */
    bool remembers_autostart; /* see MSK_AUTOSTART_REMEMBERED */
    bool saved;               /* its memory was saved on the host: elsewhere it would boot afresh */
} MskGuest;

/* libvirt's record of a snapshot or a checkpoint, which only the domain's host has. */
typedef struct {
    char *definition; /* XML; it may hold passwords */
    bool is_checkpoint;
    bool is_current;
} MskDomainSnapshot;

void msk_domain_snapshot_free(MskDomainSnapshot *self);

typedef enum {
    MSK_AUTOSTART_OFF,
    MSK_AUTOSTART_ON,
    MSK_AUTOSTART_REMEMBERED, /* off in libvirt, and noted in the domain's metadata */
} MskAutostart;

/* What libvirt reports about a host. */
typedef struct {
    uint64_t total_mib;
    uint64_t free_mib; /* memory available for further servers */
    int64_t uptime_s;  /* about */
} MskNode;

/** msk_guest_free: @self: (nullable) */
void msk_guest_free(MskGuest *self);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(MskGuest, msk_guest_free)

/** msk_server_new: Returns: (transfer full) with an empty metadata table and all else unset. */
MskServer *msk_server_new(const char *uuid);

/** msk_server_copy: Returns: (transfer full) */
MskServer *msk_server_copy(const MskServer *self);

/** msk_server_free: @self: (nullable) */
void msk_server_free(MskServer *self);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(MskServer, msk_server_free)

/** msk_server_flavor_value: Returns: (nullable) what its flavor gives it for the metadata @key. */
const char *msk_server_flavor_value(const MskServer *self, const char *key);

/** msk_server_read_bool: its own value, or else its flavor's. An invalid one counts as absent.
 *  Returns: whether it has one. */
bool msk_server_read_bool(const MskServer *self, const char *key, bool *ret);

/** msk_vm_state_name: Returns: (static) the lower-case word Nova uses, such as "active". */
const char *msk_vm_state_name(MskVmState state);

/** msk_vm_state_from_name: @name: (nullable) Nova's word. Returns: its state; an unknown word is
 *  MSK_VM_OTHER. */
MskVmState msk_vm_state_from_name(const char *name);

/** msk_server_is_paused_by_qemu: as after an I/O error, and not at its owner's request. */
static inline bool
msk_server_is_paused_by_qemu(const MskServer *self)
{
    return self->power_state == MSK_POWER_PAUSED && self->vm_state != MSK_VM_PAUSED;
}
