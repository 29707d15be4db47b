/* SPDX-License-Identifier: Apache-2.0 */
#include "bus/bus_sender.h"

#include "base/task.h"
#include "bus/bus_link.h"

#define LOG_NAME "oslo.messaging._drivers.impl_rabbit"
#include "base/log.h"

#define IDLE_US             INT64_C(1000000) /* how often an idle connection is checked */
#define SHUTDOWN_TIMEOUT_MS 2000

typedef struct {
    MskBusKind kind;
    char *routing_key;
    char *body;
    unsigned attempts;
} Message;

/* Kept alive by its owner and by its thread, which may hang on a broker when the owner is gone. */
struct MskBusSender {
    gatomicrefcount references;
    MskBusSettings *settings;
    const char *purpose;
    unsigned max_messages;
    unsigned max_attempts;
    MskTask *task;

    GMutex lock; /* guards the following fields */
    GCond changed;
    GQueue queue; /* of Message */
    unsigned n_dropped;
    bool stopping;
    int64_t stop_at_us;

    /* Used only by the thread. */
    MskBusLink *link;
    GHashTable *declared; /* routing keys declared on this connection */
};

static void
message_free(void *data)
{
    Message *message = data;

    g_free(message->routing_key);
    g_free(message->body);
    g_free(message);
}

static void
sender_unref(MskBusSender *self)
{
    if (!g_atomic_ref_count_dec(&self->references)) {
        return;
    }
    g_queue_clear_full(&self->queue, message_free);
    msk_bus_settings_unref(self->settings);
    g_cond_clear(&self->changed);
    g_mutex_clear(&self->lock);
    g_free(self);
}

/* ---- the thread -------------------------------------------------------------------------- */

static bool
declare(MskBusSender *self, MskAmqp *amqp, const Message *message, GError **error)
{
    const MskBusSettings *settings = self->settings;
    const char *name = message->routing_key;
    MskBusArguments arguments;

    if (g_hash_table_contains(self->declared, name)) {
        return true;
    }
    msk_bus_topic_arguments(settings, &arguments);
    if (!msk_amqp_declare_exchange(amqp, settings->exchange, "topic", settings->durable,
                                   settings->auto_delete, error) ||
        (message->kind == MSK_BUS_EVENT &&
         (!msk_amqp_declare_queue(amqp, name, settings->durable, settings->auto_delete,
                                  arguments.items, arguments.n, error) ||
          !msk_amqp_bind(amqp, name, settings->exchange, name, error)))) {
        return false;
    }
    g_hash_table_add(self->declared, g_strdup(name));
    return true;
}

static bool
publish(MskBusSender *self, MskAmqp *amqp, const Message *message, GError **error)
{
    const MskAmqpMessage sent = {.exchange = self->settings->exchange,
                                 .routing_key = message->routing_key,
                                 .body = message->body};

    return declare(self, amqp, message, error) &&
           msk_amqp_publish(amqp, &sent, error) != MSK_AMQP_FAILED;
}

/* Publishes @message, or with NULL only opens or keeps alive the connection. Returns: false if
 * the connection failed. */
static bool
work(MskBusSender *self, const Message *message)
{
    g_autoptr(GError) error = NULL;
    MskAmqp *amqp = msk_bus_link_connect(self->link);

    if (amqp == NULL) {
        return false;
    }
    if (message == NULL ? msk_amqp_tick(amqp, &error) : publish(self, amqp, message, &error)) {
        msk_bus_link_settled(self->link);
        return true;
    }
    g_hash_table_remove_all(self->declared);
    msk_bus_link_drop(self->link, error);
    return false;
}

/* With the lock held. @message: (transfer full) was not sent. */
static void
put_back(MskBusSender *self, Message *message)
{
    message->attempts++;
    if (message->attempts == self->max_attempts) {
        log_error("A message for %s could not be sent in %u attempts and is dropped; check "
                  "RabbitMQ. No recovery is lost, as engines also read the database",
                  message->routing_key, message->attempts);
        message_free(message);
    } else {
        g_queue_push_head(&self->queue, message);
    }
}

/* With the lock held. At shutdown, queued messages are still sent if a connection is open. */
static bool
should_continue(const MskBusSender *self)
{
    return !self->stopping || (self->queue.length > 0 && msk_bus_link_amqp(self->link) != NULL &&
                               msk_now_us() < self->stop_at_us);
}

static void
run(void *data)
{
    MskBusSender *self = data;

    self->link = msk_bus_link_new(self->settings, self->purpose);
    self->declared = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    g_mutex_lock(&self->lock);
    while (should_continue(self)) {
        Message *message = g_queue_pop_head(&self->queue);

        g_mutex_unlock(&self->lock);
        bool works = work(self, message);
        int64_t until_us =
            msk_now_us() + (works ? IDLE_US : msk_bus_link_wait_ms(self->link) * 1000);

        g_mutex_lock(&self->lock);
        if (message != NULL && works) {
            message_free(message);
        } else if (message != NULL) {
            put_back(self, message);
        }
        while (!self->stopping && (!works || g_queue_is_empty(&self->queue)) &&
               msk_task_wait(&self->changed, &self->lock, until_us)) {
        }
    }
    g_mutex_unlock(&self->lock);
    g_hash_table_unref(self->declared);
    msk_bus_link_free(self->link);
    sender_unref(self);
}

/* ---- the owner --------------------------------------------------------------------------- */

MskBusSender *
msk_bus_sender_new(MskBusSettings *settings, const char *purpose, unsigned max_messages,
                   unsigned attempts)
{
    MskBusSender *self = g_new0(MskBusSender, 1);

    g_assert(!settings->local);
    g_atomic_ref_count_init(&self->references);
    g_atomic_ref_count_inc(&self->references); /* the thread's */
    self->settings = settings;
    self->purpose = purpose;
    self->max_messages = max_messages;
    self->max_attempts = attempts;
    g_mutex_init(&self->lock);
    g_cond_init(&self->changed);
    self->task = msk_task_start("bus-sender", run, self);
    return self;
}

void
msk_bus_sender_free(MskBusSender *self)
{
    if (self == NULL) {
        return;
    }
    g_mutex_lock(&self->lock);
    self->stopping = true;
    self->stop_at_us = msk_now_us() + SHUTDOWN_TIMEOUT_MS * INT64_C(1000);
    msk_task_wake(&self->changed);
    g_mutex_unlock(&self->lock);
    (void) msk_task_leave(self->task,
                          SHUTDOWN_TIMEOUT_MS); /* a hung thread holds its own reference */
    sender_unref(self);
}

void
msk_bus_sender_push(MskBusSender *self, MskBusKind kind, const char *routing_key, char *body)
{
    Message *message = g_new0(Message, 1);

    *message = (Message){.kind = kind, .routing_key = g_strdup(routing_key), .body = body};
    g_mutex_lock(&self->lock);
    if (self->queue.length >= self->max_messages) {
        message_free(g_queue_pop_head(&self->queue));
        if (self->n_dropped++ % self->max_messages == 0) {
            log_warning("More than %u messages are waiting for the message bus (%s); dropping the "
                        "oldest, %u so far. Check that RabbitMQ is reachable",
                        self->max_messages, self->purpose, self->n_dropped);
        }
    }
    g_queue_push_tail(&self->queue, message);
    msk_task_wake(&self->changed);
    g_mutex_unlock(&self->lock);
}
