/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/nova/nova_facts.h"

#include "engine/nova/evacuation_step.h"
#include "engine/nova/instance_actions.h"
#include "engine/settings/time_limits.h"

/* A host that was dead for so long has been evacuated, or has been left so by an operator. */
#define LONGEST_HOST_OUTAGE_US MSK_SECONDS(86400)

static MskOwnStop
own_stop_of(const MskNovaSources *from)
{
    return from->record != NULL ? from->record->restart.own_stop : MSK_OWN_STOP_NONE;
}

/* An operator may use the engine's account too, so the account counts only for a request whose ID
 * the engine has not learned. Returns: the stored wish, or UNKNOWN if @action is not the engine's.
 */
static MskWish
wish_before_own(const MskNovaSources *from, const MskServerAction *action)
{
    const MskStoredWish *stored = &from->stored;
    bool may_be_own_stop = action->ours && msk_action_does(action, MSK_ACTION_STOPS);
    bool may_be_own_move = action->ours && msk_action_does(action, MSK_ACTION_EVACUATES);

    if (stored->wish != MSK_WISH_UNKNOWN) {
        bool is_own = (*stored->cursor != '\0' && g_str_equal(action->id.text, stored->cursor)) ||
                      (stored->n_unanswered > 0 && (may_be_own_stop || may_be_own_move)) ||
                      (own_stop_of(from) == MSK_OWN_STOP_UNANSWERED && may_be_own_stop);

        return is_own ? stored->wish : MSK_WISH_UNKNOWN;
    }
    /* Earlier releases stored no wish, but they noted their stops and their moves. */
    if (may_be_own_stop && own_stop_of(from) != MSK_OWN_STOP_NONE) {
        return MSK_WISH_RUNNING;
    }
    bool is_of_this_move = may_be_own_move && from->move != NULL && from->move->start_us > 0 &&
                           action->start_us > from->move->start_us - MSK_CLOCK_SKEW_US;

    return is_of_this_move ? from->move->wish : MSK_WISH_UNKNOWN;
}

const MskServerAction *
msk_nova_own_request(const MskNovaSources *from)
{
    for (unsigned i = 0; i < from->actions->len; i++) {
        const MskServerAction *action = g_ptr_array_index(from->actions, i);

        if (wish_before_own(from, action) != MSK_WISH_UNKNOWN) {
            return action;
        }
        /* The engine's drains and resets have no cursor, and neither starts nor stops a guest. */
        unsigned changes = MSK_ACTION_STARTS | MSK_ACTION_STOPS | MSK_ACTION_REBUILDS |
                           (action->failed ? 0 : MSK_ACTION_EVACUATES) |
                           (action->ours ? 0 : MSK_ACTION_MIGRATES | MSK_ACTION_RESETS);

        if (action->by_user && msk_action_does(action, changes)) {
            return NULL;
        }
    }
    return NULL;
}

/* Whether the log has a stop before the action at @index, and no start between them. */
static bool
was_stopped_before(const GPtrArray *actions, unsigned index)
{
    for (unsigned i = index + 1; i < actions->len; i++) {
        const MskServerAction *action = g_ptr_array_index(actions, i);

        if (!action->failed && msk_action_does(action, MSK_ACTION_STOPS | MSK_ACTION_STARTS)) {
            return msk_action_does(action, MSK_ACTION_STOPS);
        }
    }
    return false;
}

/* A rebuild, a resize, a snapshot and an evacuation leave a stopped server off. It has run after
 * one of them if Nova does not show it off, or has stopped or live-migrated it since. Until a
 * resize is confirmed Nova logs no stop, but it has started a server that was not stopped before.
 * Returns: (nullable) the last action that has given it a process. */
static const MskServerAction *
find_last_start(const MskNovaSources *from)
{
    bool ran_later =
        from->server->vm_state != MSK_VM_STOPPED && from->server->power_state != MSK_POWER_OFF;

    for (unsigned i = 0; i < from->actions->len; i++) {
        const MskServerAction *action = g_ptr_array_index(from->actions, i);
        bool has_started =
            msk_action_does(action, ran_later ? MSK_ACTION_NEW_PROCESS
                                              : MSK_ACTION_STARTS | MSK_ACTION_MIGRATES) ||
            (from->server->vm_state == MSK_VM_RESIZED &&
             msk_action_does(action, MSK_ACTION_REBUILDS) && !was_stopped_before(from->actions, i));

        if (has_started && !action->failed) {
            return action;
        }
        ran_later = ran_later || msk_action_does(action, MSK_ACTION_STOPS);
    }
    return NULL;
}

/* After a stop that Nova has failed, the guest usually goes on running. But if the instance went
 * down at that time, its owner has got what they asked for. */
