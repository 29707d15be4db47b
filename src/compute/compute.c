/* SPDX-License-Identifier: Apache-2.0 */
#include "compute/compute.h"

#include "base/error.h"
#include "base/task.h"

#define STRINGS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* The drivers' options. `nova` is the default because Python Masakari supports nothing else. */
static const MskOption options[] = {
    {.group = "DEFAULT",
     .name = "compute_driver",
     .type = MSK_OPTION_STRING,
     .initial = "nova",
     .choices = STRINGS("nova", "libvirt"),
     .own = true,
     .help = "What runs the instances: OpenStack Nova, or the libvirt daemons of a few hosts "
             "without OpenStack."},
    {.group = "DEFAULT",
     .name = "host",
     .type = MSK_OPTION_HOST,
     .initial = MSK_OPTION_HOST_NAME,
     .help = "The name of this machine, as it is known to the other services."},
    {.group = "libvirt",
     .name = "connection_uri",
     .type = MSK_OPTION_STRING,
     .initial = "qemu:///system",
     .own = true,
     .help = "The libvirt URI for every host that is not listed in host_uris."},
    {.group = "libvirt",
     .name = "host_uris",
     .type = MSK_OPTION_DICT,
     .initial = "",
     .own = true,
     .help = "The libvirt daemons of the hosts, as name:URI pairs, such as "
             "h1:qemu+tls://h1/system,h2:qemu+tls://h2/system. When given, only these hosts and "
             "[DEFAULT] host can be hosts of a failover segment."},
    {.group = "libvirt",
     .name = "call_timeout",
     .type = MSK_OPTION_INT,
     .initial = "10",
     .unit = "seconds",
     .has_bounds = true,
     .min = 1,
     .max = 600,
     .own = true,
     .help = "How long libvirtd may take to answer a query about an instance. A start or stop may "
             "take four times as long. After that the daemon is treated as hung, and the call is "
             "retried later."},
};

enum { CALL_SECONDS, CALL_ERRORS };

const MskMetricFamily msk_compute_metrics[] = {
    [CALL_SECONDS] = {.name = "masakari_compute_call_seconds",
                      .type = MSK_METRIC_HISTOGRAM,
                      .help = "How long calls of the compute driver took, failed ones as well",
                      .labels = {"call"},
                      MSK_METRIC_BOUNDS(msk_metric_request_bounds)},
    [CALL_ERRORS] = {.name = "masakari_compute_call_errors_total",
                     .type = MSK_METRIC_COUNTER,
                     .help = "Calls of the compute driver that failed, by what the error means",
                     .labels = {"call", "code"}},
};
const size_t msk_n_compute_metrics = G_N_ELEMENTS(msk_compute_metrics);

void
msk_compute_add_options(MskConfigSchema *schema)
{
    msk_config_schema_add(schema, options, G_N_ELEMENTS(options));
}

void
msk_compute_free(MskCompute *self)
{
    if (self != NULL) {
        self->driver->free(self);
    }
}

/* One call to the driver. */
typedef struct {
    const char *name;     /* of the call, for metrics */
    MskComputeCall *call; /* the caller's, with its outputs reset, or @spare */
    MskComputeCall spare;
    MskLimit *limit;
    int64_t began_us;
    GError *reason;
} Work;

/* Waits for a free slot. Returns: false, with the reason set, when the deadline has passed. */
static bool
begin_within(Work *work, MskLimit *limit, MskComputeCall *call, const char *name)
{
    *work = (Work){.name = name, .call = call};
    if (call == NULL) {
        work->call = &work->spare;
    } else {
        *call = (MskComputeCall){.request_id = call->request_id, .until_us = call->until_us};
    }
    work->limit = limit;
    msk_limit_enter(work->limit);
    work->began_us = msk_now_us();
    if (work->call->until_us == 0 || work->began_us < work->call->until_us) {
        return true;
    }
    work->reason = g_error_new(
        MSK_ERROR, MSK_ERROR_UNAVAILABLE,
        "The request %s was not sent: its deadline passed while it waited for other requests",
        name);
    return false;
}

static bool
begin(Work *work, MskCompute *self, MskComputeCall *call, const char *name)
{
    return begin_within(work, call != NULL && call->until_us != 0 ? &self->changes : &self->reads,
                        call, name);
}

