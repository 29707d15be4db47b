/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/evacuation_plan.h"

#include <string.h>

#include "base/number.h"
#include "engine/host/host_recovery.h"

#define PRIORITY_KEY "HA_Priority"

typedef struct {
    MskRecovery *recovery;
    GPtrArray *evacuations;      /* MskEvacuation, those of earlier rounds first */
    const GPtrArray *unfinished; /* (nullable) MskEvacuation, also of other reports of the host */
    unsigned round;
} Plan;

void
msk_host_servers_clear(MskHostServers *self)
{
    g_clear_pointer(&self->servers, g_ptr_array_unref);
    g_clear_pointer(&self->migrations, g_ptr_array_unref);
}

MskEvacuation *
msk_evacuations_find(const GPtrArray *evacuations, const char *uuid)
{
    for (unsigned i = evacuations->len; i > 0; i--) {
        MskEvacuation *evacuation = g_ptr_array_index(evacuations, i - 1);

        if (strcmp(evacuation->uuid, uuid) == 0) {
            return evacuation;
        }
    }
    return NULL;
}

/* ---- which servers, and in which order --------------------------------------------------- */

bool
msk_server_is_marked(const MskEngineSettings *settings, const MskServer *server)
{
    const char *key = settings->host_ha_key;

    return key != NULL && msk_is_true(g_hash_table_lookup(server->metadata, key));
}

int64_t
msk_server_priority(const MskServer *server)
{
    const char *text = g_hash_table_lookup(server->metadata, PRIORITY_KEY);
    int64_t priority = 0;

    return text != NULL && msk_parse_int64(text, INT32_MIN, INT32_MAX, &priority) ? priority : 0;
}

/* A server of the host, and what decides when it is evacuated. */
typedef struct {
    const MskServer *server;
    bool enabled; /* its metadata say that it is to be recovered */
    int64_t priority;
    uint64_t size;
} Candidate;

/* Those that are to be recovered come first, then by priority, then the small ones. */
static int
compare_candidates(const void *a, const void *b)
{
    const Candidate *left = a;
    const Candidate *right = b;

    if (left->enabled != right->enabled) {
        return left->enabled ? -1 : 1;
    }
    if (left->priority != right->priority) {
        return left->priority > right->priority ? -1 : 1;
    }
    if (left->size != right->size) {
        return left->size < right->size ? -1 : 1;
    }
    return strcmp(left->server->uuid, right->server->uuid);
}

/* Whether the last thing that was done to a server was to evacuate it. */
static bool
was_evacuated_last(const Plan *self, const MskServer *server)
{
    MskComputeCall call = msk_recovery_read(self->recovery);
    g_autoptr(GPtrArray) actions =
        msk_compute_list_actions(self->recovery->context->compute, &call, server->uuid, NULL);

    for (unsigned i = 0; actions != NULL && i < actions->len; i++) {
        const char *name = ((const MskServerAction *) g_ptr_array_index(actions, i))->name;

        if (g_strcmp0(name, "lock") != 0 && g_strcmp0(name, "unlock") != 0) {
            return g_strcmp0(name, "evacuate") == 0;
        }
    }
    return true; /* not known: better evacuated than forgotten */
}

/* Returns: (nullable) the evacuation that has left a server on its host, and knows how it was
 * before: of this recovery, or of the one for an earlier report of the host. */
static const MskEvacuation *
find_failed(const Plan *self, const MskServer *server)
{
    const MskEvacuation *ours = msk_evacuations_find(self->evacuations, server->uuid);

    if (ours != NULL && ours->found) {
        return ours->status <= MSK_EVACUATION_ONGOING || ours->status == MSK_EVACUATION_FAILED
                   ? ours
                   : NULL;
    }
    if (server->vm_state != MSK_VM_ERROR || self->unfinished == NULL) {
        return NULL;
    }
    const MskEvacuation *other = msk_evacuations_find(self->unfinished, server->uuid);

    return other != NULL && other->found && was_evacuated_last(self, server) ? other : NULL;
}

