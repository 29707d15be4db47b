/* SPDX-License-Identifier: Apache-2.0 */
#include "operate/alerts/incident_message.h"

#include "checks/results.h"
#include "operate/views/view.h"
#include "store/records/messages.h"

#define MAX_DESCRIBED 10u /* hosts, and instances of each */

static void
add_line(json_t *lines, const char *label, const char *text)
{
    g_autofree char *line = g_strconcat(label, text, NULL);
    g_autofree char *printable = msk_printable(line);

    msk_json_push(lines, json_string(printable));
}

static void
add_timed_line(json_t *lines, const char *text, int64_t time_us)
{
    g_autofree char *date = msk_date_text((MskWallTime){time_us});
    g_autofree char *suffix = g_strdup_printf(" (%s)", date);

    add_line(lines, text, time_us != 0 ? suffix : "");
}

static void
add_steps(json_t *lines, const GPtrArray *steps)
{
    const char *label = "Next step: ";

    for (unsigned i = 0; i < steps->len; i++) {
        const MskNextStep *step = g_ptr_array_index(steps, i);
        g_autofree char *text = msk_next_step_text(step);

        if (step->keeps_disks) {
            add_line(lines, "To keep the local disks instead: ", text);
        } else if (i == 0 && !step->is_recommended) {
            add_line(lines, "Optional: ", text);
        } else if (step->is_recommended) {
            add_line(lines, label, text);
            /* Work by hand is the condition for the command that follows it. */
            label = step->remedy.kind == MSK_DO_NOTHING ? "Then: " : "Or: ";
        }
    }
}

static void
describe_instances(json_t *lines, const MskIncidentHost *host)
{
    for (unsigned i = 0; i < MIN(host->instances->len, MAX_DESCRIBED); i++) {
        const MskIncidentInstance *one = g_ptr_array_index(host->instances, i);
        g_autofree char *name = msk_quoted(one->name != NULL ? one->name : one->uuid);
        g_autofree char *label = g_strconcat("Instance ", name, ": ", NULL);

        /* No step of its host brings such an instance back. */
        bool is_undecided = one->state == MSK_AFFECTED_UNDECIDED;

        /* Otherwise its text only says again that its host has failed. */
        if ((one->will_stay || is_undecided || host->failure <= MSK_FAILURE_HANG ||
             (host->steps->len == 0 && one->steps->len > 0)) &&
            one->state < MSK_AFFECTED_BACK && one->text != NULL) {
            add_line(lines, label, one->text);
        }
        if (host->state == MSK_NEEDS_OPERATOR && (host->steps->len == 0 || is_undecided)) {
            add_steps(lines, one->steps);
        }
    }
}

/* While the engine goes on by itself, a step would only invite the reader to interfere. */
static void
describe_host(json_t *lines, const MskIncidentHost *host)
{
    add_line(lines, "", "");
    add_line(lines, "", host->text);
    if (host->prevention != NULL) {
        g_autofree char *date = msk_date_text((MskWallTime){host->next_at_us});
        g_autofree char *label =
            g_strdup_printf("The power-off is due at %s. To prevent it, run: ", date);

        add_line(lines, "", host->next);
        add_line(lines, label, host->prevention);
    } else if (host->next != NULL) {
        add_timed_line(lines, host->next, host->next_at_us);
    }
    describe_instances(lines, host);
    if (host->state != MSK_RECOVERING) {
        add_steps(lines, host->steps);
    }
}

static json_t *
describe(const MskIncidentView *incident)
{
    json_t *lines = json_array();

    for (unsigned i = 0; i < incident->sentences->len; i++) {
        add_line(lines, "", g_ptr_array_index(incident->sentences, i));
    }
    for (unsigned i = 0; i < MIN(incident->hosts->len, MAX_DESCRIBED); i++) {
        describe_host(lines, g_ptr_array_index(incident->hosts, i));
    }
    add_line(lines, "", "");
    add_line(lines,
             incident->hosts->len > MAX_DESCRIBED ? "For the other hosts, run: "
                                                  : "For the present state, run: ",
             "masakari-status incidents");
    return lines;
}

static const char *
level_of(const MskIncidentView *incident)
{
    const MskIncidentCounts *counts = &incident->counts;
    unsigned n_harmed =
        counts->lost_disk + counts->n[MSK_AFFECTED_LEFT_DOWN] + counts->n[MSK_AFFECTED_UNKNOWN];

    return incident->state == MSK_NEEDS_OPERATOR           ? "problem"
           : incident->state != MSK_CLOSED || n_harmed > 0 ? "warning"
                                                           : "info";
}

/* Returns: (nullable) the segment that has all hosts of the incident. */
static const char *
segment_of(const MskIncidentView *incident)
{
    const char *common = NULL;

    for (unsigned i = 0; i < incident->hosts->len; i++) {
        const MskHostRecord *record = ((const MskIncidentHost *) incident->hosts->pdata[i])->record;
        const MskSegment *segment = record != NULL ? record->host->segment : NULL;

        if (segment == NULL || (common != NULL && !g_str_equal(common, segment->name))) {
            return NULL;
        }
        common = segment->name;
    }
    return common;
}

json_t *
msk_incident_message_new(const MskIncidentView *incident, MskIncidentMessage kind, const char *id,
                         const char *console_url)
{
    static const char *const events[] = {[MSK_INCIDENT_BEGAN] = "incident_began",
                                         [MSK_INCIDENT_NEEDS_OPERATOR] = "incident_needs_operator",
                                         [MSK_INCIDENT_ENDED] = "incident_ended"};
    static const char *const of_the_view[] = {"state", "result", "counts"};
    const MskIncidentHost *first = g_ptr_array_index(incident->hosts, 0);
    g_autofree char *url = g_strconcat(console_url, g_str_has_suffix(console_url, "/") ? "" : "/",
                                       "#/incident?id=", id, NULL);
    json_auto_t *view = msk_incident_brief_json(incident);
    json_t *hosts = json_array();
    json_t *self =
        msk_message_body_new(events[kind], level_of(incident), incident->title,
                             incident->hosts->len == 1 ? first->name : NULL, segment_of(incident));

    for (unsigned i = 0; i < incident->hosts->len; i++) {
        msk_json_push(hosts, msk_json_text(((MskIncidentHost *) incident->hosts->pdata[i])->name));
    }
    for (size_t i = 0; i < G_N_ELEMENTS(of_the_view); i++) {
        msk_json_put(self, of_the_view[i], json_incref(json_object_get(view, of_the_view[i])));
    }
    msk_json_put(self, "incident", json_string(id));
    msk_json_put(self, "needs_operator", json_boolean(incident->state == MSK_NEEDS_OPERATOR));
    msk_json_put(self, "hosts", hosts);
    msk_json_put(self, "url", msk_json_text(url));
    msk_json_put(self, "lines", describe(incident));
    return self;
}
