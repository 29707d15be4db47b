/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/plan/planner.h"

#include <string.h>

#include "base/number.h"

void
msk_instance_free(MskInstance *self)
{
    self->free_record(self->record);
    g_free(self->bad_metadata);
    g_free(self->apart);
    g_free(self);
}

void
msk_target_free(MskTarget *self)
{
    g_free(self->name);
    g_free(self->uuid);
    g_free(self->segment_uuid);
    g_free(self->segment_name);
    g_free(self->attributes);
    g_free(self->taken_uuid);
    g_free(self->stalled);
    g_free(self->zone);
    g_clear_pointer(&self->instances, g_ptr_array_unref);
    g_free(self);
}

bool
msk_server_is_marked(const MskServer *server, const char *key)
{
    return key != NULL && msk_is_true(g_hash_table_lookup(server->metadata, key));
}

int64_t
msk_server_priority(const MskServer *server)
{
    const char *text = g_hash_table_lookup(server->metadata, MSK_PRIORITY_KEY);
    int64_t priority = 0;

    return text != NULL && msk_parse_int64(text, INT32_MIN, INT32_MAX, &priority) ? priority : 0;
}

/* ---- the order --------------------------------------------------------------------------- */

static bool
has_higher_rank(const MskInstance *one, const MskInstance *other)
{
    return one->is_marked != other->is_marked ? one->is_marked : one->priority > other->priority;
}

static bool
is_to_run(const MskInstance *instance)
{
    return instance->should_run || instance->awaits_start;
}

bool
msk_plan_outranks(const MskInstance *one, const MskInstance *other)
{
    return is_to_run(one) != is_to_run(other) ? is_to_run(one) : has_higher_rank(one, other);
}

/* @a, @b: point to pointers to instances. */
static int
compare_ranks(const void *a, const void *b)
{
    const MskInstance *left = *(const MskInstance *const *) a;
    const MskInstance *right = *(const MskInstance *const *) b;

    if (has_higher_rank(left, right) || has_higher_rank(right, left)) {
        return has_higher_rank(left, right) ? -1 : 1;
    }
    if (left->size != right->size) {
        return left->size < right->size ? -1 : 1;
    }
    return strcmp(left->uuid, right->uuid);
}

static int
compare_instances(const void *a, const void *b)
{
    const MskInstance *left = *(const MskInstance *const *) a;
    const MskInstance *right = *(const MskInstance *const *) b;

    if (is_to_run(left) != is_to_run(right)) {
        return is_to_run(left) ? -1 : 1;
    }
    return compare_ranks(a, b);
}

/* Without a scheduler, a member of a group takes its place even if it cannot start. So members
 * that fail take turns with the others. */
static unsigned
turn_of(const MskInstance *instance)
{
    return instance->apart != NULL ? instance->n_setbacks : 0;
}

/* A host that is at the gates keeps room only against instances of a lower priority. */
static int
compare_verdicts(const void *a, const void *b)
{
    const MskVerdict *left = a;
    const MskVerdict *right = b;

    if (turn_of(left->instance) != turn_of(right->instance)) {
        return turn_of(left->instance) < turn_of(right->instance) ? -1 : 1;
    }
    if (left->source->is_at_gates != right->source->is_at_gates &&
        !msk_plan_outranks(left->instance, right->instance) &&
        !msk_plan_outranks(right->instance, left->instance)) {
        return left->source->is_at_gates ? 1 : -1;
    }
    return compare_instances(&left->instance, &right->instance);
}

void
msk_plan_sort(GPtrArray *instances)
{
    g_ptr_array_sort(instances, compare_ranks);
}

void
msk_plan_sort_moves(GPtrArray *instances)
{
    g_ptr_array_sort(instances, compare_instances);
}

/* ---- one instance ------------------------------------------------------------------------ */

/* A host that has not failed, with what the plan has left of its room. */
typedef struct {
    const MskTarget *host;
    bool is_room_known;
    bool is_taken; /* a reserved host, by one failed host */
    MskAmounts free;
    unsigned position; /* in the heap */
} Slot;

