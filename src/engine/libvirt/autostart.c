/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/libvirt/autostart.h"

#include "base/error.h"
#include "compute/kvm_client.h"

#define LOG_NAME "masakari.engine.guests"
#include "base/log.h"

static bool
set(MskHostReading *reading, const MskGuest *guest, MskAutostart autostart)
{
    static const char *const results[] = {
        [MSK_AUTOSTART_OFF] = "its autostart was turned off, as it belongs to another host",
        [MSK_AUTOSTART_ON] = "libvirt has its autostart back",
        [MSK_AUTOSTART_REMEMBERED] = "masakari-engine has taken over its autostart",
    };
    MskServerRef ref = {.uuid = guest->server->uuid, .host = reading->host->name};
    MskComputeCall call = msk_job_call(reading->job);
    g_autoptr(GError) error = NULL;

    if (reading->context->settings->observes) {
        return true; /* nothing is evacuated, so the flag does no harm */
    }
    if (msk_compute_set_autostart(reading->context->compute, &call, &ref, autostart, &error)) {
        log_info("Instance %s of host %s: %s", ref.uuid, ref.host, results[autostart]);
        return true;
    }
    /* It was undefined meanwhile, or is transient, and so has no autostart. */
    if (error->code == MSK_ERROR_NOT_FOUND || error->code == MSK_ERROR_CONFLICT) {
        return true;
    }
    msk_reading_problem(reading,
                        "the autostart of instance %s cannot be changed, so a boot of the host may "
                        "start it although it runs elsewhere: %s",
                        ref.uuid, error->message);
    return false;
}

static bool
is_only_in_database(const MskHostReading *reading, const MskGuest *guest)
{
    const MskPlacement *known = msk_placement_find(reading->known.placements, guest->server->uuid);

    return known != NULL && known->autostart && !guest->remembers_autostart;
}

bool
msk_autostart_take(MskHostReading *reading, const MskGuest *guest)
{
    return !(guest->autostart || is_only_in_database(reading, guest)) ||
           set(reading, guest, MSK_AUTOSTART_REMEMBERED);
}

bool
msk_autostart_give_back(MskHostReading *reading, const MskGuest *guest)
{
    bool was_taken = guest->remembers_autostart || is_only_in_database(reading, guest);

    return !was_taken || guest->server->vm_state == MSK_VM_STOPPED ||
           set(reading, guest, MSK_AUTOSTART_ON);
}

void
msk_autostart_end(MskHostReading *reading, const MskGuest *guest)
{
    if (guest->autostart) {
        /* The note stays on a protected host, for the day when the instance is migrated back. */
        (void) set(reading, guest,
                   reading->host->is_protected ? MSK_AUTOSTART_REMEMBERED : MSK_AUTOSTART_OFF);
    }
}
