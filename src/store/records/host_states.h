/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * host_states: the table masakari_c_host_states.
 *
 * A host without a row is in service or on maintenance, as hosts.on_maintenance says. That column
 * also wins over a row that contradicts it, because Python Masakari and earlier releases of the API
 * change it without knowing of the row.
 */

#include "store/records/claims.h"
#include "store/records/instance_records.h"
#include "store/records/event.h"
#include "store/records/host_record.h"

/* One transaction on the status of a host. */
typedef struct {
    MskHostRecord *status;
    int64_t now_us;    /* by the database's clock */
    GPtrArray *events; /* (element-type MskEvent) stored with it; a new state adds its own */
    const char *user;  /* (nullable) for these events */
    bool retry_now;    /* the host's notification, which has ended, is to be tried again */
} MskHostChange;

/* Changes @change. It may be called again, with the same status.
 * Returns: false to leave everything as it is. */
typedef bool (*MskHostChanger)(MskHostChange *change, void *data);

typedef struct {
    MskHostRecord *status; /* as it is afterwards */
    MskHostState before;
    bool is_visible;   /* the REST API shows another on_maintenance or reserved now */
    GPtrArray *events; /* (element-type MskEvent) that were stored */
} MskHostChanged;

void msk_host_changed_clear(MskHostChanged *self);
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(MskHostChanged, msk_host_changed_clear)

/**
 * msk_store_host_change:
 * @ref: (nullable) NULL for an operator.
 * @ret: (out) zeroed before; set with DONE and IN_USE.
 *
 * When a host goes into service or on maintenance, its notification is not retried any more.
 * Returns: DONE, IN_USE (@changer has returned false), NOT_FOUND, LOST.
 */
MskStoreResult msk_store_host_change(MskStore *self, const MskClaimRef *ref, const char *host_uuid,
                                     MskHostChanger changer, void *data, MskHostChanged *ret,
                                     GError **error) G_GNUC_WARN_UNUSED_RESULT;

/** msk_store_host_record: Returns: DONE with @ret (transfer full), NOT_FOUND. */
MskStoreResult msk_store_host_record(MskStore *self, const char *host_uuid, MskHostRecord **ret,
                                     GError **error) G_GNUC_WARN_UNUSED_RESULT;

/** msk_store_host_records: @segment_uuid: (nullable) NULL for all hosts.
 *  @ret: (element-type MskHostRecord) the newest host first. Returns: DONE. */
MskStoreResult msk_store_host_records(MskStore *self, const char *segment_uuid, GPtrArray **ret,
                                      GError **error) G_GNUC_WARN_UNUSED_RESULT;

/* What the gates of all recoveries need. Its size depends on the number of failed hosts only. */
typedef struct {
    int64_t now_us;
    GPtrArray *troubled; /* MskHostRecord: neither in service nor on maintenance */
    /* MskNotification: those of hosts that are new or running, apart from each host's own. */
    GPtrArray *waiting;
    GPtrArray *pauses; /* MskPause */
    GHashTable *down;  /* a host's uuid to its MskDownCount; see instance_records.h */
    /* Segment's uuid to its number of hosts. Empty unless a host is suspect or waits for proof. */
    GHashTable *segment_sizes;
    unsigned n_hosts;
} MskHostOverview;

void msk_host_overview_clear(MskHostOverview *self);
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(MskHostOverview, msk_host_overview_clear)

/** msk_store_host_overview: @ret: (out) Returns: DONE. */
MskStoreResult msk_store_host_overview(MskStore *self, MskHostOverview *ret,
                                       GError **error) G_GNUC_WARN_UNUSED_RESULT;

/** msk_store_host_counts: @ret: (out) the number of hosts in each state. Returns: DONE. */
MskStoreResult msk_store_host_counts(MskStore *self, int64_t ret[MSK_N_HOST_STATES],
                                     GError **error) G_GNUC_WARN_UNUSED_RESULT;
