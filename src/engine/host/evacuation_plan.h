/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * evacuation_plan: which servers of a dead host are evacuated, and in which order.
 *
 * A host is planned for once for each way that its segment's recovery method has, and again in each
 * attempt. Each such round goes on with the evacuations that those before it left unfinished.
 */

#include "engine/nova/evacuation.h"

/* What Nova had on the host. */
typedef struct {
    GPtrArray *servers;    /* MskServer */
    GPtrArray *migrations; /* MskMigration, read before the servers */
    int64_t read_us;       /* when the servers were asked for, on msk_now_us() */
} MskHostServers;

void msk_host_servers_clear(MskHostServers *self);
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(MskHostServers, msk_host_servers_clear)

/**
 * msk_evacuations_plan:
 * @evacuations: (element-type MskEvacuation) of earlier rounds; those of @round are added.
 *
 * Returns: how many servers on the host are to be evacuated.
 */
unsigned msk_evacuations_plan(MskRecovery *recovery, GPtrArray *evacuations, unsigned round,
                              const MskHostServers *host);

/** msk_evacuations_are_requested: whether each server of the rounds from @first_round on has left
 *  the host, or is being evacuated by Nova. */
bool msk_evacuations_are_requested(const GPtrArray *evacuations, unsigned first_round,
                                   const MskHostServers *host);

/** msk_evacuations_find: Returns: (nullable) the last evacuation of a server. */
MskEvacuation *msk_evacuations_find(const GPtrArray *evacuations, const char *uuid);

/* ---- what its owner wants, by its metadata; pure --------------------------------------------- */

/** msk_server_is_marked: whether it is to be recovered when its host fails. */
bool msk_server_is_marked(const MskEngineSettings *settings, const MskServer *server);

/** msk_server_priority: HA_Priority; servers with a higher one are evacuated first. */
int64_t msk_server_priority(const MskServer *server);
