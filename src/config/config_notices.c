/* SPDX-License-Identifier: Apache-2.0 */
#include "config/config_notices.h"

#include "base/text.h"

#include <string.h>

typedef struct {
    const MskOption *const *options;
    size_t n_options;
    GHashTable *names;    /* "group.name" of every option, old names too */
    GHashTable *sections; /* every group */
    GHashTable *warned;   /* "path group" of the sections already warned about */
    GPtrArray *notices;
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
    g_ptr_array_add(self->notices,
                    g_strdup_printf("%s:%u: [%s] %s is an unknown option and is ignored%s", path,
                                    entry->line, entry->group, entry->key, hint));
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
