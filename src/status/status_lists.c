/* SPDX-License-Identifier: Apache-2.0 */

/* masakari-status segments, pauses, notifications and events: rows of the database, as they are. */

#include "base/error.h"
#include "base/log.h"
#include "program/find.h"
#include "status/output.h"
#include "status/status_commands.h"
#include "store/records/event_rows.h"
#include "store/records/host_states.h"
#include "store/tables/notification_rows.h"

#include <string.h>

#define DEFAULT_LIMIT 50
#define MAX_NAMED     1000   /* notifications whose events are read for a name */
#define MAX_LIMIT     100000 /* also of the rows that are searched for the name of an instance */

/* A list in both forms, of which one is printed. */
typedef struct {
    MskTable table;
    json_t *rows;
} List;

static void
clear_list(List *self)
{
    msk_table_clear(&self->table);
    json_decref(self->rows);
}
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(List, clear_list)

/* @heading: NULL-terminated. */
static List
new_list(const char *const *heading)
{
    List self = {.rows = json_array()};

    while (heading[self.table.n_columns] != NULL) {
        self.table.n_columns++;
    }
    msk_table_add_row(&self.table, heading);
    return self;
}

/* @key: of the JSON object. @limit: 0 if there is none. */
static bool
print_list(const MskCommandCall *call, const List *list, const char *key, const char *if_empty,
           int64_t limit, GError **error)
{
    g_autoptr(GString) out = g_string_new(NULL);

    if (msk_command_flag(call, "--json")) {
        msk_json_append(out, json_pack("{s:O}", key, list->rows));
    } else if (!msk_table_append(&list->table, "", out)) {
        g_string_append_printf(out, "%s\n", if_empty);
    } else if ((int64_t) json_array_size(list->rows) == limit) {
        g_string_append_printf(
            out, "\nThese are the newest %" G_GINT64_FORMAT "; --limit lists more.\n", limit);
    }
    return msk_print(out->str, error);
}

/* ---- filters ----------------------------------------------------------------------------- */

typedef struct {
    MskHost *host;        /* (nullable) */
    MskSegment *segment;  /* (nullable) */
    const char *instance; /* (nullable) a name or a UUID */
    int64_t since_us;
    int64_t until_us;
    int64_t limit;
    MskInstanceNames *names;
} Filter;

static void
clear_filter(Filter *self)
{
    msk_host_free(self->host);
    msk_segment_free(self->segment);
    msk_instance_names_free(self->names);
}
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(Filter, clear_filter)

/* Reads those of the options that the command has, and opens the store. */
static bool
read_filter(MskCommandCall *call, Filter *ret, GError **error)
{
    const char *host = msk_command_option(call, "--host", NULL);
    const char *segment = msk_command_option(call, "--segment", NULL);

    ret->instance = msk_command_option(call, "--instance", NULL);
    ret->limit = DEFAULT_LIMIT;
    msk_log_set_level(MSK_LOG_CRITICAL); /* what fails is shown */
    if (!msk_command_int_option(call, "--limit", &ret->limit, error) ||
        !msk_time_option(call, "--since", &ret->since_us, error) ||
        !msk_time_option(call, "--until", &ret->until_us, error)) {
        return false;
    }
    if (ret->limit < 1 || ret->limit > MAX_LIMIT) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID, "--limit has to be from 1 to %d",
                    MAX_LIMIT);
        return false;
    }
    ret->names = msk_instance_names_new(call->config, msk_command_store(call, error));
    return call->store != NULL &&
           (host == NULL || (ret->host = msk_command_find_host(call, host, error)) != NULL) &&
           (segment == NULL ||
            (ret->segment = msk_command_find_segment(call, segment, error)) != NULL);
}

/* @uuid, @host: (nullable) */
static bool
passes_instance(const Filter *self, const char *uuid, const char *host)
{
    return self->instance == NULL ||
           (uuid != NULL &&
            (g_ascii_strcasecmp(uuid, self->instance) == 0 ||
             (!g_uuid_string_is_valid(self->instance) &&
              g_strcmp0(msk_instance_names_find(self->names, uuid, host), self->instance) == 0)));
}

