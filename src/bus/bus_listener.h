/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * bus_listener: a thread that receives the requests of a server's queues and answers them.
 *
 *   <topic>, <topic>.<server>, <topic>_fanout_<…> ──▶ acknowledge, check, drop what came twice
 *   ──▶ func(request) ──▶ the caller's reply queue
 *
 * A request is acknowledged when it arrives, as in the Python services. A reply whose queue is
 * missing is sent again four times a second for a while, because its caller may be about to
 * reconnect.
 *
 * Threads: new and free on one.
 * Source: oslo.messaging _drivers/amqpdriver.py (AMQPListener, listen), _drivers/impl_rabbit.py.
 */

#include "bus/bus_settings.h"
#include "bus/rpc_envelope.h"

typedef struct MskBusListener MskBusListener;

/** MskBusRequestFunc: on the listener's thread. @ret_failure: of msk_rpc_failure_new(). Returns:
 *  (nullable) (transfer full) the result. */
typedef json_t *(*MskBusRequestFunc)(const MskRpcRequest *request, json_t **ret_failure,
                                     void *data);

/**
 * msk_bus_listener_new:
 * @settings: (transfer full) not local.
 * @server: names the queue of this server, such as the host.
 */
MskBusListener *msk_bus_listener_new(MskBusSettings *settings, const char *server,
                                     MskBusRequestFunc func, void *data);

/**
 * msk_bus_listener_free: @self: (nullable). The callback is not called again. Blocks while the
 * callback runs, and  then for two seconds at most.
 */
void msk_bus_listener_free(MskBusListener *self);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(MskBusListener, msk_bus_listener_free)
