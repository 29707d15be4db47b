/* SPDX-License-Identifier: Apache-2.0 */
#include "program/command_line.h"

#include "base/text.h"
#include "program/command_help.h"
#include "program/program_args.h"

#include <string.h>

/* ---- suggestions ------------------------------------------------------------------------- */

typedef struct {
    size_t distance;
    GString *names; /* "'a' or 'b'" */
    bool is_group;  /* the first word is right */
} Nearest;

/* Offers @meant if @given is an abbreviation or a misspelling of @known. */
static void
offer(Nearest *self, const char *given, const char *known, const char *meant)
{
    bool is_prefix = strlen(given) >= 3 && g_str_has_prefix(known, given);
    size_t distance = is_prefix ? 1 : msk_edit_distance(given, known);
    g_autofree char *name = g_strdup_printf("'%s'", meant);

    if (distance > (strlen(known) > 3 ? 2 : 1) || distance > self->distance) {
        return;
    }
    if (distance < self->distance) {
        g_string_truncate(self->names, 0);
    }
    self->distance = distance;
    if (strstr(self->names->str, name) == NULL) {
        g_string_append_printf(self->names, "%s%s", self->names->len > 0 ? " or " : "", name);
    }
}

/* Offers a name of one or two words, also if its first word was left out. */
static void
offer_name(Nearest *self, const char *const *given, const char *name, const char *meant)
{
    const char *space = strchr(name, ' ');
    g_autofree char *both = g_strjoin(" ", given[0], given[1], NULL);

    if (space != NULL) {
        offer(self, both, name, meant);
    }
    if (!self->is_group) {
        offer(self, given[0], space != NULL ? space + 1 : name, meant);
    }
}

static char *
refuse_command(const MskCommandSet *set, const char *program, const char *const *given)
{
    g_autoptr(GString) siblings = g_string_new(NULL);
    g_autoptr(GString) names = g_string_new(NULL);

    for (const MskCommand *command = set->commands; command->name != NULL; command++) {
        const char *second = msk_command_in_group(command, given[0]);

        if (second != NULL) {
            g_string_append_printf(siblings, "%s%s", siblings->len > 0 ? ", " : "", second);
        }
    }
    bool is_group = siblings->len > 0;
    Nearest nearest = {SIZE_MAX, names, is_group};

    for (const MskCommand *command = set->commands; command->name != NULL; command++) {
        offer_name(&nearest, given, command->name, command->name);
    }
    for (const MskCommandHint *hint = set->hints; hint != NULL && hint->typed != NULL; hint++) {
        offer_name(&nearest, given, hint->typed, hint->meant);
    }
    g_autofree char *typed = g_strjoin(" ", given[0], is_group ? given[1] : NULL, NULL);

    if (names->len > 0 && (!is_group || given[1] != NULL)) {
        return g_strdup_printf("'%s' is not a command; did you mean %s?", typed, names->str);
    }
    return is_group ? g_strdup_printf("'%s' is not a command; the %s commands are: %s", typed,
                                      given[0], siblings->str)
                    : g_strdup_printf("'%s' is not a command; see %s --help", typed, program);
}

static char *
option_name(const char *word)
{
    return g_strndup(word, strcspn(word, "= "));
}

static char *
refuse_option(const MskCommand *command, const char *name)
{
    g_autoptr(GString) names = g_string_new(NULL);
    g_auto(GStrv) common = msk_program_args_names();
    Nearest nearest = {SIZE_MAX, names, false};

    for (size_t i = 0; i < msk_command_n_options(command); i++) {
        g_autofree char *known = option_name(command->options[i].form);

        offer(&nearest, name, known, known);
    }
    for (size_t i = 0; common[i] != NULL; i++) {
        offer(&nearest, name, common[i], common[i]);
    }
    return names->len > 0
               ? g_strdup_printf("unknown option %s (did you mean %s?)", name, names->str)
               : g_strdup_printf("unknown option %s", name);
}

/* ---- the command ------------------------------------------------------------------------- */

/* Returns: (nullable) the form of the option @name, such as "--segment SEGMENT". */
static const char *
find_option(const MskCommand *command, const char *name)
{
    for (size_t i = 0; i < msk_command_n_options(command); i++) {
        const char *form = command->options[i].form;

        if (g_str_has_prefix(form, name) && strcspn(form, " ") == strlen(name)) {
            return form;
        }
    }
    return NULL;
}

