/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/libvirt/guest_search.h"

#include "base/error.h"

#define MAX_THREADS 16u

typedef struct {
    MskCompute *compute;
    const char *request_id;
    const char *uuid;
    GArray *sightings;
} Queries;

static bool
was_read_during_outage_of(const MskKvmHost *host, const MskKvmHost *unreachable)
{
    return unreachable->last.outage != 0 && host->last.read_after >= unreachable->last.outage;
}

/* A migration needs the libvirt daemons of both hosts. */
bool
msk_host_may_have_received(const MskKvmHost *other, const MskKvmHost *source)
{
    return !was_read_during_outage_of(source, other) && !was_read_during_outage_of(other, source);
}

MskKvmHost
msk_host_as_source(const MskKvmHost *host, const MskPlacement *placement)
{
    MskKvmHost source = *host;

    if (placement != NULL && placement->is_presumed &&
        g_str_equal(placement->host_uuid, host->uuid)) {
        source.last.read_after = MIN(source.last.read_after, placement->source_read_after);
        source.last.outage = 0;
    }
    return source;
}

static bool
is_worth_asking(const MskKvmHost *other, const MskKvmHost *own, MskSearchDepth depth)
{
    if (g_str_equal(other->uuid, own->uuid)) {
        return false;
    }
    /* An instance may have been started on a host just before that was removed. */
    if (other->segment_uuid == NULL) {
        return other->last.outage == 0 && !g_str_equal(other->name, own->name);
    }
    return depth == MSK_SEARCH_QUICK ? !was_read_during_outage_of(own, other)
                                     : other->last.outage == 0 || !other->is_off;
}

static void
ask(void *data, unsigned i)
{
    const Queries *self = data;
    MskSighting *sighting = &g_array_index(self->sightings, MskSighting, i);
    MskServerRef ref = {.uuid = self->uuid, .host = sighting->host->name};
    MskComputeCall call = {.request_id = self->request_id};

    sighting->server = msk_compute_get_server(self->compute, &call, &ref, &sighting->error);
    if (g_error_matches(sighting->error, MSK_ERROR, MSK_ERROR_NOT_FOUND)) {
        g_clear_error(&sighting->error);
    }
}

static void
clear_sighting(void *data)
{
    MskSighting *self = data;

    g_clear_pointer(&self->server, msk_server_free);
    g_clear_error(&self->error);
}

MskGuestSearch
msk_guest_search(MskCompute *compute, const char *request_id, const MskKvmHosts *hosts,
                 const MskKvmHost *own, const char *uuid, MskSearchDepth depth)
{
    MskGuestSearch self = {.sightings = g_array_new(FALSE, FALSE, sizeof(MskSighting))};
    Queries queries = {compute, request_id, uuid, self.sightings};

    g_array_set_clear_func(self.sightings, clear_sighting);
    for (unsigned i = 0; i < hosts->hosts->len; i++) {
        MskSighting sighting = {.host = g_ptr_array_index(hosts->hosts, i)};

        if (is_worth_asking(sighting.host, own, depth)) {
            g_array_append_val(self.sightings, sighting);
        }
    }
    msk_task_each(self.sightings->len, MAX_THREADS, ask, &queries);
    for (unsigned i = 0; i < self.sightings->len; i++) {
        const MskSighting *one = &g_array_index(self.sightings, MskSighting, i);

        if (one->server != NULL && one->server->vm_state != MSK_VM_STOPPED &&
            (self.runs == NULL || one->server->vm_state == MSK_VM_ACTIVE)) {
            self.runs = one;
        }
    }
    return self;
}

bool
msk_sighting_may_hide(const MskSighting *self, const MskKvmHost *source)
{
    const MskKvmHost *host = self->host;

    return self->error != NULL && !host->is_off && !host->has_no_power && !host->on_maintenance &&
           g_strcmp0(host->segment_uuid, source->segment_uuid) == 0 &&
           msk_host_may_have_received(host, source);
}

bool
msk_sighting_may_hide_since_boot(const MskSighting *self, const MskKvmHost *source)
{
    MskKvmHost before_boot = *source;

    before_boot.last.outage = source->last.outage_before_boot;
    before_boot.last.read_after = source->last.read_after_before_boot;
    return msk_sighting_may_hide(self, source) || msk_sighting_may_hide(self, &before_boot);
}

/* A start that the engine has requested since has outdated that run. */
bool
msk_ran_until_boot(const MskInstanceRecord *record)
{
    return record->run.state == MSK_RUN_HOST_DOWN ||
           (record->state != MSK_AT_REST && msk_is_later(record->started_at, record->reported_at));
}

bool
msk_is_unexplained_since_boot(const MskKvmHost *host, const MskInstanceRecord *record)
{
    return host->has_monitor && msk_down_was_lost_with_host(record) && !msk_ran_until_boot(record);
}

char *
msk_sighting_describe_silence(const MskSighting *self, bool is_target)
{
    const char *name = self->host->name;

    if (self->host->is_no_target && !self->host->is_suspected) {
        return g_strdup_printf("Host '%s' has lost its storage, and does not say whether it runs "
                               "the instance: %s. Repair the storage, or run 'masakari-manage host "
                               "fence %s'",
                               name, self->error->message, name);
    }
    GString *text = g_string_new(NULL);

    g_string_printf(text,
                    "Host '%s' does not say whether it runs the instance, which may have been %s "
                    "there: %s. Start libvirtd on that host. If the host is off, run "
                    "'masakari-manage host confirm-off %s'",
                    name, is_target ? "started" : "migrated", self->error->message, name);
    if (!is_target) {
        g_string_append_printf(text,
                               ". If you have checked that no QEMU process of the instance runs "
                               "there, run 'masakari-manage host maintenance %s on'",
                               name);
    }
    return g_string_free(text, FALSE);
}

const MskSighting *
msk_guest_search_find(const MskGuestSearch *self, const char *host_uuid)
{
    for (unsigned i = 0; i < self->sightings->len; i++) {
        const MskSighting *one = &g_array_index(self->sightings, MskSighting, i);

        if (g_strcmp0(one->host->uuid, host_uuid) == 0) {
            return one;
        }
    }
    return NULL;
}

void
msk_guest_search_clear(MskGuestSearch *self)
{
    g_clear_pointer(&self->sightings, g_array_unref);
}
