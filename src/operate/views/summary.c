/* SPDX-License-Identifier: Apache-2.0 */

/* The first screen: is anything down, what needs an operator, and what is protected. It reads only
 * the database, and its cost grows with the number of hosts and not of instances. A live one makes
 * a new forecast. */

#include "engine/host/liveness.h"
#include "engine/host/wait.h"
#include "engine/plan/lapses.h"
#include "engine/settings/time_limits.h"
#include "operate/views/needs.h"
#include "operate/views/pauses.h"
#include "operate/views/reboots.h"
#include "operate/views/segments.h"
#include "operate/views/work.h"
#include "store/records/monitors.h"
#include "store/tables/segment_rows.h"

#include <string.h>

/* ---- what is down ------------------------------------------------------------------------ */

static bool
is_found_silent(const GPtrArray *findings)
{
    for (unsigned i = 0; i < findings->len; i++) {
        const MskFinding *finding = g_ptr_array_index(findings, i);

        if (g_str_equal(finding->name, msk_finding_type(MSK_FOUND_HOST_SILENT)->name)) {
            return true;
        }
    }
    return false;
}

/* After a power cut the engine takes no host for missing until the others have been back for a
 * minute. @ret: (out) the hosts that are not back, and that nothing else counts yet. */
static bool
find_unheard(const MskViewQuery *query, const MskHostsView *view, MskNames *ret, GError **error)
{
    int64_t grace_us = MSK_SECONDS(msk_config_int(query->config, "host_failure", "startup_grace"));
    g_autoptr(GPtrArray) uuids = NULL;

    if (msk_store_hosts_not_back(query->store, grace_us + MSK_NOVA_DOWN_US, &uuids, error) !=
        MSK_STORE_DONE) {
        return false;
    }
    for (unsigned i = 0; i < view->hosts->len; i++) {
        const MskHostRecord *record = g_ptr_array_index(view->hosts, i);

        if (msk_host_record_shown_state(record) == MSK_HOST_IN_SERVICE &&
            msk_host_is_alive(record) && !is_found_silent(msk_hosts_view_findings(view, record)) &&
            g_ptr_array_find_with_equal_func(uuids, record->host->uuid, g_str_equal, NULL)) {
            msk_names_add_name(ret, record->host->name);
        }
    }
    return true;
}

static json_t *
describe_down(const MskHistoryTotals *totals, const MskNames *unheard)
{
    g_autoptr(GString) text = g_string_new(NULL);
    g_autofree char *known = msk_down_now_text(msk_down_now_of(totals));

    g_string_append(text, known);
    if (unheard->n > 0) {
        g_string_append_printf(text,
                               " %u host%s not checked in since all monitors were silent, as after "
                               "a power cut: %s. %s instances may be down.",
                               unheard->n, unheard->n == 1 ? " has" : "s have",
                               msk_names_text(unheard), unheard->n == 1 ? "Its" : "Their");
    }
    const MskJsonMember members[] = {
        {"instances", json_integer(totals->down.n_all)},
        {"unreachable", json_integer(totals->down.n[MSK_IS_UNREACHABLE])},
        {"undecided", json_integer(totals->down.n[MSK_IS_UNDECIDED])},
        {"hosts_not_counted", json_integer(totals->down.n_uncounted_hosts)},
        {"estimated", json_integer(totals->down.n_estimated)},
        {"hosts_silent", json_integer(totals->n_silent + unheard->n)},
        {"left_down", json_integer(totals->n_left)},
        {"text", msk_json_text(text->str)},
    };

    return msk_json_object(members, G_N_ELEMENTS(members));
}

/* ---- what is protected ------------------------------------------------------------------- */

typedef struct {
    MskProtection sum;
    unsigned n_failed_since; /* hosts whose instances still need room that the forecast counts on */
    unsigned n_unknown;      /* living hosts that the forecast lacks */
    unsigned n_unverified;   /* hosts with instances, and without check-ins */
    unsigned n_left_out;     /* failed or missing hosts that still have instances */
} Cover;

static void
add_protection(MskProtection *sum, const MskProtection *one)
{
    if (one != NULL) {
        sum->n_protected += one->n_protected;
        sum->n_uncertain += one->n_uncertain;
        sum->n_unprotected += one->n_unprotected;
        sum->n_excluded += one->n_excluded;
        sum->n_evacuated += one->n_evacuated;
        sum->n_restarted += one->n_restarted;
        sum->n_not_marked += one->n_not_marked;
    }
}

