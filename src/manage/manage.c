/* SPDX-License-Identifier: Apache-2.0 */

/*
 * masakari-manage: the table of its commands.
 * Source: upstream masakari/cmd/manage.py (db commands, exit statuses).
 */

#include "manage/manage.h"

#include <sysexits.h>

#include "base/error.h"
#include "manage/command_line.h"
#include "manage/commands.h"
#include "program/options.h"

static const MskManageCommand commands[] = {
    {.group = "db",
     .name = "sync",
     .arguments = {"[VERSION]"},
     .help =
         "Create the tables, or bring them up to date. VERSION is an alembic revision of Python "
         "Masakari at which to stop.",
     .run = msk_manage_db_sync},
    {.group = "db",
     .name = "version",
     .help = "Print the alembic revision of the tables, or None.",
     .run = msk_manage_db_version},
    {.group = "db",
     .name = "purge",
     .options = {"--age_in_days N", "--max_rows N"},
     .help = "Remove rows that were deleted, and notifications that ended, more than age_in_days "
             "ago (default 30). Remove at most max_rows rows (default -1: all).",
     .run = msk_manage_db_purge},

    {.group = "segment",
     .name = "add",
     .arguments = {"SEGMENT"},
     .options = {"--recovery-method METHOD", "--service-type TYPE", "--description TEXT"},
     .help = "Create a failover segment. METHOD is auto (the default), reserved_host, "
             "auto_priority or rh_priority.",
     .run = msk_manage_segment_add},
    {.group = "segment",
     .name = "remove",
     .arguments = {"SEGMENT"},
     .options = {"--yes"},
     .help = "Remove a segment with its hosts. Asks for confirmation if it has any.",
     .run = msk_manage_segment_remove},

    {.group = "host",
     .name = "add",
     .arguments = {"HOST"},
     .options = {"--segment SEGMENT", "--reserved", "--type TYPE", "--control-attributes TEXT"},
     .help = "Add a host to a segment, which may be left out if there is only one. A reserved host "
             "is a spare for the instances of a failed host.",
     .run = msk_manage_host_add},
    {.group = "host",
     .name = "remove",
     .arguments = {"HOST"},
     .help = "Remove a host from its segment. Its failures are no longer recovered.",
     .run = msk_manage_host_remove},
    {.group = "host",
     .name = "maintenance",
     .arguments = {"HOST", "on|off"},
     .help = "Put a host on maintenance, during which its failures are not recovered, or end it.",
     .run = msk_manage_host_maintenance},
    {.group = "host",
     .name = "confirm-off",
     .arguments = {"HOST"},
     .options = {"--yes"},
     .help = "Confirm that a failed host is powered off, so that it is evacuated without fencing. "
             "Asks first, and refuses a host that shows signs of life.",
     .run = msk_manage_host_confirm_off},
    {.group = "host",
     .name = "return",
     .arguments = {"HOST"},
     .help = "Take a repaired host back into service, in Nova too.",
     .run = msk_manage_host_return},

    {.group = "recovery",
     .name = "pause",
     .options = {"--segment SEGMENT", "--for DURATION"},
     .help =
         "Fence and evacuate no host, during planned work on network or power. DURATION is a "
         "number and a unit, such as 30m or 2h; without it the pause lasts until it is resumed.",
     .run = msk_manage_recovery_pause},
    {.group = "recovery",
     .name = "resume",
     .options = {"--segment SEGMENT"},
     .help = "End the pause of a segment, or all pauses.",
     .run = msk_manage_recovery_resume},
    {.group = "recovery",
     .name = "release",
     .arguments = {"HOST..."},
     .help = "Let failed hosts pass the storm, storage and rate gates.",
     .run = msk_manage_recovery_release},
    {.group = "recovery",
     .name = "retry",
     .arguments = {"NOTIFICATION"},
     .help = "Run the recovery of a notification that has ended again, now.",
     .run = msk_manage_recovery_retry},
    {.group = "recovery",
     .name = "cancel",
     .arguments = {"NOTIFICATION"},
     .help = "End the recovery of a notification as failed, without another attempt.",
     .run = msk_manage_recovery_cancel},

    {.group = "instance",
     .name = "give-up",
     .arguments = {"INSTANCE"},
     .help = "Stop waiting to bring an instance back that is down.",
     .run = msk_manage_instance_give_up},

    {.group = "policy",
     .name = "sample",
     .help = "Print a policy.yaml with all rules, commented out.",
     .run = msk_manage_policy_sample},
    {.group = "policy",
     .name = "show",
     .help = "Print the rules in force, as a policy.yaml.",
     .run = msk_manage_policy_show},
    {.group = "policy",
     .name = "validate",
     .help = "Check the policy files for mistakes.",
     .run = msk_manage_policy_validate},
    {.group = "policy",
     .name = "reference",
     .help = "Print all rules as a table for the documentation.",
     .run = msk_manage_policy_reference},
    {0},
};

static bool
run(MskProgram *program, const char *const *words, GError **error)
{
    g_auto(MskManageCall) call = {.program = program, .config = msk_program_config(program)};
    const MskManageCommand *command = msk_manage_parse(commands, words, &call, error);

    return command != NULL && command->run(&call, error);
}

/* The exit statuses of the Python tool, which scripts rely on. */
static int
status(const GError *error)
{
    if (error->domain == MSK_STORE_OLD_ENGINE) {
        return EX_TEMPFAIL; /* packages and the role stop the engines, and try again */
    }
    return g_error_matches(error, MSK_ERROR, MSK_ERROR_INVALID) ||
                   g_error_matches(error, MSK_ERROR, MSK_ERROR_NOT_FOUND)
               ? 2
               : 1;
}

int
msk_manage_main(int argc, char **argv)
{
    g_autofree char *usage = msk_manage_usage(commands);
    const MskProgramSpec spec = {
        .name = "masakari-manage",
        .project = "masakari",
        .summary = "Manages the database, segments, hosts and recoveries of Masakari",
        .add_options = msk_options_masakari,
        .usage = usage,
        .run = run,
        .status = status,
    };

    return msk_program_main(&spec, argc, argv);
}
