/* SPDX-License-Identifier: Apache-2.0 */
#include "join/roster.h"

#include "base/host_name.h"
#include "base/text.h"

#include <string.h>

void
msk_roster_free(MskRoster *self)
{
    if (self != NULL) {
        g_clear_pointer(&self->sorted, g_ptr_array_unref);
        g_clear_pointer(&self->entries, g_hash_table_unref);
        g_clear_pointer(&self->sources, g_ptr_array_unref);
        g_clear_pointer(&self->places, g_hash_table_unref);
        g_clear_pointer(&self->services, g_ptr_array_unref);
        g_clear_pointer(&self->aggregates, g_ptr_array_unref);
        g_clear_pointer(&self->nodes, g_hash_table_unref);
        g_free(self->nodes_failure);
        g_free(self);
    }
}

MskNodeKind
msk_roster_node(const MskRoster *self, const char *host)
{
    return self->nodes != NULL
               ? (MskNodeKind) GPOINTER_TO_UINT(g_hash_table_lookup(self->nodes, host))
               : MSK_NODE_NOT_READ;
}

/* ---- sources ----------------------------------------------------------------------------- */

/* Returns: (nullable) the aggregate that @source names, or one that defines its zone. */
static const MskAggregate *
find_aggregate(const MskRoster *self, const MskSegmentSource *source)
{
    for (unsigned i = 0; self->aggregates != NULL && i < self->aggregates->len; i++) {
        const MskAggregate *one = g_ptr_array_index(self->aggregates, i);

        if (g_strcmp0(source->kind == MSK_SOURCE_ZONE ? one->zone : one->name, source->name) == 0) {
            return one;
        }
    }
    return NULL;
}

/* Only the services show the default zone, which has no aggregate. */
bool
msk_roster_has_source(const MskRoster *self, const MskSegmentSource *source)
{
    for (unsigned i = 0; source->kind == MSK_SOURCE_ZONE && i < self->services->len; i++) {
        if (g_strcmp0(((const MskComputeService *) self->services->pdata[i])->zone, source->name) ==
            0) {
            return true;
        }
    }
    return source->kind == MSK_SOURCE_ALL_HOSTS || find_aggregate(self, source) != NULL;
}

/* The source of the host's own segment comes first. @entry: (nullable) */
static void
add_claim(MskRosterEntry *entry, const MskSegmentSource *source)
{
    if (entry == NULL || entry->claim == source) {
        return;
    }
    if (entry->claim == NULL || (msk_roster_entry_is_member(entry) &&
                                 g_str_equal(entry->place->segment_uuid, source->segment_uuid))) {
        entry->rival = entry->claim;
        entry->claim = source;
    } else if (entry->rival == NULL) {
        entry->rival = source;
    }
}

static void
add_claims(MskRoster *self, const MskSegmentSource *source)
{
    const MskAggregate *aggregate =
        source->kind == MSK_SOURCE_AGGREGATE ? find_aggregate(self, source) : NULL;

    for (unsigned i = 0; aggregate != NULL && i < aggregate->hosts->len; i++) {
        add_claim(g_hash_table_lookup(self->entries, aggregate->hosts->pdata[i]), source);
    }
    for (unsigned i = 0; source->kind == MSK_SOURCE_ZONE && i < self->services->len; i++) {
        const MskComputeService *service = g_ptr_array_index(self->services, i);

        if (g_strcmp0(service->zone, source->name) == 0) {
            add_claim(g_hash_table_lookup(self->entries, service->host), source);
        }
    }
}

/* ---- hosts ------------------------------------------------------------------------------- */

/* A member that lacks Nova's domain, or has one too many, must not be added a second time. The
 * finding host_name_unknown asks for its renaming. */
static void
place_misnamed(MskRoster *self)
{
    g_autoptr(GPtrArray) members = g_ptr_array_new();
    g_autoptr(GPtrArray) names = g_ptr_array_new();
    g_autoptr(GPtrArray) in_nova = g_ptr_array_new();
    GHashTableIter iter;
    void *value = NULL;

    g_hash_table_iter_init(&iter, self->places);
    while (g_hash_table_iter_next(&iter, NULL, &value)) {
        MskHostPlace *place = value;

        if (place->is_member) {
            g_ptr_array_add(members, place);
            g_ptr_array_add(names, place->host);
        }
    }
    for (unsigned i = 0; i < self->services->len; i++) {
        g_ptr_array_add(in_nova, ((MskComputeService *) self->services->pdata[i])->host);
    }
    for (unsigned i = 0; i < members->len; i++) {
        const MskHostPlace *place = g_ptr_array_index(members, i);
        const char *name = g_hash_table_contains(self->entries, place->host)
                               ? NULL
                               : msk_host_name_translate(place->host, names, in_nova);
        MskRosterEntry *entry = name != NULL ? g_hash_table_lookup(self->entries, name) : NULL;

        if (entry != NULL) {
            entry->place = place;
        }
    }
}

/* A reserved host usually waits outside the aggregates that it stands in for, and a segment that
 * follows nothing has the hosts that an operator chose. */
