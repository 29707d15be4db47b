/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What history.c and history_storage.c share. */

#include "status/history.h"
#include "store/records/host_states.h"

/* While the entries are built. The tables own nothing. */
typedef struct {
    GPtrArray *entries;
    GHashTable *outages;      /* an instance's uuid to its last MskOutage */
    GHashTable *host_entries; /* a host's uuid to its last entry of a failure or a reboot */
    GHashTable *storage_entries;
    GHashTable *stalls;       /* as @outages, but these are only known from a storage report */
    MskHostOverview overview; /* read after the events */
} MskHistoryBuilder;

/* Where and when something failed. */
typedef struct {
    MskFailure failure;
    const char *host_uuid;
    const char *host; /* (nullable) */
    int64_t at_us;
} MskHistoryFailure;

MskHistoryEntry *msk_history_entry_for(MskHistoryBuilder *self, const MskHistoryFailure *failure);
MskOutage *msk_history_add_outage(MskHistoryEntry *entry, const char *uuid, int64_t start_us);
void msk_history_end_outage(MskOutage *outage, MskOutageState state, int64_t at_us,
                            const char *reason);

/** msk_history_note_storage_event: Returns: (nullable) the entry of the event. */
MskHistoryEntry *msk_history_note_storage_event(MskHistoryBuilder *self, const MskEvent *event);

/** msk_history_note_storage_records: @open: (inout) the entries and outages that have not ended. */
bool msk_history_note_storage_records(MskHistoryBuilder *self, MskStore *store, GHashTable *open,
                                      GError **error);

/** msk_history_take_over_stall: an instance that hung without its storage has been down since then.
 */
void msk_history_take_over_stall(MskHistoryBuilder *self, MskOutage *outage);
