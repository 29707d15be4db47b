/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/beat.h"

#include "engine/settings/time_limits.h"

#define WRITE_US MSK_SECONDS(MSK_HEARTBEAT_INTERVAL_S)
/* A reading that takes longer may have waited for a write, so Ceph may be holding the next one. */
#define PROMPT_US MSK_SECONDS(1)
#define READ_US   MSK_SECONDS(1)
/* Between two readings that are further apart, Ceph may have stalled unseen. */
#define LONGEST_GAP_US MSK_SECONDS(10)

MskBeatTrack
msk_beat_track(const MskHeartbeatReport *report, const char *boot, int64_t now_us)
{
    MskBeatTrack self = {.report = *report, .decided_us = now_us};

    (void) g_strlcpy(self.boot, boot, sizeof self.boot); /* it is of that size */
    return self;
}

static bool
has_recent_reading(const MskBeatTrack *self, int64_t now_us)
{
    return self->read_us != 0 && now_us - self->read_us <= LONGEST_GAP_US;
}

/* Otherwise the object is not the one that the host wrote last, or the writer had failed before. */
static bool
was_written_until_the_end(const MskBeatTrack *self)
{
    return self->report.works && g_str_equal(self->value.boot, self->boot) &&
           self->value.counter >= self->report.counter;
}

/* Returns: PENDING if the readings do not decide it. */
static MskBeat
judge_readings(const MskBeatTrack *self, int64_t now_us)
{
    int64_t unchanged_us =
        self->unchanged_since_us != 0 ? self->read_us - self->unchanged_since_us : 0;
    bool advances = self->changed_us != 0 && self->read_us - self->changed_us < MSK_BEAT_STOPPED_US;

    if (self->is_useless) {
        return (MskBeat){.verdict = MSK_BEAT_UNKNOWN};
    }
    if (!has_recent_reading(self, now_us) || (unchanged_us < MSK_BEAT_STOPPED_US && !advances)) {
        return (MskBeat){.verdict = MSK_BEAT_PENDING};
    }
    if (advances) {
        bool serves =
            g_str_equal(self->value.boot, self->boot) && self->value.uplink != MSK_UPLINK_DEAD;

        return (MskBeat){.verdict = serves ? MSK_BEAT_ADVANCES : MSK_BEAT_ADVANCES_IN_VAIN};
    }
    if (!was_written_until_the_end(self)) {
        return (MskBeat){.verdict = MSK_BEAT_UNKNOWN};
    }
    return self->witnessed_us != 0 && self->read_us - self->witnessed_us < WRITE_US + READ_US
               ? (MskBeat){.verdict = MSK_BEAT_STOPPED, .stopped_us = unchanged_us}
               : (MskBeat){.verdict = MSK_BEAT_PENDING};
}

static void
note_verdict(MskBeatTrack *self, int64_t now_us)
{
    if (judge_readings(self, now_us).verdict > MSK_BEAT_PENDING) {
        self->decided_us = now_us;
    }
}

/* Ceph can answer reads while it takes no writes. When that ends, the first host to write again
 * must not make the whole time count against the others. */
static bool
has_nobody_written(const MskBeatTrack *self)
{
    return self->read_us - MAX(self->unchanged_since_us, self->witnessed_us) >= 2 * WRITE_US;
}

bool
msk_beat_track_add(MskBeatTrack *self, const MskHeartbeatReading *reading, int64_t now_us)
{
    bool follows = has_recent_reading(self, now_us);
    bool is_same = reading->value.counter == self->value.counter &&
                   g_str_equal(reading->value.boot, self->value.boot);

    self->is_useless =
        reading->result == MSK_HEARTBEAT_MISSING || reading->result == MSK_HEARTBEAT_INVALID;
    if (reading->result != MSK_HEARTBEAT_READ) {
        self->unchanged_since_us = 0;
        return false;
    }
    /* A counter that rises shows that the host runs, however busy Ceph is. */
    if (follows && !is_same) {
        self->changed_us = now_us;
    }
    if (reading->took_us > PROMPT_US) {
        self->unchanged_since_us = 0;
    } else if (!follows || !is_same || self->unchanged_since_us == 0 || has_nobody_written(self)) {
        self->unchanged_since_us = now_us;
    }
    self->value = reading->value;
    self->read_us = now_us;
    note_verdict(self, now_us);
    return follows && !is_same;
}

void
msk_beat_track_witness(MskBeatTrack *self, int64_t now_us)
{
    self->witnessed_us = now_us;
    note_verdict(self, now_us);
}

MskBeat
msk_beat_track_judge(const MskBeatTrack *self, int64_t now_us)
{
    MskBeat beat = judge_readings(self, now_us);

    if (beat.verdict == MSK_BEAT_PENDING && now_us - self->decided_us >= MSK_BEAT_PATIENCE_US) {
        beat.verdict = MSK_BEAT_UNKNOWN;
    }
    return beat;
}

/* A host can be isolated for days, and each round of readings starts an agent. */
int64_t
msk_beat_track_due_us(const MskBeatTrack *self, int64_t began_us)
{
    bool is_read = self->unchanged_since_us != 0;
    int64_t decisive_us = self->unchanged_since_us + MSK_BEAT_STOPPED_US;

    if ((is_read && self->read_us == self->changed_us) ||
        msk_beat_track_judge(self, began_us).verdict == MSK_BEAT_UNKNOWN) {
        return began_us + 2 * WRITE_US;
    }
    return is_read && self->read_us < decisive_us ? MIN(began_us + READ_US, decisive_us)
                                                  : began_us + READ_US;
}

bool
msk_beat_allows_blocklist(MskBeat beat)
{
    return beat.can_block && beat.verdict == MSK_BEAT_STOPPED &&
           beat.stopped_us >= MSK_BEAT_BLOCK_US;
}

bool
msk_beat_awaits_blocklist(MskBeat beat)
{
    return beat.can_block && !msk_beat_allows_blocklist(beat) &&
           (beat.verdict == MSK_BEAT_PENDING || beat.verdict == MSK_BEAT_STOPPED);
}
