/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * actions: a remedy as data, so that a client can offer it without reading a sentence:
 *
 *   {"command": "host maintenance", "host": "cmp1", "segment": null, "instance": null, "value":
 * "off"}
 *
 * Pure. All results are (transfer full).
 */

#include "checks/results.h"

#include <jansson.h>

/** msk_action_json: @command: (nullable) a command line of masakari-manage, as MskHostAdvice has
 * it.
 *  @host: that the advice is for. Returns: null for NULL. */
json_t *msk_action_json(const char *command, const char *host);

bool msk_finding_is(const MskFinding *finding, MskFindingKind kind);

/** msk_finding_actions_json: Returns: an array. */
json_t *msk_finding_actions_json(const MskFinding *finding);
