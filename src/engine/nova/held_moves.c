/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/nova/held_moves.h"

#include "base/error.h"
#include "compute/nova_client.h"
#include "engine/core/permit.h"
#include "engine/nova/instance_actions.h"
#include "engine/nova/nova_facts.h"

#define LOG_NAME "masakari.engine.manager"
#include "base/log.h"

/* A later round that has only waited for Nova has requested nothing. */
static bool
is_idle(const MskMoveRow *row)
{
    return row->status == MSK_MOVE_PENDING ||
           (row->status == MSK_MOVE_FAILED && row->start_us <= 0);
}

static bool
stop_if_started(const MskJob *job, const char *source, const MskMoveRow *row, GError **error)
{
    MskCompute *compute = job->context->compute;
    const char *uuid = row->instance_uuid;
    g_autoptr(MskServer) server =
        msk_compute_get_server(compute, NULL, &(MskServerRef){.uuid = uuid}, error);

    if (server == NULL || server->vm_state != MSK_VM_ACTIVE || server->task_state != NULL ||
        g_strcmp0(server->host, source) == 0) {
        return server != NULL;
    }
    g_autoptr(GPtrArray) actions = msk_compute_list_actions(compute, NULL, uuid, error);
    MskNovaSources from = {.server = server, .actions = actions, .move = row};

    if (actions == NULL ||
        msk_store_wish(job->context->store, uuid, &from.stored, error) != MSK_STORE_DONE) {
        return false;
    }
    /* Its owner may have started it since, and another recovery may have evacuated it again. */
    if (!msk_action_does(msk_nova_own_request(&from), MSK_ACTION_EVACUATES | MSK_ACTION_STOPS) ||
        (from.stored.wish == MSK_WISH_RUNNING && !msk_move_is_against_owner(row))) {
        return true;
    }
    const MskAct stop = {.kind = MSK_ACT_STOP, .purpose = MSK_FOR_CLEANUP, .instance_uuid = uuid};

    if (!msk_job_act(job, NULL, &stop, error)) {
        return false;
    }
    log_info("Instance %s did not run before its evacuation from host %s, so it is stopped on "
             "host %s",
             uuid, source, server->host);
    return true;
}

void
msk_nova_complete_held_moves(const MskJob *job, const MskHostRecord *source)
{
    g_autoptr(GPtrArray) rows = NULL;
    g_autoptr(GHashTable) seen = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(GError) outage = NULL;
    MskStoreResult result =
        msk_store_moves_list(job->context->store, source->notification_uuid, &rows, &outage);

    msk_outage_log_add(job->context->outages, result, outage);
    for (unsigned i = result == MSK_STORE_DONE ? rows->len : 0; i > 0; i--) {
        const MskMoveRow *row = g_ptr_array_index(rows, i - 1);
        bool is_last = !is_idle(row) && g_hash_table_add(seen, row->instance_uuid);
        g_autoptr(GError) error = NULL;

        if (is_last && msk_move_has_to_stop(row) &&
            !stop_if_started(job, source->host->name, row, &error) &&
            error->code != MSK_ERROR_NOT_FOUND && error->code != MSK_ERROR_CONFLICT) {
            log_warning("Instance %s is to stay off after its evacuation from host %s, and cannot "
                        "be checked or stopped; trying again: %s",
                        row->instance_uuid, source->host->name, error->message);
        }
    }
}
