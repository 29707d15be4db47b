/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/core/outage_log.h"

#include "base/error.h"

#define WORKS (-1)

typedef struct {
    int at_s;
    int code; /* an MskErrorCode, or WORKS */
    MskDbOutageLine line;
} Step;

static void
check_steps(const Step *steps, size_t n_steps)
{
    MskDbOutage outage = {0};

    for (size_t i = 0; i < n_steps; i++) {
        bool works = steps[i].code == WORKS;
        g_autoptr(GError) error = works ? NULL : g_error_new(MSK_ERROR, steps[i].code, "why");

        g_test_message("at %d s", steps[i].at_s);
        g_assert_cmpint(msk_db_outage_step(&outage, works ? MSK_STORE_DONE : MSK_STORE_FAILED,
                                           error, steps[i].at_s * G_TIME_SPAN_SECOND),
                        ==, steps[i].line);
    }
}

static void
test_a_full_disk_is_one_outage(void)
{
    static const Step steps[] = {
        {0, WORKS, MSK_DB_OUTAGE_NO_LINE},
        {1, MSK_ERROR_UNAVAILABLE, MSK_DB_OUTAGE_BEGAN},
        {2, WORKS, MSK_DB_OUTAGE_NO_LINE},
        {6, MSK_ERROR_UNAVAILABLE, MSK_DB_OUTAGE_NO_LINE},
        {13, WORKS, MSK_DB_OUTAGE_NO_LINE},
        {300, MSK_ERROR_INTERNAL, MSK_DB_OUTAGE_NO_LINE},
        {301, MSK_ERROR_UNAVAILABLE, MSK_DB_OUTAGE_LASTS},
        {302, MSK_ERROR_UNAVAILABLE, MSK_DB_OUTAGE_NO_LINE},
        {310, WORKS, MSK_DB_OUTAGE_ENDED},
        {311, WORKS, MSK_DB_OUTAGE_NO_LINE},
        {312, MSK_ERROR_UNAVAILABLE, MSK_DB_OUTAGE_BEGAN},
    };

    check_steps(steps, G_N_ELEMENTS(steps));
}

static void
test_a_refused_value_is_no_outage(void)
{
    static const Step steps[] = {
        {1, MSK_ERROR_INVALID, MSK_DB_OUTAGE_REFUSAL},
        {2, MSK_ERROR_INVALID, MSK_DB_OUTAGE_NO_LINE},
        {60, WORKS, MSK_DB_OUTAGE_NO_LINE},
        {61, MSK_ERROR_UNAVAILABLE, MSK_DB_OUTAGE_BEGAN},
        {301, MSK_ERROR_INVALID, MSK_DB_OUTAGE_REFUSAL},
        {302, WORKS, MSK_DB_OUTAGE_ENDED},
    };

    check_steps(steps, G_N_ELEMENTS(steps));
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/outage_log/a_full_disk_is_one_outage", test_a_full_disk_is_one_outage);
    g_test_add_func("/outage_log/a_refused_value_is_no_outage", test_a_refused_value_is_no_outage);
    return g_test_run();
}
