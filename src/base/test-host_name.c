/* SPDX-License-Identifier: Apache-2.0 */
#include "base/host_name.h"

static void
test_match(void)
{
    static const struct {
        const char *one;
        const char *other;
        MskHostNameMatch match;
    } cases[] = {
        {"cmp1", "cmp1", MSK_HOST_NAME_EXACT},
        {"10.0.0.1", "10.0.0.1", MSK_HOST_NAME_EXACT},
        {"cmp1", "CMP1", MSK_HOST_NAME_SAME_LABELS},
        {"cmp1", "cmp1.", MSK_HOST_NAME_SAME_LABELS},
        {"cmp1.example.org.", "cmp1.Example.ORG", MSK_HOST_NAME_SAME_LABELS},
        {"fd00::a", "FD00::A", MSK_HOST_NAME_SAME_LABELS},
        {"cmp1", "cmp1.example.org", MSK_HOST_NAME_SHORT_AND_FULL},
        {"CMP1.", "cmp1.example.org.", MSK_HOST_NAME_SHORT_AND_FULL},
        {"cmp1.a.example", "cmp1.b.example", MSK_HOST_NAME_DIFFERENT},
        {"cmp1.a", "cmp1.a.example", MSK_HOST_NAME_DIFFERENT},
        {"cmp1", "cmp10", MSK_HOST_NAME_DIFFERENT},
        {"cmp1", "cmp10.example", MSK_HOST_NAME_DIFFERENT},
        {"cmp1", "cmp2", MSK_HOST_NAME_DIFFERENT},
        {"10.0.0.1", "10.0.0.2", MSK_HOST_NAME_DIFFERENT},
        {"10.0.0.1", "10.0.0.10", MSK_HOST_NAME_DIFFERENT},
        {"10", "10.0.0.1", MSK_HOST_NAME_DIFFERENT},
        {"10", "10.0.0.1.", MSK_HOST_NAME_DIFFERENT},
        {"::ffff:10", "::ffff:10.0.0.1", MSK_HOST_NAME_DIFFERENT},
        {"", "", MSK_HOST_NAME_DIFFERENT},
        {".", ".example", MSK_HOST_NAME_DIFFERENT},
        {"cmp1", NULL, MSK_HOST_NAME_DIFFERENT},
        {NULL, NULL, MSK_HOST_NAME_DIFFERENT},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_test_message("row %zu", i);
        g_assert_cmpint(msk_host_name_match(cases[i].one, cases[i].other), ==, cases[i].match);
        g_assert_cmpint(msk_host_name_match(cases[i].other, cases[i].one), ==, cases[i].match);
        g_assert_cmpint(msk_host_name_equal(cases[i].one, cases[i].other), ==,
                        cases[i].match != MSK_HOST_NAME_DIFFERENT);
    }
}

static void
test_key(void)
{
    g_autofree char *key = msk_host_name_key("CMP1.Example.org.");

    g_assert_cmpstr(key, ==, "cmp1.example.org");
}

static GPtrArray *
split_names(const char *text)
{
    g_auto(GStrv) words = g_strsplit(text, " ", 0);
    GPtrArray *names = g_ptr_array_new_with_free_func(g_free);

    for (size_t i = 0; words[i] != NULL; i++) {
        g_ptr_array_add(names, g_strdup(words[i]));
    }
    return names;
}

static void
test_find(void)
{
    static const struct {
        const char *names;
        const char *wanted;
        const char *found;
    } cases[] = {
        {"cmp1.a cmp2.a", "cmp1", "cmp1.a"},
        {"cmp1 cmp2", "cmp2.a", "cmp2"},
        {"cmp1.a cmp1.b", "cmp1", NULL},
        {"cmp1.a cmp1.b", "cmp1.b", "cmp1.b"},
        {"cmp1.a cmp1.b", "cmp1.c", NULL},
        {"cmp1.a cmp1.b cmp1", "cmp1", "cmp1"},
        {"cmp1 cmp1.a cmp1.b", "CMP1", "cmp1"},
        {"cmp1 CMP1.A", "cmp1.a", "CMP1.A"},
        {"CMP1 cmp1", "cmp1", "cmp1"},
        {"CMP1 cmp1", "Cmp1", NULL},
        {"cmp1.a cmp1.a", "cmp1", "cmp1.a"},
        {"cmp1", NULL, NULL},
        {"", "cmp1", NULL},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autoptr(GPtrArray) names = split_names(cases[i].names);

        g_test_message("row %zu", i);
        g_assert_cmpstr(msk_host_name_find(names, cases[i].wanted), ==, cases[i].found);
    }
}

static void
test_translate(void)
{
    static const struct {
        const char *name;
        const char *own_names;
        const char *other_names;
        const char *found;
    } cases[] = {
        {"cmp1.a", "cmp1.a cmp2.a", "cmp1 cmp2", "cmp1"},
        {"cmp1.a", "CMP1.A", "cmp1", "cmp1"},
        {"cmp1.a", "cmp1.a cmp1.b", "cmp1", NULL},
        {"cmp1.a", "cmp1.a cmp1.b", "cmp1 CMP1.a", "CMP1.a"},
        {"cmp1.a", "cmp1 cmp1.a", "cmp1", NULL},
        {"cmp1", "cmp1 cmp1.a", "cmp1.a", NULL},
        {"cmp1", "cmp1 cmp1.b", "cmp1.a", "cmp1.a"},
        {"cmp1", "cmp1", "cmp1.a cmp1.b", NULL},
        {"cmp1.a", "cmp1.a", "cmp1.b", NULL},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autoptr(GPtrArray) own = split_names(cases[i].own_names);
        g_autoptr(GPtrArray) other = split_names(cases[i].other_names);

        g_test_message("row %zu", i);
        g_assert_cmpstr(msk_host_name_translate(cases[i].name, own, other), ==, cases[i].found);
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/host_name/match", test_match);
    g_test_add_func("/host_name/key", test_key);
    g_test_add_func("/host_name/closest_name_wins_unless_ambiguous", test_find);
    g_test_add_func("/host_name/a_name_that_fits_two_hosts_is_translated_for_neither",
                    test_translate);
    return g_test_run();
}
