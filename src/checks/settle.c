/* SPDX-License-Identifier: Apache-2.0 */
#include "checks/settle.h"

/* Both map the identity of a finding to an int64_t, the round since which that is so. */
struct MskSettling {
    GHashTable *found;  /* and not stored yet */
    GHashTable *missed; /* and still stored */
};

static GHashTable *
rounds_new(void)
{
    return g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
}

MskSettling *
msk_settling_new(void)
{
    MskSettling *self = g_new0(MskSettling, 1);

    self->found = rounds_new();
    self->missed = rounds_new();
    return self;
}

void
msk_settling_free(MskSettling *self)
{
    if (self != NULL) {
        g_hash_table_unref(self->found);
        g_hash_table_unref(self->missed);
        g_free(self);
    }
}

/* Carries an entry over from the last run, or begins it. Returns: its age in rounds. */
static int64_t
carry(GHashTable *before, GHashTable *now, const char *identity, int64_t round)
{
    const int64_t *known = g_hash_table_lookup(before, identity);
    int64_t since = known != NULL ? *known : round;

    g_hash_table_insert(now, g_strdup(identity), g_memdup2(&since, sizeof since));
    return round - since;
}

GPtrArray *
msk_settle(MskSettling *self, const MskCheckOutcome *outcome, const GPtrArray *stored,
           int64_t round, unsigned period)
{
    g_autoptr(GHashTable) found = g_steal_pointer(&self->found);
    g_autoptr(GHashTable) missed = g_steal_pointer(&self->missed);
    g_autoptr(GHashTable) unseen = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    GPtrArray *set = g_ptr_array_new();

    self->found = rounds_new();
    self->missed = rounds_new();
    for (unsigned i = 0; i < stored->len; i++) {
        g_hash_table_insert(unseen, msk_finding_identity(stored->pdata[i]), stored->pdata[i]);
    }
    for (unsigned i = 0; i < outcome->results->len; i++) {
        MskResult *result = g_ptr_array_index(outcome->results, i);
        g_autofree char *identity = msk_finding_identity(&result->finding);

        if (result->wait != MSK_NEVER_STORED &&
            (g_hash_table_remove(unseen, identity) ||
             carry(found, self->found, identity, round) >= result->wait)) {
            g_ptr_array_add(set, &result->finding);
        }
    }
    GHashTableIter iter;
    void *identity = NULL;
    void *finding = NULL;

    g_hash_table_iter_init(&iter, unseen);
    while (g_hash_table_iter_next(&iter, &identity, &finding)) {
        /* That the check has hung says nothing about a run that has ended. */
        bool stands =
            outcome->is_incomplete && !g_str_equal(((MskFinding *) finding)->name,
                                                   msk_finding_type(MSK_FOUND_NO_ANSWER)->name);

        if (stands || (period <= MSK_ROUNDS_TO_CLOSE &&
                       carry(missed, self->missed, identity, round) < MSK_ROUNDS_TO_CLOSE)) {
            g_ptr_array_add(set, finding);
        }
    }
    return set;
}
