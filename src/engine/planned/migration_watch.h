/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * migration_watch: whether a migration that is under way is healthy. A large guest can take hours,
 * and so can the queue behind it, so by default only the lack of progress counts. Pure.
 */

#include "compute/cloud_records.h"

/* Times are on one monotonic clock. */
typedef struct {
    int64_t timeout_us;          /* [planned_work] migration_timeout; 0: none */
    int64_t patience_us_per_gib; /* of the backend */

    MskMigrationPhase phase; /* the last that was known */
    bool is_known;           /* by the last reading */
    int64_t noted_us;
    int64_t progress_us;
    int64_t copied_us; /* its duration without the queue */
    uint64_t size_bytes;
    uint64_t memory_low_bytes;
    uint64_t disk_low_bytes;
} MskMigrationWatch;

typedef enum {
    MSK_WATCH_GOES_ON,
    MSK_WATCH_OVERDUE, /* by the timeout; it is to be aborted */
    MSK_WATCH_STALLED, /* the same for lack of progress */
    MSK_WATCH_LOST,    /* it has long shown no progress, and cannot be aborted or be seen */
} MskWatchVerdict;

MskMigrationWatch msk_migration_watch(int64_t timeout_us, int64_t patience_us_per_gib,
                                      int64_t now_us);

void msk_migration_watch_note(MskMigrationWatch *self, const MskMigrationProgress *progress,
                              int64_t now_us);

/** msk_migration_watch_patience_us: how long it may show no progress. */
int64_t msk_migration_watch_patience_us(const MskMigrationWatch *self);

/** msk_migration_watch_judge: at the time of the last note. */
MskWatchVerdict msk_migration_watch_judge(const MskMigrationWatch *self);
