/* SPDX-License-Identifier: Apache-2.0 */

/* masakari-status what-if and instances: what the planner says about hosts that have not failed. */

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/host_name.h"
#include "base/log.h"
#include "base/wrap.h"
#include "engine/plan/forecast.h"
#include "program/operator_context.h"
#include "status/status_commands.h"
#include "status/timeline.h"
#include "store/records/host_states.h"
#include "store/records/instance_records.h"

#define WIDTH          100
#define MAX_CELL_WIDTH 40 /* a longer name pushes only its own row to the right */
#define MAX_COLUMNS    6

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
    unsigned n_down;  /* with those of missing hosts, which have no record yet */
    GPtrArray *notes; /* char * */
} Forecast;

static void
clear_forecast(Forecast *self)
{
    msk_host_overview_clear(&self->hosts);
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
    self->notes = g_ptr_array_new_with_free_func(g_free);
    msk_log_set_level(MSK_LOG_CRITICAL); /* what fails is shown */
    if (store != NULL) {
        self->opened = msk_operator_context_new(call->config, store, NULL, error);
    }
    if (self->opened == NULL ||
        msk_survey_load_hosts(self->survey, &self->opened->context, error) != MSK_STORE_DONE ||
        msk_store_host_overview(store, &self->hosts, error) != MSK_STORE_DONE ||
        msk_store_down_list(store, NULL, &self->down, error) != MSK_STORE_DONE) {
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

static bool
is_on_missing_host(const Forecast *self, const MskVerdict *verdict)
{
    for (unsigned i = 0; verdict->instance->should_run && i < self->hosts.troubled->len; i++) {
        const MskHostRecord *host = g_ptr_array_index(self->hosts.troubled, i);

        if (g_strcmp0(host->host->uuid, verdict->source->uuid) == 0) {
            return host->evidence.absence != MSK_ABSENCE_NONE;
        }
    }
    return false;
}

typedef struct {
    const char *name; /* NULL unless the instance is down */
    const char *text;
} Outage;

static Outage
find_outage(const Forecast *self, const MskVerdict *verdict)
{
    const MskInstanceRecord *record = find_down(self, verdict);
    Outage outage = {0};

    if (record != NULL) {
        outage = (Outage){msk_down_state_name(record->state), msk_down_describe(record)};
    } else if (is_on_missing_host(self, verdict)) {
        outage = (Outage){"host_missing", "its host is missing; see 'masakari-status hosts'"};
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

static void
count_fates(Forecast *self)
{
    self->n_down = self->down->len;
    for (unsigned i = 0; i < self->verdicts->len; i++) {
        const MskVerdict *verdict = &g_array_index(self->verdicts, MskVerdict, i);

        self->n_fates[verdict->fate]++;
        self->n_down +=
            find_down(self, verdict) == NULL && is_on_missing_host(self, verdict) ? 1 : 0;
        self->n_excluded += is_excluded(verdict) ? 1 : 0;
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
is_restarted_after_hang(const MskVerdict *verdict)
{
    return is_restarted(verdict) && verdict->instance->restart_obstacle == MSK_REASON_NONE;
}

static const char *
restart_answer(const MskVerdict *verdict)
{
    if (!is_restarted(verdict) || verdict->instance->restart_obstacle == MSK_REASON_NEVER_RAN) {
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

/* @text: (nullable) any bytes */
static json_t *
describe_text(const char *text)
{
    g_autofree char *valid = text != NULL ? g_utf8_make_valid(text, -1) : NULL;

    return valid != NULL ? json_string(valid) : json_null();
}

static json_t *
describe_verdict(const Forecast *self, const MskVerdict *verdict)
{
    Outage down = find_outage(self, verdict);
    const MskInstance *instance = verdict->instance;
    bool has_reason = verdict->reason != MSK_REASON_NONE;
    g_autofree char *text = has_reason ? msk_verdict_text(verdict) : NULL;

    return json_pack(
        "{s:o, s:o, s:o, s:o, s:s, s:b, s:I, s:b, s:b, s:s, s:o, s:s?, s:o, s:b, s:s?, s:o}",
        "uuid", describe_text(instance->uuid), "name", describe_text(instance->name), "host",
        describe_text(verdict->source->name), "segment",
        describe_text(verdict->source->segment_name), "wanted", wanted_state(self, verdict),
        "marked", instance->is_marked, "priority", (json_int_t) instance->priority,
        "restarted_after_crash", is_restarted(verdict), "restarted_after_hang",
        is_restarted_after_hang(verdict), "outcome", msk_fate_name(verdict->fate), "target",
        describe_text(verdict->target != NULL ? verdict->target->name : NULL), "reason",
        has_reason ? msk_reason_type(verdict->reason)->name : NULL, "text", describe_text(text),
        "local_disk", instance->disk_loss != MSK_DISK_KEPT, "down", down.name, "down_text",
        describe_text(down.text));
}

static json_t *
describe_forecast(const Forecast *self)
{
    json_t *instances = json_array();
    json_t *notes = json_array();

    for (unsigned i = 0; i < self->verdicts->len; i++) {
        (void) json_array_append_new(/* needs only memory */
                                     instances,
                                     describe_verdict(
                                         self, &g_array_index(self->verdicts, MskVerdict, i)));
    }
    for (unsigned i = 0; i < self->notes->len; i++) {
        (void) json_array_append_new(notes, describe_text(self->notes->pdata[i])); /* as above */
    }
    return json_pack("{s:o, s:o}", "instances", instances, "notes", notes);
}

/* @root: (transfer full) */
static void
add_json(GString *out, json_t *root)
{
    g_autofree char *text = json_dumps(root, JSON_INDENT(2));

    g_string_append_printf(out, "%s\n", text);
    json_decref(root);
}

/* ---- for people -------------------------------------------------------------------------- */

typedef struct {
    unsigned n_columns;
    GPtrArray *cells; /* char *: row after row */
    long widths[MAX_COLUMNS];
} Table;

static void
add_row(Table *self, const char *const *cells)
{
    for (unsigned i = 0; i < self->n_columns; i++) {
        char *cell = msk_printable(cells[i]);

        self->widths[i] = MAX(self->widths[i], MIN(g_utf8_strlen(cell, -1), MAX_CELL_WIDTH));
        g_ptr_array_add(self->cells, cell);
    }
}

/* A table without rows below its heading is left out. */
static void
add_table(GString *out, const Table *self)
{
    for (unsigned i = 0; self->cells->len > self->n_columns && i < self->cells->len; i++) {
        const char *cell = g_ptr_array_index(self->cells, i);
        unsigned column = i % self->n_columns;

        g_string_append_printf(out, "%s%s%*s", i == 0 ? "\n" : "", cell,
                               (int) MAX(self->widths[column] - g_utf8_strlen(cell, -1), 0) + 2,
                               "");
        if (column == self->n_columns - 1) {
            while (out->str[out->len - 1] == ' ') {
                g_string_truncate(out, out->len - 1);
            }
            g_string_append_c(out, '\n');
        }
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
    unsigned n_all = n[MSK_FATE_RECOVERED] + n[MSK_FATE_UNCERTAIN] + n[MSK_FATE_STAYS];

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
    if (loses_disk(verdict)) {
        g_string_append_printf(text, "%sits local disk is lost unless the hosts share it",
                               text->len > 0 ? "; " : "");
    }
    if (down.name != NULL) {
        g_string_append_printf(text, "%sDOWN NOW: %s", text->len > 0 ? "; " : "", down.text);
    }
    return g_string_free(text, FALSE);
}

static const char *const answers[] = {
    [MSK_FATE_RECOVERED] = "yes", [MSK_FATE_UNCERTAIN] = "uncertain", [MSK_FATE_STAYS] = "no"};

static bool
print(const GString *out, GError **error)
{
    if (fputs(out->str, stdout) == EOF || fflush(stdout) != 0) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE, "cannot write to standard output");
        return false;
    }
    return true;
}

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
    g_autoptr(GPtrArray) cells = g_ptr_array_new_with_free_func(g_free);
    g_autofree char *first = msk_printable(((const MskTarget *) hosts->pdata[0])->name);
    Table table = {.n_columns = 6, .cells = cells};

    if (hosts->len == 1) {
        g_string_append_printf(out, "If %s fails: ", first);
    } else {
        g_string_append_printf(out, "If these %u hosts fail: ", hosts->len);
    }
    add_counts(out, self, "would come back", "would stay down");
    add_row(&table, (const char *[]){"INSTANCE", "HOST", "WANTED", "COMES BACK", "ON", "WHY"});
    for (unsigned i = 0; i < self->verdicts->len; i++) {
        const MskVerdict *verdict = &g_array_index(self->verdicts, MskVerdict, i);
        g_autofree char *why = format_why(self, verdict);

        add_row(&table,
                (const char *[]){name_of(verdict->instance), verdict->source->name,
                                 wanted_state(self, verdict), answers[verdict->fate],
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
    count_fates(&self);
    add_notes(&self);
    if (msk_command_flag(call, "--json")) {
        add_json(out, describe_forecast(&self));
    } else {
        add_failure(out, &self, hosts);
    }
    if (self.n_fates[MSK_FATE_RECOVERED] + self.n_excluded < self.verdicts->len) {
        call->exit_status = NOT_ALL_COME_BACK;
    }
    return print(out, error);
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

static void
choose_shown(Forecast *self, bool only_unprotected)
{
    unsigned n = 0;

    for (unsigned i = 0; i < self->verdicts->len; i++) {
        MskVerdict verdict = g_array_index(self->verdicts, MskVerdict, i);

        if (!only_unprotected || verdict.fate != MSK_FATE_RECOVERED ||
            find_outage(self, &verdict).name != NULL) {
            g_array_index(self->verdicts, MskVerdict, n++) = verdict;
        }
    }
    g_array_set_size(self->verdicts, n);
    g_array_sort(self->verdicts, compare_names);
}

static json_t *
describe_instances(const Forecast *self, const GPtrArray *segments)
{
    json_t *root = describe_forecast(self);
    json_t *list = json_array();

    for (unsigned i = 0; i < segments->len; i++) {
        const MskSegmentForecast *segment = g_ptr_array_index(segments, i);

        (void) json_array_append_new(/* needs only memory */
                                     list, json_pack("{s:o, s:i, s:i}", "name",
                                                     describe_text(segment->name), "hosts",
                                                     segment->hosts->len, "tolerated_failures",
                                                     segment->n_tolerated));
    }
    (void) json_object_set_new(root, "segments", list); /* as above */
    return root;
}

static void
add_instances(GString *out, const Forecast *self, const GPtrArray *segments)
{
    g_autoptr(GPtrArray) cells = g_ptr_array_new_with_free_func(g_free);
    Table table = {.n_columns = 6, .cells = cells};

    add_counts(out, self, "protected against a host failure", "unprotected");
    if (self->n_down > 0) {
        g_string_append_printf(out, "Down now, and waiting for their host or storage: %u.\n",
                               self->n_down);
    }
    for (unsigned i = 0; i < segments->len; i++) {
        const MskSegmentForecast *segment = g_ptr_array_index(segments, i);
        g_autofree char *name = msk_printable(segment->name);

        g_string_append_printf(out, "Segment %s tolerates the failure of %u of its %u hosts.\n",
                               name, segment->n_tolerated, segment->hosts->len);
    }
    add_row(&table,
            (const char *[]){"INSTANCE", "HOST", "WANTED", "RESTARTED", "EVACUATED", "WHY"});
    for (unsigned i = 0; i < self->verdicts->len; i++) {
        const MskVerdict *verdict = &g_array_index(self->verdicts, MskVerdict, i);
        const MskInstance *instance = verdict->instance;
        g_autofree char *why = format_why(self, verdict);

        add_row(&table, (const char *[]){name_of(instance), verdict->source->name,
                                         wanted_state(self, verdict), restart_answer(verdict),
                                         answers[verdict->fate], why});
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

    count_fates(&self);
    add_notes(&self);
    choose_shown(&self, msk_command_flag(call, "--unprotected"));
    if (msk_command_flag(call, "--json")) {
        add_json(out, describe_instances(&self, segments));
    } else {
        add_instances(out, &self, segments);
    }
    return print(out, error);
}
