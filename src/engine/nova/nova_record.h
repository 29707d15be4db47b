/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* nova_record: what Nova has last said about a server and its evacuations. It is
 * MskInstance.record. Pure. */

#include "compute/cloud_records.h"
#include "compute/server.h"

typedef struct {
    MskServer *server;     /* (nullable) */
    int64_t read_us;       /* when Nova was asked for it, on msk_now_us() */
    bool is_evacuating;    /* one of its migrations had not ended when they were read last, */
    int64_t last_ended_id; /* and this one was the newest that had; 0: none */
    bool has_completed;    /* one of them, see msk_reopen_evacuations() */
} MskNovaRecord;

/** msk_nova_record_may_be_leaving: whether an evacuation may not have ended for the server. */
bool msk_nova_record_may_be_leaving(const MskNovaRecord *self);

/** msk_nova_record_has_failed_before: whether it is in ERROR, and an evacuation of it has ended. */
bool msk_nova_record_has_failed_before(const MskNovaRecord *self);

/** msk_nova_record_new: @migrations: (element-type MskMigration) of its host, read before it. */
MskNovaRecord *msk_nova_record_new(const MskServer *server, const GPtrArray *migrations,
                                   int64_t read_us);
void msk_nova_record_free(MskNovaRecord *self);

/** msk_nova_record_note_migrations: @migrations: as above. */
void msk_nova_record_note_migrations(MskNovaRecord *self, const char *uuid,
                                     const GPtrArray *migrations);
