/* SPDX-License-Identifier: Apache-2.0 */
#include "fence/fence_host.h"

#include <string.h>

#include "base/error.h"
#include "base/task.h"
#include "fence/blocklist.h"
#include "fence/fence_agent.h"

#define MAX_POLLS        5u
#define MAX_FAILED_POLLS 2u /* each can take as long as the agent's own time-out */
#define POLL_PAUSE_US    (2 * (int64_t) G_USEC_PER_SEC) /* a machine takes a moment to go down */
#define POWER_ON_ROUNDS  6u
#define BMC_BOOT_US      (20 * (int64_t) G_USEC_PER_SEC) /* between these rounds */

typedef struct {
    const MskFenceRequest *request;
    bool is_stopped;
    char *failure;                        /* (nullable) why the last device did not confirm */
    char *cut_off;                        /* (nullable) see blocklist.h */
    char *refusal[MSK_FENCE_MAX_DEVICES]; /* (nullable) the output of a device's failed "off" */
    bool hangs[MSK_FENCE_MAX_DEVICES];    /* its "status" ran into the time-out */
    bool may_have_switched[MSK_FENCE_MAX_DEVICES]; /* an "off" has not found it off already */
} Fencing;

static void
fencing_clear(Fencing *self)
{
    g_free(self->failure);
    g_free(self->cut_off);
    for (size_t i = 0; i < G_N_ELEMENTS(self->refusal); i++) {
        g_free(self->refusal[i]);
    }
}
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(Fencing, fencing_clear)

static const MskFenceDevice *
device_at(const Fencing *self, unsigned index)
{
    return g_ptr_array_index(self->request->plan->devices, index);
}

/* Returns: the index of the first device of the next level, or the number of devices. */
static unsigned
end_of_level(const Fencing *self, unsigned first)
{
    unsigned end = first;

    while (end < self->request->plan->devices->len &&
           device_at(self, end)->level == device_at(self, first)->level) {
        end++;
    }
    return end;
}

static bool
pause_for(Fencing *self, int64_t delay_us)
{
    self->is_stopped = self->is_stopped || !self->request->wait(delay_us, self->request->data);
    return !self->is_stopped;
}

/* @line: (transfer full) */
static void
log_line(const Fencing *self, bool is_warning, char *line)
{
    if (self->request->log != NULL) {
        self->request->log(is_warning, line, self->request->data);
    }
    g_free(line);
}

static const char *
result_name(MskFenceVerb verb, MskFenceResult result)
{
    static const char *const names[] = {
        [MSK_FENCE_DONE] = "succeeded",
        [MSK_FENCE_IS_OFF] = "off",
        [MSK_FENCE_ERROR] = "failed",
        [MSK_FENCE_TIMEOUT] = "timed out",
        [MSK_FENCE_NO_STATUS] = "no status action",
    };

    return verb == MSK_FENCE_VERB_STATUS && result == MSK_FENCE_DONE ? "on" : names[result];
}

static void
note_failure(Fencing *self, unsigned index, MskFenceVerb verb, MskFenceResult result,
             const char *said)
{
    const MskFenceDevice *device = device_at(self, index);
    const char *output = *said != '\0' ? said : self->refusal[index];
    const char *what = result == MSK_FENCE_TIMEOUT     ? "did not answer in time"
                       : verb != MSK_FENCE_VERB_STATUS ? "failed"
                       : result == MSK_FENCE_DONE      ? "reports that the host is still on"
                                                       : "cannot report the power status";

    g_free(self->failure);
    self->failure = g_strdup_printf("%s of fencing level %u %s%s%s", device->agent, device->level,
                                    what, output != NULL ? ": " : "", output != NULL ? output : "");
}

static void
note_no_status(Fencing *self, unsigned index)
{
    g_free(self->failure);
    self->failure =
        g_strdup_printf("%s of fencing level %u has no action that reports the power status",
                        device_at(self, index)->agent, device_at(self, index)->level);
}

/* The library of fence-agents queries the status before it switches, and prints "Success: Already
 * OFF". A query of our own would delay every fencing. */
