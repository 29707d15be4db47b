/* SPDX-License-Identifier: Apache-2.0 */

/* masakari-status hosts: each host with its state, what it waits for, and what would help. */

#include <string.h>

#include "base/log.h"
#include "base/wrap.h"
#include "engine/core/host_backend.h"
#include "engine/host/gates.h"
#include "engine/host/liveness.h"
#include "engine/plan/lapses.h"
#include "program/find.h"
#include "program/operator_context.h"
#include "checks/checks.h"
#include "checks/host_advice.h"
#include "status/history.h"
#include "status/open_findings.h"
#include "status/output.h"
#include "status/status_commands.h"
#include "store/records/host_states.h"
#include "store/records/pauses.h"

#define MAX_LISTED  20  /* healthy hosts; more of them are summed up */
#define MAX_QUERIED 100 /* hosts whose instances are listed: each takes two requests to Nova */
#define WIDTH       100

typedef struct {
    MskHostOverview overview;
    GPtrArray *hosts;     /* MskHostRecord, the troubled ones first */
    GPtrArray *instances; /* for the first of them: a GPtrArray of its MskInstance, or NULL */
    GHashTable *down;     /* a host's uuid to a GPtrArray of its MskInstanceRecord */
    GPtrArray *findings;  /* MskFinding: all; the next two point into it */
    GHashTable *of_host;  /* a host's name to a GPtrArray of those that name it */
    GPtrArray *general;   /* the others, if they concern the chosen hosts */
    MskFindingsBasis basis;
    MskInstanceNames *names;
    MskSurvey *survey; /* of Nova's services; without hosts if they are not known */
    unsigned counts[MSK_N_HOST_STATES];
    bool show_all;
    bool is_chosen;  /* the command line names hosts or a segment */
    unsigned n_left; /* see msk_history_count_left() */
    unsigned n_shown;
    unsigned n_engines;
    char *failure; /* (nullable) why instances are not known */
} Picture;

static void
clear_picture(Picture *self)
{
    msk_host_overview_clear(&self->overview);
    g_clear_pointer(&self->hosts, g_ptr_array_unref);
    g_clear_pointer(&self->instances, g_ptr_array_unref);
    g_clear_pointer(&self->down, g_hash_table_unref);
    g_clear_pointer(&self->of_host, g_hash_table_unref);
    g_clear_pointer(&self->general, g_ptr_array_unref);
    g_clear_pointer(&self->findings, g_ptr_array_unref);
    msk_findings_basis_clear(&self->basis);
    msk_instance_names_free(self->names);
    g_clear_pointer(&self->survey, msk_survey_free);
    g_free(self->failure);
}
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(Picture, clear_picture)

/* ---- reading ----------------------------------------------------------------------------- */

static bool
lacks_heartbeat(const Picture *self, const MskHostRecord *status)
{
    return msk_host_lacks_heartbeat(g_hash_table_lookup(self->survey->by_name, status->host->name),
                                    status);
}

static bool
needs_mention(const Picture *self, const MskHostRecord *status)
{
    return !msk_host_is_alive(status) || msk_host_lacks_storage(status) ||
           status->storage.blocked_at.us != 0 || status->evidence.refuted_at.us != 0 ||
           g_hash_table_contains(self->down, status->host->uuid) || lacks_heartbeat(self, status);
}

static const GPtrArray *
findings_of(const Picture *self, const MskHostRecord *status)
{
    return g_hash_table_lookup(self->of_host, status->host->name);
}

static const char *
segment_of(const MskHostRecord *status)
{
    return status->host->segment != NULL ? status->host->segment->name : "";
}

/* Among hosts in the same state. */
static int
interest_in(const Picture *self, const MskHostRecord *status)
{
    const GPtrArray *findings = findings_of(self, status);

    return needs_mention(self, status) ? MSK_FINDING_CRITICAL + 1
           : findings->len > 0         ? (int) ((const MskFinding *) findings->pdata[0])->level
                                       : 0;
}

