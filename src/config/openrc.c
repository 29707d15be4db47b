/* SPDX-License-Identifier: Apache-2.0 */
#include "config/openrc.h"

#include "base/error.h"
#include "base/file.h"

#include <string.h>

#define MAX_VALUE_BYTES 65536u
#define MAX_NESTING     8u
#define BLANKS          " \t"
#define OPERATORS       "\n;&|()"

#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

typedef struct {
    GString *text;   /* without quotes, and expanded */
    bool is_unknown; /* a part of it is */
} Word;

typedef struct {
    const char *at;
    char **environment;
    MskOpenrc *result;
    const char *mistake; /* (static) (nullable) ends the reading */
    unsigned line;       /* on which the present command begins */
    unsigned n_blocks;   /* open ones: conditions, loops and functions */
    unsigned n_subshells;
    bool is_chained; /* the present command follows &&, || or | */
} Reader;

static Word *
word_new(void)
{
    Word *self = g_new0(Word, 1);

    self->text = g_string_new(NULL);
    return self;
}

static void
word_free(Word *self)
{
    g_string_free(self->text, TRUE);
    g_free(self);
}
G_DEFINE_AUTOPTR_CLEANUP_FUNC(Word, word_free)

/* Returns: the length of the variable's name with which @text begins, or 0. */
static size_t
name_length(const char *text)
{
    size_t n = 0;

    while (g_ascii_isalpha(text[n]) || text[n] == '_' || (n > 0 && g_ascii_isdigit(text[n]))) {
        n++;
    }
    return n;
}

static bool
is_one_of(char c, const char *set)
{
    return c != '\0' && strchr(set, c) != NULL;
}

/* ---- words ------------------------------------------------------------------------------- */

static void read_until(Reader *self, Word *word, const char *ends, unsigned depth);

static void
append_value(Word *word, const char *value)
{
    if (word->text->len + strlen(value) > MAX_VALUE_BYTES) {
        word->is_unknown = true;
    } else {
        g_string_append(word->text, value);
    }
}

/* Returns: (nullable) NULL if it is unknown. */
static const char *
look_up(const Reader *self, const char *name)
{
    const char *value = g_hash_table_lookup(self->result->values, name);

    if (value != NULL || g_hash_table_contains(self->result->unknown, name)) {
        return value;
    }
    value = g_environ_getenv(self->environment, name);
    return value != NULL || self->result->reads_others ? value : "";
}

static void
expect(Reader *self, char end)
{
    if (*self->at == end) {
        self->at++;
    } else if (self->mistake == NULL) {
        self->mistake = "a quote or a bracket is not closed; close it";
    }
}

/* From behind the opening quote to behind the closing one. */
static void
skip_quoted(Reader *self, char quote, bool has_escapes)
{
    while (*self->at != '\0' && *self->at != quote) {
        self->at += has_escapes && self->at[0] == '\\' && self->at[1] != '\0' ? 2 : 1;
    }
    expect(self, quote);
}

/* From behind "$(" to behind its ")". */
static void
skip_command(Reader *self)
{
    for (unsigned n_open = 1; *self->at != '\0' && (*self->at != ')' || n_open > 1);) {
        char c = *self->at++;

        if (c == '\'' || c == '"') {
            skip_quoted(self, c, c == '"');
        } else if (c == '\\' && *self->at != '\0') {
            self->at++;
        } else if (c == '(' || c == ')') {
            n_open = c == '(' ? n_open + 1 : n_open - 1;
        }
    }
    expect(self, ')');
}

/* From behind "$" or "${". */
static void
read_variable(Reader *self, Word *word, bool has_braces, unsigned depth)
{
    g_autofree char *name = g_strndup(self->at, name_length(self->at));
    const char *value = *name != '\0' ? look_up(self, name) : NULL;
    g_autoptr(Word) fallback = word_new();

    self->at += strlen(name);
    if (has_braces && *self->at != '}') {
        self->at += *self->at == ':' ? 1 : 0;
        if (is_one_of(*self->at, "-=")) {
            self->at++;
        } else {
            value = NULL;
        }
        read_until(self, fallback, "}", depth + 1);
    }
    if (has_braces) {
        expect(self, '}');
    }
    word->is_unknown =
        word->is_unknown || value == NULL || (*value == '\0' && fallback->is_unknown);
    if (value != NULL) {
        append_value(word, *value != '\0' ? value : fallback->text->str);
    }
}

