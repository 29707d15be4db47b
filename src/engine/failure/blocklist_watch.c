/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/failure/blocklist_watch.h"

#include "engine/core/host_backend.h"
#include "engine/core/records.h"
#include "engine/failure/host_devices.h"
#include "engine/failure/old_guests.h"
#include "engine/failure/storage_wait.h"
#include "engine/host/liveness.h"
#include "engine/settings/time_limits.h"
#include "store/records/hosts/host_states.h"
#include "fence/address_list.h"
#include "fence/blocklist.h"
#include "fence/fence_agent.h"
#include "store/records/monitors/storage_reports.h"

#define LOG_NAME "masakari.engine.fencing"
#include "base/log.h"

bool
msk_note_blocking(MskRecordChange *change, void *data)
{
    MskBlocking *self = data;
    MskHostStorage *storage = &change->host->storage;

    self->is_allowed = !msk_is_later(storage->lifting_until, change->now);
    if (!self->is_allowed) {
        return false;
    }
    /* An earlier attempt may have blocked other addresses. */
    g_autoptr(GArray) all = msk_blocked_ranges(storage);
    g_autoptr(GArray) added = msk_ranges_parse(self->addresses, NULL);

    for (unsigned i = 0; added != NULL && i < added->len; i++) {
        msk_ranges_add(all, &g_array_index(added, MskAddressRange, i));
    }
    g_free(storage->blocked_addresses);
    storage->blocked_addresses = msk_ranges_text(all);
    storage->blocked_at = change->now;
    return true;
}

/* An attempt may be running the agent, or be moving instances on the strength of its entry. */
static bool
is_due(const MskHostRecord *record, MskRecordTime now)
{
    const MskHostStorage *storage = &record->storage;

    if (storage->blocked_at.us == 0 || record->attempts.is_claimed ||
        msk_is_later(storage->lifting_until, now)) {
        return false;
    }
    if (msk_host_is_alive(record)) {
        return !msk_host_state_is_failed(record->state);
    }
    return storage->cut_off == NULL && !msk_host_state_is_undecided(record->state) &&
           msk_age_us(storage->blocked_at, now) >= MSK_CEPH_WATCH_US;
}

static char *
find_open_moves(const MskHostRecord *record)
{
    return record->has_open_moves && !record->wish.is_cancelled
               ? g_strdup("an evacuation from it has not ended")
               : NULL;
}

/* @ret_has_old_guests: (inout) see old_guests.h, which then says why the host waits.
 * Returns: (transfer full) (nullable) why a stale QEMU process may exist on the host. */
static char *
find_stale(const MskJob *job, const MskHostRecord *record, bool *ret_has_old_guests)
{
    const MskRecoveryContext *context = job->context;
    g_autoptr(MskStorageReport) report = NULL;
    g_autoptr(GError) error = NULL;

    if (msk_store_storage_report(context->store, record->host->uuid, &report, &error) !=
        MSK_STORE_DONE) {
        return g_strdup(error->message);
    }
    if (report == NULL) {
        return find_open_moves(record); /* the proof has covered no instance */
    }
    if (!msk_is_later(report->reported_at, record->storage.blocked_at)) {
        return g_strdup("its instance monitor has not said yet which QEMU processes it has");
    }
    g_autoptr(GPtrArray) residents =
        context->host_backend->residents(context, record->host, &error);

    if (residents == NULL) {
        return g_strconcat("its instances cannot be listed: ", error->message, NULL);
    }
    *ret_has_old_guests = msk_note_old_guests(job, record, report, residents);
    for (unsigned i = 0; i < report->users->len; i++) {
        const MskStorageUser *user = &g_array_index(report->users, MskStorageUser, i);

        if (user->runs && msk_storage_user_is_probed(report, user) &&
            !g_ptr_array_find_with_equal_func(residents, user->uuid, g_str_equal, NULL)) {
            return g_strdup_printf("the old QEMU process of instance %s still runs there. %s",
                                   user->uuid,
                                   context->host_backend->has_services
                                       ? "Restart nova-compute on that host, or reboot it"
                                       : "The engine stops it; if that fails, reboot the host");
        }
    }
    return find_open_moves(record);
}

/* The blocklist has spared the instances with disks outside Ceph, and no restart will end their
 * outages. Returns: (transfer full) (nullable) the uuids of all that run, between blanks. */
static char *
list_running(const MskJob *job, const MskHostRecord *record)
{
    g_autoptr(MskStorageReport) report = NULL;
    GString *uuids = g_string_new(NULL);

    /* Without a report, those outages end with the host's return to service. */
    (void) msk_store_storage_report(job->context->store, record->host->uuid, &report, NULL);
    for (unsigned i = 0; report != NULL && i < report->users->len; i++) {
        const MskStorageUser *user = &g_array_index(report->users, MskStorageUser, i);

        if (user->runs) {
            g_string_append_printf(uuids, "%s%s", uuids->len > 0 ? " " : "", user->uuid);
        }
    }
    return g_string_free(uuids, uuids->len == 0);
}

typedef struct {
    const MskHostRecord *seen;
    int64_t timeout_us;
    bool is_clean;       /* no stale QEMU process is left */
    const char *running; /* (nullable) see list_running() */
} Lifting;

/* A request that fails may still be on its way to Ceph, so only a success ends that time early. */
static bool
store_beginning(MskRecordChange *change, void *data)
{
    const Lifting *self = data;
    MskHostRecord *record = change->host;

    if (!is_due(record, change->now) ||
        record->storage.blocked_at.us != self->seen->storage.blocked_at.us) {
        return false;
    }
    record->storage.lifting_until = msk_time_add(change->now, self->timeout_us + MSK_IN_FLIGHT_US);
    return true;
}