/* Returns: @done; propagates the error if that is false. */
static bool
end(Work *work, bool done, GError **error)
{
    double seconds = (double) (msk_now_us() - work->began_us) / G_USEC_PER_SEC;

    msk_limit_leave(work->limit);
    msk_metric_observe(&msk_compute_metrics[CALL_SECONDS], seconds, work->name, NULL);
    if (done) {
        return true;
    }
    msk_metric_add(&msk_compute_metrics[CALL_ERRORS], 1, work->name,
                   msk_error_code_name((MskErrorCode) work->reason->code));
    g_propagate_error(error, work->reason);
    return false;
}

static bool
is_cloud(const MskCompute *self, GError **error)
{
    if (!self->driver->is_cloud) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "compute_driver %s does not support services, locks, aggregates or evacuations",
                    self->driver->name);
        return false;
    }
    return true;
}

bool
msk_compute_find_host(MskCompute *self, MskComputeCall *call, const char *host, GError **error)
{
    Work work = {0};

    return end(&work,
               begin(&work, self, call, "find_host") &&
                   self->driver->find_host(self, work.call, host, &work.reason),
               error);
}

MskServer *
msk_compute_get_server(MskCompute *self, MskComputeCall *call, const MskServerRef *ref,
                       GError **error)
{
    Work work = {0};
    MskServer *result = NULL;

    if (begin(&work, self, call, "get_server")) {
        result = self->driver->get_server(self, work.call, ref, &work.reason);
    }
    return end(&work, result != NULL, error) ? result : NULL;
}

bool
msk_compute_stop_server(MskCompute *self, MskComputeCall *call, const MskServerRef *ref,
                        GError **error)
{
    Work work = {0};

    return end(&work,
               begin(&work, self, call, "stop_server") &&
                   self->driver->stop_server(self, work.call, ref, &work.reason),
               error);
}

bool
msk_compute_start_server(MskCompute *self, MskComputeCall *call, const MskServerRef *ref,
                         GError **error)
{
    Work work = {0};

    return end(&work,
               begin(&work, self, call, "start_server") &&
                   self->driver->start_server(self, work.call, ref, &work.reason),
               error);
}

MskComputeService *
msk_compute_get_service(MskCompute *self, MskComputeCall *call, const char *host,
                        const char *binary, GError **error)
{
    Work work = {0};
    MskComputeService *result = NULL;

    if (!is_cloud(self, error)) {
        return NULL;
    }
    if (begin(&work, self, call, "get_service")) {
        result = self->driver->get_service(self, work.call, host, binary, &work.reason);
    }
    return end(&work, result != NULL, error) ? result : NULL;
}

GPtrArray *
msk_compute_list_services(MskCompute *self, MskComputeCall *call, const char *binary,
                          GError **error)
{
    Work work = {0};
    GPtrArray *result = NULL;

    if (!is_cloud(self, error)) {
        return NULL;
    }
    if (begin(&work, self, call, "list_services")) {
        result = self->driver->list_services(self, work.call, binary, &work.reason);
    }
    return end(&work, result != NULL, error) ? result : NULL;
}

bool
msk_compute_set_service(MskCompute *self, MskComputeCall *call, const MskComputeService *service,
                        const MskServiceChange *change, GError **error)
{
    Work work = {0};

    if (!is_cloud(self, error)) {
        return false;
    }
    return end(&work,
               begin(&work, self, call, "set_service") &&
                   self->driver->set_service(self, work.call, service, change, &work.reason),
               error);
}

GPtrArray *
msk_compute_list_servers(MskCompute *self, MskComputeCall *call, const char *host, GError **error)
{
    Work work = {0};
    GPtrArray *result = NULL;

    if (!is_cloud(self, error)) {
        return NULL;
    }
    if (begin(&work, self, call, "list_servers")) {
        result = self->driver->list_servers(self, work.call, host, &work.reason);
    }
    return end(&work, result != NULL, error) ? result : NULL;
}

GPtrArray *
msk_compute_list_changed_evacuations(MskCompute *self, MskComputeCall *call, int64_t since_us,
                                     GError **error)
{
    Work work = {0};
    GPtrArray *result = NULL;

    if (!is_cloud(self, error)) {
        return NULL;
    }
    if (begin(&work, self, call, "list_changed_evacuations")) {
        result = self->driver->list_changed_evacuations(self, work.call, since_us, &work.reason);
    }
    return end(&work, result != NULL, error) ? result : NULL;
}

