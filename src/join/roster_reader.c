/* SPDX-License-Identifier: Apache-2.0 */
#include "join/roster_reader.h"

#include "compute/nova_client.h"
#include "program/compute_new.h"

#define MAX_PAUSE 7 /* readings that go without a new list of hypervisors */

struct MskRosterReader {
    MskCompute *compute;
    int64_t timeout_us;
    GHashTable *nodes; /* (nullable) as in a roster, which shares it; so it is never changed */
    char *failure;     /* (nullable) of the last attempt to list them */
    unsigned n_down;   /* the services outside the segments that were down at the last reading */
    unsigned pause;
    unsigned n_paused;
};

MskRosterReader *
msk_roster_reader_new(MskConfig *config, int64_t timeout_us, GError **error)
{
    MskCompute *compute = msk_compute_new(config, error);

    if (compute == NULL) {
        return NULL;
    }
    MskRosterReader *self = g_new0(MskRosterReader, 1);

    self->compute = compute;
    self->timeout_us = timeout_us;
    return self;
}

void
msk_roster_reader_free(MskRosterReader *self)
{
    if (self != NULL) {
        msk_compute_free(self->compute);
        g_clear_pointer(&self->nodes, g_hash_table_unref);
        g_free(self->failure);
        g_free(self);
    }
}

MskRoster *
msk_roster_read_store(MskStore *store, GError **error)
{
    g_autoptr(MskRoster) roster = g_new0(MskRoster, 1);

    return msk_store_sources(store, &roster->sources, error) == MSK_STORE_DONE &&
                   msk_store_host_places(store, &roster->places, error) == MSK_STORE_DONE
               ? g_steal_pointer(&roster)
               : NULL;
}

static bool
needs_aggregates(const MskRoster *roster)
{
    for (unsigned i = 0; i < roster->sources->len; i++) {
        if (!msk_roster_has_source(roster, g_ptr_array_index(roster->sources, i))) {
            return true;
        }
    }
    return false;
}

static void
list_nodes(MskRosterReader *self, const GPtrArray *services)
{
    g_autoptr(GError) error = NULL;
    g_autoptr(GPtrArray) all =
        msk_compute_list_hypervisors(self->compute, NULL, self->timeout_us, &error);

    g_free(self->failure);
    self->failure = all == NULL ? g_strdup(error->message) : NULL;
    if (all == NULL) {
        return;
    }
    g_clear_pointer(&self->nodes, g_hash_table_unref);
    self->nodes = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    for (unsigned i = 0; i < services->len; i++) {
        const MskComputeService *service = g_ptr_array_index(services, i);

        g_hash_table_insert(self->nodes, g_strdup(service->host), GUINT_TO_POINTER(MSK_NODE_NONE));
    }
    for (unsigned i = 0; i < all->len; i++) {
        const MskHypervisor *one = g_ptr_array_index(all, i);
        MskNodeKind kind = one->is_proxy      ? MSK_NODE_PROXY
                           : one->has_servers ? MSK_NODE_IN_USE
                                              : MSK_NODE_EMPTY;

        g_hash_table_insert(self->nodes, g_strdup(one->host), GUINT_TO_POINTER(kind));
    }
}

static unsigned
count_down_outsiders(const MskRoster *roster)
{
    unsigned n = 0;

    for (unsigned i = 0; i < roster->services->len; i++) {
        const MskComputeService *service = g_ptr_array_index(roster->services, i);
        const MskRosterEntry *entry = g_hash_table_lookup(roster->entries, service->host);

        n += !service->up && service->enabled && !msk_roster_entry_is_member(entry) ? 1 : 0;
    }
    return n;
}

/* A host that is new counts at once, and so does one that has gone down outside the segments: it
 * may have gained or lost its instances. For one that waits, and after a failure, the pauses grow.
 */
static bool
are_nodes_due(MskRosterReader *self, const MskRoster *roster)
{
    unsigned n_down = count_down_outsiders(roster);
    bool has_new = n_down > self->n_down;
    bool has_waiting = false;

    self->n_down = n_down;
    for (unsigned i = 0; i < roster->sorted->len; i++) {
        const MskRosterEntry *entry = g_ptr_array_index(roster->sorted, i);

        has_new |= !msk_roster_entry_is_member(entry) &&
                   msk_roster_node(roster, entry->host) == MSK_NODE_NOT_READ;
        has_waiting |=
            entry->standing == MSK_STANDING_NO_HYPERVISOR || entry->standing == MSK_STANDING_SPARE;
    }
    if (has_new && self->failure == NULL) {
        self->pause = 0;
    } else if ((has_new || has_waiting) && self->n_paused++ >= self->pause) {
        self->pause = MIN(2 * self->pause + 1, MAX_PAUSE);
    } else {
        return false;
    }
    self->n_paused = 0;
    return true;
}

static void
judge(const MskRosterReader *self, MskRoster *roster)
{
    g_clear_pointer(&roster->nodes, g_hash_table_unref);
    g_free(roster->nodes_failure);
    roster->nodes = self->nodes != NULL ? g_hash_table_ref(self->nodes) : NULL;
    roster->nodes_failure = g_strdup(self->failure);
    msk_roster_judge(roster, NULL);
}

bool
msk_roster_read_nova(MskRosterReader *self, MskRoster *roster, bool with_aggregates, GError **error)
{
    if (roster->services == NULL) {
        roster->services = msk_compute_list_services(self->compute, NULL, MSK_NOVA_COMPUTE, error);
    }
    if (roster->services == NULL) {
        return false;
    }
    if (with_aggregates || needs_aggregates(roster)) {
        roster->aggregates = msk_compute_list_aggregates(self->compute, NULL, 0, error);
        if (roster->aggregates == NULL) {
            return false;
        }
    }
    judge(self, roster);
    if (are_nodes_due(self, roster)) {
        list_nodes(self, roster->services);
        judge(self, roster);
    }
    return true;
}
