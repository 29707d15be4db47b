/* SPDX-License-Identifier: Apache-2.0 */
#include "simulated_monitor.h"

#include "base/vm_events.h"
#include "simulated_libvirt.h"
#include "simulation.h"

static bool
runs_on(const SimServer *server, const SimHost *host)
{
    return (server->copies & (1u << (host - cloud.hosts))) != 0;
}

void
sim_monitor_host_goes_down(const SimHost *host)
{
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        SimServer *server = &cloud.servers[i];

        if (runs_on(server, host)) {
            server->ran_on |= 1u << (host - cloud.hosts);
            server->paused_by_storage = false;
            server->had_io_errors = false;
        }
    }
}

void
sim_monitor_host_booted(const SimHost *host)
{
    unsigned bit = 1u << (host - cloud.hosts);

    for (unsigned i = 0; i < cloud.n_servers; i++) {
        SimServer *server = &cloud.servers[i];

        if ((server->ran_on & bit) != 0 && cloud.has_monitors) {
            (void) sim_report_event(server, host, "LIFECYCLE", MSK_VM_EVENT_HOST_BOOTED);
        }
        server->ran_on &= ~bit;
    }
}

void
sim_host_shut_down(SimHost *host)
{
    sim_log("%s shuts down", host->name);
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        if (runs_on(&cloud.servers[i], host)) {
            (void) sim_report_event(&cloud.servers[i], host, "LIFECYCLE",
                                    MSK_VM_EVENT_HOST_STOPPING);
        }
    }
    sim_monitor_host_goes_down(host);
    sim_sleep(SECOND);
    for (unsigned i = 0; i < cloud.n_servers; i++) {
        SimServer *server = &cloud.servers[i];
        SimWish wish = server->wish;

        if (runs_on(server, host)) {
            (cloud.is_libvirt ? sim_guest_stop : sim_shut_down)(server);
            server->wish = wish;
            server->powered_itself_off = false;
        }
    }
    sim_sleep(120 * SECOND);
    sim_power_off(host);
}

bool
sim_storage_fail(SimServer *server, bool pauses)
{
    if (!sim_report_event(server, server->host, "IO_ERROR", MSK_VM_EVENT_STORAGE_FAILED)) {
        return false;
    }
    sim_log("the storage of %s fails", server->uuid);
    server->storage_failed_on = server->host;
    server->paused_by_storage = server->paused_by_storage || pauses;
    server->had_io_errors = server->had_io_errors || !pauses;
    server->hangs = server->hangs || !pauses;
    return true;
}

void
sim_storage_restore(SimServer *server)
{
    const SimHost *host = server->storage_failed_on;

    while (host->off) {
        sim_sleep(SECOND); /* its monitor is on that host */
    }
    bool had_errors = server->had_io_errors && runs_on(server, host);

    sim_log("the storage of %s works again", server->uuid);
    server->storage_failed_on = NULL;
    server->impaired_life = had_errors ? server->life : server->impaired_life;
    (void) sim_report_event(server, host, "IO_ERROR",
                            had_errors ? MSK_VM_EVENT_HAD_IO_ERRORS
                                       : MSK_VM_EVENT_STORAGE_RESTORED);
}
