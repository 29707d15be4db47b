/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/move_round.h"

#include "engine/host/host_backend.h"

#define MAX_PLACES 256u /* each takes a thread or two */

static const MskHostBackend *
backend_of(const MskEvacuation *self)
{
    return self->recovery->context->host_backend;
}

static MskMove *
move_at(const MskEvacuation *self, unsigned i)
{
    return &g_array_index(self->moves, MskMove, i);
}

char *
msk_round_list(const MskEvacuation *self, MskMoveStatus first, MskMoveStatus last)
{
    GString *uuids = g_string_new(NULL);

    for (unsigned i = 0; i < self->moves->len; i++) {
        const MskMoveRow *row = move_at(self, i)->row;

        if (row->status >= first && row->status <= last) {
            g_string_append_printf(uuids, "%s%s", uuids->len > 0 ? "," : "", row->instance_uuid);
        }
    }
    return g_string_free(uuids, FALSE);
}

/* ---- the plan ---------------------------------------------------------------------------- */

typedef struct {
    MskEvacuation *evacuation;
    GHashTable *last;      /* instance to its last MskMoveRow of this notification */
    GPtrArray *unfinished; /* (nullable) MskMoveRow, also of earlier notifications of the host */
    unsigned n_marked;
    unsigned n_unmarked;
} Plan;

static void
tell_count(const MskEvacuation *self, MskEventKind kind, unsigned count)
{
    g_autofree char *text = g_strdup_printf("%u", count);

    msk_recovery_event(self->recovery, kind, MSK_DETAILS("count", text));
}

static bool
list_instances(MskEvacuation *self)
{
    unsigned n_tries = 0;

    g_array_set_size(self->moves, 0);
    g_clear_pointer(&self->instances, g_ptr_array_unref);
    for (;;) {
        MskComputeCall call = msk_recovery_read(self->recovery);
        g_autoptr(GError) error = NULL;

        self->instances =
            backend_of(self)->instances(self->recovery->context, &call, self->host, &error);
        if (self->instances != NULL) {
            msk_plan_sort(self->instances);
            return true;
        }
        if (!msk_recovery_back_off(self->recovery, &n_tries, &call, error)) {
            return false;
        }
    }
}

/* A failed evacuation leaves an instance in error, so only that move knows how it was before. */
static MskWanted
recall_wanted(Plan *self, const MskInstance *instance)
{
    const MskMoveRow *last = g_hash_table_lookup(self->last, instance->uuid);
    MskRecovery *recovery = self->evacuation->recovery;
    MskWanted wanted = MSK_WANTED_UNKNOWN;

    if (last != NULL && last->wanted != MSK_WANTED_UNKNOWN) {
        return last->status == MSK_MOVE_FAILED || !msk_move_has_ended(last) ? last->wanted : wanted;
    }
    if (instance->error != MSK_IN_ERROR_BY_MOVE ||
        (self->unfinished == NULL &&
         MSK_RECOVERY_STORE(recovery, msk_store_moves_list_unfinished, self->evacuation->host,
                            &self->unfinished) != MSK_STORE_DONE)) {
        return wanted;
    }
    for (unsigned i = 0; i < self->unfinished->len; i++) {
        const MskMoveRow *row = g_ptr_array_index(self->unfinished, i);

        wanted = g_str_equal(row->instance_uuid, instance->uuid) ? row->wanted : wanted;
    }
    return wanted;
}

static MskMoveRow *
add_row(MskEvacuation *self, const char *uuid, const char *name, MskWanted wanted)
{
    MskMoveRow *row = g_new0(MskMoveRow, 1);

    row->uuid = g_uuid_string_random();
    row->instance_uuid = g_strdup(uuid);
    row->instance_name = g_strdup(name);
    row->wanted = wanted;
    g_ptr_array_add(self->rows, row);
    return row;
}

static void
add_move(MskEvacuation *self, MskMoveRow *row, const MskInstance *instance)
{
    MskMove move = {.row = row, .instance = instance, .outcome = MSK_STOPPED};

    g_array_append_val(self->moves, move);
}

static bool
is_selected(Plan *self, const MskInstance *instance, MskWanted wanted)
{
    const MskHostSettings *settings = &self->evacuation->settings;
    bool was_in_error = instance->error != MSK_NOT_IN_ERROR &&
                        (wanted != MSK_WANTED_UNKNOWN ? wanted == MSK_WANTED_ERROR
                                                      : instance->error == MSK_IN_ERROR);

    if (settings->ignore_error_instances && was_in_error) {
        if (instance->is_marked) {
            msk_recovery_event(self->evacuation->recovery, MSK_EVENT_ERROR_IGNORED,
                               MSK_DETAILS("instance", instance->uuid));
        }
        return false;
    }
    self->n_marked += instance->is_marked ? 1 : 0;
    self->n_unmarked += instance->is_marked ? 0 : 1;
    return instance->is_marked || settings->evacuate_all_instances;
}

