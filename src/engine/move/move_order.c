/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/move/move_order.h"

#include "engine/core/records.h"
#include "engine/move/move_plan.h"
#include "engine/order/start_rules.h"
#include "engine/settings/time_limits.h"

#define FIRST_POLL_US INT64_C(50000)

struct MskMoveOrder {
    MskEvacuation *evacuation;
    void (*run)(MskEvacuation *evacuation, MskMove *move);
    GPtrArray *waiting; /* MskMove, by priority */
    GPtrArray *threads; /* MskTask */
    _Atomic unsigned n_running;
    bool are_all_judged; /* the queue says for whom each one waits */
    bool is_shown_idle;  /* in the host's record */
};

/* Whether the same attempt may have another round for an instance that finds no room. */
static bool
has_other_way(const MskEvacuation *evacuation)
{
    return evacuation->spares_last_resort || evacuation->reserved != NULL;
}

/* ---- the queue --------------------------------------------------------------------------- */

static void
enter(const MskEvacuation *evacuation, const GPtrArray *moves)
{
    MskRecovery *recovery = evacuation->recovery;
    g_autoptr(GPtrArray) entries = msk_start_entries_new();

    for (unsigned i = 0; i < moves->len; i++) {
        const MskMove *move = g_ptr_array_index(moves, i);
        MskStartEntry *entry =
            msk_start_entry_of(move->instance, recovery->host, evacuation->missing_since);

        entry->lacks_room = msk_move_is_overcommitted(move) || move->verdict.leaves_aggregate ||
                            (move->is_held && !has_other_way(evacuation));
        g_ptr_array_add(entries, entry);
    }
    if (entries->len > 0 && MSK_RECOVERY_STORE(recovery, msk_store_start_enter, &recovery->ref,
                                               entries) == MSK_STORE_DONE) {
        recovery->context->wake(recovery->context->wake_data);
    }
}

/* @released: (inout) gets the moves that wait no longer. */
static void
take_released(MskMoveOrder *self, GPtrArray *released)
{
    MskEvacuation *evacuation = self->evacuation;
    MskRecovery *recovery = evacuation->recovery;
    MskOutcome safe = msk_evacuation_check(evacuation);
    g_auto(MskHostView) view = {0};
    g_autoptr(GPtrArray) entries = NULL;
    g_autoptr(GPtrArray) unentered = g_ptr_array_new();

    if ((safe != MSK_DONE && safe != MSK_HOST_ALIVE) ||
        MSK_RECOVERY_RETRY(recovery, msk_host_table_view, recovery->context->hosts, recovery->host,
                           &evacuation->settings, &view) != MSK_STORE_DONE ||
        MSK_RECOVERY_STORE(recovery, msk_store_start_queue, recovery->host->uuid, &entries) !=
            MSK_STORE_DONE) {
        return;
    }
    self->is_shown_idle =
        view.status != NULL && g_strcmp0(view.status->waits_for, MSK_WAITS_FOR_START_ORDER) == 0;
    self->are_all_judged = true;
    for (unsigned i = 0; i < self->waiting->len;) {
        MskMove *move = g_ptr_array_index(self->waiting, i);
        const MskStartEntry *entry = msk_start_entries_find(entries, move->instance->uuid);
        MskStartTurn turn =
            msk_start_turn(entry, recovery->host->uuid, evacuation->missing_since, view.now);

        /* On a host that lives again the move only ends, and the wait goes on there. */
        if ((turn == MSK_MAY_START || safe == MSK_HOST_ALIVE) &&
            self->n_running + released->len < MSK_PACE_CEILING) {
            g_ptr_array_add(released, g_ptr_array_remove_index(self->waiting, i));
            continue;
        }
        if (turn == MSK_MUST_ENTER) { /* it was held, such as by a pause */
            g_ptr_array_add(unentered, move);
        }
        self->are_all_judged = self->are_all_judged && entry != NULL && entry->waits_for != NULL;
        i++;
    }
    enter(evacuation, unentered);
}

static void
store_end(const MskEvacuation *evacuation, const MskMove *move, MskStartState state)
{
    MskRecovery *recovery = evacuation->recovery;
    const MskStartChange change = {.uuid = move->row->instance_uuid, .state = state};

    /* Of an instance that has left in an earlier try, the properties are not known. */
    if (move->instance == NULL || move->instance->has_start_order) {
        (void) MSK_RECOVERY_STORE(recovery, msk_store_start_change, &recovery->ref, &change,
                                  1); /* the caller sees a stopped recovery */
    }
}

/* An evacuation that outlasts its move is still open, so the instance keeps its place in the order.
 */
void
msk_move_order_note_end(const MskEvacuation *evacuation, const MskMove *move)
{
    bool runs = move->row->status == MSK_MOVE_SUCCEEDED && msk_move_starts_instance(move->row);

    if (!move->is_on_its_way && (move->outcome != MSK_RETRY_LATER || !has_other_way(evacuation))) {
        store_end(evacuation, move, runs ? MSK_START_RUNS : MSK_START_DROPPED);
    }
}

