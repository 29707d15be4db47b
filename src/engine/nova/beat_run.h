/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * beat_run: for how long a nova-compute has certainly not missed a heartbeat, so that its host
 * cannot have booted. Pure.
 *
 * The times in Nova's row show the gap between two heartbeats, however late they are read. A run
 * ends with a gap in which a host could boot, or in which the row was seen not to change for twice
 * as long as the next gap. A new run begins only while Nova shows the service up: nothing is known
 * of the time before it was forced down.
 */

#include <stdbool.h>
#include <stdint.h>

/* Zeroed at first. The stamps are by Nova's clock, all other times on msk_now_us(). */
typedef struct {
    int64_t since_us; /* the run had begun by then; 0: there is none */
    int64_t until_us; /* it has lasted until after this; 0: that is not known yet */

    int64_t seen_us;         /* the last reading, */
    int64_t stamp;           /* what it has shown, */
    int64_t changed_us;      /* and since when */
    int64_t beat_stamp;      /* of the last heartbeat, */
    int64_t beat_after_us;   /* which came after this reading */
    int64_t quiet_us;        /* the longest time without a change since that heartbeat, */
    int64_t quiet_before_us; /* and between the last two */
} MskBeatRun;

typedef struct {
    int64_t asked_us;
    int64_t stamp;
    bool is_edit; /* a new stamp is no heartbeat */
    bool is_up;
    bool is_forced_down;
} MskBeatReading;

void msk_beat_run_add(MskBeatRun *self, const MskBeatReading *reading);