static void
note_switch(Fencing *self, unsigned index, MskFenceVerb verb, MskFenceResult result,
            const char *said)
{
    const MskFenceDevice *device = device_at(self, index);
    MskSwitched *switched = self->request->ret_switched;
    bool is_off = result == (verb == MSK_FENCE_VERB_OFF ? MSK_FENCE_DONE : MSK_FENCE_IS_OFF);

    if (verb == MSK_FENCE_VERB_OFF && strcasestr(said, "already off") == NULL) {
        self->may_have_switched[index] = true;
    }
    if (switched != NULL && is_off && self->may_have_switched[index] &&
        msk_fence_agent_proves(device->agent) == MSK_PROOF_POWERED_OFF) {
        *switched = MAX(*switched, device->is_identified ? MSK_SWITCHED_IDENTIFIED
                                                         : MSK_SWITCHED_UNIDENTIFIED);
    }
}

static void
tell(const Fencing *self, unsigned index, MskDeviceWord word, const char *failure, int64_t took_us)
{
    const MskFenceRequest *request = self->request;

    if (request->answered != NULL) {
        request->answered(device_at(self, index), word, failure, took_us, request->answered_data);
    }
}

/* An account that may only read fails to switch, and still tells the power. Whether the device
 * answers at all shows in the query that follows. */
static void
tell_refusal(const Fencing *self, unsigned index)
{
    bool is_switch = msk_fence_agent_proves(device_at(self, index)->agent) == MSK_PROOF_POWERED_OFF;

    tell(self, index, is_switch ? MSK_SAID_NO : MSK_SAID_NOTHING, self->failure, 0);
}

static void
tell_answer(const Fencing *self, unsigned index, MskFenceVerb verb, MskFenceResult result,
            int64_t took_us)
{
    bool has_failed = result == MSK_FENCE_ERROR || result == MSK_FENCE_TIMEOUT;

    if (verb != MSK_FENCE_VERB_STATUS) {
        if (has_failed) {
            tell_refusal(self, index);
        }
    } else if (has_failed) {
        tell(self, index, MSK_SAID_NOTHING, self->failure, 0);
    } else {
        tell(self, index, result == MSK_FENCE_IS_OFF ? MSK_SAID_OFF : MSK_SAID_ON, NULL, took_us);
    }
}

static MskFenceResult
run_agent(Fencing *self, unsigned index, MskFenceVerb verb)
{
    const MskFenceAgentRun run = {.directory = self->request->agents_dir,
                                  .device = device_at(self, index),
                                  .verb = verb,
                                  .cancel_fd = self->request->cancel_fd};
    g_autofree char *said = NULL;

    if (verb != MSK_FENCE_VERB_STATUS && self->request->is_held != NULL &&
        *self->request->is_held) {
        self->is_stopped = true;
    }
    if (!pause_for(self, 0)) {
        return MSK_FENCE_TIMEOUT;
    }
    if (run.device->distrust != NULL) {
        g_free(self->failure);
        self->failure = g_strdup(run.device->distrust);
        return MSK_FENCE_ERROR;
    }
    int64_t began_us = msk_now_us();
    MskFenceResult result = msk_fence_agent_run(&run, &said);

    log_line(self, false,
             g_strdup_printf("%s %s of host %s: %s%s%s", run.device->agent,
                             msk_fence_verb_name(verb), self->request->host,
                             result_name(verb, result), *said != '\0' ? ": " : "", said));
    note_failure(self, index, verb, result, said);
    tell_answer(self, index, verb, result, msk_now_us() - began_us);
    if (result == MSK_FENCE_IS_OFF && g_str_equal(run.device->agent, MSK_BLOCKLIST_AGENT)) {
        g_free(self->cut_off);
        self->cut_off = msk_cut_off_find(said);
    }
    note_switch(self, index, verb, result, said);
    if (verb == MSK_FENCE_VERB_STATUS) {
        self->hangs[index] = result == MSK_FENCE_TIMEOUT;
    } else {
        g_free(self->refusal[index]);
        self->refusal[index] =
            result != MSK_FENCE_DONE && *said != '\0' ? g_steal_pointer(&said) : NULL;
    }
    return result;
}

/* Runs after a failed status only: starting an agent takes time, and nearly all have a status. */
static bool
lacks_status(Fencing *self, unsigned index)
{
    const MskFenceAgentRun run = {.directory = self->request->agents_dir,
                                  .device = device_at(self, index),
                                  .verb = MSK_FENCE_VERB_METADATA,
                                  .cancel_fd = self->request->cancel_fd};
    g_autofree char *metadata = NULL;

    if (run.device->distrust != NULL || !pause_for(self, 0) ||
        msk_fence_agent_run(&run, &metadata) != MSK_FENCE_NO_STATUS) {
        return false;
    }
    note_no_status(self, index);
    return true;
}

