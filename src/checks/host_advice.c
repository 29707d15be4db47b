/* SPDX-License-Identifier: Apache-2.0 */
#include "checks/host_advice.h"

#include "base/text.h"
#include "checks/results.h"
#include "engine/failure/old_guests.h"
#include "engine/host/liveness.h"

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

static bool
is_isolated_without_device(const MskHostRecord *status, const MskHostOverview *overview)
{
    if (overview->devices == NULL || !msk_waits_at(status, MSK_WAIT_ISOLATED)) {
        return false;
    }
    const char *text = g_hash_table_lookup(overview->devices, status->host->uuid);
    json_auto_t *devices = text != NULL ? json_loads(text, 0, NULL) : NULL;

    return !msk_has_means_to_fence(status, devices);
}

/* ---- the advice -------------------------------------------------------------------------- */

/* Its device works, so there is no reason to rely on an operator's word. */
static MskHostAdvice
advise_powered(const MskHostRecord *status)
{
    return (MskHostAdvice){
        g_strconcat("an operator, or a sign of life: ",
                    status->wait_reason != NULL ? status->wait_reason
                                                : "it is missing, but has power",
                    NULL),
        "Its instances may still be running, so check the host and its network. To power it off "
        "and evacuate it, run",
        msk_remedy(MSK_DO_FENCE, status->host->name), true};
}

/* Nobody has said that it has failed, so it may only be cut off from the control plane. */
static MskHostAdvice
advise_unreported(const MskHostRecord *status)
{
    return (MskHostAdvice){
        g_strconcat("proof that it is off, or a sign of life: ",
                    status->wait_reason != NULL ? status->wait_reason
                                                : "it is silent, and no monitor has reported it",
                    NULL),
        "Check the host and its network. Warning: confirm only a host that is powered off, or its "
        "instances run twice and corrupt their disks. Power it off, then run",
        msk_remedy(MSK_DO_CONFIRM_OFF, status->host->name), true};
}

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
advise_at_gate(const MskHostRecord *status, const MskWaitType *gate)
{
    return (MskHostAdvice){g_strdup_printf("gate '%s': %s", gate->name, status->wait_reason),
                           gate->advice, msk_remedy(gate->remedy, status->host->name), true};
}

static MskHostAdvice
advise_ended_attempt(const MskHostRecord *status)
{
    /* After a retry or a maintenance, the cause of the last attempt may be gone. */
    if (!status->wish.is_cancelled && status->attempts.next.us == 0) {
        return (MskHostAdvice){g_strdup("its next attempt, which is due"), NULL, {0}, true};
    }
    return (MskHostAdvice){
        g_strdup(status->wish.is_cancelled ? "Cancelled with masakari-manage."
                 : status->failure != NULL ? status->failure
                                           : "its recovery has failed"),
        status->wish.is_cancelled
            ? "Instances that were not on their way stay down until it "
              "has booted. To have them evacuated instead, run"
            : "'masakari-status incidents' says what each instance needs. A retry helps only when "
              "the cause is gone; then run",
        msk_remedy(MSK_DO_RETRY, status->host->name), true};
}

static MskHostAdvice
advise_failed(const MskHostRecord *status)
{
    const MskWaitType *gate = msk_host_gate(status);
    bool has_ended = (!status->attempts.is_claimed || status->wish.is_cancelled) &&
                     status->attempts.n_failed > 0;

    if (msk_host_state_is_undecided(status->state) && status->evidence.proof_kind == NULL &&
        !status->wish.is_cancelled && status->wish.fence == MSK_FENCE_BY_RULES &&
        (gate == NULL || msk_waits_at(status, MSK_WAIT_PROOF))) {
        if (status->evidence.is_unreported) {
            return msk_host_had_power(status) ? advise_powered(status) : advise_unreported(status);
        }
        if (status->evidence.absence != MSK_ABSENCE_FAILED && msk_host_had_power(status)) {
            return advise_powered(status);
        }
    }
    /* A cancelled recovery is not held any more. One that a gate gave up still needs its remedy. */
    if (gate != NULL && (!has_ended || (gate->gives_up && !status->wish.is_cancelled))) {
        return advise_at_gate(status, gate);
    }
    if (has_ended) {
        return advise_ended_attempt(status);
    }
    if (status->state == MSK_HOST_FENCING && status->evidence.proof_kind == NULL) {
        return (MskHostAdvice){g_strdup("its fence agents"),
                               "If they hang, make sure that the host is powered off and run",
                               msk_remedy(MSK_DO_CONFIRM_OFF, status->host->name), false};
    }
    return (MskHostAdvice){0};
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
advise(const MskHostRecord *status)
{
    static const char *const advice[MSK_N_HOST_STATES] = {
        [MSK_HOST_DOWN] = ("Repair the host, and start it by hand or with 'masakari-manage host "
                           "power-on'. When it is up, run"),
        [MSK_HOST_RETURNING] = "To take it back now, run",
        [MSK_HOST_DEGRADED] =
            "Start nova-compute there; the engine then takes the host back, or run",
        [MSK_HOST_MAINTENANCE] = "When the work is done, run",
    };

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
        return (MskHostAdvice){
            NULL, "Repair its way to the storage. To power it off and evacuate it instead, run",
            msk_remedy(MSK_DO_FENCE, status->host->name), false};
    }
    if (state == MSK_HOST_IN_SERVICE) {
        return (MskHostAdvice){0};
    }
    if (state == MSK_HOST_RETURNING && !status->has_open_moves && msk_host_lacks_storage(status)) {
        return (MskHostAdvice){
            g_strdup(status->wait_reason),
            "It has not reached the storage that it had lost. Repair that first, and then run",
            msk_remedy(MSK_DO_RETURN, status->host->name), false};
    }
    if (advice[state] == NULL || (state == MSK_HOST_RETURNING && status->has_open_moves)) {
        return advise_failed(status);
    }
    return (MskHostAdvice){g_strdup(status->wait_reason), advice[state],
                           msk_remedy(MSK_DO_RETURN, status->host->name), false};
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
    MskHostAdvice advice = advise(status);
    MskHostWait wait = msk_host_wait(status, overview->now);
    MskProof proof = msk_host_proof(status);
    const MskPause *pause = msk_pause_find(overview->pauses, status->host->failover_segment_id);

    if (advice.waits_for == NULL && status->state == MSK_HOST_EVACUATING) {
        advice.waits_for = describe_start_waits(status, overview);
    }
    advice.instances_wait =
        advice.instances_wait || (wait.kind == MSK_WAIT_BOOT && wait.needs_operator);
    if (advice.remedy.kind == MSK_DO_FENCE && is_isolated_without_device(status, overview)) {
        msk_remedy_clear(&advice.remedy);
        return (MskHostAdvice){
            advice.waits_for,
            "Its instances are probably working, so repair the host's management network. The "
            "engine has no usable fence device for it: to have it evacuated, switch it off by hand",
            {0},
            true};
    }
    /* The plain command would also end the pauses of other segments. */
    if (advice.remedy.kind == MSK_DO_RESUME) {
        msk_remedy_set(&advice.remedy, MSK_DO_RESUME, pause != NULL ? pause->segment : NULL);
    }
    /* The record names the gate until an engine has read the confirmation. */
    if (advice.remedy.kind == MSK_DO_CONFIRM_OFF && proof.kind == MSK_PROOF_CONFIRMED &&
        msk_proof_is_fresh(&proof, overview->now.us)) {
        msk_host_advice_clear(&advice);
        return (MskHostAdvice){.waits_for = g_strdup("its evacuation: it was confirmed off")};
    }
    return advice;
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
