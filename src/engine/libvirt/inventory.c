/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/libvirt/inventory.h"

#include "engine/libvirt/autostart.h"
#include "engine/libvirt/departures.h"
#include "engine/libvirt/host_boot.h"
#include "engine/libvirt/probes.h"
#include "engine/plan/planner.h"
#include "store/records/instance_records.h"

#define LOG_NAME "masakari.engine.guests"
#include "base/log.h"

/* ---- in service -------------------------------------------------------------------------- */

/* An instance that has crashed is started again; only its owner turns it off. While its host shuts
 * down, an orderly stop is not the owner's; a row whose storage had failed before keeps that state.
 * @down: (nullable) */
static bool
is_wanted(const MskGuest *guest, const MskInstanceRecord *down)
{
    const MskServer *server = guest->server;

    return server->vm_state != MSK_VM_STOPPED || server->stop_reason == MSK_STOP_FAILURE ||
           (msk_down_was_lost_with_host(down) &&
            (down->state == MSK_DOWN_HOST_STOPPING || down->state == MSK_DOWN_STORAGE_FAILED ||
             server->stop_reason == MSK_STOP_UNKNOWN));
}

static MskStoredGuest *
describe(const MskGuest *guest, const MskInstanceRecord *down, const MskHostSettings *settings)
{
    const MskServer *server = guest->server;
    MskStoredGuest *stored = g_new0(MskStoredGuest, 1);

    stored->uuid = g_strdup(server->uuid);
    stored->name = g_strdup(server->name);
    stored->definition = g_strdup(guest->definition);
    stored->memory_mib = server->memory_mib;
    stored->priority = msk_server_priority(server) +
                       (msk_server_is_marked(server, settings->ha_key) ? MSK_GUEST_MARKED : 0);
    stored->running = is_wanted(guest, down);
    return stored;
}

/* Returns: false if an autostart that only the database remembers would be lost. */
static bool
add_guest(const MskHostReading *self, const MskGuest *guest, const MskInstanceRecord *down,
          GPtrArray *seen)
{
    MskHostSettings settings = msk_engine_settings_host(self->context->settings, NULL, 0);
    /* Elsewhere a saved instance would begin anew. That is right only if its host has saved it. */
    bool is_movable =
        (!guest->saved || msk_down_was_lost_with_host(down)) &&
        (settings.evacuate_all_instances || msk_server_is_marked(guest->server, settings.ha_key));

    if (is_movable) {
        g_ptr_array_add(seen, describe(guest, down, &settings));
    }
    return is_movable && !self->host->alone ? msk_autostart_take(self, guest)
                                            : msk_autostart_give_back(self, guest);
}

/* A host that shuts down ends its transient domains for good. */
static void
keep_transient(MskHostReading *self, const GPtrArray *down, GPtrArray *seen)
{
    for (unsigned i = self->known->len; i > 0; i--) {
        const char *uuid = ((const MskStoredGuest *) g_ptr_array_index(self->known, i - 1))->uuid;

        if (msk_reading_find(self, uuid) == NULL &&
            msk_down_was_lost_with_host(msk_down_find(down, uuid))) {
            g_ptr_array_add(seen, g_ptr_array_steal_index(self->known, i - 1));
        }
    }
}

static void
store_guests(MskHostReading *self)
{
    g_autoptr(GPtrArray) seen =
        g_ptr_array_new_with_free_func((GDestroyNotify) msk_stored_guest_free);
    g_autoptr(GPtrArray) down = NULL;
    g_autoptr(GError) error = NULL;
    bool ok = true;

    if (msk_store_down_list(self->context->store, self->host->uuid, &down, NULL) !=
        MSK_STORE_DONE) {
        return;
    }
    keep_transient(self, down, seen);
    for (unsigned i = 0; i < self->guests->len; i++) {
        const MskGuest *guest = g_ptr_array_index(self->guests, i);
        const MskStoredGuest *known = msk_stored_guest_find(self->known, guest->server->uuid);

        ok = (add_guest(self, guest, msk_down_find(down, guest->server->uuid), seen) ||
              known == NULL || !known->autostart) &&
             ok;
    }
    if (ok && msk_follow_departures(self) &&
        msk_store_guests_save(self->context->store, &self->job->lease, self->host->name, seen,
                              &error) == MSK_STORE_FAILED) {
        msk_outage_log_add(self->context->outages, MSK_STORE_FAILED, error);
    }
}

/* What ran before a boot is queued before the instances are stored as they are now. A fenced host
 * that answers has booted, whatever its uptime says.
 * Returns: whether the boot is the one that the database knows by now. */
