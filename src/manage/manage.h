/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/** msk_manage_main: runs the command of masakari-manage that @argv names. Returns: the exit status.
 */
int msk_manage_main(int argc, char **argv);
