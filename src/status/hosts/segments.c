/* SPDX-License-Identifier: Apache-2.0 */

/* masakari-status segments and pauses. */

#include "status/common/commands.h"
#include "status/common/list.h"

static void
add_segment(MskTable *table, const json_t *row)
{
    g_autofree char *n_hosts =
        g_strdup_printf("%zu", json_array_size(json_object_get(row, "hosts")));
    g_autofree char *n_in_service = g_strdup_printf("%u", msk_number_at(row, "in_service"));
    g_autofree char *n_reserved =
        g_strdup_printf("%zu", json_array_size(json_object_get(row, "reserved")));
    const char *recovery = !msk_flag_at(row, "enabled") ? "DISABLED"
                           : msk_flag_at(row, "paused") ? "PAUSED"
                                                        : "enabled";

    msk_table_add_row(table, (const char *[]){msk_text_at(row, "name"), recovery,
                                              msk_text_at(row, "recovery_method"), n_hosts,
                                              n_in_service, n_reserved,
                                              msk_text_at(json_object_get(row, "follows"), "text"),
                                              msk_text_at(row, "description")});
}

bool
msk_status_segments(MskCommandCall *call, GError **error)
{
    static const MskListCommand list = {
        .view = msk_view_segments,
        .argument = "segment",
        .key = "segments",
        .heading = {"SEGMENT", "RECOVERY", "METHOD", "HOSTS", "IN SERVICE", "RESERVED", "FOLLOWS",
                    "DESCRIPTION"},
        .add_row = add_segment,
        .if_empty = "There is no segment. Add one with 'masakari-manage segment add'."};

    return msk_print_list(call, &list, error);
}

static void
add_pause(MskTable *table, const json_t *row)
{
    const char *segment = msk_text_at(row, "segment");
    g_autofree char *since = msk_moment_at(row, "since");
    g_autofree char *until = msk_moment_at(row, "until");

    msk_table_add_row(table, (const char *[]){segment != NULL ? segment : "(all)",
                                              msk_text_at(row, "user"), since,
                                              until != NULL ? until : "it is resumed",
                                              msk_text_at(row, "reason")});
}

bool
msk_status_pauses(MskCommandCall *call, GError **error)
{
    static const MskListCommand list = {.view = msk_view_pauses,
                                        .key = "pauses",
                                        .heading = {"SEGMENT", "USER", "SINCE", "UNTIL", "REASON"},
                                        .add_row = add_pause,
                                        .if_empty = "No recovery is paused."};

    return msk_print_list(call, &list, error);
}
