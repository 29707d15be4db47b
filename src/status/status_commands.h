/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* status_commands: the commands of masakari-status, each with its options. */

#include "program/program.h"
#include "store/db/store.h"

typedef struct {
    const char *name;
    const char *usage;           /* as --help shows it: "report [OPTION...]" */
    const char *help;            /* what it does, for --help */
    const GOptionEntry *options; /* (nullable) NULL: run() reads its arguments itself */
    bool has_arguments;          /* besides its options */
    /** run: @arguments: what follows the name and the options.
     *  @ret_status: (out) the exit status; 0 unless it is set. */
    bool (*run)(MskProgram *program, const char *const *arguments, int *ret_status, GError **error);
} MskStatusCommand;

extern const MskStatusCommand msk_status_doctor;
extern const MskStatusCommand msk_status_hosts;
extern const MskStatusCommand msk_status_instances;
extern const MskStatusCommand msk_status_report;
extern const MskStatusCommand msk_status_upgrade;
extern const MskStatusCommand msk_status_watch;
extern const MskStatusCommand msk_status_what_if;

/** msk_status_open_store: Returns: (transfer full) (nullable) the database of the configuration. */
MskStore *msk_status_open_store(MskProgram *program, GError **error);
