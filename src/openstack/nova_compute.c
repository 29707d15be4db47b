/* SPDX-License-Identifier: Apache-2.0 */
#include "openstack/nova_compute.h"

#include <string.h>

#include "base/datetime.h"
#include "base/error.h"
#include "compute/nova_client.h"
#include "openstack/nova_json.h"
#include "openstack/nova_link.h"

#define MAX_PAGES       1000
#define GROUPS_PER_PAGE 100u
/* The groups of so many servers are read one by one, rather than all groups of a large cloud. */
#define FEW_SERVERS   256u
#define GROUP_THREADS 8u
/* Dates have whole seconds, and Nova's own machines need not agree to the second either. */
#define CLOCK_MARGIN_US INT64_C(5000000)
/* Where no answer has a date, as behind uwsgi; with clocks that differ by more no token is good. */
#define UNKNOWN_CLOCK_MARGIN_US INT64_C(300000000)
/* The hypervisor answers in 0.1 s, but Nova takes 60 s to fail when nova-compute is down. */
#define HYPERVISOR_TIMEOUT_US INT64_C(10000000)

/* A list that has not come by then may be waiting for a cell that hangs. */
#define CHECK_CELL_AFTER_US INT64_C(1000000)
/* Nova's default service_down_time. */
#define SERVICE_DOWN_US (INT64_C(60) * G_USEC_PER_SEC)

typedef struct {
    MskCompute head;
    MskNovaLink *link;
} NovaCompute;

static MskNovaLink *
link_of(MskCompute *compute)
{
    return ((NovaCompute *) compute)->link;
}

/* Returns: (transfer full) "/servers/@uuid@rest" */
static char *
server_path(const char *uuid, const char *rest)
{
    g_autofree char *id = g_uri_escape_string(uuid, NULL, false);

    return g_strconcat("/servers/", id, rest, NULL);
}

/* ---- requests that read --------------------------------------------------------------------- */

static bool
get(MskCompute *compute, MskComputeCall *call, const char *what, const char *path, unsigned minor,
    MskHttpAnswer *ret, GError **error)
{
    const MskNovaRequest request = {.what = what, .method = "GET", .path = path, .minor = minor};

    return msk_nova_link_send(link_of(compute), call, &request, ret, error);
}

/* @reason: (transfer full). Returns: whether Nova has no such thing; any other reason is an @error.
 */
static bool
is_not_found(GError *reason, GError **error)
{
    if (g_error_matches(reason, MSK_ERROR, MSK_ERROR_NOT_FOUND)) {
        g_error_free(reason);
        return true;
    }
    g_propagate_error(error, reason);
    return false;
}

/*
 * Nova's scattered lists leave out a cell whose database does not answer, with status 200 and
 * without a word. The list of hypervisors reads one cell after another and fails instead.
 */

/* Whether all cells answer: below MSK_NOVA_DOWN_CELLS the only way to tell a host that is not there
 * from one in such a cell. */
static bool
check_all_cells(MskCompute *compute, MskComputeCall *call, const char *host, GError **error)
{
    g_autofree char *pattern = g_uri_escape_string(host, NULL, false);
    g_autofree char *path =
        g_strconcat("/os-hypervisors?hypervisor_hostname_pattern=", pattern, NULL);
    g_auto(MskHttpAnswer) answer = {0};
    GError *reason = NULL;

    return get(compute, call, "ask whether all cells answer", path, 0, &answer, &reason) ||
           is_not_found(reason, error); /* no such hypervisor, in any of them */
}

/* Nova reads the rows at once, waits a minute for a cell that hangs, and only then compares their
 * heartbeats with its clock. Such a list shows every service as down. */
static GPtrArray *
read_services(MskCompute *compute, MskComputeCall *call, const char *what, const char *path,
              unsigned minor, GError **error)
{
    int64_t asked_mono_us = g_get_monotonic_time();
    g_auto(MskHttpAnswer) answer = {0};
    GPtrArray *services = get(compute, call, what, path, minor, &answer, error)
                              ? msk_nova_parse_services(answer.body, answer.body_length, error)
                              : NULL;
    int64_t took_us = g_get_monotonic_time() - asked_mono_us;
    int64_t asked_us = g_get_real_time() - took_us;
    int64_t ahead_us = 0;

    if (services == NULL || took_us < SERVICE_DOWN_US / 2) {
        return services;
    }
    (void) msk_nova_link_clock(link_of(compute), &ahead_us); /* or the clocks are taken to agree */
    for (unsigned i = 0; i < services->len; i++) {
        MskComputeService *one = g_ptr_array_index(services, i);

        one->up = one->up ||
                  (!one->forced_down && one->updated_us > asked_us + ahead_us - SERVICE_DOWN_US);
    }
    return services;
}

