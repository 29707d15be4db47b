/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/failure/silence_watch.h"

#include "engine/core/host_backend.h"
#include "engine/core/life_check.h"
#include "engine/core/records.h"
#include "engine/failure/host_fencing.h"
#include "engine/failure/servicing.h"
#include "engine/host/next_step.h"
#include "engine/host/silence.h"
#include "engine/settings/time_limits.h"
#include "fence/fence_survey.h"
#include "store/tables/host_rows.h"

#define KEY "silence"
/* Listing the services of a large cloud keeps Nova busy, but for no more than a tenth of the time.
 */
#define IDLE_FACTOR 10
/* If more hosts are overdue in Nova alone, RabbitMQ has failed, and their heartbeats can wait. */
#define MAX_READ_EARLY 100u

struct MskSilenceWatch {
    _Atomic int64_t interval_us;
    /* Of the job. */
    GPtrArray *hosts; /* (nullable) (element-type MskHost) that are watched */
    int64_t listed_us;
};

MskSilenceWatch *
msk_silence_watch_new(void)
{
    return g_new0(MskSilenceWatch, 1);
}

void
msk_silence_watch_free(MskSilenceWatch *self)
{
    g_clear_pointer(&self->hosts, g_ptr_array_unref);
    g_free(self);
}

static bool
list_hosts(MskSilenceWatch *self, const MskRecoveryContext *context, GError **error)
{
    MskStore *store = context->store;
    bool watches_all = context->settings->observes;
    g_autoptr(GPtrArray) with_check_ins = NULL;
    g_autoptr(GPtrArray) checks = NULL;
    g_autoptr(GHashTable) watched = g_hash_table_new(g_str_hash, g_str_equal);
    GPtrArray *hosts = NULL;

    if (msk_store_hosts_with_check_ins(store, &with_check_ins, error) != MSK_STORE_DONE ||
        msk_store_device_checks(store, NULL, &checks, error) != MSK_STORE_DONE) {
        return false;
    }
    for (unsigned i = 0; i < with_check_ins->len; i++) {
        (void) g_hash_table_add(watched, g_ptr_array_index(with_check_ins, i)); /* a set */
    }
    for (unsigned i = 0; i < checks->len; i++) {
        const MskDeviceCheck *check = g_ptr_array_index(checks, i);

        if (check->trust == MSK_DEVICE_VERIFIED) {
            (void) g_hash_table_add(watched, check->host_uuid); /* a set */
        }
    }
    if ((watches_all || g_hash_table_size(watched) > 0) &&
        msk_store_host_list(store, NULL, NULL, &hosts, error) != MSK_STORE_DONE) {
        return false;
    }
    for (unsigned i = hosts != NULL ? hosts->len : 0; i > 0; i--) {
        const MskHost *host = g_ptr_array_index(hosts, i - 1);

        if (!watches_all && !g_hash_table_contains(watched, host->uuid)) {
            (void) g_ptr_array_remove_index_fast(hosts, i - 1); /* the array frees it */
        }
    }
    g_clear_pointer(&self->hosts, g_ptr_array_unref);
    self->hosts = hosts;
    self->listed_us = msk_now_us();
    return true;
}

/* Instance monitors of 0.4.0 do not check in, but announce a shutdown for each instance. */
static bool
has_announced_shutdown(const MskHostOverview *overview, const MskHost *host)
{
    const MskDownCount *down = g_hash_table_lookup(overview->down, host->uuid);

    return down != NULL && down->counts[MSK_DOWN_HOST_STOPPING] > 0;
}

static bool
has_verified_device(const MskRecoveryContext *context, const MskHost *host)
{
    g_autoptr(MskFencePlan) plan = msk_host_fence_plan(context, host, false, NULL);

    return plan != NULL && msk_fence_plan_keep_verified(plan, host->name);
}

/* A host that is overdue in its backend. */
typedef struct {
    MskHostRecord *record;
    MskHostSettings settings;
    MskLifeCheck check;
    bool has_checked_in_since; /* since it has missed a heartbeat */
} Quiet;

static void
free_quiet(void *data)
{
    Quiet *self = data;

    msk_host_record_free(self->record);
    g_free(self);
}

