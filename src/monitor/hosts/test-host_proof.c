/* SPDX-License-Identifier: Apache-2.0 */

/*
 * Random histories of one host, its cluster and a monitor, second by second. Each boot of the host
 * is a new "life". Whenever the monitor has proof:
 *
 *   - the last life that the monitor has seen has ended, and so has the life that was fenced;
 *   - a proof that does not keep the host off is no older than 30 s and the error of the clocks;
 *   - the same holds for an engine with another clock that reads the proof from the payload.
 *
 * The model assumes what the documentation asks for: a host needs 30 s from power-on until it
 * joins the cluster, and the members' clocks differ by less than that.
 */

#include "monitor/hosts/host_memory.h"

#include <string.h>

#define SECOND INT64_C(1000000)

enum {
    N_HISTORIES = 200,
    START_S = 1000000,
    LENGTH_S = 1500,
    BOOT_S = 30,
    MAX_SKEW_S = 25,
    MAX_LAG_S = 15,
    WATCHDOG_S = 10,
};

typedef enum { IN_CLUSTER, ONLY_COROSYNC, LEFT_IN_ORDER, CUT_OFF, BOOTING, OFF } Phase;

typedef struct {
    GRand *random;
    int now_s;
    /* The host. */
    MskProofKind device; /* what the cluster's fencing does to it */
    Phase phase;
    int phase_s; /* since when */
    int life;
    int last_ended_life;
    bool runs_sbd;
    /* The cluster. */
    Phase shown; /* for Pacemaker, which notices a loss only at lost_s */
    int shown_life;
    int lost_s;
    MskProofKind fencing;
    int fenced_s;
    int fenced_life;
    int stamp_error_s; /* of the clock that has dated the fencing */
    bool has_history;
    int silent_until_s;
    bool only_lacks_quorum;
    int restarted_s;
    /* The monitor. */
    GHashTable *memories;
    int seen_life;
} World;

static unsigned n_proofs[MSK_PROOF_CONFIRMED + 1];

static int
pick(const World *self, int least, int most)
{
    return g_rand_int_range(self->random, least, most + 1);
}

static bool
once_in(const World *self, int seconds)
{
    return pick(self, 1, seconds) == 1;
}

static bool
is_member(Phase phase)
{
    return phase == IN_CLUSTER || phase == ONLY_COROSYNC;
}

static void
enter(World *self, Phase phase)
{
    if (is_member(self->phase) && !is_member(phase)) {
        self->lost_s = self->now_s + (phase == LEFT_IN_ORDER ? 0 : pick(self, 0, MAX_LAG_S));
    }
    if (phase == OFF || phase == BOOTING) {
        self->last_ended_life = self->life;
        self->life += phase == BOOTING;
    }
    /* sbd lets go of the watchdog when Pacemaker is stopped in good order. */
    self->runs_sbd = phase == IN_CLUSTER || (self->runs_sbd && phase == CUT_OFF);
    self->phase = phase;
    self->phase_s = self->now_s;
}

static void
fence(World *self, MskProofKind kind)
{
    bool is_vain = kind == MSK_PROOF_WATCHDOG && !self->runs_sbd;

    /* Pacemaker waits for the watchdog, and has long noticed the loss by then. */
    if (kind == MSK_PROOF_WATCHDOG &&
        (is_member(self->phase) || self->now_s < self->lost_s + WATCHDOG_S)) {
        return;
    }
    self->fencing = kind;
    self->fenced_s = self->now_s;
    self->fenced_life = is_vain ? 0 : self->life;
    self->has_history = true;
    self->stamp_error_s = once_in(self, 3) ? pick(self, -MAX_SKEW_S, MAX_SKEW_S) : 0;
    if (!is_vain) {
        enter(self, kind == MSK_PROOF_POWERED_OFF || kind == MSK_PROOF_CONFIRMED ? OFF : BOOTING);
    }
}

static void
change_host(World *self)
{
    if (self->phase == OFF) {
        if (once_in(self, 40)) {
            enter(self, BOOTING);
        }
    } else if (self->phase != BOOTING || self->now_s - self->phase_s >= BOOT_S) {
        Phase next = (Phase) pick(self, IN_CLUSTER, OFF);

        if (!is_member(self->phase) && once_in(self, 25)) {
            enter(self, IN_CLUSTER);
        } else if (once_in(self, 25) && (next != LEFT_IN_ORDER || is_member(self->phase))) {
            enter(self, next);
        }
    }
    if (once_in(self, is_member(self->phase) ? 300 : 20)) {
        fence(self, once_in(self, 8) ? MSK_PROOF_CONFIRMED : self->device);
    }
    if (is_member(self->phase) || self->now_s >= self->lost_s) {
        self->shown = self->phase;
        self->shown_life = self->life;
    }
}

static void
restart_monitor(World *self)
{
    g_autofree char *text = msk_host_memory_to_text(self->memories);

    g_hash_table_remove_all(self->memories);
    g_assert_true(msk_host_memory_from_text(self->memories, text, strlen(text), NULL));
}

