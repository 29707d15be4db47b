/* SPDX-License-Identifier: Apache-2.0 */

/* masakari-status findings: what the engines have stored. */

#include "checks/results.h"
#include "engine/plan/lapses.h"
#include "program/find.h"
#include "status/finding_output.h"
#include "status/output.h"
#include "status/status_commands.h"
#include "store/records/claims.h"

#define NO_CHECKS_TEXT                                                                             \
    "No engine keeps the findings current; see [checks] interval, and run masakari-status doctor."

/* ---- shared with doctor and monitors ----------------------------------------------------- */

void
msk_finding_add_json(json_t *object, const MskFinding *finding)
{
    json_t *acknowledged =
        finding->acknowledged_by == NULL
            ? json_null()
            : json_pack("{s:o, s:o, s:o}", "user", msk_json_text(finding->acknowledged_by),
                        "reason", msk_json_text(finding->acknowledged_reason), "until",
                        msk_json_time(finding->acknowledged_until.wall_us));

    (void) json_object_update_new(/* fails for lack of memory only */
                                  object,
                                  json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:o}", "name",
                                            msk_json_text(finding->name), "host",
                                            msk_json_text(finding->host), "segment",
                                            msk_json_text(finding->segment), "object",
                                            msk_json_text(finding->object), "lapse",
                                            msk_json_text(finding->lapse != MSK_LAPSE_NONE
                                                              ? msk_lapse_name(finding->lapse)
                                                              : NULL),
                                            "since", msk_json_time(finding->since.wall_us),
                                            "acknowledged", acknowledged));
}

static char *
terms_text(const char *user, MskWallTime until, const char *reason)
{
    g_autofree char *end = msk_moment_text(until.wall_us, MSK_SHORT_MOMENT);
    g_autofree char *text = g_strdup_printf("by %s until %s: %s", user, end, reason);

    return msk_printable(text);
}

char *
msk_acknowledged_text(const MskFinding *finding)
{
    return finding->acknowledged_by != NULL
               ? terms_text(finding->acknowledged_by, finding->acknowledged_until,
                            finding->acknowledged_reason)
               : NULL;
}

bool
msk_place_filter_read(MskCommandCall *call, MskPlaceFilter *ret, GError **error)
{
    const char *host_name = msk_command_option(call, "--host", NULL);
    const char *segment_name = msk_command_option(call, "--segment", NULL);
    g_autoptr(MskSegment) segment = NULL;

    if (msk_command_store(call, error) == NULL ||
        (host_name != NULL &&
         (ret->host = msk_find_machine(call->store, call->config, host_name, error)) == NULL) ||
        (segment_name != NULL &&
         (segment = msk_command_find_segment(call, segment_name, error)) == NULL)) {
        return false;
    }
    g_autoptr(MskHost) host =
        ret->host != NULL ? msk_command_find_host(call, ret->host, NULL) : NULL;

    ret->host_segment = host != NULL ? g_strdup(host->segment->name) : NULL;
    ret->segment = segment != NULL ? g_strdup(segment->name) : NULL;
    return true;
}

void
msk_place_filter_clear(MskPlaceFilter *self)
{
    g_clear_pointer(&self->host, g_free);
    g_clear_pointer(&self->host_segment, g_free);
    g_clear_pointer(&self->segment, g_free);
}

/* ---- the command ------------------------------------------------------------------------- */

typedef struct {
    GPtrArray *findings;
    GPtrArray *acknowledgements;
    unsigned n_engines;
    bool is_current;
} Stored;

static void
stored_clear(Stored *self)
{
    g_clear_pointer(&self->findings, g_ptr_array_unref);
    g_clear_pointer(&self->acknowledgements, g_ptr_array_unref);
}
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(Stored, stored_clear)

static bool
passes(const MskPlaceFilter *filter, const MskFinding *finding)
{
    return (filter->host == NULL ||
            msk_finding_concerns(finding, filter->host, filter->host_segment)) &&
           (filter->segment == NULL || g_strcmp0(finding->segment, filter->segment) == 0 ||
            (finding->host == NULL && finding->segment == NULL));
}

static bool
read_stored(MskStore *store, const MskPlaceFilter *filter, Stored *ret, GError **error)
{
    g_autoptr(GPtrArray) checkers = NULL;
    g_autoptr(GPtrArray) engines = NULL;

    if (msk_store_findings(store, &ret->findings, error) != MSK_STORE_DONE ||
        msk_store_acknowledgements(store, &ret->acknowledgements, error) != MSK_STORE_DONE ||
        msk_store_checkers(store, &checkers, error) != MSK_STORE_DONE ||
        msk_store_engine_list(store, &engines, error) != MSK_STORE_DONE) {
        return msk_command_failed(error);
    }
    ret->is_current = msk_checkers_leader(checkers) != NULL;
    for (unsigned i = 0; i < engines->len; i++) {
        ret->n_engines += ((const MskEngineRecord *) engines->pdata[i])->lease_left_ms > 0 ? 1 : 0;
    }
    for (unsigned i = ret->findings->len; i > 0; i--) {
        if (!passes(filter, g_ptr_array_index(ret->findings, i - 1))) {
            (void) g_ptr_array_remove_index(ret->findings, i - 1);
        }
    }
    /* No engine could store this one. */
    if (ret->n_engines == 0) {
        g_autoptr(GPtrArray) results = msk_results_new();

        msk_found_no_engine(results);
        msk_finding_acknowledge(results->pdata[0], ret->acknowledgements);
        g_ptr_array_insert(ret->findings, 0, msk_finding_copy(results->pdata[0]));
    }
    return true;
}

