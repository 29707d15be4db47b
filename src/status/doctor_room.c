/* SPDX-License-Identifier: Apache-2.0 */

/* Whether the other hosts of a segment have room for the servers of each of its hosts, as Placement
 * counts it when Nova evacuates them: memory, CPUs and local disk, with the allocation ratios. */

#include "status/doctor.h"
#include "engine/host/host_recovery.h"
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

static const MskHypervisor *
find_hypervisor(const MskDoctor *self, const char *host)
{
    for (unsigned i = 0; i < self->facts.hypervisors->len; i++) {
        const MskHypervisor *one = g_ptr_array_index(self->facts.hypervisors, i);

        if (strcmp(one->name, host) == 0) {
            return one;
        }
    }
    return NULL;
}

typedef struct {
    const char *name;
    MskAmounts free;
    bool is_second; /* it gets only what the first way of the recovery method has left */
} Target;

/* The other hosts of the segment that its recovery method uses. Of the reserved ones the engine
 * takes the newest, which the database lists first, and sends servers there even if it is down. */
static GArray *
targets_of(const MskDoctor *self, const MskHost *failed)
{
    GArray *targets = g_array_new(FALSE, FALSE, sizeof(Target));
    MskRecoveryMethod method = msk_recovery_method(failed);
    bool has_reserved = false;

    for (unsigned i = 0; i < self->facts.hosts->len; i++) {
        const MskHost *host = g_ptr_array_index(self->facts.hosts, i);
        const MskComputeService *service = msk_doctor_find_service(self, host->name);
        const MskHypervisor *hypervisor = find_hypervisor(self, host->name);
        bool is_second = host->reserved != msk_method_takes_reserved(method, false);

        if (strcmp(host->uuid, failed->uuid) == 0 || host->on_maintenance || service == NULL ||
            strcmp(host->failover_segment_id, failed->failover_segment_id) != 0 ||
            (is_second && !msk_method_has_second_way(method)) ||
            (host->reserved ? has_reserved : !service->enabled)) {
            continue;
        }
        has_reserved = has_reserved || host->reserved;
        if (service->up && hypervisor != NULL) {
            const Target target = {host->name, hypervisor->free, is_second};

            g_array_append_val(targets, target);
        }
    }
    return targets;
}

typedef struct {
    const MskHost *host;
    GArray *servers; /* MskAmounts: what each needs, most memory first */
    int64_t memory_mib;
    GArray *targets;           /* Target */
    unsigned n_left;           /* servers that found no room */
    bool lacks[MSK_N_AMOUNTS]; /* no target had enough for one of them */
} Trial;

static void
clear_trial(Trial *self)
{
    g_clear_pointer(&self->servers, g_array_unref);
    g_clear_pointer(&self->targets, g_array_unref);
}
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(Trial, clear_trial)

static int
compare_memory(const void *a, const void *b)
{
    int64_t left = ((const MskAmounts *) a)->of[MSK_AMOUNT_MEMORY_MIB];
    int64_t right = ((const MskAmounts *) b)->of[MSK_AMOUNT_MEMORY_MIB];

    return left > right ? -1 : left < right ? 1 : 0;
}

