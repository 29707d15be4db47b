/* SPDX-License-Identifier: Apache-2.0 */
#include "operate/assess/remote_segments.h"

#include "monitor/common/api_access.h"

#include <jansson.h>

#define MAX_PAGES  1000u
#define TIMEOUT_US (30 * G_TIME_SPAN_SECOND)

typedef struct {
    MskKeystoneSession *session;
    const char *url;
    const char *path;
    const char *member; /* of the answer, which has the list */
    const char *rule;
} List;

void
msk_remote_segments_clear(MskRemoteSegments *self)
{
    g_clear_pointer(&self->url, g_free);
    g_clear_pointer(&self->segments, g_ptr_array_unref);
    g_clear_pointer(&self->hosts, g_ptr_array_unref);
}

/* Returns: (transfer full) (nullable) */
static char *
text_at(const json_t *row, const char *key)
{
    return g_strdup(json_string_value(json_object_get(row, key)));
}

static bool
has_names(const json_t *rows)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);

        if (!json_is_string(json_object_get(row, "uuid")) ||
            !json_is_string(json_object_get(row, "name")) ||
            !json_is_integer(json_object_get(row, "id"))) {
            return false;
        }
    }
    return json_is_array(rows);
}

/* @marker: the ID of the last row so far, or 0. Returns: (transfer full) (nullable) an array. */
static json_t *
read_page(const List *list, int64_t marker, GError **error)
{
    /* Segments have "enabled" only from 1.2 on, which older releases would refuse. */
    static const char *const headers[] = {"OpenStack-API-Version: instance-ha latest", NULL};
    g_autofree char *after = g_strdup_printf("&marker=%" G_GINT64_FORMAT, marker);
    g_autofree char *path =
        g_strconcat(list->path, "?sort_key=id&sort_dir=desc", marker != 0 ? after : "", NULL);
    const MskKeystoneCall call = {.method = "GET",
                                  .endpoint = list->url,
                                  .path = path,
                                  .headers = headers,
                                  .deadline_mono_us = g_get_monotonic_time() + TIMEOUT_US};
    g_auto(MskHttpAnswer) answer = {0};

    if (!msk_keystone_session_call(list->session, &call, &answer, error)) {
        g_prefix_error(error, "cannot list the %s of Masakari: ", list->member);
        return NULL;
    }
    if (answer.status == 403) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_DENIED,
                    "Masakari at %s does not let the account list its %s; that needs the role "
                    "admin, or the rule %s in its policy",
                    list->url, list->member, list->rule);
        return NULL;
    }
    json_auto_t *root = json_loadb(answer.body, answer.body_length, 0, NULL);
    json_t *rows = json_object_get(root, list->member);

    if (answer.status != 200 || !has_names(rows)) {
        g_autofree char *said = msk_api_message_of(&answer);

        g_set_error(
            error, MSK_ERROR, MSK_ERROR_UNAVAILABLE,
            "Masakari at %s answers %u without a list of %s (%s); check the service, and its "
            "endpoint in Keystone's catalog",
            list->url, answer.status, list->member, said);
        return NULL;
    }
    return json_incref(rows);
}

/* A page has no link to the next, and its size is the server's choice, so an empty one is the end.
 * Returns: (transfer full) (nullable) an array. */
static json_t *
read_list(const List *list, GError **error)
{
    json_auto_t *all = json_array();
    int64_t marker = 0;

    for (unsigned i = 0; i < MAX_PAGES; i++) {
        json_auto_t *rows = read_page(list, marker, error);
        size_t n = json_array_size(rows);

        if (n == 0) {
            return rows != NULL ? json_incref(all) : NULL;
        }
        marker = json_integer_value(json_object_get(json_array_get(rows, n - 1), "id"));
        (void) json_array_extend(all, rows); /* needs only memory */
    }
    g_set_error(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE,
                "Masakari at %s lists more than %u pages of %s; check the proxy in front of it",
                list->url, MAX_PAGES, list->member);
    return NULL;
}

