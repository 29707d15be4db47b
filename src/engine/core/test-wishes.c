/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/core/wishes.h"

#define N_PURPOSES (MSK_FOR_CLEANUP + 1)

/* How a case differs from one in which everything speaks for the act. */
enum {
    MAINTENANCE = 1 << 0,
    DISABLED = 1 << 1, /* its segment */
    PAUSED = 1 << 2,
    DISARMED = 1 << 3,
    DRY_RUN = 1 << 4,
    CANCELLED = 1 << 5,
    ALIVE = 1 << 6,
    DEAD = 1 << 7,
    UNCONFIRMED = 1 << 8,
    BEFORE_GATES = 1 << 9,
    OWN_HOST = 1 << 10,
    NO_STORAGE = 1 << 11,
    RELEASED = 1 << 12,
    NO_OLD_GUESTS = 1 << 13,
    N_COMBINATIONS = 1 << 14,
};

/* Returns: "." if it is allowed, or the initial of the ruling. */
static char
rule(MskPurpose purpose, unsigned flags)
{
    bool is_dead = (flags & DEAD) || (purpose < MSK_FOR_BOOT && !(flags & ALIVE));
    MskSegment segment = {.enabled = !(flags & DISABLED)};
    MskHost host = {.segment = &segment};
    MskHostRecord record = {.host = &host,
                            .wish = {.maintenance = flags & MAINTENANCE,
                                     .is_cancelled = flags & CANCELLED,
                                     .is_released = flags & RELEASED}};
    const MskInstanceRecord instance = {.state = flags & NO_STORAGE ? MSK_DOWN_STORAGE_FAILED
                                                                    : MSK_DOWN_RECOVERING};
    const MskHostSettings settings = {.dry_run = flags & DRY_RUN,
                                      .disarmed = flags & DISARMED ? "armed" : NULL};

    if (purpose < MSK_FOR_BOOT) {
        record.state = purpose == MSK_FOR_FENCING ? MSK_HOST_FENCING : MSK_HOST_EVACUATING;
    }
    char cut_off[] = "Ceph cluster 5f1c blocks 10.1.0.7/32";

    if (purpose == MSK_FOR_OLD_GUESTS) {
        record.storage.cut_off = cut_off;
        record.evidence.refuted_at.us = flags & NO_OLD_GUESTS ? 0 : 1;
    }
    record.state = flags & BEFORE_GATES ? MSK_HOST_SUSPECT : record.state;
    record.evidence.absence = is_dead ? MSK_ABSENCE_FAILED : MSK_ABSENCE_NONE;
    if (flags & UNCONFIRMED) {
        record.evidence.absence = MSK_ABSENCE_UNCONFIRMED;
    }
    MskRuling ruling = msk_rule(&(MskRulingFacts){.purpose = purpose,
                                                  .settings = &settings,
                                                  .host = &record,
                                                  .instance = &instance,
                                                  .is_paused = flags & PAUSED,
                                                  .is_own_host = flags & OWN_HOST});

    g_assert_cmpint(ruling.reason != NULL, ==, ruling.kind != MSK_ALLOWED);
    g_assert_cmpint(ruling.gate != MSK_WAIT_NONE, ==, ruling.kind == MSK_DEFERRED);
    return ".DFR"[ruling.kind];
}

/* Fencing, old guests, evacuation, lost evacuation, start after a boot, autostart, restart,
 * clean-up. Deferred, Forbidden, Refuted. */
static const struct {
    unsigned flags;
    const char *rulings;
} table[] = {
    {0, "........"},
    {RELEASED, "........"},
    {MAINTENANCE, "FFFFFFF."},
    {DISABLED, "FFFFFFF."},
    {CANCELLED, "FFFF...."},
    {PAUSED, "DDDD...."},
    {DISARMED, "DDDDDD.."},
    {DRY_RUN, "DDDDD..."},
    {ALIVE, "R.R....."},
    {OWN_HOST, "RRR....."},
    {DEAD, "....FFF."},
    {UNCONFIRMED, "R...FFF."},
    {BEFORE_GATES, "..R.FFF."},
    {NO_STORAGE, "....FFF."},
    {NO_OLD_GUESTS, ".R......"},
    /* A living host or a maintenance ends the attempt at once, even during a pause. */
    {PAUSED | ALIVE, "RDRD...."},
    {PAUSED | MAINTENANCE, "FFFFFFF."},
};

static void
test_every_wish_with_every_purpose(void)
{
    for (size_t i = 0; i < G_N_ELEMENTS(table); i++) {
        char rulings[N_PURPOSES + 1] = "";

        for (MskPurpose purpose = 0; purpose < N_PURPOSES; purpose++) {
            rulings[purpose] = rule(purpose, table[i].flags);
        }
        g_test_message("row %zu", i);
        g_assert_cmpstr(rulings, ==, table[i].rulings);
    }
}

static void
test_nothing_overrules_a_wish(void)
{
    static const unsigned wishes[] = {MAINTENANCE, DISABLED, CANCELLED, PAUSED, DISARMED, DRY_RUN};

    for (MskPurpose purpose = 0; purpose < N_PURPOSES; purpose++) {
        unsigned stopping = 0;

        for (size_t i = 0; i < G_N_ELEMENTS(wishes); i++) {
            stopping |= rule(purpose, wishes[i]) != '.' ? wishes[i] : 0;
        }
        for (unsigned flags = 0; flags < N_COMBINATIONS; flags++) {
            g_assert_false((flags & stopping) != 0 && rule(purpose, flags) == '.');
        }
    }
}

static void
test_the_purpose_of_a_need(void)
{
    g_assert_cmpint(msk_purpose_of_need(MSK_NEED_AUTOSTART), ==, MSK_FOR_AUTOSTART);
    g_assert_cmpint(msk_purpose_of_need(MSK_NEED_START_AFTER_BOOT), ==, MSK_FOR_BOOT);
    for (MskDownNeed need = MSK_NEED_RESUME; need <= MSK_NEED_RESTART_AFTER_ERRORS; need++) {
        g_assert_cmpint(msk_purpose_of_need(need), ==, MSK_FOR_RESTART);
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/wishes/table", test_every_wish_with_every_purpose);
    g_test_add_func("/wishes/nothing_overrules_a_wish", test_nothing_overrules_a_wish);
    g_test_add_func("/wishes/purpose_of_a_need", test_the_purpose_of_a_need);
    return g_test_run();
}
