/* SPDX-License-Identifier: Apache-2.0 */

/* Whether the other hosts of a segment have room for the servers of each of its hosts, as Placement
 * counts it when Nova evacuates them: memory, CPUs and local disk, with the allocation ratios. */

#include "status/doctor.h"
#include "engine/host/recovery_method.h"
#include "openstack/nova_link.h"

#include <jansson.h>
#include <string.h>

#define MIB_PER_GIB 1024.0

typedef struct {
    const char *class; /* Placement's name */
    const char *shown;
} Amount;

static const Amount amounts[MSK_N_AMOUNTS] = {
    [MSK_AMOUNT_MEMORY_MIB] = {"MEMORY_MB", "memory"},
    [MSK_AMOUNT_VCPUS] = {"VCPU", "vCPUs"},
    [MSK_AMOUNT_DEDICATED_CPUS] = {"PCPU", "dedicated CPUs"},
    [MSK_AMOUNT_DISK_GIB] = {"DISK_GB", "disk"},
};

MskHypervisor *
msk_hypervisor_new(const char *name)
{
    MskHypervisor *self = g_new0(MskHypervisor, 1);

    self->name = g_strdup(name);
    self->taken = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    return self;
}

void
msk_hypervisor_free(void *data)
{
    MskHypervisor *self = data;

    g_free(self->name);
    g_free(self->id);
    g_hash_table_unref(self->taken);
    g_free(self);
}

/* ---- what Placement says ----------------------------------------------------------------- */

typedef struct {
    MskNovaLink *nova;
    GMutex mutex;
    GError *error; /* the first one */
} Reading;

/* {"hypervisors": [{"id": uuid, "service": {"host": s}}]} */
static GPtrArray *
read_hypervisors(MskNovaLink *nova, GError **error)
{
    const MskNovaRequest request = {
        .what = "list its hypervisors", .method = "GET", .path = "/os-hypervisors/detail"};
    g_autoptr(GPtrArray) found = g_ptr_array_new_with_free_func(msk_hypervisor_free);
    g_auto(MskHttpAnswer) answer = {0};
    MskComputeCall call = {0};

    if (!msk_nova_link_send(nova, &call, &request, &answer, error)) {
        return NULL;
    }
    json_t *root = json_loadb(answer.body, answer.body_length, 0, NULL);
    const json_t *all = json_object_get(root, "hypervisors");

    if (!json_is_array(all)) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE,
                    "the answer is not Nova's: it has no list of hypervisors");
        json_decref(root);
        return NULL;
    }
    for (size_t i = 0; i < json_array_size(all); i++) {
        const json_t *one = json_array_get(all, i);
        const char *id = json_string_value(json_object_get(one, "id"));
        const char *name =
            json_string_value(json_object_get(json_object_get(one, "service"), "host"));

        if (id != NULL && name != NULL) {
            MskHypervisor *hypervisor = msk_hypervisor_new(name);

            hypervisor->id = g_uri_escape_string(id, NULL, FALSE);
            g_ptr_array_add(found, hypervisor);
        }
    }
    json_decref(root);
    return g_steal_pointer(&found);
}

/* Returns: (transfer full) (nullable) what Placement has of a host under @name. */
static json_t *
ask(Reading *reading, const MskHypervisor *host, const char *name)
{
    g_autofree char *path = g_strdup_printf("/resource_providers/%s/%s", host->id, name);
    g_auto(MskHttpAnswer) answer = {0};
    GError *error = NULL;

    if (msk_nova_link_ask_placement(reading->nova, path, &answer, &error)) {
        json_t *root = json_loadb(answer.body, answer.body_length, 0, NULL);
        json_t *found = json_incref(json_object_get(root, name));

        json_decref(root);
        return found;
    }
    g_mutex_lock(&reading->mutex);
    if (reading->error == NULL) {
        reading->error = error;
    } else {
        g_error_free(error);
    }
    g_mutex_unlock(&reading->mutex);
    return NULL;
}

/* {"VCPU": {"total": n, "reserved": n, "allocation_ratio": r}, …} */
static void
add_inventory(MskHypervisor *host, const json_t *inventories)
{
    for (unsigned i = 0; i < MSK_N_AMOUNTS; i++) {
        const json_t *one = json_object_get(inventories, amounts[i].class);
        json_int_t usable = json_integer_value(json_object_get(one, "total")) -
                            json_integer_value(json_object_get(one, "reserved"));

        host->free.of[i] = (int64_t) ((double) usable *
                                      json_number_value(json_object_get(one, "allocation_ratio")));
    }
}

