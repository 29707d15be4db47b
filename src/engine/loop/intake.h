/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * intake: turns a notification into evidence in the records of its host and its instance. That is
 * all that a notification says; what is done about it follows from the records.
 *
 * The order of notifications is that of their arrival in the database. A monitor's clock only tells
 * how late one is.
 */

#include "engine/core/context.h"
#include "store/records/record_change.h"

typedef struct {
    MskIntake store; /* for msk_store_claim_new() and msk_store_claim_note() */
    const MskRecoveryContext *context;
} MskEngineIntake;

void msk_engine_intake_init(MskEngineIntake *self, const MskRecoveryContext *context);

/** msk_engine_intake_announce: after the transaction was committed. */
void msk_engine_intake_announce(const MskEngineIntake *self);

void msk_engine_intake_clear(MskEngineIntake *self);
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(MskEngineIntake, msk_engine_intake_clear)
