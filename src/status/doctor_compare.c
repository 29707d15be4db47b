/* SPDX-License-Identifier: Apache-2.0 */

/* What follows from what the database and Nova say: names that differ, and servers that nobody
 * protects or that lose their data. */

#include "status/doctor.h"

#include "base/host_name.h"
#include "base/number.h"

#include <string.h>

/* Returns: (transfer container) {host name: MskComputeService} */
static GHashTable *
index_services(const GPtrArray *services)
{
    GHashTable *by_host = g_hash_table_new(g_str_hash, g_str_equal);

    for (unsigned i = 0; i < services->len; i++) {
        MskComputeService *service = g_ptr_array_index(services, i);

        if (!g_hash_table_contains(by_host, service->host)) {
            g_hash_table_insert(by_host, service->host, service);
        }
    }
    return by_host;
}

/* Returns: (transfer full) @word for a command that the operator pastes into a shell. */
static char *
shell_word(const char *word)
{
    const char *plain = G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS "_.-:";

    return word[strspn(word, plain)] == '\0' ? g_strdup(word) : g_shell_quote(word);
}

/* ---- names ------------------------------------------------------------------------------- */

/* Returns: (transfer container) Nova's names of its compute hosts. */
static GPtrArray *
list_service_hosts(const MskDoctor *self)
{
    GPtrArray *names = g_ptr_array_new();

    for (unsigned i = 0; i < self->facts.services->len; i++) {
        g_ptr_array_add(names, ((MskComputeService *) self->facts.services->pdata[i])->host);
    }
    return names;
}

/* Nova knows a host only by its exact spelling, so the segment has to use that. */
static void
compare_names(const MskDoctor *self, GHashTable *services, GPtrArray *findings)
{
    g_autoptr(GPtrArray) in_segments = msk_host_list_names(self->facts.hosts);
    g_autoptr(GPtrArray) in_nova = list_service_hosts(self);
    g_auto(MskNames) down = {0};
    unsigned n_good = 0;

    for (unsigned i = 0; i < self->facts.hosts->len; i++) {
        const MskHost *host = g_ptr_array_index(self->facts.hosts, i);
        const MskComputeService *service = g_hash_table_lookup(services, host->name);
        const char *alike =
            service == NULL ? msk_host_name_translate(host->name, in_segments, in_nova) : NULL;

        if (alike != NULL) {
            g_autofree char *name = shell_word(alike);
            g_autofree char *remedy =
                g_strdup_printf("openstack segment host update --name %s %s %s", name,
                                host->failover_segment_id, host->uuid);

            msk_doctor_add(findings, MSK_FINDING_PROBLEM, "names", remedy,
                           "host %s is called %s by Nova, so it cannot be recovered", host->name,
                           alike);
        } else if (service == NULL) {
            msk_doctor_add(findings, MSK_FINDING_PROBLEM, "names",
                           "correct its name, or delete it from its segment",
                           "Nova has no nova-compute on a host %s", host->name);
        } else if (!service->up && !host->on_maintenance) {
            msk_names_add(&down, "%s", host->name);
        } else {
            n_good++;
        }
    }
    if (down.n > 0) {
        msk_doctor_add(findings, MSK_FINDING_WARNING, "hosts",
                       "see whether the host runs, and start its nova-compute",
                       "nova-compute is down on %s", msk_names_text(&down));
    }
    if (n_good > 0) {
        msk_doctor_add(findings, MSK_FINDING_OK, "names", NULL,
                       "%u of %u hosts are in Nova under the same name", n_good + down.n,
                       self->facts.hosts->len);
    }
}

/* ---- segments ---------------------------------------------------------------------------- */

static void
look_at_segments(const MskDoctor *self, GPtrArray *findings)
{
    g_auto(MskNames) disabled = {0};
    g_auto(MskNames) on_maintenance = {0};

    if (self->facts.hosts->len == 0) {
        msk_doctor_add(
            findings, MSK_FINDING_PROBLEM, "segments",
            "add the compute hosts: masakari-manage segment add, then masakari-manage host add",
            "no host is in any segment, so no failure is taken");
        return;
    }
    for (unsigned i = 0; i < self->facts.segments->len; i++) {
        const MskSegment *segment = g_ptr_array_index(self->facts.segments, i);

        if (!segment->enabled) {
            msk_names_add(&disabled, "%s", segment->name);
        }
    }
    for (unsigned i = 0; i < self->facts.hosts->len; i++) {
        const MskHost *host = g_ptr_array_index(self->facts.hosts, i);

        if (host->on_maintenance) {
            msk_names_add(&on_maintenance, "%s", host->name);
        }
    }
    if (disabled.n > 0) {
        msk_doctor_add(
            findings, MSK_FINDING_WARNING, "segments",
            self->is_cloud
                ? "openstack segment update --is_enabled True SEGMENT"
                : "curl -X PUT -H 'Content-Type: application/json' -H 'OpenStack-API-Version: "
                  "instance-ha 1.2' "
                  "-d '{\"segment\": {\"enabled\": true}}' http://API:15868/v1/segments/UUID",
            "recovery is turned off for %s", msk_names_text(&disabled));
    }
    if (on_maintenance.n > 0) {
        msk_doctor_add(findings, MSK_FINDING_WARNING, "segments",
                       "after planned work, run: masakari-manage host maintenance HOST off; after "
                       "a failure, run: masakari-manage host return HOST",
                       "on maintenance, so their failures are not taken: %s",
                       msk_names_text(&on_maintenance));
    }
}

