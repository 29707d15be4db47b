/* SPDX-License-Identifier: Apache-2.0 */

/* masakari-status reboots. */

#include "status/common/commands.h"
#include "status/common/list.h"

static void
add_reboot(MskTable *table, const json_t *row)
{
    g_autofree char *since = msk_moment_at(row, "since");

    msk_table_add_row(table, (const char *[]){msk_text_at(row, "host"), msk_text_at(row, "stage"),
                                              since, msk_text_at(row, "user")});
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
