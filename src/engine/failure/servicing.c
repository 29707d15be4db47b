/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/failure/servicing.h"

#include "engine/core/host_backend.h"
#include "engine/core/records.h"
#include "engine/core/should_run.h"
#include "engine/host/liveness.h"
#include "engine/host/next_step.h"
#include "engine/plan/planner.h"
#include "engine/settings/time_limits.h"
#include "store/records/history/event_rows.h"
#include "store/records/instances/instance_records.h"

/* The engine has disabled a returning host itself. `host fence` and `host confirm-off` ask for the
 * evacuation. */
static bool
is_candidate(const MskHostRecord *record)
{
    MskHostState state = msk_host_record_state_if_alive(record);

    return (state == MSK_HOST_IN_SERVICE || state == MSK_HOST_DEGRADED) &&
           !record->wish.maintenance && !record->has_open_moves && !record->storage.is_cause &&
           !msk_host_record_awaits_boot(record) && record->wish.fence == MSK_FENCE_BY_RULES &&
           msk_host_proof(record).kind != MSK_PROOF_CONFIRMED;
}

/* @since: 0 if it does not apply. */
static bool
add_events(MskStore *store, const MskHostRecord *record, MskEventKind kind, MskRecordTime since,
           int64_t *sum)
{
    int64_t n = 0;

    if (since.us != 0 && msk_store_events_count(store, record->host->uuid, kind,
                                                msk_to_wall(since, record->ahead_us).wall_us, &n,
                                                NULL) != MSK_STORE_DONE) {
        return false;
    }
    *sum += n;
    return true;
}

/* An operator who ends the maintenance of a host that is off wants it evacuated. That maintenance
 * has either begun during this absence, or has ended well after the host was last heard. */
static MskServicing
judge_history(MskStore *store, const MskHostRecord *record, const MskHostContact *contact)
{
    MskRecordTime missing_since = {msk_host_is_alive(record) ? 0
                                                             : record->evidence.missing_since.us};
    MskRecordTime off_since =
        contact->is_shutting_down
            ? msk_time_add(msk_later_of(contact->seen_at, record->evidence.alive_at),
                           MSK_NOVA_DOWN_US)
            : missing_since;
    int64_t n = 0;

    if (!add_events(store, record, MSK_EVENT_HOST_MAINTENANCE, missing_since, &n) ||
        !add_events(store, record, MSK_EVENT_HOST_IN_SERVICE, off_since, &n) ||
        !add_events(store, record, MSK_EVENT_FENCE_REQUESTED, missing_since, &n)) {
        return MSK_SERVICING_UNKNOWN;
    }
    return n == 0 ? MSK_SERVICING_YES : MSK_SERVICING_NO;
}

/* Nova also shows an instance as stopped that the host's shutdown has ended. */
static MskServicing
judge_instances(const MskRecoveryContext *context, const MskHost *host)
{
    MskComputeCall call = {0};
    g_autoptr(GError) error = NULL; /* the check of Nova logs an outage */
    g_autoptr(GPtrArray) instances =
        context->host_backend->instances(context, &call, host->name, &error);

    for (unsigned i = 0; instances != NULL && i < instances->len; i++) {
        const MskInstance *instance = g_ptr_array_index(instances, i);
        g_autoptr(MskInstanceRecord) record = NULL;

        if (msk_store_instance_record(context->store, host->uuid, instance->uuid, &record, NULL) !=
            MSK_STORE_DONE) {
            return MSK_SERVICING_UNKNOWN;
        }
        if (instance->should_run ||
            msk_should_run(record, &(MskBackendFacts){0}).verdict == MSK_SHOULD_RUN) {
            return MSK_SERVICING_NO;
        }
    }
    return instances != NULL ? MSK_SERVICING_YES : MSK_SERVICING_UNKNOWN;
}

/* The records come first, so that a host whose instances are down does not depend on Nova here. */
static MskServicing
judge_host(const MskRecoveryContext *context, const MskHost *host)
{
    g_autoptr(GPtrArray) down = NULL;

    if (msk_store_down_list(context->store, host->uuid, &down, NULL) != MSK_STORE_DONE) {
        return MSK_SERVICING_UNKNOWN;
    }
    for (unsigned i = 0; i < down->len; i++) {
        if (msk_awaits_start(g_ptr_array_index(down, i))) {
            return MSK_SERVICING_NO;
        }
    }
    MskLife life = context->host_backend->liveness(context, host->name, MSK_SILENCE_POLL_US);

    if (life.verdict == MSK_LIFE_UNREACHABLE) {
        return MSK_SERVICING_UNKNOWN;
    }
    return life.is_disabled ? judge_instances(context, host) : MSK_SERVICING_NO;
}

/* @data: the host's last sign of life when it was judged. */
static bool
store_servicing(MskRecordChange *change, void *data)
{
    MskHostRecord *record = change->host;

    if (!is_candidate(record) ||
        record->evidence.alive_at.us != ((const MskRecordTime *) data)->us) {
        return false;
    }
    /* Only a missing host is watched for signs of life. */
    if (msk_host_is_alive(record) && !msk_liveness_add_silence(record, false, change->now)) {
        return false;
    }
    /* It is no part of a storm. */
    record->evidence.failed_in_service_at = record->power.missed_at = (MskRecordTime){0};
    msk_record_change_set_maintenance(change, true, MSK_CAUSE_SERVICED);
    msk_event_set(g_ptr_array_index(change->events, change->events->len - 1), "serviced", "true");
    (void) msk_host_apply(change, MSK_INPUT_DRY_RUN, NULL); /* back from suspect or fencing */
    return true;
}

MskServicing
msk_note_servicing(const MskRecoveryContext *context, const MskClaimRef *ref,
                   const MskHostRecord *record, const MskHostContact *contact)
{
    if (!context->host_backend->has_services || !is_candidate(record) ||
        !(contact->is_shutting_down || contact->cluster == MSK_CLUSTER_LEFT)) {
        return MSK_SERVICING_NO;
    }
    MskServicing found = judge_history(context->store, record, contact);
    MskRecordTime alive_at = record->evidence.alive_at;

    found = found == MSK_SERVICING_YES ? judge_host(context, record->host) : found;
    if (found == MSK_SERVICING_YES &&
        msk_records_change(context, ref, &(MskRecordScope){.host_uuid = record->host->uuid},
                           store_servicing, &alive_at, NULL, NULL) != MSK_STORE_DONE) {
        return MSK_SERVICING_UNKNOWN;
    }
    return found;
}
