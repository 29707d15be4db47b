/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * planner: which instances of a failed host are moved, in which order, and where they go if the
 * backend has no scheduler. Pure.
 */

#include "compute/server.h"

typedef enum {
    MSK_NOT_IN_ERROR,
    MSK_IN_ERROR,
    MSK_IN_ERROR_BY_MOVE, /* the last thing done to it was an evacuation */
} MskInstanceError;

/* An instance on a failed host, the same for both backends. The strings belong to @record. */
typedef struct {
    const char *uuid;
    const char *name; /* (nullable) */
    bool is_marked;   /* its metadata ask for its recovery */
    int64_t priority;
    uint64_t size;       /* small instances are moved first */
    uint64_t memory_mib; /* that it takes on its new host; 0 if it stays off */
    MskInstanceError error;
    void *record; /* the backend's own */
    GDestroyNotify free_record;
} MskInstance;

void msk_instance_free(MskInstance *self);

/* Another host of the segment. */
typedef struct {
    char *uuid;
    char *name;
    bool is_reserved;
    bool is_in_service;
    bool must_answer; /* it is not known to be off, so it may be running any instance */
    bool is_usable;   /* it takes instances in this round */
    /* From the backend: */
    bool is_reachable;
    bool in_same_zone; /* as the failed host */
    int64_t free_mib;  /* less what was allotted; can be negative */
} MskTarget;

void msk_target_free(MskTarget *self);

/** msk_server_is_marked: @key: (nullable) [host_failure] ha_enabled_instance_metadata_key */
bool msk_server_is_marked(const MskServer *server, const char *key);
/** msk_server_priority: its metadata HA_Priority, or 0. */
int64_t msk_server_priority(const MskServer *server);

/** msk_plan_sort: @instances: (element-type MskInstance) marked ones first, then by priority, then
 *  the small ones. */
void msk_plan_sort(GPtrArray *instances);

/**
 * msk_plan_allot: takes the memory of @instance from the usable target that has the most, which
 * spreads the instances. It does so even if that is too little: free memory is an estimate, and the
 * host may be able to start the instance all the same.
 * @targets: (element-type MskTarget)
 * @refused: (nullable) (element-type MskTarget) left out.
 *
 * Returns: (nullable) that target.
 */
MskTarget *msk_plan_allot(GPtrArray *targets, const MskInstance *instance, GPtrArray *refused);
