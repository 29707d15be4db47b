/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * log_mask: removes secrets and control characters from a log message.
 *
 * Pure; any thread.
 * Source: oslo.utils strutils.py (mask_password) for the names; passwords inside URLs and
 * authorization headers are hidden as well, which that one does not do.
 */

#include <glib.h>

/**
 * msk_mask_secrets:
 * @message: UTF-8.
 *
 * Hides what follows a name such as password, token or secret in "name = value", "name: value",
 * {"name": "value"}, --name value and <name>value</name>; the password of a URL, and of curl's
 * --user; the value of an authorization header. Call it before a text is shortened.
 *
 * Returns: (transfer full) @message with "***" for each secret.
 */
char *msk_mask_secrets(const char *message);

/** msk_keep_end: shortens a program's output to its end. A word that this would tear goes too,
 *  because the rest of a URL with a password could not be masked. */
void msk_keep_end(GString *text, size_t max_bytes);

/**
 * msk_escape_controls: Returns: (transfer full) @text with control characters as \n, \t, \x1b or
 * \u202e, and bytes that are not UTF-8 as \xff, so that one message stays one line of text.
 */
char *msk_escape_controls(const char *text);