static MskComputeService *
get_service(MskCompute *compute, MskComputeCall *call, const char *host, const char *binary,
            GError **error)
{
    g_autofree char *what = g_strdup_printf("look for %s of host '%s'", binary, host);
    g_autofree char *host_text = g_uri_escape_string(host, NULL, false);
    g_autofree char *binary_text = g_uri_escape_string(binary, NULL, false);
    g_autofree char *path =
        g_strdup_printf("/os-services?host=%s&binary=%s", host_text, binary_text);
    g_autoptr(GPtrArray) services = NULL;
    unsigned minor = 0;

    if (!msk_nova_link_minor(link_of(compute), call, &minor, error)) {
        return NULL;
    }
    bool tells_down_cells = minor >= MSK_NOVA_DOWN_CELLS;

    services = read_services(compute, call, what, path,
                             tells_down_cells ? MSK_NOVA_DOWN_CELLS : MSK_NOVA_FLOOR, error);
    if (services == NULL) {
        return NULL;
    }
    for (unsigned i = 0; i < services->len; i++) {
        MskComputeService *service = g_ptr_array_index(services, i);

        if (strcmp(service->host, host) != 0 || strcmp(service->binary, binary) != 0) {
            continue;
        }
        if (service->id == NULL) {
            g_set_error(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE,
                        "Could not %s: the database of its cell does not answer Nova", what);
            return NULL;
        }
        return g_ptr_array_steal_index(services, i);
    }
    if (tells_down_cells || check_all_cells(compute, call, host, error)) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_NOT_FOUND, "Nova has no %s on a host '%s'", binary,
                    host);
    }
    return NULL;
}

static bool
find_host(MskCompute *compute, MskComputeCall *call, const char *host, GError **error)
{
    g_autoptr(MskComputeService) service =
        get_service(compute, call, host, MSK_NOVA_COMPUTE, error);

    return service != NULL;
}

static MskServer *
get_server(MskCompute *compute, MskComputeCall *call, const MskServerRef *ref, GError **error)
{
    g_autofree char *what = g_strdup_printf("look at server %s", ref->uuid);
    g_autofree char *path = server_path(ref->uuid, "");
    g_auto(MskHttpAnswer) answer = {0};

    return get(compute, call, what, path, 0, &answer, error)
               ? msk_nova_parse_server(answer.body, answer.body_length, error)
               : NULL;
}

typedef bool (*ParsePage)(const char *body, size_t length, GPtrArray *into, char **ret_marker,
                          GError **error);

/* Adds what all pages of a list have. @request: a GET for the first page.
 * @ret_cell_answered: (out) (nullable) whether the last page has entries; an empty one may be that
 * of a cell that did not answer. */
static bool
list_pages(MskCompute *compute, MskComputeCall *call, MskNovaRequest request, ParsePage parse,
           GPtrArray *into, bool *ret_cell_answered, GError **error)
{
    const char *path = request.path;
    g_autofree char *marker = NULL;

    request.method = "GET";
    for (int page = 0; page < MAX_PAGES; page++) {
        g_autofree char *page_path =
            marker == NULL ? g_strdup(path)
                           : g_strdup_printf("%s%cmarker=%s", path,
                                             strchr(path, '?') != NULL ? '&' : '?', marker);
        g_auto(MskHttpAnswer) answer = {0};
        unsigned n_before = into->len;

        g_clear_pointer(&marker, g_free);
        request.path = page_path;
        if (!msk_nova_link_send(link_of(compute), call, &request, &answer, error) ||
            !parse(answer.body, answer.body_length, into, &marker, error)) {
            return false;
        }
        if (marker == NULL) {
            if (ret_cell_answered != NULL) {
                *ret_cell_answered = into->len > n_before;
            }
            return true;
        }
    }
    g_set_error(error, MSK_ERROR, MSK_ERROR_INTERNAL,
                "Could not %s: there are more than %d pages of them", request.what, MAX_PAGES);
    return false;
}

static bool
has_server(const GPtrArray *servers, const char *uuid)
{
    for (unsigned i = 0; i < servers->len; i++) {
        if (strcmp(((const MskServer *) g_ptr_array_index(servers, i))->uuid, uuid) == 0) {
            return true;
        }
    }
    return false;
}

/* Adds a server that the list lacks, unless it is deleted: soft-deleted ones are in no list. */
static bool
add_missing_server(MskCompute *compute, MskComputeCall *call, const char *uuid, GPtrArray *servers,
                   GError **error)
{
    GError *reason = NULL;
    MskServer *server = get_server(compute, call, &(MskServerRef){.uuid = uuid}, &reason);

    if (server == NULL) {
        return is_not_found(reason, error);
    }
    if (server->vm_state == MSK_VM_DELETED) {
        msk_server_free(server);
    } else {
        g_ptr_array_add(servers, server);
    }
    return true;
}