static void
collect_servers(const MskDoctor *self, Trial *trial)
{
    const MskHypervisor *hypervisor = find_hypervisor(self, trial->host->name);

    trial->servers = g_array_new(FALSE, FALSE, sizeof(MskAmounts));
    for (unsigned i = 0; i < self->facts.servers->len; i++) {
        const MskServer *server = g_ptr_array_index(self->facts.servers, i);

        if (!msk_doctor_is_on_host(server) || strcmp(server->host, trial->host->name) != 0 ||
            !msk_doctor_is_wanted(self, server)) {
            continue;
        }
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

static void
note_lack(Trial *trial, const MskAmounts *needed, const GArray *targets)
{
    bool enough[MSK_N_AMOUNTS] = {false};

    trial->n_left++;
    for (unsigned j = 0; j < targets->len; j++) {
        const MskAmounts *target = &g_array_index(targets, Target, j).free;

        for (unsigned i = 0; i < MSK_N_AMOUNTS; i++) {
            enough[i] = enough[i] || needed->of[i] <= target->of[i];
        }
    }
    for (unsigned i = 0; i < MSK_N_AMOUNTS; i++) {
        trial->lacks[i] = trial->lacks[i] || (needed->of[i] > 0 && !enough[i]);
    }
}

static bool
is_better(const Target *one, const Target *other)
{
    return one->is_second != other->is_second ? other->is_second
                                              : compare_memory(&one->free, &other->free) < 0;
}

/* Gives each server to the host with most memory that it fits on, of the first way if it can. */
static void
place(const MskDoctor *self, Trial *trial)
{
    GArray *targets = targets_of(self, trial->host);

    trial->targets = targets;
    for (unsigned i = 0; i < trial->servers->len; i++) {
        const MskAmounts *needed = &g_array_index(trial->servers, MskAmounts, i);
        Target *best = NULL;

        for (unsigned j = 0; j < targets->len; j++) {
            Target *one = &g_array_index(targets, Target, j);

            if (fits(needed, &one->free) && (best == NULL || is_better(one, best))) {
                best = one;
            }
        }
        for (unsigned k = 0; best != NULL && k < MSK_N_AMOUNTS; k++) {
            best->free.of[k] -= needed->of[k];
        }
        if (best == NULL) {
            note_lack(trial, needed, targets);
        }
    }
}

static void
tell(const MskSegment *segment, const Trial *trial, GPtrArray *findings)
{
    g_auto(MskNames) lacks = {0};
    double memory_gib = (double) trial->memory_mib / MIB_PER_GIB;
    bool only_reserved = msk_recovery_method(trial->host) == MSK_METHOD_RESERVED;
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
    } else if (trial->targets->len == 0) {
        msk_doctor_add(findings, MSK_FINDING_WARNING, "room",
                       only_reserved ? reserve : "add a host to the segment",
                       "segment %s has no other host in service that could take the %u servers of "
                       "its host %s",
                       segment->name, trial->servers->len, trial->host->name);
    } else {
        g_autofree char *where =
            only_reserved
                ? g_strdup_printf("reserved host %s", g_array_index(trial->targets, Target, 0).name)
                : g_strdup_printf("%u others that could take them", trial->targets->len);

        msk_doctor_add(
            findings, MSK_FINDING_WARNING, "room",
            only_reserved ? reserve : "add a host to the segment, or move servers elsewhere",
            "segment %s has no room for %u of %u servers of its host %s (%.1f GiB in "
            "all) on the %s; too little is free: %s",
            segment->name, trial->n_left, trial->servers->len, trial->host->name, memory_gib, where,
            lacks.n > 0 ? msk_names_text(&lacks) : "no host has enough of everything");
    }
}

/* The host that leaves most servers without a place is told of; else the largest. */
static void
try_segment(const MskDoctor *self, const MskSegment *segment, GPtrArray *findings)
{
    g_auto(Trial) worst = {0};

    for (unsigned i = 0; i < self->facts.hosts->len; i++) {
        g_auto(Trial) trial = {.host = g_ptr_array_index(self->facts.hosts, i)};

        if (strcmp(trial.host->failover_segment_id, segment->uuid) != 0 ||
            trial.host->on_maintenance) {
            continue;
        }
        collect_servers(self, &trial);
        place(self, &trial);
        if (trial.servers->len > 0 &&
            (worst.host == NULL || trial.n_left > worst.n_left ||
             (trial.n_left == worst.n_left && trial.memory_mib > worst.memory_mib))) {
            Trial better = trial;

            trial = worst;
            worst = better;
        }
    }
    if (worst.host != NULL && segment->enabled) {
        tell(segment, &worst, findings);
    }
}

void
msk_doctor_compare_room(const MskDoctor *self, GPtrArray *findings)
{
    for (unsigned i = 0; self->facts.hypervisors != NULL && i < self->facts.segments->len; i++) {
        try_segment(self, g_ptr_array_index(self->facts.segments, i), findings);
    }
}