/* @quiet: (element-type Quiet) gets the host, unless it is this engine's own or was removed. */
static MskStoreResult
read_quiet(const MskRecoveryContext *context, const MskHostOverview *overview, MskMonoTime read_at,
           const MskHost *host, const MskLife *life, GPtrArray *quiet, GError **error)
{
    g_autoptr(MskHostRecord) record = NULL;
    MskStoreResult result = msk_store_host_record(context->store, host->uuid, &record, error);

    if (result != MSK_STORE_DONE || msk_engine_runs_on(context, host) ||
        (!msk_liveness_heeds_silence(record) &&
         !(record->wish.maintenance && msk_host_is_alive(record)))) {
        return result;
    }
    Quiet *self = g_new0(Quiet, 1);

    g_ptr_array_add(quiet, self);
    self->record = g_steal_pointer(&record);
    self->settings = msk_records_settings(context, self->record);
    self->check = (MskLifeCheck){.life = *life,
                                 .has_heartbeats = context->host_backend->heartbeat_us > 0,
                                 .settings = &self->settings,
                                 .read_at = read_at,
                                 .now = overview->now};
    if (!msk_read_monitor_signs(context->store, self->record, &self->check, error)) {
        return MSK_STORE_FAILED;
    }
    MskHostContact *contact = &self->check.contact;

    contact->is_shutting_down = contact->is_shutting_down || has_announced_shutdown(overview, host);
    /* While its check-ins go on, only its nova-compute or libvirtd has failed, or RabbitMQ. */
    self->has_checked_in_since =
        life->checked_us - life->silent_since_us - msk_age_us(contact->seen_at, overview->now) >=
        life->interval_us + MSK_SILENCE_POLL_US;

    if (!msk_contact_is_on_time(contact) ||
        (!self->has_checked_in_since && quiet->len <= MAX_READ_EARLY)) {
        msk_read_beat(context, self->record, &self->check);
    }
    return MSK_STORE_DONE;
}

/* Whether @other has fallen silent too, although its record does not say so: it is found missing a
 * few seconds later, or never if it is on maintenance. Such a host is often switched off by hand.
 */
static bool
is_companion(const Quiet *self, const Quiet *other)
{
    const MskHostContact *contact = &other->check.contact;
    int64_t apart_us = ABS(msk_age_us(contact->seen_at, self->check.contact.seen_at));

    return other != self && msk_host_is_alive(other->record) && contact->interval_us != 0 &&
           !contact->is_shutting_down &&
           (!msk_contact_is_on_time(contact) || other->check.beat.verdict == MSK_BEAT_STOPPED) &&
           other->check.contact.cluster != MSK_CLUSTER_LEFT &&
           apart_us <= (other->record->host->on_maintenance ? MSK_SAME_CAUSE_US
                                                            : self->settings.storm_window_us);
}

/* In a few seconds its storage heartbeat, or the check-in that is due, shows whether it is a
 * companion. */
static bool
is_another_undecided(const Quiet *self, const GPtrArray *quiet)
{
    for (unsigned i = 0; i < quiet->len; i++) {
        const Quiet *other = g_ptr_array_index(quiet, i);
        const MskHostContact *contact = &other->check.contact;
        bool is_check_in_due = !other->has_checked_in_since && contact->interval_us != 0 &&
                               msk_contact_is_on_time(contact) &&
                               msk_age_us(contact->seen_at, contact->now) >= contact->interval_us;

        if (other != self && msk_host_is_alive(other->record) &&
            (other->check.beat.verdict == MSK_BEAT_PENDING || is_check_in_due)) {
            return true;
        }
    }
    return false;
}

typedef struct {
    const Quiet *host;
    const GPtrArray *quiet;
    MskSilence silence;
    bool is_missing; /* it becomes so now */
    bool has_failed; /* the same */
} Verdict;

static bool
store_verdict(MskRecordChange *change, void *data)
{
    const Verdict *self = data;
    const MskLifeCheck *check = &self->host->check;
    MskHostRecord *record = change->host;
    bool was_alive = msk_host_is_alive(record);

    if (record->evidence.alive_at.us != self->host->record->evidence.alive_at.us ||
        !msk_liveness_heeds_silence(record)) {
        return false;
    }
    if ((self->is_missing || self->has_failed) &&
        msk_liveness_add_silence(record, self->has_failed, change->now)) {
        /* After a power cut, the other quiet hosts are booting. */
        for (unsigned i = 0; self->silence.grace_end.us == 0 && i < self->quiet->len; i++) {
            const Quiet *other = g_ptr_array_index(self->quiet, i);

            if (is_companion(self->host, other)) {
                msk_add_lost_with(record, other->record->host->name);
            }
        }
        (void) msk_liveness_date_loss(record, check); /* it is stored anyway, as are the next */
    }
    (void) msk_liveness_add_beat(record, check->beat, change->now);
    (void) msk_host_advance(change, check->settings, false); /* the engine goes on */
    if (was_alive) {
        msk_note_startup_wait(record, check, self->silence);
    }
    (void) msk_note_silent_wait(record, check);
    if (was_alive) {
        msk_note_last_heard(change, check);
    }
    return true;
}

