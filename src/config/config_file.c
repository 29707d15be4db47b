/* SPDX-License-Identifier: Apache-2.0 */
#include "config/config_file.h"

#include "base/error.h"
#include "base/file.h"

#include <stdbool.h>

typedef struct {
    const char *path;
    GPtrArray *entries;
    char *group; /* NULL before the first section */
    char *key;   /* of the assignment that continuation lines may still extend */
    GString *value;
    unsigned line;
    unsigned key_line;
    unsigned comment_line; /* line of a suspected inline comment, or 0 */
} Parser;

static void
free_entry(void *item)
{
    MskConfigEntry *entry = item;

    g_free(entry->group);
    g_free(entry->key);
    g_free(entry->value);
    g_free(entry);
}

static const char *
skip_space(const char *text, const char *end)
{
    while (text < end && g_unichar_isspace(g_utf8_get_char(text))) {
        text += g_utf8_skip[(unsigned char) *text];
    }
    return text;
}

static const char *
trim_end(const char *text, const char *end)
{
    while (end > text) {
        const char *last = g_utf8_find_prev_char(text, end); /* may be invalid UTF-8 */

        if (last == NULL || !g_unichar_isspace(g_utf8_get_char(last))) {
            break;
        }
        end = last;
    }
    return end;
}

char *
msk_strip(const char *text)
{
    const char *end = text + strlen(text);
    const char *start = skip_space(text, end);

    end = trim_end(start, end);
    return g_strndup(start, (size_t) (end - start));
}

char *
msk_config_group_name(const char *section)
{
    return strcmp(section, "DEFAULT") == 0 ? g_strdup(section) : g_utf8_strdown(section, -1);
}

static bool
fail(const Parser *parser, GError **error, const char *reason)
{
    g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID, "%s:%u: %s", parser->path, parser->line,
                reason);
    return false;
}

static bool
flush(Parser *parser, GError **error)
{
    MskConfigEntry *entry;

    if (parser->key == NULL) {
        return true;
    }
    if (parser->entries->len >= MSK_CONFIG_FILE_MAX_ENTRIES) {
        return fail(parser, error, "more than 10000 options in one file");
    }
    entry = g_new0(MskConfigEntry, 1);
    entry->group = g_strdup(parser->group);
    entry->key = g_steal_pointer(&parser->key);
    entry->value = g_strdup(parser->value->str);
    entry->line = parser->key_line;
    entry->comment_line = parser->comment_line;
    g_ptr_array_add(parser->entries, entry);
    return true;
}

/* Whether @text, one line of a value, seems to end in an inline comment. */
static bool
seems_commented(const char *text, const char *end)
{
    for (const char *p = text; p < end; p++) {
        bool is_before_space = p + 1 < end && p[1] == ' ';
        bool is_behind_space = p > text && g_ascii_isspace(p[-1]);

        if ((*p == '#' && (is_behind_space || (p == text && is_before_space))) ||
            (*p == ';' && (is_behind_space || p == text) && is_before_space)) {
            return true;
        }
    }
    return false;
}

static bool
start_section(Parser *parser, const char *line, const char *end, GError **error)
{
    g_autofree char *name = NULL;

    if (end[-1] != ']') {
        return fail(parser, error, "a section header must end with ']', with nothing after it");
    }
    if (end - line <= 2) {
        return fail(parser, error, "a section needs a name between '[' and ']'");
    }
    name = g_strndup(line + 1, (size_t) (end - line - 2));
    g_free(parser->group);
    parser->group = msk_config_group_name(name);
    return true;
}

