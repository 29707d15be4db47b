/* SPDX-License-Identifier: Apache-2.0 */
#include "operate/alerts/incident_message.h"

#include "base/datetime.h"
#include "checks/results.h"
#include "operate/views/view.h"
#include "store/records/messages.h"

#include <string.h>

#define MAX_DESCRIBED 10u   /* hosts, and instances of each */
#define MAX_OUTAGES   50u   /* lines for the instances that are back */
#define MAX_LISTED    1000u /* instances as data */

typedef struct {
    const MskIncidentView *incident;
    const GArray *parts;
    bool has_new_need;
    MskIncidentMessage kind;
    GHashTable *outages; /* the uuid of an instance to its last MskOutage */
} Message;

static const MskIncidentPart *
part_at(const Message *self, unsigned i)
{
    return &g_array_index(self->parts, MskIncidentPart, i);
}

/* ---- the instances ----------------------------------------------------------------------- */

static GHashTable *
find_last_outages(const MskIncidentView *incident)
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

/* An instance that has failed twice is listed with its first host, so its last outage says where it
 * is. Returns: (nullable) NULL unless it is back. */
static const char *
place_of(const Message *self, const MskIncidentInstance *one)
{
    const MskOutage *last = g_hash_table_lookup(self->outages, one->uuid);

    if (one->state != MSK_AFFECTED_BACK || last == NULL) {
        return NULL;
    }
    return last->target != NULL ? last->target : last->entry->host;
}

static json_t *
list_instances(const Message *self)
{
    const GPtrArray *instances = self->incident->instances;
    json_t *all = json_array();

    for (unsigned i = 0; i < MIN(instances->len, MAX_LISTED); i++) {
        const MskIncidentInstance *one = g_ptr_array_index(instances, i);
        const char *place = place_of(self, one);
        const MskJsonMember members[] = {
            {"uuid", msk_json_text(one->uuid)},
            {"name", msk_json_text(one->name)},
            {"state", json_string(msk_affected_state_name(one->state))},
            {"host", msk_json_text(one->host)},
            {"running_on", msk_json_text(place)},
            {"outage_seconds", place != NULL
                                   ? json_integer((one->end_us - one->since_us) / G_USEC_PER_SEC)
                                   : json_null()},
        };

        msk_json_push(all, msk_json_object(members, G_N_ELEMENTS(members)));
    }
    return all;
}

/* ---- the lines --------------------------------------------------------------------------- */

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

        if (step->remedy.kind == MSK_DO_EVACUATE) {
            continue; /* see add_overrides() */
        }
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

/* One line for all instances that can be evacuated against the options. */
static void
add_overrides(json_t *lines, const MskIncidentHost *host)
{
    g_autoptr(GString) losses = g_string_new(NULL);
    const MskNextStep *last = NULL;
    unsigned n = 0;

    for (unsigned i = 0; i < host->instances->len; i++) {
        const GPtrArray *steps = ((const MskIncidentInstance *) host->instances->pdata[i])->steps;

        for (unsigned k = 0; k < steps->len; k++) {
            const MskNextStep *step = g_ptr_array_index(steps, k);

            if (step->remedy.kind == MSK_DO_EVACUATE && ++n <= MAX_DESCRIBED) {
                g_string_append_printf(losses, " %s", step->consequences);
                last = step;
            }
        }
    }
    if (last == NULL) {
        return;
    }
    if (n > MAX_DESCRIBED) {
        g_string_append_printf(losses, " For the other %u, the command says what is lost.",
                               n - MAX_DESCRIBED);
    }
    g_autofree char *for_any = msk_remedy_line(MSK_DO_EVACUATE, "INSTANCE");
    g_autofree char *text = g_strdup_printf("%s. %s%s Run: %s", last->label, last->when,
                                            losses->str, n == 1 ? last->remedy.line : for_any);

    add_line(lines, "Instead of waiting: ", text);
}

/* While the engine goes on by itself, a step would only invite the reader to interfere. */
static bool
shows_steps(const MskIncidentHost *host)
{
    return host->state != MSK_RECOVERING;
}

