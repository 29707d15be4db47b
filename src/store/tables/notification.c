/* SPDX-License-Identifier: Apache-2.0 */
#include "store/tables/notification.h"

#include <jansson.h>
#include <string.h>

#define UUID_LENGTH 36

MskNotification *
msk_notification_copy(const MskNotification *self)
{
    MskNotification *copy = g_new0(MskNotification, 1);

    copy->meta = self->meta;
    copy->uuid = g_strdup(self->uuid);
    copy->generated_time_us = self->generated_time_us;
    copy->source_host_uuid = g_strdup(self->source_host_uuid);
    copy->type = g_strdup(self->type);
    copy->payload = g_strdup(self->payload);
    copy->status = self->status;
    copy->failover_segment_uuid = g_strdup(self->failover_segment_uuid);
    copy->message = g_strdup(self->message);
    return copy;
}

void
msk_notification_clear(MskNotification *self)
{
    g_free(self->uuid);
    g_free(self->source_host_uuid);
    g_free(self->type);
    g_free(self->payload);
    g_free(self->failover_segment_uuid);
    g_free(self->message);
    *self = (MskNotification){0};
}

void
msk_notification_free(MskNotification *self)
{
    if (self != NULL) {
        msk_notification_clear(self);
        g_free(self);
    }
}

char *
msk_notification_instance(const MskNotification *self)
{
    json_auto_t *payload =
        g_strcmp0(self->type, "VM") == 0 ? json_loads(self->payload, 0, NULL) : NULL;
    const char *text = json_string_value(json_object_get(payload, "instance_uuid"));

    if (text == NULL) {
        return NULL;
    }
    const char *colon = strrchr(text, ':');
    const char *uuid = colon != NULL ? colon + 1 : text;

    uuid += strspn(uuid, "{");
    size_t length = strcspn(uuid, "}");

    return length <= UUID_LENGTH ? g_strndup(uuid, length) : NULL;
}