static bool
check_boot(const MskHostReading *self)
{
    MskStore *store = self->context->store;
    const char *host = self->host->name;
    MskBoot boot = MSK_BOOT_NEW;
    MskNode node = {0};

    if (!msk_compute_get_node(self->context->compute, NULL, host, &node, NULL) ||
        (!self->host->off &&
         msk_store_boot_compare(store, host, node.uptime_s, &boot, NULL) != MSK_STORE_DONE)) {
        return false;
    }
    return boot == MSK_BOOT_SAME || ((boot == MSK_BOOT_DRIFTED || msk_boot_queue_instances(self)) &&
                                     msk_store_boot_save(store, &self->job->lease, host,
                                                         node.uptime_s, NULL) == MSK_STORE_DONE);
}

/* ---- not protected ----------------------------------------------------------------------- */

/* During a drain an instance is still followed to its target, which may die before it is read.
 * Returns: (transfer container) those of @self's known instances that have not left or stopped. */
static GPtrArray *
list_undrained(const MskHostReading *self)
{
    GPtrArray *left = g_ptr_array_new();

    for (unsigned i = 0; self->host->on_maintenance && i < self->known->len; i++) {
        MskStoredGuest *known = g_ptr_array_index(self->known, i);
        const MskGuest *guest = msk_reading_find(self, known->uuid);

        if (guest != NULL && guest->server->vm_state != MSK_VM_STOPPED) {
            known->autostart = false; /* libvirt has it back */
            g_ptr_array_add(left, known);
        }
    }
    return left;
}

static void
let_go(const MskHostReading *self)
{
    if (self->host->on_maintenance) {
        msk_autostart_end_departed(self);
    }
    if (self->known->len == 0) {
        return;
    }
    for (unsigned i = 0; i < self->guests->len; i++) {
        if (!msk_autostart_give_back(self, g_ptr_array_index(self->guests, i))) {
            return;
        }
    }
    g_autoptr(GPtrArray) left = list_undrained(self);

    if (msk_follow_departures(self) &&
        msk_store_guests_save(self->context->store, &self->job->lease, self->host->name, left,
                              NULL) == MSK_STORE_DONE &&
        left->len == 0) {
        log_info("Host %s has no protected instance any more", self->host->name);
    }
}

/* ---- fenced, and on again ---------------------------------------------------------------- */

static void
take_back(const MskHostReading *self)
{
    msk_boot_stop_stale_copies(self);
    if (!self->host->recovering && msk_boot_undefine_moved(self) && check_boot(self) &&
        msk_store_host_set_off(self->context->store, &self->job->lease, self->host->name, false,
                               NULL) == MSK_STORE_DONE) {
        log_info("Host %s runs again, and has no instance that was moved", self->host->name);
    }
}

/* ---- one reading ------------------------------------------------------------------------- */

typedef struct {
    GPtrArray *hosts;
    const MskGuestHost *host;
} Subject;

static void
free_subject(void *data)
{
    Subject *self = data;

    g_ptr_array_unref(self->hosts);
    g_free(self);
}

static GPtrArray *
read_guests(const MskHostReading *self)
{
    MskProbes *probes = self->context->backend_data;
    int64_t began_us = msk_probes_begin(probes, self->host->name);
    g_autoptr(GError) error = NULL;
    GPtrArray *guests =
        msk_compute_list_guests(self->context->compute, NULL, self->host->name, &error);

    msk_probes_end(probes, self->host->name, began_us, error);
    return guests;
}

static void
read_host(const MskJob *job)
{
    const Subject *subject = job->data;
    const MskGuestHost *host = subject->host;
    bool is_protected = host->protected || host->failed;
    g_auto(MskHostReading)
        self = {.job = job, .context = job->context, .hosts = subject->hosts, .host = host};

    /* Instances that a host stops while it shuts down must not be stored as stopped by their owner.
     */
    if (host->recovering && !host->off) {
        msk_probes_run(job->context->backend_data, host->name);
        return;
    }
    if (msk_store_guests_list(job->context->store, host->name, &self.known, NULL) !=
        MSK_STORE_DONE) {
        return; /* the engine logs that the database does not answer */
    }
    if (is_protected || host->off || host->on_maintenance || self.known->len > 0) {
        self.guests = read_guests(&self);
    }
    if (self.guests == NULL) {
        return;
    }
    if (host->off) {
        take_back(&self);
    } else if (!is_protected) {
        let_go(&self);
    } else if (check_boot(&self)) {
        store_guests(&self);
    }
}

void
msk_inventory_start_jobs(const MskRecoveryContext *context, MskJobs *jobs)
{
    g_autoptr(GPtrArray) hosts = NULL;

    if (msk_store_guest_hosts_list(context->store, &hosts, NULL) != MSK_STORE_DONE) {
        return; /* as above */
    }
    for (unsigned i = 0; i < hosts->len; i++) {
        const MskGuestHost *host = g_ptr_array_index(hosts, i);
        g_autofree char *key = g_strconcat("inventory of ", host->name, NULL);

        if (msk_jobs_is_due(jobs, key, 0)) {
            Subject subject = {g_ptr_array_ref(hosts), host};

            msk_jobs_start(jobs, key, read_host, g_memdup2(&subject, sizeof subject), free_subject);
        }
    }
}
