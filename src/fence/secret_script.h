/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * secret_script: the options of a device that name a script which prints a secret, such as
 * password_script and snmp_priv_passwd_script.
 *
 * Threads: any. Source: fence-agents 4.12, check_input() of fencing.py.
 */

#include "fence/fence_plan.h"

bool msk_option_is_secret_script(const char *name);

/**
 * msk_secret_script_run: as agents do: in a shell, and whatever its exit status is. Blocks.
 * @cancel_fd: as in MskFenceAgentRun.
 *
 * Returns: (transfer full) (nullable) what it has printed; NULL if it did not finish.
 */
char *msk_secret_script_run(const char *script, unsigned timeout_ms, int cancel_fd);
