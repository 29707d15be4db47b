/* SPDX-License-Identifier: Apache-2.0 */
#define LOG_NAME "masakari.engine.manager"

#include "engine/failure/storage_watch.h"

#include "base/host_name.h"
#include "base/log.h"
#include "engine/core/host_backend.h"
#include "engine/core/records.h"
#include "engine/failure/blocklist_watch.h"
#include "engine/failure/host_devices.h"
#include "engine/failure/storage_wait.h"
#include "engine/host/liveness.h"
#include "engine/host/next_step.h"
#include "engine/host/storage_step.h"
#include "engine/plan/survey.h"
#include "engine/settings/time_limits.h"
#include "store/records/monitors/storage_reports.h"

/* What the engine's loop has found for one host. */
typedef struct {
    MskHostRecord *record;
    const char *objection; /* (static) (nullable) */
    bool is_shared;
    MskClosure closure;
} Finding;

static void
free_finding(void *data)
{
    msk_host_record_free(((Finding *) data)->record);
    g_free(data);
}

/* ---- whether its instances can run elsewhere --------------------------------------------- */

static char *
find_obstacle_in_report(const MskRecoveryContext *context, const MskHost *host)
{
    g_autoptr(MskStorageReport) report = NULL;
    g_autoptr(GError) error = NULL;

    if (msk_store_storage_report(context->store, host->uuid, &report, &error) != MSK_STORE_DONE) {
        return g_strdup(error->message);
    }
    for (unsigned i = 0; report != NULL && i < report->storages->len; i++) {
        const MskStorage *storage = &g_array_index(report->storages, MskStorage, i);

        if (msk_storage_is_lost(storage) && msk_storage_is_identified(storage)) {
            return NULL;
        }
    }
    return g_strdup(MSK_STORAGE_UNIDENTIFIED ". Power the host off yourself");
}

static char *
find_obstacle_to_fencing(const MskRecoveryContext *context, const MskHost *host)
{
    g_autoptr(GError) error = NULL;
    g_autoptr(MskFencePlan) plan = msk_host_fence_plan(context, host, false, &error);
    g_autoptr(GPtrArray) engines = NULL;

    if (error == NULL && plan == NULL) {
        return g_strdup("the engine has no device that powers it off; add one to [fencing] "
                        "devices_file, or power the host off yourself");
    }
    if (error != NULL ||
        msk_store_engine_list(context->store, &engines, &error) != MSK_STORE_DONE) {
        return g_strdup(error->message);
    }
    for (unsigned i = 0; i < engines->len; i++) {
        const MskEngineRecord *engine = g_ptr_array_index(engines, i);

        if (engine->lease_left_ms > 0 && msk_host_name_equal(engine->host, host->name)) {
            return g_strdup(msk_sign_text(MSK_SIGN_ENGINE));
        }
    }
    return NULL;
}

/* Fencing ends every instance of the host, also those that work. Only one that is meant to stay,
 * and hangs anyway, may be left without a new host. */
static char *
judge_verdict(const MskHostRecord *record, const MskVerdict *verdict)
{
    const MskInstance *instance = verdict->instance;
    bool is_meant_to_stay = verdict->reason == MSK_REASON_NOT_MARKED ||
                            msk_reason_type(verdict->reason)->cause == MSK_CAUSE_EXCLUSION;

    if (verdict->fate != MSK_FATE_STAYS && instance->disk_loss != MSK_DISK_KEPT) {
        return g_strdup_printf("an evacuation may erase the local disk of instance %s; if all "
                               "hosts share it, set [host_failure] shared_instance_disks",
                               instance->uuid);
    }
    if (!instance->should_run || verdict->fate == MSK_FATE_RECOVERED ||
        (is_meant_to_stay && msk_host_stalls(record, instance->uuid))) {
        return NULL;
    }
    return g_strdup_printf("instance %s %s not run elsewhere: %s", instance->uuid,
                           verdict->fate == MSK_FATE_STAYS ? "would" : "might",
                           msk_reason_type(verdict->reason)->text);
}

static bool
is_given_up(const MskRecoveryContext *context, const MskHostRecord *host, const char *uuid)
{
    g_autoptr(MskInstanceRecord) record = NULL;

    return msk_store_instance_record(context->store, host->host->uuid, uuid, &record, NULL) ==
               MSK_STORE_DONE &&
           msk_is_given_up_since(record, host->storage.lost_at);
}

