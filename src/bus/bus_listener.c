/* SPDX-License-Identifier: Apache-2.0 */
#include "bus/bus_listener.h"

#include <poll.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/task.h"
#include "bus/bus_link.h"

#define LOG_NAME "oslo.messaging._drivers.amqpdriver"
#include "base/log.h"

#define REMEMBERED          16 /* request IDs kept to detect duplicates, as in oslo.messaging */
#define RECEIVE_MS          60000
#define RETRY_MS            250
#define MAX_REPLIES         1000
#define MAX_NAME            255 /* of a queue */
#define SHUTDOWN_TIMEOUT_MS 2000

typedef struct {
    char *queue;
    char *body;
    int64_t next_us;    /* when it is sent */
    int64_t give_up_us; /* 0 until the queue is first found missing */
} Reply;

/* Kept alive by its owner and by its thread, which may hang on a broker when the owner is gone. */
struct MskBusListener {
    gatomicrefcount references;
    MskBusSettings *settings;
    char *server;
    int wake_fd; /* readable when the thread should stop */
    MskTask *task;

    GMutex lock; /* guards the next fields; held while func runs */
    bool stopping;
    MskBusRequestFunc func;
    void *data;

    /* Used only by the thread. */
    MskBusLink *link;
    GQueue replies; /* of Reply, to be sent */
    char *remembered[REMEMBERED];
    unsigned next_remembered;
};

static void
reply_free(void *data)
{
    Reply *reply = data;

    g_free(reply->queue);
    g_free(reply->body);
    g_free(reply);
}

static void
listener_unref(MskBusListener *self)
{
    if (!g_atomic_ref_count_dec(&self->references)) {
        return;
    }
    for (unsigned i = 0; i < REMEMBERED; i++) {
        g_free(self->remembered[i]);
    }
    g_queue_clear_full(&self->replies, reply_free);
    msk_bus_settings_unref(self->settings);
    (void) close(self->wake_fd); /* nothing was written to it that matters */
    g_mutex_clear(&self->lock);
    g_free(self->server);
    g_free(self);
}

/* Waits for @ms. Returns: whether the thread should stop. */
static bool
stopped(const MskBusListener *self, int64_t ms)
{
    struct pollfd fd = {.fd = self->wake_fd, .events = POLLIN};

    return poll(&fd, 1, (int) MIN(ms, 3600000)) > 0;
}

/* ---- queues ------------------------------------------------------------------------------ */

static bool
consume(MskAmqp *amqp, const MskBusSettings *settings, const char *queue, GError **error)
{
    const MskAmqpArgument cancel = {
        .name = "x-cancel-on-ha-failover", .number = 1, .is_flag = true};

    return msk_amqp_consume(amqp, queue, &cancel, settings->cancel_on_failover ? 1 : 0, error);
}

static bool
set_up_topic(const MskBusListener *self, MskAmqp *amqp, const char *queue, GError **error)
{
    const MskBusSettings *settings = self->settings;
    MskBusArguments arguments;

    msk_bus_topic_arguments(settings, &arguments);
    return msk_amqp_declare_queue(amqp, queue, settings->durable, settings->auto_delete,
                                  arguments.items, arguments.n, error) &&
           msk_amqp_bind(amqp, queue, settings->exchange, queue, error) &&
           consume(amqp, settings, queue, error);
}

static bool
set_up_fanout(const MskBusListener *self, MskAmqp *amqp, GError **error)
{
    const MskBusSettings *settings = self->settings;
    const MskAmqpArgument offset = {.name = "x-stream-offset", .text = "last"};
    bool durable = settings->transient_quorum || settings->stream_fanout;
    g_autofree char *exchange = g_strconcat(settings->topic, "_fanout", NULL);
    g_autofree char *unique =
        settings->queue_suffix == NULL ? msk_rpc_unique_id() : g_strdup(settings->queue_suffix);
    g_autofree char *queue =
        settings->stream_fanout ? g_strdup(exchange) : g_strconcat(exchange, "_", unique, NULL);
    MskBusArguments arguments;

    msk_bus_fanout_arguments(settings, &arguments);
    if (!msk_amqp_declare_exchange(amqp, exchange, "fanout", durable, true, error) ||
        !msk_amqp_declare_queue(amqp, queue, durable, false, arguments.items, arguments.n, error) ||
        !msk_amqp_bind(amqp, queue, exchange, settings->topic, error)) {
        return false;
    }
    return settings->stream_fanout ? msk_amqp_consume(amqp, queue, &offset, 1, error)
                                   : consume(amqp, settings, queue, error);
}

