/* SPDX-License-Identifier: Apache-2.0 */
#include "program/command_help.h"

#include "base/wrap.h"

#include <string.h>

enum { WIDTH = 80, COLUMN = 24 };

size_t
msk_command_n_options(const MskCommand *self)
{
    size_t n = 0;

    while (n < MSK_COMMAND_MAX_OPTIONS && self->options[n].form != NULL) {
        n++;
    }
    return n;
}

const char *
msk_command_in_group(const MskCommand *self, const char *group)
{
    size_t length = strlen(group);

    return g_str_has_prefix(self->name, group) && self->name[length] == ' '
               ? self->name + length + 1
               : NULL;
}

static void
add_name(GString *out, const MskCommand *self)
{
    g_string_append(out, self->name);
    for (size_t i = 0; i < MSK_COMMAND_MAX_ARGUMENTS && self->arguments[i] != NULL; i++) {
        g_string_append_printf(out, " %s", self->arguments[i]);
    }
}

char *
msk_command_synopsis(const MskCommand *self)
{
    GString *out = g_string_new(NULL);

    add_name(out, self);
    for (size_t i = 0; i < msk_command_n_options(self); i++) {
        g_string_append_printf(out, " [%s]", self->options[i].form);
    }
    return g_string_free(out, FALSE);
}

/* @help stands beside @what, or below it if that is too long. */
static void
add_entry(GString *out, const char *what, const char *help)
{
    g_autofree char *margin = g_strnfill(COLUMN, ' ');
    g_autoptr(GString) lines = g_string_new(NULL);
    bool fits = strlen(what) + 4 <= COLUMN;

    msk_append_wrapped(lines, margin, WIDTH, help);
    g_string_append_printf(out, "  %-*s%s", COLUMN - 2, what, fits ? "" : "\n");
    g_string_append(out, lines->str + (fits ? COLUMN : 0));
}

static void
add_options(GString *out, const MskCommand *command, char before_value)
{
    for (size_t i = 0; i < msk_command_n_options(command); i++) {
        g_autofree char *form = g_strdelimit(g_strdup(command->options[i].form), " ", before_value);

        add_entry(out, form, command->options[i].help);
    }
}

static void
add_description(GString *out, const MskCommand *command, const char *margin)
{
    g_autofree char *text = g_strconcat(command->summary, ". ", command->help, NULL);

    msk_append_wrapped(out, margin, WIDTH, text);
}

/* @group: (nullable) NULL for all. */
static void
add_synopses(GString *out, const MskCommandSet *set, const char *group)
{
    g_string_append(out, "Commands:\n");
    for (const MskCommand *command = set->commands; command->name != NULL; command++) {
        if (group == NULL || msk_command_in_group(command, group) != NULL) {
            g_autofree char *synopsis = msk_command_synopsis(command);

            g_string_append_printf(out, "  %s\n", synopsis);
            add_description(out, command, "        ");
        }
    }
}

char *
msk_command_help_list(const MskProgramSpec *spec)
{
    GString *out = g_string_new(NULL);

    g_string_append_printf(out, "Usage: %s [OPTION...] COMMAND\n\n%s.\n\nCommands:\n", spec->name,
                           spec->summary);
    for (const MskCommand *command = spec->commands->commands; command->name != NULL; command++) {
        add_entry(out, command->name, command->summary);
    }
    g_string_append(out, "\nOptions, before or after the command:\n");
    add_entry(out, "--config-file PATH", "Read this file instead of masakari.conf");
    add_entry(out, "--help-all", "Print every command and option");
    add_entry(out, "--version", "Print the version");
    g_string_append_printf(out, "\n'%s COMMAND --help' describes one command.\n", spec->name);
    return g_string_free(out, FALSE);
}

char *
msk_command_help_group(const MskProgramSpec *spec, const char *group)
{
    GString *out = g_string_new(NULL);

    g_string_append_printf(out, "Usage: %s %s COMMAND\n\n", spec->name, group);
    add_synopses(out, spec->commands, group);
    return g_string_free(out, FALSE);
}

char *
msk_command_help(const MskProgramSpec *spec, const MskCommand *command)
{
    GString *out = g_string_new(NULL);
    bool has_options = msk_command_n_options(command) > 0;

    g_string_append_printf(out, "Usage: %s ", spec->name);
    add_name(out, command);
    g_string_append(out, has_options ? " [OPTION...]\n\n" : "\n\n");
    add_description(out, command, "");
    if (has_options) {
        g_string_append(out, "\nOptions:\n");
        add_options(out, command, ' ');
    }
    g_string_append_printf(out, "\nExample:\n  %s %s%s%s\n", spec->name, command->name,
                           command->example != NULL ? " " : "",
                           command->example != NULL ? command->example : "");
    return g_string_free(out, FALSE);
}

char *
msk_command_help_all(const MskProgramSpec *spec)
{
    GString *out = g_string_new("COMMAND\n\n");

    add_synopses(out, spec->commands, NULL);
    for (const MskCommand *command = spec->commands->commands; command->name != NULL; command++) {
        if (msk_command_n_options(command) > 0) {
            g_string_append_printf(out, "\nOptions of %s:\n", command->name);
            add_options(out, command, '=');
        }
    }
    g_string_append_printf(out, "\nExit status:\n%s", spec->commands->exit_statuses);
    return g_string_free(out, FALSE);
}
