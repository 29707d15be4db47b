/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/core/observer.h"

#define LOG_NAME "masakari.engine.manager"
#include "base/log.h"

bool
msk_observe(MskRecovery *recovery, MskObservedFailure what)
{
    what.host_uuid = recovery->host->uuid;
    what.host = recovery->host->name;
    MskStoreResult result = MSK_RECOVERY_STORE(recovery, msk_store_observation_put, &what);

    if (result == MSK_STORE_DONE) {
        g_autoptr(MskEvent) event = msk_observed_event(&what);
        g_autofree char *text = msk_event_text(event);

        log_warning("%s", text);
    }
    return result == MSK_STORE_DONE || result == MSK_STORE_IN_USE;
}

void
msk_end_observed(MskRecovery *recovery)
{
    (void) msk_recovery_end(recovery, MSK_NOTIFICATION_FINISHED, true, "it was only observed",
                            g_strdup("Nothing was recovered, as " MSK_ONLY_OBSERVES
                                     "; see 'masakari-status observations'."));
}
