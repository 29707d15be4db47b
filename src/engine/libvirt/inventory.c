/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/libvirt/inventory.h"

#include <string.h>

#include "base/error.h"
#include "engine/host/planner.h"
#include "engine/libvirt/probes.h"
#include "store/guest_rows.h"

#define LOG_NAME "masakari.engine.guests"
#include "base/log.h"

#define BOOTED_S (INT64_C(30) * 60) /* so long after its boot a host is taken for just booted */

typedef struct {
    const MskJob *job;
    const MskRecoveryContext *context;
    MskHostSettings settings;
    const GPtrArray *hosts;
    const MskGuestHost *host;
    GPtrArray *guests; /* MskGuest: what it has defined */
    GPtrArray *known;  /* MskStoredGuest: what was written down */
} Look;

static void
free_stored(void *data)
{
    msk_stored_guest_free(data);
}

static const MskStoredGuest *
find_known(const Look *self, const char *uuid)
{
    for (unsigned i = 0; i < self->known->len; i++) {
        const MskStoredGuest *one = g_ptr_array_index(self->known, i);

        if (strcmp(one->uuid, uuid) == 0) {
            return one;
        }
    }
    return NULL;
}

static bool
set_autostart(const Look *self, const char *uuid, bool autostart)
{
    MskServerRef ref = {.uuid = uuid, .host = self->host->name};
    g_autoptr(GError) error = NULL;
    MskComputeCall call = msk_job_call(self->job);
    bool done = msk_compute_set_autostart(self->context->compute, &call, &ref, autostart, &error) ||
                error->code == MSK_ERROR_NOT_FOUND;

    if (!done) {
        log_warning("%s", error->message);
    }
    return done;
}

typedef enum { NOWHERE, DEFINED, RUNS, UNKNOWN } Elsewhere;

/* Where the server is but on this host. */
static Elsewhere
find_elsewhere(const Look *self, const char *uuid)
{
    Elsewhere found = NOWHERE;

    for (unsigned i = 0; i < self->hosts->len && found != RUNS; i++) {
        const MskGuestHost *other = g_ptr_array_index(self->hosts, i);
        MskServerRef ref = {.uuid = uuid, .host = other->name};
        g_autoptr(GError) error = NULL;

        if (other == self->host || other->off ||
            g_strcmp0(other->segment_uuid, self->host->segment_uuid) != 0) {
            continue;
        }
        g_autoptr(MskServer) server =
            msk_compute_get_server(self->context->compute, NULL, &ref, &error);

        if (server != NULL) {
            found = server->vm_state != MSK_VM_STOPPED ? RUNS : MAX(found, DEFINED);
        } else if (error->code != MSK_ERROR_NOT_FOUND && other->protected) {
            log_info("Host %s is not used yet: %s", self->host->name, error->message);
            return UNKNOWN;
        }
    }
    return found;
}

/* ---- in service -------------------------------------------------------------------------- */

/* A server that has crashed is started again; only its owner turns it off. */
static bool
is_wanted(const MskGuest *guest)
{
    return guest->server->vm_state != MSK_VM_STOPPED ||
           guest->server->stop_reason == MSK_STOP_FAILURE;
}

static MskStoredGuest *
describe(const Look *self, const MskGuest *guest)
{
    const MskServer *server = guest->server;
    MskStoredGuest *stored = g_new0(MskStoredGuest, 1);

    stored->uuid = g_strdup(server->uuid);
    stored->name = g_strdup(server->name);
    stored->definition = g_strdup(guest->definition);
    stored->memory_mib = server->memory_mib;
    stored->priority = msk_server_priority(server) +
                       (msk_server_is_marked(server, self->settings.ha_key) ? MSK_GUEST_MARKED : 0);
    stored->running = is_wanted(guest);
    stored->autostart = guest->autostart; /* what was known of it is kept */
    return stored;
}

static void
write_down(const Look *self)
{
    g_autoptr(GPtrArray) seen = g_ptr_array_new_with_free_func(free_stored);
    g_autoptr(GError) error = NULL;

    for (unsigned i = 0; i < self->guests->len; i++) {
        const MskGuest *guest = g_ptr_array_index(self->guests, i);
        const MskStoredGuest *known = find_known(self, guest->server->uuid);
        bool movable =
            !guest->saved && (self->settings.evacuate_all_instances ||
                              msk_server_is_marked(guest->server, self->settings.ha_key));

        if (movable) {
            g_ptr_array_add(seen, describe(self, guest));
        } else if (known != NULL && known->autostart &&
                   !set_autostart(self, guest->server->uuid, true)) {
            return;
        }
    }
    MskStoreResult result = msk_store_guests_save(self->context->store, &self->job->lease,
                                                  self->host->name, seen, &error);

    if (result == MSK_STORE_FAILED) {
        msk_outage_log_add(self->context->outages, result, error);
    }
    for (unsigned i = 0; result == MSK_STORE_DONE && i < self->guests->len; i++) {
        const MskGuest *guest = g_ptr_array_index(self->guests, i);

        for (unsigned k = 0; guest->autostart && k < seen->len; k++) {
            const MskStoredGuest *stored = g_ptr_array_index(seen, k);

            if (strcmp(stored->uuid, guest->server->uuid) == 0 &&
                set_autostart(self, stored->uuid, false)) {
                log_info("Instance %s of host %s: masakari-engine has taken over its autostart",
                         stored->uuid, self->host->name);
            }
        }
    }
}

