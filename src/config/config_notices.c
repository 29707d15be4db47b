/* SPDX-License-Identifier: Apache-2.0 */
#include "config/config_notices.h"

#include "base/error.h"
#include "base/text.h"

#include <string.h>

typedef struct {
    const MskOption *const *options;
    size_t n_options;
    GHashTable *names;    /* "group.name" of every option, old names too */
    GHashTable *sections; /* every group */
    GHashTable *warned;   /* "path group" of the sections already warned about */
    GPtrArray *notices;
    const char *path;               /* (nullable) of the entry before this one */
    const MskConfigEntry *previous; /* (nullable) that entry */
} Reader;

/* Normalizes @name for comparison, because operators write process-all-instances or Debug. */
static char *
fold(const char *name)
{
    char *folded = g_ascii_strdown(name, -1);

    return g_strdelimit(g_strstrip(folded), "- ", '_');
}

/* Whether @given looks like a misspelling of @known, and is closer to it than *@nearest. */
static bool
is_nearer(const char *given, const char *known, size_t *nearest)
{
    g_autofree char *folded = fold(given);
    g_autofree char *other = fold(known);
    size_t found = msk_edit_distance(folded, other);

    if (found >= *nearest || found > MAX(1, strlen(known) / 5)) {
        return false;
    }
    *nearest = found;
    return true;
}

/* Whether @name is that of a secret option in any section, or a misspelling of it. */
static bool
names_secret(const Reader *self, const char *name)
{
    for (size_t i = 0; i < self->n_options; i++) {
        if (self->options[i]->secret &&
            is_nearer(name, self->options[i]->name, &(size_t){SIZE_MAX})) {
            return true;
        }
    }
    return false;
}

static void
warn_unknown_section(Reader *self, const char *path, const MskConfigEntry *entry)
{
    g_autofree char *place = g_strdup_printf("%s %s", path, entry->group);
    g_autofree char *hint = g_strdup("");
    size_t nearest = SIZE_MAX;

    if (!g_hash_table_add(self->warned, g_steal_pointer(&place))) {
        return;
    }
    for (size_t i = 0; i < self->n_options; i++) {
        if (is_nearer(entry->group, self->options[i]->group, &nearest)) {
            g_free(hint);
            hint = g_strdup_printf("; did you mean [%s]?", self->options[i]->group);
        }
    }
    g_ptr_array_add(self->notices,
                    g_strdup_printf("%s:%u: unknown section [%s]; its options are ignored%s", path,
                                    entry->line, entry->group, hint));
}

static void
warn_unknown_option(Reader *self, const char *path, const MskConfigEntry *entry)
{
    g_autofree char *hint = g_strdup("");
    size_t nearest = SIZE_MAX;

    for (int same_section = 1; same_section >= 0 && *hint == '\0'; same_section--) {
        for (size_t i = 0; i < self->n_options; i++) {
            const MskOption *option = self->options[i];

            if ((strcmp(option->group, entry->group) == 0) == same_section &&
                is_nearer(entry->key, option->name, &nearest)) {
                g_free(hint);
                hint = g_strdup_printf("; did you mean [%s] %s?", option->group, option->name);
            }
        }
    }
    /* If a secret is broken into two lines, its second half is read as the name of an option. */
    if (*hint == '\0' && self->path == path && g_str_equal(self->previous->group, entry->group) &&
        names_secret(self, self->previous->key)) {
        g_ptr_array_add(self->notices,
                        g_strdup_printf("%s:%u: this line sets an unknown option and is ignored; "
                                        "if it is the rest of [%s] %s, join the two lines",
                                        path, entry->line, entry->group, self->previous->key));
        return;
    }
    /* If the line lacks its '=', the words after the first may be the start of a password. */
    size_t shown = nearest == 0 ? strlen(entry->key) : strcspn(entry->key, " \t");

    g_ptr_array_add(self->notices,
                    g_strdup_printf("%s:%u: [%s] %.*s%s is an unknown option and is ignored%s",
                                    path, entry->line, entry->group, (int) shown, entry->key,
                                    entry->key[shown] != '\0' ? " ..." : "", hint));
}

static void
check_entry(const char *path, const MskConfigEntry *entry, void *data)
{
    Reader *self = data;
    g_autofree char *name = g_strdup_printf("%s.%s", entry->group, entry->key);

    if (!g_hash_table_contains(self->sections, entry->group)) {
        warn_unknown_section(self, path, entry);
    } else if (!g_hash_table_contains(self->names, name)) {
        warn_unknown_option(self, path, entry);
    } else if (entry->comment_line != 0) {
        g_ptr_array_add(
            self->notices,
            g_strdup_printf(
                "%s:%u: what looks like a comment is part of the value of [%s] %s; move the "
                "comment to its own line, or quote the value if this is intended",
                path, entry->comment_line, entry->group, entry->key));
    }
    self->path = path;
    self->previous = entry;
}

static void
add_known(Reader *self, const char *full_name)
{
    g_hash_table_add(self->names, g_strdup(full_name));
    g_hash_table_add(self->sections,
                     g_strndup(full_name, (size_t) (strchr(full_name, '.') - full_name)));
}

