/* SPDX-License-Identifier: Apache-2.0 */
#include "config/policy.h"

#include "base/error.h"

#include <string.h>
#include <sys/stat.h>

#define GROUP      "oslo_policy"
#define NAME_YAML  "policy.yaml"
#define NAME_JSON  "policy.json"
#define MAX_RULES  2048
#define REFRESH_US INT64_C(1000000)

static const char *const old_file[] = {"DEFAULT.policy_file", NULL};
static const char *const old_default_rule[] = {"DEFAULT.policy_default_rule", NULL};
static const char *const old_dirs[] = {"DEFAULT.policy_dirs", NULL};

#define POLICY(name_, type_, initial_)                                                             \
    .group = GROUP, .name = (name_), .type = (type_), .initial = (initial_)

const MskOption msk_policy_options[] = {
    {POLICY("policy_file", MSK_OPTION_STRING, NAME_YAML), .deprecated = old_file,
     .help = "The file with rules that differ from the defaults. A relative path is looked up in "
             "the --config-dir directories, beside the configuration files, and in ~/.masakari, ~, "
             "/etc/masakari and /etc. If this option is not set and there is no policy.yaml, "
             "policy.json is used. Without a file the defaults apply."},
    {POLICY("policy_dirs", MSK_OPTION_MULTI, "policy.d"), .deprecated = old_dirs,
     .help = "Directories with more policy files, which are read after policy_file in alphabetical "
             "order. They are looked up like policy_file; a missing directory is ignored."},
    {POLICY("policy_default_rule", MSK_OPTION_STRING, "default"), .deprecated = old_default_rule,
     .help = "The rule that is used in place of an undefined rule. If it is undefined too, the "
             "check denies access."},
    {POLICY("enforce_scope", MSK_OPTION_BOOL, "false"), .accepted_only = true,
     .help = "No Masakari policy rule has a scope to enforce."},
    {POLICY("enforce_new_defaults", MSK_OPTION_BOOL, "false"), .accepted_only = true,
     .help = "No Masakari policy rule has a deprecated default."},
};
const size_t msk_n_policy_options = G_N_ELEMENTS(msk_policy_options);

struct MskPolicy {
    MskConfig *config;
    char **search_dirs;
    const MskPolicyDefault *defaults;
    size_t n_defaults;

    GMutex lock;      /* guards the following fields */
    GPtrArray *rules; /* of MskPolicyRule */
    char **warnings;
    char *file;  /* (nullable) the policy file */
    char *state; /* a fingerprint of all files, to detect changes */
    int64_t next_check_mono_us;
};

/* ---- the files ------------------------------------------------------------------------------ */

char *
msk_policy_find_file(char **search_dirs, const char *name)
{
    if (name == NULL || *name == '\0') {
        return NULL;
    }
    if (g_path_is_absolute(name)) {
        return g_file_test(name, G_FILE_TEST_EXISTS) ? g_strdup(name) : NULL;
    }
    for (char **dir = search_dirs; *dir != NULL; dir++) {
        g_autofree char *path = g_build_filename(*dir, name, NULL);

        if (g_file_test(path, G_FILE_TEST_EXISTS)) {
            return g_steal_pointer(&path);
        }
    }
    return NULL;
}

static char *
find_main_file(const MskPolicy *self)
{
    char *path = msk_policy_find_file(self->search_dirs,
                                      msk_config_string(self->config, GROUP, "policy_file"));

    return path != NULL || msk_config_is_given(self->config, GROUP, "policy_file")
               ? path
               : msk_policy_find_file(self->search_dirs, NAME_JSON);
}

static int
compare_paths(const void *a, const void *b)
{
    return strcmp(*(const char *const *) a, *(const char *const *) b);
}

/* Returns: (transfer full) the files of a directory, sorted by name. If @path cannot be listed,
 * it is returned itself, so that reading it reports the error. */
