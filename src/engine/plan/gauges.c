/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/plan/gauges.h"

#include "engine/core/engine_metrics.h"
#include "engine/plan/forecast.h"
#include "engine/plan/lapses.h"
#include "engine/plan/shared_plan.h"
#include "engine/settings/time_limits.h"
#include "store/tables/host_rows.h"

#define LOG_NAME "masakari.engine.manager"
#include "base/log.h"

#define FINDINGS_US MSK_SECONDS(5)
#define DOWN_US     MSK_SECONDS(3)
#define OUTDATED_US MSK_SECONDS(10) /* between two forecasts, if hosts were added or removed */

/* What is kept of a verdict. The instances of a large cloud would take far more memory. */
typedef struct {
    MskVerdict verdict; /* without its instance */
    bool is_restarted;
    bool is_restartable;
} Prospect;

struct MskGauges {
    MskLimit one_counts; /* protects the next two, and is held while the database is read */
    MskSurvey *survey;   /* the hosts of the last forecast */
    GArray *prospects;   /* (nullable) Prospect; NULL before the first forecast */

    /* The number of hosts in segments: */
    _Atomic int64_t n_hosts_planned; /* when the last forecast began */
    int64_t n_hosts_seen;            /* at the last run of watch_site() */
    _Atomic bool is_outdated;
};

MskGauges *
msk_gauges_new(void)
{
    MskGauges *self = g_new0(MskGauges, 1);

    self->one_counts = (MskLimit) MSK_LIMIT(1);
    self->survey = msk_survey_new(MSK_SURVEY_HOSTS);
    return self;
}

void
msk_gauges_free(MskGauges *self)
{
    g_clear_pointer(&self->prospects, g_array_unref);
    msk_survey_free(self->survey);
    g_free(self);
}

/* ---- findings, and what they make of the forecast ---------------------------------------- */

/* @prospects: host by host. */
static void
count_unprotected(const GArray *prospects)
{
    g_autoptr(GArray) hosts = g_array_new(FALSE, FALSE, sizeof(MskUnprotected));
    const MskTarget *source = NULL;

    for (unsigned i = 0; i < prospects->len; i++) {
        const Prospect *prospect = &g_array_index(prospects, Prospect, i);
        MskVerdict verdict = prospect->verdict;

        if (i == 0 || verdict.source != source) {
            source = verdict.source;
            g_array_append_vals(
                hosts, &(MskUnprotected){.host = source->name, .segment = source->segment_name}, 1);
        }
        MskUnprotected *host = &g_array_index(hosts, MskUnprotected, hosts->len - 1);

        verdict = msk_verdict_protection(verdict, prospect->is_restarted);
        host->stay[verdict.reason] += verdict.fate == MSK_FATE_STAYS ? 1 : 0;
        host->uncertain[verdict.reason] += verdict.fate == MSK_FATE_UNCERTAIN ? 1 : 0;
    }
    msk_engine_count_unprotected(hosts);
}

static void
count_protected(const GArray *prospects)
{
    MskProtected sum = {0};

    for (unsigned i = 0; i < prospects->len; i++) {
        const Prospect *one = &g_array_index(prospects, Prospect, i);

        if (one->verdict.source->is_dead) {
            continue;
        }
        sum.n_evacuated += msk_verdict_protection(one->verdict, false).fate == MSK_FATE_RECOVERED;
        sum.n_restarted += one->is_restartable && msk_host_restarts_instances(one->verdict.source);
        sum.n_not_marked += !one->is_restarted;
    }
    msk_engine_count_protected(sum);
}

/* The engine's loop reports a database that fails. The gauges keep their values meanwhile. */
static void
count_findings(const MskJob *job)
{
    MskGauges *self = job->data;
    g_autoptr(GPtrArray) stored = NULL;

    msk_limit_enter(&self->one_counts);
    /* Alerts hang on these gauges, so a finding counts until the checks have closed it. */
    if (msk_survey_load_lapses(self->survey, job->context, NULL) &&
        msk_store_findings(job->context->store, &stored, NULL) == MSK_STORE_DONE) {
        msk_engine_count_findings(stored);
        if (self->prospects != NULL) {
            count_unprotected(self->prospects);
            count_protected(self->prospects);
        }
    }
    msk_limit_leave(&self->one_counts);
}