static bool
was_stop_in_vain(const MskNovaSources *from, const MskServerAction *stop)
{
    const MskInstanceRecord *record = from->record;

    return stop->failed && (record == NULL || record->state == MSK_AT_REST ||
                            msk_to_wall(record->reported_at, record->ahead_us).wall_us >
                                msk_action_time_us(stop) + MSK_CLOCK_SKEW_US);
}

/* Returns: until when Nova has taken the server for running, or 0 if it does not say. */
static int64_t
find_shown_running_until_us(const MskNovaSources *from)
{
    if (from->server->power_state == MSK_POWER_RUNNING) {
        return from->server->updated_us;
    }
    for (unsigned i = 0; i < from->actions->len; i++) {
        const MskServerAction *action = g_ptr_array_index(from->actions, i);

        if (!action->by_user && msk_action_does(action, MSK_ACTION_STOPS)) {
            return action->start_us;
        }
    }
    return 0;
}

/* A stop that no host takes never fails; its task stays until an operator resets the state. That
 * stop is void if the instance has run on, as Nova's power state or the end of its run well after
 * the reset shows. Neither changes before a dead host has booted, and it may have been dead during
 * the reset.
 * @reset: (nullable) the first one after @stop. */
static bool
was_stop_abandoned(const MskNovaSources *from, const MskServerAction *stop,
                   const MskServerAction *reset)
{
    const MskInstanceRecord *record = from->record;

    if (reset == NULL) {
        return false;
    }
    int64_t reset_us = MAX(reset->start_us, msk_action_time_us(stop));

    if (find_shown_running_until_us(from) > reset_us + LONGEST_HOST_OUTAGE_US) {
        return true;
    }
    if (record == NULL || record->state == MSK_AT_REST) {
        return record != NULL && record->run.state > MSK_RUN_RUNNING &&
               record->run.changed_at.wall_us > reset_us + LONGEST_HOST_OUTAGE_US;
    }
    int64_t failed_us =
        MIN(record->failed_at.wall_us, msk_to_wall(record->reported_at, record->ahead_us).wall_us);
    int64_t margin_us =
        msk_down_was_lost_with_host(record) ? LONGEST_HOST_OUTAGE_US : MSK_CLOCK_SKEW_US;

    return failed_us > reset_us + margin_us;
}

/* @last_start: (nullable) */
static MskWish
find_wish(const MskNovaSources *from, const MskServerAction *last_start)
{
    const MskServerAction *reset = NULL;

    for (unsigned i = 0; i < from->actions->len; i++) {
        const MskServerAction *action = g_ptr_array_index(from->actions, i);
        MskWish stored = wish_before_own(from, action);

        if (stored != MSK_WISH_UNKNOWN) {
            return stored;
        }
        /* nova-compute logs a stop without a user when it finds that a QEMU process has ended. */
        if (!action->by_user) {
            continue;
        }
        if (msk_action_does(action, MSK_ACTION_DELETES)) {
            return MSK_WISH_DELETED;
        }
        if (msk_action_does(action, MSK_ACTION_RESETS) && !action->ours) {
            reset = action;
        }
        if (msk_action_does(action, MSK_ACTION_STOPS) && !was_stop_in_vain(from, action) &&
            !was_stop_abandoned(from, action, reset)) {
            return MSK_WISH_STOPPED;
        }
        if (msk_action_does(action, MSK_ACTION_STARTS) ||
            (action == last_start && msk_action_does(action, MSK_ACTION_BOOTS))) {
            return MSK_WISH_RUNNING;
        }
    }
    return MSK_WISH_RUNNING;
}

/* The monitor reports it as an orderly stop when Nova ends a QEMU process: to replace it, at the
 * engine's request, or after the evacuation of a stopped server. @own, @last_start: (nullable) */
static bool
is_interrupted(const MskNovaSources *from, const MskServerAction *own,
               const MskServerAction *last_start)
{
    bool is_down = from->record != NULL && from->record->state != MSK_AT_REST;
    bool is_left_off =
        msk_action_does(own, MSK_ACTION_STOPS) ||
        (msk_action_does(own, MSK_ACTION_EVACUATES) && from->server->vm_state == MSK_VM_STOPPED &&
         msk_action_time_us(last_start) < own->start_us);

    return msk_server_is_being_booted(from->server) ||
           (is_down && (is_left_off || msk_has_last_request_failed(from->actions)));
}

MskBackendFacts
msk_nova_facts(const MskNovaSources *from)
{
    const MskServerAction *last_start = find_last_start(from);
    const MskServerAction *own = msk_nova_own_request(from);
    /* The engine pauses a server in order to resume it after I/O errors. */
    bool is_halted = msk_server_is_halted(from->server) && !msk_action_does(own, MSK_ACTION_STOPS);

    return (MskBackendFacts){
        .wish = is_halted ? MSK_WISH_STOPPED : find_wish(from, last_start),
        .started_at = {msk_action_time_us(last_start)},
        .is_interrupted = is_interrupted(from, own, last_start),
    };
}