static GPtrArray *
list_directory(const char *path)
{
    GPtrArray *files = g_ptr_array_new_with_free_func(g_free);
    g_autoptr(GDir) dir = g_dir_open(path, 0, NULL);
    const char *name;

    if (dir == NULL) {
        g_ptr_array_add(files, g_strdup(path));
        return files;
    }
    while ((name = g_dir_read_name(dir)) != NULL) {
        g_autofree char *file = g_build_filename(path, name, NULL);

        if (*name != '.' && !g_file_test(file, G_FILE_TEST_IS_DIR)) {
            g_ptr_array_add(files, g_steal_pointer(&file));
        }
    }
    g_ptr_array_sort(files, compare_paths);
    return files;
}

/* Returns: (transfer full) the paths of @main_file and of policy_dirs, in the order in which they
 * are read. */
static GPtrArray *
list_files(const MskPolicy *self, const char *main_file)
{
    const char *const *dirs = msk_config_list(self->config, GROUP, "policy_dirs");
    GPtrArray *files = g_ptr_array_new_with_free_func(g_free);

    if (main_file != NULL) {
        g_ptr_array_add(files, g_strdup(main_file));
    }
    for (size_t i = 0; dirs[i] != NULL; i++) {
        g_autofree char *path = msk_policy_find_file(self->search_dirs, dirs[i]);

        if (path != NULL) {
            g_ptr_array_extend_and_steal(files, list_directory(path));
        }
    }
    return files;
}

static char *
state_of(const GPtrArray *files)
{
    GString *state = g_string_new(NULL);

    for (guint i = 0; i < files->len; i++) {
        const char *path = g_ptr_array_index(files, i);
        struct stat status = {0};

        (void) stat(path, &status); /* a file that was just removed counts as all zeros */
        g_string_append_printf(state, "%s %ju %jd %jd.%ld\n", path, (uintmax_t) status.st_ino,
                               (intmax_t) status.st_size, (intmax_t) status.st_mtim.tv_sec,
                               status.st_mtim.tv_nsec);
    }
    return g_string_free(state, FALSE);
}

/* ---- the rules ------------------------------------------------------------------------------ */

static MskPolicyRule *
rule_at(const GPtrArray *rules, guint index)
{
    return g_ptr_array_index(rules, index);
}

/* Returns: (nullable) the last rule of that name, which is the one that counts. */
static MskPolicyRule *
find_rule(const GPtrArray *rules, const char *name)
{
    for (guint i = rules->len; i > 0; i--) {
        if (strcmp(rule_at(rules, i - 1)->name, name) == 0) {
            return rule_at(rules, i - 1);
        }
    }
    return NULL;
}

/* Returns: (transfer full) (nullable) the rules of all files, one of each name. */
static GPtrArray *
read_files(const GPtrArray *files, GError **error)
{
    g_autoptr(GPtrArray) rules =
        g_ptr_array_new_with_free_func((GDestroyNotify) msk_policy_rule_free);

    for (guint i = 0; i < files->len; i++) {
        if (!msk_policy_file_read(g_ptr_array_index(files, i), rules, error)) {
            return NULL;
        }
    }
    if (rules->len > MAX_RULES) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "the policy files have %u rules, more than %d", rules->len, MAX_RULES);
        return NULL;
    }
    for (guint i = rules->len; i > 0; i--) {
        if (find_rule(rules, rule_at(rules, i - 1)->name) != rule_at(rules, i - 1)) {
            g_ptr_array_remove_index(rules, i - 1);
        }
    }
    return g_steal_pointer(&rules);
}

static void
add_defaults(const MskPolicy *self, GPtrArray *rules)
{
    for (size_t i = 0; i < self->n_defaults; i++) {
        const MskPolicyDefault *known = &self->defaults[i];
        MskPolicyRule *rule = find_rule(rules, known->name);

        if (rule != NULL) {
            rule->is_redundant = g_strcmp0(json_string_value(rule->text), known->check) == 0;
        } else {
            g_autoptr(GError) error = NULL;

            rule = msk_policy_rule_new(known->name, json_string(known->check), NULL, &error);
            g_assert_no_error(error);
            g_ptr_array_add(rules, rule);
        }
        rule->is_checked = true;
    }
}

