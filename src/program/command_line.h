/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * command_line: reads the command line of masakari-manage or masakari-status. Options may stand
 * before, between and after the words of the command; "--" ends them.
 *
 * Pure; any thread.
 */

#include "program/command.h"

typedef struct {
    const MskCommand *command; /* (nullable) NULL if the words name none */
    char *group;               /* (nullable) the word, if there is only the first of two */
    char **common;             /* the program's name and the options that all programs take */
    char **arguments;          /* as in MskCommandCall */
    GHashTable *options;
    bool has_words;  /* besides options and "help" */
    bool wants_help; /* by the word "help" */
    char *mistake;   /* (nullable) the first one, with what would be right */
} MskCommandLine;

/** msk_command_line_parse: @program: its name. @words: what follows it; NULL-terminated. */
void msk_command_line_parse(const MskCommandSet *set, const char *program, const char *const *words,
                            MskCommandLine *ret);
void msk_command_line_clear(MskCommandLine *self);
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(MskCommandLine, msk_command_line_clear)

/** msk_command_line_complete: Returns: (transfer full) the words that may follow, one a line. */
char *msk_command_line_complete(const MskCommandLine *self, const MskCommandSet *set);
