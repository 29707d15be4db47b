/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * command_line: reads the command line of masakari-manage, and writes its --help, from one table.
 *
 * Pure; any thread.
 */

#include "manage/call.h"

#define MSK_MANAGE_MAX_ARGUMENTS 2
#define MSK_MANAGE_MAX_OPTIONS   4

typedef struct {
    const char *group;
    const char *name;
    /* As --help shows them: "HOST" is required, "[VERSION]" optional, "HOST..." one or more, and
     * "on|off" one of these words. */
    const char *arguments[MSK_MANAGE_MAX_ARGUMENTS];
    /* "--segment SEGMENT" takes a value, "--yes" is a flag. All are optional. */
    const char *options[MSK_MANAGE_MAX_OPTIONS];
    const char *help;
    bool (*run)(MskManageCall *call, GError **error);
} MskManageCommand;

/**
 * msk_manage_parse:
 * @commands: ends with a row without a group.
 * @words: what follows the program's own options; NULL-terminated.
 * @call: (inout) gets its arguments and options.
 * @error: %MSK_ERROR_INVALID, with the usage of the command.
 *
 * Returns: (nullable) the row of the command.
 */
const MskManageCommand *msk_manage_parse(const MskManageCommand *commands, const char *const *words,
                                         MskManageCall *call, GError **error);

/** msk_manage_usage: Returns: (transfer full) the usage for MskProgramSpec. */
char *msk_manage_usage(const MskManageCommand *commands);
