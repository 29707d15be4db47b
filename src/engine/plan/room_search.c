/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/plan/room_search.h"

#include <string.h>

#include "base/error.h"
#include "base/text.h"
#include "engine/plan/live_doubts.h"
#include "engine/plan/room.h"

/* Checks of an instance against a host, for each host and each number of migrations. */
#define EFFORT 10000

/* The free memory of a plain KVM host changes all the time, and the advice must not follow that. */
#define EARLIER_HOST_BONUS 0.8

/* An instance that could be migrated. */
typedef struct {
    MskDemand demand;
    MskSlot *home;
    /* The emptiest hosts on which it fits at the start. The other moves cannot fill them all. */
    MskSlot *targets[MSK_MAX_ROOM_MOVES];
    unsigned n_targets;
    bool is_chosen;
} Resident;

typedef struct {
    MskSlot *slot;
    GArray *residents;  /* Resident, the largest first */
    MskAmounts largest; /* that one of them frees */
    double distance;    /* the shares of the waiting instance's needs that the host lacks */
    bool is_candidate;  /* for the waiting instance; any other only takes migrated ones */
} Host;

typedef struct {
    MskDemand demand;
    MskSlot *from;
    MskSlot *to;
} Move;

typedef struct {
    const MskRoomSearch *search;
    MskRoom room; /* its heap is not kept in order */
    MskDemand waiting;
    GArray *hosts; /* Host, the most promising first */
    Move moves[MSK_MAX_ROOM_MOVES];
    unsigned n_moves;
    int effort;
    bool allows_chains;        /* a migration may make room for another */
    const MskInstance *spared; /* (nullable) only less important instances are moved */
} State;

bool
msk_verdict_awaits_room(const MskVerdict *self)
{
    return (self->reason == MSK_REASON_NO_ROOM || self->reason == MSK_REASON_ROOM_KEPT ||
            self->reason == MSK_REASON_AGGREGATE_FULL || self->was_refused) &&
           (self->instance->should_run || self->instance->awaits_start);
}

/* ---- the state --------------------------------------------------------------------------- */

static void
move_member(const MskGroup *group, const MskSlot *from, const MskSlot *to)
{
    unsigned at = 0;

    if (group != NULL && g_ptr_array_find(group->hosts, from->host, &at)) {
        group->hosts->pdata[at] = (void *) (uintptr_t) to->host;
    }
}

static void
shift(const MskInstance *instance, MskSlot *from, MskSlot *to)
{
    for (unsigned k = 0; k < MSK_N_AMOUNTS; k++) {
        from->free.of[k] += instance->needs.of[k];
        to->free.of[k] -= instance->needs.of[k];
    }
    move_member(instance->group, from, to);
}

static void
push_move(State *self, Move move)
{
    g_assert(self->n_moves < MSK_MAX_ROOM_MOVES);
    self->moves[self->n_moves++] = move;
    shift(move.demand.instance, move.from, move.to);
}

static void
undo_moves(State *self, unsigned n_kept)
{
    while (self->n_moves > n_kept) {
        const Move *move = &self->moves[--self->n_moves];

        shift(move->demand.instance, move->to, move->from);
    }
}

static void
clear_host(void *data)
{
    g_clear_pointer(&((Host *) data)->residents, g_array_unref);
}

/* The room will be kept from all other waiting instances, so only those of a higher rank count. */
static void
init_state(State *self, const MskRoomSearch *search)
{
    *self = (State){.search = search,
                    .waiting = msk_demand(search->waiting),
                    .hosts = g_array_new(FALSE, FALSE, sizeof(Host))};
    g_array_set_clear_func(self->hosts, clear_host);
    msk_room_init_without_failed(&self->room, search->cloud);
    for (unsigned i = 0; i < search->verdicts->len; i++) {
        const MskVerdict *other = &g_array_index(search->verdicts, MskVerdict, i);
        MskDemand demand = msk_demand(other);

        if (other->target != NULL && msk_plan_outranks(other->instance, self->waiting.instance)) {
            msk_room_take(&self->room, &demand, msk_room_find(&self->room, other->target));
        }
    }
}

