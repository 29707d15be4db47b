/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What nova_survey.c and the files survey_*.c share. The functions that take a survey fill it in.
 * Those without an error add a gap to it when they fail. */

#include "engine/nova/nova_survey.h"

/* One query for each of several objects, side by side. */
typedef struct {
    const MskRecoveryContext *context;
    MskCompute *compute;
    const char *request_id; /* (nullable) */
    int64_t until_us;       /* 0: none */
    GPtrArray *objects;
    GMutex lock;
    GError *error; /* (nullable) the first one */
} MskNovaQueries;

/** msk_nova_note_result: @error: (transfer full) (nullable)
 *  Returns: whether no query has failed so far. */
bool msk_nova_note_result(MskNovaQueries *self, GError *error);
bool msk_nova_run_queries(MskNovaQueries *self, void (*query)(void *data, unsigned i),
                          GError **error);

/** msk_nova_time_left: Returns: the time limit of the next request; 0 for the usual one. */
int64_t msk_nova_time_left(int64_t until_us);

typedef struct {
    MskInstance *instance;
    MskTarget *host;
} MskListedInstance;

/** msk_nova_index_instances: Returns: (transfer full) uuid to MskListedInstance. */
GHashTable *msk_nova_index_instances(const MskSurvey *survey);

bool msk_nova_list_all_instances(const MskRecoveryContext *context, MskSurvey *survey,
                                 GError **error);
bool msk_nova_list_failed_instances(const MskRecoveryContext *context, MskSurvey *survey,
                                    GError **error);
void msk_nova_read_shares(MskCompute *compute, MskSurvey *survey);

void msk_nova_check_pins(MskCompute *compute, MskSurvey *survey);
void msk_nova_read_groups(MskCompute *compute, MskSurvey *survey);
