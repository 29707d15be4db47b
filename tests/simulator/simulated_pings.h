/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * simulated_pings: which host answers which engine.
 *
 * Each host has an address in 192.0.2.0/24, and one in the storage network 198.51.100.0/24. The
 * faults here touch only pings: TCP gets through a lossy link, and through a rule against ICMP.
 */

#include "simulated_cloud.h"
#include "store/records/monitors/check_in.h"

#define SIM_PING_NETWORKS "host_failure.ping_networks=198.51.100.0/24"

typedef enum {
    SIM_PINGS_PASS,
    SIM_PINGS_LOSSY, /* 30 % of the packets are lost, in each direction */
    SIM_PINGS_BLOCKED,
} SimPingPath;

/* Of an engine and its successors on the same machine. */
typedef struct {
    unsigned cut_off; /* a bit for each host that it cannot reach */
    bool is_forbidden;
} SimPingEngine;

typedef struct {
    bool are_off; /* no host has an address, so none is watched */
    SimPingPath paths[SIM_MAX_HOSTS];
    SimPingEngine engines[SIM_MAX_PLACES];
} SimPings;

extern SimPings pings;

/** sim_ping_address: the first one of @host. Returns: false if the site has no pings. */
bool sim_ping_address(const SimHost *host, MskAddressRange *ret);
/** sim_pings_describe: adds the addresses of @host to its monitor's check-in. */
void sim_pings_describe(const SimHost *host, MskCheckIn *check_in);

/** sim_set_ping_path: @host: (nullable) NULL for all hosts. */
void sim_set_ping_path(const SimHost *host, SimPingPath path);
/** sim_loses_pings: whether the network may keep its answers from an engine. */
bool sim_loses_pings(const SimHost *host);

/** sim_pings_happen: @words: of a scenario's line, after its time. Returns: whether they are about
 *  pings, or about one engine. */
bool sim_pings_happen(char **words);
