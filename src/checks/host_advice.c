/* SPDX-License-Identifier: Apache-2.0 */
#include "checks/host_advice.h"

#include "base/text.h"
#include "checks/results.h"
#include "engine/failure/old_guests.h"
#include "engine/host/liveness.h"
#include "engine/host/storage_step.h"

void
msk_host_advice_clear(MskHostAdvice *self)
{
    g_clear_pointer(&self->waits_for, g_free);
    msk_remedy_clear(&self->remedy);
}

char *
msk_host_advice_remedy(const MskHostAdvice *self)
{
    return self->remedy.line != NULL ? g_strdup_printf("%s: %s", self->advice, self->remedy.line)
                                     : g_strdup(self->advice);
}

/* ---- the devices ------------------------------------------------------------------------- */

/* Ceph's blocklist switches no power, and only that device has the key "accepted". */
bool
msk_has_power_device(const json_t *devices, bool must_be_verified)
{
    for (size_t i = 0; i < json_array_size(devices); i++) {
        const json_t *device = json_array_get(devices, i);
        const char *state = json_string_value(json_object_get(device, "state"));

        if (json_object_get(device, "accepted") == NULL && g_strcmp0(state, "distrusted") != 0 &&
            !(must_be_verified && g_strcmp0(state, "unverified") == 0)) {
            return true;
        }
    }
    return false;
}

bool
msk_may_be_blocked(const MskHostRecord *status, const json_t *devices)
{
    for (size_t i = 0; i < json_array_size(devices); i++) {
        if (json_is_true(json_object_get(json_array_get(devices, i), "accepted"))) {
            return !msk_host_is_alive(status) && !status->storage.is_cause;
        }
    }
    return false;
}

bool
msk_has_means_to_fence(const MskHostRecord *status, const json_t *devices)
{
    return msk_has_power_device(devices, status->evidence.is_unreported ||
                                             msk_host_has_old_guests(status)) ||
           msk_may_be_blocked(status, devices);
}

/* Returns: (transfer full) (nullable) @overview: with devices. */
static json_t *
devices_of(const MskHostRecord *status, const MskHostOverview *overview)
{
    const char *text = g_hash_table_lookup(overview->devices, status->host->uuid);

    return text != NULL ? json_loads(text, 0, NULL) : NULL;
}

static bool
is_down_without_device(const MskHostRecord *status, const MskHostOverview *overview)
{
    if (overview->devices == NULL || status->state != MSK_HOST_DOWN) {
        return false;
    }
    json_auto_t *devices = devices_of(status, overview);

    return !msk_has_power_device(devices, false);
}

static bool
is_isolated_without_device(const MskHostRecord *status, const MskHostOverview *overview)
{
    if (overview->devices == NULL || !msk_waits_at(status, MSK_WAIT_ISOLATED)) {
        return false;
    }
    json_auto_t *devices = devices_of(status, overview);

    return !msk_has_means_to_fence(status, devices);
}

/* ---- the advice -------------------------------------------------------------------------- */

static MskHostAdvice
advise_refuted(const MskHostRecord *status)
{
    if (msk_engine_ends_old_guests(status)) {
        return (MskHostAdvice){
            .waits_for = g_strdup("the engine to end the old copies of its evacuated instances")};
    }
    if (msk_host_has_old_guests(status)) {
        return (MskHostAdvice){g_strconcat("an operator: ", status->storage.wait_reason, NULL),
                               MSK_END_OLD_GUESTS,
                               {0},
                               true};
    }
    return (MskHostAdvice){
        g_strdup("an operator: it has lived through its evacuation, so the evacuated instances may "
                 "run twice, on the same disks"),
        "Power the host off now, and check the disks of those instances. Find out why it was taken "
        "to be off. When it has booted, run",
        msk_remedy(MSK_DO_RETURN, status->host->name), true};
}

static MskHostAdvice
advise_waiting(const MskHostRecord *status, const MskHostWait *wait)
{
    return (MskHostAdvice){
        msk_wait_describe(wait, status), wait->advice, msk_remedy(wait->remedy, status->host->name),
        wait->advice != NULL && (wait->needs_operator || wait->kind == MSK_WAIT_NONE)};
}