/* Returns: -1 if the database fails. */
static int64_t
count_hosts(MskStore *store)
{
    int64_t counts[MSK_N_HOST_STATES] = {0};
    int64_t n = 0;

    if (msk_store_host_counts(store, counts, NULL) != MSK_STORE_DONE) {
        return -1;
    }
    for (size_t i = 0; i < G_N_ELEMENTS(counts); i++) {
        n += counts[i];
    }
    return n;
}

/* While a script adds many hosts, the next forecast waits for the last of them. */
static void
watch_site(const MskJob *job)
{
    MskGauges *self = job->data;
    int64_t n = count_hosts(job->context->store);

    self->is_outdated = n >= 0 && n == self->n_hosts_seen && n != self->n_hosts_planned;
    self->n_hosts_seen = n;
    count_findings(job);
}

/* A disabled segment is left to the lapses, so that it counts only for as long as it is disabled.
 */
static GArray *
plan_as_if_enabled(const MskCloud *cloud)
{
    g_autoptr(GPtrArray) disabled = g_ptr_array_new();

    for (unsigned i = 0; i < cloud->hosts->len; i++) {
        MskTarget *host = g_ptr_array_index(cloud->hosts, i);

        if (host->obstacle == MSK_REASON_SEGMENT_DISABLED) {
            host->obstacle = MSK_REASON_NONE;
            g_ptr_array_add(disabled, host);
        }
    }
    GArray *verdicts = msk_forecast_each_host(cloud);

    for (unsigned i = 0; i < disabled->len; i++) {
        ((MskTarget *) g_ptr_array_index(disabled, i))->obstacle = MSK_REASON_SEGMENT_DISABLED;
    }
    return verdicts;
}

/* @survey: (transfer full) */
static void
keep_forecast(const MskJob *job, MskSurvey *survey)
{
    MskGauges *self = job->data;
    g_autoptr(GArray) verdicts = plan_as_if_enabled(&survey->cloud);
    g_autoptr(GPtrArray) segments = msk_forecast_segments(&survey->cloud, verdicts);
    GArray *prospects = g_array_sized_new(FALSE, FALSE, sizeof(Prospect), verdicts->len);

    for (unsigned i = 0; i < verdicts->len; i++) {
        const MskVerdict *verdict = &g_array_index(verdicts, MskVerdict, i);
        Prospect prospect = {*verdict, verdict->instance->is_restarted,
                             msk_instance_is_restartable(verdict->instance)};

        prospect.verdict.instance = NULL;
        g_array_append_val(prospects, prospect);
    }
    for (unsigned i = 0; i < survey->cloud.hosts->len; i++) {
        MskTarget *host = g_ptr_array_index(survey->cloud.hosts, i);

        g_clear_pointer(&host->instances, g_ptr_array_unref);
    }
    msk_limit_enter(&self->one_counts);
    g_clear_pointer(&self->prospects, g_array_unref);
    msk_survey_free(self->survey);
    self->survey = survey;
    self->prospects = prospects;
    msk_limit_leave(&self->one_counts);
    count_findings(job);
    msk_engine_count_forecast();
    for (unsigned i = 0; i < segments->len; i++) {
        const MskSegmentForecast *segment = g_ptr_array_index(segments, i);

        msk_engine_count_tolerated(segment->name, segment->n_tolerated);
    }
}

/* With a gap the gauges could say that all is well when it is not, so the last forecast stays and
 * grows old. A plain KVM host that does not answer is no gap of that kind: it takes no instances.
 */