static void
clear_state(State *self)
{
    undo_moves(self, 0);
    g_array_unref(self->hosts);
    msk_room_clear(&self->room);
}
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(State, clear_state)

static MskAmounts
find_lacking(const MskSlot *slot, const MskInstance *instance)
{
    MskAmounts lacking = {0};

    for (unsigned k = 0; k < MSK_N_AMOUNTS; k++) {
        if (instance->needs.of[k] > 0) {
            lacking.of[k] = MAX(instance->needs.of[k] - slot->free.of[k], 0);
        }
    }
    return lacking;
}

/* ---- the hosts --------------------------------------------------------------------------- */

static bool
is_large_enough(const MskTarget *host, const MskInstance *instance)
{
    for (unsigned k = 0; k < MSK_N_AMOUNTS; k++) {
        int64_t needed = instance->needs.of[k];

        if ((host->most.of[k] > 0 && needed > host->most.of[k]) ||
            (host->total.of[k] > 0 && needed > host->total.of[k])) {
            return false;
        }
    }
    return true;
}

/* With the method reserved_host, a recovery uses only the host that it has taken. */
static bool
is_used_by_recovery(const MskTarget *host, const MskTarget *source)
{
    return source->ways[0] == MSK_WAY_ANY_HOST || source->ways[1] == MSK_WAY_ANY_HOST ||
           g_strcmp0(host->uuid, source->taken_uuid) == 0;
}

/* Whether it fits, or could if other instances left the host. */
static bool
could_fit(const State *self, const MskDemand *demand, const MskSlot *slot)
{
    MskFit fit = msk_room_check(&self->room, demand, slot);

    return (fit == MSK_FITS || fit == MSK_FIT_TOO_FULL || fit == MSK_FIT_AGAINST_GROUP) &&
           slot->host->uuid != NULL && slot->is_room_known &&
           is_large_enough(slot->host, demand->instance) &&
           !msk_host_is_kept_from(slot->host, self->waiting.instance);
}

static bool
is_candidate(const State *self, const MskSlot *slot)
{
    return (self->search->host == NULL || g_str_equal(self->search->host, slot->host->name)) &&
           is_used_by_recovery(slot->host, self->waiting.source) &&
           could_fit(self, &self->waiting, slot);
}

static double
find_distance(const State *self, const MskSlot *slot)
{
    const MskInstance *instance = self->waiting.instance;
    const MskRoomProposal *earlier = self->search->earlier;
    const MskAmounts lacking = find_lacking(slot, instance);
    double distance = 0;

    for (unsigned k = 0; k < MSK_N_AMOUNTS; k++) {
        distance += (double) lacking.of[k] / (double) MAX(instance->needs.of[k], 1);
    }
    return earlier != NULL && g_str_equal(earlier->host, slot->host->name)
               ? distance * EARLIER_HOST_BONUS
               : distance;
}

static int
nearest_first(const void *a, const void *b)
{
    const Host *left = a;
    const Host *right = b;

    if (left->is_candidate != right->is_candidate) {
        return left->is_candidate ? -1 : 1;
    }
    if (left->distance < right->distance || left->distance > right->distance) {
        return left->distance < right->distance ? -1 : 1;
    }
    return strcmp(left->slot->host->name, right->slot->host->name);
}

static void
choose_hosts(State *self)
{
    for (MskSlot *slot = self->room.slots; slot < self->room.slots + self->room.n_slots; slot++) {
        if (slot->is_room_known &&
            msk_room_check(&self->room, &self->waiting, slot) != MSK_FIT_CLOSED) {
            const Host host = {.slot = slot,
                               .distance = find_distance(self, slot),
                               .is_candidate = is_candidate(self, slot)};

            g_array_append_val(self->hosts, host);
        }
    }
    g_array_sort(self->hosts, nearest_first);
    g_array_set_size(self->hosts, MIN(self->hosts->len, MSK_ROOM_SEARCH_HOSTS));
}

static Host *
host_at(const State *self, unsigned i)
{
    return &g_array_index(self->hosts, Host, i);
}

