/* SPDX-License-Identifier: Apache-2.0 */
#include "store/records/host_record.h"

const char *
msk_host_state_name(MskHostState state)
{
    static const char *const names[MSK_N_HOST_STATES] = {
        [MSK_HOST_IN_SERVICE] = "in_service",
        [MSK_HOST_SUSPECT] = "suspect",
        [MSK_HOST_FENCING] = "fencing",
        [MSK_HOST_EVACUATING] = "evacuating",
        [MSK_HOST_DOWN] = "down",
        [MSK_HOST_RETURNING] = "returning",
        [MSK_HOST_DEGRADED] = "degraded",
        [MSK_HOST_MAINTENANCE] = "maintenance",
    };

    g_assert((unsigned) state < MSK_N_HOST_STATES);
    return names[state];
}

bool
msk_host_state_is_failed(MskHostState state)
{
    return state == MSK_HOST_SUSPECT || state == MSK_HOST_FENCING || state == MSK_HOST_EVACUATING ||
           state == MSK_HOST_DOWN;
}

void
msk_host_record_enter(MskHostRecord *self, MskHostState state, const char *cause, int64_t now_us)
{
    self->state = state;
    self->since_us = now_us;
    g_free(self->cause);
    self->cause = g_strdup(cause);
    msk_host_record_wait(self, NULL, NULL, 0);
    /* The API refuses notifications of a host on maintenance. That of a suspect host may be a
     * false alarm, and a later one may bring the proof that it is off. */
    if (state != MSK_HOST_SUSPECT && state != MSK_HOST_FENCING) {
        self->host->on_maintenance = state != MSK_HOST_IN_SERVICE;
    }
}

void
msk_host_record_wait(MskHostRecord *self, const char *waits_for, const char *reason,
                     int64_t until_us)
{
    g_free(self->waits_for);
    g_free(self->wait_reason);
    self->waits_for = g_strdup(waits_for);
    self->wait_reason = g_strdup(reason);
    self->wait_until_us = until_us;
}

MskHostRecord *
msk_host_record_copy(const MskHostRecord *self)
{
    MskHostRecord *copy = g_memdup2(self, sizeof *self);

    copy->host = msk_host_copy(self->host);
    copy->cause = g_strdup(self->cause);
    copy->notification_uuid = g_strdup(self->notification_uuid);
    copy->proof_kind = g_strdup(self->proof_kind);
    copy->proof_source = g_strdup(self->proof_source);
    copy->waits_for = g_strdup(self->waits_for);
    copy->wait_reason = g_strdup(self->wait_reason);
    copy->recovery_message = g_strdup(self->recovery_message);
    return copy;
}

void
msk_host_record_free(MskHostRecord *self)
{
    if (self == NULL) {
        return;
    }
    msk_host_free(self->host);
    g_free(self->cause);
    g_free(self->notification_uuid);
    g_free(self->proof_kind);
    g_free(self->proof_source);
    g_free(self->waits_for);
    g_free(self->wait_reason);
    g_free(self->recovery_message);
    g_free(self);
}
