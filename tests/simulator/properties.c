/* SPDX-License-Identifier: Apache-2.0 */
#include <string.h>

#include "simulation.h"

/*
 * What must hold in every simulation.
 *
 * 1. A server that runs where Nova shows it is left alone, unless a monitor said that its guest or
 *    its disk hangs, and it was not started since. One that its owner stopped is not started. No
 *    server ever runs twice. None is stopped or started on a host where its storage has failed.
 */
void
check_request(const SimServer *server, const char *what)
{
    bool is_healthy = server->wish == SIM_WISH_ON && sim_runs_where_shown(server) &&
                      !server->hangs && server->life != server->impaired_life;
    bool is_restart = strcmp(what, "stop") == 0 || strcmp(what, "start") == 0;

    if (is_restart && server->storage_failed_on == server->host && !server->host->off) {
        sim_fail("request to %s %s, whose storage has failed", what, server->uuid);
    }
    /* One that is paused may be resumed. So may one that the engine has paused for that. */
    if ((server->paused_by_storage && !is_restart) || strcmp(what, "unpause") == 0 ||
        strcmp(what, "resume") == 0) {
        return;
    }
    if (is_healthy && strcmp(what, "start") != 0 && strcmp(what, "mark as active") != 0) {
        sim_fail("request to %s %s, which runs on %s", what, server->uuid, server->host->name);
    }
    if (server->wish == SIM_WISH_OFF && strcmp(what, "start") == 0) {
        sim_fail("request to start %s, which its owner has stopped", server->uuid);
    }
}

void
check_copies(const SimServer *server)
{
    if ((server->copies & (server->copies - 1)) != 0) {
        sim_fail("%s runs twice", server->uuid);
    }
}

/*
 * 2. A notification ends as finished only if the engine has seen, after its last request, that each
 *    server is as it should be. One that has died on its new host since is another notification's,
 *    as is one that had died before its host, if its monitor could still report it. One that
 *    its owner has stopped since is the owner's. A resume answers only for the pause.
 */
static bool
is_of_another(const SimServer *server, const MskNotification *notification)
{
    return (strstr(notification->payload, "RESUME_") != NULL && !server->paused_by_storage) ||
           MAX(server->crashed_us, server->stopped_us) > server->requested_us ||
           (strcmp(notification->type, "COMPUTE_HOST") == 0 && server->copies == 0 &&
            server->reported_life == server->life);
}

void
check_finished(const MskNotification *notification)
{
    g_autofree char *request = g_strconcat("req-", notification->uuid, NULL);

    for (unsigned i = 0; i < cloud.n_servers; i++) {
        const SimServer *server = &cloud.servers[i];

        if (g_strcmp0(server->requested_by, request) == 0 &&
            server->seen_us <= server->requested_us && !is_of_another(server, notification) &&
            server->wish != SIM_WISH_DELETED) {
            sim_fail("finished, and nobody has seen how %s is", server->uuid);
        }
    }
}

/* Whether a notification tells operators that they have to look after a server: it is given up, or
 * Nova needs them. */
static bool
is_told(const SimServer *server, const GPtrArray *notifications)
{
    g_autofree char *host = g_strdup_printf("'%s'", server->host->name);

    for (unsigned i = 0; i < notifications->len; i++) {
        const MskNotification *one = g_ptr_array_index(notifications, i);

        if (one->status == MSK_NOTIFICATION_FAILED && one->message != NULL &&
            (strstr(one->message, "Next try") == NULL ||
             strstr(one->message, "openstack server evacuate") != NULL) &&
            (strstr(one->message, server->uuid) != NULL || strstr(one->message, host) != NULL)) {
            return true;
        }
    }
    return false;
}

/* And none is forgotten: once nothing fails any more, each server becomes what it should be. */
bool
check_settled(bool is_late)
{
    g_autoptr(GPtrArray) notifications = sim_notifications();

    for (unsigned i = 0; i < cloud.n_servers; i++) {
        const SimServer *server = &cloud.servers[i];

        if (sim_is_right(server) || is_told(server, notifications)) {
            continue;
        }
        if (is_late) {
            sim_fail("%s is forgotten: %s on %s", server->uuid, msk_vm_state_name(server->vm_state),
                     server->host->name);
        }
        return false;
    }
    return true;
}