static bool
store_end(MskRecordChange *change, void *data)
{
    const Lifting *self = data;
    MskHostStorage *storage = &change->host->storage;

    if (storage->blocked_at.us != self->seen->storage.blocked_at.us) {
        return false;
    }
    /* It was never off, so its old boot ID refutes nothing; see msk_was_evacuated_as_off(). */
    if (storage->cut_off != NULL && self->is_clean) {
        change->host->evidence.off_at = change->host->evidence.refuted_at = (MskRecordTime){0};
    }
    storage->blocked_at = storage->lifting_until = (MskRecordTime){0};
    g_clear_pointer(&storage->blocked_addresses, g_free);
    g_clear_pointer(&storage->cut_off, g_free);
    g_clear_pointer(&storage->wait_reason, g_free);
    msk_record_change_add_event(change, MSK_EVENT_HOST_UNBLOCKED,
                                self->running != NULL ? MSK_DETAILS("running", self->running)
                                                      : NULL);
    return true;
}

static bool
store(const MskJob *job, MskRecordChanger changer, Lifting *lifting)
{
    const MskRecordScope scope = {.host_uuid = lifting->seen->host->uuid};
    g_autoptr(GError) error = NULL;
    MskStoreResult result =
        msk_records_change(job->context, &job->lease, &scope, changer, lifting, NULL, &error);

    msk_outage_log_add(job->context->outages, result, error);
    return result == MSK_STORE_DONE;
}

static MskFenceResult
run_agent(const MskJob *job, const MskFenceDevice *device, MskFenceVerb verb, char **ret_output)
{
    const MskFenceAgentRun run = {job->context->settings->fence_agents_dir, device, verb, -1};

    g_clear_pointer(ret_output, g_free);
    return msk_fence_agent_run(&run, ret_output);
}

/* The entries are those that were made, whatever the host reports or the file lists by now.
 * Returns: (transfer full) (nullable) NULL without @error if it has no device, or no addresses. */
static MskFenceDevice *
device_for_entries(const MskJob *job, const MskHostRecord *record, GError **error)
{
    g_autoptr(GArray) blocked = msk_blocked_ranges(&record->storage);
    g_autoptr(MskFenceDevice) device =
        blocked->len > 0 ? msk_host_blocklist(job->context, record->host, error)
                         : msk_host_surveyed_blocklist(job->context, record->host, error);

    if (device != NULL && blocked->len > 0) {
        device->addresses = msk_ranges_text(blocked);
    }
    return device != NULL && *device->addresses != '\0' ? g_steal_pointer(&device) : NULL;
}

bool
msk_is_known_unblocked(const MskJob *job, const char *host_uuid)
{
    g_autoptr(MskHostRecord) record = NULL;
    g_autofree char *said = NULL;

    if (msk_store_host_record(job->context->store, host_uuid, &record, NULL) != MSK_STORE_DONE) {
        return false;
    }
    g_autoptr(MskFenceDevice) device = device_for_entries(job, record, NULL);

    return device != NULL && run_agent(job, device, MSK_FENCE_VERB_STATUS, &said) == MSK_FENCE_DONE;
}

/* An entry that an operator has removed protects nothing any more, so only the record is left. */
static void
lift(const MskJob *job)
{
    const MskHostRecord *record = job->data;
    g_autoptr(GError) error = NULL;
    g_autoptr(MskFenceDevice) device = device_for_entries(job, record, &error);
    bool has_old_guests = msk_host_has_old_guests(record);
    g_autofree char *stale =
        record->storage.cut_off != NULL ? find_stale(job, record, &has_old_guests) : NULL;
    g_autofree char *said = NULL;
    g_autofree char *running =
        record->storage.cut_off != NULL && stale == NULL ? list_running(job, record) : NULL;
    Lifting lifting = {.seen = record, .is_clean = stale == NULL, .running = running};

    /* The way out for a device that has never worked. No evacuation has relied on this entry. */
    if (device == NULL && error == NULL && record->storage.cut_off == NULL) {
        log_warning("Host %s has no device fence_ceph_blocklist with addresses any more. If 'ceph "
                    "osd blocklist ls' shows an address of it, remove that by hand",
                    record->host->name);
        (void) store(job, store_end, &lifting); /* or the next job does it */
        return;
    }
    if (device == NULL) {
        msk_storage_note_wait(job, record,
                              error != NULL ? error->message
                                            : "its device fence_ceph_blocklist is no longer "
                                              "configured; add it again");
        return;
    }
    if (stale != NULL && run_agent(job, device, MSK_FENCE_VERB_STATUS, &said) != MSK_FENCE_DONE) {
        if (!has_old_guests) {
            msk_storage_note_wait(job, record, stale);
        }
        return;
    }
    lifting.timeout_us = MSK_SECONDS(device->timeout_s);
    if (!store(job, store_beginning, &lifting)) {
        return;
    }
    if (run_agent(job, device, MSK_FENCE_VERB_ON, &said) == MSK_FENCE_DONE) {
        (void) store(job, store_end, &lifting); /* or the next job does it */
    } else {
        g_autofree char *reason = g_strconcat("its agent cannot remove the entry: ", said, NULL);

        msk_storage_note_wait(job, record, reason);
    }
}

void
msk_watch_blocklist(MskJobs *jobs, const MskHostRecord *record, MskRecordTime now)
{
    g_autofree char *key = g_strconcat("blocklist of ", record->host->uuid, NULL);

    msk_watch_old_guests(jobs, record, now);
    if (is_due(record, now) && msk_jobs_is_due(jobs, key, MSK_STORAGE_RETRY_US)) {
        msk_jobs_start(jobs, key, lift, msk_host_record_copy(record),
                       (GDestroyNotify) msk_host_record_free);
    }
}
