/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * relocation: keeps an instance's placement true when an operator moves it. Either end can notice
 * that first, and either can die before the other is read.
 *
 *   departure   Its host no longer has it; see departure.h.
 *   arrival     A host runs it, and the placement names another.
 *
 * The functions block.
 */

#include "engine/core/recovery.h"
#include "engine/libvirt/guest_search.h"
#include "engine/libvirt/host_reading.h"

/** msk_placement_moved: Returns: (transfer full) a copy of @self on @host, without a target. */
MskPlacement *msk_placement_moved(const MskPlacement *self, const MskKvmHost *host);

/** msk_search_for_placement: asks the hosts that can have received the instance. */
MskGuestSearch msk_search_for_placement(const MskHostReading *reading,
                                        const MskPlacement *placement);

/** msk_has_ended_anew: whether libvirt reports a crash or a stop of a domain that is later than its
 *  @tombstone, so that the instance has run on that host again. Pure. */
bool msk_has_ended_anew(MskTombstoneKind tombstone, MskStopReason reason);

/** msk_void_old_crash: a changer for the host on which a stopped instance is defined. Its domain
 * from an earlier stay still shows how it has crashed, and that may be reported yet. */
bool msk_void_old_crash(MskRecordChange *change, void *data);

/** msk_arrival_tombstone: what an arrival elsewhere leaves on @home.
 *  @home: (nullable) @sighting: (nullable) of @home. Pure. */
MskTombstoneKind msk_arrival_tombstone(const MskKvmHost *home, const MskSighting *sighting);

/** msk_follow_arrival: for a domain that runs on the host, whose @placement names another. If it
 *  runs on both, the copy on a host that it had left is stopped. */
void msk_follow_arrival(MskHostReading *reading, const MskPlacement *placement);

/**
 * msk_follow_stopped_copy: for a domain that is off on the host, whose @placement names another,
 * and whose end no tombstone explains. If the instance runs there, it gets such a tombstone here,
 * so that its old end is not taken for a new one. If that host is silent or has lost the instance,
 * it was started and stopped here since. A presumed placement moves here if the instance was
 * stopped here, or ran here until a boot.
 * @record: (nullable) of the instance on this host.
 */
void msk_follow_stopped_copy(MskHostReading *reading, const MskPlacement *placement,
                             const MskGuest *guest, const MskInstanceRecord *record);

/** msk_settle_target: for a placement with a target, whose evacuation has ended because its host is
 *  back: finds out whether the target has started the instance. */
void msk_settle_target(MskHostReading *reading, const MskPlacement *placement);

/** msk_has_unseen_stop: whether the instance has run on @host since its placement last named that
 *  host, and was stopped there by its owner. libvirtd forgets that when it is restarted, but the
 *  host's monitor has said so. @server: (nullable) its domain there. */
bool msk_has_unseen_stop(MskStore *store, const MskKvmHost *host, const MskServer *server,
                         const GPtrArray *tombstones);

/* What has become of an instance on the target of its evacuation. */
typedef enum {
    MSK_TARGET_UNTOUCHED,
    MSK_TARGET_STOPPED,
    MSK_TARGET_FAILED, /* it has run there until a crash or a boot, and is restarted there */
    MSK_TARGET_LEFT,   /* it was started on the source again, and has failed there */
    MSK_TARGET_DELETED,
} MskTargetFate;

/** msk_target_fate: for a @target that answers. @server: (nullable) the domain there. */
MskTargetFate msk_target_fate(MskStore *store, const MskPlacement *placement,
                              const MskKvmHost *target, const MskServer *server,
                              const GPtrArray *tombstones);

/** msk_discard_stale_save: for a domain with a tombstone and a managed save image. Once the
 * instance runs on another host, that memory no longer matches its disks, and any later start here
 * would load it. */
void msk_discard_stale_save(MskHostReading *reading, const char *uuid);