char *
msk_storage_find_obstacle(const MskRecoveryContext *context, const MskHostRecord *record,
                          bool *ret_has_victim)
{
    char *obstacle = find_obstacle_in_report(context, record->host);

    obstacle = obstacle != NULL ? obstacle : find_obstacle_to_fencing(context, record->host);
    if (obstacle != NULL) {
        return obstacle;
    }
    g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_FAILED);
    g_autoptr(GError) error = NULL;
    bool has_victim = false;

    if (msk_survey_load_hosts(survey, context, &error) != MSK_STORE_DONE) {
        return g_strdup(error->message);
    }
    MskTarget *own = msk_survey_host(survey, record->host->name);

    own->is_failed = true;
    if (!msk_survey_read(survey, context, &error)) {
        return g_strconcat("its instances cannot be listed: ", error->message, NULL);
    }
    g_autoptr(GArray) verdicts = msk_survey_plan(survey);

    for (unsigned i = 0; i < verdicts->len && obstacle == NULL; i++) {
        const MskVerdict *verdict = &g_array_index(verdicts, MskVerdict, i);

        if (verdict->source == own) {
            obstacle = judge_verdict(record, verdict);
            has_victim = has_victim ||
                         (verdict->fate == MSK_FATE_RECOVERED && verdict->instance->should_run &&
                          msk_host_stalls(record, verdict->instance->uuid) &&
                          !is_given_up(context, record, verdict->instance->uuid));
        }
    }
    if (ret_has_victim != NULL) {
        *ret_has_victim = has_victim;
    }
    return obstacle;
}

/* ---- whether it counts as failed --------------------------------------------------------- */

static bool
can_fail(const MskHostRecord *record)
{
    return msk_storage_may_fail(record) && msk_host_lacks_storage(record) &&
           record->storage.blocked_at.us == 0;
}

static bool
can_be_spared(const MskHostRecord *record)
{
    return record->storage.is_cause && record->evidence.proof_kind == NULL;
}

typedef struct {
    const MskJob *job;
    const MskHostRecord *seen;
} Verdict;

/* The storage gate checks the evidence again before the host is fenced. */
static bool
store_failure(MskRecordChange *change, void *data)
{
    const Verdict *verdict = data;
    MskHostRecord *record = change->host;
    MskHostSettings settings = msk_records_settings(verdict->job->context, record);

    if (!can_fail(record) || record->wish.maintenance || record->attempts.is_claimed ||
        record->storage.lost_at.us != verdict->seen->storage.lost_at.us ||
        record->storage.wish != verdict->seen->storage.wish) {
        return false;
    }
    g_clear_pointer(&record->storage.wait_reason, g_free);
    msk_liveness_add_storage_loss(record, change->now);
    (void) msk_host_advance(change, &settings, false); /* the engine's loop begins the attempt */
    return true;
}

static bool
store_reprieve(MskRecordChange *change, [[maybe_unused]] void *data)
{
    MskHostRecord *record = change->host;

    if (!can_be_spared(record)) {
        return false;
    }
    msk_liveness_drop_storage_loss(record, change->now);
    return true;
}

/* The views know of a host without devices. A reprieve must not wait for a survey. */
static bool
may_be_asked_for(const MskRecoveryContext *context, const Finding *self)
{
    g_autoptr(MskFencePlan) plan =
        can_fail(self->record) && !can_be_spared(self->record) && !self->is_shared
            ? msk_host_fence_plan(context, self->record->host, false, NULL)
            : NULL;

    return plan != NULL;
}

/* Returns: (transfer full) (nullable) why the host is not fenced. */
static char *
find_reason(const MskRecoveryContext *context, const Finding *self, bool *ret_is_fence_refused)
{
    if (self->objection != NULL && !may_be_asked_for(context, self)) {
        return g_strdup(self->objection);
    }
    bool has_victim = false;
    g_autofree char *obstacle = msk_storage_find_obstacle(context, self->record, &has_victim);

    if (obstacle != NULL) {
        *ret_is_fence_refused = true;
        return self->objection == NULL || g_str_has_prefix(obstacle, self->objection)
                   ? g_strconcat(obstacle, "; 'host fence' is refused too", NULL)
                   : g_strconcat(self->objection, "; 'host fence' is refused, as ", obstacle, NULL);
    }
    if (self->objection != NULL || has_victim || self->record->storage.wish == MSK_LOSS_FENCE) {
        return g_strdup(self->objection);
    }
    return g_strdup("no running instance that would be evacuated uses that storage");
}

/* What fails is tried again by the next job. */
static void
judge(const MskJob *job)
{
    const Finding *self = job->data;
    const MskHostRecord *record = self->record;
    bool is_fence_refused = false;
    g_autofree char *reason = find_reason(job->context, self, &is_fence_refused);

    if (reason == NULL) {
        if (can_fail(record) &&
            msk_storage_store(job, record, store_failure, &(Verdict){job, record})) {
            job->context->wake(job->context->wake_data);
        }
        return;
    }
    if (can_be_spared(record) && msk_storage_store(job, record, store_reprieve, NULL)) {
        log_info("Host %s is not fenced after all: %s", record->host->name, reason);
    }
    if (msk_host_lacks_storage(record)) {
        (is_fence_refused ? msk_storage_note_refusal : msk_storage_note_wait)(job, record, reason);
    }
}

/* ---- whose fault it is ------------------------------------------------------------------- */

static bool
store_fault(MskRecordChange *change, void *data)
{
    const Finding *self = data;
    MskHostStorage *storage = &change->host->storage;

    if (storage->lost_at.us != self->record->storage.lost_at.us ||
        storage->is_shared_outage == self->is_shared) {
        return false;
    }
    storage->is_shared_outage = self->is_shared;
    storage->back_at = self->is_shared ? storage->back_at : change->now;
    return true;
}