GPtrArray *
msk_room_search_hosts(const MskRoomSearch *search)
{
    g_auto(State) self = {0};
    GPtrArray *hosts = g_ptr_array_new();

    init_state(&self, search);
    choose_hosts(&self);
    for (unsigned i = 0; i < self.hosts->len && host_at(&self, 0)->is_candidate; i++) {
        g_ptr_array_add(hosts, (void *) (uintptr_t) host_at(&self, i)->slot->host);
    }
    return hosts;
}

/* ---- their instances --------------------------------------------------------------------- */

static bool
may_migrate(const State *self, const MskInstance *instance, const MskTarget *home)
{
    GHashTable *unmovable = self->search->unmovable;
    const MskGroup *group = instance->group;

    return home->uuid != NULL && home->is_usable && instance->should_run && !instance->is_leaving &&
           !instance->stays_in_place && !msk_has_failed_to_migrate(instance, home) &&
           instance->error == MSK_NOT_IN_ERROR && instance->doubt != MSK_REASON_PASSTHROUGH &&
           (group == NULL || (group->policy != MSK_GROUP_AFFINITY && !group->is_incomplete)) &&
           (unmovable == NULL || !g_hash_table_contains(unmovable, instance->uuid));
}

static MskDemand
demand_of_resident(const State *self, const MskInstance *instance, const MskSlot *home)
{
    MskDemand demand = msk_demand(&(MskVerdict){.instance = instance, .source = home->host});

    demand.on_behalf_of = self->waiting.instance;
    demand.avoids_doubtful_targets = true;
    return demand;
}

/* An instance would lose its protection on a host that is in no segment. */
static bool
is_possible(const State *self, const Move *move)
{
    return move->to != move->from && move->to->is_room_known && move->to->host->uuid != NULL &&
           msk_room_check(&self->room, &move->demand, move->to) == MSK_FITS;
}

static bool
is_emptier(const MskSlot *one, const MskSlot *other)
{
    return one->free.of[MSK_AMOUNT_MEMORY_MIB] > other->free.of[MSK_AMOUNT_MEMORY_MIB];
}

static void
find_targets(const State *self, Resident *resident)
{
    MskSlot **targets = resident->targets;

    for (MskSlot *slot = self->room.slots; slot < self->room.slots + self->room.n_slots; slot++) {
        bool is_full = resident->n_targets == MSK_MAX_ROOM_MOVES;

        if ((is_full && !is_emptier(slot, targets[MSK_MAX_ROOM_MOVES - 1])) ||
            !is_possible(self, &(Move){resident->demand, resident->home, slot})) {
            continue;
        }
        unsigned at = is_full ? MSK_MAX_ROOM_MOVES - 1 : resident->n_targets++;

        for (; at > 0 && is_emptier(slot, targets[at - 1]); at--) {
            targets[at] = targets[at - 1];
        }
        targets[at] = slot;
    }
}

/* A lock says that an operator or the owner wants the instance left alone. */
static bool
is_more_important(const MskInstance *one, const MskInstance *other)
{
    return one->is_locked != other->is_locked ? one->is_locked : msk_plan_outranks(one, other);
}

static int
largest_first(const void *a, const void *b)
{
    const MskInstance *left = ((const Resident *) a)->demand.instance;
    const MskInstance *right = ((const Resident *) b)->demand.instance;

    for (unsigned k = 0; k < MSK_N_AMOUNTS; k++) {
        if (left->needs.of[k] != right->needs.of[k]) {
            return left->needs.of[k] > right->needs.of[k] ? -1 : 1;
        }
    }
    if (is_more_important(left, right) || is_more_important(right, left)) {
        return is_more_important(left, right) ? 1 : -1;
    }
    return strcmp(left->uuid, right->uuid);
}

