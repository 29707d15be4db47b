/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* failed_hosts: what the recovery of a host stores. */

#include "store/claims.h"
#include "store/vmove.h"

/* A row of vmoves, and what only our engines read of it. */
typedef struct {
    MskVmove *vmove;
    char *state;    /* (nullable) ASCII, up to 255 characters */
    int64_t age_us; /* since it was saved last, by the database's clock; set by the list */
} MskStoredMove;

void msk_stored_move_free(MskStoredMove *self);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(MskStoredMove, msk_stored_move_free)

/**
 * msk_store_moves_save: in one transaction.
 * @moves: (element-type MskStoredMove) with a uuid each: those that are not there yet are inserted,
 *   as of type "evacuation".
 * @claim_state: (nullable) saved with them, see msk_store_claim_save_state().
 * Returns: DONE, LOST. When DONE, it outlives a power cut.
 */
MskStoreResult msk_store_moves_save(MskStore *self, const MskClaimRef *ref, GPtrArray *moves,
                                    const char *claim_state,
                                    GError **error) G_GNUC_WARN_UNUSED_RESULT;
/** msk_store_moves_list: @ret: (element-type MskStoredMove) those of a notification, oldest first.
 *  Returns: DONE. */
MskStoreResult msk_store_moves_list(MskStore *self, const char *notification_uuid, GPtrArray **ret,
                                    GError **error) G_GNUC_WARN_UNUSED_RESULT;
/** msk_store_moves_list_unfinished: the same for those from a host that have failed or not ended,
 *  of any notification. */
MskStoreResult msk_store_moves_list_unfinished(MskStore *self, const char *source_host,
                                               GPtrArray **ret,
                                               GError **error) G_GNUC_WARN_UNUSED_RESULT;
/** msk_store_host_failed: puts the host on maintenance; it is no reserved host any more. What the
 *  claim's notification ends as decides whether the next report of the host is taken, see
 *  msk_store_notification_create(). Returns: DONE, LOST. */
MskStoreResult msk_store_host_failed(MskStore *self, const MskClaimRef *ref, const char *host_uuid,
                                     GError **error) G_GNUC_WARN_UNUSED_RESULT;
/** msk_store_host_impaired: puts the host on maintenance; a reserved one stays reserved.
 *  Returns: DONE, LOST. */
MskStoreResult msk_store_host_impaired(MskStore *self, const MskClaimRef *ref,
                                       const char *host_uuid,
                                       GError **error) G_GNUC_WARN_UNUSED_RESULT;
/**
 * msk_store_reserved_take: takes the newest reserved host of a segment that is not on maintenance,
 * so that no other failure gets it; once for each notification: asked again, it names the same one.
 * @refused: (nullable) the name of one that was returned: only older ones are taken.
 * @ret_name: (out) (transfer full)
 * @ret_taken: (out) (transfer full) (nullable) its uuid, if it was taken just now.
 * Returns: DONE, NOT_FOUND (there is none left), LOST.
 */
MskStoreResult msk_store_reserved_take(MskStore *self, const MskClaimRef *ref,
                                       const char *segment_uuid, const char *refused,
                                       char **ret_name, char **ret_taken,
                                       GError **error) G_GNUC_WARN_UNUSED_RESULT;
/** msk_store_reserved_return: the host that was taken for the claim's notification is a reserved
 *  one again. @ret_returned: (out) (transfer full) (nullable) its uuid, if there was one.
 *  Returns: DONE, LOST. */
MskStoreResult msk_store_reserved_return(MskStore *self, const MskClaimRef *ref,
                                         char **ret_returned,
                                         GError **error) G_GNUC_WARN_UNUSED_RESULT;

typedef struct {
    unsigned failed_in_segment; /* hosts with a notification of their failure since then */
    unsigned hosts_in_segment;
    unsigned failed;
    unsigned hosts;
    unsigned begun; /* other hosts from which VMs have begun to be moved since then */
} MskFailureCounts;

/** msk_store_count_failures: @host: the name of the one that asks. @since_us: those generated at
 *  that time or later. Returns: DONE. */
MskStoreResult msk_store_count_failures(MskStore *self, const char *segment_uuid, const char *host,
                                        int64_t since_us, MskFailureCounts *ret,
                                        GError **error) G_GNUC_WARN_UNUSED_RESULT;

/* A host that failed, and whose recovery by this engine or another of its kind has finished. */
typedef struct {
    char *notification_uuid; /* of its last failure */
    char *host;              /* its name */
    bool on_maintenance;
    bool taken;          /* its return was begun, by this engine or one that is gone */
    unsigned n_failures; /* since the time asked for */
    bool of_process;     /* only its nova-compute had failed */
    bool changed;        /* somebody has changed the host since its recovery */
} MskHostBack;

void msk_host_back_free(MskHostBack *self);

/**
 * msk_store_returns_list: the hosts of enabled segments that are on maintenance since a failure
 * that was recovered, or whose return was begun; without those that another living engine takes
 * back, and those with a notification that has not come to its end.
 * @since_us: failures since then are counted.
 * @ret: (element-type MskHostBack)
 * Returns: DONE.
 */
MskStoreResult msk_store_returns_list(MskStore *self, const char *engine_uuid, int64_t since_us,
                                      GPtrArray **ret, GError **error) G_GNUC_WARN_UNUSED_RESULT;

typedef enum {
    MSK_RETURN_MARK_BEGUN,      /* from now on it is this engine's while that lives */
    MSK_RETURN_MARK_IN_SERVICE, /* on_maintenance is cleared */
    MSK_RETURN_MARK_ENDED,
} MskReturnMark;

/** msk_store_return_mark: @notification_uuid: of MskHostBack. Returns: DONE; LOST when the host
 *  would not be listed any more, or, for all but the first mark, its return was not begun. */
MskStoreResult msk_store_return_mark(MskStore *self, const char *engine_uuid,
                                     const char *notification_uuid, MskReturnMark mark,
                                     GError **error) G_GNUC_WARN_UNUSED_RESULT;
