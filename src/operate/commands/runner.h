/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * runner: masakari-engine runs the commands that an API has passed on, exactly as masakari-manage
 * would. One thread polls the requests and stores their answers, and each command has its own.
 *
 * Threads: the functions belong to the main thread.
 */

#include "bus/event_notifier.h"
#include "config/config.h"
#include "store/db/store.h"

typedef struct MskCommandRunner MskCommandRunner;

/** msk_command_runner_new: @store, @events: outlive it. */
MskCommandRunner *msk_command_runner_new(MskConfig *config, MskStore *store,
                                         MskEventNotifier *events);

void msk_command_runner_reload(MskCommandRunner *self, MskConfig *config);

/** msk_command_runner_drain: it takes no further command. */
void msk_command_runner_drain(MskCommandRunner *self);

/** msk_command_runner_free: waits for at most a second. @self: (nullable)
 *  Returns: false if a command still runs: the store and the events have to stay until the program
 *  ends. */
bool msk_command_runner_free(MskCommandRunner *self);