/* ---- servers ----------------------------------------------------------------------------- */

bool
msk_doctor_is_on_host(const MskServer *server)
{
    return server->host != NULL && server->vm_state != MSK_VM_DELETED;
}

bool
msk_doctor_is_wanted(const MskDoctor *self, const MskServer *server)
{
    const MskEngineSettings *engine = self->engine;

    return engine == NULL || engine->host.evacuate_all_instances ||
           (engine->host.ha_key != NULL &&
            msk_is_true(g_hash_table_lookup(server->metadata, engine->host.ha_key)));
}

static void
add_server(MskNames *names, const MskServer *server)
{
    msk_names_add(names, "%s", server->name != NULL ? server->name : server->uuid);
}

static void
look_for_unprotected(const MskDoctor *self, GPtrArray *findings)
{
    g_auto(MskNames) without_segment = {0};
    g_auto(MskNames) unwanted = {0};
    g_autoptr(GHashTable) in_segments = g_hash_table_new(g_str_hash, g_str_equal);
    unsigned n = 0;

    for (unsigned i = 0; i < self->facts.hosts->len; i++) {
        g_hash_table_add(in_segments, ((MskHost *) self->facts.hosts->pdata[i])->name);
    }
    for (unsigned i = 0; i < self->facts.servers->len; i++) {
        const MskServer *server = g_ptr_array_index(self->facts.servers, i);

        if (!msk_doctor_is_on_host(server)) {
            continue;
        }
        n++;
        if (!g_hash_table_contains(in_segments, server->host)) {
            msk_names_add(&without_segment, "%s on %s",
                          server->name != NULL ? server->name : server->uuid, server->host);
        } else if (!msk_doctor_is_wanted(self, server)) {
            add_server(&unwanted, server);
        }
    }
    if (without_segment.n > 0) {
        msk_doctor_add(findings, MSK_FINDING_WARNING, "protection",
                       "add the host: masakari-manage host add HOST --segment SEGMENT",
                       "%u of %u servers are on a host in no segment: %s", without_segment.n, n,
                       msk_names_text(&without_segment));
    }
    if (unwanted.n > 0) {
        g_autofree char *key = shell_word(
            self->engine->host.ha_key != NULL ? self->engine->host.ha_key : "HA_Enabled");
        g_autofree char *remedy =
            g_strdup_printf("openstack server set --property %s=True SERVER, or set [host_failure] "
                            "evacuate_all_instances = true",
                            key);

        msk_doctor_add(findings, MSK_FINDING_WARNING, "protection", remedy,
                       "%u of %u servers stay on a host that dies, as they are not marked: %s",
                       unwanted.n, n, msk_names_text(&unwanted));
    }
    if (n > 0 && without_segment.n + unwanted.n == 0) {
        msk_doctor_add(findings, MSK_FINDING_OK, "protection", NULL,
                       "all %u servers are evacuated when their host dies", n);
    }
}

static void
look_for_local_disks(const MskDoctor *self, GPtrArray *findings)
{
    g_auto(MskNames) local = {0};
    g_auto(MskNames) ephemeral = {0};

    for (unsigned i = 0; i < self->facts.servers->len; i++) {
        const MskServer *server = g_ptr_array_index(self->facts.servers, i);

        if (msk_doctor_is_on_host(server) && server->has_image_disk) {
            add_server(&local, server);
        } else if (msk_doctor_is_on_host(server) && server->has_ephemeral_disk) {
            add_server(&ephemeral, server);
        }
    }
    if (local.n + ephemeral.n == 0 || self->shared_storage) {
        msk_doctor_add(findings, MSK_FINDING_OK, "disks", NULL,
                       local.n + ephemeral.n == 0
                           ? "every server has its disk on a volume"
                           : "all hosts share the servers' disks, as you say");
        return;
    }
    if (local.n > 0) {
        msk_doctor_add(
            findings, MSK_FINDING_WARNING, "disks",
            "create such servers with a volume as their disk, or keep Nova's disks on storage "
            "that all hosts share (Ceph, NFS), and say so here with --shared-storage",
            "%u servers have a local disk: an evacuation builds them anew from their image, "
            "and THEIR DATA IS LOST: %s",
            local.n, msk_names_text(&local));
    }
    if (ephemeral.n > 0) {
        msk_doctor_add(
            findings, MSK_FINDING_WARNING, "disks",
            "keep what matters on volumes, or keep Nova's disks on storage that all hosts share "
            "(Ceph, NFS), and say so here with --shared-storage",
            "%u servers boot from a volume, but their flavor has an ephemeral disk: an evacuation "
            "gives them an empty one, and ITS DATA IS LOST: %s",
            ephemeral.n, msk_names_text(&ephemeral));
    }
}

void
msk_doctor_compare(const MskDoctor *self, GPtrArray *findings)
{
    const MskDoctorFacts *facts = &self->facts;

    if (facts->hosts == NULL) {
        return; /* the database was told of */
    }
    look_at_segments(self, findings);
    if (facts->services == NULL) {
        return;
    }
    g_autoptr(GHashTable) services = index_services(facts->services);

    if (self->is_cloud) {
        compare_names(self, services, findings);
    }
    if (facts->servers == NULL) {
        return;
    }
    if (self->is_cloud) {
        look_for_local_disks(self, findings);
    }
    look_for_unprotected(self, findings);
    msk_doctor_compare_room(self, services, findings);
}