static bool
is_told_by_step(const MskIncidentHost *host, const char *cause)
{
    for (unsigned i = 0; shows_steps(host) && i < host->steps->len; i++) {
        const MskNextStep *step = g_ptr_array_index(host->steps, i);

        if (step->is_recommended && strstr(step->when, cause) != NULL) {
            return true;
        }
    }
    return false;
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
        bool is_left_down = one->state == MSK_AFFECTED_LEFT_DOWN;

        /* Otherwise its text only says again that its host has failed. */
        if ((one->will_stay || is_undecided || is_left_down || host->failure <= MSK_FAILURE_HANG ||
             (host->steps->len == 0 && one->steps->len > 0)) &&
            one->state < MSK_AFFECTED_BACK && one->text != NULL &&
            !is_told_by_step(host, one->text)) {
            add_line(lines, label, one->text);
        }
        if (is_left_down ||
            (host->state == MSK_NEEDS_OPERATOR && (host->steps->len == 0 || is_undecided))) {
            add_steps(lines, one->steps);
        }
    }
}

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
    if (shows_steps(host)) {
        add_steps(lines, host->steps);
        add_overrides(lines, host);
    }
}

/* Returns: (transfer container) (element-type MskIncidentHost) those that the message is for, and
 * then the others. */
static GPtrArray *
order_hosts(const Message *self)
{
    const GPtrArray *hosts = self->incident->hosts;
    g_autoptr(GHashTable) with_news = g_hash_table_new(NULL, NULL);
    g_autoptr(GPtrArray) others = g_ptr_array_new();
    GPtrArray *ordered = g_ptr_array_new();

    for (unsigned i = 0; i < self->parts->len; i++) {
        if (part_at(self, i)->news != MSK_NO_NEWS && self->kind != MSK_INCIDENT_NEEDS_OPERATOR) {
            g_hash_table_add(with_news, (void *) (uintptr_t) part_at(self, i)->host); /* a key */
        }
    }
    for (unsigned i = 0; i < hosts->len; i++) {
        g_ptr_array_add(g_hash_table_contains(with_news, hosts->pdata[i]) ? ordered : others,
                        hosts->pdata[i]);
    }
    g_ptr_array_extend(ordered, others, NULL, NULL);
    return ordered;
}

/* The last message has each instance that is back, and the others those of the parts with news. */
static void
describe_outages(json_t *lines, const Message *self, const char *id)
{
    g_autoptr(GHashTable) with_news = g_hash_table_new(NULL, NULL);
    unsigned n = 0;

    for (unsigned i = 0; i < self->parts->len; i++) {
        if (part_at(self, i)->news != MSK_NO_NEWS) {
            g_hash_table_add(with_news, (void *) (uintptr_t) part_at(self, i)->entry); /* a key */
        }
    }
    for (unsigned i = 0; i < self->incident->instances->len; i++) {
        const MskIncidentInstance *one = g_ptr_array_index(self->incident->instances, i);
        const MskOutage *last = g_hash_table_lookup(self->outages, one->uuid);
        const char *place = place_of(self, one);

        if (place == NULL || last == NULL ||
            (self->kind != MSK_INCIDENT_ENDED && !g_hash_table_contains(with_news, last->entry)) ||
            ++n > MAX_OUTAGES) {
            continue;
        }
        g_autofree char *name = msk_quoted(one->name != NULL ? one->name : one->uuid);
        g_autofree char *outage = msk_duration_text(one->end_us - one->since_us);
        g_autofree char *text =
            g_strdup_printf("%s: running on %s after an outage of %s.", name, place, outage);

        if (n == 1) {
            add_line(lines, "", "");
        }
        add_line(lines, "Instance ", text);
    }
    if (n > MAX_OUTAGES) {
        g_autofree char *label =
            g_strdup_printf("For the other %u, run: masakari-status incidents ", n - MAX_OUTAGES);

        add_line(lines, label, id);
    }
}

