/* SPDX-License-Identifier: Apache-2.0 */

/* masakari-status what-if and instances: what the planner says about hosts that have not failed. */

#include <string.h>

#include "base/error.h"
#include "base/host_name.h"
#include "base/log.h"
#include "base/wrap.h"
#include "engine/core/host_backend.h"
#include "engine/plan/forecast.h"
#include "program/find.h"
#include "program/operator_context.h"
#include "checks/host_advice.h"
#include "status/report.h"
#include "status/status_commands.h"
#include "store/records/host_states.h"
#include "store/records/instance_records.h"

#define WIDTH 100

enum { NOT_ALL_COME_BACK = 1 };

typedef struct {
    MskOperatorContext *opened;
    MskSurvey *survey;
    GArray *verdicts; /* MskVerdict: those that are shown */
    unsigned n_fates[MSK_FATE_STAYS + 1];
    unsigned n_excluded; /* of those that stay */
    GPtrArray *down;     /* MskInstanceRecord, of all hosts */
    GHashTable *down_by_uuid;
    MskHostOverview hosts;
    unsigned n_down;     /* with those of missing hosts, which have no record yet */
    unsigned n_down_now; /* of the verdicts; these are not among n_fates */
    GPtrArray *notes;    /* char * */
    GHashTable *silent;  /* MskTarget: hosts without a heartbeat, on which instances should run */
    MskHistory *engines; /* only what it says of them */
} Forecast;

static void
clear_forecast(Forecast *self)
{
    msk_host_overview_clear(&self->hosts);
    msk_history_free(self->engines);
    g_clear_pointer(&self->silent, g_hash_table_unref);
    g_clear_pointer(&self->down_by_uuid, g_hash_table_unref);
    g_clear_pointer(&self->down, g_ptr_array_unref);
    g_clear_pointer(&self->notes, g_ptr_array_unref);
    g_clear_pointer(&self->verdicts, g_array_unref);
    g_clear_pointer(&self->survey, msk_survey_free);
    g_clear_pointer(&self->opened, msk_operator_context_free);
}
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(Forecast, clear_forecast)

/* ---- reading ----------------------------------------------------------------------------- */

static bool
load_hosts(Forecast *self, MskCommandCall *call, MskSurveyScope scope, GError **error)
{
    MskStore *store = msk_command_store(call, error);

    self->survey = msk_survey_new(scope);
    self->silent = g_hash_table_new(NULL, NULL);
    self->engines = msk_history_new();
    self->notes = g_ptr_array_new_with_free_func(g_free);
    msk_log_set_level(MSK_LOG_CRITICAL); /* what fails is shown */
    if (store != NULL) {
        self->opened = msk_operator_context_new(call->config, store, NULL, error);
    }
    if (self->opened == NULL || !msk_history_read_engines(self->engines, store, error) ||
        msk_survey_load_hosts(self->survey, &self->opened->context, error) != MSK_STORE_DONE ||
        msk_store_host_overview(store, &self->hosts, error) != MSK_STORE_DONE ||
        msk_store_down_and_crashed(store, &self->down, error) != MSK_STORE_DONE) {
        return false;
    }
    self->down_by_uuid = g_hash_table_new(g_str_hash, g_str_equal);
    for (unsigned i = 0; i < self->down->len; i++) {
        MskInstanceRecord *row = g_ptr_array_index(self->down, i);

        g_hash_table_insert(self->down_by_uuid, row->uuid, row);
    }
    return true;
}

/* Returns: (nullable) why an instance that should run is waiting for its host or its storage. */
static const MskInstanceRecord *
find_down(const Forecast *self, const MskVerdict *verdict)
{
    const MskInstanceRecord *row = g_hash_table_lookup(self->down_by_uuid, verdict->instance->uuid);

    return row != NULL && g_strcmp0(row->host_uuid, verdict->source->uuid) == 0 ? row : NULL;
}

/* Returns: (nullable) the record of the instance's host, unless that is at rest. */
static const MskHostRecord *
find_troubled(const Forecast *self, const MskVerdict *verdict)
{
    for (unsigned i = 0; i < self->hosts.troubled->len; i++) {
        const MskHostRecord *host = g_ptr_array_index(self->hosts.troubled, i);

        if (g_strcmp0(host->host->uuid, verdict->source->uuid) == 0) {
            return host;
        }
    }
    return NULL;
}

