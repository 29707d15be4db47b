/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/plan/repack.h"

#include <stdlib.h>

/* What it costs to sort one instance, and to move it in the heap. */
#define CHECKS_PER_SPREAD 16

typedef struct {
    MskDemand *demand;
    MskSlot *before;  /* (nullable) */
    unsigned index;   /* among the demands */
    double size;      /* its largest share of an amount that is free */
    unsigned n_hosts; /* that it fits on alone; until they are counted, that it may use */
} Item;

typedef struct {
    MskRoom *room;
    Item *items;
    unsigned n_items;
    MskAmounts needed; /* by the items that have no slot */
    MskAmounts least;  /* that any item needs */
    int64_t n_checks;
} Packing;

static void
take(Packing *self, const Item *item, MskSlot *slot)
{
    msk_room_take(self->room, item->demand, slot);
    for (unsigned k = 0; k < MSK_N_AMOUNTS; k++) {
        self->needed.of[k] -= item->demand->instance->needs.of[k];
    }
}

static void
give_back(Packing *self, const Item *item)
{
    msk_room_give_back(self->room, item->demand);
    for (unsigned k = 0; k < MSK_N_AMOUNTS; k++) {
        self->needed.of[k] += item->demand->instance->needs.of[k];
    }
}

static void
give_all_back(Packing *self)
{
    for (unsigned i = 0; i < self->n_items; i++) {
        if (self->items[i].demand->slot != NULL) {
            give_back(self, &self->items[i]);
        }
    }
}

/* What is left on a host is of no use if it is too little for each item.
 * @ret: (out) the sum of the rest. Returns: whether that may be enough. */
static bool
sum_room(const Packing *self, MskAmounts *ret)
{
    bool has_unknown_room = false;
    bool is_enough = true;

    *ret = (MskAmounts){0};
    for (unsigned i = 0; i < self->room->n_slots; i++) {
        const MskSlot *slot = &self->room->slots[i];

        if (!slot->host->is_usable || msk_slot_lacks(slot, &self->least) != 0) {
            continue;
        }
        has_unknown_room = has_unknown_room || !slot->is_room_known;
        for (unsigned k = 0; k < MSK_N_AMOUNTS; k++) {
            ret->of[k] += MAX(slot->free.of[k], 0);
        }
    }
    for (unsigned k = 0; k < MSK_N_AMOUNTS; k++) {
        is_enough = is_enough && ret->of[k] >= self->needed.of[k];
    }
    return is_enough || has_unknown_room;
}

static int
hardest_first(const void *a, const void *b)
{
    const Item *left = a;
    const Item *right = b;

    if (left->n_hosts != right->n_hosts) {
        return left->n_hosts < right->n_hosts ? -1 : 1;
    }
    if (left->size > right->size || left->size < right->size) {
        return left->size > right->size ? -1 : 1;
    }
    return left->index < right->index ? -1 : 1;
}

/* Those with few eligible hosts first, then the large ones, each on the emptiest host. That keeps
 * the load even. */
static bool
spread(Packing *self, const MskAmounts *free)
{
    for (unsigned i = 0; i < self->n_items; i++) {
        Item *item = &self->items[i];

        for (unsigned k = 0; k < MSK_N_AMOUNTS; k++) {
            double share =
                (double) item->demand->instance->needs.of[k] / (double) (free->of[k] + 1);

            item->size = MAX(item->size, share);
        }
    }
    qsort(self->items, self->n_items, sizeof(Item), hardest_first);
    for (unsigned i = 0; i < self->n_items; i++) {
        MskSlot *slot = msk_room_choose(self->room, self->items[i].demand);

        if (slot == NULL) {
            give_all_back(self);
            return false;
        }
        take(self, &self->items[i], slot);
    }
    return true;
}

