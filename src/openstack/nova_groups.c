/* SPDX-License-Identifier: Apache-2.0 */

/* Queries of server groups. */

#include "openstack/nova_api.h"
#include "openstack/nova_json.h"
#include "openstack/nova_requests.h"

#define GROUPS_PER_PAGE 100u
/* The groups of so many servers are read one by one, rather than all groups of a large cloud. */
#define FEW_SERVERS   256u
#define GROUP_THREADS 8u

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

    return msk_nova_link_send(msk_nova_link_of(self->compute), &call, &request, ret, error);
}

/* Returns: (transfer full) (nullable) NULL also if it has none, or one that is found already. */
static MskServerGroup *
read_own_group(GroupSearch *self, const char *uuid, GError **error)
{
    g_autofree char *path = msk_nova_api_server_path(uuid, "");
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
GPtrArray *
msk_nova_api_list_server_groups(MskCompute *compute, MskComputeCall *call, const char *const *uuids,
                                int64_t timeout_us, GError **error)
{
    g_autoptr(GPtrArray) groups =
        g_ptr_array_new_with_free_func((GDestroyNotify) msk_server_group_free);
    GroupSearch search = {compute, call->request_id, uuids, timeout_us, .groups = groups};
    unsigned n_servers = 0;
    unsigned minor = 0;

    if (!msk_nova_link_minor(msk_nova_link_of(compute), call, &minor, error)) {
        return NULL;
    }
    while (uuids[n_servers] != NULL) {
        n_servers++;
    }
    for (int page = 0; page < MSK_NOVA_MAX_PAGES; page++) {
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

        if (!msk_nova_link_send(msk_nova_link_of(compute), call, &request, &answer, error) ||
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
