/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * monitor_notes: coordinates the monitors of a cluster with remote nodes, which Corosync does not
 * reach. Each monitor keeps a note in a Pacemaker attribute of its own node. Pacemaker removes it
 * when the host is lost.
 *
 *   "running;told 2 h3 1766508600;told 0 h5 1766508700"   see msk_host_message(); UTC seconds
 *   "stopped;…"                                           a monitor that was stopped cleanly
 *
 * Pure. Threads: any; belongs to whoever holds it.
 */

#include "cluster/cluster_state.h"

typedef struct MskMonitorNotes MskMonitorNotes;

/** msk_monitor_notes_new: @own_name: (static) of this host. */
MskMonitorNotes *msk_monitor_notes_new(const char *own_name);
/** msk_monitor_notes_free: @self: (nullable) */
void msk_monitor_notes_free(MskMonitorNotes *self);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(MskMonitorNotes, msk_monitor_notes_free)

/**
 * msk_monitor_notes_read: takes the notes from @state.
 * @told: called for what this monitor has not known yet; @text is valid for the call.
 *
 * Returns: how many monitors report before this one: those on full members, then those on remote
 *   nodes by name. -1: unknown, as its own note is not there.
 */
int msk_monitor_notes_read(MskMonitorNotes *self, const MskClusterState *state,
                           void (*told)(const char *text, void *data), void *data);

/** msk_monitor_notes_add: @text: what this monitor tells the others, of msk_host_message(). */
void msk_monitor_notes_add(MskMonitorNotes *self, const char *text, int64_t real_us);

/** msk_monitor_notes_text: Returns: (transfer full) the note that its own host should have. */
char *msk_monitor_notes_text(const MskMonitorNotes *self, bool is_running);