static MskStoreResult
judge_host(const MskJob *job, Quiet *self, const GPtrArray *quiet, GError **error)
{
    const MskRecoveryContext *context = job->context;
    MskHostRecord *record = self->record;
    const MskLifeCheck *check = &self->check;

    if (!msk_liveness_heeds_silence(record)) {
        return MSK_STORE_DONE;
    }
    /* If this cannot be decided now, the host's recovery asks again. */
    if (check->life.is_disabled && msk_life_is_quiet(&check->life) &&
        !msk_contact_is_on_time(&check->contact) && check->contact.cluster != MSK_CLUSTER_MEMBER &&
        msk_note_servicing(context, &job->lease, record, &check->contact) == MSK_SERVICING_YES) {
        return MSK_STORE_DONE;
    }
    /* The copy of the record shows without a transaction whether anything is new. */
    bool has_changed = msk_liveness_add_beat(record, check->beat, check->now);
    MskSilence silence = msk_judge_silence(record, check);
    MskSilenceGrade grade = silence.grade;
    Verdict verdict = {.host = self,
                       .quiet = quiet,
                       .silence = silence,
                       .is_missing = msk_host_is_alive(record) && grade != MSK_SILENCE_NONE,
                       .has_failed = grade >= MSK_SILENCE_BLOCKABLE &&
                                     !is_another_undecided(self, quiet) &&
                                     (msk_beat_allows_blocklist(check->beat) ||
                                      has_verified_device(context, record->host))};

    if (!msk_note_silent_wait(record, check) && !has_changed && !verdict.is_missing &&
        !verdict.has_failed) {
        return MSK_STORE_DONE;
    }
    MskStoreResult result =
        msk_records_change(context, &job->lease, &(MskRecordScope){.host_uuid = record->host->uuid},
                           store_verdict, &verdict, NULL, error);

    context->wake(context->wake_data);
    return result;
}

static int64_t
pause_after(int64_t began_us)
{
    return CLAMP(IDLE_FACTOR * (msk_now_us() - began_us), MSK_SILENCE_POLL_US,
                 MSK_NOVA_HEARTBEAT_US);
}

static MskStoreResult
judge_hosts(const MskJob *job, GError **error)
{
    MskSilenceWatch *self = job->data;
    const MskRecoveryContext *context = job->context;
    g_auto(MskHostOverview) overview = {0};
    g_autoptr(GPtrArray) quiet = g_ptr_array_new_with_free_func(free_quiet);
    MskMonoTime read_at = {0};
    int64_t began_us = msk_now_us();

    self->interval_us = MSK_SEGMENTS_AGE_US;
    for (unsigned i = 0; self->hosts != NULL && i < self->hosts->len; i++) {
        const MskHost *host = g_ptr_array_index(self->hosts, i);
        /* One answer of Nova serves all hosts. */
        MskLife life = context->host_backend->liveness(context, host->name,
                                                       msk_now_us() - began_us + MSK_GATE_POLL_US);

        if (i == 0) {
            self->interval_us = pause_after(began_us);
        }
        if (!msk_life_is_overdue(&life)) {
            continue;
        }
        if (overview.troubled == NULL) {
            if (msk_store_host_overview(context->store, &overview, error) != MSK_STORE_DONE) {
                return MSK_STORE_FAILED;
            }
            read_at.mono_us = msk_now_us();
        }
        if (read_quiet(context, &overview, read_at, host, &life, quiet, error) ==
            MSK_STORE_FAILED) {
            return MSK_STORE_FAILED;
        }
    }
    for (unsigned i = 0; i < quiet->len; i++) {
        MskStoreResult result = judge_host(job, g_ptr_array_index(quiet, i), quiet, error);

        if (result == MSK_STORE_FAILED || result == MSK_STORE_LOST) {
            return result;
        }
        /* While RabbitMQ is down, every host is quiet, and the database has that work. */
        self->interval_us = pause_after(began_us);
    }
    return MSK_STORE_DONE;
}

/* While the database is unavailable the backend is still polled, so that the other hosts stay
 * witnesses of the time in between. */
static void
run(const MskJob *job)
{
    MskSilenceWatch *self = job->data;
    g_autoptr(GError) list_error = NULL;
    g_autoptr(GError) error = NULL;

    if ((self->listed_us == 0 || msk_now_us() - self->listed_us >= MSK_SEGMENTS_AGE_US) &&
        !list_hosts(self, job->context, &list_error)) {
        msk_outage_log_add(job->context->outages, MSK_STORE_FAILED, list_error);
    }
    if (judge_hosts(job, &error) == MSK_STORE_FAILED) {
        msk_outage_log_add(job->context->outages, MSK_STORE_FAILED, error);
    }
}

void
msk_watch_silence(MskSilenceWatch *self, MskJobs *jobs)
{
    if (msk_jobs_is_due(jobs, KEY, self->interval_us)) {
        msk_jobs_start(jobs, KEY, run, self, NULL);
    }
}
