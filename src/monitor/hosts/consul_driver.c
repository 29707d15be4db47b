/* SPDX-License-Identifier: Apache-2.0 */

/*
 * consul_driver: the hosts as up to three Consul clusters see them, one for each network. The
 * health matrix says which networks have to fail for a host to count as down.
 *
 * A network whose Consul has no leader tells nothing of its hosts: this host may be the one that is
 * cut off. When none has a leader, there is no quorum.
 *
 * Source: Consul's HTTP API, /v1/agent/members and /v1/status/leader.
 */

#include "monitor/hosts/host_driver.h"

#include "base/error.h"
#include "base/host_name.h"
#include "monitor/hosts/health_matrix.h"
#include "net/http_client.h"

#include <jansson.h>

#define LOG_NAME "masakari.monitor.consul"
#include "base/log.h"

enum { PORT = 8500, TIMEOUT_MS = 10000, MAX_ANSWER_BYTES = 64 << 20, ALIVE = 1, LEFT = 3 };

typedef struct Consul Consul;

typedef struct {
    Consul *consul;
    const char *name; /* of the network */
    char *url;        /* "http://10.0.0.1:8500/v1" */
    json_t *members;  /* (nullable) of the present look */
    bool has_leader;
} Network;

struct Consul {
    const MskHostDriverCallbacks *callbacks;
    void *data;
    MskHttpClient *http;
    MskHealthMatrix matrix;
    Network networks[MSK_MAX_NETWORKS];
    unsigned n_open; /* requests of the present look */
    GError *error;   /* (nullable) its first */
};

/* ---- from members to hosts ------------------------------------------------------------------- */

static json_t *
member_of(const Network *network, const char *name)
{
    size_t place;
    json_t *member;

    json_array_foreach(network->members, place, member)
    {
        const char *other = json_string_value(json_object_get(member, "Name"));

        if (msk_host_name_match(other, name) >= MSK_HOST_NAME_SAME_LABELS) {
            return member;
        }
    }
    return NULL;
}

static void
add_host(const Consul *self, const char *name, MskClusterState *state)
{
    unsigned down = 0;
    bool is_sure = true;
    bool left = true;
    MskClusterHost *host = msk_cluster_state_add(state, name);

    for (unsigned i = 0; i < self->matrix.n_networks; i++) {
        const Network *network = &self->networks[i];
        json_t *member = network->has_leader ? member_of(network, name) : NULL;
        json_int_t status = json_integer_value(json_object_get(member, "Status"));

        is_sure = is_sure && member != NULL;
        down |= status != ALIVE ? 1U << i : 0;
        left = left && (status == ALIVE || status == LEFT);
    }
    if (is_sure && down == 0) {
        host->condition = MSK_HOST_UP;
    } else if (is_sure && self->matrix.is_known[down] && self->matrix.recovers[down]) {
        host->condition = MSK_HOST_DOWN;
        host->left_in_order = left;
    }
}

static MskClusterState *
make_state(const Consul *self)
{
    MskClusterState *state = msk_cluster_state_new();

    for (unsigned i = 0; i < self->matrix.n_networks; i++) {
        size_t place;
        json_t *member;

        state->is_quorate = state->is_quorate || self->networks[i].has_leader;
        json_array_foreach(self->networks[i].members, place, member)
        {
            const char *name = json_string_value(json_object_get(member, "Name"));

            if (name != NULL && msk_cluster_state_host(state, name) == NULL) {
                add_host(self, name, state);
            }
        }
    }
    return state;
}

/* ---- asking ---------------------------------------------------------------------------------- */

static void
end_look(Consul *self)
{
    MskClusterState *state = NULL;
    g_autoptr(GError) error = g_steal_pointer(&self->error);
    bool has_members = false;

    for (unsigned i = 0; i < self->matrix.n_networks; i++) {
        has_members = has_members || self->networks[i].members != NULL;
    }
    if (has_members) {
        state = make_state(self);
        if (error != NULL) {
            log_debug("one network is not known: %s", error->message);
        }
    }
    for (unsigned i = 0; i < self->matrix.n_networks; i++) {
        json_decref(self->networks[i].members);
        self->networks[i].members = NULL;
    }
    self->callbacks->state(state, error, self->data);
}

/* Returns: (transfer full) (nullable) */
static json_t *
take_json(const Network *network, const MskHttpAnswer *answer, const GError *error)
{
    Consul *self = network->consul;
    json_t *json = NULL;

    if (answer != NULL && answer->status == 200) {
        json = json_loadb(answer->body, answer->body_length, JSON_DECODE_ANY, NULL);
    }
    if (json == NULL && self->error == NULL) {
        self->error =
            g_error_new(MSK_ERROR, MSK_ERROR_UNAVAILABLE,
                        "the Consul agent of the network '%s' does not tell: %s", network->name,
                        error != NULL ? error->message : "it answers with an error");
    }
    return json;
}

static void
on_members(const MskHttpAnswer *answer, const GError *error, void *data)
{
    Network *network = data;

    network->members = take_json(network, answer, error);
    if (--network->consul->n_open == 0) {
        end_look(network->consul);
    }
}

