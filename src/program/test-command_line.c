/* SPDX-License-Identifier: Apache-2.0 */
#include "program/command_line.h"

static const MskCommand commands[] = {
    {.name = "hosts", .arguments = {"[HOST...]"}, .options = {{"--json", ""}, {"--as a|b", ""}}},
    {.name = "host add", .arguments = {"HOST"}, .options = {{"--segment SEGMENT", ""}}},
    {.name = "host maintenance", .arguments = {"HOST", "on|off"}},
    {.name = "db purge", .options = {{"--max_rows N", ""}, {"--output FILE", ""}}},
    {0},
};
static const MskCommandHint hints[] = {{"db list", "other list"}, {0}};
static const MskCommandSet set = {.commands = commands, .hints = hints};

static void
parse(const char *typed, MskCommandLine *ret)
{
    g_auto(GStrv) words = g_strsplit(typed, " ", -1);
    g_autofree char *shown = g_strescape(typed, NULL);

    g_test_message("%s", shown);
    msk_command_line_parse(&set, "p", (const char *const *) words, ret);
}

static void
test_options_stand_anywhere(void)
{
    static const struct {
        const char *typed;
        const char *command;
        const char *arguments;
        const char *common;
        const char *option; /* (nullable) */
        const char *value;
    } rows[] = {
        {"host add a --segment s", "host add", "a", "p", "--segment", "s"},
        {"--segment s host add a", "host add", "a", "p", "--segment", "s"},
        {"host --segment=s add a", "host add", "a", "p", "--segment", "s"},
        {"--segment hosts host add a", "host add", "a", "p", "--segment", "hosts"},
        {"host add a --segment --debug", "host add", "a", "p", "--segment", "--debug"},
        {"hosts a --config-file c -d b", "hosts", "a b", "p --config-file c -d", NULL, NULL},
        {"--log-file=hosts --json hosts", "hosts", "", "p --log-file=hosts", "--json", ""},
        {"db purge --max_rows -1", "db purge", "", "p", "--max_rows", "-1"},
        {"db purge --output caf\351", "db purge", "", "p", "--output", "caf\351"},
        {"host add -- --help", "host add", "--help", "p", NULL, NULL},
        {"host add help", "host add", "help", "p", NULL, NULL},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_auto(MskCommandLine) line = {0};

        parse(rows[i].typed, &line);
        g_assert_cmpstr(line.mistake, ==, NULL);
        g_autofree char *arguments = g_strjoinv(" ", line.arguments);
        g_autofree char *common = g_strjoinv(" ", line.common);

        g_assert_cmpstr(line.command->name, ==, rows[i].command);
        g_assert_cmpstr(arguments, ==, rows[i].arguments);
        g_assert_cmpstr(common, ==, rows[i].common);
        g_assert_false(line.wants_help);
        g_assert_cmpuint(g_hash_table_size(line.options), ==, rows[i].option != NULL ? 1 : 0);
        if (rows[i].option != NULL) {
            g_assert_cmpstr(g_hash_table_lookup(line.options, rows[i].option), ==, rows[i].value);
        }
    }
}

static void
test_mistakes_are_named(void)
{
    static const struct {
        const char *typed;
        const char *mistake; /* its beginning */
    } rows[] = {
        {"hsots", "'hsots' is not a command; did you mean 'hosts'?"},
        {"host maintenanse a on",
         "'host maintenanse' is not a command; did you mean 'host maintenance'?"},
        {"host maint", "'host maint' is not a command; did you mean 'host maintenance'?"},
        {"purge", "'purge' is not a command; did you mean 'db purge'?"},
        {"add host a", "'add' is not a command; did you mean 'host add'?"},
        {"db list", "'db list' is not a command; did you mean 'other list'?"},
        {"host", "'host' is not a command; the host commands are: add, maintenance"},
        {"host explode", "'host explode' is not a command; the host commands are: add, "},
        {"explode", "'explode' is not a command; see p --help"},
        {"--json", "a command is missing for the option --json"},
        {"hosts --jsno", "unknown option --jsno (did you mean '--json'?); usage: p hosts [HOST"},
        {"hosts --config-flie", "unknown option --config-flie (did you mean '--config-file'?)"},
        {"hosts --segment s", "unknown option --segment;"},
        {"hosts --json=1", "--json takes no value"},
        {"hosts --as", "--as needs a value"},
        {"hosts --as c", "expected a or b, not 'c'"},
        {"hosts a caf\351", "'caf\\351' is not valid UTF-8"},
        {"host maintenance a", "on|off is missing"},
        {"host add a b", "unexpected argument 'b'"},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_auto(MskCommandLine) line = {0};

        parse(rows[i].typed, &line);
        g_assert_nonnull(line.mistake);
        g_autofree char *beginning = g_strndup(line.mistake, strlen(rows[i].mistake));

        g_assert_cmpstr(beginning, ==, rows[i].mistake);
    }
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_add_func("/command_line/options_stand_anywhere", test_options_stand_anywhere);
    g_test_add_func("/command_line/mistakes_are_named", test_mistakes_are_named);
    return g_test_run();
}
