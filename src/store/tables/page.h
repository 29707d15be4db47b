/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* page: sorting and paging of the lists that the API serves. */

#include "store/db/store.h"

typedef enum {
    MSK_STORE_SEGMENTS,
    MSK_STORE_HOSTS,
    MSK_STORE_NOTIFICATIONS,
    MSK_STORE_VMOVES,
} MskStoreTable;

/** msk_store_sort_key_known: whether @key is a column by which the list can be sorted. */
bool msk_store_sort_key_known(MskStoreTable table, const char *key);

typedef struct {
    const char *key; /* msk_store_sort_key_known */
    bool descending;
} MskSort;

/* One page of a list. created_at and id follow the given keys where missing, in the direction of
 * the first key (descending without keys), so that the order is always complete. */
typedef struct {
    const MskSort *sorts; /* (nullable) when n_sorts is 0 */
    size_t n_sorts;
    int64_t limit;           /* -1: no limit */
    int64_t marker;          /* 0: from the start; else the id after which the list goes on */
    const char *marker_uuid; /* (nullable) the same by the uuid; marker is 0 then */
} MskPage;

/* Each list: @page (nullable) NULL is all rows in default order. @ret: (out) (transfer full), a
 * GPtrArray that frees its elements. NOT_FOUND when the marker's row does not exist. */