static const MskCommand *
find_command(const MskCommandSet *set, const char *const *words)
{
    for (const MskCommand *command = set->commands; words[0] != NULL && command->name != NULL;
         command++) {
        const char *second = msk_command_in_group(command, words[0]);

        if (second != NULL ? g_strcmp0(second, words[1]) == 0
                           : g_str_equal(command->name, words[0])) {
            return command;
        }
    }
    return NULL;
}

/* Before the command is known, an option is read as any command would read it. */
static bool
takes_value(const MskCommandSet *set, const MskCommand *command, const char *name)
{
    const char *form = command != NULL ? find_option(command, name) : NULL;

    for (const MskCommand *any = set->commands; form == NULL && any->name != NULL; any++) {
        form = find_option(any, name);
    }
    return form != NULL && strchr(form, ' ') != NULL;
}

/* The words of a command line, sorted by what they are. */
typedef struct {
    GPtrArray *common; /* const char *: the options of all programs, and their values */
    GPtrArray *own;    /* const char *: each other option, then its separate value or NULL */
    GPtrArray *plain;  /* const char *: the command and its arguments; NULL-terminated */
} Words;

static void
clear_words(Words *self)
{
    g_ptr_array_unref(self->common);
    g_ptr_array_unref(self->own);
    g_ptr_array_unref(self->plain);
}
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(Words, clear_words)

static void
add_word(GPtrArray *words, const char *word)
{
    g_ptr_array_add(words, (char *) (uintptr_t) word); /* only read from */
}

static void
sort_words(MskCommandLine *self, const MskCommandSet *set, const char *const *word, Words *ret)
{
    bool are_options_over = false;

    for (; *word != NULL; word++) {
        g_autofree char *name = g_strndup(*word, strcspn(*word, "="));
        bool may_take_next = strchr(*word, '=') == NULL && word[1] != NULL;
        bool has_value = false;

        if (!are_options_over && g_str_equal(*word, "--")) {
            are_options_over = true;
        } else if (ret->plain->len == 1 && g_str_equal(*word, "help")) {
            self->wants_help = true;
        } else if (are_options_over || **word != '-') {
            g_ptr_array_insert(ret->plain, (int) ret->plain->len - 1, (char *) (uintptr_t) *word);
            self->command = find_command(set, (const char *const *) ret->plain->pdata);
        } else if (msk_program_args_has(name, &has_value)) {
            add_word(ret->common, *word);
            if (has_value && may_take_next) {
                add_word(ret->common, *++word);
            }
        } else {
            add_word(ret->own, *word);
            has_value = may_take_next && takes_value(set, self->command, name);
            word += has_value ? 1 : 0;
            add_word(ret->own, has_value ? *word : NULL);
        }
    }
}

/* ---- its options and arguments ----------------------------------------------------------- */

/* Returns: (transfer full) (nullable) the mistake. @form: "a|b" allows only these words. */
static char *
check_word(const char *form, const char *word)
{
    g_auto(GStrv) choices = g_strsplit(form, "|", -1);

    if (!g_utf8_validate(word, -1, NULL) && !g_str_equal(form, "FILE")) {
        g_autofree char *shown = g_strescape(word, NULL);

        return g_strdup_printf("'%s' is not valid UTF-8", shown);
    }
    if (choices[1] == NULL || g_strv_contains((const char *const *) choices, word)) {
        return NULL;
    }
    g_autofree char *expected = g_strjoinv(" or ", choices);

    return g_strdup_printf("expected %s, not '%s'", expected, word);
}

/* @word: "--name" or "--name=value". @next: (nullable) its value otherwise.
 * Returns: (transfer full) (nullable) the mistake. */
static char *
read_option(MskCommandLine *self, const char *word, const char *next)
{
    const char *equals = strchr(word, '=');
    const char *value = equals != NULL ? equals + 1 : next;
    g_autofree char *name = g_strndup(word, strcspn(word, "="));
    const char *form = find_option(self->command, name);

    if (form == NULL) {
        return refuse_option(self->command, name);
    }
    const char *space = strchr(form, ' ');

    if ((space != NULL) != (value != NULL)) {
        return g_strdup_printf("%s %s", name, space != NULL ? "needs a value" : "takes no value");
    }
    const char *before =
        g_str_has_suffix(form, ",...") ? g_hash_table_lookup(self->options, name) : NULL;
    char *all =
        before != NULL ? g_strjoin(",", before, value, NULL) : g_strdup(value != NULL ? value : "");

    g_hash_table_insert(self->options, g_steal_pointer(&name), all);
    return value != NULL ? check_word(space + 1, value) : NULL;
}

