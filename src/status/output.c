/* SPDX-License-Identifier: Apache-2.0 */
#include "status/output.h"

#include "base/datetime.h"
#include "base/error.h"
#include "store/records/instance_record.h"

#include <stdio.h>
#include <string.h>

#define MAX_CELL_WIDTH 40 /* a longer name pushes only its own row to the right */

/* ---- tables ------------------------------------------------------------------------------ */

void
msk_table_add_row(MskTable *self, const char *const *cells)
{
    g_assert(self->n_columns <= MSK_TABLE_MAX_COLUMNS);
    if (self->cells == NULL) {
        self->cells = g_ptr_array_new_with_free_func(g_free);
    }
    for (unsigned i = 0; i < self->n_columns; i++) {
        char *cell = msk_printable(cells[i] != NULL ? cells[i] : "-");

        self->widths[i] = MAX(self->widths[i], MIN(g_utf8_strlen(cell, -1), MAX_CELL_WIDTH));
        g_ptr_array_add(self->cells, cell);
    }
}

bool
msk_table_append(const MskTable *self, const char *margin, GString *out)
{
    if (self->cells->len <= self->n_columns) {
        return false;
    }
    for (unsigned i = 0; i < self->cells->len; i++) {
        const char *cell = g_ptr_array_index(self->cells, i);
        unsigned column = i % self->n_columns;

        g_string_append_printf(out, "%s%s%*s", column == 0 ? margin : "", cell,
                               (int) MAX(self->widths[column] - g_utf8_strlen(cell, -1), 0) + 2,
                               "");
        if (column == self->n_columns - 1) {
            while (out->len > 0 && out->str[out->len - 1] == ' ') {
                g_string_truncate(out, out->len - 1);
            }
            g_string_append_c(out, '\n');
        }
    }
    return true;
}

void
msk_table_clear(MskTable *self)
{
    g_clear_pointer(&self->cells, g_ptr_array_unref);
}

/* ---- JSON -------------------------------------------------------------------------------- */

void
msk_json_push(json_t *array, json_t *value)
{
    (void) json_array_append_new(array, value); /* needs only memory */
}

json_t *
msk_json_pause(const MskPause *pause)
{
    return json_pack("{s:o, s:o, s:o, s:o}", "segment", msk_json_text(pause->segment), "user",
                     msk_json_text(pause->user), "since", msk_json_time(pause->since_us), "until",
                     msk_json_time(pause->until_us));
}

json_t *
msk_json_event(const MskEvent *event, MskInstanceNames *names)
{
    const char *instance = msk_event_get(event, "instance");
    g_autofree char *text = msk_instance_names_event_text(names, event);

    return json_pack(
        "{s:o, s:s, s:o, s:o, s:o, s:o, s:s}", "time", msk_json_time(event->at_us), "kind",
        msk_event_type(event->kind)->name, "host", msk_json_text(msk_event_get(event, "host")),
        "instance", msk_json_text(instance), "instance_name",
        msk_json_text(instance != NULL ? msk_instance_names_find(names, instance, NULL) : NULL),
        "notification", msk_json_text(event->notification_uuid), "text", text);
}

void
msk_json_append(GString *out, json_t *root)
{
    g_autofree char *text =
        json_dumps(root, JSON_INDENT(2) | JSON_ENSURE_ASCII | JSON_REAL_PRECISION(12));

    g_string_append_printf(out, "%s\n", text);
    json_decref(root);
}

bool
msk_print(const char *text, GError **error)
{
    if (fputs(text, stdout) == EOF || fflush(stdout) != 0) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE, "cannot write to standard output");
        return false;
    }
    return true;
}

/* ---- events ------------------------------------------------------------------------------ */

GHashTable *
msk_event_repeats_new(void)
{
    return g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
}

static bool
begins_or_ends_outage(MskEventKind kind)
{
    return kind == MSK_EVENT_INSTANCE_DOWN || kind == MSK_EVENT_INSTANCE_RUNS ||
           kind == MSK_EVENT_INSTANCE_DROPPED || kind == MSK_EVENT_MOVE_SUCCEEDED ||
           kind == MSK_EVENT_MOVE_IGNORED;
}

/* An outage is known by its host and then its notification, which a record's event lacks. */
bool
msk_event_is_repeat(GHashTable *repeats, const MskEvent *event)
{
    const char *instance = msk_event_get(event, "instance");

    if (instance == NULL || event->host_uuid == NULL || !begins_or_ends_outage(event->kind)) {
        return false;
    }
    if (event->kind != MSK_EVENT_INSTANCE_DOWN ||
        g_strcmp0(msk_event_get(event, "failure"), msk_failure_name(MSK_FAILURE_HOST)) != 0) {
        g_hash_table_remove(repeats, instance);
        return false;
    }
    g_autofree char *outage = g_strconcat(event->host_uuid, " ", event->notification_uuid, NULL);
    const char *last = g_hash_table_lookup(repeats, instance);

    if (last != NULL && g_str_has_prefix(last, outage)) {
        return true;
    }
    bool is_repeat = last != NULL && g_str_has_prefix(outage, last);

    g_hash_table_insert(repeats, g_strdup(instance), g_steal_pointer(&outage));
    return is_repeat;
}

