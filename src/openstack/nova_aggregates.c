/* SPDX-License-Identifier: Apache-2.0 */

/* Host aggregates. */

#include "openstack/nova_api.h"
#include "openstack/nova_json.h"
#include "openstack/nova_requests.h"

GPtrArray *
msk_nova_api_list_aggregates(MskCompute *compute, MskComputeCall *call, int64_t timeout_us,
                             GError **error)
{
    const MskNovaRequest request = {.what = "list the aggregates",
                                    .method = "GET",
                                    .path = "/os-aggregates",
                                    .timeout_us = timeout_us};
    g_auto(MskHttpAnswer) answer = {0};

    return msk_nova_link_send(msk_nova_link_of(compute), call, &request, &answer, error)
               ? msk_nova_parse_aggregates(answer.body, answer.body_length, error)
               : NULL;
}

/* Nova answers 409 as well when the host is in another availability zone.
 * Returns: what the 409 to adding @host meant. */
static MskErrorCode
why_not_added(MskCompute *compute, const MskComputeCall *call, int64_t aggregate_id,
              const char *host)
{
    MskComputeCall listing = {.request_id = call->request_id};
    g_autoptr(GPtrArray) all = msk_nova_api_list_aggregates(compute, &listing, 0, NULL);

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

bool
msk_nova_api_set_aggregate_host(MskCompute *compute, MskComputeCall *call, int64_t aggregate_id,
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

    if (msk_nova_api_change(
            compute, call,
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
