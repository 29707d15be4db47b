/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/nova/nova_work.h"

#include "base/error.h"
#include "compute/nova_client.h"
#include "engine/nova/compute_service.h"
#include "engine/nova/nova_record.h"
#include "engine/nova/survey_instances.h"

/* Each poll takes nova-api about a tenth of a second. */
#define SHORTEST_POLL_US INT64_C(250000)

static const MskServer *
server_of(const MskInstance *instance)
{
    return ((const MskNovaRecord *) instance->record)->server;
}

static bool
has_process(const MskServer *server)
{
    MskVmState state = server->vm_state;

    if (state == MSK_VM_ERROR || state == MSK_VM_RESIZED) {
        return server->power_state == MSK_POWER_RUNNING || server->power_state == MSK_POWER_PAUSED;
    }
    return state != MSK_VM_STOPPED && state != MSK_VM_SUSPENDED && state != MSK_VM_SHELVED &&
           state != MSK_VM_DELETED;
}

/* A task can end with a process, as a start does. */
static GPtrArray *
residents(const MskRecoveryContext *context, const char *host, GError **error)
{
    GPtrArray *instances = msk_nova_instances(context, &(MskComputeCall){0}, host, error);

    for (unsigned i = 0; instances != NULL && i < instances->len; i++) {
        MskInstance *instance = g_ptr_array_index(instances, i);

        instance->should_run =
            has_process(server_of(instance)) || server_of(instance)->task_state != NULL;
    }
    return instances;
}

/* Only what every Nova refuses. It has the last word on vTPMs and devices, which depend on its
 * release and its configuration. */
static void
examine(const MskRecoveryContext *context, const MskInstance *instance, MskWorkStep *step)
{
    const MskServer *server = server_of(instance);
    const char *obstacle = NULL;
    bool has_share = false;

    if (server->vm_state == MSK_VM_RESCUED) {
        obstacle = "it is in rescue mode; unrescue it";
    } else if (server->vm_state == MSK_VM_PAUSED) {
        obstacle = MSK_PAUSED_OBSTACLE;
    } else if (server->vm_state == MSK_VM_RESIZED) {
        obstacle = "its resize is not confirmed; confirm or revert that";
    } else if (server->vm_state == MSK_VM_ERROR) {
        obstacle = "it is in ERROR; repair it, or reset its state";
    } else if (server->demands.owners_secret) {
        obstacle = "its vTPM needs its owner's secret; the owner can migrate it cold";
    } else if (msk_compute_has_share(context->compute, NULL, server->uuid, &has_share, NULL) &&
               has_share) {
        obstacle = "Nova migrates no instance with a Manila share; detach the share";
    }
    if (obstacle != NULL) {
        msk_step_set(step, MSK_STEP_FAILED, obstacle);
        step->cannot_stop = server->vm_state != MSK_VM_ACTIVE && server->vm_state != MSK_VM_ERROR;
    }
}

/* An allocation can also belong to a migration, or be left over from an instance that is at rest
 * elsewhere. Returns: (nullable) the uuid of an instance; NULL also with @error. */
static const char *
find_arriving(const MskRecoveryContext *context, const MskHypervisor *hypervisor, GError **error)
{
    GHashTableIter iter;
    void *uuid = NULL;

    g_hash_table_iter_init(&iter, hypervisor->taken);
    while (g_hash_table_iter_next(&iter, &uuid, NULL)) {
        g_autoptr(GError) reason = NULL;
        g_autoptr(MskServer) server =
            msk_compute_get_server(context->compute, NULL, &(MskServerRef){.uuid = uuid}, &reason);

        if (server == NULL && reason->code != MSK_ERROR_NOT_FOUND) {
            g_propagate_error(error, g_steal_pointer(&reason));
            return NULL;
        }
        if (server != NULL &&
            (server->task_state != NULL || server->vm_state == MSK_VM_BUILDING ||
             (g_strcmp0(server->host, hypervisor->host) == 0 && has_process(server)))) {
            return uuid;
        }
    }
    return NULL;
}

/* The scheduler may have chosen the host before it was disabled. Until such an instance has
 * arrived, only Placement connects it with the host. An account that Placement refuses,
 * which `doctor` reports, has to do without this check. */
static char *
find_arrival(const MskRecoveryContext *context, const char *host, G_GNUC_UNUSED int64_t waited_us)
{
    g_autoptr(GError) error = NULL;
    g_autoptr(GPtrArray) all = msk_compute_list_hypervisors(context->compute, NULL, 0, &error);

    for (unsigned i = 0; all != NULL && error == NULL && i < all->len; i++) {
        MskHypervisor *one = g_ptr_array_index(all, i);
        bool is_read = g_strcmp0(one->host, host) == 0 &&
                       msk_compute_read_room(context->compute, NULL, one, 0, &error);
        const char *uuid = is_read ? find_arriving(context, one, &error) : NULL;

        if (uuid != NULL) {
            return g_strdup_printf("instance %s is on its way to the host", uuid);
        }
    }
    return error != NULL && error->code != MSK_ERROR_DENIED
               ? g_strconcat("it is not known whether an instance is on its way to the host: ",
                             error->message, NULL)
               : NULL;
}