/* Adds the servers that the hypervisors of @host have and @servers lacks; see check_all_cells(). */
static bool
add_servers_of_hypervisors(MskCompute *compute, MskComputeCall *call, const char *host,
                           GPtrArray *servers, GError **error)
{
    /* Hypervisors have a name of their own: the host's, with or without its domain. */
    g_autofree char *label = g_strndup(host, strcspn(host, "."));
    g_autofree char *pattern = g_uri_escape_string(label, NULL, false);
    g_autofree char *what = g_strdup_printf("look whether host '%s' has servers", host);
    g_autofree char *path = g_strconcat(
        "/os-hypervisors/detail?with_servers=True&hypervisor_hostname_pattern=", pattern, NULL);
    g_auto(MskHttpAnswer) answer = {0};
    g_autoptr(GPtrArray) uuids = NULL;
    GError *reason = NULL;

    if (!get(compute, call, what, path, 0, &answer, &reason)) {
        return is_not_found(reason, error);
    }
    uuids = msk_nova_parse_hypervisors(answer.body, answer.body_length, host, error);
    for (unsigned i = 0; uuids != NULL && i < uuids->len; i++) {
        const char *uuid = g_ptr_array_index(uuids, i);

        if (!has_server(servers, uuid) &&
            !add_missing_server(compute, call, uuid, servers, error)) {
            return false;
        }
    }
    return uuids != NULL;
}

/* The microversion that tells pinned zones reads each server's request spec too. A list must not
 * fail for that, so after an internal error of Nova it is read without them. */
static bool
list_server_pages(MskCompute *compute, MskComputeCall *call, MskNovaRequest request,
                  GPtrArray *into, bool *ret_cell_answered, GError **error)
{
    g_autoptr(GError) reason = NULL;
    unsigned minor = 0;

    if (!msk_nova_link_minor(link_of(compute), call, &minor, error)) {
        return false;
    }
    request.minor = minor >= MSK_NOVA_PINNED_ZONE ? MSK_NOVA_PINNED_ZONE : MSK_NOVA_FLOOR;
    if (list_pages(compute, call, request, msk_nova_parse_servers, into, ret_cell_answered,
                   &reason)) {
        return true;
    }
    if (request.minor == MSK_NOVA_FLOOR || call->status != 500) {
        g_propagate_error(error, g_steal_pointer(&reason));
        return false;
    }
    g_ptr_array_set_size(into, 0);
    request.minor = MSK_NOVA_FLOOR;
    return list_pages(compute, call, request, msk_nova_parse_servers, into, ret_cell_answered,
                      error);
}

static GPtrArray *
list_servers(MskCompute *compute, MskComputeCall *call, const char *host, GError **error)
{
    g_autoptr(GPtrArray) servers = g_ptr_array_new_with_free_func((GDestroyNotify) msk_server_free);

    if (host == NULL) {
        const MskNovaRequest all = {.what = "list all servers",
                                    .path = "/servers/detail?all_tenants=True"};

        return list_server_pages(compute, call, all, servers, NULL, error)
                   ? g_steal_pointer(&servers)
                   : NULL;
    }
    g_autofree char *what = g_strdup_printf("list the servers of host '%s'", host);
    g_autofree char *host_text = g_uri_escape_string(host, NULL, false);
    g_autofree char *path = g_strdup_printf("/servers/detail?all_tenants=True&host=%s", host_text);
    bool cell_answered = false;

    if (!list_server_pages(compute, call, (MskNovaRequest){.what = what, .path = path}, servers,
                           &cell_answered, error) ||
        (!cell_answered && !add_servers_of_hypervisors(compute, call, host, servers, error))) {
        return NULL;
    }
    for (unsigned i = servers->len; i > 0; i--) {
        const MskServer *server = g_ptr_array_index(servers, i - 1);

        if (g_strcmp0(server->host, host) != 0) {
            g_ptr_array_remove_index(servers, i - 1);
        }
    }
    return g_steal_pointer(&servers);
}

/* Returns: (transfer full) "2026-01-02T03:04:05Z", in a URL as it is. */
static char *
url_time(int64_t time_us)
{
    g_autofree char *text = msk_datetime_format_rest(time_us - time_us % G_USEC_PER_SEC);

    return g_strdup_printf("%.19sZ", text);
}

static int
newest_first(const void *a, const void *b)
{
    const MskMigration *left = *(const MskMigration *const *) a;
    const MskMigration *right = *(const MskMigration *const *) b;

    return (right->id > left->id) - (right->id < left->id);
}

/* Whether the cell of @host answers, or there is no such host. */
static bool
check_cell_of(MskCompute *compute, MskComputeCall *call, const char *host, GError **error)
{
    GError *reason = NULL;
    g_autoptr(MskComputeService) service =
        get_service(compute, call, host, MSK_NOVA_COMPUTE, &reason);

    return service != NULL || is_not_found(reason, error);
}

/* The evacuations of a host. An empty list needs a check of its cell, which a cell that hangs
 * delays as much as the list, so the check does not wait for a slow list. */
typedef struct {
    MskCompute *compute;
    MskComputeCall *call;
    const char *host;
    MskNovaRequest request;
    GPtrArray *migrations;
    bool cell_answered;
    GError *error; /* (nullable) */
    MskComputeCall check_call;
    GError *check_error; /* (nullable) */
} MigrationQuery;

static void
query_migrations(void *data)
{
    MigrationQuery *self = data;

    (void) list_pages(self->compute, self->call, self->request, msk_nova_parse_migrations,
                      self->migrations, &self->cell_answered, &self->error);
}

static void
query_cell(void *data)
{
    MigrationQuery *self = data;

    (void) check_cell_of(self->compute, &self->check_call, self->host, &self->check_error);
}

