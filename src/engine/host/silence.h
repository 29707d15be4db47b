/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * silence: what follows from the silence of a host that no monitor has reported. Pure.
 *
 * A living host is heard on two channels, which share nothing but its network and its kernel:
 *
 *   the backend   heartbeats of nova-compute, through RabbitMQ and a conductor; or its libvirtd
 *   check-ins     of its monitors, through Keystone and masakari-api
 *
 * Silence on a channel counts only while another host is heard there, so it counts anew after an
 * outage of the control plane. It never proves that a host is off; it only justifies querying the
 * host's verified fence device, and with [host_failure] fence_silent_hosts using it.
 *
 * A storage heartbeat (beat.h) is a third signal. While it advances the host is isolated, and keeps
 * its power. Once it has stopped, the other two need not be missed for as long.
 */

#include "engine/host/liveness.h"

typedef enum {
    MSK_SILENCE_NONE,      /* the host is heard, or its silence has another explanation */
    MSK_SILENCE_MISSING,   /* its fence devices are queried */
    MSK_SILENCE_BLOCKABLE, /* they do not answer, and Ceph's blocklist takes their place */
    MSK_SILENCE_FENCEABLE, /* it is fenced, whatever they say */
} MskSilenceGrade;

typedef struct {
    MskSilenceGrade grade;
    const char *reason; /* (static) (nullable) why the grade is not higher, for operators */
    MskRecordTime due;  /* when only time is lacking, the earliest moment of its fencing; else 0 */
    MskRecordTime grace_end; /* until then it may be booting after a power cut; else 0 */
} MskSilence;

/** msk_life_is_overdue: whether the backend has missed the host for long enough to look closer. */
bool msk_life_is_overdue(const MskLife *life);

/** msk_life_is_quiet: the same for so long that the host may be taken for missing. */
bool msk_life_is_quiet(const MskLife *life);

/** msk_contact_is_on_time: whether the next check-in of the host is not overdue yet. */
bool msk_contact_is_on_time(const MskHostContact *contact);

MskSilence msk_judge_silence(const MskHostRecord *record, const MskLifeCheck *check);

/** msk_note_startup_wait: for a host that has just been found missing. If it may still be booting,
 *  the end of that wait is stored once, so that it outlasts the engine. */
void msk_note_startup_wait(MskHostRecord *record, const MskLifeCheck *check, MskSilence silence);

/** msk_note_silent_wait: a missing host that does not count as failed has no attempt, which would
 *  say what it waits for. This stores that instead. Returns: whether the record has changed. */
bool msk_note_silent_wait(MskHostRecord *record, const MskLifeCheck *check);

/** msk_were_all_silent: whether both channels of every host have had a break since this one was
 * last heard, although they have not all booted. No record shows that, as nobody was taken for
 * missing. */
bool msk_were_all_silent(const MskLifeCheck *check);