static bool
await_power_off(Fencing *self, unsigned index)
{
    unsigned n_failed = 0;

    for (unsigned i = 0; i < MAX_POLLS && n_failed < MAX_FAILED_POLLS; i++) {
        if (i > 0 && !pause_for(self, POLL_PAUSE_US)) {
            return false;
        }
        MskFenceResult result = run_agent(self, index, MSK_FENCE_VERB_STATUS);

        if (result == MSK_FENCE_IS_OFF || result == MSK_FENCE_TIMEOUT) {
            return result == MSK_FENCE_IS_OFF;
        }
        if (result == MSK_FENCE_ERROR && n_failed++ == 0 && lacks_status(self, index)) {
            return false;
        }
    }
    if (n_failed == 0) {
        tell_refusal(self, index); /* it has accepted the request, and stays on */
    }
    return false;
}

static bool
switch_off(Fencing *self, unsigned index, bool is_retry)
{
    if (is_retry) {
        MskFenceResult status =
            self->hangs[index] ? MSK_FENCE_TIMEOUT : run_agent(self, index, MSK_FENCE_VERB_STATUS);

        if (status != MSK_FENCE_DONE) {
            return status == MSK_FENCE_IS_OFF;
        }
    }
    return run_agent(self, index, MSK_FENCE_VERB_OFF) == MSK_FENCE_DONE &&
           await_power_off(self, index);
}

/* @kind: what the device's success proves. */
static bool
fence_with_device(Fencing *self, unsigned index, MskProofKind kind, bool is_retry)
{
    if (kind == MSK_PROOF_POWERED_OFF) {
        return switch_off(self, index, is_retry);
    }
    if (kind == MSK_PROOF_CUT_OFF) {
        return switch_off(self, index, is_retry) && self->cut_off != NULL;
    }
    /* The "off" of fence_sbd succeeds at once if an earlier run has left its message on the disk,
     * although the host may not have read it yet. Its "reboot" always waits for msgwait. */
    MskFenceVerb verb = kind == MSK_PROOF_WATCHDOG ? MSK_FENCE_VERB_REBOOT : MSK_FENCE_VERB_OFF;

    return (!is_retry || kind == MSK_PROOF_NONE) && run_agent(self, index, verb) == MSK_FENCE_DONE;
}

static MskProof
proof_of_level(const Fencing *self, unsigned first, MskProofKind kind)
{
    g_autofree char *name = msk_fence_device_name(device_at(self, first));
    g_autofree char *source =
        g_strdup_printf("%s of fencing level %u", name, device_at(self, first)->level);

    return msk_proof_make(kind, source, g_get_real_time());
}

static MskProofKind
fence_with_level(Fencing *self, unsigned first, bool is_retry)
{
    MskProofKind weakest = MSK_PROOF_NONE;

    for (unsigned i = first; i < end_of_level(self, first); i++) {
        const char *agent = device_at(self, i)->agent;
        MskProofKind kind =
            self->request->ret_cut_off != NULL && g_str_equal(agent, MSK_BLOCKLIST_AGENT)
                ? MSK_PROOF_CUT_OFF
                : msk_fence_agent_proves(agent);

        if (!fence_with_device(self, i, kind, is_retry)) {
            return MSK_PROOF_NONE;
        }
        if (kind != MSK_PROOF_NONE &&
            (kind != MSK_PROOF_POWERED_OFF || weakest == MSK_PROOF_NONE)) {
            weakest = kind;
        }
    }
    if (weakest == MSK_PROOF_NONE) {
        g_free(self->failure);
        self->failure =
            g_strdup_printf("%s of fencing level %u leaves the host running; add a "
                            "device that turns it off",
                            device_at(self, first)->agent, device_at(self, first)->level);
    }
    return weakest;
}

static bool
fence_once(Fencing *self, bool is_retry, MskProof *ret)
{
    unsigned n_devices = self->request->plan->devices->len;

    for (unsigned first = 0; first < n_devices; first = end_of_level(self, first)) {
        MskProofKind kind = fence_with_level(self, first, is_retry);

        if (kind != MSK_PROOF_NONE) {
            *ret = proof_of_level(self, first, kind);
            return true;
        }
        if (!self->is_stopped && end_of_level(self, first) < n_devices) {
            log_line(
                self, true,
                g_strdup_printf("Host '%s' is not known to be off: %s; trying fencing level %u",
                                self->request->host, self->failure,
                                device_at(self, end_of_level(self, first))->level));
        }
    }
    return false;
}

