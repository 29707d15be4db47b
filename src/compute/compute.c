/* SPDX-License-Identifier: Apache-2.0 */
#include "compute/compute.h"

#include "base/error.h"
#include "compute/driver_call.h"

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
    {.group = "libvirt",
     .name = "migration_transport",
     .type = MSK_OPTION_STRING,
     .initial = "tunnelled",
     .choices = STRINGS("tunnelled", "tls", "plain"),
     .own = true,
     .help = "How a live migration sends the memory of an instance: through the connection between "
             "the two libvirt daemons; from QEMU to QEMU with TLS, which is faster; or the same "
             "without encryption."},
    {.group = "libvirt",
     .name = "migration_uris",
     .type = MSK_OPTION_DICT,
     .initial = "",
     .own = true,
     .help = "The addresses at which QEMU receives migrations that are not tunnelled, as name:URI "
             "pairs, such as h1:tcp://10.1.0.1,h2:tcp://10.1.0.2. By default libvirt uses the name "
             "of the host."},
    {.group = "libvirt",
     .name = "migration_auto_converge",
     .type = MSK_OPTION_BOOL,
     .initial = "true",
     .own = true,
     .help = "Whether QEMU slows down a guest that changes its memory faster than the migration "
             "sends it."},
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

bool
msk_driver_call_begin_within(MskDriverCall *work, MskLimit *limit, MskComputeCall *call,
                             const char *name)
{
    *work = (MskDriverCall){.name = name, .call = call};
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

bool
msk_driver_call_begin(MskDriverCall *work, MskCompute *self, MskComputeCall *call, const char *name)
{
    return msk_driver_call_begin_within(
        work, call != NULL && call->until_us != 0 ? &self->changes : &self->reads, call, name);
}

bool
msk_driver_call_end(MskDriverCall *work, bool done, GError **error)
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

bool
msk_compute_find_host(MskCompute *self, MskComputeCall *call, const char *host, GError **error)
{
    MskDriverCall work = {0};

    return msk_driver_call_end(&work,
                               msk_driver_call_begin(&work, self, call, "find_host") &&
                                   self->driver->find_host(self, work.call, host, &work.reason),
                               error);
}

MskServer *
msk_compute_get_server(MskCompute *self, MskComputeCall *call, const MskServerRef *ref,
                       GError **error)
{
    MskDriverCall work = {0};
    MskServer *result = NULL;

    if (msk_driver_call_begin(&work, self, call, "get_server")) {
        result = self->driver->get_server(self, work.call, ref, &work.reason);
    }
    return msk_driver_call_end(&work, result != NULL, error) ? result : NULL;
}

bool
msk_compute_stop_server(MskCompute *self, MskComputeCall *call, const MskServerRef *ref,
                        GError **error)
{
    MskDriverCall work = {0};

    return msk_driver_call_end(&work,
                               msk_driver_call_begin(&work, self, call, "stop_server") &&
                                   self->driver->stop_server(self, work.call, ref, &work.reason),
                               error);
}

bool
msk_compute_start_server(MskCompute *self, MskComputeCall *call, const MskServerRef *ref,
                         GError **error)
{
    MskDriverCall work = {0};

    return msk_driver_call_end(&work,
                               msk_driver_call_begin(&work, self, call, "start_server") &&
                                   self->driver->start_server(self, work.call, ref, &work.reason),
                               error);
}

bool
msk_compute_set_paused(MskCompute *self, MskComputeCall *call, const MskServerRef *ref, bool paused,
                       GError **error)
{
    MskDriverCall work = {0};

    return msk_driver_call_end(
        &work,
        msk_driver_call_begin(&work, self, call, "set_paused") &&
            self->driver->set_paused(self, work.call, ref, paused, &work.reason),
        error);
}

bool
msk_compute_migrate_server(MskCompute *self, MskComputeCall *call, const MskServerRef *ref,
                           const char *target, GError **error)
{
    MskDriverCall work = {0};

    return msk_driver_call_end(
        &work,
        msk_driver_call_begin(&work, self, call, "migrate_server") &&
            self->driver->migrate_server(self, work.call, ref, target, &work.reason),
        error);
}

bool
msk_compute_abort_migration(MskCompute *self, MskComputeCall *call, const MskServerRef *ref,
                            GError **error)
{
    MskDriverCall work = {0};

    return msk_driver_call_end(
        &work,
        msk_driver_call_begin(&work, self, call, "abort_migration") &&
            self->driver->abort_migration(self, work.call, ref, &work.reason),
        error);
}
