/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * safety_gates: waits until the reported host may be evacuated. A server that still runs there
 * would run twice, and lose its disk.
 *
 *   armed, rate, storm ─▶ fencing: turn the host off ─▶ open
 *                            │ no device, or [fencing] fallback_to_heartbeat
 *                            └─▶ heartbeat: Nova hears no more of it ─▶ open
 *
 * Without OpenStack, fencing alone tells that a host is dead. While a gate holds, users read why in
 * the progress of the notification.
 */

#include "engine/core/recovery.h"
#include "store/failed_hosts.h"

typedef struct {
    MskRecovery *recovery;
    bool begun;    /* some of its servers are being evacuated: only its death counts any more */
    bool fenced;   /* a fence device has confirmed that it is off */
    bool unfenced; /* none has, and the heartbeat decides */
    bool lives;    /* it was started since it failed, without a cloud that would tell of it */
    const char *blocked_by; /* (static) (nullable) the gate that holds */
    int64_t asked_us;       /* when the gates were asked first, on msk_now_us() */
    int64_t proven_us;      /* when another report told that it is fenced, on msk_now_us(); or 0 */
    int64_t dead_us;        /* when it was known to be dead the last time, on msk_now_us() */
} MskSafetyGates;

/** msk_safety_gates_take_over: another engine had opened them, and was evacuating servers @age_us
 * ago.
 */
void msk_safety_gates_take_over(MskSafetyGates *self, int64_t age_us);

/** msk_safety_gates_wait: Blocks until all gates are open; may turn the host off. Returns: false
 * when the recovery is over. */
bool msk_safety_gates_wait(MskSafetyGates *self);

/** msk_safety_gates_are_fresh: whether the host cannot have booted since it was known to be dead.
 */
bool msk_safety_gates_are_fresh(const MskSafetyGates *self);

/** msk_safety_gates_check: asks Nova, or the host's libvirt daemon, whether the host is still dead,
 * if that was a while ago: it may have been started again. */
MskHostLife msk_safety_gates_check(MskSafetyGates *self);

/* ---- whether a gate is open; pure ------------------------------------------------------------ */

typedef struct {
    bool open;
    const char *gate; /* (static) as users know it */
    char *text;       /* (owned) what was looked at, and what came of it */
} MskGate;

void msk_gate_clear(MskGate *self);
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(MskGate, msk_gate_clear)

/** msk_gate_failures: holds while an operator wants no host to be recovered, while enough hosts are
 *  being recovered, or while more hosts than the configured share have failed: then the network or
 *  the monitors are a more likely reason. One host may always fail. */
MskGate msk_gate_failures(const MskHostSettings *settings, const MskFailureCounts *counts);

/** msk_gate_fencing: @confirmed: a device says that the host is off. @said: for users. */
MskGate msk_gate_fencing(bool confirmed, bool fallback, const char *said);

/** msk_gate_heartbeat: @reason: see msk_heartbeats_judge(). */
MskGate msk_gate_heartbeat(const char *host, MskHostLife life, const char *reason);
