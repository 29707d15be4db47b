/* SPDX-License-Identifier: Apache-2.0 */
#include "fence/fence_file.h"

#include <glib/gstdio.h>
#include <string.h>

#include "base/error.h"

typedef struct {
    char *directory;
    char *path;
} Fixture;

static void
setup(Fixture *self, const char *text, int mode)
{
    g_autoptr(GError) error = NULL;

    self->directory = g_dir_make_tmp("msk-fence-XXXXXX", &error);
    g_assert_no_error(error);
    self->path = g_build_filename(self->directory, "fencing.conf", NULL);
    g_assert_true(g_file_set_contents(self->path, text, -1, &error));
    g_assert_no_error(error);
    g_assert_cmpint(g_chmod(self->path, mode), ==, 0);
}

static void
clear(Fixture *self)
{
    g_assert_cmpint(g_unlink(self->path), ==, 0);
    g_assert_cmpint(g_rmdir(self->directory), ==, 0);
    g_free(self->path);
    g_free(self->directory);
}

static void
test_a_file_that_others_may_read_is_refused(void)
{
    static const int modes[] = {0640, 0604, 0620, 0601, 0777};

    for (size_t i = 0; i < G_N_ELEMENTS(modes); i++) {
        g_autoptr(MskFencePlan) plan = NULL;
        g_autoptr(GError) error = NULL;
        Fixture fixture;

        setup(&fixture, "[h1]\nagent = fence_a\n", modes[i]);
        g_assert_false(
            msk_fence_file_load(fixture.path, &(MskFenceHost){.name = "h1"}, &plan, &error));
        g_assert_error(error, MSK_ERROR, MSK_ERROR_DENIED);
        g_assert_nonnull(strstr(error->message, "then chmod 600"));
        clear(&fixture);
    }
}

static void
test_only_a_mount_makes_a_wider_mode_safe(void)
{
    static const struct {
        mode_t mode;
        MskFenceFilePlace place;
        bool is_safe;
    } rows[] = {
        {0644, MSK_FENCE_FILE_IN_SECRET, true}, /* the default of Kubernetes */
        {0444, MSK_FENCE_FILE_IN_SECRET, true},
        {0440, MSK_FENCE_FILE_IN_SECRET, true}, /* 0400 with an fsGroup */
        {0666, MSK_FENCE_FILE_IN_SECRET, false},
        {0440, MSK_FENCE_FILE_IN_VOLUME, true},
        {0444, MSK_FENCE_FILE_IN_VOLUME, false},
        {0660, MSK_FENCE_FILE_IN_VOLUME, false},
        {0440, MSK_FENCE_FILE_ELSEWHERE, false},
        {0600, MSK_FENCE_FILE_ELSEWHERE, true},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_test_message("mode %04o in place %d", (unsigned) rows[i].mode, (int) rows[i].place);
        g_assert_true(msk_fence_file_mode_is_safe(rows[i].mode, rows[i].place) == rows[i].is_safe);
    }
}

static void
test_the_file_goes_before_the_attributes(void)
{
    static const char attributes[] = "{\"fencing\": [{\"agent\": \"fence_b\"}]}";
    g_autoptr(MskFencePlan) of_file = NULL;
    g_autoptr(MskFencePlan) of_attributes = NULL;
    g_autoptr(MskFencePlan) none = NULL;
    g_autoptr(GError) error = NULL;
    Fixture fixture;

    setup(&fixture, "\xef\xbb\xbf[h1]\r\nagent = fence_a\r\n", 0600); /* of a Windows editor */
    g_assert_true(msk_fence_file_load(
        fixture.path, &(MskFenceHost){.name = "h1", .attributes = attributes}, &of_file, &error));
    g_assert_true(msk_fence_file_load(fixture.path,
                                      &(MskFenceHost){.name = "h2", .attributes = attributes},
                                      &of_attributes, &error));
    g_assert_true(msk_fence_file_load(
        fixture.path, &(MskFenceHost){.name = "h2", .attributes = "SSH"}, &none, &error));
    g_assert_no_error(error);
    g_assert_cmpstr(((MskFenceDevice *) of_file->devices->pdata[0])->agent, ==, "fence_a");
    g_assert_cmpstr(((MskFenceDevice *) of_attributes->devices->pdata[0])->agent, ==, "fence_b");
    g_assert_null(none);
    clear(&fixture);
}

static void
test_what_is_wrong_is_named(void)
{
    g_autoptr(MskFencePlan) plan = NULL;
    g_autoptr(GError) missing = NULL;
    g_autoptr(GError) bad = NULL;
    Fixture fixture;

    setup(&fixture, "[h2]\nip = 1\n", 0600);
    g_assert_false(msk_fence_file_load(fixture.path, &(MskFenceHost){.name = "h1"}, &plan, &bad));
    g_assert_error(bad, MSK_ERROR, MSK_ERROR_INVALID);
    g_assert_nonnull(strstr(bad->message, "fencing.conf:1: section [h2]: agent is missing"));
    g_assert_false(msk_fence_file_load("/nonexistent/fencing.conf", NULL, &plan, &missing));
    g_assert_error(missing, MSK_ERROR, MSK_ERROR_NOT_FOUND);
    clear(&fixture);
}

