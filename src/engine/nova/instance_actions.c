/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/nova/instance_actions.h"

#include "engine/settings/time_limits.h"

typedef enum {
    OTHER = 0,
    DELETES = 1 << 0,
    STOPS = 1 << 1,
    STARTS = 1 << 2,
    REBUILDS = 1 << 3,  /* reboots it if it was running, and leaves it off otherwise */
    EVACUATES = 1 << 4, /* the same, but the recovery of a host may have to stop it afterwards */
    MOVES = 1 << 5,     /* the running guest goes on in another QEMU process */
    SNAPSHOTS = 1 << 6, /* a cold one does the same to an instance that runs */
} Effect;

static Effect
effect_of(const MskServerAction *action)
{
    static const struct {
        const char *name;
        Effect effect;
    } effects[] = {
        {"delete", DELETES},         {"stop", STOPS},
        {"shelve", STOPS},           {"shelveOffload", STOPS},
        {"suspend", STOPS},          {"pause", STOPS},
        {"start", STARTS},           {"reboot", STARTS},
        {"resume", STARTS},          {"unpause", STARTS},
        {"unshelve", STARTS},        {"restore", STARTS},
        {"unrescue", STARTS},        {"rebuild", REBUILDS},
        {"resize", REBUILDS},        {"migrate", REBUILDS},
        {"revertResize", REBUILDS},  {"evacuate", EVACUATES},
        {"live-migration", MOVES},   {"createImage", SNAPSHOTS},
        {"createBackup", SNAPSHOTS},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(effects); i++) {
        if (g_strcmp0(action->name, effects[i].name) == 0) {
            return effects[i].effect;
        }
    }
    return OTHER;
}

/* An action waits for as long as nova-compute is down, and a migration can take hours. */
static int64_t
time_of(const MskServerAction *action)
{
    return MAX(action->start_us, action->done_us);
}

/* Unlike a resize or a cold migration, a rebuild also starts an instance that is in error. */
static bool
keeps_it_off(const MskServerAction *action)
{
    Effect effect = effect_of(action);

    return effect == OTHER || effect == SNAPSHOTS ||
           (effect == REBUILDS && !g_str_equal(action->name, "rebuild"));
}

/* Whether action @i is a stop by the engine of an instance that nova-compute had found off. That
 * only takes it out of error, and says nothing about why it is off. */
static bool
is_cleanup_stop(const GPtrArray *actions, unsigned i)
{
    const MskServerAction *stop = g_ptr_array_index(actions, i);

    while (stop->ours && effect_of(stop) == STOPS && ++i < actions->len) {
        const MskServerAction *before = g_ptr_array_index(actions, i);
        Effect effect = effect_of(before);

        if (!keeps_it_off(before) && !(effect == STOPS && before->ours)) {
            return effect == STOPS && !before->by_user;
        }
    }
    return false;
}

MskWish
msk_owner_wish(const GPtrArray *actions, MskWishContext context)
{
    bool ran_later = context.has_run_since; /* than the action at hand */
    bool has_run_elsewhere = false;

    for (unsigned i = 0; i < actions->len; i++) {
        const MskServerAction *action = g_ptr_array_index(actions, i);
        Effect effect = effect_of(action);

        if (effect == DELETES && action->by_user) {
            return MSK_WISH_DELETED;
        }
        if (effect == STARTS || (ran_later && (effect & (REBUILDS | MOVES)) != 0)) {
            return MSK_WISH_RUNNING;
        }
        if ((effect & (EVACUATES | REBUILDS)) != 0 && !action->failed &&
            time_of(action) < context.ran_at_us) {
            return MSK_WISH_RUNNING;
        }
        /* Only the engine's own evacuation starts an instance that is to be stopped again. */
        if (ran_later && effect == EVACUATES && !action->failed && !action->ours) {
            return MSK_WISH_RUNNING;
        }
        if (effect != STOPS) {
            ran_later = ran_later || effect == MOVES; /* Nova live-migrates no stopped instance */
            has_run_elsewhere = has_run_elsewhere ||
                                (effect == EVACUATES && !action->failed && context.has_run_here);
            continue;
        }
        /* nova-compute records a stop of its own some seconds after a QEMU process has died. */
        bool by_owner =
            action->by_user && !is_cleanup_stop(actions, i) &&
            !(action->ours && (context.stopped_by_recovery || ran_later || has_run_elsewhere));

        if (by_owner && !(action->failed && time_of(action) < context.crashed_us)) {
            return MSK_WISH_STOPPED;
        }
        ran_later = true; /* Nova stops only an instance that it considers running */
    }
    return MSK_WISH_RUNNING;
}