static int
compare_hosts(const void *a, const void *b, void *self)
{
    static const int urgency[MSK_N_HOST_STATES] = {
        [MSK_HOST_FENCING] = 7,    [MSK_HOST_SUSPECT] = 6,   [MSK_HOST_EVACUATING] = 5,
        [MSK_HOST_DEGRADED] = 4,   [MSK_HOST_RETURNING] = 3, [MSK_HOST_DOWN] = 2,
        [MSK_HOST_MAINTENANCE] = 1};
    const MskHostRecord *left = *(MskHostRecord *const *) a;
    const MskHostRecord *right = *(MskHostRecord *const *) b;

    MskHostState left_state = msk_host_record_shown_state(left);
    MskHostState right_state = msk_host_record_shown_state(right);
    int order = left_state != right_state ? urgency[right_state] - urgency[left_state]
                                          : interest_in(self, right) - interest_in(self, left);

    return order != 0 ? order : strverscmp(left->host->name, right->host->name);
}

static void
free_instances(void *instances)
{
    if (instances != NULL) {
        g_ptr_array_unref(instances);
    }
}

/* Returns: (transfer full) (nullable) NULL after a failure, which ends all queries: this screen is
 * needed most when Nova is slow. */
static MskOperatorContext *
read_heartbeats(Picture *self, MskConfig *config, MskStore *store)
{
    g_autoptr(GError) error = NULL;
    g_autoptr(MskOperatorContext) opened = msk_operator_context_new(config, store, NULL, &error);

    self->survey = msk_survey_new(MSK_SURVEY_HOSTS);
    if (opened == NULL || (self->hosts->len > 0 && opened->context.host_backend->has_services &&
                           !msk_survey_read(self->survey, &opened->context, &error))) {
        self->failure = g_strdup(error->message);
        return NULL;
    }
    return g_steal_pointer(&opened);
}

static void
read_instances(Picture *self, const MskOperatorContext *opened)
{
    g_autoptr(GError) error = NULL;

    for (unsigned i = 0; error == NULL && i < MIN(self->n_shown, MAX_QUERIED); i++) {
        const MskHostRecord *status = g_ptr_array_index(self->hosts, i);
        MskComputeCall call = {0};

        g_ptr_array_add(self->instances, opened->context.host_backend->instances(
                                             &opened->context, &call, status->host->name, &error));
        msk_instance_names_add(self->names, g_ptr_array_index(self->instances, i));
    }
    self->failure = error != NULL ? g_strdup(error->message) : NULL;
}

static bool
read_down(Picture *self, MskStore *store, GError **error)
{
    g_autoptr(GPtrArray) rows = NULL;

    self->down =
        g_hash_table_new_full(g_str_hash, g_str_equal, NULL, (GDestroyNotify) g_ptr_array_unref);
    if (msk_store_down_and_crashed(store, &rows, error) != MSK_STORE_DONE) {
        return false;
    }
    for (unsigned i = rows->len; i > 0; i--) {
        MskInstanceRecord *row = g_ptr_array_steal_index(rows, i - 1);
        GPtrArray *of_host = g_hash_table_lookup(self->down, row->host_uuid);

        if (of_host == NULL) {
            of_host = g_ptr_array_new_with_free_func((GDestroyNotify) msk_instance_record_free);
            (void) g_hash_table_insert(self->down, row->host_uuid, of_host); /* it is new */
        }
        g_ptr_array_insert(of_host, 0, row);
    }
    return true;
}

/* Leaves only the hosts that the command line names, if it names any. */
static bool
choose_hosts(GPtrArray *hosts, MskCommandCall *call, GError **error)
{
    const char *segment_name = msk_command_option(call, "--segment", NULL);
    g_autoptr(MskSegment) segment = NULL;
    g_autoptr(GHashTable) named = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);

    if (segment_name != NULL &&
        (segment = msk_command_find_segment(call, segment_name, error)) == NULL) {
        return false;
    }
    for (char **name = call->arguments; *name != NULL; name++) {
        g_autoptr(MskHost) host = msk_command_find_host(call, *name, error);

        if (host == NULL) {
            return false;
        }
        g_hash_table_add(named, g_strdup(host->uuid));
    }
    for (unsigned i = hosts->len; i > 0; i--) {
        const MskHost *host = ((const MskHostRecord *) g_ptr_array_index(hosts, i - 1))->host;

        if ((segment != NULL && !g_str_equal(host->failover_segment_id, segment->uuid)) ||
            (call->arguments[0] != NULL && !g_hash_table_contains(named, host->uuid))) {
            g_ptr_array_remove_index_fast(hosts, i - 1);
        }
    }
    return true;
}

