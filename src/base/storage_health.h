/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* storage_health: what a probe says of a storage. */

#include <stdbool.h>

/* From good to bad: a domain has the health of its worst disk. */
typedef enum {
    MSK_STORAGE_OK,
    MSK_STORAGE_UNKNOWN, /* it cannot be checked; that neither begins nor ends an outage */
    MSK_STORAGE_HUNG,    /* the probe has not returned in time */
    MSK_STORAGE_FAILED,
    MSK_STORAGE_FULL,      /* it answers, and takes no writes: never the fault of one host */
    MSK_N_STORAGE_HEALTHS, /* keep last */
} MskStorageHealth;

static inline bool
msk_storage_is_broken(MskStorageHealth health)
{
    return health > MSK_STORAGE_UNKNOWN;
}