GPtrArray *
msk_compute_list_migrations(MskCompute *self, MskComputeCall *call, const char *source_host,
                            GError **error)
{
    Work work = {0};
    GPtrArray *result = NULL;

    if (!is_cloud(self, error)) {
        return NULL;
    }
    if (begin(&work, self, call, "list_migrations")) {
        result = self->driver->list_migrations(self, work.call, source_host, &work.reason);
    }
    return end(&work, result != NULL, error) ? result : NULL;
}

GPtrArray *
msk_compute_list_actions(MskCompute *self, MskComputeCall *call, const char *uuid, GError **error)
{
    Work work = {0};
    GPtrArray *result = NULL;

    if (!is_cloud(self, error)) {
        return NULL;
    }
    if (begin(&work, self, call, "list_actions")) {
        result = self->driver->list_actions(self, work.call, uuid, &work.reason);
    }
    return end(&work, result != NULL, error) ? result : NULL;
}

bool
msk_compute_is_running(MskCompute *self, MskComputeCall *call, const char *uuid, bool *ret,
                       GError **error)
{
    Work work = {0};

    return is_cloud(self, error) &&
           end(&work,
               begin(&work, self, call, "is_running") &&
                   self->driver->is_running(self, work.call, uuid, ret, &work.reason),
               error);
}

bool
msk_compute_find_live_migration(MskCompute *self, MskComputeCall *call, const char *uuid,
                                char **ret_target, GError **error)
{
    Work work = {0};

    return is_cloud(self, error) && end(&work,
                                        begin(&work, self, call, "find_live_migration") &&
                                            self->driver->find_live_migration(
                                                self, work.call, uuid, ret_target, &work.reason),
                                        error);
}

bool
msk_compute_has_share(MskCompute *self, MskComputeCall *call, const char *uuid, bool *ret,
                      GError **error)
{
    Work work = {0};

    return is_cloud(self, error) &&
           end(&work,
               begin(&work, self, call, "has_share") &&
                   self->driver->has_share(self, work.call, uuid, ret, &work.reason),
               error);
}

bool
msk_compute_evacuate(MskCompute *self, MskComputeCall *call, const char *uuid, const char *target,
                     GError **error)
{
    Work work = {0};

    if (!is_cloud(self, error)) {
        return false;
    }
    return end(&work,
               begin(&work, self, call, "evacuate") &&
                   self->driver->evacuate(self, work.call, uuid, target, &work.reason),
               error);
}

bool
msk_compute_set_paused(MskCompute *self, MskComputeCall *call, const MskServerRef *ref, bool paused,
                       GError **error)
{
    Work work = {0};

    return end(&work,
               begin(&work, self, call, "set_paused") &&
                   self->driver->set_paused(self, work.call, ref, paused, &work.reason),
               error);
}

bool
msk_compute_set_locked(MskCompute *self, MskComputeCall *call, const char *uuid, bool locked,
                       GError **error)
{
    Work work = {0};

    if (!is_cloud(self, error)) {
        return false;
    }
    return end(&work,
               begin(&work, self, call, "set_locked") &&
                   self->driver->set_locked(self, work.call, uuid, locked, &work.reason),
               error);
}

bool
msk_compute_reset_state(MskCompute *self, MskComputeCall *call, const char *uuid,
                        MskVmState vm_state, GError **error)
{
    Work work = {0};

    g_assert(vm_state == MSK_VM_ACTIVE || vm_state == MSK_VM_ERROR);
    if (!is_cloud(self, error)) {
        return false;
    }
    return end(&work,
               begin(&work, self, call, "reset_state") &&
                   self->driver->reset_state(self, work.call, uuid, vm_state, &work.reason),
               error);
}

GPtrArray *
msk_compute_list_aggregates(MskCompute *self, MskComputeCall *call, GError **error)
{
    Work work = {0};
    GPtrArray *result = NULL;

    if (!is_cloud(self, error)) {
        return NULL;
    }
    if (begin(&work, self, call, "list_aggregates")) {
        result = self->driver->list_aggregates(self, work.call, &work.reason);
    }
    return end(&work, result != NULL, error) ? result : NULL;
}

GPtrArray *
msk_compute_list_server_groups(MskCompute *self, MskComputeCall *call, const char *const *uuids,
                               int64_t timeout_us, GError **error)
{
    Work work = {0};
    GPtrArray *result = NULL;

    if (!is_cloud(self, error)) {
        return NULL;
    }
    if (begin(&work, self, call, "list_server_groups")) {
        result = self->driver->list_server_groups(self, work.call, uuids, timeout_us, &work.reason);
    }
    return end(&work, result != NULL, error) ? result : NULL;
}

