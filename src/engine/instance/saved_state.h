/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * saved_state: what an instance recovery stores with its claim before each request, for a later
 * attempt and for an engine that takes over. Pure.
 *
 * The text, such as "stopping stop-ordered", is a stored format that all releases read.
 */

#include <stdbool.h>

typedef enum {
    MSK_PHASE_STOP,
    MSK_PHASE_START,
    MSK_PHASE_CONFIRM,
    MSK_PHASE_ENDED, /* never stored */
} MskInstancePhase;

/* Neither Nova nor libvirt can tell the engine's stop from an operator's. */
typedef enum {
    MSK_OWN_STOP_NONE,
    MSK_OWN_STOP_REQUESTED,
    MSK_OWN_STOP_UNANSWERED, /* it may take effect late, even after the next start */
} MskOwnStop;

typedef struct {
    MskInstancePhase phase;
    MskOwnStop own_stop;
} MskInstanceState;

/** msk_instance_state_parse: @text: (nullable) what is unknown reads as a recovery's beginning. */
MskInstanceState msk_instance_state_parse(const char *text);

/** msk_instance_state_format: Returns: (transfer full) */
char *msk_instance_state_format(MskInstanceState state);
