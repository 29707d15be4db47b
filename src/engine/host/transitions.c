/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/transitions.h"

#include "engine/core/engine_metrics.h"
#include "engine/core/versioned_events.h"

#define LOG_NAME "masakari.engine.manager"
#include "base/log.h"

/* The state that the host had before it was reported; returning if it had been evacuated. */
#define AS_BEFORE MSK_N_HOST_STATES

/* An input that has no row for a state leaves the host in that state. */
static const struct {
    MskHostState from;
    MskHostInput input;
    MskHostState to;
} transitions[] = {
    {MSK_HOST_IN_SERVICE, MSK_INPUT_REPORTED, MSK_HOST_SUSPECT},
    {MSK_HOST_IN_SERVICE, MSK_INPUT_NEEDS_PROOF, MSK_HOST_FENCING},
    {MSK_HOST_IN_SERVICE, MSK_INPUT_SERVICE_DIED, MSK_HOST_DEGRADED},

    {MSK_HOST_SUSPECT, MSK_INPUT_NEEDS_PROOF, MSK_HOST_FENCING},
    {MSK_HOST_SUSPECT, MSK_INPUT_OFF, MSK_HOST_EVACUATING},
    {MSK_HOST_SUSPECT, MSK_INPUT_ALIVE, AS_BEFORE},
    {MSK_HOST_SUSPECT, MSK_INPUT_DRY_RUN, AS_BEFORE},

    {MSK_HOST_FENCING, MSK_INPUT_REPORTED, MSK_HOST_SUSPECT}, /* another attempt: all gates again */
    {MSK_HOST_FENCING, MSK_INPUT_OFF, MSK_HOST_EVACUATING},
    {MSK_HOST_FENCING, MSK_INPUT_ALIVE, AS_BEFORE},
    {MSK_HOST_FENCING, MSK_INPUT_DRY_RUN, AS_BEFORE},

    {MSK_HOST_EVACUATING, MSK_INPUT_EVACUATED, MSK_HOST_DOWN},
    {MSK_HOST_EVACUATING, MSK_INPUT_ALIVE, MSK_HOST_RETURNING},

    {MSK_HOST_DOWN, MSK_INPUT_REPORTED, MSK_HOST_SUSPECT},
    {MSK_HOST_DOWN, MSK_INPUT_ALIVE, MSK_HOST_RETURNING},

    {MSK_HOST_RETURNING, MSK_INPUT_REPORTED, MSK_HOST_SUSPECT},
    {MSK_HOST_RETURNING, MSK_INPUT_NEEDS_PROOF, MSK_HOST_FENCING},
    {MSK_HOST_RETURNING, MSK_INPUT_SILENT, MSK_HOST_DOWN},
    {MSK_HOST_RETURNING, MSK_INPUT_RESTORED, MSK_HOST_IN_SERVICE},

    {MSK_HOST_DEGRADED, MSK_INPUT_REPORTED, MSK_HOST_SUSPECT},
    {MSK_HOST_DEGRADED, MSK_INPUT_NEEDS_PROOF, MSK_HOST_FENCING},
    {MSK_HOST_DEGRADED, MSK_INPUT_RESTORED, MSK_HOST_IN_SERVICE},

    /* The API accepts no notification during maintenance. This is an older one that an operator
     * has retried, or that Python Masakari has left. */
    {MSK_HOST_MAINTENANCE, MSK_INPUT_REPORTED, MSK_HOST_SUSPECT},
    {MSK_HOST_MAINTENANCE, MSK_INPUT_RESTORED, MSK_HOST_IN_SERVICE},
};

static bool
is_undecided(MskHostState state)
{
    return state == MSK_HOST_SUSPECT || state == MSK_HOST_FENCING;
}

static void
forget_proof(MskHostRecord *status)
{
    g_clear_pointer(&status->proof_kind, g_free);
    g_clear_pointer(&status->proof_source, g_free);
    status->proof_us = 0;
}

static void
begin_failure(MskHostRecord *status, int64_t now_us)
{
    status->state_if_alive = status->state == MSK_HOST_DOWN ? MSK_HOST_RETURNING : status->state;
    g_clear_pointer(&status->notification_uuid, g_free); /* until a recovery adopts the host */
    status->reported_us = now_us;
    status->off_us = 0;
    status->release = MSK_RELEASE_NONE;
    forget_proof(status);
}

static void
enter(MskHostChange *change, MskHostState state, const char *cause)
{
    MskHostRecord *status = change->status;

    if (is_undecided(state) && !is_undecided(status->state)) {
        begin_failure(status, change->now_us);
    }
    if (state == MSK_HOST_EVACUATING) {
        status->evacuating_us = change->now_us;
        status->host->reserved = false;
    }
    msk_host_record_enter(status, state, cause, change->now_us);
}

bool
msk_host_apply(MskHostChange *change, MskHostInput input, const char *cause)
{
    MskHostRecord *status = change->status;

    if (input == MSK_INPUT_ALIVE) {
        forget_proof(status);
    }
    if (input == MSK_INPUT_SERVICE_DIED && is_undecided(status->state) &&
        status->state_if_alive == MSK_HOST_IN_SERVICE) {
        status->state_if_alive = MSK_HOST_DEGRADED;
    }
    for (size_t i = 0; i < G_N_ELEMENTS(transitions); i++) {
        if (transitions[i].from == status->state && transitions[i].input == input) {
            enter(change,
                  transitions[i].to == AS_BEFORE ? status->state_if_alive : transitions[i].to,
                  cause);
            return true;
        }
    }
    return false;
}

MskProof
msk_host_proof(const MskHostRecord *status)
{
    return status->proof_kind != NULL ? msk_proof_make(msk_proof_kind_from_name(status->proof_kind),
                                                       status->proof_source, status->proof_us)
                                      : (MskProof){0};
}

void
msk_host_add_proof(MskHostRecord *status, const MskProof *proof)
{
    if (proof->kind != MSK_PROOF_NONE && proof->when_us > status->proof_us) {
        forget_proof(status);
        status->proof_kind = g_strdup(msk_proof_kind_name(proof->kind));
        status->proof_source = g_strdup(proof->source);
        status->proof_us = proof->when_us;
    }
}

void
msk_host_announce(const MskRecoveryContext *context, const MskHostChanged *changed)
{
    for (unsigned i = 0; i < changed->events->len; i++) {
        const MskEvent *event = g_ptr_array_index(changed->events, i);
        g_autofree char *text = msk_event_text(event);

        log_info("%s", text);
        msk_engine_count_event(event);
    }
    if (changed->is_visible) {
        msk_engine_notify_host(context->events, changed->status->host);
    }
}
