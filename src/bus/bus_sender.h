/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * bus_sender: a thread that publishes messages, so that no other thread waits for the broker.
 *
 *   push ──▶ [bounded queue] ──▶ thread: connect, declare, publish, wait for the confirmation
 *
 * A message leaves the queue when the broker confirms it. While the bus is unreachable, messages
 * stay queued; when the queue is full, the oldest is dropped. A message that is sent again because
 * the confirmation was lost has the same _unique_id, so receivers detect the duplicate.
 *
 * Threads: push from any thread; new and free on one.
 * Source: oslo.messaging _drivers/impl_rabbit.py (topic_send, notify_send).
 */

#include "bus/bus_settings.h"

typedef struct MskBusSender MskBusSender;

typedef enum {
    MSK_BUS_CAST,  /* to the engines */
    MSK_BUS_EVENT, /* its queue is declared even without a consumer */
} MskBusKind;

/**
 * msk_bus_sender_new:
 * @settings: (transfer full) not local.
 * @purpose: (static) for the log, such as "events".
 * @max_messages: how many may wait.
 * @attempts: how often a message is tried; 0 is no limit.
 */
MskBusSender *msk_bus_sender_new(MskBusSettings *settings, const char *purpose,
                                 unsigned max_messages, unsigned attempts);

/** msk_bus_sender_free: @self: (nullable). Blocks for two seconds at most while messages are under
 *  way; what has not gone by then is dropped. */
void msk_bus_sender_free(MskBusSender *self);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(MskBusSender, msk_bus_sender_free)

/** msk_bus_sender_push: @body: (transfer full). Never blocks. */
void msk_bus_sender_push(MskBusSender *self, MskBusKind kind, const char *routing_key, char *body);
