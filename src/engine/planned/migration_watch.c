/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/planned/migration_watch.h"

#include "engine/settings/time_limits.h"

/* Bounds the product below, whatever a backend reports. */
#define MAX_GIB 65536u

MskMigrationWatch
msk_migration_watch(int64_t timeout_us, int64_t patience_us_per_gib, int64_t now_us)
{
    return (MskMigrationWatch){.timeout_us = timeout_us,
                               .patience_us_per_gib = patience_us_per_gib,
                               .noted_us = now_us,
                               .progress_us = now_us,
                               .memory_low_bytes = UINT64_MAX,
                               .disk_low_bytes = UINT64_MAX};
}

static bool
is_waiting(MskMigrationPhase phase)
{
    return phase == MSK_PHASE_PREPARING || phase == MSK_PHASE_QUEUED;
}

/* Local disks are copied first, and the memory is shown as 0 of 0 meanwhile. */
static bool
note_low(uint64_t *low_bytes, uint64_t total_bytes, uint64_t left_bytes)
{
    if (total_bytes == 0 || left_bytes >= *low_bytes) {
        return false;
    }
    *low_bytes = left_bytes;
    return true;
}

void
msk_migration_watch_note(MskMigrationWatch *self, const MskMigrationProgress *progress,
                         int64_t now_us)
{
    MskMigrationPhase before = self->phase;
    bool has_less_memory = note_low(&self->memory_low_bytes, progress->memory_total_bytes,
                                    progress->memory_left_bytes);
    bool has_less_disk =
        note_low(&self->disk_low_bytes, progress->disk_total_bytes, progress->disk_left_bytes);

    self->is_known = progress->phase != MSK_PHASE_UNKNOWN;
    self->phase = self->is_known ? progress->phase : before;
    if (!is_waiting(before) && !is_waiting(self->phase)) {
        self->copied_us += now_us - self->noted_us;
    }
    if (has_less_memory || has_less_disk || self->phase != before ||
        progress->phase == MSK_PHASE_QUEUED) {
        self->progress_us = now_us;
    }
    self->size_bytes =
        MAX(self->size_bytes, progress->memory_total_bytes + progress->disk_total_bytes);
    self->noted_us = now_us;
}

int64_t
msk_migration_watch_patience_us(const MskMigrationWatch *self)
{
    int64_t gib = (int64_t) MIN(self->size_bytes >> 30, MAX_GIB);

    return MAX(MSK_NO_PROGRESS_US, gib * self->patience_us_per_gib);
}

MskWatchVerdict
msk_migration_watch_judge(const MskMigrationWatch *self)
{
    bool is_idle = self->noted_us - self->progress_us > msk_migration_watch_patience_us(self);

    if (self->phase == MSK_PHASE_FINISHING) {
        return is_idle ? MSK_WATCH_LOST : MSK_WATCH_GOES_ON;
    }
    if (self->timeout_us > 0 && !is_waiting(self->phase)) {
        return self->copied_us > self->timeout_us ? MSK_WATCH_OVERDUE : MSK_WATCH_GOES_ON;
    }
    return !is_idle ? MSK_WATCH_GOES_ON : self->is_known ? MSK_WATCH_STALLED : MSK_WATCH_LOST;
}