static bool
read_migrations(MigrationQuery *self, GError **error)
{
    bool is_checked = msk_task_beside(query_migrations, query_cell, self, CHECK_CELL_AFTER_US);

    if (self->error == NULL && !self->cell_answered) {
        if (!is_checked) {
            query_cell(self);
        }
        *self->call = self->check_call;
        self->error = g_steal_pointer(&self->check_error);
    }
    g_clear_error(&self->check_error);
    if (self->error != NULL) {
        g_propagate_error(error, self->error);
    }
    return self->error == NULL;
}

static GPtrArray *
list_migrations(MskCompute *compute, MskComputeCall *call, const char *source_host, GError **error)
{
    g_autoptr(GPtrArray) migrations =
        g_ptr_array_new_with_free_func((GDestroyNotify) msk_migration_free);
    g_autofree char *what = g_strdup_printf("list the evacuations of host '%s'", source_host);
    g_autofree char *host_text = g_uri_escape_string(source_host, NULL, false);
    g_autofree char *path =
        g_strdup_printf("/os-migrations?migration_type=evacuation&source_compute=%s", host_text);
    unsigned minor = 0;

    if (!msk_nova_link_minor(link_of(compute), call, &minor, error)) {
        return NULL;
    }
    minor = minor >= MSK_NOVA_MIGRATIONS ? MSK_NOVA_MIGRATIONS : MSK_NOVA_FLOOR;
    MigrationQuery query = {.compute = compute,
                            .call = call,
                            .host = source_host,
                            .request = {.what = what, .path = path, .minor = minor},
                            .migrations = migrations,
                            .check_call = *call};

    if (!read_migrations(&query, error)) {
        return NULL;
    }
    for (unsigned i = migrations->len; i > 0; i--) {
        const MskMigration *migration = g_ptr_array_index(migrations, i - 1);

        if (g_strcmp0(migration->source_host, source_host) != 0) {
            g_ptr_array_remove_index(migrations, i - 1);
        }
    }
    g_ptr_array_sort(migrations, newest_first);
    return g_steal_pointer(&migrations);
}

/* Before microversion 2.59 Nova cannot leave out those that have not changed. */
static GPtrArray *
list_changed_evacuations(MskCompute *compute, MskComputeCall *call, int64_t since_us,
                         GError **error)
{
    g_autoptr(GPtrArray) migrations =
        g_ptr_array_new_with_free_func((GDestroyNotify) msk_migration_free);
    int64_t ahead_us = 0;
    int64_t margin_us = msk_nova_link_clock(link_of(compute), &ahead_us) ? CLOCK_MARGIN_US
                                                                         : UNKNOWN_CLOCK_MARGIN_US;
    g_autofree char *since = url_time(MAX(since_us + ahead_us - margin_us, 0));
    g_autofree char *what = g_strdup_printf("list the evacuations that changed since %s", since);
    unsigned minor = 0;

    if (!msk_nova_link_minor(link_of(compute), call, &minor, error)) {
        return NULL;
    }
    bool by_time = minor >= MSK_NOVA_MIGRATIONS;
    g_autofree char *path = g_strdup_printf("/os-migrations?migration_type=evacuation%s%s",
                                            by_time ? "&changes-since=" : "", by_time ? since : "");

    if (!list_pages(compute, call,
                    (MskNovaRequest){.what = what,
                                     .path = path,
                                     .minor = by_time ? MSK_NOVA_MIGRATIONS : MSK_NOVA_FLOOR},
                    msk_nova_parse_migrations, migrations, NULL, error)) {
        return NULL;
    }
    g_ptr_array_sort(migrations, newest_first);
    return g_steal_pointer(&migrations);
}

static GPtrArray *
list_services(MskCompute *compute, MskComputeCall *call, const char *binary, GError **error)
{
    g_autofree char *what = g_strjoin(" ", "list the services", binary, NULL);
    g_autofree char *binary_text = binary != NULL ? g_uri_escape_string(binary, NULL, false) : NULL;
    g_autofree char *path = g_strjoin("?binary=", "/os-services", binary_text, NULL);

    return read_services(compute, call, what, path, 0, error);
}

static GPtrArray *
list_actions(MskCompute *compute, MskComputeCall *call, const char *uuid, GError **error)
{
    g_autofree char *user = msk_nova_link_user(link_of(compute));
    g_autofree char *what = g_strdup_printf("list what was done to server %s", uuid);
    g_autofree char *path = server_path(uuid, "/os-instance-actions");
    g_auto(MskHttpAnswer) answer = {0};
    unsigned minor = 0;

    if (!msk_nova_link_minor(link_of(compute), call, &minor, error)) {
        return NULL;
    }
    minor = minor >= MSK_NOVA_ACTION_ENDS ? MSK_NOVA_ACTION_ENDS : MSK_NOVA_FLOOR;
    return get(compute, call, what, path, minor, &answer, error)
               ? msk_nova_parse_actions(answer.body, answer.body_length, user, error)
               : NULL;
}