/* ---- times ------------------------------------------------------------------------------- */

char *
msk_duration_text(int64_t duration_us)
{
    int64_t seconds = MAX(duration_us, 0) / G_USEC_PER_SEC;

    if (duration_us < G_USEC_PER_SEC / 10) {
        return g_strdup("< 0.1 s");
    }
    if (seconds < 3 && duration_us % G_USEC_PER_SEC != 0) {
        return g_strdup_printf("%.1f s", (double) duration_us / G_USEC_PER_SEC);
    }
    if (seconds < 60) {
        return g_strdup_printf("%d s", (int) seconds);
    }
    if (seconds < 3600) {
        return g_strdup_printf("%d min %d s", (int) (seconds / 60), (int) (seconds % 60));
    }
    return g_strdup_printf("%" G_GINT64_FORMAT " h %d min", seconds / 3600,
                           (int) (seconds % 3600 / 60));
}

char *
msk_moment_text(int64_t time_us, const char *format)
{
    g_autoptr(GDateTime) utc = g_date_time_new_from_unix_utc(time_us / G_USEC_PER_SEC);
    g_autoptr(GDateTime) local = utc != NULL ? g_date_time_to_local(utc) : NULL;
    char *text = local != NULL ? g_date_time_format(local, format) : NULL;

    return text != NULL ? text : g_strdup("?");
}

/* A date without a time zone is local time. */
static bool
parse_date(const char *text, int64_t *ret_us)
{
    g_autofree char *with_zone =
        g_strconcat(text, strchr(text, ':') != NULL ? "Z" : " 00:00Z", NULL);
    int64_t wall_us = 0;

    if (!msk_datetime_parse(with_zone, &wall_us)) {
        return msk_datetime_parse(text, ret_us);
    }
    g_autoptr(GDateTime) wall = g_date_time_new_from_unix_utc(wall_us / G_USEC_PER_SEC);
    g_autoptr(GDateTime) local =
        wall != NULL
            ? g_date_time_new_local(g_date_time_get_year(wall), g_date_time_get_month(wall),
                                    g_date_time_get_day_of_month(wall), g_date_time_get_hour(wall),
                                    g_date_time_get_minute(wall), g_date_time_get_second(wall))
            : NULL;

    if (local == NULL) {
        return false;
    }
    *ret_us = g_date_time_to_unix(local) * G_USEC_PER_SEC;
    return true;
}

bool
msk_time_option(const MskCommandCall *call, const char *name, int64_t *ret_us, GError **error)
{
    const char *text = msk_command_option(call, name, NULL);
    int64_t age_us = 0;

    if (text != NULL && msk_duration_parse(text, &age_us)) {
        *ret_us = g_get_real_time() - age_us;
    } else if (text != NULL && !parse_date(text, ret_us)) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "%s '%s' is not a time; write a date, such as \"2026-12-23 10:00\", or how "
                    "long ago, such as 2h or 7d",
                    name, text);
        return false;
    }
    if (text != NULL) {
        *ret_us = MAX(*ret_us, 1); /* 0 is no time */
    }
    return true;
}

/* ---- the first line ---------------------------------------------------------------------- */

static char *
known_down_text(unsigned n_down, unsigned n_unlisted)
{
    const char *hosts = n_unlisted == 1 ? "host" : "hosts";
    const char *are = n_down == 1 ? "instance is" : "instances are";

    if (n_down == 0) {
        return n_unlisted == 0 ? g_strdup("No instance is known to be down.")
                               : g_strdup_printf("The instances of %u missing %s are down now.",
                                                 n_unlisted, hosts);
    }
    return n_unlisted == 0 ? g_strdup_printf("%u %s down now.", n_down, are)
                           : g_strdup_printf("%u %s down now, and so are those of %u missing %s.",
                                             n_down, are, n_unlisted, hosts);
}

char *
msk_down_now_text(MskDownNow down)
{
    g_autofree char *known = known_down_text(down.n_instances, down.n_unlisted);
    GString *text = g_string_new(NULL);

    if (down.n_left > 0) {
        g_string_append_printf(text, " %u %sinstance%s left down, and may still be down.",
                               down.n_left, down.n_instances > 0 ? "more " : "",
                               down.n_left == 1 ? " was" : "s were");
    }
    if (down.n_silent > 0) {
        g_string_append_printf(text, " The instances of %u host%s without a heartbeat may be down.",
                               down.n_silent, down.n_silent == 1 ? "" : "s");
    }
    if (text->len == 0 || down.n_instances + down.n_unlisted > 0) {
        g_string_prepend(text, known);
    }
    return g_strchug(g_string_free(text, FALSE));
}

char *
msk_left_down_text(unsigned n_left)
{
    return n_left == 0 ? NULL
                       : g_strdup_printf("%u instance%s left down in the last 24 hours, and may "
                                         "still be down; see 'masakari-status report'.",
                                         n_left, n_left == 1 ? " was" : "s were");
}
