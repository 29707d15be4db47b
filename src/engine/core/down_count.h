/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * down_count: the instances that should run and are down. masakari-status and the gauges all count
 * them here. Pure.
 *
 * Most have a record. But the instances of a missing host have none until its evacuation has left
 * them behind, and those that hang for lack of their storage have none at all. These are taken from
 * the backend's list of their host.
 */

#include "store/records/host_record.h"
#include "store/records/instance_record.h"

/* The first values are those of MskDownState. */
typedef enum {
    MSK_DOWN_CRASHED = MSK_AT_REST, /* on a plain KVM host, and nothing restarts it */
    MSK_DOWN_HOST_MISSING,
    MSK_DOWN_NO_STORAGE,
    MSK_N_DOWN_KINDS, /* keep last */
} MskDownKind;

typedef struct {
    const char *uuid;
    const char *host_uuid;
    MskDownKind kind;
    const char *text; /* why it is down, for operators */
} MskDownInstance;

typedef struct {
    GHashTable *instances; /* a uuid to its MskDownInstance, which has copies of its strings */
    GStringChunk *strings;
    unsigned n_unlisted; /* hosts whose instances are down, and could not be listed */
} MskDownList;

MskDownList *msk_down_list_new(void);
void msk_down_list_free(MskDownList *self);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(MskDownList, msk_down_list_free)

/** msk_down_list_add_records: a host's come before that host.
 *  @records: (element-type MskInstanceRecord) of msk_store_down_and_crashed(). */
void msk_down_list_add_records(MskDownList *self, const GPtrArray *records);

/** msk_host_strands_instances: whether some of its instances may be down without a record. */
bool msk_host_strands_instances(const MskHostRecord *host);

/** msk_down_list_add_host: adds nothing unless the host strands instances.
 *  @running: (nullable) (element-type char *) the uuids of its instances that should run; NULL if
 *  they are not known. */
void msk_down_list_add_host(MskDownList *self, const MskHostRecord *host, const GPtrArray *running);

/** msk_down_list_find: Returns: (nullable) */
const MskDownInstance *msk_down_list_find(const MskDownList *self, const char *uuid);
unsigned msk_down_list_count(const MskDownList *self);

/** msk_down_kind_name: Returns: (static) as metrics and scripts see it. */
const char *msk_down_kind_name(MskDownKind kind);
