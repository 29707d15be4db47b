/* SPDX-License-Identifier: Apache-2.0 */
#include "manage/command_line.h"

#include "base/error.h"
#include "base/wrap.h"

#include <string.h>

#define HELP_WIDTH 90

static void
append_synopsis(GString *out, const MskManageCommand *command)
{
    g_string_append_printf(out, "%s %s", command->group, command->name);
    for (size_t i = 0; i < MSK_MANAGE_MAX_ARGUMENTS && command->arguments[i] != NULL; i++) {
        g_string_append_printf(out, " %s", command->arguments[i]);
    }
    for (size_t i = 0; i < MSK_MANAGE_MAX_OPTIONS && command->options[i] != NULL; i++) {
        g_string_append_printf(out, " [%s]", command->options[i]);
    }
}

char *
msk_manage_usage(const MskManageCommand *commands)
{
    GString *out = g_string_new("COMMAND [ARGUMENT...]\n\nCommands:\n");

    for (const MskManageCommand *command = commands; command->group != NULL; command++) {
        g_string_append(out, "  ");
        append_synopsis(out, command);
        g_string_append_c(out, '\n');
        msk_append_wrapped(out, "        ", HELP_WIDTH, command->help);
    }
    return g_strchomp(g_string_free(out, FALSE));
}

static const MskManageCommand *
find_command(const MskManageCommand *commands, const char *const *words, GError **error)
{
    const char *group = words[0] != NULL ? words[0] : "";
    const char *name = words[0] != NULL ? words[1] : NULL;
    g_autoptr(GString) siblings = g_string_new(NULL);

    for (const MskManageCommand *command = commands; command->group != NULL; command++) {
        if (!g_str_equal(command->group, group)) {
            continue;
        }
        if (g_strcmp0(command->name, name) == 0) {
            return command;
        }
        g_string_append_printf(siblings, "%s%s", siblings->len > 0 ? ", " : "", command->name);
    }
    g_autofree char *given = g_strjoin(" ", group, name, NULL);

    if (siblings->len > 0) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "'%s' is not a command; the %s commands are: %s", given, group, siblings->str);
    } else {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "'%s' is not a command; see masakari-manage --help", given);
    }
    return NULL;
}

/* Returns: (nullable) the entry of the row for the option @name. */
static const char *
find_option(const MskManageCommand *command, const char *name)
{
    for (size_t i = 0; i < MSK_MANAGE_MAX_OPTIONS && command->options[i] != NULL; i++) {
        const char *option = command->options[i];

        if (g_str_has_prefix(option, name) && strcspn(option, " ") == strlen(name)) {
            return option;
        }
    }
    return NULL;
}

/* Reads "--flag", "--name=value" or "--name value".
 * Returns: (transfer full) (nullable) the mistake. @cursor: (inout) moves to the last word used. */
static char *
read_option(const MskManageCommand *command, const char *const **cursor, GHashTable *options)
{
    const char *word = **cursor;
    const char *equals = strchr(word, '=');
    const char *value = equals != NULL ? equals + 1 : NULL;
    g_autofree char *name = g_strndup(word, strcspn(word, "="));
    const char *option = find_option(command, name);

    if (option == NULL) {
        return g_strdup_printf("unknown option %s", name);
    }
    bool is_flag = strchr(option, ' ') == NULL;

    if (is_flag && value != NULL) {
        return g_strdup_printf("%s takes no value", name);
    }
    if (!is_flag && value == NULL) {
        if ((*cursor)[1] == NULL) {
            return g_strdup_printf("%s needs a value", name);
        }
        value = *++*cursor;
    }
    g_hash_table_insert(options, g_steal_pointer(&name), g_strdup(is_flag ? "" : value));
    return NULL;
}

/* Returns: (transfer full) (nullable) the mistake, if @form is "a|b" and @word is neither. */
static char *
check_choice(const char *form, const char *word)
{
    g_auto(GStrv) choices = g_strsplit(form, "|", -1);

    if (choices[1] == NULL || g_strv_contains((const char *const *) choices, word)) {
        return NULL;
    }
    g_autofree char *expected = g_strjoinv(" or ", choices);

    return g_strdup_printf("expected %s, not '%s'", expected, word);
}

/* Returns: (transfer full) (nullable) the mistake. */
static char *
check_arguments(const MskManageCommand *command, char **given)
{
    for (size_t i = 0; i < MSK_MANAGE_MAX_ARGUMENTS && command->arguments[i] != NULL; i++) {
        const char *form = command->arguments[i];

        if (*given == NULL) {
            return form[0] == '[' ? NULL : g_strdup_printf("%s is missing", form);
        }
        if (strstr(form, "...") != NULL) {
            return NULL;
        }
        char *mistake = check_choice(form, *given++);

        if (mistake != NULL) {
            return mistake;
        }
    }
    return *given == NULL ? NULL : g_strdup_printf("unexpected argument '%s'", *given);
}

/* Returns: (transfer full) (nullable) the mistake. */
static char *
read_words(const MskManageCommand *command, const char *const *words, MskManageCall *call)
{
    g_autoptr(GStrvBuilder) arguments = g_strv_builder_new();
    bool are_options_over = false;

    call->options = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    for (const char *const *word = words; *word != NULL; word++) {
        if (!g_utf8_validate(*word, -1, NULL)) {
            g_autofree char *shown = g_strescape(*word, NULL);

            return g_strdup_printf("'%s' is not valid UTF-8", shown);
        }
    }
    for (const char *const *word = words; *word != NULL; word++) {
        if (are_options_over || **word != '-') {
            g_strv_builder_add(arguments, *word);
        } else if (g_str_equal(*word, "--")) {
            are_options_over = true;
        } else {
            char *mistake = read_option(command, &word, call->options);

            if (mistake != NULL) {
                return mistake;
            }
        }
    }
    call->arguments = g_strv_builder_end(arguments);
    return check_arguments(command, call->arguments);
}

const MskManageCommand *
msk_manage_parse(const MskManageCommand *commands, const char *const *words, MskManageCall *call,
                 GError **error)
{
    const MskManageCommand *command = find_command(commands, words, error);
    g_autofree char *mistake = command != NULL ? read_words(command, words + 2, call) : NULL;

    if (mistake != NULL) {
        g_autoptr(GString) synopsis = g_string_new(NULL);

        append_synopsis(synopsis, command);
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID, "%s; usage: masakari-manage %s", mistake,
                    synopsis->str);
        return NULL;
    }
    return command;
}
