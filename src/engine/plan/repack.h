/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * repack: finds targets for a set of instances, whatever their order. That is bin packing, so the
 * search is bounded. It is complete for the few hosts of a small cloud, and in a large one it comes
 * down to placing the large instances first. Pure.
 */

#include "engine/plan/room.h"

/* Checks of an instance against a host, for all searches of one plan: a few milliseconds. It is no
 * time limit, so that a forecast and the engine come to the same plan. */
#define MSK_REPACK_EFFORT 400000

/**
 * msk_repack: @demands: (element-type MskDemand) with and without slots.
 * @effort: (inout) it uses no more than about half of it.
 *
 * Returns: whether all have a slot now. Otherwise they are as they were.
 */
bool msk_repack(MskRoom *room, const GPtrArray *demands, int64_t *effort);