static bool
concerns_chosen_host(const Picture *self, const MskFinding *finding)
{
    for (unsigned i = 0; i < self->hosts->len; i++) {
        const MskHostRecord *status = g_ptr_array_index(self->hosts, i);

        if (msk_finding_concerns(finding, status->host->name, segment_of(status))) {
            return true;
        }
    }
    return false;
}

static bool
read_findings(Picture *self, MskStore *store, GError **error)
{
    self->general = g_ptr_array_new();
    self->of_host =
        g_hash_table_new_full(g_str_hash, g_str_equal, NULL, (GDestroyNotify) g_ptr_array_unref);
    if (msk_store_findings(store, &self->findings, error) != MSK_STORE_DONE ||
        !msk_findings_basis_read(&self->basis, store, error)) {
        return false;
    }
    for (unsigned i = 0; i < self->hosts->len; i++) {
        const MskHostRecord *status = g_ptr_array_index(self->hosts, i);

        g_hash_table_replace(self->of_host, status->host->name, g_ptr_array_new());
    }
    for (unsigned i = 0; i < self->findings->len; i++) {
        MskFinding *finding = g_ptr_array_index(self->findings, i);
        GPtrArray *of_host =
            finding->host != NULL ? g_hash_table_lookup(self->of_host, finding->host) : NULL;

        if (of_host != NULL || !self->is_chosen || concerns_chosen_host(self, finding)) {
            g_ptr_array_add(of_host != NULL ? of_host : self->general, finding);
        }
    }
    return true;
}

static bool
read_picture(Picture *self, MskCommandCall *call, MskStore *store, GError **error)
{
    g_autoptr(GPtrArray) engines = NULL;

    self->names = msk_instance_names_new(call->config, call->store);
    self->instances = g_ptr_array_new_with_free_func(free_instances);
    if (msk_store_host_overview(store, &self->overview, error) != MSK_STORE_DONE ||
        msk_store_host_records(store, NULL, &self->hosts, error) != MSK_STORE_DONE ||
        msk_store_engine_list(store, &engines, error) != MSK_STORE_DONE ||
        !read_down(self, store, error) || !choose_hosts(self->hosts, call, error) ||
        !read_findings(self, store, error) ||
        (!self->is_chosen && !msk_history_count_left(store, &self->n_left, error))) {
        return false;
    }
    g_autoptr(MskOperatorContext) opened = read_heartbeats(self, call->config, store);
    unsigned n_healthy = 0;
    unsigned n_with_findings = 0; /* of those */

    g_ptr_array_sort_with_data(self->hosts, compare_hosts, self);
    for (unsigned i = 0; i < self->hosts->len; i++) {
        const MskHostRecord *status = g_ptr_array_index(self->hosts, i);

        MskHostState state = msk_host_record_shown_state(status);

        self->counts[state]++;
        if (state == MSK_HOST_IN_SERVICE && !needs_mention(self, status)) {
            n_healthy++;
            n_with_findings += findings_of(self, status)->len > 0 ? 1 : 0;
        }
    }
    for (unsigned i = 0; i < engines->len; i++) {
        self->n_engines += ((const MskEngineRecord *) engines->pdata[i])->lease_left_ms > 0 ? 1 : 0;
    }
    self->n_shown = self->hosts->len;
    if (n_healthy > MAX_LISTED && !self->show_all) {
        self->n_shown -= n_healthy - MIN(n_with_findings, MAX_LISTED);
    }
    if (opened != NULL) {
        read_instances(self, opened);
    }
    return true;
}

static const GPtrArray *
instances_of(const Picture *self, unsigned i)
{
    return i < self->instances->len ? g_ptr_array_index(self->instances, i) : NULL;
}

/* @instances: (nullable) Returns: (nullable) */
static const char *
name_in(const GPtrArray *instances, const char *uuid)
{
    for (unsigned i = 0; instances != NULL && i < instances->len; i++) {
        const MskInstance *instance = g_ptr_array_index(instances, i);

        if (g_ascii_strcasecmp(instance->uuid, uuid) == 0) {
            return instance->name != NULL && *instance->name != '\0' ? instance->name : NULL;
        }
    }
    return NULL;
}

