/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * fence_agent: runs a program of the fence-agents package once. Its options go to its standard
 * input, never to its command line or environment, where every user of the machine could read them.
 *
 * Threads: any; calls are independent of one another.
 * Source: fence-agents, doc/FenceAgentAPI.md: exit statuses; status ends with 2 when it is off.
 */

#include "fence/fence_plan.h"
#include "fence/proof.h"

typedef enum {
    MSK_FENCE_VERB_OFF,
    MSK_FENCE_VERB_ON,
    MSK_FENCE_VERB_STATUS,
    MSK_FENCE_VERB_REBOOT,   /* in one step (method=cycle), not as off and on */
    MSK_FENCE_VERB_METADATA, /* finds out whether the agent has a status action */
} MskFenceVerb;

typedef enum {
    MSK_FENCE_DONE,      /* it succeeded; for status: the host is on */
    MSK_FENCE_IS_OFF,    /* status: the host is off */
    MSK_FENCE_ERROR,     /* it failed, or could not be started */
    MSK_FENCE_TIMEOUT,   /* it was killed because it took too long, or was cancelled */
    MSK_FENCE_NO_STATUS, /* metadata: its list of actions lacks status */
} MskFenceResult;

/** msk_fence_verb_name: Returns: (static) as agents take it. */
const char *msk_fence_verb_name(MskFenceVerb verb);

/**
 * msk_fence_agent_proves: what a successful fencing with @agent shows. Metadata do not say that.
 *
 * Returns: %MSK_PROOF_CRASH_DUMP for fence_kdump, which only waits for a message of the crash
 *   kernel. %MSK_PROOF_WATCHDOG for the agents of sbd, whose status is "off" as soon as a message
 *   is written, before the host has read it. %MSK_PROOF_NONE for agents such as fence_scsi, which
 *   take a disk or a port away, and leave the instances running. Else %MSK_PROOF_POWERED_OFF.
 */
MskProofKind msk_fence_agent_proves(const char *agent);

/** msk_fence_agent_is_bmc: whether @agent talks to the host's own management controller, which
 *  shares the host's power supply. */
bool msk_fence_agent_is_bmc(const char *agent);

typedef struct {
    const char *directory; /* of the agents, such as "/usr/sbin" */
    const MskFenceDevice *device;
    MskFenceVerb verb;
    int cancel_fd; /* the run ends early once this is readable; -1: none */
} MskFenceAgentRun;

/**
 * msk_fence_agent_run: Blocks until the agent has ended, or timed out; then it and what it
 * started are killed.
 * @ret_output: (out) (transfer full) the masked end of what it wrote, or why it could not be run.
 *   To mask it, the device's password_script may run once more.
 */
MskFenceResult msk_fence_agent_run(const MskFenceAgentRun *run, char **ret_output);
