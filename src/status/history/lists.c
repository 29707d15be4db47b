/* SPDX-License-Identifier: Apache-2.0 */

/* masakari-status notifications and events: rows of the database, as they are. */

#include "status/common/commands.h"
#include "status/common/list.h"

/* @payload: (nullable) Returns: (nullable) the most telling of its events. */
static const char *
event_of(const json_t *payload)
{
    const char *detail = json_string_value(json_object_get(payload, "vir_domain_event"));

    return detail != NULL ? detail : json_string_value(json_object_get(payload, "event"));
}

static void
add_notification(MskTable *table, const json_t *row)
{
    const json_t *payload = json_object_get(row, "payload");
    const char *name = msk_text_at(row, "instance_name");
    const char *instance = name != NULL ? name : msk_text_at(row, "instance");
    const char *subject = instance != NULL ? instance : msk_text_at(payload, "process_name");
    g_autofree char *about = subject != NULL ? msk_quoted(subject) : NULL;
    g_autofree char *time = msk_moment_at(row, "generated_time");

    msk_table_add_row(table,
                      (const char *[]){time, msk_text_at(row, "uuid"), msk_text_at(row, "host"),
                                       msk_text_at(row, "type"), about, event_of(payload),
                                       msk_text_at(row, "status"), msk_text_at(row, "text")});
}

bool
msk_status_notifications(MskCommandCall *call, GError **error)
{
    static const MskListCommand list = {
        .view = msk_view_notifications,
        .key = "notifications",
        .heading = {"TIME", "UUID", "HOST", "TYPE", "ABOUT", "EVENT", "STATUS", "MESSAGE"},
        .add_row = add_notification};

    return msk_print_list(call, &list, error);
}

static void
add_event(MskTable *table, const json_t *row)
{
    g_autofree char *time = msk_moment_at(row, "time");

    msk_table_add_row(table, (const char *[]){time, msk_text_at(row, "host"),
                                              msk_text_at(row, "kind"), msk_text_at(row, "text")});
}

bool
msk_status_events(MskCommandCall *call, GError **error)
{
    static const MskListCommand list = {.view = msk_view_events,
                                        .key = "events",
                                        .heading = {"TIME", "HOST", "KIND", "TEXT"},
                                        .add_row = add_event};

    return msk_print_list(call, &list, error);
}
