/* SPDX-License-Identifier: Apache-2.0 */
#include "base/text.h"

#include <stdint.h>

static void
test_printable_and_quoted(void)
{
    static const struct {
        const char *text;
        const char *printable;
        const char *quoted;
    } rows[] = {
        {"web-1.a_b", "web-1.a_b", "web-1.a_b"},
        {"", "", "''"},
        {"web; remedy: touch RAN", "web; remedy: touch RAN", "'web; remedy: touch RAN'"},
        {"a'; b", "a'; b", "'a'\\''; b'"},
        {"a\033[2J\r\n\177b", "a [2J   b", "'a [2J   b'"},
        {"a\302\233b", "a b", "'a b'"},                   /* the one-byte form of ESC [ */
        {"a\342\200\256b\342\200\254", "a b ", "'a b '"}, /* right-to-left override, and its end */
        {"caf\303\251", "caf\303\251", "'caf\303\251'"},
        {"caf\351", "caf\357\277\275", "'caf\357\277\275'"},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autofree char *printable = msk_printable(rows[i].text);
        g_autofree char *quoted = msk_quoted(rows[i].text);

        g_assert_cmpstr(printable, ==, rows[i].printable);
        g_assert_cmpstr(quoted, ==, rows[i].quoted);
    }
    g_assert_null(msk_printable(NULL));
}

static void
test_edit_distance(void)
{
    g_autofree char *endless = g_strnfill(1000, 'a');

    g_assert_cmpuint(msk_edit_distance("hosts", "hosts"), ==, 0);
    g_assert_cmpuint(msk_edit_distance("hots", "hosts"), ==, 1);
    g_assert_cmpuint(msk_edit_distance("kitten", "sitting"), ==, 3);
    g_assert_cmpuint(msk_edit_distance("", "db"), ==, 2);
    g_assert_cmpuint(msk_edit_distance(endless, "db"), ==, SIZE_MAX);
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/text/printable_and_quoted", test_printable_and_quoted);
    g_test_add_func("/text/edit_distance", test_edit_distance);
    return g_test_run();
}