static MskStanding
judge_member(const MskRoster *self, const MskRosterEntry *entry)
{
    const MskSegmentSource *own = msk_source_find(self->sources, entry->place->segment_uuid);

    if (own == NULL || entry->place->is_reserved || !msk_roster_has_source(self, own)) {
        return MSK_STANDING_IN_PLACE;
    }
    return entry->claim != own    ? MSK_STANDING_OUTSIDE_SOURCE
           : entry->rival != NULL ? MSK_STANDING_CLAIMED_TWICE
                                  : MSK_STANDING_IN_PLACE;
}

static MskStanding
judge_outsider(const MskRosterEntry *entry, const MskComputeService *service, MskNodeKind node,
               const MskSegmentSource *adopter)
{
    if (node == MSK_NODE_PROXY || node == MSK_NODE_NONE) {
        return node == MSK_NODE_PROXY ? MSK_STANDING_PROXY : MSK_STANDING_NO_HYPERVISOR;
    }
    if (entry->place != NULL &&
        (entry->place->is_removed || adopter == NULL || entry->claim != adopter)) {
        return MSK_STANDING_REMOVED;
    }
    if (entry->claim == NULL || entry->rival != NULL) {
        return entry->claim == NULL ? MSK_STANDING_UNCLAIMED : MSK_STANDING_CLAIMED_TWICE;
    }
    /* Nova keeps the service of a machine that was scrapped years ago. */
    if (!service->up) {
        return MSK_STANDING_DOWN;
    }
    if (node == MSK_NODE_NOT_READ) {
        return MSK_STANDING_NOT_READ;
    }
    return !service->enabled && node == MSK_NODE_EMPTY ? MSK_STANDING_SPARE : MSK_STANDING_JOINS;
}

static int
compare_names(const void *a, const void *b)
{
    return strverscmp((*(MskRosterEntry *const *) a)->host, (*(MskRosterEntry *const *) b)->host);
}

static void
list_entries(MskRoster *self)
{
    g_clear_pointer(&self->sorted, g_ptr_array_unref);
    g_clear_pointer(&self->entries, g_hash_table_unref);
    self->entries = g_hash_table_new(g_str_hash, g_str_equal);
    self->sorted = g_ptr_array_new_with_free_func(g_free);
    for (unsigned i = 0; i < self->services->len; i++) {
        MskComputeService *service = g_ptr_array_index(self->services, i);
        g_autofree char *key = msk_host_name_key(service->host);

        if (!g_hash_table_contains(self->entries, service->host)) { /* two cells can have it */
            MskRosterEntry *entry = g_new0(MskRosterEntry, 1);

            entry->host = service->host;
            entry->place = g_hash_table_lookup(self->places, key);
            g_hash_table_insert(self->entries, service->host, entry);
            g_ptr_array_add(self->sorted, entry);
        }
    }
    g_ptr_array_sort(self->sorted, compare_names);
    place_misnamed(self);
}

void
msk_roster_judge(MskRoster *self, const MskSegmentSource *adopter)
{
    const MskSegmentSource *of_the_rest = NULL;

    list_entries(self);
    for (unsigned i = 0; i < self->sources->len; i++) {
        const MskSegmentSource *source = g_ptr_array_index(self->sources, i);

        of_the_rest = source->kind == MSK_SOURCE_ALL_HOSTS ? source : of_the_rest;
        add_claims(self, source);
    }
    for (unsigned i = 0; i < self->services->len; i++) {
        const MskComputeService *service = g_ptr_array_index(self->services, i);
        MskRosterEntry *entry = g_hash_table_lookup(self->entries, service->host);

        entry->claim = entry->claim != NULL ? entry->claim : of_the_rest;
        entry->standing =
            msk_roster_entry_is_member(entry)
                ? judge_member(self, entry)
                : judge_outsider(entry, service, msk_roster_node(self, service->host), adopter);
    }
}

char *
msk_roster_obstacle(const MskRoster *self, const MskRosterEntry *entry)
{
    g_autofree char *segment = entry->place != NULL && entry->place->segment != NULL
                                   ? msk_quoted(entry->place->segment)
                                   : NULL;

    if (msk_roster_entry_is_member(entry)) {
        return g_strconcat("already in segment ", segment, NULL);
    }
    switch (entry->standing) {
    case MSK_STANDING_CLAIMED_TWICE:
        return g_strdup("claimed by two segments");
    case MSK_STANDING_PROXY:
        return g_strdup("a service of Ironic or VMware, which runs no instance itself");
    case MSK_STANDING_NO_HYPERVISOR:
        return g_strdup("Nova lists no hypervisor there yet");
    case MSK_STANDING_REMOVED:
        return segment != NULL ? g_strconcat("removed by an operator from segment ", segment, NULL)
               : entry->place != NULL && entry->place->is_removed
                   ? g_strdup("removed by an operator")
                   : g_strdup("removed by an operator together with a segment");
    case MSK_STANDING_DOWN:
        return g_strdup("nova-compute is down there");
    case MSK_STANDING_NOT_READ:
        return g_strdup(self->nodes_failure != NULL ? self->nodes_failure
                                                    : "Nova has not listed the hypervisors");
    case MSK_STANDING_SPARE:
        return g_strdup("disabled in Nova and without instances, like a spare");
    case MSK_STANDING_IN_PLACE:
    case MSK_STANDING_OUTSIDE_SOURCE:
    case MSK_STANDING_UNCLAIMED:
    case MSK_STANDING_JOINS:
    default:
        return NULL;
    }
}