void
msk_config_find_mistakes(const MskConfigFiles *files, const MskOption *const *options,
                         size_t n_options, GPtrArray *notices)
{
    g_autoptr(GHashTable) names = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    g_autoptr(GHashTable) sections = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    g_autoptr(GHashTable) warned = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    Reader reader = {.options = options,
                     .n_options = n_options,
                     .names = names,
                     .sections = sections,
                     .warned = warned,
                     .notices = notices};

    for (size_t i = 0; i < n_options; i++) {
        g_autofree char *name = g_strdup_printf("%s.%s", options[i]->group, options[i]->name);

        add_known(&reader, name);
        for (size_t j = 0; options[i]->deprecated != NULL && options[i]->deprecated[j] != NULL;
             j++) {
            add_known(&reader, options[i]->deprecated[j]);
        }
    }
    msk_config_files_each(files, check_entry, &reader);
}

/* ---- secrets on indented lines ----------------------------------------------------------- */

static void
mask_entry(const char *path, MskConfigEntry *entry, void *data)
{
    const Reader *self = data;
    g_auto(GStrv) lines = g_strsplit(entry->value, "\n", -1);

    for (unsigned i = 1; lines[0] != NULL && lines[i] != NULL; i++) {
        size_t length = strcspn(lines[i], "=: \t");
        g_autofree char *name = g_strndup(lines[i], length);

        if (lines[i][length] != '\0' && names_secret(self, name)) {
            g_free(lines[i]);
            lines[i] = g_strconcat(name, " = ***", NULL);
            g_ptr_array_add(self->notices,
                            g_strdup_printf("%s:%u: %s is not set here, because an indented line "
                                            "continues the value above it; remove the indentation",
                                            path, entry->line + i, name));
        }
    }
    g_free(entry->value);
    entry->value = g_strjoinv("\n", lines);
}

void
msk_config_mask_indented_secrets(MskConfigFiles *files, const MskOption *const *options,
                                 size_t n_options, GPtrArray *notices)
{
    Reader reader = {.options = options, .n_options = n_options, .notices = notices};

    msk_config_files_edit(files, mask_entry, &reader);
}

/* ---- near misses of a safety switch ------------------------------------------------------ */

typedef struct {
    const MskOption *option;
    char *mistake; /* (nullable) the first one */
} Search;

/* Quotes, and a comment after the value, do not change what was meant. */
static bool
means_true(const char *value)
{
    return g_regex_match_simple("^[\\s\"']*(1|true|yes|on)\\b", value,
                                G_REGEX_CASELESS | G_REGEX_RAW, 0);
}

/* That includes a prefix, as in masakari_observe_only or OS_DEFAULT_OBSERVE_ONLY. */
static bool
resembles(const char *given, const char *known)
{
    g_autofree char *folded = fold(given);
    const char *rest = folded;

    while (!is_nearer(rest, known, &(size_t){SIZE_MAX})) {
        rest = strpbrk(rest, "_.");
        if (rest == NULL) {
            return false;
        }
        rest++;
    }
    return true;
}

static bool
is_attempt_to_set(const char *line, const MskOption *option)
{
    g_auto(GStrv) parts = g_strsplit_set(line, "=:", 2);

    return g_strv_length(parts) == 2 && strpbrk(parts[0], "#;") == NULL &&
           resembles(parts[0], option->name) && means_true(parts[1]);
}

static void
find_near_miss(const char *path, const MskConfigEntry *entry, void *data)
{
    Search *self = data;
    const MskOption *option = self->option;
    bool is_exact =
        g_str_equal(entry->group, option->group) && g_str_equal(entry->key, option->name);
    g_auto(GStrv) lines = g_strsplit(entry->value, "\n", -1);

    if (self->mistake == NULL && !is_exact && resembles(entry->key, option->name) &&
        means_true(entry->value)) {
        self->mistake = g_strdup_printf("%s:%u: [%s] %s is an unknown option", path, entry->line,
                                        entry->group, entry->key);
    }
    for (unsigned i = 0; self->mistake == NULL && lines[i] != NULL; i++) {
        if (i > 0 && is_attempt_to_set(lines[i], option)) {
            self->mistake =
                g_strdup_printf("%s:%u: this indented line only continues the value of [%s] %s",
                                path, entry->line + i, entry->group, entry->key);
        }
    }
}

bool
msk_config_refuse_near_miss(const MskConfigFiles *files, const char *const *environment,
                            const MskOption *option, GError **error)
{
    Search search = {.option = option};

    msk_config_files_each(files, find_near_miss, &search);
    for (size_t i = 0; search.mistake == NULL && environment != NULL && environment[i] != NULL;
         i++) {
        if (g_str_has_prefix(environment[i], "OS_") && is_attempt_to_set(environment[i], option)) {
            search.mistake = g_strdup_printf("environment variable %.*s has no effect",
                                             (int) strcspn(environment[i], "="), environment[i]);
        }
    }
    if (search.mistake == NULL) {
        return true;
    }
    g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                "%s, so [%s] %s is not set and the program would act. Write \"%s = true\" under "
                "[%s], or remove that setting",
                search.mistake, option->group, option->name, option->name, option->group);
    g_free(search.mistake);
    return false;
}
