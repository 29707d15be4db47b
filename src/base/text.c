/* SPDX-License-Identifier: Apache-2.0 */
#include "base/text.h"

#include <stdint.h>
#include <string.h>

#define MAX_NAME 100

bool
msk_is_unprintable(gunichar c)
{
    /* Line and paragraph separators, then bidirectional embeddings, overrides and isolates. */
    return g_unichar_iscntrl(c) || (c >= 0x2028 && c <= 0x202e) || (c >= 0x2066 && c <= 0x2069);
}

char *
msk_printable(const char *text)
{
    if (text == NULL) {
        return NULL;
    }
    g_autofree char *valid = g_utf8_make_valid(text, -1);
    GString *line = g_string_sized_new(strlen(valid));

    for (char *at = valid; *at != '\0'; at = g_utf8_next_char(at)) {
        gunichar c = g_utf8_get_char(at);

        g_string_append_unichar(line, msk_is_unprintable(c) ? ' ' : c);
    }
    return g_string_free(line, FALSE);
}

char *
msk_quoted(const char *name)
{
    size_t n_plain = strspn(name, G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS "._-");

    if (n_plain > 0 && name[n_plain] == '\0') {
        return g_strdup(name);
    }
    g_autofree char *line = msk_printable(name);

    return g_shell_quote(line);
}

size_t
msk_edit_distance(const char *a, const char *b)
{
    size_t row[MAX_NAME + 1];
    size_t length = strlen(b);

    if (length > MAX_NAME || strlen(a) > MAX_NAME) {
        return SIZE_MAX;
    }
    for (size_t i = 0; i <= length; i++) {
        row[i] = i;
    }
    for (; *a != '\0'; a++) {
        size_t diagonal = row[0]++;

        for (size_t i = 1; i <= length; i++) {
            size_t change = diagonal + (*a != b[i - 1]);

            diagonal = row[i];
            row[i] = MIN(change, MIN(row[i], row[i - 1]) + 1);
        }
    }
    return row[length];
}