/* From behind "$". */
static void
read_expansion(Reader *self, Word *word, bool is_quoted, unsigned depth)
{
    char c = *self->at;

    if (c == '{' || name_length(self->at) > 0) {
        self->at += c == '{' ? 1 : 0;
        read_variable(self, word, c == '{', depth);
    } else if (is_one_of(c, "(0123456789$?!#@*-") || (c == '\'' && !is_quoted)) {
        word->is_unknown = true;
        self->at++;
        if (c == '(') {
            skip_command(self);
        } else if (c == '\'') {
            skip_quoted(self, c, true);
        }
    } else {
        g_string_append_c(word->text, '$');
    }
}

/* From behind "\". Horizon also escapes ! and ' within double quotes, where a shell would keep the
 * backslash and then fail to log in. */
static void
read_escape(Reader *self, Word *word, bool is_quoted)
{
    char c = *self->at;

    if (c == '\0' || (is_quoted && !is_one_of(c, "\n$`\"\\!'"))) {
        g_string_append_c(word->text, '\\');
        return;
    }
    if (c != '\n') {
        g_string_append_c(word->text, c);
    }
    self->at++;
}

/* Stops at one of @ends, which is a double quote within double quotes. */
static void
read_until(Reader *self, Word *word, const char *ends, unsigned depth)
{
    bool is_quoted = *ends == '"';

    if (depth > MAX_NESTING) {
        self->mistake = "quotes and variables are nested too deeply; simplify the line";
    }
    while (self->mistake == NULL && *self->at != '\0' && !is_one_of(*self->at, ends)) {
        char c = *self->at++;
        const char *next = self->at;

        if (c == '\\') {
            read_escape(self, word, is_quoted);
        } else if (c == '$') {
            read_expansion(self, word, is_quoted, depth);
        } else if (c == '`') {
            word->is_unknown = true;
            skip_quoted(self, c, true);
        } else if (c == '"') {
            read_until(self, word, "\"", depth + 1);
            expect(self, c);
        } else if (c == '\'' && !is_quoted) {
            g_string_append_len(word->text, next, (gssize) strcspn(next, "'"));
            skip_quoted(self, c, false);
        } else {
            g_string_append_c(word->text, c);
        }
    }
}

static Word *
read_word(Reader *self)
{
    Word *word = word_new();
    size_t n = name_length(self->at);
    const char *value = n > 0 && self->at[n] == '=' ? self->at + n + 1 : NULL;

    if (g_str_has_prefix(self->at, "<<") && self->at[2] != '<') {
        self->mistake = "a here-document is not understood; source the file in your shell instead";
    } else if (value != NULL && (g_str_has_prefix(value, "“") || g_str_has_prefix(value, "‘"))) {
        self->mistake = "the value is in typographic quotes; replace them by plain ones";
    } else if (value != NULL && g_str_has_prefix(value, "~/")) {
        const char *home = look_up(self, "HOME");

        g_string_append_len(word->text, self->at, value - self->at);
        append_value(word, home != NULL && *home != '\0' ? home : "~");
        self->at = value + 1;
    }
    read_until(self, word, BLANKS OPERATORS, 0);
    return word;
}

/* ---- commands ---------------------------------------------------------------------------- */

static bool
is_conditional(const Reader *self)
{
    return self->n_blocks > 0 || self->n_subshells > 0 || self->is_chained;
}

/* @name: its beginning counts. @value: (nullable) NULL if it is unknown. */
static void
set_variable(Reader *self, const char *name, const char *value)
{
    char *key = g_strndup(name, name_length(name));

    g_hash_table_remove(self->result->values, key);
    g_hash_table_remove(self->result->unknown, key);
    if (value == NULL || is_conditional(self)) {
        g_hash_table_insert(self->result->unknown, key, GUINT_TO_POINTER(self->line));
    } else {
        g_hash_table_insert(self->result->values, key, g_strdup(value));
    }
}

static bool
is_assignment(const Word *word)
{
    size_t n = name_length(word->text->str);

    return n > 0 && word->text->str[n] == '=';
}

static void
assign_all(Reader *self, Word *const *words, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        const char *text = words[i]->text->str;

        if (is_assignment(words[i])) {
            set_variable(self, text, words[i]->is_unknown ? NULL : strchr(text, '=') + 1);
        } else if (g_str_has_prefix(text, "OS_") && i + 1 < n && *words[i + 1]->text->str == '=') {
            self->mistake = "there is a blank before '='; remove the blanks around it";
        }
    }
}

/* @value: as of set_variable(). */
static void
set_named(Reader *self, Word *const *words, unsigned n, const char *value)
{
    for (unsigned i = 0; i < n; i++) {
        const GString *text = words[i]->text;

        if (!words[i]->is_unknown && text->len > 0 && name_length(text->str) == text->len) {
            set_variable(self, text->str, value);
        }
    }
}

