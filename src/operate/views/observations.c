/* SPDX-License-Identifier: Apache-2.0 */

/* The view of what an engine that only observes would have done. */

#include "store/records/observations.h"

#include "operate/views/history_filter.h"

static json_t *
describe(const MskObservedFailure *one)
{
    g_autofree char *summary = msk_observed_summary(one);

    summary[0] = g_ascii_toupper(summary[0]);
    return json_pack("{s:I, s:o, s:o, s:o, s:s, s:o, s:o, s:b, s:o, s:o, s:o, s:O?}", "id",
                     (json_int_t) one->id, "host", msk_json_text(one->host), "instance",
                     msk_json_text(one->instance_uuid), "instance_name",
                     msk_json_text(one->instance_name), "action",
                     msk_would_action_name(one->action), "text", msk_json_text(summary), "reason",
                     msk_json_text(one->reason), "missing", one->is_open, "noticed_at",
                     msk_json_time(one->noticed_at.wall_us), "decided_at",
                     msk_json_time(one->decided_at.wall_us), "back_at",
                     msk_json_time(one->ended_at.wall_us), "instances", one->plan);
}

json_t *
msk_view_observations(const MskViewQuery *query, GError **error)
{
    g_auto(MskHistoryFilter) filter = {0};
    g_autoptr(GPtrArray) found = NULL;

    if (!msk_history_filter_read(query, &filter, error)) {
        return NULL;
    }
    const MskObservationFilter wanted = {.host_uuid = filter.host_uuid,
                                         .since_us = query->since_us,
                                         .before_id = query->marker,
                                         .limit = filter.limit + 1};

    if (msk_store_observations(query->store, &wanted, &found, error) != MSK_STORE_DONE) {
        return NULL;
    }
    bool has_more = found->len > filter.limit;
    json_t *rows = json_array();
    int64_t last_id = 0;

    for (unsigned i = 0; i < found->len - (has_more ? 1 : 0); i++) {
        const MskObservedFailure *one = g_ptr_array_index(found, i);

        msk_json_push(rows, describe(one));
        last_id = one->id;
    }
    json_t *root = msk_history_filter_page(&filter, "observation", rows, has_more ? last_id : 0);

    msk_json_put(root, "observe_only", json_boolean(msk_store_is_observers(query->store)));
    return root;
}