bool
msk_fence_host(const MskFenceRequest *request, MskProof *ret, GError **error)
{
    g_auto(Fencing) self = {.request = request};

    g_assert(request->plan->devices->len > 0);
    if (fence_once(&self, false, ret) || fence_once(&self, true, ret)) {
        if (ret->kind == MSK_PROOF_CUT_OFF) {
            *request->ret_cut_off = g_steal_pointer(&self.cut_off);
        }
        return true;
    }
    if (!pause_for(&self, 0)) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT, "Fencing of host '%s' was cancelled",
                    request->host);
    } else {
        g_set_error(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE, "Host '%s' is not known to be off: %s",
                    request->host, self.failure);
    }
    return false;
}

/* Devices that cannot tell are left out: they switch no power. */
static MskFencePower
query_level(Fencing *self, unsigned first)
{
    MskFencePower power = MSK_FENCE_POWER_UNKNOWN;

    for (unsigned i = first; i < end_of_level(self, first); i++) {
        if (msk_fence_agent_proves(device_at(self, i)->agent) != MSK_PROOF_POWERED_OFF) {
            if (self->failure == NULL) {
                note_no_status(self, i);
            }
            continue;
        }
        MskFenceResult result = run_agent(self, i, MSK_FENCE_VERB_STATUS);

        if (result == MSK_FENCE_IS_OFF) {
            power = MSK_FENCE_POWER_OFF;
        } else if (result != MSK_FENCE_ERROR || !lacks_status(self, i)) {
            return result == MSK_FENCE_DONE ? MSK_FENCE_POWER_ON : MSK_FENCE_POWER_UNKNOWN;
        }
    }
    return power;
}

MskFencePower
msk_fence_query_power(const MskFenceRequest *request, MskProof *ret_proof, char **ret_reason)
{
    g_auto(Fencing) self = {.request = request};
    MskFencePower power = MSK_FENCE_POWER_UNKNOWN;

    *ret_proof = (MskProof){0};
    *ret_reason = NULL;
    for (unsigned first = 0; first < request->plan->devices->len;
         first = end_of_level(&self, first)) {
        MskFencePower of_level = query_level(&self, first);

        if (of_level == MSK_FENCE_POWER_OFF) {
            *ret_proof = proof_of_level(&self, first, MSK_PROOF_POWERED_OFF);
            g_free(*ret_reason);
            *ret_reason = msk_proof_describe(ret_proof);
            return MSK_FENCE_POWER_OFF;
        }
        if (power == MSK_FENCE_POWER_UNKNOWN) {
            power = of_level;
            g_free(*ret_reason);
            *ret_reason = g_strdup(self.is_stopped ? "the query was cancelled" : self.failure);
        }
        /* An outlet that says otherwise is another host's, or not this host's only one. */
        if (of_level == MSK_FENCE_POWER_ON &&
            msk_fence_agent_is_bmc(device_at(&self, first)->agent)) {
            break;
        }
    }
    return power;
}

bool
msk_fence_power_on(const MskFenceRequest *request, bool *ret_was_off, GError **error)
{
    g_auto(Fencing) self = {.request = request};
    g_autofree char *failure = NULL;
    bool is_switched = false; /* any device, so a BMC may be booting */
    unsigned n_switches = 0;

    for (unsigned round = 0;
         round == 0 || (failure != NULL && is_switched && round < POWER_ON_ROUNDS &&
                        pause_for(&self, BMC_BOOT_US));
         round++) {
        g_clear_pointer(&failure, g_free);
        for (unsigned i = request->plan->devices->len; i-- > 0;) {
            if (msk_fence_agent_proves(device_at(&self, i)->agent) != MSK_PROOF_POWERED_OFF) {
                continue;
            }
            n_switches++;
            if (run_agent(&self, i, MSK_FENCE_VERB_STATUS) == MSK_FENCE_DONE) {
                continue;
            }
            if (run_agent(&self, i, MSK_FENCE_VERB_ON) == MSK_FENCE_DONE) {
                is_switched = true;
            } else if (failure == NULL) {
                failure = g_strdup(self.failure);
            }
        }
    }
    if (self.is_stopped) {
        g_set_error_literal(error, MSK_ERROR, MSK_ERROR_CONFLICT, "it was cancelled");
    } else if (n_switches == 0) {
        g_set_error_literal(error, MSK_ERROR, MSK_ERROR_INVALID,
                            "none of its fence devices switches power");
    } else if (failure != NULL) {
        g_set_error_literal(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE, failure);
    }
    *ret_was_off = is_switched;
    return !self.is_stopped && n_switches > 0 && failure == NULL;
}
