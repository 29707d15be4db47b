/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/plan/room_watch.h"

#include "engine/plan/survey.h"
#include "engine/settings/time_limits.h"
#include "store/records/record_change.h"

/* Returns: whether an instance that was in @without_room has a place now. */
static bool
update(GHashTable *without_room, const GArray *verdicts)
{
    bool has_new_room = false;

    for (unsigned i = 0; i < verdicts->len; i++) {
        const MskVerdict *verdict = &g_array_index(verdicts, MskVerdict, i);

        has_new_room =
            has_new_room || (msk_reason_type(verdict->reason)->cause != MSK_CAUSE_CAPACITY &&
                             g_hash_table_contains(without_room, verdict->instance->uuid));
    }
    g_hash_table_remove_all(without_room);
    for (unsigned i = 0; i < verdicts->len; i++) {
        const MskVerdict *verdict = &g_array_index(verdicts, MskVerdict, i);

        if (msk_reason_type(verdict->reason)->cause == MSK_CAUSE_CAPACITY) {
            (void) g_hash_table_add(without_room,
                                    g_strdup(verdict->instance->uuid)); /* once each */
        }
    }
    return has_new_room;
}

/* Whatever fails here fails in the next attempt too, which says so. */
static void
run_job(const MskJob *job)
{
    const MskRecoveryContext *context = job->context;
    g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_RECOVERY);
    g_autoptr(GError) error = NULL;

    survey->until_us = msk_now_us() + MSK_SURVEY_US;
    if (msk_survey_load_hosts(survey, context, &error) != MSK_STORE_DONE ||
        !msk_survey_read(survey, context, &error) ||
        (survey->cloud.has_scheduler && survey->gaps->len > 0)) {
        return;
    }
    msk_survey_apply_records(survey, context->store);
    g_autoptr(GArray) verdicts = msk_survey_plan(survey);

    if (update(job->data, verdicts)) {
        MskStoreResult result = msk_store_evacuations_due(context->store, &error);

        msk_outage_log_add(context->outages, result, error);
    }
}

void
msk_watch_room(MskJobs *jobs, const MskHostOverview *overview, GHashTable *without_room)
{
    bool is_needed = false;

    for (unsigned i = 0; i < overview->troubled->len; i++) {
        const MskHostRecord *host = g_ptr_array_index(overview->troubled, i);

        is_needed = is_needed || (host->state == MSK_HOST_EVACUATING && host->waits_for == NULL &&
                                  !host->wish.maintenance && !host->attempts.is_claimed &&
                                  !msk_attempts_are_over(&host->attempts) &&
                                  msk_is_later(host->attempts.next, overview->now));
    }
    if (is_needed && msk_jobs_is_due(jobs, "room", MSK_ROOM_POLL_US)) {
        msk_jobs_start(jobs, "room", run_job, without_room, NULL);
    }
}
