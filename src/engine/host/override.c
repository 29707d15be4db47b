/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/override.h"

#include "base/error.h"
#include "engine/host/liveness.h"
#include "engine/host/remedy.h"

/* Returns: false. */
static bool
refuse(const MskHostRecord *host, const char *cause, const char *remedy, MskRemedyKind command,
       GError **error)
{
    g_autofree char *line = msk_remedy_line(command, host->host->name);

    g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT, "host %s %s; nothing was changed. %s%s",
                host->host->name, cause, remedy, line != NULL ? line : "");
    return false;
}

bool
msk_check_override(const MskHostRecord *host, MskRecordTime power_on_at, GError **error)
{
    if (msk_host_is_alive(host)) {
        return refuse(host, "is up", "Its instances start there", MSK_DO_NOTHING, error);
    }
    /* The host may start the instance at any moment, or would lose its power while it boots. */
    if (msk_is_later(power_on_at, host->evidence.missing_since)) {
        return refuse(host, "was ordered to power on, so its instances start there",
                      "If it does not boot, make sure that it is off, and use 'openstack server "
                      "evacuate'",
                      MSK_DO_NOTHING, error);
    }
    if (host->wish.maintenance) {
        return refuse(host, "is on maintenance, so nothing is evacuated from it",
                      "To have all its other instances evacuated too, first run: ",
                      MSK_DO_END_MAINTENANCE, error);
    }
    if (host->host->segment != NULL && !host->host->segment->enabled) {
        return refuse(host, "is in a disabled segment, so nothing is evacuated from it",
                      "Enable the segment first", MSK_DO_NOTHING, error);
    }
    if (host->wish.is_cancelled) {
        return refuse(host, "is not evacuated, as its recovery was cancelled",
                      "To have all its other instances evacuated too, first run: ", MSK_DO_RETRY,
                      error);
    }
    return msk_host_state_is_failed(host->state) || msk_host_record_awaits_boot(host) ||
           refuse(host, "is not being recovered", "'masakari-status hosts' shows what it waits for",
                  MSK_DO_NOTHING, error);
}
