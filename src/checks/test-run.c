/* SPDX-License-Identifier: Apache-2.0 */

/* The two tables, and the small rules that several checks share. */

#include "checks/checks.h"

static void
test_each_finding_has_a_name_of_its_own(void)
{
    for (MskFindingKind kind = 0; kind < MSK_N_FINDING_KINDS; kind++) {
        const MskFindingType *type = msk_finding_type(kind);

        g_assert_true(g_regex_match_simple("^[a-z_]+$", type->name, 0, 0));
        g_assert_true(msk_finding_type_find(type->name) == type);
        g_assert_cmpint(type->level, >=, MSK_FINDING_WARNING);
    }
}

static void
test_the_checks_can_be_put_in_order(void)
{
    MskCheckSet done = 0;

    for (size_t wave = 0; wave < MSK_N_CHECKS; wave++) {
        for (MskCheckId id = 0; id < MSK_N_CHECKS; id++) {
            done |= (msk_check_type(id)->needs & ~done) == 0 ? MSK_CHECK_BIT(id) : 0;
        }
    }
    g_assert_cmphex(done, ==, MSK_ALL_CHECKS);
    for (MskCheckId id = 0; id < MSK_N_CHECKS; id++) {
        const MskCheckType *type = msk_check_type(id);

        g_assert_cmpint(type->period > 0, ==, (type->modes & MSK_BY_ENGINE) != 0);
        for (MskCheckId other = 0; other < MSK_N_CHECKS; other++) {
            g_assert_true(other == id || !g_str_equal(type->name, msk_check_type(other)->name));
            /* Otherwise a frequent check would make a costly one frequent too. */
            if ((type->needs & MSK_CHECK_BIT(other)) != 0 && type->period > 0) {
                g_assert_cmpuint(msk_check_type(other)->period, <=, type->period);
            }
        }
    }
}

static void
test_a_host_is_quoted_in_text_and_remedy(void)
{
    g_autoptr(GPtrArray) results = msk_results_new();

    msk_found(results, MSK_AS(MSK_FOUND_HOST_SILENT, .host_name = "a;b"), "run: x " MSK_HOST,
              MSK_HOST " is %s", "silent");
    const MskResult *result = g_ptr_array_index(results, 0);

    g_assert_cmpstr(result->finding.text, ==, "'a;b' is silent");
    g_assert_cmpstr(result->finding.remedy, ==, "run: x 'a;b'");
    g_assert_cmpstr(result->finding.host, ==, "a;b");
}

static void
test_the_end_of_a_certificate(void)
{
    static const struct {
        int64_t left_us;
        MskFindingLevel level;
    } cases[] = {
        {30 * G_TIME_SPAN_DAY, MSK_FINDING_OK},
        {30 * G_TIME_SPAN_DAY - 1, MSK_FINDING_WARNING},
        {1, MSK_FINDING_WARNING},
        {0, MSK_FINDING_PROBLEM},
    };
    const MskWallTime now = {1000 * G_TIME_SPAN_DAY};

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autoptr(GPtrArray) results = msk_results_new();
        bool is_found =
            msk_check_expiry(results, MSK_AS(MSK_FOUND_CERTIFICATE_EXPIRES), "it", "renew",
                             (MskWallTime){now.wall_us + cases[i].left_us}, now);

        g_assert_cmpint(is_found ? ((MskFinding *) results->pdata[0])->level : MSK_FINDING_OK, ==,
                        cases[i].level);
    }
}

static void
test_the_offset_of_a_clock(void)
{
    static const struct {
        int64_t ahead_ms;
        const char *text;
    } cases[] = {
        {5000, NULL},
        {-5000, NULL},
        {5001, "more than 5 s ahead of"},
        {-59000, "more than 5 s behind"},
        {61000, "more than a minute ahead of"},
        {-3601000, "more than an hour behind"},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autofree char *text = msk_clock_offset_text(cases[i].ahead_ms * 1000);

        g_assert_cmpstr(text, ==, cases[i].text);
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/checks/names", test_each_finding_has_a_name_of_its_own);
    g_test_add_func("/checks/order", test_the_checks_can_be_put_in_order);
    g_test_add_func("/checks/quoting", test_a_host_is_quoted_in_text_and_remedy);
    g_test_add_func("/checks/certificate", test_the_end_of_a_certificate);
    g_test_add_func("/checks/clock", test_the_offset_of_a_clock);
    return g_test_run();
}