static bool
is_running(MskCompute *compute, MskComputeCall *call, const char *uuid, bool *ret, GError **error)
{
    g_autofree char *what = g_strdup_printf("query the hypervisor about server %s", uuid);
    g_autofree char *path = server_path(uuid, "/diagnostics");
    const MskNovaRequest request = {
        .what = what, .method = "GET", .path = path, .timeout_us = HYPERVISOR_TIMEOUT_US};
    g_auto(MskHttpAnswer) answer = {0};
    g_autoptr(GError) reason = NULL;
    bool runs = msk_nova_link_send(link_of(compute), call, &request, &answer, &reason);

    /* The text of the 409 quotes the power state of Nova's record, which may still be "running". */
    if (!runs && reason->code != MSK_ERROR_CONFLICT) {
        g_propagate_error(error, g_steal_pointer(&reason));
        return false;
    }
    *ret = runs;
    return true;
}

static bool
find_live_migration(MskCompute *compute, MskComputeCall *call, const char *uuid, char **ret_target,
                    GError **error)
{
    g_autofree char *what = g_strdup_printf("look for a migration of server %s", uuid);
    g_autofree char *path = server_path(uuid, "/migrations");
    g_auto(MskHttpAnswer) answer = {0};

    return get(compute, call, what, path, 0, &answer, error) &&
           msk_nova_parse_live_migration(answer.body, answer.body_length, ret_target, error);
}

static GPtrArray *
list_live_migrations(MskCompute *compute, MskComputeCall *call, const char *uuid, GError **error)
{
    g_autoptr(GPtrArray) migrations =
        g_ptr_array_new_with_free_func((GDestroyNotify) msk_migration_free);
    g_autofree char *what = g_strdup_printf("list the live migrations of server %s", uuid);
    g_autofree char *uuid_text = g_uri_escape_string(uuid, NULL, false);
    g_autofree char *path =
        g_strdup_printf("/os-migrations?migration_type=live-migration&instance_uuid=%s", uuid_text);

    if (!list_pages(compute, call, (MskNovaRequest){.what = what, .path = path},
                    msk_nova_parse_migrations, migrations, NULL, error)) {
        return NULL;
    }
    g_ptr_array_sort(migrations, newest_first);
    return g_steal_pointer(&migrations);
}

static bool
has_share(MskCompute *compute, MskComputeCall *call, const char *uuid, bool *ret, GError **error)
{
    g_autofree char *what = g_strdup_printf("list the shares of server %s", uuid);
    g_autofree char *path = server_path(uuid, "/shares");
    g_auto(MskHttpAnswer) answer = {0};
    unsigned minor = 0;

    if (!msk_nova_link_minor(link_of(compute), call, &minor, error)) {
        return false;
    }
    if (minor < MSK_NOVA_SHARES) {
        *ret = false;
        return true;
    }
    return get(compute, call, what, path, MSK_NOVA_SHARES, &answer, error) &&
           msk_nova_parse_shares(answer.body, answer.body_length, ret, error);
}

/* nova-compute adds an event to the action when it takes the request. */
static bool
is_start_queued(MskCompute *compute, MskComputeCall *call, const char *uuid, bool *ret,
                GError **error)
{
    g_autofree char *what = g_strdup_printf("read the last start of server %s", uuid);
    g_autofree char *actions = server_path(uuid, "/os-instance-actions");
    g_auto(MskHttpAnswer) list = {0};
    g_auto(MskHttpAnswer) answer = {0};
    g_autofree char *request_id = NULL;

    if (!get(compute, call, what, actions, MSK_NOVA_FLOOR, &list, error) ||
        !msk_nova_parse_last_start(list.body, list.body_length, &request_id, error)) {
        return false;
    }
    if (request_id == NULL) {
        *ret = false;
        return true;
    }
    g_autofree char *escaped = g_uri_escape_string(request_id, NULL, false);
    g_autofree char *path = g_strjoin("/", actions, escaped, NULL);

    return get(compute, call, what, path, MSK_NOVA_FLOOR, &answer, error) &&
           msk_nova_parse_action_is_queued(answer.body, answer.body_length, ret, error);
}

static GPtrArray *
list_aggregates(MskCompute *compute, MskComputeCall *call, GError **error)
{
    g_auto(MskHttpAnswer) answer = {0};

    return get(compute, call, "list the aggregates", "/os-aggregates", 0, &answer, error)
               ? msk_nova_parse_aggregates(answer.body, answer.body_length, error)
               : NULL;
}

/* The search for the groups of some servers. */
typedef struct {
    MskCompute *compute;
    const char *request_id; /* (nullable) */
    const char *const *uuids;
    int64_t timeout_us;
    GMutex lock;       /* of what follows */
    GHashTable *ids;   /* of the groups that are found */
    GPtrArray *groups; /* MskServerGroup */
    GError *error;     /* (nullable) the first one */
} GroupSearch;

static bool
get_for_search(const GroupSearch *self, const char *path, MskHttpAnswer *ret, GError **error)
{
    MskComputeCall call = {.request_id = self->request_id};
    const MskNovaRequest request = {.what = "query the group of a server",
                                    .method = "GET",
                                    .path = path,
                                    .minor = MSK_NOVA_OWN_GROUP,
                                    .timeout_us = self->timeout_us};

    return msk_nova_link_send(link_of(self->compute), &call, &request, ret, error);
}

