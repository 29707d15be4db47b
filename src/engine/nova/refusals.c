/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/nova/refusals.h"

#include <string.h>

#include "base/error.h"

#define POWER_CHANGE (MSK_REFUSES_STOP | MSK_REFUSES_START)
#define ANY_REQUEST  (MSK_REFUSES_EVACUATION | POWER_CHANGE)

static bool
has_never_run(const MskServer *server)
{
    return server->has_never_run;
}

static bool
has_share(const MskServer *server)
{
    return server->has_share;
}

static bool
has_vtpm(const MskServer *server)
{
    return server->demands.vtpm;
}

static bool
needs_owners_secret(const MskServer *server)
{
    return server->demands.owners_secret;
}

/* Nova has the statuses 400 and 409 for all kinds, so only its text tells them apart. */
static const struct {
    unsigned requests; /* MskRefused */
    MskRefusalKind kind;
    const char *answer;                           /* (nullable) a part of Nova's text */
    bool (*is_foreseen)(const MskServer *server); /* (nullable) */
    MskReason reason;                             /* with that */
} refusals[] = {
    /* Nova names the state, unless that is a launched_at of None. */
    {ANY_REQUEST, MSK_REFUSAL_PERMANENT, "is in an invalid state", has_never_run,
     MSK_REASON_NEVER_RAN},
    {MSK_REFUSES_EVACUATION, MSK_REFUSAL_PERMANENT, "that have shares", has_share,
     MSK_REASON_SHARE},
    {MSK_REFUSES_EVACUATION, MSK_REFUSAL_PERMANENT, "vTPM-enabled", has_vtpm, MSK_REASON_VTPM},
    {MSK_REFUSES_EVACUATION, MSK_REFUSAL_PERMANENT, .answer = "Ports that have accelerators"},
    /* Before Nova 26. */
    {MSK_REFUSES_EVACUATION, MSK_REFUSAL_PERMANENT, .answer = "with vDPA ports"},

    /* Nova accepts the start, and Barbican's default policy then refuses nova-compute the secret.
     */
    {MSK_REFUSES_START, MSK_REFUSAL_UNCERTAIN, NULL, needs_owners_secret, MSK_REASON_VTPM_SECRET},
    /* These three last until the last nova-compute is upgraded. */
    {MSK_REFUSES_EVACUATION, MSK_REFUSAL_UNCERTAIN, .answer = "instances that have accelerators"},
    {MSK_REFUSES_EVACUATION, MSK_REFUSAL_UNCERTAIN, .answer = "port-resource-request-groups"},
    {MSK_REFUSES_EVACUATION, MSK_REFUSAL_UNCERTAIN, .answer = "Unsupported RPC version"},

    {MSK_REFUSES_EVACUATION, MSK_REFUSAL_PASSING, .answer = "still in use"},
    {ANY_REQUEST, MSK_REFUSAL_PASSING, .answer = "in vm_state"},
    {ANY_REQUEST, MSK_REFUSAL_PASSING, .answer = "in task_state"},
    {POWER_CHANGE, MSK_REFUSAL_PASSING, .answer = "is not ready"},
    /* For an account without the role admin. */
    {POWER_CHANGE, MSK_REFUSAL_UNCERTAIN, .answer = "is locked"},
};

MskReason
msk_refusal_foresee(const MskServer *server, MskRefused request)
{
    for (size_t i = 0; i < G_N_ELEMENTS(refusals); i++) {
        if ((refusals[i].requests & request) != 0 && refusals[i].is_foreseen != NULL &&
            refusals[i].is_foreseen(server)) {
            return refusals[i].reason;
        }
    }
    return MSK_REASON_NONE;
}

MskRefusalKind
msk_refusal_kind(const GError *error, MskRefused request)
{
    if (error->code == MSK_ERROR_UNAVAILABLE) {
        return MSK_REFUSAL_PASSING;
    }
    for (size_t i = 0; i < G_N_ELEMENTS(refusals); i++) {
        if ((refusals[i].requests & request) != 0 && refusals[i].answer != NULL &&
            strstr(error->message, refusals[i].answer) != NULL) {
            return refusals[i].kind;
        }
    }
    return MSK_REFUSAL_UNCERTAIN;
}
