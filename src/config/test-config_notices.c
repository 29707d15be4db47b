/* SPDX-License-Identifier: Apache-2.0 */
#include "config/config_notices.h"

#include "base/error.h"
#include "config/observer_option.h"

static const char *const old_names[] = {"DEFAULT.log-dir", "past.limit", NULL};
static const MskOption options[] = {
    {.group = "DEFAULT", .name = "debug"},
    {.group = "DEFAULT", .name = "log_dir", .deprecated = old_names},
    {.group = "database", .name = "connection", .secret = true},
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
    {"instance_failure", "process all instances = 1",
     "process all instances is an unknown option and is ignored; did you mean [instance_failure] "
     "process_all_instances?"},
    {"database", "connection x==",
     "connection ... is an unknown option and is ignored; did you mean [database] connection?"},
    {"database", "connection = mysql://user:\nsecret@db:3306",
     ":3: this line sets an unknown option and is ignored; if it is the rest of [database] "
     "connection, join the two lines"},
    {"database", "connection = x\ndebug = 1", "did you mean [DEFAULT] debug?"},
    {"DEFAULT", "log_dir = x\n y\n conneqtion = z",
     ":4: conneqtion is not set here, because an indented line continues the value above it; "
     "remove the indentation"},
    {"DEFAULT", "log_dir = x\n connection", NULL},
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
        msk_config_mask_indented_secrets(read, known, G_N_ELEMENTS(known), notices);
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

static void
test_a_near_miss_of_observe_only_is_refused(void)
{
    static const struct {
        const char *text;
        const char *variable; /* (nullable) that is true */
        const char *refusal;  /* (nullable) */
    } cases[] = {
        {"[database]\nobserve_only = true", NULL, ":2: [database] observe_only is an unknown"},
        {"[default]\nobserve_only = 1", NULL, ":2: [default]"},
        {"[DEFAULT]\nobserve-only = Yes # a trial", NULL, "observe-only"},
        {"[DEFAULT]\nObserveOnly: on", NULL, "ObserveOnly"},
        {"[DEFAULT]\nobserver_only = true\nobserve_only = false", NULL, "observer_only"},
        {"[DEFAULT]\nmasakari_observe_only = true", NULL, "masakari_observe_only"},
        {"[DEFAULT]\nhost = a\n observe_only = true", NULL, ":3: this indented line"},
        {"", "OS_DEFAULT_OBSERVE_ONLY", "variable OS_DEFAULT_OBSERVE_ONLY has"},
        {"", "OS_DEFAULT__OBSERVE_ONLY", NULL},
        {"[DEFAULT]\nhost = a\n # observe_only = true", NULL, NULL},
        {"[database]\nobserve_only = false", NULL, NULL},
        {"[DEFAULT]\nread_only = true\nempty =", NULL, NULL},
        {"[DEFAULT]\nobserve_only = true\nobserve_only = false", NULL, NULL},
        {"[DEFAULT]\nobserve_only = true\nobserve-only = true", NULL, NULL},
    };
    g_autoptr(MskConfigSchema) schema = msk_config_schema_new();
    g_autofree char *path = NULL;

    g_assert_cmpint(close(g_file_open_tmp("notices-XXXXXX", &path, NULL)), ==, 0);
    const char *files[] = {path, NULL};

    msk_observer_add_option(schema);
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        const char *variable = cases[i].variable != NULL ? cases[i].variable : "OS_INSECURE";
        g_autoptr(GError) error = NULL;

        g_test_message("%s, with %s", cases[i].text, variable);
        g_assert_true(g_file_set_contents(path, cases[i].text, -1, NULL));
        g_assert_true(g_setenv(variable, "true", TRUE));
        msk_config_unref(msk_config_load(
            schema, &(MskConfigSources){.files = files, .use_environment = true}, &error));
        g_unsetenv(variable);
        if (cases[i].refusal == NULL) {
            g_assert_no_error(error);
        } else {
            g_assert_error(error, MSK_ERROR, MSK_ERROR_INVALID);
            g_assert_nonnull(strstr(error->message, cases[i].refusal));
        }
    }
    g_assert_cmpint(unlink(path), ==, 0);
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/config_notices/what_was_not_meant_is_told", test_what_was_not_meant_is_told);
    g_test_add_func("/config_notices/a_near_miss_of_observe_only_is_refused",
                    test_a_near_miss_of_observe_only_is_refused);
    return g_test_run();
}