/* Returns: (nullable) the newest action by a user that has one of the @effects. */
static const MskServerAction *
find_last(const GPtrArray *actions, unsigned effects)
{
    for (unsigned i = 0; i < actions->len; i++) {
        const MskServerAction *action = g_ptr_array_index(actions, i);

        if (action->by_user && (effect_of(action) & effects) != 0) {
            return action;
        }
    }
    return NULL;
}

int64_t
msk_last_start_us(const GPtrArray *actions)
{
    return msk_last_start_until_us(actions, INT64_MAX);
}

int64_t
msk_last_start_until_us(const GPtrArray *actions, int64_t until_us)
{
    for (unsigned i = 0; i < actions->len; i++) {
        const MskServerAction *action = g_ptr_array_index(actions, i);

        if (action->by_user && (effect_of(action) & (STARTS | REBUILDS | EVACUATES)) != 0 &&
            time_of(action) <= until_us) {
            return time_of(action);
        }
    }
    return 0;
}

bool
msk_was_started_since_move(const GPtrArray *actions, int64_t moved_us)
{
    const MskServerAction *start = find_last(actions, STARTS);
    bool is_older = false; /* than that start */

    for (unsigned i = 0; i < actions->len; i++) {
        const MskServerAction *action = g_ptr_array_index(actions, i);

        if (is_older && effect_of(action) == EVACUATES && action->ours &&
            action->start_us >= moved_us - MSK_CLOCK_SKEW_US) {
            return true;
        }
        is_older = is_older || action == start;
    }
    return start != NULL && start->start_us > moved_us + MSK_CLOCK_SKEW_US;
}

bool
msk_has_run_since(const GPtrArray *actions, int64_t since_us)
{
    for (unsigned i = 0; i < actions->len; i++) {
        const MskServerAction *action = g_ptr_array_index(actions, i);

        if ((effect_of(action) & (STARTS | REBUILDS | EVACUATES | MOVES)) != 0 && !action->failed) {
            return time_of(action) >= since_us;
        }
    }
    return false;
}

static const MskServerAction *
find_last_operation(const GPtrArray *actions)
{
    return find_last(actions, STARTS | REBUILDS | EVACUATES | MOVES | SNAPSHOTS);
}

int64_t
msk_last_start_or_move_us(const GPtrArray *actions)
{
    const MskServerAction *last = find_last_operation(actions);

    return last != NULL ? time_of(last) : 0;
}

bool
msk_was_handled_while_off(const GPtrArray *actions, int64_t *ret_started_us)
{
    bool was_handled = false;
    bool is_before_stop = false;

    *ret_started_us = 0;
    for (unsigned i = 0; i < actions->len; i++) {
        const MskServerAction *action = g_ptr_array_index(actions, i);
        Effect effect = effect_of(action);

        if (effect == STOPS && !action->by_user) {
            is_before_stop = true;
        } else if (effect == OTHER || effect == STOPS || !action->by_user) {
            continue;
        } else if (is_before_stop) {
            *ret_started_us = time_of(action);
            break;
        } else if ((effect & (STARTS | MOVES)) != 0) {
            return false;
        } else {
            was_handled = true;
        }
    }
    return was_handled && is_before_stop;
}

/* A live migration or a snapshot that has failed has made none. */
static int64_t
last_new_process_us(const GPtrArray *actions)
{
    for (unsigned i = 0; i < actions->len; i++) {
        const MskServerAction *action = g_ptr_array_index(actions, i);

        if ((effect_of(action) & (MOVES | SNAPSHOTS)) != 0 && !action->failed) {
            return MAX(time_of(action), msk_last_start_us(actions));
        }
    }
    return msk_last_start_us(actions);
}

bool
msk_is_after_last_process(const GPtrArray *actions, int64_t stopped_us)
{
    const MskServerAction *last = find_last_operation(actions);
    /* Any other operation ends a process itself, and a clock may date that stop after it. */
    bool is_start = last != NULL && g_str_equal(last->name, "start");

    return stopped_us >
           last_new_process_us(actions) + (is_start ? G_USEC_PER_SEC : MSK_SYNCED_SKEW_US);
}

int64_t
msk_last_operation_us(const GPtrArray *actions)
{
    const MskServerAction *last = find_last_operation(actions);

    return last != NULL ? last->start_us : 0;
}

bool
msk_is_last_operation_evacuation(const GPtrArray *actions)
{
    const MskServerAction *last = find_last_operation(actions);

    return last != NULL && effect_of(last) == EVACUATES;
}

bool
msk_has_live_migration(const GPtrArray *actions)
{
    return find_last(actions, MOVES) != NULL;
}

/* The migration takes along what was started before its end. An evacuation from a target that has
 * died can begin before the source records that end. */
