/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * heartbeats: which compute hosts are known to be dead, by the heartbeats of their nova-compute.
 *
 * A living nova-compute writes the time into its row every few seconds. What counts is that this
 * time changes, not what it says: it is measured with this engine's clock how long it stands still,
 * so the clocks of the cloud need not agree with it, or with one another.
 *
 * Heartbeats pass RabbitMQ and nova-conductor. When one of these fails, all hosts look dead. So a
 * host is only known to be dead while the services of others go on to report.
 *
 * Threads: any.
 */

#include <glib.h>
#include <stdbool.h>
#include <stdint.h>

#include "compute/compute.h"

typedef struct MskHeartbeats MskHeartbeats;

MskHeartbeats *msk_heartbeats_new(void);
void msk_heartbeats_free(MskHeartbeats *self);

/** msk_heartbeats_add: @services: (element-type MskComputeService) the nova-compute of all hosts.
 *  @asked_us: when Nova was asked for them, on msk_now_us(). */
void msk_heartbeats_add(MskHeartbeats *self, const GPtrArray *services, int64_t asked_us);

/** msk_heartbeats_read: asks Nova for them, and adds them. Blocks. @error: as in compute.h */
bool msk_heartbeats_read(MskHeartbeats *self, MskCompute *compute, MskComputeCall *call,
                         GError **error);

/** msk_heartbeats_expect: a request is about to be sent that changes the service of @host, which
 *  looks like a heartbeat. */
void msk_heartbeats_expect(MskHeartbeats *self, const char *host);

/** msk_heartbeats_changed: @seen: the service as it is after that change. */
void msk_heartbeats_changed(MskHeartbeats *self, const MskComputeService *seen, int64_t asked_us);

typedef enum {
    MSK_LIFE_UNKNOWN, /* Nova has no nova-compute of it, or does not answer */
    MSK_LIFE_ALIVE,   /* its nova-compute reports */
    MSK_LIFE_SILENT,  /* it may be dead: see the reason */
    MSK_LIFE_DEAD,
} MskHostLife;

/**
 * msk_heartbeats_judge:
 * @silence_us: how long a service must not have reported that somebody forced down: for Nova it is
 *   down, even while its host lives.
 * @now_us: on msk_now_us().
 * @ret_reason: (out) (transfer full) for users.
 */
MskHostLife msk_heartbeats_judge(MskHeartbeats *self, const char *host, int64_t silence_us,
                                 int64_t now_us, char **ret_reason);

/** msk_heartbeats_read_us: Returns: when the services were read last, on msk_now_us(). */
int64_t msk_heartbeats_read_us(MskHeartbeats *self);

/** msk_heartbeats_life: Returns: for how long @host has reported without a break, up to its last
 *  report; -1 when it does not, or was only seen to report once. */
int64_t msk_heartbeats_life(MskHeartbeats *self, const char *host, int64_t now_us);

/** msk_heartbeats_count: Returns: how often @host was seen to report since @since_us. */
unsigned msk_heartbeats_count(MskHeartbeats *self, const char *host, int64_t since_us);
