/* SPDX-License-Identifier: Apache-2.0 */

/* masakari-status reboots. */

#include "status/common/commands.h"
#include "status/common/list.h"

static void
add_reboot(MskTable *table, const json_t *row)
{
    g_autofree char *since = msk_moment_at(row, "since");
    g_autofree char *stage =
        g_strconcat(msk_text_at(row, "stage"),
                    json_is_true(json_object_get(row, "stalled")) ? " (stalled)" : "", NULL);

    msk_table_add_row(
        table, (const char *[]){msk_text_at(row, "host"), stage, since, msk_text_at(row, "user")});
}

bool
msk_status_reboots(MskCommandCall *call, GError **error)
{
    static const MskListCommand list = {.view = msk_view_reboots,
                                        .key = "reboots",
                                        .heading = {"HOST", "STAGE", "SINCE", "USER"},
                                        .add_row = add_reboot,
                                        .if_empty = "No rolling reboot is under way."};

    return msk_print_list(call, &list, error);
}
