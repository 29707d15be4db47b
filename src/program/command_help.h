/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* command_help: the help of masakari-manage and masakari-status. Pure; any thread. All results are
 * (transfer full), unless they say otherwise. */

#include "program/command.h"

size_t msk_command_n_options(const MskCommand *self);
/** msk_command_in_group: Returns: (nullable) (static) its second word, if @group is its first. */
const char *msk_command_in_group(const MskCommand *self, const char *group);
/** msk_command_synopsis: Returns: "host add HOST [--segment SEGMENT] [--reserved]". */
char *msk_command_synopsis(const MskCommand *self);

/** msk_command_help_list: one line for each command of the program. */
char *msk_command_help_list(const MskProgramSpec *spec);
/** msk_command_help_group: the commands whose first word is @group, with their synopses. */
char *msk_command_help_group(const MskProgramSpec *spec, const char *group);
/** msk_command_help: one command, with its options and an example. */
char *msk_command_help(const MskProgramSpec *spec, const MskCommand *command);
/** msk_command_help_all: the usage for msk_program_args_help(), which tools/gen-man reads. */
char *msk_command_help_all(const MskProgramSpec *spec);
