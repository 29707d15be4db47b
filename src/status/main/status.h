/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/** msk_status_main: runs the command of masakari-status that @argv names. Returns: the exit status.
 */
int msk_status_main(int argc, char **argv);