typedef struct {
    const MskCloud *cloud;
    GArray *slots;        /* Slot */
    Slot **heap;          /* the same, as a binary heap by is_better() */
    GArray *verdicts;     /* MskVerdict */
    GHashTable *arrivals; /* MskGroup to a GPtrArray of the targets that the plan gives members */
    bool ends_early;      /* at the first instance that finds no host */
} Plan;

/* Where one instance may go. */
typedef struct {
    const MskVerdict *verdict;
    const Slot *reserved; /* (nullable) only there */
    const char *zone;     /* (nullable) */
} Search;

/* How far a host gets through the checks. */
typedef enum { CLOSED, OTHER_ZONE, AGAINST_GROUP, NAME_TAKEN, TOO_FULL, FITS } Fit;

static unsigned
count_on(const GPtrArray *hosts, const MskTarget *host)
{
    unsigned n = 0;

    for (unsigned i = 0; hosts != NULL && i < hosts->len; i++) {
        n += g_ptr_array_index(hosts, i) == host ? 1 : 0;
    }
    return n;
}

/* Nova counts the instance itself too, so an affinity group never leaves a failed host. */
static bool
group_allows(const Plan *self, const MskGroup *group, const MskTarget *host)
{
    unsigned n =
        count_on(group->hosts, host) + count_on(g_hash_table_lookup(self->arrivals, group), host);

    return group->policy == MSK_GROUP_AFFINITY ? n > 0 || group->is_incomplete
                                               : n < group->max_per_host;
}

/* libvirt refuses a second domain of a name. Nova gives each domain a name of its own. */
static bool
is_name_taken(const Plan *self, const MskInstance *instance, const MskTarget *host)
{
    const GPtrArray *others = self->cloud->has_scheduler ? NULL : host->instances;

    for (unsigned i = 0; instance->name != NULL && others != NULL && i < others->len; i++) {
        const MskInstance *other = g_ptr_array_index(others, i);

        if (g_strcmp0(other->name, instance->name) == 0 &&
            !g_str_equal(other->uuid, instance->uuid)) {
            return true;
        }
    }
    return false;
}

/* Returns: a bit for each amount. */
static unsigned
find_lacks(const Slot *slot, const MskAmounts *needs)
{
    unsigned lacks = 0;

    for (unsigned i = 0; slot->is_room_known && i < MSK_N_AMOUNTS; i++) {
        int64_t most = slot->host->most.of[i] > 0 ? slot->host->most.of[i] : INT64_MAX;

        lacks |= needs->of[i] > 0 && needs->of[i] > MIN(slot->free.of[i], most) ? 1U << i : 0;
    }
    return lacks;
}

static bool
is_open(const Plan *self, const Search *search, const Slot *slot)
{
    if (search->reserved != NULL) {
        return slot == search->reserved;
    }
    return slot->host->is_usable &&
           (self->cloud->has_scheduler ||
            g_strcmp0(slot->host->segment_uuid, search->verdict->source->segment_uuid) == 0);
}

static Fit
check_fit(const Plan *self, const Search *search, const Slot *slot)
{
    const MskInstance *instance = search->verdict->instance;
    const MskTarget *host = slot->host;

    if (!is_open(self, search, slot)) {
        return CLOSED;
    }
    if (search->zone != NULL && host->zone != NULL && strcmp(host->zone, search->zone) != 0 &&
        !(search->reserved != NULL && host->joins_any_zone)) {
        return OTHER_ZONE;
    }
    if (instance->group != NULL && !group_allows(self, instance->group, host)) {
        return AGAINST_GROUP;
    }
    if (is_name_taken(self, instance, host)) {
        return NAME_TAKEN;
    }
    return find_lacks(slot, &instance->needs) == 0 ? FITS : TOO_FULL;
}

static bool
is_better(const Slot *one, const Slot *other)
{
    int64_t lead_mib = one->free.of[MSK_AMOUNT_MEMORY_MIB] - other->free.of[MSK_AMOUNT_MEMORY_MIB];

    if (one->is_room_known != other->is_room_known) {
        return one->is_room_known;
    }
    return lead_mib != 0 ? lead_mib > 0 : one < other;
}