static Cover
sum_up_protection(const MskHostsView *view)
{
    GHashTable *of_host = view->protection.of_host;
    Cover cover = {0};

    for (unsigned i = 0; i < view->hosts->len; i++) {
        const MskHostRecord *record = g_ptr_array_index(view->hosts, i);
        const MskProtection *one = g_hash_table_lookup(of_host, record->host->uuid);
        const MskDownHost *down = msk_down_list_host(view->history->down, record->host->uuid);

        add_protection(&cover.sum, one);
        cover.n_left_out +=
            (!msk_host_is_alive(record) || msk_host_state_is_failed(record->state)) &&
            down != NULL && (down->instances->len > 0 || down->is_uncounted);
        cover.n_unknown += one == NULL && record->state == MSK_HOST_IN_SERVICE &&
                           msk_host_is_alive(record) && !record->wish.maintenance;
        cover.n_failed_since += msk_host_state_is_failed(record->state) &&
                                record->state != MSK_HOST_DOWN &&
                                msk_to_wall(record->since, record->ahead_us).wall_us >
                                    view->protection.forecast->made_at.wall_us;
        cover.n_unverified +=
            one != NULL && one->n_protected > 0 && !msk_hosts_view_is_verified(view, record);
    }
    add_protection(&cover.sum, g_hash_table_lookup(of_host, MSK_IN_NO_SEGMENT));
    return cover;
}

static void
tell_of_observer(const MskHostsView *view, GString *text)
{
    MskProtection sum = {0};
    GHashTableIter iter;
    void *counts = NULL;

    g_string_append(text, MSK_OBSERVER_TEXT);
    g_hash_table_iter_init(&iter, view->protection.forecast->hosts);
    while (g_hash_table_iter_next(&iter, NULL, &counts)) {
        MskProtection one = msk_protection_of(counts, &(MskTarget){0});

        add_protection(&sum, &one);
    }
    unsigned n = msk_protection_total(&sum) - sum.n_excluded;

    if (n > 0) {
        g_string_append_printf(text, " If it acted, %u of %u instance%s would find another host.",
                               sum.n_protected, n, n == 1 ? "" : "s");
    }
}

/* An instance that is excluded from evacuations is still restarted on its host. */
static void
tell_counts(const MskProtection *sum, const char *marking_key, GString *text)
{
    unsigned n_all = msk_protection_total(sum);
    unsigned n = n_all - sum->n_excluded;

    g_string_append_printf(text, "%u of %u instance%s protected against a host failure.",
                           sum->n_evacuated, n, n == 1 ? " is" : "s are");
    if (sum->n_excluded > 0) {
        g_string_append_printf(text, " %u more %s excluded.", sum->n_excluded,
                               sum->n_excluded == 1 ? "is" : "are");
    }
    g_string_append_printf(text, " %u of %u %s restarted after a crash.", sum->n_restarted, n_all,
                           n_all == 1 ? "is" : "are");
    if (sum->n_not_marked > 0) {
        g_autofree char *advice = msk_marking_advice(sum->n_not_marked, marking_key);

        g_string_append_printf(text, " %s", advice);
    }
}

/* @text: (out) Returns: (static) the state. Only "protected" may be shown as green. */
static const char *
judge_protection(const MskHostsView *view, const Cover *cover, const char *marking_key,
                 GString *text)
{
    const MskProtection *sum = &cover->sum;
    unsigned n = msk_protection_total(sum) - sum->n_excluded;

    if (view->overview.of_observer) {
        tell_of_observer(view, text);
        return "unprotected";
    }
    if (view->n_engines == 0 || view->hosts->len == 0) {
        g_string_append(text, view->n_engines == 0
                                  ? "Nothing is protected: no masakari-engine is running."
                                  : "Nothing is protected: no segment has a host.");
        return "unprotected";
    }
    if (!view->basis.are_current || g_hash_table_size(view->protection.of_host) == 0) {
        g_string_append(text,
                        view->basis.are_current
                            ? "Not known: the engine has no forecast for the hosts in service yet. "
                              "'masakari-status summary --live' makes one now."
                            : "Not known: no engine runs the checks; see [checks] interval.");
        return "unknown";
    }
    if (cover->n_left_out > 0 && msk_protection_total(sum) == 0) {
        g_string_append(text, "No instance was counted on the hosts in service.");
    } else {
        tell_counts(sum, marking_key, text);
    }
    if (cover->n_left_out > 0) {
        g_string_append_printf(text, " The instances of %u failed or missing host%s are left out.",
                               cover->n_left_out, cover->n_left_out == 1 ? "" : "s");
    }
    if (cover->n_unknown > 0) {
        g_string_append_printf(text, " The last forecast lacks the instances of %u host%s.",
                               cover->n_unknown, cover->n_unknown == 1 ? "" : "s");
    }
    if (cover->n_unverified > 0) {
        g_string_append_printf(text, " %u host%s not verified by a monitor's check-in.",
                               cover->n_unverified, cover->n_unverified == 1 ? " is" : "s are");
    }
    if (cover->n_failed_since > 0) {
        g_string_append(text,
                        " The count is older than the present failure, and may no longer hold.");
    }
    if (sum->n_protected < n) {
        return sum->n_protected + sum->n_uncertain == 0 ? "unprotected" : "partial";
    }
    return cover->n_unknown + cover->n_unverified + cover->n_failed_since > 0 ? "not_verified"
                                                                              : "protected";
}