/* The first obstacle to its return is that of auto_return, which has the time too. */
static MskHostAdvice
advise_on_way_back(const MskHostRecord *status, const MskWayBack *way, const MskHostWait *wait)
{
    const char *reason = status->wait_reason != NULL ? status->wait_reason : status->back.obstacle;

    return (MskHostAdvice){g_strdup(reason), way->advice, msk_remedy(way->step, status->host->name),
                           wait->kind == MSK_WAIT_BOOT && wait->needs_operator};
}

/* Its state does not show that it is missing, because the operator wants no recovery. */
static MskHostAdvice
advise_held(const MskHostRecord *status)
{
    const MskHost *host = status->host;

    if (msk_host_is_serviced(status)) {
        return (MskHostAdvice){
            g_strdup("its next boot, which ends this maintenance"),
            "When the work is done, start the host and enable it in Nova. To have its stopped "
            "instances evacuated instead, end the maintenance",
            {0},
            false};
    }
    if (status->wish.maintenance && msk_host_is_isolated(status)) {
        return (MskHostAdvice){
            g_strdup("the end of its maintenance: it was isolated, and keeps its power until then"),
            "Repair its management network. When it answers again, or to have it recovered, run",
            msk_remedy(MSK_DO_END_MAINTENANCE, host->name), false};
    }
    if (status->wish.maintenance) {
        return (MskHostAdvice){
            g_strdup("the end of its maintenance: it is missing, and is not recovered until then"),
            "Start the host. To have its instances evacuated instead, run",
            msk_remedy(MSK_DO_END_MAINTENANCE, host->name), false};
    }
    if (host->segment != NULL && !host->segment->enabled) {
        return (MskHostAdvice){g_strdup("its failover segment to be enabled: the host is missing"),
                               "Start the host, or enable the segment",
                               {0},
                               true};
    }
    if (status->evidence.absence == MSK_ABSENCE_SILENT) {
        return (MskHostAdvice){g_strdup("its first sign of life since it was evacuated"),
                               "Start the host",
                               {0},
                               false};
    }
    return (MskHostAdvice){
        g_strdup("a masakari-engine without [host_failure] dry_run: the host is missing"),
        "Start the host, or turn dry_run off and reload masakari-engine",
        {0},
        true};
}

static MskHostAdvice
advise(const MskHostRecord *status, MskRecordTime now)
{
    MskHostWait wait = msk_host_wait(status, now);
    MskWayBack way = msk_way_back(status, now);
    MskHostState state = msk_host_record_shown_state(status);
    bool is_disabled = status->host->segment != NULL && !status->host->segment->enabled;

    /* One that is missing again needs the advice for that. */
    if (status->evidence.refuted_at.us != 0 && !msk_host_state_is_undecided(status->state)) {
        return advise_refuted(status);
    }
    if (!msk_host_is_alive(status) && status->state != MSK_HOST_DOWN &&
        (status->wish.maintenance || is_disabled ||
         (!msk_host_state_is_failed(state) && msk_attempts_are_over(&status->attempts)))) {
        return advise_held(status);
    }
    if (state == MSK_HOST_IN_SERVICE && msk_host_lacks_storage(status) &&
        !status->storage.is_shared_outage && status->storage.wish != MSK_LOSS_FENCE) {
        if (msk_storage_refuses_fence(status)) {
            return (MskHostAdvice){.advice = "Repair its way to the storage"};
        }
        return (MskHostAdvice){
            NULL, "Repair its way to the storage. To power it off and evacuate it instead, run",
            msk_remedy(MSK_DO_FENCE, status->host->name), false};
    }
    if (state == MSK_HOST_IN_SERVICE) {
        return (MskHostAdvice){0};
    }
    if (way.place != MSK_PLACE_NONE) {
        return advise_on_way_back(status, &way, &wait);
    }
    if (state == MSK_HOST_DEGRADED || state == MSK_HOST_MAINTENANCE) {
        return (MskHostAdvice){
            g_strdup(status->wait_reason),
            state == MSK_HOST_DEGRADED
                ? "Start nova-compute there; the engine then takes the host back, or run"
                : "When the work is done, run",
            msk_remedy(MSK_DO_RETURN, status->host->name), false};
    }
    return advise_waiting(status, &wait);
}

