/* SPDX-License-Identifier: Apache-2.0 */
#include "rest/rest.h"

#include "api/authenticate.h"
#include "api/authorize.h"
#include "api/query.h"
#include "rest/console.h"
#include "rest/route.h"
#include "store/db/store_options.h"

#include <string.h>

#define MAX_MOUNTS 4
/* Database connections. The views use five at most, so commands always find one. */
#define IDLE_CONNECTIONS 2u
#define MORE_CONNECTIONS 6u

struct MskRest {
    GMutex lock; /* guards config and store */
    MskConfig *config;
    MskConfig *first_config; /* a reload does not change the database */
    MskStore *store;         /* (nullable) */
    MskViewCache *views;
    MskApiMount mounts[MAX_MOUNTS];
};

/* ---- routing ----------------------------------------------------------------------------- */

/* @path: percent-encoded. @ret_ids: (nullable) (out) only for a path that is known to match. */
static bool
matches(const char *pattern, const char *path, char **ret_ids)
{
    while (*pattern != '\0' && *path != '\0') {
        size_t size = strcspn(path, "/");

        if (*pattern == '{' && size > 0) {
            if (ret_ids != NULL) {
                *ret_ids++ = g_uri_unescape_segment(path, path + size, NULL);
            }
            pattern = strchr(pattern, '}') + 1; /* every pattern closes its braces */
            path += size;
        } else if (*pattern++ != *path++) {
            return false;
        }
    }
    return *pattern == '\0' && *path == '\0';
}

/* A name may have a slash, which the decoded path cannot tell from a separator.
 * Returns: (transfer full) the path below the prefix, percent-encoded. */
static char *
encoded_path(const MskApiCall *call)
{
    g_autofree char *sent = g_strndup(call->http->target, strcspn(call->http->target, "?"));
    bool has_slash = strstr(sent, "%2F") != NULL || strstr(sent, "%2f") != NULL;

    return has_slash && g_str_has_prefix(sent, MSK_REST_PREFIX "/")
               ? g_strdup(sent + strlen(MSK_REST_PREFIX))
               : msk_path_encode(call->path);
}

/* Returns: (nullable) NULL when the call was answered. */
static const MskRestRoute *
find_route(const MskRestRoute *const *tables, MskApiCall *call)
{
    g_autofree char *path = encoded_path(call);
    g_autofree char *text = g_uri_unescape_string(path, NULL);
    bool is_text = text != NULL && *path == '/' && g_utf8_validate(text, -1, NULL);
    const char *allowed = NULL;

    for (const MskRestRoute *const *table = tables; is_text && *table != NULL; table++) {
        for (const MskRestRoute *route = *table; route->method != NULL; route++) {
            if (!matches(route->path, path + 1, NULL)) {
                continue;
            }
            if (g_str_equal(route->method, call->http->method)) {
                (void) matches(route->path, path + 1, call->ids); /* it does */
                return route;
            }
            allowed = route->method;
        }
    }
    if (allowed != NULL) {
        msk_rest_fault(call, 405, "this route takes only %s", allowed);
        msk_http_response_add_header(call->response, "Allow", allowed);
    } else {
        msk_rest_fault(call, 404,
                       "there is no such route; " MSK_REST_PREFIX "/openapi.json lists them");
    }
    return NULL;
}

/* ---- serving ----------------------------------------------------------------------------- */

/* A page of another site cannot send this type without the browser asking first.
 * Returns: false when the call was answered. */
static bool
read_body(MskApiCall *call)
{
    const MskHttpRequest *http = call->http;
    const char *header = msk_http_request_header(http, "Content-Type");
    g_autofree char *type = header != NULL ? g_strndup(header, strcspn(header, "; ")) : NULL;
    json_error_t mistake;

    if (type == NULL || g_ascii_strcasecmp(type, "application/json") != 0) {
        msk_rest_fault(call, 415, "the body has to be JSON; send Content-Type: application/json");
        return false;
    }
    call->body = http->body_size == 0
                     ? json_object()
                     : json_loadb(http->body, http->body_size, JSON_REJECT_DUPLICATES, &mistake);
    if (!json_is_object(call->body)) {
        msk_rest_fault(call, 400, "the body is not a JSON object: %s",
                       call->body == NULL ? mistake.text : "it is an array");
        return false;
    }
    return true;
}

