/* SPDX-License-Identifier: Apache-2.0 */
#include "operate/views/work.h"

#include "api/json_body.h"

json_t *
msk_view_work_json(const MskWork *work)
{
    json_t *steps = json_array();

    for (unsigned i = 0; i < work->steps->len; i++) {
        const MskWorkStep *step = g_ptr_array_index(work->steps, i);

        (void) json_array_append_new(
            steps,
            json_pack("{s:s, s:o, s:s, s:s, s:o, s:o, s:o}", "instance", step->instance_uuid,
                      "name", msk_json_text(step->name), "action",
                      msk_step_action_name(step->action), "state", msk_step_state_name(step->state),
                      "source", msk_json_text(step->source), "target", msk_json_text(step->target),
                      "message", msk_json_text(step->message))); /* needs only memory */
    }
    return json_pack("{s:o, s:s, s:o, s:o, s:o, s:s, s:o, s:o, s:o}", "id",
                     msk_json_text(work->uuid), "kind", msk_work_kind_name(work->kind), "host",
                     msk_json_text(work->host), "user", msk_json_text(work->user), "since",
                     msk_json_time(msk_to_wall(work->ordered_at, work->ahead_us).wall_us), "state",
                     msk_work_state_name(work->state), "cancelled_by",
                     msk_json_text(work->cancelled_by), "reason", msk_json_text(work->reason),
                     "steps", steps);
}