/* Returns: (transfer full) (nullable) */
static char *
describe_start_waits(const MskHostRecord *status, const MskHostOverview *overview)
{
    g_autoptr(GPtrArray) waits = msk_overview_start_waits(overview, status->host->uuid);
    g_auto(MskNames) names = {0};

    for (unsigned i = 0; i < waits->len; i++) {
        const MskStartEntry *entry = g_ptr_array_index(waits, i);
        g_autofree char *name = msk_quoted(entry->name);

        msk_names_add(&names, "%s waits for %s", name, entry->waits_for);
    }
    return names.n > 0 ? g_strconcat("the start order: ", msk_names_text(&names), NULL) : NULL;
}

MskHostAdvice
msk_host_advise(const MskHostRecord *status, const MskHostOverview *overview)
{
    /* Every advice leads to a command that acts. */
    if (overview->of_observer) {
        bool has_failed = !msk_host_is_alive(status) || status->state == MSK_HOST_DEGRADED;

        return (MskHostAdvice){
            .waits_for = has_failed ? g_strdup("its return: the engine only observes; see "
                                               "'masakari-status observations'")
                                    : NULL};
    }
    MskHostAdvice advice = advise(status, overview->now);
    const MskPause *pause = msk_pause_find(overview->pauses, status->host->failover_segment_id);

    if (advice.waits_for == NULL && status->state == MSK_HOST_EVACUATING) {
        advice.waits_for = describe_start_waits(status, overview);
    }
    if (advice.remedy.kind == MSK_DO_FENCE && is_isolated_without_device(status, overview)) {
        msk_remedy_clear(&advice.remedy);
        return (MskHostAdvice){
            advice.waits_for,
            "Its instances are probably working, so repair the host's management network. The "
            "engine has no usable fence device for it: to have it evacuated, switch it off by hand",
            {0},
            advice.instances_wait};
    }
    if ((advice.remedy.kind == MSK_DO_POWER_ON || advice.remedy.kind == MSK_DO_FENCE) &&
        is_down_without_device(status, overview)) {
        advice.advice =
            advice.remedy.kind == MSK_DO_POWER_ON
                ? "Repair the host, and switch it on by hand. When it is up, run"
                : "Its console shows where it is stuck. Reset it by hand, and when it is up, run";
        msk_remedy_set(&advice.remedy, MSK_DO_RETURN, status->host->name);
    }
    /* The plain command would also end the pauses of other segments. */
    if (advice.remedy.kind == MSK_DO_RESUME) {
        msk_remedy_set(&advice.remedy, MSK_DO_RESUME, pause != NULL ? pause->segment : NULL);
    }
    return advice;
}

MskWayBack
msk_overview_way_back(const MskHostOverview *overview, const MskHostRecord *status)
{
    if (overview->of_observer) {
        return (MskWayBack){0};
    }
    return msk_way_back(status, overview->now);
}

bool
msk_host_is_shut_down(const MskHostOverview *overview, const char *host_uuid)
{
    const MskDownCount *down =
        overview->down != NULL ? g_hash_table_lookup(overview->down, host_uuid) : NULL;

    return down != NULL && down->counts[MSK_DOWN_HOST_STOPPING] > 0;
}

char *
msk_host_storage_text(const MskHostRecord *status)
{
    const MskHostStorage *storage = &status->storage;
    const char *reason = storage->wait_reason != NULL ? storage->wait_reason : "";

    if (storage->blocked_at.us != 0) {
        return g_strconcat("it is on Ceph's blocklist", *reason != '\0' ? ": " : "", reason, NULL);
    }
    if (!msk_host_lacks_storage(status)) {
        return NULL;
    }
    return g_strconcat(storage->problem != NULL ? storage->problem : "a storage is lost",
                       *reason != '\0' ? "; the host is not fenced: " : "", reason, NULL);
}

bool
msk_host_lacks_heartbeat(const MskTarget *surveyed, const MskHostRecord *status)
{
    return surveyed != NULL && !surveyed->is_reachable && !surveyed->is_unlisted &&
           (status == NULL || (status->state == MSK_HOST_IN_SERVICE && msk_host_is_alive(status) &&
                               !msk_host_lacks_storage(status)));
}
