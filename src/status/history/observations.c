/* SPDX-License-Identifier: Apache-2.0 */

/* masakari-status observations: what an engine that only observes would have done. */

#include "status/common/commands.h"
#include "status/common/output.h"
#include "status/common/query.h"

#define MARGIN "               " /* as the text of msk_append_detail() */

/* @plan: (nullable) */
static void
add_plan(GString *out, const json_t *plan)
{
    g_auto(MskTable) table = {.n_columns = 5};

    if (!json_is_array(plan)) {
        return;
    }
    msk_table_add_row(&table,
                      (const char *[]){"INSTANCE", "WANTED", "WOULD COME BACK", "ON", "WHY"});
    for (size_t i = 0; i < json_array_size(plan); i++) {
        const json_t *one = json_array_get(plan, i);
        const char *name = msk_text_at(one, "name");
        const char *outcome = msk_text_at(one, "outcome");
        const char *answer = g_strcmp0(outcome, "recovered") == 0 ? "yes"
                             : g_strcmp0(outcome, "stays") == 0   ? "no"
                                                                  : outcome;
        g_autofree char *shown = msk_quoted(name != NULL ? name : msk_text_at(one, "uuid"));

        msk_table_add_row(
            &table,
            (const char *[]){shown, msk_flag_at(one, "should_run") ? "running" : "stopped", answer,
                             msk_text_at(one, "target"), msk_text_at(one, "reason")});
    }
    if (!msk_table_append(&table, MARGIN, out)) {
        msk_append_detail(out, "instances", "none was on it when it went missing");
    }
}

static void
add_observation(GString *out, const json_t *row)
{
    g_autofree char *heard = msk_moment_at(row, "last_heard_at");
    g_autofree char *noticed = msk_moment_at(row, "noticed_at");
    g_autofree char *decided = msk_moment_at(row, "decided_at");
    g_autofree char *back = msk_moment_at(row, "back_at");
    g_autofree char *text = msk_printable(msk_text_at(row, "text"));

    g_string_append_printf(out, "\n%s  %s\n", decided != NULL ? decided : noticed, text);
    msk_append_detail(out, "why", msk_text_at(row, "reason"));
    msk_append_detail(out, "last heard", heard);
    msk_append_detail(out, "noticed", noticed);
    msk_append_detail(out, "back", msk_flag_at(row, "missing") ? "not yet" : back);
    add_plan(out, json_object_get(row, "instances"));
}

bool
msk_status_observations(MskCommandCall *call, GError **error)
{
    g_auto(MskViewQuery) query = {0};
    g_autoptr(MskJson) root =
        msk_status_query(call, &query, error) ? msk_view_observations(&query, error) : NULL;

    if (root == NULL) {
        return false;
    }
    const json_t *rows = json_object_get(root, "observations");

    if (msk_command_flag(call, "--json")) {
        return msk_print_json(json_pack("{s:O, s:b}", "observations", rows, "observe_only",
                                        msk_flag_at(root, "observe_only")),
                              error);
    }
    g_autoptr(GString) out = g_string_new(msk_flag_at(root, "observe_only")
                                              ? MSK_OBSERVER_TEXT "\n"
                                              : "The engines act; 'masakari-status report' shows "
                                                "what they have done.\n");

    for (size_t i = 0; i < json_array_size(rows); i++) {
        add_observation(out, json_array_get(rows, i));
    }
    if (json_array_size(rows) == 0) {
        g_string_append_printf(out, "%s\n", msk_text_at(root, "note"));
    } else if (msk_text_at(root, "next_marker") != NULL) {
        g_string_append_printf(out, "\nThese are the newest %zu; --limit lists more.\n",
                               json_array_size(rows));
    }
    return msk_print(out->str, error);
}