static MskSegment *
segment_from(const json_t *row)
{
    MskSegment *segment = g_new0(MskSegment, 1);

    *segment = (MskSegment){.uuid = text_at(row, "uuid"),
                            .name = text_at(row, "name"),
                            .service_type = text_at(row, "service_type"),
                            .description = text_at(row, "description"),
                            .recovery_method = text_at(row, "recovery_method"),
                            .enabled = !json_is_false(json_object_get(row, "enabled"))};
    return segment;
}

static MskHost *
host_from(const json_t *row, const MskSegment *segment)
{
    MskHost *host = g_new0(MskHost, 1);

    *host = (MskHost){.meta.id = json_integer_value(json_object_get(row, "id")),
                      .uuid = text_at(row, "uuid"),
                      .name = text_at(row, "name"),
                      .type = text_at(row, "type"),
                      .control_attributes = text_at(row, "control_attributes"),
                      .failover_segment_id = g_strdup(segment->uuid),
                      .reserved = json_is_true(json_object_get(row, "reserved")),
                      .on_maintenance = json_is_true(json_object_get(row, "on_maintenance")),
                      .segment = msk_segment_copy(segment)};
    return host;
}

static int
newest_first(const void *a, const void *b)
{
    int64_t left = (*(const MskHost *const *) a)->meta.id;
    int64_t right = (*(const MskHost *const *) b)->meta.id;

    return (left < right) - (left > right);
}

static bool
read_hosts(MskKeystoneSession *session, const MskSegment *segment, MskRemoteSegments *into,
           GError **error)
{
    g_autofree char *id = g_uri_escape_string(segment->uuid, NULL, false);
    g_autofree char *path = g_strdup_printf("/segments/%s/hosts", id);
    json_auto_t *rows = read_list(
        &(List){session, into->url, path, "hosts", "os_masakari_api:os-hosts:index"}, error);

    for (size_t i = 0; i < json_array_size(rows); i++) {
        g_ptr_array_add(into->hosts, host_from(json_array_get(rows, i), segment));
    }
    return rows != NULL;
}

/* Returns: (transfer full) (nullable) */
static char *
find_url(const MskKeystoneToken *token, MskKeystoneFilter filter)
{
    static const char *const types[] = {"instance-ha", "ha"};
    static const char *const any_interface[] = {"public", "internal", "admin", NULL};
    const char *const *const choices[] = {filter.interfaces, any_interface};

    filter.name = NULL;
    for (size_t i = 0; i < G_N_ELEMENTS(choices); i++) {
        for (size_t k = 0; k < G_N_ELEMENTS(types); k++) {
            filter.interfaces = choices[i];
            filter.type = types[k];
            const char *url = msk_keystone_token_endpoint(token, &filter, NULL);

            if (url != NULL) {
                return msk_api_access_endpoint_of(url, "v1");
            }
        }
    }
    return NULL;
}

bool
msk_remote_segments_read(MskNovaLink *nova, MskRemoteSegments *ret, GError **error)
{
    MskKeystoneSession *session = msk_nova_link_session(nova);
    g_autoptr(MskKeystoneToken) token = msk_nova_link_token(nova, error);

    ret->segments = g_ptr_array_new_with_free_func((GDestroyNotify) msk_segment_free);
    ret->hosts = g_ptr_array_new_with_free_func((GDestroyNotify) msk_host_free);
    ret->url = token != NULL ? find_url(token, *msk_nova_link_filter(nova)) : NULL;
    if (ret->url == NULL) {
        return token != NULL;
    }
    json_auto_t *rows = read_list(
        &(List){session, ret->url, "/segments", "segments", "os_masakari_api:segments:index"},
        error);

    for (size_t i = 0; i < json_array_size(rows); i++) {
        MskSegment *segment = segment_from(json_array_get(rows, i));

        g_ptr_array_add(ret->segments, segment);
        if (!read_hosts(session, segment, ret, error)) {
            return false;
        }
    }
    g_ptr_array_sort(ret->hosts, newest_first);
    return rows != NULL;
}
