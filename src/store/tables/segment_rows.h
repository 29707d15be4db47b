/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* segment_rows: the table failover_segments. */

#include "store/tables/page.h"
#include "store/tables/segment.h"

typedef struct {
    const char *recovery_method; /* (nullable) each: NULL is any */
    const char *service_type;
    int enabled; /* -1 any, 0, 1 */
} MskSegmentFilter;

#define MSK_SEGMENT_FILTER_ANY ((MskSegmentFilter){.enabled = -1})

/** msk_store_segment_create: @segment: (inout) name, service_type, description, recovery_method,
 *  enabled are stored; uuid (when NULL), id and times are filled in. DONE, NAME_TAKEN. */
MskStoreResult msk_store_segment_create(MskStore *self, MskSegment *segment,
                                        GError **error) G_GNUC_WARN_UNUSED_RESULT;
/** msk_store_segment_get: DONE with @ret (transfer full), NOT_FOUND. */
MskStoreResult msk_store_segment_get(MskStore *self, const char *uuid, MskSegment **ret,
                                     GError **error) G_GNUC_WARN_UNUSED_RESULT;
/** msk_store_segment_list: (element-type MskSegment). DONE, NOT_FOUND (marker). */
MskStoreResult msk_store_segment_list(MskStore *self, const MskSegmentFilter *filter,
                                      const MskPage *page, GPtrArray **ret,
                                      GError **error) G_GNUC_WARN_UNUSED_RESULT;

typedef enum {
    MSK_SEGMENT_NAME = 1 << 0,
    MSK_SEGMENT_SERVICE_TYPE = 1 << 1,
    MSK_SEGMENT_DESCRIPTION = 1 << 2,
    MSK_SEGMENT_RECOVERY_METHOD = 1 << 3,
    MSK_SEGMENT_ENABLED = 1 << 4,
} MskSegmentFields;

/**
 * msk_store_segment_update:
 * @segment: (inout) the row with its uuid gets the fields in @fields, and @segment all of the row
 *   as it is then. updated_at moves only when a value changes.
 * Returns: DONE, NOT_FOUND, IN_USE, NAME_TAKEN, looked for in this order.
 */
MskStoreResult msk_store_segment_update(MskStore *self, MskSegment *segment,
                                        MskSegmentFields fields,
                                        GError **error) G_GNUC_WARN_UNUSED_RESULT;
/** msk_store_segment_delete: with its hosts. DONE, NOT_FOUND, IN_USE. */
MskStoreResult msk_store_segment_delete(MskStore *self, const char *uuid,
                                        GError **error) G_GNUC_WARN_UNUSED_RESULT;
