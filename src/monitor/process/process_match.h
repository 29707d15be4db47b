/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * process_match: which processes an entry of process_list.yaml means.
 *
 * The Python monitor looks for process_name anywhere in what "ps -ef" prints. That finds
 * "tail -f /var/log/nova/nova-compute.log" as well, and it does not find /usr/bin/nova-compute for
 * an entry that has /usr/local/bin/nova-compute. So a process whose program has the name goes
 * before one that only has the text, and once such a program was seen, the text is not enough.
 * A daemon that rewrites its command line, as sshd does, still counts as the program.
 *
 * Threads: any.
 * Source: upstream processmonitor/process_handler/handle_process.py.
 */

#include "system/pidfd.h"

typedef enum {
    MSK_MATCH_NONE = 0,
    MSK_MATCH_TEXT = 1, /* process_name occurs in its command line */
    MSK_MATCH_PROGRAM =
        2, /* its program, or the script of its interpreter, has the last path's name */
    MSK_MATCH_BOTH = 3,
} MskProcessMatch;

/**
 * msk_process_match:
 * @name: process_name of an entry.
 * @command_line: arguments as in /proc/<pid>/cmdline, each ended by a NUL; a NUL is behind them.
 */
MskProcessMatch msk_process_match(const char *name, const char *command_line, size_t length);

/** msk_process_may_be_program: whether %MSK_MATCH_PROGRAM is possible for this process_name. */
bool msk_process_may_be_program(const char *name);

typedef struct {
    MskProcessMatch match;
    MskProcessId process; /* the oldest of the best matches */
} MskFoundProcess;

/**
 * msk_process_find: looks through /proc once, for all of them. Takes some milliseconds on a machine
 * with hundreds of processes.
 * @names: process_name of each.
 * @ret: (out) as many as @n_names; %MSK_MATCH_NONE where there is none.
 */
void msk_process_find(const char *const *names, size_t n_names, MskFoundProcess *ret);
