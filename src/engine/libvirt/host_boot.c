/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/libvirt/host_boot.h"

#include "engine/core/records.h"
#include "base/error.h"
#include "engine/libvirt/departure.h"
#include "engine/libvirt/guest_search.h"
#include "engine/settings/time_limits.h"
#include "store/records/instance_records.h"

#define LOG_NAME "masakari.engine.guests"
#include "base/log.h"

/* The uptime is a sum of processor times, which is rounded and drifts. */
#define ROUNDING_S 2
#define DRIFT_S    30

MskBoot
msk_boot_compare(const MskLastReading *last, int64_t uptime_s, MskRecordTime now)
{
    int64_t expected_s = last->uptime_s + msk_age_us(last->uptime_read_at, now) / G_USEC_PER_SEC;

    /* By the clock it has booted since that reading, and has been up for longer than it was then.
     */
    bool is_old_boot = last->uptime_read_at.us != 0 && uptime_s > last->uptime_s + DRIFT_S &&
                       uptime_s < expected_s - MAX(last->uptime_s, DRIFT_S);

    if (uptime_s < last->uptime_s - ROUNDING_S || is_old_boot) {
        return MSK_BOOT_NEW;
    }
    return last->uptime_read_at.us == 0 || ABS(uptime_s - expected_s) > DRIFT_S ? MSK_BOOT_POSSIBLE
                                                                                : MSK_BOOT_SAME;
}

MskRecordTime
msk_booted_at(const MskLastReading *last)
{
    return last->uptime_s != MSK_UPTIME_FENCED && last->uptime_read_at.us != 0
               ? msk_time_add(last->uptime_read_at, -MSK_SECONDS(last->uptime_s))
               : (MskRecordTime){0};
}

/* A transient domain does not survive its host. Returns: as queue_instance(). */
static bool
define_again(MskHostReading *reading, const MskPlacement *placement, bool *ret_is_defined)
{
    const MskKvmHost source = msk_host_as_source(reading->host, placement);
    g_auto(MskGuestSearch) search =
        msk_guest_search(reading->context->compute, NULL, reading->hosts, &source, placement->uuid,
                         MSK_SEARCH_QUICK);
    MskServerRef ref = {.uuid = placement->uuid, .host = reading->host->name};
    g_autoptr(GPtrArray) down = NULL;
    g_autoptr(GError) error = NULL;

    if (!MSK_READING_STORE(reading, msk_store_down_list, NULL, &down)) {
        return false;
    }
    /* Otherwise it was migrated before the host died, and the inventory follows it. */
    *ret_is_defined = search.runs == NULL && !msk_was_lost_elsewhere(&search, down);
    if (!*ret_is_defined ||
        msk_reading_clean_up(reading, MSK_ACT_DEFINE, ref.uuid, placement->definition, &error)) {
        return true;
    }
    if (error->code == MSK_ERROR_UNAVAILABLE) {
        msk_reading_problem(reading, "transient instance %s cannot be defined again: %s", ref.uuid,
                            error->message);
        return false;
    }
    log_warning("Instance %s was transient and ended with the boot of host %s. It cannot be "
                "defined again, so it stays off until you create it: %s",
                ref.uuid, ref.host, error->message);
    return true; /* its recovery fails, and names it */
}

/* An instance that had crashed before the boot keeps that claim to a restart. */
static bool
is_restarted_anyway(MskHostReading *reading, const MskPlacement *placement)
{
    g_autoptr(MskInstanceRecord) record = NULL;

    return !msk_engine_settings_host(reading->context->settings, NULL, 0).restart_after_boot &&
           MSK_READING_STORE(reading, msk_store_instance_record, reading->host->uuid,
                             placement->uuid, &record) &&
           record->state != MSK_AT_REST && record->need == MSK_NEED_RESTART_AFTER_CRASH;
}

/* A stop from a spool does not change the placement, as the instance may have been started since.
 * If so, the monitor reports that it ran until the boot. */
static bool
is_left_to_monitor(MskHostReading *reading, const MskPlacement *placement)
{
    g_autoptr(MskInstanceRecord) record = NULL;

    return reading->host->has_monitor &&
           MSK_READING_STORE(reading, msk_store_instance_record, reading->host->uuid,
                             placement->uuid, &record) &&
           record != NULL && record->state == MSK_AT_REST && record->stopped_at.wall_us != 0 &&
           msk_to_wall(record->since, record->ahead_us).wall_us - record->stopped_at.wall_us >
               MSK_IN_FLIGHT_US;
}

/* Its QEMU process may have outlived the give-up, so that the placement says that it is to run. */
static bool
is_given_up(MskHostReading *reading, const MskPlacement *placement)
{
    g_autoptr(MskInstanceRecord) record = NULL;

    return MSK_READING_STORE(reading, msk_store_instance_record, reading->host->uuid,
                             placement->uuid, &record) &&
           msk_was_given_up_off(record);
}

/* One that is off without a reason has not been touched since the boot.
 * Returns: whether nothing is left to do for it. */
static bool
queue_instance(MskHostReading *reading, const MskPlacement *placement, MskBoot boot)
{
    const MskGuest *guest = msk_reading_find(reading, placement->uuid);
    bool is_lost =
        guest != NULL && guest->server->vm_state == MSK_VM_STOPPED &&
        (guest->server->stop_reason == MSK_STOP_UNKNOWN || (guest->saved && boot == MSK_BOOT_NEW));
    bool had_autostart = placement->autostart || (guest != NULL && guest->remembers_autostart);

    if (placement->last_seen == MSK_LAST_SEEN_CRASHED && boot != MSK_BOOT_NEW) {
        return true; /* a restart of libvirtd explains that as well */
    }
    if (guest == NULL && boot == MSK_BOOT_NEW && !define_again(reading, placement, &is_lost)) {
        return false;
    }
    if (!is_lost || is_given_up(reading, placement) || is_left_to_monitor(reading, placement) ||
        (!had_autostart && is_restarted_anyway(reading, placement))) {
        return true;
    }
    if (!MSK_READING_STORE(reading, msk_store_note_instance, &reading->job->lease,
                           reading->host->uuid, placement->uuid,
                           had_autostart ? MSK_NOTICE_AUTOSTART_DUE : MSK_NOTICE_HOST_BOOTED)) {
        return false;
    }
    msk_reading_event(
        reading, MSK_EVENT_LOST_WITH_HOST, false,
        MSK_DETAILS("instance", placement->uuid, "cause", "went down, and the host has booted"));
    return true;
}

bool
msk_boot_queue_instances(MskHostReading *reading, MskBoot boot)
{
    bool done = true;

    for (unsigned i = 0; i < reading->known.placements->len; i++) {
        const MskPlacement *placement = g_ptr_array_index(reading->known.placements, i);

        if (placement->is_protected && placement->wish == MSK_GUEST_WANTED_RUNNING) {
            done = queue_instance(reading, placement, boot) && done;
        }
    }
    return done;
}
