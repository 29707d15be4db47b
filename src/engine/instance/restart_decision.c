/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/instance/restart_decision.h"

/* ---- what was done to an instance since it was reported ---------------------------------- */

static bool
is_one_of(const char *name, const char *const *names)
{
    return name != NULL && g_strv_contains(names, name);
}

bool
msk_was_evacuated_since(const GPtrArray *actions, int64_t since_us)
{
    for (unsigned i = 0; i < actions->len; i++) {
        const MskServerAction *action = g_ptr_array_index(actions, i);

        if (g_strcmp0(action->name, "evacuate") == 0) {
            return action->start_us >= since_us;
        }
    }
    return false;
}

MskOwnerWish
msk_owner_wish(const GPtrArray *actions, bool stopped_by_us, const MskReportTime *report)
{
    static const char *const stops[] = {"stop",    "shelve", "shelveOffload",
                                        "suspend", "pause",  NULL};
    /* Each gives the instance a new QEMU. A guest that hangs goes on hanging in a migrated one. */
    static const char *const starts[] = {"start",   "reboot",       "rebuild",        "resume",
                                         "unpause", "unshelve",     "restore",        "resize",
                                         "migrate", "revertResize", "live-migration", NULL};
    bool is_off_by_us = false;

    for (unsigned i = 0; i < actions->len; i++) {
        const MskServerAction *action = g_ptr_array_index(actions, i);

        /* Some seconds after a QEMU has died, nova-compute itself records a stop. */
        if (!action->by_user) {
            /* It has run since a recovery stopped it: an evacuation starts such a one. */
            stopped_by_us = stopped_by_us || g_strcmp0(action->name, "stop") == 0;
            continue;
        }
        if (g_strcmp0(action->name, "delete") == 0) {
            return MSK_OWNER_DELETED_IT;
        }
        if (is_one_of(action->name, stops)) {
            if (!action->ours || !stopped_by_us) {
                return MSK_OWNER_STOPPED_IT;
            }
            /* It may have followed the evacuation of a server that its owner had stopped. */
            is_off_by_us = true;
        }
        if (!is_one_of(action->name, starts) ||
            (report->of_hang && g_strcmp0(action->name, "live-migration") == 0)) {
            continue;
        }
        /* A start waits for as long as nova-compute is away, and the server is down until then. */
        int64_t started_us = MAX(action->start_us, report->of_hang ? 0 : action->done_us);

        if (is_off_by_us || started_us < report->us - report->differ_us) {
            return MSK_OWNER_WANTS_IT;
        }
        return action->start_us > report->us + report->differ_us ? MSK_OWNER_STARTED_IT
                                                                 : MSK_OWNER_MAY_HAVE_STARTED_IT;
    }
    return MSK_OWNER_WANTS_IT;
}

bool
msk_was_found_dead_since(const GPtrArray *actions, int64_t since_us)
{
    if (msk_owner_wish(actions, false, &(MskReportTime){0}) == MSK_OWNER_STOPPED_IT) {
        return false;
    }
    for (unsigned i = 0; i < actions->len; i++) {
        const MskServerAction *action = g_ptr_array_index(actions, i);

        if (g_strcmp0(action->name, "stop") == 0) {
            return !action->by_user && action->start_us >= since_us;
        }
    }
    return false;
}

/* ---- is it to be restarted? -------------------------------------------------------------- */

/* One whose resize waits to be confirmed stays in that state when its QEMU dies, and is active once
 * that state was reset. */
static bool
is_running(const MskServer *server)
{
    return (server->vm_state == MSK_VM_ACTIVE && server->power_state != MSK_POWER_OFF) ||
           server->vm_state == MSK_VM_SUSPENDED ||
           (server->vm_state == MSK_VM_RESIZED && server->power_state == MSK_POWER_RUNNING);
}

/* Its owner has put it to sleep, or away. */
static bool
is_set_aside(const MskRestartFacts *facts)
{
    MskVmState state = facts->server->vm_state;

    return state == MSK_VM_PAUSED || state == MSK_VM_RESCUED ||
           (!facts->live_truth && (state == MSK_VM_SUSPENDED || state == MSK_VM_SHELVED));
}

MskRestart
msk_restart_if_off(const MskRestartFacts *facts)
{
    const MskServer *server = facts->server;

    if (!facts->live_truth || server->vm_state != MSK_VM_STOPPED) {
        return MSK_RESTART;
    }
    if (server->stop_reason == MSK_STOP_DEPARTED) {
        return MSK_RESTART_DEPARTED;
    }
    /* A libvirtd that was restarted has forgotten why. */
    bool ordered = server->stop_reason == MSK_STOP_ORDERED ||
                   (server->stop_reason == MSK_STOP_UNKNOWN && facts->stopped_since);

    return ordered && !facts->stop_requested ? MSK_RESTART_STOPPED : MSK_RESTART;
}

static MskRestart
decide_by_owner(const MskRestartFacts *facts)
{
    if (facts->live_truth) {
        return MSK_RESTART;
    }
    switch (facts->wish) {
    case MSK_OWNER_NOT_ASKED:
        return MSK_RESTART_ASK_OWNER;
    case MSK_OWNER_WANTS_IT:
        return MSK_RESTART;
    case MSK_OWNER_STOPPED_IT:
        return MSK_RESTART_STOPPED;
    case MSK_OWNER_DELETED_IT:
        return MSK_RESTART_DELETED;
    case MSK_OWNER_STARTED_IT:
        return is_running(facts->server) ? MSK_RESTART_STARTED : MSK_RESTART;
    case MSK_OWNER_MAY_HAVE_STARTED_IT:
        return is_running(facts->server) ? MSK_RESTART_WATCH : MSK_RESTART;
    }
    g_assert_not_reached();
}

MskRestart
msk_restart_decide(const MskRestartFacts *facts)
{
    const MskServer *server = facts->server;
    bool runs = is_running(server);

    if (!facts->enabled) {
        return MSK_RESTART_NOT_ENABLED;
    }
    /* It may just be migrating to the host that reported it. */
    if (!facts->live_truth && server->task_state != NULL && !facts->late) {
        return MSK_RESTART_WAIT;
    }
    if (facts->elsewhere) {
        return server->vm_state == MSK_VM_STOPPED && !facts->evacuations_known
                   ? MSK_RESTART_ASK_EVACUATIONS
                   : MSK_RESTART_ELSEWHERE;
    }
    if (server->vm_state == MSK_VM_STOPPED) {
        MskRestart off = msk_restart_if_off(facts);

        return off != MSK_RESTART ? off : decide_by_owner(facts);
    }
    if (facts->live_truth && facts->process_ended && !facts->settled) {
        return MSK_RESTART_WAIT;
    }
    if (is_set_aside(facts)) {
        return MSK_RESTART_SET_ASIDE;
    }
    if (runs && facts->restarted_before) {
        return MSK_RESTART_DONE;
    }
    if (runs &&
        (facts->restarted || facts->stopped_since || (facts->live_truth && facts->process_ended))) {
        return MSK_RESTART_RUNS;
    }
    MskRestart by_owner = decide_by_owner(facts);

    if (by_owner != MSK_RESTART) {
        return by_owner;
    }
    if (runs && facts->may_be_restarted) {
        return MSK_RESTART_WATCH;
    }
    if (facts->live_truth && server->vm_state == MSK_VM_OTHER) {
        return facts->late ? MSK_RESTART_GIVE_UP : MSK_RESTART_WAIT;
    }
    return MSK_RESTART;
}
