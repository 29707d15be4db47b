/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* notification_rows: the table notifications, which is also the queue of the engines. */

#include "store/tables/notification.h"
#include "store/tables/notification_status.h"
#include "store/tables/page.h"

#define MSK_STATUS_BIT(status) (1u << (status))

typedef struct {
    const char *source_host_uuid;      /* (nullable) each: NULL is any */
    const char *failover_segment_uuid; /* (nullable) */
    const char *type;                  /* (nullable) */
    unsigned statuses;                 /* 0 any, else MSK_STATUS_BIT()s */
    int64_t generated_since_us;        /* 0 any, else that or later */
} MskNotificationFilter;

/**
 * msk_store_notification_create:
 * @host_name: the name of the host that failed.
 * @duplicate_interval_s: [DEFAULT] duplicate_notification_detection_interval.
 * @notification: (inout) type, payload and generated_time_us are stored, as status "new"; uuid
 *   (when NULL), source_host_uuid, failover_segment_uuid, id, created_at are filled in, and
 *   generated_time_us keeps its fraction.
 *
 * In one transaction: finds the host, refuses one on maintenance, looks for a duplicate, inserts.
 * Maintenance that an engine has set does not count if the host's recovery has failed, if the host
 * is suspect or fencing, or, for types other than "PROCESS", if it is only degraded. A duplicate is
 * a row with the same type, host and payload (as JSON) whose generated_time is not before this
 * one's minus the interval, unless its recovery ended before this notification was generated: then
 * it is a separate failure. A row with exactly the same generated_time is always a duplicate.
 *
 * Returns: DONE, NOT_FOUND (no such host), ON_MAINTENANCE, DUPLICATE. When DONE, the row outlives
 *   a power cut.
 */
MskStoreResult msk_store_notification_create(MskStore *self, const char *host_name,
                                             int64_t duplicate_interval_s,
                                             MskNotification *notification,
                                             GError **error) G_GNUC_WARN_UNUSED_RESULT;
/** msk_store_notification_get: DONE with @ret (transfer full), NOT_FOUND. */
MskStoreResult msk_store_notification_get(MskStore *self, const char *uuid, MskNotification **ret,
                                          GError **error) G_GNUC_WARN_UNUSED_RESULT;
/** msk_store_notification_list: @filter: (nullable). (element-type MskNotification).
 *  DONE, NOT_FOUND (marker). */
MskStoreResult msk_store_notification_list(MskStore *self, const MskNotificationFilter *filter,
                                           const MskPage *page, GPtrArray **ret,
                                           GError **error) G_GNUC_WARN_UNUSED_RESULT;
/**
 * msk_store_notification_expire:
 * @age_s: rows new, running or error whose generated_time is older by the database's clock become
 *   failed, except those that an engine claimed less than @age_s ago and has not ended.
 * @ret_uuids: (out) (transfer full) (element-type char*) those that were changed now; at most 500,
 *   so call again while any are.
 */
MskStoreResult msk_store_notification_expire(MskStore *self, int64_t age_s, GPtrArray **ret_uuids,
                                             GError **error) G_GNUC_WARN_UNUSED_RESULT;

/* Of the notifications in one status. */
typedef struct {
    int64_t count;
    int64_t oldest_us; /* age of the oldest by the database's clock; 0 when there is none */
} MskQueueFigure;

/** msk_store_queue_figures: @ret: (out) of the statuses new, running and error; 0 for others. */
MskStoreResult msk_store_queue_figures(MskStore *self,
                                       MskQueueFigure ret[MSK_N_NOTIFICATION_STATUSES],
                                       GError **error) G_GNUC_WARN_UNUSED_RESULT;
