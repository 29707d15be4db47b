/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * guest_search: asks the other hosts for an instance, because an operator can have started or
 * migrated it since they were last read. All hosts are asked, side by side and whatever their
 * segment. For a host that does not answer, the record decides where it can.
 */

#include "compute/compute.h"
#include "store/records/kvm_hosts.h"

/* A query of a dead host takes as long as its time-out, so some hosts in an outage are left out. */
typedef enum {
    MSK_SEARCH_QUICK,    /* those that cannot have received the instance */
    MSK_SEARCH_THOROUGH, /* only those that are proved to be off */
} MskSearchDepth;

typedef struct {
    const MskKvmHost *host;
    MskServer *server; /* (nullable) */
    GError *error;     /* (nullable) why the host does not say whether it has the domain */
} MskSighting;

typedef struct {
    GArray *sightings;       /* MskSighting: one for each host that was asked */
    const MskSighting *runs; /* (nullable) one that has a QEMU process; an active one comes first */
} MskGuestSearch;

/** msk_guest_search: Blocks. @request_id: (nullable) @hosts: they outlive the result.
 *  @own: the one of them that is not asked. */
MskGuestSearch msk_guest_search(MskCompute *compute, const char *request_id,
                                const MskKvmHosts *hosts, const MskKvmHost *own, const char *uuid,
                                MskSearchDepth depth);

/** msk_guest_search_find: Returns: (nullable) what that host has said, if it was asked. */
const MskSighting *msk_guest_search_find(const MskGuestSearch *self, const char *host_uuid);

void msk_guest_search_clear(MskGuestSearch *self);
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(MskGuestSearch, msk_guest_search_clear)

/** msk_host_may_have_received: whether an instance that @source had at its last reading can have
 *  gone to @other since, without a reading of @other that shows it. Pure. */
bool msk_host_may_have_received(const MskKvmHost *other, const MskKvmHost *source);