/* Returns: false when the call was answered. */
static bool
admit(MskApiCall *call, const MskRestRoute *route)
{
    return (route->policy == MSK_REST_PUBLIC ||
            (msk_call_authenticate(call) && msk_call_authorize(call, route->policy))) &&
           (g_str_equal(route->method, "GET") || read_body(call)) &&
           msk_http_request_take_place(call->http);
}

static MskConfig *
ref_config(MskRest *self)
{
    g_mutex_lock(&self->lock);
    MskConfig *config = msk_config_ref(self->config);

    g_mutex_unlock(&self->lock);
    return config;
}

/* These routes have connections of their own, so that no view holds up a notification. An API that
 * is never asked for a view opens none. Returns: (nullable) */
static MskStore *
open_store(MskRest *self, GError **error)
{
    g_autoptr(GMutexLocker) locker = g_mutex_locker_new(&self->lock);

    if (self->store == NULL) {
        MskStoreOptions options = msk_store_options(self->first_config);

        options.max_connections = IDLE_CONNECTIONS;
        options.max_overflow = MORE_CONNECTIONS;
        self->store = msk_store_open(&options, error);
    }
    return self->store;
}

static void
serve_route(MskApiCall *api, void *data)
{
    MskRest *self = data;
    const MskRestRoute *const tables[] = {msk_rest_view_routes, msk_rest_command_routes(),
                                          msk_rest_sign_in_routes, NULL};
    g_autoptr(GError) error = NULL;
    g_autoptr(MskConfig) config = ref_config(self);
    MskRestCall call = {.api = api,
                        .route = find_route(tables, api),
                        .config = config,
                        .store = open_store(self, &error),
                        .views = self->views,
                        .tables = tables,
                        .status = 200};
    json_t *answer = call.store != NULL && call.route != NULL && admit(api, call.route)
                         ? call.route->handle(&call, &error)
                         : NULL;

    if (answer != NULL) {
        msk_call_reply(api, call.status, answer);
    } else if (error != NULL) {
        msk_rest_fault_error(api, error);
    }
    bool has_worked = call.route != NULL && api->response->status < 300;
    bool only_reads = has_worked && g_str_equal(call.route->method, "GET");

    api->is_routine = only_reads; /* consoles poll */
    if (has_worked && call.route->policy != MSK_REST_PUBLIC && (!only_reads || call.has_changed)) {
        msk_view_cache_drop(self->views);
    }
    msk_http_response_add_header(api->response, "Cache-Control", "no-store");
    msk_http_response_add_header(api->response, "X-Content-Type-Options", "nosniff");
}

MskRest *
msk_rest_new(MskConfig *config)
{
    MskRest *self = g_new0(MskRest, 1);
    const MskApiMount mounts[MAX_MOUNTS] = {
        {MSK_REST_PREFIX, serve_route, self, NULL},
        {MSK_CONSOLE_PREFIX, msk_console_serve, NULL, msk_console_is_available},
    };

    g_mutex_init(&self->lock);
    self->config = msk_config_ref(config);
    self->first_config = msk_config_ref(config);
    self->views = msk_view_cache_new();
    memcpy(self->mounts, mounts, sizeof mounts);
    return self;
}

void
msk_rest_free(MskRest *self)
{
    if (self != NULL && msk_view_cache_free(self->views)) {
        msk_config_unref(self->config);
        msk_config_unref(self->first_config);
        msk_store_free(self->store);
        g_mutex_clear(&self->lock);
        g_free(self);
    }
}

void
msk_rest_reload(MskRest *self, MskConfig *config)
{
    g_mutex_lock(&self->lock);
    msk_config_unref(self->config);
    self->config = msk_config_ref(config);
    g_mutex_unlock(&self->lock);
    msk_view_cache_drop(self->views);
}

const MskApiMount *
msk_rest_mounts(const MskRest *self)
{
    return self->mounts;
}