/* Returns: (transfer full) (nullable) NULL also if it has none, or one that is found already. */
static MskServerGroup *
read_own_group(GroupSearch *self, const char *uuid, GError **error)
{
    g_autofree char *path = server_path(uuid, "");
    g_autofree char *id = NULL;
    g_auto(MskHttpAnswer) server = {0};
    g_auto(MskHttpAnswer) group = {0};

    if (!get_for_search(self, path, &server, error) ||
        !msk_nova_parse_own_group(server.body, server.body_length, &id, error) || id == NULL) {
        return NULL;
    }
    g_mutex_lock(&self->lock);
    bool is_new = g_hash_table_add(self->ids, g_strdup(id));

    g_mutex_unlock(&self->lock);

    g_autofree char *escaped = g_uri_escape_string(id, NULL, false);
    g_autofree char *group_path = g_strconcat("/os-server-groups/", escaped, NULL);

    return is_new && get_for_search(self, group_path, &group, error)
               ? msk_nova_parse_server_group(group.body, group.body_length, error)
               : NULL;
}

static void
search_group(void *data, unsigned i)
{
    GroupSearch *self = data;
    g_autoptr(GError) error = NULL;

    g_mutex_lock(&self->lock);
    bool has_failed = self->error != NULL;

    g_mutex_unlock(&self->lock);

    MskServerGroup *group = has_failed ? NULL : read_own_group(self, self->uuids[i], &error);

    g_mutex_lock(&self->lock);
    if (group != NULL) {
        g_ptr_array_add(self->groups, group);
    } else if (error != NULL && error->code != MSK_ERROR_NOT_FOUND && self->error == NULL) {
        self->error = g_steal_pointer(&error);
    }
    g_mutex_unlock(&self->lock);
}

/* Replaces the groups of @self by those of its servers. */
static bool
search_groups(GroupSearch *self, unsigned n_servers, GError **error)
{
    g_autoptr(GHashTable) ids = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);

    self->ids = ids;
    g_ptr_array_set_size(self->groups, 0);
    g_mutex_init(&self->lock);
    msk_task_each(n_servers, GROUP_THREADS, search_group, self);
    g_mutex_clear(&self->lock);
    if (self->error != NULL) {
        g_propagate_error(error, self->error);
    }
    return self->error == NULL;
}

/* Nova reads the members of each group that it lists, and Octavia alone can have thousands of
 * groups. Pages of groups have no link to the next one. */
static GPtrArray *
list_server_groups(MskCompute *compute, MskComputeCall *call, const char *const *uuids,
                   int64_t timeout_us, GError **error)
{
    g_autoptr(GPtrArray) groups =
        g_ptr_array_new_with_free_func((GDestroyNotify) msk_server_group_free);
    GroupSearch search = {compute, call->request_id, uuids, timeout_us, .groups = groups};
    unsigned n_servers = 0;
    unsigned minor = 0;

    if (!msk_nova_link_minor(link_of(compute), call, &minor, error)) {
        return NULL;
    }
    while (uuids[n_servers] != NULL) {
        n_servers++;
    }
    for (int page = 0; page < MAX_PAGES; page++) {
        unsigned n_before = groups->len;
        g_autofree char *path = g_strdup_printf(
            "/os-server-groups?all_projects=True&limit=%u&offset=%u", GROUPS_PER_PAGE, n_before);
        const MskNovaRequest request = {
            .what = "list the server groups",
            .method = "GET",
            .path = path,
            .minor = minor >= MSK_NOVA_GROUP_RULES ? MSK_NOVA_GROUP_RULES : MSK_NOVA_FLOOR,
            .timeout_us = timeout_us};
        g_auto(MskHttpAnswer) answer = {0};

        if (!msk_nova_link_send(link_of(compute), call, &request, &answer, error) ||
            !msk_nova_parse_server_groups(answer.body, answer.body_length, groups, error)) {
            return NULL;
        }
        if (groups->len - n_before < GROUPS_PER_PAGE) {
            break;
        }
        if (n_servers <= FEW_SERVERS && minor >= MSK_NOVA_OWN_GROUP) {
            return search_groups(&search, n_servers, error) ? g_steal_pointer(&groups) : NULL;
        }
    }
    return g_steal_pointer(&groups);
}

static GPtrArray *
list_hypervisors(MskCompute *compute, MskComputeCall *call, int64_t timeout_us, GError **error)
{
    const MskNovaRequest request = {
        .what = "list the hypervisors", .path = "/os-hypervisors/detail", .timeout_us = timeout_us};
    g_autoptr(GPtrArray) all = g_ptr_array_new_with_free_func((GDestroyNotify) msk_hypervisor_free);

    return list_pages(compute, call, request, msk_nova_parse_hypervisor_ids, all, NULL, error)
               ? g_steal_pointer(&all)
               : NULL;
}