/* Moves a slot down the heap until no better one is below it. */
static void
sink(const Plan *self, Slot *slot)
{
    Slot **heap = self->heap;

    for (unsigned child = 2 * slot->position + 1; child < self->slots->len; child = 2 * child + 1) {
        if (child + 1 < self->slots->len && is_better(heap[child + 1], heap[child])) {
            child++;
        }
        if (is_better(slot, heap[child])) {
            break;
        }
        heap[child]->position = slot->position;
        heap[slot->position] = heap[child];
        slot->position = child;
    }
    heap[slot->position] = slot;
}

/* The best slot that fits is mostly at the top of the heap. Checking all hosts for each instance
 * would make the forecast of a large cloud quadratic. Returns: (nullable) */
static Slot *
choose(const Plan *self, const Search *search)
{
    unsigned pending[sizeof(unsigned) * CHAR_BIT + 1] = {0}; /* one position for each level */
    unsigned n_pending = 1;
    Slot *best = NULL;

    while (n_pending > 0) {
        unsigned position = pending[--n_pending];

        if (position >= self->slots->len ||
            (best != NULL && is_better(best, self->heap[position]))) {
            continue;
        }
        g_assert(self->heap[position] != NULL);
        if (check_fit(self, search, self->heap[position]) == FITS) {
            best = self->heap[position];
        } else {
            pending[n_pending++] = 2 * position + 2;
            pending[n_pending++] = 2 * position + 1;
        }
    }
    return best;
}

/* The reason is the check that the most suitable host has failed. */
static void
explain(const Plan *self, const Search *search, MskVerdict *verdict)
{
    const MskInstance *instance = verdict->instance;
    Fit best = CLOSED;
    unsigned lacks = UINT_MAX;

    for (unsigned i = 0; i < self->slots->len; i++) {
        const Slot *slot = &g_array_index(self->slots, Slot, i);
        Fit fit = check_fit(self, search, slot);

        best = MAX(best, fit);
        if (fit == TOO_FULL) {
            lacks &= find_lacks(slot, &instance->needs);
            verdict->most_free_mib =
                MAX(verdict->most_free_mib, slot->free.of[MSK_AMOUNT_MEMORY_MIB]);
        }
    }
    if (verdict->source->is_unlisted) {
        verdict->reason = MSK_REASON_HOSTS_UNKNOWN;
        verdict->fate = MSK_FATE_UNCERTAIN;
    } else if (best == TOO_FULL) {
        verdict->reason = MSK_REASON_NO_ROOM;
        verdict->lacks = lacks;
        verdict->fate = instance->is_exact ? MSK_FATE_STAYS : MSK_FATE_UNCERTAIN;
    } else if (best == NAME_TAKEN) {
        verdict->reason = MSK_REASON_NAME_TAKEN;
    } else if (best == AGAINST_GROUP) {
        verdict->reason = instance->group->policy == MSK_GROUP_AFFINITY ? MSK_REASON_AFFINITY
                                                                        : MSK_REASON_ANTI_AFFINITY;
    } else if (best == OTHER_ZONE) {
        verdict->reason = MSK_REASON_ZONE;
    }
}

static void
take(Plan *self, const MskInstance *instance, Slot *slot)
{
    /* It is tried again, but must not keep others out for ever. */
    bool was_refused = instance->n_setbacks > 0;

    for (unsigned i = 0; !was_refused && i < MSK_N_AMOUNTS; i++) {
        slot->free.of[i] -= instance->needs.of[i];
    }
    sink(self, slot);
    /* Without a scheduler, only the plan keeps the members of a group apart. */
    if (instance->group == NULL || (was_refused && self->cloud->has_scheduler)) {
        return;
    }
    GPtrArray *hosts = g_hash_table_lookup(self->arrivals, instance->group);

    if (hosts == NULL) {
        hosts = g_ptr_array_new();
        g_hash_table_insert(self->arrivals, (void *) (uintptr_t) instance->group, hosts);
    }
    g_ptr_array_add(hosts, (void *) (uintptr_t) slot->host);
}

