/* SPDX-License-Identifier: Apache-2.0 */

/* The report as text and as JSON, and the words that all its forms share. */

#include "status/report.h"

#include "base/wrap.h"
#include "status/open_findings.h"

#define WIDTH        100
#define DAY_AND_TIME "%Y-%m-%d %H:%M:%S"

char *
msk_report_title(const MskHistoryEntry *entry, MskInstanceNames *names)
{
    g_autofree char *host = msk_quoted(entry->host);

    if (entry->is_of_service) {
        return g_strdup_printf("nova-compute failed on host %s", host);
    }
    if (entry->failure == MSK_FAILURE_STORAGE) {
        return g_strdup_printf("Storage failed on host %s", host);
    }
    if (entry->failure == MSK_FAILURE_REBOOT ||
        (entry->host_state == MSK_ENTRY_HOST_ALIVE && entry->outages->len > 0)) {
        return g_strdup_printf("Host %s shut down or rebooted", host);
    }
    if (entry->failure == MSK_FAILURE_HOST) {
        return g_strdup_printf(entry->result == MSK_ENTRY_FALSE_ALARM
                                   ? "Host %s was taken for failed"
                                   : "Host %s failed",
                               host);
    }
    const MskOutage *outage = g_ptr_array_index(entry->outages, 0);
    g_autofree char *name = msk_instance_names_label(names, outage->uuid, entry->host);

    return g_strdup_printf("Instance %s %s on host %s", name,
                           entry->failure == MSK_FAILURE_HANG ? "hung" : "crashed", host);
}

char *
msk_report_count(const MskHistoryEntry *entry)
{
    unsigned n = entry->outages->len - entry->n_outages[MSK_OUTAGE_IS_DROPPED];

    return n > 0 ? g_strdup_printf("%u of %u instance%s back", entry->n_outages[MSK_OUTAGE_IS_BACK],
                                   n, n == 1 ? "" : "s")
                 : NULL;
}

char *
msk_report_down_now(const MskHistoryTotals *totals)
{
    g_autofree char *down = msk_down_now_text((MskDownNow){.n_instances = totals->n_down,
                                                           .n_unlisted = totals->n_unlisted,
                                                           .n_left = totals->n_left,
                                                           .n_silent = totals->n_silent});

    return totals->n_crashed == 0
               ? g_steal_pointer(&down)
               : g_strdup_printf("%s 'masakari-status hosts' names the %u that crashed.", down,
                                 totals->n_crashed);
}

const char *
msk_report_uncounted(const MskHistoryTotals *totals)
{
    return totals->lacks_outages ? ", without those of hosts that could not be listed" : "";
}

char *
msk_report_engines(const MskHistory *history)
{
    if (history->n_engines > 0) {
        return NULL;
    }
    return history->n_unclaimed == 0
               ? g_strdup(MSK_NO_ENGINE_TEXT)
               : g_strdup_printf(MSK_NO_ENGINE_TEXT " Notifications that wait for one, and are "
                                                    "not shown here: %" G_GINT64_FORMAT ".",
                                 history->n_unclaimed);
}

/* Returns: 0 if the end of the outage is not known. */
static int64_t
duration_of(const MskReport *self, const MskOutage *outage)
{
    return outage->state == MSK_OUTAGE_IS_DOWN   ? MAX(self->now_us - outage->start_us, 1)
           : outage->state == MSK_OUTAGE_IS_BACK ? MAX(outage->end_us - outage->start_us, 1)
                                                 : 0;
}

/* ---- text -------------------------------------------------------------------------------- */

/* @text: (nullable) */
static void
add_detail(GString *out, const MskReport *self, const char *label, const char *text)
{
    if (text != NULL) {
        g_autofree char *line = msk_instance_names_put_in(self->names, text);
        size_t start = out->len;

        msk_append_wrapped(out, "             ", WIDTH, line);
        (void) g_string_overwrite(out, start + 2, label);
    }
}

static void
add_outages(GString *out, const MskReport *self, const MskHistoryEntry *entry)
{
    g_auto(MskTable) table = {.n_columns = 5};

    msk_table_add_row(&table, (const char *[]){"INSTANCE", "RESULT", "OUTAGE", "MOVED TO", "WHY"});
    for (unsigned i = 0; i < entry->outages->len; i++) {
        const MskOutage *outage = g_ptr_array_index(entry->outages, i);
        int64_t duration_us = duration_of(self, outage);
        g_autofree char *name = msk_instance_names_label(self->names, outage->uuid, entry->host);
        g_autofree char *took = duration_us != 0 ? msk_duration_text(duration_us) : NULL;
        g_autofree char *why =
            msk_instance_names_put_in(self->names, outage->reason != NULL ? outage->reason : "");

        msk_table_add_row(&table,
                          (const char *[]){name, msk_outage_state_words(outage->state)->text, took,
                                           outage->target, why});
    }
    (void) msk_table_append(&table, "  ", out); /* a false alarm has no rows */
}

static void
add_entry(GString *out, const MskReport *self, const MskHistoryEntry *entry)
{
    g_autofree char *time = msk_moment_text(entry->start_us, MSK_SHORT_MOMENT);
    g_autofree char *title = msk_report_title(entry, self->names);
    g_autofree char *advice = g_strconcat(entry->advice, entry->command != NULL ? ":" : ".", NULL);
    g_autofree char *command = msk_printable(entry->command);

    g_string_append_printf(out, "\n%s  %s: %s\n", time, title,
                           msk_entry_result_words(entry->result)->text);
    add_outages(out, self, entry);
    add_detail(out, self, "waits for", entry->waits_for);
    add_detail(out, self, "to do", entry->advice != NULL ? advice : NULL);
    if (command != NULL) {
        g_string_append_printf(out, "               %s\n", command); /* never wrapped */
    }
}