static MskDownNow
count_down(const Picture *self)
{
    g_autoptr(MskDownList) down = msk_down_list_new();
    unsigned n_silent = 0;

    for (unsigned i = 0; i < self->hosts->len; i++) {
        const MskHostRecord *status = g_ptr_array_index(self->hosts, i);
        const GPtrArray *records = g_hash_table_lookup(self->down, status->host->uuid);
        g_autoptr(GPtrArray) running = msk_instances_to_run(instances_of(self, i));

        if (records != NULL) {
            msk_down_list_add_records(down, records);
        }
        msk_down_list_add_host(down, status, running);
        n_silent += lacks_heartbeat(self, status) && (running == NULL || running->len > 0);
    }
    return (MskDownNow){.n_instances = msk_down_list_count(down),
                        .n_unlisted = down->n_unlisted,
                        .n_silent = n_silent};
}

static bool
is_verified(const Picture *self, const MskHostRecord *status)
{
    return g_hash_table_contains(self->basis.verified, status->host->uuid);
}

/* ---- for scripts ------------------------------------------------------------------------- */

/* @rows, @instances: (nullable) */
static json_t *
describe_down(const GPtrArray *rows, const GPtrArray *instances)
{
    json_t *all = json_array();

    for (unsigned i = 0; rows != NULL && i < rows->len; i++) {
        const MskInstanceRecord *row = g_ptr_array_index(rows, i);

        msk_json_push(all, json_pack("{s:o, s:o, s:s, s:o, s:o}", "uuid", msk_json_text(row->uuid),
                                     "name", msk_json_text(name_in(instances, row->uuid)), "state",
                                     msk_down_shown_name(row), "since",
                                     msk_json_time(msk_to_wall(row->since, row->ahead_us).wall_us),
                                     "reason", msk_json_text(msk_down_describe(row))));
    }
    return all;
}

static json_t *
describe_storage(const MskHostRecord *status)
{
    const MskHostStorage *storage = &status->storage;
    bool is_lost = msk_host_lacks_storage(status);

    return json_pack("{s:o, s:o, s:b, s:b, s:o}", "lost_since",
                     msk_json_time(msk_to_wall(storage->lost_at, status->ahead_us).wall_us),
                     "problem", msk_json_text(is_lost ? storage->problem : NULL), "shared_outage",
                     is_lost && storage->is_shared_outage, "blocklisted",
                     storage->blocked_at.us != 0, "reason", msk_json_text(storage->wait_reason));
}

static json_t *
describe_host(const Picture *self, const MskHostRecord *status, const GPtrArray *instances,
              const GPtrArray *down)
{
    g_auto(MskHostAdvice) advice = msk_host_advise(status, self->overview.pauses);
    MskRecordTime missing_since = {msk_host_is_alive(status) ? 0
                                                             : status->evidence.missing_since.us};
    MskWallTime until =
        status->wait_until.wall_us != 0 || status->attempts.is_claimed || !advice.instances_wait
            ? status->wait_until
            : msk_to_wall(status->attempts.next, status->ahead_us);
    json_t *uuids = instances != NULL ? json_array() : json_null();

    for (unsigned i = 0; instances != NULL && i < instances->len; i++) {
        msk_json_push(uuids, msk_json_text(((const MskInstance *) instances->pdata[i])->uuid));
    }
    return json_pack(
        "{s:o, s:s, s:o, s:b, s:s, s:o, s:o, s:s?, s:o, s:s?, s:o, s:o, s:s?, s:o, s:o, s:o, s:o, "
        "s:b, s:b, s:b, s:b, s:o}",
        "name", msk_json_text(status->host->name), "uuid", status->host->uuid, "segment",
        msk_json_text(segment_of(status)), "reserved", status->host->reserved, "state",
        msk_host_state_name(msk_host_record_shown_state(status)), "since",
        msk_json_time(msk_to_wall(status->since, status->ahead_us).wall_us), "cause",
        msk_json_text(status->cause), "notification", status->notification_uuid, "instances", uuids,
        "waits_for", status->wish.is_cancelled ? NULL : status->waits_for, "reason",
        msk_json_text(advice.waits_for), "until", msk_json_time(until.wall_us), "advice",
        advice.advice, "command", msk_json_text(advice.command), "down",
        describe_down(down, instances), "missing_since",
        msk_json_time(msk_to_wall(missing_since, status->ahead_us).wall_us), "storage",
        describe_storage(status), "no_heartbeat", lacks_heartbeat(self, status), "unreported",
        status->evidence.is_unreported, "may_run_twice", status->evidence.refuted_at.us != 0,
        "verified", is_verified(self, status), "findings",
        msk_open_findings_json(findings_of(self, status)));
}