/* @reserved: (nullable). Returns: whether the instance has got a target. */
static bool
place(Plan *self, MskVerdict *verdict, const Slot *reserved)
{
    const MskInstance *instance = verdict->instance;
    Search search = {verdict, reserved,
                     instance->is_pin_known ? instance->zone : verdict->source->zone};
    Slot *slot = choose(self, &search);
    MskReason doubt = instance->doubt != MSK_REASON_NONE ? instance->doubt : verdict->source->doubt;

    if (slot == NULL && search.zone != NULL && !instance->is_pin_known) {
        search.zone = NULL;
        slot = choose(self, &search);
        doubt = MSK_REASON_MAYBE_ZONE;
    }
    if (slot == NULL) {
        explain(self, &search, verdict);
        return false;
    }
    take(self, instance, slot);
    verdict->target = slot->host;
    verdict->reason =
        doubt != MSK_REASON_NONE || slot->is_room_known ? doubt : MSK_REASON_ROOM_UNKNOWN;
    verdict->fate = verdict->reason == MSK_REASON_NONE ? MSK_FATE_RECOVERED : MSK_FATE_UNCERTAIN;
    verdict->lacks = 0;
    return true;
}

/* ---- all instances ----------------------------------------------------------------------- */

static bool
is_waiting(const MskVerdict *verdict)
{
    return verdict->target == NULL &&
           (msk_reason_type(verdict->reason)->cause == MSK_CAUSE_CAPACITY);
}

static void
use_any_host(Plan *self, unsigned way)
{
    for (unsigned i = 0; i < self->verdicts->len; i++) {
        MskVerdict *verdict = &g_array_index(self->verdicts, MskVerdict, i);

        if (verdict->source->ways[way] != MSK_WAY_ANY_HOST || !is_waiting(verdict)) {
            continue;
        }
        bool is_last_way = way == 1 || verdict->source->ways[1] == MSK_WAY_NONE;

        if (!place(self, verdict, NULL) && self->ends_early && is_last_way && is_waiting(verdict)) {
            return;
        }
    }
}

GPtrArray *
msk_plan_reserved(const MskCloud *cloud, const MskTarget *source)
{
    GPtrArray *hosts = g_ptr_array_new();
    int n_in_zone = 0;

    for (unsigned i = 0; i < cloud->hosts->len; i++) {
        MskTarget *host = g_ptr_array_index(cloud->hosts, i);

        if (host->is_reserved && host->is_in_service && host->is_reachable && host != source &&
            g_strcmp0(host->segment_uuid, source->segment_uuid) == 0) {
            bool is_in_zone = host->zone == NULL || g_strcmp0(host->zone, source->zone) == 0;

            g_ptr_array_insert(hosts, is_in_zone ? n_in_zone++ : -1, host);
        }
    }
    return hosts;
}

/* Returns: (nullable) */
static Slot *
find_slot(const Plan *self, const MskTarget *host)
{
    for (unsigned i = 0; i < self->slots->len; i++) {
        if (g_array_index(self->slots, Slot, i).host == host) {
            return &g_array_index(self->slots, Slot, i);
        }
    }
    return NULL;
}

/* Returns: (transfer container) (element-type MskTarget) */
static GPtrArray *
list_reserved(const MskCloud *cloud, const MskTarget *source)
{
    GPtrArray *hosts = msk_plan_reserved(cloud, source);

    for (unsigned i = 0; source->taken_uuid != NULL && i < cloud->hosts->len; i++) {
        MskTarget *host = g_ptr_array_index(cloud->hosts, i);

        if (g_strcmp0(host->uuid, source->taken_uuid) == 0 && host->is_usable) {
            g_ptr_array_set_size(hosts, 0);
            g_ptr_array_add(hosts, host);
        }
    }
    return hosts;
}

/* A failed host keeps the first reserved host that takes any of its instances, and gets no other.
 */
