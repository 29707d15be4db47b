/* SPDX-License-Identifier: Apache-2.0 */
#define LOG_NAME "masakari.engine.join"
#include "join/joiner.h"

#include "base/log.h"
#include "base/task.h"
#include "join/roster_reader.h"

#define STOP_MS 1000

struct MskJoiner {
    MskConfig *config;
    MskInventory inventory;
    MskTask *task;

    /* Of the task. */
    MskRosterReader *reader; /* (nullable) until a segment follows something */
    bool is_failing;         /* that was logged */

    GMutex lock; /* of what follows */
    GCond changed;
    bool is_stopped;
    bool waits_for_nova;
};

MskStoreResult
msk_join_host(const MskInventory *inventory, const MskRosterEntry *entry, GError **error)
{
    g_autoptr(MskHost) host = NULL;
    MskStoreResult result = msk_store_host_join(
        inventory->store, inventory->actor.name != NULL ? &inventory->actor : NULL, entry->claim,
        entry->host, entry->place, &host, error);

    if (result == MSK_STORE_DONE) {
        host->meta.id = 0; /* Python Masakari sends the event before the row has an id */
        msk_api_emit_host(&inventory->events, "host.create", host, NULL, NULL);
    }
    return result;
}

/* ---- one round --------------------------------------------------------------------------- */

/* Returns: whether the joiner goes on. */
static bool
set_waiting(MskJoiner *self, bool waits_for_nova)
{
    g_mutex_lock(&self->lock);
    bool goes_on = !self->is_stopped;

    self->waits_for_nova = waits_for_nova;
    g_mutex_unlock(&self->lock);
    return goes_on;
}

static bool
save_places(MskStore *store, GHashTable *places, GError **error)
{
    GHashTableIter iter;
    void *place = NULL;

    g_hash_table_iter_init(&iter, places);
    while (g_hash_table_iter_next(&iter, NULL, &place)) {
        if (!((const MskHostPlace *) place)->is_saved) {
            return msk_store_host_places_save(store, error) == MSK_STORE_DONE;
        }
    }
    return true;
}

/* A name that the database refuses does not hold up the other hosts. @error: the first. */
static void
join_hosts(MskJoiner *self, const MskRoster *roster, GError **error)
{
    g_autofree char *uuid = g_uuid_string_random();
    g_autofree char *request_id = g_strconcat("req-", uuid, NULL);
    MskInventory inventory = self->inventory;

    inventory.events.context =
        (MskRpcContext){.request_id = request_id, .time_us = g_get_real_time()};
    for (unsigned i = 0; i < roster->sorted->len && set_waiting(self, false); i++) {
        const MskRosterEntry *entry = g_ptr_array_index(roster->sorted, i);
        g_autoptr(GError) failure = NULL;

        if (entry->standing == MSK_STANDING_JOINS &&
            msk_join_host(&inventory, entry, &failure) == MSK_STORE_DONE) {
            g_autofree char *source = msk_source_text(entry->claim);

            log_info("Host %s joined segment %s, which follows %s", entry->host,
                     entry->claim->segment, source);
        }
        if (failure != NULL && *error == NULL) {
            *error = g_error_copy(failure);
        }
        if (failure != NULL && !msk_store_is_refusal(failure)) {
            return;
        }
    }
}

static void
run_round(MskJoiner *self, GError **error)
{
    MskStore *store = self->inventory.store;
    g_autoptr(GPtrArray) sources = NULL;

    if (msk_store_sources(store, &sources, error) != MSK_STORE_DONE || sources->len == 0) {
        return;
    }
    g_autoptr(MskRoster) roster = msk_roster_read_store(store, error);

    if (roster == NULL || !save_places(store, roster->places, error) || !set_waiting(self, true)) {
        return;
    }
    if (self->reader == NULL) {
        self->reader = msk_roster_reader_new(self->config, 0, error);
    }
    bool is_read = self->reader != NULL && msk_roster_read_nova(self->reader, roster, false, error);

    if (set_waiting(self, false) && is_read) {
        join_hosts(self, roster, error);
    }
}

/* ---- the thread -------------------------------------------------------------------------- */

/* Returns: whether the joiner goes on. */
static bool
wait_for_round(MskJoiner *self)
{
    int64_t until_us =
        msk_now_us() + msk_config_int(self->config, "DEFAULT", "join_interval") * G_USEC_PER_SEC;

    g_mutex_lock(&self->lock);
    while (!self->is_stopped && msk_task_wait(&self->changed, &self->lock, until_us)) {
    }
    bool goes_on = !self->is_stopped;

    g_mutex_unlock(&self->lock);
    return goes_on;
}

static void
run(void *data)
{
    MskJoiner *self = data;

    while (wait_for_round(self)) {
        g_autoptr(GError) error = NULL;

        run_round(self, &error);
        /* Without a reader no segment follows anything, and an outage concerns nobody here. */
        if (error != NULL && !self->is_failing && self->reader != NULL) {
            log_warning("New hosts do not join their segments for now: %s", error->message);
            self->is_failing = true;
        } else if (error == NULL && self->is_failing) {
            log_info("New hosts join their segments again");
            self->is_failing = false;
        }
    }
}

MskJoiner *
msk_joiner_start(MskConfig *config, MskStore *store, MskEventNotifier *events)
{
    if (!g_str_equal(msk_config_string(config, "DEFAULT", "compute_driver"), "nova")) {
        return NULL;
    }
    MskJoiner *self = g_new0(MskJoiner, 1);

    self->config = msk_config_ref(config);
    self->inventory = (MskInventory){.store = store, .events = {.notifier = events}};
    g_mutex_init(&self->lock);
    g_cond_init(&self->changed);
    self->task = msk_task_start("join", run, self);
    return self;
}

bool
msk_joiner_stop(MskJoiner *self)
{
    if (self == NULL) {
        return true;
    }
    g_mutex_lock(&self->lock);
    bool waits_for_nova = self->waits_for_nova;

    self->is_stopped = true;
    msk_task_wake(&self->changed);
    g_mutex_unlock(&self->lock);
    if (!msk_task_leave(self->task, STOP_MS)) {
        return waits_for_nova; /* when Nova answers, the thread only ends */
    }
    msk_roster_reader_free(self->reader);
    msk_config_unref(self->config);
    g_mutex_clear(&self->lock);
    g_cond_clear(&self->changed);
    g_free(self);
    return true;
}
