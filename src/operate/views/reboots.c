/* SPDX-License-Identifier: Apache-2.0 */

/* The view of how far a rolling reboot has got. */

#include "store/records/reboots.h"

#include "operate/views/view.h"

json_t *
msk_view_reboots(const MskViewQuery *query, GError **error)
{
    g_autoptr(MskHost) host = NULL;
    g_autoptr(MskSegment) segment = NULL;
    g_autoptr(GPtrArray) all = NULL;

    if (!msk_view_find_place(query, &host, &segment, error) ||
        msk_store_reboots(query->store, &all, error) != MSK_STORE_DONE) {
        return NULL;
    }
    json_t *list = json_array();

    for (unsigned i = 0; i < all->len; i++) {
        const MskReboot *one = g_ptr_array_index(all, i);

        if (segment == NULL || g_str_equal(one->segment_uuid, segment->uuid)) {
            msk_json_push(list, json_pack("{s:o, s:s, s:o, s:o}", "host", msk_json_text(one->host),
                                          "stage", msk_reboot_stage_name(one->stage), "since",
                                          msk_json_time(one->since.wall_us), "user",
                                          msk_json_text(one->user)));
        }
    }
    return json_pack("{s:o}", "reboots", list);
}