static void
use_reserved_host(Plan *self, const MskTarget *source)
{
    g_autoptr(GPtrArray) hosts = list_reserved(self->cloud, source);

    for (unsigned k = 0; k < hosts->len; k++) {
        Slot *slot = find_slot(self, g_ptr_array_index(hosts, k));
        bool has_refused = false;

        if (slot == NULL || slot->is_taken) {
            continue;
        }
        for (unsigned i = 0; i < self->verdicts->len; i++) {
            MskVerdict *verdict = &g_array_index(self->verdicts, MskVerdict, i);
            bool is_off = !is_to_run(verdict->instance) && !self->cloud->has_scheduler;

            /* Those that are off come last, and alone do not keep it if it has refused another. */
            if (verdict->source != source || !is_waiting(verdict) ||
                (is_off && has_refused && !slot->is_taken)) {
                continue;
            }
            if (place(self, verdict, slot)) {
                slot->is_taken = true;
            } else {
                has_refused = has_refused || !is_off;
            }
        }
        if (slot->is_taken) {
            return;
        }
    }
}

static MskVerdict
first_verdict(const MskTarget *source, const MskInstance *instance)
{
    MskVerdict verdict = {.instance = instance, .source = source, .fate = MSK_FATE_STAYS};

    /* An instance that is meant to stay needs no segment, and no fence device. */
    if (source->obstacle != MSK_REASON_NONE &&
        msk_reason_type(instance->obstacle)->cause != MSK_CAUSE_EXCLUSION) {
        verdict.reason = source->obstacle;
    } else if (instance->obstacle != MSK_REASON_NONE) {
        verdict.reason = instance->obstacle;
    } else if (source->stalled != NULL && strstr(source->stalled, instance->uuid) != NULL) {
        verdict.reason = MSK_REASON_STORAGE_OUTAGE;
    } else if (instance->is_leaving) {
        verdict.fate = MSK_FATE_RECOVERED;
    } else {
        verdict.reason = source->ways[0] == MSK_WAY_RESERVED && source->ways[1] == MSK_WAY_NONE
                             ? MSK_REASON_NO_RESERVED_HOST
                             : MSK_REASON_NO_HOST;
    }
    return verdict;
}

static GArray *
make_plan(const MskCloud *cloud, const GPtrArray *failed, bool ends_early)
{
    g_autoptr(GHashTable) is_failed = g_hash_table_new(NULL, NULL);
    g_autoptr(GHashTable) arrivals =
        g_hash_table_new_full(NULL, NULL, NULL, (GDestroyNotify) g_ptr_array_unref);
    g_autoptr(GArray) slots = g_array_sized_new(FALSE, FALSE, sizeof(Slot), cloud->hosts->len);
    g_autofree Slot **heap = g_new0(Slot *, cloud->hosts->len + 1);
    Plan self = {cloud,    slots,     heap, g_array_new(FALSE, FALSE, sizeof(MskVerdict)),
                 arrivals, ends_early};

    for (unsigned i = 0; i < failed->len; i++) {
        MskTarget *source = g_ptr_array_index(failed, i);

        g_hash_table_add(is_failed, source);
        for (unsigned k = 0; source->instances != NULL && k < source->instances->len; k++) {
            MskVerdict verdict = first_verdict(source, g_ptr_array_index(source->instances, k));

            if (!verdict.instance->is_held) {
                g_array_append_val(self.verdicts, verdict);
            }
        }
    }
    for (unsigned i = 0; i < cloud->hosts->len; i++) {
        const MskTarget *host = g_ptr_array_index(cloud->hosts, i);
        Slot slot = {.host = host,
                     .is_room_known = host->is_room_known,
                     .free = host->free,
                     .position = slots->len};

        if (!g_hash_table_contains(is_failed, host)) {
            g_array_append_val(slots, slot);
        }
    }
    for (unsigned i = slots->len; i > 0; i--) {
        sink(&self, &g_array_index(slots, Slot, i - 1));
    }
    g_array_sort(self.verdicts, compare_verdicts);
    for (unsigned way = 0; way < 2; way++) {
        for (unsigned i = 0; i < failed->len; i++) {
            const MskTarget *source = g_ptr_array_index(failed, i);

            if (source->ways[way] == MSK_WAY_RESERVED) {
                use_reserved_host(&self, source);
            }
        }
        use_any_host(&self, way);
    }
    return self.verdicts;
}

GArray *
msk_plan(const MskCloud *cloud, const GPtrArray *failed)
{
    return make_plan(cloud, failed, false);
}