static bool
may_be_down(const Forecast *self, const MskVerdict *verdict)
{
    return verdict->instance->should_run && self->opened->context.host_backend->has_services &&
           msk_host_lacks_heartbeat(verdict->source, find_troubled(self, verdict));
}

typedef struct {
    const char *name; /* NULL unless the instance is down */
    const char *text;
} Outage;

static Outage
find_outage(const Forecast *self, const MskVerdict *verdict)
{
    const MskInstanceRecord *record = find_down(self, verdict);
    const MskHostRecord *host = verdict->instance->should_run ? find_troubled(self, verdict) : NULL;
    Outage outage = {0};

    if (record != NULL) {
        outage = (Outage){msk_down_shown_name(record), msk_down_describe(record)};
    } else if (host != NULL && host->evidence.absence != MSK_ABSENCE_NONE) {
        outage = (Outage){"host_missing", "its host is missing; see 'masakari-status hosts'"};
    } else if (host != NULL && msk_host_stalls(host, verdict->instance->uuid)) {
        outage =
            (Outage){"no_storage", "its host cannot reach its disks; see 'masakari-status hosts'"};
    }
    return outage;
}

static void
add_note(Forecast *self, const char *text)
{
    g_ptr_array_add(self->notes, g_strdup(text));
}

/* What the verdicts cannot say. */
static void
add_notes(Forecast *self)
{
    MskHostSettings settings =
        msk_engine_settings_host(&self->opened->settings, NULL, g_get_real_time());

    for (unsigned i = 0; i < self->survey->gaps->len; i++) {
        g_ptr_array_add(self->notes, g_strconcat("The forecast does not know ",
                                                 self->survey->gaps->pdata[i], NULL));
    }
    if (self->hosts.pauses->len > 0) {
        g_ptr_array_add(self->notes, g_strdup("A pause holds the recovery of hosts until it ends; "
                                              "see 'masakari-status pauses'."));
    }
    if (settings.dry_run || settings.disarmed != NULL) {
        g_ptr_array_add(self->notes,
                        g_strdup_printf("No host is recovered now, because of [host_failure] %s.",
                                        settings.dry_run ? "dry_run" : settings.disarmed));
    }
    if (self->survey->cloud.has_scheduler) {
        add_note(self, "Nova's scheduler chooses the hosts. The forecast does not see its cells, "
                       "its custom filters, or what images and ports ask for.");
        add_note(self,
                 "The forecast assumes that each host can be fenced. 'masakari-status doctor' "
                 "checks that, for Pacemaker with '--only cluster'.");
    } else if (*settings.shared_paths == '\0') {
        add_note(self, "The forecast assumes that all hosts see all disks. To have that checked, "
                       "set [host_failure] shared_storage_paths.");
    }
}

static bool
is_excluded(const MskVerdict *verdict)
{
    return msk_reason_type(verdict->reason)->cause == MSK_CAUSE_EXCLUSION;
}

/* @is_of_present: an instance that is down is then not counted as protected, or as anything else.
 */
static void
count_fates(Forecast *self, bool is_of_present)
{
    self->n_down = g_hash_table_size(self->down_by_uuid);
    for (unsigned i = 0; i < self->verdicts->len; i++) {
        const MskVerdict *verdict = &g_array_index(self->verdicts, MskVerdict, i);

        if (is_of_present && find_outage(self, verdict).name != NULL) {
            self->n_down_now++;
            self->n_down += !g_hash_table_contains(self->down_by_uuid, verdict->instance->uuid);
        } else {
            bool is_in_doubt = is_of_present && may_be_down(self, verdict);

            if (is_in_doubt) {
                g_hash_table_add(self->silent, (void *) (uintptr_t) verdict->source); /* a key */
            }
            self->n_fates[is_in_doubt && verdict->fate == MSK_FATE_RECOVERED ? MSK_FATE_UNCERTAIN
                                                                             : verdict->fate]++;
            self->n_excluded += is_excluded(verdict) ? 1 : 0;
        }
    }
}

