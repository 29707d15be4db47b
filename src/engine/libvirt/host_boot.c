/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/libvirt/host_boot.h"

#include "base/error.h"
#include "engine/core/engine_metrics.h"
#include "engine/libvirt/guest_search.h"
#include "store/records/instance_records.h"
#include "store/records/event_rows.h"

#define LOG_NAME "masakari.engine.guests"
#include "base/log.h"

static MskGuestSearch
search_for(const MskHostReading *reading, const char *uuid)
{
    return msk_guest_search(reading->context->compute, reading->hosts, reading->host, uuid);
}

/* @details: see MSK_DETAILS(). */
static void
record(const MskHostReading *reading, MskLogLevel level, MskEventKind kind,
       const char *const *details)
{
    g_autoptr(MskEvent) event = msk_event_new(kind, details);
    g_autoptr(GError) error = NULL;

    event->host_uuid = g_strdup(reading->host->uuid);
    msk_event_set(event, "host", reading->host->name);
    g_autofree char *text = msk_event_text(event);

    MSK_LOG_AT(level, "%s", text);
    msk_engine_count_event(event);
    MskStoreResult result = msk_store_event_add(reading->context->store, event, &error);

    msk_outage_log_add(reading->context->outages, result, error);
}

/* ---- instances that ran ------------------------------------------------------------------ */

/* A transient domain does not survive its host. Returns: as queue_instance(). */
static bool
define_again(const MskHostReading *reading, const MskStoredGuest *known, bool *ret_is_defined)
{
    g_auto(MskGuestSearch) search = search_for(reading, known->uuid);
    MskServerRef ref = {.uuid = known->uuid, .host = reading->host->name};
    MskComputeCall call = msk_job_call(reading->job);
    g_autoptr(GError) error = NULL;

    *ret_is_defined = search.runs_on == NULL;
    if (search.runs_on != NULL || msk_compute_define_guest(reading->context->compute, &call, &ref,
                                                           known->definition, &error)) {
        return true;
    }
    log_warning("Instance %s was transient and ended with the boot of host %s. It cannot be "
                "defined again, so it stays off until you create it: %s",
                ref.uuid, ref.host, error->message);
    return error->code != MSK_ERROR_UNAVAILABLE; /* otherwise its recovery fails, and names it */
}

/* One that is off without a reason has not been touched since the boot.
 * Returns: whether nothing is left to do for it. */
static bool
queue_instance(const MskHostReading *reading, const MskStoredGuest *known)
{
    const MskGuest *guest = msk_reading_find(reading, known->uuid);
    bool is_lost = guest != NULL && guest->server->vm_state == MSK_VM_STOPPED &&
                   (guest->server->stop_reason == MSK_STOP_UNKNOWN || guest->saved);
    bool had_autostart = known->autostart || (guest != NULL && guest->remembers_autostart);

    if (guest == NULL && !define_again(reading, known, &is_lost)) {
        return false;
    }
    if (!is_lost) {
        return true;
    }
    if (msk_store_down_note(reading->context->store, &reading->job->lease, reading->host->uuid,
                            known->uuid,
                            had_autostart ? MSK_NOTICE_AUTOSTART_DUE : MSK_NOTICE_HOST_BOOTED,
                            g_get_real_time(), NULL) != MSK_STORE_DONE) {
        return false;
    }
    record(reading, MSK_LOG_INFO, MSK_EVENT_LOST_WITH_HOST,
           MSK_DETAILS("instance", known->uuid, "cause", "went down, and the host has booted"));
    return true;
}

bool
msk_boot_queue_instances(const MskHostReading *reading)
{
    bool done = true;

    for (unsigned i = 0; i < reading->known->len; i++) {
        const MskStoredGuest *known = g_ptr_array_index(reading->known, i);

        done = (!known->running || known->moved || queue_instance(reading, known)) && done;
    }
    return done;
}

/* ---- instances that were moved ----------------------------------------------------------- */

/* The other copy has run for longer, and is the one that users reach. */
static void
stop_if_stale(const MskHostReading *reading, const char *uuid)
{
    g_auto(MskGuestSearch) search = search_for(reading, uuid);
    MskServerRef ref = {.uuid = uuid, .host = reading->host->name};
    MskComputeCall call = msk_job_call(reading->job);
    g_autoptr(GError) error = NULL;

    if (search.runs_on == NULL || !search.is_active) {
        return;
    }
    if (msk_compute_stop_server(reading->context->compute, &call, &ref, &error)) {
        record(reading, MSK_LOG_ERROR, MSK_EVENT_STALE_COPY,
               MSK_DETAILS("instance", uuid, "target", search.runs_on->name));
    } else if (error->code != MSK_ERROR_CONFLICT && error->code != MSK_ERROR_NOT_FOUND) {
        log_error(
            "Instance %s runs on host %s and on host %s, which corrupts its disks. Stop it on "
            "%s at once: %s",
            uuid, ref.host, search.runs_on->name, ref.host, error->message);
    }
}

void
msk_boot_stop_stale_copies(const MskHostReading *reading)
{
    for (unsigned i = 0; i < reading->guests->len; i++) {
        const MskServer *server =
            ((const MskGuest *) g_ptr_array_index(reading->guests, i))->server;

        if (server->vm_state == MSK_VM_ACTIVE &&
            msk_stored_guest_find(reading->known, server->uuid) != NULL) {
            stop_if_stale(reading, server->uuid);
        }
    }
}

/* Returns: whether nothing is left to do for it. The last definition of an instance is kept. */
static bool
undefine_if_moved(const MskHostReading *reading, const MskGuest *guest, const MskStoredGuest *known)
{
    g_auto(MskGuestSearch) search = search_for(reading, known->uuid);
    MskServerRef ref = {.uuid = known->uuid, .host = reading->host->name};
    MskComputeCall call = msk_job_call(reading->job);
    g_autoptr(GError) error = NULL;

    if (search.runs_on == NULL && search.silent->len > 0) {
        log_info("Host %s is not used yet, as host %s does not say whether it has instance %s",
                 ref.host, ((const MskGuestHost *) g_ptr_array_index(search.silent, 0))->name,
                 ref.uuid);
        return false;
    }
    if (guest->server->vm_state != MSK_VM_STOPPED) {
        return search.runs_on == NULL;
    }
    if (!known->moved || (search.runs_on == NULL && !search.is_defined)) {
        return true;
    }
    if (msk_compute_undefine_guest(reading->context->compute, &call, &ref, &error)) {
        log_info("Host %s is back: instance %s lives elsewhere, and was undefined here", ref.host,
                 ref.uuid);
        return true;
    }
    log_warning(
        "Instance %s lives elsewhere and cannot be undefined on host %s; do not start it there: %s",
        ref.uuid, ref.host, error->message);
    return error->code != MSK_ERROR_UNAVAILABLE && error->code != MSK_ERROR_CONFLICT;
}

bool
msk_boot_undefine_moved(const MskHostReading *reading)
{
    bool done = true;

    for (unsigned i = 0; i < reading->guests->len; i++) {
        const MskGuest *guest = g_ptr_array_index(reading->guests, i);
        const MskStoredGuest *known = msk_stored_guest_find(reading->known, guest->server->uuid);

        done = (known == NULL || undefine_if_moved(reading, guest, known)) && done;
    }
    return done;
}