static bool
start_assignment(Parser *parser, const char *line, const char *end, GError **error)
{
    const char *separator = line + strcspn(line, ":=");
    const char *key = skip_space(line, MIN(separator, end));
    const char *key_end;
    const char *value;

    if (separator >= end) {
        return fail(parser, error, "expected '[section]', 'option = value' or a comment");
    }
    key_end = trim_end(key, separator);
    if (key_end == key) {
        return fail(parser, error, "an option name is missing before '=' or ':'");
    }
    if (parser->group == NULL) {
        return fail(parser, error, "this option is outside any section; put [DEFAULT] above it");
    }
    value = skip_space(separator + 1, end);
    if (value < end && (*value == '"' || *value == '\'') && end[-1] == *value) {
        value++;
        end = MAX(end - 1, value);
        parser->comment_line = 0;
    } else {
        parser->comment_line = seems_commented(value, end) ? parser->line : 0;
    }
    parser->key = g_strndup(key, (size_t) (key_end - key));
    parser->key_line = parser->line;
    g_string_truncate(parser->value, 0);
    g_string_append_len(parser->value, value, end - value);
    return true;
}

/* @end: after the last byte; the byte there is a line end or NUL, so that strcspn stops in time. */
static bool
parse_line(Parser *parser, const char *line, const char *end, GError **error)
{
    bool indented = *line == ' ' || *line == '\t';

    end = trim_end(line, end);
    if (end == line) {
        return flush(parser, error);
    }
    if (indented) {
        if (parser->key == NULL) {
            return fail(parser, error,
                        "an indented line continues the previous option, but there is none; remove "
                        "the indentation");
        }
        line = skip_space(line, end);
        if (parser->comment_line == 0 && seems_commented(line, end)) {
            parser->comment_line = parser->line;
        }
        g_string_append_c(parser->value, '\n');
        g_string_append_len(parser->value, line, end - line);
        return true;
    }
    if (!flush(parser, error)) {
        return false;
    }
    if (*line == '[') {
        return start_section(parser, line, end, error);
    }
    if (*line == '#' || *line == ';') {
        return true;
    }
    return start_assignment(parser, line, end, error);
}

static bool
parse_lines(Parser *parser, const char *text, GError **error)
{
    const char *line = text;

    while (*line != '\0') {
        size_t length = strcspn(line, "\r\n");
        const char *end = line + length;

        parser->line++;
        if (!parse_line(parser, line, end, error)) {
            return false;
        }
        line = end + (end[0] == '\r' && end[1] == '\n' ? 2 : end[0] != '\0');
    }
    return flush(parser, error);
}

GPtrArray *
msk_config_file_parse(const char *path, const char *text, size_t length, GError **error)
{
    g_autoptr(GPtrArray) entries = g_ptr_array_new_with_free_func(free_entry);
    Parser parser = {.path = path, .entries = entries};
    g_autofree char *copy = NULL;
    bool ok;

    if (length > MSK_CONFIG_FILE_MAX_BYTES) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "%s: larger than %zu bytes, the limit for a configuration file", path,
                    MSK_CONFIG_FILE_MAX_BYTES);
        return NULL;
    }
    text = msk_file_text(path, text, &length, error);
    if (text == NULL || !msk_file_check_utf8(path, text, length, error)) {
        return NULL;
    }
    copy = g_strndup(text, length);
    parser.value = g_string_new(NULL);
    ok = parse_lines(&parser, copy, error);
    g_string_free(parser.value, TRUE);
    g_free(parser.group);
    g_free(parser.key);
    return ok ? g_steal_pointer(&entries) : NULL;
}

GPtrArray *
msk_config_file_read(const char *path, GError **error)
{
    g_autofree char *expanded = NULL;
    g_autofree char *text = NULL;
    const char *file = path;
    size_t length;

    if (g_str_has_prefix(path, "~/")) {
        expanded = g_build_filename(g_get_home_dir(), path + 2, NULL);
        file = expanded;
    }
    if (g_file_test(file, G_FILE_TEST_IS_DIR)) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "%s is a directory, not a configuration file; pass it with --config-dir", path);
        return NULL;
    }
    text = msk_file_read(file, MSK_CONFIG_FILE_MAX_BYTES, &length, error);
    return text != NULL ? msk_config_file_parse(path, text, length, error) : NULL;
}
