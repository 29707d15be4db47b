/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/core/engine_metrics.h"

#include "engine/host/liveness.h"
#include "store/records/claims.h"
#include "store/records/pauses.h"
#include "store/tables/notification_rows.h"

enum {
    NOTIFICATIONS,
    TAKEN_OVER,
    DETECT,
    DECIDE,
    RECOVERY,
    MOVES,
    EVACUATE,
    OPEN_WORK,
    ENDED_WORK,
    HELD,
    RETURNED,
    HOSTS,
    MISSING,
    WITHOUT_STORAGE,
    BLOCKLISTED,
    PAUSED,
    DOWN,
    STALE_COPIES,
    TOLERATED,
    UNPROTECTED,
    UNCERTAIN,
    FORECAST,
    RUNNING,
    DEPTH,
    AGE,
    LEASE,
    LEASES_LOST
};

const MskMetricFamily msk_engine_metrics[] = {
    [NOTIFICATIONS] = {.name = "masakari_notifications_total",
                       .type = MSK_METRIC_COUNTER,
                       .help = "Notifications that have ended, by type and status",
                       .labels = {"type", "status"}},
    [TAKEN_OVER] = {.name = "masakari_notifications_taken_over_total",
                    .type = MSK_METRIC_COUNTER,
                    .help = "Notifications that were taken over from a stopped or dead engine",
                    .labels = {"type"}},
    [DETECT] = {.name = "masakari_detect_seconds",
                .type = MSK_METRIC_HISTOGRAM,
                .help = "Time from the failure, as dated by the monitor, to the claim by an engine",
                .labels = {"type"},
                MSK_METRIC_BOUNDS(msk_metric_recovery_bounds)},
    [DECIDE] = {.name = "masakari_decide_seconds",
                .type = MSK_METRIC_HISTOGRAM,
                .help = "Time from the claim to the first request of a recovery",
                .labels = {"type"},
                MSK_METRIC_BOUNDS(msk_metric_recovery_bounds)},
    [RECOVERY] = {.name = "masakari_recovery_seconds",
                  .type = MSK_METRIC_HISTOGRAM,
                  .help = "Time from the claim to the end of a notification, by type and status",
                  .labels = {"type", "status"},
                  MSK_METRIC_BOUNDS(msk_metric_recovery_bounds)},
    [MOVES] = {.name = "masakari_moves_total",
               .type = MSK_METRIC_COUNTER,
               .help = "Instance moves away from failed hosts, by result",
               .labels = {"status"}},
    [EVACUATE] = {.name = "masakari_evacuate_seconds",
                  .type = MSK_METRIC_HISTOGRAM,
                  .help = "Time from the first request of an instance move to its end, by result",
                  .labels = {"status"},
                  MSK_METRIC_BOUNDS(msk_metric_recovery_bounds)},
    [OPEN_WORK] = {.name = "masakari_planned_work",
                   .type = MSK_METRIC_GAUGE,
                   .help = "Drains and other planned work that has not ended, by kind",
                   .labels = {"kind"}},
    [ENDED_WORK] = {.name = "masakari_planned_work_total",
                    .type = MSK_METRIC_COUNTER,
                    .help = "Planned work that has ended, by kind and result",
                    .labels = {"kind", "status"}},
    [HELD] = {.name = "masakari_recoveries_held",
              .type = MSK_METRIC_GAUGE,
              .help = "Recoveries of hosts that a safety gate holds now",
              .labels = {"gate"}},
    [RETURNED] = {.name = "masakari_hosts_returned_total",
                  .type = MSK_METRIC_COUNTER,
                  .help = "Hosts that returned to service after a failure"},
    [HOSTS] = {.name = "masakari_hosts",
               .type = MSK_METRIC_GAUGE,
               .help = "Hosts of all failover segments, by state",
               .labels = {"state"}},
    [MISSING] = {.name = "masakari_hosts_missing",
                 .type = MSK_METRIC_GAUGE,
                 .help = "Hosts that are missing, and that maintenance, a disabled segment or a "
                         "dry run keeps from being recovered"},
    [WITHOUT_STORAGE] = {.name = "masakari_hosts_without_storage",
                         .type = MSK_METRIC_GAUGE,
                         .help = "Living hosts that have lost a storage, by whether the host or "
                                 "the storage is at fault",
                         .labels = {"fault"}},
    [BLOCKLISTED] = {.name = "masakari_hosts_blocklisted",
                     .type = MSK_METRIC_GAUGE,
                     .help = "Hosts that the engine has put on Ceph's blocklist"},
    [PAUSED] = {.name = "masakari_recovery_paused_seconds",
                .type = MSK_METRIC_GAUGE,
                .help = "Age of the oldest pause of host recoveries; 0 when there is none"},
    [DOWN] = {.name = "masakari_instances_down",
              .type = MSK_METRIC_GAUGE,
              .help = "Instances that should run and wait for their recovery, by state",
              .labels = {"state"}},
    [STALE_COPIES] =
        {.name = "masakari_stale_copies_stopped_total",
         .type = MSK_METRIC_COUNTER,
         .help = "Instances that a returning host had started although they ran elsewhere"},
    [TOLERATED] = {.name = "masakari_segment_tolerated_failures",
                   .type = MSK_METRIC_GAUGE,
                   .help = "Hosts of a segment that may fail at once, so that other hosts still "
                           "have a place for their instances",
                   .labels = {"segment"}},
    [UNPROTECTED] = {.name = "masakari_instances_unprotected",
                     .type = MSK_METRIC_GAUGE,
                     .help = "Instances that would stay down if their host failed, by reason",
                     .labels = {"reason"}},
    [UNCERTAIN] = {.name = "masakari_instances_uncertain",
                   .type = MSK_METRIC_GAUGE,
                   .help = "Instances that might stay down if their host failed, by reason",
                   .labels = {"reason"}},
    [FORECAST] = {.name = "masakari_forecast_time_seconds",
                  .type = MSK_METRIC_GAUGE,
                  .help =
                      "When the forecast was last computed, since the epoch; 0 before the first"},
    [RUNNING] = {.name = "masakari_recoveries_running",
                 .type = MSK_METRIC_GAUGE,
                 .help = "Notifications that this engine is processing"},
    [DEPTH] = {.name = "masakari_queue_notifications",
               .type = MSK_METRIC_GAUGE,
               .help = "Unfinished notifications in the database, by status",
               .labels = {"status"}},
    [AGE] = {.name = "masakari_queue_oldest_seconds",
             .type = MSK_METRIC_GAUGE,
             .help = "Age of the oldest notification of this status; 0 when there is none",
             .labels = {"status"}},
    [LEASE] = {.name = "masakari_engine_lease_end_seconds",
               .type = MSK_METRIC_GAUGE,
               .help = "When the lease of this engine expires unless it renews it, since the "
                       "epoch"},
    [LEASES_LOST] = {.name = "masakari_engine_leases_lost_total",
                     .type = MSK_METRIC_COUNTER,
                     .help = "How often the lease of this engine has expired"},
};
const size_t msk_n_engine_metrics = G_N_ELEMENTS(msk_engine_metrics);

