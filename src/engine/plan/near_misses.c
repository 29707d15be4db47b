/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/plan/near_misses.h"

#include "base/text.h"

#include <string.h>

#define MAX_KEY          64
#define MAX_FOUND        3u
#define LETTERS_PER_TYPO 4u
#define MAX_TYPOS        2u

typedef struct {
    const char *const *keys;
    size_t n_keys;
    GPtrArray *found; /* char * */
} Search;

/* Keeps the letters and digits, in lower case. Returns: false if @key is too long to be ours. */
static bool
simplify(const char *key, char ret[MAX_KEY])
{
    size_t n = 0;

    if (g_ascii_strncasecmp(key, MSK_FLAVOR_SCOPE, strlen(MSK_FLAVOR_SCOPE)) == 0) {
        key += strlen(MSK_FLAVOR_SCOPE);
    }
    if (strlen(key) >= MAX_KEY) {
        return false;
    }
    for (; *key != '\0'; key++) {
        if (g_ascii_isalnum(*key)) {
            ret[n++] = g_ascii_tolower(*key);
        }
    }
    ret[n] = '\0';
    return true;
}

/* The first two letters have to be right, because "dr_enabled" belongs to another program. */
static bool
resembles(const char *key, const char *right)
{
    char simple[MAX_KEY];
    char wanted[MAX_KEY];

    return simplify(key, simple) && simplify(right, wanted) && strncmp(simple, wanted, 2) == 0 &&
           msk_edit_distance(simple, wanted) <= MIN(strlen(wanted) / LETTERS_PER_TYPO, MAX_TYPOS);
}

/* Returns: (nullable) the key that was meant. */
static const char *
find_meant(const Search *self, GHashTable *metadata, const char *key)
{
    const char *meant = NULL;

    for (size_t i = 0; i < self->n_keys; i++) {
        const char *right = self->keys[i];

        if (g_strcmp0(right, key) == 0) {
            return NULL;
        }
        if (meant == NULL && right != NULL && resembles(key, right) &&
            !g_hash_table_contains(metadata, right)) {
            meant = right;
        }
    }
    return meant;
}

/* @metadata: (nullable) @scope: begins each of its keys. */
static void
search_in(const Search *self, GHashTable *metadata, const char *scope)
{
    GHashTableIter iter;
    void *key = NULL;

    if (metadata == NULL) {
        return;
    }
    g_hash_table_iter_init(&iter, metadata);
    while (g_hash_table_iter_next(&iter, &key, NULL)) {
        const char *meant = find_meant(self, metadata, key);

        if (meant != NULL) {
            g_autofree char *whole = g_strconcat(scope, key, NULL);
            g_autofree char *quoted = msk_quoted(whole);

            g_ptr_array_add(self->found, g_strdup_printf("%s for %s%s", quoted, scope, meant));
        }
    }
}

static int
compare_texts(const void *a, const void *b)
{
    return strcmp(*(const char *const *) a, *(const char *const *) b);
}

char *
msk_find_near_misses(const MskServer *server, const char *const *keys, size_t n_keys)
{
    g_autoptr(GPtrArray) found = g_ptr_array_new_with_free_func(g_free);
    const Search self = {keys, n_keys, found};

    search_in(&self, server->metadata, "");
    search_in(&self, server->flavor_metadata, MSK_FLAVOR_SCOPE);
    if (found->len == 0) {
        return NULL;
    }
    g_ptr_array_sort(found, compare_texts);
    g_ptr_array_set_size(found, (int) MIN(found->len, MAX_FOUND));
    g_ptr_array_add(found, NULL);
    return g_strjoinv(", ", (char **) found->pdata);
}