static char *
format_json(const Picture *self)
{
    json_t *hosts = json_array();
    json_t *pauses = json_array();

    for (unsigned i = 0; i < self->hosts->len; i++) {
        const MskHostRecord *status = g_ptr_array_index(self->hosts, i);
        const GPtrArray *down = g_hash_table_lookup(self->down, status->host->uuid);

        msk_json_push(hosts, describe_host(self, status, instances_of(self, i), down));
    }
    for (unsigned i = 0; i < self->overview.pauses->len; i++) {
        msk_json_push(pauses, msk_json_pause(g_ptr_array_index(self->overview.pauses, i)));
    }
    MskDownNow down = count_down(self);
    GString *out = g_string_new(NULL);

    msk_json_append(out, json_pack("{s:i, s:i, s:i, s:i, s:o, s:o, s:b, s:o}", "engines",
                                   self->n_engines, "instances_down", down.n_instances,
                                   "hosts_not_counted", down.n_unlisted, "instances_left_down",
                                   self->n_left, "pauses", pauses, "findings",
                                   msk_open_findings_json(self->general), "findings_current",
                                   self->basis.are_current, "hosts", hosts));
    return g_string_free(out, FALSE);
}

/* ---- as text ----------------------------------------------------------------------------- */

/* @text: (nullable) */
static void
add_detail(GString *out, const char *label, const char *text)
{
    if (text != NULL) {
        g_autofree char *line = msk_printable(text);
        size_t start = out->len;

        msk_append_wrapped(out, "             ", WIDTH, line);
        (void) g_string_overwrite(out, start + 2, label);
    }
}

static void
add_cell(GString *out, const char *text, long width)
{
    g_autofree char *cell = msk_printable(text);

    g_string_append_printf(out, "%s%*s", cell, (int) (width - g_utf8_strlen(cell, -1) + 2), "");
}

/* In a storm many hosts wait for the same thing, which is said once. */
static void
add_details(GString *out, const Picture *self, const MskHostRecord *status, char **last_wait)
{
    g_auto(MskHostAdvice) advice = msk_host_advise(status, self->overview.pauses);
    bool is_repeated = advice.waits_for != NULL && g_strcmp0(advice.waits_for, *last_wait) == 0;

    if (is_repeated) {
        add_detail(out, "waits for", "the same as above");
    } else {
        g_autofree char *text =
            g_strconcat(advice.advice, advice.command != NULL ? ":" : ".", NULL);
        /* The cause of `fencing` says what the recovery was doing. */
        bool has_cause = msk_host_record_shown_state(status) != MSK_HOST_IN_SERVICE &&
                         !(status->wish.is_cancelled && status->state == MSK_HOST_FENCING);

        g_autofree char *wait = advice.waits_for != NULL
                                    ? msk_instance_names_put_in(self->names, advice.waits_for)
                                    : NULL;

        add_detail(out, "why", has_cause ? status->cause : NULL);
        add_detail(out, "waits for", wait);
        add_detail(out, "to do", advice.advice != NULL ? text : NULL);
        if (advice.command != NULL) {
            g_autofree char *command = msk_printable(advice.command);

            g_string_append_printf(out, "               %s\n", command); /* never wrapped */
        }
    }
    g_free(*last_wait);
    *last_wait = g_steal_pointer(&advice.waits_for);
}

/* One line for each reason. @rows, @instances: (nullable) */
static void
add_down(GString *out, const Picture *self, const GPtrArray *rows, const GPtrArray *instances)
{
    g_autoptr(GHashTable) told = g_hash_table_new(g_str_hash, g_str_equal);

    for (unsigned i = 0; rows != NULL && i < rows->len; i++) {
        const char *reason = msk_down_describe(g_ptr_array_index(rows, i));
        g_auto(MskNames) names = {0};

        if (!g_hash_table_add(told, (char *) (uintptr_t) reason)) { /* only read from */
            continue;
        }
        for (unsigned j = i; j < rows->len; j++) {
            const MskInstanceRecord *row = g_ptr_array_index(rows, j);

            if (g_str_equal(msk_down_describe(row), reason)) {
                const char *name = name_in(instances, row->uuid);

                msk_names_add_name(&names, name != NULL ? name : row->uuid);
            }
        }
        g_autofree char *why = msk_instance_names_put_in(self->names, reason);
        g_autofree char *text = g_strconcat(msk_names_text(&names), ": ", why, NULL);

        add_detail(out, "instance", text);
    }
}

