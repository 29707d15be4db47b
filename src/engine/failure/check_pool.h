/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * check_pool: the checks of fence devices that run side by side, each on a thread.
 *
 * A check that hangs keeps only its own place. Those of one address run in turn, because many
 * devices refuse a second session.
 *
 * Threads: one, beside those of the checks.
 */

#include <glib.h>
#include <stdbool.h>
#include <stdint.h>

typedef struct MskCheckPool MskCheckPool;

MskCheckPool *msk_check_pool_new(unsigned n_places);
/** msk_check_pool_free: waits for all checks. */
void msk_check_pool_free(MskCheckPool *self);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(MskCheckPool, msk_check_pool_free)

/** msk_check_pool_is_running: checks count as running until a wait has seen their end. */
bool msk_check_pool_is_running(const MskCheckPool *self, const char *key);
bool msk_check_pool_is_idle(const MskCheckPool *self);
/** msk_check_pool_has_place: @address: (nullable) NULL if it needs no turn. */
bool msk_check_pool_has_place(const MskCheckPool *self, const char *address);

/** msk_check_pool_start: one that has a place. @run frees @data. */
void msk_check_pool_start(MskCheckPool *self, const char *key, const char *address,
                          void (*run)(void *data), void *data);

/** msk_check_pool_wait: for the end of any check. @until_us: on msk_now_us(). */
void msk_check_pool_wait(MskCheckPool *self, int64_t until_us);
