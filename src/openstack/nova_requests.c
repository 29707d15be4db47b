/* SPDX-License-Identifier: Apache-2.0 */
#include "openstack/nova_requests.h"

#include <string.h>

char *
msk_nova_api_server_path(const char *uuid, const char *rest)
{
    g_autofree char *id = g_uri_escape_string(uuid, NULL, false);

    return g_strconcat("/servers/", id, rest, NULL);
}

bool
msk_nova_api_get(MskCompute *compute, MskComputeCall *call, const char *what, const char *path,
                 unsigned minor, MskHttpAnswer *ret, GError **error)
{
    const MskNovaRequest request = {.what = what, .method = "GET", .path = path, .minor = minor};

    return msk_nova_link_send(msk_nova_link_of(compute), call, &request, ret, error);
}

bool
msk_nova_api_change(MskCompute *compute, MskComputeCall *call, const MskNovaRequest *request,
                    GError **error)
{
    g_auto(MskHttpAnswer) answer = {0};

    return msk_nova_link_send(msk_nova_link_of(compute), call, request, &answer, error);
}

bool
msk_nova_api_is_not_found(GError *reason, GError **error)
{
    if (g_error_matches(reason, MSK_ERROR, MSK_ERROR_NOT_FOUND)) {
        g_error_free(reason);
        return true;
    }
    g_propagate_error(error, reason);
    return false;
}

bool
msk_nova_api_list_pages(MskCompute *compute, MskComputeCall *call, MskNovaRequest request,
                        MskNovaParsePage parse, GPtrArray *into, bool *ret_cell_answered,
                        GError **error)
{
    const char *path = request.path;
    g_autofree char *marker = NULL;

    request.method = "GET";
    for (int page = 0; page < MSK_NOVA_MAX_PAGES; page++) {
        g_autofree char *page_path =
            marker == NULL ? g_strdup(path)
                           : g_strdup_printf("%s%cmarker=%s", path,
                                             strchr(path, '?') != NULL ? '&' : '?', marker);
        g_auto(MskHttpAnswer) answer = {0};
        unsigned n_before = into->len;

        g_clear_pointer(&marker, g_free);
        request.path = page_path;
        if (!msk_nova_link_send(msk_nova_link_of(compute), call, &request, &answer, error) ||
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
                "Could not %s: there are more than %d pages of them", request.what,
                MSK_NOVA_MAX_PAGES);
    return false;
}