static void
note_fault(const MskJob *job)
{
    Finding *self = job->data;

    (void) msk_storage_store(job, self->record, store_fault, self); /* or the next job does it */
}

/* ---- new instances ----------------------------------------------------------------------- */

static bool
store_closure(MskRecordChange *change, void *data)
{
    change->host->storage.closure = *(const MskClosure *) data;
    return true;
}

/* While Nova is being changed the record says CLOSING, which is neither of the two ends. So
 * whatever another engine does meanwhile, or if this one dies, the next job finds work. */
static void
set_closure(const MskJob *job)
{
    Finding *self = job->data;
    const char *name = self->record->host->name;
    bool is_closed = self->closure == MSK_HOST_CLOSED;
    g_autoptr(GError) error = NULL;

    if (!msk_storage_store(job, self->record, store_closure, &(MskClosure){MSK_HOST_CLOSING})) {
        return;
    }
    if (!job->context->host_backend->set_closed(job, self->record, is_closed, &error)) {
        MSK_LOG_AT(self->record->storage.closure == MSK_HOST_CLOSING ? MSK_LOG_DEBUG
                                                                     : MSK_LOG_WARNING,
                   "The compute service of host %s cannot be %s; trying again: %s", name,
                   is_closed ? "disabled for its lost storage or uplink" : "enabled again",
                   error->message);
    } else if (msk_storage_store(job, self->record, store_closure, &self->closure)) {
        log_info("Host %s %s", name,
                 !is_closed
                     ? "is no longer kept from new instances because of its storage or uplink"
                 : msk_host_is_no_target(self->record)
                     ? "gets no new instances until it has its storage back"
                     : "gets no new instances until its uplink works again");
    }
}

/* Its service is enabled at the end of other work too, by an operator or by nova-compute itself. */
static void
check_closure(const MskJob *job)
{
    const Finding *self = job->data;

    if (job->context->host_backend->is_open(job->context, self->record->host->name)) {
        (void) msk_storage_store(job, self->record, store_closure,
                                 &(MskClosure){MSK_HOST_CLOSING}); /* or the next job does it */
    }
}

/* ---- the loop ---------------------------------------------------------------------------- */

static void
start_job(MskJobs *jobs, const char *name, int64_t interval_us, void (*run)(const MskJob *job),
          const Finding *finding)
{
    g_autofree char *key = g_strconcat(name, " of ", finding->record->host->uuid, NULL);

    if (msk_jobs_is_due(jobs, key, interval_us)) {
        Finding *copy = g_memdup2(finding, sizeof *finding);

        copy->record = msk_host_record_copy(finding->record);
        msk_jobs_start(jobs, key, run, copy, free_finding);
    }
}

static void
watch_host(const MskRecoveryContext *context, MskJobs *jobs, const MskHostOverview *overview,
           const MskStorageCensus *census, MskHostRecord *record)
{
    const MskHostStorage *storage = &record->storage;
    MskHostSettings settings = msk_records_settings(context, record);
    const MskStorageFacts facts = {
        record, census, &settings,
        msk_pause_find(overview->pauses, record->host->failover_segment_id) != NULL, overview->now};
    const Finding finding = {record, msk_storage_objection(&facts),
                             msk_storage_is_shared_outage(census, record),
                             msk_storage_wanted_closure(record, &settings, overview->now)};

    if (finding.is_shared != storage->is_shared_outage) {
        start_job(jobs, "storage fault", 0, note_fault, &finding);
    } else if (finding.closure != storage->closure && context->host_backend->set_closed != NULL) {
        start_job(jobs, "closure", MSK_STORAGE_RETRY_US, set_closure, &finding);
    } else if (storage->closure == MSK_HOST_CLOSED && msk_storage_may_close(record) &&
               context->host_backend->is_open != NULL) {
        start_job(jobs, "closure check", MSK_STORAGE_RETRY_US, check_closure, &finding);
    }
    if (finding.objection == NULL && (can_fail(record) || can_be_spared(record))) {
        start_job(jobs, "storage plan", MSK_STORAGE_PLAN_US, judge, &finding);
    } else if (can_be_spared(record) ||
               (can_fail(record) && (storage->wait_reason == NULL ||
                                     !g_str_has_prefix(storage->wait_reason, finding.objection)))) {
        start_job(jobs, "storage objection", 0, judge, &finding);
    } else if (can_fail(record) && !finding.is_shared) {
        start_job(jobs, "storage offer", MSK_STORAGE_PLAN_US, judge, &finding);
    }
    msk_watch_blocklist(jobs, record, overview->now);
}

void
msk_watch_storage(const MskRecoveryContext *context, MskJobs *jobs, const MskHostOverview *overview)
{
    g_autoptr(MskStorageCensus) census = msk_storage_census_new(overview);

    for (unsigned i = 0; i < overview->troubled->len; i++) {
        MskHostRecord *record = g_ptr_array_index(overview->troubled, i);

        if (msk_host_record_has_storage_work(record) || msk_host_lacks_uplink(record)) {
            watch_host(context, jobs, overview, census, record);
        }
    }
}
