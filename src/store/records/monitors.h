/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* monitors: the tables that have the last check-in of each monitor. */

#include "base/clocks.h"
#include "store/db/store.h"

/* What the host monitors that check in, see their cluster and have quorum say of a host. If they
 * differ, the later value of this list counts. */
typedef enum {
    MSK_CLUSTER_UNWATCHED, /* none of them watches the host */
    MSK_CLUSTER_LOST,
    MSK_CLUSTER_LEFT, /* in good order */
    MSK_CLUSTER_MEMBER,
} MskClusterWord;

/* What the check-ins say of the life of one host. Those of another machine that uses the host's
 * name do not count. */
typedef struct {
    MskRecordTime now;
    MskRecordTime seen_at;      /* the last check-in of any of its monitors; 0 if there was none */
    MskRecordTime boot_seen_at; /* the first check-in of the boot that has sent that one */
    /* How often its most frequent monitor checks in, among those that have not said that they were
     * stopped and were still on time at seen_at. 0 if there is none, so no check-in is expected. */
    int64_t interval_us;
    bool is_shutting_down; /* a monitor has said so during the boot that was seen last */
    /* The earliest time since which one monitor of another host has checked in without a break,
     * until now. 0 if no other host checks in now. */
    MskRecordTime peers_since;
    MskClusterWord cluster;
} MskHostContact;

/** msk_store_host_contact: Returns: DONE, also for a host that has never checked in. */
MskStoreResult msk_store_host_contact(MskStore *self, const char *host_uuid, MskHostContact *ret,
                                      GError **error) G_GNUC_WARN_UNUSED_RESULT;

/** msk_store_hosts_with_check_ins: @ret: (out) (element-type char *) the uuids of the hosts that
 *  have a monitor that has checked in, however long ago. Returns: DONE. */
MskStoreResult msk_store_hosts_with_check_ins(MskStore *self, GPtrArray **ret,
                                              GError **error) G_GNUC_WARN_UNUSED_RESULT;
