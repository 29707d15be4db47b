/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * host_recovery: what the recoveries of a failed host with OpenStack (nova_host_recovery.h) and
 * without it (libvirt_host_recovery.h) share.
 *
 * Functions that return bool return false when the recovery is over, unless they say otherwise.
 */

#include "engine/core/recovery.h"

enum { MSK_HOST_TASK_DISABLE, MSK_HOST_TASK_PREPARE, MSK_HOST_TASK_EVACUATE };

/** msk_host_recovery_put_on_maintenance: the host is no place for servers of other hosts, and
 *  reports on its servers mean nothing. */
bool msk_host_recovery_put_on_maintenance(MskRecovery *recovery);

/** msk_host_recovery_begin: begins the progress. */
bool msk_host_recovery_begin(MskRecovery *recovery);

/** msk_host_recovery_run_hooks: runs those before the task @before.
 *  @evacuations: (element-type MskEvacuation) what they are told of the servers. */
bool msk_host_recovery_run_hooks(MskRecovery *recovery, unsigned before,
                                 const GPtrArray *evacuations);

/** msk_host_recovery_fail: Some servers are left; they are tried again as long as the host is dead.
 *  @reason: (static) for the log. @message: (transfer full) for users. Returns: false. */
bool msk_host_recovery_fail(MskRecovery *recovery, unsigned task, const char *reason,
                            char *message);

/** msk_host_recovery_end_back: somebody has taken the host back into service since it failed.
 *  Returns: false. */
bool msk_host_recovery_end_back(MskRecovery *recovery);

/* ---- where the servers go -------------------------------------------------------------------- */

/* The recovery method of the segment. The last two have a second way, for the servers that are left
 * after the first. */
typedef enum {
    MSK_METHOD_AUTO,          /* Nova chooses; without OpenStack any host of the segment */
    MSK_METHOD_RESERVED,      /* one reserved host takes them all */
    MSK_METHOD_AUTO_PRIORITY, /* as `auto`, then a reserved host */
    MSK_METHOD_RH_PRIORITY,   /* a reserved host, then as `auto` */
} MskRecoveryMethod;

MskRecoveryMethod msk_recovery_method(const MskHost *host);
bool msk_method_has_second_way(MskRecoveryMethod method);

/** msk_method_takes_reserved: whether a reserved host takes the servers in the first or the
 *  @second way. */
bool msk_method_takes_reserved(MskRecoveryMethod method, bool second);

/** msk_host_recovery_take_reserved: takes a reserved host of the segment; after a takeover the one
 *  that was taken before. @refused: (nullable) the last one that was returned: an older one is
 *  taken. @ret: (out) (transfer full) its name. Returns: false when there is none, too. */
bool msk_host_recovery_take_reserved(MskRecovery *recovery, const char *refused, char **ret);

/** msk_host_recovery_return_reserved: the host that was taken is a reserved one again. @why: it
 *  cannot be used, for users. */
bool msk_host_recovery_return_reserved(MskRecovery *recovery, const char *name, const char *why);