static bool
ask_placement(MskCompute *compute, const MskHypervisor *hypervisor, const char *subject,
              int64_t timeout_us, MskHttpAnswer *ret, GError **error)
{
    g_autofree char *id = g_uri_escape_string(hypervisor->id, NULL, false);
    g_autofree char *path = g_strdup_printf("/resource_providers/%s/%s", id, subject);

    return msk_nova_link_ask_placement(link_of(compute), path, timeout_us, ret, error);
}

static bool
read_room(MskCompute *compute, G_GNUC_UNUSED MskComputeCall *call, MskHypervisor *hypervisor,
          int64_t timeout_us, GError **error)
{
    g_auto(MskHttpAnswer) total = {0};
    g_auto(MskHttpAnswer) taken = {0};

    hypervisor->is_read =
        ask_placement(compute, hypervisor, "inventories", timeout_us, &total, error) &&
        ask_placement(compute, hypervisor, "allocations", timeout_us, &taken, error) &&
        msk_nova_parse_inventories(total.body, total.body_length, hypervisor, error) &&
        msk_nova_parse_allocations(taken.body, taken.body_length, hypervisor, error);
    return hypervisor->is_read;
}

static GPtrArray *
list_allocated(MskCompute *compute, G_GNUC_UNUSED MskComputeCall *call, const char *uuid,
               GError **error)
{
    g_autofree char *id = g_uri_escape_string(uuid, NULL, false);
    g_autofree char *path = g_strconcat("/allocations/", id, NULL);
    g_auto(MskHttpAnswer) answer = {0};

    return msk_nova_link_ask_placement(link_of(compute), path, 0, &answer, error)
               ? msk_nova_parse_providers(answer.body, answer.body_length, error)
               : NULL;
}

/* ---- requests that change something --------------------------------------------------------- */

static bool
change(MskCompute *compute, MskComputeCall *call, const MskNovaRequest *request, GError **error)
{
    g_auto(MskHttpAnswer) answer = {0};

    return msk_nova_link_send(link_of(compute), call, request, &answer, error);
}

static bool
set_service(MskCompute *compute, MskComputeCall *call, const MskComputeService *service,
            const MskServiceChange *wanted, GError **error)
{
    g_autofree char *what =
        g_strdup_printf("change %s of host '%s'", service->binary, service->host);
    g_autofree char *id = g_uri_escape_string(service->id, NULL, false);
    g_autofree char *path = g_strdup_printf("/os-services/%s", id);
    g_autofree char *body = msk_nova_service_body(wanted);
    GError *reason = NULL;

    if (change(compute, call,
               &(MskNovaRequest){.what = what, .method = "PUT", .path = path, .body = body},
               &reason)) {
        return true;
    }
    if (call->status == 400 && wanted->forced_down == MSK_CHANGE_TO_FALSE) {
        reason->code = MSK_ERROR_CONFLICT;
    }
    g_propagate_error(error, reason);
    return false;
}

/* @body: (transfer full) */
static bool
act_on_server(MskCompute *compute, MskComputeCall *call, const char *verb, const char *uuid,
              char *body, GError **error)
{
    g_autofree char *owned_body = body;
    g_autofree char *what = g_strdup_printf("%s server %s", verb, uuid);
    g_autofree char *path = server_path(uuid, "/action");

    return change(compute, call,
                  &(MskNovaRequest){
                      .what = what,
                      .method = "POST",
                      .path = path,
                      .body = owned_body,
                      .once = true,
                  },
                  error);
}

static bool
stop_server(MskCompute *compute, MskComputeCall *call, const MskServerRef *ref, GError **error)
{
    return act_on_server(compute, call, "stop", ref->uuid, msk_nova_action_body("os-stop"), error);
}

static bool
start_server(MskCompute *compute, MskComputeCall *call, const MskServerRef *ref, GError **error)
{
    return act_on_server(compute, call, "start", ref->uuid, msk_nova_action_body("os-start"),
                         error);
}

static bool
evacuate(MskCompute *compute, MskComputeCall *call, const char *uuid, const char *target,
         GError **error)
{
    GError *reason = NULL;

    if (act_on_server(compute, call, "evacuate", uuid,
                      msk_nova_action_body_with("evacuate", "host", target), &reason)) {
        return true;
    }
    /* Nova has no status of its own for a host that it takes for up. */
    if (call->status == 400 && strstr(reason->message, "still in use") != NULL) {
        reason->code = MSK_ERROR_CONFLICT;
    }
    g_propagate_error(error, reason);
    return false;
}

static bool
migrate_server(MskCompute *compute, MskComputeCall *call, const MskServerRef *ref,
               const char *target, GError **error)
{
    return act_on_server(compute, call, "live-migrate", ref->uuid,
                         msk_nova_live_migration_body(target), error);
}

