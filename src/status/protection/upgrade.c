/* SPDX-License-Identifier: Apache-2.0 */

/*
 * masakari-status upgrade check: says before an upgrade whether something has to be changed for it.
 * Source: upstream masakari/cmd/status.py, oslo.upgradecheck 2 upgradecheck.py (the form of the
 * results, the exit statuses), common_checks.py (what is checked).
 */

#include "base/error.h"
#include "status/common/commands.h"
#include "status/common/output.h"
#include "config/policy.h"
#include "store/db/store_options.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

/* Results, and exit statuses: the worst of all checks. */
typedef enum { SUCCESS, WARNING, FAILURE } Result;

typedef struct {
    const char *name;
    Result result;
    const char *details; /* (nullable) */
} Check;

#define TITLE "Upgrade Check Results"
/* Details are wrapped at this width; further lines are indented. */
#define DETAILS_WIDTH  60
#define DETAILS_INDENT 9

static const char json_policy[] =
    "The policy file is written in JSON, which newer releases do not read. Convert it to YAML with "
    "the tool oslopolicy-convert-json-to-yaml, and name the result in [oslo_policy] policy_file.";

/* Where the policy file is, or NULL. */
static char *
find_policy(MskProgram *program)
{
    g_autoptr(MskConfig) config = msk_program_config(program);
    g_auto(GStrv) dirs = msk_program_search_dirs(program);

    return msk_policy_find_file(dirs, msk_config_string(config, "oslo_policy", "policy_file"));
}

static bool
is_json(const char *path)
{
    json_t *read = json_load_file(path, JSON_DECODE_ANY, NULL);
    bool parsed = read != NULL;

    json_decref(read);
    return parsed;
}

/* Upstream's command needs no database, so one that cannot be read does not change the result.
 * Returns: (transfer full) (nullable) what is wrong with the schema. */
static char *
check_schema(MskProgram *program)
{
    g_autoptr(MskConfig) config = msk_program_config(program);
    const MskStoreOptions options = msk_store_options(config);
    g_autoptr(MskStore) store = NULL;
    g_autoptr(GError) error = NULL;
    g_autofree char *version = NULL;

    if (options.connection == NULL || *options.connection == '\0') {
        return NULL;
    }
    if (msk_store_version(&options, &version, &error)) {
        if (version == NULL) {
            return g_strdup("The database has no tables yet; run 'masakari-manage db sync'.");
        }
        store = msk_store_open(&options, &error);
    }
    if (g_error_matches(error, MSK_ERROR, MSK_ERROR_CONFLICT)) {
        return g_strdup_printf("The services of this release cannot start on %s.", error->message);
    }
    if (error != NULL) {
        g_printerr("Note: the schema was not checked: %s\n", error->message);
    }
    return NULL;
}

/* Wraps @text at spaces. @first: the prefix of the first line. */
static void
append_wrapped(GPtrArray *lines, const char *first, const char *text)
{
    g_auto(GStrv) words = g_strsplit(text, " ", -1);
    g_autoptr(GString) line = g_string_new(first);
    size_t start = line->len;
    size_t used = 0;

    for (size_t i = 0; words[i] != NULL; i++) {
        size_t wanted = strlen(words[i]);

        if (used > 0 && used + 1 + wanted > DETAILS_WIDTH) {
            g_ptr_array_add(lines, g_strdup(line->str));
            g_string_printf(line, "%*s", DETAILS_INDENT, "");
            start = line->len;
            used = DETAILS_INDENT;
        }
        g_string_append_printf(line, "%s%s", line->len > start ? " " : "", words[i]);
        used += wanted + (used > 0 && line->len > start + wanted ? 1 : 0);
    }
    g_ptr_array_add(lines, g_strdup(line->str));
}

static void
append_rule(GString *text, size_t width)
{
    g_string_append_c(text, '+');
    for (size_t i = 0; i < width + 2; i++) {
        g_string_append_c(text, '-');
    }
    g_string_append(text, "+\n");
}

static void
free_text(void *text)
{
    g_free(text);
}

/* An empty line stands for a rule. */
static GPtrArray *
list_lines(const Check *checks, size_t n_checks)
{
    static const char *const results[] = {"Success", "Warning", "Failure"};
    GPtrArray *lines = g_ptr_array_new_with_free_func(free_text);

    g_ptr_array_add(lines, g_strdup(TITLE));
    for (size_t i = 0; i < n_checks; i++) {
        g_ptr_array_add(lines, g_strdup(""));
        g_ptr_array_add(lines, g_strconcat("Check: ", checks[i].name, NULL));
        g_ptr_array_add(lines, g_strconcat("Result: ", results[checks[i].result], NULL));
        append_wrapped(lines, "Details: ", checks[i].details != NULL ? checks[i].details : "None");
    }
    return lines;
}

static char *
format_table(const Check *checks, size_t n_checks)
{
    g_autoptr(GPtrArray) lines = list_lines(checks, n_checks);
    GString *text = g_string_new(NULL);
    size_t width = 0;

    for (unsigned i = 0; i < lines->len; i++) {
        width = MAX(width, strlen(g_ptr_array_index(lines, i)));
    }
    append_rule(text, width);
    for (unsigned i = 0; i < lines->len; i++) {
        const char *line = g_ptr_array_index(lines, i);

        if (*line == '\0') {
            append_rule(text, width);
        } else {
            g_string_append_printf(text, "| %-*s |\n", (int) width, line);
        }
    }
    append_rule(text, width);
    return g_string_free(text, FALSE);
}

static char *
format_json(const Check *checks, size_t n_checks)
{
    json_t *list = json_array();

    for (size_t i = 0; i < n_checks; i++) {
        msk_json_push(list, json_pack("{s:s, s:i, s:o}", "check", checks[i].name, "result",
                                      (int) checks[i].result, "details",
                                      msk_json_text(checks[i].details)));
    }
    json_t *root = json_pack("{s:s, s:o}", "name", TITLE, "checks", list);
    char *text = json_dumps(root, 0);
    char *line = g_strconcat(text, "\n", NULL);

    json_decref(root);
    free(text); /* jansson's */
    return line;
}

bool
msk_status_upgrade_check(MskCommandCall *call, GError **error)
{
    g_autofree char *policy = find_policy(call->program);
    g_autofree char *schema = check_schema(call->program);
    bool is_policy_old = policy != NULL && is_json(policy);
    /* A due `db sync` is only a warning, because deployment tools stop at a failure, and run this
     * command before that one. The output for a current schema is the same as upstream's. */
    const Check checks[] = {{"Policy File JSON to YAML Migration",
                             is_policy_old ? FAILURE : SUCCESS, is_policy_old ? json_policy : NULL},
                            {"Database Schema", WARNING, schema}};
    size_t n_checks = schema != NULL ? 2 : 1;
    g_autofree char *text = msk_command_flag(call, "--json") ? format_json(checks, n_checks)
                                                             : format_table(checks, n_checks);

    call->exit_status = is_policy_old ? FAILURE : schema != NULL ? WARNING : SUCCESS;
    return msk_print(text, error);
}