/* Returns: how many words at the beginning belong to the shell's grammar. */
static unsigned
take_keywords(Reader *self, Word *const *words, unsigned n)
{
    unsigned i = 0;

    for (; i < n; i++) {
        const char *text = words[i]->text->str;

        if (g_strv_contains(WORDS("if", "for", "while", "until", "case", "{"), text)) {
            self->n_blocks++;
        } else if (g_strv_contains(WORDS("fi", "done", "esac", "}"), text)) {
            self->n_blocks -= self->n_blocks > 0 ? 1 : 0;
        } else if (g_str_equal(text, "function")) {
            i++;
        } else if (!g_strv_contains(WORDS("then", "elif", "else", "do", "!"), text)) {
            break;
        }
    }
    return MIN(i, n);
}

static void
follow_command(Reader *self, Word *const *words, unsigned n)
{
    unsigned first = take_keywords(self, words, n);
    unsigned i = first;

    while (i < n && is_assignment(words[i])) {
        i++;
    }
    const char *command = i < n ? words[i]->text->str : "export";

    if (g_strv_contains(WORDS("export", "declare", "typeset", "readonly"), command) ||
        g_str_has_prefix(command, "OS_")) {
        assign_all(self, words + first, n - first);
    } else if (g_str_equal(command, "read")) {
        set_named(self, words + i + 1, n - i - 1, NULL);
    } else if (g_str_equal(command, "unset") && !is_conditional(self)) {
        /* Under a condition, Horizon's files unset only what is empty. */
        set_named(self, words + i + 1, n - i - 1, "");
    } else if (g_strv_contains(WORDS("source", ".", "eval"), command)) {
        self->result->reads_others = true;
    }
}

/* Reads one command, and the operator that ends it. */
static void
read_command(Reader *self)
{
    g_autoptr(GPtrArray) words = g_ptr_array_new_with_free_func((GDestroyNotify) word_free);

    while (self->mistake == NULL && *self->at != '\0' && !is_one_of(*self->at, OPERATORS)) {
        if (is_one_of(*self->at, BLANKS)) {
            self->at++;
        } else if (g_str_has_prefix(self->at, "\\\n")) {
            self->at += 2;
        } else if (*self->at == '#') {
            self->at += strcspn(self->at, "\n");
        } else {
            g_ptr_array_add(words, read_word(self));
        }
    }
    if (self->mistake == NULL && words->len > 0) {
        follow_command(self, (Word *const *) words->pdata, words->len);
        self->is_chained = false;
    }
    char end = *self->at;

    self->at += end != '\0' ? 1 : 0;
    if (end == '|' || (end == '&' && *self->at == '&')) {
        self->is_chained = true;
    } else if (end == '(') {
        self->n_subshells++;
    } else if (end == ')' && self->n_subshells > 0) {
        self->n_subshells--;
    }
}

/* Returns: (transfer full) @text with a line feed for each CRLF or CR. */
static char *
with_line_feeds(const char *text, size_t length)
{
    GString *plain = g_string_sized_new(length);

    for (size_t i = 0; i < length; i++) {
        if (text[i] != '\r' || i + 1 == length || text[i + 1] != '\n') {
            g_string_append_c(plain, text[i] == '\r' ? '\n' : text[i]);
        }
    }
    return g_string_free(plain, FALSE);
}

bool
msk_openrc_parse(const char *path, const char *text, size_t length, char **environment,
                 MskOpenrc *ret, GError **error)
{
    text = msk_file_text(path, text, &length, error);
    if (text == NULL || !msk_file_check_utf8(path, text, length, error)) {
        return false;
    }
    g_autofree char *script = with_line_feeds(text, length);
    MskOpenrc result = {.values = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free),
                        .unknown = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL)};
    Reader self = {.at = script, .environment = environment, .result = &result, .line = 1};

    while (*self.at != '\0') {
        const char *begin = self.at;

        read_command(&self);
        if (self.mistake != NULL) {
            g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID, "%s:%u: %s", path, self.line,
                        self.mistake);
            msk_openrc_clear(&result);
            return false;
        }
        for (; begin < self.at; begin++) {
            self.line += *begin == '\n' ? 1 : 0;
        }
    }
    *ret = result;
    return true;
}

void
msk_openrc_clear(MskOpenrc *self)
{
    g_clear_pointer(&self->values, g_hash_table_unref);
    g_clear_pointer(&self->unknown, g_hash_table_unref);
}
