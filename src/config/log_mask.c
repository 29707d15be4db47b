/* SPDX-License-Identifier: Apache-2.0 */
#include "config/log_mask.h"

#include "base/text.h"

#include <glib.h>
#include <string.h>

#define MASK "***"

/* Matches the value after a name such as password. Text before \K is kept. */
#define NAME                                                                                       \
    "(?:password|passwd|passphrase|adminpass|admin_pass|new_pass|sys_pswd|token|secret_uuid|"      \
    "secret|encrypted_key|private_key|fernetkey|sslkey|api_key|rabbitcookie)"                      \
    "(?:_key|_hash|_data)?[0-9]*+"
#define IS "\\\\?[\"']?[ \t]*+[=:]>?[ \t]*+" /* password=  'password': u  \"password\" =>  */
/* <password>x</password>, but not the placeholder in <user>:<password>@<host> */
#define TAG      ">(?=[^<]{0,1000}(?:[^\\x00-@[-`{-~]|</|\\z))"
#define ARGUMENT "(?<![\\w-])-[\\w-]{0,100}" NAME "[ \t]++(?![=:])" /* --os-password x */
#define VALUE                                                                                      \
    "(?:[ub]?\"\\K(?:[^\"\\\\]|\\\\.)++|[ub]?'\\K(?:[^'\\\\]|\\\\.)++|"                            \
    "[ub]?\\\\[\"']\\K(?:[^\\\\]|\\\\[^\"'])++|\\K[^ \t\r\n,;&)\\]}\"'<\\\\]++)"

static const char *const secrets[] = {
    /* A quote ends a URL, unless it is within the password. */
    "://[^\\s\"'<>:/?#[]*+:(?![0-9]*+/|[0-9]++[\"'][,}\\]])"
    "\\K[^\\s@\"'<>]{0,200}+[\"'<>][^\\s@/]{0,200}+(?=@)",
    /* The password of a URL goes on to the last @: it may hold any character, and other servers
     * with passwords may follow. A web address may have a port and an @ in its path. */
    "(?:https?://[^\\s\"'<>:/?#]*+:(?![0-9]*+/)|(?<!http)(?<!https)://[^\\s\"'<>:/?#]*+:)"
    "\\K[^\\s\"'<>]{1,4000}(?=@)",
    /* curl -u bob:x */
    "(?<![\\w-])(?:-u|--user|--proxy-user)[ \t=][\"']?[^\\s\"':]{0,200}+:\\K[^\\s\"']++",
    "authorization" IS "(?:[ub]?\\\\?[\"'])?\\K[^\r\n\"'\\\\]++"
    "|(?:" NAME "(?:" IS "|" TAG ")|" ARGUMENT ")" VALUE,
};

char *
msk_mask_secrets(const char *message)
{
    static GRegex *patterns[G_N_ELEMENTS(secrets)];
    static gsize are_made;
    char *masked = g_strdup(message);

    if (g_once_init_enter(&are_made)) {
        for (size_t i = 0; i < G_N_ELEMENTS(secrets); i++) {
            patterns[i] = g_regex_new(
                secrets[i], G_REGEX_CASELESS | G_REGEX_DOTALL | G_REGEX_RAW | G_REGEX_OPTIMIZE, 0,
                NULL);
            g_assert_nonnull(patterns[i]);
        }
        g_once_init_leave(&are_made, 1);
    }
    for (size_t i = 0; masked != NULL && i < G_N_ELEMENTS(secrets); i++) {
        char *next = g_regex_replace_literal(patterns[i], masked, -1, 0, MASK, 0, NULL);

        g_free(masked);
        masked = next;
    }
    return masked != NULL ? masked : g_strdup("(message omitted: too long to mask its secrets)");
}

void
msk_keep_end(GString *text, size_t max_bytes)
{
    if (text->len <= max_bytes) {
        return;
    }
    size_t start = text->len - max_bytes;
    size_t word_end = start - 1 + strcspn(text->str + start - 1, " \t\n");

    g_string_erase(text, 0, (gssize) (word_end + 1 < text->len ? word_end + 1 : start));
}

char *
msk_escape_controls(const char *text)
{
    GString *out = g_string_sized_new(strlen(text) + 16);

    while (*text != '\0') {
        gunichar c = g_utf8_get_char_validated(text, -1);

        if (c > G_MAXINT32) { /* not UTF-8 */
            g_string_append_printf(out, "\\x%02x", (unsigned char) *text++);
            continue;
        }
        if (c == '\n' || c == '\r' || c == '\t') {
            g_string_append_printf(out, "\\%c", c == '\n' ? 'n' : c == '\r' ? 'r' : 't');
        } else if (g_unichar_iscntrl(c)) {
            g_string_append_printf(out, "\\x%02x", c);
        } else if (msk_is_unprintable(c)) {
            g_string_append_printf(out, "\\u%04x", c);
        } else {
            g_string_append_unichar(out, c);
        }
        text += g_utf8_skip[(unsigned char) *text];
    }
    return g_string_free(out, FALSE);
}