bool
msk_was_placed_since(const GPtrArray *actions, const MskMigration *completed)
{
    for (unsigned i = 0; i < actions->len; i++) {
        const MskServerAction *action = g_ptr_array_index(actions, i);
        Effect effect = effect_of(action);

        if (!action->failed && (effect & (STARTS | REBUILDS | EVACUATES)) != 0 &&
            action->start_us >=
                (effect == EVACUATES ? completed->created_us : completed->updated_us)) {
            return true;
        }
    }
    return false;
}

bool
msk_has_last_operation_failed(const GPtrArray *actions)
{
    const MskServerAction *last = find_last_operation(actions);

    return last != NULL && last->failed && effect_of(last) != EVACUATES;
}

bool
msk_is_last_evacuation_ours(const GPtrArray *actions)
{
    const MskServerAction *last = find_last(actions, REBUILDS | EVACUATES);

    return last != NULL && effect_of(last) == EVACUATES && last->ours;
}

bool
msk_was_rebuilt_before(const GPtrArray *actions, int64_t before_us)
{
    const MskServerAction *last = find_last(actions, REBUILDS | EVACUATES);

    return last != NULL && time_of(last) < before_us;
}

bool
msk_is_as_evacuated_by_us(const GPtrArray *actions)
{
    for (unsigned i = 0; i < actions->len; i++) {
        const MskServerAction *action = g_ptr_array_index(actions, i);
        Effect effect = effect_of(action);

        if (effect == EVACUATES && (action->ours || !action->failed)) {
            return action->ours;
        }
        if (effect == MOVES && action->ours) {
            continue; /* a drain moves whatever runs */
        }
        if (action->by_user && (effect & (STARTS | REBUILDS | MOVES)) != 0) {
            return false;
        }
        if (action->by_user && !action->ours &&
            (effect == STOPS || g_strcmp0(action->name, "resetState") == 0)) {
            return false;
        }
    }
    return false;
}

/* Nova never ends an evacuation that it has lost. One from before a later migration or resize
 * belongs to an earlier stay of the instance on that host. */
static void
remove_overtaken(GPtrArray *migrations, const GPtrArray *actions, const char *uuid)
{
    int64_t moved_us = 0;

    for (unsigned i = 0; i < actions->len && moved_us == 0; i++) {
        const MskServerAction *action = g_ptr_array_index(actions, i);
        bool moves = effect_of(action) == MOVES ||
                     (effect_of(action) == REBUILDS && !g_str_equal(action->name, "rebuild"));

        moved_us = moves && !action->failed ? action->start_us : 0;
    }
    for (unsigned i = migrations->len; i > 0; i--) {
        const MskMigration *one = g_ptr_array_index(migrations, i - 1);

        if (one->state == MSK_MIGRATION_UNDER_WAY && g_strcmp0(one->instance_uuid, uuid) == 0 &&
            one->created_us + MSK_CLOCK_SKEW_US < moved_us) {
            g_ptr_array_remove_index(migrations, i - 1);
        }
    }
}

/* Each request for an evacuation makes an action, and then a migration. So the two lists are
 * compared from their newest entries, up to an action of another kind or on another host. */
bool
msk_reopen_evacuations(GPtrArray *migrations, const GPtrArray *actions, const char *uuid)
{
    unsigned next = 0;
    bool has_reopened = false;

    remove_overtaken(migrations, actions, uuid);
    for (unsigned i = 0; i < actions->len; i++) {
        const MskServerAction *action = g_ptr_array_index(actions, i);
        MskMigration *migration = NULL;

        if (!action->by_user ||
            (effect_of(action) & (STARTS | REBUILDS | EVACUATES | MOVES)) == 0) {
            continue;
        }
        while (migration == NULL && next < migrations->len) {
            MskMigration *one = g_ptr_array_index(migrations, next++);

            migration = g_strcmp0(one->instance_uuid, uuid) == 0 ? one : NULL;
        }
        /* A migration's time is in whole seconds. */
        if (effect_of(action) != EVACUATES || migration == NULL ||
            migration->created_us + G_USEC_PER_SEC < action->start_us) {
            break;
        }
        if (msk_migration_is_completed(migration)) {
            g_free(migration->status);
            migration->status = g_strdup(migration->is_claimed ? "pre-migrating" : "accepted");
            migration->state = MSK_MIGRATION_UNDER_WAY;
            migration->updated_us = MAX(time_of(action), migration->created_us);
            has_reopened = true;
        }
    }
    return has_reopened;
}

/* Returns: (nullable) also one that nova-compute has recorded by itself. */
static const MskServerAction *
find_last_stop(const GPtrArray *actions)
{
    for (unsigned i = 0; i < actions->len; i++) {
        const MskServerAction *action = g_ptr_array_index(actions, i);

        if (g_strcmp0(action->name, "stop") == 0 && !is_cleanup_stop(actions, i)) {
            return action;
        }
    }
    return NULL;
}

