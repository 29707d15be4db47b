/* SPDX-License-Identifier: Apache-2.0 */
#include "status/host_advice.h"

#include "engine/host/gates.h"

void
msk_host_advice_clear(MskHostAdvice *self)
{
    g_clear_pointer(&self->waits_for, g_free);
    g_clear_pointer(&self->command, g_free);
}

char *
msk_host_advice_remedy(const MskHostAdvice *self)
{
    return self->command != NULL ? g_strdup_printf("%s: %s", self->advice, self->command)
                                 : g_strdup(self->advice);
}

static MskHostAdvice
advise_failed(const MskHostRecord *status)
{
    const MskGate *gate = msk_gate_find(status->waits_for);
    bool has_ended = status->recovery_status == MSK_NOTIFICATION_ERROR ||
                     status->recovery_status == MSK_NOTIFICATION_FAILED;

    /* A cancelled recovery is not held any more. One that a gate gave up still needs its remedy. */
    if (gate != NULL && (!has_ended || gate->gives_up)) {
        return (MskHostAdvice){g_strdup_printf("gate '%s': %s", gate->name, status->wait_reason),
                               gate->advice, msk_gate_command(gate, status->host->name), true};
    }
    if (has_ended) {
        return (MskHostAdvice){
            g_strdup(status->recovery_message != NULL ? status->recovery_message
                                                      : "its recovery has failed"),
            "Remove the cause, then run",
            g_strconcat("masakari-manage recovery retry ", status->notification_uuid, NULL), true};
    }
    if (status->state == MSK_HOST_FENCING && status->proof_kind == NULL) {
        return (MskHostAdvice){g_strdup("its fence agents"),
                               "If they hang, make sure that the host is powered off and run",
                               msk_gate_command(msk_gate_find("fencing"), status->host->name),
                               false};
    }
    return (MskHostAdvice){0};
}

MskHostAdvice
msk_host_advise(const MskHostRecord *status)
{
    static const char *const advice[MSK_N_HOST_STATES] = {
        [MSK_HOST_DOWN] = "Repair and start the host, then run",
        [MSK_HOST_RETURNING] = "To take it back now, run",
        [MSK_HOST_DEGRADED] =
            "Start nova-compute there; the engine then takes the host back, or run",
        [MSK_HOST_MAINTENANCE] = "When the work is done, run",
    };

    if (status->state == MSK_HOST_IN_SERVICE) {
        return (MskHostAdvice){0};
    }
    if (advice[status->state] == NULL) {
        return advise_failed(status);
    }
    return (MskHostAdvice){
        g_strdup(status->wait_reason), advice[status->state],
        msk_command_for_host("masakari-manage host return HOST", status->host->name), false};
}