static void
list_residents(const State *self, Host *host)
{
    const GPtrArray *instances = host->slot->host->instances;

    clear_host(host);
    host->residents = g_array_new(FALSE, FALSE, sizeof(Resident));
    host->largest = (MskAmounts){0};
    for (unsigned i = 0; instances != NULL && i < instances->len; i++) {
        const MskInstance *instance = g_ptr_array_index(instances, i);
        Resident resident = {.demand = demand_of_resident(self, instance, host->slot),
                             .home = host->slot};

        if (!may_migrate(self, instance, host->slot->host) ||
            (self->spared != NULL && !is_more_important(self->spared, instance))) {
            continue;
        }
        find_targets(self, &resident);
        g_array_append_val(host->residents, resident);
        for (unsigned k = 0; k < MSK_N_AMOUNTS; k++) {
            host->largest.of[k] = MAX(host->largest.of[k], instance->needs.of[k]);
        }
    }
    g_array_sort(host->residents, largest_first);
}

/* ---- the search -------------------------------------------------------------------------- */

/* An instance that is to go to a host, as soon as it fits there. */
typedef struct Goal {
    const struct Goal *then;  /* (nullable) what its move is for; NULL for the waiting instance */
    const Resident *resident; /* (nullable) as @then */
    MskSlot *slot;
    const Host *host; /* (nullable) of the slot; NULL: no instance is moved off it */
    unsigned next;    /* the residents before this one were tried already */
} Goal;

/* Whether its departure helps @instance, so much that @n_more others could do the rest. */
static bool
is_worth_moving(const Host *host, const MskInstance *resident, const MskInstance *instance,
                unsigned n_more)
{
    const MskAmounts lacking = find_lacking(host->slot, instance);
    bool helps = resident->group != NULL && resident->group == instance->group;

    for (unsigned k = 0; k < MSK_N_AMOUNTS; k++) {
        if (lacking.of[k] > resident->needs.of[k] + n_more * host->largest.of[k]) {
            return false;
        }
        helps = helps || (lacking.of[k] > 0 && resident->needs.of[k] > 0);
    }
    return helps;
}

/* These three call each other, a few times for each of at most MSK_MAX_ROOM_MOVES moves. They leave
 * the moves in the state if they succeed. @n_left: how many more residents may be chosen. */
static bool reach(State *self, const Goal *goal, unsigned n_left);

static bool
send_away(State *self, const Resident *resident, const Goal *then, unsigned n_left)
{
    for (unsigned i = 0; i < resident->n_targets; i++) {
        if (reach(self, &(Goal){then, resident, resident->targets[i], NULL, 0}, n_left)) {
            return true;
        }
    }
    for (unsigned i = 0; self->allows_chains && i < self->hosts->len; i++) {
        const Host *host = host_at(self, i);

        if (host->slot != resident->home && could_fit(self, &resident->demand, host->slot) &&
            reach(self, &(Goal){then, resident, host->slot, host, 0}, n_left)) {
            return true;
        }
    }
    return false;
}

/* Large instances go first, so that few have to. The last is the smallest that is enough. */
static bool
free_room(State *self, const Goal *goal, const MskInstance *instance, unsigned n_left)
{
    const GArray *residents = goal->host->residents;

    for (unsigned i = goal->next; i < residents->len && self->effort > 0; i++) {
        unsigned at = n_left > 1 ? i : residents->len - 1 - (i - goal->next);
        Resident *resident = &g_array_index(residents, Resident, at);
        Goal rest = *goal;

        if (resident->is_chosen ||
            !is_worth_moving(goal->host, resident->demand.instance, instance, n_left - 1)) {
            continue;
        }
        rest.next = at + 1;
        resident->is_chosen = true;
        if (send_away(self, resident, &rest, n_left - 1)) {
            return true;
        }
        resident->is_chosen = false;
    }
    return false;
}

static bool
reach(State *self, const Goal *goal, unsigned n_left)
{
    const Resident *resident = goal->resident;

    self->effort--;
    if (resident == NULL) {
        return msk_room_check(&self->room, &self->waiting, goal->slot) == MSK_FITS ||
               (n_left > 0 && free_room(self, goal, self->waiting.instance, n_left));
    }
    const Move move = {resident->demand, resident->home, goal->slot};

    if (!is_possible(self, &move)) {
        return n_left > 0 && goal->host != NULL &&
               free_room(self, goal, move.demand.instance, n_left);
    }
    push_move(self, move);
    if (reach(self, goal->then, n_left)) {
        return true;
    }
    undo_moves(self, self->n_moves - 1);
    return false;
}