/* An unknown name is no error: an instance that has never failed is in no row. */
static char *
explain_no_match(const Filter *self, const char *row)
{
    bool is_by_name = self->instance != NULL && !g_uuid_string_is_valid(self->instance);
    const char *nearest =
        is_by_name ? msk_instance_names_nearest(self->names, self->instance) : NULL;

    if (!is_by_name || g_strcmp0(nearest, self->instance) == 0) {
        return g_strdup_printf("No %s matches.", row);
    }
    g_autofree char *typed = msk_quoted(self->instance);
    g_autofree char *other = nearest != NULL ? msk_quoted(nearest) : NULL;
    g_autofree char *hint =
        other != NULL
            ? g_strdup_printf("Did you mean %s?", other)
            : g_strdup("Check the name with 'masakari-status instances', or give the UUID.");

    return g_strdup_printf("No %s matches an instance named %s. %s", row, typed, hint);
}

/* ---- segments ---------------------------------------------------------------------------- */

typedef struct {
    unsigned n_hosts;
    unsigned n_in_service;
    json_t *names;
    json_t *reserved;
} Members;

static void
free_members(void *data)
{
    Members *self = data;

    json_decref(self->names);
    json_decref(self->reserved);
    g_free(self);
}

/* @members: (inout) a segment's uuid to its Members. */
static Members *
members_of(GHashTable *members, char *segment_uuid)
{
    Members *found = g_hash_table_lookup(members, segment_uuid);

    if (found == NULL) {
        found = g_new0(Members, 1);
        found->names = json_array();
        found->reserved = json_array();
        (void) g_hash_table_insert(members, segment_uuid, found);
    }
    return found;
}

static void
add_segment(List *list, const MskSegment *segment, const Members *members, bool is_paused)
{
    g_autofree char *n_hosts = g_strdup_printf("%u", members->n_hosts);
    g_autofree char *n_in_service = g_strdup_printf("%u", members->n_in_service);
    g_autofree char *n_reserved = g_strdup_printf("%zu", json_array_size(members->reserved));
    const char *recovery = !segment->enabled ? "DISABLED" : is_paused ? "PAUSED" : "enabled";

    msk_table_add_row(&list->table,
                      (const char *[]){segment->name, recovery, segment->recovery_method, n_hosts,
                                       n_in_service, n_reserved, segment->description});
    msk_json_push(list->rows,
                  json_pack("{s:o, s:o, s:b, s:b, s:o, s:O, s:O, s:i, s:o}", "name",
                            msk_json_text(segment->name), "uuid", msk_json_text(segment->uuid),
                            "enabled", segment->enabled, "paused", is_paused, "recovery_method",
                            msk_json_text(segment->recovery_method), "hosts", members->names,
                            "reserved", members->reserved, "in_service", members->n_in_service,
                            "description", msk_json_text(segment->description)));
}