static void
change_cluster(World *self)
{
    if (once_in(self, 150)) {
        self->only_lacks_quorum = once_in(self, 2);
        self->silent_until_s = self->now_s + pick(self, 1, once_in(self, 4) ? 200 : 10);
    }
    if (once_in(self, 100)) { /* Pacemaker is restarted, and gets the history from another member */
        self->restarted_s = self->now_s;
        self->stamp_error_s = pick(self, -MAX_SKEW_S, MAX_SKEW_S);
        self->has_history = self->fencing != MSK_PROOF_NONE && !once_in(self, 4);
    }
    if (once_in(self, 200)) {
        restart_monitor(self);
    }
}

static MskClusterState *
state_of(const World *self)
{
    MskClusterState *state = msk_cluster_state_new();
    MskClusterHost *host = msk_cluster_state_add(state, "h3");

    state->is_quorate = self->now_s >= self->silent_until_s;
    state->can_fence = true;
    /* Only the proof of a watchdog depends on the monitor noticing such a restart. */
    state->follows_gap = self->restarted_s == self->now_s && self->device == MSK_PROOF_WATCHDOG;
    host->has_device = true;
    host->relies_on_sbd = self->device == MSK_PROOF_WATCHDOG;
    host->condition = self->shown == IN_CLUSTER      ? MSK_NODE_UP
                      : self->shown == ONLY_COROSYNC ? MSK_NODE_UNKNOWN
                                                     : MSK_NODE_DOWN;
    host->is_member = self->shown == ONLY_COROSYNC;
    host->left_in_order = self->shown == ONLY_COROSYNC || self->shown == LEFT_IN_ORDER;
    if (self->has_history) {
        host->fencing = msk_proof_make(self->fencing, "Pacemaker",
                                       (self->fenced_s + self->stamp_error_s) * SECOND);
    }
    return state;
}

static void
check_proof(const World *self, const MskProof *proof)
{
    int64_t engine_ahead_us = pick(self, -600, 600) * SECOND;
    int64_t now_us = self->now_s * SECOND;
    json_t *payload = json_object();

    n_proofs[proof->kind]++;
    g_assert_cmpint(self->seen_life, <=, self->last_ended_life);
    g_assert_cmpint(self->fenced_life, <=, self->last_ended_life);
    if (proof->kind != MSK_PROOF_POWERED_OFF && proof->kind != MSK_PROOF_CONFIRMED) {
        g_assert_cmpint(self->now_s - self->fenced_s, <, MSK_PROOF_FRESH_US / SECOND + MAX_SKEW_S);
    }
    msk_proof_to_payload(proof, payload);
    MskProof received = msk_proof_from_payload(payload, now_us, now_us + engine_ahead_us);

    g_assert_cmpint(received.kind, ==, proof->kind);
    g_assert_cmpint(received.when_us - engine_ahead_us, <=, proof->when_us);
    json_decref(payload);
}

static void
poll_cluster(World *self)
{
    const MskHostRules rules = {.own_name = "h1", .can_prove = true, .interval_us = SECOND};
    const MskHostMoment now = {.mono_us = self->now_s * SECOND, .real_us = self->now_s * SECOND};

    if (self->now_s < self->silent_until_s && !self->only_lacks_quorum) {
        msk_host_note_unwatched(self->memories);
        return;
    }
    g_autoptr(MskClusterState) state = state_of(self);
    g_autoptr(GArray) verdicts = msk_host_decide(self->memories, state, &rules, &now);
    const MskHostVerdict *verdict = &g_array_index(verdicts, MskHostVerdict, 0);

    if (state->is_quorate && is_member(self->shown)) {
        self->seen_life = self->shown_life;
    }
    if (g_test_verbose()) {
        g_test_message("%d: life %d, phase %d, shown %d, quorum %d; fenced at %d%+d; %s",
                       self->now_s, self->life, (int) self->phase, (int) self->shown,
                       state->is_quorate, self->has_history ? self->fenced_s : 0,
                       self->stamp_error_s, verdict->reason);
    }
    if (verdict->proof.kind != MSK_PROOF_NONE) {
        check_proof(self, &verdict->proof);
    }
}

static void
test_proof_is_never_wrong(void)
{
    static const MskProofKind devices[] = {MSK_PROOF_POWERED_OFF, MSK_PROOF_REBOOTED,
                                           MSK_PROOF_WATCHDOG, MSK_PROOF_CRASH_DUMP,
                                           MSK_PROOF_UNSPECIFIED};

    for (unsigned seed = 0; seed < (g_test_thorough() ? 100 : 1) * N_HISTORIES; seed++) {
        g_autoptr(GRand) random = g_rand_new_with_seed(seed);
        g_autoptr(GHashTable) memories = msk_host_memories_new();
        World world = {.random = random,
                       .memories = memories,
                       .life = 1,
                       .runs_sbd = true,
                       .device = devices[seed % G_N_ELEMENTS(devices)]};

        g_test_message("seed %u", seed);
        for (world.now_s = START_S; world.now_s < START_S + LENGTH_S; world.now_s++) {
            change_host(&world);
            change_cluster(&world);
            poll_cluster(&world);
        }
    }
    /* A monitor that never believes anything would pass the checks above. */
    for (size_t kind = MSK_PROOF_UNSPECIFIED; kind < G_N_ELEMENTS(n_proofs); kind++) {
        g_assert_cmpuint(n_proofs[kind], >, 100);
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/host_proof/never_wrong", test_proof_is_never_wrong);
    return g_test_run();
}