static void
add_totals(GString *out, const MskReport *self, const MskHistoryTotals *totals)
{
    unsigned n = self->history->entries->len;
    unsigned n_urgent = totals->n_results[MSK_ENTRY_NEEDS_OPERATOR];
    g_autofree char *median = msk_duration_text(totals->median_us);
    g_autofree char *longest = msk_duration_text(totals->longest_us);

    g_string_append_printf(out, "%u failure%s, %u need%s you. %u of %u instance%s back", n,
                           n == 1 ? "" : "s", n_urgent, n_urgent == 1 ? "s" : "",
                           totals->n_outages[MSK_OUTAGE_IS_BACK], totals->n_to_recover,
                           totals->n_to_recover == 1 ? "" : "s");
    g_string_append(out, msk_report_uncounted(totals));
    if (totals->n_outages[MSK_OUTAGE_IS_BACK] > 0) {
        g_string_append_printf(out, "; their median outage %s, longest %s", median, longest);
    }
    g_string_append(out, ".\n");
}

char *
msk_report_text(const MskReport *self)
{
    const GPtrArray *entries = self->history->entries;
    MskHistoryTotals totals = msk_history_totals(self->history);
    GString *out = g_string_new(NULL);
    g_autofree char *engines = msk_report_engines(self->history);

    if (self->since_us != 0) {
        g_autofree char *down = msk_report_down_now(&totals);
        g_autofree char *since = msk_moment_text(self->since_us, DAY_AND_TIME);
        g_autofree char *until = msk_moment_text(self->until_us, DAY_AND_TIME " %Z");

        g_string_append_printf(out, "%s\nPeriod: %s to %s.\n", down, since, until);
    }
    if (engines != NULL) {
        msk_append_wrapped(out, "", WIDTH, engines);
    }
    if (entries->len == 0) {
        msk_append_wrapped(out, "", WIDTH, self->nothing);
    } else {
        add_totals(out, self, &totals);
    }
    for (unsigned i = 0; i < entries->len; i++) {
        add_entry(out, self, g_ptr_array_index(entries, i));
    }
    if (self->since_us != 0 && self->history->findings->len > 0) {
        g_string_append(out, "\nFindings that are open now:\n");
        msk_open_findings_append(out, self->history->findings);
    }
    return g_string_free(out, FALSE);
}

/* ---- JSON -------------------------------------------------------------------------------- */

static json_t *
describe_seconds(int64_t duration_us)
{
    return duration_us != 0 ? json_real((double) duration_us / G_USEC_PER_SEC) : json_null();
}

static json_t *
describe_outage(const MskReport *self, const MskOutage *outage)
{
    const char *name = msk_instance_names_find(self->names, outage->uuid, outage->entry->host);

    return json_pack("{s:o, s:o, s:s, s:o, s:o, s:o, s:o, s:o}", "uuid",
                     msk_json_text(outage->uuid), "name", msk_json_text(name), "result",
                     msk_outage_state_words(outage->state)->name, "failed_at",
                     msk_json_time(outage->start_us), "running_at",
                     msk_json_time(outage->state == MSK_OUTAGE_IS_BACK ? outage->end_us : 0),
                     "outage_seconds", describe_seconds(duration_of(self, outage)), "moved_to",
                     msk_json_text(outage->target), "reason", msk_json_text(outage->reason));
}

static json_t *
describe_entry(const MskReport *self, const MskHistoryEntry *entry)
{
    json_t *instances = json_array();
    json_t *notifications = json_array();
    g_autoptr(GHashTable) listed = g_hash_table_new(g_str_hash, g_str_equal);

    for (unsigned i = 0; i < entry->outages->len; i++) {
        msk_json_push(instances, describe_outage(self, g_ptr_array_index(entry->outages, i)));
    }
    for (unsigned i = 0; i < entry->events->len; i++) {
        char *uuid = ((const MskEvent *) g_ptr_array_index(entry->events, i))->notification_uuid;

        if (uuid != NULL && g_hash_table_add(listed, uuid)) {
            msk_json_push(notifications, msk_json_text(uuid));
        }
    }
    return json_pack("{s:s, s:o, s:s, s:o, s:o, s:o, s:s?, s:o, s:o, s:o}", "kind",
                     msk_history_entry_kind(entry), "host", msk_json_text(entry->host), "result",
                     msk_entry_result_words(entry->result)->name, "began_at",
                     msk_json_time(entry->start_us), "ended_at", msk_json_time(entry->end_us),
                     "reason", msk_json_text(entry->waits_for), "advice", entry->advice, "command",
                     msk_json_text(entry->command), "notifications", notifications, "instances",
                     instances);
}

char *
msk_report_json(const MskReport *self)
{
    MskHistoryTotals totals = msk_history_totals(self->history);
    GString *out = g_string_new(NULL);
    json_t *failures = json_array();

    for (unsigned i = 0; i < self->history->entries->len; i++) {
        msk_json_push(failures, describe_entry(self, g_ptr_array_index(self->history->entries, i)));
    }
    msk_json_append(out,
                    json_pack("{s:o, s:o, s:i, s:i, s:i, s:i, s:o, s:o}", "since",
                              msk_json_time(self->since_us), "until", msk_json_time(self->until_us),
                              "engines", self->history->n_engines, "instances_down", totals.n_down,
                              "hosts_not_counted", totals.n_unlisted, "instances_left_down",
                              totals.n_left, "failures", failures, "findings",
                              msk_open_findings_json(self->history->findings)));
    return g_string_free(out, FALSE);
}
