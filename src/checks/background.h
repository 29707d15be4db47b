/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * background: masakari-engine runs the table of checks every [checks] interval, and stores the
 * findings. One thread has the frequent checks, and another those that can take minutes. Both have
 * their own connections.
 *
 * Each engine runs the checks of its own machine. The engine that has run checks longest also runs
 * those of the site, and closes the findings of engines that are gone.
 *
 * Threads: the functions belong to the main thread.
 */

#include "config/config.h"
#include "store/db/store.h"

typedef struct MskBackgroundChecks MskBackgroundChecks;

/** msk_background_checks_start: @store: used only during the call, to remove stale findings if the
 *  checks have been turned off. Returns: (transfer full) (nullable) NULL if they are off. */
MskBackgroundChecks *msk_background_checks_start(MskConfig *config, MskStore *store);

/** msk_background_checks_reload: @self: (nullable) */
void msk_background_checks_reload(MskBackgroundChecks *self, MskConfig *config);

/** msk_background_checks_stop: frees it. It waits for at most half a second, and leaves a check
 *  that hangs to the end of the process. @self: (nullable) */
void msk_background_checks_stop(MskBackgroundChecks *self);
