/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* guest_search: asks the other hosts of a segment for an instance. Hosts that are fenced are left
 * out. Blocks. */

#include "compute/compute.h"
#include "store/records/guest_rows.h"

typedef struct {
    const MskGuestHost *runs_on; /* (nullable) has a QEMU process of it */
    bool is_active;              /* and that is not paused, as one of a migration is */
    bool is_defined;             /* on some host, where it is off */
    GPtrArray *silent;           /* MskGuestHost: those in service that did not answer */
} MskGuestSearch;

/** msk_guest_search: @hosts: (element-type MskGuestHost) all; they outlive the result.
 *  @own: the one of them that is not asked. */
MskGuestSearch msk_guest_search(MskCompute *compute, const GPtrArray *hosts,
                                const MskGuestHost *own, const char *uuid);

void msk_guest_search_clear(MskGuestSearch *self);
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(MskGuestSearch, msk_guest_search_clear)

/** msk_guest_host_find: @hosts: (element-type MskGuestHost) Returns: (nullable) */
const MskGuestHost *msk_guest_host_find(const GPtrArray *hosts, const char *name);