static void
make_forecast(const MskJob *job)
{
    g_autoptr(MskSurvey) survey = msk_survey_new(MSK_SURVEY_ALL);
    g_autoptr(GError) error = NULL;
    MskGauges *self = job->data;

    self->n_hosts_planned = count_hosts(job->context->store);
    self->is_outdated = false;
    if (msk_survey_load_hosts(survey, job->context, &error) != MSK_STORE_DONE ||
        !msk_survey_read(survey, job->context, &error)) {
        log_warning("The gauges of the forecast are not updated: %s", error->message);
    } else if (survey->cloud.has_scheduler && survey->gaps->len > 0) {
        log_warning("The gauges of the forecast are not updated, as it does not know %s",
                    (const char *) g_ptr_array_index(survey->gaps, 0));
    } else {
        keep_forecast(job, g_steal_pointer(&survey));
    }
}

/* ---- instances that are down ------------------------------------------------------------- */

/* @hosts: (inout) a host's uuid to its MskHost. @owned: (inout) the records of those added. */
static bool
read_names(MskStore *store, const GPtrArray *records, GHashTable *hosts, GPtrArray *owned)
{
    for (unsigned i = 0; i < records->len; i++) {
        const MskInstanceRecord *record = g_ptr_array_index(records, i);
        MskHostRecord *host = NULL;

        if (g_hash_table_contains(hosts, record->host_uuid)) {
            continue;
        }
        if (msk_store_host_record(store, record->host_uuid, &host, NULL) == MSK_STORE_FAILED) {
            return false;
        }
        if (host != NULL) {
            g_ptr_array_add(owned, host);
            g_hash_table_insert(hosts, host->host->uuid, host->host);
        }
    }
    return true;
}

static void
count_instances(const MskJob *job)
{
    MskStore *store = job->context->store;
    const MskHostFilter on_maintenance = {.on_maintenance = 1, .reserved = -1};
    const MskPage all = {.sorts = &(MskSort){"id", true}, .n_sorts = 1, .limit = -1};
    g_auto(MskHostOverview) overview = {0};
    g_autoptr(GPtrArray) flagged = NULL;
    g_autoptr(GPtrArray) others =
        g_ptr_array_new_with_free_func((GDestroyNotify) msk_host_record_free);
    g_autoptr(GHashTable) hosts = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(MskDownList) down = msk_down_list_new();

    if (msk_store_host_overview(store, &overview, NULL) != MSK_STORE_DONE ||
        msk_store_host_list(store, &on_maintenance, &all, &flagged, NULL) != MSK_STORE_DONE ||
        !msk_down_list_read(down, store, &overview, NULL, NULL, NULL)) {
        return;
    }
    for (unsigned i = 0; i < overview.troubled->len; i++) {
        const MskHostRecord *host = g_ptr_array_index(overview.troubled, i);

        g_hash_table_insert(hosts, host->host->uuid, host->host);
    }
    if (read_names(store, down->records, hosts, others)) {
        msk_engine_count_instances(down, hosts);
        msk_engine_count_conditions(&overview, down->records, hosts, flagged);
    }
}

void
msk_forecast_start_job(const MskRecoveryContext *context, MskJobs *jobs)
{
    MskGauges *self = msk_plan_cache_gauges(context->plans);
    int64_t interval_us = msk_engine_settings_host(context->settings, NULL, 0).forecast_interval_us;
    const struct {
        const char *key;
        int64_t interval_us; /* 0: not needed */
        void (*run)(const MskJob *job);
    } all[] = {{"forecast", self->is_outdated ? MIN(interval_us, OUTDATED_US) : interval_us,
                make_forecast},
               {"findings gauges", FINDINGS_US, watch_site},
               {"instances down", DOWN_US, count_instances}};

    for (size_t i = 0; msk_metrics_are_on() && i < G_N_ELEMENTS(all); i++) {
        if (all[i].interval_us > 0 && msk_jobs_is_due(jobs, all[i].key, all[i].interval_us)) {
            msk_jobs_start(jobs, all[i].key, all[i].run, self, NULL);
        }
    }
}
