/* SPDX-License-Identifier: Apache-2.0 */

/* The stored outages agree with the truth. Only their durations are compared, which need no common
 * clock. */

#include "engine/settings/time_limits.h"
#include "operate/history/ledger.h"
#include "properties.h"
#include "simulated_monitor.h"
#include "simulated_storage.h"
#include "simulation.h"
#include "store/records/monitors/check_in.h"

/* A host that nobody watches fails between two of its check-ins, and an end is seen at a poll. */
#define ERROR_US  ((MSK_CHECK_IN_OFTEN_S + 5) * SECOND)
#define RECORD_US (300 * SECOND) /* as an engine does it */

typedef struct {
    int64_t crashed_us; /* the last failure that was noted */
    int64_t since_us;   /* the same, or the later time from which its outage can count */
    bool is_owed;       /* it has been down since that failure, and has been meant to run */
    unsigned n_failures;
    int64_t least_us; /* from such failures until it ran again */
    int64_t most_us;  /* all the time in which it, its host or its storage did not work */
    bool was_well;
    const SimHost *host;   /* (nullable) a second ago */
    const SimHost *source; /* (nullable) of its evacuation, until the engine has seen that end */
    bool is_source_doubted;
} Truth;

static Truth truths[SIM_MAX_SERVERS];

static bool
is_well(const SimServer *server)
{
    const SimHost *host = server->host;

    return sim_runs_where_shown(server) && !server->hangs && !server->paused_by_storage &&
           server->storage_failed_on == NULL && !host->is_blocked && !host->has_no_uplink &&
           !sim_probe_finds_fault(host) && !(host->compute_dead && host->monitor_dead);
}

/* The engine follows no evacuation while the proof that it rests on is in doubt. */
static bool
has_left_doubted_host(Truth *self, const SimServer *server)
{
    if (self->host != NULL && self->host != server->host && self->host->off) {
        self->source = self->host;
    }
    if (self->source == NULL) {
        return false;
    }
    sim_stop_time(true);
    g_autoptr(MskHostRecord) record = sim_host_status(self->source->name);

    sim_stop_time(false);
    self->source = record != NULL && record->has_open_moves ? self->source : NULL;
    self->is_source_doubted =
        self->source != NULL && (self->is_source_doubted || record->power.victim != NULL);
    return self->is_source_doubted;
}

static void
follow(Truth *self, const SimServer *server)
{
    if (self->is_owed && server->booted_us >= self->crashed_us &&
        server->by_hand_us < self->crashed_us) {
        /* Without check-ins, nothing says when a host went down that is reported by its boot. */
        bool is_undated = !sim_has_runs() && server->host->died_us >= self->crashed_us;

        self->least_us += is_undated ? 0 : MAX(server->booted_us - self->since_us, 0);
        self->is_owed = false;
    }
    if (server->crashed_us != self->crashed_us) {
        self->crashed_us = self->since_us = server->crashed_us;
        self->is_owed = true;
        self->n_failures++;
    } else if (self->was_well && !is_well(server)) {
        self->n_failures++;
    }
    self->since_us = MAX(self->since_us, server->host->confirmed_early_us);
    /* No process ends on a host that is frozen. */
    if (server->crashed_on == server->host && !server->host->off && server->host->compute_dead &&
        server->host->libvirtd_down && server->host->monitor_dead) {
        self->since_us = sim_now_us();
    }
    /* The engine does not see what becomes of an instance that it is not to bring back. One with a
     * local disk stops waiting when the operator declares its host to be in service. */
    self->is_owed = self->is_owed && server->wish == SIM_WISH_ON && !sim_may_stay_off(server) &&
                    server->by_hand_us < self->crashed_us &&
                    !(server->has_local_disk && server->host->returned_early_us > self->crashed_us);
    /* The engine takes up to a minute to notice that it has escaped the shutdown of its host. */
    if (sim_exempt_if(self->was_well && self->host != server->host &&
                          sim_is_shutting_down(self->host),
                      SIM_EXEMPT_ARRIVAL_DURING_SHUTDOWN)) {
        self->most_us += MSK_DEPARTURE_POLL_US;
    }
    bool is_unfollowed = has_left_doubted_host(self, server);

    self->host = server->host;
    self->was_well = is_well(server);
    /* The manual counts from the beginning of a shutdown, however long a guest goes on running. */
    if (sim_is_shutting_down(server->host) ||
        sim_exempt_if(self->was_well && is_unfollowed, SIM_EXEMPT_DOUBT_DURING_EVACUATION)) {
        self->most_us += SECOND;
        return;
    }
    /* An outage lasts from one sign of life to the next, and a host that cannot check in gives
     * none. Nor is a start confirmed while Nova cannot tell of the host. */
    bool is_heard = !cloud.api_away && !trouble.database_away && !server->host->monitor_dead &&
                    !cloud.away && !sim_is_silent(server->host);

    self->most_us += self->was_well && is_heard ? 0 : SECOND;
}

