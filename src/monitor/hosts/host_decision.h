/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * host_decision: the state of the cluster goes in, what to report of each host comes out.
 *
 *   the host is                                              reported   host_status  after
 *   fenced, confirmed by Pacemaker or by hand                STOPPED    NORMAL       at once
 *   gone, and the cluster has a fence device for it          STOPPED    UNKNOWN      stonith_wait
 *   the same, and the cluster does not fence it by itself    STOPPED    UNKNOWN      the samples
 *   gone, no device, disable_ipmi_check = true               STOPPED    NORMAL       the samples
 *   gone, no device, disable_ipmi_check = false              STOPPED    UNKNOWN      the samples
 *   shut down in good order, and stays away                  STOPPED    as above     absence_wait
 *     and its fence device says that it is off               STOPPED    NORMAL       absence_wait
 *   back                                                     STARTED    NORMAL       the samples
 *
 * NORMAL follows an UNKNOWN as soon as there is proof. Without quorum nothing is reported. A host
 * that comes and goes waits longer each time, unless there is proof. One monitor reports; each of
 * the others waits for its turn, in case that the ones before it have failed.
 *
 * Pure: times are arguments. Threads: any.
 */

#include "cluster/cluster_state.h"

/* What the API knows of a host. The numbers are in files and in messages to other monitors. */
typedef enum {
    MSK_HOST_TOLD_UP = 0,
    MSK_HOST_TOLD_GONE = 1, /* STOPPED, UNKNOWN */
    MSK_HOST_TOLD_DEAD = 2, /* STOPPED, NORMAL */
} MskHostTold;

/* What is remembered of a host. */
typedef struct {
    MskHostTold told;
    int64_t told_mono_us;
    bool is_settled;    /* the API has said so: others need not report it */
    char *refused_name; /* (nullable) that the API does not know; "": it was in no segment */
    MskHostCondition condition; /* when it last was up or down */
    int64_t since_mono_us;      /* that */
    int64_t seen_mono_us;       /* its last state */
    unsigned n_flaps;           /* changes that soon followed another */
    MskHostTold news;           /* what there was to report of it last */
    int64_t news_mono_us;       /* since when */
    /* (nullable) Its last fencing while it was up, which proves nothing of what came later. */
    char *old_fencing;
    bool was_unwatched; /* it may have been up between its fencing and now */
} MskHostMemory;

/** msk_host_memory_free: @self: (nullable) */
void msk_host_memory_free(MskHostMemory *self);

typedef struct {
    const char *own_name; /* never reported: a host cannot tell of its own death */
    bool only_remotes;    /* restrict_to_remotes */
    bool can_prove;       /* the driver can prove a death */
    bool needs_no_proof;  /* disable_ipmi_check */
    int64_t samples_us;   /* how long a change has to last */
    int64_t fencing_us;   /* stonith_wait */
    int64_t absence_us;   /* absence_wait */
} MskHostRules;

typedef struct {
    int64_t mono_us;
    int64_t real_us;
    unsigned place; /* how many monitors report before this one */
} MskHostMoment;

typedef struct {
    const char *host; /* (owned by the state) */
    bool is_news;     /* it is to be reported at due_mono_us, unless its state changes */
    MskHostTold told; /* then: what to report */
    bool is_fenced;   /* then: its death is proven */
    bool is_pending;  /* it is gone, and a proof may come at any time */
    bool has_device;  /* it has a fence device */
    int64_t due_mono_us;
    const char *reason; /* (static) */
} MskHostVerdict;

/**
 * msk_host_decide:
 * @memories: (element-type utf8 MskHostMemory) by name in lower case; kept up to date.
 *
 * Returns: (transfer full) (element-type MskHostVerdict) one for each host that is watched.
 */
GArray *msk_host_decide(GHashTable *memories, const MskClusterState *state,
                        const MskHostRules *rules, const MskHostMoment *now);

/** msk_host_memories_new: Returns: (transfer full) an empty table for msk_host_decide(). */
GHashTable *msk_host_memories_new(void);

/** msk_host_note_told: the API knows @told of @host, by this monitor or another one. */
void msk_host_note_told(GHashTable *memories, const char *host, MskHostTold told, int64_t mono_us);
