/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * instance_history: what the other notifications about an instance say.
 *
 * The functions block while the database is unavailable, and return false when the recovery was
 * stopped meanwhile.
 */

#include "engine/core/recovery.h"

typedef struct {
    bool superseded;     /* see MskRestartFacts */
    unsigned n_restarts; /* recoveries in a row, each within MSK_CRASH_LOOP_US of the next */
} MskInstanceHistory;

/** msk_instance_history_read: of the host that sent the notification of @recovery. */
bool msk_instance_history_read(MskRecovery *recovery, MskInstanceHistory *ret);

/** msk_instance_was_shut_down: @ret: (out) whether the monitor of @host saw an orderly stop of the
 *  instance after @since_us. */
bool msk_instance_was_shut_down(MskRecovery *recovery, const char *host, int64_t since_us,
                                bool *ret);

/** msk_instance_find_death: @ret_us: (out) when the monitor of @host reported that the QEMU process
 *  of instance @uuid had died after @since_us, alone or with its host; 0 if it has not. */
bool msk_instance_find_death(MskRecovery *recovery, const char *host, const char *uuid,
                             int64_t since_us, int64_t *ret_us);

/** msk_instance_has_lost_storage: @ret: (out) whether the monitor of @host has reported that the
 *  instance's storage has failed, and not yet that it works again. */
bool msk_instance_has_lost_storage(MskRecovery *recovery, const char *host, bool *ret);

/** msk_instance_has_later_notice: notifications are worked on side by side, so one from a spool can
 *  be overtaken. @ret: (out) whether a later one undoes the notice of @recovery. */
bool msk_instance_has_later_notice(MskRecovery *recovery, bool *ret);