static json_t *
describe(const Message *self, const char *id)
{
    const MskIncidentView *incident = self->incident;
    g_autoptr(GPtrArray) hosts = order_hosts(self);
    json_t *lines = json_array();

    for (unsigned i = 0; i < incident->sentences->len; i++) {
        add_line(lines, "", g_ptr_array_index(incident->sentences, i));
    }
    for (unsigned i = 0; i < MIN(hosts->len, MAX_DESCRIBED); i++) {
        describe_host(lines, g_ptr_array_index(hosts, i));
    }
    describe_outages(lines, self, id);
    add_line(lines, "", "");
    add_line(lines,
             hosts->len > MAX_DESCRIBED ? "For the other hosts, run: "
                                        : "For the present state, run: ",
             "masakari-status incidents");
    return lines;
}

/* ---- the head ---------------------------------------------------------------------------- */

/* Returns: (transfer full) (element-type MskIncidentFailure) the parts that have such news. */
static GArray *
list_news(const Message *self, MskPartNews news)
{
    GArray *failures = g_array_new(FALSE, FALSE, sizeof(MskIncidentFailure));

    for (unsigned i = 0; i < self->parts->len; i++) {
        const MskIncidentPart *part = part_at(self, i);

        if (part->news == news) {
            const MskIncidentFailure failure = {part->host, part->entry};

            g_array_append_val(failures, failure);
        }
    }
    return failures;
}

/* The title of an incident that has long been open would hide what has just happened. */
static char *
summary_of(const Message *self)
{
    g_autoptr(GArray) begun = list_news(self, MSK_NEWS_OF_FAILURE);
    g_autoptr(GArray) ended = list_news(self, MSK_NEWS_OF_END);
    const GArray *news = begun->len > 0 ? begun : ended;

    if (self->kind == MSK_INCIDENT_ENDED || news->len == 0 || news->len == self->parts->len ||
        (begun->len == 0 && self->kind != MSK_INCIDENT_UPDATED)) {
        return g_strdup(self->incident->title);
    }
    return msk_incident_news_title(self->incident, news, begun->len == 0);
}

/* A need that was announced before wakes nobody again. */
static const char *
level_of(const Message *self)
{
    const MskIncidentView *incident = self->incident;
    const MskIncidentCounts *counts = &incident->counts;
    unsigned n_harmed =
        counts->lost_disk + counts->n[MSK_AFFECTED_LEFT_DOWN] + counts->n[MSK_AFFECTED_UNKNOWN];

    if (self->has_new_need) {
        return "problem";
    }
    return incident->state != MSK_CLOSED || n_harmed > 0 ? "warning" : "info";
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
msk_incident_message_new(const MskIncidentView *incident, const MskIncidentFacts *facts,
                         MskIncidentMessage kind, const char *id, const char *console_url)
{
    static const char *const events[] = {[MSK_INCIDENT_BEGAN] = "incident_began",
                                         [MSK_INCIDENT_NEEDS_OPERATOR] = "incident_needs_operator",
                                         [MSK_INCIDENT_ENDED] = "incident_ended",
                                         [MSK_INCIDENT_UPDATED] = "incident_updated"};
    static const char *const of_the_view[] = {"state", "result", "counts"};
    const MskIncidentHost *first = g_ptr_array_index(incident->hosts, 0);
    g_autofree char *url = g_strconcat(console_url, g_str_has_suffix(console_url, "/") ? "" : "/",
                                       "#/incident?id=", id, NULL);
    json_auto_t *view = msk_incident_brief_json(incident);
    g_autoptr(GHashTable) outages = find_last_outages(incident);
    const Message message = {incident, facts->parts, facts->has_new_need, kind, outages};
    g_autofree char *summary = summary_of(&message);
    json_t *hosts = json_array();
    json_t *self =
        msk_message_body_new(events[kind], level_of(&message), summary,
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
    msk_json_put(self, "lines", describe(&message, id));
    msk_json_put(self, "instances", list_instances(&message));
    return self;
}