static GPtrArray *
split_names(const void *text, GError **error)
{
    if (text == NULL) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE, "the database is unreachable");
        return NULL;
    }
    g_auto(GStrv) words = g_strsplit(text, " ", 0);
    GPtrArray *names = g_ptr_array_new_with_free_func(g_free);

    for (size_t i = 0; words[i] != NULL; i++) {
        g_ptr_array_add(names, g_strdup(words[i]));
    }
    return names;
}

static void
test_sections_follow_the_rule_for_host_names(void)
{
    static const char file[] = "[h1]\nagent = fence_h1\n[H1. pdu]\nagent = fence_pdu\n"
                               "[h2.a]\nagent = fence_h2a\n[h2.b]\nagent = fence_h2b\n"
                               "[h3.a]\nagent = fence_h3a\n"
                               "[h4 psu1]\nagent = fence_psu1\n[h4.a psu2]\nagent = fence_psu2\n"
                               "[h5]\nagent = fence_one\n[h5.a]\nagent = fence_other\n";
    static const char own_device[] = "{\"fencing\": [{\"agent\": \"fence_own\"}]}";
    static const struct {
        const char *host;
        const char *attributes;
        const char *all_hosts; /* NULL: they cannot be listed */
        const char *agents;    /* NULL: an error */
    } rows[] = {
        {"h1", NULL, NULL, "fence_h1 fence_pdu "},
        {"H2.B", NULL, NULL, "fence_h2b "},
        {"h2.c", NULL, NULL, ""},
        {"h1.a", NULL, "h1.a h2.a", "fence_h1 fence_pdu "},
        {"h3", NULL, "h3", "fence_h3a "},
        {"h1.a", own_device, "h1.a", "fence_own "},
        {"h4.a", NULL, "h4.a", "fence_psu1 fence_psu2 "},
        /* The section is another host's. */
        {"h5.a", NULL, "h5 h5.a", "fence_other "},
        {"h1.a", NULL, "h1 h1.a", ""},
        {"h3", NULL, "h3 h3.a", ""},
        /* It is not known whose it is. */
        {"h1.a", NULL, "h1.a h1.b", NULL},
        {"h2", NULL, "h2", NULL},
        {"h5.a", NULL, "h5.a", NULL},
        {"h1.a", NULL, NULL, NULL},
    };
    Fixture fixture;

    setup(&fixture, file, 0600);
    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        const MskFenceHost host = {rows[i].host, rows[i].attributes, split_names,
                                   rows[i].all_hosts};
        g_autoptr(MskFencePlan) plan = NULL;
        g_autoptr(GString) agents = g_string_new(NULL);
        bool is_loaded = msk_fence_file_load(fixture.path, &host, &plan, NULL);

        g_test_message("row %zu", i);
        for (unsigned j = 0; plan != NULL && j < plan->devices->len; j++) {
            g_string_append_printf(agents, "%s ",
                                   ((MskFenceDevice *) plan->devices->pdata[j])->agent);
        }
        g_assert_cmpstr(is_loaded ? agents->str : NULL, ==, rows[i].agents);
    }
    clear(&fixture);
}

static void
test_a_section_without_a_host_is_named(void)
{
    static const char text[] =
        "[H1]\nagent = fence_a\n[h2.b]\nagent = fence_a\n[h3]\nagent = fence_a\n";
    g_autoptr(MskFenceFile) file = msk_fence_file_parse("f", text, strlen(text), NULL);
    g_autoptr(GPtrArray) hosts = split_names("h1 h2.a h3.a", NULL);
    g_autoptr(GPtrArray) strays = msk_fence_file_list_strays(file, hosts);

    g_assert_cmpuint(strays->len, ==, 1);
    g_assert_nonnull(strstr(strays->pdata[0], "f:3: section [h2.b] matches no host"));
}

static void
test_the_last_valid_file_stays_in_force(void)
{
    static const char *const versions[][2] = {{"[h1]\nagent = fence_a\n", "fence_a"},
                                              {"[h1]\nagent = fence_b\n", "fence_b"},
                                              {"[h1]\nagent = fence_c\n[h1]\n", "fence_b"},
                                              {"[h1]\nagent = fence_d\n", "fence_d"}};
    Fixture fixture;

    setup(&fixture, "", 0600);
    for (size_t i = 0; i < G_N_ELEMENTS(versions); i++) {
        g_autoptr(MskFencePlan) plan = NULL;

        g_assert_true(g_file_set_contents_full(fixture.path, versions[i][0], -1,
                                               G_FILE_SET_CONTENTS_CONSISTENT, 0600, NULL));
        g_assert_true(
            msk_fence_file_load(fixture.path, &(MskFenceHost){.name = "h1"}, &plan, NULL));
        g_assert_cmpstr(((MskFenceDevice *) plan->devices->pdata[0])->agent, ==, versions[i][1]);
    }
    clear(&fixture);
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/fence_file/only_a_mount_makes_a_wider_mode_safe",
                    test_only_a_mount_makes_a_wider_mode_safe);
    g_test_add_func("/fence_file/mode", test_a_file_that_others_may_read_is_refused);
    g_test_add_func("/fence_file/order", test_the_file_goes_before_the_attributes);
    g_test_add_func("/fence_file/wrong", test_what_is_wrong_is_named);
    g_test_add_func("/fence_file/host_names", test_sections_follow_the_rule_for_host_names);
    g_test_add_func("/fence_file/strays", test_a_section_without_a_host_is_named);
    g_test_add_func("/fence_file/last_valid", test_the_last_valid_file_stays_in_force);
    return g_test_run();
}
