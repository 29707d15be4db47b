/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/nova/refusals.h"

#include "base/error.h"

/* The texts are those of nova/exception.py and nova/api/openstack/common.py. */
static void
test_answers(void)
{
    static const struct {
        const char *text;
        MskErrorCode code;
        MskRefusalKind kind;
    } rows[] = {
        {"Instance u1 is in an invalid state for 'evacuate'", MSK_ERROR_CONFLICT,
         MSK_REFUSAL_PERMANENT},
        {"Feature not supported with instances that have shares.", MSK_ERROR_CONFLICT,
         MSK_REFUSAL_PERMANENT},
        {"Operation 'evacuate' not supported for vTPM-enabled instance (u1).", MSK_ERROR_INVALID,
         MSK_REFUSAL_PERMANENT},
        {"Feature not supported with Ports that have accelerators.", MSK_ERROR_INVALID,
         MSK_REFUSAL_PERMANENT},
        {"Feature not supported with instances that have accelerators.", MSK_ERROR_INVALID,
         MSK_REFUSAL_UNCERTAIN},
        {"Compute host cmp9 not found.", MSK_ERROR_NOT_FOUND, MSK_REFUSAL_UNCERTAIN},
        {"<html>Bad Request</html>", MSK_ERROR_INVALID, MSK_REFUSAL_UNCERTAIN},
        {"Compute service of cmp1 is still in use.", MSK_ERROR_CONFLICT, MSK_REFUSAL_PASSING},
        {"Cannot 'evacuate' instance u1 while it is in vm_state paused", MSK_ERROR_CONFLICT,
         MSK_REFUSAL_PASSING},
        {"Service Unavailable", MSK_ERROR_UNAVAILABLE, MSK_REFUSAL_PASSING},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autoptr(GError) error = g_error_new_literal(MSK_ERROR, (int) rows[i].code, rows[i].text);

        g_test_message("%s", rows[i].text);
        g_assert_cmpint(msk_refusal_kind(error, MSK_REFUSES_EVACUATION), ==, rows[i].kind);
    }
}

static void
test_records(void)
{
    static const struct {
        MskServer server;
        MskReason evacuation;
        MskReason stop;
        MskReason start;
    } rows[] = {
        {{.vcpus = 1}, MSK_REASON_NONE, MSK_REASON_NONE, MSK_REASON_NONE},
        {{.has_never_run = true}, MSK_REASON_NEVER_RAN, MSK_REASON_NEVER_RAN, MSK_REASON_NEVER_RAN},
        {{.has_share = true}, MSK_REASON_SHARE, MSK_REASON_NONE, MSK_REASON_NONE},
        {{.demands = {.vtpm = true}}, MSK_REASON_VTPM, MSK_REASON_NONE, MSK_REASON_NONE},
        {{.demands = {.vtpm = true, .owners_secret = true}},
         MSK_REASON_VTPM,
         MSK_REASON_NONE,
         MSK_REASON_VTPM_SECRET},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        const MskServer *server = &rows[i].server;

        g_test_message("row %zu", i);
        g_assert_cmpint(msk_refusal_foresee(server, MSK_REFUSES_EVACUATION), ==,
                        rows[i].evacuation);
        g_assert_cmpint(msk_refusal_foresee(server, MSK_REFUSES_STOP), ==, rows[i].stop);
        g_assert_cmpint(msk_refusal_foresee(server, MSK_REFUSES_START), ==, rows[i].start);
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/refusals/answers", test_answers);
    g_test_add_func("/refusals/records", test_records);
    return g_test_run();
}
