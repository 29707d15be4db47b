/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* target_fate: what has become of an instance on the recorded target of its evacuation, if the
 * answer to its start was lost. The evacuation has outdated any earlier run there. */

#include "engine/libvirt/host_reading.h"

typedef enum {
    MSK_TARGET_UNTOUCHED,
    MSK_TARGET_STOPPED,
    MSK_TARGET_FAILED, /* it has run there until a crash or a boot, and is restarted there */
    MSK_TARGET_DELETED,
} MskTargetFate;

/** msk_target_fate: of an instance that runs nowhere. Blocks. @rows: of the instance.
 *  @there: (nullable) what the target has said. */
MskTargetFate msk_target_fate(MskStore *store, const MskPlacements *rows, const MskSighting *there);

/** msk_follow_target: places the instance on its target, or forgets it, if it has ended there.
 *  Blocks. @there: (nullable) as above. Returns: false if it is untouched. */
bool msk_follow_target(MskHostReading *reading, const MskPlacement *placement,
                       const MskSighting *there);

/** msk_settle_target: for a placement with a target, whose evacuation has ended because its host is
 *  back: finds out whether the target has started the instance. Blocks. */
void msk_settle_target(MskHostReading *reading, const MskPlacement *placement);