void
sim_forget_outages(void)
{
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        follow(&truths[i], &cloud.servers[i]);
        truths[i].least_us = 0;
    }
}

/* It fails while the database is away. */
static void
record(void)
{
    bool is_behind = false;

    sim_stop_time(true);
    if (!msk_ledger_record(sim_store(), &is_behind, NULL)) {
        sim_log("the outages are not recorded");
    }
    sim_stop_time(false);
}

void
sim_watch_outages([[maybe_unused]] void *data)
{
    for (int64_t waited_us = SECOND;; waited_us += SECOND) {
        for (unsigned i = 0; i < cloud.n_servers; i++) {
            follow(&truths[i], &cloud.servers[i]);
        }
        if (waited_us % RECORD_US == 0) {
            record();
        }
        sim_sleep(SECOND);
    }
}

typedef struct {
    unsigned n;
    int64_t down_us;
    unsigned n_planned;
    bool is_open;
} Reported;

static Reported
read_reported(const char *uuid)
{
    Reported sum = {0};
    int64_t records_since = 0;

    sim_stop_time(true);
    int64_t now_us = g_get_real_time();
    g_autoptr(GPtrArray) all = msk_ledger_read(sim_store(), 1, INT64_MAX, 0, &records_since, NULL);

    sim_stop_time(false);
    g_assert_nonnull(all);
    for (unsigned i = 0; i < all->len; i++) {
        const MskStoredOutage *one = g_ptr_array_index(all, i);

        if (g_str_equal(one->uuid, uuid)) {
            sim_log("stored: an outage of %s (%s, %s) that began %d s ago", uuid,
                    msk_outage_cause_name(one->cause), msk_outage_ending_name(one->ending),
                    (int) ((now_us - one->start_us) / SECOND));
            sum.n++;
            sum.is_open = one->ending == MSK_STILL_DOWN;
            sum.n_planned += one->is_planned ? 1 : 0;
            sum.down_us += (one->end_us != MSK_NOT_ENDED ? one->end_us : now_us) - one->start_us;
        }
    }
    return sum;
}

void
check_outages(void)
{
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        const SimServer *server = &cloud.servers[i];
        Truth *truth = &truths[i];

        if (sim_grade(server) != SIM_GRADE_SECOND) {
            continue;
        }
        follow(truth, server);
        Reported reported = read_reported(server->uuid);
        int64_t error_us = MAX(truth->n_failures, reported.n) * ERROR_US;

        if (reported.down_us < truth->least_us - error_us ||
            reported.down_us > truth->most_us + error_us) {
            sim_fail("%s was down for %d to %d s, and its %u outages have %d s", server->uuid,
                     (int) (truth->least_us / SECOND), (int) (truth->most_us / SECOND), reported.n,
                     (int) (reported.down_us / SECOND));
        }
        int64_t listed_us = truth->least_us > error_us ? sim_reported_downtime_us(server->uuid) : 0;

        if (listed_us < truth->least_us - error_us) {
            sim_fail("%s was down for %d s, and the failures in the report have %d s", server->uuid,
                     (int) (truth->least_us / SECOND), (int) (listed_us / SECOND));
        }
    }
}

void
check_downtime(const char *uuid, unsigned n_outages, int least_s, int most_s, const char *kind)
{
    bool is_planned = g_strcmp0(kind, "planned") == 0;
    Reported reported = read_reported(uuid);

    if (reported.n != n_outages || reported.n_planned != (is_planned ? n_outages : 0) ||
        reported.is_open != (g_strcmp0(kind, "open") == 0) || reported.down_us < least_s * SECOND ||
        reported.down_us > most_s * SECOND) {
        sim_fail("%s has %u outages, %u of them planned, of %d s in all%s", uuid, reported.n,
                 reported.n_planned, (int) (reported.down_us / SECOND),
                 reported.is_open ? " so far" : "");
    }
    if (kind == NULL) {
        check_shown_downtime(uuid, reported.down_us);
    }
}
