/* SPDX-License-Identifier: Apache-2.0 */

/* masakari-status: what operators look at: reports of what happened, and checks. Each command has a
 * file of its own, see status_commands.h. */

#include "status/status.h"

#include "base/error.h"
#include "base/wrap.h"
#include "program/options.h"
#include "status/status_commands.h"
#include "store/db/store_options.h"

#include <string.h>

enum { USAGE = 2, UNEXPECTED = 255 };
enum { HELP_COLUMN = 24, HELP_WIDTH = 78 };

static const MskStatusCommand *const commands[] = {
    &msk_status_hosts,  &msk_status_instances, &msk_status_what_if, &msk_status_report,
    &msk_status_doctor, &msk_status_watch,     &msk_status_upgrade,
};

static int exit_status; /* of the command */

MskStore *
msk_status_open_store(MskProgram *program, GError **error)
{
    g_autoptr(MskConfig) config = msk_program_config(program);
    MskStoreOptions options = msk_store_options(config);
    MskStore *store = msk_store_open(&options, error);

    if (store == NULL && error != NULL && g_error_matches(*error, MSK_ERROR, MSK_ERROR_INVALID)) {
        (*error)->code = MSK_ERROR_CONFLICT; /* the connection string is no argument */
    }
    return store;
}

/* Returns: (transfer full) (nullable) the arguments that are no options. */
static char **
read_options(const MskStatusCommand *command, const char *const *arguments, GError **error)
{
    g_autoptr(GOptionContext) context = g_option_context_new(NULL);
    g_auto(GStrv) copy = g_strdupv((char **) (uintptr_t) arguments); /* only read from */
    g_autoptr(GError) cause = NULL;

    g_option_context_set_help_enabled(context, FALSE);
    g_option_context_add_main_entries(context, command->options, NULL);
    if (!g_option_context_parse_strv(context, &copy, &cause)) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID, "%s: %s; see --help", command->name,
                    cause->message);
        return NULL;
    }
    if (!command->has_arguments && copy[0] != NULL && copy[1] != NULL) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID, "%s: unexpected argument '%s'; see --help",
                    command->name, copy[1]);
        return NULL;
    }
    return g_strdupv(copy[0] != NULL ? copy + 1 : copy);
}

static bool
run(MskProgram *program, const char *const *arguments, GError **error)
{
    const char *name = arguments[0] != NULL ? arguments[0] : "";

    for (size_t i = 0; i < G_N_ELEMENTS(commands); i++) {
        if (!g_str_equal(name, commands[i]->name)) {
            continue;
        }
        if (commands[i]->options == NULL) {
            return commands[i]->run(program, arguments + 1, &exit_status, error);
        }
        g_auto(GStrv) rest = read_options(commands[i], arguments, error);

        return rest != NULL &&
               commands[i]->run(program, (const char *const *) rest, &exit_status, error);
    }
    g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                "'%s' is not a command; see masakari-status --help", name);
    return false;
}

static int
status(const GError *error)
{
    return g_error_matches(error, MSK_ERROR, MSK_ERROR_INVALID) ? USAGE : UNEXPECTED;
}

/* ---- help -------------------------------------------------------------------------------- */

static void
add_help(GString *text, const char *what, const char *help)
{
    g_autofree char *margin = g_strnfill(HELP_COLUMN, ' ');
    g_autoptr(GString) lines = g_string_new(NULL);
    bool fits = strlen(what) + 4 <= HELP_COLUMN;

    msk_append_wrapped(lines, margin, HELP_WIDTH, help);
    g_string_append_printf(text, "  %-*s%s", HELP_COLUMN - 2, what, fits ? "" : "\n");
    g_string_append(text, lines->str + (fits ? HELP_COLUMN : 0));
}

static char *
format_usage(void)
{
    GString *text = g_string_new("COMMAND\n\nCommands:\n");

    for (size_t i = 0; i < G_N_ELEMENTS(commands); i++) {
        add_help(text, commands[i]->usage, commands[i]->help);
    }
    for (size_t i = 0; i < G_N_ELEMENTS(commands); i++) {
        const GOptionEntry *option = commands[i]->options;

        if (option != NULL) {
            g_string_append_printf(text, "\nOptions of %s:\n", commands[i]->name);
        }
        for (; option != NULL && option->long_name != NULL; option++) {
            g_autofree char *what = g_strdup_printf(
                "--%s%s%s", option->long_name, option->arg_description != NULL ? "=" : "",
                option->arg_description != NULL ? option->arg_description : "");

            add_help(text, what, option->description);
        }
    }
    g_string_append(
        text, "\nExit status:\n"
              "  0    success\n"
              "  1    doctor: there are warnings; what-if: not all instances would come back\n"
              "  2    something has to be changed, or the arguments cannot be used\n"
              "  255  the command failed, for example because the database is unreachable");
    return g_string_free(text, FALSE);
}

int
msk_status_main(int argc, char **argv)
{
    g_autofree char *usage = format_usage();
    const MskProgramSpec spec = {
        .name = "masakari-status",
        .project = "masakari",
        .summary = "Shows failures and their recoveries, and checks the deployment",
        .add_options = msk_options_masakari,
        .usage = usage,
        .run = run,
        .status = status,
    };
    int ended = msk_program_main(&spec, argc, argv);

    return ended != 0 ? ended : exit_status;
}
