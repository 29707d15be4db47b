/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/host/next_step.h"

#include <string.h>

#include "engine/host/liveness.h"

/* In the order of MskHostState: in_service, suspect, fencing, evacuating, down, returning,
 * degraded (G). */
static const char letters[] = "ISFEDRG";

#define N_STATES MSK_HOST_MAINTENANCE /* which is a wish */

static MskHostRecord *
status_in(MskHostState state)
{
    MskHostRecord *status = g_new0(MskHostRecord, 1);

    status->host = g_new0(MskHost, 1);
    status->host->reserved = true;
    msk_host_record_enter(status, state, "before", (MskRecordTime){1});
    return status;
}

static bool
apply(MskHostRecord *status, MskHostInput input, int64_t now_us)
{
    g_autoptr(GPtrArray) events = g_ptr_array_new_with_free_func((GDestroyNotify) msk_event_free);

    return msk_host_apply(&(MskRecordChange){.host = status, .now = {now_us}, .events = events},
                          input, "after");
}

static MskHostStep
advance(MskHostRecord *status, int64_t now_us)
{
    g_autoptr(GPtrArray) events = g_ptr_array_new_with_free_func((GDestroyNotify) msk_event_free);

    return msk_host_advance(&(MskRecordChange){.host = status, .now = {now_us}, .events = events},
                            &(MskHostSettings){0}, false);
}

static void
add_proof(MskHostRecord *status, MskProofKind kind, int64_t when_us)
{
    MskProof proof = msk_proof_make(kind, "source", when_us);

    msk_liveness_add_proof(status, &proof);
}