GArray *
msk_plan_until_full(const MskCloud *cloud, const GPtrArray *failed)
{
    return make_plan(cloud, failed, true);
}

MskTarget *
msk_plan_allot(GPtrArray *targets, const MskInstance *instance, GPtrArray *refused)
{
    MskTarget *best = NULL;

    for (unsigned i = 0; i < targets->len; i++) {
        MskTarget *target = g_ptr_array_index(targets, i);

        if (target->is_usable &&
            (best == NULL ||
             target->free.of[MSK_AMOUNT_MEMORY_MIB] > best->free.of[MSK_AMOUNT_MEMORY_MIB]) &&
            (refused == NULL || !g_ptr_array_find(refused, target, NULL))) {
            best = target;
        }
    }
    if (best != NULL) {
        best->free.of[MSK_AMOUNT_MEMORY_MIB] -= instance->needs.of[MSK_AMOUNT_MEMORY_MIB];
    }
    return best;
}

/* ---- for operators ----------------------------------------------------------------------- */

GPtrArray *
msk_instances_to_run(const GPtrArray *instances)
{
    GPtrArray *uuids = instances != NULL ? g_ptr_array_new_with_free_func(g_free) : NULL;

    for (unsigned i = 0; instances != NULL && i < instances->len; i++) {
        const MskInstance *instance = g_ptr_array_index(instances, i);

        if (instance->should_run) {
            g_ptr_array_add(uuids, g_strdup(instance->uuid));
        }
    }
    return uuids;
}

const char *
msk_fate_name(MskFate fate)
{
    static const char *const names[] = {[MSK_FATE_RECOVERED] = "recovered",
                                        [MSK_FATE_UNCERTAIN] = "uncertain",
                                        [MSK_FATE_STAYS] = "stays"};

    return names[fate];
}

char *
msk_amounts_text(unsigned amounts)
{
    static const char *const names[MSK_N_AMOUNTS] = {
        [MSK_AMOUNT_MEMORY_MIB] = "memory",
        [MSK_AMOUNT_VCPUS] = "vCPUs",
        [MSK_AMOUNT_DEDICATED_CPUS] = "dedicated CPUs",
        [MSK_AMOUNT_DISK_GIB] = "disk",
    };
    GString *text = g_string_new(NULL);

    for (unsigned i = 0; i < MSK_N_AMOUNTS; i++) {
        if ((amounts & (1U << i)) != 0) {
            g_string_append_printf(text, "%s%s", text->len > 0 ? ", " : "", names[i]);
        }
    }
    return g_string_free(text, FALSE);
}

char *
msk_verdict_text(const MskVerdict *self)
{
    GString *text = g_string_new(msk_reason_type(self->reason)->text);

    if (self->reason == MSK_REASON_AFFINITY || self->reason == MSK_REASON_ANTI_AFFINITY) {
        g_string_append_printf(text, " (group '%s')", self->instance->group->name);
    } else if (self->reason == MSK_REASON_ZONE) {
        g_string_append_printf(text, " (zone '%s')", self->instance->zone);
    } else if (self->lacks != 0) {
        g_autofree char *lacks = msk_amounts_text(self->lacks);
        int64_t needed_mib = self->instance->needs.of[MSK_AMOUNT_MEMORY_MIB];

        g_string_append_printf(text, " (too little free: %s", lacks);
        if (needed_mib > self->most_free_mib) {
            g_string_append_printf(text,
                                   "; it needs %" G_GINT64_FORMAT
                                   " MiB, and at most %" G_GINT64_FORMAT " MiB are left on a host",
                                   needed_mib, self->most_free_mib);
        }
        g_string_append_c(text, ')');
    }
    if (self->doubt != MSK_REASON_NONE) {
        g_string_append_printf(text, "; besides, %s", msk_reason_type(self->doubt)->text);
    }
    if (self->reason == MSK_REASON_NO_ROOM && self->fate == MSK_FATE_UNCERTAIN) {
        g_string_append(text, "; that is an estimate, so it is tried last");
    }
    return g_string_free(text, FALSE);
}
