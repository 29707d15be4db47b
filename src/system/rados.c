/* SPDX-License-Identifier: Apache-2.0 */
#include "system/rados.h"

#include <dlfcn.h>
#include <errno.h>
#include <stdint.h>
#include <string.h>

#include "base/error.h"

#define LIBRARY      "librados.so.2"
#define FSID_BYTES   37
#define MAX_PAUSE_US 100000ul

typedef struct {
    int (*create)(void **cluster, const char *user);
    int (*conf_read_file)(void *cluster, const char *path);
    int (*conf_set)(void *cluster, const char *option, const char *value);
    int (*connect)(void *cluster);
    void (*shutdown)(void *cluster);
    int (*cluster_fsid)(void *cluster, char *buffer, size_t size);
    int (*getaddrs)(void *cluster, char **addresses);
    int (*mon_command)(void *cluster, const char **words, size_t n_words, const char *input,
                       size_t input_length, char **output, size_t *output_length, char **message,
                       size_t *message_length);
    void (*buffer_free)(char *buffer);
    int (*ioctx_create)(void *cluster, const char *pool, void **io);
    void (*ioctx_destroy)(void *io);
    void (*set_pool_full_try)(void *io);
    void (*ioctx_set_namespace)(void *io, const char *name);
    int (*aio_create_completion2)(void *data, void (*done)(void *, void *), void **completion);
    int (*aio_stat)(void *io, const char *object, void *completion, uint64_t *size, time_t *time);
    int (*aio_read)(void *io, const char *object, void *completion, char *buffer, size_t size,
                    uint64_t offset);
    int (*aio_is_complete)(void *completion);
    int (*aio_get_return_value)(void *completion);
    void (*aio_release)(void *completion);
    int (*write_full)(void *io, const char *object, const char *bytes, size_t length);
    int (*remove)(void *io, const char *object);
} Library;

struct MskRados {
    Library library;
    void *cluster; /* (nullable) */
    void *pool;    /* (nullable) */
};

struct MskRadosRead {
    void *pool;
    void *completion;
};

/* The library stays loaded, because its threads outlive a connection. */
static bool
load(Library *ret, GError **error)
{
#define SYMBOL(name)                                                                               \
    {                                                                                              \
        "rados_" #name, (void *) &ret->name                                                        \
    }
    const struct {
        const char *name;
        void *place;
    } symbols[] = {SYMBOL(create),
                   SYMBOL(conf_read_file),
                   SYMBOL(conf_set),
                   SYMBOL(connect),
                   SYMBOL(shutdown),
                   SYMBOL(cluster_fsid),
                   SYMBOL(getaddrs),
                   SYMBOL(mon_command),
                   SYMBOL(buffer_free),
                   SYMBOL(ioctx_create),
                   SYMBOL(ioctx_destroy),
                   SYMBOL(set_pool_full_try),
                   SYMBOL(ioctx_set_namespace),
                   SYMBOL(aio_create_completion2),
                   SYMBOL(aio_stat),
                   SYMBOL(aio_read),
                   SYMBOL(aio_is_complete),
                   SYMBOL(aio_get_return_value),
                   SYMBOL(aio_release),
                   SYMBOL(write_full),
                   SYMBOL(remove)};
    void *handle = dlopen(LIBRARY, RTLD_NOW | RTLD_NODELETE);
    bool is_loaded = handle != NULL;

    for (size_t i = 0; is_loaded && i < G_N_ELEMENTS(symbols); i++) {
        void *function = dlsym(handle, symbols[i].name);

        memcpy(symbols[i].place, (const void *) &function, sizeof function);
        is_loaded = function != NULL;
    }
    if (!is_loaded) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    LIBRARY " of Ceph 16 or later cannot be loaded; install the package librados2");
    }
    if (handle != NULL) {
        (void) dlclose(handle); /* it is not unloaded */
    }
    return is_loaded;
}

