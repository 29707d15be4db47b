/* SPDX-License-Identifier: Apache-2.0 */
#include "monitor/hosts/health_matrix.h"

#include "base/error.h"

#include <string.h>
#include <unistd.h>

/* Returns: whether it could be loaded; @ret_message (transfer full) without the path. */
static bool
load(const char *text, size_t length, MskHealthMatrix *ret, char **ret_message)
{
    g_autofree char *path = NULL;
    g_autoptr(GError) error = NULL;
    int fd = g_file_open_tmp("matrix-XXXXXX", &path, NULL);
    bool ok;

    g_assert_cmpint(write(fd, text, length), ==, length);
    g_assert_cmpint(close(fd), ==, 0);
    ok = msk_health_matrix_load(path, ret, &error);
    g_assert_cmpint(unlink(path), ==, 0);
    g_assert_cmpint(ok, ==, error == NULL);
    *ret_message = ok ? NULL : g_strdup(error->message + strlen(path) + 1);
    return ok;
}

static void
test_file(void)
{
    static const char text[] = "\xEF\xBB\xBFsequence: [ 'storage', manage ]\r\n"
                               "matrix:\r\n"
                               "  - health: [up, down]\r\n"
                               "    action: []\r\n"
                               "  - action: [recovery]\r\n"
                               "    health: [down, down]\r\n";
    MskHealthMatrix matrix = {0};
    g_autofree char *message = NULL;

    g_assert_true(load(text, strlen(text), &matrix, &message));
    g_assert_cmpuint(matrix.n_networks, ==, 2);
    g_assert_cmpstr(matrix.networks[0], ==, "storage");
    g_assert_cmpstr(matrix.networks[1], ==, "manage");
    g_assert_false(matrix.is_known[1]);
    g_assert_true(matrix.is_known[2] && !matrix.recovers[2]);
    g_assert_true(matrix.is_known[3] && matrix.recovers[3]);
}

static void
test_default(void)
{
    MskHealthMatrix matrix = msk_health_matrix_default();

    for (unsigned down = 0; down < 8; down++) {
        g_assert_true(matrix.is_known[down]);
        g_assert_cmpint(matrix.recovers[down], ==, down >= 4);
    }
}

static void
test_mistakes(void)
{
    static const struct {
        const char *text;
        const char *message;
    } rows[] = {
        {"", "1: expected the keys 'sequence' and 'matrix'"},
        {"- a", "1: expected the keys 'sequence' and 'matrix'"},
        {"sequence: [manage]", "1: 'matrix' is missing"},
        {"sequence: manage\nmatrix: []", "1: 'sequence' has to be a list, such as [up, down]"},
        {"sequence: [manage]\nmatrix:\n\t- health: [up]", "3: this is no YAML: "},
        {"sequence: [manage, manage]\nmatrix: []",
         "1: 'manage' is an unknown or repeated network; "},
        {"sequence: [manage]\rmatrix:\r- health: [up]\r  action: []\r  health: [down]\r",
         "5: health is there twice; remove one, or put a '-'"},
        {"sequence: [manage]\nmatrix: []\nmatrix: []", "3: matrix is there twice"},
        {"sequence: [manage]\nmatrix:\n- {health: [down], action: []}\n- {health: [down], action: "
         "[recovery]}",
         "4: an earlier row has the same 'health'"},
        {"\n[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[",
         "2: lists and mappings are nested more than 32 deep"},
        {"sequence: []\nmatrix: []", "1: 'sequence' is empty"},
        {"sequence: [manage]\nmatrix:\n- health: [up, up]\n  action: []",
         "3: 'health' needs 1 values, one for each network"},
        {"sequence: [manage]\nmatrix:\n- health: [on]\n  action: []", "3: 'on' is neither up nor"},
        {"sequence: [manage]\nmatrix:\n- health: [up]\n  action: [reboot]",
         "4: 'reboot' is not a valid action; use recovery"},
        {"sequence: [manage]\nmatrix:\n- health: [up]\n  actions: []",
         "4: 'actions' is not a valid key; use 'health' and 'action'"},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        MskHealthMatrix matrix;
        g_autofree char *message = NULL;

        g_test_message("%s", rows[i].text);
        g_assert_false(load(rows[i].text, strlen(rows[i].text), &matrix, &message));
        g_test_message("%s", message);
        g_assert_true(g_str_has_prefix(message, rows[i].message));
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/health_matrix/file", test_file);
    g_test_add_func("/health_matrix/default", test_default);
    g_test_add_func("/health_matrix/mistakes", test_mistakes);
    return g_test_run();
}