static void
append_json(GString *out, const Stored *stored)
{
    json_t *findings = json_array();
    json_t *acknowledgements = json_array();

    for (unsigned i = 0; i < stored->findings->len; i++) {
        const MskFinding *one = g_ptr_array_index(stored->findings, i);
        json_t *object =
            json_pack("{s:s, s:o, s:o}", "level", msk_finding_level_name(one->level), "text",
                      msk_json_text(one->text), "remedy", msk_json_text(one->remedy));

        msk_finding_add_json(object, one);
        msk_json_push(findings, object);
    }
    for (unsigned i = 0; i < stored->acknowledgements->len; i++) {
        const MskAcknowledgement *one = g_ptr_array_index(stored->acknowledgements, i);

        msk_json_push(acknowledgements,
                      json_pack("{s:o, s:o, s:o, s:o, s:o}", "name", msk_json_text(one->name),
                                "host", msk_json_text(one->host), "user", msk_json_text(one->user),
                                "reason", msk_json_text(one->reason), "until",
                                msk_json_time(one->until.wall_us)));
    }
    msk_json_append(out, json_pack("{s:i, s:b, s:o, s:o}", "engines", (int) stored->n_engines,
                                   "current", stored->is_current, "findings", findings,
                                   "acknowledgements", acknowledgements));
}

/* @text: (nullable) */
static void
append_detail(GString *out, const char *label, const char *text)
{
    g_autofree char *line = msk_printable(text);

    if (line != NULL) {
        g_string_append_printf(out, "  %-13s %s\n", label, line);
    }
}

static void
append_finding(GString *out, const MskFinding *one, MskInstanceNames *names)
{
    const char *place = one->host != NULL ? one->host : one->segment;
    g_autofree char *level = g_ascii_strup(msk_finding_level_name(one->level), -1);
    g_autofree char *quoted = place != NULL ? msk_quoted(place) : NULL;
    g_autofree char *since =
        one->since.wall_us != 0 ? msk_moment_text(one->since.wall_us, MSK_SHORT_MOMENT) : NULL;
    g_autofree char *acknowledged = msk_acknowledged_text(one);

    if (g_str_equal(one->name, msk_finding_type(MSK_FOUND_CRASH_LOOP)->name)) {
        (void) msk_instance_names_find(names, one->object, one->host); /* it is learnt */
    }
    g_autofree char *text = msk_instance_names_put_in(names, one->text);

    g_string_append_printf(out, "\n%s %s", level, one->name);
    if (quoted != NULL) {
        g_string_append_printf(out, " %s %s", one->host != NULL ? "on" : "in segment", quoted);
    }
    g_string_append_printf(out, "%s%s\n", since != NULL ? ", since " : "",
                           since != NULL ? since : "");
    append_detail(out, "cause", text);
    append_detail(out, "remedy", one->remedy);
    append_detail(out, "acknowledged", acknowledged);
}

static void
append_summary(GString *out, const Stored *stored)
{
    unsigned n = stored->findings->len;
    unsigned n_acknowledged = 0;

    for (unsigned i = 0; i < n; i++) {
        n_acknowledged +=
            ((MskFinding *) stored->findings->pdata[i])->acknowledged_by != NULL ? 1 : 0;
    }
    if (!stored->is_current) {
        g_string_append(out, NO_CHECKS_TEXT "\n");
    }
    if (n == 0) {
        g_string_append(out, stored->is_current ? "No finding is open.\n" : "None is stored.\n");
    } else {
        g_string_append_printf(out, "%u finding%s open, %u acknowledged.\n", n,
                               n == 1 ? " is" : "s are", n_acknowledged);
    }
}

static void
append_text(GString *out, const MskCommandCall *call, const Stored *stored)
{
    g_autoptr(MskInstanceNames) names = msk_instance_names_new(call->config, call->store);

    append_summary(out, stored);
    for (unsigned i = 0; i < stored->findings->len; i++) {
        append_finding(out, g_ptr_array_index(stored->findings, i), names);
    }
    for (unsigned i = 0; i < stored->acknowledgements->len; i++) {
        const MskAcknowledgement *one = g_ptr_array_index(stored->acknowledgements, i);
        g_autofree char *host = one->host != NULL ? msk_quoted(one->host) : g_strdup("all hosts");
        g_autofree char *terms = terms_text(one->user, one->until, one->reason);

        g_string_append_printf(out, "%s%s is acknowledged for %s %s\n", i == 0 ? "\n" : "",
                               one->name, host, terms);
    }
}

bool
msk_status_findings(MskCommandCall *call, GError **error)
{
    g_auto(MskPlaceFilter) filter = {0};
    g_auto(Stored) stored = {0};
    g_autoptr(GString) out = g_string_new(NULL);

    if (!msk_place_filter_read(call, &filter, error) ||
        !read_stored(call->store, &filter, &stored, error)) {
        return false;
    }
    if (msk_command_flag(call, "--json")) {
        append_json(out, &stored);
    } else {
        append_text(out, call, &stored);
    }
    return msk_print(out->str, error);
}
