/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/plan/eligibility.h"

#include "engine/plan/survey.h"

/* The results are those of Nova's extra_specs_ops.match(), but where that raises an error. */
static void
test_operators(void)
{
    static const struct {
        const char *wanted;
        const char *value;
        bool matches;
    } rows[] = {
        {"true", "true", true},
        {"true", "True", false},
        {"a b", "a b", true},
        {" a", "a", false},
        {"", "a", false},
        {"= 4", "5", true},
        {"= 4", "3", false},
        {"== 4", "4.0", true},
        {"== 4", "5", false},
        {"!= 4", "5", true},
        {"!= 4", "4", false},
        {">= 4", "10", true},
        {">=  4 ignored", "4", true},
        {">= 4", "3.5", false},
        {"<= 4", "-1", true},
        {"<= 4", "10", false},
        {">=4", "5", false},
        {"> 4", "5", false},
        {">=", "5", false},
        {">= 4", "many", false},
        {"!= x", "4", false},
        {"s== a", "a", true},
        {"s== 4", "4.0", false},
        {"s!= a", "b", true},
        {"s!= a", "a", false},
        {"s< 4", "10", true},
        {"s< 4", "4", false},
        {"s<= 4", "4", true},
        {"s> 4", "10", false},
        {"s> a", "b", true},
        {"s>= b", "b", true},
        {"s>= b", "a", false},
        {"<in> vx", "avx2", true},
        {"<in> avx2", "avx", false},
        {"<in>", "a", false},
        {"<all-in> aes mmx", "mmx aes sse", true},
        {"<all-in> aes mmx", "aes", false},
        {"<all-in>", "a", false},
        {"<or> a <or> b", "b", true},
        {"<or> a <or> b", "c", false},
        {"<or> a b", "b", false},
        {"<or> a <or>", "<or>", false},
        {"<or>", "a", false},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_test_message("'%s' and '%s'", rows[i].wanted, rows[i].value);
        g_assert_cmpint(msk_extra_spec_matches(rows[i].wanted, rows[i].value), ==, rows[i].matches);
    }
}

static MskSurvey *
new_survey(void)
{
    MskSurvey *survey = msk_survey_new(MSK_SURVEY_ALL);

    for (const char *name = "abcd"; *name != '\0'; name++) {
        (void) msk_survey_host(survey, (char[]){*name, '\0'});
    }
    return survey;
}

/* @expected: the names of the eligible hosts, and "?" if something is not known. */
static void
assert_eligible(const MskSurvey *survey, const MskEligibility *eligibility, const char *expected)
{
    g_autoptr(GString) names = g_string_new(NULL);

    for (unsigned i = 0; i < survey->cloud.hosts->len; i++) {
        const MskTarget *host = g_ptr_array_index(survey->cloud.hosts, i);

        g_string_append(names, msk_mismatches(eligibility, host) == 0 ? host->name : "");
    }
    g_assert_cmpuint(eligibility->n_eligible, ==, names->len);
    g_string_append(names, eligibility->is_incomplete ? "?" : "");
    g_assert_cmpstr(names->str, ==, expected);
}

/* @hosts: a letter for each. */
static void
add_aggregate(GPtrArray *aggregates, const char *hosts, const char *key, const char *value)
{
    MskAggregate *aggregate = g_new0(MskAggregate, 1);

    aggregate->hosts = g_ptr_array_new_with_free_func(g_free);
    aggregate->metadata = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    g_hash_table_insert(aggregate->metadata, g_strdup(key), g_strdup(value));
    for (; *hosts != '\0'; hosts++) {
        g_ptr_array_add(aggregate->hosts, g_strndup(hosts, 1));
    }
    g_ptr_array_add(aggregates, aggregate);
}

static void
test_aggregates(void)
{
    static const struct {
        const char *specs;
        const char *hosts;
        const char *unread; /* if the aggregates are not known */
    } rows[] = {
        {MSK_AGGREGATE_SCOPE "disk|ssd", "ab", "abcd?"},
        {"disk|ssd", "ab", "abcd"},
        {"disk|nvme", "bc", "abcd"},
        {"disk|hdd", "c", "abcd"},
        {"disk|ssd|" MSK_AGGREGATE_SCOPE "cpu:generation|>= 3", "b", "abcd?"},
        {"group_policy|none", "abcd", "abcd"},
        {"group_policy|none|disk|hdd", "c", "abcd"},
        {MSK_AGGREGATE_SCOPE "gpu|true", "abcd?", "abcd?"},
        {"disk|tape", "abcd?", "abcd"},
    };
    g_autoptr(MskSurvey) survey = new_survey();
    g_autoptr(GPtrArray) aggregates =
        g_ptr_array_new_with_free_func((GDestroyNotify) msk_aggregate_free);

    add_aggregate(aggregates, "abx", "disk", "ssd");
    add_aggregate(aggregates, "b", "disk", "nvme");
    add_aggregate(aggregates, "c", "disk", "hdd , nvme");
    add_aggregate(aggregates, "bd", "cpu:generation", "3");
    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_auto(GStrv) specs = g_strsplit(rows[i].specs, "|", -1);
        MskEligibility *read = msk_survey_add_eligibility(survey, NULL);
        MskEligibility *unread = msk_survey_add_eligibility(survey, NULL);

        g_test_message("%s", rows[i].specs);
        msk_eligibility_apply_aggregates(read, specs, aggregates, survey->by_name);
        msk_eligibility_apply_aggregates(unread, specs, NULL, survey->by_name);
        assert_eligible(survey, read, rows[i].hosts);
        assert_eligible(survey, unread, rows[i].unread);
    }
}

static void
add_trait(MskSurvey *survey, const char *trait, const char *host, const char *with_device)
{
    GHashTable *carriers = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);

    g_hash_table_insert(carriers, g_strdup(host), GUINT_TO_POINTER(MSK_TRAIT_ON_HOST));
    g_hash_table_insert(carriers, g_strdup(with_device), GUINT_TO_POINTER(MSK_TRAIT_ON_DEVICE));
    g_hash_table_insert(survey->trait_carriers, g_strdup(trait), carriers);
}

static void
test_traits(void)
{
    static const char *const rows[][2] = {{"X", "ab"},   {"!X", "bcd"},       {"X Y", "b"},
                                          {"X !Y", "a"}, {"UNREAD", "abcd?"}, {"!UNREAD Y", "bc?"}};
    g_autoptr(MskSurvey) survey = new_survey();

    add_trait(survey, "X", "a", "b");
    add_trait(survey, "Y", "b", "c");
    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_auto(GStrv) traits = g_strsplit(rows[i][0], " ", -1);
        MskEligibility *eligibility = msk_survey_add_eligibility(survey, traits);

        for (unsigned k = 0; k < survey->cloud.hosts->len; k++) {
            const MskTarget *host = g_ptr_array_index(survey->cloud.hosts, k);

            msk_eligibility_apply_traits(eligibility, survey->trait_carriers, host, host->name);
        }
        assert_eligible(survey, eligibility, rows[i][1]);
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/eligibility/operators", test_operators);
    g_test_add_func("/eligibility/aggregates", test_aggregates);
    g_test_add_func("/eligibility/traits", test_traits);
    return g_test_run();
}
