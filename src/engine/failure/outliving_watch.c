/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/failure/outliving_watch.h"

#include "engine/core/host_backend.h"
#include "engine/core/life_check.h"
#include "engine/core/records.h"
#include "engine/host/outliving.h"
#include "engine/settings/time_limits.h"

#define KEY "outliving"

typedef struct {
    GPtrArray *hosts; /* MskHostRecord */
    MskRecordTime now;
    MskMonoTime read_at;
} Watched;

static void
free_watched(void *data)
{
    g_ptr_array_unref(((Watched *) data)->hosts);
    g_free(data);
}

static MskBeatsVerdict
judge(const MskJob *job, const MskHostRecord *record, int64_t max_age_us)
{
    const Watched *self = job->data;
    const MskLifeCheck check = {
        .life = job->context->host_backend->liveness(job->context, record->host->name, max_age_us),
        .read_at = self->read_at,
        .now = self->now};

    return msk_judge_beats(record, &check);
}

/* For a host that was really off, the last list mostly tells that it has missed a heartbeat. */
static void
run(const MskJob *job)
{
    const Watched *self = job->data;

    for (unsigned i = 0; i < self->hosts->len; i++) {
        const MskHostRecord *record = g_ptr_array_index(self->hosts, i);

        if (judge(job, record, INT64_MAX) == MSK_BEATS_MISSED ||
            judge(job, record, MSK_SILENCE_POLL_US) != MSK_BEATS_UNBROKEN) {
            continue;
        }
        MskHostSettings settings = msk_records_settings(job->context, record);
        g_auto(MskHostView) view = {0};
        g_autoptr(GError) error = NULL;
        MskLifeCheck check = {0};
        MskStoreResult result = msk_check_life(job->context, &job->lease, record->host, &settings,
                                               MSK_SILENCE_POLL_US, &view, &check, &error);

        msk_outage_log_add(job->context->outages, result, error);
    }
}

void
msk_watch_outliving(const MskRecoveryContext *context, MskJobs *jobs,
                    const MskHostOverview *overview)
{
    if (context->host_backend->heartbeat_us == 0) {
        return;
    }
    g_autoptr(GPtrArray) hosts =
        g_ptr_array_new_with_free_func((GDestroyNotify) msk_host_record_free);

    /* A run of heartbeats has ended or has told by then, and a host can be down for months. */
    for (unsigned i = 0; i < overview->troubled->len; i++) {
        const MskHostRecord *record = g_ptr_array_index(overview->troubled, i);

        if (msk_was_evacuated_as_off(record) && record->evidence.refuted_at.us == 0 &&
            msk_age_us(record->evacuating_at, overview->now) < MSK_STALLED_US) {
            g_ptr_array_add(hosts, msk_host_record_copy(record));
        }
    }
    if (hosts->len > 0 && msk_jobs_is_due(jobs, KEY, MSK_GATE_POLL_US)) {
        const Watched watched = {g_steal_pointer(&hosts), overview->now, {msk_now_us()}};

        msk_jobs_start(jobs, KEY, run, g_memdup2(&watched, sizeof watched), free_watched);
    }
}