/* {uuid: {"resources": {"VCPU": n, …}}, …} */
static void
add_allocations(MskHypervisor *host, json_t *allocations)
{
    const char *uuid = NULL;
    json_t *one = NULL;

    json_object_foreach(allocations, uuid, one)
    {
        MskAmounts *taken = g_new0(MskAmounts, 1);

        for (unsigned i = 0; i < MSK_N_AMOUNTS; i++) {
            taken->of[i] = json_integer_value(
                json_object_get(json_object_get(one, "resources"), amounts[i].class));
            host->free.of[i] -= taken->of[i];
        }
        g_hash_table_insert(host->taken, g_strdup(uuid), taken);
    }
}

static void
read_host(void *data, void *reading)
{
    MskHypervisor *host = data;
    json_t *inventories = ask(reading, host, "inventories");
    json_t *allocations = inventories != NULL ? ask(reading, host, "allocations") : NULL;

    if (allocations != NULL) {
        add_inventory(host, inventories);
        add_allocations(host, allocations);
    }
    json_decref(inventories);
    json_decref(allocations);
}

void
msk_doctor_placement(MskDoctorCheck *self)
{
    g_autoptr(GError) error = NULL;
    g_autoptr(MskNovaLink) nova = msk_nova_link_new(self->doctor->config, &error);
    g_autoptr(GPtrArray) hosts = nova != NULL ? read_hypervisors(nova, &error) : NULL;
    Reading reading = {.nova = nova};

    if (hosts == NULL) {
        msk_doctor_add(self->findings, MSK_FINDING_WARNING, "room",
                       "see that Nova lists its hypervisors for [DEFAULT] os_privileged_user_*, as "
                       "it does for the role admin",
                       "not known: %s", error->message);
        return;
    }
    g_mutex_init(&reading.mutex);
    msk_doctor_ask_each(hosts, read_host, &reading);
    g_mutex_clear(&reading.mutex);
    if (reading.error == NULL) {
        self->facts.hypervisors = g_steal_pointer(&hosts);
        return;
    }
    msk_doctor_add(self->findings, MSK_FINDING_WARNING, "room",
                   "see that Placement runs, and that [DEFAULT] os_privileged_user_* has the role "
                   "admin",
                   "not known: %s", reading.error->message);
    g_error_free(reading.error);
}

/* ---- what follows ------------------------------------------------------------------------ */

/* The facts by name. Every host is tried, so nothing may be searched for each of them. */
typedef struct {
    GHashTable *services;    /* {host name: MskComputeService}, borrowed */
    GHashTable *hypervisors; /* {host name: MskHypervisor} */
    GHashTable *servers;     /* {host name: GPtrArray of the MskServer that would be evacuated} */
    GHashTable *hosts;       /* {segment uuid: GPtrArray of the MskHost not on maintenance} */
} Index;

static void
clear_index(Index *self)
{
    g_hash_table_unref(self->hypervisors);
    g_hash_table_unref(self->servers);
    g_hash_table_unref(self->hosts);
}
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(Index, clear_index)

static GHashTable *
new_groups(void)
{
    return g_hash_table_new_full(g_str_hash, g_str_equal, NULL, (GDestroyNotify) g_ptr_array_unref);
}

static void
add_to_group(GHashTable *groups, char *key, void *item)
{
    GPtrArray *group = g_hash_table_lookup(groups, key);

    if (group == NULL) {
        group = g_ptr_array_new();
        g_hash_table_insert(groups, key, group);
    }
    g_ptr_array_add(group, item);
}

static Index
make_index(const MskDoctor *self, GHashTable *services)
{
    const MskDoctorFacts *facts = &self->facts;
    Index index = {services, g_hash_table_new(g_str_hash, g_str_equal), new_groups(), new_groups()};

    for (unsigned i = 0; i < facts->hypervisors->len; i++) {
        MskHypervisor *hypervisor = g_ptr_array_index(facts->hypervisors, i);

        if (!g_hash_table_contains(index.hypervisors, hypervisor->name)) {
            g_hash_table_insert(index.hypervisors, hypervisor->name, hypervisor);
        }
    }
    for (unsigned i = 0; i < facts->servers->len; i++) {
        MskServer *server = g_ptr_array_index(facts->servers, i);

        if (msk_doctor_is_on_host(server) && msk_doctor_is_wanted(self, server)) {
            add_to_group(index.servers, server->host, server);
        }
    }
    for (unsigned i = 0; i < facts->hosts->len; i++) {
        MskHost *host = g_ptr_array_index(facts->hosts, i);

        if (!host->on_maintenance) {
            add_to_group(index.hosts, host->failover_segment_id, host);
        }
    }
    return index;
}

