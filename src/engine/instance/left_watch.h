/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* left_watch: follows the instances that have crashed or hung, and that the options leave to their
 * owners. It only notes when one runs again, or is stopped or deleted, which ends its incident. */

#include "engine/core/jobs.h"

void msk_watch_left_instances(MskJobs *jobs);
