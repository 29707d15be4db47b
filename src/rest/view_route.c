/* SPDX-License-Identifier: Apache-2.0 */
#include "rest/view_route.h"

#include "base/error.h"
#include "base/number.h"
#include "rest/view_cache.h"

#include <string.h>

static bool
is_of_page(const MskViewRoute *route, const char *name)
{
    return route->list != NULL && (g_str_equal(name, "limit") || g_str_equal(name, "marker"));
}

/* A mistyped filter must not widen the answer, which may be passed on to a tenant. */
static bool
check_names(const MskViewRoute *route, const MskQuery *fields, GError **error)
{
    const GPtrArray *names = msk_query_names(fields);

    for (unsigned i = 0; i < names->len; i++) {
        const char *name = g_ptr_array_index(names, i);

        if (!g_strv_contains(route->parameters, name) && !is_of_page(route, name)) {
            g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                        "this route has no parameter '%s'; " MSK_REST_PREFIX
                        "/openapi.json lists those that it has",
                        name);
            return false;
        }
    }
    return true;
}

/* @key: (inout) */
static bool
set_parameter(MskViewQuery *query, GString *key, const char *name, const char *text, GError **error)
{
    if (*text == '\0' || !g_utf8_validate(text, -1, NULL)) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "the parameter %s is empty or has a NUL; give it a value, or leave it out",
                    name);
        return false;
    }
    g_string_append_printf(key, " %s %zu:%s", name, strlen(text), text);
    return msk_view_query_set(query, name, text, error);
}

static bool
read_query(const MskRestCall *call, const MskQuery *fields, MskViewQuery *query, GString *key,
           GError **error)
{
    const MskViewRoute *route = call->route->data;

    for (const char *const *name = route->parameters; *name != NULL; name++) {
        g_autoptr(GPtrArray) values = msk_query_all(fields, *name);

        for (unsigned i = 0; i < values->len; i++) {
            if (!set_parameter(query, key, *name, g_ptr_array_index(values, i), error)) {
                return false;
            }
        }
    }
    if (route->has_live_search && msk_query_last(fields, "live") == NULL) {
        query->is_live = query->instance != NULL || query->project != NULL;
    }
    query->limit = MIN(query->limit, MAX(call->api->settings->max_limit, 1));
    return route->in_path == NULL ||
           set_parameter(query, key, route->in_path, call->api->ids[0], error);
}

static bool
read_page(const MskRestCall *call, const MskQuery *fields, MskViewRequest *request, GError **error)
{
    const char *limit = msk_query_last(fields, "limit");
    const char *marker = msk_query_last(fields, "marker");
    g_auto(GStrv) parts = g_strsplit(marker != NULL ? marker : "0-0", "-", -1);
    g_auto(MskViewQuery) page = {.limit = MSK_VIEW_MAX_LIMIT};
    int64_t id = 0;
    int64_t offset = 0;

    if (g_strv_length(parts) != 2 || !msk_parse_int64(parts[0], 0, G_MAXUINT32, &id) ||
        !msk_parse_int64(parts[1], 0, G_MAXINT32, &offset)) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "'%s' is not a marker of this list; use the next_marker of a page", marker);
        return false;
    }
    if (limit != NULL && !msk_view_query_set(&page, "limit", limit, error)) {
        return false;
    }
    request->id = (guint32) id;
    request->offset = (size_t) offset;
    request->limit = (size_t) MIN(page.limit, MAX(call->api->settings->max_limit, 1));
    return true;
}

json_t *
msk_rest_show_view(MskRestCall *call, GError **error)
{
    const MskViewRoute *route = call->route->data;
    g_autoptr(MskQuery) fields = msk_query_parse(call->api->query_text);
    g_autoptr(GString) key = g_string_new(call->route->path);
    g_auto(MskViewQuery)
        query = {.config = call->config, .store = call->store, .is_live = route->is_live};
    MskViewRequest request = {.view = route->view, .query = &query, .list = route->list};
    unsigned retry_s = 0;

    if (fields == NULL) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID, "the query is not valid UTF-8");
        return NULL;
    }
    if (!check_names(route, fields, error) || !read_query(call, fields, &query, key, error) ||
        (route->list != NULL && !read_page(call, fields, &request, error))) {
        return NULL;
    }
    request.key = key->str;
    msk_http_request_leave_place(call->api->http);
    GString *page = msk_view_cache_get(call->views, &request, &retry_s, error);

    if (page != NULL) {
        msk_call_reply_text(call->api, 200, page);
    } else if (retry_s > 0) {
        msk_rest_fault_retry(call->api, retry_s,
                             "too many costly requests; they must leave room for recoveries, so "
                             "repeat this one later");
    }
    return NULL;
}