typedef struct {
    const MskHost *host;
    MskAmounts free;
    bool is_up;
    bool is_second;    /* it gets only what the first way of the recovery method has left */
    unsigned taken_by; /* the number of the last trial that has made its own copy of it */
} Target;

/* The hosts of a segment that its recovery method uses. Built once, for the trials of all hosts. */
typedef struct {
    GArray *ordinary; /* Target: those that are up, with most free memory first */
    GArray *reserved; /* Target: the newest first, as the database lists them */
    MskAmounts most;  /* that any ordinary one has free, of each amount */
    unsigned n_trials;
} Pool;

static void
clear_pool(Pool *self)
{
    g_array_unref(self->ordinary);
    g_array_unref(self->reserved);
}
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(Pool, clear_pool)

static int
compare_memory(const void *a, const void *b)
{
    int64_t left = ((const MskAmounts *) a)->of[MSK_AMOUNT_MEMORY_MIB];
    int64_t right = ((const MskAmounts *) b)->of[MSK_AMOUNT_MEMORY_MIB];

    return left > right ? -1 : left < right ? 1 : 0;
}

static int
compare_targets(const void *a, const void *b)
{
    return compare_memory(&((const Target *) a)->free, &((const Target *) b)->free);
}

static void
raise_to(MskAmounts *most, const MskAmounts *other)
{
    for (unsigned i = 0; i < MSK_N_AMOUNTS; i++) {
        most->of[i] = MAX(most->of[i], other->of[i]);
    }
}

static Pool
make_pool(const Index *index, const GPtrArray *hosts)
{
    Pool pool = {.ordinary = g_array_new(FALSE, FALSE, sizeof(Target)),
                 .reserved = g_array_new(FALSE, FALSE, sizeof(Target))};

    for (unsigned i = 0; i < hosts->len; i++) {
        const MskHost *host = g_ptr_array_index(hosts, i);
        const MskComputeService *service = g_hash_table_lookup(index->services, host->name);
        const MskHypervisor *hypervisor = g_hash_table_lookup(index->hypervisors, host->name);
        const MskRecoveryMethod *method = msk_recovery_method(host);
        const Target target = {
            .host = host,
            .free = hypervisor != NULL ? hypervisor->free : (MskAmounts){{0}},
            .is_up = service != NULL && service->up && hypervisor != NULL,
            .is_second = host->reserved != (method->first == MSK_WAY_RESERVED),
        };

        if (service == NULL || (target.is_second && method->second == MSK_WAY_NONE)) {
            continue;
        }
        if (host->reserved) {
            g_array_append_val(pool.reserved, target);
        } else if (service->enabled && target.is_up) {
            g_array_append_val(pool.ordinary, target);
            raise_to(&pool.most, &target.free);
        }
    }
    g_array_sort(pool.ordinary, compare_targets);
    return pool;
}

/* The failure of one host. */
typedef struct {
    const MskHost *host;
    GArray *servers; /* MskAmounts: what each needs, most memory first */
    int64_t memory_mib;
    GArray *used;     /* Target: its own copies of those that it changes */
    unsigned n_left;  /* servers that found no room */
    bool finds_lacks; /* what follows is wanted; that reads all targets */
    unsigned n_targets;
    bool lacks[MSK_N_AMOUNTS]; /* no target had enough for one of the servers */
} Trial;

static void
clear_trial(Trial *self)
{
    g_clear_pointer(&self->servers, g_array_unref);
    g_clear_pointer(&self->used, g_array_unref);
}
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(Trial, clear_trial)

