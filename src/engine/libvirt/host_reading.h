/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* host_reading: what one plain KVM host has now, beside what the database says. The steps of
 * inventory.c share it. */

#include "engine/core/jobs.h"
#include "store/records/guest_rows.h"

typedef struct {
    const MskJob *job;
    const MskRecoveryContext *context;
    const GPtrArray *hosts; /* MskGuestHost: all of them */
    const MskGuestHost *host;
    GPtrArray *guests; /* MskGuest: its domains */
    GPtrArray *known;  /* MskStoredGuest */
} MskHostReading;

/** msk_reading_find: Returns: (nullable) the domain with this uuid. */
static inline const MskGuest *
msk_reading_find(const MskHostReading *self, const char *uuid)
{
    for (unsigned i = 0; i < self->guests->len; i++) {
        const MskGuest *guest = g_ptr_array_index(self->guests, i);

        if (g_str_equal(guest->server->uuid, uuid)) {
            return guest;
        }
    }
    return NULL;
}

static inline void
msk_reading_clear(MskHostReading *self)
{
    g_clear_pointer(&self->guests, g_ptr_array_unref);
    g_clear_pointer(&self->known, g_ptr_array_unref);
}
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC(MskHostReading, msk_reading_clear)
