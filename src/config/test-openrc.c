/* SPDX-License-Identifier: Apache-2.0 */
#include "config/openrc.h"

#include "base/error.h"

#include <string.h>

#define UNKNOWN "(unknown)"

static bool
parse(const char *text, MskOpenrc *ret, GError **error)
{
    g_auto(GStrv) environment = g_strsplit("HOME=/nonexistent GIVEN=given", " ", -1);

    return msk_openrc_parse("rc", text, strlen(text), environment, ret, error);
}

static void
test_values(void)
{
    static const char *const cases[][2] = {
        {"export OS_A=b", "b"},
        {"OS_A=b\nexport OS_A", "b"},
        {"declare -x OS_A=\"b c\"", "b c"},
        {"export OS_B=1 OS_A=b # OS_A=c", "b"},
        {"# it's\n\n\texport OS_A=b#c; true", "b#c"},
        {"\xef\xbb\xbf"
         "export OS_A=b\r\nexport OS_B=c\r\n",
         "b"},
        {"export OS_A=b\rexport OS_B=c\r", "b"},
        {"export \\\r\n OS_A=b\\\nc", "bc"},
        {"export OS_A='$b \"`\\'", "$b \"`\\"},
        {"export OS_A='it'\\''s'", "it's"},
        {"export OS_A=\"\\\\ \\` \\$ \\! \\' \\\" \\n\"", "\\ ` $ ! ' \" \\n"},
        {"export OS_A=\"5$ a=b;c|(d)\"", "5$ a=b;c|(d)"},
        {"IP=a\nexport OS_A=http://$IP:1/${IP}b$NONE", "http://a:1/ab"},
        {"export OS_A=${GIVEN:-b}${NONE:-\"c $GIVEN\"}", "givenc given"},
        {"export OS_A=~/ca.pem", "/nonexistent/ca.pem"},
        {"export OS_A=b\nunset OS_B OS_A", ""},
        {"unset GIVEN\nexport OS_A=x$GIVEN", "x"},
        {"OS_A=b openstack server list", NULL},
        {"echo \"export OS_A=b\"", NULL},
        /* Horizon */
        {"export OS_A=\"b\"\nif [ -z \"$OS_A\" ]; then unset OS_A; fi", "b"},
        {"read -sr INPUT\nexport OS_A=\"$INPUT\"", UNKNOWN},
        /* Kolla-Ansible */
        {"for key in $( set | awk '{FS=\"=\"}  /^OS_/ {print $1}' ); do unset $key ; done\n"
         "export OS_A=b",
         "b"},
        {"f() {\n case $1 in a) echo;; esac\n}\nfunction g { :; }\nexport OS_A=b", "b"},
        {"true && echo\nexport OS_A=b", "b"},

        {"export OS_A=\"$(pass show \"a (b\")\"", UNKNOWN},
        {"export OS_A=`cat b`", UNKNOWN},
        {"export OS_A=$'b\\'c'", UNKNOWN},
        {"export OS_A=${1:-b}", UNKNOWN},
        {"export OS_A=${GIVEN%n}", UNKNOWN},
        {"export OS_A=b\nif true; then\n export OS_A=c\nfi", UNKNOWN},
        {"[ -f b ] &&\n export OS_A=b", UNKNOWN},
        {"(export OS_A=b)", UNKNOWN},
        {". other\nexport OS_A=$ITS", UNKNOWN},
        {"export OS_A=$(b)\nexport OS_A=c", "c"},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_auto(MskOpenrc) script = {0};

        g_test_message("case %zu", i);
        g_assert_true(parse(cases[i][0], &script, NULL));
        g_assert_cmpstr(g_hash_table_contains(script.unknown, "OS_A")
                            ? UNKNOWN
                            : g_hash_table_lookup(script.values, "OS_A"),
                        ==, cases[i][1]);
    }
}

static void
test_mistakes(void)
{
    static const char *const cases[][2] = {
        {"A='\n'\nexport OS_A=\"hidden\n", "rc:3: a quote or a bracket is not closed"},
        {"OS_A=$(hidden", "rc:1: a quote or a bracket is not closed"},
        {"\r\nexport OS_A = hidden", "rc:2: there is a blank before '='"},
        {"OS_A =hidden", "rc:1: there is a blank before '='"},
        {"export OS_A=“hidden”", "rc:1: the value is in typographic quotes"},
        {"cat <<END\nexport OS_A=hidden\nEND", "rc:1: a here-document"},
        {"A=${A:-${A:-${A:-${A:-${A:-${A:-${A:-${A:-${A:-hidden}}}}}}}}}", "rc:1: quotes and"},
        {"\nOS_A=hidden\xe4", "rc:2: byte 0xe4"},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_auto(MskOpenrc) script = {0};
        g_autoptr(GError) error = NULL;

        g_test_message("%s", cases[i][1]);
        g_assert_false(parse(cases[i][0], &script, &error));
        g_assert_error(error, MSK_ERROR, MSK_ERROR_INVALID);
        g_assert_true(g_str_has_prefix(error->message, cases[i][1]));
        g_assert_null(strstr(error->message, "hidden"));
    }
}

static void
test_a_value_cannot_grow_without_bounds(void)
{
    g_autoptr(GString) text = g_string_new("A=a\n");
    g_auto(MskOpenrc) script = {0};

    for (int i = 0; i < 100; i++) {
        g_string_append(text, "A=$A$A\n");
    }
    g_assert_true(parse(text->str, &script, NULL));
    g_assert_true(g_hash_table_contains(script.unknown, "A"));
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/openrc/values", test_values);
    g_test_add_func("/openrc/mistakes", test_mistakes);
    g_test_add_func("/openrc/a_value_cannot_grow_without_bounds",
                    test_a_value_cannot_grow_without_bounds);
    return g_test_run();
}
