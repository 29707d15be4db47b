/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * next_message: whether an incident is due for a message.
 *
 *   began ──▶ needs an operator ──▶ ended
 *
 * A message is repeated only for news: a further host has failed, or needs an operator for a
 * further reason. News waits until it has lasted, so that many failures share a message. Pure.
 */

#include <glib.h>
#include <jansson.h>
#include <stdbool.h>

/* The numbers are stored. */
typedef enum {
    MSK_NO_MESSAGE,
    MSK_INCIDENT_BEGAN,
    MSK_INCIDENT_NEEDS_OPERATOR,
    MSK_INCIDENT_ENDED,
} MskIncidentMessage;

/* What an incident is now. */
typedef struct {
    int64_t end_s;        /* 0 while anything waits */
    bool is_harmless;     /* it has ended, nothing was down, and nothing is left to do */
    bool is_counted;      /* the instances of all its hosts are known */
    bool is_power_cut;    /* several hosts have booted, and more may follow */
    bool may_be_isolated; /* in a moment it is known whether a host has failed at all */
    json_t *failures;     /* an object with a key for each host that has failed as a whole */
    json_t *needs;        /* the same for each thing that an operator has to do; see below */
} MskIncidentFacts;
/* The value of a need is true, or the second in which a host is powered off unless somebody acts.
 */

/* What is remembered of an incident. Times are seconds since the epoch. */
typedef struct {
    json_int_t start_s; /* finds the incident */
    json_int_t seen_s;  /* when it was first seen, or seen open again after its end */
    json_int_t sent_s;
    json_int_t end_s;       /* the last end that was announced */
    json_int_t need_seen_s; /* since when a need has waited for its message; or 0 */
    json_int_t need_sent_s;
    int last;     /* MskIncidentMessage */
    json_t *told; /* an object with the keys of the failures and needs that were announced */
} MskIncidentMemory;

/** msk_incident_memory_read: @json: (nullable) NULL for a new incident. */
MskIncidentMemory msk_incident_memory_read(json_t *json);
/** msk_incident_memory_json: Returns: (transfer full) */
json_t *msk_incident_memory_json(const MskIncidentMemory *self);
void msk_incident_memory_clear(MskIncidentMemory *self);
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(MskIncidentMemory, msk_incident_memory_clear)

/** msk_next_message: @memory: (inout) it notes the result as sent. */
MskIncidentMessage msk_next_message(MskIncidentMemory *memory, const MskIncidentFacts *facts,
                                    int64_t now_s);