static void
plan_instance(Plan *self, const MskInstance *instance)
{
    MskWanted wanted = recall_wanted(self, instance);
    MskMoveRow *row = g_hash_table_lookup(self->last, instance->uuid);
    bool is_unfinished = row != NULL && !msk_move_has_ended(row);

    (void) g_hash_table_remove(self->last, instance->uuid);
    if (is_selected(self, instance, wanted) || is_unfinished) {
        add_move(self->evacuation,
                 is_unfinished ? row
                               : add_row(self->evacuation, instance->uuid, instance->name, wanted),
                 instance);
    }
}

/* An instance that has left the host may have got there by a move that is not recorded as done: its
 * engine died, or it took too long. It may still have to be stopped. */
static void
plan_departed(const Plan *self, MskMoveRow *last)
{
    if (last->status == MSK_MOVE_FAILED) {
        MskMoveRow *row =
            add_row(self->evacuation, last->instance_uuid, last->instance_name, last->wanted);

        row->status = MSK_MOVE_ONGOING;
        row->start_us = last->start_us;
        add_move(self->evacuation, row, NULL);
    } else if (!msk_move_has_ended(last)) {
        add_move(self->evacuation, last, NULL);
    }
}

static void
tell_plan(const Plan *plan)
{
    const MskEvacuation *self = plan->evacuation;
    g_autofree char *uuids = msk_round_list(self, MSK_MOVE_PENDING, MSK_MOVE_ONGOING);

    tell_count(self, MSK_EVENT_MARKED_COUNTED, plan->n_marked);
    if (self->settings.evacuate_all_instances) {
        tell_count(self, MSK_EVENT_UNMARKED_COUNTED, plan->n_unmarked);
        tell_count(self, MSK_EVENT_ALL_COUNTED, plan->n_marked + plan->n_unmarked);
    }
    msk_recovery_event(self->recovery,
                       *uuids != '\0' ? MSK_EVENT_PLANNED : MSK_EVENT_NOTHING_PLANNED,
                       MSK_DETAILS("instances", uuids));
}

MskOutcome
msk_round_plan(MskEvacuation *self)
{
    g_autoptr(GHashTable) last = g_hash_table_new(g_str_hash, g_str_equal);
    Plan plan = {.evacuation = self, .last = last};
    unsigned n_earlier = self->rows->len;

    msk_recovery_event(self->recovery, MSK_EVENT_PLANNING, NULL);
    if (!list_instances(self)) {
        return MSK_STOPPED;
    }
    tell_count(self, MSK_EVENT_INSTANCES_FOUND, self->instances->len);
    for (unsigned i = 0; i < n_earlier; i++) {
        MskMoveRow *row = g_ptr_array_index(self->rows, i);

        (void) g_hash_table_replace(last, row->instance_uuid, row);
    }
    for (unsigned i = 0; i < self->instances->len; i++) {
        plan_instance(&plan, g_ptr_array_index(self->instances, i));
    }
    tell_plan(&plan);
    for (unsigned i = 0; i < n_earlier; i++) {
        MskMoveRow *row = g_ptr_array_index(self->rows, i);

        if (g_hash_table_lookup(last, row->instance_uuid) == row) {
            plan_departed(&plan, row);
        }
    }
    g_clear_pointer(&plan.unfinished, g_ptr_array_unref);
    return msk_recovery_is_stopped(self->recovery) ? MSK_STOPPED : MSK_DONE;
}

MskOutcome
msk_round_store(MskEvacuation *self)
{
    g_autofree MskMoveRow **rows = g_new(MskMoveRow *, self->moves->len + 1);

    for (unsigned i = 0; i < self->moves->len; i++) {
        rows[i] = move_at(self, i)->row;
    }
    return self->moves->len == 0 ||
                   MSK_RECOVERY_STORE(self->recovery, msk_store_moves_save, &self->recovery->ref,
                                      self->host, rows, self->moves->len) == MSK_STORE_DONE
               ? MSK_DONE
               : MSK_STOPPED;
}

/* ---- where the instances go -------------------------------------------------------------- */

MskOutcome
msk_round_read_targets(MskEvacuation *self)
{
    const MskHost *failed = self->recovery->host;
    g_autoptr(GPtrArray) statuses = NULL;

    if (MSK_RECOVERY_STORE(self->recovery, msk_store_host_statuses, failed->failover_segment_id,
                           &statuses) != MSK_STORE_DONE) {
        return MSK_STOPPED;
    }
    g_clear_pointer(&self->targets, g_ptr_array_unref);
    self->targets = g_ptr_array_new_with_free_func((GDestroyNotify) msk_target_free);
    for (unsigned i = 0; i < statuses->len; i++) {
        const MskHostStatus *status = g_ptr_array_index(statuses, i);

        if (!g_str_equal(status->host->uuid, failed->uuid)) {
            MskTarget target = {.uuid = g_strdup(status->host->uuid),
                                .name = g_strdup(status->host->name),
                                .is_reserved = status->host->reserved,
                                .is_in_service = status->state == MSK_HOST_IN_SERVICE,
                                .must_answer = !status->host->on_maintenance};

            g_ptr_array_add(self->targets, g_memdup2(&target, sizeof target));
        }
    }
    backend_of(self)->describe_targets(self->recovery, self->targets);
    return MSK_DONE;
}