static double
seconds(int64_t us)
{
    return (double) us / G_USEC_PER_SEC;
}

void
msk_engine_count_claim(const MskClaim *claim)
{
    const MskNotification *notification = claim->notification;

    if (claim->taken_over) {
        msk_metric_add(&msk_engine_metrics[TAKEN_OVER], 1, notification->type, NULL);
    } else if (claim->attempt <= 1) {
        msk_metric_observe(&msk_engine_metrics[DETECT],
                           seconds(g_get_real_time() - notification->generated_time_us),
                           notification->type, NULL);
    }
}

void
msk_engine_count_request(const char *type, int64_t claimed_mono_us)
{
    msk_metric_observe(&msk_engine_metrics[DECIDE],
                       seconds(g_get_monotonic_time() - claimed_mono_us), type, NULL);
}

void
msk_engine_count_end(const char *type, MskNotificationStatus status, int64_t claimed_mono_us)
{
    const char *name = msk_notification_status_name(status);

    msk_metric_add(&msk_engine_metrics[NOTIFICATIONS], 1, type, name);
    msk_metric_observe(&msk_engine_metrics[RECOVERY],
                       seconds(g_get_monotonic_time() - claimed_mono_us), type, name);
}

static void
count_move(const char *status, const char *took_us)
{
    msk_metric_add(&msk_engine_metrics[MOVES], 1, status, NULL);
    if (took_us != NULL) {
        msk_metric_observe(&msk_engine_metrics[EVACUATE],
                           seconds(g_ascii_strtoll(took_us, NULL, 10)), status, NULL);
    }
}

