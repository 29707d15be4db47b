/* SPDX-License-Identifier: Apache-2.0 */

/* What follows from what the database and Nova say: names that differ, and segments and hosts whose
 * recovery is turned off. */

#include "checks/checks.h"

#include "base/host_name.h"
#include "engine/nova/compute_service.h"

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
    g_auto(MskNames) forced = {0};
    g_auto(MskNames) drained = {0};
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
        } else if (service->forced_down && !host->on_maintenance) {
            msk_names_add_name(&forced, host->name);
        } else if (!service->up && !host->on_maintenance) {
            msk_names_add_name(&down, host->name);
        } else if (msk_nova_is_drained(service) && !host->on_maintenance) {
            msk_names_add_name(&drained, host->name);
        } else {
            n_good++;
        }
    }
    if (drained.n > 0) {
        msk_doctor_add(findings, MSK_FINDING_WARNING, "hosts",
                       "unless the drain is still under way, run: masakari-manage host return HOST",
                       "a drain has disabled nova-compute, so Nova places no instance on %s",
                       msk_names_text(&drained));
    }
    if (down.n > 0) {
        msk_doctor_add(findings, MSK_FINDING_WARNING, "hosts",
                       "see whether the host runs, and start its nova-compute",
                       "nova-compute is down on %s", msk_names_text(&down));
    }
    if (forced.n > 0) {
        msk_doctor_add(findings, MSK_FINDING_WARNING, "hosts",
                       "once the host runs, run: masakari-manage host return HOST",
                       "nova-compute is still forced down, so Nova places no instance on %s",
                       msk_names_text(&forced));
    }
    if (n_good > 0) {
        msk_doctor_add(findings, MSK_FINDING_OK, "names", NULL,
                       "%u of %u hosts are in Nova under the same name",
                       n_good + down.n + forced.n + drained.n, self->facts.hosts->len);
    }
}

/* ---- segments ---------------------------------------------------------------------------- */

/* The engine, too, sets on_maintenance. Returns: (transfer container) the uuids of those hosts. */
static GHashTable *
check_failed_hosts(const GPtrArray *troubled, GPtrArray *findings)
{
    GHashTable *uuids = g_hash_table_new(g_str_hash, g_str_equal);
    g_auto(MskNames) failed = {0};

    for (unsigned i = 0; troubled != NULL && i < troubled->len; i++) {
        const MskHostRecord *record = g_ptr_array_index(troubled, i);

        if (record->host->on_maintenance && !record->wish.maintenance) {
            g_autofree char *name = msk_quoted(record->host->name);

            msk_names_add(&failed, "%s (%s)", name, msk_host_state_name(record->state));
            g_hash_table_add(uuids, record->host->uuid);
        }
    }
    if (failed.n > 0) {
        msk_doctor_add(findings, MSK_FINDING_WARNING, "segments",
                       "'masakari-status hosts' shows what each of them needs",
                       "out of service after a failure: %s", msk_names_text(&failed));
    }
    return uuids;
}

static void
look_at_segments(const MskDoctor *self, GPtrArray *findings)
{
    g_auto(MskNames) disabled = {0};
    g_auto(MskNames) on_maintenance = {0};
    g_autoptr(GHashTable) failed = check_failed_hosts(self->facts.troubled, findings);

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
            msk_names_add_name(&disabled, segment->name);
        }
    }
    for (unsigned i = 0; i < self->facts.hosts->len; i++) {
        const MskHost *host = g_ptr_array_index(self->facts.hosts, i);

        if (host->on_maintenance && !g_hash_table_contains(failed, host->uuid)) {
            msk_names_add_name(&on_maintenance, host->name);
        }
    }
    if (disabled.n > 0) {
        msk_doctor_add(findings, MSK_FINDING_WARNING, "segments", self->site->segment_remedy,
                       "recovery is turned off for %s", msk_names_text(&disabled));
    }
    if (on_maintenance.n > 0) {
        msk_doctor_add(findings, MSK_FINDING_WARNING, "segments",
                       "after a drain or a failure, run: masakari-manage host return HOST; after "
                       "other planned work, run: masakari-manage host maintenance HOST off",
                       "on maintenance, so their failures are not taken: %s",
                       msk_names_text(&on_maintenance));
    }
}

/* See engine/nova/heartbeats.h. */
static void
check_witnesses(const MskDoctor *self, GPtrArray *findings)
{
    g_autoptr(GHashTable) sizes = g_hash_table_new(g_str_hash, g_str_equal);
    g_auto(MskNames) alone = {0};

    for (unsigned i = 0; i < self->facts.hosts->len; i++) {
        char *segment = ((MskHost *) self->facts.hosts->pdata[i])->failover_segment_id;
        unsigned n = GPOINTER_TO_UINT(g_hash_table_lookup(sizes, segment));

        g_hash_table_insert(sizes, segment, GUINT_TO_POINTER(n + 1));
    }
    for (unsigned i = 0; i < self->facts.hosts->len; i++) {
        const MskHost *host = g_ptr_array_index(self->facts.hosts, i);

        if (GPOINTER_TO_UINT(g_hash_table_lookup(sizes, host->failover_segment_id)) == 1) {
            msk_names_add_name(&alone, host->name);
        }
    }
    if (alone.n > 0) {
        msk_doctor_add(findings, MSK_FINDING_WARNING, "cells",
                       "give them a fence device, or add other hosts of their cell to the segment",
                       "Nova may have several cells, so heartbeats cannot show the death of hosts "
                       "that are alone in their segment: %s",
                       msk_names_text(&alone));
    } else {
        msk_doctor_add(findings, MSK_FINDING_NOT_CHECKED, "cells", NULL,
                       "Nova may have several, so heartbeats are compared within each segment; "
                       "that a segment lies within one cell cannot be checked");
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
    if (facts->services != NULL) {
        g_autoptr(GHashTable) services = index_services(facts->services);

        compare_names(self, services, findings);
    }
    if (facts->may_have_cells) {
        check_witnesses(self, findings);
    }
    if (facts->survey != NULL) {
        msk_doctor_compare_forecast(self, findings);
    }
}