bool
msk_was_found_dead_since(const GPtrArray *actions, int64_t since_us)
{
    const MskServerAction *stop = find_last_stop(actions);

    return stop != NULL && !stop->by_user && stop->start_us >= since_us &&
           msk_owner_wish(actions,
                          (MskWishContext){.crashed_us = stop->start_us - MSK_CLOCK_SKEW_US}) !=
               MSK_WISH_STOPPED;
}

bool
msk_has_died_since_last_operation(const GPtrArray *actions)
{
    const MskServerAction *stop = find_last_stop(actions);
    const MskServerAction *operation = find_last_operation(actions);

    /* By their order, as the times may be whole seconds. */
    for (unsigned i = 0; i < actions->len && actions->pdata[i] != operation; i++) {
        if (actions->pdata[i] == stop) {
            return msk_was_found_dead_since(actions, 0);
        }
    }
    return false;
}

bool
msk_was_stopped_before_failed_evacuations(const GPtrArray *actions)
{
    for (unsigned i = 0; i < actions->len; i++) {
        const MskServerAction *action = g_ptr_array_index(actions, i);
        Effect effect = effect_of(action);

        if (!keeps_it_off(action) && !(effect == EVACUATES && action->failed)) {
            return effect == STOPS && !action->ours;
        }
    }
    return false;
}

bool
msk_was_evacuated_while_crashed(const GPtrArray *actions, int64_t crashed_us)
{
    bool has_failed = false;
    bool was_found_off = false;

    for (unsigned i = 0; i < actions->len; i++) {
        const MskServerAction *action = g_ptr_array_index(actions, i);
        Effect effect = effect_of(action);

        /* Or a later process has ended. The caller knows of stops on the host of the crash only,
         * so in doubt a move counts as later. */
        if (was_found_off && effect != OTHER) {
            return time_of(action) <
                   crashed_us + (effect == STARTS ? MSK_CLOCK_SKEW_US : MSK_SYNCED_SKEW_US);
        }
        if (effect == STOPS && !action->by_user && has_failed &&
            action->start_us > crashed_us - MSK_CLOCK_SKEW_US) {
            was_found_off = true;
        } else if (effect == EVACUATES && (action->ours || action->failed)) {
            has_failed = has_failed || action->failed;
        } else if (!keeps_it_off(action) && !(effect == STOPS && action->ours)) {
            return false;
        }
    }
    return was_found_off;
}

bool
msk_is_last_stop_ours(const GPtrArray *actions, bool is_stopped)
{
    /* A start that is newer than the record has not changed anything yet. */
    const MskServerAction *last = is_stopped ? find_last_stop(actions) : NULL;

    if (last == NULL || !last->by_user) {
        last = find_last(actions, STOPS | STARTS | REBUILDS | EVACUATES);
    }
    if (last != NULL && effect_of(last) == EVACUATES && last->failed) {
        last = find_last(actions, STOPS | STARTS | REBUILDS);
    }
    return last != NULL && last->ours && effect_of(last) == STOPS;
}

bool
msk_has_last_request_failed(const GPtrArray *actions)
{
    const MskServerAction *last = find_last(actions, STOPS | STARTS | REBUILDS | EVACUATES);

    /* An evacuation that has worked has given it a new QEMU process; one that has failed, none. */
    if (last != NULL && effect_of(last) == EVACUATES && last->failed) {
        last = find_last(actions, STOPS | STARTS | REBUILDS);
    }
    return last != NULL && last->failed;
}

bool
msk_is_last_start_ours(const GPtrArray *actions)
{
    const MskServerAction *last = find_last(actions, STARTS | REBUILDS | EVACUATES);

    return last != NULL && effect_of(last) == STARTS && last->ours;
}

bool
msk_is_own_start_open(const GPtrArray *actions)
{
    for (unsigned i = 0; i < actions->len; i++) {
        const MskServerAction *action = g_ptr_array_index(actions, i);

        if (effect_of(action) != OTHER) {
            return effect_of(action) == STARTS && action->ours && !action->failed;
        }
    }
    return false;
}

bool
msk_have_evacuations_failed_since(const GPtrArray *actions, int64_t created_us)
{
    for (unsigned i = 0; i < actions->len; i++) {
        const MskServerAction *action = g_ptr_array_index(actions, i);

        if (g_strcmp0(action->name, "evacuate") != 0) {
            continue;
        }
        /* The action is recorded just before the migration, whose time may be rounded down. */
        if (!action->failed || action->start_us < created_us + G_USEC_PER_SEC) {
            return action->failed;
        }
    }
    return false;
}