bool
msk_status_segments(MskCommandCall *call, GError **error)
{
    static const MskSort by_name = {.key = "name"};
    const MskPage all = {.sorts = &by_name, .n_sorts = 1, .limit = -1};
    const MskSegmentFilter any = MSK_SEGMENT_FILTER_ANY;
    g_auto(Filter) filter = {0};
    g_auto(MskHostOverview) overview = {0};
    g_autoptr(GPtrArray) segments = NULL;
    g_autoptr(GPtrArray) hosts = NULL;
    g_autoptr(GHashTable) members =
        g_hash_table_new_full(g_str_hash, g_str_equal, NULL, free_members);
    g_auto(List) list = new_list((const char *[]){"SEGMENT", "RECOVERY", "METHOD", "HOSTS",
                                                  "IN SERVICE", "RESERVED", "DESCRIPTION", NULL});

    if (!read_filter(call, &filter, error) ||
        (call->arguments[0] != NULL &&
         (filter.segment = msk_command_find_segment(call, call->arguments[0], error)) == NULL) ||
        msk_store_segment_list(call->store, &any, &all, &segments, error) != MSK_STORE_DONE ||
        msk_store_host_records(call->store, NULL, &hosts, error) != MSK_STORE_DONE ||
        msk_store_host_overview(call->store, &overview, error) != MSK_STORE_DONE) {
        return false;
    }
    for (unsigned i = hosts->len; i > 0; i--) {
        const MskHostRecord *record = g_ptr_array_index(hosts, i - 1);
        Members *of_segment = members_of(members, record->host->failover_segment_id);

        of_segment->n_hosts++;
        of_segment->n_in_service += msk_host_record_shown_state(record) == MSK_HOST_IN_SERVICE &&
                                    record->evidence.absence == MSK_ABSENCE_NONE;
        msk_json_push(of_segment->names, msk_json_text(record->host->name));
        if (record->host->reserved) {
            msk_json_push(of_segment->reserved, msk_json_text(record->host->name));
        }
    }
    for (unsigned i = 0; i < segments->len; i++) {
        const MskSegment *segment = g_ptr_array_index(segments, i);

        if ((filter.segment == NULL || g_str_equal(filter.segment->uuid, segment->uuid)) &&
            (filter.host == NULL || g_str_equal(filter.host->failover_segment_id, segment->uuid))) {
            add_segment(&list, segment, members_of(members, segment->uuid),
                        msk_pause_find(overview.pauses, segment->uuid) != NULL);
        }
    }
    return print_list(call, &list, "segments",
                      "There is no segment. Add one with 'masakari-manage segment add'.", 0, error);
}

/* ---- pauses ------------------------------------------------------------------------------ */

bool
msk_status_pauses(MskCommandCall *call, GError **error)
{
    g_auto(Filter) filter = {0};
    g_auto(MskHostOverview) overview = {0};
    g_auto(List) list = new_list((const char *[]){"SEGMENT", "USER", "SINCE", "UNTIL", NULL});

    if (!read_filter(call, &filter, error) ||
        msk_store_host_overview(call->store, &overview, error) != MSK_STORE_DONE) {
        return false;
    }
    for (unsigned i = 0; i < overview.pauses->len; i++) {
        const MskPause *pause = g_ptr_array_index(overview.pauses, i);
        g_autofree char *since = msk_moment_text(pause->since_us, MSK_SHORT_MOMENT);
        g_autofree char *until = pause->until_us != 0
                                     ? msk_moment_text(pause->until_us, MSK_SHORT_MOMENT)
                                     : g_strdup("it is resumed");

        if (filter.segment == NULL || pause->segment_uuid == NULL ||
            g_str_equal(pause->segment_uuid, filter.segment->uuid)) {
            msk_table_add_row(&list.table,
                              (const char *[]){pause->segment != NULL ? pause->segment : "(all)",
                                               pause->user, since, until});
            msk_json_push(list.rows, msk_json_pause(pause));
        }
    }
    return print_list(call, &list, "pauses", "No recovery is paused.", 0, error);
}

/* ---- notifications ----------------------------------------------------------------------- */

static unsigned
read_statuses(const MskCommandCall *call)
{
    const char *name = msk_command_option(call, "--status", "");
    unsigned statuses = 0;

    for (MskNotificationStatus status = 0; status < MSK_N_NOTIFICATION_STATUSES; status++) {
        if (g_str_equal(name, msk_notification_status_name(status)) ||
            (g_str_equal(name, "open") && status <= MSK_NOTIFICATION_ERROR)) {
            statuses |= MSK_STATUS_BIT(status);
        }
    }
    return statuses;
}

/* @payload: (nullable) Returns: (nullable) the most telling of its events. */
static const char *
event_of(const json_t *payload)
{
    const char *detail = json_string_value(json_object_get(payload, "vir_domain_event"));

    return detail != NULL ? detail : json_string_value(json_object_get(payload, "event"));
}

