/* SPDX-License-Identifier: Apache-2.0 */
#include "operate/incident/since_return.h"

#include "engine/host/liveness.h"
#include "store/records/instances/recent_runs.h"

GHashTable *
msk_last_outages(const MskIncidentView *incident)
{
    GHashTable *last = g_hash_table_new(g_str_hash, g_str_equal);

    for (unsigned i = 0; i < incident->hosts->len; i++) {
        const GPtrArray *entries = ((const MskIncidentHost *) incident->hosts->pdata[i])->entries;

        for (unsigned k = 0; k < entries->len; k++) {
            const MskHistoryEntry *entry = g_ptr_array_index(entries, k);

            for (unsigned n = 0; n < entry->outages->len; n++) {
                MskOutage *outage = g_ptr_array_index(entry->outages, n);
                const MskOutage *known = g_hash_table_lookup(last, outage->uuid);

                if (known == NULL || known->start_us <= outage->start_us) {
                    g_hash_table_insert(last, outage->uuid, outage);
                }
            }
        }
    }
    return last;
}

static bool
is_missing(const MskHistory *history, const char *name)
{
    for (unsigned i = 0; i < history->overview.troubled->len; i++) {
        const MskHostRecord *record = g_ptr_array_index(history->overview.troubled, i);

        if (!msk_host_is_alive(record) && g_str_equal(record->host->name, name)) {
            return true;
        }
    }
    return false;
}

/* An instance has a run on each host that it has left, and such a host reports an end when it
 * boots.
 */
static int
weight_of(const MskRecentRun *one, const MskHistory *history)
{
    MskRunState state = one->run.state;

    if (state == MSK_RUN_RUNNING) {
        return is_missing(history, one->host) ? 1 : 3;
    }
    return state == MSK_RUN_STOPPED || state == MSK_RUN_CRASHED || state == MSK_RUN_VANISHED ? 2
                                                                                             : 0;
}

/* A host's clock can be behind by more than the instance has run there, so the time of the check-in
 * counts as well. */
static bool
is_since_outage(const MskRecentRun *one, const MskOutage *last)
{
    if (one->run.state == MSK_RUN_RUNNING) {
        return one->run.changed_at.wall_us > last->start_us;
    }
    return one->run.changed_at.wall_us > last->end_us || one->ended_at.us > last->end_us;
}

/* @runs: (element-type MskRecentRun)
 * Returns: (transfer full) the uuid of an instance to the run that says most about it now. */
static GHashTable *
choose_runs(const GPtrArray *runs, GHashTable *outages, const MskHistory *history)
{
    GHashTable *chosen = g_hash_table_new(g_str_hash, g_str_equal);

    for (unsigned i = 0; i < runs->len; i++) {
        MskRecentRun *one = g_ptr_array_index(runs, i);
        const MskOutage *last = g_hash_table_lookup(outages, one->instance_uuid);
        const MskRecentRun *known = g_hash_table_lookup(chosen, one->instance_uuid);

        if (last != NULL && is_since_outage(one, last) &&
            weight_of(one, history) > (known != NULL ? weight_of(known, history) : 0)) {
            g_hash_table_insert(chosen, one->instance_uuid, one);
        }
    }
    return chosen;
}

/* @run: (nullable) */
static const char *
place_now(const MskOutage *last, const MskRecentRun *run)
{
    return run != NULL            ? g_intern_string(run->host)
           : last->target != NULL ? last->target
                                  : last->entry->host;
}

/* Of an instance that came back from @last. @run: (nullable) */
static MskAffectedState
state_now(const MskOutage *last, const MskRecentRun *run, const MskHistory *history)
{
    const MskDownInstance *down = msk_down_list_find(history->down, last->uuid);

    if (down != NULL) {
        return (MskAffectedState) down->condition;
    }
    if (run != NULL && run->run.state != MSK_RUN_RUNNING) {
        return run->run.state == MSK_RUN_STOPPED ? MSK_AFFECTED_NOT_NEEDED : MSK_AFFECTED_UNKNOWN;
    }
    return is_missing(history, place_now(last, run)) ? MSK_AFFECTED_UNKNOWN : MSK_AFFECTED_BACK;
}

