/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * versioned_events: notification.process.start, and .end or .error, and host.update for the hosts
 * that a recovery changes, for listeners of the message bus.
 *
 * As in the Python service the status in an end or error is "running": it is told before the row
 * is ended there. A disabled segment has no events, and a report that calls for no recovery of an
 * instance has no end.
 *
 * Threads: main.
 * Source: upstream masakari/engine/manager.py, masakari/engine/utils.py, masakari/objects/host.py.
 */

#include "bus/event_notifier.h"
#include "engine/core/triage.h"
#include "store/claims.h"
#include "store/host.h"
#include "store/store.h"

/** msk_engine_notifies: whether @triage is a case of which events tell. */
bool msk_engine_notifies(const MskTriage *triage);

/** msk_engine_notify_begin: @events: (nullable). A claim that was taken over is not told again. */
void msk_engine_notify_begin(MskEventNotifier *events, const MskClaim *claim);

/**
 * msk_engine_notify_end:
 * @events: (nullable); @recovered: whether a recovery was begun.
 * @why: of an outcome that is no success.
 */
void msk_engine_notify_end(MskEventNotifier *events, const MskNotification *notification,
                           bool recovered, MskNotificationStatus status, const char *why);

/** msk_engine_notify_host: @events: (nullable). @host: with its segment, as the engine has left its
 *  row. The Python service's engine tells of it in the name of the API; so does this one. */
void msk_engine_notify_host(MskEventNotifier *events, const MskHost *host);