static void
test_every_state_with_every_input(void)
{
    /* The next state from each one, in the order of the letters; "." stays. */
    static const char *const table[MSK_N_HOST_INPUTS] = {
        [MSK_INPUT_REPORTED] = "S.S..SS",     [MSK_INPUT_NEEDS_PROOF] = "FF..FFF",
        [MSK_INPUT_OFF] = ".EE....",          [MSK_INPUT_EVACUATED] = "...D.D.",
        [MSK_INPUT_ALIVE] = ".IIRR..",        [MSK_INPUT_DRY_RUN] = ".II....",
        [MSK_INPUT_SERVICE_DIED] = "G......", [MSK_INPUT_RESTORED] = ".....II",
    };

    g_assert_cmpuint(strlen(letters), ==, N_STATES);
    for (MskHostInput input = 0; input < MSK_N_HOST_INPUTS; input++) {
        g_assert_nonnull(table[input]);
        for (MskHostState from = 0; from < N_STATES; from++) {
            g_autoptr(MskHostRecord) status = status_in(from);
            bool stays = table[input][from] == '.';

            g_test_message("%s, input %d", msk_host_state_name(from), (int) input);
            status->evidence.absence = MSK_ABSENCE_FAILED;
            msk_host_record_wait(status, "storm", "reason", (MskWallTime){9});
            g_assert_cmpint(apply(status, input, 2), ==, !stays);
            g_assert_cmpint(letters[status->state], ==, stays ? letters[from] : table[input][from]);
            g_assert_cmpint(status->since.us, ==, stays ? 1 : 2);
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
        {MSK_HOST_RETURNING, false, MSK_HOST_RETURNING},
        {MSK_HOST_RETURNING, true, MSK_HOST_RETURNING},

    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autoptr(MskHostRecord) status = status_in(rows[i].from);

        g_test_message("row %zu", i);
        status->evidence.service_failed_at.us = rows[i].from == MSK_HOST_DEGRADED;
        msk_liveness_add_report(status, MSK_ABSENCE_FAILED, (MskRecordTime){2}, &(MskProof){0},
                                true);
        g_assert_cmpint(advance(status, 2).action, ==, MSK_HOST_RECOVER);
        if (rows[i].service_dies) {
            status->evidence.service_failed_at.us = 3;
        }
        msk_liveness_add_sign(status, MSK_SIGN_CLUSTER, (MskRecordTime){4});
        g_assert_cmpint(advance(status, 4).action, !=, MSK_HOST_RECOVER);
        g_assert_cmpint(status->state, ==, rows[i].to);
        g_assert_cmpint(status->host->on_maintenance, ==, rows[i].to != MSK_HOST_IN_SERVICE);
        g_assert_true(status->host->reserved);
    }
}

static void
test_proof_and_release_belong_to_one_failure(void)
{
    g_autoptr(MskHostRecord) status = status_in(MSK_HOST_FENCING);

    status->wish.is_released = true;
    add_proof(status, MSK_PROOF_CONFIRMED, 20);
    add_proof(status, MSK_PROOF_REBOOTED, 10);
    add_proof(status, MSK_PROOF_NONE, 30);
    g_assert_true(apply(status, MSK_INPUT_REPORTED, 40)); /* another attempt */
    MskProof proof = msk_host_proof(status);

    g_assert_cmpint(proof.kind, ==, MSK_PROOF_CONFIRMED);
    g_assert_cmpint(proof.when_us, ==, 20);
    g_assert_cmpstr(proof.source, ==, "source");
    g_assert_true(status->wish.is_released);

    g_assert_true(apply(status, MSK_INPUT_OFF, 50));
    g_assert_true(apply(status, MSK_INPUT_EVACUATED, 60));
    status->evidence.off_at.us = 50;
    msk_liveness_add_sign(status, MSK_SIGN_BOOT, (MskRecordTime){65});
    g_assert_cmpint(advance(status, 65).action, ==, MSK_HOST_WATCH);
    status->wish.is_cancelled = true;
    msk_liveness_add_report(status, MSK_ABSENCE_FAILED, (MskRecordTime){70}, &(MskProof){0}, true);
    g_assert_cmpint(advance(status, 70).action, ==, MSK_HOST_RECOVER); /* another failure */
    g_assert_cmpint(msk_host_proof(status).kind, ==, MSK_PROOF_NONE);
    g_assert_false(status->wish.is_released);
    g_assert_cmpint(status->evidence.off_at.us, ==, 50); /* that remains true */
    g_assert_cmpint(status->evidence.reported_at.us, ==, 70);
}

static void
check_step(const MskHostRecord *status, MskHostState before, MskHostInput input, int64_t now_us)
{
    if (status->state == MSK_HOST_EVACUATING && before != MSK_HOST_EVACUATING) {
        g_assert_cmpint(input, ==, MSK_INPUT_OFF);
        g_assert_true(msk_host_state_is_undecided(before));
        g_assert_cmpint(status->evacuating_at.us, ==, now_us);
        g_assert_false(status->host->reserved);
    }
    if (input == MSK_INPUT_ALIVE) {
        g_assert_false(msk_host_state_is_failed(status->state));
    }
    if (!msk_host_state_is_undecided(status->state)) {
        g_assert_cmpint(status->host->on_maintenance, ==,
                        status->state != MSK_HOST_IN_SERVICE || status->wish.maintenance);
    }
}

static void
test_random_histories(void)
{
    g_autoptr(GRand) random = g_rand_new_with_seed(21);
    unsigned seen = 0;

    for (unsigned history = 0; history < 200; history++) {
        bool by_operator = history % 4 == 0;
        g_autoptr(MskHostRecord) status = status_in(MSK_HOST_IN_SERVICE);
        bool must_be_restored = false;

        msk_host_record_set_maintenance(status, by_operator, (MskRecordTime){1});

        for (int64_t now_us = 2; now_us < 100; now_us++) {
            MskHostInput input = (MskHostInput) g_rand_int_range(random, 0, MSK_N_HOST_INPUTS);
            MskHostState before = status->state;

            add_proof(status, MSK_PROOF_POWERED_OFF, now_us);
            bool has_changed = apply(status, input, now_us);

            g_assert_cmpint(has_changed, ==, status->state != before);
            check_step(status, before, input, now_us);
            g_assert_cmpint(status->wish.maintenance, ==, by_operator);
            /* A host whose service was disabled never slips back into service. */
            if (has_changed && !msk_host_state_is_undecided(status->state) &&
                status->state != MSK_HOST_IN_SERVICE) {
                must_be_restored = true;
            } else if (has_changed && input == MSK_INPUT_RESTORED) {
                must_be_restored = false;
            }
            g_assert_false(must_be_restored && status->state == MSK_HOST_IN_SERVICE);
            seen |= 1U << status->state;
        }
    }
    g_assert_cmpuint(seen, ==, (1U << N_STATES) - 1);
}

/* How a case differs from a living host of which nothing is wished. */
enum {
    FAILED = 1 << 0,
    UNCONFIRMED = 1 << 1,
    SILENT = 1 << 2,
    SERVICE_DIED = 1 << 3,
    STILL_REPORTED = 1 << 4,
    OPEN_MOVES = 1 << 5,
    MAINTENANCE = 1 << 6,
    DISABLED = 1 << 7, /* its segment */
    CANCELLED = 1 << 8,
    DRY_RUN = 1 << 9,
    AUTO_RETURN = 1 << 10,
    CLAIMED = 1 << 11,
    OWN_CLAIM = 1 << 12,
    NOT_DUE = 1 << 13,
    NO_ATTEMPT = 1 << 14,
};

/* Returns: the state that the host comes to, and in @ret what is then done. */
static MskHostState
settle(MskHostState state, unsigned flags, MskHostStep *ret)
{
    g_autoptr(MskHostRecord) record = status_in(state);
    g_autoptr(GPtrArray) events = g_ptr_array_new_with_free_func((GDestroyNotify) msk_event_free);
    const MskHostSettings settings = {.dry_run = flags & DRY_RUN,
                                      .auto_return = flags & AUTO_RETURN};
    MskHostEvidence *evidence = &record->evidence;

    record->host->segment = g_new0(MskSegment, 1);
    record->host->segment->enabled = !(flags & DISABLED);
    record->wish =
        (MskHostWish){.maintenance = flags & MAINTENANCE, .is_cancelled = flags & CANCELLED};
    record->has_open_moves = flags & OPEN_MOVES;
    record->attempts.is_claimed = flags & (CLAIMED | OWN_CLAIM);
    record->attempts.next =
        flags & NO_ATTEMPT ? MSK_NEVER_AGAIN : (MskRecordTime){flags & NOT_DUE ? 11 : 10};
    evidence->absence = flags & SILENT ? MSK_ABSENCE_SILENT : MSK_ABSENCE_NONE;
    evidence->absence = flags & UNCONFIRMED ? MSK_ABSENCE_UNCONFIRMED : evidence->absence;
    evidence->absence = flags & FAILED ? MSK_ABSENCE_FAILED : evidence->absence;
    evidence->standing_report = flags & STILL_REPORTED ? MSK_ABSENCE_FAILED : MSK_ABSENCE_NONE;
    evidence->service_failed_at.us = flags & SERVICE_DIED ? 5 : 0;
    *ret = msk_host_advance(&(MskRecordChange){.host = record, .now = {10}, .events = events},
                            &settings, flags & OWN_CLAIM);
    g_assert_cmpint(record->wish.maintenance, ==, (flags & MAINTENANCE) != 0);
    return record->state;
}

static void
test_the_next_step_of_every_state(void)
{
    static const struct {
        char from;
        unsigned flags;
        char to;
        MskHostAction action;
    } rows[] = {
        {'I', 0, 'I', MSK_HOST_REST},
        {'I', MAINTENANCE, 'I', MSK_HOST_REST},
        {'I', STILL_REPORTED, 'I', MSK_HOST_WATCH},
        {'I', FAILED, 'S', MSK_HOST_RECOVER},
        {'I', FAILED | NO_ATTEMPT, 'S', MSK_HOST_RECOVER}, /* of an earlier failure */
        {'I', FAILED | CANCELLED, 'S', MSK_HOST_HOLD},     /* since it went missing */
        {'I', FAILED | MAINTENANCE, 'I', MSK_HOST_HOLD},
        {'I', FAILED | DISABLED, 'I', MSK_HOST_HOLD},
        {'I', FAILED | DRY_RUN, 'S', MSK_HOST_RECOVER},
        {'I', FAILED | DRY_RUN | NO_ATTEMPT, 'I', MSK_HOST_HOLD}, /* it has told its plan */
        {'I', UNCONFIRMED, 'F', MSK_HOST_QUERY_POWER},
        {'I', SILENT, 'F', MSK_HOST_QUERY_POWER},
        {'I', SILENT | NO_ATTEMPT, 'I', MSK_HOST_WATCH}, /* taken back before it has booted */
        {'I', OPEN_MOVES, 'I', MSK_HOST_RECOVER},
        {'I', SERVICE_DIED, 'G', MSK_HOST_DISABLE_SERVICE},
        {'I', SERVICE_DIED | MAINTENANCE, 'I', MSK_HOST_HOLD},

        {'S', 0, 'I', MSK_HOST_REST},
        {'S', SERVICE_DIED, 'G', MSK_HOST_DISABLE_SERVICE},
        {'S', FAILED | CLAIMED, 'S', MSK_HOST_WATCH},
        {'S', FAILED | OWN_CLAIM | NOT_DUE, 'S', MSK_HOST_RECOVER},
        {'S', FAILED | OWN_CLAIM | CANCELLED, 'S', MSK_HOST_HOLD},

        {'F', MAINTENANCE, 'I', MSK_HOST_REST},
        {'F', FAILED, 'F', MSK_HOST_RECOVER},
        {'F', FAILED | NOT_DUE, 'F', MSK_HOST_WATCH},
        {'F', FAILED | OWN_CLAIM | MAINTENANCE, 'F', MSK_HOST_HOLD},

        {'E', FAILED, 'E', MSK_HOST_RECOVER},
        {'E', FAILED | NO_ATTEMPT, 'E', MSK_HOST_WATCH},
        {'E', FAILED | DRY_RUN, 'E', MSK_HOST_HOLD},
        {'E', 0, 'R', MSK_HOST_WATCH},
        {'E', OPEN_MOVES | NOT_DUE, 'R', MSK_HOST_RECOVER},

        {'D', FAILED, 'D', MSK_HOST_WATCH},
        {'D', AUTO_RETURN, 'R', MSK_HOST_AUTO_RETURN},

        {'R', AUTO_RETURN | MAINTENANCE, 'R', MSK_HOST_HOLD},
        {'R', AUTO_RETURN | OPEN_MOVES, 'R', MSK_HOST_RECOVER},
        {'R', FAILED, 'S', MSK_HOST_RECOVER},
        {'R', SILENT, 'R', MSK_HOST_CHECK_EMPTY},
        {'R', SILENT | OPEN_MOVES, 'F', MSK_HOST_QUERY_POWER},

        {'G', 0, 'G', MSK_HOST_RESTORE},
        {'G', MAINTENANCE, 'G', MSK_HOST_HOLD},
        {'G', SERVICE_DIED | NO_ATTEMPT, 'G', MSK_HOST_WATCH},
        {'G', SERVICE_DIED | NO_ATTEMPT | FAILED, 'S', MSK_HOST_RECOVER},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        MskHostStep next;
        MskHostState to =
            settle((MskHostState) (strchr(letters, rows[i].from) - letters), rows[i].flags, &next);

        g_test_message("row %zu", i);
        g_assert_cmpint(letters[to], ==, rows[i].to);
        g_assert_cmpint(next.action, ==, rows[i].action);
    }
}

/* Whatever else is the case. */
static void
test_wishes_hold_and_no_failure_rests(void)
{
    for (MskHostState from = 0; from < N_STATES; from++) {
        for (unsigned flags = 0; flags < 2 * NO_ATTEMPT; flags++) {
            MskHostStep next;
            MskHostState to = settle(from, flags, &next);
            bool is_missing = flags & (FAILED | UNCONFIRMED | SILENT);

            g_assert_cmpint(next.action, !=, MSK_HOST_ENTER); /* the table has a row for it */
            g_assert_false(is_missing && next.action == MSK_HOST_REST);
            g_assert_false(!is_missing && msk_host_state_is_failed(to));
            g_assert_false(next.action == MSK_HOST_HOLD && next.text == NULL);
            if (flags & (MAINTENANCE | DISABLED)) {
                g_assert_true(next.action == MSK_HOST_HOLD || next.action == MSK_HOST_REST);
            }
            if (next.action == MSK_HOST_RECOVER && msk_host_state_is_undecided(to)) {
                g_assert_true(flags & FAILED);
            }
        }
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/next_step/table", test_every_state_with_every_input);
    g_test_add_func("/next_step/false_alarm", test_where_a_false_alarm_leads);
    g_test_add_func("/next_step/one_failure", test_proof_and_release_belong_to_one_failure);
    g_test_add_func("/next_step/random_histories", test_random_histories);
    g_test_add_func("/next_step/every_state", test_the_next_step_of_every_state);
    g_test_add_func("/next_step/whatever_else", test_wishes_hold_and_no_failure_rests);
    return g_test_run();
}