static bool
set_up(const MskBusListener *self, MskAmqp *amqp, GError **error)
{
    const MskBusSettings *settings = self->settings;
    g_autofree char *own = g_strconcat(settings->topic, ".", self->server, NULL);

    return (settings->prefetch == 0 ||
            msk_amqp_prefetch(amqp, (uint16_t) settings->prefetch, error)) &&
           msk_amqp_declare_exchange(amqp, settings->exchange, "topic", settings->durable,
                                     settings->auto_delete, error) &&
           set_up_topic(self, amqp, settings->topic, error) &&
           set_up_topic(self, amqp, own, error) && set_up_fanout(self, amqp, error);
}

/* ---- replies ----------------------------------------------------------------------------- */

/* Schedules a retry of @reply, whose queue is missing. Returns: false when the time is up. */
static bool
wait_for_caller(const MskBusListener *self, Reply *reply)
{
    int64_t now_us = msk_now_us();

    if (reply->give_up_us == 0) {
        reply->give_up_us = now_us + self->settings->missing_reply_queue_s * G_USEC_PER_SEC;
    }
    reply->next_us = now_us + RETRY_MS * INT64_C(1000);
    if (now_us >= reply->give_up_us) {
        log_info("The reply queue %s no longer exists; dropping the reply", reply->queue);
        return false;
    }
    return true;
}

/* What is not sent stays in the queue, also when the connection is lost. */
static bool
send_replies(MskBusListener *self, MskAmqp *amqp, GError **error)
{
    for (unsigned n = self->replies.length; n > 0; n--) {
        Reply *reply = g_queue_peek_head(&self->replies);
        const MskAmqpMessage message = {.exchange = "",
                                        .routing_key = reply->queue,
                                        .body = reply->body,
                                        .mandatory = self->settings->mandatory_replies};
        bool is_due = reply->next_us <= msk_now_us();
        MskAmqpSent sent = is_due ? msk_amqp_publish(amqp, &message, error) : MSK_AMQP_UNROUTED;

        if (sent == MSK_AMQP_FAILED) {
            return false;
        }
        (void) g_queue_pop_head(&self->replies); /* it is @reply */
        if (!is_due || (sent == MSK_AMQP_UNROUTED && wait_for_caller(self, reply))) {
            g_queue_push_tail(&self->replies, reply);
        } else {
            reply_free(reply);
        }
    }
    return true;
}

/* @result, @failure: (nullable) (transfer full) */
static void
add_reply(MskBusListener *self, const MskRpcRequest *request, json_t *result, json_t *failure)
{
    json_auto_t *message = msk_rpc_reply_new(request->msg_id, result, failure);
    Reply *reply = g_new0(Reply, 1);

    *reply = (Reply){.queue = g_strdup(request->reply_q), .body = msk_rpc_seal(message)};
    g_queue_push_tail(&self->replies, reply);
    if (self->replies.length > MAX_REPLIES) {
        reply_free(g_queue_pop_head(&self->replies));
    }
}

/* ---- requests ---------------------------------------------------------------------------- */

static bool
is_duplicate(MskBusListener *self, const char *id)
{
    if (id == NULL) {
        return false;
    }
    for (unsigned i = 0; i < REMEMBERED; i++) {
        if (g_strcmp0(self->remembered[i], id) == 0) {
            return true;
        }
    }
    g_free(self->remembered[self->next_remembered]);
    self->remembered[self->next_remembered] = g_strdup(id);
    self->next_remembered = (self->next_remembered + 1) % REMEMBERED;
    return false;
}

