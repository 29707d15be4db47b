/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * daemon_pool: makes calls to any number of libvirt daemons, each with a time limit.
 *
 *   caller ──▶ slot of the daemon (bounded) ──▶ thread that makes the call ──▶ libvirtd
 *     └────────── waits, but not beyond the deadline ◀──────────┘
 *
 * A libvirt call cannot be cancelled. So each runs on a thread of its own, and a caller whose
 * deadline passes leaves it behind and drops the connection. While two calls to a daemon are left
 * behind, further ones fail at once: a daemon that hangs holds up neither its callers for long nor
 * those of other daemons. A listing has the time limit for each domain, and listings that are left
 * behind stop only further listings. A connection is opened when it is first needed, kept, and
 * opened anew after the daemon was restarted, or when opening it has taken far too long.
 *
 * Connections to other machines are probed while idle, through the default main context. Local
 * ones are not: an idle program sleeps.
 *
 * Threads: any thread may call.
 */

#include "compute/server.h"

typedef struct MskLibvirt MskLibvirt;

typedef struct {
    unsigned call_timeout_ms;    /* from 1 */
    unsigned max_calls_per_host; /* from 3; calls to one daemon at a time */
} MskLibvirtOptions;

MskLibvirt *msk_libvirt_new(const MskLibvirtOptions *options);
/** msk_libvirt_free: @self: (nullable); no call may be under way. Calls that were left behind end
 *  by themselves. */
void msk_libvirt_free(MskLibvirt *self);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(MskLibvirt, msk_libvirt_free)

/**
 * msk_libvirt_greet: connects to the daemon in the background, and logs when it cannot be reached
 * and when it was. A wrong URI then shows before a domain has crashed.
 */
void msk_libvirt_greet(MskLibvirt *self, const char *uri);
