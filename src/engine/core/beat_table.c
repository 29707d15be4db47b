/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/core/beat_table.h"

#include "base/task.h"
#include "engine/settings/time_limits.h"

/* A missing host is checked every ten seconds, unless Nova is slow to answer. */
#define WANTED_US MSK_SECONDS(45)

struct MskBeatTable {
    GMutex lock;
    GHashTable *entries; /* a host's uuid to its MskBeatEntry */
};

static void
free_entry(void *data)
{
    MskBeatEntry *self = data;

    msk_host_free(self->host);
    g_free(self);
}

MskBeatTable *
msk_beat_table_new(void)
{
    MskBeatTable *self = g_new0(MskBeatTable, 1);

    g_mutex_init(&self->lock);
    self->entries = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, free_entry);
    return self;
}

void
msk_beat_table_free(MskBeatTable *self)
{
    g_hash_table_unref(self->entries);
    g_mutex_clear(&self->lock);
    g_free(self);
}

static MskBeat
judge(const MskBeatEntry *entry)
{
    MskBeat beat = msk_beat_track_judge(&entry->track, msk_now_us());

    beat.can_block = entry->can_block;
    return beat;
}

MskBeat
msk_beat_table_ask(MskBeatTable *self, const MskHost *host, const MskHostContact *contact,
                   bool *ret_is_new)
{
    int64_t now_us = msk_now_us();

    g_mutex_lock(&self->lock);
    MskBeatEntry *entry = g_hash_table_lookup(self->entries, host->uuid);

    *ret_is_new = entry == NULL || msk_is_later(contact->seen_at, entry->seen_at);
    if (*ret_is_new) {
        entry = g_new0(MskBeatEntry, 1);
        entry->host = msk_host_copy(host);
        entry->seen_at = contact->seen_at;
        entry->due_us = now_us;
        entry->logged = MSK_BEAT_PENDING;
        entry->track = msk_beat_track(&contact->heartbeat, contact->boot, now_us);
        (void) g_hash_table_replace(self->entries, entry->host->uuid, entry); /* new or not */
    }
    entry->asked_us = now_us;
    MskBeat beat = judge(entry);

    g_mutex_unlock(&self->lock);
    return beat;
}

MskBeat
msk_beat_table_peek(MskBeatTable *self, const char *host_uuid)
{
    g_mutex_lock(&self->lock);
    const MskBeatEntry *entry = g_hash_table_lookup(self->entries, host_uuid);
    MskBeat beat = entry != NULL ? judge(entry) : (MskBeat){0};

    g_mutex_unlock(&self->lock);
    return beat;
}

void
msk_beat_table_forget(MskBeatTable *self, const char *host_uuid)
{
    g_mutex_lock(&self->lock);
    (void) g_hash_table_remove(self->entries, host_uuid); /* mostly it is not there */
    g_mutex_unlock(&self->lock);
}

int64_t
msk_beat_table_due_us(MskBeatTable *self)
{
    int64_t due_us = INT64_MAX;
    GHashTableIter iter;
    void *value = NULL;

    g_mutex_lock(&self->lock);
    g_hash_table_iter_init(&iter, self->entries);
    while (g_hash_table_iter_next(&iter, NULL, &value)) {
        const MskBeatEntry *entry = value;

        if (msk_now_us() - entry->asked_us > WANTED_US) {
            g_hash_table_iter_remove(&iter);
        } else {
            due_us = MIN(due_us, entry->due_us);
        }
    }
    g_mutex_unlock(&self->lock);
    return due_us;
}

GPtrArray *
msk_beat_table_list(MskBeatTable *self)
{
    GPtrArray *copies = g_ptr_array_new_with_free_func(free_entry);
    GHashTableIter iter;
    void *value = NULL;

    g_mutex_lock(&self->lock);
    g_hash_table_iter_init(&iter, self->entries);
    while (g_hash_table_iter_next(&iter, NULL, &value)) {
        MskBeatEntry *copy = g_memdup2(value, sizeof *copy);

        copy->host = msk_host_copy(copy->host);
        g_ptr_array_add(copies, copy);
    }
    g_mutex_unlock(&self->lock);
    return copies;
}

void
msk_beat_table_update(MskBeatTable *self, const MskBeatEntry *entry)
{
    g_mutex_lock(&self->lock);
    MskBeatEntry *own = g_hash_table_lookup(self->entries, entry->host->uuid);

    if (own != NULL && own->seen_at.us == entry->seen_at.us) {
        own->due_us = entry->due_us;
        own->track = entry->track;
        own->can_block = entry->can_block;
        own->logged = entry->logged;
    }
    g_mutex_unlock(&self->lock);
}