/* Returns: (transfer full) (nullable) the mistake. */
static char *
check_arguments(const MskCommand *command, char **given)
{
    for (size_t i = 0; i < MSK_COMMAND_MAX_ARGUMENTS && command->arguments[i] != NULL; i++) {
        const char *form = command->arguments[i];

        if (*given == NULL) {
            return form[0] == '['
                       ? NULL
                       : g_strdup_printf("%.*s is missing", (int) strcspn(form, "."), form);
        }
        do {
            char *mistake = check_word(g_ascii_islower(*form) ? form : "WORD", *given++);

            if (mistake != NULL) {
                return mistake;
            }
        } while (*given != NULL && strstr(form, "...") != NULL);
    }
    return *given == NULL ? NULL : g_strdup_printf("unexpected argument '%s'", *given);
}

static void
read_command(MskCommandLine *self, const char *program, const Words *words)
{
    g_autofree char *mistake = NULL;

    self->arguments =
        g_strdupv((char **) words->plain->pdata + (strchr(self->command->name, ' ') ? 2 : 1));
    for (unsigned i = 0; mistake == NULL && i < words->own->len; i += 2) {
        mistake = read_option(self, words->own->pdata[i], words->own->pdata[i + 1]);
    }
    if (mistake == NULL) {
        mistake = check_arguments(self->command, self->arguments);
    }
    if (mistake != NULL) {
        g_autofree char *synopsis = msk_command_synopsis(self->command);

        self->mistake = g_strdup_printf("%s; usage: %s %s", mistake, program, synopsis);
    }
}

void
msk_command_line_parse(const MskCommandSet *set, const char *program, const char *const *words,
                       MskCommandLine *ret)
{
    g_auto(Words) sorted = {g_ptr_array_new(), g_ptr_array_new(), g_ptr_array_new()};

    *ret =
        (MskCommandLine){.options = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free)};
    add_word(sorted.common, program);
    add_word(sorted.plain, NULL);
    sort_words(ret, set, words, &sorted);
    add_word(sorted.common, NULL);
    ret->common = g_strdupv((char **) sorted.common->pdata);

    const char *const *plain = (const char *const *) sorted.plain->pdata;

    ret->has_words = plain[0] != NULL;
    if (ret->command != NULL) {
        read_command(ret, program, &sorted);
    } else if (ret->has_words) {
        ret->mistake = refuse_command(set, program, plain);
        for (const MskCommand *any = set->commands; plain[1] == NULL && any->name != NULL; any++) {
            if (ret->group == NULL && msk_command_in_group(any, plain[0]) != NULL) {
                ret->group = g_strdup(plain[0]);
            }
        }
    } else if (sorted.own->len > 0) {
        ret->mistake = g_strdup_printf("a command is missing for the option %s; see --help",
                                       (const char *) sorted.own->pdata[0]);
    }
}

void
msk_command_line_clear(MskCommandLine *self)
{
    g_free(self->group);
    g_strfreev(self->common);
    g_strfreev(self->arguments);
    g_clear_pointer(&self->options, g_hash_table_unref);
    g_free(self->mistake);
    *self = (MskCommandLine){0};
}

/* ---- completion -------------------------------------------------------------------------- */

static void
complete_command(GString *out, const MskCommandLine *self)
{
    const MskCommand *command = self->command;
    unsigned n_given = g_strv_length(self->arguments);
    const char *next = n_given < MSK_COMMAND_MAX_ARGUMENTS ? command->arguments[n_given] : NULL;

    if (next != NULL && g_ascii_islower(*next)) {
        g_autofree char *choices = g_strdelimit(g_strdup(next), "|", '\n');

        g_string_append_printf(out, "%s\n", choices);
    }
    for (size_t i = 0; i < msk_command_n_options(command); i++) {
        g_autofree char *name = option_name(command->options[i].form);

        g_string_append_printf(out, "%s\n", name);
    }
}

char *
msk_command_line_complete(const MskCommandLine *self, const MskCommandSet *set)
{
    GString *out = g_string_new(NULL);
    g_auto(GStrv) common = msk_program_args_names();

    for (const MskCommand *command = set->commands; command->name != NULL; command++) {
        const char *word = !self->has_words      ? command->name
                           : self->group != NULL ? msk_command_in_group(command, self->group)
                                                 : NULL;

        if (word != NULL) {
            g_string_append_printf(out, "%.*s\n", (int) strcspn(word, " "), word);
        }
    }
    if (self->command != NULL) {
        complete_command(out, self);
    }
    for (size_t i = 0; common[i] != NULL; i++) {
        g_string_append_printf(out, "%s\n", common[i]);
    }
    return g_string_free(out, FALSE);
}
