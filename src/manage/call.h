/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* call: what the commands of masakari-manage share. Threads: main. */

#include "engine/failure/operator_commands.h"
#include "program/command.h"
#include "program/operator_context.h"

/** msk_manage_inventory: the store with the API's versioned events, in the user's name.
 *  Returns: (nullable) (owned by @self) */
const MskInventory *msk_manage_inventory(MskCommandCall *self, GError **error);

/** msk_manage_user: who runs the command: $SUDO_USER, or else the account of the process.
 *  Returns: (static) valid UTF-8 without control characters. */
const char *msk_manage_user(void);

/**
 * msk_manage_confirm: unless --yes was given, prints a warning and asks whether to continue.
 * @error: %MSK_ERROR_CONFLICT when the user declines, or standard input is not a terminal.
 */
bool msk_manage_confirm(const MskCommandCall *self, GError **error, const char *warning_format, ...)
    G_GNUC_PRINTF(3, 4);

/** msk_manage_record: stores an event that the user has run the command @words, without the name
 *  of the program. It quotes the words. */
bool msk_manage_record(MskCommandCall *self, const char *const *words, GError **error);
/** msk_manage_event: Returns: (transfer full) that event, to be stored with the change. */
MskEvent *msk_manage_event(const char *const *words);
#define MSK_WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

/** msk_manage_say: prints one line, without control characters, on standard output. */
bool msk_manage_say(GError **error, const char *format, ...) G_GNUC_PRINTF(2, 3);

/** msk_manage_operator: for the engine's operator commands. @ret: (out) valid as long as the
 * result. Returns: (nullable) (transfer full) */
MskOperatorContext *msk_manage_operator(MskCommandCall *call, MskOperator *ret, GError **error);

/** msk_manage_has_engine: @ret: (out) whether any engine is running. The store is open. */
bool msk_manage_has_engine(MskCommandCall *call, bool *ret, GError **error);
