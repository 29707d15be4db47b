/* SPDX-License-Identifier: Apache-2.0 */
#include "store/db/group_commit.h"

#include "base/error.h"

/* Bounds the wait of writers that arrive while a group is being committed. */
#define MAX_GROUP 64

typedef struct {
    MskStoreWork work;
    void *data;
    MskDurability durability;
    MskStoreResult result;
    GError *error; /* (nullable) of a result that is FAILED */
    bool done;
    GCond turn; /* signalled when it is done or should become the leader */
} Writer;

struct MskGroupCommit {
    MskWriteFunc write;
    void *store;
    GMutex mutex;
    GQueue waiting; /* of Writer, on the stacks of their threads */
    bool led;       /* a leader is committing a group */
};

typedef struct {
    Writer *writers[MAX_GROUP];
    unsigned n_writers;
    Writer *culprit;  /* (nullable) the writer that caused the last attempt to fail */
    bool commit_lost; /* an attempt before that one may have been committed */
} Group;

MskGroupCommit *
msk_group_commit_new(MskWriteFunc write, void *store)
{
    MskGroupCommit *self = g_new0(MskGroupCommit, 1);

    self->write = write;
    self->store = store;
    g_mutex_init(&self->mutex);
    g_queue_init(&self->waiting);
    return self;
}

void
msk_group_commit_free(MskGroupCommit *self)
{
    if (self == NULL) {
        return;
    }
    g_assert(g_queue_is_empty(&self->waiting) && !self->led);
    g_mutex_clear(&self->mutex);
    g_free(self);
}

/* A writer that is refused before it changes anything needs no rollback. A refusal after a
 * change, or a failure, aborts the whole transaction. */
static MskStoreResult
run_one(MskDb *db, Group *group, unsigned i, GError **error)
{
    Writer *writer = group->writers[i];
    uint64_t n_before = db->n_writes;
    GError *failure = NULL;

    writer->result = writer->work(db, writer->data, &failure);
    if (writer->result == MSK_STORE_FAILED) {
        bool by_itself = !db->again && !db->broken &&
                         !g_error_matches(failure, MSK_ERROR, MSK_ERROR_UNAVAILABLE);

        group->culprit = by_itself ? writer : NULL;
        g_propagate_error(error, failure);
        return MSK_STORE_FAILED;
    }
    if (writer->result != MSK_STORE_DONE && db->n_writes != n_before) {
        group->culprit = writer;
        g_set_error(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE,
                    "the transaction was rolled back because of another request; try again");
        return MSK_STORE_FAILED;
    }
    return writer->result;
}

static MskStoreResult
run_group(MskDb *db, void *data, GError **error)
{
    Group *group = data;
    bool wrote = false;

    group->culprit = NULL;
    group->commit_lost = db->commit_lost;
    for (unsigned i = 0; i < group->n_writers; i++) {
        MskStoreResult result = run_one(db, group, i, error);

        if (result == MSK_STORE_FAILED) {
            return MSK_STORE_FAILED;
        }
        wrote = wrote || result == MSK_STORE_DONE;
    }
    return wrote ? MSK_STORE_DONE : MSK_STORE_NOT_FOUND; /* then there is nothing to commit */
}

static void
write_alone(MskGroupCommit *self, Writer *writer)
{
    writer->result =
        self->write(self->store, writer->durability, writer->work, writer->data, &writer->error);
}

/* Gives the error to every writer of the group. */
static void
fail_all(const Group *group, const GError *failure)
{
    for (unsigned i = 0; i < group->n_writers; i++) {
        Writer *writer = group->writers[i];

        writer->result = MSK_STORE_FAILED;
        writer->error = g_error_copy(failure);
        if (group->culprit != NULL && writer != group->culprit) {
            writer->error->code = MSK_ERROR_UNAVAILABLE; /* it may retry */
        }
    }
}

static void
write_group(MskGroupCommit *self, Group *group)
{
    g_autoptr(GError) failure = NULL;

    if (group->n_writers == 1) {
        write_alone(self, group->writers[0]);
        return;
    }
    if (self->write(self->store, MSK_DURABLE_AT_ONCE, run_group, group, &failure) !=
        MSK_STORE_FAILED) {
        return;
    }
    if (group->culprit == NULL || group->commit_lost) {
        fail_all(group, failure);
        return;
    }
    for (unsigned i = 0; i < group->n_writers; i++) {
        write_alone(self, group->writers[i]);
    }
}

/* Called with the mutex held; releases it while the group is committed. */
static void
lead(MskGroupCommit *self)
{
    Group group = {.n_writers = 0};

    while (group.n_writers < MAX_GROUP && !g_queue_is_empty(&self->waiting)) {
        group.writers[group.n_writers++] = g_queue_pop_head(&self->waiting);
    }
    self->led = true;
    g_mutex_unlock(&self->mutex);
    write_group(self, &group);
    g_mutex_lock(&self->mutex);
    self->led = false;
    for (unsigned i = 0; i < group.n_writers; i++) {
        group.writers[i]->done = true;
        g_cond_signal(&group.writers[i]->turn);
    }
    if (!g_queue_is_empty(&self->waiting)) {
        Writer *next = g_queue_peek_head(&self->waiting);

        g_cond_signal(&next->turn);
    }
}

MskStoreResult
msk_group_commit_write(MskGroupCommit *self, MskDurability durability, MskStoreWork work,
                       void *data, GError **error)
{
    Writer writer = {
        .work = work, .data = data, .durability = durability, .result = MSK_STORE_FAILED};

    g_cond_init(&writer.turn);
    g_mutex_lock(&self->mutex);
    g_queue_push_tail(&self->waiting, &writer);
    while (!writer.done) {
        if (self->led) {
            g_cond_wait(&writer.turn, &self->mutex);
        } else {
            lead(self);
        }
    }
    g_mutex_unlock(&self->mutex);
    g_cond_clear(&writer.turn);
    if (writer.error != NULL) {
        g_propagate_error(error, writer.error);
    }
    return writer.result;
}

unsigned
msk_group_commit_waiting(MskGroupCommit *self)
{
    g_mutex_lock(&self->mutex);
    unsigned waiting = g_queue_get_length(&self->waiting);

    g_mutex_unlock(&self->mutex);
    return waiting;
}