/* All memory is allotted before anything starts, so that no instance takes it from one of higher
 * priority by being quicker. */
static void
allot_memory(MskEvacuation *self)
{
    for (unsigned i = 0; i < self->targets->len; i++) {
        MskTarget *target = g_ptr_array_index(self->targets, i);

        target->is_usable = target->is_reachable && target->is_in_service &&
                            (self->reserved != NULL ? g_str_equal(target->name, self->reserved)
                                                    : !target->is_reserved);
    }
    for (unsigned i = 0; i < self->moves->len; i++) {
        MskMove *move = move_at(self, i);

        if (move->instance != NULL) {
            move->target = msk_plan_allot(self->targets, move->instance, NULL);
            move->is_overcommitted = move->target != NULL && move->target->free_mib < 0;
        }
    }
}

/* ---- the moves --------------------------------------------------------------------------- */

static void
tell_end(MskEvacuation *self, const MskMoveRow *row)
{
    MskEventKind kind = row->status == MSK_MOVE_SUCCEEDED ? MSK_EVENT_MOVE_SUCCEEDED
                        : row->status == MSK_MOVE_IGNORED ? MSK_EVENT_MOVE_IGNORED
                                                          : MSK_EVENT_MOVE_FAILED;
    g_autofree char *took = row->start_us > 0
                                ? g_strdup_printf("%" G_GINT64_FORMAT, row->end_us - row->start_us)
                                : NULL;

    msk_recovery_event(self->recovery, kind,
                       MSK_DETAILS("instance", row->instance_uuid, "target", row->dest_host,
                                   "reason", row->message, "took_us", took));
}

static void
run_move(MskEvacuation *self, MskMove *move)
{
    MskMoveRow *row = move->row;

    if (row->status == MSK_MOVE_PENDING) {
        if (msk_evacuation_check(self) == MSK_HOST_ALIVE) {
            move->outcome = MSK_HOST_ALIVE;
            return;
        }
        msk_recovery_event(self->recovery, MSK_EVENT_MOVE_STARTED,
                           MSK_DETAILS("instance", row->instance_uuid));
    }
    move->outcome = backend_of(self)->move(self, move);
    if (msk_move_has_ended(row) && msk_evacuation_save(self, row)) {
        tell_end(self, row);
    }
}

static void
run_if_it_fits(void *data, unsigned i)
{
    if (!move_at(data, i)->is_overcommitted) {
        run_move(data, move_at(data, i));
    }
}

static void
run_if_overcommitted(void *data, unsigned i)
{
    if (move_at(data, i)->is_overcommitted) {
        run_move(data, move_at(data, i));
    }
}

static void
watch_host(void *data)
{
    (void) msk_evacuation_check(data); /* each move asks for itself */
}

/* The worst outcome counts, but one move that can be retried is enough for another attempt. */
static MskOutcome
sum_up(const MskEvacuation *self)
{
    static const MskOutcome worst_first[] = {MSK_STOPPED, MSK_HOST_ALIVE, MSK_RETRY_LATER,
                                             MSK_NEVER};

    for (size_t k = 0; k < G_N_ELEMENTS(worst_first); k++) {
        for (unsigned i = 0; i < self->moves->len; i++) {
            if (move_at(self, i)->outcome == worst_first[k]) {
                return worst_first[k];
            }
        }
    }
    return MSK_DONE;
}

MskOutcome
msk_round_run(MskEvacuation *self)
{
    const MskHostBackend *backend = backend_of(self);
    unsigned n_places = MIN(self->recovery->context->settings->host_threads, MAX_PLACES);

    if (!backend->chooses_targets) {
        if (msk_round_read_targets(self) != MSK_DONE) {
            return MSK_STOPPED;
        }
        allot_memory(self);
    }
    self->places.n_free = n_places;
    for (unsigned i = 0; i < MIN(n_places, self->moves->len); i++) {
        move_at(self, i)->goes_first = true;
    }
    msk_recovery_each(self->recovery, self->moves->len, n_places * backend->threads_per_place,
                      run_if_it_fits, watch_host, self);
    /* These compete for what is left, so they go one at a time, by priority. */
    msk_recovery_each(self->recovery, self->moves->len, 1, run_if_overcommitted, watch_host, self);

    g_autofree char *moved = msk_round_list(self, MSK_MOVE_SUCCEEDED, MSK_MOVE_SUCCEEDED);

    if (*moved != '\0') {
        msk_recovery_event(self->recovery, MSK_EVENT_MOVES_SUCCEEDED,
                           MSK_DETAILS("instances", moved));
    }
    return msk_recovery_is_stopped(self->recovery) ? MSK_STOPPED : sum_up(self);
}
