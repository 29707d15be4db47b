/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * views: records as the REST API shows them. Each returns a new JSON object.
 * Pure; any thread.
 * Source: upstream masakari/objects/ (order of fields), api/openstack/ha/views/hosts.py.
 *
 *   segment       {"id": n, "uuid": s, "name": s, "service_type": s, "enabled": b,
 *                  "description": s|null, "recovery_method": s, times}
 *   host          {"id": n, "uuid": s, "name": s, "failover_segment_id": s,
 *                  "failover_segment": segment, "type": s, "reserved": b, "control_attributes": s,
 *                  "on_maintenance": b, times}
 *   notification  {"id": n, "notification_uuid": s, "generated_time": t, "source_host_uuid": s,
 *                  "type": s, "payload": {s: s}, "status": s, ["recovery_workflow_details": […],]
 *                  "failover_segment_uuid": s, "message": s|null, times}
 *   vmove         {"id": n, "uuid": s, "notification_uuid": s, "instance_uuid": s,
 *                  "instance_name": s, "source_host": s|null, "dest_host": s|null,
 *                  "start_time": t|null, "end_time": t|null, "type": s|null, "status": s|null,
 *                  "message": s|null, times}
 *   times         "created_at": t, "updated_at": t|null, "deleted_at": t|null, "deleted": b
 */

#include "api/json_body.h"
#include "store/tables/notification.h"

/** msk_view_segment: @record: a MskSegment. */
json_t *msk_view_segment(const void *record);
/** msk_view_host: @record: a MskHost with its segment. */
json_t *msk_view_host(const void *record);
/** msk_view_notification: @record: a MskNotification. */
json_t *msk_view_notification(const void *record);
/** msk_view_vmove: @record: a MskVmove. */
json_t *msk_view_vmove(const void *record);

/** msk_view_notification_detail: with how far the recovery is; @flows: (nullable) (element-type
 *  MskFlowProgress). */
json_t *msk_view_notification_detail(const MskNotification *notification, const GPtrArray *flows);
