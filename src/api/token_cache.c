/* SPDX-License-Identifier: Apache-2.0 */
#include "api/token_cache.h"

#define REFRESH_US G_TIME_SPAN_SECOND

struct MskTokenCache {
    MskStore *store;
    MskTokensVersion version; /* of the thread that refreshes */

    GMutex lock; /* guards the following fields */
    GCond refreshed;
    GHashTable *tokens;    /* a digest to its MskToken */
    int64_t valid_mono_us; /* when the last successful refresh began */
    bool is_refreshing;
    GError *failure; /* (nullable) of the last refresh */
};

static GHashTable *
new_table(void)
{
    return g_hash_table_new_full(g_str_hash, g_str_equal, NULL, (GDestroyNotify) msk_token_free);
}

MskTokenCache *
msk_token_cache_new(MskStore *store)
{
    MskTokenCache *self = g_new0(MskTokenCache, 1);

    self->store = store;
    self->tokens = new_table();
    g_mutex_init(&self->lock);
    g_cond_init(&self->refreshed);
    return self;
}

void
msk_token_cache_free(MskTokenCache *self)
{
    if (self != NULL) {
        g_hash_table_unref(self->tokens);
        g_clear_error(&self->failure);
        g_cond_clear(&self->refreshed);
        g_mutex_clear(&self->lock);
        g_free(self);
    }
}

/* Returns: (transfer full) (nullable) NULL if the table is unchanged, or with @error. */
static GHashTable *
read_if_changed(MskTokenCache *self, GError **error)
{
    g_autoptr(GPtrArray) rows = NULL;
    MskTokensVersion version;

    if (msk_store_tokens_version(self->store, &version, error) != MSK_STORE_DONE ||
        (version.n_rows == self->version.n_rows && version.n_revoked == self->version.n_revoked &&
         version.newest_us == self->version.newest_us) ||
        msk_store_tokens(self->store, &rows, error) != MSK_STORE_DONE) {
        return NULL;
    }
    GHashTable *tokens = new_table();

    while (rows->len > 0) {
        MskToken *token = g_ptr_array_steal_index(rows, rows->len - 1);

        (void) g_hash_table_replace(tokens, token->digest, token); /* the digest is the key */
    }
    self->version = version;
    return tokens;
}

/* Called with the lock, which it releases meanwhile. */
static void
refresh(MskTokenCache *self)
{
    int64_t began_mono_us = g_get_monotonic_time();
    GError *failure = NULL;

    self->is_refreshing = true;
    g_mutex_unlock(&self->lock);
    GHashTable *tokens = read_if_changed(self, &failure);

    g_mutex_lock(&self->lock);
    if (tokens != NULL) {
        g_hash_table_unref(self->tokens);
        self->tokens = tokens;
    }
    g_clear_error(&self->failure);
    self->failure = failure;
    self->valid_mono_us = failure == NULL ? began_mono_us : self->valid_mono_us;
    self->is_refreshing = false;
    g_cond_broadcast(&self->refreshed);
}

static bool
can_answer(const MskTokenCache *self, const char *digest, int64_t asked_mono_us)
{
    int64_t max_age_us = !g_hash_table_contains(self->tokens, digest) ? 0
                         : self->is_refreshing                        ? MSK_TOKEN_MAX_AGE_US
                                                                      : REFRESH_US;

    return asked_mono_us - self->valid_mono_us <= max_age_us;
}

MskStoreResult
msk_token_cache_find(MskTokenCache *self, const char *secret, MskToken **ret, GError **error)
{
    if (!msk_token_is_well_formed(secret)) {
        return MSK_STORE_NOT_FOUND;
    }
    int64_t asked_mono_us = g_get_monotonic_time();
    g_autofree char *digest = msk_token_digest(secret);
    g_autoptr(GMutexLocker) locked = g_mutex_locker_new(&self->lock);

    (void) locked;
    while (!can_answer(self, digest, asked_mono_us)) {
        if (self->is_refreshing) {
            g_cond_wait(&self->refreshed, &self->lock);
        } else {
            refresh(self);
        }
        if (self->failure != NULL) {
            g_propagate_error(error, g_error_copy(self->failure));
            return MSK_STORE_FAILED;
        }
    }
    const MskToken *token = g_hash_table_lookup(self->tokens, digest);

    if (token == NULL) {
        return MSK_STORE_NOT_FOUND;
    }
    *ret = msk_token_copy(token);
    return MSK_STORE_DONE;
}
