/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/libvirt/probes.h"

#include "base/error.h"
#include "compute/kvm_client.h"
#include "engine/settings/time_limits.h"

typedef struct {
    MskLife life;
    int64_t answers_since_us; /* without a break */
    unsigned n_under_way;
    const char *problem_kind; /* (static) (nullable) */
} Probe;

struct MskProbes {
    MskCompute *compute;
    GMutex lock;
    GHashTable *hosts; /* name to Probe */
};

MskProbes *
msk_probes_new(MskCompute *compute)
{
    MskProbes *self = g_new0(MskProbes, 1);

    self->compute = compute;
    g_mutex_init(&self->lock);
    self->hosts = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    return self;
}

void
msk_probes_free(MskProbes *self)
{
    g_hash_table_unref(self->hosts);
    g_mutex_clear(&self->lock);
    g_free(self);
}

/* The lock is held. */
static Probe *
probe_of(MskProbes *self, const char *host)
{
    Probe *probe = g_hash_table_lookup(self->hosts, host);

    if (probe == NULL) {
        probe = g_new0(Probe, 1);
        probe->life.reason = "its libvirt daemon is being asked";
        (void) g_hash_table_insert(self->hosts, g_strdup(host), probe);
    }
    return probe;
}

static int64_t
begin(MskProbes *self, const char *host)
{
    g_mutex_lock(&self->lock);
    probe_of(self, host)->n_under_way++;
    g_mutex_unlock(&self->lock);
    return msk_now_us();
}

/* An error that the daemon has sent is an answer. */
static void
end(MskProbes *self, const char *host, int64_t began_us, const GError *error)
{
    bool has_answered = error == NULL || g_error_matches(error, MSK_ERROR, MSK_ERROR_INTERNAL);

    g_mutex_lock(&self->lock);
    Probe *probe = probe_of(self, host);
    MskLife *life = &probe->life;

    probe->n_under_way--;
    life->checked_us = msk_now_us();
    if (has_answered) {
        if (life->verdict != MSK_LIFE_UP ||
            began_us - life->alive_after_us > MSK_NOVA_HEARTBEAT_US) {
            probe->answers_since_us = began_us;
        }
        life->up_at_us = life->checked_us;
        life->verdict = MSK_LIFE_UP;
        life->reason = "its libvirt daemon answers";
        life->signs = MSK_SIGNS_STEADY;
        life->alive_after_us = MAX(life->alive_after_us, began_us);
        life->silent_since_us = life->checked_us + 1; /* not yet */
    } else if (life->verdict != MSK_LIFE_SILENT) {
        life->verdict = MSK_LIFE_SILENT;
        life->reason = "its libvirt daemon does not answer";
        life->signs = MSK_SIGNS_STOPPED;
        life->silent_since_us = began_us;
    }
    g_mutex_unlock(&self->lock);
}

bool
msk_probes_run(MskProbes *self, const char *host, MskNode *ret, GError **error)
{
    int64_t began_us = begin(self, host);
    bool done = msk_compute_get_node(self->compute, NULL, host, ret, error);

    end(self, host, began_us, *error);
    return done;
}

bool
msk_probes_note_problem(MskProbes *self, const char *host, const char *kind)
{
    g_mutex_lock(&self->lock);
    Probe *probe = probe_of(self, host);
    bool is_new = g_strcmp0(probe->problem_kind, kind) != 0;

    probe->problem_kind = kind;
    g_mutex_unlock(&self->lock);
    return is_new;
}

/* See MskLife. The lock is held. */
static int64_t
find_peers_since(const MskProbes *self, const MskLife *silent)
{
    int64_t recent_us = MAX(silent->silent_since_us, msk_now_us() - MSK_NOVA_HEARTBEAT_US);
    int64_t earliest_us = INT64_MAX;
    GHashTableIter iter;
    void *value = NULL;

    g_hash_table_iter_init(&iter, self->hosts);
    while (g_hash_table_iter_next(&iter, NULL, &value)) {
        const Probe *other = value;

        if (other->life.verdict == MSK_LIFE_UP && other->life.alive_after_us >= recent_us) {
            earliest_us = MIN(earliest_us, other->answers_since_us);
        }
    }
    return earliest_us != INT64_MAX ? earliest_us : 0;
}

static Probe
read_probe(MskProbes *self, const char *host)
{
    g_mutex_lock(&self->lock);
    Probe probe = *probe_of(self, host);

    if (probe.life.verdict == MSK_LIFE_SILENT) {
        probe.life.peers_since_us = find_peers_since(self, &probe.life);
    }
    g_mutex_unlock(&self->lock);
    return probe;
}

MskLife
msk_probes_life(MskProbes *self, const char *host, int64_t max_age_us)
{
    Probe last = read_probe(self, host);
    bool is_old = last.life.checked_us == 0 ||
                  msk_now_us() - last.life.checked_us > MAX(max_age_us, MSK_PROBE_AGE_US);

    if (last.n_under_way > 0 || !is_old) {
        return last.life;
    }
    g_autoptr(GError) error = NULL;
    MskNode unused;

    (void) msk_probes_run(self, host, &unused, &error); /* the inventory logs what fails */
    return read_probe(self, host).life;
}
