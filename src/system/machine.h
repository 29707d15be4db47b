/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * machine: where this process runs.
 *
 * Threads: any. Source: systemd's CONTAINER_INTERFACE.md for the variable "container".
 */

#include <stdbool.h>

/** msk_runs_in_pod: of Kubernetes. */
bool msk_runs_in_pod(void);

/** msk_runs_in_container: as podman, Kubernetes or our image says it in the environment. A service
 *  of a system container, such as LXC's, does not count: its systemd passes neither variable on. */
bool msk_runs_in_container(void);

/** msk_is_own_address: @host: false for any name but "localhost", as nothing is looked up. */
bool msk_is_own_address(const char *host);
