/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* host_rows: the table hosts. */

#include "store/tables/host.h"
#include "store/tables/page.h"

typedef struct {
    const char *failover_segment_id; /* (nullable) each: NULL is any */
    const char *type;
    int on_maintenance; /* -1 any, 0, 1 */
    int reserved;       /* -1 any, 0, 1 */
} MskHostFilter;

#define MSK_HOST_FILTER_ANY ((MskHostFilter){.on_maintenance = -1, .reserved = -1})

/** msk_store_host_create: @host: (inout) name, type, control_attributes, failover_segment_id,
 *  reserved, on_maintenance are stored; uuid (when NULL), id, times and segment are filled in.
 *  DONE, NOT_FOUND (the segment), NAME_TAKEN. */
MskStoreResult msk_store_host_create(MskStore *self, MskHost *host,
                                     GError **error) G_GNUC_WARN_UNUSED_RESULT;
/** msk_store_host_get: @segment_uuid: (nullable) NULL for a host of any segment. The host's
 *  segment is filled in. DONE with @ret (transfer full), NOT_FOUND. */
MskStoreResult msk_store_host_get(MskStore *self, const char *segment_uuid, const char *uuid,
                                  MskHost **ret, GError **error) G_GNUC_WARN_UNUSED_RESULT;
/** msk_store_host_get_by_name: as msk_store_host_get. */
MskStoreResult msk_store_host_get_by_name(MskStore *self, const char *name, MskHost **ret,
                                          GError **error) G_GNUC_WARN_UNUSED_RESULT;
/** msk_store_host_list: (element-type MskHost) with their segments. DONE, NOT_FOUND (marker). */
MskStoreResult msk_store_host_list(MskStore *self, const MskHostFilter *filter, const MskPage *page,
                                   GPtrArray **ret, GError **error) G_GNUC_WARN_UNUSED_RESULT;

typedef enum {
    MSK_HOST_NAME = 1 << 0,
    MSK_HOST_TYPE = 1 << 1,
    MSK_HOST_CONTROL_ATTRIBUTES = 1 << 2,
    MSK_HOST_RESERVED = 1 << 3,
    MSK_HOST_ON_MAINTENANCE = 1 << 4,
    /* No field: the change is made although a notification of the segment is being processed. That
     * is safe for maintenance, which the permit reads before every act. */
    MSK_HOST_EVEN_IN_USE = 1 << 5,
} MskHostFields;

/** msk_store_host_update: as msk_store_segment_update, of the host with @host's uuid; a non-NULL
 *  failover_segment_id must be its segment. DONE, NOT_FOUND, IN_USE, NAME_TAKEN. */
MskStoreResult msk_store_host_update(MskStore *self, MskHost *host, MskHostFields fields,
                                     GError **error) G_GNUC_WARN_UNUSED_RESULT;
/** msk_store_host_remove: like msk_store_host_delete(), but IN_USE only while the host has an open
 *  notification itself, or may be the target of a running evacuation. */
MskStoreResult msk_store_host_remove(MskStore *self, const char *segment_uuid, const char *uuid,
                                     GError **error) G_GNUC_WARN_UNUSED_RESULT;
/** msk_store_host_delete: @segment_uuid: (nullable). DONE, NOT_FOUND, IN_USE. */
MskStoreResult msk_store_host_delete(MskStore *self, const char *segment_uuid, const char *uuid,
                                     GError **error) G_GNUC_WARN_UNUSED_RESULT;
