/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * blocklist_watch: takes a host off Ceph's blocklist once that is safe.
 *
 *   the intent is stored ─▶ "off" ─▶ its instances run elsewhere ─▶ no stale QEMU ─▶ "on" ─▶ return
 *
 * A QEMU process that was cut off from Ceph all the time writes again as soon as the entry is gone.
 * So if the entry was the only proof, it stays until the host's own monitor shows that no such
 * process is left; old_guests.h ends those that are. A host that was really off has none, and its
 * entry has only released its locks.
 */

#include "engine/core/jobs.h"
#include "store/records/record_change.h"

/** msk_note_blocking: the changer that comes before each "off". @data: a bool, which is set to
 *  whether the agent may run: an "on" that is still under way could undo it unseen. */
bool msk_note_blocking(MskRecordChange *change, void *data);

/** msk_watch_blocklist: starts a job for the host if one is due. */
void msk_watch_blocklist(MskJobs *jobs, const MskHostRecord *record, MskRecordTime now);