/* Whether a server was in error before its host failed: then it was not a failed evacuation that
 * put it there. */
static bool
was_in_error(const Plan *self, const MskServer *server)
{
    const MskEvacuation *failed = find_failed(self, server);

    return failed != NULL ? failed->found_state == MSK_VM_ERROR : !was_evacuated_last(self, server);
}

/* Returns: (transfer full) (element-type Candidate) in the order of their evacuation. */
static GArray *
choose(const Plan *self, const GPtrArray *servers)
{
    const MskEngineSettings *settings = self->recovery->context->settings;
    GArray *chosen = g_array_new(FALSE, FALSE, sizeof(Candidate));
    unsigned n_enabled = 0;
    unsigned n_others = 0;

    for (unsigned i = 0; i < servers->len; i++) {
        const MskServer *server = g_ptr_array_index(servers, i);
        Candidate candidate = {.server = server,
                               .enabled = msk_server_is_marked(settings, server),
                               .priority = msk_server_priority(server),
                               .size = (uint64_t) server->vcpus * 1024 + server->memory_mib};

        if (settings->ignore_error_instances && server->vm_state == MSK_VM_ERROR &&
            was_in_error(self, server)) {
            if (candidate.enabled) {
                msk_recovery_log(self->recovery, MSK_HOST_TASK_PREPARE, 0.4,
                                 "Ignoring recovery of HA_Enabled instance '%s' as it is in "
                                 "'error' state.",
                                 server->uuid);
            }
            continue;
        }
        n_enabled += candidate.enabled ? 1 : 0;
        n_others += candidate.enabled ? 0 : 1;
        if (candidate.enabled || settings->evacuate_all_instances) {
            g_array_append_val(chosen, candidate);
        }
    }
    msk_recovery_log(self->recovery, MSK_HOST_TASK_PREPARE, 0.6,
                     "Total HA Enabled instances count: '%u'", n_enabled);
    if (settings->evacuate_all_instances) {
        msk_recovery_log(self->recovery, MSK_HOST_TASK_PREPARE, 0.7,
                         "Total Non-HA Enabled instances count: '%u'", n_others);
        msk_recovery_log(self->recovery, MSK_HOST_TASK_PREPARE, 0.8,
                         "All instances (HA Enabled/Non-HA Enabled) should be considered for "
                         "evacuation. Total count is: '%u'",
                         chosen->len);
    }
    g_array_sort(chosen, compare_candidates);
    return chosen;
}

/* ---- a round ----------------------------------------------------------------------------- */

/* A server that an earlier evacuation left in error is to become what it was before that.
 * @last: (nullable) that evacuation */
static MskEvacuation *
new_evacuation(const Plan *self, const char *uuid, const char *name, const MskEvacuation *last)
{
    MskEvacuation *evacuation = g_new0(MskEvacuation, 1);

    evacuation->uuid = g_strdup(uuid);
    evacuation->name = g_strdup(name);
    evacuation->row = g_uuid_string_random();
    evacuation->round = self->round;
    if (last != NULL) {
        evacuation->found = last->found;
        evacuation->found_state = last->found_state;
        evacuation->found_busy = last->found_busy;
        evacuation->found_off = last->found_off;
    }
    return evacuation;
}

static bool
is_listed(const GPtrArray *servers, const char *uuid)
{
    for (unsigned i = 0; i < servers->len; i++) {
        if (strcmp(((const MskServer *) g_ptr_array_index(servers, i))->uuid, uuid) == 0) {
            return true;
        }
    }
    return false;
}

/* Evacuations that ended after their time was over: it has to be seen how their servers are now. */
static void
add_late_evacuations(const Plan *self, const GPtrArray *servers)
{
    unsigned n = self->evacuations->len;

    for (unsigned i = 0; i < n; i++) {
        const MskEvacuation *last = g_ptr_array_index(self->evacuations, i);

        if (last->status == MSK_EVACUATION_FAILED &&
            msk_evacuations_find(self->evacuations, last->uuid) == last &&
            !is_listed(servers, last->uuid)) {
            MskEvacuation *evacuation = new_evacuation(self, last->uuid, last->name, last);

            evacuation->status = MSK_EVACUATION_ONGOING;
            evacuation->start_time_us = last->start_time_us;
            evacuation->maybe_requested = true;
            g_ptr_array_add(self->evacuations, evacuation);
        }
    }
}

