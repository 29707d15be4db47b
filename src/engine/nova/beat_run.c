/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/nova/beat_run.h"

#include "fence/proof.h"

static void
add_heartbeat(MskBeatRun *self, const MskBeatReading *reading)
{
    int64_t gap_us = reading->stamp - self->beat_stamp;

    if (self->since_us != 0 && gap_us > 0 && gap_us <= MSK_PROOF_FRESH_US &&
        self->quiet_before_us <= 2 * gap_us) {
        self->until_us = self->beat_after_us;
        self->quiet_before_us = self->quiet_us;
    } else {
        self->since_us = reading->is_up ? reading->asked_us : 0;
        self->until_us = self->quiet_before_us = 0;
    }
    self->beat_stamp = reading->stamp;
    self->beat_after_us = self->seen_us;
    self->quiet_us = 0;
}

void
msk_beat_run_add(MskBeatRun *self, const MskBeatReading *reading)
{
    if (reading->asked_us < self->seen_us) {
        return; /* an answer that came late */
    }
    if (reading->stamp == self->stamp) {
        self->quiet_us = MAX(self->quiet_us, reading->asked_us - self->changed_us);
    } else {
        if (!reading->is_edit) {
            add_heartbeat(self, reading);
        }
        self->stamp = reading->stamp;
        self->changed_us = reading->asked_us;
    }
    if (self->quiet_us > MSK_PROOF_FRESH_US || (!reading->is_up && !reading->is_forced_down)) {
        self->since_us = self->until_us = 0;
    }
    self->seen_us = reading->asked_us;
}