static void
warn_of(GStrvBuilder *warnings, const MskPolicyRule *rule, const char *what)
{
    g_autofree char *warning =
        g_strdup_printf("%s: the policy rule \"%s\" %s",
                        rule->where != NULL ? rule->where : "default", rule->name, what);

    g_strv_builder_add(warnings, warning);
}

/* Finds what each rule:NAME in @check, a part of @rule, refers to. */
static void
link_check(const GPtrArray *rules, MskPolicyRule *stand_in, const MskPolicyRule *rule,
           MskPolicyCheck *check, GStrvBuilder *warnings)
{
    MskPolicyRule *found;

    if (check == NULL) {
        return;
    }
    link_check(rules, stand_in, rule, check->left, warnings);
    link_check(rules, stand_in, rule, check->right, warnings);
    if (check->type != MSK_POLICY_RULE) {
        return;
    }
    found = find_rule(rules, check->match);
    if (found == NULL) {
        g_autofree char *what =
            g_strdup_printf("refers to the rule \"%s\", which is not defined: %s", check->match,
                            stand_in != NULL ? "policy_default_rule is used instead"
                                             : "that check always denies access");

        warn_of(warnings, rule, what);
        found = stand_in;
    }
    if (found != NULL) {
        found->is_referred = true;
        check->rule = found->check;
    }
}

/* Returns: false if a rule is circular or too large. */
static bool
link_rules(const GPtrArray *rules, MskPolicyRule *stand_in, GStrvBuilder *warnings, GError **error)
{
    for (guint i = 0; i < rules->len; i++) {
        link_check(rules, stand_in, rule_at(rules, i), rule_at(rules, i)->check, warnings);
    }
    for (guint i = 0; i < rules->len; i++) {
        const MskPolicyRule *rule = rule_at(rules, i);

        if (!msk_policy_check_ends(rule->check)) {
            g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                        "%s: the policy rule \"%s\" refers to itself, directly or through other "
                        "rules, or has more than %d checks with theirs",
                        rule->where != NULL ? rule->where : "default", rule->name,
                        MSK_POLICY_MAX_CHECKS);
            return false;
        }
        if (!rule->is_checked && !rule->is_referred && rule != stand_in) {
            warn_of(warnings, rule,
                    "has no effect: masakari-c does not check it and no other rule refers to it; "
                    "check its spelling");
        }
    }
    return true;
}

/* Call with the lock held. Replaces the rules, or changes nothing on failure. */
static bool
load(MskPolicy *self, const char *main_file, const GPtrArray *files, GError **error)
{
    const char *named = msk_config_string(self->config, GROUP, "policy_file");
    const char *default_rule = msk_config_string(self->config, GROUP, "policy_default_rule");
    g_autoptr(GPtrArray) rules = read_files(files, error);
    g_autoptr(GStrvBuilder) warnings = g_strv_builder_new();

    if (rules == NULL) {
        return false;
    }
    add_defaults(self, rules);
    if (main_file == NULL && msk_config_is_given(self->config, GROUP, "policy_file")) {
        g_autofree char *warning = g_strdup_printf(
            "[oslo_policy] policy_file: %s was not found: using the default rules", named);

        g_strv_builder_add(warnings, warning);
    }
    if (!link_rules(rules, default_rule != NULL ? find_rule(rules, default_rule) : NULL, warnings,
                    error)) {
        return false;
    }
    g_clear_pointer(&self->rules, g_ptr_array_unref);
    self->rules = g_steal_pointer(&rules);
    g_strfreev(self->warnings);
    self->warnings = g_strv_builder_end(warnings);
    g_free(self->file);
    self->file = g_strdup(main_file);
    return true;
}