bool
msk_evacuations_are_requested(const GPtrArray *evacuations, unsigned first_round,
                              const MskHostServers *host)
{
    for (unsigned i = 0; i < evacuations->len; i++) {
        const MskEvacuation *one = g_ptr_array_index(evacuations, i);
        bool may_be_there =
            one->status == MSK_EVACUATION_FAILED ||
            (one->status <= MSK_EVACUATION_ONGOING && is_listed(host->servers, one->uuid) &&
             !msk_is_evacuating(host->migrations, one->uuid));

        if (may_be_there && one->round >= first_round &&
            msk_evacuations_find(evacuations, one->uuid) == one) {
            return false;
        }
    }
    return true;
}

/* Servers that were begun to be evacuated before may have left the host by now. */
static void
go_on_with_others(const Plan *self)
{
    for (unsigned i = 0; i < self->evacuations->len; i++) {
        MskEvacuation *evacuation = g_ptr_array_index(self->evacuations, i);

        if (evacuation->status <= MSK_EVACUATION_ONGOING) {
            evacuation->round = self->round;
            msk_evacuation_set_server(evacuation, NULL, 0);
        }
    }
}

/* Returns: how many servers are to be evacuated. */
static unsigned
add_evacuations(const Plan *self, const MskHostServers *host)
{
    g_autoptr(GArray) chosen = choose(self, host->servers);
    g_autoptr(GString) uuids = g_string_new(NULL);

    for (unsigned i = 0; i < chosen->len; i++) {
        const MskServer *server = g_array_index(chosen, Candidate, i).server;
        MskEvacuation *evacuation = msk_evacuations_find(self->evacuations, server->uuid);

        if (evacuation == NULL || evacuation->status > MSK_EVACUATION_ONGOING) {
            bool is_stopped = g_strcmp0(server->task_state, "powering-off") == 0; /* since then */

            evacuation = new_evacuation(self, server->uuid, server->name,
                                        is_stopped ? NULL : find_failed(self, server));
            g_ptr_array_add(self->evacuations, evacuation);
        }
        evacuation->round = self->round; /* also of one that an earlier attempt left pending */
        msk_evacuation_set_migrations(evacuation, host->migrations);
        msk_evacuation_set_server(evacuation, server, host->read_us);
        g_string_append_printf(uuids, "%s%s", i > 0 ? "," : "", server->uuid);
    }
    if (chosen->len == 0) {
        msk_recovery_log(self->recovery, MSK_HOST_TASK_PREPARE, 1.0,
                         "Skipped host '%s' recovery as no instances needs to be evacuated",
                         self->recovery->host->name);
    } else {
        msk_recovery_log(self->recovery, MSK_HOST_TASK_PREPARE, 1.0,
                         "Instances to be evacuated are: '%s'", uuids->str);
    }
    return chosen->len;
}

static bool
is_any_in_error(const GPtrArray *servers)
{
    for (unsigned i = 0; i < servers->len; i++) {
        if (((const MskServer *) g_ptr_array_index(servers, i))->vm_state == MSK_VM_ERROR) {
            return true;
        }
    }
    return false;
}

unsigned
msk_evacuations_plan(MskRecovery *recovery, GPtrArray *evacuations, unsigned round,
                     const MskHostServers *host)
{
    g_autoptr(GPtrArray) unfinished =
        is_any_in_error(host->servers) ? msk_evacuations_load_unfinished(recovery) : NULL;
    const Plan self = {
        .recovery = recovery, .evacuations = evacuations, .unfinished = unfinished, .round = round};

    add_late_evacuations(&self, host->servers);
    go_on_with_others(&self);
    return add_evacuations(&self, host);
}
