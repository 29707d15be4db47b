/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* guest_rows: the instances of plain KVM hosts. Every write is LOST unless @ref is valid. */

#include "store/records/claims.h"

/* A virtual machine as it was defined on a host when that was read last. */
typedef struct {
    char *uuid;
    char *name;
    char *definition; /* libvirt's XML; it may hold passwords */
    uint64_t memory_mib;
    int64_t priority; /* the highest is started first */
    bool running;     /* it ran, or had just crashed */
    bool autostart;   /* remembered here by an earlier release, and not in its metadata yet */
    bool moved;       /* it was taken to another host since */
} MskStoredGuest;

void msk_stored_guest_free(MskStoredGuest *self);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(MskStoredGuest, msk_stored_guest_free)

/** msk_stored_guest_find: @guests: (element-type MskStoredGuest) Returns: (nullable) */
const MskStoredGuest *msk_stored_guest_find(const GPtrArray *guests, const char *uuid);

/** msk_store_guests_save: @guests: (element-type MskStoredGuest) replace what was known of @host.
 *  Writes only what differs. Returns: DONE; IN_USE when the host is off. */
MskStoreResult msk_store_guests_save(MskStore *self, const MskClaimRef *ref, const char *host,
                                     const GPtrArray *guests,
                                     GError **error) G_GNUC_WARN_UNUSED_RESULT;
/** msk_store_guests_list: @ret: (element-type MskStoredGuest) those of @host, in the order in which
 *  they are started. Returns: DONE. */
MskStoreResult msk_store_guests_list(MskStore *self, const char *host, GPtrArray **ret,
                                     GError **error) G_GNUC_WARN_UNUSED_RESULT;
/** msk_store_guest_moved: from now on @guest of @host belongs to the host @to, and is there as it
 * was to be. @runs_again: whether @to has answered since it was off. Returns: DONE; IN_USE when @to
 * is off otherwise: the guest still has to be moved. */
MskStoreResult msk_store_guest_moved(MskStore *self, const MskClaimRef *ref, const char *host,
                                     const MskStoredGuest *guest, const char *to, bool runs_again,
                                     GError **error) G_GNUC_WARN_UNUSED_RESULT;
/** msk_store_host_set_off: @off: it was turned off, and its guests are started elsewhere; false: it
 *  runs again, and has none of those that were moved. Returns: DONE. */
MskStoreResult msk_store_host_set_off(MskStore *self, const MskClaimRef *ref, const char *host,
                                      bool off, GError **error) G_GNUC_WARN_UNUSED_RESULT;

/** msk_store_host_is_off: @ret: (out) see msk_store_host_set_off(). Returns: DONE. */
MskStoreResult msk_store_host_is_off(MskStore *self, const char *host, bool *ret,
                                     GError **error) G_GNUC_WARN_UNUSED_RESULT;

typedef enum {
    MSK_BOOT_SAME,
    MSK_BOOT_DRIFTED, /* the same boot, but the stored time should be corrected */
    MSK_BOOT_NEW,
} MskBoot;

/** msk_store_boot_compare: @uptime_s: of @host, just read. Returns: DONE. */
MskStoreResult msk_store_boot_compare(MskStore *self, const char *host, int64_t uptime_s,
                                      MskBoot *ret, GError **error) G_GNUC_WARN_UNUSED_RESULT;
/** msk_store_boot_save: from now on that boot is the same. Returns: DONE. */
MskStoreResult msk_store_boot_save(MskStore *self, const MskClaimRef *ref, const char *host,
                                   int64_t uptime_s, GError **error) G_GNUC_WARN_UNUSED_RESULT;

typedef struct {
    char *name;
    char *uuid;         /* (nullable) as segment_uuid */
    char *segment_uuid; /* (nullable) NULL: it is no host any more, and guests of it are known */
    bool protected;     /* it is in service, in an enabled segment */
    bool alone;         /* its segment has no other host */
    bool on_maintenance;
    bool failed;     /* it is on maintenance because it failed */
    bool recovering; /* it was reported as failed, and that is not decided yet */
    bool off;        /* see msk_store_host_set_off() */
} MskGuestHost;

void msk_guest_host_free(MskGuestHost *self);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(MskGuestHost, msk_guest_host_free)

/** msk_store_guest_hosts_list: @ret: (element-type MskGuestHost) all hosts. Returns: DONE. */
MskStoreResult msk_store_guest_hosts_list(MskStore *self, GPtrArray **ret,
                                          GError **error) G_GNUC_WARN_UNUSED_RESULT;