static void
collect_servers(const Index *index, Trial *trial)
{
    const MskHypervisor *hypervisor = g_hash_table_lookup(index->hypervisors, trial->host->name);
    const GPtrArray *servers = g_hash_table_lookup(index->servers, trial->host->name);

    trial->servers = g_array_new(FALSE, FALSE, sizeof(MskAmounts));
    for (unsigned i = 0; servers != NULL && i < servers->len; i++) {
        const MskServer *server = g_ptr_array_index(servers, i);
        const MskAmounts *taken =
            hypervisor != NULL ? g_hash_table_lookup(hypervisor->taken, server->uuid) : NULL;
        const MskAmounts asked = {.of = {[MSK_AMOUNT_MEMORY_MIB] = (int64_t) server->memory_mib,
                                         [MSK_AMOUNT_VCPUS] = (int64_t) server->vcpus}};
        const MskAmounts *needed = taken != NULL ? taken : &asked;

        g_array_append_vals(trial->servers, needed, 1);
        trial->memory_mib += needed->of[MSK_AMOUNT_MEMORY_MIB];
    }
    g_array_sort(trial->servers, compare_memory);
}

/* Of the reserved hosts the engine takes the newest, and sends servers there even if it is down. */
static void
take_reserved(const Pool *pool, Trial *trial)
{
    for (unsigned i = 0; i < pool->reserved->len; i++) {
        const Target *target = &g_array_index(pool->reserved, Target, i);

        if (target->host != trial->host) {
            g_array_append_vals(trial->used, target, target->is_up ? 1 : 0);
            return;
        }
    }
}

static bool
fits(const MskAmounts *needed, const MskAmounts *target)
{
    for (unsigned i = 0; i < MSK_N_AMOUNTS; i++) {
        if (needed->of[i] > 0 && needed->of[i] > target->of[i]) {
            return false;
        }
    }
    return true;
}

static bool
is_unused(const Pool *pool, const Trial *trial, const Target *target)
{
    return target->taken_by != pool->n_trials && target->host != trial->host;
}

/* Returns: the index of the unused ordinary target with most memory that has room, or -1. */
static int
find_unused(const Pool *pool, const Trial *trial, const MskAmounts *needed)
{
    for (unsigned i = 0; fits(needed, &pool->most) && i < pool->ordinary->len; i++) {
        const Target *target = &g_array_index(pool->ordinary, Target, i);

        if (is_unused(pool, trial, target) && fits(needed, &target->free)) {
            return (int) i;
        }
    }
    return -1;
}

static bool
is_better(const Target *one, const Target *other)
{
    return one->is_second != other->is_second ? other->is_second : compare_targets(one, other) < 0;
}

/* Returns: the index of the best used target that has room, or -1. */
static int
find_used(const Trial *trial, const MskAmounts *needed)
{
    int best = -1;

    for (unsigned i = 0; i < trial->used->len; i++) {
        const Target *one = &g_array_index(trial->used, Target, i);

        if (fits(needed, &one->free) &&
            (best < 0 || is_better(one, &g_array_index(trial->used, Target, best)))) {
            best = (int) i;
        }
    }
    return best;
}

/* Gives a server to the host with most memory that it fits on, of the first way if there is one.
 * Returns: whether it fits anywhere. */
static bool
place(const Pool *pool, Trial *trial, const MskAmounts *needed)
{
    int unused = find_unused(pool, trial, needed);
    int chosen = find_used(trial, needed);

    if (unused >= 0) {
        Target *fresh = &g_array_index(pool->ordinary, Target, unused);

        if (chosen < 0 || !is_better(&g_array_index(trial->used, Target, chosen), fresh)) {
            fresh->taken_by = pool->n_trials;
            chosen = (int) trial->used->len;
            g_array_append_vals(trial->used, fresh, 1);
        }
    }
    for (unsigned i = 0; chosen >= 0 && i < MSK_N_AMOUNTS; i++) {
        g_array_index(trial->used, Target, chosen).free.of[i] -= needed->of[i];
    }
    return chosen >= 0;
}

static void
note_lack(const Pool *pool, Trial *trial, const MskAmounts *needed)
{
    MskAmounts most = {0};

    trial->n_targets = trial->used->len;
    for (unsigned i = 0; i < trial->used->len; i++) {
        raise_to(&most, &g_array_index(trial->used, Target, i).free);
    }
    for (unsigned i = 0; i < pool->ordinary->len; i++) {
        const Target *target = &g_array_index(pool->ordinary, Target, i);

        if (is_unused(pool, trial, target)) {
            raise_to(&most, &target->free);
            trial->n_targets++;
        }
    }
    for (unsigned i = 0; i < MSK_N_AMOUNTS; i++) {
        trial->lacks[i] = trial->lacks[i] || needed->of[i] > most.of[i];
    }
}