/* @host: its name, or its uuid if it was removed. @instance: (nullable) */
static void
add_notification(List *list, const MskNotification *one, const char *host, const char *instance,
                 MskInstanceNames *names)
{
    json_auto_t *payload = json_loads(one->payload != NULL ? one->payload : "", 0, NULL);
    const char *process = json_string_value(json_object_get(payload, "process_name"));
    const char *status = msk_notification_status_name(one->status);
    g_autofree char *time = msk_moment_text(one->generated_time_us, MSK_SHORT_MOMENT);
    g_autofree char *about = instance != NULL  ? msk_instance_names_label(names, instance, host)
                             : process != NULL ? msk_quoted(process)
                                               : NULL;
    g_autofree char *message =
        msk_instance_names_put_in(names, one->message != NULL ? one->message : "");

    msk_table_add_row(&list->table, (const char *[]){time, one->uuid, host, one->type, about,
                                                     event_of(payload), status, message});
    msk_json_push(
        list->rows,
        json_pack(
            "{s:o, s:o, s:o, s:o, s:o, s:o, s:s, s:o, s:O?}", "uuid", msk_json_text(one->uuid),
            "generated_time", msk_json_time(one->generated_time_us), "type",
            msk_json_text(one->type), "host", msk_json_text(host), "instance",
            msk_json_text(instance), "instance_name",
            msk_json_text(instance != NULL ? msk_instance_names_find(names, instance, NULL) : NULL),
            "status", status, "message", msk_json_text(one->message), "payload", payload));
}

bool
msk_status_notifications(MskCommandCall *call, GError **error)
{
    static const MskSort newest_first = {"id", true};
    g_auto(Filter) filter = {0};
    g_autoptr(GPtrArray) found = NULL;
    g_autoptr(GPtrArray) hosts = NULL;
    g_autoptr(GHashTable) host_names = g_hash_table_new(g_str_hash, g_str_equal);
    g_auto(List) list = new_list((const char *[]){"TIME", "UUID", "HOST", "TYPE", "ABOUT", "EVENT",
                                                  "STATUS", "MESSAGE", NULL});

    if (!read_filter(call, &filter, error)) {
        return false;
    }
    const MskNotificationFilter wanted = {
        .source_host_uuid = filter.host != NULL ? filter.host->uuid : NULL,
        .failover_segment_uuid = filter.segment != NULL ? filter.segment->uuid : NULL,
        .type = msk_command_option(call, "--type", NULL),
        .statuses = read_statuses(call),
        .generated_since_us = filter.since_us};
    const MskPage page = {.sorts = &newest_first,
                          .n_sorts = 1,
                          .limit = filter.instance != NULL ? MAX_LIMIT : filter.limit};

    if (msk_store_notification_list(call->store, &wanted, &page, &found, error) != MSK_STORE_DONE ||
        msk_store_host_list(call->store, NULL, NULL, &hosts, error) != MSK_STORE_DONE) {
        return false;
    }
    for (unsigned i = 0; i < hosts->len; i++) {
        const MskHost *host = g_ptr_array_index(hosts, i);

        (void) g_hash_table_insert(host_names, host->uuid, host->name);
    }
    for (unsigned i = 0; i < found->len && (int64_t) json_array_size(list.rows) < filter.limit;
         i++) {
        const MskNotification *one = g_ptr_array_index(found, i);
        const char *host = g_hash_table_lookup(host_names, one->source_host_uuid);
        g_autofree char *instance = msk_notification_instance(one);
        g_autoptr(GPtrArray) events = NULL;

        /* They have the name of an instance that has left the host. */
        if ((instance != NULL || one->message != NULL) && i < MAX_NAMED &&
            msk_store_events_of(call->store, one->uuid, &events, NULL) == MSK_STORE_DONE) {
            msk_instance_names_learn(filter.names, events);
        }
        if (passes_instance(&filter, instance, host)) {
            add_notification(&list, one, host != NULL ? host : one->source_host_uuid, instance,
                             filter.names);
        }
    }
    g_autofree char *nothing = explain_no_match(&filter, "notification");

    return print_list(call, &list, "notifications", nothing, filter.limit, error);
}