static json_t *
describe_protection(const MskHostsView *view, const MskConfig *config)
{
    const char *key =
        msk_config_string(config, "instance_failure", "ha_enabled_instance_metadata_key");
    Cover cover = sum_up_protection(view);
    g_autoptr(GString) text = g_string_new(NULL);
    json_t *object = msk_protection_json(&cover.sum);

    msk_json_put(object, "state", json_string(judge_protection(view, &cover, key, text)));
    msk_json_put(object, "text", json_string(text->str));
    msk_json_put(object, "hosts_not_verified", json_integer(cover.n_unverified));
    msk_json_put(object, "hosts_not_known", json_integer(cover.n_unknown));
    msk_json_put(object, "time", msk_json_time(view->protection.forecast->made_at.wall_us));
    msk_json_put(object, "evacuated_after_host_failure", json_integer(cover.sum.n_evacuated));
    msk_json_put(object, "restarted_after_crash", json_integer(cover.sum.n_restarted));
    msk_json_put(object, "not_marked", json_integer(cover.sum.n_not_marked));
    return object;
}

/* ---- the hosts --------------------------------------------------------------------------- */

/* Returns: (static) (nullable) of its gravest finding that is not acknowledged. */
static const char *
gravest_level(const GPtrArray *findings)
{
    for (unsigned i = 0; i < findings->len; i++) {
        const MskFinding *finding = g_ptr_array_index(findings, i);

        if (finding->acknowledged_by == NULL) {
            return msk_finding_level_name(finding->level);
        }
    }
    return NULL;
}

static json_t *
describe_host(const MskHostsView *view, const MskHostRecord *record, const MskNeeds *needs)
{
    const MskHost *host = record->host;
    const MskDownHost *down = msk_down_list_host(view->history->down, host->uuid);
    const MskProtection *one = g_hash_table_lookup(view->protection.of_host, host->uuid);
    g_autofree char *failure_id = msk_host_failure_id(record);

    return json_pack("{s:o, s:s, s:b, s:b, s:b, s:b, s:b, s:s?, s:s?, s:i, s:o?, s:o?, s:o?, s:b}",
                     "name", msk_json_text(host->name), "state",
                     msk_host_state_name(msk_host_record_shown_state(record)), "reserved",
                     host->reserved, "missing", !msk_host_is_alive(record), "isolated",
                     msk_host_is_isolated(record), "verified",
                     msk_hosts_view_is_verified(view, record), "needs_operator",
                     g_hash_table_contains(needs->hosts, host->name), "finding",
                     gravest_level(msk_hosts_view_findings(view, record)), "failure_id", failure_id,
                     "down", down != NULL ? down->instances->len : 0, "instances",
                     one != NULL ? json_integer(msk_protection_total(one)) : NULL, "protected",
                     one != NULL ? json_integer(one->n_protected) : NULL, "unprotected",
                     one != NULL ? json_integer(one->n_unprotected) : NULL, "uplink_dead",
                     record->uplink.dead != NULL);
}

static int
compare_names(const void *a, const void *b)
{
    return strverscmp((*(MskHostRecord *const *) a)->host->name,
                      (*(MskHostRecord *const *) b)->host->name);
}

static json_t *
describe_segments(const MskHostsView *view, const GPtrArray *segments, const GPtrArray *sources,
                  const MskNeeds *needs)
{
    g_autoptr(GHashTable) lists = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(GPtrArray) hosts = g_ptr_array_new();
    json_t *all = json_array();

    for (unsigned i = 0; i < segments->len; i++) {
        const MskSegment *segment = g_ptr_array_index(segments, i);
        json_t *list = json_array();

        g_hash_table_insert(lists, segment->uuid, list);
        msk_json_push(all,
                      json_pack("{s:o, s:b, s:b, s:o, s:o, s:o}", "name",
                                msk_json_text(segment->name), "enabled", segment->enabled, "paused",
                                msk_pause_find(view->overview.pauses, segment->uuid) != NULL,
                                "recovery_method", msk_json_text(segment->recovery_method),
                                "follows", msk_source_json(msk_source_find(sources, segment->uuid)),
                                "hosts", list));
    }
    g_ptr_array_extend(hosts, view->hosts, NULL, NULL);
    g_ptr_array_sort(hosts, compare_names);
    for (unsigned i = 0; i < hosts->len; i++) {
        const MskHostRecord *record = g_ptr_array_index(hosts, i);
        json_t *list = g_hash_table_lookup(lists, record->host->failover_segment_id);

        if (list != NULL) { /* unless its segment was removed meanwhile */
            msk_json_push(list, describe_host(view, record, needs));
        }
    }
    return all;
}