static bool
configure(const MskRados *self, const MskRadosAccess *access, GError **error)
{
    /* A ceph.conf for QEMU often names a log file and a socket that are not ours to create.
     * By default the timers of librados cost more than the probes. */
    const char *const options[][2] = {{"mon_host", access->monitors},
                                      {"keyring", access->keyring},
                                      {"key", access->key},
                                      {"client_mount_timeout", "5"},
                                      {"rados_mon_op_timeout", "8"},
                                      {"rados_osd_op_timeout", "8"},
                                      {"mon_client_hunt_parallel", "10"},
                                      {"ms_async_op_threads", "1"},
                                      {"objecter_tick_interval", "60"},
                                      {"mon_client_log_interval", "10"},
                                      {"admin_socket", ""},
                                      {"log_file", ""},
                                      {"log_to_stderr", "false"},
                                      {"err_to_stderr", "false"}};
    int code = -self->library.conf_read_file(self->cluster, access->conf);

    if (code != 0 && (access->conf != NULL || access->monitors == NULL)) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID, "%s cannot be read: %s",
                    access->conf != NULL ? access->conf : "/etc/ceph/ceph.conf", g_strerror(code));
        return false;
    }
    for (size_t i = 0; i < G_N_ELEMENTS(options); i++) {
        if (options[i][1] != NULL &&
            self->library.conf_set(self->cluster, options[i][0], options[i][1]) < 0) {
            g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID, "librados refuses the value of %s",
                        options[i][0]);
            return false;
        }
    }
    return true;
}

MskRados *
msk_rados_connect(const MskRadosAccess *access, GError **error)
{
    g_autoptr(MskRados) self = g_new0(MskRados, 1);
    const char *user = access->user != NULL ? access->user : "admin";

    if (!load(&self->library, error)) {
        return NULL;
    }
    int code = -self->library.create(&self->cluster, user);

    if (code == 0 && !configure(self, access, error)) {
        return NULL;
    }
    code = code != 0 ? code : -self->library.connect(self->cluster);
    if (code == ETIMEDOUT) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE, "no Ceph monitor answers");
    } else if (code != 0) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "cannot connect to Ceph as client.%s (%s); check that user's key and the "
                    "addresses of the monitors",
                    user, g_strerror(code));
    }
    return code == 0 ? g_steal_pointer(&self) : NULL;
}

void
msk_rados_free(MskRados *self)
{
    if (self != NULL && self->pool != NULL) {
        self->library.ioctx_destroy(self->pool);
    }
    if (self != NULL && self->cluster != NULL) {
        self->library.shutdown(self->cluster);
    }
    g_free(self);
}

char *
msk_rados_fsid(MskRados *self)
{
    char fsid[FSID_BYTES] = "";

    return self->library.cluster_fsid(self->cluster, fsid, sizeof fsid) > 0 ? g_strdup(fsid) : NULL;
}

char *
msk_rados_parse_address(const char *text)
{
    static const char *const types[] = {"v1:", "v2:", "any:", "cidr:"};

    for (size_t i = 0; i < G_N_ELEMENTS(types); i++) {
        const char *rest = text + (*text == '[' ? 1 : 0);

        text = g_str_has_prefix(rest, types[i]) ? rest + strlen(types[i]) : text;
    }
    g_autofree char *address = *text == '[' ? g_strndup(text + 1, strcspn(text + 1, "]"))
                                            : g_strndup(text, strcspn(text, ":"));

    return g_hostname_is_ip_address(address) ? g_steal_pointer(&address) : NULL;
}

char *
msk_rados_address(MskRados *self)
{
    char *text = NULL;
    char *address =
        self->library.getaddrs(self->cluster, &text) == 0 ? msk_rados_parse_address(text) : NULL;

    free(text); /* of strdup() */
    return address;
}

int
msk_rados_command(MskRados *self, json_t *command, char **ret_output)
{
    g_autofree char *text = json_dumps(command, JSON_COMPACT);
    const char *words[] = {text};
    char *output = NULL;
    char *message = NULL;
    size_t output_length = 0;
    size_t message_length = 0;
    int code = -self->library.mon_command(self->cluster, words, 1, "", 0, &output, &output_length,
                                          &message, &message_length);

    if (ret_output != NULL) {
        *ret_output = code == 0            ? g_strndup(output != NULL ? output : "", output_length)
                      : message_length > 0 ? g_strndup(message, message_length)
                                           : g_strdup(g_strerror(code));
    }
    self->library.buffer_free(output);
    self->library.buffer_free(message);
    json_decref(command);
    return code;
}