void
msk_engine_count_event(const MskEvent *event)
{
    const char *from = msk_event_get(event, "from");

    if (event->kind == MSK_EVENT_MOVE_SUCCEEDED) {
        count_move("succeeded", msk_event_get(event, "took_us"));
    } else if (event->kind == MSK_EVENT_MOVE_IGNORED) {
        count_move("ignored", msk_event_get(event, "took_us"));
    } else if (event->kind == MSK_EVENT_MOVE_FAILED) {
        count_move("failed", msk_event_get(event, "took_us"));
    } else if (event->kind == MSK_EVENT_WORK_DONE || event->kind == MSK_EVENT_WORK_ABANDONED) {
        msk_metric_add(&msk_engine_metrics[ENDED_WORK], 1, msk_event_get(event, "kind"),
                       msk_event_get(event, "status"));
    } else if (event->kind == MSK_EVENT_STALE_COPY) {
        msk_metric_add(&msk_engine_metrics[STALE_COPIES], 1, NULL, NULL);
    } else if (event->kind == MSK_EVENT_HOST_IN_SERVICE &&
               (g_strcmp0(from, msk_host_state_name(MSK_HOST_RETURNING)) == 0 ||
                g_strcmp0(from, msk_host_state_name(MSK_HOST_DEGRADED)) == 0)) {
        msk_metric_add(&msk_engine_metrics[RETURNED], 1, NULL, NULL);
    }
}

void
msk_engine_count_gate(const char *was, const char *is)
{
    if (g_strcmp0(was, is) == 0) {
        return;
    }
    if (was != NULL) {
        msk_metric_add(&msk_engine_metrics[HELD], -1, was, NULL);
    }
    if (is != NULL) {
        msk_metric_add(&msk_engine_metrics[HELD], 1, is, NULL);
    }
}

static void
count_storage(const MskHostOverview *overview)
{
    unsigned n_by_host = 0;
    unsigned n_by_storage = 0;
    unsigned n_blocked = 0;

    for (unsigned i = 0; i < overview->troubled->len; i++) {
        const MskHostRecord *host = g_ptr_array_index(overview->troubled, i);

        if (msk_host_lacks_storage(host) && (msk_host_is_alive(host) || host->storage.is_cause)) {
            n_by_storage += host->storage.is_shared_outage ? 1 : 0;
            n_by_host += host->storage.is_shared_outage || host->wish.maintenance ? 0 : 1;
        }
        n_blocked += host->storage.blocked_at.us != 0 ? 1 : 0;
    }
    msk_metric_set(&msk_engine_metrics[WITHOUT_STORAGE], n_by_host, "host", NULL);
    msk_metric_set(&msk_engine_metrics[WITHOUT_STORAGE], n_by_storage, "storage", NULL);
    msk_metric_set(&msk_engine_metrics[BLOCKLISTED], n_blocked, NULL, NULL);
}

void
msk_engine_count_hosts(const int64_t counts[MSK_N_HOST_STATES], const MskHostOverview *overview)
{
    const MskPause *oldest =
        overview->pauses->len > 0 ? g_ptr_array_index(overview->pauses, 0) : NULL;
    unsigned n_missing = 0;

    for (unsigned i = 0; i < MSK_N_HOST_STATES; i++) {
        msk_metric_set(&msk_engine_metrics[HOSTS], (double) counts[i],
                       msk_host_state_name((MskHostState) i), NULL);
    }
    for (unsigned i = 0; i < overview->troubled->len; i++) {
        const MskHostRecord *host = g_ptr_array_index(overview->troubled, i);

        n_missing += !msk_host_is_alive(host) && host->state != MSK_HOST_DOWN &&
                             !msk_host_state_is_failed(msk_host_record_shown_state(host))
                         ? 1
                         : 0;
    }
    count_storage(overview);
    msk_metric_set(&msk_engine_metrics[MISSING], n_missing, NULL, NULL);
    msk_metric_set(&msk_engine_metrics[PAUSED],
                   oldest != NULL ? seconds(overview->wall.wall_us - oldest->since_us) : 0, NULL,
                   NULL);
}