/* ---- events ------------------------------------------------------------------------------ */

static bool
check_kind(const char *kind, GError **error)
{
    MskEventKind known = MSK_N_EVENT_KINDS;

    if (kind != NULL && !msk_event_kind_from_name(kind, &known)) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "'%s' is not a kind of event; the column KIND of 'masakari-status events' "
                    "shows them",
                    kind);
        return false;
    }
    return true;
}

/* As msk_store_events_find(), but repeats are left out and do not count towards the limit. */
static GPtrArray *
find_events(MskStore *store, MskEventFilter wanted, MskInstanceNames *names, GError **error)
{
    for (int64_t n_wanted = wanted.limit;; wanted.limit *= 4) {
        g_autoptr(GHashTable) repeats = msk_event_repeats_new();
        g_autoptr(GPtrArray) found = NULL;

        if (msk_store_events_find(store, &wanted, &found, error) != MSK_STORE_DONE) {
            return NULL;
        }
        bool has_all = found->len < wanted.limit || wanted.limit >= MAX_LIMIT;

        msk_instance_names_learn(names, found);
        for (unsigned i = found->len; i > 0; i--) {
            if (msk_event_is_repeat(repeats, g_ptr_array_index(found, i - 1))) {
                g_ptr_array_remove_index(found, i - 1);
            }
        }
        if (has_all || found->len >= n_wanted) {
            return g_steal_pointer(&found);
        }
    }
}

bool
msk_status_events(MskCommandCall *call, GError **error)
{
    const char *kind = msk_command_option(call, "--kind", NULL);
    g_auto(Filter) filter = {0};
    g_autoptr(GPtrArray) found = NULL;
    g_autoptr(GPtrArray) shown = g_ptr_array_new();
    g_auto(List) list = new_list((const char *[]){"TIME", "HOST", "KIND", "TEXT", NULL});

    if (!check_kind(kind, error) || !read_filter(call, &filter, error)) {
        return false;
    }
    bool is_by_name = filter.instance != NULL && !g_uuid_string_is_valid(filter.instance);
    const MskEventFilter wanted = {.notification_uuid =
                                       msk_command_option(call, "--notification", NULL),
                                   .host_uuid = filter.host != NULL ? filter.host->uuid : NULL,
                                   .instance_uuid = is_by_name ? NULL : filter.instance,
                                   .kind = kind,
                                   .since_us = filter.since_us,
                                   .until_us = filter.until_us,
                                   .limit = is_by_name ? MAX_LIMIT : filter.limit};

    found = find_events(call->store, wanted, filter.names, error);
    if (found == NULL) {
        return false;
    }
    for (unsigned i = 0; i < found->len && shown->len < filter.limit; i++) {
        MskEvent *event = g_ptr_array_index(found, i);

        if (passes_instance(&filter, msk_event_get(event, "instance"),
                            msk_event_get(event, "host"))) {
            g_ptr_array_add(shown, event);
        }
    }
    g_ptr_array_sort(shown, msk_event_compare_times);
    for (unsigned i = 0; i < shown->len; i++) {
        const MskEvent *event = g_ptr_array_index(shown, i);
        g_autofree char *time = msk_moment_text(event->at_us, MSK_SHORT_MOMENT);
        g_autofree char *text = msk_instance_names_event_text(filter.names, event);

        msk_table_add_row(&list.table, (const char *[]){time, msk_event_get(event, "host"),
                                                        msk_event_type(event->kind)->name, text});
        msk_json_push(list.rows, msk_json_event(event, filter.names));
    }
    g_autofree char *nothing = explain_no_match(&filter, "event");

    return print_list(call, &list, "events", nothing, filter.limit, error);
}
