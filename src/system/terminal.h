/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* terminal: asks the operator for a secret. Threads: main, before any other is started. */

/**
 * msk_terminal_read_secret: reads one line of standard input. If that is a terminal, it first
 * prints
 * @prompt to standard error, and hides what is typed. Blocks.
 *
 * Returns: (transfer full) (nullable) the line without its end; NULL if it is empty.
 */
char *msk_terminal_read_secret(const char *prompt);