GPtrArray *
msk_compute_list_hypervisors(MskCompute *self, MskComputeCall *call, int64_t timeout_us,
                             GError **error)
{
    Work work = {0};
    GPtrArray *result = NULL;

    if (!is_cloud(self, error)) {
        return NULL;
    }
    if (begin(&work, self, call, "list_hypervisors")) {
        result = self->driver->list_hypervisors(self, work.call, timeout_us, &work.reason);
    }
    return end(&work, result != NULL, error) ? result : NULL;
}

bool
msk_compute_read_room(MskCompute *self, MskComputeCall *call, MskHypervisor *hypervisor,
                      int64_t timeout_us, GError **error)
{
    Work work = {0};

    if (!is_cloud(self, error)) {
        return false;
    }
    return end(&work,
               begin_within(&work, &self->placement, call, "read_room") &&
                   self->driver->read_room(self, work.call, hypervisor, timeout_us, &work.reason),
               error);
}

GPtrArray *
msk_compute_list_allocated(MskCompute *self, MskComputeCall *call, const char *uuid, GError **error)
{
    Work work = {0};

    if (!is_cloud(self, error)) {
        return NULL;
    }
    GPtrArray *ids = begin_within(&work, &self->placement, call, "list_allocated")
                         ? self->driver->list_allocated(self, work.call, uuid, &work.reason)
                         : NULL;

    return end(&work, ids != NULL, error) ? ids : NULL;
}

bool
msk_compute_set_aggregate_host(MskCompute *self, MskComputeCall *call, int64_t aggregate_id,
                               const char *host, bool member, GError **error)
{
    Work work = {0};

    if (!is_cloud(self, error)) {
        return false;
    }
    return end(&work,
               begin(&work, self, call, "set_aggregate_host") &&
                   self->driver->set_aggregate_host(self, work.call, aggregate_id, host, member,
                                                    &work.reason),
               error);
}

/* ---- hosts without a cloud ------------------------------------------------------------------- */

static bool
has_guests(const MskCompute *self, GError **error)
{
    if (self->driver->list_guests == NULL) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "compute_driver %s cannot list or define the domains of a host",
                    self->driver->name);
    }
    return self->driver->list_guests != NULL;
}

GPtrArray *
msk_compute_list_guests(MskCompute *self, MskComputeCall *call, const char *host, GError **error)
{
    Work work = {0};
    GPtrArray *result = NULL;

    if (!has_guests(self, error)) {
        return NULL;
    }
    if (begin(&work, self, call, "list_guests")) {
        result = self->driver->list_guests(self, work.call, host, &work.reason);
    }
    return end(&work, result != NULL, error) ? result : NULL;
}

bool
msk_compute_get_node(MskCompute *self, MskComputeCall *call, const char *host, MskNode *ret,
                     GError **error)
{
    Work work = {0};

    return has_guests(self, error) &&
           end(&work,
               begin(&work, self, call, "get_node") &&
                   self->driver->get_node(self, work.call, host, ret, &work.reason),
               error);
}

bool
msk_compute_define_guest(MskCompute *self, MskComputeCall *call, const MskServerRef *ref,
                         const char *definition, GError **error)
{
    Work work = {0};

    return has_guests(self, error) &&
           end(&work,
               begin(&work, self, call, "define_guest") &&
                   self->driver->define_guest(self, work.call, ref, definition, &work.reason),
               error);
}

bool
msk_compute_undefine_guest(MskCompute *self, MskComputeCall *call, const MskServerRef *ref,
                           GError **error)
{
    Work work = {0};

    return has_guests(self, error) &&
           end(&work,
               begin(&work, self, call, "undefine_guest") &&
                   self->driver->undefine_guest(self, work.call, ref, &work.reason),
               error);
}

bool
msk_compute_set_autostart(MskCompute *self, MskComputeCall *call, const MskServerRef *ref,
                          MskAutostart autostart, GError **error)
{
    Work work = {0};

    return has_guests(self, error) &&
           end(&work,
               begin(&work, self, call, "set_autostart") &&
                   self->driver->set_autostart(self, work.call, ref, autostart, &work.reason),
               error);
}
