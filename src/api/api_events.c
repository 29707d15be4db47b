/* SPDX-License-Identifier: Apache-2.0 */
#include "api/api_events.h"

#include <string.h>

#include "bus/rpc_envelope.h"

#define LOG_NAME "masakari.api.events"
#include "base/log.h"

static MskRpcContext
context_of(const MskApiCall *call)
{
    return (MskRpcContext){
        .credentials = &call->caller.credentials,
        .user_name = call->caller.user_name,
        .project_name = call->caller.project_name,
        .request_id = msk_log_request_id(),
        .global_request_id = msk_log_global_request_id(),
        .time_us = g_get_real_time(),
    };
}

MskEventSource
msk_api_event_source(const MskApiCall *call)
{
    return (MskEventSource){.notifier = call->settings->events, .context = context_of(call)};
}

static void
emit(const MskEventSource *source, const char *action, const char *phase, json_t *payload)
{
    g_autofree char *event = g_strconcat(action, phase, NULL);

    msk_event_notifier_emit(source->notifier, event, payload,
                            msk_rpc_context_of_event(&source->context));
}

/* The name of the Python function that would have failed: failover_segment_create for
 * "segment.create". */
static char *
function_name(const char *action)
{
    char *name = g_strconcat(g_str_has_prefix(action, "segment.") ? "failover_" : "", action, NULL);

    return g_strdelimit(name, ".", '_');
}

void
msk_api_emit_segment(const MskEventSource *source, const char *action, const MskSegment *segment,
                     const char *exception, const char *message)
{
    g_autofree char *function = function_name(action);
    const MskWireFault fault = {"masakari.db.sqlalchemy.api", function, exception, message};

    if (!msk_event_notifier_wanted(source->notifier)) {
        return;
    }
    emit(source, action, ".start", msk_wire_segment_payload(segment, NULL));
    if (exception == NULL) {
        emit(source, action, ".end", msk_wire_segment_payload(segment, NULL));
    } else {
        emit(source, action, ".error", msk_wire_segment_payload(segment, &fault));
    }
}

void
msk_api_emit_host(const MskEventSource *source, const char *action, const MskHost *host,
                  const char *exception, const char *message)
{
    g_autofree char *function = function_name(action);
    const MskWireFault fault = {"masakari.db.sqlalchemy.api", function, exception, message};

    if (!msk_event_notifier_wanted(source->notifier)) {
        return;
    }
    emit(source, action, ".start", msk_wire_host_payload(host, NULL));
    if (exception == NULL) {
        emit(source, action, ".end", msk_wire_host_payload(host, NULL));
    } else {
        emit(source, action, ".error", msk_wire_host_payload(host, &fault));
    }
}

void
msk_api_emit_notification(const MskApiCall *call, const MskNotification *notification,
                          const char *exception, const char *message)
{
    static const char action[] = "notification.create";
    const MskWireFault fault = {"masakari.db.sqlalchemy.api", "notification_create", exception,
                                message};
    const MskEventSource source = msk_api_event_source(call);
    MskNotification shown = *notification; /* its strings are lent */

    if (!msk_event_notifier_wanted(source.notifier)) {
        return;
    }
    shown.meta.id = 0; /* Python Masakari sends the event before the row has an id */
    emit(&source, action, ".start", msk_wire_notification_payload(&shown, NULL));
    if (exception == NULL) {
        emit(&source, action, ".end", msk_wire_notification_payload(&shown, NULL));
    } else {
        emit(&source, action, ".error", msk_wire_notification_payload(&shown, &fault));
    }
}

void
msk_api_wake_engines(const MskApiCall *call, const MskNotification *notification)
{
    const MskApiSettings *settings = call->settings;

    if (settings->wakeup_dir != NULL) {
        (void) msk_wakeup_send(settings->wakeup_dir); /* a lost one costs a poll */
    }
    if (settings->hints != NULL) {
        const MskRpcContext context = context_of(call);
        json_auto_t *sent_context = msk_rpc_context_of_request(&context);
        json_t *args =
            json_pack("{s:o}", "notification", msk_wire_notification(notification, NULL));
        json_auto_t *cast = msk_rpc_cast_new("process_notification", "1.0", args, sent_context);

        msk_bus_sender_push(settings->hints, MSK_BUS_CAST, settings->rpc_topic, msk_rpc_seal(cast));
    }
}
