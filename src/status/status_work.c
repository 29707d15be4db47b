/* SPDX-License-Identifier: Apache-2.0 */

/* masakari-status work: planned work that is open, and what has ended lately. */

#include "status/status_commands.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "base/datetime.h"
#include "base/error.h"
#include "base/text.h"
#include "store/records/work.h"

#define MAX_ENDED 10u

static char *
ordered_at(const MskWork *work)
{
    return msk_datetime_format_rest(msk_to_wall(work->ordered_at, work->ahead_us).wall_us);
}

static json_t *
describe(const MskWork *work)
{
    g_autofree char *since = ordered_at(work);
    json_t *steps = json_array();

    for (unsigned i = 0; i < work->steps->len; i++) {
        const MskWorkStep *step = g_ptr_array_index(work->steps, i);

        (void) json_array_append_new(
            steps,
            json_pack("{s:s, s:s, s:s, s:s, s:s, s:s?, s:s?}", "instance", step->instance_uuid,
                      "name", step->name, "action", msk_step_action_name(step->action), "state",
                      msk_step_state_name(step->state), "source", step->source, "target",
                      step->target, "message", step->message)); /* needs only memory */
    }
    return json_pack("{s:s, s:s, s:s, s:s, s:s, s:s?, s:s?, s:o}", "kind",
                     msk_work_kind_name(work->kind), "host", work->host, "user", work->user,
                     "since", since, "state", msk_work_state_name(work->state), "cancelled_by",
                     work->cancelled_by, "reason", work->reason, "steps", steps);
}

/* Of work that has ended, only the steps that need attention. */
static void
add_lines(GString *out, const MskWork *work)
{
    g_autofree char *since = ordered_at(work);
    g_autofree char *title = msk_work_title(work);
    g_autofree char *reason = msk_printable(work->reason);
    bool is_open = work->state == MSK_WORK_OPEN;

    g_string_append_printf(out, "%.10s %.8s UTC  %-9s  %s, by %s\n", since,
                           since + strlen("2026-01-02T"), msk_work_state_name(work->state), title,
                           work->user);
    if (is_open && !work->is_claimed) {
        g_string_append(out, "    waiting: no masakari-engine has taken it\n");
    } else if (reason != NULL) {
        g_string_append_printf(out, "    %s%s\n", is_open ? "waiting: " : "", reason);
    }
    for (unsigned i = 0; i < work->steps->len; i++) {
        const MskWorkStep *step = g_ptr_array_index(work->steps, i);
        g_autofree char *text = msk_step_text(step);

        if (is_open || (step->state == MSK_STEP_FAILED && msk_work_is_for_host(work))) {
            g_string_append_printf(out, "    %s\n", text);
        }
    }
}

bool
msk_status_work(MskCommandCall *call, GError **error)
{
    g_autoptr(GPtrArray) all = NULL;
    g_autoptr(GString) out = g_string_new(NULL);
    json_auto_t *list = json_array();
    unsigned n_ended = 0;

    if (msk_command_store(call, error) == NULL ||
        msk_store_work_list(call->store, &all, error) != MSK_STORE_DONE) {
        return false;
    }
    for (unsigned i = 0; i < all->len; i++) {
        const MskWork *work = g_ptr_array_index(all, i);

        if (work->state == MSK_WORK_OPEN || n_ended++ < MAX_ENDED ||
            msk_command_flag(call, "--all")) {
            add_lines(out, work);
            (void) json_array_append_new(list, describe(work)); /* as above */
        }
    }
    g_autofree char *json =
        msk_command_flag(call, "--json") ? json_dumps(list, JSON_INDENT(2)) : NULL;

    if (json != NULL) {
        g_string_printf(out, "%s\n", json);
    }
    if (fputs(out->len > 0 ? out->str : "There is no planned work.\n", stdout) == EOF ||
        fflush(stdout) != 0) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE, "cannot write to standard output");
        return false;
    }
    return true;
}
