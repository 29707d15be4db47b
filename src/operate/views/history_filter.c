/* SPDX-License-Identifier: Apache-2.0 */
#include "operate/views/history_filter.h"

#include "base/text.h"
#include "program/find.h"
#include "store/records/event_rows.h"

#define DEFAULT_LIMIT 50
#define MAX_REMOVED   10000 /* hosts among which a name is searched */

/* Returns: (transfer full) (nullable) the uuid of the last host of that name that was removed. */
static char *
find_removed(MskStore *store, const char *name)
{
    const MskEventFilter removals = {.kind = msk_event_type(MSK_EVENT_HOST_REMOVED)->name,
                                     .limit = MAX_REMOVED};
    g_autoptr(GPtrArray) events = NULL;

    if (msk_store_events_find(store, &removals, &events, NULL) != MSK_STORE_DONE) {
        return NULL;
    }
    for (unsigned i = 0; i < events->len; i++) {
        const MskEvent *event = g_ptr_array_index(events, i);

        if (g_strcmp0(msk_event_get(event, "host"), name) == 0 ||
            g_strcmp0(event->host_uuid, name) == 0) {
            return g_strdup(event->host_uuid);
        }
    }
    return NULL;
}

static char *
find_host_uuid(MskStore *store, const char *name, GError **error)
{
    g_autoptr(GError) unknown = NULL;
    g_autoptr(MskHost) host = msk_find_host(store, name, &unknown);
    char *uuid = host != NULL ? g_strdup(host->uuid)
                 : g_error_matches(unknown, MSK_UNKNOWN_NAME, MSK_NAME_FITS_NONE)
                     ? find_removed(store, name)
                     : NULL;

    if (uuid == NULL) {
        g_propagate_error(error, g_steal_pointer(&unknown));
    }
    return uuid;
}

bool
msk_history_filter_read(const MskViewQuery *query, MskHistoryFilter *ret, GError **error)
{
    MskStore *store = query->store;

    ret->query = query;
    ret->limit = query->limit != 0 ? query->limit : DEFAULT_LIMIT;
    ret->names = msk_instance_names_new(query->is_live ? query->config : NULL, store);
    return (query->project == NULL || (ret->project = msk_instance_names_find_project(
                                           ret->names, query->project, error)) != NULL) &&
           (query->host == NULL ||
            (ret->host_uuid = find_host_uuid(store, query->host, error)) != NULL) &&
           (query->segment == NULL ||
            (ret->segment = msk_find_segment(store, query->segment, error)) != NULL);
}

void
msk_history_filter_clear(MskHistoryFilter *self)
{
    g_free(self->host_uuid);
    g_free(self->project);
    msk_segment_free(self->segment);
    msk_instance_names_free(self->names);
}

bool
msk_history_filter_has_name(const MskHistoryFilter *self)
{
    return self->query->instance != NULL && !g_uuid_string_is_valid(self->query->instance);
}

bool
msk_history_filter_passes(const MskHistoryFilter *self, const char *uuid, const char *host)
{
    const char *wanted = self->query->instance;

    return wanted == NULL ||
           (uuid != NULL &&
            (g_ascii_strcasecmp(uuid, wanted) == 0 ||
             (msk_history_filter_has_name(self) &&
              g_strcmp0(msk_instance_names_find(self->names, uuid, host), wanted) == 0)));
}

/* An unknown name is no error: an instance that has never failed is in no row. */
static char *
explain_no_match(const MskHistoryFilter *self, const char *row)
{
    bool is_by_name = msk_history_filter_has_name(self);
    const char *nearest =
        is_by_name ? msk_instance_names_nearest(self->names, self->query->instance) : NULL;

    if (!is_by_name || g_strcmp0(nearest, self->query->instance) == 0) {
        return g_strdup_printf("No %s matches.", row);
    }
    g_autofree char *typed = msk_quoted(self->query->instance);
    g_autofree char *other = nearest != NULL ? msk_quoted(nearest) : NULL;
    g_autofree char *hint =
        other != NULL
            ? g_strdup_printf("Did you mean %s?", other)
            : g_strdup("Check the name with 'masakari-status instances', or give the UUID.");

    return g_strdup_printf("No %s matches an instance named %s. %s", row, typed, hint);
}

json_t *
msk_history_filter_page(const MskHistoryFilter *self, const char *row, json_t *rows, int64_t next)
{
    g_autofree char *key = g_strconcat(row, "s", NULL);
    g_autofree char *marker = next != 0 ? g_strdup_printf("%" G_GINT64_FORMAT, next) : NULL;
    g_autofree char *note = json_array_size(rows) == 0 ? explain_no_match(self, row) : NULL;

    return json_pack("{s:o, s:s?, s:o}", key, rows, "next_marker", marker, "note",
                     msk_json_text(note));
}
