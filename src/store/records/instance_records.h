/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * down_instances: the table masakari_c_down_instances. It has the instances that should run, and
 * that wait for their own host or for their storage.
 *
 *   host_stopping ──── the host has booted ───▶ waiting ── its turn ──▶ recovering ──▶ removed
 *   storage_failed ─── the storage works ─────▶
 *
 * A row is not the recovery itself. When its turn comes, the engine stores a notification for it,
 * and that is recovered like any other. So an instance that waits for hours occupies no thread, and
 * does not keep operators from changing its segment.
 *
 * Times are microseconds since the epoch. Every write is LOST unless @ref is valid.
 */

#include "store/records/claims.h"
#include "store/records/event.h"

typedef enum {
    MSK_DOWN_HOST_STOPPING, /* it ran when its host began to shut down */
    MSK_DOWN_STORAGE_FAILED,
    MSK_DOWN_WAITING,    /* for its host to be ready, or for its turn */
    MSK_DOWN_RECOVERING, /* it has its notification */
    MSK_N_DOWN_STATES,   /* keep last */
} MskDownState;

/* What will bring it back. A later one includes those before it. */
typedef enum {
    MSK_NEED_RESUME,
    MSK_NEED_RESTART_AFTER_CRASH,
    MSK_NEED_RESTART_AFTER_ERRORS,
    MSK_NEED_START_AFTER_BOOT,
    MSK_NEED_AUTOSTART, /* the same, in place of libvirt's autostart: no option turns it off */
} MskDownNeed;

/* What a monitor or the inventory has seen. The table in instance_records.c says what follows. */
typedef enum {
    MSK_NOTICE_NONE,
    MSK_NOTICE_HOST_STOPPING,
    MSK_NOTICE_HOST_BOOTED,
    MSK_NOTICE_AUTOSTART_DUE,
    MSK_NOTICE_STORAGE_FAILED,
    MSK_NOTICE_STORAGE_RESTORED,
    /* These change only an instance whose storage has failed. */
    MSK_NOTICE_HAD_IO_ERRORS,        /* and its storage works again */
    MSK_NOTICE_HAD_IO_ERRORS_BEFORE, /* the same, but it has failed again since */
    MSK_NOTICE_CRASHED,
} MskDownNotice;

typedef struct {
    char *uuid;
    char *host_uuid;
    MskDownState state;
    MskDownNeed need;
    int64_t since_us;                      /* in this state, by the database's clock */
    int64_t failed_us;                     /* the time of the notice that set its need */
    char *reason;                          /* (nullable) why it still waits, for people */
    char *notification_uuid;               /* (nullable) of recovering */
    MskNotificationStatus recovery_status; /* of that notification; finished without one */
    bool is_retried;                       /* that notification has failed, and is tried again */
} MskInstanceRecord;

void msk_instance_record_free(MskInstanceRecord *self);

/** msk_down_state_name: Returns: (static) as stored, and as operators and metrics see it. */
const char *msk_down_state_name(MskDownState state);

/** msk_down_describe: Returns: (static, or owned by @self) why it is down, for people. */
const char *msk_down_describe(const MskInstanceRecord *self);

/** msk_down_find: @rows: (element-type MskInstanceRecord) Returns: (nullable) */
const MskInstanceRecord *msk_down_find(const GPtrArray *rows, const char *uuid);

/** msk_down_was_lost_with_host: whether it ran until its host shut down or crashed, whatever Nova
 * or libvirt say of it now. @self: (nullable) */
bool msk_down_was_lost_with_host(const MskInstanceRecord *self);

/** msk_store_down_list: @host_uuid: (nullable) NULL for all hosts.
 *  @ret: (element-type MskInstanceRecord) Returns: DONE. */
MskStoreResult msk_store_down_list(MskStore *self, const char *host_uuid, GPtrArray **ret,
                                   GError **error) G_GNUC_WARN_UNUSED_RESULT;

/** msk_store_down_note: @time_us: when it was seen. Returns: DONE; NOT_FOUND if the notice changes
 *  only an instance whose storage has failed, and this is none. */
MskStoreResult msk_store_down_note(MskStore *self, const MskClaimRef *ref, const char *host_uuid,
                                   const char *uuid, MskDownNotice notice, int64_t time_us,
                                   GError **error) G_GNUC_WARN_UNUSED_RESULT;

/**
 * msk_store_down_release: stores the notification of a waiting instance. It also records that the
 * host lives, so that no earlier proof of fencing holds once the instance may run there.
 * @payload: JSON.
 *
 * Returns: DONE; IN_USE if the row has changed since it was read, or the host is taken for dead or
 *   on maintenance.
 */
MskStoreResult msk_store_down_release(MskStore *self, const MskClaimRef *ref,
                                      const MskInstanceRecord *row, const char *payload,
                                      GError **error) G_GNUC_WARN_UNUSED_RESULT;

/** msk_store_down_remove: @event: (nullable) stored with it. Returns: DONE; IN_USE if the row has
 *  changed since it was read. */
MskStoreResult msk_store_down_remove(MskStore *self, const MskClaimRef *ref,
                                     const MskInstanceRecord *row, const MskEvent *event,
                                     GError **error) G_GNUC_WARN_UNUSED_RESULT;

/** msk_store_down_explain: sets the reason of all waiting instances of a host. Returns: DONE. */
MskStoreResult msk_store_down_explain(MskStore *self, const MskClaimRef *ref, const char *host_uuid,
                                      const char *reason, GError **error) G_GNUC_WARN_UNUSED_RESULT;

/* The rows of one host. */
typedef struct {
    char *host_uuid;
    char *segment_uuid;
    unsigned counts[MSK_N_DOWN_STATES];
} MskDownCount;
