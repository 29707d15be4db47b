/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * call: one run of a masakari-manage command, and what the commands share.
 *
 * Threads: main.
 */

#include "api/inventory.h"
#include "program/program.h"

typedef struct {
    MskProgram *program;
    MskConfig *config;
    char **arguments;    /* the positional ones, in valid UTF-8; NULL-terminated */
    GHashTable *options; /* "--name" to its value; "" for a flag */

    /* Opened on first use, by the functions below. */
    MskStore *store;
    MskInventory inventory;
    char *request_id;
} MskManageCall;

/** msk_manage_call_clear: blocks for up to two seconds while events are being sent. */
void msk_manage_call_clear(MskManageCall *self);
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(MskManageCall, msk_manage_call_clear)

/** msk_manage_option: @name: such as "--segment". @fallback: (nullable) if it was not given. */
const char *msk_manage_option(const MskManageCall *self, const char *name, const char *fallback);
/** msk_manage_flag: whether the option @name was given. */
bool msk_manage_flag(const MskManageCall *self, const char *name);
/** msk_manage_int_option: @ret: untouched if the option was not given. */
bool msk_manage_int_option(const MskManageCall *self, const char *name, int64_t *ret,
                           GError **error);

/** msk_manage_store: Returns: (nullable) (owned by @self) */
MskStore *msk_manage_store(MskManageCall *self, GError **error);
/** msk_manage_inventory: the store with the API's versioned events, in the user's name.
 *  Returns: (nullable) (owned by @self) */
const MskInventory *msk_manage_inventory(MskManageCall *self, GError **error);

/** msk_manage_user: who runs the command: $SUDO_USER, or else the account of the process.
 *  Returns: (static) valid UTF-8 without control characters. */
const char *msk_manage_user(void);

/**
 * msk_manage_confirm: unless --yes was given, prints a warning and asks whether to continue.
 * @error: %MSK_ERROR_CONFLICT when the user declines, or standard input is not a terminal.
 */
bool msk_manage_confirm(const MskManageCall *self, GError **error, const char *warning_format, ...)
    G_GNUC_PRINTF(3, 4);

/** msk_manage_record: stores an event that the user has run the command @format, without the name
 *  of the program. */
bool msk_manage_record(MskManageCall *self, GError **error, const char *format, ...)
    G_GNUC_PRINTF(3, 4);

/** msk_manage_say: prints one line on standard output. */
bool msk_manage_say(GError **error, const char *format, ...) G_GNUC_PRINTF(2, 3);

/**
 * msk_manage_failed: marks @error, which came from the database or the configuration, as a failure
 * of the command. Otherwise some codes would count as a mistake in the command line.
 *
 * Returns: false.
 */
bool msk_manage_failed(GError **error);