static bool
loses_disk(const MskVerdict *verdict)
{
    return verdict->fate != MSK_FATE_STAYS && verdict->instance->disk_loss != MSK_DISK_KEPT;
}

/* The API takes no notification of a host that is in no segment, or is not to be recovered. */
static bool
is_restarted(const MskVerdict *verdict)
{
    MskReason obstacle = verdict->source->obstacle;

    return verdict->instance->is_restarted &&
           (obstacle == MSK_REASON_NONE || obstacle == MSK_REASON_NO_FENCE_DEVICE);
}

static bool
is_restarted_after_crash(const MskVerdict *verdict)
{
    return is_restarted(verdict) && !verdict->instance->is_transient;
}

static bool
is_restarted_after_hang(const MskVerdict *verdict)
{
    return is_restarted(verdict) && verdict->instance->restart_obstacle == MSK_REASON_NONE;
}

static const char *
restart_answer(const MskVerdict *verdict)
{
    if (!is_restarted_after_crash(verdict) ||
        verdict->instance->restart_obstacle == MSK_REASON_NEVER_RAN) {
        return "no";
    }
    return is_restarted_after_hang(verdict) ? "yes" : "uncertain";
}

static const char *
wanted_state(const Forecast *self, const MskVerdict *verdict)
{
    if (verdict->instance->should_run || find_down(self, verdict) != NULL) {
        return "running";
    }
    return verdict->instance->error == MSK_IN_ERROR ? "error" : "stopped";
}

static const char *
name_of(const MskInstance *instance)
{
    return instance->name != NULL && *instance->name != '\0' ? instance->name : instance->uuid;
}

/* ---- for scripts ------------------------------------------------------------------------- */

static json_t *
describe_verdict(const Forecast *self, const MskVerdict *verdict)
{
    Outage down = find_outage(self, verdict);
    const MskInstance *instance = verdict->instance;
    bool has_reason = verdict->reason != MSK_REASON_NONE;
    g_autofree char *text = has_reason ? msk_verdict_text(verdict) : NULL;

    return json_pack(
        "{s:o, s:o, s:o, s:o, s:s, s:b, s:I, s:b, s:b, s:s, s:o, s:s?, s:o, s:b, s:s?, s:o, s:b}",
        "uuid", msk_json_text(instance->uuid), "name", msk_json_text(instance->name), "host",
        msk_json_text(verdict->source->name), "segment",
        msk_json_text(verdict->source->segment_name), "wanted", wanted_state(self, verdict),
        "marked", instance->is_marked, "priority", (json_int_t) instance->priority,
        "restarted_after_crash", is_restarted_after_crash(verdict), "restarted_after_hang",
        is_restarted_after_hang(verdict), "outcome", msk_fate_name(verdict->fate), "target",
        msk_json_text(verdict->target != NULL ? verdict->target->name : NULL), "reason",
        has_reason ? msk_reason_type(verdict->reason)->name : NULL, "text", msk_json_text(text),
        "local_disk", instance->disk_loss != MSK_DISK_KEPT, "down", down.name, "down_text",
        msk_json_text(down.text), "no_heartbeat", may_be_down(self, verdict));
}

static json_t *
describe_forecast(const Forecast *self)
{
    json_t *instances = json_array();
    json_t *notes = json_array();

    for (unsigned i = 0; i < self->verdicts->len; i++) {
        msk_json_push(instances,
                      describe_verdict(self, &g_array_index(self->verdicts, MskVerdict, i)));
    }
    for (unsigned i = 0; i < self->notes->len; i++) {
        msk_json_push(notes, msk_json_text(self->notes->pdata[i]));
    }
    return json_pack("{s:o, s:o}", "instances", instances, "notes", notes);
}

/* ---- as text ----------------------------------------------------------------------------- */

/* A table without rows below its heading is left out. */
static void
add_table(GString *out, const MskTable *table)
{
    g_string_append_c(out, '\n');
    if (!msk_table_append(table, "", out)) {
        g_string_truncate(out, out->len - 1);
    }
}