static bool
abort_migration(MskCompute *compute, MskComputeCall *call, const MskServerRef *ref, GError **error)
{
    g_autofree char *what = g_strdup_printf("abort the migration of server %s", ref->uuid);
    g_autofree char *list = server_path(ref->uuid, "/migrations");
    g_auto(MskHttpAnswer) answer = {0};
    unsigned minor = 0;
    int64_t id = 0;

    if (!msk_nova_link_minor(link_of(compute), call, &minor, error) ||
        !get(compute, call, what, list, 0, &answer, error) ||
        !msk_nova_parse_live_migration_id(answer.body, answer.body_length, &id, error)) {
        return false;
    }
    if (id == 0) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT, "Could not %s: none is running", what);
        return false;
    }
    g_autofree char *path = g_strdup_printf("%s/%" G_GINT64_FORMAT, list, id);
    const MskNovaRequest request = {.what = what,
                                    .method = "DELETE",
                                    .path = path,
                                    .minor = minor >= MSK_NOVA_ABORT_QUEUED ? MSK_NOVA_ABORT_QUEUED
                                                                            : MSK_NOVA_FLOOR};

    return change(compute, call, &request, error);
}

static bool
set_paused(MskCompute *compute, MskComputeCall *call, const MskServerRef *ref, bool paused,
           GError **error)
{
    const char *verb = paused ? "pause" : "unpause";

    return act_on_server(compute, call, verb, ref->uuid, msk_nova_action_body(verb), error);
}

static bool
set_locked(MskCompute *compute, MskComputeCall *call, const char *uuid, bool locked, GError **error)
{
    const char *verb = locked ? "lock" : "unlock";

    return act_on_server(compute, call, verb, uuid, msk_nova_action_body(verb), error);
}

static bool
reset_state(MskCompute *compute, MskComputeCall *call, const char *uuid, MskVmState vm_state,
            GError **error)
{
    return act_on_server(
        compute, call, "reset the state of", uuid,
        msk_nova_action_body_with("os-resetState", "state", msk_vm_state_name(vm_state)), error);
}

/* Nova answers 409 as well when the host is in another availability zone.
 * Returns: what the 409 to adding @host meant. */
static MskErrorCode
why_not_added(MskCompute *compute, const MskComputeCall *call, int64_t aggregate_id,
              const char *host)
{
    MskComputeCall listing = {.request_id = call->request_id};
    g_autoptr(GPtrArray) all = list_aggregates(compute, &listing, NULL);

    if (all == NULL) {
        return MSK_ERROR_UNAVAILABLE;
    }
    for (unsigned i = 0; i < all->len; i++) {
        const MskAggregate *aggregate = g_ptr_array_index(all, i);

        if (aggregate->id == aggregate_id && msk_aggregate_has_host(aggregate, host)) {
            return MSK_ERROR_CONFLICT;
        }
    }
    return MSK_ERROR_INVALID;
}

static bool
set_aggregate_host(MskCompute *compute, MskComputeCall *call, int64_t aggregate_id,
                   const char *host, bool member, GError **error)
{
    g_autofree char *what =
        g_strdup_printf("%s host '%s' %s aggregate %" G_GINT64_FORMAT, member ? "add" : "remove",
                        host, member ? "to" : "from", aggregate_id);
    g_autofree char *path =
        g_strdup_printf("/os-aggregates/%" G_GINT64_FORMAT "/action", aggregate_id);
    g_autofree char *body =
        msk_nova_action_body_with(member ? "add_host" : "remove_host", "host", host);
    GError *reason = NULL;

    if (change(compute, call,
               &(MskNovaRequest){.what = what, .method = "POST", .path = path, .body = body},
               &reason)) {
        return true;
    }
    if (member && g_error_matches(reason, MSK_ERROR, MSK_ERROR_CONFLICT)) {
        reason->code = (int) why_not_added(compute, call, aggregate_id, host);
    }
    g_propagate_error(error, reason);
    return false;
}

static void
free_compute(MskCompute *compute)
{
    msk_nova_link_free(link_of(compute));
    g_free(compute);
}

MskCompute *
msk_nova_compute_new(MskConfig *config, GError **error)
{
    static const MskNovaClient client = {
        .get_service = get_service,
        .list_services = list_services,
        .set_service = set_service,
        .list_servers = list_servers,
        .list_migrations = list_migrations,
        .list_changed_evacuations = list_changed_evacuations,
        .list_actions = list_actions,
        .is_running = is_running,
        .find_live_migration = find_live_migration,
        .list_live_migrations = list_live_migrations,
        .has_share = has_share,
        .is_start_queued = is_start_queued,
        .evacuate = evacuate,
        .set_locked = set_locked,
        .reset_state = reset_state,
        .list_aggregates = list_aggregates,
        .list_server_groups = list_server_groups,
        .list_hypervisors = list_hypervisors,
        .read_room = read_room,
        .list_allocated = list_allocated,
        .set_aggregate_host = set_aggregate_host,
    };
    static const MskComputeDriver driver = {
        .name = "nova",
        .find_host = find_host,
        .get_server = get_server,
        .stop_server = stop_server,
        .start_server = start_server,
        .migrate_server = migrate_server,
        .abort_migration = abort_migration,
        .free = free_compute,
        .set_paused = set_paused,
        .nova = &client,
    };
    MskNovaLink *link = msk_nova_link_new(config, error);
    NovaCompute *self = NULL;

    if (link == NULL) {
        return NULL;
    }
    self = g_new0(NovaCompute, 1);
    self->head = MSK_COMPUTE(&driver);
    self->link = link;
    return &self->head;
}