/* @last_remedy: (inout) (nullable) many hosts can have the same finding. */
static void
add_findings(GString *out, const GPtrArray *findings, const char **last_remedy)
{
    for (unsigned i = 0; i < findings->len; i++) {
        const MskFinding *finding = g_ptr_array_index(findings, i);
        g_autofree char *title = msk_open_finding_title(finding, false);
        g_autofree char *cause = msk_open_finding_cause(finding);
        g_autofree char *text = g_strconcat(title, ": ", cause, NULL);
        bool is_repeated = finding->remedy != NULL && g_strcmp0(finding->remedy, *last_remedy) == 0;

        add_detail(out, "finding", text);
        add_detail(out, "remedy", is_repeated ? "the same as above" : finding->remedy);
        *last_remedy = finding->remedy != NULL ? finding->remedy : *last_remedy;
    }
}

static void
add_hosts(GString *out, const Picture *self)
{
    long name_width = strlen("HOST");
    long segment_width = strlen("SEGMENT");
    g_autofree char *last_wait = NULL;
    const char *last_remedy = NULL;

    for (unsigned i = 0; i < self->n_shown; i++) {
        const MskHostRecord *status = g_ptr_array_index(self->hosts, i);

        name_width = MAX(name_width, g_utf8_strlen(status->host->name, -1));
        segment_width = MAX(segment_width, g_utf8_strlen(segment_of(status), -1));
    }
    g_string_append_c(out, '\n');
    add_cell(out, "HOST", name_width);
    add_cell(out, "SEGMENT", segment_width);
    g_string_append_printf(out, "%-11s  %-15s  INSTANCES\n", "STATE", "SINCE");
    for (unsigned i = 0; i < self->n_shown; i++) {
        const MskHostRecord *status = g_ptr_array_index(self->hosts, i);
        const GPtrArray *instances = instances_of(self, i);
        g_autofree char *since =
            msk_moment_text(msk_to_wall(status->since, status->ahead_us).wall_us, MSK_SHORT_MOMENT);
        g_autofree char *count =
            instances != NULL ? g_strdup_printf("%u", instances->len) : g_strdup("?");

        add_cell(out, status->host->name, name_width);
        add_cell(out, segment_of(status), segment_width);
        g_string_append_printf(
            out, "%-11s  %-15s  %s%s%s\n", msk_host_state_name(msk_host_record_shown_state(status)),
            since, count, status->host->reserved ? "  (reserved)" : "",
            !msk_host_is_alive(status) &&
                    !msk_host_state_is_failed(msk_host_record_shown_state(status))
                ? "  (missing)"
            : lacks_heartbeat(self, status) ? "  (no heartbeat)"
                                            : "");
        g_autofree char *storage = msk_host_storage_text(status);

        if (lacks_heartbeat(self, status)) {
            add_detail(
                out, "heartbeat",
                "Nova shows its nova-compute as down, but no failure is on record. Unless it "
                "is rebooting, check the host, its nova-compute and the host monitors. If an "
                "earlier recovery "
                "has left it forced down, run 'masakari-manage host return'.");
        }
        add_detail(out, "storage", storage);
        add_details(out, self, status, &last_wait);
        add_down(out, self, g_hash_table_lookup(self->down, status->host->uuid), instances);
        add_findings(out, findings_of(self, status), &last_remedy);
    }
}

/* @text: (nullable) (transfer full) */
static void
add_sentence(GString *out, char *text)
{
    g_autofree char *owned = text;

    msk_append_wrapped(out, "", WIDTH, owned != NULL ? owned : "");
}

