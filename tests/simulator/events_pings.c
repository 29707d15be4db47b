/* SPDX-License-Identifier: Apache-2.0 */
/* What keeps a living host from answering an engine's pings. That alone never gets it fenced. */
#include "events.h"
#include "simulated_pings.h"
#include "simulation.h"

void
leave_out_pings([[maybe_unused]] SimHost *host)
{
    pings.are_off = true;
}

void
ping_storage_network([[maybe_unused]] SimHost *host)
{
    sim_set(SIM_PING_NETWORKS);
}

static void
disturb_path(const SimHost *host, SimPingPath path)
{
    const SimHost *which = chance(0.3) ? NULL : host;

    sim_set_ping_path(which, path);
    sim_sleep(seconds(300));
    sim_set_ping_path(which, SIM_PINGS_PASS);
}

void
packets_are_lost(SimHost *host)
{
    disturb_path(host, SIM_PINGS_LOSSY);
}

void
firewall_blocks_pings(SimHost *host)
{
    disturb_path(host, SIM_PINGS_BLOCKED);
}

static unsigned
any_place(void)
{
    return (unsigned) g_rand_int_range(dice, 0, (int) sim_count_engine_places());
}

static void
disturb_engine(SimPingEngine fault, const char *text)
{
    unsigned place = any_place();

    sim_log("engine %u %s", place + 1, text);
    pings.engines[place] = fault;
    sim_sleep(seconds(300));
    sim_log("engine %u pings again", place + 1);
    pings.engines[place] = (SimPingEngine){0};
}

void
engine_is_cut_off(SimHost *host)
{
    unsigned rack = 1u << (host - cloud.hosts) | 1u << (other_host() - cloud.hosts);

    disturb_engine((SimPingEngine){.cut_off = rack}, "is cut off from some hosts");
}

void
engine_loses_link([[maybe_unused]] SimHost *host)
{
    disturb_engine((SimPingEngine){.cut_off = UINT_MAX}, "loses its link to the hosts");
}

void
engine_may_not_ping([[maybe_unused]] SimHost *host)
{
    disturb_engine((SimPingEngine){.is_forbidden = true}, "may not ping");
}

void
engine_is_stopped([[maybe_unused]] SimHost *host)
{
    sim_suspend_engine(any_place(), 30 * SECOND);
    sim_sleep(30 * SECOND);
}
