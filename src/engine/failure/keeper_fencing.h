/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* keeper_fencing: the gatekeeper's tries to fence its host, and how their results are stored. */

#include "engine/failure/keeper.h"

void msk_keeper_read_devices(MskKeeper *self);
bool msk_keeper_awaits_engine(const MskKeeper *self);
bool msk_keeper_note_power(MskKeeper *self);
bool msk_keeper_fence(MskKeeper *self);