static void
add_paragraphs(GString *out, const GPtrArray *notes)
{
    for (unsigned i = 0; i < notes->len; i++) {
        g_autofree char *line = msk_printable(g_ptr_array_index(notes, i));

        g_string_append_c(out, '\n');
        msk_append_wrapped(out, "", WIDTH, line);
    }
}

static void
add_counts(GString *out, const Forecast *self, const char *recovered, const char *stay)
{
    const unsigned *n = self->n_fates;
    unsigned n_all =
        n[MSK_FATE_RECOVERED] + n[MSK_FATE_UNCERTAIN] + n[MSK_FATE_STAYS] + self->n_down_now;

    g_string_append_printf(out, "%u of %u instance%s %s", n[MSK_FATE_RECOVERED], n_all,
                           n_all == 1 ? "" : "s", recovered);
    if (n[MSK_FATE_UNCERTAIN] > 0) {
        g_string_append_printf(out, ", %u uncertain", n[MSK_FATE_UNCERTAIN]);
    }
    if (n[MSK_FATE_STAYS] > self->n_excluded) {
        g_string_append_printf(out, ", %u %s", n[MSK_FATE_STAYS] - self->n_excluded, stay);
    }
    if (self->n_excluded > 0) {
        g_string_append_printf(out, ", %u excluded", self->n_excluded);
    }
    g_string_append(out, ".\n");
}

static char *
format_why(const Forecast *self, const MskVerdict *verdict)
{
    Outage down = find_outage(self, verdict);
    g_autofree char *reason = msk_verdict_text(verdict);
    GString *text = g_string_new(reason);

    if (is_restarted(verdict) && verdict->instance->restart_obstacle == MSK_REASON_VTPM_SECRET) {
        g_string_append_printf(text, "%sit is not stopped if it hangs: %s",
                               text->len > 0 ? "; " : "",
                               msk_reason_type(MSK_REASON_VTPM_SECRET)->text);
    }
    if (is_restarted(verdict) && verdict->instance->is_transient) {
        g_string_append_printf(
            text, "%sits domain is transient and vanishes if it crashes; use 'virsh define'",
            text->len > 0 ? "; " : "");
    }
    if (loses_disk(verdict)) {
        g_string_append_printf(text, "%sits local disk is lost unless the hosts share it",
                               text->len > 0 ? "; " : "");
    }
    if (down.name != NULL) {
        g_string_append_printf(text, "%sDOWN NOW: %s", text->len > 0 ? "; " : "", down.text);
    } else if (may_be_down(self, verdict)) {
        g_string_append_printf(text, "%sMAY BE DOWN: its host has no heartbeat in Nova",
                               text->len > 0 ? "; " : "");
    }
    return g_string_free(text, FALSE);
}

static const char *const answers[] = {
    [MSK_FATE_RECOVERED] = "yes", [MSK_FATE_UNCERTAIN] = "uncertain", [MSK_FATE_STAYS] = "no"};

/* ---- what-if ----------------------------------------------------------------------------- */

/* Returns: (transfer container) (nullable) (element-type MskTarget) */
static GPtrArray *
fail_hosts(MskSurvey *survey, const char *const *names, GError **error)
{
    g_autoptr(GPtrArray) known = g_ptr_array_new();
    g_autoptr(GPtrArray) hosts = g_ptr_array_new();

    for (unsigned i = 0; i < survey->cloud.hosts->len; i++) {
        g_ptr_array_add(known, ((MskTarget *) g_ptr_array_index(survey->cloud.hosts, i))->name);
    }
    for (; *names != NULL; names++) {
        const char *name = g_hash_table_contains(survey->by_name, *names)
                               ? *names
                               : msk_host_name_find(known, *names);

        if (name == NULL) {
            g_autofree char *shown = msk_printable(*names);

            g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                        "what-if: no segment has a host '%s', so none of its instances would be "
                        "recovered; masakari-status hosts --all lists the hosts",
                        shown);
            return NULL;
        }
        MskTarget *host = msk_survey_host(survey, name);

        host->is_failed = true;
        if (!g_ptr_array_find(hosts, host, NULL)) {
            g_ptr_array_add(hosts, host);
        }
    }
    return g_steal_pointer(&hosts);
}

