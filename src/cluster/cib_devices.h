/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * cib_devices: the fence devices that Pacemaker has for a host, as its configuration (the CIB)
 * says. Pacemaker alone turns hosts off; these are for asking whether one is off.
 *
 * Threads: any.
 * Source: Pacemaker 2.1 and 3.0, xml/resources-*.rng, and "Special Meta-Attributes for Fencing
 * Resources" of Pacemaker Explained.
 */

#include "fence/fence_plan.h"

#include <stdbool.h>

/**
 * msk_cib_devices_parse:
 * @text: of `cibadmin --query`; any bytes.
 * @ret_has_device: (out) whether Pacemaker may be able to fence @host.
 * @error: %MSK_ERROR_INVALID with what is wrong, when it is no whole CIB. Shows no values.
 *
 * Returns: (transfer full) (nullable) with no devices when none of them can be asked.
 */
MskFencePlan *msk_cib_devices_parse(const char *text, size_t length, const char *host,
                                    bool *ret_has_device, GError **error);

/**
 * msk_cib_read: Blocks, at most half a minute. @error: %MSK_ERROR_UNAVAILABLE.
 *
 * Returns: (transfer full) (nullable) the configuration part of the CIB. It holds secrets.
 */
char *msk_cib_read(GError **error);