/* ---- the view ---------------------------------------------------------------------------- */

static json_t *
count_findings(const GPtrArray *findings)
{
    unsigned n[MSK_FINDING_CRITICAL + 1] = {0};
    unsigned n_acknowledged = 0;

    for (unsigned i = 0; i < findings->len; i++) {
        const MskFinding *finding = g_ptr_array_index(findings, i);

        if (finding->acknowledged_by != NULL) {
            n_acknowledged++;
        } else {
            n[finding->level]++;
        }
    }
    return json_pack("{s:i, s:i, s:i, s:i}", "critical", n[MSK_FINDING_CRITICAL], "problem",
                     n[MSK_FINDING_PROBLEM], "warning", n[MSK_FINDING_WARNING], "acknowledged",
                     n_acknowledged);
}

static json_t *
describe_incidents(const MskSituation *situation)
{
    json_t *all = json_array();

    for (unsigned i = 0; i < situation->incidents->len; i++) {
        const MskIncidentView *one = g_ptr_array_index(situation->incidents, i);

        if (one->state != MSK_CLOSED) {
            msk_json_push(all, msk_incident_brief_json(one));
        }
    }
    return all;
}

json_t *
msk_view_summary(const MskViewQuery *query, GError **error)
{
    const MskViewQuery stored = {.config = query->config,
                                 .store = query->store,
                                 .is_command_line = query->is_command_line,
                                 .recounts = query->is_live};
    const MskPage by_name = {.sorts = &(MskSort){.key = "name"}, .n_sorts = 1, .limit = -1};
    int64_t now_us = g_get_real_time();
    g_auto(MskHostsView) view = {0};
    g_auto(MskFindingsView) findings = {0};
    g_auto(MskNames) unheard = {0};
    g_autoptr(GPtrArray) segments = NULL;
    g_autoptr(GPtrArray) reboots = NULL;
    g_autoptr(GPtrArray) sources = NULL;
    g_autoptr(MskSituation) situation = msk_situation_new();

    situation->is_brief = true;
    if (!msk_hosts_view_read(&stored, &view, error) ||
        !find_unheard(&stored, &view, &unheard, error) ||
        !msk_situation_derive(situation, view.history, query->store, error) ||
        !msk_findings_view_read(&stored, &findings, error) ||
        msk_store_sources(query->store, &sources, error) != MSK_STORE_DONE ||
        msk_store_reboots(query->store, &reboots, error) != MSK_STORE_DONE ||
        msk_store_segment_list(query->store, &MSK_SEGMENT_FILTER_ANY, &by_name, &segments, error) !=
            MSK_STORE_DONE) {
        return NULL;
    }
    g_auto(MskNeeds) needs = msk_needs_find(&view, situation, findings.findings, reboots);
    MskHistoryTotals totals = msk_history_totals(view.history);
    json_t *states = json_object();
    json_t *work = json_array();

    for (MskHostState state = 0; state < MSK_N_HOST_STATES; state++) {
        msk_json_put(states, msk_host_state_name(state), json_integer(view.counts[state]));
    }
    for (unsigned i = 0; i < view.overview.work->len; i++) {
        msk_json_push(work, msk_view_work_json(g_ptr_array_index(view.overview.work, i)));
    }
    const MskJsonMember members[] = {
        {"observe_only", json_boolean(view.overview.of_observer)},
        {"time", msk_json_time(now_us)},
        {"backend", json_string(msk_config_string(query->config, "DEFAULT", "compute_driver"))},
        {"engines", json_integer(view.n_engines)},
        {"findings_current", json_boolean(view.basis.are_current)},
        {"down", describe_down(&totals, &unheard)},
        {"needs", json_incref(needs.list)},
        {"needs_total", json_integer(needs.n)},
        {"protection", describe_protection(&view, query->config)},
        {"findings", count_findings(findings.findings)},
        {"states", states},
        {"segments", describe_segments(&view, segments, sources, &needs)},
        {"pauses", msk_pauses_json(view.overview.pauses)},
        {"work", work},
        {"reboots", msk_reboots_json(reboots, view.overview.work, NULL)},
        {"recoveries", json_integer(totals.n_results[MSK_ENTRY_NEEDS_OPERATOR] +
                                    totals.n_results[MSK_ENTRY_OPEN])},
        {"incidents", describe_incidents(situation)},
        {"shown_states", msk_hosts_view_shown_states(&view)},
    };

    return msk_json_object(members, G_N_ELEMENTS(members));
}
