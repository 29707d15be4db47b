/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * instance_actions: what Nova's list of instance actions says about the owner's wish, and about the
 * age of the instance's QEMU process. Pure.
 *
 * @actions is always (element-type MskServerAction), the newest first; times are by Nova's clock.
 * Source: nova/compute/instance_actions.py, nova/compute/manager.py.
 */

#include "compute/cloud_records.h"
#include "store/records/wish.h"

/* What the caller knows beside the list. */
typedef struct {
    bool stopped_by_recovery; /* a stop with the engine's credentials is not an operator's */
    bool has_run_since;       /* the instance was running after the last stop in the list */
    bool has_run_here;        /* on its present host, so also after its last evacuation */
    int64_t crashed_us; /* a stop that Nova failed before this is void: the instance went on */
    int64_t ran_at_us;  /* it was seen running then, so an earlier move or rebuild has started it */
} MskWishContext;

MskWish msk_owner_wish(const GPtrArray *actions, MskWishContext context);

/** msk_last_start_us: Returns: when the instance was last booted, or 0. Its creation does not
 *  count, as no notification can be about an earlier process. */
int64_t msk_last_start_us(const GPtrArray *actions);

/** msk_last_start_until_us: the same, without the actions after @until_us. */
int64_t msk_last_start_until_us(const GPtrArray *actions, int64_t until_us);

/** msk_last_start_or_move_us: Returns: when it last may have got a new QEMU process, which a live
 *  migration and a snapshot give it without booting it; or 0. */
int64_t msk_last_start_or_move_us(const GPtrArray *actions);

/** msk_was_handled_while_off: whether it was rebuilt, evacuated, migrated or snapshotted after Nova
 *  had found it off, and not started. @ret_started_us: (out) the last operation before that. */
bool msk_was_handled_while_off(const GPtrArray *actions, int64_t *ret_started_us);

/** msk_was_rebuilt_before: whether a host last worked on its last evacuation, rebuild, resize or
 *  cold migration before @before_us. */
bool msk_was_rebuilt_before(const GPtrArray *actions, int64_t before_us);

/** msk_is_after_last_process: whether a stop that a monitor has reported is of the instance's
 *  newest QEMU process. */
bool msk_is_after_last_process(const GPtrArray *actions, int64_t stopped_us);

/** msk_last_operation_us: Returns: when the last start, rebuild, evacuation, migration or
 *  snapshot was requested, or 0. */
int64_t msk_last_operation_us(const GPtrArray *actions);

/** msk_is_last_operation_evacuation: whether that operation is an evacuation. */
bool msk_is_last_operation_evacuation(const GPtrArray *actions);

/** msk_has_live_migration: whether one was ever requested. */
bool msk_has_live_migration(const GPtrArray *actions);

/** msk_was_placed_since: whether it has got a QEMU process on the host that Nova has it on, by an
 *  operation that followed the live migration @completed. */
bool msk_was_placed_since(const GPtrArray *actions, const MskMigration *completed);

/** msk_is_last_evacuation_ours: and whether nobody has rebuilt or resized it since. */
bool msk_is_last_evacuation_ours(const GPtrArray *actions);

/** msk_is_as_evacuated_by_us: whether the engine's evacuation was its last, and nobody else has
 *  moved, started, stopped or reset it since. */
bool msk_is_as_evacuated_by_us(const GPtrArray *actions);

/**
 * msk_reopen_evacuations: when nova-compute starts, it marks an evacuation from its host as
 * completed, even one that the target is still working on, or has lost. This undoes that in
 * @migrations for an instance that is still on that host, and removes those of its earlier stays.
 * @migrations: (element-type MskMigration) the evacuations from the host, the newest first.
 *
 * Returns: whether there was one. Then nova-compute has removed the instance's domain there.
 */
bool msk_reopen_evacuations(GPtrArray *migrations, const GPtrArray *actions, const char *uuid);

/** msk_was_found_dead_since: whether an instance that is off is so because nova-compute has found
 *  it dead since then, and nobody has asked for a stop. */
bool msk_was_found_dead_since(const GPtrArray *actions, int64_t since_us);

/** msk_has_died_since_last_operation: the same since its last start or move. */
bool msk_has_died_since_last_operation(const GPtrArray *actions);
/** msk_was_stopped_before_failed_evacuations: by its owner or its guest, and nothing else has
 *  followed. */
bool msk_was_stopped_before_failed_evacuations(const GPtrArray *actions);

/** msk_was_evacuated_while_crashed: whether nova-compute found it off after its crash at
 *  @crashed_us, an evacuation then put it in error, and only the engine has moved or stopped it
 *  since. */
bool msk_was_evacuated_while_crashed(const GPtrArray *actions, int64_t crashed_us);

/** msk_is_last_stop_ours: whether the last request that changed its power state was a stop with the
 *  engine's credentials. @is_stopped: by its record, which was read before the list. */
bool msk_is_last_stop_ours(const GPtrArray *actions, bool is_stopped);

/** msk_has_last_request_failed: whether Nova accepted the last stop, start, reboot, rebuild or
 *  resize, and could not carry it out. */
bool msk_has_last_request_failed(const GPtrArray *actions);

/** msk_is_own_start_open: whether the last thing that happened to its power state is a start with
 * the engine's credentials that has not failed. */
bool msk_is_own_start_open(const GPtrArray *actions);

/** msk_have_evacuations_failed_since: whether the evacuation whose migration was created at
 *  @created_us has failed, and so has each later one. nova-conductor gives a later one the oldest
 *  migration that is still accepted. */
bool msk_have_evacuations_failed_since(const GPtrArray *actions, int64_t created_us);

/** msk_has_last_operation_failed: other than an evacuation, and whatever stop has followed it. */
bool msk_has_last_operation_failed(const GPtrArray *actions);

/** msk_has_run_since: whether an operation that can start it has succeeded since then. */
bool msk_has_run_since(const GPtrArray *actions, int64_t since_us);

/** msk_was_started_since_move: whether a user has started, rebooted or resumed it after the
 *  engine's evacuation that began at @moved_us, by the engine's clock. */
bool msk_was_started_since_move(const GPtrArray *actions, int64_t moved_us);

/** msk_is_last_start_ours: whether an engine's start has made its present QEMU process. */
bool msk_is_last_start_ours(const GPtrArray *actions);
