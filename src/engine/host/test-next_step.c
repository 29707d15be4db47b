/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/transitions.h"

#include <string.h>

/* In the order of MskHostState: in_service, suspect, fencing, evacuating, down, returning,
 * degraded (G), maintenance. */
static const char letters[] = "ISFEDRGM";

static MskHostRecord *
status_in(MskHostState state)
{
    MskHostRecord *status = g_new0(MskHostRecord, 1);

    status->host = g_new0(MskHost, 1);
    status->host->reserved = true;
    msk_host_record_enter(status, state, "before", 1);
    return status;
}

static bool
apply(MskHostRecord *status, MskHostInput input, int64_t now_us)
{
    return msk_host_apply(&(MskHostChange){.status = status, .now_us = now_us}, input, "after");
}

static void
add_proof(MskHostRecord *status, MskProofKind kind, int64_t when_us)
{
    MskProof proof = msk_proof_make(kind, "source", when_us);

    msk_host_add_proof(status, &proof);
}

static void
test_every_state_with_every_input(void)
{
    /* The next state from each one, in the order of the letters; "." stays. */
    static const char *const table[MSK_N_HOST_INPUTS] = {
        [MSK_INPUT_REPORTED] = "S.S.SSSS", [MSK_INPUT_NEEDS_PROOF] = "FF...FF.",
        [MSK_INPUT_OFF] = ".EE.....",      [MSK_INPUT_EVACUATED] = "...D....",
        [MSK_INPUT_ALIVE] = ".IIRR...",    [MSK_INPUT_SILENT] = ".....D..",
        [MSK_INPUT_DRY_RUN] = ".II.....",  [MSK_INPUT_SERVICE_DIED] = "G.......",
        [MSK_INPUT_RESTORED] = ".....III",
    };

    g_assert_cmpuint(strlen(letters), ==, MSK_N_HOST_STATES);
    for (MskHostInput input = 0; input < MSK_N_HOST_INPUTS; input++) {
        g_assert_nonnull(table[input]);
        for (MskHostState from = 0; from < MSK_N_HOST_STATES; from++) {
            g_autoptr(MskHostRecord) status = status_in(from);
            bool stays = table[input][from] == '.';

            g_test_message("%s, input %d", msk_host_state_name(from), (int) input);
            msk_host_record_wait(status, "storm", "reason", 9);
            g_assert_cmpint(apply(status, input, 2), ==, !stays);
            g_assert_cmpint(letters[status->state], ==, stays ? letters[from] : table[input][from]);
            g_assert_cmpint(status->since_us, ==, stays ? 1 : 2);
            g_assert_cmpstr(status->cause, ==, stays ? "before" : "after");
            g_assert_cmpstr(status->waits_for, ==, stays ? "storm" : NULL);
        }
    }
}

static void
test_where_a_false_alarm_leads(void)
{
    static const struct {
        MskHostState from;
        bool service_dies; /* while it is suspect */
        MskHostState to;
    } rows[] = {
        {MSK_HOST_IN_SERVICE, false, MSK_HOST_IN_SERVICE},
        {MSK_HOST_IN_SERVICE, true, MSK_HOST_DEGRADED},
        {MSK_HOST_DEGRADED, false, MSK_HOST_DEGRADED},
        {MSK_HOST_DOWN, false, MSK_HOST_RETURNING},
        {MSK_HOST_RETURNING, true, MSK_HOST_RETURNING},
        {MSK_HOST_MAINTENANCE, true, MSK_HOST_MAINTENANCE},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autoptr(MskHostRecord) status = status_in(rows[i].from);

        g_test_message("row %zu", i);
        g_assert_true(apply(status, MSK_INPUT_REPORTED, 2));
        if (rows[i].service_dies) {
            g_assert_false(apply(status, MSK_INPUT_SERVICE_DIED, 3));
        }
        g_assert_true(apply(status, MSK_INPUT_ALIVE, 4));
        g_assert_cmpint(status->state, ==, rows[i].to);
        g_assert_cmpint(status->host->on_maintenance, ==, rows[i].to != MSK_HOST_IN_SERVICE);
        g_assert_true(status->host->reserved);
    }
}