static void
add_summary(GString *out, const Picture *self)
{
    const char *separator = ": ";
    MskDownNow down = count_down(self);
    g_autofree char *down_text = msk_down_now_text(down);

    g_string_append_printf(out, "%s %u host%s", down_text, self->hosts->len,
                           self->hosts->len == 1 ? "" : "s");
    for (unsigned i = 0; i < MSK_N_HOST_STATES; i++) {
        if (self->counts[i] > 0) {
            g_string_append_printf(out, "%s%u %s", separator, self->counts[i],
                                   msk_host_state_name((MskHostState) i));
            separator = ", ";
        }
    }
    g_string_append(out,
                    self->hosts->len > 0 ? ".\n" : ". Add one with 'masakari-manage host add'.\n");
    for (unsigned i = 0; i < self->hosts->len; i++) {
        const MskHostRecord *status = g_ptr_array_index(self->hosts, i);

        if (status->evidence.refuted_at.us != 0) {
            g_autofree char *name = msk_quoted(status->host->name);

            g_string_append_printf(
                out,
                "DANGER: instances may run twice, as host %s has lived through its evacuation.\n",
                name);
        }
    }
    add_sentence(out, msk_left_down_text(self->n_left));
    if (self->n_engines == 0) {
        g_string_append(out, MSK_NO_ENGINE_TEXT "\n");
    }
    for (unsigned i = 0; i < self->overview.pauses->len; i++) {
        const MskPause *pause = g_ptr_array_index(self->overview.pauses, i);
        g_autofree char *scope = msk_pause_scope(pause);
        g_autofree char *end = msk_pause_end(pause);
        g_autofree char *ago = msk_duration_text(self->overview.wall.wall_us - pause->since_us);
        g_autofree char *text = g_strdup_printf("PAUSED: %s paused the recovery of %s %s ago, %s.",
                                                pause->user, scope, ago, end);
        g_autofree char *line = msk_printable(text);

        g_string_append_printf(out, "%s\n", line);
    }
}

static void
add_footer(GString *out, const Picture *self)
{
    unsigned n_unverified = 0;
    unsigned n_hidden = 0; /* hosts with findings */

    for (unsigned i = 0; i < self->hosts->len; i++) {
        const MskHostRecord *status = g_ptr_array_index(self->hosts, i);

        n_unverified += is_verified(self, status) ? 0 : 1;
        n_hidden += i >= self->n_shown && findings_of(self, status)->len > 0 ? 1 : 0;
    }
    bool lacks_checks = self->n_engines > 0 && !self->basis.are_current;

    if (self->n_shown < self->hosts->len || n_unverified > 0 || lacks_checks) {
        g_string_append_c(out, '\n');
    }
    if (self->n_shown < self->hosts->len) {
        g_string_append_printf(out, "%u hosts in service are not listed; --all lists them.",
                               self->hosts->len - self->n_shown);
        if (n_hidden > 0) {
            g_string_append_printf(out, " %u of them have findings too.", n_hidden);
        }
        g_string_append_c(out, '\n');
    }
    add_sentence(out, msk_not_verified_text(n_unverified));
    add_sentence(out, g_strdup(lacks_checks ? MSK_NO_CHECKS_TEXT : NULL));
}

static char *
format_screen(const Picture *self)
{
    GString *out = g_string_new(NULL);

    add_summary(out, self);
    for (unsigned i = 0; i < self->overview.work->len; i++) {
        g_autofree char *title = msk_work_title(g_ptr_array_index(self->overview.work, i));

        g_string_append_printf(out, "The %s is under way; see 'masakari-status work'.\n", title);
    }
    if (self->n_shown > 0) {
        add_hosts(out, self);
    }
    if (self->general->len > 0) {
        g_string_append(out, "\nOther findings:\n");
        msk_open_findings_append(out, self->general);
    }
    add_footer(out, self);
    if (self->failure != NULL) {
        g_autofree char *line = msk_printable(self->failure);

        g_string_append_printf(out, "\nInstances could not be counted: %s\n", line);
    }
    return g_string_free(out, FALSE);
}

bool
msk_status_hosts(MskCommandCall *call, GError **error)
{
    MskStore *store = msk_command_store(call, error);
    g_auto(Picture)
        picture = {.show_all = msk_command_flag(call, "--all") || call->arguments[0] != NULL,
                   .is_chosen = msk_command_flag(call, "--segment") || call->arguments[0] != NULL};

    msk_log_set_level(MSK_LOG_CRITICAL); /* what fails is shown */
    if (store == NULL || !read_picture(&picture, call, store, error)) {
        return false;
    }
    g_autofree char *text =
        msk_command_flag(call, "--json") ? format_json(&picture) : format_screen(&picture);

    return msk_print(text, error);
}