bool
msk_incident_catch_up(MskIncidentView *incident, const MskHistory *history, MskStore *store,
                      GError **error)
{
    g_autoptr(GPtrArray) recent = NULL;

    if (incident->counts.n[MSK_AFFECTED_BACK] == 0) {
        return true;
    }
    if (msk_store_recent_runs(store, (MskWallTime){incident->start_us}, &recent, error) !=
        MSK_STORE_DONE) {
        return false;
    }
    g_autoptr(GHashTable) outages = msk_last_outages(incident);
    g_autoptr(GHashTable) runs = choose_runs(recent, outages, history);

    for (unsigned i = 0; i < incident->instances->len; i++) {
        MskIncidentInstance *one = g_ptr_array_index(incident->instances, i);
        const MskOutage *last = g_hash_table_lookup(outages, one->uuid);

        if (one->state == MSK_AFFECTED_BACK && last != NULL) {
            const MskRecentRun *run = g_hash_table_lookup(runs, one->uuid);

            one->target = place_now(last, run);
            one->state = state_now(last, run, history);
        }
    }
    msk_incident_recount(incident, history);
    return true;
}

/* ---- for the views ----------------------------------------------------------------------- */

/* @recent: (element-type MskRecentRun) Returns: whether all that came back still run. */
static bool
note_in_incident(MskIncidentView *incident, const GPtrArray *recent, const MskHistory *history)
{
    g_autoptr(GHashTable) outages = msk_last_outages(incident);
    g_autoptr(GHashTable) runs = choose_runs(recent, outages, history);
    bool all_run = true;

    for (unsigned i = 0; i < incident->instances->len; i++) {
        MskIncidentInstance *one = g_ptr_array_index(incident->instances, i);
        const MskOutage *last = g_hash_table_lookup(outages, one->uuid);

        if (one->state == MSK_AFFECTED_BACK && last != NULL) {
            MskAffectedState now = state_now(last, g_hash_table_lookup(runs, one->uuid), history);

            one->since_return = now == MSK_AFFECTED_BACK         ? MSK_STILL_RUNS
                                : now == MSK_AFFECTED_NOT_NEEDED ? MSK_STOPPED_SINCE
                                                                 : MSK_UNSEEN_SINCE;
            all_run = all_run && one->since_return == MSK_STILL_RUNS;
        }
    }
    return all_run;
}

static void
reword(MskIncidentView *incident, const MskHistory *history)
{
    for (unsigned i = 0; i < incident->hosts->len; i++) {
        const MskIncidentHost *host = g_ptr_array_index(incident->hosts, i);

        g_ptr_array_set_size(host->sentences, 0);
        msk_incident_add_sentences(host->sentences, host->instances, &host->counts);
    }
    msk_incident_recount(incident, history);
}

/* The views are polled, so they read only the runs that have ended. They scan all runs only if
 * that puts an instance in doubt, as it may have been started on another host. */
bool
msk_situation_note_since_return(const MskSituation *self, const MskHistory *history,
                                bool with_closed, MskStore *store, GError **error)
{
    g_autoptr(GPtrArray) chosen = g_ptr_array_new();
    g_autoptr(GPtrArray) ended = NULL;
    g_autoptr(GPtrArray) recent = NULL;
    MskWallTime since = {INT64_MAX};

    for (unsigned i = 0; i < self->incidents->len; i++) {
        MskIncidentView *incident = g_ptr_array_index(self->incidents, i);

        if (incident->counts.n[MSK_AFFECTED_BACK] > 0 &&
            (with_closed || incident->state != MSK_CLOSED)) {
            g_ptr_array_add(chosen, incident);
            since.wall_us = MIN(since.wall_us, incident->start_us);
        }
    }
    if (chosen->len > 0 && msk_store_ended_runs(store, since, &ended, error) != MSK_STORE_DONE) {
        return false;
    }
    for (unsigned i = 0; i < chosen->len; i++) {
        MskIncidentView *incident = g_ptr_array_index(chosen, i);

        if (note_in_incident(incident, ended, history)) {
            continue;
        }
        if (recent == NULL &&
            msk_store_recent_runs(store, since, &recent, error) != MSK_STORE_DONE) {
            return false;
        }
        if (!note_in_incident(incident, recent, history)) {
            reword(incident, history);
        }
    }
    return true;
}