/* Returns: (nullable) the host on which the instance fits after the moves of the state. */
static MskSlot *
try_hosts(State *self, unsigned n_moves, bool allows_chains)
{
    self->allows_chains = allows_chains;
    for (unsigned i = 0; i < self->hosts->len && host_at(self, i)->is_candidate; i++) {
        const Host *host = host_at(self, i);

        self->effort = EFFORT;
        if (reach(self, &(Goal){.slot = host->slot, .host = host}, n_moves)) {
            return host->slot;
        }
    }
    return NULL;
}

/* Chains have so many branches that they could use up the effort before a plain way is found. */
static MskSlot *
find_fewest_moves(State *self)
{
    MskSlot *slot = NULL;

    for (unsigned i = 0; i < self->hosts->len; i++) {
        list_residents(self, host_at(self, i));
    }
    for (unsigned n = 0; slot == NULL && n <= MSK_MAX_ROOM_MOVES; n++) {
        slot = try_hosts(self, n, false);
        slot = slot == NULL && n > 1 ? try_hosts(self, n, true) : slot;
    }
    return slot;
}

/* Returns: (nullable) */
static const MskInstance *
find_most_important(const State *self)
{
    const MskInstance *found = NULL;

    for (unsigned i = 0; i < self->n_moves; i++) {
        const MskInstance *instance = self->moves[i].demand.instance;

        found = found == NULL || is_more_important(instance, found) ? instance : found;
    }
    return found;
}

/* Each search spares the most important instance that the one before it has moved, and its equals.
 * The last way that was found is taken. */
static MskSlot *
find_moves(State *self)
{
    MskSlot *best = NULL;
    Move moves[MSK_MAX_ROOM_MOVES];
    unsigned n_moves = 0;

    do {
        MskSlot *slot = find_fewest_moves(self);

        if (slot == NULL) {
            break;
        }
        best = slot;
        n_moves = self->n_moves;
        memcpy(moves, self->moves, sizeof moves);
        self->spared = find_most_important(self);
        undo_moves(self, 0);
    } while (self->spared != NULL);
    for (unsigned i = 0; i < n_moves; i++) {
        push_move(self, moves[i]);
    }
    return best;
}

/* ---- a proposal that was made before ----------------------------------------------------- */

/* Returns: (nullable) */
static MskSlot *
find_slot(const State *self, const char *name)
{
    for (unsigned i = 0; i < self->room.n_slots; i++) {
        if (g_str_equal(self->room.slots[i].host->name, name)) {
            return &self->room.slots[i];
        }
    }
    return NULL;
}

static bool
replay_move(State *self, const MskRoomMove *wanted, GError **error)
{
    Move move = {.from = find_slot(self, wanted->source), .to = find_slot(self, wanted->target)};
    const MskInstance *instance =
        move.from != NULL ? msk_target_find_instance(move.from->host, wanted->uuid) : NULL;
    g_autofree char *name = msk_quoted(wanted->name);

    if (instance == NULL || !may_migrate(self, instance, move.from->host)) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                    "%s can no longer be live-migrated from %s", name, wanted->source);
        return false;
    }
    move.demand = demand_of_resident(self, instance, move.from);
    if (move.to == NULL || !is_possible(self, &move)) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT, "%s can no longer take %s",
                    wanted->target, name);
        return false;
    }
    push_move(self, move);
    return true;
}

static bool
lacks_only_room(const State *self, const MskSlot *slot)
{
    return is_candidate(self, slot) &&
           msk_room_check(&self->room, &self->waiting, slot) >= MSK_FIT_TOO_FULL;
}

/* Returns: (nullable) its host. */
static MskSlot *
replay(State *self, const MskRoomProposal *proposal, GError **error)
{
    MskSlot *slot = find_slot(self, proposal->host);

    for (unsigned i = 0; i < proposal->n_moves; i++) {
        if (!replay_move(self, &proposal->moves[i], error)) {
            return NULL;
        }
    }
    if (slot == NULL || !lacks_only_room(self, slot)) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT, "%s can no longer take the instance",
                    proposal->host);
        return NULL;
    }
    return slot;
}

