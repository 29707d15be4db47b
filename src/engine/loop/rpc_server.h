/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * rpc_server: serves the RPC calls of masakari-api, both Python Masakari's and masakari-c's.
 *
 *   process_notification (1.0, cast)                        ─▶ poll the database now
 *   get_notification_recovery_workflow_details (1.1, call)  ─▶ the progress, from the database
 *   oslo_rpc_server_ping (1.0, call), if configured         ─▶ "pong"
 *
 * The row is the queue: a cast that is lost, or comes twice, changes nothing.
 *
 * Threads: new and free on one.
 * Source: upstream masakari/engine/manager.py, masakari/engine/rpcapi.py; oslo.messaging
 * rpc/dispatcher.py.
 */

#include "bus/bus_settings.h"
#include "store/db/store.h"

typedef struct MskRpcServer MskRpcServer;

/**
 * msk_rpc_server_new:
 * @settings: not local.
 * @server: the host, which names the queue of this engine alone.
 * @store: outlives it.
 * @wake: for a cast; on another thread.
 */
MskRpcServer *msk_rpc_server_new(MskBusSettings *settings, const char *server, MskStore *store,
                                 void (*wake)(void *data), void *data);

/** msk_rpc_server_free: @self: (nullable). Blocks for two seconds at most, and while
 *  the database is read. */
void msk_rpc_server_free(MskRpcServer *self);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(MskRpcServer, msk_rpc_server_free)