static bool
is_tighter(const MskSlot *one, const MskSlot *other)
{
    int64_t lead_mib = one->free.of[MSK_AMOUNT_MEMORY_MIB] - other->free.of[MSK_AMOUNT_MEMORY_MIB];

    if (one->is_room_known != other->is_room_known) {
        return one->is_room_known;
    }
    return lead_mib != 0 ? lead_mib < 0 : one < other;
}

/* @after: (nullable) Returns: (nullable) the fullest host that fits, of those that follow @after.
 */
static MskSlot *
next_slot(Packing *self, const Item *item, const MskSlot *after)
{
    MskSlot *best = NULL;

    self->n_checks += self->room->n_slots;
    for (unsigned i = 0; i < self->room->n_slots; i++) {
        MskSlot *slot = &self->room->slots[i];

        if ((after == NULL || is_tighter(after, slot)) &&
            (best == NULL || is_tighter(slot, best)) &&
            msk_room_check(self->room, item->demand, slot) == MSK_FITS) {
            best = slot;
        }
    }
    return best;
}

static void
count_hosts(Packing *self)
{
    self->n_checks += (int64_t) self->n_items * self->room->n_slots;
    for (unsigned i = 0; i < self->n_items; i++) {
        Item *item = &self->items[i];

        item->n_hosts = 0;
        for (unsigned k = 0; k < self->room->n_slots; k++) {
            item->n_hosts +=
                msk_room_check(self->room, item->demand, &self->room->slots[k]) == MSK_FITS ? 1 : 0;
        }
    }
}

/* Depth first, beginning with the instances that have the fewest hosts, and with the best fit. */
static bool
search(Packing *self, int64_t max_checks)
{
    unsigned depth = 0;
    MskAmounts free;

    if (2 * (int64_t) self->n_items * self->room->n_slots > max_checks) {
        return false; /* not even one try would end */
    }
    count_hosts(self);
    qsort(self->items, self->n_items, sizeof(Item), hardest_first);
    while (depth < self->n_items && self->n_checks < max_checks) {
        const Item *item = &self->items[depth];
        const MskSlot *tried = item->demand->slot;

        if (tried != NULL) {
            give_back(self, item);
        }
        MskSlot *slot =
            tried != NULL || sum_room(self, &free) ? next_slot(self, item, tried) : NULL;

        if (slot != NULL) {
            take(self, item, slot);
            depth++;
        } else if (depth == 0) {
            return false;
        } else {
            depth--;
        }
    }
    return depth == self->n_items;
}

bool
msk_repack(MskRoom *room, const GPtrArray *demands, int64_t *effort)
{
    g_autofree Item *items = g_new(Item, demands->len);
    Packing self = {.room = room,
                    .items = items,
                    .n_items = demands->len,
                    .n_checks = CHECKS_PER_SPREAD * (int64_t) demands->len + room->n_slots};
    MskAmounts free;

    for (unsigned i = 0; i < demands->len; i++) {
        MskDemand *demand = g_ptr_array_index(demands, i);
        const MskEligibility *eligibility = demand->instance->eligibility;

        items[i] = (Item){.demand = demand,
                          .before = demand->slot,
                          .index = i,
                          .n_hosts = eligibility != NULL && !demand->may_leave_aggregate
                                         ? eligibility->n_eligible
                                         : room->cloud->hosts->len};
        for (unsigned k = 0; k < MSK_N_AMOUNTS; k++) {
            int64_t amount = demand->instance->needs.of[k];

            self.least.of[k] = i == 0 ? amount : MIN(self.least.of[k], amount);
            self.needed.of[k] += demand->slot == NULL ? amount : 0;
        }
    }
    give_all_back(&self);
    bool is_packed = sum_room(&self, &free) && (spread(&self, &free) || search(&self, *effort / 2));

    *effort -= self.n_checks;
    if (is_packed) {
        return true;
    }
    give_all_back(&self);
    for (unsigned i = 0; i < self.n_items; i++) {
        if (items[i].before != NULL) {
            take(&self, &items[i], items[i].before);
        }
    }
    return false;
}