static void
run_trial(const Index *index, Pool *pool, Trial *trial)
{
    pool->n_trials++;
    trial->used = g_array_new(FALSE, FALSE, sizeof(Target));
    collect_servers(index, trial);
    take_reserved(pool, trial);
    for (unsigned i = 0; i < trial->servers->len; i++) {
        const MskAmounts *needed = &g_array_index(trial->servers, MskAmounts, i);

        if (place(pool, trial, needed)) {
            continue;
        }
        trial->n_left++;
        if (trial->finds_lacks) {
            note_lack(pool, trial, needed);
        }
    }
}

static void
tell(const MskSegment *segment, const Trial *trial, GPtrArray *findings)
{
    g_auto(MskNames) lacks = {0};
    double memory_gib = (double) trial->memory_mib / MIB_PER_GIB;
    const MskRecoveryMethod *method = msk_recovery_method(trial->host);
    bool only_reserved = method->first == MSK_WAY_RESERVED && method->second == MSK_WAY_NONE;
    const char *reserve = "the newest reserved host alone takes them: add one that runs and has "
                          "room for all, or choose the method rh_priority";

    for (unsigned i = 0; i < MSK_N_AMOUNTS; i++) {
        if (trial->lacks[i]) {
            msk_names_add(&lacks, "%s", amounts[i].shown);
        }
    }
    if (trial->n_left == 0) {
        msk_doctor_add(findings, MSK_FINDING_OK, "room", NULL,
                       "segment %s has room for the servers of its largest host %s, %.1f GiB",
                       segment->name, trial->host->name, memory_gib);
    } else if (trial->n_targets == 0) {
        msk_doctor_add(findings, MSK_FINDING_WARNING, "room",
                       only_reserved ? reserve : "add a host to the segment",
                       "segment %s has no other host in service that could take the %u servers of "
                       "its host %s",
                       segment->name, trial->servers->len, trial->host->name);
    } else {
        g_autofree char *where =
            only_reserved ? g_strdup_printf("reserved host %s",
                                            g_array_index(trial->used, Target, 0).host->name)
                          : g_strdup_printf("%u others that could take them", trial->n_targets);

        msk_doctor_add(
            findings, MSK_FINDING_WARNING, "room",
            only_reserved ? reserve : "add a host to the segment, or move servers elsewhere",
            "segment %s has no room for %u of %u servers of its host %s (%.1f GiB in "
            "all) on the %s; too little is free: %s",
            segment->name, trial->n_left, trial->servers->len, trial->host->name, memory_gib, where,
            lacks.n > 0 ? msk_names_text(&lacks) : "no host has enough of everything");
    }
}

/* Reports the host that leaves most servers without a place, or else the largest. */
static void
try_segment(const Index *index, const MskSegment *segment, const GPtrArray *hosts,
            GPtrArray *findings)
{
    g_auto(Pool) pool = make_pool(index, hosts);
    g_auto(Trial) worst = {.finds_lacks = true};
    unsigned most_left = 0;
    int64_t its_memory_mib = 0;

    for (unsigned i = 0; i < hosts->len; i++) {
        g_auto(Trial) trial = {.host = g_ptr_array_index(hosts, i)};

        run_trial(index, &pool, &trial);
        if (trial.servers->len > 0 &&
            (worst.host == NULL || trial.n_left > most_left ||
             (trial.n_left == most_left && trial.memory_mib > its_memory_mib))) {
            worst.host = trial.host;
            most_left = trial.n_left;
            its_memory_mib = trial.memory_mib;
        }
    }
    if (worst.host != NULL) {
        run_trial(index, &pool, &worst);
        tell(segment, &worst, findings);
    }
}

void
msk_doctor_compare_room(const MskDoctor *self, GHashTable *services, GPtrArray *findings)
{
    if (self->facts.hypervisors == NULL) {
        return;
    }
    g_auto(Index) index = make_index(self, services);

    for (unsigned i = 0; i < self->facts.segments->len; i++) {
        const MskSegment *segment = g_ptr_array_index(self->facts.segments, i);
        const GPtrArray *hosts = g_hash_table_lookup(index.hosts, segment->uuid);

        if (segment->enabled && hosts != NULL) {
            try_segment(&index, segment, hosts, findings);
        }
    }
}
