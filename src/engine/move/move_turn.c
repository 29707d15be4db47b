/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/move/move_turn.h"

#include "engine/settings/time_limits.h"

static bool
are_mates(const MskInstance *instance, const char *uuid)
{
    return instance->group != NULL && instance->group->policy == MSK_GROUP_ANTI_AFFINITY &&
           g_ptr_array_find_with_equal_func(instance->group->members, uuid, g_str_equal, NULL);
}

/* Priority, then the order in which the moves were stored, is one order for all engines. So no two
 * moves wait for each other. */
static bool
goes_before(const MskEvacuation *self, const MskMoveRow *other, bool is_older,
            const MskVerdict *own)
{
    const MskInstance *instance = own->instance;
    const MskVerdict *verdict = g_hash_table_lookup(self->plan->by_uuid, other->instance_uuid);
    bool is_mate = are_mates(instance, other->instance_uuid);

    if (is_mate && (other->status == MSK_MOVE_ONGOING || other->start_us > 0)) {
        return true;
    }
    if (verdict == NULL || verdict->target == NULL) {
        return false;
    }
    bool is_late = msk_shared_plan_goes_late(self->plan, own);

    if (is_late != msk_shared_plan_goes_late(self->plan, verdict)) {
        return is_late && (is_mate || !self->has_waited_in_vain);
    }
    if (msk_plan_outranks(verdict->instance, instance)) {
        return is_mate || (self->plan->is_tight && !self->has_waited_in_vain);
    }
    return is_mate && is_older && !msk_plan_outranks(instance, verdict->instance);
}

/* All waiting moves of a host share one query. @ret_n_open: (out) moves that have not ended. */
static bool
must_wait(MskEvacuation *self, const MskMove *move, int64_t max_age_us, unsigned *ret_n_open)
{
    GPtrArray *rows = NULL;
    bool is_older = true;
    bool waits = false;

    msk_limit_enter(&self->one_lists);
    if ((self->open_moves == NULL || msk_now_us() - self->listed_us >= max_age_us) &&
        MSK_RECOVERY_STORE(self->recovery, msk_store_moves_list_open, &rows) == MSK_STORE_DONE) {
        g_clear_pointer(&self->open_moves, g_ptr_array_unref);
        self->open_moves = rows;
        self->listed_us = msk_now_us();
    }
    *ret_n_open = self->open_moves != NULL ? self->open_moves->len : 0;
    for (unsigned i = 0; i < *ret_n_open && !waits; i++) {
        const MskMoveRow *other = g_ptr_array_index(self->open_moves, i);

        if (g_str_equal(other->instance_uuid, move->row->instance_uuid)) {
            is_older = false;
        } else {
            waits = goes_before(self, other, is_older, &move->verdict);
        }
    }
    msk_limit_leave(&self->one_lists);
    return waits;
}

/* A pending move with a start time has the turn of its group. */
static bool
mark_turn(MskEvacuation *self, MskMoveRow *row, bool has_turn)
{
    if (has_turn == (row->start_us > 0)) {
        return true;
    }
    row->start_us = has_turn ? g_get_real_time() : 0;
    return msk_evacuation_save(self, row);
}

/* The move of a member with a higher priority can be stored at any moment. Each side writes before
 * it reads, so at least one of the two sees the other. */
static bool
take_turn(MskEvacuation *self, const MskMove *move, unsigned *ret_n_open)
{
    bool is_free = !must_wait(self, move, MSK_MOVE_POLL_US / 2, ret_n_open);

    if (is_free && move->verdict.instance->group != NULL) {
        is_free = mark_turn(self, move->row, true) && !must_wait(self, move, 0, ret_n_open);
    }
    if (!is_free) {
        (void) mark_turn(self, move->row, false); /* the caller sees a stopped recovery */
    }
    return is_free;
}

/* The other recovery may be paused. So the wait ends when no move has ended for much longer than an
 * evacuation may take. */
MskOutcome
msk_move_wait_for_turn(MskEvacuation *evacuation, const MskMove *move, bool is_host_back)
{
    int64_t patience_us =
        2 * evacuation->recovery->context->settings->wait_period_after_evacuation_us;
    int64_t until_us = msk_now_us() + patience_us;
    unsigned n_before = 0;
    unsigned n_open = 0;

    if (move->instance == NULL || move->is_held ||
        (move->verdict.instance->group == NULL && !evacuation->plan->is_tight &&
         !msk_shared_plan_goes_late(evacuation->plan, &move->verdict))) {
        return MSK_DONE;
    }
    while (!take_turn(evacuation, move, &n_open) && msk_now_us() < until_us) {
        MskOutcome outcome = msk_recovery_pause(evacuation->recovery, MSK_MOVE_POLL_US)
                                 ? msk_evacuation_wait_until_safe(evacuation, &until_us)
                                 : MSK_STOPPED;

        if (outcome != MSK_DONE && !(outcome == MSK_HOST_ALIVE && is_host_back)) {
            return outcome;
        }
        until_us = n_open < n_before ? msk_now_us() + patience_us : until_us;
        n_before = n_open;
    }
    if (msk_now_us() >= until_us) {
        msk_limit_enter(&evacuation->one_lists);
        evacuation->has_waited_in_vain = true;
        msk_limit_leave(&evacuation->one_lists);
    }
    return msk_recovery_is_stopped(evacuation->recovery) ? MSK_STOPPED : MSK_DONE;
}