int
msk_rados_open_pool(MskRados *self, const char *pool, const char *space)
{
    int code =
        self->pool == NULL ? -self->library.ioctx_create(self->cluster, pool, &self->pool) : 0;

    if (code == 0) {
        self->library.set_pool_full_try(self->pool);
        self->library.ioctx_set_namespace(self->pool, space != NULL ? space : "");
    }
    return code;
}

/* Returns: ETIMEDOUT while no query has an answer. */
static int
first_answer(const MskRados *self, const GPtrArray *queries)
{
    for (unsigned i = 0; i < queries->len; i++) {
        int code = self->library.aio_is_complete(queries->pdata[i]) != 0
                       ? -self->library.aio_get_return_value(queries->pdata[i])
                       : ETIMEDOUT;

        if (code != ETIMEDOUT) {
            return code == ENOENT ? 0 : code;
        }
    }
    return ETIMEDOUT;
}

/* A query that is released ends by its own time limit, and has no place to write to. */
int
msk_rados_stat_any(MskRados *self, const char *const *objects, unsigned limit_ms)
{
    g_autoptr(GPtrArray) queries = g_ptr_array_new_with_free_func(self->library.aio_release);
    int64_t end_mono_us = g_get_monotonic_time() + limit_ms * G_TIME_SPAN_MILLISECOND;
    int code = 0;

    for (size_t i = 0; code == 0 && objects[i] != NULL; i++) {
        void *query = NULL;

        code = -self->library.aio_create_completion2(NULL, NULL, &query);
        if (code == 0) {
            g_ptr_array_add(queries, query);
            code = -self->library.aio_stat(self->pool, objects[i], query, NULL, NULL);
        }
    }
    code = code != 0 ? code : ETIMEDOUT;
    for (unsigned long pause_us = 2000; code == ETIMEDOUT && g_get_monotonic_time() < end_mono_us;
         pause_us = MIN(2 * pause_us, MAX_PAUSE_US)) {
        g_usleep(pause_us);
        code = first_answer(self, queries);
    }
    return code;
}

/* A full pool refuses only what makes it grow, so the object is new each time. */
int
msk_rados_write_and_remove(MskRados *self, const char *object)
{
    int code = -self->library.write_full(self->pool, object, "x", 1);

    if (code == 0) {
        (void) self->library.remove(self->pool, object); /* or the next call does it */
    }
    return code;
}

int
msk_rados_overwrite(MskRados *self, const char *object, const char *bytes, size_t length)
{
    return -self->library.write_full(self->pool, object, bytes, length);
}

static void
free_read(const MskRados *self, MskRadosRead *read)
{
    if (read->completion != NULL) {
        self->library.aio_release(read->completion);
    }
    if (read->pool != NULL) {
        self->library.ioctx_destroy(read->pool);
    }
    g_free(read);
}

int
msk_rados_read_begin(MskRados *self, const char *pool, const char *object, char *buffer,
                     size_t size, MskRadosRead **ret)
{
    MskRadosRead *read = g_new0(MskRadosRead, 1);
    g_autofree char *name = g_strndup(pool, strcspn(pool, "/"));
    int code = -self->library.ioctx_create(self->cluster, name, &read->pool);

    if (code == 0 && pool[strlen(name)] == '/') {
        self->library.ioctx_set_namespace(read->pool, pool + strlen(name) + 1);
    }
    code = code != 0 ? code : -self->library.aio_create_completion2(NULL, NULL, &read->completion);
    code = code != 0
               ? code
               : -self->library.aio_read(read->pool, object, read->completion, buffer, size, 0);
    if (code != 0) {
        free_read(self, read);
        return code;
    }
    *ret = read;
    return 0;
}

int
msk_rados_read_poll(const MskRados *self, MskRadosRead *read, size_t *ret_length)
{
    if (self->library.aio_is_complete(read->completion) == 0) {
        return EINPROGRESS;
    }
    int result = self->library.aio_get_return_value(read->completion);

    free_read(self, read);
    *ret_length = (size_t) MAX(result, 0);
    return MAX(-result, 0);
}
