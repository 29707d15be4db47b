/* SPDX-License-Identifier: Apache-2.0 */

/*
 * masakari-processmonitor-root: runs one command of process_list.yaml as root, for a monitor that
 * is not root. systemd starts it for each connection to its socket, which is standard input. See
 * monitor/process/listed_command.h.
 */

#include "monitor/process/listed_command.h"

#include <stdio.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

#define LIST "/etc/masakarimonitors/process_list.yaml"

static const char help[] =
    "Usage: masakari-processmonitor-root [OPTION...] [FILE]\n\n"
    "Runs one command of the process monitor's list as root.\n\n"
    "systemd starts it with a connection of the monitor as standard input. FILE is the list, by\n"
    "default " LIST "; only root may be able to change it.\n\n"
    "Options:\n"
    "  -V, --version                      Print the version\n"
    "  -h, --help                         Print this help\n";

int
main(int argc, char **argv)
{
    const char *argument = argc > 1 ? argv[1] : LIST;

    if (strcmp(argument, "--help") == 0 || strcmp(argument, "-h") == 0) {
        return fputs(help, stdout) != EOF ? EX_OK : EX_IOERR;
    }
    if (strcmp(argument, "--version") == 0 || strcmp(argument, "-V") == 0) {
        return puts("masakari-processmonitor-root " MSK_VERSION) != EOF ? EX_OK : EX_IOERR;
    }
    if (argc > 2 || *argument == '-' || isatty(STDIN_FILENO) != 0) {
        (void) fputs(help, stderr); /* a failure to write to stderr cannot be reported */
        return EX_USAGE;
    }
    msk_listed_command_serve(argument, STDIN_FILENO);
    return EX_OK;
}