void
msk_move_order_drop_failed(const MskEvacuation *evacuation)
{
    for (unsigned i = 0; i < evacuation->moves->len; i++) {
        const MskMove *move = msk_move_at(evacuation, i);

        if (move->row->status == MSK_MOVE_FAILED && !move->is_on_its_way) {
            store_end(evacuation, move, MSK_START_DROPPED);
        }
    }
}

/* ---- the host's record ------------------------------------------------------------------- */

static bool
store_idle(MskRecordChange *change, void *is_idle)
{
    MskHostRecord *host = change->host;

    if (host->state == MSK_HOST_EVACUATING &&
        (host->waits_for == NULL || g_str_equal(host->waits_for, MSK_WAITS_FOR_START_ORDER))) {
        msk_host_record_wait(host, *(bool *) is_idle ? MSK_WAITS_FOR_START_ORDER : NULL, NULL,
                             (MskWallTime){0});
    }
    return true;
}

/* A host that waits has no share of the places for evacuations; see pace.h. */
static void
show_idle(MskMoveOrder *self, bool is_idle)
{
    if (is_idle != self->is_shown_idle &&
        msk_recovery_change(self->evacuation->recovery, store_idle, &is_idle, NULL)) {
        self->is_shown_idle = is_idle;
    }
}

/* ---- the round --------------------------------------------------------------------------- */

static bool
could_be_overtaken(const MskMoveOrder *self)
{
    const MskMove *first = self->waiting->len > 0 ? self->waiting->pdata[0] : NULL;

    for (unsigned i = 0; first != NULL && i < self->evacuation->moves->len; i++) {
        const MskInstance *other = msk_move_at(self->evacuation, i)->instance;

        if (other != NULL && msk_plan_outranks(first->instance, other)) {
            return true;
        }
    }
    return false;
}

MskMoveOrder *
msk_move_order_begin(MskEvacuation *evacuation, const GPtrArray *moves,
                     void (*run)(MskEvacuation *evacuation, MskMove *move))
{
    MskMoveOrder *self = g_new0(MskMoveOrder, 1);
    g_autoptr(GPtrArray) released = g_ptr_array_new();
    int64_t until_us = msk_now_us() + MSK_ORDER_ANSWER_US;

    self->evacuation = evacuation;
    self->run = run;
    self->waiting = g_ptr_array_new();
    self->threads = g_ptr_array_new_with_free_func((GDestroyNotify) msk_task_join);
    for (unsigned i = 0; i < moves->len; i++) {
        MskMove *move = g_ptr_array_index(moves, i);

        if (move->row->status == MSK_MOVE_PENDING && !move->is_held &&
            !move->instance->is_leaving) {
            g_ptr_array_add(self->waiting, move);
        }
    }
    enter(evacuation, moves);
    take_released(self, released);
    /* An instance that waits for no other has to keep the place that its priority gives it. */
    while (!self->are_all_judged && could_be_overtaken(self) && msk_now_us() < until_us &&
           msk_recovery_pause(evacuation->recovery, FIRST_POLL_US)) {
        take_released(self, released);
    }
    for (unsigned i = 0; i < self->waiting->len; i++) {
        ((MskMove *) g_ptr_array_index(self->waiting, i))->is_deferred = true;
    }
    show_idle(self, false);
    return self;
}

typedef struct {
    MskMoveOrder *order;
    MskMove *move;
} Released;

static void
run_released(void *data)
{
    g_autofree Released *self = data;

    self->order->run(self->order->evacuation, self->move);
    self->order->n_running--;
}

void
msk_move_order_poll(MskMoveOrder *self)
{
    g_autoptr(GPtrArray) released = g_ptr_array_new();

    if (self->waiting->len > 0) {
        take_released(self, released);
    }
    for (unsigned i = 0; i < released->len; i++) {
        Released one = {self, g_ptr_array_index(released, i)};

        self->n_running++;
        g_ptr_array_add(self->threads,
                        msk_task_start("evacuate", run_released, g_memdup2(&one, sizeof one)));
    }
}

/* ---- the end of the round --------------------------------------------------------------- */

/* What becomes of the moves that still wait. */
typedef enum {
    KEEP_WAITING,
    LEAVE_TO_NEXT_ATTEMPT, /* this one ends, which calls an operator */
    LEAVE_FOR_BOOT,
} Fate;

static bool
has_outcome(const MskEvacuation *evacuation, MskOutcome outcome)
{
    for (unsigned i = 0; i < evacuation->moves->len; i++) {
        if (msk_move_at(evacuation, i)->outcome == outcome) {
            return true;
        }
    }
    return false;
}

