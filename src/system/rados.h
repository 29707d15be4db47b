/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * rados: a client of a Ceph cluster. librados is loaded at the first connection, so it is needed
 * neither for the build nor on hosts without Ceph. Each call has a time limit, but the library can
 * still hang or abort, so only short-lived programs and child processes use this.
 *
 * The functions that return an int return 0 or an errno: ETIMEDOUT without an answer, ESHUTDOWN for
 * a client on the blocklist.
 *
 * Threads: one. The functions block.
 * Source: Ceph 16, src/include/rados/librados.h.
 */

#include <glib.h>
#include <jansson.h>
#include <stdbool.h>

#define MSK_RADOS_LIMIT_MS 8000 /* of a call */

typedef struct MskRados MskRados;

/* All are (nullable); the default is what Ceph's own tools take. */
typedef struct {
    const char *conf;
    const char *monitors; /* as mon_host */
    const char *user;     /* without "client." */
    const char *key;      /* a secret, in Base64 */
    const char *keyring;
} MskRadosAccess;

/**
 * msk_rados_connect:
 * @error: %MSK_ERROR_UNAVAILABLE if no monitor answers; %MSK_ERROR_INVALID if the library, the
 *   configuration or the key is at fault.
 *
 * Returns: (transfer full) (nullable)
 */
MskRados *msk_rados_connect(const MskRadosAccess *access, GError **error);
/** msk_rados_free: @self: (nullable) */
void msk_rados_free(MskRados *self);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(MskRados, msk_rados_free)

/* These return (transfer full) (nullable). */
char *msk_rados_fsid(MskRados *self);
/** msk_rados_address: the IP address under which Ceph sees this client. */
char *msk_rados_address(MskRados *self);

/** msk_rados_command: one for the monitors. @command: (transfer full)
 *  @ret_output: (out) (transfer full) (nullable) the result, or else Ceph's message. */
int msk_rados_command(MskRados *self, json_t *command, char **ret_output);

/** msk_rados_open_pool: for the next three functions. @space: (nullable) a namespace of the pool.
 */
int msk_rados_open_pool(MskRados *self, const char *pool, const char *space);
/** msk_rados_stat_any: queries all @objects at once, and returns with the first answer, or after
 *  @limit_ms. An object that does not exist is an answer too. */
int msk_rados_stat_any(MskRados *self, const char *const *objects, unsigned limit_ms);
/** msk_rados_write_and_remove: fails at once in a full pool. */
int msk_rados_write_and_remove(MskRados *self, const char *object);

/** msk_rados_overwrite: works in a full pool too, if the object has that size already. */
int msk_rados_overwrite(MskRados *self, const char *object, const char *bytes, size_t length);

typedef struct MskRadosRead MskRadosRead;

/** msk_rados_read_begin: starts to read the first @size bytes of an object, from any pool.
 *  @pool: "POOL" or "POOL/NAMESPACE".
 *  @buffer: has to stay until the read has ended. */
int msk_rados_read_begin(MskRados *self, const char *pool, const char *object, char *buffer,
                         size_t size, MskRadosRead **ret);
/** msk_rados_read_poll: does not block. Returns: EINPROGRESS, or else @read is freed. */
int msk_rados_read_poll(const MskRados *self, MskRadosRead *read, size_t *ret_length);

/** msk_rados_parse_address: @text: such as "v2:10.0.0.1:3300/0" or "[v1:[fd00::1]:0/7,...]".
 *  Pure. Returns: (transfer full) (nullable) the first IP address. */
char *msk_rados_parse_address(const char *text);
