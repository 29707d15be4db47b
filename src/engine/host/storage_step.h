/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * storage_step: what follows when hosts have lost a storage. Pure.
 *
 *   it is full, or most hosts that probe it have lost it
 *       the storage is at fault: nothing that needs it is fenced, moved or restarted
 *   otherwise the host is at fault
 *       it is no target, and its compute service is disabled
 *       if that lasts, and the operator wants it: it counts as failed, and passes the gates
 *
 * A storage is known by its identity. One without, as if it has never answered a probe, is taken
 * for that of the same name and source on other hosts, or else is known by its name.
 *
 * Only a monitor's fresh word that a storage is hung or has failed, and the later word of other
 * hosts that it works, can get a host fenced. Silence and `unknown` never do. A host that has come
 * up without a storage is no target either, but is fenced only if an operator asks for that.
 */

#include "engine/settings/engine_settings.h"
#include "store/records/hosts/host_states.h"
#include "store/records/monitors/storage_report.h"

/** msk_storage_refuses_fence: whether the engine's last check of a living host without its storage
 *  has found that `host fence` would be refused. */
bool msk_storage_refuses_fence(const MskHostRecord *record);

#define MSK_STORAGE_UNIDENTIFIED                                                                   \
    "its monitor cannot tell which storage that is, so no other host can confirm that it works"

/* For each storage of each segment: which hosts reach it, and which have lost it. */
typedef struct MskStorageCensus MskStorageCensus;

/** msk_storage_census_new: @overview: outlives it. */
MskStorageCensus *msk_storage_census_new(const MskHostOverview *overview);
/** msk_storage_census_free: @self: (nullable) */
void msk_storage_census_free(MskStorageCensus *self);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(MskStorageCensus, msk_storage_census_free)

/** msk_storage_find_outage: Returns: (nullable) (owned by the overview) the name of a storage that
 *  is at fault, and that the instances of @host use, or may use. */
const char *msk_storage_find_outage(const MskStorageCensus *self, const MskHost *host);

/** msk_storage_list_spared: the instances of a failed host that are known to need no storage that
 *  is at fault. Returns: (transfer full) (nullable) their uuids; NULL if there are none. */
GStrv msk_storage_list_spared(const MskStorageCensus *self, const MskHost *host);

/** msk_storage_is_shared_outage: whether each storage that the host has lost is at fault itself. */
bool msk_storage_is_shared_outage(const MskStorageCensus *self, const MskHostRecord *record);

typedef struct {
    const MskHostRecord *record;
    const MskStorageCensus *census;
    const MskHostSettings *settings;
    bool is_paused;
    MskRecordTime now;
} MskStorageFacts;

/** msk_storage_objection: Returns: (static) (nullable) why the evidence or the operator's wishes do
 *  not let the host be fenced now. storage_watch.h has the conditions that need the planner. */
const char *msk_storage_objection(const MskStorageFacts *facts);

/** msk_storage_may_close: whether the engine keeps the scheduler from choosing it, or soon will.
 *  It does the same for a dead uplink. */
bool msk_storage_may_close(const MskHostRecord *record);

/** msk_storage_wanted_closure: Returns: OPEN or CLOSED; the present one if nothing is due. */
MskClosure msk_storage_wanted_closure(const MskHostRecord *record, const MskHostSettings *settings,
                                      MskRecordTime now);

/** msk_storage_may_fail: whether the host's state lets a lost storage get it fenced. */
bool msk_storage_may_fail(const MskHostRecord *record);