/* What the operator has chosen to leave on its host is one series, so that alerts can omit it. */
static const char *
label_of(MskReason reason)
{
    const MskReasonType *type = msk_reason_type(reason);

    return type->cause == MSK_CAUSE_EXCLUSION ? "excluded" : type->name;
}

static void
count_by_reason(const MskMetricFamily *family, const unsigned counts[MSK_N_REASONS])
{
    for (MskReason reason = MSK_REASON_NONE + 1; reason < MSK_N_REASONS; reason++) {
        unsigned sum = 0;

        for (MskReason other = MSK_REASON_NONE + 1; other < MSK_N_REASONS; other++) {
            sum += g_str_equal(label_of(other), label_of(reason)) ? counts[other] : 0;
        }
        msk_metric_set(family, sum, label_of(reason), NULL);
    }
}

void
msk_engine_count_forecast(const unsigned stay[MSK_N_REASONS],
                          const unsigned uncertain[MSK_N_REASONS])
{
    count_by_reason(&msk_engine_metrics[UNPROTECTED], stay);
    count_by_reason(&msk_engine_metrics[UNCERTAIN], uncertain);
    msk_metric_forget(&msk_engine_metrics[TOLERATED]);
    msk_metric_set(&msk_engine_metrics[FORECAST], seconds(g_get_real_time()), NULL, NULL);
}

void
msk_engine_count_tolerated(const char *segment, unsigned n_failures)
{
    g_autofree char *valid = g_utf8_make_valid(segment, -1);

    msk_metric_set(&msk_engine_metrics[TOLERATED], n_failures, valid, NULL);
}

void
msk_engine_count_down(const MskHostOverview *overview)
{
    for (unsigned i = 0; msk_metrics_are_on() && i < MSK_N_DOWN_STATES; i++) {
        GHashTableIter iter;
        void *host = NULL;
        unsigned n = 0;

        g_hash_table_iter_init(&iter, overview->down);
        while (g_hash_table_iter_next(&iter, NULL, &host)) {
            n += ((const MskDownCount *) host)->counts[i];
        }
        msk_metric_set(&msk_engine_metrics[DOWN], n, msk_down_state_name((MskDownState) i), NULL);
    }
    /* An alert sees an increase only of a counter that was there before. */
    msk_metric_add(&msk_engine_metrics[STALE_COPIES], 0, NULL, NULL);
}

void
msk_engine_count_work(const GPtrArray *open_work)
{
    unsigned counts[MSK_N_WORK_KINDS] = {0};

    for (unsigned i = 0; i < open_work->len; i++) {
        counts[((const MskWork *) g_ptr_array_index(open_work, i))->kind]++;
    }
    for (unsigned i = 0; i < MSK_N_WORK_KINDS; i++) {
        msk_metric_set(&msk_engine_metrics[OPEN_WORK], counts[i],
                       msk_work_kind_name((MskWorkKind) i), NULL);
    }
}

void
msk_engine_count_running(unsigned n)
{
    msk_metric_set(&msk_engine_metrics[RUNNING], n, NULL, NULL);
}

void
msk_engine_count_queue(const MskQueueFigure figures[MSK_N_NOTIFICATION_STATUSES])
{
    static const MskNotificationStatus open[] = {MSK_NOTIFICATION_NEW, MSK_NOTIFICATION_RUNNING,
                                                 MSK_NOTIFICATION_ERROR};

    for (size_t i = 0; i < G_N_ELEMENTS(open); i++) {
        const char *name = msk_notification_status_name(open[i]);
        const MskQueueFigure *figure = &figures[open[i]];

        msk_metric_set(&msk_engine_metrics[DEPTH], (double) figure->count, name, NULL);
        msk_metric_set(&msk_engine_metrics[AGE], seconds(figure->oldest_us), name, NULL);
    }
}

void
msk_engine_count_lease(int64_t until_us)
{
    msk_metric_set(&msk_engine_metrics[LEASE], seconds(until_us), NULL, NULL);
}

void
msk_engine_count_lease_lost(void)
{
    msk_metric_add(&msk_engine_metrics[LEASES_LOST], 1, NULL, NULL);
}