static void
on_leader(const MskHttpAnswer *answer, const GError *error, void *data)
{
    Network *network = data;
    json_t *leader = take_json(network, answer, error);
    const char *address = json_string_value(leader);

    network->has_leader = address != NULL && *address != '\0';
    json_decref(leader);
    if (--network->consul->n_open == 0) {
        end_look(network->consul);
    }
}

static void
ask_agent(Network *network, const char *path, MskHttpDone done)
{
    g_autofree char *url = g_strconcat(network->url, path, NULL);

    network->consul->n_open++;
    (void) msk_http_client_send_async(network->consul->http, /* it is cancelled with the client */
                                      &(MskHttpClientRequest){.method = "GET", .url = url}, done,
                                      network);
}

static void
consul_look(void *driver)
{
    Consul *self = driver;

    for (unsigned i = 0; i < self->matrix.n_networks; i++) {
        ask_agent(&self->networks[i], "/agent/members", on_members);
        ask_agent(&self->networks[i], "/status/leader", on_leader);
    }
}

/* ---- beginning and end ----------------------------------------------------------------------- */

/* "10.0.0.1", "10.0.0.1:8500", "::1", "[::1]:8500" or a name. */
static char *
url_of(const char *address)
{
    const char *colon;
    bool is_bare_v6;

    g_assert(address != NULL); /* read_matrix() has looked */
    colon = strrchr(address, ':');
    is_bare_v6 = *address != '[' && colon != NULL && strchr(address, ':') != colon;

    if (!is_bare_v6 && colon != NULL && !g_str_has_suffix(address, "]")) {
        return g_strdup_printf("http://%s/v1", address);
    }
    return g_strdup_printf(is_bare_v6 ? "http://[%s]:%d/v1" : "http://%s:%d/v1", address, PORT);
}

static const char *
agent_of(const MskConfig *config, const char *network)
{
    g_autofree char *option = g_strconcat("agent_", network, NULL);
    const char *address = msk_config_string(config, "consul", option);

    return address != NULL && *address != '\0' ? address : NULL;
}

/* Without a file, storage decides; where it has no agent, all networks together. */
static MskHealthMatrix
matrix_of_agents(const MskConfig *config)
{
    const MskHealthMatrix all = msk_health_matrix_default();
    MskHealthMatrix matrix = {0};
    bool has_storage = agent_of(config, "storage") != NULL;

    for (unsigned i = 0; i < all.n_networks; i++) {
        if (agent_of(config, all.networks[i]) != NULL) {
            matrix.networks[matrix.n_networks++] = all.networks[i];
        }
    }
    for (unsigned down = 0; down < 1U << matrix.n_networks; down++) {
        unsigned last = matrix.n_networks > 0 ? 1U << (matrix.n_networks - 1) : 0;

        matrix.is_known[down] = true;
        matrix.recovers[down] =
            has_storage ? (down & last) != 0 : down == (1U << matrix.n_networks) - 1;
    }
    return matrix;
}

static bool
read_matrix(const MskConfig *config, MskHealthMatrix *ret, GError **error)
{
    const char *path = msk_config_string(config, "consul", "matrix_config_file");

    *ret = matrix_of_agents(config);
    if (ret->n_networks == 0) {
        g_set_error_literal(error, MSK_ERROR, MSK_ERROR_INVALID,
                            "[consul] agent_manage, agent_tenant and agent_storage are all unset: "
                            "there is no Consul agent to ask");
        return false;
    }
    if (path == NULL || *path == '\0') {
        return true;
    }
    if (!msk_health_matrix_load(path, ret, error)) {
        return false;
    }
    for (unsigned i = 0; i < ret->n_networks; i++) {
        if (agent_of(config, ret->networks[i]) == NULL) {
            g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                        "%s names the network '%s', but [consul] agent_%s is unset", path,
                        ret->networks[i], ret->networks[i]);
            return false;
        }
    }
    return true;
}

static void
consul_free(void *driver)
{
    Consul *self = driver;

    msk_http_client_free(self->http);
    for (unsigned i = 0; i < MSK_MAX_NETWORKS; i++) {
        json_decref(self->networks[i].members);
        g_free(self->networks[i].url);
    }
    g_clear_error(&self->error);
    g_free(self);
}

static void *
consul_start(const MskConfig *config, const MskHostDriverCallbacks *callbacks, void *data,
             GError **error)
{
    MskHealthMatrix matrix;
    Consul *self;

    if (!read_matrix(config, &matrix, error)) {
        return NULL;
    }
    self = g_new0(Consul, 1);
    self->callbacks = callbacks;
    self->data = data;
    self->matrix = matrix;
    self->http = msk_http_client_new(&(MskHttpClientOptions){
        .user_agent = "masakari-hostmonitor masakari-c/" MSK_VERSION,
        .connect_timeout_ms = TIMEOUT_MS,
        .timeout_ms = TIMEOUT_MS,
        .max_answer_bytes = MAX_ANSWER_BYTES,
        .max_connections = 2 * MSK_MAX_NETWORKS,
    });
    for (unsigned i = 0; i < matrix.n_networks; i++) {
        self->networks[i] = (Network){.consul = self,
                                      .name = matrix.networks[i],
                                      .url = url_of(agent_of(config, matrix.networks[i]))};
    }
    return self;
}

const MskHostDriver msk_consul_driver = {
    .name = "consul",
    .start = consul_start,
    .free = consul_free,
    .look = consul_look,
};
