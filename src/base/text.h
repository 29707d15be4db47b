/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* text: makes users' text safe to show, and measures typos. Pure; any thread. */

#include <glib.h>
#include <stdbool.h>
#include <stddef.h>

/** msk_is_unprintable: whether msk_printable() replaces @c. */
bool msk_is_unprintable(gunichar c);

/**
 * msk_printable: replaces by a space each character that a terminal would act on, that ends a line,
 * or that reverses the text after it.
 * @text: (nullable) any bytes.
 *
 * Returns: (transfer full) (nullable) one line of valid UTF-8.
 */
char *msk_printable(const char *text);

/**
 * msk_quoted: a name as one word, for a sentence or for a command that is pasted into a shell.
 * @name: any bytes.
 *
 * Returns: (transfer full) @name itself if it has only letters, digits and "._-"; otherwise its
 *   printable form in the shell's single quotes.
 */
char *msk_quoted(const char *name);

/** msk_edit_distance: Returns: the Levenshtein distance in bytes; SIZE_MAX for texts that are too
 *  long to be names. */
size_t msk_edit_distance(const char *a, const char *b);