/* ---- the policy ----------------------------------------------------------------------------- */

MskPolicy *
msk_policy_new(MskConfig *config, char **search_dirs, const MskPolicyDefault *defaults,
               size_t n_defaults, GError **error)
{
    g_autoptr(MskPolicy) self = g_new0(MskPolicy, 1);

    g_mutex_init(&self->lock);
    self->config = msk_config_ref(config);
    self->search_dirs = g_strdupv(search_dirs);
    self->defaults = defaults;
    self->n_defaults = n_defaults;
    return msk_policy_reload(self, error) ? g_steal_pointer(&self) : NULL;
}

void
msk_policy_free(MskPolicy *self)
{
    if (self != NULL) {
        msk_config_unref(self->config);
        g_strfreev(self->search_dirs);
        g_clear_pointer(&self->rules, g_ptr_array_unref);
        g_strfreev(self->warnings);
        g_free(self->file);
        g_free(self->state);
        g_mutex_clear(&self->lock);
        g_free(self);
    }
}

bool
msk_policy_check(MskPolicy *self, const char *rule, const MskPolicyCredentials *caller)
{
    const char *default_rule = msk_config_string(self->config, GROUP, "policy_default_rule");
    const MskPolicyRule *found;
    bool allowed;

    g_mutex_lock(&self->lock); /* a check takes microseconds */
    found = find_rule(self->rules, rule);
    if (found == NULL && default_rule != NULL) {
        found = find_rule(self->rules, default_rule);
    }
    allowed = found != NULL && msk_policy_check_allows(found->check, caller);
    g_mutex_unlock(&self->lock);
    return allowed;
}

bool
msk_policy_is_admin(MskPolicy *self, const MskPolicyCredentials *caller)
{
    MskPolicyCredentials unknown = *caller;

    unknown.is_admin = MSK_POLICY_ADMIN_UNKNOWN;
    return msk_policy_check(self, "context_is_admin", &unknown);
}

/* Call with the lock held. @is_forced: read unchanged files too, and drop the rules of a file
 * that was removed. Returns: whether the files have changed. */
static bool
check_files(MskPolicy *self, bool is_forced, GError **error)
{
    g_autofree char *main_file = find_main_file(self);
    g_autoptr(GPtrArray) files = list_files(self, main_file);
    char *state = state_of(files);
    bool has_changed = g_strcmp0(state, self->state) != 0;

    g_free(self->state);
    self->state = state;
    self->next_check_mono_us = g_get_monotonic_time() + REFRESH_US;
    if (!has_changed && !is_forced) {
        return false;
    }
    if (self->file != NULL && main_file == NULL && !is_forced) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_NOT_FOUND,
                    "the policy file %s was removed, but its rules still apply; restore it, or "
                    "send SIGHUP to use the default rules",
                    self->file);
        return true;
    }
    (void) load(self, main_file, files, error); /* @error tells the result */
    return has_changed;
}

bool
msk_policy_refresh(MskPolicy *self, GError **error)
{
    bool has_changed;

    g_mutex_lock(&self->lock);
    has_changed =
        g_get_monotonic_time() >= self->next_check_mono_us && check_files(self, false, error);
    g_mutex_unlock(&self->lock);
    return has_changed;
}

bool
msk_policy_reload(MskPolicy *self, GError **error)
{
    g_autoptr(GError) reason = NULL;

    g_mutex_lock(&self->lock);
    (void) check_files(self, true, &reason);
    g_mutex_unlock(&self->lock);
    if (reason != NULL) {
        g_propagate_error(error, g_steal_pointer(&reason));
        return false;
    }
    return true;
}

char **
msk_policy_warnings(MskPolicy *self)
{
    char **warnings;

    g_mutex_lock(&self->lock);
    warnings = g_strdupv(self->warnings);
    g_mutex_unlock(&self->lock);
    return warnings;
}

const GPtrArray *
msk_policy_in_force(const MskPolicy *self)
{
    return self->rules;
}