/* Returns: (transfer full) (nullable) */
static char *
describe_lacking(const State *self, const MskSlot *slot)
{
    const MskAmounts lacking = find_lacking(slot, self->waiting.instance);

    return msk_amounts_describe(&lacking);
}

bool
msk_room_search_verify(const MskRoomSearch *search, const MskRoomProposal *proposal,
                       char **ret_lacking, GError **error)
{
    g_auto(State) self = {0};

    init_state(&self, search);
    const MskSlot *slot = replay(&self, proposal, error);

    if (slot != NULL) {
        *ret_lacking = describe_lacking(&self, slot);
    }
    return slot != NULL;
}

/* ---- the proposal ------------------------------------------------------------------------ */

/* Returns: (nullable) the host of the proposal, whose moves are in the state. */
static MskSlot *
choose_way(State *self)
{
    const MskRoomSearch *search = self->search;
    MskSlot *slot = NULL;

    if (search->earlier != NULL && !search->moves_nothing) {
        slot = replay(self, search->earlier, NULL);
        if (slot != NULL && msk_room_check(&self->room, &self->waiting, slot) == MSK_FITS) {
            return slot;
        }
        undo_moves(self, 0);
    }
    choose_hosts(self);
    slot = search->moves_nothing ? NULL : find_moves(self);
    for (unsigned i = 0; slot == NULL && i < self->hosts->len; i++) {
        slot = lacks_only_room(self, host_at(self, i)->slot) ? host_at(self, i)->slot : NULL;
    }
    return slot;
}

/* Returns: (nullable) a waiting instance from which the room would not be kept, and that fits. */
static const MskInstance *
find_rival(const State *self, const MskSlot *slot)
{
    const MskAmounts lacking = find_lacking(slot, self->waiting.instance);
    MskSlot freed = *slot;

    for (unsigned k = 0; k < MSK_N_AMOUNTS; k++) {
        freed.free.of[k] += lacking.of[k];
    }
    for (unsigned i = 0; i < self->search->verdicts->len; i++) {
        const MskVerdict *other = &g_array_index(self->search->verdicts, MskVerdict, i);
        const MskDemand demand = msk_demand(other);

        if (msk_verdict_awaits_room(other) &&
            msk_plan_outranks(other->instance, self->waiting.instance) &&
            is_used_by_recovery(slot->host, other->source) &&
            msk_room_check(&self->room, &demand, &freed) == MSK_FITS) {
            return other->instance;
        }
    }
    return NULL;
}

MskRoomProposal *
msk_room_search_run(const MskRoomSearch *search, GError **error)
{
    g_auto(State) self = {0};

    init_state(&self, search);
    const MskSlot *slot = choose_way(&self);

    if (slot == NULL) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                    "%s is too small for it, takes no instances, keeps its room for another, or is "
                    "ruled out by zones, aggregates, traits, groups or segments. %s; see "
                    "'masakari-status room'",
                    search->host != NULL ? search->host : "every host",
                    search->host != NULL ? "Name another host, or none" : "Add or enable a host");
        return NULL;
    }
    const MskInstance *rival = find_rival(&self, slot);

    if (rival != NULL) {
        g_autofree char *name = msk_quoted(rival->name != NULL ? rival->name : rival->uuid);

        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                    "instance %s waits too, ranks higher, and would get the room. First run: "
                    "masakari-manage instance make-room %s",
                    name, rival->uuid);
        return NULL;
    }
    MskRoomProposal *proposal = msk_room_proposal_new(slot->host->name);

    for (const Move *move = self.moves; move < self.moves + self.n_moves; move++) {
        msk_room_proposal_add(proposal, move->demand.instance->uuid, move->demand.instance->name,
                              move->from->host->name, move->to->host->name);
    }
    proposal->lacking = describe_lacking(&self, slot);
    return proposal;
}