/* The source cleans up after the record names the target, and must not be switched off before. */
static bool
is_cleaned_up(const MskRecoveryContext *context, const char *uuid)
{
    g_autofree char *target = NULL;

    return !msk_compute_find_live_migration(context->compute, NULL, uuid, &target, NULL) ||
           target == NULL;
}

static void
observe(const MskRecoveryContext *context, const MskWorkStep *step, MskSeen *ret)
{
    const char *uuid = step->instance_uuid;
    g_autoptr(GError) error = NULL;
    g_autoptr(MskServer) server =
        msk_compute_get_server(context->compute, NULL, &(MskServerRef){.uuid = uuid}, &error);

    if (server == NULL) {
        ret->kind = error->code == MSK_ERROR_NOT_FOUND ? MSK_SEEN_GONE : MSK_SEEN_UNKNOWN;
        ret->text = g_strdup(error->message);
    } else if (server->host == NULL || server->vm_state == MSK_VM_DELETED) {
        ret->kind = MSK_SEEN_GONE;
    } else if (server->task_state != NULL || server->vm_state == MSK_VM_BUILDING) {
        ret->kind = MSK_SEEN_BUSY;
        ret->text = g_strdup_printf("Nova shows it as %s",
                                    server->task_state != NULL ? server->task_state : "building");
    } else if (server->vm_state == MSK_VM_ERROR) {
        ret->kind = MSK_SEEN_BROKEN;
        ret->text = g_strdup_printf("Nova shows it in ERROR on %s: %s", server->host,
                                    server->fault != NULL ? server->fault : "no fault is recorded");
    } else if (g_str_equal(server->host, step->source)) {
        ret->kind = has_process(server) ? MSK_SEEN_RUNNING : MSK_SEEN_OFF;
        ret->is_paused = server->vm_state == MSK_VM_PAUSED;
        ret->text = g_strdup_printf(
            "Nova has not carried out the request; see 'openstack server event list %s'", uuid);
    } else if (is_cleaned_up(context, uuid)) {
        ret->kind = MSK_SEEN_ELSEWHERE;
        ret->host = g_strdup(server->host);
    } else {
        ret->kind = MSK_SEEN_BUSY;
        ret->text = g_strdup("its old host is cleaning up after its migration");
    }
}

/* The owner may have started and stopped it since the drain. */
static bool
check_own_stop(const MskRecoveryContext *context, const char *uuid, GError **error)
{
    g_autoptr(GPtrArray) actions = msk_compute_list_actions(context->compute, NULL, uuid, error);

    if (actions == NULL) {
        return false;
    }
    for (unsigned i = 0; i < actions->len; i++) {
        const MskServerAction *action = g_ptr_array_index(actions, i);

        if (!action->ours) {
            break;
        }
        if (g_str_equal(action->name, "stop")) {
            return true;
        }
    }
    g_set_error(
        error, MSK_ERROR, MSK_ERROR_CONFLICT,
        "it was changed since the drain stopped it. If it is to run: openstack server start %s",
        uuid);
    return false;
}

/* Nova's stop shuts the guest down first, and powers it off after the time that its image says. */
static MskActResult
request(const MskWorkClaim *claim, MskWorkStep *step, MskComputeCall *ret_call, GError **error)
{
    MskAct act = {
        .kind = MSK_ACT_STOP, .instance_uuid = step->instance_uuid, .target = step->target};

    if (step->action == MSK_STEP_MIGRATE) {
        act.kind = MSK_ACT_MIGRATE;
    } else if (step->action == MSK_STEP_START) {
        act.kind = MSK_ACT_START;
        if (!check_own_stop(claim->job->context, step->instance_uuid, error)) {
            return (*error)->code == MSK_ERROR_UNAVAILABLE ? MSK_ACT_REFUSED : MSK_ACT_FAILED;
        }
    }
    return msk_work_act(claim, step, &act, ret_call, error);
}

const MskWorkBackend msk_nova_work_backend = {
    .shortest_poll_us = SHORTEST_POLL_US,
    .residents = residents,
    .examine = examine,
    .set_closed = msk_nova_set_closed,
    .is_closed = msk_nova_is_closed,
    .find_pending = find_arrival,
    .observe = observe,
    .request = request,
};