/* Hosts that have really failed compete for the room, but are not shown. */
static void
plan_failure(Forecast *self, GPtrArray *hosts)
{
    g_autoptr(GArray) all = msk_survey_plan(self->survey);
    g_autoptr(GHashTable) shown = g_hash_table_new(NULL, NULL);

    for (unsigned i = 0; i < hosts->len; i++) {
        g_hash_table_add(shown, g_ptr_array_index(hosts, i));
    }
    self->verdicts = g_array_new(FALSE, FALSE, sizeof(MskVerdict));
    for (unsigned i = 0; i < all->len; i++) {
        const MskVerdict *verdict = &g_array_index(all, MskVerdict, i);

        if (g_hash_table_contains(shown, verdict->source)) {
            g_array_append_vals(self->verdicts, verdict, 1);
        }
    }
    if (self->verdicts->len < all->len) {
        add_note(self, "Instances of hosts that have failed already compete for the room.");
    }
}

static void
add_failure(GString *out, const Forecast *self, const GPtrArray *hosts)
{
    g_autofree char *first = msk_printable(((const MskTarget *) hosts->pdata[0])->name);
    g_auto(MskTable) table = {.n_columns = 6};

    if (hosts->len == 1) {
        g_string_append_printf(out, "If %s fails: ", first);
    } else {
        g_string_append_printf(out, "If these %u hosts fail: ", hosts->len);
    }
    add_counts(out, self, "would come back", "would stay down");
    msk_table_add_row(&table,
                      (const char *[]){"INSTANCE", "HOST", "WANTED", "COMES BACK", "ON", "WHY"});
    for (unsigned i = 0; i < self->verdicts->len; i++) {
        const MskVerdict *verdict = &g_array_index(self->verdicts, MskVerdict, i);
        g_autofree char *name = msk_quoted(name_of(verdict->instance));
        g_autofree char *why = format_why(self, verdict);

        msk_table_add_row(
            &table, (const char *[]){name, verdict->source->name, wanted_state(self, verdict),
                                     answers[verdict->fate],
                                     verdict->target != NULL ? verdict->target->name : "-", why});
    }
    add_table(out, &table);
    add_paragraphs(out, self->notes);
}

bool
msk_status_what_if(MskCommandCall *call, GError **error)
{
    g_auto(Forecast) self = {0};
    g_autoptr(GString) out = g_string_new(NULL);
    g_autoptr(GPtrArray) hosts = NULL;

    if (!load_hosts(&self, call, MSK_SURVEY_FAILED, error) ||
        (hosts = fail_hosts(self.survey, (const char *const *) call->arguments, error)) == NULL ||
        !msk_survey_read(self.survey, &self.opened->context, error)) {
        return false;
    }
    plan_failure(&self, hosts);
    count_fates(&self, false);
    add_notes(&self);
    if (msk_command_flag(call, "--json")) {
        msk_json_append(out, describe_forecast(&self));
    } else {
        add_failure(out, &self, hosts);
    }
    if (self.n_fates[MSK_FATE_RECOVERED] + self.n_excluded < self.verdicts->len) {
        call->exit_status = NOT_ALL_COME_BACK;
    }
    return msk_print(out->str, error);
}

/* ---- instances --------------------------------------------------------------------------- */

static int
compare_names(const void *a, const void *b)
{
    const MskVerdict *left = a;
    const MskVerdict *right = b;

    return left->source != right->source
               ? strverscmp(left->source->name, right->source->name)
               : strverscmp(name_of(left->instance), name_of(right->instance));
}

static bool
choose_shown(Forecast *self, MskCommandCall *call, GError **error)
{
    const char *host_name = msk_command_option(call, "--host", NULL);
    const char *segment_name = msk_command_option(call, "--segment", NULL);
    bool only_unprotected = msk_command_flag(call, "--unprotected");
    g_autoptr(MskHost) host = NULL;
    g_autoptr(MskSegment) segment = NULL;
    unsigned n = 0;

    if ((host_name != NULL && (host = msk_command_find_host(call, host_name, error)) == NULL) ||
        (segment_name != NULL &&
         (segment = msk_command_find_segment(call, segment_name, error)) == NULL)) {
        return false;
    }
    for (unsigned i = 0; i < self->verdicts->len; i++) {
        MskVerdict verdict = g_array_index(self->verdicts, MskVerdict, i);

        if ((host != NULL && g_strcmp0(verdict.source->uuid, host->uuid) != 0) ||
            (segment != NULL && g_strcmp0(verdict.source->segment_uuid, segment->uuid) != 0)) {
            continue;
        }
        if (!only_unprotected || verdict.fate != MSK_FATE_RECOVERED ||
            find_outage(self, &verdict).name != NULL || may_be_down(self, &verdict)) {
            g_array_index(self->verdicts, MskVerdict, n++) = verdict;
        }
    }
    g_array_set_size(self->verdicts, n);
    g_array_sort(self->verdicts, compare_names);
    return true;
}