/* Whether an instance that should run can only come back on this host. */
static bool
is_boot_awaited(const MskEvacuation *evacuation)
{
    for (unsigned i = 0; i < evacuation->instances->len; i++) {
        const MskInstance *instance = g_ptr_array_index(evacuation->instances, i);

        if (instance->should_run &&
            (instance->is_marked || evacuation->settings.evacuate_all_instances) &&
            msk_reason_type(instance->obstacle)->cause == MSK_CAUSE_EXCLUSION) {
            return true;
        }
    }
    return has_outcome(evacuation, MSK_NEVER);
}

/* Whether a move is known to wait beyond @until_us, for the delay of an instance that runs. */
static bool
waits_beyond(const MskMoveOrder *self, int64_t until_us)
{
    MskEvacuation *evacuation = self->evacuation;
    MskRecovery *recovery = evacuation->recovery;
    g_auto(MskHostView) view = {0};
    g_autoptr(GPtrArray) entries = NULL;

    if (MSK_RECOVERY_RETRY(recovery, msk_host_table_view, recovery->context->hosts, recovery->host,
                           &evacuation->settings, &view) != MSK_STORE_DONE ||
        MSK_RECOVERY_STORE(recovery, msk_store_start_queue, NULL, &entries) != MSK_STORE_DONE) {
        return false;
    }
    for (unsigned i = 0; entries != NULL && i < self->waiting->len; i++) {
        const MskMove *move = g_ptr_array_index(self->waiting, i);
        const MskStartEntry *entry = msk_start_entries_find(entries, move->instance->uuid);

        if (entry != NULL && msk_is_later(msk_start_not_before(entry, entries),
                                          msk_time_add(view.now, until_us - msk_now_us()))) {
            return true;
        }
    }
    return false;
}

/* The start order of one project must not hold up the others. But a boot takes minutes, and may
 * fail, so a short wait is worth an evacuation. Not while moves run. */
static Fate
choose_fate(const MskMoveOrder *self, int64_t began_us)
{
    const MskEvacuation *evacuation = self->evacuation;
    int64_t until_us = began_us + MSK_ORDER_PATIENCE_US;

    if (has_outcome(evacuation, MSK_RETRY_LATER)) {
        return LEAVE_TO_NEXT_ATTEMPT;
    }
    if (!evacuation->is_power_on_next) {
        return has_outcome(evacuation, MSK_NEVER) ? LEAVE_TO_NEXT_ATTEMPT : KEEP_WAITING;
    }
    return is_boot_awaited(evacuation) && (msk_now_us() >= until_us || waits_beyond(self, until_us))
               ? LEAVE_FOR_BOOT
               : KEEP_WAITING;
}

static Fate
wait_for_deferred(MskMoveOrder *self)
{
    MskEvacuation *evacuation = self->evacuation;
    int64_t began_us = msk_now_us();
    int64_t busy_us = began_us;

    while ((self->waiting->len > 0 || self->n_running > 0) &&
           msk_recovery_pause(evacuation->recovery, MSK_MOVE_POLL_US)) {
        (void) msk_evacuation_check(evacuation); /* each move asks for itself */
        msk_evacuation_share_places(evacuation);
        msk_move_order_poll(self);
        bool is_busy = self->n_running > 0;

        busy_us = is_busy ? msk_now_us() : busy_us;
        bool is_idle = !is_busy && msk_now_us() - busy_us > MSK_ORDER_ANSWER_US;
        Fate fate = is_idle ? choose_fate(self, began_us) : KEEP_WAITING;

        if (fate != KEEP_WAITING) {
            return fate;
        }
        show_idle(self, is_idle);
    }
    return LEAVE_TO_NEXT_ATTEMPT; /* if the recovery was stopped, and any is left */
}

bool
msk_move_order_finish(MskMoveOrder *self)
{
    bool is_for_boot = wait_for_deferred(self) == LEAVE_FOR_BOOT;

    show_idle(self, false);
    msk_evacuation_share_places(self->evacuation); /* stopped moves need a place to end */
    g_ptr_array_unref(self->threads);

    bool is_none_left = self->waiting->len == 0 || is_for_boot;

    for (unsigned i = 0; i < self->waiting->len; i++) {
        MskMove *move = g_ptr_array_index(self->waiting, i);

        move->is_left_for_boot = is_for_boot;
        move->outcome = is_for_boot ? MSK_DONE : MSK_RETRY_LATER;
    }
    g_ptr_array_unref(self->waiting);
    g_free(self);
    return is_none_left;
}

/* Their outages go on, so the moves get no event, which would end those. */
bool
msk_move_order_leave_for_boot(MskEvacuation *evacuation)
{
    for (unsigned i = 0; i < evacuation->moves->len; i++) {
        const MskMove *move = msk_move_at(evacuation, i);

        if (!move->is_left_for_boot) {
            continue;
        }
        (void) msk_move_end(
            move->row, MSK_MOVE_IGNORED,
            MSK_STAYS_ON_HOST
            "it waits by the start order, and its host is powered on meanwhile"); /* the move has
                                                                                     its outcome */
        if (!msk_evacuation_save(evacuation, move->row)) {
            return false;
        }
    }
    return true;
}
