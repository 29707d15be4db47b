/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * probes: whether the libvirt daemon of each host answers. A query of a dead host takes as long as
 * its time-out, so the inventory's jobs make these queries, and recoveries read the last result.
 *
 * Threads: any.
 */

#include "compute/compute.h"
#include "engine/host/life.h"

typedef struct MskProbes MskProbes;

MskProbes *msk_probes_new(MskCompute *compute);
void msk_probes_free(MskProbes *self);

/** msk_probes_begin: a query of @host is about to be sent. Returns: its time, for the next call. */
int64_t msk_probes_begin(MskProbes *self, const char *host);
/** msk_probes_end: @error: (nullable) of the query. One that the daemon has sent is an answer. */
void msk_probes_end(MskProbes *self, const char *host, int64_t began_us, const GError *error);

/** msk_probes_run: queries the host now. Blocks. */
void msk_probes_run(MskProbes *self, const char *host);

/** msk_probes_life: Blocks only if no query is under way, and the last is older than @max_age_us
 *  and than the inventory's interval. */
MskLife msk_probes_life(MskProbes *self, const char *host, int64_t max_age_us);