static void
test_proof_and_release_belong_to_one_failure(void)
{
    g_autoptr(MskHostRecord) status = status_in(MSK_HOST_FENCING);

    status->release = MSK_RELEASE_GRANTED;
    add_proof(status, MSK_PROOF_CONFIRMED, 20);
    add_proof(status, MSK_PROOF_REBOOTED, 10);
    add_proof(status, MSK_PROOF_NONE, 30);
    g_assert_true(apply(status, MSK_INPUT_REPORTED, 40)); /* another attempt */
    MskProof proof = msk_host_proof(status);

    g_assert_cmpint(proof.kind, ==, MSK_PROOF_CONFIRMED);
    g_assert_cmpint(proof.when_us, ==, 20);
    g_assert_cmpstr(proof.source, ==, "source");
    g_assert_cmpint(status->release, ==, MSK_RELEASE_GRANTED);

    g_assert_true(apply(status, MSK_INPUT_OFF, 50));
    g_assert_true(apply(status, MSK_INPUT_EVACUATED, 60));
    status->off_us = 50;
    g_assert_true(apply(status, MSK_INPUT_REPORTED, 70)); /* another failure */
    g_assert_cmpint(msk_host_proof(status).kind, ==, MSK_PROOF_NONE);
    g_assert_cmpint(status->release, ==, MSK_RELEASE_NONE);
    g_assert_cmpint(status->off_us, ==, 0);
    g_assert_cmpint(status->reported_us, ==, 70);
}

static bool
is_undecided(MskHostState state)
{
    return state == MSK_HOST_SUSPECT || state == MSK_HOST_FENCING;
}

static void
check_step(const MskHostRecord *status, MskHostState before, MskHostInput input, int64_t now_us)
{
    if (status->state == MSK_HOST_EVACUATING && before != MSK_HOST_EVACUATING) {
        g_assert_cmpint(input, ==, MSK_INPUT_OFF);
        g_assert_true(is_undecided(before));
        g_assert_cmpint(status->evacuating_us, ==, now_us);
        g_assert_false(status->host->reserved);
    }
    if (input == MSK_INPUT_ALIVE) {
        g_assert_false(msk_host_state_is_failed(status->state));
        g_assert_cmpint(msk_host_proof(status).kind, ==, MSK_PROOF_NONE);
    }
    if (!is_undecided(status->state)) {
        g_assert_cmpint(status->host->on_maintenance, ==, status->state != MSK_HOST_IN_SERVICE);
    }
}

static void
test_random_histories(void)
{
    g_autoptr(GRand) random = g_rand_new_with_seed(21);
    unsigned seen = 0;

    for (unsigned history = 0; history < 200; history++) {
        bool by_operator = history % 4 == 0;
        g_autoptr(MskHostRecord) status =
            status_in(by_operator ? MSK_HOST_MAINTENANCE : MSK_HOST_IN_SERVICE);
        bool must_be_restored = by_operator;

        for (int64_t now_us = 2; now_us < 100; now_us++) {
            MskHostInput input = (MskHostInput) g_rand_int_range(random, 0, MSK_N_HOST_INPUTS);
            MskHostState before = status->state;

            add_proof(status, MSK_PROOF_POWERED_OFF, now_us);
            bool has_changed = apply(status, input, now_us);

            g_assert_cmpint(has_changed, ==, status->state != before);
            check_step(status, before, input, now_us);
            /* A host whose service was disabled never slips back into service. */
            if (has_changed && !is_undecided(status->state) &&
                status->state != MSK_HOST_IN_SERVICE) {
                must_be_restored = true;
            } else if (has_changed && input == MSK_INPUT_RESTORED) {
                must_be_restored = false;
            }
            g_assert_false(must_be_restored && status->state == MSK_HOST_IN_SERVICE);
            seen |= 1U << status->state;
        }
    }
    g_assert_cmpuint(seen, ==, (1U << MSK_N_HOST_STATES) - 1);
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/transitions/table", test_every_state_with_every_input);
    g_test_add_func("/transitions/false_alarm", test_where_a_false_alarm_leads);
    g_test_add_func("/transitions/one_failure", test_proof_and_release_belong_to_one_failure);
    g_test_add_func("/transitions/random_histories", test_random_histories);
    return g_test_run();
}
