/* SPDX-License-Identifier: Apache-2.0 */

/* The sets of [DEFAULT] defaults, with the real options of both files. */

#include <string.h>

#include "base/error.h"
#include "config/default_sets.h"
#include "program/options.h"

#define LINE "DEFAULT.defaults=0.7"

typedef void (*AddOptions)(MskConfigSchema *schema);

/* @first, @second: (nullable) */
static MskConfig *
load(AddOptions add, const char *first, const char *second, GError **error)
{
    const char *overrides[] = {first, second, NULL};
    g_autoptr(MskConfigSchema) schema = msk_config_schema_new();

    add(schema);
    return msk_config_load(schema, &(MskConfigSources){.overrides = overrides}, error);
}

static void
add_change(const MskOption *option, G_GNUC_UNUSED const char *old_text, const char *new_text,
           void *out)
{
    g_string_append_printf(out, "%s.%s=%s\n", option->group, option->name, new_text);
}

static char *
list_changes(AddOptions add, const char *line)
{
    const char *overrides[] = {line, NULL};
    g_autoptr(MskConfigSchema) schema = msk_config_schema_new();
    GString *out = g_string_new(NULL);

    add(schema);
    g_autoptr(MskConfig) before = msk_config_load(schema, &(MskConfigSources){0}, NULL);
    g_autoptr(MskConfig) after =
        msk_config_load(schema, &(MskConfigSources){.overrides = overrides}, NULL);

    g_assert_nonnull(after);
    msk_config_compare(before, after, add_change, out);
    return g_string_free(out, FALSE);
}

/* Once 0.7 is released, these lists must not be edited. */
static void
test_what_0_7_changes(void)
{
    g_autofree char *of_engines = list_changes(msk_options_masakari, LINE);
    g_autofree char *of_monitors = list_changes(msk_options_masakarimonitors, LINE);

    g_assert_cmpstr(of_engines, ==,
                    "DEFAULT.defaults=0.7\n"
                    "DEFAULT.history_retention=400\n"
                    "alerts.incidents=true\n"
                    "host_failure.auto_power_on=true\n"
                    "host_failure.detect_shared_disks=true\n"
                    "host_failure.evacuate_local_disk_instances=false\n"
                    "host_failure.exclude_flavors=*amphora*\n"
                    "host_failure.fence_silent_hosts=true\n"
                    "host_failure.majority_needs_release=true\n"
                    "host_failure.proof_skips_segment_storm=true\n"
                    "host_failure.require_proof=true\n"
                    "instance_failure.process_all_instances=true\n");
    g_assert_cmpstr(of_monitors, ==, "DEFAULT.defaults=0.7\nstorage.storage_heartbeat=true\n");
}

static void
test_each_set_can_be_selected_and_names_real_options(void)
{
    size_t n = 0;
    const MskDefaultSet *sets = msk_default_sets(&n);

    for (size_t i = 0; i < n; i++) {
        g_autofree char *line = g_strconcat("DEFAULT.defaults=", sets[i].name, NULL);
        g_autoptr(MskConfig) engine = load(msk_options_masakari, line, NULL, NULL);
        g_autoptr(MskConfig) monitor = load(msk_options_masakarimonitors, line, NULL, NULL);

        g_assert_true(engine != NULL && monitor != NULL);
        for (size_t k = 0; k < sets[i].n_rows; k++) {
            const MskDefault *row = &sets[i].rows[k];

            g_test_message("%s", row->name);
            g_assert_true(msk_config_has_option(engine, row->group, row->name) ||
                          msk_config_has_option(monitor, row->group, row->name));
            g_assert_true(g_str_has_suffix(row->reason, "."));
        }
    }
}

static void
test_an_option_that_is_set_wins(void)
{
    g_autoptr(MskConfig) off =
        load(msk_options_masakari, "host_failure.auto_power_on=false", LINE, NULL);
    g_autoptr(MskConfig) empty =
        load(msk_options_masakari, LINE, "host_failure.exclude_flavors=", NULL);

    g_assert_false(msk_config_bool(off, "host_failure", "auto_power_on"));
    g_assert_true(msk_config_bool(off, "host_failure", "require_proof"));
    g_assert_false(msk_config_is_given(off, "host_failure", "require_proof"));
    g_assert_null(msk_config_list(empty, "host_failure", "exclude_flavors")[0]);
}

static void
test_an_unknown_set_is_refused(void)
{
    static const char *const lines[] = {"DEFAULT.defaults=0.8", "DEFAULT.defaults=0.7.0",
                                        "DEFAULT.defaults=true", "DEFAULT.defaults="};

    for (size_t i = 0; i < 2 * G_N_ELEMENTS(lines); i++) {
        g_autoptr(GError) error = NULL;

        g_assert_null(load(i % 2 == 0 ? msk_options_masakari : msk_options_masakarimonitors,
                           lines[i / 2], NULL, &error));
        g_assert_error(error, MSK_ERROR, MSK_ERROR_INVALID);
        g_assert_true(g_str_has_suffix(error->message, "must be one of: 0.7"));
    }
}

static void
test_the_advice_names_only_what_would_change(void)
{
    g_autoptr(MskConfig) old =
        load(msk_options_masakari, "host_failure.auto_power_on=false", NULL, NULL);
    g_autoptr(MskConfig) with_line = load(msk_options_masakari, LINE, NULL, NULL);
    g_autofree char *with_nova = msk_defaults_advise(old, true);
    g_autofree char *on_kvm = msk_defaults_advise(old, false);
    g_autofree char *none = msk_defaults_advise(with_line, true);

    g_assert_nonnull(strstr(with_nova, "require_proof = true"));
    g_assert_nonnull(strstr(with_nova, "masakarimonitors.conf it sets storage_heartbeat = true."));
    g_assert_null(strstr(with_nova, "auto_power_on"));
    g_assert_nonnull(strstr(on_kvm, "fence_silent_hosts = true"));
    g_assert_null(strstr(on_kvm, "require_proof"));
    g_assert_null(strstr(none, "would"));
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/defaults/of_0_7", test_what_0_7_changes);
    g_test_add_func("/defaults/sets", test_each_set_can_be_selected_and_names_real_options);
    g_test_add_func("/defaults/site_wins", test_an_option_that_is_set_wins);
    g_test_add_func("/defaults/unknown", test_an_unknown_set_is_refused);
    g_test_add_func("/defaults/advice", test_the_advice_names_only_what_would_change);
    return g_test_run();
}
