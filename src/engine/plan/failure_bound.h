/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * failure_bound: a number of hosts that may certainly fail at once, for segments that have too many
 * sets of hosts to plan each. It holds whichever hosts fail, and wherever their instances are put,
 * so it errs low. Pure.
 */

#include "engine/plan/room.h"

/**
 * msk_failure_bound: @room: of the whole cloud, with nothing taken.
 * @hosts: (element-type MskTarget) of one segment.
 * @moves: (element-type MskVerdict) of those of their instances that need a host, host by host.
 *
 * Returns: at most the number of @hosts.
 */
unsigned msk_failure_bound(const MskRoom *room, const GPtrArray *hosts, const GPtrArray *moves);

/** msk_host_has_way: whether its recovery method includes @way. */
bool msk_host_has_way(const MskTarget *host, MskWay way);