static json_t *
describe_instances(const Forecast *self, const GPtrArray *segments)
{
    json_t *root = describe_forecast(self);
    json_t *list = json_array();

    for (unsigned i = 0; i < segments->len; i++) {
        const MskSegmentForecast *segment = g_ptr_array_index(segments, i);

        msk_json_push(list,
                      json_pack("{s:o, s:i, s:i}", "name", msk_json_text(segment->name), "hosts",
                                segment->hosts->len, "tolerated_failures", segment->n_tolerated));
    }
    (void) json_object_set_new(root, "segments", list); /* needs only memory */
    (void) json_object_set_new(root, "instances_down", json_integer(self->n_down));
    (void) json_object_set_new(root, "engines", json_integer(self->engines->n_engines));
    return root;
}

static void
add_instances(GString *out, const Forecast *self, const GPtrArray *segments)
{
    g_autofree char *down = msk_down_now_text(
        (MskDownNow){.n_instances = self->n_down, .n_silent = g_hash_table_size(self->silent)});
    g_autofree char *engines = msk_report_engines(self->engines);
    g_auto(MskTable) table = {.n_columns = 6};

    g_string_append_printf(out, "%s ", down);
    add_counts(out, self,
               engines != NULL ? "protected once an engine runs"
                               : "protected against a host failure",
               "unprotected");
    if (engines != NULL) {
        msk_append_wrapped(out, "", WIDTH, engines);
    }
    for (unsigned i = 0; i < segments->len; i++) {
        const MskSegmentForecast *segment = g_ptr_array_index(segments, i);
        g_autofree char *name = msk_quoted(segment->name);

        g_string_append_printf(
            out, "Segment %s tolerates the failure of %u of its %u hosts%s.\n", name,
            segment->n_tolerated, segment->hosts->len,
            segment->awaits_room ? ", as instances of a failed host still need one" : "");
    }
    msk_table_add_row(
        &table, (const char *[]){"INSTANCE", "HOST", "WANTED", "RESTARTED", "EVACUATED", "WHY"});
    for (unsigned i = 0; i < self->verdicts->len; i++) {
        const MskVerdict *verdict = &g_array_index(self->verdicts, MskVerdict, i);
        g_autofree char *name = msk_quoted(name_of(verdict->instance));
        g_autofree char *why = format_why(self, verdict);

        msk_table_add_row(&table,
                          (const char *[]){name, verdict->source->name, wanted_state(self, verdict),
                                           restart_answer(verdict), answers[verdict->fate], why});
    }
    add_table(out, &table);
    add_paragraphs(out, self->notes);
}

bool
msk_status_instances(MskCommandCall *call, GError **error)
{
    g_auto(Forecast) self = {0};
    g_autoptr(GString) out = g_string_new(NULL);

    if (!load_hosts(&self, call, MSK_SURVEY_ALL, error) ||
        !msk_survey_read(self.survey, &self.opened->context, error)) {
        return false;
    }
    self.verdicts = msk_forecast_each_host(&self.survey->cloud);

    g_autoptr(GPtrArray) segments = msk_forecast_segments(&self.survey->cloud, self.verdicts);

    count_fates(&self, true);
    add_notes(&self);
    if (!choose_shown(&self, call, error)) {
        return false;
    }
    if (msk_command_flag(call, "--json")) {
        msk_json_append(out, describe_instances(&self, segments));
    } else {
        add_instances(out, &self, segments);
    }
    return msk_print(out->str, error);
}
