/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * api_events: sends the versioned events of a change, and wakes the engines for a new
 * notification.
 *
 * Events come in pairs: "<resource>.<action>.start", then ".end" or ".error". A request that is
 * refused before it changes anything has none, as in the Python service.
 *
 * Threads: the one that answers the call. Nothing here waits for a broker.
 * Source: upstream masakari/objects/{segment,host,notification}.py, masakari/api/utils.py,
 * masakari/ha/api.py; names of exceptions from masakari/exception.py.
 */

#include "api/api_call.h"
#include "bus/rpc_context.h"
#include "bus/rpc_objects.h"

/* Where events go, and whose request they are about. Borrows everything. */
typedef struct {
    MskEventNotifier *notifier; /* (nullable) */
    MskRpcContext context;
} MskEventSource;

MskEventSource msk_api_event_source(const MskApiCall *call);

/*
 * @action: such as "segment.create". @exception: (nullable) the name of the Python exception
 * class for a failure, with @message; NULL on success.
 */
void msk_api_emit_segment(const MskEventSource *source, const char *action,
                          const MskSegment *segment, const char *exception, const char *message);
/** msk_api_emit_host: @host: with its segment. */
void msk_api_emit_host(const MskEventSource *source, const char *action, const MskHost *host,
                       const char *exception, const char *message);
void msk_api_emit_notification(const MskApiCall *call, const MskNotification *notification,
                               const char *exception, const char *message);

/** msk_api_wake_engines: wakes the engines for a new notification. */
void msk_api_wake_engines(const MskApiCall *call, const MskNotification *notification);