/* libvirt would have started it when the host booted. One that is off without a reason has not been
 * touched since. */
static void
start_with_host(const Look *self, const MskGuest *guest, const MskNode *node)
{
    const MskStoredGuest *known = find_known(self, guest->server->uuid);
    MskServerRef ref = {.uuid = guest->server->uuid, .host = self->host->name};
    g_autoptr(GError) error = NULL;

    if (known == NULL || !known->autostart || guest->server->vm_state != MSK_VM_STOPPED ||
        guest->server->stop_reason != MSK_STOP_UNKNOWN || node->uptime_s > BOOTED_S ||
        find_elsewhere(self, known->uuid) > DEFINED) {
        return;
    }
    MskComputeCall call = msk_job_call(self->job);

    if (msk_compute_start_server(self->context->compute, &call, &ref, &error)) {
        log_info("Host %s has booted: instance %s was started", self->host->name, known->uuid);
    } else if (error->code != MSK_ERROR_CONFLICT) { /* another engine was first */
        log_warning("%s", error->message);
    }
}

static void
start_all_with_host(const Look *self)
{
    MskNode node;

    if (!msk_compute_get_node(self->context->compute, NULL, self->host->name, &node, NULL)) {
        return; /* the next time */
    }
    for (unsigned i = 0; i < self->guests->len; i++) {
        start_with_host(self, g_ptr_array_index(self->guests, i), &node);
    }
}

/* ---- left alone -------------------------------------------------------------------------- */

static void
let_go(const Look *self)
{
    g_autoptr(GPtrArray) none = g_ptr_array_new();
    g_autoptr(GError) error = NULL;

    for (unsigned i = 0; i < self->known->len; i++) {
        const MskStoredGuest *known = g_ptr_array_index(self->known, i);

        if (known->autostart && !known->moved && !set_autostart(self, known->uuid, true)) {
            return; /* the next time */
        }
    }
    if (self->known->len > 0 &&
        msk_store_guests_save(self->context->store, &self->job->lease, self->host->name, none,
                              &error) == MSK_STORE_DONE) {
        log_info("Host %s is not protected any more: its instances have their autostart back",
                 self->host->name);
    }
}

/* ---- turned off, and on again ------------------------------------------------------------ */

/* Returns: whether nothing is left to do for it. */
static bool
settle(const Look *self, const MskGuest *guest, const MskStoredGuest *known)
{
    MskServerRef ref = {.uuid = known->uuid, .host = self->host->name};
    MskCompute *compute = self->context->compute;
    g_autoptr(GError) error = NULL;
    Elsewhere elsewhere = find_elsewhere(self, known->uuid);
    bool runs = guest->server->vm_state != MSK_VM_STOPPED;

    if (elsewhere == UNKNOWN) {
        return false;
    }
    if (runs && elsewhere == RUNS) {
        log_error("Instance %s is running both on host %s and on the host that it was moved to, "
                  "which corrupts its disks; stop one of the two at once",
                  known->uuid, self->host->name);
        return false;
    }
    if (runs || (known->moved ? elsewhere == NOWHERE
                              : elsewhere == RUNS || !(known->running || known->autostart))) {
        return true;
    }
    MskComputeCall call = msk_job_call(self->job);

    if (known->moved ? msk_compute_undefine_guest(compute, &call, &ref, &error)
                     : msk_compute_start_server(compute, &call, &ref, &error)) {
        log_info("Host %s is back: instance %s %s", self->host->name, known->uuid,
                 known->moved ? "lives elsewhere, and was undefined here" : "was started");
        return true;
    }
    log_warning("%s", error->message);
    return error->code != MSK_ERROR_UNAVAILABLE;
}

static void
take_back(const Look *self)
{
    g_autoptr(GError) error = NULL;
    bool done = true;

    for (unsigned i = 0; i < self->guests->len; i++) {
        const MskGuest *guest = g_ptr_array_index(self->guests, i);
        const MskStoredGuest *known = find_known(self, guest->server->uuid);

        done = (known == NULL || settle(self, guest, known)) && done;
    }
    if (done && msk_store_host_set_off(self->context->store, &self->job->lease, self->host->name,
                                       false, &error) == MSK_STORE_DONE) {
        log_info("Host %s runs again, and has no instance that was moved", self->host->name);
    }
}

/* ---- one look ---------------------------------------------------------------------------- */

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
read_guests(const Look *self)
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
    Look self = {.job = job,
                 .context = job->context,
                 .hosts = subject->hosts,
                 .host = host,
                 .settings = msk_engine_settings_host(job->context->settings, NULL, 0)};
    g_autoptr(GPtrArray) guests = NULL;
    g_autoptr(GPtrArray) known = NULL;

    /* Instances that a host stops while it shuts down must not be stored as stopped by their owner.
     */
    if (host->recovering) {
        msk_probes_run(job->context->backend_data, host->name);
        return;
    }
    if (msk_store_guests_list(job->context->store, host->name, &known, NULL) != MSK_STORE_DONE) {
        return; /* the engine logs that the database does not answer */
    }
    self.known = known;
    if (!host->protected && !host->failed && !host->off) {
        let_go(&self);
        return;
    }
    self.guests = guests = read_guests(&self);
    if (guests != NULL && host->off) {
        take_back(&self);
    } else if (guests != NULL) {
        write_down(&self);
        start_all_with_host(&self);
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