static void
serve_request(MskBusListener *self, const MskRpcRequest *request)
{
    json_t *failure = NULL;
    json_t *result = NULL;

    g_mutex_lock(&self->lock);
    bool stopping = self->stopping;

    if (!stopping) {
        result = self->func(request, &failure, self->data);
    }
    g_mutex_unlock(&self->lock);
    if (!stopping && request->msg_id != NULL && request->reply_q != NULL &&
        strlen(request->reply_q) <= MAX_NAME) {
        add_reply(self, request, result, failure);
    } else {
        json_decref(result);
        json_decref(failure);
    }
}

/* @body: (nullable) */
static void
take_message(MskBusListener *self, const char *body, size_t length)
{
    g_autoptr(GError) error = NULL;

    if (body == NULL) {
        log_warning("Dropping an RPC message: it is larger than %u bytes or has an unsupported "
                    "compression; [oslo_messaging_rabbit] kombu_compression of the sender must be "
                    "unset, gzip or zlib",
                    MSK_AMQP_MAX_BODY);
        return;
    }
    json_auto_t *message = msk_rpc_open(body, length, &error);
    g_autoptr(MskRpcRequest) request =
        message == NULL ? NULL : msk_rpc_request_read(message, &error);

    if (request == NULL) {
        log_warning("Dropping an invalid RPC message: %s", error->message);
    } else if (is_duplicate(self, request->unique_id)) {
        log_debug("Dropping duplicate request %s", request->unique_id);
    } else {
        serve_request(self, request);
    }
}

/* Returns: false with @error when the connection is lost, true when the thread should stop. */
static bool
receive(MskBusListener *self, MskAmqp *amqp, GError **error)
{
    while (!stopped(self, 0)) {
        unsigned timeout_ms = g_queue_is_empty(&self->replies) ? RECEIVE_MS : RETRY_MS;
        g_autofree char *body = NULL;
        size_t length = 0;
        int received = msk_amqp_receive(amqp, timeout_ms, self->wake_fd, &body, &length, error);

        if (received < 0) {
            return false;
        }
        if (received > 0) {
            take_message(self, body, length);
        }
        if (!send_replies(self, amqp, error)) {
            return false;
        }
    }
    return true;
}

static void
serve(MskBusListener *self)
{
    g_autoptr(GError) error = NULL;
    MskAmqp *amqp = msk_bus_link_connect(self->link);

    if (amqp == NULL) {
        return;
    }
    if (set_up(self, amqp, &error)) {
        msk_bus_link_settled(self->link);
        log_info("Listening for requests on topic %s", self->settings->topic);
        (void) receive(self, amqp, &error); /* @error tells which it was */
    }
    if (error != NULL) {
        msk_bus_link_drop(self->link, error);
    }
}

static void
run(void *data)
{
    MskBusListener *self = data;

    self->link = msk_bus_link_new(self->settings, "requests");
    do {
        serve(self);
    } while (!stopped(self, msk_bus_link_wait_ms(self->link)));
    msk_bus_link_free(self->link);
    listener_unref(self);
}

/* ---- the owner --------------------------------------------------------------------------- */

MskBusListener *
msk_bus_listener_new(MskBusSettings *settings, const char *server, MskBusRequestFunc func,
                     void *data)
{
    MskBusListener *self = g_new0(MskBusListener, 1);

    g_assert(!settings->local);
    g_atomic_ref_count_init(&self->references);
    g_atomic_ref_count_inc(&self->references); /* the thread's */
    self->settings = settings;
    self->server = g_strdup(server);
    self->func = func;
    self->data = data;
    self->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    g_assert(self->wake_fd >= 0);
    g_mutex_init(&self->lock);
    self->task = msk_task_start("bus-listener", run, self);
    return self;
}

void
msk_bus_listener_free(MskBusListener *self)
{
    if (self == NULL) {
        return;
    }
    const uint64_t one = 1;

    g_assert(write(self->wake_fd, &one, sizeof one) == sizeof one);
    g_mutex_lock(&self->lock);
    self->stopping = true;
    g_mutex_unlock(&self->lock);
    (void) msk_task_leave(self->task,
                          SHUTDOWN_TIMEOUT_MS); /* a hung thread holds its own reference */
    listener_unref(self);
}
