/* SPDX-License-Identifier: Apache-2.0 */
#include "config/config_notices.h"

static const char *const old_names[] = {"DEFAULT.log-dir", "past.limit", NULL};
static const MskOption options[] = {
    {.group = "DEFAULT", .name = "debug"},
    {.group = "DEFAULT", .name = "log_dir", .deprecated = old_names},
    {.group = "database", .name = "connection"},
    {.group = "instance_failure", .name = "process_all_instances"},
    {.group = "libvirt", .name = "connection_uri"},
};

/* One line below a section, and the end of what is said about it. */
static const struct {
    const char *section;
    const char *line;
    const char *notice; /* NULL: nothing */
} rows[] = {
    {"DEFAULT", "debug = true", NULL},
    {"Database", "connection = x", NULL},
    {"past", "limit = 1", NULL},
    {"databases", "connection = x", "ignored; did you mean [database]?"},
    {"default", "debug = true", "ignored; did you mean [DEFAULT]?"},
    {" DEFAULT ", "debug = true", "ignored; did you mean [DEFAULT]?"},
    {"neutron", "url = x", "its options are ignored"},
    {"instance_failure", "proces_all_instances = 1",
     "did you mean [instance_failure] process_all_instances?"},
    {"instance_failure", "process-all-instances = 1",
     "did you mean [instance_failure] process_all_instances?"},
    {"DEFAULT", "process_all_instances = 1",
     "did you mean [instance_failure] process_all_instances?"},
    {"DEFAULT", "Debug = 1", "did you mean [DEFAULT] debug?"},
    {"DEFAULT", "enabled_apis = masakari_api", "is an unknown option and is ignored"},
    {"database", "connection = x # y", "if this is intended"},
    {"database", "connection = x\t#y", "if this is intended"},
    {"database", "connection = x ; y", "if this is intended"},
    {"database", "connection = # y", "if this is intended"},
    {"database", "connection = x\n  # y", "if this is intended"},
    {"database", "connection = \"x # y\"", NULL},
    {"database", "connection = #x;y#z", NULL},
};

static void
test_what_was_not_meant_is_told(void)
{
    const MskOption *known[G_N_ELEMENTS(options)];
    g_autofree char *path = NULL;
    int fd = g_file_open_tmp("notices-XXXXXX", &path, NULL);
    const char *files[] = {path, NULL};

    g_assert_cmpint(fd, >=, 0);
    (void) close(fd);
    for (size_t i = 0; i < G_N_ELEMENTS(options); i++) {
        known[i] = &options[i];
    }
    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autofree char *text = g_strdup_printf("[%s]\n%s\n", rows[i].section, rows[i].line);
        g_autoptr(GPtrArray) notices = g_ptr_array_new_with_free_func(g_free);
        g_autoptr(MskConfigFiles) read = NULL;

        g_test_message("%s", text);
        g_assert_true(g_file_set_contents(path, text, -1, NULL));
        read = msk_config_files_read(files, NULL);
        g_assert_nonnull(read);
        msk_config_find_mistakes(read, known, G_N_ELEMENTS(known), notices);
        g_assert_cmpuint(notices->len, ==, rows[i].notice != NULL);
        if (rows[i].notice != NULL) {
            g_test_message("%s", (const char *) g_ptr_array_index(notices, 0));
            g_assert_true(g_str_has_prefix(g_ptr_array_index(notices, 0), path));
            g_assert_true(g_str_has_suffix(g_ptr_array_index(notices, 0), rows[i].notice));
        }
    }
    g_assert_cmpint(unlink(path), ==, 0);
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/config_notices/what_was_not_meant_is_told", test_what_was_not_meant_is_told);
    return g_test_run();
}
