/* SPDX-License-Identifier: Apache-2.0 */
#include "openstack/keystone_projects.h"

#include <jansson.h>

#include "base/error.h"
#include "openstack/nova_requests.h"

static GHashTable *
parse_projects(const MskHttpAnswer *answer, GError **error)
{
    json_auto_t *root =
        answer->status == 200 ? json_loadb(answer->body, answer->body_length, 0, NULL) : NULL;
    const json_t *projects = json_object_get(root, "projects");

    if (!json_is_array(projects)) {
        bool is_refused = answer->status == 403;

        g_set_error(error, MSK_ERROR, is_refused ? MSK_ERROR_DENIED : MSK_ERROR_UNAVAILABLE,
                    "Keystone has answered %u, without a list of projects%s", answer->status,
                    is_refused ? " (the account needs identity:list_projects)" : "");
        return NULL;
    }
    GHashTable *names = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);

    for (size_t i = 0; i < json_array_size(projects); i++) {
        const char *id = json_string_value(json_object_get(json_array_get(projects, i), "id"));
        const char *name = json_string_value(json_object_get(json_array_get(projects, i), "name"));

        if (id != NULL && name != NULL) {
            g_hash_table_insert(names, g_strdup(id), g_strdup(name));
        }
    }
    return names;
}

GHashTable *
msk_keystone_list_projects(MskCompute *compute, int64_t timeout_us, GError **error)
{
    MskKeystoneSession *session = msk_nova_link_session(msk_nova_link_of(compute));
    int64_t deadline_mono_us = g_get_monotonic_time() + timeout_us;
    g_autofree char *url = msk_keystone_session_identity_url(session, deadline_mono_us, error);
    const MskKeystoneCall call = {.method = "GET",
                                  .endpoint = url,
                                  .path = "/projects",
                                  .deadline_mono_us = deadline_mono_us};
    g_auto(MskHttpAnswer) answer = {0};

    return url != NULL && msk_keystone_session_call(session, &call, &answer, error)
               ? parse_projects(&answer, error)
               : NULL;
}
